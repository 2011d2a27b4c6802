using System.Buffers.Binary;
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

    // The empty directory that a snapshot has in the place of a subvolume.
    private const ulong PlaceholderInode = 2;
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
                if (IsBtrfs(live.Calls, directory.Number))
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
                Enqueue(SubvolumesIn(directory).Select(inner => SourceList.Join(path, inner)));
                return made;
            }
            catch
            {
                made.Dispose();
                throw;
            }
        }
    }

    /// <summary>Whether an open directory is on btrfs.</summary>
    public static bool IsBtrfs(ISystemCalls calls, int directory) =>
        calls.FStatFs(directory, out var stat) >= 0 && stat.Type == StatFs.Btrfs;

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
        if (stat is not { Inode: PlaceholderInode, Type: FileType.Directory } || Locate(directory) is null)
            return 0;
        // A subvolume that was moved meanwhile is unknown, not empty. A tree that was a snapshot has such directories.
        return LookAtLive(directory.Child(name), out var now) >= 0 && now.Inode == PlaceholderInode ? 0 : -Errno.EAGAIN;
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

    private List<TreePath> SubvolumesIn(int directory)
    {
        // struct btrfs_ioctl_get_subvol_rootref_args: where to continue, 255 pairs of subvolume and directory, a count.
        var (found, pairs) = (new List<TreePath>(), new byte[4096]);
        int result;
        do
        {
            result = live.Calls.Inquire(directory, FileSystemRequests.InnerSubvolumes, pairs);
            if (result != -Errno.EOVERFLOW)
                SystemCallException.Check(result, "ioctl (listing subvolumes)", TreePath.Root);
            for (var index = 0; index < pairs[4088]; index++)
            {
                if (PathOf(directory, pairs.AsSpan(8 + (16 * index), 16)) is { } path)
                    found.Add(path);
            }
        } while (result == -Errno.EOVERFLOW);
        return found;
    }

    // Null for a subvolume that is not below the directory. Should it be, it is reported when it is listed.
    private TreePath? PathOf(int directory, ReadOnlySpan<byte> pair)
    {
        // struct btrfs_ioctl_ino_lookup_user_args: directory, subvolume, its name, and the path to it with a last slash.
        var answer = new byte[4096];
        BinaryPrimitives.WriteUInt64LittleEndian(answer, BinaryPrimitives.ReadUInt64LittleEndian(pair[8..]));
        pair[..8].CopyTo(answer.AsSpan(8));
        if (live.Calls.Inquire(directory, FileSystemRequests.SubvolumePath, answer) < 0)
            return null;
        return TreePath.Trusted([.. Text(answer.AsSpan(272)), .. Text(answer.AsSpan(16))]);

        static ReadOnlySpan<byte> Text(ReadOnlySpan<byte> field) => field[..field.IndexOf((byte)0)];
    }

    /// <param name="Snapshot">Where it is read; null for its usual place.</param>
    /// <param name="Stat">Its top in the usual place.</param>
    /// <param name="Result">Zero, or the negative error number of examining that.</param>
    private sealed record Part(TreeRoot? Snapshot, StatX Stat, int Result);
}
