using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Trees;

/// <summary>A store that is shared as a whole or in parts.</summary>
[Trait("row", "C7")]
public sealed class ShareWatchTests : IDisposable
{
    private readonly TestTime _time = new();
    private readonly MemoryDisk _disk;
    private readonly CancellationTokenSource _end = new();
    private int _watches;
    private bool _isOpen;

    public ShareWatchTests() => _disk = new MemoryDisk("games", _time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _end.Dispose();

    [Fact]
    public async Task Parts_together_are_the_whole_and_no_file_is_in_two()
    {
        var files = Enumerable.Range(0, 60).Select(i => $"d{i % 3}/{i}").ToArray();
        await using var store = new MemoryStore("games", _disk);
        foreach (var name in new[] { "d0", "d1", "d2", "empty" }) await store.MakeDirectoryAsync(new Entry { Path = TreePath.From(name), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
        foreach (var name in files) await WriteAsync(store, name);

        var found = new List<string>();
        foreach (var tree in Share(parts: 4).Trees)
        {
            await using var part = await tree.OpenAsync(Cancellation);
            Assert.True(part.Facts.IsPart);
            var entries = await part.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);
            Assert.Equal(["d0", "d1", "d2", "empty"], entries.Where(entry => entry is { IsDirectory: true, Path.IsRoot: false }).Select(entry => entry.Path.ToString()));
            var mine = entries.Where(entry => entry.IsFile).ToArray();
            Assert.NotEmpty(mine);
            found.AddRange(mine.Select(entry => entry.Path.ToString()));

            var foreign = (await store.StatAsync(TreePath.From(files.First(name => mine.All(entry => entry.Path.ToString() != name))), Cancellation))!;
            Assert.NotNull(await part.StatAsync(mine[0].Path, Cancellation));
            Assert.Null(await part.StatAsync(foreign.Path, Cancellation));
            Assert.Equal(StoreFault.NotFound, (await Assert.ThrowsAsync<StoreException>(async () => await part.OpenReadAsync(foreign, Cancellation))).Fault);
            await using var reader = await part.OpenReadAsync(mine[0], Cancellation);
        }
        Assert.Equal(files.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task One_watch_serves_all_parts_and_a_change_wakes_only_its_own()
    {
        await using var store = new MemoryStore("games", _disk);
        await WriteAsync(store, "selfplay.db");
        var share = Share(parts: 8);
        var running = share.RunAsync(_end.Token);
        await share.Counted.WaitAsync(Cancellation);
        Assert.Equal([0L, 0, 0, 0, 0, 1, 0, 0], await Task.WhenAll(share.Trees.Select(async tree => (await tree.ReportAsync(Cancellation)).Files)));

        // The last part is told last: what the others were told, they know by then.
        var last = share.Trees[^1];
        var position = (await last.ChangesAsync(null, TimeSpan.Zero, Cancellation)).Position;
        var waiting = last.ChangesAsync(position, TimeSpan.FromSeconds(30), Cancellation).AsTask();
        var name = Enumerable.Range(0, 1000).Select(i => $"game{i}").First(name => PathParts.Of(TreePath.From(name), 8) == 8);
        await WriteAsync(store, name);
        Assert.Equal(name, Assert.Single((await waiting.WaitAsync(Cancellation)).Scope.Items!).Path.ToString());
        Assert.Equal([last], share.Trees.Where(tree => tree.HasNews));
        Assert.Equal(("games.8-of-8", name), await last.ReportAsync(Cancellation) switch { var report => (report.Share, Assert.Single(report.Changes).Path.ToString()) });
        Assert.Equal(1, _watches);

        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task What_was_read_before_the_watch_began_is_compared_again()
    {
        var share = Share(parts: 1);
        var tree = Assert.Single(share.Trees);
        var before = (await tree.ChangesAsync(null, TimeSpan.Zero, Cancellation)).Position;
        var running = share.RunAsync(_end.Token);
        var changes = await tree.ChangesAsync(before, TimeSpan.FromSeconds(30), Cancellation).AsTask().WaitAsync(Cancellation);
        Assert.True(changes.Scope.IsAll);
        Assert.NotEqual(before, changes.Position);

        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_file_that_keeps_changing_is_copied_later_but_at_once_when_the_node_leaves()
    {
        await using var store = new MemoryStore("games", _disk);
        var share = Share(parts: 1);
        var (tree, running) = (Assert.Single(share.Trees), share.RunAsync(_end.Token));
        await share.Counted.WaitAsync(Cancellation);
        var before = (await tree.ChangesAsync(null, TimeSpan.Zero, Cancellation)).Position;
        _isOpen = true;
        await WriteAsync(store, "selfplay.db");
        await Eventually.PollAsync(() => Task.FromResult(share.Waiting.Count), count => count == 1, count => $"{count} files wait");

        // Who asks for changes gets none, and the coordinator hears that the file is not copied.
        Assert.Empty((await tree.ChangesAsync(before, TimeSpan.Zero, Cancellation)).Scope.Items!);
        Assert.True(tree.HasNews);
        Assert.False(tree.IsCopied);
        var report = await tree.ReportAsync(Cancellation);
        Assert.Equal(("selfplay.db", report.Generation + 1), Assert.Single(report.Changes) switch { var file => (file.Path.ToString(), file.Generation) });

        share.SetUrgent(true);
        Assert.Equal("selfplay.db", Assert.Single((await tree.ChangesAsync(before, TimeSpan.Zero, Cancellation)).Scope.Items!).Path.ToString());
        Assert.Empty(share.Waiting);
        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task What_all_rules_leave_out_is_neither_counted_nor_copied_and_other_filters_begin_a_new_comparison()
    {
        await using var store = new MemoryStore("games", _disk);
        await WriteAsync(store, "own.pgn");
        await WriteAsync(store, "other.tmp");
        var share = Share(parts: 1);
        var tree = Assert.Single(share.Trees);
        var rule = new ReplicationRule("keep", ["games"], ["copies"], 1) { Filters = ["- *.tmp"] };
        share.Follow([rule]);
        var running = share.RunAsync(_end.Token);
        await share.Counted.WaitAsync(Cancellation);
        var position = (await tree.ChangesAsync(null, TimeSpan.Zero, Cancellation)).Position;
        Assert.Equal(1, (await tree.ReportAsync(Cancellation)).Files);
        Assert.Equal(["own.pgn"], await NamesAsync(tree));

        // The same rules change nothing, and neither does a file that is left out.
        share.Follow([rule]);
        await WriteAsync(store, "another.tmp");
        await WriteAsync(store, "new.pgn");
        var changed = await Eventually.PollAsync(
            async () =>
            {
                // Changes are collected for a moment.
                _time.Advance(TimeSpan.FromMilliseconds(100));
                var items = (await tree.ChangesAsync(position, TimeSpan.Zero, Cancellation)).Scope.Items!;
                return items.Where(item => !item.Path.IsRoot).Select(item => item.Path.ToString()).ToArray();
            },
            names => names.Length > 0,
            names => string.Join(' ', names));
        Assert.Equal(["new.pgn"], changed);

        // A rule without filters asks for everything: no copy is complete until it was compared.
        share.Follow([rule, rule with { Name = "all", Filters = [] }]);
        var changes = await tree.ChangesAsync(position, TimeSpan.Zero, Cancellation);
        Assert.True(changes.Scope.IsAll);
        Assert.NotEqual(position.Session, changes.Position.Session);
        Assert.Equal(["another.tmp", "new.pgn", "other.tmp", "own.pgn"], await NamesAsync(tree));

        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_share_without_parts_is_one_tree_with_its_name()
    {
        await using var store = new MemoryStore("games", _disk);
        var tree = Assert.Single(Share(parts: 1).Trees);
        await using var opened = await tree.OpenAsync(Cancellation);
        Assert.Equal(("games", false), (tree.Name, opened.Facts.IsPart));
    }

    private static async Task<string[]> NamesAsync(SharedTree tree)
    {
        await using var opened = await tree.OpenAsync(Cancellation);
        return await opened.ListAsync(ListRequest.Everything, Cancellation).Where(entry => entry.IsFile).Select(entry => entry.Path.ToString()).Order(StringComparer.Ordinal).ToArrayAsync(Cancellation);
    }

    private static ValueTask<Written> WriteAsync(MemoryStore store, string name) =>
        store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mtime = 1, Mode = Modes.O644 } }, Cancellation);

    private ShareWatch Share(int parts)
    {
        var store = new StoreConfig { Name = "data", Kind = "memory", Share = "games", Parts = parts };
        var config = new HoldfastConfig
        {
            File = "/holdfast.yaml",
            StateDirectory = "/state",
            Stores = [store],
            Jobs = [],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig("/reports", TimeSpan.FromDays(7)),
        };
        var stores = new StoreOpener(config, _time) { Others = new Dictionary<string, Func<CancellationToken, ValueTask<IStore>>> { ["data"] = _ => ValueTask.FromResult<IStore>(new Counting(new MemoryStore("data", _disk), () => _watches++, () => _isOpen)) } };
        return new ShareWatch(store, isEphemeral: true, stores, "s", _time, new Log(_time, LogLevel.Info, new Nowhere()));
    }

    private sealed class Counting(MemoryStore store, Action watched, Func<bool> isOpen) : IStore, IWatchingStore
    {
        public StoreFacts Facts => store.Facts;

        public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) => store.ListAsync(request, cancellation);

        public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) => store.StatAsync(path, cancellation);

        public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) => store.OpenReadAsync(expected, cancellation);

        public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) => store.WriteAsync(request, cancellation);

        public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => store.DeleteAsync(expected, cancellation);

        public async ValueTask<IStoreWatcher> WatchAsync(FilterSet filters, CancellationToken cancellation)
        {
            watched();
            return new Examining(await store.WatchAsync(filters, cancellation), isOpen);
        }

        public ValueTask DisposeAsync() => store.DisposeAsync();
    }

    // Says of each changed file that it is large and still being written.
    private sealed class Examining(IStoreWatcher inner, Func<bool> isOpen) : IStoreWatcher
    {
        public bool IsHealthy => inner.IsHealthy;

        public string? Trouble => inner.Trouble;

        public Task WaitAsync(CancellationToken cancellation) => inner.WaitAsync(cancellation);

        public Scope Take() => inner.Take();

        public FileActivity? Examine(TreePath path) => isOpen() && !path.IsRoot ? new FileActivity(300_000_000, IsOpen: true) : null;

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class Nowhere : ILogSink
    {
        public void Write(LogRecord record)
        {
            // Nothing is said.
        }
    }
}
