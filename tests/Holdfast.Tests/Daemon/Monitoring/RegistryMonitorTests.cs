using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Monitoring;
using Holdfast.Engine.Cluster;
using Holdfast.State.Registry;

namespace Holdfast.Tests.Daemon.Monitoring;

[Trait("row", "C1")]
public sealed class RegistryMonitorTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly Registry _registry;
    private readonly RegistryMonitor _monitor;
    private string? _problem;

    public RegistryMonitorTests()
    {
        _registry = Registry.OpenEmbedded(_lab.StateDirectory, _lab.Time);
        _monitor = new RegistryMonitor(
            _ => _problem is null ? ValueTask.FromResult<IRegistry?>(_registry) : throw new RegistryException(_problem, RegistryRefusal.Unavailable),
            _lab.State.Findings, new Log(_lab.Time, LogLevel.Info, new RingSink()), _lab.Time);
    }

    public async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        await _lab.DisposeAsync();
    }

    [Fact]
    public async Task A_registry_that_cannot_be_used_is_reported_until_it_can()
    {
        _problem = "The registry has schema version 8";
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Empty(await _lab.State.Findings.OpenAsync(FindingOwners.Cluster, 10, DaemonFixture.None));
        await _monitor.LookAsync(DaemonFixture.None);
        var (_, finding, _) = Assert.Single(await _lab.State.Findings.OpenAsync(FindingOwners.Cluster, 10, DaemonFixture.None));
        Assert.Equal("this coordinator cannot answer other nodes: The registry has schema version 8", finding.Message);

        _problem = null;
        await _monitor.LookAsync(DaemonFixture.None);
        Assert.Empty(await _lab.State.Findings.OpenAsync(FindingOwners.Cluster, 10, DaemonFixture.None));
    }
}
