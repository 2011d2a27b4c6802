using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>
/// Compares content with its recorded hash while it is read. If it differs, the last read throws an exception,
/// so that callers never get all of a damaged file.
/// </summary>
/// <param name="inner">The content.</param>
/// <param name="recorded">Its hash.</param>
/// <param name="differs">Called if it differs; returns the exception to throw, or null if the content is returned all the same.</param>
internal sealed class CheckedReader(IContentReader inner, ContentHash recorded, Func<StoreException?> differs)
    : IHashingReader
{
    private const int BufferSize = 256 << 10;
    private ContentHasher? _hasher = recorded.Equals(inner.CheckedHash) ? null : new(recorded.Kind);
    private long _left = inner.Entry.IsSizeUnknown ? long.MaxValue : inner.Entry.Size;
    private bool _isSalvaging;

    public Entry Entry => inner.Entry;

    public HashKind HashKind => recorded.Kind;

    public ContentHash? ReadHash { get; private set; }

    /// <summary>Reads a content to its end.</summary>
    /// <exception cref="StoreException">It differs from its recorded hash.</exception>
    public static async Task ReadToEndAsync(IContentReader content, CancellationToken cancellation)
    {
        var buffer = new byte[BufferSize];
        while (await content.ReadAsync(buffer, cancellation) is { IsEnd: false }) { }
    }

    /// <summary>Whether a file can be read, and has its recorded hash. Without one, it counts as intact.</summary>
    /// <exception cref="StoreException">The store cannot be reached.</exception>
    public static async Task<bool> IsIntactAsync(
        IStore store,
        Entry entry,
        ContentHash? recorded,
        CancellationToken cancellation
    )
    {
        if (!entry.IsFile || recorded is not { } hash)
            return true;
        try
        {
            await using var content = new CheckedReader(await store.OpenReadAsync(entry, cancellation), hash, () =>
                null
            );
            await ReadToEndAsync(content, cancellation);
            return hash.Equals(content.ReadHash);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }

    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var block = await inner.ReadAsync(buffer, cancellation);
        if (ReadHash is not null)
            return block;
        if (block.Hole > 0)
            _hasher?.AppendHole(block.Hole);
        else
            _hasher?.Append(buffer.Span[..block.Length]);
        _left -= block.Length + block.Hole;
        if (_left > 0 && !block.IsEnd)
            return block;
        ReadHash = _hasher?.Finish() ?? recorded;
        return !ReadHash.Equals(recorded) && !_isSalvaging && differs() is { } error ? throw error : block;
    }

    public bool TryResume(EarlierDownload earlier) => inner.TryResume(earlier);

    public ValueTask CheckPartsAsync(CancellationToken cancellation) => inner.CheckPartsAsync(cancellation);

    public void Salvage(DamagedRanges damage)
    {
        _isSalvaging = true;
        _hasher ??= new(recorded.Kind);
        inner.Salvage(damage);
    }

    public ValueTask<Entry> StatAsync(CancellationToken cancellation) => inner.StatAsync(cancellation);

    public async ValueTask DisposeAsync()
    {
        _hasher?.Dispose();
        await inner.DisposeAsync();
    }
}
