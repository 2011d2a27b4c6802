using Holdfast.Cli.Service;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.TestKit;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Cli.Service;

[Trait("row", "L11")]
public sealed class UnitFileTests
{
    [Fact]
    public void The_unit_has_the_five_capabilities_and_may_write_the_stores()
    {
        var lines = UnitFile.Write(Needs("/srv/lab", "/opt/lab shared")).Split('\n');
        Assert.Contains("CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_LEASE", lines);
        Assert.Contains("AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_LEASE", lines);
        Assert.Contains("ReadWritePaths=-/srv/lab", lines);
        Assert.Contains("ReadWritePaths=\"-/opt/lab shared\"", lines);
        Assert.DoesNotContain(lines, line => line.StartsWith("RestrictSUIDSGID=", StringComparison.Ordinal));
        Assert.Contains("ProtectHome=yes", lines);
        // Reports errors of the file, which a signal could not.
        Assert.Contains(lines, line => line.StartsWith("ExecReload=", StringComparison.Ordinal) && line.Contains(" config reload --config ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("off", "false", "")]
    [InlineData("auto", "false", "")]
    [InlineData("required", "false", " CAP_SYS_ADMIN")]
    [InlineData("off", "true", " CAP_SETUID CAP_SETGID CAP_KILL")]
    public void Snapshots_and_privileged_hooks_get_what_they_need_and_only_they(string rule, string privileged, string more)
    {
        var config = Reading.Good($$"""
            stores: { a: { kind: local, path: /srv/not-on-btrfs }, b: { kind: local, path: /mnt/b } }
            jobs: { j: { kind: backup, from: a, to: b, source-snapshot: {{rule}} } }
            hooks: { h: { on: before, command: [/bin/true], user: root, privileged: {{privileged}} } }
            """);
        var needs = UnitNeeds.Of(config, "/usr/bin/holdfast", new ServiceLayout(), 252) with { MayLease = false };
        var lines = UnitFile.Write(needs).Split('\n');
        Assert.Contains($"AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID{more}", lines);
        Assert.Contains("User=holdfast", lines);
        foreach (var wall in (string[])["NoNewPrivileges=yes", "PrivateDevices=yes", "ProtectSystem=strict"])
            Assert.Equal(privileged == "false", lines.Contains(wall));
    }

    [Theory]
    [InlineData("postgres, host: /run/postgresql", true)]
    [InlineData("postgres, host: /run/postgresql, user: holdfast", false)]
    [InlineData("postgres, host: /run/postgresql, password: \"env:SECRET\"", false)]
    [InlineData("postgres, container: db", false)]
    [InlineData("mysql, host: /run/mysqld/mysqld.sock, user: root", true)]
    [InlineData("mysql, host: /run/mysqld/mysqld.sock, user: backup", false)]
    public void Only_peer_authentication_lets_the_sandboxed_service_change_its_user(string access, bool changes)
    {
        var config = Reading.Good($$"""
            stores: { db: { kind: {{access}} }, b: { kind: local, path: /mnt/b } }
            jobs: { j: { kind: backup, from: db, to: b } }
            """);
        var unit = UnitFile.Write(UnitNeeds.Of(config, "/usr/bin/holdfast", new ServiceLayout(), 252));
        Assert.Equal(changes, unit.Contains("CAP_SETUID CAP_SETGID CAP_KILL", StringComparison.Ordinal));
        Assert.Contains("NoNewPrivileges=yes\n", unit, StringComparison.Ordinal);
        Assert.Contains("ProtectSystem=strict\n", unit, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_that_backs_up_its_configuration_cannot_write_it() =>
        Assert.Equal(["/mnt/backup"], Needs("/etc/holdfast", "/mnt/backup").WritablePaths);

    [Fact]
    public void Nothing_is_hidden_from_a_service_that_saves_the_root_directory()
    {
        var unit = UnitFile.Write(Needs("/", "/mnt/backup"));
        Assert.DoesNotMatch("ProtectHome|ProtectSystem|ProtectKernelModules|PrivateTmp=yes|Paths=", unit);
        Assert.Contains("NoNewPrivileges=yes", unit, StringComparison.Ordinal);
    }

    [Fact]
    public void The_unit_asks_for_no_capability_that_a_container_lacks() =>
        Assert.Contains("AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID", UnitFile.Write(Needs("/srv/lab") with { MayLease = false }).Split('\n'));

    [Fact]
    public void Stores_below_home_and_tmp_are_not_hidden_from_the_service()
    {
        var lines = UnitFile.Write(Needs("/home/ada/data", "/tmp/lab")).Split('\n');
        Assert.Contains("ProtectHome=read-only", lines);
        Assert.Contains("PrivateTmp=no", lines);
    }

    [Fact]
    public void Where_the_dashboard_may_change_the_configuration_new_stores_need_no_other_unit()
    {
        var lines = UnitFile.Write(Needs("/srv/lab", "/data") with { AppliesChanges = true, Network = NetworkReach.Loopback }).Split('\n');
        Assert.Equal(["-/data", "-/home", "-/media", "-/mnt", "-/run/media", "-/srv"], lines.Where(line => line.StartsWith("ReadWritePaths=", StringComparison.Ordinal)).Select(line => line["ReadWritePaths=".Length..]));
        Assert.DoesNotContain("IPAddressDeny=any", lines);
        // Any other value would keep /home read-only.
        Assert.Contains("ProtectHome=no", lines);
        Assert.Equal(["ReadOnlyPaths=-/root", "ReadOnlyPaths=-/run/user"], lines.Where(line => line.StartsWith("ReadOnlyPaths=", StringComparison.Ordinal)));
    }

    [Fact]
    public void Homes_can_be_chosen_in_the_dashboard() =>
        Assert.Contains("ProtectHome=read-only", UnitFile.Write(UnitNeeds.Of(Reading.Good("stores: { lab: { kind: local, path: /srv/lab } }\n"), "/usr/bin/holdfast", new ServiceLayout(), 252)).Split('\n'));

    [Theory]
    [Trait("row", "D2")]
    [InlineData("/var/spool/work", "/srv/lab", "ReadWritePaths=-/var/spool/work")]
    [InlineData("/tmp/work", "/srv/lab", "PrivateTmp=yes")]
    [InlineData("/tmp/work", "/tmp/lab", "ReadWritePaths=-/tmp/work")]
    public void The_service_can_write_where_temporary_files_go(string temporary, string store, string line) =>
        Assert.Contains(line, UnitFile.Write(Needs(store) with { TempDirectory = temporary }).Split('\n'));

    [Fact]
    public void Words_systemd_does_not_know_yet_are_left_out()
    {
        Assert.DoesNotContain("RestartSteps", UnitFile.Write(Needs("/srv/lab")), StringComparison.Ordinal);
        Assert.Contains("RestartSteps", UnitFile.Write(Needs("/srv/lab") with { SystemdVersion = 254 }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "10s")]
    [InlineData(253, "10s")]
    [InlineData(254, "2s")]
    public void A_service_that_cannot_wait_longer_each_time_is_not_restarted_every_other_second(int version, string wait) =>
        Assert.Contains($"\nRestartSec={wait}\n", UnitFile.Write(Needs("/srv/lab") with { SystemdVersion = version }), StringComparison.Ordinal);

    [Fact]
    public async Task The_systemd_of_this_machine_has_nothing_to_say_about_its_unit()
    {
        using var directory = new TempDirectory();
        var runner = new ProcessRunner();
        var unit = Path.Combine(directory.Path, ServiceLayout.Unit);
        Assert.SkipUnless(await runner.RunAsync("systemd-analyze", ["--version"], TestContext.Current.CancellationToken) is { ExitCode: 0 }, "no systemd-analyze here");
        var version = await new Systemd(runner, new ServiceLayout()).VersionAsync(TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(unit, UnitFile.Write(Needs("/srv/lab", "/opt/lab shared") with { Executable = "/bin/true", SystemdVersion = version }), TestContext.Current.CancellationToken);

        var answer = await runner.RunAsync("systemd-analyze", ["verify", unit], TestContext.Current.CancellationToken);

        // It ends with 0 for words it does not know, and only says so.
        Assert.Equal("", answer!.Error);
        Assert.Equal(0, answer.ExitCode);
    }

    [Theory]
    [InlineData("/srv/a b", "\"/srv/a b\"")]
    [InlineData("/srv/50%", "/srv/50%%")]
    [InlineData("/srv/a\"b\\c", "\"/srv/a\\\"b\\\\c\"")]
    [InlineData("/srv/a\nb", "\"/srv/a\\x0ab\"")]
    public void A_path_cannot_break_out_of_its_line(string path, string written) => Assert.Equal(written, UnitFile.Quoted(path));

    [Theory]
    [Trait("row", "L5")]
    [InlineData("docker: { kind: docker, socket: /home/me/podman.sock }", "ProtectProc=default", "ProtectHome=read-only", "PrivateNetwork=yes")]
    [InlineData("portal: { kind: ai-lab }", "ProtectProc=invisible", "ProtectHome=yes", "IPAddressAllow=localhost")]
    [InlineData("hub: { kind: jupyterhub, token: env:T, url: \"https://hub.example.com\" }", "ProtectProc=invisible", "ProtectHome=yes", "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6")]
    public void The_service_reaches_the_sources_of_environments(string source, params string[] expected)
    {
        var config = Reading.Good($"stores: {{ lab: {{ kind: local, path: /srv/lab }} }}\nserver: {{ listen: off }}\nenvironments: {{ {source} }}\n");
        var unit = UnitFile.Write(UnitNeeds.Of(config, "/usr/bin/holdfast", new ServiceLayout(), 252)).Split('\n');
        Assert.All(expected, line => Assert.Contains(line, unit));
    }

    [Theory]
    [Trait("row", "C1")]
    [InlineData("{ listen: \"*:7443\" }", "TimeoutStopSec=90s")]
    [InlineData("{ coordinators: [\"hub:7443\"], leaving: [sigterm] }", "TimeoutStopSec=210s")]
    public void The_service_of_a_node_reaches_other_nodes_and_has_time_to_save_its_data(string cluster, string stop)
    {
        var config = Reading.Good($"stores: {{ lab: {{ kind: local, path: /srv/lab }} }}\nserver: {{ listen: off }}\ncluster: {cluster}\n");
        var unit = UnitFile.Write(UnitNeeds.Of(config, "/usr/bin/holdfast", new ServiceLayout(), 252)).Split('\n');
        Assert.Contains("RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6", unit);
        Assert.DoesNotContain("IPAddressDeny=any", unit);
        Assert.Contains(stop, unit);
    }

    [Fact]
    public void A_machine_that_joined_a_cluster_reaches_it_without_any_configuration()
    {
        using var directory = new TempDirectory();
        var layout = new ServiceLayout { StateDirectory = directory.Path };
        var config = Reading.Good("stores: { lab: { kind: local, path: /srv/lab } }\nserver: { listen: off }\n");
        Assert.Equal(NetworkReach.None, UnitNeeds.Of(config, "/usr/bin/holdfast", layout, 252).Network);
        Assert.Equal(NetworkReach.Any, UnitNeeds.Of(config, "/usr/bin/holdfast", layout, 252, joins: true).Network);

        ClusterIdentity.Create(directory.Path, "hub");
        Assert.Equal(NetworkReach.Any, UnitNeeds.Of(config, "/usr/bin/holdfast", layout, 252).Network);
    }

    [Theory]
    [InlineData("None", "PrivateNetwork=yes", "IPAddressAllow")]
    [InlineData("Loopback", "IPAddressAllow=localhost", "PrivateNetwork")]
    [InlineData("Any", "AF_INET6", "IPAddressDeny")]
    public void The_service_reaches_as_far_as_its_configuration_needs(string reach, string has, string lacks)
    {
        var unit = UnitFile.Write(Needs("/srv/lab") with { Network = Enum.Parse<NetworkReach>(reach) });

        Assert.Contains(has, unit, StringComparison.Ordinal);
        Assert.DoesNotContain(lacks, unit, StringComparison.Ordinal);
    }

    private static UnitNeeds Needs(params string[] stores) => new()
    {
        Executable = "/usr/local/bin/holdfast",
        Layout = new ServiceLayout(),
        Stores = [.. stores.Select(path => new UnitStore(path, path))],
    };
}
