using System.Buffers;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Reads a file from its blobs. The next few are read in parallel.</summary>
/// <param name="store">Name of the store.</param>
/// <param name="entry">The file.</param>
/// <param name="reader">Reads blobs.</param>
/// <param name="blobs">Those of the file.</param>
/// <param name="copies">The copies of its only blob; null if it has several.</param>
internal sealed class BlobContent(
    string store,
    Entry entry,
    BlobReader reader,
    ObjectId[] blobs,
    IReadOnlyList<BlobCopy>? copies
) : ContentReader(entry)
{
    private const int BytesAhead = 6 << 20;

    /// <summary>The blob into which restic cuts a long run of zeros again and again.</summary>
    public static readonly ObjectId Zeros = ObjectId.Of(new byte[Chunker.MinSize]);

    private readonly Queue<Task<PlainBlob>> _ahead = new();
    private DamagedRanges? _salvaged;
    private EarlierDownload _earlier = EarlierDownload.None;
    private PlainBlob? _current;
    private int _taken;
    private int _next;
    private int _requested;
    private long _read;

    /// <summary>The error for a file that cannot be read.</summary>
    public static StoreException Damaged(string store, Entry file, string cause) =>
        new(store, file.Path, StoreFault.Other, cause)
        {
            IsPermanent = true,
            Advice = "'holdfast versions' shows other copies",
        };

    public override ContentHash? CheckedHash => Contents.HashOf(blobs);

    public override void Salvage(DamagedRanges damage) => _salvaged = damage;

    public override bool TryResume(EarlierDownload earlier)
    {
        _earlier = earlier;
        return reader.IsRemote;
    }

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (_current is not { } blob || _taken == blob.Length)
        {
            if (_next == blobs.Length)
                return _read == Entry.Size
                    ? default
                    : throw Damaged(store, Entry, $"its blobs have {_read} bytes instead of {Entry.Size}");
            await AdvanceAsync(cancellation);
            CheckEarlier(_current!.Value.Bytes.Span);
        }
        if (Entry.IsSparse && blobs[_next - 1] == Zeros)
        {
            (_taken, _read) = (Chunker.MinSize, _read + Chunker.MinSize);
            return new ContentBlock(0, Chunker.MinSize);
        }
        var length = Math.Min(buffer.Length, _current.Value.Length - _taken);
        _current.Value.Bytes.Slice(_taken, length).CopyTo(buffer);
        (_taken, _read) = (_taken + length, _read + length);
        return new ContentBlock(length, 0);
    }

    public override async ValueTask DisposeAsync()
    {
        _current?.Dispose();
        _current = null;
        while (_ahead.TryDequeue(out var unread))
            await ((Task)unread).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await base.DisposeAsync();
    }

    private async ValueTask AdvanceAsync(CancellationToken cancellation)
    {
        _taken = 0;
        // The zeros of a sparse file repeat one blob.
        if (_next > 0 && blobs[_next] == blobs[_next - 1] && _current is { } same)
        {
            if (_salvaged?.Ranges is [.., var lost] && lost.End == _read)
                _salvaged.Add(_read, same.Length);
            _next++;
            return;
        }
        _current?.Dispose();
        _current = ReadEarlier();
        if (_current is not null)
        {
            _requested = ++_next;
            return;
        }
        try
        {
            if (blobs.Length > 1)
                RequestMore(cancellation);
            _current =
                blobs.Length > 1
                    ? await _ahead.Dequeue()
                    : await reader.ReadAsync(new Blob(blobs[0], false), copies, cancellation);
        }
        catch (DamageException e)
        {
            if (_salvaged is null || reader.LengthOf(blobs[_next]) is not { } length)
                throw Damaged(store, Entry, e.Message);
            _current = new PlainBlob(ArrayPool<byte>.Shared.Rent(length), length);
            _current.Value.Buffer.AsSpan().Clear();
            _salvaged.Add(_read, length);
        }
        _next++;
    }

    /// <summary>The next blob, if an interrupted download has all of it.</summary>
    private PlainBlob? ReadEarlier()
    {
        if (
            _read >= _earlier.Length
            || reader.LengthOf(blobs[_next]) is not { } length
            || _read + length > _earlier.Length
        )
            return null;
        var blob = new PlainBlob(ArrayPool<byte>.Shared.Rent(length), length);
        _earlier.Read(blob.Buffer.AsSpan(0, length), _read);
        if (ObjectId.Of(blob.Bytes.Span) == blobs[_next])
            return blob;
        blob.Dispose();
        return null;
    }

    // The caller does not write those bytes again.
    private void CheckEarlier(ReadOnlySpan<byte> blob)
    {
        if (_read >= _earlier.Length)
            return;
        using var kept = new PlainBlob(ArrayPool<byte>.Shared.Rent(blob.Length), blob.Length);
        var length = _earlier.Read(kept.Buffer.AsSpan(0, blob.Length), _read);
        if (!kept.Bytes.Span[..length].SequenceEqual(blob[..length]))
            throw new StoreException(
                store,
                Entry.Path,
                StoreFault.Other,
                "what an interrupted download has left differs from it"
            )
            {
                Advice = "that is deleted now; try again",
            };
    }

    // Some callers only look at the start of a file.
    private void RequestMore(CancellationToken cancellation)
    {
        var most = _next == 0 ? 2 : Math.Clamp(BytesAhead / Math.Max(Entry.Size / blobs.Length, 1), 2, 32);
        for (; _requested < blobs.Length && _ahead.Count < most; _requested++)
        {
            var blob = new Blob(blobs[_requested], IsTree: false);
            if (_requested == 0 || blob.Id != blobs[_requested - 1])
                _ahead.Enqueue(
                    Task.Run(() => reader.ReadAsync(blob, null, cancellation).AsTask(), CancellationToken.None)
                );
        }
    }
}
