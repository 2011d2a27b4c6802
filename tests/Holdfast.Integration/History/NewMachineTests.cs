using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>Backups on a machine with other accounts and mounts. Its files in <c>/etc</c> exist only for the program.</summary>
[Trait("row", "L13")]
public sealed class NewMachineTests : IDisposable
{
    private const string CopyId = "cp -a /etc/machine-id id; mount --bind id /etc/machine-id";
    private readonly CliFixture _lab = new();

    public NewMachineTests() =>
        File.WriteAllText(
            _lab.ConfigFile,
            """
            stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
            jobs: { backup: { kind: backup, from: lab, to: copy } }
            """
        );

    public void Dispose() => _lab.Dispose();

    [Fact]
    public async Task The_copy_of_a_deleted_file_does_not_go_to_the_next_account_with_its_number()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        Shell.Run("cd \"$1\"; echo 1 > stays; echo 2 > pay; chmod 640 pay; chown 7001 pay stays", _lab.Source(""));
        await RunAsync(0, "passwd", Accounts(anna: 7001, ben: 7002), "run");
        File.Delete(_lab.Source("pay"));
        await RunAsync(0, "passwd", Accounts(anna: 7001, ben: 7002), "run");

        Shell.Run("chown 7002 \"$1\"", _lab.Source("stays"));
        await RunAsync(0, "passwd", Accounts(anna: 7002, ben: 7001), "run");
        await RunAsync(0, "passwd", Accounts(anna: 7002, ben: 7001), "restore", "lab:pay");

        Assert.Equal("0 600\n7002 640\n", Shell.Run("stat -c '%u %a' \"$@\"", _lab.Copy("pay"), _lab.Source("pay")));

        static string Accounts(int anna, int ben) =>
            $"root:x:0:0::/:/bin/sh\nanna:x:{anna}:0::/:/bin/sh\nben:x:{ben}:0::/:/bin/sh\n";
    }

    [Fact]
    public async Task The_mount_point_of_an_absent_disk_is_not_taken_for_a_new_store()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        _lab.Write("file", "saved");
        var line = $"LABEL=backup\t{_lab.Copy("")} ext4 nofail 0 2\n";

        var refusal = await RunAsync(null, "fstab", line, "run");

        Assert.Contains("which is not mounted", refusal, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_lab.Copy("")));
        await RunAsync(0, "fstab", $"#{line}", "run");
        Assert.True(File.Exists(_lab.Copy("file")));
    }

    [Theory]
    [InlineData("copy", "run", ", format: restic, password: 'file:password'")]
    [InlineData("lab/home", "restore --backup copy --in-place", "")]
    public async Task Nothing_is_written_below_the_mount_point_of_an_absent_disk(
        string point,
        string command,
        string format
    )
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        const string Script = """
            set -e; umask 077; echo secret > password; mkdir -p lab/home; echo notes > lab/home/notes
            echo "stores: { lab: { kind: local, path: $PWD/lab }, copy: { kind: local, path: $PWD/copy$5 } }" > "$2"
            echo "jobs: { nightly: { kind: backup, from: lab, to: copy } }" >> "$2"
            [ "$4" = run ] || { "$1" run --config "$2" --state "$PWD/old"; rm lab/home/notes; }
            mkdir etc; echo "LABEL=disk $PWD/$3 ext4 nofail 0 2" > etc/fstab; mount --bind etc /etc
            ! "$1" $4 --config "$2" --state "$PWD/new" 2>&1
            """;

        var answer = await _lab.StartAsync(
            "unshare",
            ["-m", "sh", "-c", Script, "-", CliFixture.Executable, _lab.ConfigFile, point, command, format]
        );

        Assert.Contains("which is not mounted", answer.Ended(0).Output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries($"{_lab.Directory}/{point}"));
    }

    [Fact]
    public async Task The_files_of_a_rootless_container_follow_their_user()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        File.Delete(_lab.ConfigFile);
        const string Script = """
            set -e
            mkdir etc; cp /etc/nsswitch.conf /etc/ld.so.cache etc; mount --bind etc /etc
            printf 'root:x:0:0::/:/bin/sh\nann:x:1000:0::/:/bin/sh\nbob:x:1001:0::/:/bin/sh\n' > etc/passwd
            printf 'ann:100000:65536\nbob:165536:65536\n' > etc/subuid
            echo rows > lab/table; chown 166534 lab/table
            "$1" backup lab copy --config "$2" --state "$PWD/old"
            printf 'ann:165536:65536\nbob:231072:65536\n' > etc/subuid
            "$1" restore --backup copy --to ./back
            """;

        (
            await _lab.StartAsync("unshare", ["-m", "sh", "-c", Script, "-", CliFixture.Executable, _lab.ConfigFile])
        ).Ended(0);

        Assert.Equal("232070", Shell.Run("find \"$1\"/back -name table -printf %U", _lab.Directory).Trim());
    }

    [Theory]
    [InlineData($"{CopyId}; mv lab old; cp -a old lab", 6)]
    [InlineData("mv lab old; mkdir lab; mount -t tmpfs disk lab; cp -a old/. lab", 0)]
    [InlineData($"{CopyId}; hostname container", 0)]
    [InlineData("hostname renamed; mv lab old; cp -a old lab", 0)]
    public async Task A_machine_with_a_restored_id_does_not_take_the_backup_over(string change, int code)
    {
        Assert.SkipUnless(Posix.IsRoot && File.Exists("/etc/machine-id"), "needs root and a machine id");
        _lab.Write("file", "saved");
        (await _lab.RunAsync("run")).Ended(0);
        string[] run = [CliFixture.Executable, "run", "--config", _lab.ConfigFile, "--state", $"{_lab.Directory}/new"];

        var answer = await _lab.StartAsync("unshare", ["-mu", "sh", "-c", $"{change}; exec \"$@\"", "-", .. run]);

        answer.Ended(code);
    }

    [Fact]
    public async Task A_machine_with_the_name_of_another_continues_its_snapshots_only_after_a_take_over()
    {
        Assert.SkipUnless(Posix.IsRoot && File.Exists("/etc/machine-id"), "needs root and a machine id");
        Shell.Run(
            """
            cd "$1"; umask 077; echo a-password-of-more-than-32-characters > password
            echo 'stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy, format: restic, password: "file:password" } }' > "$2"
            echo 'jobs: { backup: { kind: backup, from: lab, to: copy } }' >> "$2"
            """,
            _lab.Directory,
            _lab.ConfigFile
        );
        _lab.Write("file", "saved");
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("file", "of the other machine");

        Assert.Contains("other-writer", await OtherAsync(6, "run"), StringComparison.Ordinal);
        await OtherAsync(0, "stores", "take-over", "copy");
        await OtherAsync(0, "run");
        (await _lab.RunAsync("run")).Ended(6);

        async Task<string> OtherAsync(int code, params string[] words)
        {
            var script = $"echo {new string('1', 32)} > id; mount --bind id /etc/machine-id; exec \"$@\"";
            string[] call =
            [
                CliFixture.Executable,
                .. words,
                "--config",
                _lab.ConfigFile,
                "--state",
                $"{_lab.Directory}/new",
            ];
            return (await _lab.StartAsync("unshare", ["-m", "sh", "-c", script, "-", .. call])).Ended(code).Output;
        }
    }

    [Theory]
    [InlineData(7000, 0, "group:7001:r--")]
    [InlineData(7001, 1, "group:2000007001:r--")]
    public async Task A_list_in_a_snapshot_of_restic_keeps_its_numbers_only_if_the_owners_do(
        int staff,
        int code,
        string entry
    )
    {
        Assert.SkipUnless(Posix.IsRoot && File.Exists("/usr/bin/restic"), "needs root and restic");
        var script = $"""
            set -e; umask 077; echo secret > password; export RESTIC_PASSWORD_FILE=password RESTIC_REPOSITORY=copy
            printf 'staff:x:7000:\npayroll:x:7001:\n' > group; mount --bind group /etc/group
            echo pay > lab/pay; chgrp 7000 lab/pay; setfacl -m g:7001:r lab/pay
            restic -q init; restic -q --no-cache backup "$PWD/lab"; rm -r lab
            printf 'staff:x:{staff}:\npayroll:x:{14001 - staff}:\n' > group
            "$1" restore --backup ./copy --password-file password --in-place
            """;

        (await _lab.StartAsync("unshare", ["-m", "sh", "-c", script, "-", CliFixture.Executable])).Ended(code);

        Assert.Contains(entry, Shell.Run("getfacl -n \"$1\"", _lab.Source("pay")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_password_in_the_variable_of_restic_opens_its_repository()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs restic");
        const string Script = """
            set -e; export RESTIC_PASSWORD='ends in a space ' RESTIC_REPOSITORY=copy
            echo pay > lab/pay; restic -q init; restic -q --no-cache backup "$PWD/lab"; rm -r lab
            "$1" restore --backup ./copy --in-place
            """;

        (await _lab.StartAsync("sh", ["-c", Script, "-", CliFixture.Executable])).Ended(0);

        Assert.Equal("pay\n", File.ReadAllText(_lab.Source("pay")));
    }

    [Fact]
    public async Task A_forced_restore_of_etc_names_the_users_and_disks_that_it_replaces()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        File.Delete(_lab.ConfigFile);
        const string Script = """
            set -e
            system() {
                mkdir $1; cp /etc/nsswitch.conf /etc/ld.so.cache $1; mount --bind $1 /etc
                printf "root:x:0:0::/:/bin/sh\n$1:x:1000:0::/:/bin/sh\n" > $1/passwd; echo "# of $1" > $1/fstab
            }
            system anna; echo notes > lab/notes; chown 1000 lab/notes
            "$1" backup /etc lab copy --config "$2" --state "$PWD/old"
            system installer; rm "$2"
            "$1" restore --backup copy --in-place --force
            """;

        var answer = await _lab.StartAsync(
            "unshare",
            ["-m", "sh", "-c", Script, "-", CliFixture.Executable, _lab.ConfigFile]
        );

        Assert.Contains("installer (now anna)", answer.Ended(1).Output, StringComparison.Ordinal);
        Assert.Contains("fstab: it names the disks", answer.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[lab]", "mkdir copy/lost+found", "700", false)]
    [InlineData("[lab]", "mkdir copy/films", "755", true)]
    [InlineData("[lab]", "mkdir copy/films; chmod 750 .", "755", false)]
    [InlineData("[lab]", "mkdir copy/holdfast-own-state; touch copy/holdfast-own-state/archive", "700", false)]
    [InlineData("[lab]", "mkdir copy/films; chmod 700 .; setfacl -m u:7001:x .", "755", true)]
    [InlineData("[lab]", "chown 7001 copy", "700", true)]
    [InlineData("lab", ":", "755", true)]
    [InlineData("lab", "chown 0 lab/file", "755", false)]
    public async Task An_empty_disk_is_closed_to_users_and_any_other_gets_a_warning(
        string from,
        string change,
        string mode,
        bool warns
    )
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, whose copies have other owners");
        _lab.Write("file", "saved");
        Shell.Run(
            $"cd \"$1\"; sed -i 's/from: lab/from: {from}/' \"$2\"; chmod 755 . lab copy; chown 7001 lab/file; {change}",
            _lab.Directory,
            _lab.ConfigFile
        );

        var told = (await _lab.RunAsync("run")).Ended(0).Output;

        var findings = (await _lab.RunAsync("findings")).Output;
        Assert.Equal($"{mode}\n", Shell.Run("stat -c %a \"$1\"", _lab.Copy("")));
        Assert.Equal(warns, findings.Contains("users can reach", StringComparison.Ordinal));
        Assert.Equal(warns, told.Contains("users can reach", StringComparison.Ordinal));
    }

    private async Task<string> RunAsync(int? code, string file, string content, params string[] arguments)
    {
        var own = Path.Combine(_lab.Directory, file);
        await File.WriteAllTextAsync(own, content, TestContext.Current.CancellationToken);
        var script = $"mount --bind \"$0\" /etc/{file} && exec \"$@\"";
        string[] places = ["--config", _lab.ConfigFile, "--state", _lab.StateDirectory];
        var answer = await _lab.StartAsync(
            "unshare",
            ["-m", "sh", "-c", script, own, CliFixture.Executable, .. arguments, .. places]
        );
        return (code is { } expected ? answer.Ended(expected) : answer).Output + answer.Error;
    }
}
