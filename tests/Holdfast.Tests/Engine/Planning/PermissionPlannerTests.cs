using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

public sealed class PermissionPlannerTests
{
    private static readonly PermissionRules Lab = new() { DirectoryMode = ModeRule.Parse("775"), FileMode = ModeRule.Parse("664") };

    [Theory]
    [Trait("row", "L2")]
    [InlineData("a=1%664 d/%775", ".")]
    [InlineData("a=1%600 d/%775", ". a")]
    [InlineData("a=1%6664 d/%2775", ". a")]
    [InlineData("d/%2700", ". d")]
    [InlineData("l->x f!", ".")]
    public void Only_what_is_wrong_is_touched(string tree, string touched) => Assert.Equal(touched, Touched(tree));

    [Fact]
    [Trait("row", "L2")]
    public void A_setgid_directory_stays_setgid() =>
        Assert.Equal(Convert.ToInt32("2775", 8), Plan("d/%2700").Operations.Single(o => o.Path == TreePath.From("d")).Metadata!.Mode);

    [Theory]
    [Trait("row", "N6")]
    [InlineData("a=1%600*2#5", "", "hard-link!a")]
    [InlineData("a=1%600*2#5 b=1%600*2#5", "a", "")]
    [InlineData("a=1%664*2#5", "", "")]
    public void A_file_with_names_outside_the_tree_is_left_alone(string tree, string touched, string findings)
    {
        var plan = Plan(tree);
        Assert.Equal(touched, string.Join(' ', plan.Operations.Where(o => !o.Path.IsRoot).Select(o => o.Path)));
        Assert.Equal(findings, string.Join(' ', plan.Findings.Select(f => $"{f.Code}!{f.Path}")));
    }

    [Theory]
    [Trait("row", "N6")]
    [InlineData("shared/a=1%600*2#5 users/a=1%600*2#5", "", "hard-link!shared/a")]
    [InlineData("users/a=1%600*2#5 users/b=1%600*2#5", "users/a", "")]
    public void A_link_into_another_part_does_not_bring_a_file_under_the_rules_of_that_part(string tree, string touched, string findings)
    {
        var rules = new PermissionRules { FileMode = ModeRule.Parse("660"), Parts = [new PermissionRule(PathPattern.Parse("users"), new PermissionSettings { FileMode = ModeRule.Parse("a+rw") })] };
        var plan = TextTree.Plan(new PermissionPlanner(rules, Fidelity.Full), TextTree.Diff("", "", tree));
        Assert.Equal(touched, string.Join(' ', plan.Operations.Select(o => o.Path)));
        Assert.Equal(findings, string.Join(' ', plan.Findings.Select(f => $"{f.Code}!{f.Path}")));
    }

    [Fact]
    public void Without_the_power_to_change_owners_a_wrong_owner_is_not_planned_for_ever() =>
        Assert.Empty(TextTree.Plan(new PermissionPlanner(new PermissionRules { Uid = 77 }, Fidelity.Full with { Owner = false }), TextTree.Diff("", "", "a=1")).Operations);

    [Theory]
    [InlineData("list", AclRule.Skip, "", "refused")]
    [InlineData("list", AclRule.Overwrite, "Mode", "")]
    [InlineData("immutable", AclRule.Overwrite, "", "refused")]
    [InlineData("foreign", AclRule.Overwrite, "", "not-owner")]
    [InlineData("", AclRule.Skip, "Mode", "")]
    public void What_cannot_be_put_right_is_not_planned_but_told_with_the_remedy(string obstacle, AclRule acl, string parts, string code)
    {
        var entry = new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Convert.ToInt32("750", 8), Uid = 5, IsImmutable = obstacle == "immutable", Xattrs = Xattrs.None with { HasAcl = obstacle == "list" } };
        var change = new Change { Path = entry.Path, IsDirectory = true, Destination = entry, SourceState = SideState.Absent, DestinationState = SideState.Added };
        var planner = new PermissionPlanner(Lab with { Acl = acl }, Fidelity.Full with { MetadataOwner = obstacle == "foreign" ? 1000 : null });

        var plan = TextTree.Plan(planner, [change]);

        Assert.Equal(acl == AclRule.Skip, planner.NeedsAcl(change));
        Assert.Equal(parts, string.Join(' ', plan.Operations.Select(operation => operation.Metadata!.Parts)));
        Assert.Equal(code, string.Join(' ', plan.Findings.Select(finding => finding.Code)));
        Assert.All(plan.Findings, finding => Assert.NotNull(finding.Advice));
    }

    [Fact]
    public void An_upload_whose_mode_switches_its_access_control_list_off_gets_the_mode_of_the_job()
    {
        var entry = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Mode = Modes.O600, Xattrs = Xattrs.None with { HasAcl = true } };
        var change = new Change { Path = entry.Path, IsDirectory = false, Destination = entry, SourceState = SideState.Absent, DestinationState = SideState.Added };

        var plan = TextTree.Plan(new PermissionPlanner(Lab, Fidelity.Full), [change]);

        Assert.True(Assert.Single(plan.Operations).Metadata!.Parts.HasFlag(MetadataParts.Mode));
        Assert.Empty(plan.Findings);
    }

    private static string Touched(string tree) => string.Join(' ', Plan(tree).Operations.Select(o => o.Path));

    private static PlanText Plan(string tree) => TextTree.Plan(new PermissionPlanner(Lab, Fidelity.Full), TextTree.Diff("", "", tree));
}
