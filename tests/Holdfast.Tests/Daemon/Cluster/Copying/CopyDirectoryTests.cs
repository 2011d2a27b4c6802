using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

[Trait("row", "C13")]
public sealed class CopyDirectoryTests
{
    [Theory]
    [InlineData("spot-1.example.com", "spot-1.example.com")]
    [InlineData("vast/31158", "vast_31158")]
    [InlineData(null, null)]
    public void Merging_finds_the_copy_of_a_node_with_any_name(string? name, string? kept)
    {
        var tree = new TreeId("0123456789abcdef", "games");

        var directory = CopyRuns.DirectoryOf(name, tree);

        Assert.Equal(TreePath.From("a.db"), SharedData.OriginalOf("games", TreePath.From($"{directory}/a.db")));
        var copy = new HeldCopy
        {
            Node = tree.Node,
            Share = tree.Share,
            Store = "copies",
            Rule = "keep",
            Directory = directory,
        };
        Assert.Equal(kept, CopyRuns.NodeNameOf(copy));
    }
}
