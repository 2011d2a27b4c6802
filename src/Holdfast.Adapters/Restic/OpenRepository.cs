using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>A repository with what reads and writes its contents.</summary>
internal sealed class OpenRepository : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private Task? _recovery;

    public OpenRepository(Repository repository)
    {
        (Repository, Reader, Writer) = (repository, new BlobReader(repository), new BlobWriter(repository));
        (Contents, Snapshots) = (new Contents(repository), new SnapshotFiles(repository));
        Saver = new ContentSaver(
            (plain, token) => Writer.SaveAsync(isTree: false, plain, token),
            new Chunker(repository.Config.Polynomial)
        );
    }

    public Repository Repository { get; }

    public BlobReader Reader { get; }

    public BlobWriter Writer { get; }

    public ContentSaver Saver { get; }

    public Contents Contents { get; }

    public SnapshotFiles Snapshots { get; }

    /// <summary>Opens the content that an entry of the store stands for.</summary>
    /// <exception cref="StoreException">The repository does not have it.</exception>
    public async ValueTask<IContentReader> OpenReadAsync(Entry entry, CancellationToken cancellation)
    {
        await Repository.LoadAsync(cancellation);
        var key = new ContentKey(entry.Inode, entry.Ctime);
        if (Contents.Find(key, entry.Size, out var copies) is not { } blobs)
        {
            await RecoverAsync(cancellation);
            blobs = Contents.Find(key, entry.Size, out copies)
                ?? throw BlobContent.Damaged(Repository.Files.Store, entry, "the repository lacks its content");
        }
        return new BlobContent(Repository.Files.Store, entry, Reader, blobs, copies);
    }

    /// <summary>The blobs of the content of a row; null unless each has a copy that is not known to be damaged.</summary>
    public async ValueTask<ObjectId[]?> FindIntactAsync(BaselineEntry row, CancellationToken cancellation)
    {
        await Repository.LoadAsync(cancellation);
        if (Contents.FindIntact(row) is { } blobs)
            return blobs;
        await RecoverAsync(cancellation);
        return Contents.FindIntact(row);
    }

    /// <summary>Uploads the new blobs, and writes their index. Needs a lock.</summary>
    public async Task CommitAsync(CancellationToken cancellation)
    {
        await Writer.FlushAsync(cancellation);
        await Repository.WriteIndexAsync(Repository.Index.ListPacks(onlyUnlisted: true), cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        Saver.Dispose();
        await Writer.DisposeAsync();
        await Reader.DisposeAsync();
        Repository.Dispose();
    }

    // An index file may be lost, or the index of this machine with its lists of blobs.
    private Task RecoverAsync(CancellationToken cancellation)
    {
        lock (_gate)
            return _recovery ??= Task.Run(SearchAsync, CancellationToken.None);

        async Task SearchAsync()
        {
            await Repository.SearchAsync(cancellation);
            var snapshots = new SnapshotFiles(Repository);
            await snapshots.RefreshAsync(cancellation);
            var walk = new TreeWalk(Repository, Reader) { SawContent = blobs => Contents.Add(blobs) };
            foreach (var snapshot in snapshots.All)
                await walk.WalkAsync(snapshot, cancellation);
        }
    }
}
