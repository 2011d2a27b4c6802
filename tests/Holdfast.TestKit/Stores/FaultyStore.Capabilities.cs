using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Stores;

/// <content>The capabilities of the store that is wrapped.</content>
public sealed partial class FaultyStore
    : IStagingStore, IDirectoryStagingStore, IDirectoryStore, IMetadataStore, IMovingStore, ILinkingStore, ITrashStore, IDirectoryTrashStore, IDirectoryDeletingStore, IVersionStore, ICapacityStore, ILockingStore, IWatchingStore, ISystemFileStore
{
    /// <inheritdoc/>
    public ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation) => CallAsync<IStagedWrite>(
        StoreCall.Stage, request.Wanted.Path, async () => new FaultyStage(this, await Inner<IStagingStore>().StageAsync(request, cancellation)), cancellation);

    /// <inheritdoc/>
    public async ValueTask FlushAsync(CancellationToken cancellation) => await CallAsync(StoreCall.Flush, TreePath.Root, async () =>
    {
        await Inner<IStagingStore>().FlushAsync(cancellation);
        return true;
    }, cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> MakeDirectoryAsync(Entry wanted, CancellationToken cancellation) =>
        CallAsync(StoreCall.MakeDirectory, wanted.Path, () => Inner<IDirectoryStore>().MakeDirectoryAsync(wanted, cancellation), cancellation);

    /// <inheritdoc/>
    public async ValueTask<IStagedDirectory> StageDirectoryAsync(Entry wanted, CancellationToken cancellation) =>
        new FaultyDirectory(this, await Inner<IDirectoryStagingStore>().StageDirectoryAsync(wanted, cancellation));

    /// <inheritdoc/>
    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        CallAsync(StoreCall.SetMetadata, expected.Path, () => Inner<IMetadataStore>().SetMetadataAsync(expected, metadata, acl, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        CallAsync(StoreCall.ReadXattrs, entry.Path, () => Inner<IMetadataStore>().ReadXattrsAsync(entry, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation) =>
        CallAsync(StoreCall.Move, expected.Path, () => Inner<IMovingStore>().MoveAsync(expected, to, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<Written> LinkAsync(Entry existing, TreePath path, Entry? replaces, string? trashRun, CancellationToken cancellation) =>
        CallAsync(StoreCall.Link, path, () => Inner<ILinkingStore>().LinkAsync(existing, path, replaces, trashRun, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<TreePath> DiscardAsync(Entry expected, string run, CancellationToken cancellation) =>
        CallAsync(StoreCall.Discard, expected.Path, () => Inner<ITrashStore>().DiscardAsync(expected, run, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation) => Inner<ITrashStore>().FindAsync(run, was, cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> RecoverAsync(TreePath trashPath, TreePath to, CancellationToken cancellation) =>
        CallAsync(StoreCall.Recover, to, () => Inner<ITrashStore>().RecoverAsync(trashPath, to, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        CallAsync(StoreCall.Measure, TreePath.Root, () => Inner<ITrashStore>().MeasureAsync(run, cancellation), cancellation);

    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation) => await Inner<IVersionStore>().OpenKeptAsync(trashPath, cancellation);

    public async ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation) => await Inner<IVersionStore>().DropKeptAsync(trashPath, cancellation);

    public ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation) =>
        CallAsync(StoreCall.Sweep, TreePath.Root, () => Inner<IVersionStore>().ListTrashAsync(cancellation), cancellation);

    public async ValueTask EmptyTrashAsync(string run, CancellationToken cancellation) => await CallAsync(StoreCall.EmptyTrash, TreePath.Root, async () =>
    {
        await Inner<ITrashStore>().EmptyTrashAsync(run, cancellation);
        return true;
    }, cancellation);

    /// <inheritdoc/>
    public ValueTask<TreePath> DiscardWholeAsync(Entry expected, string run, CancellationToken cancellation) =>
        CallAsync(StoreCall.Discard, expected.Path, () => Inner<IDirectoryTrashStore>().DiscardWholeAsync(expected, run, cancellation), cancellation);

    /// <inheritdoc/>
    public async ValueTask DeleteWholeAsync(TreePath path, CancellationToken cancellation) => await CallAsync(StoreCall.EmptyTrash, path, async () =>
    {
        await Inner<IDirectoryDeletingStore>().DeleteWholeAsync(path, cancellation);
        return true;
    }, cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> RecoverWholeAsync(TreePath trashPath, TreePath to, CancellationToken cancellation) =>
        CallAsync(StoreCall.Recover, to, () => Inner<IDirectoryTrashStore>().RecoverWholeAsync(trashPath, to, cancellation), cancellation);

    /// <inheritdoc/>
    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation)
    {
        var room = await CallAsync(StoreCall.Capacity, TreePath.Root, () => Inner<ICapacityStore>().CapacityAsync(cancellation), cancellation);
        return SharesBlocks ? room with { SharesBlocks = true } : room;
    }

    /// <inheritdoc/>
    public ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation) =>
        CallAsync(StoreCall.Lock, TreePath.Root, () => Inner<ILockingStore>().TryLockAsync(cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask MarkAsync(int version, CancellationToken cancellation) =>
        Inner<ILockingStore>().MarkAsync(version, cancellation);

    /// <inheritdoc/>
    public ValueTask<IStoreWatcher> WatchAsync(FilterSet filters, CancellationToken cancellation) =>
        CallAsync(StoreCall.Watch, TreePath.Root, () => (Watched ?? Inner<IWatchingStore>()).WatchAsync(filters, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(string folder, CancellationToken cancellation) =>
        CallAsync(StoreCall.ListSystemFiles, TreePath.From(folder), () => Inner<ISystemFileStore>().ListSystemFilesAsync(folder, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(string folder, string name, CancellationToken cancellation) =>
        CallAsync(StoreCall.ReadSystemFile, TreePath.From($"{folder}/{name}"), () => Inner<ISystemFileStore>().ReadSystemFileAsync(folder, name, cancellation), cancellation);

    /// <inheritdoc/>
    public async ValueTask WriteSystemFileAsync(string folder, string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await CallAsync(StoreCall.WriteSystemFile, TreePath.From($"{folder}/{name}"), async () =>
        {
            await Inner<ISystemFileStore>().WriteSystemFileAsync(folder, name, content, cancellation);
            return true;
        }, cancellation);

    /// <inheritdoc/>
    public async ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation) =>
        await CallAsync(StoreCall.DeleteSystemFile, TreePath.From($"{folder}/{name}"), async () =>
        {
            await Inner<ISystemFileStore>().DeleteSystemFileAsync(folder, name, cancellation);
            return true;
        }, cancellation);

    // Made, to those who look at the store, when it gets its name.
    private sealed class FaultyDirectory(FaultyStore store, IStagedDirectory staged) : IStagedDirectory
    {
        public Entry Made => staged.Made;

        public ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation) => store.CallAsync<IStagedWrite>(
            StoreCall.Stage, request.Wanted.Path, async () => new FaultyStage(store, await staged.StageAsync(request, cancellation)), cancellation);

        public ValueTask<Entry> PublishAsync(CancellationToken cancellation) =>
            store.CallAsync(StoreCall.MakeDirectory, Made.Path, () => staged.PublishAsync(cancellation), cancellation);

        public ValueTask DisposeAsync() => staged.DisposeAsync();
    }

    private sealed class FaultyStage(FaultyStore store, IStagedWrite staged) : IStagedWrite
    {
        public WriteRequest Request => staged.Request;

        public ContentHash? Hash => staged.Hash;

        public Entry? Made => staged.Made;

        public ValueTask<Written> PublishAsync(CancellationToken cancellation) =>
            store.CallAsync(StoreCall.Publish, Request.Wanted.Path, () => staged.PublishAsync(cancellation), cancellation);

        public ValueTask DisposeAsync() => staged.DisposeAsync();
    }
}
