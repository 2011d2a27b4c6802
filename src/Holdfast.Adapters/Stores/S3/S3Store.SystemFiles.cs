using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Holdfast's own files: objects in <c>.holdfast/FOLDER/</c>.</content>
internal sealed partial class S3Store : ISystemFileStore
{
    public async ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(
        string folder,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder);
        var prefix = _keys.InOwn(folder + "/");
        var found = await _service.ListAllAsync(prefix, cancellation).ToListAsync(cancellation);
        return SystemFiles.Ordered(found.Select(item => new SystemFile(item.Key[prefix.Length..], item.Size)));
    }

    public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(
        string folder,
        string name,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder, name);
        if (
            await _service.OpenAsync(
                _keys.InOwn($"{folder}/{name}"),
                SystemFiles.Shown(folder, name),
                0,
                null,
                cancellation
            )
            is not { } opened
        )
            return null;
        await using var content = opened.Content;
        return await SystemFiles.ReadAsync(Name, folder, name, content, opened.Head.Size, cancellation);
    }

    public async ValueTask WriteSystemFileAsync(
        string folder,
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellation
    )
    {
        var path = CheckSystemFileChange(folder, name, content);
        var bytes = content.ToArray();
        await _service.PutAsync(
            _keys.InOwn($"{folder}/{name}"),
            path,
            bytes,
            SHA256.HashData(bytes),
            new Dictionary<string, string>(),
            null,
            cancellation
        );
    }

    public async ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        var path = CheckSystemFileChange(folder, name);
        await _service.DeleteAsync(_keys.InOwn($"{folder}/{name}"), path, null, cancellation);
    }
}
