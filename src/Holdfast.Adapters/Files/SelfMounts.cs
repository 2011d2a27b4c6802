using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// The directories of a tree that are mounted on themselves, as Podman does with its layers and systemd with the paths
/// of a sandbox. They have the same files with and without the mount. Thread-safe.
/// </summary>
/// <param name="calls">System calls.</param>
/// <param name="root">The open root of the tree.</param>
internal sealed class SelfMounts(ISystemCalls calls, int root)
{
    private volatile HashSet<TreePath> _known = [];

    /// <summary>The places of such mounts in the text of <c>/proc/self/mountinfo</c>.</summary>
    public static IEnumerable<string> In(string mounts)
    {
        var all = mounts.Split('\n').Select(line => line.Split(' ')).Where(fields => fields.Length > 7).ToList();
        var byId = all.ToLookup(fields => fields[0]);
        // Only the last mount on a place is visible.
        return from mount in all.GroupBy(fields => fields[4], (_, same) => same.Last())
            from outer in byId[mount[1]]
            let inside = outer[4].TrimEnd('/').Length
            where outer[2] == mount[2] && mount[4].Length > outer[4].Length
            where mount[3] == outer[3].TrimEnd('/') + mount[4][inside..]
            select MountPoints.Unescape(mount[4]);
    }

    /// <summary>Whether a directory is one now.</summary>
    public bool Has(TreePath directory) => Read().Contains(directory);

    /// <summary>The innermost one that is a path or is above it; null for none.</summary>
    public TreePath? Around(TreePath path) => Find(_known, path) ?? Find(Read(), path);

    /// <summary>Whether a path that was listed or opened is in one. It does not read the mount table again.</summary>
    public bool Contains(TreePath path) => Find(_known, path) is not null;

    private static TreePath? Find(HashSet<TreePath> mounts, TreePath path) =>
        path.AndAbove().Where(mounts.Contains).Select(one => (TreePath?)one).MaxBy(one => one!.Value.Depth);

    private HashSet<TreePath> Read()
    {
        var top = Encoding.UTF8.GetString(MountPoints.PlaceOf(calls, root)).TrimEnd('/') + "/";
        return _known = [
            .. In(Encoding.UTF8.GetString(ProcFile.Read(calls, "/proc/self/mountinfo"u8)))
                .Where(place => place.StartsWith(top, StringComparison.Ordinal))
                .Select(place => TreePath.From(place[top.Length..])),
        ];
    }
}
