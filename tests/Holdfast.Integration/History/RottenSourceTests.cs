using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>A file whose blocks change on the disk of its source.</summary>
[Trait("lane", "slow")]
[Trait("row", "L13")]
public sealed class RottenSourceTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Its_copy_stays_after_a_check_until_it_is_restored_or_touched(bool isRestored)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(
            lab.ConfigFile,
            """
            stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
            jobs: { backup: { kind: backup, from: lab, to: copy } }
            """,
            TestContext.Current.CancellationToken
        );
        Run("truncate -s 16M image; mkfs.ext4 -q image; mount -o loop image lab; echo intact-photo > lab/photo");
        try
        {
            (await lab.RunAsync("run")).Ended(0);
            (await lab.RunAsync("run")).Ended(0);
            // The namespace of another test can keep the disk mounted, and so unflushed.
            Run("sync -f lab; umount lab; LC_ALL=C sed -i s/intact-photo/rotten-photo/ image; mount -o loop image lab");
            (await lab.RunAsync("verify", "--read")).Ended(1);
            Run("chmod 600 lab/photo");

            var refused = (await lab.RunAsync("run")).Ended(1);

            Assert.Contains("its intact copy stays", refused.Output, StringComparison.Ordinal);
            Assert.Equal("intact-photo\n", Run("cat copy/photo"));
            if (isRestored)
                (await lab.RunAsync("restore", "lab:photo", "--force")).Ended(0);
            else
                Run("touch -d 2020-01-01 lab/photo");
            (await lab.RunAsync("run")).Ended(0);
            Assert.Equal(Run("cat lab/photo"), Run("cat copy/photo"));
        }
        finally
        {
            Run("umount lab");
        }

        string Run(string script) => Shell.Run($"cd \"$1\"; {script}", lab.Directory);
    }
}
