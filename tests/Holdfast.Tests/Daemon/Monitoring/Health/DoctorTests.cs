using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Monitoring.Health;

public sealed class DoctorTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly LabConfig _config;

    public DoctorTests() => _config = new LabConfig(_lab);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    private DaemonStatus Daemon => new(42, _lab.Time.GetUtcNow(), []);

    private Task<IReadOnlyList<CheckRow>> LookAsync(Func<HealthContext, HealthContext>? change = null) =>
        Doctor.LookAsync(change is null ? _config.Health(Daemon) : change(_config.Health(Daemon)), DaemonFixture.None);

    private static string Text(IEnumerable<CheckRow> rows) => string.Join('\n', rows.Select(row => $"{row.Result} {row.Check} {row.Subject}: {row.Message}"));

    [Fact]
    [Trait("row", "L8")]
    public async Task A_lab_in_order_is_healthy_in_every_check()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        var rows = await LookAsync();
        Assert.True(rows.All(row => row.Result == "ok"), Text(rows));
        Assert.Equal(DoctorExitCode.Healthy, Doctor.Exit(rows));
        Assert.Equal(["access", "clock", "configuration", "consistency", "daemon", "disk", "encryption", "kernel", "legacy-sync", "notifications", "runs", "service", "state", "watches"], rows.Select(row => row.Check).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task An_older_system_that_keeps_the_same_data_is_an_error_with_the_command_that_disables_it()
    {
        _config.LegacyMachine.Files["/etc/crontab"] = "0 * * * * root rsync -a --delete /home/lab/shared/ /opt/lab/shared/\n";
        var row = Assert.Single(await LookAsync(), row => row.Check == "legacy-sync");
        Assert.Equal(("error", "/etc/crontab"), (row.Result, row.Subject));
        Assert.StartsWith("sed -i ", row.Advice, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task A_store_that_is_not_there_is_an_error_and_the_other_checks_still_speak()
    {
        await _lab.MirrorAsync();
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var rows = await LookAsync();
        Assert.Equal(DoctorExitCode.Errors, Doctor.Exit(rows));
        Assert.Contains("error access legacy: unavailable: is not mounted", Text(rows), StringComparison.Ordinal);
        Assert.Contains("ok kernel", Text(rows), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("very secret", 0b110_100_100, "warning")]
    [InlineData("very secret", 0b110_100_000, "ok")]
    [InlineData("file:/etc/holdfast/s3.key", 0b110_100_100, "ok")]
    [Trait("row", "L8")]
    public async Task A_key_in_a_configuration_that_every_user_can_read_is_a_warning(string key, int mode, string result)
    {
        var config = Reading.Good($"stores: {{ cloud: {{ kind: s3, bucket: b, region: eu-west-1, access-key: AK, secret-key: \"{key}\" }} }}");
        var rows = await LookAsync(context => context with { Config = _config.Config with { File = config.File, Settings = config.Settings }, Paths = new FakePaths().Look(config.File, PathStepKind.File, mode: mode) });
        Assert.Equal(result, Assert.Single(rows, row => row.Check == "configuration").Result);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task Another_store_in_the_place_of_the_one_seen_before_is_an_error()
    {
        await _lab.MirrorAsync();
        await _lab.State.Stores.SaveAsync(new KnownStore("legacy", _lab.Destination.Facts.Location, "another-uuid", "x", _lab.Time.GetUtcNow()), DaemonFixture.None);
        var wrong = Assert.Single(await LookAsync(), row => row.Result == "error");
        Assert.Equal(("access", "legacy"), (wrong.Check, wrong.Subject));
        Assert.StartsWith($"unavailable: {_lab.Destination.Facts.Location}", wrong.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task Wrong_owners_and_modes_are_counted_when_looking_deep()
    {
        _config.Config = _config.Config with { Jobs = [new JobConfig { Name = "permissions", Kind = JobKind.Permissions, Store = "lab", FileMode = ModeRule.Parse("664") }] };
        await _lab.WriteAsync(_lab.Source, "a", "x", mode: Modes.O600);
        await _lab.WriteAsync(_lab.Source, "b", "x", mode: Modes.O600);
        await _lab.WriteAsync(_lab.Source, "c", "x", mode: Modes.O664);
        Assert.Contains("warning runs permissions: has never run", Text(await LookAsync()), StringComparison.Ordinal);
        var rows = await LookAsync(context => context with { IsDeep = true });
        Assert.Contains("warning permissions lab: wrong owner or mode: 2 entries, first: a", Text(rows), StringComparison.Ordinal);
        Assert.Equal(Modes.O600, (await _lab.StatAsync(_lab.Source, "a")).Mode);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task Programs_and_secrets_with_the_mode_of_other_files_are_told_as_the_daemon_found_them_until_they_are_acknowledged()
    {
        _config.Config = _config.Config with { Jobs = [new JobConfig { Name = "permissions", Kind = JobKind.Permissions, Store = "lab", FileMode = ModeRule.Parse("ug=rwX,o=rX") }] };
        await _lab.WriteAsync(_lab.Source, "bin/tool", "#!/bin/sh", mode: Modes.O664);
        await _lab.WriteAsync(_lab.Source, "notes/script", "#!/bin/sh", mode: Modes.O664);
        Assert.DoesNotContain("cannot be started", Text(await LookAsync()), StringComparison.Ordinal);
        await new ModeMonitor(_config.Config, (_, _) => ValueTask.FromResult<IStore>(_lab.Source), _lab.State.Findings, _lab.Time).LookAsync(DaemonFixture.None);

        var row = Assert.Single(await LookAsync(), row => row.Message.Contains("cannot be started", StringComparison.Ordinal));

        Assert.Equal(("warning", "permissions"), (row.Result, row.Subject));
        Assert.StartsWith("1 not-executable; first: bin: 1 program cannot be started", row.Message, StringComparison.Ordinal);
        Assert.EndsWith("chmod a+x -- tool", row.Advice, StringComparison.Ordinal);

        var known = await _lab.State.Findings.ListAsync(FindingFilter.Open, 10, DaemonFixture.None);
        await _lab.State.Findings.MarkAsync([.. known.Select(one => one.Id)], new FindingMark(null, null, "ada", _lab.Time.GetUtcNow()), DaemonFixture.None);
        Assert.DoesNotContain("cannot be started", Text(await LookAsync()), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task A_late_job_a_refused_run_and_open_findings_are_told()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.WriteAsync(_lab.Destination, "f", "theirs, longer");
        await _lab.MirrorAsync();
        _lab.Time.Advance(TimeSpan.FromHours(3));
        var text = Text(await LookAsync());
        Assert.Contains("error runs mirror: overdue", text, StringComparison.Ordinal);
        Assert.Contains("warning consistency mirror: 1 conflict", text, StringComparison.Ordinal);

        await _lab.State.Runs.BeginAsync(new RunRecord { Id = "r9", Job = "mirror", Kind = "mirror", Source = "lab", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Refused, Message = "max-delete" }, DaemonFixture.None);
        Assert.Contains("warning runs mirror: run r9 needs approval: max-delete", Text(await LookAsync()), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task Watches_beyond_the_kernels_limit_and_a_blind_watcher_are_warnings()
    {
        _config.Change(job => job with { Watch = true });
        for (var i = 0; i < 5; i++) await _lab.WriteAsync(_lab.Source, $"f{i}", "x");
        await _lab.MirrorAsync();
        await _lab.MirrorAsync();
        _config.Machine["/proc/sys/fs/inotify/max_user_watches"] = "3";
        var rows = await LookAsync(context => context with { Daemon = Daemon with { Jobs = [new JobActivity("mirror", default, [new TurnActivity { WatchTrouble = "too many directories" }])] } });
        var text = Text(rows.Where(row => row.Check == "watches"));
        Assert.Contains("warning watches mirror: not watching for changes: too many directories", text, StringComparison.Ordinal);
        Assert.Contains("limit of 3 directories may be too low", text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L8")]
    public async Task A_unit_that_was_made_for_another_configuration_is_an_error()
    {
        await _lab.MirrorAsync();
        var paths = $"{_config.Config.StateDirectory} {_config.Config.Reports.Directory}";
        _config.Machine["/etc/systemd/system/holdfast.service"] = $"[Service]\nProtectSystem=strict\nReadWritePaths={paths} \"/opt/lab\"\n";
        Assert.Contains("ok service : can write to all configured paths", Text(await LookAsync()), StringComparison.Ordinal);
        _config.Machine["/etc/systemd/system/holdfast.service"] = $"[Service]\nProtectSystem=strict\nReadWritePaths={paths}\nReadWritePaths=/opt/lab/sha\n";
        Assert.Contains("error service /opt/lab/shared: the service cannot write to it", Text(await LookAsync()), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("row", "L8")]
    [InlineData("read-only", "/home", "error")]
    [InlineData("read-only", "/home/ada", "ok")]
    [InlineData("no", "/home", "ok")]
    public async Task A_unit_that_protects_the_homes_cannot_write_them_although_it_names_them(string protect, string writable, string expected)
    {
        _config.Config = _config.Config with { Stores = [.. _config.Config.Stores.Select(store => store.Name == "legacy" ? store with { Path = "/home/ada" } : store)] };
        await _lab.MirrorAsync();
        _config.Machine["/etc/systemd/system/holdfast.service"] = $"[Service]\nProtectSystem=strict\nReadWritePaths={_config.Config.StateDirectory} {_config.Config.Reports.Directory}\nReadWritePaths=-{writable}\nProtectHome={protect}\n";
        Assert.Equal(expected, Assert.Single(await LookAsync(), row => row.Check == "service").Result);
    }

    [Fact]
    public async Task A_damaged_state_an_old_kernel_and_a_clock_that_went_back_are_errors()
    {
        await _lab.MirrorAsync();
        _config.Machine["/proc/sys/kernel/osrelease"] = "4.19.0-27-amd64";
        _lab.Time.JumpTo(_lab.Time.GetUtcNow() - TimeSpan.FromHours(1));
        var text = Text(await LookAsync(context => context with { Integrity = _ => ValueTask.FromResult<IReadOnlyList<string>>(["row 5 missing from index", "more"]) }));
        Assert.Contains("error state", text, StringComparison.Ordinal);
        Assert.Contains("damaged: row 5 missing from index and 1 more", text, StringComparison.Ordinal);
        Assert.Contains("error kernel : Linux 4.19.0-27-amd64 is too old", text, StringComparison.Ordinal);
        Assert.Contains("error clock", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_daemon_jobs_with_a_time_are_a_warning()
    {
        await _lab.MirrorAsync();
        _config.Open = (name, _, _) => ValueTask.FromResult<IStore>(new MemoryStore(name, (name == "lab" ? _lab.Source : _lab.Destination).Disk));
        var rows = await Doctor.LookAsync(_config.Health(), DaemonFixture.None);
        Assert.Equal(DoctorExitCode.Warnings, Doctor.Exit(rows));
        Assert.Contains("warning daemon : not running: 1 scheduled job", Text(rows), StringComparison.Ordinal);
        Assert.Contains("writable", Text(rows.Where(row => row is { Check: "access", Subject: "legacy" })), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Looking_changes_nothing()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        var before = (await _lab.State.Runs.ListAsync(null, 10, DaemonFixture.None)).Count;
        await LookAsync(context => context with { IsDeep = true });
        Assert.Equal(before, (await _lab.State.Runs.ListAsync(null, 10, DaemonFixture.None)).Count);
        Assert.False(_lab.Destination.Disk.IsLocked);
    }
}
