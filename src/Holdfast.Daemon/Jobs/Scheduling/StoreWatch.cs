using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>Watches a store: opens its watcher, reopens it after errors, and reports changes.</summary>
/// <param name="store">Name of the store.</param>
/// <param name="source">Opens the watcher.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Receives problems.</param>
/// <param name="changed">Called with what changed, or with nothing when only the watcher's health may have.</param>
internal sealed class StoreWatch(string store, IWatchSource source, TimeProvider time, ILog log, Action<StoreWatch, StoreChanges?> changed)
{
    // Events are collected, because handling each of them separately would cost more than the run.
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Reopen = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReopenUnhealthy = TimeSpan.FromMinutes(10);
    private readonly Lock _lock = new();
    private volatile IStoreWatcher? _watcher;
    private volatile string? _trouble;
    private bool _hasWarned;

    /// <summary>Name of the store.</summary>
    public string Store => store;

    /// <summary>How often it is checked that the path of the store leads to the same directory.</summary>
    public TimeSpan CheckIdentity { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether it was determined if the store can be watched.</summary>
    public bool WasTried { get; private set; }

    /// <summary>Whether the store is watched and no change was missed.</summary>
    public bool IsHealthy => _watcher is { IsHealthy: true };

    /// <summary>Why it is not healthy; null when it is.</summary>
    public string? Trouble => _watcher is { } watcher ? watcher.Trouble : _trouble;

    /// <summary>Watches until cancelled, or until it turns out that the store cannot be watched.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await PeriodicTask.RunAsync(time, () => WatchOnceAsync(cancellation), cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _trouble = "the daemon is stopping";
        }
    }

    /// <summary>Reports what has changed until now.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_watcher is { } watcher) Report(StoreChanges.Take(watcher));
        }
    }

    // Returns the pause until the next attempt; null for none.
    private async Task<TimeSpan?> WatchOnceAsync(CancellationToken cancellation)
    {
        string? identity = null;
        try
        {
            identity = source.Identify(store);
            await using var watcher = await source.OpenAsync(store, cancellation);
            if (watcher is null)
            {
                _trouble = "stores of this kind cannot be watched";
                Report(null);
                return null;
            }
            await FollowAsync(watcher, identity, cancellation);
            if (source.Identify(store) != identity) return TimeSpan.Zero;
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            _trouble = e.Message;
        }
        Report(null);
        if (identity is null) return Reopen;
        // A directory that is removed and made again is watched again at once.
        var failed = time.GetTimestamp();
        await PeriodicTask.PollAsync(CheckIdentity, time, () => Task.FromResult(time.GetElapsedTime(failed) >= Reopen || source.Identify(store) != identity), cancellation);
        return TimeSpan.Zero;
    }

    private async Task FollowAsync(IStoreWatcher watcher, string? identity, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var moved = identity is null ? Task.Delay(Timeout.InfiniteTimeSpan, time, ended.Token)
            : PeriodicTask.PollAsync(CheckIdentity, time, () => Task.FromResult(source.Identify(store) != identity), ended.Token);
        _watcher = watcher;
        try
        {
            // Changes made between two attempts were missed.
            Report(WasTried ? StoreChanges.Of(Scope.All) : null);
            while (await WaitAsync(watcher, moved, cancellation))
            {
                Flush();
                await Task.Delay(Pace, time, cancellation);
            }
            _trouble = watcher.Trouble ?? "restarting the watch";
        }
        finally
        {
            lock (_lock) _watcher = null;
            ended.Cancel();
        }
    }

    // False when the store has moved, or the watcher has been unhealthy for long: a new one may work, for example after a limit was raised.
    private async Task<bool> WaitAsync(IStoreWatcher watcher, Task moved, CancellationToken cancellation)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var longest = watcher.IsHealthy ? Timeout.InfiniteTimeSpan : ReopenUnhealthy;
        var change = watcher.WaitAsync(enough.Token);
        var first = await Task.WhenAny(moved, change, Task.Delay(longest, time, enough.Token));
        await first;
        enough.Cancel();
        return first == change;
    }

    private void Report(StoreChanges? changes)
    {
        WasTried = true;
        var healthy = IsHealthy;
        if (!healthy && !_hasWarned) log.Warn("watch", "changes may be missed; using full scans instead", ("store", store), ("why", Trouble));
        else if (healthy && _hasWarned) log.Info("watch", "watching for changes again", ("store", store));
        _hasWarned = !healthy;
        changed(this, changes);
    }
}
