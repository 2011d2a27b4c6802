using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

public sealed class VerifyPlannerTests
{
    [Theory]
    [Trait("row", "N4")]
    [InlineData(0, SideState.Same, "source: missing")]
    [InlineData(1_800_000_000, SideState.Same, "")]
    [InlineData(1_800_000_000, SideState.Content, "destination: content differs from the record")]
    [InlineData(1_800_000_000, SideState.Removed, "destination: missing")]
    public void What_a_backup_keeps_of_a_file_that_is_gone_is_as_it_should_be_as_long_as_it_is_whole(long goneAt, SideState destination, string found)
    {
        var there = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = 5, Inode = 7 };
        var known = new BaselineEntry { Path = there.Path, Kind = EntryKind.File, Size = 1, Source = Stamp.Of(there), Destination = Stamp.Of(there), GoneAt = goneAt };
        var plan = new PlanText();

        new VerifyPlanner(0, 0, [], new MirrorRules { IsBackup = true }).Take(
            new Change { Path = there.Path, IsDirectory = false, Baseline = known, SourceState = SideState.Removed, Destination = destination == SideState.Removed ? null : there, DestinationState = destination }, plan);

        Assert.Equal(found, string.Join("; ", plan.Findings.Select(finding => finding.Message)));
        Assert.Empty(plan.Operations);
    }

    [Theory]
    [Trait("row", "N3")]
    [InlineData(EntryKind.Directory, false, ExtraneousRule.Keep, "")]
    [InlineData(EntryKind.Directory, false, ExtraneousRule.Delete, "source: missing")]
    [InlineData(EntryKind.Directory, true, ExtraneousRule.Keep, "")]
    [InlineData(EntryKind.File, true, ExtraneousRule.Keep, "")]
    [InlineData(EntryKind.File, false, ExtraneousRule.Keep, "source: missing")]
    public void What_the_next_run_will_keep_is_as_it_should_be(EntryKind kind, bool isCopy, ExtraneousRule extraneous, string found)
    {
        var there = new Entry { Path = TreePath.From("d"), Kind = kind, Mtime = 5, Inode = 7 };
        var known = new BaselineEntry { Path = there.Path, Kind = kind, Source = Stamp.Of(there), Destination = Stamp.Of(there) };
        var plan = new PlanText();

        new VerifyPlanner(0, 0, [], new MirrorRules { IsCopy = isCopy, Extraneous = extraneous }).Take(
            new Change { Path = there.Path, IsDirectory = there.IsDirectory, Baseline = known, SourceState = SideState.Removed, Destination = there, DestinationState = SideState.Same }, plan);

        Assert.Equal(found, string.Join("; ", plan.Findings.Select(finding => finding.Message)));
    }

    [Theory]
    [Trait("row", "N3")]
    [InlineData(SideState.Content, SideState.Same, Severity.Info)]
    [InlineData(SideState.Metadata, SideState.Same, Severity.Info)]
    [InlineData(SideState.Removed, SideState.Same, Severity.Info)]
    [InlineData(SideState.Content, SideState.Metadata, Severity.Warning)]
    [InlineData(SideState.Same, SideState.Metadata, Severity.Warning)]
    [InlineData(SideState.Content, SideState.Content, Severity.Error)]
    [InlineData(SideState.Content, SideState.Removed, Severity.Error)]
    public void Work_in_the_source_since_the_last_run_is_no_reason_for_a_warning_but_a_changed_copy_is(SideState source, SideState destination, Severity severity)
    {
        var there = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = 5, Inode = 7 };
        var known = new BaselineEntry { Path = there.Path, Kind = EntryKind.File, Size = 1, Source = Stamp.Of(there), Destination = Stamp.Of(there) };

        Assert.Equal(severity, SeverityOf(new Change
        {
            Path = there.Path, IsDirectory = false, Baseline = known,
            Source = source == SideState.Removed ? null : there, SourceState = source,
            Destination = destination == SideState.Removed ? null : there, DestinationState = destination,
        }));
    }

    [Fact]
    [Trait("row", "N3")]
    public void A_file_that_is_new_in_the_source_is_no_reason_for_a_warning()
    {
        var there = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = 5, Inode = 7 };
        Assert.Equal(Severity.Info, SeverityOf(new Change { Path = there.Path, IsDirectory = false, Source = there, SourceState = SideState.Added, DestinationState = SideState.Absent }));
    }

    [Theory]
    [Trait("row", "N3")]
    [InlineData(false, "source: missing; source: all files are missing")]
    [InlineData(true, "source: missing")]
    public void A_source_that_has_lost_all_its_files_is_a_reason_for_a_warning(bool hasOthers, string found)
    {
        var there = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = 5, Inode = 7 };
        var known = new BaselineEntry { Path = there.Path, Kind = EntryKind.File, Size = 1, Source = Stamp.Of(there), Destination = Stamp.Of(there) };
        var (plan, planner) = (new PlanText(), new VerifyPlanner(0, 0, [], new MirrorRules()));
        var change = new Change { Path = there.Path, IsDirectory = false, Baseline = known, SourceState = SideState.Removed, Destination = there, DestinationState = SideState.Same };

        planner.Take(change, plan);
        if (hasOthers) planner.Take(change with { Source = there, SourceState = SideState.Same }, plan);
        planner.Finish(plan);

        Assert.Equal(found, string.Join("; ", plan.Findings.Select(finding => finding.Message)));
    }

    private static Severity SeverityOf(Change change)
    {
        var plan = new PlanText();
        new VerifyPlanner(0, 0, [], new MirrorRules()).Take(change, plan);
        return Assert.Single(plan.Findings).Severity;
    }
}
