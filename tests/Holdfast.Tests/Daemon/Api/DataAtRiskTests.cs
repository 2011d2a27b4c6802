using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Monitoring;
using Holdfast.Engine.Cluster;
using Holdfast.TestKit.Cluster;

namespace Holdfast.Tests.Daemon.Api;

/// <summary>The figure of data that has fewer copies than configured.</summary>
public sealed class DataAtRiskTests
{
    [Fact]
    public async Task The_metric_of_data_at_risk_is_the_sum_of_all_shares()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var stage = await ApiFixture.OpenAsync();
        Assert.Contains("\nholdfast_data_at_risk_bytes 0\n", await ReadAsync(), StringComparison.Ordinal);
        ClusterIdentity.Create(stage.Config.StateDirectory, "hub", stage.Time);
        var registry = await stage.Parts.Services.OpenRegistry!(cancellation);
        await registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["games", "models"], ["copies"], 1)], cancellation);
        var node = new FakeNode("spot", NodeRole.Ephemeral);
        node.Share("games", files: 70);
        node.Share("models", files: 5);
        node.Share("other", files: 1000);
        await registry.AddNodeAsync(node.Node, cancellation);
        await node.ReportAsync(registry, stage.Time, cancellation);
        stage.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Contains("\nholdfast_data_at_risk_bytes 75000\n", await ReadAsync(), StringComparison.Ordinal);

        async Task<string> ReadAsync() => Metrics.ToText(new(await stage.Parts.Overview.ReadAsync(cancellation), 0, stage.Time.GetUtcNow()));
    }
}
