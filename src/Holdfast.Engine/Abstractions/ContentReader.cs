using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A reader of content that does not change while it is read.</summary>
public abstract class ContentReader(Entry entry) : IContentReader
{
    /// <inheritdoc/>
    public Entry Entry => entry;

    /// <inheritdoc/>
    public abstract ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<Entry> StatAsync(CancellationToken cancellation) => ValueTask.FromResult(entry);

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
