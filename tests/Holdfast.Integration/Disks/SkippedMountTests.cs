using Holdfast.Integration.Cli;

namespace Holdfast.Integration.Disks;

/// <summary>A file system inside a source that is not saved is named by the first run, and by each restore.</summary>
[Trait("lane", "slow")]
[Trait("row", "L13")]
public sealed class SkippedMountTests
{
    [Fact]
    public async Task A_directory_that_is_mounted_on_itself_is_saved_with_and_without_its_mount()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can mount");
        using var lab = new CliFixture();
        Directory.CreateDirectory(lab.Source("layers/merged"));
        lab.Write("layers/image/file", "saved");
        const string Script =
            "mount --bind lab/layers lab/layers && mount -t tmpfs none lab/layers/merged "
            + "&& echo other > lab/layers/merged/file && exec \"$0\" \"$@\"";
        string[] run = [CliFixture.Executable, "run", "--config", lab.ConfigFile, "--state", lab.StateDirectory];
        await File.WriteAllTextAsync(
            lab.ConfigFile,
            "stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }\njobs: { b: { kind: backup, from: lab, to: copy } }",
            TestContext.Current.CancellationToken
        );

        (await lab.StartAsync("unshare", ["-m", "sh", "-c", Script, .. run])).Ended(0);
        var saved = Directory.GetFiles(lab.Copy("layers"), "*", SearchOption.AllDirectories);
        (await lab.RunAsync("run")).Ended(0);
        (await lab.StartAsync("unshare", ["-m", "sh", "-c", Script, .. run])).Ended(0);

        Assert.Equal([lab.Copy("layers/image/file")], saved);
    }

    [Fact]
    public async Task A_restore_without_the_state_names_a_skipped_mount_while_it_was_skipped()
    {
        using var disk = new MountedDisk("exfat");
        using var lab = new CliFixture();
        lab.Write("file", "saved");
        Directory.CreateDirectory(lab.Source("home"));
        var script = "mount --bind \"$0\" lab/home && exec \"$@\"";
        string[] run = [CliFixture.Executable, "run", "--config", lab.ConfigFile, "--state", lab.StateDirectory];
        await File.WriteAllTextAsync(
            lab.ConfigFile,
            "stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }\njobs: { b: { kind: backup, from: lab, to: copy } }",
            TestContext.Current.CancellationToken
        );

        var first = (await lab.StartAsync("unshare", ["-m", "sh", "-c", script, disk.Path, .. run])).Ended(0);
        (await lab.StartAsync("unshare", ["-m", "sh", "-c", script, disk.Path, .. run])).Ended(0);
        var skipped = await RestoreAsync("skipped");
        await File.WriteAllTextAsync(lab.Source("home/own"), "was on that disk", TestContext.Current.CancellationToken);
        (await lab.RunAsync("restore", "lab:.", "--at", "last", "--exact")).Ended(0);
        Assert.True(File.Exists(lab.Source("home/own")));
        (await lab.RunAsync("run")).Ended(0);

        Assert.Contains("home: skipped with everything below it", first.Output, StringComparison.Ordinal);
        Assert.Contains("home was another file system", skipped, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(lab.Directory, "skipped/home")));
        Assert.DoesNotContain("another file system", await RestoreAsync("whole"), StringComparison.Ordinal);

        async Task<string> RestoreAsync(string place)
        {
            var answer = await lab.RunAsync(
                "restore",
                "--backup",
                lab.Copy(""),
                "--to",
                Path.Combine(lab.Directory, place)
            );
            return answer.Ended(0).Output + answer.Error;
        }
    }
}
