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
    public static void UpdateFile(string path) => UpdateFile(path, onlyIfChanged: false);

    /// <summary>Updates all pages of a database that another program has changed, unless SQLite finds it damaged.</summary>
    /// <returns>Whether it did.</returns>
    /// <remarks>
    /// Without a write-ahead log, each transaction changes the counter in the first page. So a wrong checksum in another
    /// page is damage if that of the first is right.
    /// </remarks>
    public static bool AcceptChanges(string path)
    {
        try
        {
            using var other = Connection.OpenForeign(path, null);
            other.Execute("BEGIN EXCLUSIVE");
            return other.Column("PRAGMA integrity_check(1)") is ["ok"] && UpdateFile(path, onlyIfChanged: true);
        }
        catch (StateException e) when (e.IsDamage || e.Code == SQLitePCL.raw.SQLITE_ERROR)
        {
            return false;
        }
        catch (StateException e)
        {
            throw new StateException($"{path}: {e.Message}", e) { Code = e.Code };
        }
    }

    private static bool UpdateFile(string path, bool onlyIfChanged)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
        var header = new byte[HeaderSize];
        if (RandomAccess.Read(file, header, 0) < HeaderSize || header[ReservedOffset] != Reserved)
            return false;
        var size = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(PageSizeOffset));
        // The header has 1 for the largest size.
        var page = new byte[size == 1 ? ushort.MaxValue + 1 : size];
        if (RandomAccess.Read(file, page, 0) < page.Length || (onlyIfChanged && IsIntact(page)))
            return false;
        // The first page last: an update that is interrupted is then repeated.
        for (
            var offset = ((RandomAccess.GetLength(file) / page.Length) - 1) * page.Length;
            offset >= 0;
            offset -= page.Length
        )
        {
            if (RandomAccess.Read(file, page, offset) < page.Length || IsIntact(page))
                continue;
            Update(page);
            RandomAccess.Write(file, page, offset);
        }
        return true;
    }
}
