using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Reads a version that is stored as a whole file and deltas. A subclass knows the format of the deltas.</summary>
/// <param name="entry">The version.</param>
/// <param name="whole">The whole file; disposed with this.</param>
internal abstract class ChainReader(Entry entry, IContentReader whole) : ContentReader(entry)
{
    private readonly BlockReader _whole = new(whole);
    private long _position;

    /// <summary>What is lost, if the reader salvages; null otherwise.</summary>
    protected DamagedRanges? Damage { get; private set; }

    public override void Salvage(DamagedRanges damage) => whole.Salvage(Damage = damage);

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var content = buffer[..(int)Math.Min(buffer.Length, Entry.Size - _position)];
        if (content.IsEmpty)
            return default;
        var read = await ReadWholeAsync(content, cancellation);
        // The version can be longer than the whole file. The rest is in the deltas.
        content.Span[read..].Clear();
        Apply(content.Span, _position, read);
        _position += content.Length;
        // A caller that knows the size does not read beyond the last byte.
        if (_position == Entry.Size && Damage is null)
            Verify();
        return new ContentBlock(content.Length, 0);
    }

    public override async ValueTask DisposeAsync()
    {
        await whole.DisposeAsync();
        await base.DisposeAsync();
    }

    /// <summary>Fills a buffer from the whole file, unless it ends.</summary>
    protected virtual ValueTask<int> ReadWholeAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _whole.FillAsync(buffer, cancellation);

    /// <summary>Applies the deltas to the next part of the content, and hashes the result.</summary>
    /// <param name="content">The part.</param>
    /// <param name="offset">Its position in the file.</param>
    /// <param name="read">How many of its bytes the whole file had.</param>
    protected abstract void Apply(Span<byte> content, long offset, int read);

    /// <summary>Compares the hash with the recorded one.</summary>
    protected abstract void Verify();
}
