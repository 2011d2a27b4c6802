using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Monitoring.Health;

namespace Holdfast.Tests.Daemon.Monitoring.Health;

public sealed class CheckResultsTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Status_is_not_healthy_while_an_older_system_keeps_the_same_data()
    {
        var config = new LabConfig(_lab);
        var watch = new CheckResults(config.Health());
        config.LegacyMachine.Files["/etc/cron.d/ai-lab"] =
            "*/5 * * * * root /opt/platform/automated-data-sync.sh --once\n";

        await watch.UpdateAsync(DaemonFixture.None);
        var daemon = new DaemonStatus(42, _lab.Time.GetUtcNow(), []);
        var status = (await config.Status.ReadAsync(daemon, true, DaemonFixture.None)).Row;
        Assert.Equal((1, "errors"), (status.Errors, status.Health));
        Assert.Contains("another sync program works on the same data", status.Summary, StringComparison.Ordinal);
        Assert.Contains("/opt/platform/automated-data-sync.sh", status.Findings[0].Message, StringComparison.Ordinal);
        Assert.StartsWith("sed -i ", status.Findings[0].Advice, StringComparison.Ordinal);
        Assert.Equal(0, (await config.Status.ReadAsync(null, false, DaemonFixture.None)).Row.Errors);

        config.LegacyMachine.Files.Clear();
        await watch.UpdateAsync(DaemonFixture.None);
        Assert.Equal(0, (await config.Status.ReadAsync(daemon, true, DaemonFixture.None)).Row.Errors);
    }
}
