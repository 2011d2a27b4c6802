using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>A repository on a disk that has room for a few snapshots only.</summary>
[Trait("lane", "slow")]
[Trait("row", "N21")]
public sealed class FullRepositoryTests
{
    private const string Configuration = """
        stores:
          lab: { kind: local, path: lab }
          copy: { kind: local, path: copy, format: restic, password: a password that is long enough to need no slow key }
        jobs:
          backup: { kind: backup, from: lab, to: copy, keep: { last: 1 } }
        """;

    [Fact]
    public async Task No_run_fails_for_room_that_expired_snapshots_take()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Shell.Run("mount -t tmpfs -o size=10m disk \"$1\"", lab.Copy(""));
        try
        {
            for (var run = 0; run < 8; run++)
            {
                Shell.Run("head -c 1500000 /dev/urandom > \"$1\"", lab.Source("dump"));
                (await lab.RunAsync("run")).Ended(0);
            }
        }
        finally
        {
            Shell.Run("umount \"$1\"", lab.Copy(""));
        }
    }
}
