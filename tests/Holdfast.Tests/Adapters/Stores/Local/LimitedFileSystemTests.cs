using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Files;
using Posix = Holdfast.TestKit.Posix;

namespace Holdfast.Tests.Adapters.Stores.Local;

/// <summary>Destinations on file systems that lack something: interruptions, and what people are told.</summary>
public sealed class LimitedFileSystemTests : IDisposable
{
    private const string Run = "run-1";
    private readonly TempDirectory _directory = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [Trait("row", "N7")]
    [InlineData("exfat")]
    [InlineData("nfs")]
    [InlineData("smb")]
    public async Task A_replacement_that_is_interrupted_at_any_step_loses_neither_file(string kind)
    {
        var system = SystemOf(kind);
        var (interruptions, completed) = (0, 0);
        for (var steps = 0; ; steps++)
        {
            var disk = $"{kind}-{steps}";
            var old = await WriteAsync(disk, new LimitedFileSystemCalls(system), "old", null);
            var calls = new LimitedFileSystemCalls(system) { EndsAfter = steps };
            try { await WriteAsync(disk, calls, "newer", old); }
            catch (StoreException) when (calls.HasEnded) { interruptions++; }
            var wasMissing = !Posix.Names(PathOf(disk)).Any(name => name.AsSpan().SequenceEqual("f"u8));

            await using (var store = Open(disk, new LimitedFileSystemCalls(system)))
            {
                await using var held = await store.TryLockAsync(Cancellation);
                var found = await ReadAsync(store, TreePath.From("f"));
                Assert.Contains(found, new[] { "old", "newer" });
                if (wasMissing) completed++;
                if (found == "newer") Assert.Equal("old", await ReadAsync(store.ReadTrash()!, TreePath.From($"{Run}/f")));
            }
            if (!calls.HasEnded) break;
        }
        Assert.InRange(interruptions, 2, 100);
        // Only without hard links the name has no file for a moment.
        Assert.Equal(kind == "exfat", completed > 0);
    }

    [Theory]
    [InlineData("nfs", true, true)]
    [InlineData("nfs", false, false)]
    [InlineData("complete", true, false)]
    public async Task A_destination_whose_server_maps_root_to_another_user_can_be_read(string kind, bool isDestination, bool isMarked)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root sets owners");
        var (disk, options) = (_directory.Make("disk"), new LocalStoreOptions { Writable = true, IsDestination = isDestination });
        if (kind == "nfs") options = options with { Calls = new LimitedFileSystemCalls(LimitedFileSystem.Nfs) };
        await using (var written = LocalStore.Open("disk", disk, options)) await (await written.TryLockAsync(Cancellation))!.DisposeAsync();
        Tools.Run("chown", "-R", "65534", disk);

        await using var store = LocalStore.Open("disk", disk, options with { Writable = false });

        Assert.Equal((isMarked, false), (StoreFacts.IsMarker(store.Facts.Uuid), store.Facts.HasTrustedCatalogs));
    }

    [Theory]
    [InlineData("exfat", 255, 0, true)]
    [InlineData("exfat", 0, 100, false)]
    [InlineData("smb", 200, 20, false)]
    [InlineData("complete", 255, 0, true)]
    [InlineData("complete", 256, 0, false)]
    public async Task A_name_that_is_too_long_fails_before_the_content_is_read(string kind, int letters, int bytes, bool fits)
    {
        // A byte that is not UTF-8 is stored as three characters.
        var path = TreePath.FromBytes([.. Enumerable.Repeat((byte)'a', letters), .. Enumerable.Repeat((byte)0xE9, bytes)]);
        await using var store = kind == "complete" ? LocalStore.Open(kind, _directory.Make(kind), new LocalStoreOptions { Writable = true }) : Open(kind, new LimitedFileSystemCalls(SystemOf(kind)));
        var content = new CountingReader();
        var writing = async () => await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = path, Kind = EntryKind.File, Size = 1, Mode = Modes.O644 }, Content = content }, Cancellation);
        if (fits) await writing();
        else Assert.Contains("names of this length", (await Assert.ThrowsAsync<StoreException>(writing)).Message, StringComparison.Ordinal);
        Assert.Equal(fits, content.Reads > 0);
    }

    [Fact]
    public async Task A_file_that_an_interrupted_replacement_left_aside_is_reported_until_the_store_is_locked()
    {
        var system = SystemOf("exfat");
        var old = await WriteAsync("disk", new LimitedFileSystemCalls(system), "old", null);
        var isInterrupted = false;
        for (var steps = 1; !isInterrupted && steps < 20; steps++)
        {
            try { old = await WriteAsync("disk", new LimitedFileSystemCalls(system) { EndsAfter = steps }, new string('n', steps), old); }
            catch (StoreException)
            {
                await using var reader = LocalStore.Open("disk", Path.Combine(_directory.Path, "disk"), new LocalStoreOptions { Calls = new LimitedFileSystemCalls(system) });
                isInterrupted = reader.IsInterrupted;
            }
        }
        Assert.True(isInterrupted);
        await using var store = Open("disk", new LimitedFileSystemCalls(system));
        await using (await store.TryLockAsync(Cancellation)) Assert.False(store.IsInterrupted);
        Assert.NotNull(await store.StatAsync(TreePath.From("f"), Cancellation));
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task The_test_of_a_store_says_what_the_disk_keeps_and_leaves_nothing_on_it()
    {
        Assert.Equal([("replace", Severity.Info)], await ProbeAsync("complete", null));
        Assert.Equal([("replace", Severity.Info)], await ProbeAsync("nfs", LimitedFileSystem.Nfs));
        Assert.Equal([("replace", Severity.Info), ("modes", Severity.Warning), ("links", Severity.Info), ("hard-links", Severity.Info), ("names", Severity.Info), ("times", Severity.Info)],
            await ProbeAsync("exfat", LimitedFileSystem.ExFat));
    }

    [Fact]
    public async Task Files_are_written_and_replaced_where_a_sandbox_refuses_the_flags_of_renames_on_ext4()
    {
        var sandboxed = LimitedFileSystem.Nfs with { Type = 0xEF53 };
        var old = await WriteAsync("ext4", new LimitedFileSystemCalls(sandboxed), "old", null);

        await WriteAsync("ext4", new LimitedFileSystemCalls(sandboxed), "newer", old);

        await using var store = Open("ext4", new LimitedFileSystemCalls(sandboxed));
        Assert.Equal("newer", await ReadAsync(store, TreePath.From("f")));
    }

    private async Task<List<(string Code, Severity Severity)>> ProbeAsync(string disk, LimitedFileSystem? system)
    {
        _directory.Make(disk);
        var findings = new List<(string, Severity)>();
        await using (var store = LocalStore.Open(disk, Path.Combine(_directory.Path, disk), system is null ? new LocalStoreOptions { Writable = true } : new LocalStoreOptions { Writable = true, Calls = new LimitedFileSystemCalls(system) }))
            await foreach (var finding in store.GetCapability<IProbingStore>()!.ProbeAsync(Cancellation)) findings.Add((finding.Code, finding.Severity));
        Assert.Empty(Posix.Names(PathOf(disk)));
        return findings;
    }

    private static LimitedFileSystem SystemOf(string kind) => kind switch { "exfat" => LimitedFileSystem.ExFat, "nfs" => LimitedFileSystem.Nfs, _ => LimitedFileSystem.Smb };

    private byte[] PathOf(string disk) => Posix.Join(_directory.Path, System.Text.Encoding.UTF8.GetBytes(disk));

    private LocalStore Open(string disk, LimitedFileSystemCalls calls) => LocalStore.Open(disk, _directory.Make(disk), new LocalStoreOptions { Writable = true, Calls = calls });

    private async Task<Entry> WriteAsync(string disk, LimitedFileSystemCalls calls, string content, Entry? replaces)
    {
        await using var store = Open(disk, calls);
        var request = new WriteRequest { Wanted = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = content.Length, Mode = Modes.O644, Mtime = content.Length * 1_000_000_000L }, Content = new BytesReader(System.Text.Encoding.UTF8.GetBytes(content)), Replaces = replaces, TrashRun = Run };
        return (await store.WriteAsync(request, Cancellation)).Entry;
    }

    private sealed class CountingReader : IContentReader
    {
        private readonly BytesReader _inner = new(new byte[1]);

        public int Reads { get; private set; }

        public Entry Entry => _inner.Entry;

        public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            Reads++;
            return _inner.ReadAsync(buffer, cancellation);
        }

        public ValueTask<Entry> StatAsync(CancellationToken cancellation) => _inner.StatAsync(cancellation);

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }

    private static async Task<string> ReadAsync(IStore store, TreePath path)
    {
        var entry = await store.StatAsync(path, Cancellation);
        Assert.NotNull(entry);
        await using var reader = await store.OpenReadAsync(entry, Cancellation);
        var buffer = new byte[100];
        return System.Text.Encoding.UTF8.GetString(buffer, 0, (await reader.ReadAsync(buffer, Cancellation)).Length);
    }
}
