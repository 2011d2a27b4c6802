using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Monitoring;

[Trait("row", "L7")]
[Trait("row", "L8")]
public sealed class EnvironmentMonitorTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly EnvironmentMonitor _monitor;
    private EnvironmentsRow _row = Row(true);

    public EnvironmentMonitorTests() => _monitor = new EnvironmentMonitor(
        Reading.Good("stores: { lab: { kind: local, path: /srv/lab }, other: { kind: local, path: /srv/other } }\nenvironments: { docker: { kind: docker } }"), _ => Task.FromResult(_row), _lab.State.Findings, _lab.Time);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task What_environments_cannot_open_is_one_finding_for_each_path_until_it_is_solved()
    {
        _row = Row(true, "one", "two");
        await _monitor.LookAsync(DaemonFixture.None);
        var (_, finding, _) = Assert.Single(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None));
        Assert.Equal(("environment-access", "lab", "users/ada", "chown"), (finding.Code, finding.Store, finding.Path.ToString(), finding.Advice));
        Assert.Equal("environment one cannot write to lab:users/ada; the same applies to 1 other environment", finding.Message);

        _row = Row(true);
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Empty(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None));
    }

    [Fact]
    public async Task Findings_stay_while_the_container_runtime_does_not_answer()
    {
        _row = Row(true, "one");
        await _monitor.LookAsync(DaemonFixture.None);
        _row = Row(false);
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Single(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None));
        _row = Row(true) with { Environments = [new EnvironmentRow { Name = "one", Sources = ["docker"], State = "running", Access = "unknown" }] };
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Single(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None));
        _row = Row(true) with { Environments = [new EnvironmentRow { Name = "other", Sources = ["docker"], State = "running", Access = "unknown" }] };
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Empty(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None));
    }

    [Fact]
    public async Task Warnings_of_an_older_system_stay_open()
    {
        var machine = new FakeMachine { Files = { ["/etc/cron.d/ai-lab"] = "*/5 * * * * root /opt/platform/automated-data-sync.sh --once\n" } };
        await new CheckResults(new LabConfig(_lab).Health() with { LegacySync = new LegacySyncFinder(machine) }).UpdateAsync(DaemonFixture.None);
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Equal("legacy-sync", Assert.Single(await _lab.State.Findings.OpenAsync(FindingOwners.Machine, 10, DaemonFixture.None)).Finding.Code);
    }

    private static EnvironmentsRow Row(bool isComplete, params string[] denied) => new()
    {
        Sources = [new EnvironmentSourceRow { Name = "docker", Kind = "docker", Complete = isComplete }],
        Environments = [.. denied.Select(name => new EnvironmentRow
        {
            Name = name,
            Sources = ["docker"],
            State = "running",
            Access = "denied",
            Problems = [new AccessProblemRow { Store = "lab", Path = "users/ada", Count = 1, Message = "cannot write to lab:users/ada", Advice = "chown" }],
        })],
    };
}
