using System.Buffers;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>Encrypts a file while it is read, and calculates the hash of the original content. The inner reader is not disposed here.</summary>
internal sealed class EncryptingReader : IContentReader
{
    private const int MaxChunks = 15;
    private readonly IContentReader? _content;
    private readonly ContentHasher _hasher;
    private readonly BlockReader _blocks;
    private readonly ChunkCipher _cipher;
    private readonly byte[] _plain;
    private readonly byte[] _made;
    private readonly int _room;
    private ReadOnlyMemory<byte> _due;
    private int _from;
    private int _to;
    private bool _isDone;

    /// <summary>Starts with the header.</summary>
    /// <param name="content">The file; null for an empty one.</param>
    /// <param name="entry">The encrypted entry.</param>
    /// <param name="key">The key.</param>
    /// <param name="chance">Creates the salt.</param>
    public EncryptingReader(IContentReader? content, Entry entry, EncryptionKey key, RandomBytes chance)
    {
        var size = content?.Entry.Size ?? 0;
        _content = content;
        Entry = entry with { Size = EncryptionFormat.EncryptedSize(size), Allocated = -1, IsSizeUnknown = content?.Entry.IsSizeUnknown ?? false };
        if (content is { Entry.IsGenerated: true }) Entry = Entry with { IsGenerated = true };
        _hasher = new ContentHasher(content is null ? HashKind.Sha256 : ContentHasher.KindFor(content.Entry));
        _blocks = new BlockReader(content, _hasher);
        // One byte more than whole chunks, to see whether another chunk follows.
        _room = (int)Math.Clamp((size + EncryptionFormat.ChunkSize) / EncryptionFormat.ChunkSize, 1, MaxChunks) * EncryptionFormat.ChunkSize + 1;
        _plain = ArrayPool<byte>.Shared.Rent(_room);
        _made = ArrayPool<byte>.Shared.Rent(EncryptionFormat.EncryptedChunkSize);
        EncryptionFormat.WriteHeader(_made, key, chance);
        _cipher = new ChunkCipher(key, _made.AsSpan(0, EncryptionFormat.HeaderSize));
        _due = _made.AsMemory(0, EncryptionFormat.HeaderSize);
        if (content is null) Hash = ContentHash.Empty;
    }

    public Entry Entry { get; }

    /// <summary>Gets the tag of each chunk before the chunk is passed on, and may throw; optional.</summary>
    public Action<ReadOnlySpan<byte>>? CheckTag { get; init; }

    /// <summary>Hash of the original content, after all of it was read.</summary>
    public ContentHash? Hash { get; private set; }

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
            if (_isDone) break;
            await FillAsync(cancellation);
            written += Seal(buffer.Span[written..]);
        }
        return new ContentBlock(written, 0);
    }

    public async ValueTask<Entry> StatAsync(CancellationToken cancellation) =>
        _content is null ? Entry : Entry with { Size = EncryptionFormat.EncryptedSize((await _content.StatAsync(cancellation)).Size) };

    public ValueTask DisposeAsync()
    {
        _hasher.Dispose();
        _cipher.Dispose();
        ArrayPool<byte>.Shared.Return(_plain);
        ArrayPool<byte>.Shared.Return(_made);
        return ValueTask.CompletedTask;
    }

    // If the chunk fits into the target, it is encrypted directly into it.
    private int Seal(Span<byte> to)
    {
        var length = Math.Min(_to - _from, EncryptionFormat.ChunkSize);
        _isDone = _blocks.HasEnded && _to - _from == length;
        var made = length + EncryptionFormat.TagSize;
        var isFitting = to.Length >= made;
        _cipher.Seal(_plain.AsSpan(_from, length), _isDone, isFitting ? to[..made] : _made);
        CheckTag?.Invoke((isFitting ? to : _made).Slice(length, EncryptionFormat.TagSize));
        _from += length;
        if (isFitting) return made;
        _due = _made.AsMemory(0, made);
        return 0;
    }

    // Reads more than a chunk, or up to the end.
    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        if (_blocks.HasEnded || _to - _from > EncryptionFormat.ChunkSize) return;
        _plain.AsSpan(_from, _to - _from).CopyTo(_plain);
        (_from, _to) = (0, _to - _from);
        _to += await _blocks.ReadAtLeastAsync(_plain.AsMemory(_to.._room), EncryptionFormat.ChunkSize + 1 - _to, cancellation);
        if (_blocks.HasEnded) Hash = _hasher.Finish();
    }
}
