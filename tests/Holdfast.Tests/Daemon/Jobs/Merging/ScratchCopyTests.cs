using System.Numerics;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Merging;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.State.Merging;
using static System.FormattableString;

namespace Holdfast.Tests.Daemon.Jobs.Merging;

/// <summary>The versions of a database are merged from one copy, at the cost of what changed between them.</summary>
[Trait("row", "C13")]
public sealed class ScratchCopyTests : IAsyncDisposable
{
    private const int Games = 600;
    private static readonly TreePath Database = TreePath.From("a.db");
    private readonly MergeFixture _lab = new()
    {
        Rule = new MergeRule("games", "game_id", MergedName.Parse("all.db")) { Where = "status = 'done'" },
    };
    private readonly TempDirectory _directory = TempDirectory.InMemory();
    private readonly List<(TreePath Place, byte[] Content)> _versions = [];
    private readonly LocalStore _store;
    private readonly ScratchCopy _scratch;
    private long _free = long.MaxValue;

    public ScratchCopyTests()
    {
        _store = LocalStore.Open("copy", _directory.Make("copy"), new LocalStoreOptions { Writable = true });
        _scratch = new ScratchCopy(_directory.Make("scratch"), () => _free);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Scratch => Path.Combine(_scratch.Directory, ScratchCopy.Name);

    private string Played => _lab.Notes("played");

    public async ValueTask DisposeAsync()
    {
        await _scratch.DisposeAsync();
        await _store.DisposeAsync();
        _directory.Dispose();
        _lab.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_version_that_the_next_continues_costs_the_blocks_and_games_that_changed(bool isReduced)
    {
        await BeginAsync(4096, "");
        // The games that are read then count as duplicates.
        File.Copy(Played, _lab.From("other.db"));
        _lab.Merge();
        for (var i = 0; i < 5; i++)
            await PlayAsync(Add(Invariant($"more{i}"), 2));

        var steps = await MergeVersionsAsync(isReduced);

        Assert.Equal(Games, steps[0].Result.Duplicates);
        Assert.All(steps[1..], step => Assert.InRange(step.Blocks, 1, _scratch.Size / MergeSource.BlockSize / 10));
        var written = await File.ReadAllBytesAsync(Scratch, Cancellation);
        Assert.InRange(written.Count(value => value != 0), 0, _scratch.Size / 10);
        Assert.All(steps[1..], step => Assert.InRange(step.Result.Duplicates, 0, Games / 10));
    }

    [Theory]
    [InlineData(1024, "")]
    [InlineData(4096, "WITHOUT ROWID")]
    [InlineData(16384, "")]
    public async Task Games_that_only_one_version_has_are_merged(int pageSize, string layout)
    {
        await BeginAsync(pageSize, layout);
        var older = await File.ReadAllBytesAsync(Played, Cancellation);
        // An older copy takes the place of the database, and grows to the same size and beyond.
        foreach (var (name, count) in ((string, int)[])[("one", 30), ("two", 30), ("six", 90), ("ten", 5)])
        {
            await File.WriteAllBytesAsync(Played, older, Cancellation);
            await PlayAsync(Add(name, count));
        }
        // This changes an overflow page alone.
        await PlayAsync("INSERT INTO games VALUES ('long', zeroblob(50000), 'done')");
        await PlayAsync("UPDATE games SET status = 'void' WHERE game_id = 'long'");
        // These pages keep their bytes when they are freed.
        await PlayAsync(Add("freed", 90));
        await PlayAsync("DELETE FROM moves; DELETE FROM games");
        await PlayAsync(Add("last", 1));

        await MergeVersionsAsync(isReduced: true);

        Assert.Equal(
            ["first 600 1800", "freed 90 270", "one 30 90", "six 90 270", "ten 5 15", "two 30 90"],
            _lab.Query(
                "all.db",
                "SELECT rtrim(game_id, '-0123456789') || ' ' || count(DISTINCT game_id) || ' ' || count(*) "
                    + "FROM games JOIN moves USING (game_id) GROUP BY rtrim(game_id, '-0123456789') ORDER BY 1"
            )
        );
        Assert.Equal(["done"], _lab.Query("all.db", "SELECT status FROM games WHERE game_id = 'long'"));
    }

    [Fact]
    public async Task A_game_that_is_rejected_in_the_current_state_keeps_no_version_waiting()
    {
        await BeginAsync(4096, "");
        await PlayAsync("INSERT INTO games VALUES (NULL, '', 'done')");
        await PlayAsync(Add("more", 1));
        File.Copy(Played, _lab.From("a.db"));
        _lab.Merge();

        Assert.Single(_lab.Rejected);
        Assert.All(await MergeVersionsAsync(isReduced: true), step => Assert.Empty(step.Result.Rejected));
    }

    [Fact]
    public async Task Changes_apply_to_the_next_version_alone_and_damaged_ones_are_refused()
    {
        await BeginAsync(4096, "");
        for (var i = 0; i < 4; i++)
            await PlayAsync(Add(Invariant($"more{i}"), 2));
        await ReduceAsync();
        await _scratch.BecomeAsync(_store, _versions[3].Place, Cancellation);

        Assert.False(await _scratch.TryFollowAsync(_store, _versions[1].Place, Cancellation));
        Assert.True(await _scratch.TryFollowAsync(_store, _versions[2].Place, Cancellation));

        var file = Assert.Single(Directory.GetFiles(_directory.Path, "*-run-1.changes", SearchOption.AllDirectories));
        var bytes = await File.ReadAllBytesAsync(file, Cancellation);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, Cancellation);
        await Assert.ThrowsAsync<StoreException>(() => _scratch.BecomeAsync(_store, _versions[1].Place, Cancellation));
        Assert.False(await _scratch.TryFollowAsync(_store, _versions[0].Place, Cancellation));
    }

    [Fact]
    public async Task A_version_that_is_stored_as_changes_can_follow_any_other()
    {
        await BeginAsync(1024, "");
        for (var i = 0; i < 4; i++)
            await PlayAsync(Add(Invariant($"more{i}"), 2));
        await ReduceAsync();

        foreach (var (place, content) in ((int[])[3, 1, 0, 2, 3, 2]).Select(at => _versions[at]))
        {
            Assert.True(await _scratch.BecomeAsync(_store, place, Cancellation));
            var found = new byte[content.Length];
            Assert.Equal(content.Length - 1, _scratch.Read(found, 1));
            Assert.True(content.AsSpan(1).SequenceEqual(found.AsSpan(..^1)), $"{place} has another content");
        }
    }

    [Fact]
    public async Task No_copy_is_made_that_would_fill_the_disk()
    {
        await BeginAsync(4096, "");
        await PlayAsync(Add("more", 1));
        await PlayAsync(Add("most", 1));
        await ReduceAsync();
        _free = _versions[0].Content.Length;

        await Assert.ThrowsAsync<IOException>(() => _scratch.BecomeAsync(_store, _versions[0].Place, Cancellation));

        Assert.False(File.Exists(Scratch));
        Assert.True(await _scratch.BecomeAsync(_store, _versions[1].Place, Cancellation));
    }

    private static string Add(string name, int count) =>
        Invariant(
            $"""
            WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < {count})
            INSERT INTO games SELECT '{name}-' || i, zeroblob(200), 'done' FROM s;
            INSERT INTO moves SELECT game_id, column1, printf('%600s', game_id)
            FROM games CROSS JOIN (VALUES (1), (2), (3)) WHERE game_id LIKE '{name}-%';
            """
        );

    private Task BeginAsync(int pageSize, string layout) =>
        PlayAsync(
            Invariant(
                $"""
                PRAGMA page_size = {pageSize};
                CREATE TABLE games (game_id TEXT PRIMARY KEY, setup BLOB, status TEXT);
                CREATE TABLE moves (game_id TEXT, n INTEGER, move TEXT, PRIMARY KEY (game_id, n)) {layout};
                {Add("first", Games)}
                """
            )
        );

    // The state before becomes a version.
    private async Task PlayAsync(string sql)
    {
        MergeFixture.Execute(Played, $"PRAGMA secure_delete = OFF; {sql}");
        await using var held = await _store.TryLockAsync(Cancellation);
        var there = await _store.StatAsync(Database, Cancellation);
        var copy = Path.Combine(_store.Facts.Location, "a.db");
        var before = there is null ? [] : await File.ReadAllBytesAsync(copy, Cancellation);
        var root = (await _store.StatAsync(TreePath.Root, Cancellation))!;
        var request = new WriteRequest
        {
            Wanted = new Entry
            {
                Path = Database,
                Kind = EntryKind.File,
                Mode = root.Mode,
                Uid = root.Uid,
                Gid = root.Gid,
            },
            Content = new BytesReader(await File.ReadAllBytesAsync(Played, Cancellation)),
            Replaces = there,
            TrashRun = Invariant($"run-{_versions.Count}"),
        };
        if ((await _store.WriteAsync(request, Cancellation)).TrashPath is { } place)
            _versions.Add((place, before));
    }

    private async Task ReduceAsync()
    {
        await using var held = await _store.TryLockAsync(Cancellation);
        Assert.True(await _store.ReduceAsync([.. _versions.Select(one => one.Place)], Cancellation) > 0);
    }

    private async Task<List<(int Blocks, MergeResult Result)>> MergeVersionsAsync(bool isReduced)
    {
        if (isReduced)
            await ReduceAsync();
        var (steps, places) = (new List<(int, MergeResult)>(), new MergePlaces(_lab.To(""), _lab.Notes(""), null));
        using var merger = new DatabaseMerger(_lab.Rule, places, false, () => "id", () => { }) { Time = _lab.Time };
        foreach (var (place, content) in Enumerable.Reverse(_versions))
        {
            Assert.True(await _scratch.BecomeAsync(_store, place, Cancellation));
            var found = new byte[_scratch.Size];
            _scratch.Read(found, 0);
            await File.WriteAllBytesAsync(_lab.Notes("version"), found, Cancellation);
            Assert.True(content.AsSpan().SequenceEqual(found), $"{place} has another content");
            var changed = _scratch.TakeChanged();
            var result = merger.Merge(
                new MergeSource(Database, $"file:{_lab.Notes("version")}?mode=ro", "")
                {
                    IsEarlier = true,
                    Changed = changed,
                }
            );
            Assert.Null(result.Problem);
            steps.Add((changed.Sum(bits => BitOperations.PopCount(bits)), result));
        }
        foreach (var built in merger.Finish().Where(one => one.Temporary is not null))
            File.Move(_lab.To(built.Temporary!), _lab.To(built.Name));
        return steps;
    }
}
