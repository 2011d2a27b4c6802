using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Transferring;

/// <summary>Reads the first bytes of a file, even if data is appended meanwhile. The caller disposes the inner reader.</summary>
/// <param name="inner">Reads the file.</param>
/// <param name="length">How many bytes.</param>
internal sealed class PrefixReader(IContentReader inner, long length)
    : ReaderWrapper(inner, ownsInner: false)
{
    private readonly long _length = length;
    private long _left = length;
    private bool _hasEnded;

    /// <summary>Reads as much as the file held when it was opened.</summary>
    public PrefixReader(IContentReader inner) : this(inner, inner.Entry.IsSizeUnknown ? long.MaxValue : inner.Entry.Size)
    {
    }

    public override IContentReader Origin => _length == Entry.Size ? Inner.Origin : this;

    /// <summary>Whether all the bytes were there.</summary>
    public bool IsComplete => _left == 0;

    public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_left == 0) return EndAsync(buffer, cancellation);
        var read = Inner.ReadAsync(buffer.Length > _left ? buffer[..(int)_left] : buffer, cancellation);
        return read.IsCompletedSuccessfully ? new ValueTask<ContentBlock>(Count(read.Result)) : CountAsync(read);
    }

    // A reader shared by several destinations keeps only content that was read to the end: the rest is read too, and dropped.
    private ValueTask<ContentBlock> EndAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_hasEnded) return default;
        _hasEnded = true;
        var rest = Inner.ReadAsync(buffer, cancellation);
        if (!rest.IsCompletedSuccessfully) return DropAsync(rest);
        _ = rest.Result;
        return default;
    }

    private static async ValueTask<ContentBlock> DropAsync(ValueTask<ContentBlock> rest)
    {
        await rest;
        return default;
    }

    private async ValueTask<ContentBlock> CountAsync(ValueTask<ContentBlock> read) => Count(await read);

    private ContentBlock Count(ContentBlock block)
    {
        if (block.Hole > _left) block = new ContentBlock(0, _left);
        _left -= block.Length + block.Hole;
        return block;
    }
}
