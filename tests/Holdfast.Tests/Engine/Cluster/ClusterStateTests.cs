using Holdfast.Engine.Cluster;

namespace Holdfast.Tests.Engine.Cluster;

public sealed class ClusterStateTests
{
    [Theory]
    [InlineData(59, false)]
    [InlineData(61, true)]
    [InlineData(null, true)]
    public void A_node_is_silent_a_minute_after_its_report_by_the_clock_of_the_coordinator(int? age, bool isSilent)
    {
        var now = DateTimeOffset.UnixEpoch.AddDays(1);
        var hub = new ClusterNode
        {
            Id = "a",
            Name = "hub",
            Role = NodeRole.Coordinator,
            Seen = now,
        };
        var holder = hub with { Id = "b", Seen = age is { } seconds ? now.AddSeconds(-seconds) : null };
        var view = new ClusterState { Registry = new RegistryVersion(1, "one", 1), Nodes = [hub, holder] };

        Assert.Equal(isSilent, view.IsSilent("b"));
    }
}
