using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Reads a file in blocks of the caller's choice, with zeros for holes.</summary>
/// <param name="content">The file; null for an empty one. Not disposed here.</param>
/// <param name="hasher">Receives what is read; null for none.</param>
public sealed class BlockReader(IContentReader? content, ContentHasher? hasher = null)
{
    private long _hole;

    /// <summary>Whether the end of the file was seen.</summary>
    public bool HasEnded { get; private set; } = content is null;

    /// <summary>Whether the last block had anything but holes.</summary>
    public bool HadData { get; private set; }

    /// <summary>Fills a buffer, unless the file ends, and returns the number of bytes.</summary>
    public ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        ReadAtLeastAsync(buffer, buffer.Length, cancellation);

    /// <summary>Reads a minimum of bytes, unless the file ends, and returns their number.</summary>
    public async ValueTask<int> ReadAtLeastAsync(Memory<byte> buffer, int minimum, CancellationToken cancellation)
    {
        var filled = 0;
        HadData = false;
        while (filled < minimum && !HasEnded)
        {
            if (_hole > 0)
            {
                var zeros = (int)Math.Min(_hole, buffer.Length - filled);
                buffer.Span.Slice(filled, zeros).Clear();
                (filled, _hole) = (filled + zeros, _hole - zeros);
                continue;
            }
            var block = await content!.ReadAsync(buffer[filled..], cancellation);
            (HasEnded, _hole) = (block.IsEnd, block.Hole);
            HadData |= block.Length > 0;
            if (block.Hole > 0)
                hasher?.AppendHole(block.Hole);
            else
                hasher?.Append(buffer.Span.Slice(filled, block.Length));
            filled += block.Length;
        }
        return filled;
    }
}
