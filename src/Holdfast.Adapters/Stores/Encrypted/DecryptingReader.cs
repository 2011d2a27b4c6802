using System.Buffers;
using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Decrypts a file while it is read. Returns data of a chunk only after the whole chunk was authenticated, and the end only after it was authenticated as
/// the end. A file that can be read to the end without an error is therefore complete and unchanged.
/// </summary>
internal sealed class DecryptingReader : IContentReader
{
    private const int MaxChunks = 7;
    private readonly IContentReader _content;
    private readonly string _store;
    private readonly IReadOnlyList<EncryptionKey> _keys;
    private readonly Func<Entry, Entry> _open;
    private readonly byte[] _sealed;
    private readonly byte[] _plain;
    private readonly int _room;
    private ChunkCipher? _cipher;
    private DamagedRanges? _damage;
    private EarlierDownload _earlier = EarlierDownload.None;
    private ChunkCipher? _again;
    private long _hole;
    private ReadOnlyMemory<byte> _due;
    private int _from;
    private int _to;
    private bool _hasEnded;
    private bool _isDone;

    /// <summary>Starts reading.</summary>
    /// <param name="store">Name of the store, for errors.</param>
    /// <param name="content">The encrypted content; disposed with this.</param>
    /// <param name="keys">The keys that may have encrypted it.</param>
    /// <param name="open">Converts entries of the store to decrypted ones.</param>
    public DecryptingReader(string store, IContentReader content, IReadOnlyList<EncryptionKey> keys, Func<Entry, Entry> open)
    {
        (_store, _content, _keys, _open, Entry) = (store, content, keys, open, open(content.Entry));
        _room = (int)Math.Clamp((content.Entry.Size + EncryptionFormat.EncryptedChunkSize) / EncryptionFormat.EncryptedChunkSize,
            1, MaxChunks) * EncryptionFormat.EncryptedChunkSize + 1;
        _sealed = ArrayPool<byte>.Shared.Rent(_room);
        _plain = ArrayPool<byte>.Shared.Rent(EncryptionFormat.ChunkSize);
    }

    public Entry Entry { get; }

    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var written = 0;
        while (written < buffer.Length)
        {
            if (_due.Length > 0)
            {
                var part = Math.Min(_due.Length, buffer.Length - written);
                _due[..part].CopyTo(buffer[written..]);
                (_due, written) = (_due[part..], written + part);
                continue;
            }
            // Returns what is already decrypted before it waits for more.
            if (_isDone || (written > 0 && !HasChunk)) break;
            try
            {
                if (_cipher is null) await BeginAsync(cancellation);
                await FillAsync(EncryptionFormat.EncryptedChunkSize, cancellation);
                written += Open(buffer.Span[written..]);
            }
            catch (EncryptionException e) { throw new StoreException(_store, Entry.Path, StoreFault.Other, e.Message, e) { IsDamage = true }; }
            catch (StoreException e) { throw EncryptedStoreErrors.Named(e, _store, Entry.Path); }
        }
        return new ContentBlock(written, 0);
    }

    public ValueTask CheckPartsAsync(CancellationToken cancellation) => _content.CheckPartsAsync(cancellation);

    public void Salvage(DamagedRanges damage)
    {
        _damage = damage;
        // What the store loses shows as chunks that fail.
        _content.Salvage(new DamagedRanges());
    }

    // The inner reader learns of it when the header is known.
    public bool TryResume(EarlierDownload earlier)
    {
        _earlier = earlier;
        return _content.TryResume(EarlierDownload.None);
    }

    public async ValueTask<Entry> StatAsync(CancellationToken cancellation) => _open(await _content.StatAsync(cancellation));

    public async ValueTask DisposeAsync()
    {
        _cipher?.Dispose();
        _again?.Dispose();
        ArrayPool<byte>.Shared.Return(_sealed);
        ArrayPool<byte>.Shared.Return(_plain);
        await _content.DisposeAsync();
    }

    private bool HasChunk => _to - _from > EncryptionFormat.EncryptedChunkSize;

    private async ValueTask BeginAsync(CancellationToken cancellation)
    {
        await FillAsync(EncryptionFormat.HeaderSize - 1, cancellation);
        if (_to < EncryptionFormat.HeaderSize) throw new EncryptionException("it is too short to be encrypted by Holdfast");
        var header = _sealed[..EncryptionFormat.HeaderSize];
        _from = EncryptionFormat.HeaderSize;
        if (_damage is not null)
        {
            await FillAsync(EncryptionFormat.EncryptedChunkSize, cancellation);
            _cipher = FindCipher(header);
        }
        _cipher ??= new ChunkCipher(EncryptionFormat.KeyOf(header, _keys), header);
        if (_earlier.Length < EncryptionFormat.ChunkSize) return;
        _again = new ChunkCipher(EncryptionFormat.KeyOf(header, _keys), header);
        var length = _earlier.Length / EncryptionFormat.ChunkSize * EncryptionFormat.EncryptedChunkSize;
        _content.TryResume(new EarlierDownload(EncryptionFormat.HeaderSize + length, EncryptEarlier));
    }

    // The inner reader checks the hash of what is stored, so it needs those bytes. They do not leave this process.
    private void EncryptEarlier(Span<byte> buffer, long offset)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(EncryptionFormat.EncryptedChunkSize);
        var plain = chunk.AsSpan(0, EncryptionFormat.ChunkSize);
        var (number, from) = Math.DivRem(offset - EncryptionFormat.HeaderSize, EncryptionFormat.EncryptedChunkSize);
        for (_again!.Done = (ulong)number; !buffer.IsEmpty; (number, from) = (number + 1, 0))
        {
            _earlier.Fill(plain, number * EncryptionFormat.ChunkSize);
            _again.Seal(plain, isLast: false, chunk);
            var length = (int)Math.Min(buffer.Length, EncryptionFormat.EncryptedChunkSize - from);
            chunk.AsSpan((int)from, length).CopyTo(buffer);
            buffer = buffer[length..];
        }
        ArrayPool<byte>.Shared.Return(chunk);
    }

    // All chunks depend on the header. Null if the first chunk fits no header, and may be damaged itself.
    private ChunkCipher? FindCipher(byte[] damaged)
    {
        var first = _sealed.AsSpan(_from, Math.Min(_to - _from, EncryptionFormat.EncryptedChunkSize));
        foreach (var (key, header) in EncryptionFormat.Repairs(damaged, _keys))
        {
            using var cipher = new ChunkCipher(key, header);
            if (!cipher.TryOpen(first, !HasChunk, _plain)) continue;
            _damage!.HasRepairedHeader = !header.AsSpan().SequenceEqual(damaged);
            return new ChunkCipher(key, header);
        }
        return null;
    }

    private int Open(Span<byte> to)
    {
        var length = Math.Min(_to - _from, EncryptionFormat.EncryptedChunkSize);
        var isLast = _hasEnded && _to - _from == length;
        var plain = Math.Max(0, length - EncryptionFormat.TagSize);
        var isFitting = to.Length >= plain;
        var target = isFitting ? to[..plain] : _plain;
        if (_damage is null) _cipher!.Open(_sealed.AsSpan(_from, length), isLast, target);
        else if (!_cipher!.TryOpen(_sealed.AsSpan(_from, length), isLast, target))
            _damage.Add((long)(_cipher.Done - 1) * EncryptionFormat.ChunkSize, plain);
        (_from, _isDone) = (_from + length, isLast);
        if (isFitting) return plain;
        _due = _plain.AsMemory(0, plain);
        return 0;
    }

    // Reads at least this many bytes more, or up to the end.
    private async ValueTask FillAsync(int more, CancellationToken cancellation)
    {
        if (_hasEnded || _to - _from > more) return;
        _sealed.AsSpan(_from, _to - _from).CopyTo(_sealed);
        (_from, _to) = (0, _to - _from);
        while (!_hasEnded && _to <= more)
        {
            var block = _hole > 0 ? new ContentBlock(0, _hole)
                : await _content.ReadAsync(_sealed.AsMemory(_to, _room - _to), cancellation);
            if (block.Hole > 0 && _damage is null) throw new EncryptionException("its content is damaged: there is a hole in it, and nothing encrypted has one");
            var zeros = (int)Math.Min(block.Hole, _room - _to);
            _sealed.AsSpan(_to, zeros).Clear();
            (_hasEnded, _hole) = (block.IsEnd, block.Hole - zeros);
            _to += block.Length + zeros;
        }
    }
}
