using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Running;

/// <summary>Takes the lock of a store, for runs and for maintenance. A store without locks is always free.</summary>
public static class StoreLocking
{
    /// <summary>Locks a store until the result is disposed. That also writes its marker if it has none.</summary>
    /// <exception cref="StoreException">Another run has the lock.</exception>
    public static async ValueTask<IAsyncDisposable> LockAsync(IStore store, CancellationToken cancellation) =>
        await TryLockAsync(store, cancellation) ?? throw StoreException.Locked(store);

    /// <summary>The same, for work that can wait.</summary>
    /// <returns>Null if another run has the lock.</returns>
    public static async ValueTask<IAsyncDisposable?> TryLockAsync(IStore store, CancellationToken cancellation) =>
        store.GetCapability<ILockingStore>() is { } locking ? await locking.TryLockAsync(cancellation) : new NoLock();

    private sealed class NoLock : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
