using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Measures content that a program makes while it is read. The caller disposes the inner reader.</summary>
/// <param name="inner">The content.</param>
/// <param name="known">
/// Content with this hash ends with an error, so that a store without staging does not publish it again; null for none.
/// </param>
internal sealed class GeneratedContent(IContentReader inner, ContentHash? known)
    : ReaderWrapper(inner, ownsInner: false)
{
    private readonly ContentHasher? _hasher = known is null ? null : new(known.Kind);
    private long _size;
    private bool _hasEnded;

    /// <summary>Whether it had the known hash.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>The entry with the size that was read.</summary>
    public Entry Read => Entry with { Size = _size, IsSizeUnknown = false };

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (!_hasEnded && !buffer.IsEmpty)
        {
            var block = await Inner.ReadAsync(buffer, cancellation);
            _hasher?.Append(buffer.Span[..block.Length]);
            _size += block.Length;
            if (!block.IsEnd)
                return block;
            (_hasEnded, IsKnown) = (true, _hasher?.Finish().Equals(known) == true);
        }
        return IsKnown ? throw new IOException($"{Entry.Path} is unchanged") : default;
    }

    public override ValueTask DisposeAsync()
    {
        _hasher?.Dispose();
        return base.DisposeAsync();
    }
}
