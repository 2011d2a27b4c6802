using System.IO.Hashing;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Reads a version that is stored as changes, and compares its hash at the end.</summary>
internal sealed class ChangedContentReader(LocalTree tree, ChangedContent content, TreePath place) : IContentReader
{
    // Holes of sparse files are found in pieces of this size.
    private const int HoleLength = 64 << 10;
    private readonly XxHash128 _hash = new();
    private long _left = content.Size;

    /// <inheritdoc/>
    public Entry Entry { get; } = content.Header!.Entry with { Path = place };

    /// <inheritdoc/>
    public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        try { return ValueTask.FromResult(Read(buffer.Span)); }
        catch (SystemCallException e) { throw tree.Translate(e, place); }
        catch (InvalidDataException e) { throw StoreErrors.DamagedVersion(tree.Name, place, e); }
    }

    /// <inheritdoc/>
    public ValueTask<Entry> StatAsync(CancellationToken cancellation) => ValueTask.FromResult(Entry);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        content.Dispose();
        return ValueTask.CompletedTask;
    }

    private ContentBlock Read(Span<byte> buffer)
    {
        var isSparse = Entry.Allocated < Entry.Size;
        var length = content.Read(isSparse ? buffer[..Math.Min(buffer.Length, HoleLength)] : buffer);
        var data = buffer[..length];
        if (length == 0) return default;
        _hash.Append(data);
        _left -= length;
        // A caller that knows the size does not read beyond the last byte, so the hash is checked here.
        if (_left == 0 && !_hash.GetCurrentHash().AsSpan().SequenceEqual(content.Header!.Hash.Span)) throw new InvalidDataException("its content does not match its hash");
        return isSparse && !data.ContainsAnyExcept((byte)0) ? new ContentBlock(0, length) : new ContentBlock(length, 0);
    }
}
