using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Reads versions, from the trash or from chains.</content>
internal sealed partial class S3Store
{
    private RemoteChains? _chains;

    private RemoteChains Chains =>
        LazyInitializer.EnsureInitialized(ref _chains, () =>
            new RemoteChains(Name, ListChainAsync, OpenChainFileAsync, MoveChainFileAsync, Options.SpillDirectory)
        );

    public int ParallelDrops => Server.Parallel;

    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (await _trash.OpenAsync(trashPath, cancellation) is var (head, content))
            return VersionReader(head, content, trashPath);
        return await Chains.OpenAsync(trashPath, cancellation);
    }

    private async Task MoveChainFileAsync(string file, string? to, TreePath version, CancellationToken cancellation)
    {
        if (await _service.HeadAsync(_keys.InOwn(file), version, cancellation) is not { } head)
            return;
        if (to is not null)
            await _service.CopyAsync(head, _keys.InOwn(to), version, ObjectMetadata.ForCopy(head), null, cancellation);
        await _service.DeleteAsync(head.Key, version, null, cancellation);
    }

    private async Task<IEnumerable<string>> ListChainAsync(
        string directory,
        TreePath version,
        CancellationToken cancellation
    )
    {
        var prefix = _keys.InOwn($"{directory}/");
        var keys = _service.ListAllAsync(prefix, cancellation).Select(one => one.Key[prefix.Length..]);
        return await (directory == RemoteChains.Folder ? keys.Take(1) : keys).ToListAsync(cancellation);
    }

    private async Task<IContentReader> OpenChainFileAsync(
        string file,
        TreePath version,
        CancellationToken cancellation
    ) =>
        await _service.OpenAsync(_keys.InOwn(file), version, 0, null, cancellation) is var (head, content)
            ? VersionReader(head, content, version)
            : throw StoreErrors.NotInTrash(Name, version);

    private S3Reader VersionReader(ObjectHead head, Stream content, TreePath version)
    {
        var entry = ObjectMetadata.ToEntry(version, false, head.Size, head.ETag, head.Modified, head.Metadata);
        return new S3Reader(_service, new ObjectHashRecord(_service, _keys), Name, head, entry, content, Options.Time)
        {
            Ahead = _service.ReadAhead(head, version),
        };
    }
}
