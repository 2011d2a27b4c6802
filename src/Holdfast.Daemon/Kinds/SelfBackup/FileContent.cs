using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Kinds.SelfBackup;

/// <summary>A file of ours as content for a store.</summary>
internal sealed class FileContent(string path, Entry entry) : IContentReader
{
    private readonly FileStream _file = File.OpenRead(path);

    /// <inheritdoc/>
    public Entry Entry => entry;

    /// <inheritdoc/>
    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) => new(await _file.ReadAsync(buffer, cancellation), 0);

    /// <inheritdoc/>
    public ValueTask<Entry> StatAsync(CancellationToken cancellation) => ValueTask.FromResult(entry);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _file.DisposeAsync();
}
