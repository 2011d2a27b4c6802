using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Guarding;

public sealed class PlanGuardTests
{
    private const long Mega = 1_000_000;

    [Theory]
    [Trait("row", "N2")]
    [InlineData(50, 100, false)]
    [InlineData(51, 100, true)]
    [InlineData(100, 1000, false)]
    [InlineData(101, 1000, true)]
    [InlineData(1, 1, false)]
    public void More_than_fifty_files_and_a_tenth_deleted_asks(long removes, long entries, bool asks) =>
        Assert.Equal(asks, Check(Facts(new Tally(), entries) with { RemovedFiles = removes }).Contains("max-delete"));

    [Theory]
    [Trait("row", "N2")]
    [InlineData(9, 10, false)]
    [InlineData(45, 47, true)]
    [InlineData(15, 100, false)]
    [InlineData(51, 100, true)]
    public void More_than_half_of_the_bytes_deleted_asks_however_few_files_they_are(long removed, long held, bool asks) =>
        Assert.Equal(asks, Check(Facts(new Tally(), 100) with { RemovedFiles = 1, RemovedBytes = removed * Mega, DestinationBytes = held * Mega }).Contains("max-delete"));

    [Theory]
    [InlineData(1000, 10d, false)]
    [InlineData(100, 10d, true)]
    [InlineData(100, null, false)]
    public void A_deletion_that_the_trash_cannot_keep_asks(long room, double? trash, bool asks)
    {
        var facts = Facts(new Tally(), 100) with { RemovedFiles = 1, RemovedBytes = 20 * Mega, DestinationBytes = 90 * Mega, Capacity = new Capacity(room * Mega, room * Mega, 0, 0) };
        Assert.Equal(asks, PlanGuard.Check(facts, new GuardRules { TrashPercent = trash }).Count > 0);
    }

    [Fact]
    public void Without_a_limit_nothing_that_is_deleted_asks()
    {
        var facts = Facts(new Tally(), 100) with { RemovedFiles = 100, RemovedBytes = 100 * Mega, DestinationBytes = 100 * Mega, EmptiedTopLevels = [new EmptiedDirectory(TreePath.From("d"), 100, 100 * Mega)] };
        Assert.Empty(PlanGuard.Check(facts, new GuardRules { MaxDelete = new MassLimit(null, null) }));
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData(2, 5, false)]
    [InlineData(50, 100, false)]
    [InlineData(51, 100, true)]
    [InlineData(300, 1000, false)]
    [InlineData(301, 1000, true)]
    public void More_than_fifty_files_and_three_tenths_overwritten_asks(long replaces, long entries, bool asks) =>
        Assert.Equal(asks, Guards(new Tally { Replaces = replaces }, entries).Contains("max-overwrite"));

    [Theory]
    [InlineData(300, 2112, "would delete 300 of 2,112 files (limit 10 %)")]
    [InlineData(51, 100, "would delete 51 of 100 files (limit 50 files)")]
    public void The_limit_that_was_exceeded_is_told(long removes, long entries, string told) =>
        Assert.Equal(told, Assert.Single(PlanGuard.Check(Facts(new Tally(), entries) with { RemovedFiles = removes }, GuardRules.Default)).Message);

    [Theory]
    [Trait("row", "N2")]
    [InlineData(1, 0, false)]
    [InlineData(50, 9, false)]
    [InlineData(51, 0, true)]
    [InlineData(1, 11, true)]
    public void An_emptied_top_level_directory_asks_when_it_held_many_files_or_bytes(long files, long megabytes, bool asks) =>
        Assert.Equal(asks, Check(Facts(new Tally(), 10_000) with { EmptiedTopLevels = [new EmptiedDirectory(TreePath.From("d"), files, megabytes * Mega)], DestinationBytes = 100 * Mega }).Contains("emptied-directory"));

    [Fact]
    [Trait("row", "N2")]
    public void A_source_that_lost_everything_is_not_believed() =>
        Assert.Contains("empty-source", Check(Facts(new Tally(), 10) with { SourceFiles = 0, BaselineFiles = 10 }));

    [Fact]
    [Trait("row", "N2")]
    public void That_a_source_is_empty_may_be_approved_and_is_not_asked_again()
    {
        var facts = Facts(new Tally(), 10) with { SourceFiles = 0, BaselineFiles = 10 };
        Assert.True(Assert.Single(PlanGuard.Check(facts, GuardRules.Default)).MayBeApproved);
        Assert.Empty(PlanGuard.Check(facts with { MayBeEmpty = true }, GuardRules.Default));
    }

    [Fact]
    public void Renames_count_as_neither() => Assert.Empty(Guards(new Tally { Moves = 1000 }, 1000));

    [Fact]
    public void New_files_leave_inodes_for_the_records_in_the_store() =>
        Assert.Contains("free-files", Check(Facts(new Tally { Creates = 10 }, 1) with { NewFiles = 10, Capacity = new Capacity(1000, 900, 1000, 10) }));

    [Fact]
    public void New_bytes_must_fit_with_what_must_stay_free() =>
        Assert.Contains("free-space", Check(Facts(new Tally { Bytes = 90, Creates = 1 }, 1) with { NewBytes = 90, NewFiles = 1, Capacity = new Capacity(1000, 95, 0, 0) }));

    [Fact]
    public void Top_levels_count_files_below_them_only()
    {
        var tops = new TopLevels();
        foreach (var name in new[] { "d/a", "d/b", "e/a", "top" }) tops.Saw(TreePath.From(name));
        foreach (var name in new[] { "d/a", "d/b", "top" }) tops.Plans(Planned(OperationKind.Remove, name));
        Assert.Equal([new EmptiedDirectory(TreePath.From("d"), 2, 0)], tops.Emptied());
    }

    [Theory]
    [InlineData(OperationKind.Create)]
    [InlineData(OperationKind.Move)]
    [InlineData(OperationKind.Link)]
    public void A_top_level_directory_that_gets_another_file_is_not_emptied(OperationKind kind)
    {
        var tops = new TopLevels();
        tops.Saw(TreePath.From("d/a"));
        tops.Plans(Planned(OperationKind.Remove, "d/a"));
        tops.Plans(Planned(kind, "d/b"));
        Assert.Empty(tops.Emptied());
        tops.ForgetPlan();
        tops.Plans(Planned(OperationKind.Remove, "d/a"));
        Assert.Equal([new EmptiedDirectory(TreePath.From("d"), 1, 0)], tops.Emptied());
    }

    private static Operation Planned(OperationKind kind, string path) => new() { Seq = 1, Kind = kind, Path = TreePath.From(path), Reason = "" };

    private static List<string> Guards(Tally tally, long entries) => Check(Facts(tally, entries));

    private static List<string> Check(PlanFacts facts) => [.. PlanGuard.Check(facts, GuardRules.Default).Select(r => r.Guard)];

    private static PlanFacts Facts(Tally tally, long entries) => new() { Tally = tally, DestinationEntries = entries, SourceFiles = 1, BaselineFiles = 1, IsFull = true };
}
