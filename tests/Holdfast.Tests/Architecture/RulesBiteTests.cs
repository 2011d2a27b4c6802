using Mono.Cecil;

namespace Holdfast.Tests.Architecture;

/// <summary>A rule that sees nothing would always hold: these are the things it must see.</summary>
public sealed class RulesBiteTests
{
    [Fact]
    public void Uses_are_found_in_signatures_code_and_what_the_compiler_made()
    {
        using var assembly = AssemblyDefinition.ReadAssembly(typeof(RulesBiteTests).Assembly.Location);
        var sample = assembly.MainModule.Types.Single(type => type.Name == nameof(ImpureSample));
        var impure = TypeUses.Of(sample).Where(EngineTests.IsImpure).Select(use => use.Used).ToHashSet(StringComparer.Ordinal);
        Assert.Superset(
            new HashSet<string>(StringComparer.Ordinal) { "System.Threading.Tasks.Task", "System.IO.File", "System.DateTime", "System.TimeProvider", "System.Random" },
            impure);
    }

    [Theory]
    [InlineData("run is { State: RunState.Failed, Message: Message }")]
    [InlineData("question.Latest.Message == Clock")]
    [InlineData("Clock == question.Latest.Message")]
    [InlineData("run.Message == Shortfall.Of(run.Tally)")]
    [InlineData("finding.Advice == TrackingReview.Clean")]
    [InlineData("waiting.Message?.Contains($\"{PlanGuard.RecentTrash}: \", Ordinal) == true")]
    [InlineData("made.Message?.StartsWith(PlanGuard.Overwrote, Ordinal) == true")]
    [InlineData("message is not null && message.StartsWith($\"{store}: \", Ordinal)")]
    [InlineData("finding.Message.LastIndexOf(Then, Ordinal)")]
    [InlineData("!problem.Contains(\"'where'\", Ordinal)")]
    [InlineData("trouble == HasVanished")]
    [InlineData("(run.Message ?? \"\").Contains(word)")]
    [InlineData("outcome.Reason is \"gone\"")]
    [InlineData("run.Message switch { Clock => 1 }")]
    [InlineData("Pattern().IsMatch(e.Message)")]
    [InlineData("string.Equals(run.Message, Clock)")]
    [InlineData("row.Error != \"not found\"")]
    [InlineData("substr(message, 1, length('max-overwrite')) = 'max-overwrite'")]
    [InlineData("SELECT 1 FROM runs r WHERE r.message LIKE 'interrupted%'")]
    [InlineData("WHERE instr(lower(reason), ?1) > 0")]
    [InlineData("WHERE state = 'failed' AND message = ?1")]
    [InlineData("run.message?.includes(\"empty-source: \") === true")]
    [InlineData("run.message?.startsWith(recentTrash) === true")]
    [InlineData("job.status.summary?.includes(freeSpace) !== true")]
    [InlineData("copy.message?.split(\"; restore it with: \")[0]")]
    [InlineData("/^(\\d+ open errors?): /.exec(reason)?.[1]")]
    [InlineData("run.message === interrupted")]
    [InlineData("\"stopped\" !== store.detail")]
    public void A_decision_by_the_text_of_a_message_is_found(string code) =>
        Assert.NotEmpty(MessageTests.Comparisons(code));

    [Theory]
    [InlineData("run.Reasons.HasFlag(RunReasons.Interrupted)")]
    [InlineData("refusal.Reason == RunReasons.RecentTrash")]
    [InlineData("if (_lastError != e.Message) Log(e.Message);")]
    [InlineData("run.message !== undefined")]
    [InlineData("failure.Error == Errno.ENOENT")]
    [InlineData("UPDATE findings SET message = ?3 WHERE advice IS NULL")]
    [InlineData("// run.Message == Clock")]
    public void A_message_may_be_stored_shown_and_compared_with_the_one_before(string code) =>
        Assert.Empty(MessageTests.Comparisons(code));

    [Fact]
    public void The_rules_see_the_house()
    {
        Assert.Contains(SourceModel.HouseUses, use => use is { UserNamespace: "Holdfast.Engine.Diffing", UsedNamespace: "Holdfast.Engine.Model" });
        Assert.Contains(ProjectTests.UsesBetweenLayers, use => use is { User: "Monitoring", Used: "Cluster" });
        Assert.Contains("src/Holdfast.Engine/Model/Entry.cs", SourceModel.Sources("src"));
        Assert.Contains("src/Holdfast.State/Sql/schema.sql", MessageTests.Sources());
        Assert.Contains("src/Holdfast.Web/src/pages/jobs/FullNotice.tsx", MessageTests.Sources());
        Assert.True(SourceModel.Uses.Count > 1000);
    }
}

/// <summary>Does everything a planner may not.</summary>
internal static class ImpureSample
{
    public static async IAsyncEnumerable<string> EverythingAsync(TimeProvider time)
    {
        yield return DateTime.Now.ToString(System.Globalization.CultureInfo.InvariantCulture) + time.GetUtcNow();
        yield return new Func<bool>(() => File.Exists("x"))().ToString();
        await Task.Yield();
        yield return new Random(1).Next().ToString(System.Globalization.CultureInfo.InvariantCulture);
    }
}
