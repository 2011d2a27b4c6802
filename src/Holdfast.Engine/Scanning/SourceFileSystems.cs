using Holdfast.Engine.Model;

namespace Holdfast.Engine.Scanning;

/// <summary>Tells files on different file systems of a source apart: an inode number is unique within one only, and disks that were filled alike have the same numbers.</summary>
/// <param name="mounts">Where file systems are known to be mounted.</param>
internal sealed class SourceFileSystems(IEnumerable<TreePath> mounts)
{
    private readonly List<TreePath> _mounts = [.. mounts];

    /// <summary>
    /// The directory of a source that has the file system which the whole tree had before, if the job has got further
    /// sources since. Its files keep their numbers, and so their copies are renamed.
    /// </summary>
    public TreePath? Former { get; init; }

    /// <summary>See <see cref="MountChanges.Moved"/>. The files of these keep their numbers too.</summary>
    public Dictionary<TreePath, TreePath> Moved { get; init; } = [];

    /// <summary>Adds a directory on which a file system is mounted.</summary>
    public void Add(TreePath mount)
    {
        if (!_mounts.Contains(mount)) _mounts.Add(mount);
    }

    /// <summary>A number for the file system that a path is on; 0 for that of the root.</summary>
    public ulong KeyOf(TreePath path)
    {
        var deepest = -1;
        for (var i = 0; i < _mounts.Count; i++)
        {
            if (path.IsBelow(_mounts[i]) && (deepest < 0 || _mounts[i].IsBelow(_mounts[deepest]))) deepest = i;
        }
        if (deepest >= 0 && _mounts[deepest] == Former) return 0;
        if (deepest >= 0 && Moved.TryGetValue(_mounts[deepest], out var now)) deepest = _mounts.IndexOf(now);
        // Spread over all bits, so that it can be combined with an inode number.
        return (ulong)(deepest + 1) * 0x9E37_79B9_7F4A_7C15;
    }
}
