using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rest;

/// <summary>The place of a repository on a REST server. It has only the files of that format, without their times.</summary>
internal sealed class RestStore(string name, RestStoreOptions options, RestClient client) : IStore, IObjectStore
{
    private static readonly string[] Folders = ["data", "index", "keys", "locks", "snapshots"];

    public StoreFacts Facts { get; } =
        new(
            name,
            "rest",
            StoreFacts.UnmarkedPrefix + options.Location,
            options.Machine,
            new Fidelity(),
            MarkerIsNew: false,
            options.Location
        )
        {
            Server = new(() => options.Parallel),
        };

    public bool TakesAnyName => false;

    public async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (var folder in Folders)
        {
            foreach (var file in await ListObjectsAsync(TreePath.From(folder), cancellation))
                yield return new Entry { Path = TreePath.From($"{folder}/{file.Name}"), Kind = EntryKind.File };
        }
    }

    public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        path.IsRoot ? new(new Entry { Path = path, Kind = EntryKind.Directory }) : throw NoFiles(path);

    public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        throw NoFiles(expected.Path);

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        throw NoFiles(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw NoFiles(expected.Path);

    public async ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    )
    {
        try
        {
            var isSorted = folder.Bytes.SequenceEqual("data"u8);
            // The server lists its temporary files too, but serves only those that a hash names.
            return
            [
                .. from file in await client.ListAsync(folder, cancellation)
                where ObjectId.Parse(System.Text.Encoding.UTF8.GetBytes(file.Name)) is not null
                select isSorted ? file with { Name = $"{file.Name[..2]}/{file.Name}" } : file,
            ];
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            return [];
        }
    }

    public ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    ) => client.ReadAsync(path, offset, buffer, cancellation);

    public async ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        // A key is the first file of a repository.
        if (file.Path.Top.SequenceEqual("keys"u8))
            await CreateAsync(cancellation);
        // The server of rclone would replace it.
        if (file.IsExclusive && await client.FindSizeAsync(file.Path, cancellation) is not null)
            throw StoreErrors.Exists(name, file.Path);
        try
        {
            await client.WriteAsync(file.Path, file.Content, cancellation);
        }
        // An existing file is refused, also if it is that of an attempt whose answer was lost.
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            var size = await client.FindSizeAsync(file.Path, cancellation);
            if (file.IsExclusive && size is not null)
                throw StoreErrors.Exists(name, file.Path);
            if (size != file.Content.Count)
                throw;
        }
    }

    public async ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation)
    {
        try
        {
            await client.DeleteAsync(path, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            // It is gone already.
        }
    }

    public async Task<IReadOnlyList<Finding>> ExamineAsync(TreePath test, CancellationToken cancellation)
    {
        var (message, advice) = await ((IObjectStore)this).MayDeleteAsync(cancellation)
            ? ("this login can delete all backups for good", "a server with --append-only prevents that")
            : (
                "the server is append-only, so this machine can delete nothing",
                "expired snapshots must be removed on the server; see docs/stores/restic.md"
            );
        return [new Finding("protection", Severity.Info, TreePath.Root, message, advice)];
    }

    public ValueTask DisposeAsync()
    {
        client.Dispose();
        return default;
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        try
        {
            await client.CreateAsync(cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            const string Cause =
                "the server creates no repository at this URL: check endpoint, whose path can have two names at most";
            throw new StoreException(name, TreePath.Root, StoreFault.Refused, Cause, e) { IsPermanent = true };
        }
    }

    private StoreException NoFiles(TreePath path) =>
        new(name, path, StoreFault.Refused, "a REST server holds only repositories") { IsPermanent = true };
}
