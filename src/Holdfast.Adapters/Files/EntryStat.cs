using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Turns what the kernel tells of an object into an entry; the only place that does.</summary>
internal static class EntryStat
{
    /// <summary>What is asked of statx: all but the access time.</summary>
    public const uint Mask = (StatXFlags.Basic & ~0x20u) | StatXFlags.BirthTime;

    private const int NameFlags = At.SymlinkNoFollow | At.NoAutomount;

    /// <summary>The kind a mode stands for.</summary>
    public static EntryKind Kind(int type) => type switch
    {
        FileType.Regular => EntryKind.File,
        FileType.Directory => EntryKind.Directory,
        FileType.Symlink => EntryKind.Symlink,
        _ => EntryKind.Special,
    };

    /// <summary>An entry of what statx told.</summary>
    public static Entry Make(TreePath path, in StatX stat, bool isMountPoint = false, ReadOnlyMemory<byte> target = default)
    {
        return new Entry
        {
            Path = path,
            Kind = Kind(stat.Type),
            Size = SizeOf(stat),
            Allocated = AllocatedOf(stat),
            Mtime = stat.Modified.Total,
            Ctime = stat.Changed.Total,
            Btime = BtimeOf(stat),
            Mode = ModeOf(stat),
            Uid = (int)stat.Uid,
            Gid = (int)stat.Gid,
            Inode = stat.Inode,
            Links = (int)stat.Links,
            IsImmutable = IsImmutable(stat),
            IsMountPoint = isMountPoint,
            Target = SpecialOf(stat) is { } special ? special.ToTarget() : target,
        };
    }

    private static SpecialFile? SpecialOf(in StatX stat) => stat.Type switch
    {
        FileType.Fifo => SpecialFile.Fifo,
        FileType.CharacterDevice => new SpecialFile('c', stat.SpecialMajor, stat.SpecialMinor),
        FileType.BlockDevice => new SpecialFile('b', stat.SpecialMajor, stat.SpecialMinor),
        _ => null,
    };

    /// <summary><see cref="Entry.Size"/> of an object.</summary>
    public static long SizeOf(in StatX stat) => stat.Type == FileType.Regular ? (long)stat.Size : 0;

    /// <summary><see cref="Entry.Allocated"/> of an object.</summary>
    public static long AllocatedOf(in StatX stat) => (long)stat.Blocks * 512;

    /// <summary><see cref="Entry.Btime"/> of an object.</summary>
    public static long BtimeOf(in StatX stat) => (stat.Mask & StatXFlags.BirthTime) != 0 ? stat.Born.Total : 0;

    /// <summary><see cref="Entry.Mode"/> of an object.</summary>
    public static int ModeOf(in StatX stat) => stat.Mode & Modes.O7777;

    /// <summary><see cref="Entry.IsImmutable"/> of an object.</summary>
    public static bool IsImmutable(in StatX stat) => (stat.Attributes & (StatXFlags.Immutable | StatXFlags.AppendOnly)) != 0;

    /// <summary>A directory of which what lies below could not be seen.</summary>
    public static Entry WithTrouble(Entry entry, string trouble) => entry with { Unlisted = trouble };

    /// <summary>An entry with its attributes.</summary>
    public static Entry WithXattrs(Entry entry, Xattrs xattrs) => entry with { Xattrs = xattrs };

    /// <summary>An entry with its attributes, and the flags that statx returned.</summary>
    public static Entry WithXattrs(Entry entry, Xattrs xattrs, in StatX stat) =>
        WithXattrs(entry, FlagsOf(stat) is not FileFlags.None and var flags ? xattrs with { Flags = flags } : xattrs);

    /// <summary>The flags of an object.</summary>
    public static FileFlags FlagsOf(in StatX stat) => (FileFlags)(stat.Attributes & (ulong)FileFlags.All);

    /// <summary>Whether another file system is mounted on the object, or a subvolume begins at it.</summary>
    public static bool IsMountPoint(in StatX stat, ulong parentDevice) =>
        stat.Type == FileType.Directory && ((stat.Attributes & StatXFlags.MountRoot) != 0 || stat.Device != parentDevice);

    /// <summary>Looks at a name in an open directory; null and no error when nothing has it, or nothing can because it is too long.</summary>
    /// <returns>Zero or the negative error number.</returns>
    public static int Look(ISystemCalls calls, int directory, ReadOnlySpan<byte> name, TreePath path, ulong parentDevice, out Entry? entry)
    {
        var result = Look(calls, directory, name, out var stat, out var target);
        entry = result < 0 ? null : Make(path, stat, IsMountPoint(stat, parentDevice), target);
        return IsNothing(result) ? 0 : result;
    }

    /// <summary>
    /// Looks at a name in an open directory that stands for a directory. Of another file system that is mounted on it only what the kernel has in memory is
    /// returned: a server that is gone would never answer, and a file system can be closed even to root.
    /// </summary>
    /// <returns>Zero or the negative error number.</returns>
    public static int LookAtDirectory(ISystemCalls calls, int directory, ReadOnlySpan<byte> name, bool isLocal, out StatX stat)
    {
        var result = calls.StatX(directory, name, NameFlags | At.DontSync, Mask, out stat);
        if (result >= 0 && (isLocal || (stat.Attributes & StatXFlags.MountRoot) != 0)) return result;
        // Asked for nothing, every file system answers whether it begins here.
        if (result < 0 && calls.StatX(directory, name, NameFlags | At.DontSync, 0, out var mount) >= 0 && (mount.Attributes & StatXFlags.MountRoot) != 0)
        {
            stat = new StatX { Mode = FileType.Directory, Attributes = StatXFlags.MountRoot, DeviceMajor = mount.DeviceMajor, DeviceMinor = mount.DeviceMinor };
            return 0;
        }
        return calls.StatX(directory, name, NameFlags, Mask, out stat);
    }

    /// <summary>Whether an answer about a name in an open directory means that nothing has it.</summary>
    public static bool IsNothing(int result) => result is -Errno.ENOENT or -Errno.ENAMETOOLONG;

    /// <summary>Looks at a name in an open directory, and reads the target if it is a link.</summary>
    /// <returns>Zero or the negative error number.</returns>
    public static int Look(ISystemCalls calls, int directory, ReadOnlySpan<byte> name, out StatX stat, out byte[] target)
    {
        target = [];
        // A link may become something else between the two calls: look again, a few times.
        for (var tries = 0; tries < 8; tries++)
        {
            var result = calls.StatX(directory, name, NameFlags, Mask, out stat);
            if (result < 0 || stat.Type != FileType.Symlink) return result;
            result = ReadTarget(calls, directory, name, out target);
            if (result >= 0) return 0;
            if (result != -Errno.EINVAL) return result;
        }
        stat = default;
        return -Errno.EAGAIN;
    }

    /// <summary>Looks at the object a descriptor holds.</summary>
    /// <exception cref="SystemCallException">It cannot be looked at.</exception>
    public static Entry Of(ISystemCalls calls, int descriptor, TreePath path, out StatX stat)
    {
        SystemCallException.Check(calls.StatX(descriptor, [], At.EmptyPath, Mask, out stat), "statx", path);
        if (stat.Type != FileType.Symlink) return Make(path, stat);
        SystemCallException.Check(ReadTarget(calls, descriptor, [], out var target), "readlinkat", path);
        return Make(path, stat, false, target);
    }

    private static int ReadTarget(ISystemCalls calls, int directory, ReadOnlySpan<byte> name, out byte[] target)
    {
        Span<byte> buffer = stackalloc byte[4096];
        var length = calls.ReadLinkAt(directory, name, buffer);
        target = length > 0 ? buffer[..length].ToArray() : [];
        return length;
    }
}
