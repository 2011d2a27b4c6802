using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <content>System files, in the folders <c>.holdfast/FOLDER</c>.</content>
internal sealed partial class DriveStore : ISystemFileStore
{
    public async ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(
        string folder,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder);
        return SystemFiles.Ordered(
            (await _own.ListFilesAsync(folder, cancellation)).Select(file => new SystemFile(file.Name, file.Size ?? 0))
        );
    }

    public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(
        string folder,
        string name,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder, name);
        if (await _own.FindFileAsync(folder, name, cancellation) is not { } file)
            return null;
        if (file.Size > SystemFiles.MaxKept)
            throw SystemFiles.TooLarge(Name, folder, name);
        return await Service.ReadAsync(file, SystemFiles.MaxKept, SystemFiles.Shown(folder, name), cancellation);
    }

    public async ValueTask WriteSystemFileAsync(
        string folder,
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellation
    )
    {
        var path = CheckSystemFileChange(folder, name, content);
        var there = await _own.FindFileAsync(folder, name, cancellation);
        var words = there is null
            ? new JsonObject
            {
                ["id"] = await NewIdAsync(cancellation),
                ["name"] = name,
                ["parents"] = new JsonArray(await _own.MakeFolderAsync(folder, cancellation)),
            }
            : [];
        await new DriveUpload(Service, Options, Name, path).SendAsync(
            there?.Id,
            words,
            new InMemoryContent(content, path),
            static _ => ValueTask.FromResult<TreePath?>(null),
            static (_, _) => ValueTask.CompletedTask,
            cancellation
        );
    }

    public async ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        var path = CheckSystemFileChange(folder, name);
        if (await _own.FindFileAsync(folder, name, cancellation) is { } file)
            await Service.RemoveAsync(file.Id, path, cancellation);
    }
}
