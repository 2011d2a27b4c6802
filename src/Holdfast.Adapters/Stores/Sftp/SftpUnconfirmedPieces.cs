using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Checksums of data that the server has acknowledged but not yet synced to disk. After a lost connection the
/// server may have restarted, or may have had a write error that it already reported on the old connection. Therefore all this data is read back on the new connection, compared, and
/// written again with the new handle. A sync of that handle then reports every write error.
/// </summary>
/// <param name="service">The server.</param>
/// <param name="path">The file, for errors.</param>
/// <param name="bandwidth">Limits the bytes per second.</param>
/// <param name="time">The clock.</param>
internal sealed class SftpUnconfirmedPieces(SftpService service, TreePath path, Bandwidth bandwidth, TimeProvider time)
{
    // Number of pieces that are read or written concurrently, because each waits for the network.
    private const int AtOnce = 16;

    // Servers without sync write data to disk by themselves within half a minute.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly Queue<Note> _notes = new();

    /// <summary>Total size of the pieces in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds an acknowledged piece.</summary>
    public void Add(long offset, ReadOnlySpan<byte> bytes)
    {
        _notes.Enqueue(new Note(offset, bytes.Length, PieceChecksum.Of(bytes), time.GetTimestamp()));
        Bytes += bytes.Length;
    }

    /// <summary>Records that everything was synced.</summary>
    public void Settle()
    {
        _notes.Clear();
        Bytes = 0;
    }

    /// <summary>Treats pieces as written that were acknowledged long ago. For servers without sync.</summary>
    public void SettleOld()
    {
        while (_notes.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Acknowledged) > Patience) Bytes -= _notes.Dequeue().Length;
    }

    /// <summary>Reads all pieces back with a new handle, and writes them again.</summary>
    /// <param name="session">The new connection.</param>
    /// <param name="handle">The file.</param>
    /// <param name="syncEvery">The bytes after which the file is synced, so that a further connection need not repeat them; null for never.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="Engine.Abstractions.StoreException">The data has changed. The file must be sent again.</exception>
    public async Task RestoreAsync(SftpSession session, SftpHandle handle, long? syncEvery, CancellationToken cancellation)
    {
        while (Bytes >= syncEvery)
        {
            var taken = 0L;
            var first = _notes.TakeWhile(note => (taken += note.Length) - note.Length < syncEvery).ToList();
            await RestoreAsync(session, handle, first, cancellation);
            (await session.PostSync(handle).WaitAsync(cancellation)).Expect(PacketKind.Status).Dispose();
            for (var i = 0; i < first.Count; i++) Bytes -= _notes.Dequeue().Length;
        }
        await RestoreAsync(session, handle, _notes, cancellation);
    }

    private Task RestoreAsync(SftpSession session, SftpHandle handle, IEnumerable<Note> notes, CancellationToken cancellation) =>
        Parallel.ForEachAsync(notes, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation }, async (note, token) =>
        {
            await bandwidth.TakeAsync(2L * note.Length, token);
            var buffer = ArrayPool<byte>.Shared.Rent(note.Length);
            try
            {
                var there = buffer.AsMemory(0, note.Length);
                if (!await TryReadAsync(session, handle, note.Offset, there, token) || PieceChecksum.Of(there.Span) != note.Check)
                    throw service.Lost(path, "the server restarted and lost data it had acknowledged");
                await session.WriteAsync(handle, note.Offset, there.Span, token);
            }
            finally { ArrayPool<byte>.Shared.Return(buffer); }
        });

    /// <summary>Fills a buffer; false if the file is too short.</summary>
    private static async ValueTask<bool> TryReadAsync(SftpSession session, SftpHandle handle, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!buffer.IsEmpty)
        {
            var read = await session.ReadAsync(handle, offset, buffer, cancellation);
            if (read == 0) return false;
            offset += read;
            buffer = buffer[read..];
        }
        return true;
    }

    private readonly record struct Note(long Offset, int Length, ulong Check, long Acknowledged);
}

/// <summary>
/// A checksum that detects accidental changes of a piece, but no malicious ones. Consists of two CRC-32C values, each for every
/// second word, because processors can calculate both in parallel. The whole file also has a SHA-256.
/// </summary>
internal static class PieceChecksum
{
    private const int Word = sizeof(ulong);

    /// <summary>Calculates the checksum.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var (even, odd) = (uint.MaxValue, uint.MaxValue);
        for (; bytes.Length >= 2 * Word; bytes = bytes[(2 * Word)..])
        {
            even = BitOperations.Crc32C(even, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            odd = BitOperations.Crc32C(odd, BinaryPrimitives.ReadUInt64LittleEndian(bytes[Word..]));
        }
        foreach (var one in bytes) odd = BitOperations.Crc32C(odd, one);
        return ((ulong)even << 32) | odd;
    }
}
