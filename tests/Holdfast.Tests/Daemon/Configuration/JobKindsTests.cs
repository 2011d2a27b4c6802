using Holdfast.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Configuration;

public sealed class JobKindsTests
{
    public static TheoryData<JobKind> Kinds => [.. Enum.GetValues<JobKind>()];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_configuration_names_a_kind_as_its_entry_does(JobKind kind)
    {
        var info = JobKinds.Of(kind);
        var examples = new[] { "from: a", "store: a", "to: b", "owner: 1001", "passphrase: env:WORDS", "platform: portal", "alive: docker", "shares: games", "key: games.id", "into: merged.db", "min-age: 30d" };
        var settings = examples.Where(line => JobFields.All.Find(line.Split(':')[0])!.Kinds.Contains(info.Name) && !(kind == JobKind.Verify && line == "store: a"));
        var config = Reading.Good($"stores:\n  a: {{ kind: local, path: /a }}\n  b: {{ kind: local, path: /b }}\njobs:\n  j: {{ kind: {info.Name}, {string.Join(", ", settings)} }}\nenvironments:\n  docker: {{ kind: docker }}\n  portal: {{ kind: ai-lab, tracking: t.json }}\n");
        Assert.Equal(kind, Assert.Single(config.Jobs).Kind);
        Assert.Equal((kind, info), (info.Kind, JobKinds.Find(info.RecordedName)));
    }

    // New kinds are added at the end.
    [Fact]
    public void Names_and_numbers_of_kinds_never_change()
    {
        string[] names = ["mirror", "copy", "permissions", "verify", "backup", "restore-drill", "self-backup", "tracking", "orphans", "replicate"];
        Assert.Equal(names, JobKinds.All.Select(kind => kind.Name).Take(names.Length));
        Assert.Equal(JobKinds.All.Select(kind => kind.Name), ((ChoiceShape)JobFields.All.Find("kind")!.Shape).Words);
        Assert.All(JobKinds.All, kind => Assert.Equal(kind.Name.Replace("-", "", StringComparison.Ordinal), kind.Kind.ToString(), ignoreCase: true));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_settings_of_a_kind_are_settings_of_a_job(JobKind kind)
    {
        var info = JobKinds.Of(kind);
        Assert.Empty(info.Settings.Except(JobFields.All.Fields.Select(field => field.Key)));
        Assert.Empty(info.Required.Except(info.Settings));
    }

    [Fact]
    public void Kinds_without_a_planner_plan_by_themselves_or_say_why_they_cannot_be_planned()
    {
        // Kinds that are added later need no entry here.
        var kinds = JobKinds.All.Where(kind => kind.Kind <= JobKind.Archive).ToList();
        Assert.Equal([JobKind.RestoreDrill, JobKind.SelfBackup, JobKind.Tracking, JobKind.Orphans, JobKind.Replicate, JobKind.Consolidate, JobKind.Distribute], kinds.Where(kind => kind.CreatePlanner is null).Select(kind => kind.Kind));
        Assert.Equal([JobKind.RestoreDrill, JobKind.SelfBackup, JobKind.Tracking, JobKind.Replicate], kinds.Where(kind => kind.NotPlannable is not null).Select(kind => kind.Kind));
    }

    // The schema and 'config show' have one entry for each name.
    [Fact]
    public void No_two_fields_of_a_job_have_one_name() => Assert.Distinct(JobFields.All.Fields.Select(field => field.Key));

    [Fact]
    public void Runs_that_no_job_makes_have_no_kind() => Assert.Null(JobKinds.Find("retention"));
}
