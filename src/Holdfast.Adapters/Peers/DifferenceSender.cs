using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Peers;

/// <summary>
/// Sends of a file what differs from an earlier copy on the other node. It is read once, from start to end: the other node sends the hashes of its blocks
/// meanwhile, and is asked in rounds which pieces of the blocks that differ it lacks.
/// </summary>
internal sealed class DifferenceSender(IContentReader reader, Stream basis, PipeWriter output)
{
    // Blocks that differ are held until the answer comes: the round trip is paid once for so many.
    private const int MaxHeld = 16;
    private const int MaxBlocks = 64;
    private readonly Queue<byte[]> _hashes = new();
    private readonly List<(byte[] Block, int Length)> _held = [];
    private readonly BlockReader _content = new(reader);
    private bool _basisEnded;
    private int _blocks;

    /// <summary>Sends the content and its end.</summary>
    public async Task SendAsync(CancellationToken cancellation)
    {
        using var whole = new ContentHasher(HashKind.Sha256);
        var block = ArrayPool<byte>.Shared.Rent(BlockHashes.Block);
        try
        {
            while (await FillAsync(block, cancellation) is (> 0, _) filled)
            {
                if (filled.IsHole) whole.AppendHole(filled.Length);
                else whole.Append(block.AsSpan(0, filled.Length));
                if (await NextHashAsync(cancellation) is not { } theirs)
                {
                    await EndRoundAsync(cancellation);
                    await SendPlainAsync(block, filled, cancellation);
                    continue;
                }
                if (Compare(block, filled, theirs)) block = ArrayPool<byte>.Shared.Rent(BlockHashes.Block);
                if (++_blocks == MaxBlocks || _held.Count == MaxHeld) await EndRoundAsync(cancellation);
            }
            await EndRoundAsync(cancellation);
            PeerFormat.Frame(output, FrameKind.End, PeerFormat.Of(await reader.StatAsync(cancellation)));
            output.Write(whole.Finish().Value.Span);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(block);
            foreach (var (held, _) in _held) ArrayPool<byte>.Shared.Return(held);
        }
    }

    // Says how a block compares; true when it is held until the other node has answered.
    private bool Compare(byte[] block, (int Length, bool IsHole) filled, byte[] theirs)
    {
        if (filled.IsHole)
        {
            Head(FrameKind.SameHole, filled.Length);
            return false;
        }
        Span<byte> hash = stackalloc byte[BlockHashes.Length];
        BlockHashes.OfBlock(block.AsSpan(0, filled.Length), hash);
        if (hash.SequenceEqual(theirs))
        {
            Head(FrameKind.Same, filled.Length);
            return false;
        }
        Span<ulong> pieces = stackalloc ulong[BlockHashes.Pieces];
        BlockHashes.OfPieces(block.AsSpan(0, filled.Length), pieces);
        Head(FrameKind.Differs, filled.Length);
        output.Write(MemoryMarshal.AsBytes(pieces));
        _held.Add((block, filled.Length));
        return true;
    }

    private async Task EndRoundAsync(CancellationToken cancellation)
    {
        if (_blocks == 0) return;
        _blocks = 0;
        Head(FrameKind.Round, _held.Count);
        await TreeServer.FlushAsync(output, cancellation);
        var wanted = new ulong[_held.Count];
        for (var i = 0; i < wanted.Length; i++) wanted[i] = await AnswerAsync(cancellation);
        for (var i = 0; i < wanted.Length; i++)
        {
            var (block, length) = _held[i];
            for (var piece = 0; piece < BlockHashes.CountOf(length); piece++)
            {
                if ((wanted[i] & (1UL << piece)) != 0) output.Write(block.AsSpan(piece * BlockHashes.Piece, BlockHashes.LengthOf(piece, length)));
            }
            await TreeServer.FlushAsync(output, cancellation);
        }
        foreach (var (block, _) in _held) ArrayPool<byte>.Shared.Return(block);
        _held.Clear();
    }

    private async Task SendPlainAsync(byte[] block, (int Length, bool IsHole) filled, CancellationToken cancellation)
    {
        Head(filled.IsHole ? FrameKind.Hole : FrameKind.Data, filled.Length);
        if (!filled.IsHole) output.Write(block.AsSpan(0, filled.Length));
        await TreeServer.FlushAsync(output, cancellation);
    }

    private void Head(FrameKind kind, long number)
    {
        PeerFormat.Head(output.GetSpan(PeerFormat.FrameHead), kind, number);
        output.Advance(PeerFormat.FrameHead);
    }

    // The next block of the file: a hole when all of it is one, else with zeros where holes are.
    private async ValueTask<(int Length, bool IsHole)> FillAsync(byte[] block, CancellationToken cancellation) =>
        (await _content.FillAsync(block.AsMemory(0, BlockHashes.Block), cancellation), !_content.HadData);

    private async ValueTask<byte[]?> NextHashAsync(CancellationToken cancellation)
    {
        if (_hashes.TryDequeue(out var known)) return known;
        if (_basisEnded) return null;
        return await ReadAsync(cancellation) switch
        {
            (BasisMessage.Hash, var hash) => hash,
            (BasisMessage.End, _) => null,
            _ => throw new InvalidDataException("an answer came before the question"),
        };
    }

    private async ValueTask<ulong> AnswerAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var (kind, content) = await ReadAsync(cancellation);
            if (kind == BasisMessage.Wanted) return BitConverter.ToUInt64(content);
            if (kind == BasisMessage.Hash) _hashes.Enqueue(content);
        }
    }

    private async ValueTask<(BasisMessage Kind, byte[] Content)> ReadAsync(CancellationToken cancellation)
    {
        var message = new byte[1 + BlockHashes.Length];
        try { await basis.ReadExactlyAsync(message, cancellation); }
        catch (EndOfStreamException e) { throw new InvalidDataException("the hashes of the earlier copy end early", e); }
        var kind = (BasisMessage)message[0];
        if (kind is < BasisMessage.Hash or > BasisMessage.End) throw new InvalidDataException($"the hashes of the earlier copy have the unknown kind {message[0]}");
        _basisEnded |= kind == BasisMessage.End;
        return (kind, message[1..]);
    }
}

/// <summary>What the node with the earlier copy says: a byte, and as many bytes as a hash of a block has.</summary>
internal enum BasisMessage : byte
{
    /// <summary>The hash of its next block.</summary>
    Hash = 1,

    /// <summary>The pieces that it lacks of a block, a bit for each.</summary>
    Wanted,

    /// <summary>Its copy has no further blocks.</summary>
    End,
}
