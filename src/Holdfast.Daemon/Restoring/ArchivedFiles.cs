using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A store with the files that were archived from it, as if they were still there. For reading alone.</summary>
/// <param name="present">The store.</param>
/// <param name="archived">The archive, with the same names.</param>
internal sealed class ArchivedFiles(IStore present, IStore archived) : ReadOnlyWrapper(present), IMetadataStore
{
    /// <inheritdoc/>
    public override T? GetCapability<T>() where T : class => typeof(T) == typeof(IMetadataStore) ? this as T : Inner.GetCapability<T>();

    /// <inheritdoc/>
    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation)
    {
        var store = await Inner.StatAsync(entry.Path, cancellation) is null ? archived : Inner;
        return store.GetCapability<IMetadataStore>() is { } metadata ? await metadata.ReadXattrsAsync(entry, cancellation) : entry;
    }

    /// <inheritdoc/>
    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        throw ReadOnly(expected.Path);

    /// <inheritdoc/>
    public override async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var others = archived.ListAsync(request, cancellation).GetAsyncEnumerator(cancellation);
        var other = await others.MoveNextAsync() ? others.Current : null;
        // A file that took the name of an archived directory.
        TreePath? taken = null;
        await foreach (var entry in Inner.ListAsync(request, cancellation))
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
            if (await Inner.StatAsync(entry.Path, cancellation) is not { } there) return true;
            if (entry.IsDirectory && !there.IsDirectory) taken = entry.Path;
            return false;
        }
    }

    /// <inheritdoc/>
    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await Inner.StatAsync(path, cancellation) ?? await archived.StatAsync(path, cancellation);

    /// <inheritdoc/>
    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        // It may have been archived since it was listed.
        if (await Inner.StatAsync(expected.Path, cancellation) is null && await archived.StatAsync(expected.Path, cancellation) is { } found) return await archived.OpenReadAsync(found, cancellation);
        return await Inner.OpenReadAsync(expected, cancellation);
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await archived.DisposeAsync();
        await base.DisposeAsync();
    }
}
