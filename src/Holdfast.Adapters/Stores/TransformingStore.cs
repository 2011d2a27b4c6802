using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>
/// A wrapper that stores other names or contents than its callers see, so nothing that carries them may bypass it.
/// It has a capability of the inner store only if it implements it, or if that is known to be unaffected. The members
/// here carry neither, and serve the interfaces that subclasses declare.
/// </summary>
/// <param name="inner">The inner store; disposed with this one.</param>
internal abstract class TransformingStore(IStore inner) : IStore, ILockingStore
{
    // None of these accepts or returns names or contents of users' files.
    private static readonly Type[] Neutral =
    [
        typeof(ICapacityStore),
        typeof(IProbingStore),
        typeof(IArchivingStore),
        typeof(IInterruptedStore),
    ];

    private Tuple<StoreFacts, StoreFacts>? _facts;

    public StoreFacts Facts
    {
        get
        {
            var there = inner.Facts;
            if (_facts is not { } known || !ReferenceEquals(known.Item1, there))
                _facts = known = Tuple.Create(there, Transform(there));
            return known.Item2;
        }
    }

    public bool AreIndependent => Inside<IDirectoryStore>().AreIndependent;

    // Deltas depend on each other.
    public int ParallelDrops => inner.Facts.HasChanges ? 1 : Inside<IVersionStore>().ParallelDrops;

    public virtual long SizeGathered => Inside<IStagingStore>().SizeGathered;

    protected IStore Inner => inner;

    protected string Name => inner.Facts.Name;

    /// <summary>Further capabilities that callers may use directly, because the transformation does not affect them.</summary>
    protected abstract Type[] Unaffected { get; }

    /// <summary>The capability that the wrapper has even though the inner store does not; null for none.</summary>
    protected virtual Type? Added => null;

    public T? GetCapability<T>()
        where T : class
    {
        if (this is T own)
            return typeof(T) == Added || inner.GetCapability<T>() is not null ? own : null;
        return Array.IndexOf(Neutral, typeof(T)) >= 0 || Array.IndexOf(Unaffected, typeof(T)) >= 0
            ? inner.GetCapability<T>()
            : null;
    }

    public abstract IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation);

    public abstract ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation);

    public abstract ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation);

    public abstract ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation);

    public abstract ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation);

    public abstract ValueTask DeleteAsync(Entry expected, CancellationToken cancellation);

    public ForeignLock? ForeignLock => Inside<ILockingStore>().ForeignLock;

    public abstract ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation);

    public ValueTask MarkAsync(int version, CancellationToken cancellation) =>
        Inside<ILockingStore>().MarkAsync(version, cancellation);

    public ValueTask FlushAsync(CancellationToken cancellation) => Inside<IStagingStore>().FlushAsync(cancellation);

    public virtual ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        Inside<ITrashStore>().MeasureAsync(run, cancellation);

    public virtual ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation) =>
        Inside<IVersionStore>().ListTrashAsync(cancellation);

    public virtual ValueTask EmptyTrashAsync(string run, CancellationToken cancellation) =>
        Inside<ITrashStore>().EmptyTrashAsync(run, cancellation);

    public virtual ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation) =>
        Inside<IVersionStore>().DropKeptAsync(trashPath, cancellation);

    public virtual ValueTask<long?> MeasureKeptAsync(TreePath trashPath, CancellationToken cancellation) =>
        Inside<IVersionStore>().MeasureKeptAsync(trashPath, cancellation);

    public virtual ValueTask<long?> MeasureOldestAsync(TreePath trashPath, CancellationToken cancellation) =>
        Inside<IVersionStore>().MeasureOldestAsync(trashPath, cancellation);

    public ValueTask<long> MeasureReducedAsync(CancellationToken cancellation) =>
        Inside<IVersionStore>().MeasureReducedAsync(cancellation);

    public virtual ValueTask DisposeAsync() => inner.DisposeAsync();

    /// <summary>The facts that callers see.</summary>
    protected abstract StoreFacts Transform(StoreFacts facts);

    /// <summary>A capability that the inner store must have.</summary>
    protected T Inside<T>()
        where T : class =>
        inner.GetCapability<T>()
        ?? throw new StoreException(
            Name,
            TreePath.Root,
            StoreFault.Refused,
            $"{inner.Facts.Kind} stores do not support this operation ({typeof(T).Name})"
        );
}
