using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Configuration;

[Trait("row", "L2")]
public sealed class PermissionRulesTests
{
    private const string Lab = """
        stores:
          lab: { kind: local, path: /srv/lab }
        jobs:
          rights:
            kind: permissions
            store: lab
            owner: "1000:1000"
            rules:
              - { path: users/*/.ssh, files: "600" }
              - { path: users, owner: "1000:100", directories: u+rwx, files: u+rw }
              - path: shared
                owner: "labuser:docker"

        """;

    [Theory]
    [InlineData("users/ann/a", 1000, 100, "u+rw")]
    [InlineData("users/ann/.ssh/key", null, null, "600")]
    [InlineData("shared", 1001, 999, null)]
    [InlineData("readme.md", 1000, 1000, null)]
    public void The_first_rule_that_matches_applies_instead_of_the_settings_of_the_job(string path, int? uid, int? gid, string? files)
    {
        var config = Reading.Good(Lab);
        var settings = JobRules.Permissions(config, config.Jobs[0], new FakeAccounts()).For(TreePath.From(path));
        Assert.Equal((uid, gid, files), (settings.Uid, settings.Gid, settings.FileMode?.Text));
    }

    [Theory]
    [InlineData("rules: [{ path: users }]", "jobs.p.rules.1: found nothing to set")]
    [InlineData("rules: [{ owner: \"1:1\" }]", "'path' is required")]
    [InlineData("rules: [{ path: /, owner: \"1:1\" }]", "it names the whole store")]
    [InlineData("rules: [{ path: users, owner: \"nobody-here\" }]", "jobs.p.rules.1.owner: found 'nobody-here'")]
    [InlineData("rules: [{ path: users, files: 664, mode: 664 }]", "unknown key 'mode'")]
    [InlineData("rules: users", "expected a list, each rule a mapping of path, owner, directories, files")]
    [InlineData("rules: []", "at least one of owner, directories, files, rules")]
    public void A_wrong_rule_is_reported_with_its_place(string rules, string message)
    {
        var text = $"stores: {{ a: {{ kind: memory }} }}\njobs:\n  p: {{ kind: permissions, store: a, {rules} }}\n";
        var error = Assert.Single(ConfigLoader.Load(Reading.Sources(text) with { Accounts = new FakeAccounts() }).Errors);
        Assert.Contains(message, error.ToString(), StringComparison.Ordinal);
        Assert.Equal(3, error.Place.Line);
    }

    [Fact]
    public void A_rule_that_an_earlier_one_covers_is_reported()
    {
        var result = Reading.Load("stores: { a: { kind: memory } }\njobs:\n  p:\n    kind: permissions\n    store: a\n    rules:\n      - { path: users, files: u+rw }\n      - { path: users/*/bin, files: 755 }\n");
        Assert.Empty(result.Errors);
        var warning = Assert.Single(result.Warnings);
        Assert.Equal(("jobs.p.rules.2.path", 8), (warning.Field, warning.Place.Line));
        Assert.Contains("put the more specific rule first", warning.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("owner: \"1:1\"", "owner: \"2:2\"", 1)]
    [InlineData("owner: \"1:1\"", "files: \"664\"", 0)]
    [InlineData("owner: \"1:1\"", "owner: \"2:2\", filters: [\"- /users/***\"]", 0)]
    public void Two_jobs_that_would_undo_each_others_changes_are_reported(string one, string other, int warnings)
    {
        var result = Reading.Load($"stores: {{ a: {{ kind: memory }} }}\njobs:\n  p: {{ kind: permissions, store: a, {one} }}\n  q: {{ kind: permissions, store: a, {other} }}\n");
        Assert.Empty(result.Errors);
        Assert.Equal(warnings, result.Warnings.Count(warning => warning.ToString().Contains("use one job with 'rules'", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_variable_changes_a_rule_by_its_number()
    {
        var sources = Reading.Sources(Lab) with { Environment = new Dictionary<string, string> { ["HOLDFAST_JOBS_RIGHTS_RULES_2_OWNER"] = "7:8" } };
        Assert.Equal("7:8", ConfigLoader.Load(sources).Required.Jobs[0].Rules[1].Owner!.ToString());
    }

    [Fact]
    public void What_is_shown_of_rules_reads_back_as_the_same()
    {
        var config = Reading.Good(Lab);
        var shown = ConfigShow.Yaml(config);
        Assert.Contains("    rules:\n      - path: \"users/*/.ssh\"  # ", shown, StringComparison.Ordinal);
        Assert.Equal(config.Jobs[0].Rules.Select(Text), Reading.Good(shown).Jobs[0].Rules.Select(Text));
        Assert.Contains("\"rules\": [", ConfigShow.Json(config), StringComparison.Ordinal);
    }

    private static string Text(PermissionRuleConfig rule) => $"{rule.Path} {rule.Owner} {rule.DirectoryMode} {rule.FileMode}";
}
