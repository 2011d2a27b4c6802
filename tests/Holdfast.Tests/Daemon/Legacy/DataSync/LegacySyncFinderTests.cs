using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Legacy.DataSync;

public sealed class LegacySyncFinderTests
{
    private const string Script = "/home/lab/platform/automated-data-sync.sh";
    private const string Unit = "[Unit]\nDescription=Automated data sync\n\n[Service]\nExecStart=/bin/bash " + Script + " --daemon\nRestart=always\n\n[Install]\nWantedBy=multi-user.target\n";
    private readonly FakeMachine _machine = new();

    [Fact]
    public void A_unit_is_named_while_it_is_enabled_or_running()
    {
        _machine.Files["/etc/systemd/system/ai-lab-data-sync.service"] = Unit;
        Assert.Empty(Find());

        _machine.Files["/etc/systemd/system/multi-user.target.wants/ai-lab-data-sync.service"] = Unit;
        Run(412, "/system.slice/ai-lab-data-sync.service", "/bin/bash", Script, "--daemon");

        var found = Assert.Single(Find());
        Assert.Equal("ai-lab-data-sync.service", found.Name);
        Assert.Equal($"the systemd unit ai-lab-data-sync.service (enabled, running) runs {Script}", found.State);
        Assert.StartsWith("systemctl disable --now ai-lab-data-sync.service; ", found.Disable, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/etc/systemd/system", "mv /etc/systemd/system/lab.service /etc/systemd/system/lab.service.disabled; systemctl mask lab.service", "systemctl unmask lab.service; mv /etc/systemd/system/lab.service.disabled /etc/systemd/system/lab.service; ")]
    [InlineData("/lib/systemd/system", "systemctl mask lab.service", "systemctl unmask lab.service; ")]
    public void The_name_of_a_disabled_unit_no_longer_starts_it(string directory, string mask, string unmask)
    {
        _machine.Files[$"{directory}/lab.service"] = Unit;

        var found = Assert.Single(new LegacySyncFinder(_machine).FindStartable([]));
        Assert.Equal((false, $"the systemd unit lab.service (disabled) runs {Script}"), (found.IsActive, found.State));
        Assert.Equal(($"systemctl disable --now lab.service; {mask}", $"{unmask}systemctl daemon-reload"), (found.Disable, found.Enable));

        // As systemctl masks it.
        _machine.Files["/etc/systemd/system/lab.service"] = "";
        Assert.Empty(new LegacySyncFinder(_machine).FindStartable([]));
    }

    [Fact]
    public void A_timer_is_disabled_with_the_service_it_starts()
    {
        _machine.Files["/etc/systemd/system/sync.service"] = "[Service]\nType=oneshot\nExecStart=/opt/lab/sync-data-management.sh\n";
        _machine.Files["/etc/systemd/system/nightly.timer"] = "[Timer]\nOnCalendar=daily\nUnit=sync.service\n";
        _machine.Files["/etc/systemd/system/timers.target.wants/nightly.timer"] = "";

        var found = Assert.Single(Find());
        Assert.StartsWith("systemctl disable --now nightly.timer sync.service; ", found.Disable, StringComparison.Ordinal);
        Assert.EndsWith("; systemctl enable --now nightly.timer", found.Enable, StringComparison.Ordinal);
    }

    [Fact]
    public void Cron_entries_are_named_with_the_command_that_comments_them_out()
    {
        _machine.Files["/etc/cron.d/ai-lab"] = $"# {Script}\n*/5 * * * * root {Script} --once >/dev/null 2>&1\n";
        _machine.Files["/var/spool/cron/crontabs/lab"] = "0 2 * * 0 ~/platform/sync-data-management.sh\n";
        _machine.Files["/etc/cron.daily/lab"] = "#!/bin/sh\nexec /opt/lab/sync-data-management.sh\n";
        _machine.Files["/etc/cron.d/other"] = "5 * * * * root /usr/bin/automated-data-sync.sh.bak\n";

        Assert.Equal(
            [
                @"sed -i '/automated-data-sync\.sh/s/^[^#]/# disabled: &/' /etc/cron.d/ai-lab",
                @"crontab -u lab -l | sed '/sync-data-management\.sh/s/^[^#]/# disabled: &/' | crontab -u lab -",
                "chmod a-x /etc/cron.daily/lab",
            ],
            Find().Select(one => one.Disable));
    }

    [Fact]
    public void Rsync_that_deletes_in_a_place_that_jobs_keep_is_named_and_other_rsync_is_not()
    {
        _machine.Files["/etc/crontab"] = """
            0 1 * * * root rsync -a --delete /home/lab/data/ /opt/lab/shared/ >/dev/null
            0 2 * * * root rsync -a --delete /opt/lab/shared/ /mnt/backup/
            0 3 * * * root rsync -a /home/lab/data/ /opt/lab/shared/
            """;

        var found = Assert.Single(Find());

        Assert.Equal("an entry in /etc/crontab runs rsync --delete into /opt/lab/shared/", found.State);
        Assert.StartsWith(@"sed -i '/0 1 \* \* \* root rsync -a --delete \/home\/lab", found.Disable, StringComparison.Ordinal);
    }

    [Fact]
    public void A_script_at_work_is_named_and_whoever_reads_or_edits_it_is_not()
    {
        Run(7, "/user.slice/session-1.scope", "/bin/bash", "./automated-data-sync.sh", "--daemon");
        Run(8, "/user.slice/session-1.scope", "/bin/bash", "./automated-data-sync.sh", "--daemon");
        Run(9, "/user.slice/session-1.scope", "vim", Script);

        var found = Assert.Single(Find());

        Assert.Equal(("./automated-data-sync.sh is running (process 7, 8)", "kill 7 8"), (found.State, found.Disable));
    }

    private IReadOnlyList<LegacySync> Find() => new LegacySyncFinder(_machine).Find(["/srv/copy", "/opt/lab/shared"]);

    private void Run(int process, string group, params string[] words)
    {
        _machine.Files[$"/proc/{process}/cmdline"] = string.Join('\0', words) + "\0";
        _machine.Files[$"/proc/{process}/cgroup"] = $"0::{group}\n";
    }
}
