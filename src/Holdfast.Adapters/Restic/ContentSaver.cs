using System.Buffers;
using System.Buffers.Binary;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>A content that was saved.</summary>
internal sealed record SavedBlobs(IReadOnlyList<ObjectId> Blobs, long Size, ContentHash Hash);

/// <summary>Saves a blob of a file unless the repository has it, and returns its id.</summary>
internal delegate ValueTask<ObjectId> SaveBlob(ReadOnlyMemory<byte> plain, CancellationToken cancellation);

/// <summary>Cuts files into blobs, and saves the new ones. The blobs of a large file are saved in parallel. Thread-safe.</summary>
internal sealed class ContentSaver(SaveBlob save, Chunker chunker) : IDisposable
{
    private const int LargeBuffer = 2 * Chunker.MaxSize;
    private static readonly byte[] Zeros = new byte[Chunker.MinSize];
    private readonly SemaphoreSlim _largeBuffers = new(Math.Clamp(Environment.ProcessorCount, 2, 4));

    /// <summary>Whether databases are cut at their pages, and not as restic does.</summary>
    public bool CutsAtPages { get; init; } = true;

    /// <summary>Reads a content to its end, and saves it.</summary>
    public async ValueTask<SavedBlobs> SaveAsync(IContentReader content, CancellationToken cancellation)
    {
        // One byte more shows whether the file has ended.
        var size = content.Entry is { IsSizeUnknown: false, IsGenerated: false } known ? known.Size : Chunker.MinSize;
        using var window = new Window(content, (int)Math.Min(size, Chunker.MinSize) + 1);
        await window.FillAsync(cancellation);
        if (!window.HasEnded || window.Length > Chunker.MinSize)
            return await SaveLargeAsync(window, content.Entry, cancellation);
        ObjectId[] blobs = window.Length == 0 ? [] : [await save(window.Bytes, cancellation)];
        return new SavedBlobs(blobs, window.Length, Contents.HashOf(blobs)!);
    }

    public void Dispose() => _largeBuffers.Dispose();

    // A database changes single pages all over its file, and never moves the others. The list of its pieces is stored
    // with each version, so those of a larger one are longer. Null for other files.
    private static int? FindPieceSize(ReadOnlySpan<byte> start, long size) =>
        start.Length < Chunker.MinSize || !start.StartsWith(DatabaseFiles.Magic)
            ? null
            : Math.Max(
                BinaryPrimitives.ReadUInt16BigEndian(start[16..]) == 1 ? 64 << 10 : 0,
                size switch
                {
                    < 2L << 30 => 32 << 10,
                    < 32L << 30 => 128 << 10,
                    _ => Chunker.MinSize,
                }
            );

    private async ValueTask<SavedBlobs> SaveLargeAsync(Window window, Entry file, CancellationToken cancellation)
    {
        await _largeBuffers.WaitAsync(cancellation);
        try
        {
            window.Grow(LargeBuffer);
            await window.FillAsync(cancellation);
            using var hasher = new ContentHasher(ContentHasher.KindFor(file));
            var (blobs, size) = (new List<ObjectId>(), 0L);
            var piece = CutsAtPages ? FindPieceSize(window.Bytes.Span, file.Size) : null;
            for (; window.Length > 0; await window.FillAsync(cancellation))
            {
                var length = await SaveWindowAsync(window, piece, hasher, blobs, cancellation);
                window.Drop(length);
                // Zeros are cut at the first place where that is allowed.
                var skipped = piece is null ? window.SkipZeros(Chunker.MinSize) : 0;
                if (skipped > 0)
                    blobs.AddRange(Enumerable.Repeat(await save(Zeros, cancellation), checked((int)skipped)));
                hasher.AppendHole(skipped * Chunker.MinSize);
                size += length + (skipped * Chunker.MinSize);
            }
            return new SavedBlobs(blobs, size, hasher.Finish());
        }
        finally
        {
            _largeBuffers.Release();
        }
    }

    // Saves the chunks that end in a window, and returns their length.
    private async Task<int> SaveWindowAsync(
        Window window,
        int? piece,
        ContentHasher hasher,
        List<ObjectId> blobs,
        CancellationToken cancellation
    )
    {
        var (bytes, saves, end) = (window.Bytes, new List<Task<ObjectId>>(), 0);
        while (end < bytes.Length)
        {
            var rest = bytes[end..];
            var length = piece is { } fixedSize ? (rest.Length >= fixedSize ? fixedSize : 0) : chunker.Cut(rest.Span);
            if (length == 0 && !window.HasEnded)
                break;
            var chunk = length > 0 ? rest[..length] : rest;
            saves.Add(Task.Run(() => save(chunk, cancellation).AsTask(), CancellationToken.None));
            hasher.Append(chunk.Span);
            end += chunk.Length;
        }
        blobs.AddRange(await Task.WhenAll(saves));
        return end;
    }

    /// <summary>The bytes of a content that were read and are not saved yet, with zeros for holes.</summary>
    private sealed class Window(IContentReader content, int size) : IDisposable
    {
        private byte[] _buffer = ArrayPool<byte>.Shared.Rent(size);
        private long _hole;

        public int Length { get; private set; }

        public bool HasEnded { get; private set; }

        public ReadOnlyMemory<byte> Bytes => _buffer.AsMemory(0, Length);

        public async ValueTask FillAsync(CancellationToken cancellation)
        {
            while (!HasEnded && Length < _buffer.Length)
            {
                if (_hole > 0)
                {
                    var zeros = (int)Math.Min(_hole, _buffer.Length - Length);
                    _buffer.AsSpan(Length, zeros).Clear();
                    (Length, _hole) = (Length + zeros, _hole - zeros);
                    continue;
                }
                var block = await content.ReadAsync(_buffer.AsMemory(Length), cancellation);
                (Length, _hole, HasEnded) = (Length + block.Length, block.Hole, block.IsEnd);
            }
        }

        public void Grow(int larger)
        {
            var old = _buffer;
            _buffer = ArrayPool<byte>.Shared.Rent(larger);
            old.AsSpan(0, Length).CopyTo(_buffer);
            ArrayPool<byte>.Shared.Return(old);
        }

        public void Drop(int length)
        {
            _buffer.AsSpan(length..Length).CopyTo(_buffer);
            Length -= length;
        }

        /// <summary>In a hole, passes over as many units of zeros as follow, and returns their number.</summary>
        public long SkipZeros(int unit)
        {
            if (_hole < unit || Bytes.Span.ContainsAnyExcept((byte)0))
                return 0;
            (var count, _hole) = Math.DivRem(_hole + Length, unit);
            Length = 0;
            return count;
        }

        public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
    }
}
