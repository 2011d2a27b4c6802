using Holdfast.Adapters.Peers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Peer;

/// <summary>Reads a file of another node.</summary>
/// <param name="store">The store.</param>
/// <param name="response">The answer; disposed with this reader.</param>
/// <param name="frames">Reads the answer; disposed with this reader.</param>
/// <param name="entry">The file that was opened there.</param>
/// <param name="basis">The earlier copy on this machine, disposed with this reader; null for none.</param>
internal sealed class PeerReader(PeerStore store, HttpResponseMessage response, FrameReader frames, Entry entry, BasisReader? basis) : IContentReader
{
    private readonly ContentHasher? _whole = basis is null ? null : new ContentHasher(HashKind.Sha256);
    private long _data;
    private long _position;
    private Entry? _now;

    /// <inheritdoc/>
    public Entry Entry => entry;

    /// <inheritdoc/>
    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_now is not null || buffer.IsEmpty) return default;
        try
        {
            var block = await NextAsync(buffer, cancellation);
            _position += block.Length + block.Hole;
            if (block.Hole > 0) _whole?.AppendHole(block.Hole);
            else _whole?.Append(buffer.Span[..block.Length]);
            return block;
        }
        catch (Exception e) when (PeerErrors.IsOfConnection(e, cancellation)) { throw store.Broken(entry.Path, e); }
    }

    /// <inheritdoc/>
    public async ValueTask<Entry> StatAsync(CancellationToken cancellation)
    {
        // The end of the answer contains the current metadata. If it was not read, they need a request of their own.
        if (_now is null && _data == 0 && _position == entry.Size && !entry.IsSizeUnknown) await ReadAsync(new byte[1], cancellation);
        return _now ?? await store.StatAsync(entry.Path, cancellation) ?? throw StoreErrors.NotFound(store.Facts.Name, entry.Path);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // First ends the request, so that nothing waits for it.
        response.Dispose();
        if (basis is not null) await basis.DisposeAsync();
        frames.Dispose();
        _whole?.Dispose();
    }

    private async ValueTask<ContentBlock> NextAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (_data == 0)
        {
            if (basis is { HasContent: true })
            {
                try { return await basis.ReadAsync(buffer, _position, cancellation); }
                // The earlier copy was deleted or truncated.
                catch (StoreException) { throw store.Differs(entry.Path); }
            }
            var (kind, number) = await frames.HeadAsync(cancellation);
            switch (kind)
            {
                case FrameKind.Data:
                    _data = number;
                    break;
                case FrameKind.Hole: return new ContentBlock(0, number);
                case FrameKind.Same or FrameKind.SameHole or FrameKind.Differs or FrameKind.Round when basis is not null:
                    await basis.TakeAsync(kind, number, cancellation);
                    break;
                case FrameKind.End:
                    var (now, hash) = await frames.EndAsync(number, _whole is not null, cancellation);
                    if (hash is not null && !_whole!.Finish().Value.Span.SequenceEqual(hash)) throw store.Differs(entry.Path);
                    _now = now;
                    return default;
                case FrameKind.Error: throw PeerFormat.ErrorOf(await frames.ExactlyAsync(number, cancellation), store.Facts.Name);
                default: throw new InvalidDataException($"unexpected {kind} in the answer");
            }
        }
        var read = await frames.ReadAsync(buffer.Length > _data ? buffer[..(int)_data] : buffer, cancellation);
        _data -= read;
        store.CountReceived(read);
        return new ContentBlock(read, 0);
    }
}
