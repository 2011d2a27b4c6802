using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Cluster;

/// <summary>Which set a job distributes.</summary>
[Trait("row", "C6")]
public sealed class SetRulesTests
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);
    private static readonly MassLimit Tenth = new(10, 50);

    [Fact]
    public void The_newest_set_is_distributed_whoever_made_it()
    {
        var (old, late) = (Offer("a", Set("old"), minutes: 90), Offer("b", Set("new"), minutes: 5));
        Assert.Same(late, SetRules.FindNewer([old, late], Delivery(null), Quiet, null));
        Assert.Same(late, SetRules.FindNewer([old, late], Delivery(old), Quiet, null));
        Assert.Null(SetRules.FindNewer([old, late], Delivery(late), Quiet, null));
    }

    [Fact]
    public void An_older_set_replaces_a_newer_one_only_where_that_was_made()
    {
        var (present, old) = (Offer("a", Set("new"), minutes: 5), Offer("b", Set("old"), minutes: 90));
        var delivery = Delivery(present);
        Assert.Null(SetRules.FindNewer([old], delivery with { From = ["c"] }, Quiet, null));
        Assert.Null(SetRules.FindNewer([old, present with { Silence = TimeSpan.FromMinutes(5) }], delivery, Quiet, null));
        var restored = Offer("a", Set("restored"), minutes: 500);
        Assert.Same(restored, SetRules.FindNewer([restored], delivery, Quiet, null));
        // Its node is gone, and nobody has a copy.
        Assert.Same(old, SetRules.FindNewer([old], delivery, Quiet, null));
    }

    [Fact]
    public void A_set_that_is_being_written_is_not_complete()
    {
        var present = Offer("a", Set("old"), minutes: 90);
        var writing = Offer("a", Set("new"), minutes: 0);
        Assert.Null(SetRules.FindNewer([writing with { Report = writing.Report with { Quiet = TimeSpan.FromSeconds(10) } }], Delivery(present), Quiet, null));
        Assert.Null(SetRules.FindNewer([writing with { Report = writing.Report with { IsChanging = true } }], Delivery(present), Quiet, null));
        Assert.Null(SetRules.FindNewer([writing with { Report = writing.Report with { Set = null } }], Delivery(present), Quiet, null));
        Assert.Same(writing, SetRules.FindNewer([writing], Delivery(present), Quiet, null));
    }

    [Fact]
    public void With_a_marker_a_set_is_complete_when_that_is_its_newest_file()
    {
        var offer = Offer("a", Set("new") with { Newest = "hex8/_SUCCESS" }, minutes: 5);
        Assert.Same(offer, SetRules.FindNewer([offer], Delivery(null), Quiet, "_SUCCESS"));
        var written = Offer("a", Set("new") with { Newest = "hex8/2p.npz" }, minutes: 5);
        Assert.Null(SetRules.FindNewer([written], Delivery(null), Quiet, "_SUCCESS"));
        Assert.Equal("its newest file is hex8/2p.npz, not _SUCCESS", SetRules.Explain(written.Report, Quiet, "_SUCCESS"));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(10, 500)]
    public void A_marker_may_have_the_time_of_the_last_file(int maxNames, long size)
    {
        using var builder = new FileSetBuilder(maxNames);
        foreach (var file in (SetFile[])[new("_SUCCESS", size), new("manifest.json", 20)])
            builder.Add((file with { Mtime = 7 }).ToEntry());

        Assert.Null(SetRules.Explain(Offer("a", builder.Build(), minutes: 5).Report, Quiet, "_SUCCESS"));
    }

    [Fact]
    public void A_much_smaller_set_needs_approval()
    {
        var before = Set("old", 12, 500_000_000);
        Assert.Null(SetRules.FindLoss(before, Set("new", 12, 480_000_000), Tenth));
        Assert.Null(SetRules.FindLoss(before, Set("new", 14, 500_000_000), Tenth));
        Assert.Contains("lacks 2 files of the one before: 10.npz, 11.npz", SetRules.FindLoss(before, Set("new", 10, 500_000_000), Tenth), StringComparison.Ordinal);
        Assert.Contains("limit 10 %", SetRules.FindLoss(before, Set("new", 12, 400_000_000), Tenth), StringComparison.Ordinal);
        Assert.Null(SetRules.FindLoss(before, Set("new", 3, 10), new MassLimit(null, null)));
    }

    [Fact]
    public void One_file_that_lost_its_content_needs_approval_however_large_the_set_is()
    {
        var before = Set("old", 20, 500_000_000);
        var after = before with { Id = "new", Bytes = before.Bytes - 500_000_000, Names = [new SetFile("0.npz", 12), .. before.Names.Skip(1)] };
        Assert.Contains("0.npz has 12 B in the new set", SetRules.FindLoss(before, after, Tenth), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(24_000, 0, true)]
    [InlineData(24_000, 8_000, false)]
    [InlineData(500, 0, false)]
    public void A_small_file_needs_approval_only_when_it_is_all_but_empty(long before, long after, bool isAsked)
    {
        static FileSet Of(string id, long size) => new() { Id = id, Files = 1, Bytes = size, Names = [new SetFile("train.csv", size)] };

        Assert.Equal(isAsked, SetRules.FindLoss(Of("old", before), Of("new", after), Tenth) is not null);
    }

    [Theory]
    [InlineData("role:trainer", true)]
    [InlineData("role:ephemeral", true)]
    [InlineData("sets", true)]
    [InlineData("role:sets", false)]
    [InlineData("trainer", false)]
    [InlineData("role:storage", false)]
    public void A_store_receives_by_its_name_its_labels_and_the_role_of_its_node(string to, bool isReceiver)
    {
        var receiver = new ReceiverReport { Store = "sets", Share = "training", Labels = ["trainer"], IsLocal = true };
        var delivery = new SetDelivery { Job = "sets", Share = "training", To = [to] };
        Assert.Equal(isReceiver, delivery.IsFor(receiver, NodeRole.Ephemeral));
        Assert.False(delivery.IsFor(receiver with { Share = "models" }, NodeRole.Ephemeral));
        // The role of a node says nothing about a machine that it reaches over SSH.
        Assert.Equal(isReceiver && to != "role:ephemeral", delivery.IsFor(receiver with { IsLocal = false }, NodeRole.Ephemeral));
    }

    [Theory]
    [InlineData("training@20261222-112431-1a2b3c4d5e6f7a8b", true)]
    [InlineData("training", false)]
    [InlineData("training@", false)]
    [InlineData("training@..", false)]
    [InlineData("training@a/b", false)]
    public void Only_names_with_an_id_are_those_of_sets(string name, bool isSet) => Assert.Equal(isSet, SetName.Parse(name) is { Share: "training" });

    private static FileSet Set(string id, int files = 3, long size = 1000) =>
        new() { Id = id, Files = files, Bytes = files * size, Names = [.. Enumerable.Range(0, files).Select(number => new SetFile($"{number}.npz", size))] };

    private static KnownSet Offer(string node, FileSet set, int minutes) =>
        new(new ClusterNode { Id = node, Name = node, Role = NodeRole.Source }, new SetReport { Share = "training", Set = set, Age = TimeSpan.FromMinutes(minutes), Quiet = TimeSpan.FromMinutes(2) }, TimeSpan.Zero);

    private static SetDelivery Delivery(KnownSet? present) =>
        new() { Job = "sets", Share = "training", Set = present?.Report.Set, Origin = present?.Node.Id, Age = present?.Report.Age ?? TimeSpan.Zero };
}
