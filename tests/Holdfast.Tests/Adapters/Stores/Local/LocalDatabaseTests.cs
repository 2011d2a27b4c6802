using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Adapters.Stores.Local;

/// <summary>A database and what belongs to it are one file of a source, which is read whole.</summary>
[Trait("row", "C13")]
public sealed class LocalDatabaseTests : IDisposable
{
    private static readonly byte[] Database = [.. DatabaseFiles.Magic, .. new byte[4080]];
    private readonly TempDirectory _directory = new();
    private readonly FakeCapture _capture = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task What_belongs_to_a_database_is_no_file_of_its_own()
    {
        foreach (var name in new[] { "game", "game-shm", "other-wal", "text-wal" }) Write(name, Database);
        Write("game-wal", [0x37, 0x7f, 0x06, 0x82, .. new byte[28]]);
        Write("game-journal", [0xd9, 0xd5, 0x05, 0xf9, .. new byte[508]]);
        Write("text", "no database"u8);

        Assert.Equal([".", "game", "other-wal", "text", "text-wal"], (await ListAsync()).Select(entry => entry.Path.ToString()));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(2)]
    public async Task Other_files_with_the_names_of_its_parts_are_listed(int size)
    {
        Write("game", Database);
        foreach (var name in new[] { "game-journal", "game-wal" }) Write(name, "dear diary"u8);
        Write("game-shm", "dear diary"u8[..size]);

        Assert.Equal(
            [".", "game", "game-journal", "game-shm", "game-wal"],
            (await ListAsync()).Select(entry => entry.Path.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("*-wal")]
    public async Task A_change_of_its_log_is_a_change_of_the_database(string excluded)
    {
        var filters = excluded.Length == 0 ? FilterSet.Empty : new FilterSet([FilterRule.Parse($"- {excluded}", "test")]);
        Write("game", Database);
        Write("game and more", "x"u8);
        Write("game-wal", "one"u8);
        var before = await GameAsync(filters);
        Assert.Equal(before, await GameAsync(filters));
        Write("game-wal", "two, longer"u8);

        var after = await GameAsync(filters);

        Assert.NotEqual(before.Inode, after.Inode);
        Assert.True(after.IsSizeUnknown);
        Assert.Equal(await MtimeAsync("game-wal"), after.Mtime);
    }

    [Fact]
    public async Task A_reader_that_sets_the_status_time_of_the_log_does_not_change_the_database()
    {
        Write("game", Database);
        Write("game-wal", "one"u8);
        var before = await GameAsync(FilterSet.Empty);

        Tools.Run("chown", "--reference", Path.Combine(_directory.Path, "game"), Path.Combine(_directory.Path, "game-wal"));

        Assert.Equal(before, await GameAsync(FilterSet.Empty));
    }

    [Fact]
    public async Task A_database_that_was_copied_has_the_size_of_its_copy_for_as_long_as_it_is_the_same()
    {
        Write("game", Database);
        Write("game-wal", "one"u8);
        var known = (await GameAsync(FilterSet.Empty)) with { Size = 123_456 };

        Assert.Equal(123_456, (await GameAsync(FilterSet.Empty, known)).Size);
        Write("game-wal", "two, longer"u8);
        Assert.Equal(Database.Length, (await GameAsync(FilterSet.Empty, known)).Size);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_tells_of_a_commit_that_its_times_do_not_show(bool commits)
    {
        Write("game", Database);
        Write("game-wal", "one"u8);
        _capture.Meanwhile = commits ? () => Write("game-wal", "two, longer"u8) : null;
        await using var store = Open();
        var listed = (await store.StatAsync(TreePath.From("game"), Cancellation))!;

        await using var reader = await store.OpenReadAsync(listed, Cancellation);

        Assert.Equal((commits, listed.Inode), (reader.Entry.IsOvertaken, reader.Entry.Inode));
    }

    [Fact]
    public async Task A_state_between_two_commits_has_the_time_of_neither()
    {
        Write("game", Database);
        Write("game-wal", "one"u8);
        var log = Path.Combine(_directory.Path, "game-wal");
        _capture.Meanwhile = () => File.SetLastWriteTimeUtc(log, File.GetLastWriteTimeUtc(log).AddSeconds(1));
        await using var store = Open();
        var before = (await store.StatAsync(TreePath.From("game"), Cancellation))!;

        await using var reader = await store.OpenReadAsync(before, Cancellation);

        var after = (await store.StatAsync(before.Path, Cancellation))!;
        Assert.InRange(reader.Entry.Mtime, before.Mtime + 1, after.Mtime - 1);
    }

    [Fact]
    public async Task A_database_nobody_has_in_use_is_read_as_it_is()
    {
        Write("game", Database);

        Assert.Equal(Database, await ReadAsync("game"));
        Assert.Equal(0, _capture.Asked);
    }

    [Theory]
    [InlineData(247)]
    [InlineData(250)]
    [InlineData(255)]
    public async Task A_name_may_be_too_long_for_a_log_beside_it(int length)
    {
        var name = new string('n', length);
        Write(name, Database);

        Assert.Equal(Database, await ReadAsync(name));
        Assert.Equal(0, _capture.Asked);
        await using var store = Open();
        Assert.Null(await store.StatAsync(TreePath.From(name + "-journal"), Cancellation));
    }

    [Fact]
    public async Task Somebody_who_begins_while_it_is_read_makes_it_changed()
    {
        Write("game", Database);
        await using var store = Open();
        await using var reader = await store.OpenReadAsync((await store.StatAsync(TreePath.From("game"), Cancellation))!, Cancellation);
        Assert.Equal(reader.Entry.Mtime, (await reader.StatAsync(Cancellation)).Mtime);

        Write("game-journal", "began"u8);

        Assert.NotEqual(reader.Entry.Mtime, (await reader.StatAsync(Cancellation)).Mtime);
    }

    [Theory]
    [InlineData(1, 1 << 20, true)]
    [InlineData(1, 2 * DatabaseFiles.SmallBytes, true)]
    [InlineData(DatabaseFiles.LogFormat, 1 << 20, true)]
    [InlineData(DatabaseFiles.LogFormat, 2 * DatabaseFiles.SmallBytes, false)]
    public async Task A_database_that_changes_while_it_is_read_is_copied_at_the_next_try_unless_it_is_large_and_has_a_log(byte format, long size, bool isCopied)
    {
        var content = Database.ToArray();
        content[DatabaseFiles.FormatAt] = format;
        Write("game", content);
        await using (var file = File.OpenWrite(Path.Combine(_directory.Path, "game"))) file.SetLength(size);
        await using var store = Open();
        await using (var reader = await store.OpenReadAsync((await store.StatAsync(TreePath.From("game"), Cancellation))!, Cancellation))
        {
            File.SetLastWriteTimeUtc(Path.Combine(_directory.Path, "game"), DateTime.UnixEpoch);
            Assert.NotEqual(reader.Entry.Mtime, (await reader.StatAsync(Cancellation)).Mtime);
        }

        await using var again = await store.OpenReadAsync((await store.StatAsync(TreePath.From("game"), Cancellation))!, Cancellation);
        Assert.Equal(isCopied ? FakeCapture.Content.Length : size, again.Entry.Size);
    }

    [Theory]
    [InlineData("-wal")]
    [InlineData("-journal")]
    public async Task A_database_in_use_is_read_from_a_copy(string suffix)
    {
        Write("game", Database);
        Write("game" + suffix, "something"u8);

        Assert.Equal(FakeCapture.Content, await ReadAsync("game"));
        Assert.Equal(1, _capture.Asked);
    }

    [Fact]
    public async Task A_reader_of_a_copy_shows_the_database_as_a_listing_does()
    {
        Write("game", Database);
        Write("game-wal", "something"u8);
        await using var store = Open();
        var listed = (await store.StatAsync(TreePath.From("game"), Cancellation))!;

        await using var reader = await store.OpenReadAsync(listed, Cancellation);

        Assert.Equal((listed.Inode, listed.Mtime, listed.Ctime, listed.Mode, (long)FakeCapture.Content.Length), (reader.Entry.Inode, reader.Entry.Mtime, reader.Entry.Ctime, reader.Entry.Mode, reader.Entry.Size));
        Assert.Equal(reader.Entry, await reader.StatAsync(Cancellation));
    }

    [Fact]
    public async Task What_only_begins_like_a_database_is_read_as_it_is()
    {
        Write("game", Database);
        Write("game-journal", "something"u8);
        _capture.Failure = new CaptureException(CaptureFault.NotADatabase, "is none");

        Assert.Equal(Database, await ReadAsync("game"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(2500)]
    [InlineData(16 << 10)]
    [InlineData((16 << 10) + 1)]
    public async Task Whatever_is_no_database_is_read_from_its_beginning_to_its_end(int size)
    {
        var content = new byte[size];
        new Random(size).NextBytes(content);
        Write("game", content);

        Assert.Equal(content, await ReadAsync("game"));
    }

    [Fact]
    public async Task Whether_a_small_file_is_a_database_costs_no_call_of_its_own()
    {
        var calls = new FaultySystemCalls();
        Write("game", new byte[3000]);
        await using var store = LocalStore.Open("lab", _directory.Path, new LocalStoreOptions { Databases = _capture, Calls = calls });

        Assert.Equal(3000, (await ReadAsync(store, "game")).Length);

        Assert.Equal(1, calls.Counts[SystemCall.PRead]);
    }

    [Theory]
    [InlineData(CaptureFault.Busy, StoreFault.Transient)]
    [InlineData(CaptureFault.Full, StoreFault.Transient)]
    [InlineData(CaptureFault.Refused, StoreFault.Denied)]
    [InlineData(CaptureFault.Damaged, StoreFault.Other)]
    public async Task A_database_that_cannot_be_copied_whole_is_not_copied_at_all(CaptureFault fault, StoreFault told)
    {
        Write("game", Database);
        Write("game-wal", "something"u8);
        _capture.Failure = new CaptureException(fault, "for a reason");

        var problem = await Assert.ThrowsAsync<StoreException>(() => ReadAsync("game"));

        Assert.Equal(told, problem.Fault);
        Assert.Contains("for a reason", problem.Message, StringComparison.Ordinal);
        Assert.Equal(fault == CaptureFault.Damaged, problem.Message.Contains("'holdfast versions' lists them", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Where_files_are_wanted_as_they_are_nothing_is_hidden()
    {
        foreach (var name in new[] { "game", "game-wal", "game-shm" }) Write(name, Database);
        await using var store = LocalStore.Open("lab", _directory.Path, new LocalStoreOptions());

        Assert.Equal(4, await store.ListAsync(ListRequest.Everything, Cancellation).CountAsync(Cancellation));
    }

    // Who reads a database as root sets the owner of its log and shared memory to what it is: each copy would be the reason for the next one.
    [Theory]
    [InlineData("- other")]
    [InlineData("- *-wal")]
    public async Task A_log_that_was_only_touched_is_no_change(string rule)
    {
        foreach (var name in new[] { "game", "game-wal", "game-shm" }) Write(name, Database);
        var (log, shared) = (Path.Combine(_directory.Path, "game-wal"), Path.Combine(_directory.Path, "game-shm"));
        File.SetLastWriteTimeUtc(log, DateTime.UnixEpoch);
        await using var store = Open();
        await using var watcher = await store.WatchAsync(new FilterSet([FilterRule.Parse(rule, "test")]), Cancellation);
        Assert.Contains("game", await TakeAsync(() => Touch(log, shared)));
        Assert.DoesNotContain("game", await TakeAsync(() => Touch(log, shared)));
        Assert.Contains("game", await TakeAsync(() => Write("game-wal", "one"u8)));

        static void Touch(params string[] files)
        {
            foreach (var file in files) File.SetUnixFileMode(file, File.GetUnixFileMode(file));
        }

        async Task<HashSet<string>> TakeAsync(Action change)
        {
            change();
            var (last, names) = (Path.GetRandomFileName(), new HashSet<string>(StringComparer.Ordinal));
            Write(last, "x"u8);
            while (!names.Contains(last))
            {
                await watcher.WaitAsync(Cancellation);
                names.UnionWith(watcher.Take().Items!.Select(item => item.Path.ToString()));
            }
            return names;
        }
    }

    private LocalStore Open() => LocalStore.Open("lab", _directory.Path, new LocalStoreOptions { Databases = _capture });

    private void Write(string name, ReadOnlySpan<byte> content) => File.WriteAllBytes(Path.Combine(_directory.Path, name), content.ToArray());

    private async Task<long> MtimeAsync(string name)
    {
        await using var store = LocalStore.Open("lab", _directory.Path, new LocalStoreOptions());
        return (await store.StatAsync(TreePath.From(name), Cancellation))!.Mtime;
    }

    private async Task<IReadOnlyList<Entry>> ListAsync()
    {
        await using var store = Open();
        return await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);
    }

    private async Task<Entry> GameAsync(FilterSet filters, Entry? known = null)
    {
        await using var store = Open();
        var request = new ListRequest(Scope.All, filters) { Known = known is null ? null : _ => new[] { known }.ToAsyncEnumerable() };
        return await store.ListAsync(request, Cancellation).SingleAsync(entry => entry.Path == TreePath.From("game"), Cancellation);
    }

    private async Task<byte[]> ReadAsync(string name)
    {
        await using var store = Open();
        return await ReadAsync(store, name);
    }

    private static async Task<byte[]> ReadAsync(LocalStore store, string name)
    {
        await using var reader = await store.OpenReadAsync((await store.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
        var (content, buffer) = (new MemoryStream(), new byte[1000]);
        for (var block = await reader.ReadAsync(buffer, Cancellation); !block.IsEnd; block = await reader.ReadAsync(buffer, Cancellation))
        {
            content.Write(buffer, 0, block.Length);
            content.Write(new byte[block.Hole]);
        }
        return content.ToArray();
    }

    private sealed class FakeCapture : IDatabaseCapture
    {
        public static readonly byte[] Content = [.. DatabaseFiles.Magic, .. Enumerable.Repeat((byte)7, 9000)];

        public int Asked { get; private set; }

        public CaptureException? Failure { get; set; }

        public Action? Meanwhile { get; set; }

        public ValueTask CheckAsync(DatabasePlace place, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<CapturedDatabase?> ReceiveAsync(long size, Func<Action<ReadOnlyMemory<byte>>, CancellationToken, Task<bool>> receive, CancellationToken cancellation) => throw new NotSupportedException();

        public ValueTask<CapturedDatabase> CaptureAsync(DatabasePlace place, CancellationToken cancellation)
        {
            Asked++;
            Meanwhile?.Invoke();
            if (Failure is not null) throw Failure;
            var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
            File.WriteAllBytes(path, Content);
            var number = LinuxSystemCalls.Instance.OpenAt2(At.WorkingDirectory, System.Text.Encoding.UTF8.GetBytes(path), new OpenHow { Flags = OpenFlags.CloseOnExec });
            File.Delete(path);
            return ValueTask.FromResult<CapturedDatabase>(new CopiedDatabase(LinuxSystemCalls.Instance, new Descriptor(LinuxSystemCalls.Instance, number), Content.Length));
        }
    }
}
