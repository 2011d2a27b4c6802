using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Tells where the names of a tree are found while it is read from btrfs snapshots. A snapshot has the inode numbers and
/// times of its subvolume, but neither the subvolumes nor the mounts inside it. Each of those is a part of its own,
/// which has another snapshot or is read in its usual place.
/// </summary>
internal sealed class FrozenTree(TreeRoot live, SnapshotSlot slot) : IDisposable
{
    private const ulong SubvolumeInode = 256;
    private readonly Dictionary<TreePath, Part> _parts = [];
    private readonly HashSet<TreePath> _parents = [];

    /// <summary>The device of the snapshot of the top directory.</summary>
    public ulong Device => _parts[TreePath.Root].Snapshot!.Device;

    /// <summary>Makes the snapshots.</summary>
    /// <param name="isRead">Whether the content of a directory is read.</param>
    /// <returns>The directories inside that are read without one, and why.</returns>
    /// <exception cref="IOException">The top directory has none.</exception>
    public List<(TreePath Path, string Cause)> Make(Func<TreePath, bool> isRead)
    {
        var (waiting, missing) = (new PriorityQueue<TreePath, int>(), new List<(TreePath, string)>());
        _parts[TreePath.Root] = new Part(Snapshot(TreePath.Root, live.Number), default, 0);
        Enqueue(MountPoints.Below(live.Calls, live.Number));
        while (waiting.TryDequeue(out var path, out _))
        {
            if (_parts.ContainsKey(path) || Locate(path) is null || live.IsOfInnerStore(path))
                continue;
            var result = LookAtLive(path, out var stat);
            // It is gone, or hidden by another mount.
            if (result is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP)
                continue;
            _parents.Add(path.Parent);
            _parts[path] = new Part(null, stat, result);
            if (result < 0 || stat.Type != FileType.Directory || live.Mounts == MountRule.Skip || !isRead(path))
                continue;
            try
            {
                using var directory = new Descriptor(
                    live.Calls,
                    SystemCallException.Check(live.TryOpenLive(path, OpenFlags.Directory), "openat2", path)
                );
                if (Subvolumes.IsBtrfs(live.Calls, directory.Number))
                    _parts[path] = new Part(Snapshot(path, directory.Number), stat, 0);
                else
                    missing.Add((path, "it is not on btrfs"));
            }
            catch (IOException e)
            {
                missing.Add((path, e.Message));
            }
        }
        return missing;

        void Enqueue(IEnumerable<TreePath> paths) => waiting.EnqueueRange(paths.Select(path => (path, path.Depth)));

        TreeRoot Snapshot(TreePath path, int directory)
        {
            var made = OpenSnapshot(directory);
            try
            {
                Enqueue(Subvolumes.In(live.Calls, directory).Select(inner => SourceList.Join(path, inner)));
                return made;
            }
            catch
            {
                made.Dispose();
                throw;
            }
        }
    }

    /// <summary>The snapshot that has a name, and its path there; null if it is read in its usual place.</summary>
    public (TreeRoot Root, TreePath Path)? Locate(TreePath path)
    {
        if (path.Top.SequenceEqual(TreeNames.Own))
            return null;
        var top = _parts.Count == 1 ? TreePath.Root : path;
        while (!_parts.ContainsKey(top))
            top = top.Parent;
        if (_parts[top].Snapshot is not { } snapshot)
            return null;
        return (
            snapshot,
            top.IsRoot ? path
            : top == path ? TreePath.Root
            : TreePath.Trusted(path.Bytes[(top.Bytes.Length + 1)..].ToArray())
        );
    }

    /// <summary>Whether all that is in a directory is read from one snapshot.</summary>
    public bool HasWhole(TreePath directory) =>
        Locate(directory) is not null && !_parts.Keys.Any(part => part != directory && part.IsBelow(directory));

    /// <summary>Corrects what was found under a name of a directory, if another part begins there.</summary>
    /// <returns>Zero or the negative error number.</returns>
    public int Correct(TreePath directory, ReadOnlySpan<byte> name, ref StatX stat)
    {
        if (_parents.Contains(directory) && _parts.TryGetValue(directory.Child(name), out var part))
        {
            stat = part.Stat;
            return part.Result;
        }
        if (stat is not { Inode: Subvolumes.PlaceholderInode, Type: FileType.Directory } || Locate(directory) is null)
            return 0;
        // A subvolume that was moved meanwhile is unknown, not empty. A tree that was a snapshot has such directories.
        return LookAtLive(directory.Child(name), out var now) >= 0 && now.Inode == Subvolumes.PlaceholderInode
            ? 0
            : -Errno.EAGAIN;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var part in _parts.Values)
            part.Snapshot?.Dispose();
        slot.Dispose();
    }

    private int LookAtLive(TreePath path, out StatX stat)
    {
        stat = default;
        var number = live.TryOpenLive(path.Parent, OpenFlags.Path | OpenFlags.Directory);
        if (number < 0)
            return number;
        using var parent = new Descriptor(live.Calls, number);
        return live.Answers(number, path.Name)
            ? EntryStat.LookAtDirectory(live.Calls, number, path.Name, isLocal: true, out stat)
            : -Errno.ETIMEDOUT;
    }

    // Only a whole subvolume has snapshots, so that of the one around the directory is made.
    private TreeRoot OpenSnapshot(int directory)
    {
        var calls = live.Calls;
        _ = EntryStat.Of(calls, directory, TreePath.Root, out var wanted);
        var place = MountPoints.PlaceOf(calls, directory);
        for (var end = place.Length; end >= 0; end = place.AsSpan(0, end).LastIndexOf((byte)'/'))
        {
            using var above = TreeRoot.Open(calls, [.. place.AsSpan(0, end), (byte)'/'], MountRule.Skip);
            if (above.Device != wanted.Device)
                break;
            if (EntryStat.Of(calls, above.Number, TreePath.Root, out _).Inode != SubvolumeInode)
                continue;
            var snapshot = TreeRoot.Open(calls, [.. slot.Add(above.Number), .. place.AsSpan(end)], MountRule.Skip);
            var result = calls.StatX(snapshot.Number, [], At.EmptyPath, EntryStat.Mask, out var found);
            if (result >= 0 && found.Inode == wanted.Inode && found.Device != wanted.Device)
                return snapshot;
            snapshot.Dispose();
            break;
        }
        throw new IOException($"the top of the subvolume of {Encoding.UTF8.GetString(place)} is not mounted above it");
    }

    /// <param name="Snapshot">Where it is read; null for its usual place.</param>
    /// <param name="Stat">Its top in the usual place.</param>
    /// <param name="Result">Zero, or the negative error number of examining that.</param>
    private sealed record Part(TreeRoot? Snapshot, StatX Stat, int Result);
}
