using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files.Portable;

/// <summary>Identifies the file system of a tree, and determines which metadata it supports.</summary>
internal static class FileSystemIdentity
{
    private const long Btrfs = 0x9123683e;

    /// <summary>An id that stays the same after remounting: the UUID of the file system, otherwise the id from statfs, otherwise server and share, otherwise the device number.</summary>
    public static string Id(TreeRoot root) => Id(root.Calls, root.Number, root.Device);

    /// <summary>The same for an open directory.</summary>
    public static string Id(ISystemCalls calls, int directory, ulong device)
    {
        SystemCallException.Check(calls.FStatFs(directory, out var stat), "fstatfs", TreePath.Root);
        Span<byte> uuid = stackalloc byte[16];
        var result = calls.GetFileSystemUuid(directory, uuid);
        // Only if the kernel or file system does not support the call, another source is used: it returns another id, and the store would seem to be another one.
        if (result is not (-Errno.ENOTTY or -Errno.EOPNOTSUPP or -Errno.EINVAL or -Errno.ENOSYS or -Errno.EPERM or -Errno.EACCES))
            SystemCallException.Check(result, "ioctl (file system's UUID)", TreePath.Root);
        var text = result >= 0
            ? "uuid:" + new Guid(uuid, bigEndian: true).ToString("D", CultureInfo.InvariantCulture)
            : DeviceUuid.Find(calls, device);
        // Inode numbers of two btrfs subvolumes overlap. The kernel includes the subvolume in this id.
        if (text is not null) return (uint)stat.Type == unchecked((uint)Btrfs) ? string.Create(CultureInfo.InvariantCulture, $"{text}+{stat.Id:x16}") : text;
        if (stat.Id != 0) return string.Create(CultureInfo.InvariantCulture, $"fsid:{(uint)stat.Type:x}-{stat.Id:x16}");
        // A network drive gets another device number each time it is mounted.
        return MountPoints.FindDrive(calls, device) ?? string.Create(CultureInfo.InvariantCulture, $"dev:{device >> 32}:{device & 0xffffffff}");
    }

    /// <summary>The label of a file system; empty if it has none, or does not support labels.</summary>
    public static string Label(TreeRoot root)
    {
        Span<byte> answer = stackalloc byte[FileSystemRequests.LabelSize];
        if (root.Calls.Inquire(root.Number, FileSystemRequests.Label, answer) < 0) return "";
        var end = answer.IndexOf((byte)0);
        return Encoding.UTF8.GetString(end < 0 ? answer : answer[..end]);
    }

    /// <summary>See <see cref="StoreFacts.Lineage"/>.</summary>
    public static string Lineage(TreeRoot root)
    {
        Span<byte> answer = stackalloc byte[FileSystemRequests.SubvolumeSize];
        if (root.Calls.Inquire(root.Number, FileSystemRequests.Subvolume, answer) < 0) return "";
        var (own, parent) = (new Guid(answer.Slice(FileSystemRequests.SubvolumeUuid, 16), bigEndian: true), new Guid(answer.Slice(FileSystemRequests.SubvolumeUuid + 16, 16), bigEndian: true));
        return parent == Guid.Empty ? $"{own:D}" : $"{own:D} {parent:D}";
    }

    /// <summary>The id of a file system without its subvolume.</summary>
    public static string Whole(string id) => id.Split('+')[0];

    /// <summary>The identity of a tree without a marker.</summary>
    public static string Unmarked(string fileSystemId, string location) =>
        StoreFacts.UnmarkedPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(fileSystemId + "\n" + location)).AsSpan(0, 16));

    /// <summary>The metadata that this process can store in the tree.</summary>
    /// <param name="root">The root of the tree.</param>
    /// <param name="traits">What its file system supports; null for everything, as with ext4, XFS and btrfs.</param>
    public static Fidelity Fidelity(TreeRoot root, FileSystemTraits? traits = null)
    {
        traits ??= FileSystemTraits.Complete;
        var attribute = root.Calls.FGetXattr(root.Number, "user.holdfast"u8, []);
        if (attribute is not (-Errno.ENODATA or -Errno.EOPNOTSUPP or -Errno.EPERM or -Errno.EACCES)) SystemCallException.Check(attribute, "fgetxattr", TreePath.Root);
        // NFS 3 has ACLs, but no other extended attributes.
        if (attribute == -Errno.EOPNOTSUPP && traits.KeepsModes) attribute = root.Calls.FGetXattr(root.Number, "system.posix_acl_access"u8, []);
        var setsOwners = traits.KeepsOwners && Privilege.MayChangeOwner(root.Calls);
        return new Fidelity
        {
            Owner = setsOwners,
            // A server that maps this user to another one refuses the groups of this process too.
            Groups = setsOwners || !traits.KeepsModes ? null
                : traits.KeepsOwners && traits.NewOwner is null ? Privilege.Groups(root.Calls) : [],
            Mode = traits.KeepsModes,
            Symlinks = true,
            HardLinks = traits.HasHardLinks && traits.HasStableNumbers,
            Xattrs = attribute is >= 0 or -Errno.ENODATA,
            MtimeGrain = traits.TimeGrain,
            CaseSensitive = traits.IsCaseSensitive,
            MetadataOwner = Privilege.MayActAsOwner(root.Calls) ? null : (int?)traits.NewOwner ?? root.Calls.GetEuid(),
        };
    }
}
