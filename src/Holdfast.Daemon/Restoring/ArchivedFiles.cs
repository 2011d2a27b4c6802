using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A store with the files that were archived from it, as if they were still there. For reading alone.</summary>
/// <param name="present">The store.</param>
/// <param name="archived">The archive, with the same names.</param>
internal sealed class ArchivedFiles(IStore present, IStore archived) : IStore, IMetadataStore
{
    /// <inheritdoc/>
    public StoreFacts Facts => present.Facts;

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class => typeof(T) == typeof(IMetadataStore) ? this as T : present.GetCapability<T>();

    /// <inheritdoc/>
    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation)
    {
        var store = await present.StatAsync(entry.Path, cancellation) is null ? archived : present;
        return store.GetCapability<IMetadataStore>() is { } metadata ? await metadata.ReadXattrsAsync(entry, cancellation) : entry;
    }

    /// <inheritdoc/>
    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        throw new StoreException(Facts.Name, expected.Path, StoreFault.Denied, "this store is only read");

    /// <inheritdoc/>
    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var others = archived.ListAsync(request, cancellation).GetAsyncEnumerator(cancellation);
        var other = await others.MoveNextAsync() ? others.Current : null;
        // A file that took the name of an archived directory.
        TreePath? taken = null;
        await foreach (var entry in present.ListAsync(request, cancellation))
        {
            for (; other is not null && CanonicalOrder.Compare(other, entry) <= 0; other = await others.MoveNextAsync() ? others.Current : null)
                if (await IsGoneAsync(other)) yield return other;
            yield return entry;
        }
        for (; other is not null; other = await others.MoveNextAsync() ? others.Current : null)
            if (await IsGoneAsync(other)) yield return other;

        async ValueTask<bool> IsGoneAsync(Entry entry)
        {
            if (entry.Path.IsRoot || (taken is { } name && entry.Path.IsBelow(name))) return false;
            if (await present.StatAsync(entry.Path, cancellation) is not { } there) return true;
            if (entry.IsDirectory && !there.IsDirectory) taken = entry.Path;
            return false;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await present.StatAsync(path, cancellation) ?? await archived.StatAsync(path, cancellation);

    /// <inheritdoc/>
    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(expected);
        // It may have been archived since it was listed.
        if (await present.StatAsync(expected.Path, cancellation) is null && await archived.StatAsync(expected.Path, cancellation) is { } found) return await archived.OpenReadAsync(found, cancellation);
        return await present.OpenReadAsync(expected, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) => throw ReadOnly(request.Wanted.Path);

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await archived.DisposeAsync();
        await present.DisposeAsync();
    }

    private StoreException ReadOnly(TreePath path) => new(Facts.Name, path, StoreFault.Denied, "the store is open for reading only");
}
