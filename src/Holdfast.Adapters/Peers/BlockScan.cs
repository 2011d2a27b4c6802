using System.Buffers;
using System.Numerics;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Peers;

/// <summary>A block of a file. Only its <see cref="BlockScan"/> uses the members that can change.</summary>
internal sealed class ScannedBlock(int number, int length, bool isHole, UInt128 hash)
{
    public int Number => number;

    public int Length => length;

    public bool IsHole => isHole;

    public UInt128 Hash => hash;

    /// <summary>A bit for each of its pieces.</summary>
    public ulong All => ulong.MaxValue >> (BlockHashes.Pieces - BlockHashes.CountOf(length));

    /// <summary>Its content, until the sender that read it releases it.</summary>
    public byte[]? Content { get; set; }

    public ulong[]? PieceHashes { get; set; }

    /// <summary>The pieces that were kept then, and where the first of them is.</summary>
    public (ulong Pieces, long Offset) Kept { get; set; }
}

/// <summary>
/// One pass over a file, for the senders that compare it with copies on other nodes. The sender that is ahead reads the
/// next block. The others get its hashes, and the pieces that the copy of that sender lacked: copies that are updated
/// together lack the same pieces.
/// </summary>
/// <param name="store">Name of the store, for messages.</param>
/// <param name="path">The file.</param>
internal sealed class BlockScan(string store, TreePath path) : IDisposable
{
    private readonly TaskCompletionSource<bool> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _gate = new();
    private readonly ContentHasher _whole = new(HashKind.Sha256);
    private readonly List<ScannedBlock> _blocks = [];
    private readonly Dictionary<int, ulong> _lacked = [];
    private IContentReader? _reader;
    private BlockReader? _content;
    private CancellationToken _cancellation;
    private bool _isShared;
    private int _count;
    private int _users = 1;

    /// <summary>Takes the pieces that are kept; null if there is only one sender. Disposed with this.</summary>
    public SpillBuffer? Kept { get; init; }

    /// <summary>The most bytes that are kept.</summary>
    public long Room { get; init; }

    /// <summary>
    /// The pieces that copies lacked in the scan before, by block. They are kept too, for a copy that is one update
    /// behind.
    /// </summary>
    public IReadOnlyDictionary<int, ulong> LackedBefore { get; init; } = new Dictionary<int, ulong>();

    /// <summary>The file as it was opened.</summary>
    public Entry Entry { get; private set; } = null!;

    /// <summary>The file as it was at its end, and the SHA-256 of its content; null before that.</summary>
    public (Entry Entry, ContentHash Hash)? End { get; private set; }

    /// <summary>Whether further senders would fail.</summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>Whether a sender could not follow it to its end.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Opens the file for the first sender, and closes it after that one: it is of that sender's store.</summary>
    public async Task RunAsync(
        Func<ValueTask<IContentReader>> open,
        Func<BlockScan, Task> send,
        CancellationToken cancellation
    )
    {
        try
        {
            _reader = await open();
            (Entry, _content, _cancellation) = (_reader.Entry, new BlockReader(_reader, _whole), cancellation);
            // Other files often change as a whole.
            _isShared = Kept is not null && _reader is IDatabaseReader;
            Spoil(!_isShared);
            _opened.SetResult(_isShared);
            await send(this);
        }
        finally
        {
            await _turn.WaitAsync(CancellationToken.None);
            var reader = Interlocked.Exchange(ref _reader, null);
            Spoil(End is null);
            _turn.Release();
            _opened.TrySetResult(false);
            if (reader is not null)
                await reader.DisposeAsync();
        }
    }

    /// <summary>Adds a user, who disposes it.</summary>
    public void Join() => Interlocked.Increment(ref _users);

    /// <summary>Waits until the first sender has opened the file, and returns whether others can follow.</summary>
    public Task<bool> CanFollowAsync(CancellationToken cancellation) => _opened.Task.WaitAsync(cancellation);

    /// <summary>The pieces that copies have lacked, by block; none if they would take most of the room.</summary>
    public Dictionary<int, ulong> ListLacked()
    {
        lock (_gate)
        {
            var bytes = _lacked.Values.Sum(pieces => (long)BitOperations.PopCount(pieces)) * BlockHashes.Piece;
            return bytes > Room / 2 ? [] : new(_lacked);
        }
    }

    /// <summary>A block; null at the end. A caller that gets <c>IsNew</c> has to <see cref="Release"/> it.</summary>
    /// <exception cref="StoreException">The file cannot be read.</exception>
    public async ValueTask<(ScannedBlock? Block, bool IsNew)> ReadAsync(int number, CancellationToken cancellation)
    {
        if (Find(number) is { } known)
            return (known, false);
        await _turn.WaitAsync(cancellation);
        try
        {
            return Find(number) is var block && (block is not null || End is not null)
                ? (block, false)
                : (await ReadNextAsync(), true);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>The hashes of the pieces of a block.</summary>
    /// <exception cref="PreconditionFailedException">It was not kept.</exception>
    public ulong[] HashPieces(ScannedBlock block)
    {
        lock (_gate)
        {
            if (block is { PieceHashes: null, Content: { } content })
                BlockHashes.OfPieces(
                    content.AsSpan(0, block.Length),
                    block.PieceHashes = new ulong[BlockHashes.Pieces]
                );
            return block.PieceHashes ?? throw Fail();
        }
    }

    /// <summary>Writes pieces of a block, with zeros for those that were not kept.</summary>
    /// <returns>Whether it had all of them.</returns>
    public bool TryWrite(ScannedBlock block, ulong pieces, IBufferWriter<byte> output)
    {
        var hasAll = true;
        for (var piece = 0; piece < BlockHashes.CountOf(block.Length); piece++)
        {
            if ((pieces & (1UL << piece)) == 0)
                continue;
            var length = BlockHashes.LengthOf(piece, block.Length);
            var target = output.GetSpan(length)[..length];
            if (!TryCopy(block, piece, target))
            {
                target.Clear();
                hasAll = false;
            }
            output.Advance(length);
        }
        return hasAll;
    }

    /// <summary>Frees the content of a block, and keeps the pieces that a copy lacks.</summary>
    public void Release(ScannedBlock block, ulong lacked)
    {
        lock (_gate)
        {
            if (block.Content is not { } content)
                return;
            if (lacked != 0)
                _lacked[block.Number] = lacked;
            var pieces = (lacked | LackedBefore.GetValueOrDefault(block.Number)) & block.All;
            if (_isShared && pieces != 0)
                Spoil(!TryKeep(block, content, pieces));
            block.Content = null;
            ArrayPool<byte>.Shared.Return(content);
        }
    }

    /// <summary>The error that makes the other node ask again, for a scan of its own.</summary>
    public PreconditionFailedException Fail()
    {
        (IsSpoiled, HasFailed) = (true, true);
        return StoreErrors.ChangedWhileRead(store, path);
    }

    /// <summary>Removes a user.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _users) > 0)
            return;
        _blocks.Clear();
        Kept?.Dispose();
        _whole.Dispose();
        _turn.Dispose();
    }

    private void Spoil(bool condition)
    {
        if (condition)
            IsSpoiled = true;
    }

    private ScannedBlock? Find(int number)
    {
        lock (_gate)
            return number < _blocks.Count ? _blocks[number] : null;
    }

    private async ValueTask<ScannedBlock?> ReadNextAsync()
    {
        if (_reader is null)
            throw Fail();
        var (content, block) = (ArrayPool<byte>.Shared.Rent(BlockHashes.Block), default(ScannedBlock));
        try
        {
            var length = await _content!.FillAsync(content.AsMemory(0, BlockHashes.Block), _cancellation);
            if (length == 0)
            {
                End = (await _reader.StatAsync(_cancellation), _whole.Finish());
                Spoil(End.Value.Entry.Mtime != Entry.Mtime);
                return null;
            }
            var hash = BlockHashes.OfBlock(content.AsSpan(0, length));
            block = new ScannedBlock(_count++, length, !_content.HadData, hash) { Content = content };
            lock (_gate)
            {
                if (_isShared)
                    _blocks.Add(block);
            }
            return block;
        }
        // The first sender has gone, and the others have not.
        catch (OperationCanceledException) when (_isShared && _cancellation.IsCancellationRequested)
        {
            throw Fail();
        }
        finally
        {
            if (block is null)
            {
                ArrayPool<byte>.Shared.Return(content);
                await Interlocked.Exchange(ref _reader, null).DisposeAsync();
            }
        }
    }

    private bool TryKeep(ScannedBlock block, byte[] content, ulong pieces)
    {
        var offset = Kept!.Length;
        if (offset + BlockHashes.Block > Room)
            return false;
        try
        {
            for (var piece = 0; piece < BlockHashes.Pieces; piece++)
            {
                if ((pieces & (1UL << piece)) != 0)
                    Kept.Write(content.AsSpan(piece * BlockHashes.Piece, BlockHashes.LengthOf(piece, block.Length)));
            }
        }
        // The other senders then read the file themselves.
        catch (SystemCallException)
        {
            return false;
        }
        HashPieces(block);
        block.Kept = (pieces, offset);
        return true;
    }

    private bool TryCopy(ScannedBlock block, int piece, Span<byte> target)
    {
        lock (_gate)
        {
            if (block.Content is { } content)
            {
                content.AsSpan(piece * BlockHashes.Piece, target.Length).CopyTo(target);
                return true;
            }
            var (pieces, offset) = block.Kept;
            offset += (long)BitOperations.PopCount(pieces & ((1UL << piece) - 1)) * BlockHashes.Piece;
            try
            {
                return (pieces & (1UL << piece)) != 0 && Kept!.Read(offset, target) == target.Length;
            }
            catch (SystemCallException)
            {
                return false;
            }
        }
    }
}
