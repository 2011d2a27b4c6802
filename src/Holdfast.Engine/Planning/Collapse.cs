using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>
/// Recognizes data that has shrunk to almost nothing and stayed so, like the dumps of a script that has broken.
/// What came before does not expire meanwhile.
/// </summary>
public static class Collapse
{
    /// <summary>Smaller files do not collapse.</summary>
    public const long MinSize = 100_000;

    private const int Factor = 100;

    /// <summary>Whether all that has followed some bytes is next to nothing.</summary>
    public static bool Follows(long size, long largestLater) => size >= MinSize && largestLater < size / Factor;

    /// <summary>The index of the last size before a collapse; -1 for none.</summary>
    /// <param name="sizes">The sizes, the oldest first.</param>
    public static int FindLastBefore(ReadOnlySpan<long> sizes)
    {
        var later = 0L;
        for (var i = sizes.Length - 2; i >= 0; i--)
        {
            later = Math.Max(later, sizes[i + 1]);
            if (Follows(sizes[i], later))
                return i;
        }
        return -1;
    }

    /// <summary>The directory of the series that a file may be one of: the one above the numbered ones around it.</summary>
    public static TreePath FindSeries(TreePath file)
    {
        var directory = file.Parent;
        while (!directory.IsRoot && IsNumbered(directory))
            directory = directory.Parent;
        return directory;
    }

    /// <summary>Whether the later files whose names are most like that of a deleted one have next to nothing in them.</summary>
    /// <param name="deleted">The deleted file.</param>
    /// <param name="present">The files of its series.</param>
    public static bool Follows(BaselineEntry deleted, IEnumerable<BaselineEntry> present)
    {
        var (best, largest) = ((Name: 0, Directory: 0), 0L);
        foreach (var later in present.Where(one => one.PlacedAt > deleted.PlacedAt))
        {
            var common = (
                CommonLength(deleted.Path.Name, later.Path.Name),
                deleted.Path.Parent.Bytes.CommonPrefixLength(later.Path.Parent.Bytes)
            );
            if (common.CompareTo(best) is >= 0 and var order)
                (best, largest) = (common, order > 0 ? later.Size : Math.Max(largest, later.Size));
        }
        return (IsNumbered(deleted.Path) ? 3 : 2) * best.Name >= deleted.Path.Name.Length
            && Follows(deleted.Size, largest);
    }

    private static bool IsNumbered(TreePath path) => path.Name.ContainsAnyInRange((byte)'0', (byte)'9');

    // The bytes with which two names begin and end alike; 0 for another extension, unless that is a number.
    private static int CommonLength(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other)
    {
        var extension = name.LastIndexOf((byte)'.') is >= 0 and var dot ? name[dot..] : [];
        if (extension is [_, >= (byte)'A', ..] && !other.EndsWith(extension))
            return 0;
        var (start, end) = (name.CommonPrefixLength(other), 0);
        while (start + end < Math.Min(name.Length, other.Length) && name[^(end + 1)] == other[^(end + 1)])
            end++;
        return start + end;
    }
}
