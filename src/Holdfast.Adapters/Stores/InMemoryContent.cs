using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>A file whose content is in memory.</summary>
internal sealed class InMemoryContent(ReadOnlyMemory<byte> content, TreePath path) : ContentReader(new Entry { Path = path, Kind = EntryKind.File, Size = content.Length })
{
    private ReadOnlyMemory<byte> _left = content;

    /// <inheritdoc/>
    public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var length = Math.Min(_left.Length, buffer.Length);
        _left[..length].CopyTo(buffer);
        _left = _left[length..];
        return ValueTask.FromResult(new ContentBlock(length, 0));
    }
}
