using System.Text.RegularExpressions;

namespace Holdfast.Engine.Model;

/// <summary>
/// Recognizes data that was cut short or has stopped coming, like the dumps of a script that has broken.
/// What came before does not expire meanwhile.
/// </summary>
public static partial class Collapse
{
    /// <summary>Smaller files lose most of their size in ordinary use.</summary>
    public const long MinSize = 100_000;

    private const int Factor = 100;
    private const int Block = 4096;
    private const int DateDigits = 6;
    private const long MinInterval = 600;
    private const string DayOrMonth =
        "(?<![A-Za-z])(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]{0,6}";

    /// <summary>Whether all that has followed some bytes is next to nothing.</summary>
    public static bool Follows(long size, long largestLater) => size >= MinSize && largestLater < size / Factor;

    /// <summary>Whether a file has lost nine tenths of its size. The dump of empty tables still has their definitions.</summary>
    public static bool IsEmptied(long size, long later) => size >= MinSize && later < size / 10;

    /// <summary>
    /// The indexes of the last size before a collapse, and before it of the last full size: the dump may have been cut
    /// off first. None without a collapse.
    /// </summary>
    /// <param name="sizes">The sizes, the oldest first.</param>
    public static int[] FindLastBefore(List<long> sizes)
    {
        var later = 0L;
        for (var i = sizes.Count - 2; i >= 0; i--)
        {
            later = Math.Max(later, sizes[i + 1]);
            if (!IsLost(sizes[i], later))
                continue;
            var largest = sizes.Take(i + 1).Max();
            var full = sizes.FindLastIndex(i, size => !IsCutOff(size, largest));
            return full == i ? [i] : [full, i];
        }
        return [];
    }

    // A crash, a full disk and a broken transfer leave a file empty, or end it at a block.
    private static bool IsLost(long size, long largestLater) =>
        largestLater < size
        && (largestLater == 0 || (largestLater % Block == 0 && size % Block != 0) || IsEmptied(size, largestLater));

    /// <summary>Whether a size is so much below an earlier one that the file may be incomplete.</summary>
    public static bool IsCutOff(long size, long earlier) => size < earlier / 10 * 9;

    /// <summary>The directory of the series that a file may be one of: the one above the numbered ones around it.</summary>
    public static TreePath FindSeries(TreePath file)
    {
        // The directory of a day can have one or two levels in it, as for servers and databases.
        var directory = file.Parent;
        for (
            var (above, levels) = (directory, 0);
            !above.IsRoot && levels <= 2;
            (above, levels) = (above.Parent, levels + 1)
        )
            directory = IsDated(above) ? above : directory;
        while (!directory.IsRoot && IsNumbered(directory))
            directory = directory.Parent;
        return directory;
    }

    /// <summary>Whether the later files whose names are most like that of a deleted one have next to nothing in them.</summary>
    /// <param name="deleted">The deleted file.</param>
    /// <param name="size">Its size.</param>
    /// <param name="placedAt">When its content was saved.</param>
    /// <param name="present">The files of its series.</param>
    public static bool Follows(TreePath deleted, long size, long placedAt, IEnumerable<BaselineEntry> present)
    {
        var (best, largest, nearest) = ((Name: 0, Directory: 0), 0L, TreePath.Root);
        foreach (var later in present.Where(one => one.PlacedAt > placedAt))
        {
            var common = (
                HasSameExtension(deleted.Name, later.Path.Name) ? CommonLength(deleted.Name, later.Path.Name) : 0,
                CommonLength(deleted.Parent.Bytes, later.Path.Parent.Bytes)
            );
            if (common.CompareTo(best) is >= 0 and var order)
                (best, largest, nearest) = (common, order > 0 ? later.Size : Math.Max(largest, later.Size), later.Path);
        }
        var isAlike =
            (IsNumbered(deleted) ? 3 : 2) * best.Name >= deleted.Name.Length
            || (best.Name > 0 && Numbers().Replace($"{deleted}", "") == Numbers().Replace($"{nearest}", ""));
        return isAlike && Follows(size, largest);
    }

    /// <summary>
    /// The last two files of each rotation that has run empty: their paths differ only in numbers, ids and dates, and they
    /// came and were deleted one after the other. The earlier one stays too, as the evidence.
    /// </summary>
    /// <param name="series">The files of a series, deleted ones included.</param>
    /// <param name="complete">For making room, since when snapshots are incomplete: a later file may wait for it.</param>
    public static IEnumerable<TreePath> FindEndsOfRotations(
        IReadOnlyList<BaselineEntry> series,
        long complete = long.MaxValue
    ) =>
        new[] { Numbers(), NumbersOutsideWords() }
            .SelectMany(numbers =>
                series.GroupBy(row => numbers.Replace(row.Path.ToString(), ""), StringComparer.Ordinal)
            )
            .SelectMany(same => FindEnd([.. same.OrderBy(row => (row.PlacedAt, row.Source.Mtime))], complete))
            .Distinct();

    // Several files can come, or go, between two runs.
    private static TreePath[] FindEnd(List<BaselineEntry> rotation, long complete)
    {
        var last = rotation[^1];
        var before = Enumerable
            .Reverse(rotation)
            .TakeWhile(row => row.GoneAt != 0)
            .FirstOrDefault(row =>
                row.PlacedAt + MinInterval <= last.PlacedAt
                && row.GoneAt >= last.PlacedAt
                && row.GoneAt + MinInterval <= last.GoneAt
            );
        return before is not null && last.GoneAt <= complete ? [before.Path, last.Path] : [];
    }

    [GeneratedRegex(
        $"(?<![A-Za-z0-9])[0-9a-f]{{4,}}(?![A-Za-z0-9])|[0-9]+|{DayOrMonth}",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Numbers();

    // The dumps of db1 can stop while those of db2 go on.
    [GeneratedRegex(
        $"(?<![A-Za-z0-9])[0-9]+|[0-9]{{4,}}|(?<=[0-9][Thms])[0-9]+|{DayOrMonth}",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex NumbersOutsideWords();

    private static bool IsNumbered(TreePath path) => path.Name.ContainsAnyInRange((byte)'0', (byte)'9');

    private static bool IsDated(TreePath path)
    {
        var digits = 0;
        foreach (var one in path.Name)
            digits += char.IsAsciiDigit((char)one) ? 1 : 0;
        return digits >= DateDigits;
    }

    // A number is no extension.
    private static bool HasSameExtension(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other)
    {
        var extension = name.LastIndexOf((byte)'.') is >= 0 and var dot ? name[dot..] : [];
        return extension is not [_, >= (byte)'A', ..] || other.EndsWith(extension);
    }

    // The bytes with which two names begin and end alike.
    private static int CommonLength(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other)
    {
        var (start, end) = (name.CommonPrefixLength(other), 0);
        while (start + end < Math.Min(name.Length, other.Length) && name[^(end + 1)] == other[^(end + 1)])
            end++;
        return start + end;
    }
}
