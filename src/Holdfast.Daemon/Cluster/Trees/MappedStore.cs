using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>A read-only tree with a listing of its own, whose contents are in other stores.</summary>
internal abstract class MappedStore : IStore, IMetadataStore
{
    public abstract StoreFacts Facts { get; }

    public T? GetCapability<T>()
        where T : class => this as T;

    public abstract IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation);

    public abstract ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation);

    public abstract ValueTask DisposeAsync();

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        if (
            await StatAsync(expected.Path, cancellation) is not { } shown
            || await LocateAsync(expected.Path, cancellation) is not var (store, entry)
        )
            throw Changed(expected.Path);
        var content = await store.OpenReadAsync(entry, cancellation);
        if (IsSame(content.Entry, entry))
            return new Reader(content, shown);
        await content.DisposeAsync();
        throw Changed(expected.Path);
    }

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        await StatAsync(entry.Path, cancellation) is { Xattrs: { } shown } ? entry with { Xattrs = shown }
        : await LocateAsync(entry.Path, cancellation) is var (store, found)
        && store.GetCapability<IMetadataStore>() is { } metadata
            ? entry with
            {
                Xattrs = (await metadata.ReadXattrsAsync(found, cancellation)).Xattrs ?? Xattrs.None,
            }
        : entry with { Xattrs = Xattrs.None };

    public ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    ) => throw ReadOnly(expected.Path);

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        throw ReadOnly(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    /// <summary>The facts of a store, with the metadata that the listing has whatever that store keeps.</summary>
    /// <param name="store">The store that has the contents.</param>
    /// <param name="isRecorded">Whether the listing comes from a record, which also has hard links and attributes.</param>
    protected static StoreFacts FactsOf(IStore store, bool isRecorded = false) =>
        store.Facts with
        {
            // Runs compare its files as those of a local tree.
            Server = null,
            Fidelity = store.Facts.Fidelity with
            {
                Owner = true,
                Mode = true,
                Symlinks = true,
                HardLinks = isRecorded,
                Xattrs = isRecorded || store.Facts.Fidelity.Xattrs,
                MtimeGrain = 1,
            },
        };

    /// <summary>Where the content of a listed entry is; null if it is no longer there.</summary>
    protected abstract ValueTask<(IStore Store, Entry Entry)?> LocateAsync(
        TreePath path,
        CancellationToken cancellation
    );

    private static bool IsSame(Entry left, Entry right) => (left.Size, left.Mtime) == (right.Size, right.Mtime);

    private StoreException Changed(TreePath path) =>
        new(Facts.Name, path, StoreFault.NotFound, "it has changed since it was listed");

    private StoreException ReadOnly(TreePath path) =>
        new(Facts.Name, path, StoreFault.Denied, "the store is open for reading only");

    private sealed class Reader(IContentReader content, Entry shown) : IContentReader
    {
        public Entry Entry { get; } = shown with { Xattrs = shown.Xattrs ?? content.Entry.Xattrs };

        public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
            content.ReadAsync(buffer, cancellation);

        public async ValueTask<Entry> StatAsync(CancellationToken cancellation) =>
            await content.StatAsync(cancellation) is var now
            && IsSame(now, content.Entry)
            && now.Ctime == content.Entry.Ctime
                ? Entry
                : now;

        public ValueTask DisposeAsync() => content.DisposeAsync();
    }
}
