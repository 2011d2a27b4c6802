using Holdfast.Engine.Diffing;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

public sealed class MirrorPlannerTests
{
    [Theory]
    [Trait("row", "L3")]
    [InlineData("", "a=1", "", "mkdir:. create:a finish:.")]
    [InlineData("a=1", "a=1", "a=1", "")]
    [InlineData("a=1", "a=2@2", "a=1", "replace:a finish:.")]
    [InlineData("a=1", "a=1@2", "a=1", "replace?:a finish:.")]
    [InlineData("a=1", "a=1#9", "a=1", "adopt:a")]
    [InlineData("a=1", "a=1%600^2", "a=1", "meta:a")]
    [InlineData("a=1", "a=1", "a=1%600^2", "meta:a")]
    [InlineData("a=1", "a=1^2", "a=1", "adopt:a")]
    [InlineData("a=1 d/", "a=1 d/%700", "a=1 d/", "finish:d")]
    [InlineData("d/ d/a=1", "d/ d/a=1 d/b=1", "d/ d/a=1", "create:d/b finish:d")]
    [InlineData("l->x", "l->y", "l->x", "replace:l finish:.")]
    [InlineData("a=1", "a=1 f!", "a=1", "special!f")]
    public void What_changed_in_the_source_is_carried_and_nothing_else(string baseline, string source, string destination, string plan) =>
        Assert.Equal(plan, Plan(new MirrorRules(), baseline, source, destination));

    [Theory]
    [Trait("row", "L3")]
    [InlineData("a=1", "a=1", "a=1 mine=5", "extraneous!mine")]
    [InlineData("a=1 b=1", "a=1", "a=1 b=1", "vacate:b")]
    [InlineData("a=1", "a=2@2", "a=3@3", "conflict!a")]
    [InlineData("a=1", "a=1", "a=3@3", "conflict!a")]
    [InlineData("a=1 b=1", "a=1", "a=1 b=9@9", "forget:b extraneous!b")]
    [InlineData("", "a=2", "d/ d/mine=1", "create:a adopt:. extraneous!d extraneous!d/mine")]
    public void What_users_of_the_destination_saved_is_never_touched(string baseline, string source, string destination, string plan) =>
        Assert.Equal(Sorted(plan), Sorted(Plan(new MirrorRules(), baseline, source, destination).Replace("finish:. ", "adopt:. ", StringComparison.Ordinal)));

    [Theory]
    [Trait("row", "N11")]
    [InlineData("a=1", "a=1", "adopt:a adopt:.")]
    [InlineData("a=1", "a=1%600", "meta:a adopt:.")]
    [InlineData("a=1", "a=1@7", "adopt?:a adopt:.")]
    [InlineData("a=1", "a=2@7", "adopt:. conflict!a")]
    [InlineData("l->x", "l->x", "adopt:l adopt:.")]
    public void A_first_run_adopts_what_is_there(string source, string destination, string plan) =>
        Assert.Equal(plan, Plan(new MirrorRules(), "", source, destination));

    [Theory]
    [Trait("row", "N2")]
    [InlineData("d/ d/a=1", "d/?", "d/ d/a=1", "unlisted!d")]
    [InlineData("d/ d/a=1", "d/", "d/ d/a=1", "remove:d/a finish:d")]
    public void Below_what_could_not_be_listed_nothing_is_removed(string baseline, string source, string destination, string plan) =>
        Assert.Equal(plan, Plan(new MirrorRules { Extraneous = ExtraneousRule.Delete }, baseline, source, destination));

    [Theory]
    [InlineData("a=1 b=1", "a=1", "a=1 b=1", "remove:b finish:.")]
    [InlineData("d/ d/a=1", "", "d/ d/a=1", "")]
    [InlineData("x=1 d/ d/a=1", "x=1", "x=1 d/ d/a=1", "remove:d/a rmdir:d finish:.")]
    [InlineData("x=1 d/ d/a=1", "x=1", "x=1 d/ d/a=1 d/mine=1", "remove:d/a rmdir:d finish:. extraneous!d/mine")]
    [InlineData("a=1", "a=1", "a=1 mine=1", "extraneous!mine")]
    public void With_extraneous_delete_only_what_was_agreed_on_goes(string baseline, string source, string destination, string plan)
    {
        if (source.Length == 0) source = "keep=1";
        Assert.Equal(plan.Length == 0 ? "remove:d/a rmdir:d create:keep finish:." : plan, Plan(new MirrorRules { Extraneous = ExtraneousRule.Delete }, baseline, source, destination));
    }

    [Theory]
    [InlineData("list", EntryKind.File, "adopt:n acl!n")]
    [InlineData("list", EntryKind.Directory, "adopt:n acl!n")]
    [InlineData("immutable", EntryKind.File, "adopt:n refused!n")]
    [InlineData("immutable", EntryKind.Directory, "adopt:n refused!n")]
    [InlineData("foreign", EntryKind.File, "adopt:n not-owner!n")]
    [InlineData("foreign", EntryKind.Directory, "adopt:n not-owner!n")]
    [InlineData("", EntryKind.File, "meta:n")]
    [InlineData("", EntryKind.Directory, "finish:n")]
    public void A_mode_that_cannot_be_set_is_told_and_agreed_on(string obstacle, EntryKind kind, string expected)
    {
        var source = new Entry { Path = TreePath.From("n"), Kind = kind, Size = kind == EntryKind.File ? 1 : 0, Mtime = 5, Mode = Convert.ToInt32("755", 8), Inode = 1 };
        var there = source with { Mode = Convert.ToInt32("775", 8), Inode = 2, IsImmutable = obstacle == "immutable", Xattrs = Xattrs.None with { HasAcl = obstacle == "list" } };
        var change = new Change { Path = source.Path, IsDirectory = source.IsDirectory, Source = source, Destination = there, SourceState = SideState.Added, DestinationState = SideState.Added };
        var planner = new MirrorPlanner(new MirrorRules(), Fidelity.Full with { MetadataOwner = obstacle == "foreign" ? 1000 : null });

        Assert.True(planner.NeedsAcl(change));
        Assert.Equal(expected, TextTree.Plan(planner, [change]).ToString());
    }

    [Theory]
    [InlineData(7, 7, "adopt:n")]
    [InlineData(7, 8, "meta:n")]
    public void A_time_that_the_destination_keeps_as_the_nearest_it_knows_is_not_set_again(long kept, long now, string expected)
    {
        var source = new Entry { Path = TreePath.From("n"), Kind = EntryKind.File, Size = 1, Mtime = long.MaxValue, Inode = 1, Ctime = 2 };
        var there = source with { Mtime = kept, Inode = 2 };
        var known = new BaselineEntry { Path = source.Path, Kind = EntryKind.File, Size = 1, Source = Stamp.Of(source), Destination = Stamp.Of(there) };
        var change = new Change { Path = source.Path, IsDirectory = false, Baseline = known, Source = source, Destination = there with { Mtime = now }, SourceState = SideState.Suspect, DestinationState = SideState.Suspect };

        Assert.Equal(expected, TextTree.Plan(new MirrorPlanner(new MirrorRules(), Fidelity.Full), [change]).ToString());
    }

    [Fact]
    public void With_conflict_overwrite_theirs_is_replaced() =>
        Assert.Equal("replace:a finish:.", Plan(new MirrorRules { Conflict = ConflictRule.Overwrite }, "a=1", "a=1", "a=3@3"));

    // A file that is another one with the same size and date may have new content.
    [Theory]
    [InlineData("a=1", false, false, "conflict!a")]
    [InlineData("a=1#9", true, false, "conflict!a")]
    [InlineData("a=1#9", false, false, "replace:a finish:.")]
    [InlineData("a=2@2", false, false, "replace:a finish:.")]
    [InlineData("a=1", false, true, "replace:a finish:.")]
    public void A_backup_saves_what_may_be_new_and_keeps_what_others_changed_alone(string source, bool isRead, bool wasGone, string plan)
    {
        var changes = TextTree.Diff("a=1", source, "a=3@3").Select(change => change.IsDirectory ? change : change with { IsSourceRead = isRead, Baseline = change.Baseline! with { GoneAt = wasGone ? 1 : 0 } });
        Assert.Equal(plan, TextTree.Plan(new MirrorPlanner(new MirrorRules { IsBackup = true }, Fidelity.Full), changes).ToString());
    }

    [Fact]
    public void An_archive_says_nothing_of_what_others_keep_beside_it()
    {
        Assert.Equal("adopt:. extraneous!b", Plan(new MirrorRules { IsBackup = true }, "", "a=1", "a=1 b=1").Replace("adopt:a ", "", StringComparison.Ordinal));
        Assert.Equal("adopt:.", Plan(new MirrorRules { IsBackup = true, IsArchive = true }, "", "a=1", "a=1 b=1").Replace("adopt:a ", "", StringComparison.Ordinal));
    }

    [Fact]
    public void A_copy_never_removes_and_records_what_its_source_has_lost() =>
        Assert.Equal("vacate:b extraneous!b", Plan(new MirrorRules { IsCopy = true, Extraneous = ExtraneousRule.Delete }, "a=1 b=1", "a=1", "a=1 b=1"));

    [Theory]
    [Trait("row", "N6")]
    [InlineData("", "a=1%600", "a=1%644*2", "replace:a adopt:.")]
    [InlineData("a=1", "a=1%600^2", "a=1*2^2", "replace:a finish:.")]
    public void Metadata_is_not_set_through_names_this_job_did_not_make(string baseline, string source, string destination, string plan) =>
        Assert.Equal(plan.Replace("adopt:.", "finish:.", StringComparison.Ordinal), Plan(new MirrorRules(), baseline, source, destination));

    [Theory]
    [InlineData("big=9", "big=10@2", "big=9", "max-size!big")]
    [InlineData("big=9", "big=9", "big=9", "")]
    [InlineData("big=9", "big=9%600^2", "big=9", "")]
    [InlineData("", "big=10", "big=10", "adopt:.")]
    [InlineData("", "big=10", "big=11", "adopt:. max-size!big")]
    [InlineData("", "big=10", "", "mkdir:. finish:. max-size!big")]
    public void Files_above_the_size_limit_are_neither_carried_nor_removed_and_reported_unless_their_copy_is_complete(string baseline, string source, string destination, string plan) =>
        Assert.Equal(plan, Plan(new MirrorRules { MaxSize = 5, Extraneous = ExtraneousRule.Delete }, baseline, source, destination));

    [Theory]
    [InlineData(5, 5, null)]
    [InlineData(95, 95, "info min-age")]
    [InlineData(5, 95, null)]
    [InlineData(900, 5, null)]
    [InlineData(900, 95, "info min-age")]
    [InlineData(900, 900, "warning min-age")]
    public void A_date_in_the_future_does_not_make_a_file_new(long date, long changed, string? expected)
    {
        var source = new Entry { Path = TreePath.From("n"), Kind = EntryKind.File, Size = 1, Mtime = date, Ctime = changed, Inode = 1 };
        var change = new Change { Path = source.Path, IsDirectory = false, Source = source, SourceState = SideState.Added, DestinationState = SideState.Absent };
        var plan = TextTree.Plan(new MirrorPlanner(new MirrorRules { ModifiedBefore = 90, Now = 100 }, Fidelity.Full), [change]);

        Assert.Equal(expected is null, plan.Operations.Any(operation => operation.Kind == OperationKind.Create));
        Assert.Equal(expected, plan.Findings.Select(finding => $"{finding.Severity.ToString().ToLowerInvariant()} {finding.Code}").SingleOrDefault());
    }

    [Theory]
    [InlineData(false, Severity.Warning)]
    [InlineData(true, Severity.Info)]
    public void A_file_system_that_is_left_out_is_a_warning_unless_it_stores_nothing(bool isVirtual, Severity severity)
    {
        var source = new Entry { Path = TreePath.From("photos"), Kind = EntryKind.Directory, IsMountPoint = true, IsVirtual = isVirtual, Unlisted = "another file system is mounted here" };
        var change = new Change { Path = source.Path, IsDirectory = true, Source = source, SourceState = SideState.Added, DestinationState = SideState.Absent };

        var finding = Assert.Single(TextTree.Plan(new MirrorPlanner(new MirrorRules(), Fidelity.Full), [change]).Findings);
        Assert.Equal(("mount-skipped", severity), (finding.Code, finding.Severity));
        Assert.Contains("mounts: include", finding.Advice, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L3")]
    public void A_link_that_the_destination_cannot_keep_is_reported_and_only_recorded() =>
        Assert.Equal("create:a adopt:l finish:. symlink-skipped!l", TextTree.Plan(new MirrorPlanner(new MirrorRules(), Fidelity.Full with { Symlinks = false }), TextTree.Diff("b=1", "b=1 a=1 l->a", "b=1")).ToString());

    [Theory]
    [Trait("row", "D12")]
    [InlineData("d/ d/a=1", "", "mkdir:. mkdir:d create:d/a finish:d finish:.")]
    [InlineData("d/ d/a=1", "d/", "create:d/a adopt:d adopt:.")]
    public void A_directory_that_bears_no_time_leaves_that_of_the_destination(string source, string destination, string plan)
    {
        var changes = TextTree.Diff("", source, destination).Select(change => change.Path == TreePath.From("d") ? change with { Source = change.Source! with { Mtime = 0, Ctime = 0 } } : change);
        Assert.Equal(Sorted(plan), Sorted(TextTree.Plan(new MirrorPlanner(new MirrorRules(), new Fidelity { MtimeGrain = 1, CaseSensitive = true }), changes).ToString()));
    }

    [Theory]
    [InlineData("a=1#9")]
    [InlineData("a=1^2")]
    [InlineData("a=1%600^2")]
    public void A_file_whose_number_or_status_changed_is_compared_by_content_unless_it_was_read(string source) =>
        Assert.Equal("replace?:a finish:.", TextTree.Plan(new MirrorPlanner(new MirrorRules(), Fidelity.Full), TextTree.Diff("a=1", source, "a=1")).ToString());

    [Theory]
    [Trait("row", "N2")]
    [InlineData("m/ m/a=1", "m/")]
    [InlineData("m/ m/a=1", "")]
    [InlineData("m/ m/a=1", "m/ m/a=9@9 m/b=1")]
    [InlineData("m/ m/d/ m/d/a=1", "m/ m/d/")]
    public void Below_a_missing_mount_nothing_is_decided(string baseline, string source)
    {
        foreach (var rules in new[] { new MirrorRules { Extraneous = ExtraneousRule.Delete }, new MirrorRules { IsBackup = true }, new MirrorRules { IsCopy = true }, new MirrorRules { Conflict = ConflictRule.Overwrite } })
        {
            var options = new DiffOptions(Fidelity.Full) { MissingMounts = [TreePath.From("m")] };
            Assert.Equal("", TextTree.Plan(new MirrorPlanner(rules, Fidelity.Full), TextTree.Diff(baseline, source, baseline, options)).ToString());
        }
    }

    [Fact]
    public void A_directory_that_held_a_missing_mount_is_kept_while_its_own_files_go()
    {
        var options = new DiffOptions(Fidelity.Full) { MissingMounts = [TreePath.From("p/m")] };
        Assert.Equal("remove:p/k", TextTree.Plan(new MirrorPlanner(new MirrorRules { Extraneous = ExtraneousRule.Delete }, Fidelity.Full), TextTree.Diff("p/ p/k=1 p/m/ p/m/a=1", "", "p/ p/k=1 p/m/ p/m/a=1", options)).ToString());
    }

    [Theory]
    [InlineData("x=1", "x/ x/a=1", "x=1", "remove:x mkdir:x create:x/a finish:x finish:.")]
    [InlineData("x=1 x-=1", "x-=1 x/ x/a=1", "x=1 x-=1", "remove:x mkdir:x create:x/a finish:x finish:.")]
    [InlineData("x->y", "x/", "x->y", "remove:x mkdir:x finish:x finish:.")]
    [InlineData("x/ x/a=1", "x=1", "x/ x/a=1", "rmdir:x remove:x/a create:x finish:.")]
    [InlineData("x/ x/a=1 x/d/ x/d/b=1", "x->y", "x/ x/a=1 x/d/ x/d/b=1", "rmdir:x remove:x/a rmdir:x/d remove:x/d/b create:x finish:.")]
    [InlineData("x=1", "x->y", "x=1", "replace:x finish:.")]
    [InlineData("x->y", "x=1", "x->y", "replace:x finish:.")]
    [InlineData("x=1", "x=1 y=1 y/ y/a=1", "x=1", "create:y mkdir:y create:y/a finish:y finish:.")]
    public void A_change_of_kind_arrives_whatever_is_kept_otherwise(string baseline, string source, string destination, string plan)
    {
        foreach (var rules in new[] { new MirrorRules(), new MirrorRules { Extraneous = ExtraneousRule.Delete }, new MirrorRules { IsCopy = true }, new MirrorRules { IsBackup = true } })
            Assert.Equal(Sorted(plan), Sorted(Plan(rules, baseline, source, destination)));
    }

    [Theory]
    [InlineData("", "x/ x/a=1", "x=5", "adopt:. conflict!x")]
    [InlineData("x=1", "x/ x/a=1", "x=5@5", "forget:x conflict!x")]
    [InlineData("", "x=1", "x/ x/mine=1", "adopt:. extraneous!x extraneous!x/mine conflict!x")]
    [InlineData("x/ x/a=1", "x=1", "x/ x/mine=1 x/z=1", "rmdir:x forget:x/a adopt:. extraneous!x/mine extraneous!x/z conflict!x")]
    public void What_others_saved_under_the_name_of_another_kind_stays(string baseline, string source, string destination, string plan) =>
        Assert.Equal(Sorted(plan), Sorted(Plan(new MirrorRules(), baseline, source, destination).Replace("finish:.", "adopt:.", StringComparison.Ordinal)));

    [Theory]
    [InlineData("", "x/ x/a=1", "x=5", "remove:x mkdir:x create:x/a finish:x finish:.")]
    [InlineData("", "x=1", "x/ x/mine=1", "rmdir:x remove:x/mine create:x finish:.")]
    public void With_conflict_overwrite_theirs_makes_way_for_another_kind(string baseline, string source, string destination, string plan) =>
        Assert.Equal(Sorted(plan), Sorted(Plan(new MirrorRules { Conflict = ConflictRule.Overwrite }, baseline, source, destination)));

    [Theory]
    [InlineData("x!", "vacate:x vacate:x/in special!x")]
    [InlineData("x=9", "vacate:x vacate:x/in max-size!x")]
    public void What_is_not_carried_replaces_no_directory(string source, string plan) =>
        Assert.Equal(Sorted($"{plan} extraneous!x"), Sorted(Plan(new MirrorRules { MaxSize = 5 }, "x/ x/in=1", source, "x/ x/in=1")));

    [Fact]
    public void A_file_that_became_special_is_gone_from_the_source() =>
        Assert.Equal("remove:a finish:. special!a", Plan(new MirrorRules { Extraneous = ExtraneousRule.Delete }, "a=1 b=1", "a! b=1", "a=1 b=1"));

    [Fact]
    public void A_directory_that_could_not_be_read_is_not_removed() =>
        Assert.Equal("unlisted!x", Plan(new MirrorRules { Extraneous = ExtraneousRule.Delete }, "x/ x/a=1 b=1", "b=1", "x/? b=1"));

    [Fact]
    public void Neither_is_a_directory_above_it_but_what_else_is_in_there_goes() =>
        Assert.Equal("remove:o/x/b rmdir:o/x/z unlisted!o/x/y",
            Plan(new MirrorRules { Extraneous = ExtraneousRule.Delete }, "o/ o/x/ o/x/y/ o/x/y/a=1 o/x/z/ o/x/b=1 c=1", "c=1", "o/ o/x/ o/x/y/? o/x/z/ o/x/b=1 c=1"));

    // Content is the same under the same size and date, as if it had been read.
    [Theory]
    [InlineData("a=1#9", HardLinkState.AsInSource, "adopt:a")]
    [InlineData("a=1#9", HardLinkState.Outdated, "adopt:a")]
    [InlineData("a=1#9", HardLinkState.Separated, "replace:a finish:.")]
    [InlineData("a=1%600^2", HardLinkState.AsInSource, "meta:a")]
    [InlineData("a=1%600^2", HardLinkState.Outdated, "replace:a finish:.")]
    [InlineData("a=1@2", HardLinkState.AsInSource, "replace?:a finish:.")]
    [InlineData("a=1@2", HardLinkState.Outdated, "replace:a finish:.")]
    public void Metadata_is_never_set_on_a_file_that_has_names_of_others(string source, HardLinkState links, string plan)
    {
        var changes = TextTree.Diff("a=1", source, "a=1").Select(change => change.IsDirectory ? change : change with
        {
            HardLinks = links,
            IsSourceRead = change.SourceState is SideState.Suspect or SideState.Metadata,
            Baseline = change.Baseline! with { Links = 2 },
            Destination = change.Destination! with { Links = 2 },
        });

        Assert.Equal(plan, TextTree.Plan(new MirrorPlanner(new MirrorRules(), Fidelity.Full), changes).ToString());
    }

    private static string Plan(MirrorRules rules, string baseline, string source, string destination) =>
        TextTree.Plan(new MirrorPlanner(rules, Fidelity.Full), TextTree.Diff(baseline, source, destination).Select(change => change.SourceState is SideState.Suspect or SideState.Metadata ? change with { IsSourceRead = true } : change)).ToString();

    private static string Sorted(string plan) => string.Join(' ', plan.Split(' ').Order(StringComparer.Ordinal));
}
