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

    /// <summary>What the names of a series, such as dated dumps, have in common: all but their digits.</summary>
    public static TreePath SeriesOf(TreePath path) =>
        TreePath.Trusted([.. path.Bytes.ToArray().Where(one => !char.IsAsciiDigit((char)one)), (byte)'#']);
}
