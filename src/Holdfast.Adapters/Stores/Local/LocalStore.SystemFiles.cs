using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// System files.
public sealed partial class LocalStore : ISystemFileStore
{
    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(string folder, CancellationToken cancellation)
    {
        SystemFiles.Check(folder);
        return ValueTask.FromResult(Do(SystemFiles.Shown(folder), () => new LocalSystemFiles(_tree, folder).List(), cancellation));
    }

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        SystemFiles.Check(folder, name);
        return ValueTask.FromResult(Do(SystemFiles.Shown(folder, name), () => new LocalSystemFiles(_tree, folder).Read(name), cancellation));
    }

    /// <inheritdoc/>
    public async ValueTask WriteSystemFileAsync(string folder, string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        SystemFiles.Check(folder, name, content);
        await Change(SystemFiles.Shown(folder, name), () =>
        {
            try { return new LocalSystemFiles(_tree, folder).Write(name, content.Span); }
            // Where directories take no blocks, the record of the writer is the first thing that a full disk refuses.
            catch (SystemCallException full) when (full.Error is Errno.ENOSPC or Errno.EDQUOT && folder == WriterRecord.Folder)
            {
                RoomReserve.GiveUp(_tree);
                return new LocalSystemFiles(_tree, folder).Write(name, content.Span);
            }
        }, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        SystemFiles.Check(folder, name);
        await Change(SystemFiles.Shown(folder, name), () => new LocalSystemFiles(_tree, folder).Delete(name), cancellation);
    }
}
