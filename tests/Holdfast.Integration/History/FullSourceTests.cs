using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>A restore to a new disk that is too small.</summary>
[Trait("lane", "slow")]
[Trait("row", "N2")]
public sealed class FullSourceTests
{
    private const string Configuration = """
        stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
        jobs: { backup: { kind: backup, from: lab, to: copy } }
        """;

    [Fact]
    public async Task What_had_no_room_does_not_count_as_deleted()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Shell.Run("cd \"$1\"; touch a b c; head -c 3000000 /dev/urandom > large", lab.Source(""));
        (await lab.RunAsync("run")).Ended(0);
        Directory.Delete(lab.StateDirectory, recursive: true);
        Shell.Run("mount -t tmpfs -o size=2m,mode=755 disk \"$1\"", lab.Source(""));
        try
        {
            string[] restore = ["restore", "--backup", lab.Copy(""), "--in-place"];
            (await lab.RunAsync(restore)).Ended(1);

            (await lab.RunAsync("run")).Ended(3);

            Shell.Run("mount -o remount,size=20m \"$1\"", lab.Source(""));
            (await lab.RunAsync(restore)).Ended(0);
            (await lab.RunAsync("run")).Ended(0);
            Assert.Equal(File.ReadAllBytes(lab.Copy("large")), File.ReadAllBytes(lab.Source("large")));
        }
        finally
        {
            Shell.Run("umount \"$1\"", lab.Source(""));
        }
    }
}
