using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// Ends with an error if the file changed while it was read: a store without staging would otherwise publish a mixture of old and new
/// content. A file that only grew ends at its length when it was opened. The caller disposes the inner reader.
/// </summary>
/// <param name="source">The store of the file.</param>
/// <param name="inner">Reads the file.</param>
/// <param name="progress">Updated if it is read again.</param>
/// <param name="takesTorn">Whether a mixture is better than no copy, if it has the full length.</param>
internal sealed class ChangeDetectingReader(IStore source, IContentReader inner, RunProgress progress, bool takesTorn)
    : ReaderWrapper(inner, ownsInner: false)
{
    private readonly ContentHasher _hasher = new(ContentHasher.KindFor(inner.Entry));
    private readonly PrefixReader _content = new(inner);
    private bool _hasEnded;

    /// <summary>How the file changed while it was read; known at the end.</summary>
    public ReadingChange Change { get; private set; }

    /// <summary>Whether the content must not be kept; known at the end.</summary>
    public bool IsRefused => Change == ReadingChange.Other && !(takesTorn && _content.IsComplete);

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_hasEnded) return default;
        var block = await _content.ReadAsync(buffer, cancellation);
        if (block.Hole > 0) _hasher.AppendHole(block.Hole);
        else _hasher.Append(buffer.Span[..block.Length]);
        if (!block.IsEnd) return block;
        _hasEnded = true;
        Change = await ContentComparer.ChangeAsync(source, Inner, _hasher.Finish(), progress, cancellation);
        return IsRefused ? throw new IOException($"{Entry.Path} changed while it was read") : block;
    }

    public override ValueTask DisposeAsync()
    {
        _hasher.Dispose();
        return base.DisposeAsync();
    }
}
