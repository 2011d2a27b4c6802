using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Peers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Peer;

/// <summary>
/// Builds a file from an earlier copy on this machine and the differences that another node sends. The copy is read twice: first for its hashes, then for
/// its content. If it changes in between, the SHA-256 of the result does not match.
/// </summary>
internal sealed class BasisReader : IAsyncDisposable
{
    private readonly IStore _store;
    private readonly Entry _copy;
    private readonly byte[] _request;
    private readonly Channel<byte[]> _messages = Channel.CreateUnbounded<byte[]>(new UnboundedChannelOptions { SingleReader = true });
    private readonly CancellationTokenSource _end = new();
    private readonly List<ulong[]> _pieces = [];
    private readonly Lock _gate = new();
    private readonly Queue<Segment> _round = new();
    private readonly Task _hashing;
    private FrameReader? _frames;
    private long _blocks;
    private IContentReader? _content;
    private long _position;
    private long _hole;
    private bool _isPlayed;

    /// <summary>Starts calculating the hashes of the copy.</summary>
    /// <param name="store">The store with the copy.</param>
    /// <param name="copy">The copy.</param>
    /// <param name="request">The beginning of the request.</param>
    public BasisReader(IStore store, Entry copy, byte[] request)
    {
        (_store, _copy, _request) = (store, copy, request);
        Messages = new MessageContent(this);
        _hashing = Task.Run(HashAsync);
    }

    /// <summary>The body of the request: hashes, then answers to questions of the other node.</summary>
    public HttpContent Messages { get; }

    /// <summary>Reads the other node's answer.</summary>
    public FrameReader Frames { set => _frames = value; }

    /// <summary>Whether announced content can be read.</summary>
    public bool HasContent => _isPlayed && _round.Count > 0;

    /// <summary>Processes the result of comparing the next blocks.</summary>
    public async ValueTask TakeAsync(FrameKind kind, long number, CancellationToken cancellation)
    {
        if (kind == FrameKind.Round)
        {
            _isPlayed = true;
            return;
        }
        if (number is 0 or > BlockHashes.Block) throw new InvalidDataException($"a block has the invalid length {number}");
        _isPlayed = false;
        var segment = new Segment { Kind = kind, Length = (int)number };
        if (kind == FrameKind.Differs)
        {
            var theirs = MemoryMarshal.Cast<byte, ulong>(await _frames!.ExactlyAsync(BlockHashes.Pieces * sizeof(ulong), cancellation)).ToArray();
            segment.Wanted = Compare(theirs, segment.Length);
            Send(BasisMessage.Wanted, BitConverter.GetBytes(segment.Wanted));
        }
        _blocks++;
        _round.Enqueue(segment);
    }

    /// <summary>Reads content of the announced blocks.</summary>
    /// <param name="buffer">Receives the content.</param>
    /// <param name="position">The position in the file.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, long position, CancellationToken cancellation)
    {
        var segment = _round.Peek();
        var (left, isSent) = (segment.Length - segment.Done, false);
        if (segment.Kind == FrameKind.Differs)
        {
            var piece = segment.Done / BlockHashes.Piece;
            left = (piece * BlockHashes.Piece) + BlockHashes.LengthOf(piece, segment.Length) - segment.Done;
            isSent = (segment.Wanted & (1UL << piece)) != 0;
        }
        if (buffer.Length > left) buffer = buffer[..left];
        var block = segment.Kind == FrameKind.SameHole ? new ContentBlock(0, left)
            : isSent ? new ContentBlock(await _frames!.ReadAsync(buffer, cancellation), 0)
            : await ReadCopyAsync(buffer, position, left, cancellation);
        segment.Done += (int)(block.Length + block.Hole);
        if (segment.Done == segment.Length) _round.Dequeue();
        return block;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _hashing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_content is not null) await _content.DisposeAsync();
        _end.Dispose();
    }

    // Bit mask of the pieces whose hashes differ.
    private ulong Compare(ulong[] theirs, int length)
    {
        ulong[]? own;
        lock (_gate) own = _blocks < _pieces.Count ? _pieces[(int)_blocks] : null;
        var wanted = 0UL;
        for (var piece = 0; piece < BlockHashes.CountOf(length); piece++)
        {
            if (own is null || own[piece] != theirs[piece]) wanted |= 1UL << piece;
        }
        return wanted;
    }

    private async ValueTask<ContentBlock> ReadCopyAsync(Memory<byte> buffer, long position, int left, CancellationToken cancellation)
    {
        _content ??= await _store.OpenReadAsync(_copy, cancellation);
        while (true)
        {
            if (_hole > 0)
            {
                var zeros = _position < position ? Math.Min(_hole, position - _position) : Math.Min(_hole, left);
                (_hole, _position) = (_hole - zeros, _position + zeros);
                if (_position > position) return new ContentBlock(0, zeros);
                continue;
            }
            // Skips what the other node sent itself.
            if (_position < position)
            {
                var passed = ArrayPool<byte>.Shared.Rent(BlockHashes.Piece);
                try
                {
                    var over = await _content.ReadAsync(passed.AsMemory(0, (int)Math.Min(BlockHashes.Piece, position - _position)), cancellation);
                    if (over.IsEnd) throw Changed();
                    (_hole, _position) = (over.Hole, _position + over.Length);
                }
                finally { ArrayPool<byte>.Shared.Return(passed); }
                continue;
            }
            var block = await _content.ReadAsync(buffer, cancellation);
            if (block.IsEnd) throw Changed();
            _position += block.Length;
            if (block.Hole == 0) return block;
            _hole = block.Hole;
        }
    }

    private PreconditionFailedException Changed() => StoreErrors.ChangedWhileRead(_store.Facts.Name, _copy.Path);

    private async Task HashAsync()
    {
        var block = ArrayPool<byte>.Shared.Rent(BlockHashes.Block);
        try
        {
            await using var reader = await _store.OpenReadAsync(_copy, _end.Token);
            var hash = new byte[BlockHashes.Length];
            var blocks = new BlockReader(reader);
            while (await blocks.FillAsync(block.AsMemory(0, BlockHashes.Block), _end.Token) is > 0 and var filled)
            {
                var pieces = new ulong[BlockHashes.Pieces];
                BinaryPrimitives.WriteUInt128BigEndian(hash, BlockHashes.OfBlock(block.AsSpan(0, filled)));
                BlockHashes.OfPieces(block.AsSpan(0, filled), pieces);
                lock (_gate) _pieces.Add(pieces);
                Send(BasisMessage.Hash, hash);
            }
        }
        // If the copy cannot be read to its end, the rest of the file is transferred.
        catch (StoreException) { }
        finally
        {
            ArrayPool<byte>.Shared.Return(block);
            Send(BasisMessage.End, []);
        }
    }

    private void Send(BasisMessage kind, ReadOnlySpan<byte> content)
    {
        var message = new byte[1 + BlockHashes.Length];
        message[0] = (byte)kind;
        content.CopyTo(message.AsSpan(1));
        _messages.Writer.TryWrite(message);
    }

    /// <summary>A block of the copy, and how much of it was read.</summary>
    private sealed class Segment
    {
        public required FrameKind Kind { get; init; }

        public required int Length { get; init; }

        public ulong Wanted { get; set; }

        public int Done { get; set; }
    }

    /// <summary>Sends messages while the answer is being received.</summary>
    private sealed class MessageContent(BasisReader basis) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, basis._end.Token);
            await stream.WriteAsync(basis._request, both.Token);
            await stream.FlushAsync(both.Token);
            while (await basis._messages.Reader.WaitToReadAsync(both.Token))
            {
                while (basis._messages.Reader.TryRead(out var message)) await stream.WriteAsync(message, both.Token);
                await stream.FlushAsync(both.Token);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
