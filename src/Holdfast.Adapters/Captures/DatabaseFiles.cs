using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>What an SQLite database consists of on a disk.</summary>
public static partial class DatabaseFiles
{
    /// <summary>Bytes of the smallest pages.</summary>
    public const int SmallestPage = 512;

    /// <summary>Bytes of the largest pages.</summary>
    public const int LargestPage = 65536;

    /// <summary>Bytes that can be copied between two connections of an application.</summary>
    public const long SmallBytes = 256L << 20;

    /// <summary>Bytes a database begins with.</summary>
    public static ReadOnlySpan<byte> Magic => "SQLite format 3\0"u8;

    /// <summary>Where the byte stands that tells how changes are made.</summary>
    public const int FormatAt = 19;

    /// <summary>That byte in WAL mode.</summary>
    public const byte LogFormat = 2;

    /// <summary>Where the bytes begin on which its users lock each other out, as its format says, and how many there are.</summary>
    public static (long Start, long Length) Locks => (0x40000000, 512);

    /// <summary>The byte of the shared memory that is locked by each process that uses it.</summary>
    public const int AttachedLock = 128;

    /// <summary>
    /// Version of the way logs are read, and part of the identity of a database with a log: copies made in an earlier
    /// way are compared with their source again. The first one could lose commits after a power cut.
    /// </summary>
    public const byte LogReading = 2;

    /// <summary>Bytes of a log before its first frame.</summary>
    public const int LogHeaderSize = 32;

    /// <summary>What stands behind the name of its log of changes that are not yet in it.</summary>
    public static ReadOnlySpan<byte> Log => "-wal"u8;

    /// <summary>What stands behind the name of its journal of a change under way.</summary>
    public static ReadOnlySpan<byte> Journal => "-journal"u8;

    /// <summary>What stands behind the name of the memory its users share.</summary>
    public static ReadOnlySpan<byte> Shared => "-shm"u8;

    /// <summary>Bytes of a page, as a database says in its first 18 bytes; null if that is not possible.</summary>
    public static int? PageSizeIn(ReadOnlySpan<byte> beginning) => BinaryPrimitives.ReadUInt16BigEndian(beginning[16..]) switch
    {
        1 => LargestPage,
        var size and >= SmallestPage when int.IsPow2(size) => size,
        _ => null,
    };

    /// <summary>Whether a name ends like that of a database.</summary>
    public static bool HasEnding(ReadOnlySpan<byte> name) =>
        name.EndsWith(".db"u8) || name.EndsWith(".db3"u8) || name.EndsWith(".sqlite"u8) || name.EndsWith(".sqlite3"u8);

    /// <summary>The database in a name like <c>a.db.gz</c> or <c>a.db.1.zst</c>; null for other names.</summary>
    public static string? FindUncompressedName(string name) =>
        CompressedName().Match(name) is { Success: true } found ? found.Groups[1].Value : null;

    [GeneratedRegex(@"^(.+\.(?:db3?|sqlite3?))(?:[.-][0-9._T-]+)?\.(?:gz|zst|xz|bz2|lz4|zip|7z)$", RegexOptions.CultureInvariant)]
    private static partial Regex CompressedName();

    /// <summary>Whether a file has the name of a database and zeros for a header, as after a power cut. No other format begins so.</summary>
    public static bool IsWiped(TreePath path, ReadOnlySpan<byte> beginning) =>
        HasEnding(path.Name) && beginning.Length >= Magic.Length && !beginning[..Magic.Length].ContainsAnyExcept((byte)0);

    /// <summary>What is wrong with such a file.</summary>
    public const string Wiped = "is damaged: its header is all zeros";

    /// <summary>Bytes of the header of a database.</summary>
    public const int HeaderSize = 100;

    /// <summary>Bytes of the pages that are not free; null if the header is not that of a database.</summary>
    /// <param name="header">The first bytes of a file.</param>
    /// <param name="size">Its size.</param>
    public static long? UsedBytes(ReadOnlySpan<byte> header, long size)
    {
        const int freePagesAt = 36;
        if (header.Length < HeaderSize || !header.StartsWith(Magic)) return null;
        return size - (PageSizeIn(header) * (long)BinaryPrimitives.ReadUInt32BigEndian(header[freePagesAt..]));
    }

    /// <summary>The name of the database that a name would belong to; null when it can belong to none.</summary>
    public static TreePath? OwnerOf(TreePath path)
    {
        var suffix = SuffixOf(path.Name);
        return suffix > 0 ? TreePath.Trusted(path.Bytes[..^suffix].ToArray()) : null;
    }

    /// <summary>Whether a file of this name can belong to a database beside it.</summary>
    public static bool CanBePart(ReadOnlySpan<byte> name) => SuffixOf(name) > 0;

    /// <summary>Bytes that <see cref="IsOfSqlite"/> needs.</summary>
    public const int PartHeaderSize = 4;

    /// <summary>Whether SQLite can have written a file that is named like a part of a database.</summary>
    /// <param name="file">The file.</param>
    /// <param name="start">Its first bytes; not needed if <see cref="IsShared"/>.</param>
    public static bool IsOfSqlite(Entry file, ReadOnlySpan<byte> start)
    {
        ArgumentNullException.ThrowIfNull(file);
        // Shared memory is reset to three bytes, and grows by pages.
        if (IsShared(file.Path)) return file.Size == 3 || file.Size % 4096 == 0;
        // The header of a journal is zero until it is synced, and again after the commit.
        if (start.Length < PartHeaderSize || !start.ContainsAnyExcept((byte)0)) return true;
        var magic = BinaryPrimitives.ReadUInt32BigEndian(start);
        return file.Path.Name.EndsWith(Log) ? magic is 0x377f0682 or 0x377f0683 : magic == 0xd9d505f9;
    }

    /// <summary>Whether a name is that of shared memory. Closing such a file would release this process's locks on it.</summary>
    public static bool IsShared(TreePath path) => path.Name.EndsWith(Shared);

    /// <summary>
    /// The logs that a database can have, each with a file whose content shows that it is in use.
    /// The log of an open database can be empty: then its shared memory shows it.
    /// </summary>
    public static (TreePath Log, TreePath Sign)[] LogsOf(TreePath database)
    {
        var (log, journal) = (Beside(database, Log), Beside(database, Journal));
        return [(log, log), (journal, journal), (log, Beside(database, Shared))];
    }

    /// <summary>The name of what belongs to a database.</summary>
    public static TreePath Beside(TreePath database, ReadOnlySpan<byte> suffix) => TreePath.Trusted([.. database.Bytes, .. suffix]);

    private static int SuffixOf(ReadOnlySpan<byte> name)
    {
        var suffix = name.EndsWith(Log) ? Log.Length : name.EndsWith(Shared) ? Shared.Length : name.EndsWith(Journal) ? Journal.Length : 0;
        return name.Length > suffix ? suffix : 0;
    }
}
