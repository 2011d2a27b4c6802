using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Trees;

[Trait("row", "C2")]
public sealed class PollingWatcherTests : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private readonly TestTime _time = new();
    private readonly MemoryStore _store;

    public PollingWatcherTests() => _store = new MemoryStore("games", new MemoryDisk("games", _time));

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task It_tells_what_was_made_changed_and_removed()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await WriteAsync("kept", 1);
        var changed = await WriteAsync("changed", 1);
        var gone = await WriteAsync("gone", 1);
        await using var watcher = new PollingWatcher(OpenAsync, Interval, _time);
        var waiting = watcher.WaitAsync(cancellation);
        await _store.WriteAsync(new WriteRequest { Wanted = changed with { Size = 0, Mtime = 2 }, Replaces = changed }, cancellation);
        await _store.DeleteAsync(gone, cancellation);
        await WriteAsync("new", 1);
        _time.Advance(Interval);
        await waiting;
        Assert.Equal(["changed", "gone", "new"], watcher.Take().Items!.Select(item => item.Path.ToString()));
        Assert.Empty(watcher.Take().Items!);
    }

    [Fact]
    public async Task Without_a_change_it_goes_on_waiting()
    {
        await WriteAsync("kept", 1);
        await using var watcher = new PollingWatcher(OpenAsync, Interval, _time);
        var waiting = watcher.WaitAsync(TestContext.Current.CancellationToken);
        for (var i = 0; i < 3; i++) _time.Advance(Interval);
        Assert.False(waiting.IsCompleted);
        await WriteAsync("new", 1);
        _time.Advance(Interval);
        await waiting;
        Assert.Equal("new", Assert.Single(watcher.Take().Items!).Path.ToString());
    }

    [Fact]
    public async Task A_file_written_just_before_a_listing_is_reported_once_more()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await WriteAsync("kept", 1);
        await using var watcher = new PollingWatcher(OpenAsync, Interval, _time);
        var waiting = watcher.WaitAsync(cancellation);
        await WriteAsync("new", (_time.GetUtcNow() + Interval - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        for (var i = 0; i < 2; i++)
        {
            _time.Advance(Interval);
            await waiting;
            Assert.Equal("new", Assert.Single(watcher.Take().Items!).Path.ToString());
            waiting = watcher.WaitAsync(cancellation);
        }
        for (var i = 0; i < 3; i++) _time.Advance(Interval);
        Assert.False(waiting.IsCompleted);
    }

    private ValueTask<IStore> OpenAsync(CancellationToken cancellation) => new(_store);

    private async Task<Entry> WriteAsync(string name, long mtime) =>
        (await _store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mtime = mtime, Mode = Modes.O644 } }, TestContext.Current.CancellationToken)).Entry;
}
