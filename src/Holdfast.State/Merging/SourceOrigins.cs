using System.IO.Hashing;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.State.Merging;

/// <summary>
/// The names of sources in ledgers. An origin stands for a path. An incarnation stands for one of the databases that
/// this path has had, as in a rotation by renaming; the first one has the name of the origin.
/// </summary>
internal sealed class SourceOrigins(string store, Dictionary<long, int> replacements)
{
    // The incarnations of an origin differ only in these bits. The lowest bit is always set, because 0 is none.
    private const long Variable = (long)int.MaxValue << 1;
    private ILookup<long, long>? _present;
    private ILookup<long, long>? _replaced;

    /// <summary>An incarnation that never exists, for games that only an earlier version has.</summary>
    public static long Former(long origin) => origin ^ Variable;

    public static bool IsIncarnation(long incarnation, long origin) => (incarnation | Variable) == (origin | Variable);

    public long Of(TreePath path) =>
        (long)(XxHash3.HashToUInt64([.. Encoding.UTF8.GetBytes(store), 0, .. path.Bytes]) | 1);

    /// <summary>Names the databases that exist. Until then, all do that were not replaced.</summary>
    public void Begin(IEnumerable<TreePath> present) =>
        _present = present.Select(Of).ToLookup(origin => origin | Variable);

    /// <summary>Notes that another database has the path now.</summary>
    /// <param name="origin">The path.</param>
    /// <param name="id">A text that was never used. A counter would repeat itself in notes that were restored.</param>
    /// <returns>The number of the new incarnation.</returns>
    public int Replace(long origin, string id)
    {
        _replaced = null;
        return replacements[origin] = 1 + (int)(SqlValue.HashOfName(id) >> 34);
    }

    public long Current(long origin) => origin ^ ((long)replacements.GetValueOrDefault(origin) << 1);

    public bool Exists(long origin) => origin != 0 && _present?[origin | Variable].Contains(origin) != false;

    public bool IsCurrent(long incarnation)
    {
        var origins = (_present ?? (_replaced ??= replacements.Keys.ToLookup(origin => origin | Variable)))[
            incarnation | Variable
        ];
        return incarnation != 0
            && (origins.Any(origin => Current(origin) == incarnation) || (_present is null && !origins.Any()));
    }
}
