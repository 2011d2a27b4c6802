using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>A watcher that disposes its store, and fails when the store is released.</summary>
internal sealed class OwningWatcher : IStoreWatcher
{
    private readonly IStoreWatcher _inner;
    private readonly IStore _store;
    private readonly StoreUse _use;

    private OwningWatcher(IStoreWatcher inner, IStore store, StoreUse use) => (_inner, _store, _use) = (inner, store, use);

    /// <summary>Opens a store and watches it.</summary>
    /// <param name="releases">Knows which stores were released.</param>
    /// <param name="store">Name of the store.</param>
    /// <param name="open">Opens it.</param>
    /// <param name="watch">Watches it; returns null if it cannot be watched.</param>
    /// <param name="cancellation">Ends it.</param>
    public static async ValueTask<IStoreWatcher?> OpenAsync(
        StoreReleases releases, string store, Func<CancellationToken, ValueTask<IStore>> open, Func<IStore, ValueTask<IStoreWatcher?>> watch, CancellationToken cancellation)
    {
        var use = releases.Use([store], cancellation);
        IStore? opened = null;
        try
        {
            opened = await open(cancellation);
            if (await watch(opened) is { } watcher) return new OwningWatcher(watcher, opened, use);
        }
        catch
        {
            if (opened is not null) await opened.DisposeAsync();
            use.Dispose();
            throw;
        }
        await opened.DisposeAsync();
        use.Dispose();
        return null;
    }

    public bool IsHealthy => _inner.IsHealthy;

    public string? Trouble => _inner.Trouble;

    public async Task WaitAsync(CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_use.Cancellation, cancellation);
        try { await _inner.WaitAsync(either.Token); }
        catch (OperationCanceledException) when (_use.IsInterrupted && !cancellation.IsCancellationRequested)
        {
            throw new StoreException(_store.Facts.Name, TreePath.Root, StoreFault.Unavailable, StoreReleases.Reason);
        }
    }

    public Scope Take() => _inner.Take();

    public FileActivity? Examine(TreePath path) => _inner.Examine(path);

    public bool IsGone(TreePath path) => _inner.IsGone(path);

    public async ValueTask DisposeAsync()
    {
        await _inner.DisposeAsync();
        await _store.DisposeAsync();
        _use.Dispose();
    }
}
