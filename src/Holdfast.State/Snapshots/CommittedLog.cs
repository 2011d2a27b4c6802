using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Holdfast.State.Snapshots;

/// <summary>The committed part of a write-ahead log.</summary>
/// <param name="Frames">Number of frames up to the last commit.</param>
/// <param name="Pages">Pages of the database after that commit.</param>
/// <param name="Checkpointed">Number of frames that are known to be in the database file.</param>
/// <param name="Salt">Changes each time the log is reset.</param>
internal readonly record struct CommittedLog(uint Frames, uint Pages, uint Checkpointed, ulong Salt)
{
    /// <summary>Bytes before the first frame.</summary>
    public const int HeaderSize = 32;

    /// <summary>Bytes of a frame before its page.</summary>
    public const int FrameHeaderSize = 24;

    private const uint LittleEndianMagic = 0x377F0682;
    private const uint BigEndianMagic = 0x377F0683;
    private const int MaxTries = 1000;
    private const int FramesBetweenBeats = 10_000;

    /// <summary>Reads the index in the shared memory, which is valid only while a process has it open.</summary>
    /// <returns>Null if it is not initialized.</returns>
    /// <exception cref="SnapshotException">It changes constantly.</exception>
    public static CommittedLog? ReadIndex(SafeFileHandle shared)
    {
        // Two copies of the header, and the progress of checkpoints.
        const int copy = 48,
            size = 100,
            isInitializedAt = 12,
            framesAt = 16,
            pagesAt = 20,
            saltAt = 32,
            doneAt = 96;
        Span<byte> first = stackalloc byte[size],
            second = stackalloc byte[size];
        for (var tries = 0; tries < MaxTries; tries++)
        {
            if (RandomAccess.Read(shared, first, 0) < size || RandomAccess.Read(shared, second, 0) < size)
                return null;
            if (!first.SequenceEqual(second) || !first[..copy].SequenceEqual(first[copy..(2 * copy)]))
                continue;
            if (first[isInitializedAt] == 0)
                return null;
            return new CommittedLog(
                MemoryMarshal.Read<uint>(first[framesAt..]),
                MemoryMarshal.Read<uint>(first[pagesAt..]),
                MemoryMarshal.Read<uint>(first[doneAt..]),
                MemoryMarshal.Read<ulong>(first[saltAt..])
            );
        }
        throw new SnapshotException(SnapshotFault.Busy, "its log changes constantly");
    }

    /// <summary>Reads the salt in the shared memory, and the last frame that a checkpoint has begun to write.</summary>
    /// <returns>Null if the shared memory was cleared.</returns>
    public static (ulong Salt, uint Frame)? TryReadProgress(SafeFileHandle shared)
    {
        const int size = 132,
            saltAt = 32,
            doneAt = 96,
            begunAt = 128;
        Span<byte> index = stackalloc byte[size];
        if (RandomAccess.Read(shared, index, 0) < size)
            return null;
        var frame = Math.Max(MemoryMarshal.Read<uint>(index[doneAt..]), MemoryMarshal.Read<uint>(index[begunAt..]));
        return (MemoryMarshal.Read<ulong>(index[saltAt..]), frame);
    }

    /// <summary>Reads the log as SQLite's recovery does: up to the last commit before an invalid frame.</summary>
    public static CommittedLog Scan(SafeFileHandle log, int pageSize, Action beat)
    {
        const int headerSaltAt = 16,
            headerSumAt = 24,
            pagesAt = 4,
            saltAt = 8,
            sumAt = 16;
        Span<byte> header = stackalloc byte[HeaderSize];
        if (RandomAccess.Read(log, header, 0) < HeaderSize)
            return default;
        var magic = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (magic is not (LittleEndianMagic or BigEndianMagic))
            return default;
        var sum = new Checksum(magic == BigEndianMagic);
        sum.Add(header[..headerSumAt]);
        if (!sum.Matches(header[headerSumAt..]))
            return default;
        var found = new CommittedLog(0, 0, 0, MemoryMarshal.Read<ulong>(header[headerSaltAt..]));
        Span<byte> frame = new byte[FrameHeaderSize + pageSize];
        var count = (RandomAccess.GetLength(log) - HeaderSize) / frame.Length;
        for (var number = 0u; number < count; number++)
        {
            if (RandomAccess.Read(log, frame, HeaderSize + ((long)number * frame.Length)) < frame.Length)
                break;
            sum.Add(frame[..saltAt]);
            sum.Add(frame[FrameHeaderSize..]);
            if (MemoryMarshal.Read<ulong>(frame[saltAt..]) != found.Salt || !sum.Matches(frame[sumAt..]))
                break;
            var pages = BinaryPrimitives.ReadUInt32BigEndian(frame[pagesAt..]);
            if (pages > 0)
                found = found with { Frames = number + 1, Pages = pages };
            if (number % FramesBetweenBeats == 0)
                beat();
        }
        return found;
    }

    /// <summary>Whether the log was not reset since. A reset changes the header before it overwrites a frame.</summary>
    public bool IsCurrent(SafeFileHandle log)
    {
        const int saltAt = 16;
        Span<byte> salt = stackalloc byte[sizeof(ulong)];
        return RandomAccess.Read(log, salt, saltAt) == salt.Length && MemoryMarshal.Read<ulong>(salt) == Salt;
    }

    private struct Checksum(bool isBigEndian)
    {
        private uint _first;
        private uint _second;

        public void Add(ReadOnlySpan<byte> data)
        {
            for (var at = 0; at < data.Length; at += 2 * sizeof(uint))
            {
                _first += Word(data[at..]) + _second;
                _second += Word(data[(at + sizeof(uint))..]) + _first;
            }
        }

        public readonly bool Matches(ReadOnlySpan<byte> stored) =>
            BinaryPrimitives.ReadUInt64BigEndian(stored) == (((ulong)_first << 32) | _second);

        private readonly uint Word(ReadOnlySpan<byte> data) =>
            isBigEndian ? BinaryPrimitives.ReadUInt32BigEndian(data) : BinaryPrimitives.ReadUInt32LittleEndian(data);
    }
}
