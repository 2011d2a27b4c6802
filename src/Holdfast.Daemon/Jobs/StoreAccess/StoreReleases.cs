using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>
/// Stores that were released, so that their disks can be unmounted. Whatever uses such a store ends, and nothing opens it until its disk was away. If the disk stays, the
/// release ends after an hour: backups must not stop for ever because somebody changed their mind.
/// </summary>
/// <param name="time">The clock.</param>
public sealed class StoreReleases(TimeProvider time)
{
    /// <summary>How long a release lasts if the disk stays.</summary>
    public static TimeSpan Longest { get; } = TimeSpan.FromHours(1);

    /// <summary>Why such a store cannot be used.</summary>
    public const string Reason = "it was released, so that it can be disconnected";

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ITimer> _released = new(StringComparer.Ordinal);
    private readonly List<StoreUse> _uses = [];

    /// <summary>Begins a use of stores that lasts longer than a moment.</summary>
    /// <param name="stores">Names of the stores; null for none.</param>
    /// <param name="cancellation">Ends it.</param>
    internal StoreUse Use(IEnumerable<string?> stores, CancellationToken cancellation)
    {
        var use = new StoreUse(stores.OfType<string>().Select(StoreOf).ToHashSet(StringComparer.Ordinal), End, cancellation);
        lock (_lock) _uses.Add(use);
        return use;
    }

    /// <summary>Checks that a store may be opened.</summary>
    /// <exception cref="StoreException">It was released.</exception>
    public void Check(string store)
    {
        lock (_lock)
        {
            if (_released.ContainsKey(StoreOf(store))) throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, Reason);
        }
    }

    /// <summary>Releases a store, and waits until nothing uses it any more.</summary>
    /// <param name="store">Its name.</param>
    /// <param name="isThere">Tells whether its disk is still mounted.</param>
    /// <param name="cancellation">Takes the release back.</param>
    public async Task ReleaseAsync(string store, Func<bool> isThere, CancellationToken cancellation)
    {
        var since = time.GetTimestamp();
        StoreUse[] uses;
        lock (_lock)
        {
            if (_released.Remove(store, out var earlier)) earlier.Dispose();
            _released[store] = time.CreateTimer(_ =>
            {
                if (time.GetElapsedTime(since) >= Longest || !isThere()) TakeBack(store);
            }, null, LookEvery, LookEvery);
            uses = [.. _uses.Where(use => use.Stores.Contains(store))];
        }
        foreach (var use in uses) use.Interrupt();
        try { await Task.WhenAll(uses.Select(use => use.Ended)).WaitAsync(cancellation); }
        catch (OperationCanceledException)
        {
            TakeBack(store);
            throw;
        }
    }

    private void TakeBack(string store)
    {
        lock (_lock)
        {
            if (_released.Remove(store, out var timer)) timer.Dispose();
        }
    }

    private void End(StoreUse use)
    {
        lock (_lock) _uses.Remove(use);
    }

    // A copy of another node's data is a store in a directory of a configured one.
    private static string StoreOf(string name) => name.IndexOf('/', StringComparison.Ordinal) is > 0 and var end ? name[..end] : name;
}

/// <summary>A use of stores, which ends early when one of them is released.</summary>
internal sealed class StoreUse : IDisposable
{
    private readonly CancellationToken _asked;
    private readonly CancellationTokenSource _source;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Action<StoreUse> _end;
    private volatile bool _isInterrupted;

    internal StoreUse(IReadOnlySet<string> stores, Action<StoreUse> end, CancellationToken cancellation) =>
        (Stores, _asked, _source, _end) = (stores, cancellation, CancellationTokenSource.CreateLinkedTokenSource(cancellation), end);

    /// <summary>The stores.</summary>
    public IReadOnlySet<string> Stores { get; }

    /// <summary>Ends when the caller wants, or a store is released.</summary>
    public CancellationToken Cancellation => _source.Token;

    /// <summary>Whether it was ended for a release, and not by its caller.</summary>
    public bool IsInterrupted => _isInterrupted && !_asked.IsCancellationRequested;

    /// <summary>Completes when the use has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Ends it.</summary>
    public void Interrupt()
    {
        _isInterrupted = true;
        try { _source.Cancel(); }
        catch (ObjectDisposedException) { /* it has just ended */ }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end(this);
        _source.Dispose();
        _ended.TrySetResult();
    }
}
