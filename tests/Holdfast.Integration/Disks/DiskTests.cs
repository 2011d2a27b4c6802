using System.Diagnostics;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Disks;

/// <summary>Backups to external disks as people buy them.</summary>
[Trait("row", "N20")]
public sealed class DiskTests : IDisposable
{
    private const int Files = 60;
    private readonly TempDirectory _place = new();

    public void Dispose() => _place.Dispose();

    [Theory]
    [Trait("row", "D3")]
    [InlineData("exfat")]
    [InlineData("ntfs")]
    public void A_restore_returns_everything_that_the_disk_does_not_keep(string kind)
    {
        using var disk = new MountedDisk(kind);
        Configure(disk);
        Shell.Run("""
            cd "$1"; mkdir private Docs docs; echo upper > README; echo lower > readme; echo D > Docs/x; echo d > docs/x
            echo time > '10:30?'; echo dot > 'end.'; printf byte > "$(printf 'caf\351')"; ln -s README link; ln -s /nowhere private/dangling
            mkdir Music; echo m > Music/x; ln -s Music music; echo n > Notes; ln -s Notes notes; ln -s end. Gone; echo g > gone
            echo secret > private/key; chmod 600 private/key; chmod 700 private; chown -R 1234:1235 private; touch -d 1995-05-05 README
            """, Source);

        Assert.Equal("", Run("run", "backup"));
        disk.Replug();
        Assert.Contains("nothing to do", Shell.Run("\"$1\" run backup --config \"$2\" --state \"$3\"", CliFixture.Executable, Config, State), StringComparison.Ordinal);
        Shell.Run("cd \"$1\"; echo changed > readme; echo changed > docs/x; rm link notes Gone; ln -s readme link; ln -s end. notes; ln -s link Gone", Source);
        Assert.Equal("", Run("run", "backup"));
        disk.Replug();
        Assert.Equal("", Run("restore", "disk:", "--to", Path.Combine(_place.Path, "back")));

        const string List = "cd \"$1\"; find . -name .holdfast -prune -o ! -type d -printf '%p %M %U:%G %s %l %Ts\\n' -o -mindepth 1 -printf '%p %M %U:%G\\n' | sort; find . -name .holdfast -prune -o -type f -print0 | sort -z | xargs -0 cat";
        Assert.Equal(Shell.Run(List, Source), Shell.Run(List, Path.Combine(_place.Path, "back")));
    }

    [Fact]
    public void A_backup_warns_while_all_users_can_read_such_a_disk()
    {
        using var disk = new MountedDisk("exfat");
        Configure(disk);
        Shell.Run("cd \"$1\"; echo secret > key; chmod 600 key", Source);

        Assert.Contains("every user can read", FindingsWith("755"), StringComparison.Ordinal);
        Assert.DoesNotContain("every user can read", FindingsWith("700"), StringComparison.Ordinal);

        string FindingsWith(string mode)
        {
            Shell.Run("chmod \"$2\" \"$(dirname \"$1\")\"", disk.Path, mode);
            Assert.Equal("", Run("run", "backup"));
            return Shell.Try("\"$1\" findings --config \"$2\" --state \"$3\"", CliFixture.Executable, Config, State).Output;
        }
    }

    [Fact]
    public void A_restore_to_such_a_disk_says_what_is_lost()
    {
        using var disk = new MountedDisk("exfat");
        Configure(disk);
        Shell.Run("cd \"$1\"; echo secret > key; chmod 600 key", Source);
        Assert.Equal("", Run("run", "backup"));

        var told = Run("restore", "disk:", "--to", Path.Combine(disk.Path, "back"));

        Assert.Matches("(?s)^exit code 1: .*lose owner and mode", told);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_link_is_stored_once_although_its_name_has_a_variant_in_another_directory(bool wasStoredTwice)
    {
        using var disk = new MountedDisk("exfat");
        Configure(disk);
        Shell.Run("cd \"$1\"; mkdir d; echo 1 > B; ln -s old d/b", Source);
        Assert.Equal("", Run("run", "backup"));
        Shell.Run("cd \"$1\"; echo 2 > b", Source);
        Assert.Equal("", Run("run", "backup"));
        var directory = Shell.Run("find \"$1\" -name .holdfast -prune -o -name d -print", disk.Path).TrimEnd('\n');
        if (wasStoredTwice) Shell.Run("cd \"$1\"; cp -p b‛link b‛case‛link", directory);

        Assert.Equal("", Run("run", "backup"));
        Shell.Run("cd \"$1\"; ln -sfn new d/b", Source);
        Assert.Equal("", Run("run", "backup"));

        Assert.Equal("new", File.ReadAllText(Assert.Single(Directory.GetFiles(directory))));
    }

    [Fact]
    public void Names_that_were_written_to_NTFS_as_they_are_can_be_replaced_and_removed()
    {
        using var disk = new MountedDisk("ntfs");
        Configure(disk);
        Shell.Run("cd \"$1\"; mkdir 10:30; echo old > '10:30/what?'; cp -a 10:30 \"$2\"", Source, disk.Path);
        Assert.Equal("", Run("run", "backup"));
        Shell.Run("cd \"$1\"; echo newer > '10:30/what?'", Source);
        // A probe of the file system that is killed leaves these.
        Shell.Run("cd \"$1\"/.holdfast/tmp; mkdir probe-1; touch probe-1/a. 'probe-1/a*:'", disk.Path);

        Assert.Equal("", Run("run", "backup"));

        Assert.Equal("", Shell.Try("diff -r --exclude=.holdfast \"$1\" \"$2\"", Source, disk.Path).Output);
        Assert.False(Directory.Exists(Path.Combine(disk.Path, ".holdfast/tmp/probe-1")));
        Shell.Run("cd \"$1\"; ln -sf elsewhere '10:30/what?'", Source);
        Assert.Equal("", Run("run", "backup"));
        Assert.Equal("", Run("verify", "--read"));
    }

    [Fact]
    public void A_name_that_NTFS_has_in_both_forms_is_listed_once()
    {
        using var disk = new MountedDisk("ntfs");
        Configure(disk);
        Shell.Run("cd \"$1\"; mkdir 10:30; echo old > 10:30/file", Source);
        Assert.Equal("", Run("run", "backup"));
        Shell.Run("cd \"$1\"; cp -a 10:30 \"$2\"; echo newer > 10:30/file", Source, disk.Path);

        Assert.Equal("", Run("run", "backup"));

        Assert.Equal("newer\nold\n", Shell.Run("cd \"$1\"; cat 10：30/file 10:30/file", disk.Path));
    }

    [Fact]
    public void A_name_with_a_dot_at_its_end_is_not_taken_for_the_one_without()
    {
        using var disk = new MountedDisk("exfat");
        Configure(disk);
        Shell.Run("cd \"$1\"; echo first > a", Source);
        Assert.Equal("", Run("run", "backup"));
        Shell.Run("cd \"$1\"; echo second > a.", Source);

        Assert.Equal("", Run("run", "backup"));

        Assert.Equal("first\nsecond\n", Shell.Run("cd \"$1\"; cat a a．", disk.Path));
    }

    [Theory]
    [Trait("lane", "slow")]
    [Trait("row", "N7")]
    [InlineData("exfat")]
    [InlineData("ntfs")]
    public void Replacements_that_are_killed_lose_nothing(string kind)
    {
        var chance = new Random(Faults.FaultCases.Seed(false));
        using var disk = new MountedDisk(kind);
        Configure(disk);
        Write(0);
        Assert.Equal("", Run("run", "backup"));
        for (var round = 1; round <= 10; round++)
        {
            Write(round);
            using (var process = Process.Start(Shell.Info(CliFixture.Executable, ["run", "backup", "--config", Config, "--state", State]))!)
            {
                process.WaitForExit(TimeSpan.FromMilliseconds(300 + chance.Next(900)));
                process.Kill();
                process.WaitForExit();
            }
            for (var file = 0; file < Files; file++)
            {
                var (there, pending) = (Path.Combine(disk.Path, $"f{file}"), Path.Combine(disk.Path, ".holdfast", "pending", $"f{file}"));
                Assert.EndsWith($" of {file}", File.ReadAllText(File.Exists(there) ? there : pending), StringComparison.Ordinal);
            }
        }
        Assert.Equal("", Run("run", "backup"));
        Assert.Equal("", Shell.Try("diff -r --exclude=.holdfast \"$1\" \"$2\"", Source, disk.Path).Output);
    }

    private string Source => Path.Combine(_place.Path, "data");

    private string Config => Path.Combine(_place.Path, "holdfast.yaml");

    private string State => Path.Combine(_place.Path, "state");

    private void Configure(MountedDisk disk)
    {
        _place.Make("data");
        File.WriteAllText(Config, $$"""
            stores:
              data: { kind: local, path: data }
              disk: { kind: local, path: {{disk.Path}} }
            jobs:
              backup: { kind: backup, from: data, to: [disk], max-overwrite: none }
            """);
    }

    private void Write(int round)
    {
        for (var file = 0; file < Files; file++) File.WriteAllText(Path.Combine(Source, $"f{file}"), $"{round} of {file}");
    }

    // Returns the output of a command that failed.
    private string Run(params string[] arguments)
    {
        var (code, output) = Shell.Try("\"$@\"", [CliFixture.Executable, .. arguments, "--config", Config, "--state", State]);
        return code == 0 ? "" : $"exit code {code}: {output}";
    }
}
