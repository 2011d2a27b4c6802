using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Holdfast.State.Sqlite;

/// <summary>
/// Checksums in the bytes that SQLite can reserve at the end of each page. SQLite itself notices only damage to its
/// structures, and would return a changed hash, mode or path as if it had been recorded.
/// </summary>
internal static class PageChecksums
{
    /// <summary>Bytes reserved in each page: the checksum, and as many that hide it from the checksum of the log.</summary>
    public const int Reserved = 16;

    private const int PageSizeOffset = 16;
    private const int ReservedOffset = 20;
    private const int HeaderSize = 100;

    /// <summary>Whether a page is the first one of a database that has checksums.</summary>
    public static bool IsHeader(ReadOnlySpan<byte> page)
    {
        if (page.Length <= HeaderSize || !page.StartsWith("SQLite format 3\0"u8))
            return false;
        if (page[ReservedOffset] == Reserved)
            return true;
        // Damage to this very byte must not turn the checks off.
        var repaired = page.ToArray();
        repaired[ReservedOffset] = Reserved;
        return IsIntact(repaired);
    }

    /// <summary>Whether a page has the checksum of its content.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> page) =>
        MemoryMarshal.Read<ulong>(page[^Reserved..]) == XxHash3.HashToUInt64(page[..^Reserved]);

    /// <summary>Updates the checksum of a page.</summary>
    /// <remarks>
    /// SQLite has computed the checksum of a frame of its log before it writes the page. That checksum adds pairs of
    /// words (<c>s0 += x0 + s1; s1 += x1 + s0</c>), so the second pair can cancel the change of the first. The log then
    /// stays valid, and has finished pages for whichever program copies it into the database.
    /// </remarks>
    public static void Update(Span<byte> page)
    {
        var words = MemoryMarshal.Cast<byte, uint>(page[^Reserved..]);
        var (first, second) = (words[0], words[1]);
        MemoryMarshal.Write(page[^Reserved..], XxHash3.HashToUInt64(page[..^Reserved]));
        unchecked
        {
            (first, second) = (words[0] - first, words[1] - second);
            words[2] -= (2 * first) + second;
            words[3] -= first + second;
        }
    }

    /// <summary>Updates all pages of a database that is not open, if it has room for checksums.</summary>
    public static void UpdateFile(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
        var header = new byte[HeaderSize];
        if (RandomAccess.Read(file, header, 0) < HeaderSize || header[ReservedOffset] != Reserved)
            return;
        var size = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(PageSizeOffset));
        // The header has 1 for the largest size.
        var page = new byte[size == 1 ? ushort.MaxValue + 1 : size];
        for (long offset = 0; RandomAccess.Read(file, page, offset) == page.Length; offset += page.Length)
        {
            if (IsIntact(page))
                continue;
            Update(page);
            RandomAccess.Write(file, page, offset);
        }
    }
}
