using System.Globalization;
using System.Text;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Mounted file systems without stored data of their own: those of the kernel, read-only images of packages, layers of containers, and memory at the usual places.
/// They contain nothing that has to be copied.
/// </summary>
internal static class VirtualFileSystems
{
    private static readonly HashSet<string> Types = new(StringComparer.Ordinal)
    {
        "autofs", "binfmt_misc", "bpf", "cgroup", "cgroup2", "configfs", "debugfs", "devpts", "devtmpfs", "efivarfs", "fuse.gvfsd-fuse", "fuse.portal", "fuse.snapfuse", "fusectl",
        "hugetlbfs", "mqueue", "nsfs", "overlay", "proc", "pstore", "ramfs", "rpc_pipefs", "securityfs", "selinuxfs", "squashfs", "sysfs", "tracefs",
    };

    private static readonly string[] MemoryPlaces = ["/dev/", "/run/", "/var/run/", "/var/lib/containers/", "/var/lib/docker/", "/var/lib/kubelet/"];

    /// <summary>Their devices, as numbered by <see cref="StatX.Device"/>.</summary>
    public static HashSet<ulong> Read(ISystemCalls calls) => Parse(Encoding.UTF8.GetString(ProcFile.Read(calls, "/proc/self/mountinfo"u8)));

    /// <summary>Reads the text of <c>/proc/self/mountinfo</c>.</summary>
    public static HashSet<ulong> Parse(string mounts)
    {
        var devices = new HashSet<ulong>();
        foreach (var line in mounts.Split('\n'))
        {
            // 36 35 98:0 /root /mnt/place rw,noatime master:1 - ext4 /dev/sda1 rw,errors=continue
            var end = line.IndexOf(" - ", StringComparison.Ordinal);
            if (end < 0 || line[..end].Split(' ') is not [_, _, var device, _, var place, ..]) continue;
            if (!IsVirtual(line[(end + 3)..].Split(' ')[0], place)) continue;
            if (device.Split(':') is [var major, var minor] && uint.TryParse(major, CultureInfo.InvariantCulture, out var high) && uint.TryParse(minor, CultureInfo.InvariantCulture, out var low))
                devices.Add(((ulong)high << 32) | low);
        }
        return devices;
    }

    /// <summary>
    /// Whether the mount on an open directory comes and goes with a container, a package or a start of the machine,
    /// or is that directory itself, mounted on its own place.
    /// </summary>
    public static bool IsTransient(ISystemCalls calls, int directory) =>
        IsTransient(Encoding.UTF8.GetString(ProcFile.Read(calls, "/proc/self/mountinfo"u8)), Encoding.UTF8.GetString(MountPoints.PlaceOf(calls, directory)));

    /// <summary>The same for a place in the text of <c>/proc/self/mountinfo</c>.</summary>
    public static bool IsTransient(string mounts, string place)
    {
        var all = mounts.Split('\n').Select(line => line.Split(' ')).Where(fields => fields.Length > 7).ToList();
        if (all.FindLast(fields => MountPoints.Unescape(fields[4]) == place) is not [_, _, _, _, var point, ..] mount) return false;
        var type = mount[Array.IndexOf(mount, "-") + 1];
        // At other mount points, an overlay or a tmpfs may contain user data.
        if (IsVirtual(type, point) && (point == "/tmp" || MemoryPlaces.Append("/snap/").Any(above => point.StartsWith(above, StringComparison.Ordinal)))) return true;
        return SelfMounts.In(mounts).Contains(place);
    }

    private static bool IsVirtual(string type, string place) =>
        Types.Contains(type) || (type == "tmpfs" && (place is "/tmp" or "/run" || MemoryPlaces.Any(above => place.StartsWith(above, StringComparison.Ordinal))));
}
