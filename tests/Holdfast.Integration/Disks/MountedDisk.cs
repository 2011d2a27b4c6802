using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Disks;

/// <summary>An external disk in a file, mounted by a program of its own (FUSE).</summary>
internal sealed class MountedDisk : IDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly string _mount;
    private readonly string _device;
    private bool _isMounted;

    /// <summary>Formats and mounts a disk; the test is skipped if this machine cannot.</summary>
    /// <param name="kind"><c>exfat</c>, <c>ntfs</c> or <c>btrfs</c>.</param>
    public MountedDisk(string kind)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount file systems");
        Assert.SkipUnless(File.Exists("/dev/fuse") && File.Exists("/dev/loop-control"), "there is no FUSE or no loop device here");
        _mount = kind switch { "exfat" => "mount.exfat-fuse", "ntfs" => "ntfs-3g", _ => "mount" };
        Assert.SkipUnless(Shell.Try("PATH=$PATH:/usr/sbin:/sbin; command -v \"$1\" && command -v \"$2\"", _mount, $"mkfs.{kind}").Code == 0, $"{_mount} or mkfs.{kind} is not installed");
        Path = _directory.Make("disk");
        var image = System.IO.Path.Combine(_directory.Path, "image");
        var format = kind == "ntfs" ? "mkfs.ntfs -F -Q -q" : $"mkfs.{kind}";
        _device = Shell.Run($"PATH=$PATH:/usr/sbin:/sbin; truncate -s 300M \"$1\"; {format} \"$1\" >/dev/null 2>&1; losetup --find --show \"$1\"", image).Trim();
        Mount();
    }

    /// <summary>Where it is mounted.</summary>
    public string Path { get; }

    /// <summary>Unmounts it and mounts it again, as if it was unplugged in between.</summary>
    public void Replug()
    {
        Unmount();
        Mount();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isMounted) Unmount();
        Shell.Run("PATH=$PATH:/usr/sbin:/sbin; losetup --detach \"$1\"", _device);
        _directory.Dispose();
    }

    private void Mount()
    {
        Shell.Run("PATH=$PATH:/usr/sbin:/sbin; \"$1\" \"$2\" \"$3\" >/dev/null 2>&1", _mount, _device, Path);
        _isMounted = true;
    }

    private void Unmount()
    {
        Shell.Run("umount \"$1\"", Path);
        _isMounted = false;
    }
}
