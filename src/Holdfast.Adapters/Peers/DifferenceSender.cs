using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.InteropServices;

namespace Holdfast.Adapters.Peers;

/// <summary>
/// Sends of a file what differs from an earlier copy on the other node. It is read once, from start to end: the other node sends the hashes of its blocks
/// meanwhile, and is asked in rounds which pieces of the blocks that differ it lacks.
/// </summary>
internal sealed class DifferenceSender(BlockScan scan, Stream basis, PipeWriter output)
{
    // Blocks that differ are held until the answer comes: the round trip is paid once for so many.
    private const int MaxHeld = 16;
    private const int MaxBlocks = 64;
    private readonly Queue<byte[]> _hashes = new();
    private readonly List<ScannedBlock> _held = [];

    // The blocks that this sender has read, and not released.
    private readonly HashSet<ScannedBlock> _own = [];
    private bool _basisEnded;
    private int _blocks;

    /// <summary>Sends the content and its end.</summary>
    public async Task SendAsync(CancellationToken cancellation)
    {
        try
        {
            for (var number = 0; await scan.ReadAsync(number, cancellation) is ({ } block, var isNew); number++)
            {
                if (isNew) _own.Add(block);
                if (await NextHashAsync(cancellation) is not { } theirs)
                {
                    await EndRoundAsync(cancellation);
                    Head(block.IsHole ? FrameKind.Hole : FrameKind.Data, block.Length);
                    await SendPiecesAsync([(block, block.IsHole ? 0 : block.All)], cancellation);
                    continue;
                }
                Compare(block, theirs);
                if (++_blocks == MaxBlocks || _held.Count == MaxHeld) await EndRoundAsync(cancellation);
            }
            await EndRoundAsync(cancellation);
            PeerFormat.Frame(output, FrameKind.End, PeerFormat.Of(scan.End!.Value.Entry));
            output.Write(scan.End.Value.Hash.Value.Span);
        }
        finally
        {
            foreach (var block in _own) scan.Release(block, block.All);
        }
    }

    // Says how a block compares. One that differs is held until the other node has answered.
    private void Compare(ScannedBlock block, byte[] theirs)
    {
        if (block.IsHole || block.Hash == BinaryPrimitives.ReadUInt128BigEndian(theirs))
        {
            Head(block.IsHole ? FrameKind.SameHole : FrameKind.Same, block.Length);
            if (_own.Remove(block)) scan.Release(block, 0);
            return;
        }
        var pieces = scan.HashPieces(block);
        Head(FrameKind.Differs, block.Length);
        output.Write(MemoryMarshal.AsBytes(pieces.AsSpan()));
        _held.Add(block);
    }

    private async Task EndRoundAsync(CancellationToken cancellation)
    {
        if (_blocks == 0) return;
        _blocks = 0;
        Head(FrameKind.Round, _held.Count);
        await TreeServer.FlushAsync(output, cancellation);
        var wanted = new List<(ScannedBlock, ulong)>();
        foreach (var block in _held) wanted.Add((block, await AnswerAsync(cancellation)));
        _held.Clear();
        await SendPiecesAsync(wanted, cancellation);
    }

    // The other node takes an error only after the bytes that were announced.
    private async Task SendPiecesAsync(List<(ScannedBlock, ulong)> wanted, CancellationToken cancellation)
    {
        var hasAll = true;
        foreach (var (block, pieces) in wanted)
        {
            hasAll &= scan.TryWrite(block, pieces, output);
            if (_own.Remove(block)) scan.Release(block, pieces);
            await TreeServer.FlushAsync(output, cancellation);
        }
        if (!hasAll) throw scan.Fail();
    }

    private void Head(FrameKind kind, long number)
    {
        PeerFormat.Head(output.GetSpan(PeerFormat.FrameHead), kind, number);
        output.Advance(PeerFormat.FrameHead);
    }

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
