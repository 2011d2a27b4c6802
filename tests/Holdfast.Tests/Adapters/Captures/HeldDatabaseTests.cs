using System.Buffers.Binary;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Captures;

/// <summary>A database that a process holds in one state is read from its own file. A shell script stands in for the process.</summary>
[Trait("row", "C13")]
public sealed class HeldDatabaseTests : IDisposable
{
    private const int Page = 4096;
    private const int Pages = 300;
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly byte[] _content = new byte[Pages * Page];
    private readonly string _database;
    private readonly string _logged;
    private readonly string _ended;
    private readonly string _asked;

    public HeldDatabaseTests()
    {
        new Random(5).NextBytes(_content);
        (_database, _logged) = (Path.Combine(_directory.Path, "game"), Path.Combine(_directory.Path, "logged"));
        (_ended, _asked) = (Path.Combine(_directory.Path, "ended"), Path.Combine(_directory.Path, "asked"));
        // The file lacks the last pages, and has an older state of others.
        uint[] logged = [1, 2, 150, 299, 300];
        var file = _content[..(298 * Page)];
        foreach (var number in logged.Where(number => number <= 298)) file.AsSpan((int)(number - 1) * Page, Page).Clear();
        File.WriteAllBytes(_database, file);
        File.WriteAllBytes(_logged, Describe(Page, Pages, logged, [.. logged.SelectMany(number => _content.AsSpan((int)(number - 1) * Page, Page).ToArray())]));
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(1000)]
    [InlineData(Page)]
    [InlineData(1 << 20)]
    public async Task Its_pages_come_from_the_log_and_from_its_file(int length)
    {
        using var captures = Make("echo done");
        using var database = await CaptureAsync(captures);

        Assert.Equal(_content, Read(database, 0, length));
        await database.CompleteAsync(Cancellation);
        Assert.True(File.Exists(_ended));
    }

    [Theory]
    [InlineData(Pages * Page, 10)]
    [InlineData(1_000_000_000, 20)]
    public async Task What_is_not_read_in_time_is_copied_so_that_its_log_can_be_reset(long size, int seconds)
    {
        using var captures = Make("echo done");
        using var database = await CaptureAsync(captures, size);
        var first = new byte[100 * Page];
        Assert.Equal(first.Length, database.Read(first, 0));

        _time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.False(File.Exists(_ended));
        _time.Advance(TimeSpan.FromSeconds(1));
        await database.CompleteAsync(Cancellation);
        Assert.True(File.Exists(_ended));
        // From now on, others can change the file.
        await File.WriteAllBytesAsync(_database, new byte[Pages * Page], Cancellation);

        Assert.Equal(_content[first.Length..], Read(database, first.Length, 10_000));
    }

    [Fact]
    public async Task It_needs_no_room_unless_it_is_read_slowly()
    {
        using var captures = Make("echo done", spare: long.MaxValue / 2);
        using (var database = await CaptureAsync(captures))
        {
            Assert.Equal(_content, Read(database, 0, 1 << 20));
            await database.CompleteAsync(Cancellation);
        }
        using var slow = await CaptureAsync(captures);

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(CaptureFault.Full, (await Assert.ThrowsAsync<CaptureException>(() => slow.CompleteAsync(Cancellation))).Fault);
    }

    [Fact]
    public async Task A_large_one_is_copied_once_for_all_who_read_it_and_then_held_as_well()
    {
        Execute("create table games(id integer primary key, moves text not null); insert into games(moves) select hex(randomblob(100)) from pragma_function_list");
        await File.WriteAllBytesAsync(_logged, Describe(Page, new FileInfo(_database).Length / Page, [], []), Cancellation);
        var content = await File.ReadAllBytesAsync(_database, Cancellation);
        using var captures = Make("echo done", atFirst: 0);

        await Task.WhenAll(ReadAsync(), ReadAsync(), ReadAsync());

        var asked = await File.ReadAllLinesAsync(_asked, Cancellation);
        Assert.Equal(3, asked.Length);
        Assert.DoesNotContain("\"hold\":true", asked[0], StringComparison.Ordinal);
        // SQLite does not check it again.
        Assert.All(asked[1..], request => Assert.Contains("\"hold\":true,\"later\":true", request, StringComparison.Ordinal));
        Assert.Equal("end", (await File.ReadAllTextAsync(_ended, Cancellation)).Trim());

        async Task ReadAsync()
        {
            using var database = await CaptureAsync(captures);
            Assert.Equal(content, Read(database, 0, 1 << 20));
            await database.CompleteAsync(Cancellation);
        }
    }

    [Theory]
    [InlineData("exit 1", CaptureFault.Failed)]
    [InlineData("echo Damaged it is damaged", CaptureFault.Damaged)]
    public async Task It_is_complete_only_if_the_process_held_it_to_the_end(string answer, CaptureFault fault)
    {
        using var captures = Make(answer);
        using var database = await CaptureAsync(captures);
        Read(database, 0, 1 << 20);

        var failure = await Assert.ThrowsAsync<CaptureException>(() => database.CompleteAsync(Cancellation));

        Assert.Equal(fault, failure.Fault);
    }

    [Fact]
    public async Task Pages_of_a_log_that_are_damaged_are_refused()
    {
        var intact = await File.ReadAllBytesAsync(_logged, Cancellation);
        byte[][] damaged =
        [
            [], intact[..^1], intact[..10], Describe(1000, Pages, [1], new byte[1000]), Describe(Page, 0, [], []), Describe(Page, Pages, [2, 1], new byte[2 * Page]),
            Describe(Page, Pages, [301], new byte[Page]), Describe(Page, Pages, [0], new byte[Page]),
        ];
        using var captures = Make("echo done");
        foreach (var pages in damaged)
        {
            await File.WriteAllBytesAsync(_logged, pages, Cancellation);
            await Assert.ThrowsAsync<CaptureException>(() => CaptureAsync(captures));
        }
        // None of them keeps its turn.
        await File.WriteAllBytesAsync(_logged, intact, Cancellation);
        using var database = await CaptureAsync(captures);
        Assert.Equal(_content.Length, database.Size);
    }

    [Fact]
    public async Task The_process_checks_a_database_that_was_copied_before_only_if_its_pages_do_not_show_that_it_is_intact()
    {
        Execute("create table games(id integer primary key, moves text not null); insert into games(moves) select hex(randomblob(100)) from pragma_function_list");
        using var captures = Make("echo done");

        Assert.Equal(("end", false), await CopyAsync());
        Execute("insert into games(moves) select hex(randomblob(100)) from pragma_function_list; delete from games where id % 7 = 0");
        Assert.Equal(("end", true), await CopyAsync());

        // The last page has rows.
        var content = await File.ReadAllBytesAsync(_database, Cancellation);
        content[^Page] ^= 1;
        await File.WriteAllBytesAsync(_database, content, Cancellation);
        Assert.Equal(("check", true), await CopyAsync());

        async Task<(string End, bool IsLater)> CopyAsync()
        {
            await File.WriteAllBytesAsync(_logged, Describe(Page, new FileInfo(_database).Length / Page, [], []), Cancellation);
            using var database = await CaptureAsync(captures);
            Read(database, 0, 1 << 20);
            await database.CompleteAsync(Cancellation);
            return ((await File.ReadAllTextAsync(_ended, Cancellation)).Trim(), (await File.ReadAllLinesAsync(_asked, Cancellation))[^1].Contains("\"later\":true", StringComparison.Ordinal));
        }
    }

    private void Execute(string statements)
    {
        if (!File.ReadAllBytes(_database).AsSpan().StartsWith(DatabaseFiles.Magic)) File.Delete(_database);
        using var database = Connection.OpenForeign(_database, null);
        database.Execute(statements);
    }

    private static byte[] Describe(int pageSize, long pageCount, uint[] numbers, byte[] pages)
    {
        var head = new byte[16 + (numbers.Length * 4)];
        BinaryPrimitives.WriteInt32LittleEndian(head, pageSize);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(4), pageCount);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(12), numbers.Length);
        for (var i = 0; i < numbers.Length; i++) BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(16 + (i * 4)), numbers[i]);
        return [.. head, .. pages];
    }

    private static byte[] Read(CapturedDatabase database, int offset, int length)
    {
        var (content, buffer) = (new MemoryStream(), new byte[length]);
        for (int read; (read = database.Read(buffer, offset)) > 0; offset += read) content.Write(buffer, 0, read);
        return content.ToArray();
    }

    // Holds the database until it is told to end, or copies it if it may not hold it.
    private DatabaseCaptures Make(string answer, long spare = 0, long atFirst = long.MaxValue)
    {
        var script = $"""
            read request; staging=$(echo "$request" | sed 's/.*"staging":"\([^"]*\)".*/\1/'); echo "$request" >> {_asked}
            case "$request" in *'"hold":true'*) cp {_logged} $staging/snapshot || exit; echo held; read end && echo "$end" > {_ended};; *) cp {_database} $staging/snapshot;; esac
            {answer}
            """;
        var state = _directory.Make("state");
        return new DatabaseCaptures(["/bin/sh", "-c", script], state, _time) { Areas = new(state, null, spare), MaxHeldAtFirst = atFirst };
    }

    private Task<CapturedDatabase> CaptureAsync(DatabaseCaptures captures, long size = Pages * Page)
    {
        Assert.True(LinuxSystemCalls.Instance.StatX(At.WorkingDirectory, System.Text.Encoding.UTF8.GetBytes(_database), 0, EntryStat.Mask, out var stat) >= 0);
        return captures.CaptureAsync(new DatabasePlace(_directory.Path, MountRule.Skip, TreePath.From("game"), stat.Inode, size), Cancellation).AsTask();
    }
}
