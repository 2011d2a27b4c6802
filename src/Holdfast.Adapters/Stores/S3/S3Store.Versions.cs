using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Reads versions, from the trash or from chains.</content>
internal sealed partial class S3Store
{
    private const int ChainPage = 1000;
    private RemoteChains? _chains;

    /// <inheritdoc/>
    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (await _trash.OpenAsync(trashPath, cancellation) is var (head, content))
            return VersionReader(head, content, trashPath);
        _chains ??= new RemoteChains(_name, ListChainAsync, OpenChainFileAsync, _options.SpillDirectory);
        return await _chains.OpenAsync(trashPath, cancellation);
    }

    private async Task<IEnumerable<string>> ListChainAsync(
        string directory,
        TreePath version,
        CancellationToken cancellation
    )
    {
        var (prefix, keys) = (_keys.InOwn($"{directory}/"), new List<string>());
        while (true)
        {
            var (found, more) = await _service.ListAsync(prefix, keys.LastOrDefault(""), ChainPage, cancellation);
            keys.AddRange(found.Select(one => one.Key));
            if (!more || directory == RemoteChains.Folder)
                return keys.Select(key => key[prefix.Length..]);
        }
    }

    private async Task<IContentReader> OpenChainFileAsync(
        string file,
        TreePath version,
        CancellationToken cancellation
    ) =>
        await _service.OpenAsync(_keys.InOwn(file), version, 0, null, cancellation) is var (head, content)
            ? VersionReader(head, content, version)
            : throw StoreErrors.NotInTrash(_name, version);

    private S3Reader VersionReader(ObjectHead head, Stream content, TreePath version)
    {
        var entry = ObjectMetadata.ToEntry(version, false, head.Size, head.ETag, head.Modified, head.Metadata);
        return new S3Reader(
            _service,
            new ObjectHashRecord(_service, _keys),
            _name,
            head,
            entry,
            content,
            _options.Time
        );
    }
}
