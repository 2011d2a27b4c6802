using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>A backup on a disk that something else has filled to its last block.</summary>
[Trait("lane", "slow")]
[Trait("row", "N2")]
public sealed class FullDiskTests
{
    private const string Configuration = """
        stores:
          lab: { kind: local, path: lab }
          copy: { kind: local, path: copy }
        jobs:
          backup: { kind: backup, from: lab, to: copy, keep: { last: 10 } }
        """;

    [Fact]
    public async Task Files_that_are_there_already_need_no_room()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Shell.Run("mount -t tmpfs -o size=24m disk \"$1\"", lab.Copy(""));
        try
        {
            Shell.Run("head -c 16M /dev/urandom > \"$1\"; cp -a \"$1\" \"$2\"", lab.Source("film"), lab.Copy("film"));

            var run = (await lab.RunAsync("run")).Ended(0);

            Assert.Contains("1 already identical", run.Output, StringComparison.Ordinal);
        }
        finally
        {
            Shell.Run("umount \"$1\"", lab.Copy(""));
        }
    }

    [Theory]
    [InlineData("mount -t tmpfs -o size=24m disk \"$1\"")]
    [InlineData("truncate -s 64M \"$2\"; mkfs.ext4 -q -m 10 \"$2\"; mount -o loop \"$2\" \"$1\"")]
    [InlineData("truncate -s 128M \"$2\"; mkfs.btrfs -q \"$2\"; mount -o loop \"$2\" \"$1\"")]
    public async Task Old_versions_make_room_in_one_run(string mount)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Shell.Run(mount, lab.Copy(""), $"{lab.Directory}/image");
        try
        {
            for (var night = 0; night < 4; night++)
            {
                Shell.Run("head -c 3M /dev/urandom > \"$1\"", lab.Source("dump"));
                (await lab.RunAsync("run")).Ended(0);
            }
            Shell.Run(
                "for i in 1 2 3; do cat /dev/zero >> \"$1\" || sync -f \"$1\"; done; head -c 3M /dev/urandom > \"$2\"",
                lab.Copy("other"),
                lab.Source("dump")
            );

            (await lab.RunAsync("run", "--make-room")).Ended(0);

            Assert.Equal(File.ReadAllBytes(lab.Source("dump")), File.ReadAllBytes(lab.Copy("dump")));
        }
        finally
        {
            Shell.Run("umount \"$1\"", lab.Copy(""));
        }
    }
}
