using Holdfast.Adapters.Files;

namespace Holdfast.Tests.Adapters.Files;

public sealed class VirtualFileSystemsTests
{
    [Theory]
    [InlineData("22 1 0:21 / /proc rw,relatime shared:5 - proc proc rw", true)]
    [InlineData("99 1 7:3 / /snap/core/1 ro,nodev - squashfs /dev/loop3 ro", true)]
    [InlineData("30 1 0:26 / /run rw - tmpfs tmpfs rw", true)]
    [InlineData("31 1 0:27 / /run/user/1000 rw - tmpfs tmpfs rw", true)]
    [InlineData("32 1 0:28 / /srv/scratch rw - tmpfs lab rw", false)]
    [InlineData("33 1 0:29 / /tmp/photos rw - tmpfs lab rw", false)]
    [InlineData("36 35 98:0 /root /mnt/my\\040disk rw,noatime master:1 - ext4 /dev/sda1 rw", false)]
    [InlineData("37 35 0:40 / /mnt/nas rw shared:1 master:2 - nfs4 nas:/data rw", false)]
    [InlineData("nonsense", false)]
    public void Only_file_systems_without_stored_data_are_virtual(string line, bool isVirtual) => Assert.Equal(isVirtual ? 1 : 0, VirtualFileSystems.Parse(line + "\n").Count);

    [Theory]
    [InlineData("8:2 /@/a\\040b /srv/a\\040b rw - btrfs /dev/sda2 rw", "/srv/a b", true)]
    [InlineData("8:2 /@/other /srv/a rw - btrfs /dev/sda2 rw", "/srv/a", false)]
    [InlineData("8:3 /@/a /srv/a rw - btrfs /dev/sda3 rw", "/srv/a", false)]
    [InlineData("0:9 / /var/lib/containers/1/shm rw shared:1 - tmpfs shm rw", "/var/lib/containers/1/shm", true)]
    [InlineData("8:3 / /var/lib/containers/storage rw - ext4 /dev/sda3 rw", "/var/lib/containers/storage", false)]
    [InlineData("0:9 / /srv/a rw - overlay overlay rw", "/srv/a", false)]
    public void Only_mounts_that_take_no_files_with_them_are_transient(string mount, string place, bool isTransient) =>
        Assert.Equal(isTransient, VirtualFileSystems.IsTransient($"1 0 8:2 /@ /srv rw - btrfs /dev/sda2 rw\n2 1 {mount}\n", place));

    [Fact]
    public void Devices_are_numbered_as_statx_does() => Assert.Equal([(7UL << 32) | 3], VirtualFileSystems.Parse("99 1 7:3 / /snap/core/1 ro - squashfs /dev/loop3 ro"));
}
