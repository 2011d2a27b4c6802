using Holdfast.Engine.Model;

#pragma warning disable CA1816 // No store has a finalizer.

namespace Holdfast.Engine.Abstractions;

/// <summary>
/// A store in front of another one. It passes on each call that it does not override, and all capabilities. A wrapper
/// that stores other names or contents than its callers see must not do that: see <c>TransformingStore</c>.
/// </summary>
/// <param name="inner">The other store.</param>
/// <param name="ownsInner">Whether that is disposed with this one.</param>
public abstract class StoreWrapper(IStore inner, bool ownsInner = true) : IStore
{
    /// <inheritdoc/>
    public virtual StoreFacts Facts => inner.Facts;

    /// <summary>The wrapped store.</summary>
    protected IStore Inner => inner;

    /// <inheritdoc/>
    public virtual T? GetCapability<T>()
        where T : class => inner.GetCapability<T>();

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        inner.ListAsync(request, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        inner.StatAsync(path, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        inner.OpenReadAsync(expected, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) =>
        inner.OpenReadbackAsync(expected, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        inner.WriteAsync(request, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) =>
        inner.DeleteAsync(expected, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync() => ownsInner ? inner.DisposeAsync() : ValueTask.CompletedTask;
}

/// <summary>A wrapper that refuses to write and to delete.</summary>
public abstract class ReadOnlyWrapper(IStore inner) : StoreWrapper(inner)
{
    /// <summary>Opens it as usual: the wrapper may show other files than the inner store has.</summary>
    public sealed override ValueTask<IContentReader> OpenReadbackAsync(
        Entry expected,
        CancellationToken cancellation
    ) => OpenReadAsync(expected, cancellation);

    /// <inheritdoc/>
    public sealed override ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        throw ReadOnly(request.Wanted.Path);

    /// <inheritdoc/>
    public sealed override ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) =>
        throw ReadOnly(expected.Path);

    /// <summary>The error for an attempt to change an entry.</summary>
    protected StoreException ReadOnly(TreePath path) =>
        new(Facts.Name, path, StoreFault.Denied, "the store is open for reading only");
}
