using Holdfast.Engine.Cluster;

namespace Holdfast.Tests.Engine.Cluster;

/// <summary>What is said of a tree with too few copies.</summary>
[Trait("row", "C1")]
public sealed class CopyRulesTests
{
    [Theory]
    [InlineData(59, false)]
    [InlineData(60, true)]
    public void A_machine_that_has_never_reported_to_a_recovered_registry_is_archived_after_an_hour_too(int minutes, bool isArchivable)
    {
        var tree = new KnownTree { Id = new TreeId("late", "games"), IsEphemeral = true, Gone = TimeSpan.FromMinutes(minutes) };
        Assert.Equal(isArchivable, CopyRules.IsArchivable(tree, "games", TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void That_a_tree_cannot_be_read_is_said_before_where_its_copies_could_go()
    {
        var tree = new KnownTree { Id = new TreeId("hub", "games.studio"), Session = "s", Generation = 1, Unnamed = 1, IsShared = true, Problem = "the directory does not exist" };
        var rule = new ReplicationRule("keep", ["games"], ["copies"], 2);
        var status = CopyRules.Describe(tree, rule, [], default, "no store has room", DateTimeOffset.UnixEpoch);
        Assert.Equal("its node cannot read it: the directory does not exist", status.Reason);
    }
}
