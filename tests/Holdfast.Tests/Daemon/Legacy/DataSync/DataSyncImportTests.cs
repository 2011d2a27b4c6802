using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Legacy;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Engine.Model;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Legacy.DataSync;

[Trait("row", "L17")]
public sealed class DataSyncImportTests
{
    private const string Old = """
        # AI Lab Platform - Automated Data Sync Configuration

        # Sync interval in seconds (default: 300 = 5 minutes)
        SYNC_INTERVAL=300

        PERMISSION_CHECK_INTERVAL=60
        LEGACY_SYNC_ENABLED=true
        AUTO_CLEANUP_ORPHANED=false
        LOG_FILE=/var/log/ai-lab-data-sync.log
        """;

    private const string Home = "/home/labuser/ai-lab-platform";
    private const string Users = $"{Home}/ai-lab-data/users";
    private const string Shared = $"{Home}/ai-lab-data/shared";

    [Fact]
    public void The_old_file_becomes_the_same_work()
    {
        var (config, lines) = Import(Old);
        Assert.Equal([Shared, "/opt/ai-lab-data/shared"], config.Stores.Select(store => store.Path));
        var permissions = config.FindJob("permissions")!;
        Assert.Equal((TimeSpan.FromMinutes(1), "1001:999", "775", "ug=rwX,o=rX"), (permissions.Every!.Value, permissions.Owner!.ToString(), permissions.DirectoryMode!.Text, permissions.FileMode!.Text));
        var legacy = config.FindJob("legacy")!;
        Assert.Equal((JobKind.Copy, TimeSpan.FromMinutes(5)), (legacy.Kind, legacy.Every!.Value));
        Assert.Equal("/var/log/ai-lab-data-sync.log", config.LogFile);
        Assert.Equal("/home/labuser/ai-lab-platform/ai-lab-data/admin", config.Reports.Directory);
        Assert.Equal([4, 6, 7, 8, 9], lines.Where(line => line.Line > 0).Select(line => line.Line));
    }

    [Fact]
    public void Of_a_doubled_key_the_last_wins_and_the_earlier_is_told()
    {
        var (config, lines) = Import(Old + "\nSYNC_INTERVAL=600\n");
        Assert.Equal(TimeSpan.FromMinutes(10), config.FindJob("legacy")!.Every);
        Assert.Contains(lines, line => line.Line == 4 && line.NeedsALook && line.Became.Contains("line 10 sets SYNC_INTERVAL again", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("LOG_FILE='/var/log/a b.log'   # where", "/var/log/a b.log")]
    [InlineData("export LOG_FILE=\"/var/log/custom/x.log\"", "/var/log/custom/x.log")]
    [InlineData("LOG_FILE=logs/x.log", "/home/labuser/ai-lab-platform/logs/x.log")]
    [InlineData("LOG_FILE=/var/log/a\\ b.log;", "/var/log/a b.log")]
    [InlineData("LOG_FILE=/var/log/x#y.log\r", "/var/log/x#y.log")]
    public void Values_are_read_as_a_shell_would(string line, string logFile) => Assert.Equal(logFile, Import(line).Config.LogFile);

    [Theory]
    [InlineData("LOG_FILE=$HOME/x")]
    [InlineData("LOG_FILE=`date`")]
    [InlineData("LOG_FILE=/a /b")]
    [InlineData("LOG_FILE='/a")]
    [InlineData("rm -rf /")]
    [InlineData("SYNC_INTERVAL=5m")]
    [InlineData("SYNC_INTERVAL=0")]
    [InlineData("SYNC_INTERVALL=5")]
    [InlineData("LEGACY_SYNC_ENABLED=maybe")]
    public void What_cannot_be_carried_over_is_told_and_the_old_default_stays(string line)
    {
        var (config, lines) = Import(line);
        Assert.True(Assert.Single(lines, told => told.Line == 1).NeedsALook);
        Assert.Null(config.LogFile);
        Assert.Equal(TimeSpan.FromMinutes(5), config.FindJob("legacy")!.Every);
    }

    [Theory]
    [InlineData("false", false)]
    [InlineData("true", true)]
    public void Beside_the_platform_the_whole_lab_is_configured_without_warnings(string cleanup, bool isAutomatic)
    {
        var result = DataSyncImport.Import(Request(Old.Replace("ORPHANED=false", $"ORPHANED={cleanup}", StringComparison.Ordinal), Platform()) with
        {
            Machine = new FakeMachine { Files = { [$"{Home}/production.env"] = "SECRET_KEY=hidden\nBACKUP_PATH=/srv/backups\nBACKUP_RETENTION_DAYS=45\nHOST_DATA_PATH=/opt/ai-lab-data\n" } },
        });
        var loaded = Reading.Load(result.Yaml!, Platform());
        Assert.Equal("", string.Join('\n', loaded.Errors.Concat(loaded.Warnings)));
        var config = loaded.Required;
        Assert.Equal(["lab", "shared", "legacy", "users", "attic", "backups", "platform", "platform-backups"],
            config.Stores.Select(store => store.Name));
        Assert.Equal(["docker", "portal"], config.Environments.Select(source => source.Name));
        Assert.Equal(["permissions", "legacy", "orphans", "tracking", "backup-users", "backup-platform"],
            config.Jobs.Select(job => job.Name));
        Assert.False(config.Watches(config.FindJob("backup-users")!));
        Assert.Equal((isAutomatic, 45.0), (config.FindJob("orphans")!.OptionsOf<OrphansOptions>().Rules.IsAutomatic, config.FindJob("backup-users")!.Keep.For!.Value.TotalDays));
        Assert.Equal([$"{Home}/ai-lab-data/admin/backups", "/srv/backups/users", "/srv/backups/platform"], result.NewDirectories);
        Assert.DoesNotContain("hidden", result.Yaml, StringComparison.Ordinal);
        Assert.Contains(result.Lines, line => line.Became.StartsWith("HOST_DATA_PATH is /opt/ai-lab-data, but the backend uses", StringComparison.Ordinal));
    }

    [Fact]
    public void The_backup_of_the_platform_has_the_volumes_that_exist_and_dumps_in_place_of_database_files()
    {
        const string Compose = """
            services:
              db: { image: "postgres:15", container_name: lab-db, volumes: ["./pg:/var/lib/postgresql/data"] }
              serve: { image: serve, volumes: ["/opt/a/users:/a", "/opt/gone:/b", "never:/c", "/srv/backups:/d"] }
            volumes: { never: { name: never } }
            """;
        var paths = Platform().Absent("/opt/gone").Absent("/var/lib/docker/volumes/never/_data");
        var machine = new FakeMachine { Files = { [$"{Home}/production.env"] = "BACKUP_PATH=/srv/backups" } };
        machine.Files[$"{Home}/docker-compose.production.yml"] = Compose;

        var result = DataSyncImport.Import(Request(Old, paths) with { Machine = machine });

        var job = Reading.Load(result.Yaml!, paths).Required.FindJob("backup-platform")!;
        Assert.Equal(["platform", "lab-db", "users-2"], job.Sources);
        string[] files = ["pg/PG_VERSION", "ai-lab-data/users/ada", "ai-lab-data/shared/f"];
        Assert.Equal([false, false, true],
            files.Select(file => job.Filters.DecideFromRoot(TreePath.From($"platform/{file}"), false).Included));
        Assert.Equal(2, result.Lines.Count(line => line.Became.StartsWith("no backup", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("users/ada/venv/bin/pip", "1000:100", "u+rw")]
    [InlineData("shared/datasets/a.csv", "1001:999", "ug=rwX,o=rX")]
    [InlineData("resource_tracking.json", "1000:1000", "664")]
    [InlineData("admin/backups/orphaned_20250610_163247/ada", null, null)]
    [InlineData("admin/auto_sync_status_20250610.txt", null, null)]
    [InlineData("postgres/data", null, null)]
    public void Each_part_of_the_data_gets_its_owner_and_other_files_are_left_alone(string path, string? owner, string? files)
    {
        var job = Reading.Good(DataSyncImport.Import(Request(Old, Platform())).Yaml!).FindJob("permissions")!;
        var rule = job.Rules.FirstOrDefault(rule => rule.Path.Covers(TreePath.From(path)));
        var isIncluded = job.Filters.DecideFromRoot(TreePath.From(path), false).Included;
        Assert.Equal((owner, files), isIncluded ? ((rule?.Owner ?? job.Owner)!.ToString(), (rule?.FileMode ?? job.FileMode)!.Text) : (null, null));
    }

    [Theory]
    [InlineData("/run/docker.sock", "portal", "permissions legacy orphans")]
    [InlineData($"{Home}/ai-lab-data/resource_tracking.json", "docker", "permissions legacy orphans")]
    public void What_is_missing_beside_the_file_is_left_out(string missing, string sources, string jobs)
    {
        var loaded = Reading.Load(DataSyncImport.Import(Request(Old, Platform().Absent(missing))).Yaml!, Platform());
        Assert.Equal("", string.Join('\n', loaded.Errors.Concat(loaded.Warnings)));
        Assert.Equal((sources, jobs), (string.Join(' ', loaded.Required.Environments.Select(source => source.Name)), string.Join(' ', loaded.Required.Jobs.Select(job => job.Name))));
    }

    [Theory]
    [InlineData("SMTP_HOST=mail.example.org\nSMTP_PORT=465\nSMTP_USER=lab@example.org\nSMTP_PASSWORD='a b$c'", "mail.example.org:465 Implicit lab@example.org from lab@example.org", "a b$c")]
    [InlineData("SMTP_HOST=mail.example.org:2525", "mail.example.org:2525 Starttls", null)]
    [InlineData("SMTP_HOST=localhost\nSMTP_PORT=25", "localhost:25 None", null)]
    [InlineData("SMTP_HOST=smtp.gmail.com\nSMTP_PORT=587\nSMTP_USER=\nSMTP_PASSWORD=", "localhost:25 None", null)]
    [InlineData("", "localhost:25 None", null)]
    public void Alerts_are_mailed_through_the_server_of_the_platform_or_of_the_machine(string settings, string server, string? password)
    {
        const string Listening = "  sl  local_address rem_address   st tx_queue rx_queue\n   0: 0100007F:0019 00000000:0000 0A 00000000:00000000\n";
        var result = DataSyncImport.Import(WithMail($"ALERT_EMAIL=admin@${{DOMAIN}},ops@example.org\nDOMAIN=lab.example.org\n{settings}\n", ("/proc/net/tcp", Listening)));
        var channel = Assert.Single(Reading.Good(result.Yaml!).Notifications.Channels);
        Assert.Equal(["admin@lab.example.org", "ops@example.org"], channel.To);
        Assert.Equal(server, $"{channel.Host}:{channel.Port} {channel.Tls} {channel.User}{(channel.From is null ? "" : $" from {channel.From}")}".TrimEnd());
        Assert.Equal((password, password is null ? null : "file:/state/mail.secret"), (result.MailPassword, channel.Password?.ToString()));
        if (password is not null) Assert.DoesNotContain(result.Lines, line => line.Became.Contains(password, StringComparison.Ordinal));
        Assert.Contains(result.Lines, line => line.Became.StartsWith("ALERT_EMAIL: warnings and errors are mailed to admin@lab.example.org, ops@example.org", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_a_server_alerts_are_mailed_with_the_program_of_the_machine()
    {
        var channel = Assert.Single(Reading.Good(DataSyncImport.Import(WithMail("ALERT_EMAIL=root\n", ("/usr/sbin/sendmail", ""))).Yaml!).Notifications.Channels);
        Assert.Equal((ChannelKind.Sendmail, "root"), (channel.Kind, Assert.Single(channel.To)));
    }

    [Fact]
    public void An_unknown_mail_server_is_asked_for_and_else_named_with_the_remedy()
    {
        var request = WithMail("ALERT_EMAIL=admin@example.org\n", ("/proc/net/tcp", "   0: 0100007F:1F90 00000000:0000 0A\n   1: 0100007F:0019 0100007F:9000 01\n"));
        var result = DataSyncImport.Import(request);
        Assert.Empty(Reading.Good(result.Yaml!).Notifications.Channels);
        Assert.Contains("#     mail: { kind: email, to: [\"admin@example.org\"], host:", result.Yaml, StringComparison.Ordinal);
        Assert.Contains(result.Lines, line => line.NeedsALook && line.Became.Contains("no mail server is known", StringComparison.Ordinal));

        result = DataSyncImport.Import(request with { Ask = question => question.StartsWith("Which mail server", StringComparison.Ordinal) ? "mail.example.org:465" : "lab", AskHidden = _ => "secret" });
        var channel = Assert.Single(Reading.Good(result.Yaml!).Notifications.Channels);
        Assert.Equal(("mail.example.org", 465, "lab", "secret"), (channel.Host, channel.Port, channel.User, result.MailPassword));
    }

    [Theory]
    [InlineData("", "ALERT_EMAIL: it is not set")]
    [InlineData("ALERT_EMAIL=admin@your-domain.com\n", "ALERT_EMAIL: it is not set")]
    [InlineData("ALERT_EMAIL=-oQ/tmp\n", "ALERT_EMAIL: '-oQ/tmp' is not a mail address")]
    public void Without_a_recipient_it_is_told_that_nobody_is_notified(string settings, string reason)
    {
        var result = DataSyncImport.Import(WithMail(settings));
        Assert.Empty(Reading.Good(result.Yaml!).Notifications.Channels);
        Assert.Contains(result.Lines, line => line.NeedsALook && line.Became.StartsWith(reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Without_a_runtime_or_tracking_file_nobody_is_taken_for_deleted()
    {
        var paths = new FakePaths().Look(Shared, uid: 1001).Absent("/run");
        var result = DataSyncImport.Import(Request(Old.Replace("ORPHANED=false", "ORPHANED=true", StringComparison.Ordinal), paths));
        Assert.Equal(["permissions", "legacy"], Reading.Good(result.Yaml!).Jobs.Select(job => job.Name));
        Assert.Contains(result.Lines, line => line.NeedsALook && line.Became.StartsWith("no job 'orphans'", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_legacy_sync_there_is_no_copy()
    {
        var (config, _) = Import("LEGACY_SYNC_ENABLED=false\nAUTO_CLEANUP_ORPHANED=true\n", new FakePaths().Look(Shared, uid: 1001).Absent("/opt").Absent(Users));
        Assert.Equal(["permissions"], config.Jobs.Select(job => job.Name));
    }

    [Theory]
    [InlineData("LEGACY_SYNC_ENABLED=true\n", 1)]
    [InlineData("SYNC_INTERVAL=300\n", 0)]
    public void Where_the_legacy_directory_does_not_exist_there_is_no_copy_and_the_reason_is_told(string text, int line)
    {
        var (config, lines) = Import(text, new FakePaths().Look(Shared, uid: 1001).Absent("/opt/ai-lab-data").Absent(Users));
        Assert.Equal(["permissions"], config.Jobs.Select(job => job.Name));
        var told = Assert.Single(lines, told => told.Became.StartsWith("no job 'legacy': ", StringComparison.Ordinal));
        Assert.Equal((line, true), (told.Line, told.NeedsALook));
        Assert.Contains("/opt/ai-lab-data/shared does not exist; if the copy is elsewhere, pass it with --to", told.Became, StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_without_a_name_does_not_make_a_mixture_of_names_and_numbers()
    {
        var (_, lines) = Import(Old);
        Assert.Contains(lines, line => line.Became.StartsWith("owner: 1001:999 (labuser:docker),", StringComparison.Ordinal));
        (_, lines) = Import(Old, new FakePaths().Look(Shared, uid: 1002));
        Assert.Contains(lines, line => line.Became.StartsWith("owner: 1002:0, ", StringComparison.Ordinal));
    }

    [Fact]
    public void A_tree_of_root_does_not_make_root_the_owner()
    {
        var (config, lines) = Import(Old, new FakePaths().Absent(Users));
        Assert.Null(config.FindJob("permissions")!.Owner);
        Assert.Contains(lines, line => line.NeedsALook && line.Became.Contains("--owner", StringComparison.Ordinal));
    }

    [Fact]
    public void One_directory_under_two_names_is_not_copied_onto_itself()
    {
        var (config, _) = Import(Old, new FakePaths().Look(Shared, uid: 1001).Link("/opt/ai-lab-data", "/home/labuser/ai-lab-platform/ai-lab-data").Absent(Users));
        Assert.Equal(["permissions"], config.Jobs.Select(job => job.Name));
    }

    [Fact]
    public void A_tree_that_is_not_there_is_asked_for_and_else_told()
    {
        var paths = new FakePaths().Absent("/home/labuser/ai-lab-platform/ai-lab-data").Look("/data/shared", uid: 1001).Absent("/data/users");
        Assert.Contains("--from", Assert.Single(DataSyncImport.Import(Request(Old, paths)).Errors).Advice, StringComparison.Ordinal);
        var asked = DataSyncImport.Import(Request(Old, paths) with { Ask = _ => "/data/shared" });
        Assert.Equal("/data/shared", Reading.Good(asked.Yaml!).FindStore("shared")!.Path);
        var named = DataSyncImport.Import(Request(Old, paths) with { From = "/data/shared", To = "/data/old", Owner = "1:2" });
        Assert.Equal("1:2", Reading.Good(named.Yaml!).FindJob("permissions")!.Owner!.ToString());
    }

    [Fact]
    public void What_is_still_active_is_named_with_the_command_that_disables_it_even_where_nothing_can_be_imported()
    {
        var machine = new FakeMachine { Files = { ["/etc/cron.d/ai-lab"] = "*/5 * * * * root /home/labuser/ai-lab-platform/automated-data-sync.sh --once\n" } };
        foreach (var paths in new[] { new FakePaths().Look(Shared, uid: 1001), new FakePaths().Absent("/home") })
        {
            var told = Assert.Single(DataSyncImport.Import(Request(Old, paths) with { LegacySync = new LegacySyncFinder(machine) }).Lines, line => line.Became.StartsWith("still active", StringComparison.Ordinal));
            Assert.True(told.NeedsALook);
            Assert.Contains("automated-data-sync.sh", told.Became, StringComparison.Ordinal);
            Assert.EndsWith(@"sed -i '/automated-data-sync\.sh/s/^[^#]/# disabled: &/' /etc/cron.d/ai-lab", told.Became, StringComparison.Ordinal);
        }
    }

    // As on the machine of a lab.
    private static FakePaths Platform() => new FakePaths().Look(Shared, uid: 1001).Look($"{Home}/production.env", PathStepKind.File).Look($"{Home}/docker-compose.production.yml", PathStepKind.File)
        .Look($"{Home}/ai-lab-data/resource_tracking.json", PathStepKind.File).Look("/run/docker.sock", PathStepKind.Other).Absent($"{Home}/ai-lab-data/admin/backups").Absent("/srv/backups/users")
        .Absent("/srv/backups/platform");

    private static DataSyncRequest WithMail(string environment, params (string Path, string Text)[] files)
    {
        var machine = new FakeMachine { Files = { [$"{Home}/production.env"] = environment } };
        foreach (var (path, text) in files) machine.Files[path] = text;
        return Request(Old, Platform()) with { Machine = machine, PasswordFile = "/state/mail.secret" };
    }

    private static (HoldfastConfig Config, IReadOnlyList<ImportedLine> Lines) Import(string text, FakePaths? paths = null)
    {
        var result = DataSyncImport.Import(Request(text, paths ?? new FakePaths().Look(Shared, uid: 1001, mode: Modes.O775).Absent(Users)));
        Assert.Empty(result.Errors);
        return (Reading.Good(result.Yaml!), result.Lines);
    }

    private static DataSyncRequest Request(string text, IPathResolver paths) =>
        new() { File = "/home/labuser/ai-lab-platform/data-sync.conf", Text = text, Paths = paths, Accounts = new FakeAccounts(), LegacySync = new LegacySyncFinder(new FakeMachine()), Machine = new FakeMachine() };
}
