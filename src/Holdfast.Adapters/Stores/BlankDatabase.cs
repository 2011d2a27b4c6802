using System.Buffers.Binary;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Captures.Checking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Recognizes a database that is left empty, cut short, or with zeros or other bytes in place of its header.</summary>
internal static class BlankDatabase
{
    /// <summary>Bytes that are examined: two pages of the usual sizes.</summary>
    public const int StartSize = 16 << 10;

    /// <summary>Bytes of the header of a database.</summary>
    public const int HeaderSize = 100;

    /// <summary>Whether a file with such a size can be one that has lost its signature.</summary>
    public static bool MayBe(Entry file) => file.Size % DatabaseFiles.SmallestPage == 0 || file.Size < HeaderSize;

    /// <summary>Checks the size of a database that no program uses. SQLite reads the missing part of a page as zeros.</summary>
    /// <exception cref="StoreException">It ends before its last page does.</exception>
    public static void CheckSize(string store, Entry file, ReadOnlySpan<byte> start)
    {
        if (start.Length < HeaderSize || DatabaseFiles.PageSizeIn(start) is not { } pageSize)
            return;
        var size = (long)BinaryPrimitives.ReadUInt32BigEndian(start[28..]) * pageSize;
        if (file.Size < size && file.Size % pageSize != 0)
            throw Damaged(store, file, $"it is cut short, to {file.Size} of {size} bytes");
    }

    /// <summary>Checks a file that is about to replace its copy.</summary>
    /// <param name="store">Name of its store.</param>
    /// <param name="file">The file.</param>
    /// <param name="start">Its first bytes.</param>
    /// <param name="readCopy">Reads those of the copy.</param>
    /// <exception cref="StoreException">It is one.</exception>
    public static async ValueTask CheckAsync(
        string store,
        Entry file,
        byte[] start,
        Func<int, ValueTask<byte[]>> readCopy
    )
    {
        var isBlank = !start.Take(DatabaseFiles.Magic.Length).Any(one => one != 0);
        var isCut =
            file.Size < HeaderSize
            && DatabaseFiles.Magic.StartsWith(start.AsSpan(0, Math.Min(start.Length, DatabaseFiles.Magic.Length)));
        if (file.Size % DatabaseFiles.SmallestPage != 0 && !isCut)
            return;
        if (!isBlank && !isCut && (start.AsSpan().StartsWith(DatabaseFiles.Magic) || !HasPage(start)))
            return;
        var earlier = await readCopy(DatabaseFiles.Magic.Length);
        if (!DatabaseFiles.Magic.SequenceEqual(earlier))
            return;
        var sign =
            file.Size == 0 ? "is empty"
            : isCut ? "is cut short"
            : isBlank ? "begins with zeros, which its application may repair from a log"
            : "has lost its header";
        throw Damaged(store, file, $"it {sign}; if that is intended, delete it or write to it");
    }

    private static StoreException Damaged(string store, Entry file, string cause) =>
        CaptureErrors.Translate(new CaptureException(CaptureFault.Damaged, cause), store, file.Path, isUnusable: true);

    // A database that was encrypted has no page that can be read.
    private static bool HasPage(ReadOnlySpan<byte> start)
    {
        for (var size = DatabaseFiles.SmallestPage; 2 * size <= start.Length; size *= 2)
        {
            var parser = new PageParser(size);
            for (var at = size; at + size <= start.Length; at += size)
            {
                if (parser.Read(start.Slice(at, size), 0, [], []).IsValid)
                    return true;
            }
        }
        return false;
    }
}
