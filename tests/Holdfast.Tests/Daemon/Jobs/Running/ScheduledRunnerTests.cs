using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>What the scheduler learns of a run that did not do everything.</summary>
public sealed class ScheduledRunnerTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public void A_run_that_failed_as_a_whole_delays_new_changes_which_are_then_processed_with_its_own()
    {
        // It has a plan, which did not fit into the destination.
        var end = End(new RunRecord { Id = "r", Job = "mirror", Kind = "mirror", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Failed, PlanDigest = "abc", Message = "free-space" });
        Assert.Equal((false, false, null), (end.Succeeded, end.KeepsPace, end.Retry));
    }

    [Fact]
    public void Only_files_with_temporary_errors_are_repeated()
    {
        var run = new RunRecord { Id = "r", Job = "mirror", Kind = "mirror", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Partial };
        Assert.Null(End(run).Retry);
        var end = End(run with { MayPass = true, Failing = [TreePath.From("a")] });
        Assert.True(end.KeepsPace);
        Assert.Equal([TreePath.From("a")], end.Retry!.Items!.Select(item => item.Path));
        Assert.True(End(run with { State = RunState.Failed, MayPass = true }).Retry!.IsAll);
        // As files that do not fit.
        Assert.Equal([TreePath.From("big")], End(run with { Failing = [TreePath.From("big")] }).Retry!.Items!.Select(item => item.Path));
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Doubts_about_single_names_lead_to_a_complete_run_that_asks_about_all_of_them(bool wasFull, bool isRepeated)
    {
        var run = new RunRecord { Id = "r", Job = "mirror", Kind = "mirror", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Refused, PlanDigest = "abc", WasFull = wasFull };
        Assert.Equal((true, isRepeated), (End(run).KeepsPace, End(run).Retry is { IsAll: true }));
    }

    [Fact]
    public void A_backup_that_saved_everything_and_asks_about_its_versions_leaves_no_unknown_files_behind()
    {
        var run = new RunRecord { Id = "r", Job = "mirror", Kind = "backup", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Refused, PlanDigest = "abc", WasFull = true };
        var missed = new MissedChanges();
        Assert.False(End(run, missed).IsExplained);
        missed.Take("r", Scope.All, []);
        Assert.True(End(run, missed).IsExplained);
    }

    private JobEnd End(RunRecord run, MissedChanges? missed = null)
    {
        var config = new LabConfig(_lab);
        var runner = new JobRunner(config.Config, _lab.State, new StoreOpener(config.Config, _lab.Time), config.Requests, new RunIds(_lab.Time), new LiveRuns(), _lab.Time);
        return new ScheduledRunner(runner, config.Config, Log.Silent, _lab.Time).End([run], new JobStart("mirror", RunTrigger.Schedule, Scope.All) { Missed = missed });
    }
}
