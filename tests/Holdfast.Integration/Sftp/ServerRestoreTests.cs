using Holdfast.Contracts.Api;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Sftp;

/// <summary>Backups from and to OpenSSH's server, and the way back, by the built program.</summary>
[Trait("row", "L13")]
public sealed class ServerRestoreTests : IAsyncLifetime
{
    private readonly SshServer _server = new();
    private readonly CliFixture _lab = new();

    public async ValueTask InitializeAsync() => await _server.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _lab.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task What_is_restored_to_a_server_has_its_own_access_control_lists()
    {
        Configure("from: server, to: copy");
        Shell.Run(
            """
            cd "$1"; mkdir -m 750 pay 'pay/-a b'; mkdir -m 2770 pay/shared; echo x > pay/list; echo y > other
            echo z > "pay/it's \\ \$(x)"; setfacl -m u:2006:rw,g::- pay/it*; setfacl -m g:7:rwx,d:g:7:rx pay/shared
            ln -s ../other pay/link; setfacl -m d:u:2005:rx .
            """,
            _server.Root
        );
        const string Lists = "cd \"$1\"; find . -name .holdfast -prune -o -print0 | sort -z | xargs -0 getfacl -Pn";
        var before = Shell.Run(Lists, _server.Root);
        (await _lab.RunAsync("run")).Ended(0);
        Directory.Delete($"{_server.Root}/pay", recursive: true);

        (await _lab.RunAsync("restore", "server:pay")).Ended(0);

        Assert.Contains("user:2006:rw-", before, StringComparison.Ordinal);
        Assert.Equal(before, Shell.Run(Lists, _server.Root));
    }

    [Theory]
    [InlineData("2001:3001", "2001:3001 640")]
    [InlineData("2002:3001", "0:0 600")]
    public async Task What_a_lost_run_has_sent_goes_to_its_former_owner_only_if_no_owner_changed(
        string owner,
        string expected
    )
    {
        Configure("from: lab, to: server", host: "nobody");
        Shell.Run("chmod 755 \"$1\"/..; chown 65534:65534 \"$1\"", _server.Root);
        const string Save = "cd \"$1\"; echo $2 > pay; chown $3 pay; chmod 640 pay";
        Shell.Run(Save, _lab.Source(""), "open", "2001:3001");
        (await _lab.RunAsync("run")).Ended(0);
        var written = Directory.GetFiles($"{_server.Root}/.holdfast/catalog");
        Shell.Run(Save, _lab.Source(""), "confidential", owner);
        (await _lab.RunAsync("run")).Ended(0);
        File.Delete(Directory.GetFiles($"{_server.Root}/.holdfast/catalog").Except(written).Single());
        Shell.Run("cd \"$1\"/.holdfast; rm -r catalog-copy writers/*.newest", _server.Root);
        var (backup, back) = ($"sftp://nobody{_server.Root}?ssh-config={_server.ConfigFile}", $"{_lab.Directory}/back");

        var restore = await _lab.StartAsync(
            CliFixture.Executable,
            ["restore", "--backup", backup, "--everything", "--to", back]
        );

        restore.Ended(1);
        Assert.Equal($"confidential\n{expected}\n", Shell.Run("cat \"$1\"; stat -c '%u:%g %a' \"$1\"", $"{back}/pay"));
    }

    [Fact]
    public async Task Files_with_old_times_that_a_lost_run_has_sent_come_back()
    {
        Configure("from: lab, to: server");
        const string Old = "cd \"$1\"; mkdir -p shoot; echo $3 > $2; touch -d 2020-01-0$4 $2";
        Shell.Run(Old, _lab.Source(""), "first", "best", "1");
        Shell.Run(Old, _lab.Source(""), "shoot/1", "one", "2");
        (await _lab.RunAsync("run")).Ended(0);
        var written = Directory.GetFiles($"{_server.Root}/.holdfast/catalog");
        Shell.Run("cd \"$1\"; cp -p first best; echo another > first", _lab.Source(""));
        Shell.Run(Old, _lab.Source(""), "shoot/2", "imported", "3");
        (await _lab.RunAsync("run")).Ended(0);
        File.Delete(Directory.GetFiles($"{_server.Root}/.holdfast/catalog").Except(written).Single());
        Shell.Run(
            "cd \"$1\"/.holdfast; rm -r catalog-copy writers/*.newest; echo theirs > ../note; touch -d 2020-01-04 ../note",
            _server.Root
        );
        Shell.Run("rm -r \"$1\"/* \"$2\"", _lab.Source(""), _lab.StateDirectory);
        await _lab.RunAsync("restore", "lab:.", "--from", "server", "--at", "1");
        (await _lab.RunAsync("run")).Ended(3);

        await _lab.RunAsync("restore", "lab:.", "--from", "server", "--at", "last", "--update");

        Assert.Equal(
            "best:best\nfirst:another\nshoot/1:one\nshoot/2:imported\n",
            Shell.Run("cd \"$1\"; grep -r . * | sort", _lab.Source(""))
        );
    }

    [Fact]
    public async Task An_outdated_file_with_the_right_size_and_time_is_not_taken_for_the_copy()
    {
        Configure("from: lab, to: server");
        Shell.Run(
            "echo old > $1/vault; echo new > $2/vault; touch -d 2020-01-01 $1/vault $2/vault",
            _server.Root,
            _lab.Source("")
        );

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("new\n", Shell.Run("cat $1/vault", _server.Root));
    }

    [Fact]
    public async Task A_program_named_ssh_in_the_working_directory_is_not_started()
    {
        Configure("from: lab, to: server");
        _lab.Write("file", "saved");
        Shell.Run("cd \"$1\"; printf '#!/bin/sh\\nexit 9\\n' > ssh; chmod +x ssh", _lab.Directory);

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("saved", Shell.Run("cat \"$1/file\"", _server.Root));
    }

    [Fact]
    public async Task An_undone_restore_on_a_server_gives_back_the_lists_that_it_has_replaced()
    {
        Configure("from: server, to: copy");
        Shell.Run(
            "cd \"$1\"; mkdir -m 700 kept; echo k > kept/file; setfacl -m u:2001:rx kept kept/file",
            _server.Root
        );
        (await _lab.RunAsync("run")).Ended(0);
        (await _lab.RunAsync("restore", "server:kept")).Ended(0);
        Shell.Run(
            """
            cd "$1"; setfacl -b kept kept/file; setfacl -m u:2005:rwx kept kept/file
            mkdir -m 700 new; echo n > new/file; setfacl -m u:2001:rwx,d:u:2001:rwx new
            """,
            _server.Root
        );
        const string Lists = "cd \"$1\"; getfacl -n kept kept/file new new/file";
        var before = Shell.Run(Lists, _server.Root);
        var restored = (await _lab.RunAsync("restore", "server:.", "--at", "1", "--exact")).Ended(0);
        Assert.DoesNotContain("2005", Shell.Run("cd \"$1\"; getfacl -Rn .", _server.Root), StringComparison.Ordinal);

        (await _lab.RunAsync("undo", restored.Output.Split('\n')[0].Split(' ')[^1])).Ended(0);

        Assert.Equal(before, Shell.Run(Lists, _server.Root));
    }

    [Theory]
    [InlineData("sftp, host: direct, ssh-config: CONFIG")]
    [InlineData("local")]
    public async Task A_repository_stays_open_to_the_group_that_can_read_its_configuration(string kind)
    {
        Shell.Run("chmod 700 \"$1\"; umask 077; echo secret > \"$2/password\"", _server.Root, _lab.Directory);
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              far: { kind: {{kind.Replace(
                "CONFIG",
                _server.ConfigFile,
                StringComparison.Ordinal
            )}}, path: {{_server.Root}}, format: restic, password: "file:{{_lab.Directory}}/password" }
            jobs:
              backup: { kind: backup, from: lab, to: far }
            """
        );
        _lab.Write("first", "private");
        (await _lab.RunAsync("run")).Ended(0);
        Assert.Empty(Shell.Run("find \"$1\" -perm /077", _server.Root));
        Shell.Run("chmod -R g+rX \"$1\"", _server.Root);

        _lab.Write("second", "shared");
        // As the service does.
        const string privately = "umask 077; exec \"$0\" run --config \"$1\" --state \"$2\"";
        (
            await _lab.StartAsync("sh", ["-c", privately, CliFixture.Executable, _lab.ConfigFile, _lab.StateDirectory])
        ).Ended(0);

        Assert.Empty(Shell.Run("find \"$1\" ! -perm -040", _server.Root));
    }

    [Fact]
    public async Task A_check_finds_a_missing_delta_without_reading()
    {
        Configure("from: lab, to: server, whole-every: 1d");
        var content = string.Concat(Enumerable.Range(0, 300_000).Select(line => $"{line}\n"));
        _lab.Write("mbox", content);
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("mbox", content + "new mail");
        (await _lab.RunAsync("run")).Ended(0);
        string[] ofBackup = ["verify", "--backup", $"sftp://direct{_server.Root}?ssh-config={_server.ConfigFile}"];
        (await _lab.StartAsync(CliFixture.Executable, ofBackup)).Ended(0);

        File.Delete(Directory.GetFiles($"{_server.Root}/.holdfast/changes").Single());

        (await _lab.StartAsync(CliFixture.Executable, ofBackup)).Ended(1);
        (await _lab.RunAsync("verify")).Ended(1);
        await _lab.RunAsync("run");
        Assert.Equal(content + "new mail", File.ReadAllText($"{_server.Root}/mbox"));
    }

    [Fact]
    public async Task The_test_of_a_destination_names_its_default_list()
    {
        Configure("from: lab, to: server");
        Shell.Run("setfacl -m d:g:6000:rx \"$1\"", _server.Root);

        var test = await _lab.RunAsync("stores", "test", "server");

        Assert.Contains("has a default access control list", test.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copies_in_a_new_backup_do_not_inherit_its_default_list()
    {
        Configure("from: lab, to: server");
        Shell.Run("setfacl -m d:g:6000:rx \"$1\"", _server.Root);
        _lab.Write("first", "x");
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("later/file", "x");

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("", Shell.Run("cd \"$1\"; getfacl -s first later later/file", _server.Root));
    }

    [Theory]
    [InlineData(true, "chmod 700", "700")]
    [InlineData(false, "chmod 700", "700")]
    [InlineData(false, "setfacl -m g:6000:-", "750")]
    public async Task A_backup_is_closed_if_a_directory_above_its_source_is(bool isPushed, string closing, string mode)
    {
        Configure(isPushed ? "from: lab, to: server" : "from: server, to: copy");
        var (source, copy) = isPushed ? (_lab.Source(""), _server.Root) : (_server.Root, _lab.Copy(""));
        Shell.Run(
            $"chmod 755 \"$1\" \"$2\" \"$1/..\" \"$2/..\"; echo x > \"$1/file\"; {closing} \"$1/..\"",
            source,
            copy
        );

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal(mode, Shell.Run("stat -c %a \"$1\"", copy).Trim());
    }

    [Theory]
    [InlineData("server", "file")]
    [InlineData("[lab, server]", "server/file")]
    public async Task A_closed_directory_above_a_source_on_a_server_protects_what_is_restored(string from, string file)
    {
        Configure($"from: {from}, to: copy");
        _lab.Write("other", "other");
        Shell.Run(
            "chmod 755 \"$1\" \"$2\" \"$3\"; echo x > \"$1/file\"; chmod 644 \"$1/file\"; chmod 700 \"$1/..\"",
            _server.Root,
            _lab.Copy(""),
            _lab.Directory
        );
        (await _lab.RunAsync("run")).Ended(0);

        (await _lab.RunAsync("restore", "--backup", _lab.Copy(""), "--to", $"{_lab.Directory}/back")).Ended(0);

        const string Readers =
            "cd \"$1\"; for top in \"$2\" back; do setpriv --reuid 5002 --regid 5002 --clear-groups cat \"$top/$3\" 2> /dev/null || true; done; cat \"back/$3\"";
        Assert.Equal("x\n", Shell.Run(Readers, _lab.Directory, _lab.Copy(""), file));
    }

    [Theory]
    [InlineData("server", "ann")]
    [InlineData("server", "ann/file")]
    [InlineData("lab", "ann/file")]
    public async Task A_directory_that_was_made_again_is_closed_for_what_is_restored_into_it(string store, string path)
    {
        Configure($"from: {store}, to: copy");
        var top = store == "lab" ? _lab.Source("") : _server.Root;
        Shell.Run("cd \"$1\"; mkdir -m 755 ann; echo x > ann/file; setfacl -m u:5002:- ann; touch -d @9 ann", top);
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cd \"$1\"; rm -r ann; mkdir -m 755 ann; echo y > ann/.bashrc; touch -d @10 ann", top);

        (await _lab.RunAsync("restore", $"{store}:{path}")).Ended(0);

        Assert.Contains("user:5002:---", Shell.Run("cd \"$1\"; getfacl -n ann", top), StringComparison.Ordinal);
        Shell.Run("cd \"$1\"; rm ann/file; setfacl -m u:5003:- ann", top);
        await _lab.RunAsync("restore", $"{store}:{path}");
        Assert.Contains(
            "user:5003:---",
            Shell.Run("cd \"$1\"; cat ann/file; getfacl -n ann", top),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_file_that_is_restored_to_a_server_gives_back_no_revoked_right_to_its_directory()
    {
        Configure("from: server, to: copy");
        Shell.Run("cd \"$1\"; mkdir -m 750 ann; echo x > ann/file; setfacl -m u:5002:rx ann", _server.Root);
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cd \"$1\"; rm ann/file; setfacl -x u:5002 -m u:5003:rx ann", _server.Root);

        (await _lab.RunAsync("restore", "server:ann/file")).Ended(1);

        Assert.DoesNotContain(
            "5002",
            Shell.Run("cd \"$1\"; cat ann/file; getfacl -n ann", _server.Root),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Copies_of_later_runs_do_not_inherit_the_default_list_of_a_destination()
    {
        Configure("from: lab, to: server");
        Shell.Run("cd \"$1\"; touch other; setfacl -m d:g:6000:rx .", _server.Root);
        _lab.Write("file", "content");
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("later/deep/file", "content");

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("", Shell.Run("cd \"$1\"; getfacl -Rs file later", _server.Root));
    }

    [Fact]
    public async Task A_list_that_is_added_on_the_server_reaches_the_copy()
    {
        Configure("from: server, to: copy");
        Shell.Run("cd \"$1\"; mkdir 'd %s'; echo x > 'd %s/1'; touch -d '2 days ago' d*/1 d* .", _server.Root);
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cd \"$1\"; setfacl -m g:6000:- d* d*/1", _server.Root);

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("2", Shell.Run("cd \"$1\"; getfacl -n d* d*/1 | grep -c group:6000:---", _lab.Copy("")).Trim());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deltas_are_applied_although_the_markers_are_lost(bool isRunFirst)
    {
        Configure("from: lab, to: server, whole-every: 1d");
        var content = string.Concat(Enumerable.Range(0, 300_000).Select(line => $"{line}\n"));
        _lab.Write("mbox", content);
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("mbox", content + "new mail");
        (await _lab.RunAsync("run")).Ended(0);
        Assert.Equal(content.Length, new FileInfo($"{_server.Root}/mbox").Length);
        Array.ForEach(Directory.GetFiles($"{_server.Root}/.holdfast", "marker*"), File.Delete);
        if (isRunFirst)
        {
            await _lab.RunAsync("stores", "forget", "server");
            var run = await _lab.RunAsync("run");
            Assert.True(File.Exists($"{_server.Root}/.holdfast/marker"), run.Output + run.Error);
        }
        var backup = $"sftp://direct{_server.Root}?ssh-config={_server.ConfigFile}";

        await _lab.StartAsync(CliFixture.Executable, ["restore", "--backup", backup, "--to", $"{_lab.Directory}/back"]);

        Assert.Equal(content + "new mail", File.ReadAllText($"{_lab.Directory}/back/mbox"));
    }

    [Theory]
    [InlineData("lab")]
    [InlineData("server")]
    public async Task A_database_in_a_directory_that_only_a_further_group_can_enter_is_saved(string source)
    {
        Configure($"from: {source}, to: copy, retries: 1");
        const string Database = "pragma journal_mode = wal; create table t (a); insert into t values (7);";
        Shell.Run(
            $"""
            cd "$1"; chmod 755 . .. ; mkdir shared; cd shared
            sqlite3 games.db '{Database}' '.shell cp games.db left.db; cp games.db-wal left.db-wal'
            rm games.db; chown 2001:2001 left.db*; chown 0:3001 .; chmod 770 .
            """,
            source == "lab" ? _lab.Source("") : _server.Root
        );

        (await _lab.RunAsync("run")).Ended(0);

        var rows = await _lab.StartAsync(
            "sqlite3",
            [$"file:{_lab.Copy("shared/left.db")}?immutable=1", "select a from t"]
        );
        Assert.Equal("7", rows.Output.Trim());
    }

    [Theory]
    [InlineData("chmod 600 d/*; chown 2001 d")]
    [InlineData("chown 999 d/*; chown 2001 d; chmod 700 d")]
    public async Task A_database_that_neither_its_owner_nor_that_of_its_directory_can_read_is_saved(string owners)
    {
        Configure("from: lab, to: copy, retries: 1");
        const string Database = "pragma journal_mode = wal; create table t (a); insert into t values (7);";
        Shell.Run(
            $"cd \"$1\"; mkdir d; sqlite3 a.db '{Database}' '.shell cp a.db a.db-wal a.db-shm d'; {owners}",
            _lab.Source("")
        );

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("7", Shell.Run("sqlite3 \"file:$1?immutable=1\" 'select a from t'", _lab.Copy("d/a.db")).Trim());
    }

    [Theory]
    [InlineData("lab", ": > a.db")]
    [InlineData("lab", "dd if=/dev/zero of=a.db bs=4096 count=1 conv=notrunc status=none")]
    [InlineData("lab", "yes | head -c 512 | dd of=a.db conv=notrunc status=none")]
    [InlineData("server", "yes | head -c 512 | dd of=a.db conv=notrunc status=none")]
    [InlineData("server", ": > a.db")]
    [InlineData("server", "dd if=/dev/zero of=a.db bs=4096 count=1 conv=notrunc status=none")]
    [Trait("lane", "slow")]
    public async Task A_database_that_has_lost_its_header_does_not_replace_its_copy(string source, string damage)
    {
        Configure($"from: {source}, to: copy, retries: 1");
        var top = source == "lab" ? _lab.Source("") : _server.Root;
        Shell.Run(
            "cd \"$1\"; sqlite3 a.db 'create table t (a); insert into t values (7)'; seq 9999 | head -c 512 > log",
            top
        );
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run($"cd \"$1\"; {damage}; : > log", top);

        (await _lab.RunAsync("run")).Ended(1);

        Assert.Equal("7", Shell.Run("cd \"$1\"; cat log; sqlite3 a.db 'select a from t'", _lab.Copy("")).Trim());
    }

    [Theory]
    [InlineData("lab")]
    [InlineData("server")]
    public async Task A_database_without_its_header_is_refused_together_with_its_log(string source)
    {
        Configure($"from: {source}, to: copy, retries: 1");
        var top = source == "lab" ? _lab.Source("") : _server.Root;
        const string Crash =
            "cd \"$1\"; sqlite3 \"$2/live.db\" \"pragma journal_mode = wal; $3\" \".shell cp '$2/live.db' a.db; cp '$2/live.db-wal' a.db-wal\"";
        Shell.Run(Crash, top, _lab.Directory, "create table t (a); insert into t values (7)");
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run(Crash, top, _lab.Directory, "update t set a = 8");
        Shell.Run("dd if=/dev/zero of=\"$1/a.db\" bs=4096 count=1 conv=notrunc status=none", top);

        (await _lab.RunAsync("run")).Ended(1);

        Assert.False(File.Exists(_lab.Copy("a.db-wal")));
        Assert.Equal("7", Shell.Run("sqlite3 \"$1\" 'select a from t'", _lab.Copy("a.db")).Trim());
    }

    [Theory]
    [InlineData("", "setfacl -m u:6003:- f")]
    [InlineData("setfacl -m u:6001:rw,g::-,o::- f", "")]
    public async Task A_version_that_replaces_a_file_on_a_server_keeps_its_access_control_list(
        string first,
        string later
    )
    {
        Configure("from: server, to: copy");
        Shell.Run($"cd \"$1\"; echo first > f; chmod 644 f; {first}", _server.Root);
        (await _lab.RunAsync("run", "backup")).Ended(0);
        Shell.Run($"cd \"$1\"; echo and later > f; {later}", _server.Root);
        const string List = "cd \"$1\"; getfacl -n f";
        var before = Shell.Run(List, _server.Root);
        await _lab.StartDaemonAsync();
        var cancellation = TestContext.Current.CancellationToken;
        using var client = (await HoldfastClient.TryConnectAsync($"{_lab.StateDirectory}/control.sock", cancellation))!;
        var restore = new FileRestore
        {
            Store = "copy",
            To = "server",
            Path = "f",
            Snapshot = "1",
            Force = true,
        };

        var begun = await client.RestoreFileAsync(restore, cancellation);
        var ended = await Eventually.PollAsync(
            () => client.RestoreReportAsync(begun.Id!, cancellation),
            report => report.State != "running",
            report => $"the restore to end: {report.State}"
        );

        Assert.Equal(("succeeded", "first\n"), (ended.State, File.ReadAllText($"{_server.Root}/f")));
        Assert.Equal(before, Shell.Run(List, _server.Root));
    }

    [Fact]
    public async Task A_second_write_in_the_second_of_the_copy_is_saved()
    {
        Configure("from: server, to: copy");
        // A time just ahead stands for a run that ends within the second of the first write.
        const string Write = "cd \"$1\"; echo $2 > counter; touch -d @$3 counter";
        var second = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 50}";
        Shell.Run(Write, _server.Root, "1", second);
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run(Write, _server.Root, "2", second);

        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("2\n", File.ReadAllText(_lab.Copy("counter")));
    }

    [Fact]
    public async Task The_log_of_a_lost_database_is_not_restored_beside_its_earlier_copy()
    {
        Configure("from: lab, to: copy");
        const string Table = "pragma journal_mode = wal; create table t (a); insert into t values (7);";
        Shell.Run($"cd \"$1\"; sqlite3 a.db '{Table}'; echo x > trip; echo y > trip-journal", _lab.Source(""));
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run(
            "cd \"$1\"; sqlite3 a.db 'delete from t' '.shell cp a.db-wal log'; mv log a.db-wal; rm a.db trip",
            _lab.Source("")
        );
        (await _lab.RunAsync("run")).Ended(0);

        var restore = (await _lab.RunAsync("restore", "copy:.", "--to", $"{_lab.Directory}/back")).Ended(0);

        Assert.Contains("a.db-wal: it is left out", restore.Output, StringComparison.Ordinal);
        Assert.Equal(
            "7\nx\ny",
            Shell.Run("cd \"$1\"/back; sqlite3 a.db 'select a from t'; cat trip trip-journal", _lab.Directory).Trim()
        );
    }

    [Fact]
    public async Task An_ordinary_account_can_change_and_read_the_copies_of_closed_files()
    {
        Configure("from: lab, to: server", host: "nobody");
        Shell.Run("chmod 755 \"$1\"/..; chown 65534:65534 \"$1\"", _server.Root);
        Shell.Run(
            "cd \"$1\"; mkdir ro locked; echo 1 | tee shadow ro/f > locked/f; chmod 0 shadow locked; chmod 555 ro",
            _lab.Source("")
        );
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cd \"$1\"; echo 2 | tee -a ro/f ro/new locked/f", _lab.Source(""));

        (await _lab.RunAsync("run")).Ended(0);
        (await _lab.RunAsync("restore", "server:.", "--at", "last", "--to", $"{_lab.Directory}/back")).Ended(0);

        Assert.Equal(
            "",
            Shell.Run("rsync -rpgonic --exclude .holdfast \"$1\"/* \"$2\"/back", _lab.Source(""), _lab.Directory)
        );
    }

    [Theory]
    [InlineData(1, "755")]
    [InlineData(0, "4755", "--trust-backup")]
    public async Task Privileges_come_from_a_plain_server_only_if_it_is_trusted(
        int exit,
        string mode,
        params string[] options
    )
    {
        Configure("from: lab, to: server");
        Shell.Run("cd \"$1\"; echo 1 > su; chmod 4755 su", _lab.Source(""));
        (await _lab.RunAsync("run")).Ended(0);
        var backup = $"sftp://direct{_server.Root}?ssh-config={_server.ConfigFile}";

        (
            await _lab.StartAsync(
                CliFixture.Executable,
                ["restore", "--backup", backup, "--to", $"{_lab.Directory}/back", .. options]
            )
        ).Ended(exit);

        Assert.Equal(mode, Shell.Run("stat -c %a \"$1\"/back/su", _lab.Directory).Trim());
    }

    [Fact]
    public async Task A_forced_restore_from_an_untrusted_server_leaves_set_id_bits_only_to_files_that_stay()
    {
        Configure("from: lab, to: server");
        Shell.Run("cd \"$1\"; echo 1 > same; echo 1 > other; chmod 4755 same other", _lab.Source(""));
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cp -a \"$1\" \"$2\"/back; echo 2 > \"$2\"/back/other", _lab.Source(""), _lab.Directory);
        var backup = $"sftp://direct{_server.Root}?ssh-config={_server.ConfigFile}";

        string[] restore = ["restore", "--backup", backup, "--to", $"{_lab.Directory}/back", "--force"];
        (await _lab.StartAsync(CliFixture.Executable, restore)).Ended(1);

        Assert.Equal("4755\n755", Shell.Run("cd \"$1\"/back; stat -c %a same other", _lab.Directory).Trim());
    }

    [Theory]
    [InlineData("--at", "last")]
    [InlineData]
    public async Task A_changing_snapshot_on_a_server_is_not_newer_than_one_of_the_same_minute(params string[] options)
    {
        _lab.Write("log", "1 2");
        Configure("from: lab, to: copy");
        (await _lab.RunAsync("run")).Ended(0);
        // Stands for a file that is held back: the later snapshot has its earlier content, and is not exact.
        _lab.Write("log", "1");
        var busy = Directory.CreateDirectory(_lab.Source("busy"));
        Configure("from: lab, to: server");
        var run = _lab.RunAsync("run");
        while (!run.IsCompleted)
            busy.UnixFileMode = busy.UnixFileMode;
        (await run).Ended(0);
        Assert.Contains("changing", (await _lab.RunAsync("snapshots", "server")).Output, StringComparison.Ordinal);
        Configure("from: lab, to: [server, copy]");
        File.Delete(_lab.Source("log"));

        (await _lab.RunAsync(["restore", "lab:.", .. options])).Ended(0);

        Assert.Equal("1 2", File.ReadAllText(_lab.Source("log")));
    }

    [Fact]
    public async Task A_database_whose_log_has_later_changes_is_not_called_identical()
    {
        Configure("from: server, to: copy");
        Shell.Run(
            "cd \"$1\"; sqlite3 a.db 'pragma journal_mode = wal; create table t (a); insert into t values (7)'",
            _server.Root
        );
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run(
            "cd \"$1\"; cp -p a.db old; sqlite3 a.db 'delete from t' '.shell cp a.db-wal log'; mv old a.db; mv log a.db-wal",
            _server.Root
        );

        var restore = (await _lab.RunAsync("restore", "server:a.db", "--at", "1", "--force")).Ended(1);

        Assert.Contains("a.db-wal belongs to the previous database", restore.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Databases_that_a_program_on_the_server_has_open_are_neither_replaced_nor_removed()
    {
        Configure("from: server, to: copy");
        Shell.Run("cd \"$1\"; sqlite3 'a $b.db' 'create table t (a); insert into t values (7)'", _server.Root);
        (await _lab.RunAsync("run")).Ended(0);
        Shell.Run("cd \"$1\"; sqlite3 a*.db 'create table u (a)'; sqlite3 later.db 'create table t (a)'", _server.Root);
        string[] restore = ["restore", "server:.", "--at", "1", "--exact"];
        const string Tables = "cd \"$1\"; for name in *.db; do sqlite3 \"$name\" .tables; done | xargs";

        using (File.OpenWrite($"{_server.Root}/a $b.db"))
        using (File.OpenWrite($"{_server.Root}/later.db"))
            Assert.Contains("a program has", (await _lab.RunAsync(restore)).Ended(1).Output, StringComparison.Ordinal);
        Assert.Equal("t u t", Shell.Run(Tables, _server.Root).Trim());

        using (File.OpenRead($"{_server.Root}/later.db"))
            (await _lab.RunAsync(restore)).Ended(0);
        Assert.Equal("t", Shell.Run(Tables, _server.Root).Trim());
    }

    [Theory]
    [InlineData("server", "cat /dev/zero > fill")]
    [InlineData("copy", "seq 100 | xargs touch")]
    public async Task Room_is_made_on_a_disk_without_a_free_block_or_inode(string store, string fill)
    {
        Configure($"from: lab, to: {store}, keep: {{ days: 30 }}");
        var top = store == "copy" ? _lab.Copy("") : _server.Root;
        Shell.Run("mount -t tmpfs -o size=6m,nr_inodes=100 disk \"$1\"", top);
        try
        {
            foreach (var version in "abc")
            {
                _lab.Write("dump", new string(version, (1 << 20) + version));
                (await _lab.RunAsync("run")).Ended(0);
            }
            Shell.Run($"cd \"$1\"; {fill} 2> /dev/null || true", top);
            _lab.Write("new", "new");

            (await _lab.RunAsync("run", "--make-room")).Ended(0);

            Assert.Equal("new", File.ReadAllText($"{top}/new"));
        }
        finally
        {
            Shell.Run("umount -l \"$1\"", top);
        }
    }

    private void Configure(string job, string host = "direct") =>
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              copy: { kind: local, path: {{_lab.Copy("")}} }
              server: { kind: sftp, host: {{host}}, path: {{_server.Root}}, ssh-config: {{_server.ConfigFile}} }
            jobs:
              backup: { kind: backup, {{job}} }
            """
        );
}
