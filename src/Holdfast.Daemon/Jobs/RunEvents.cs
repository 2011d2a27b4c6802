using Holdfast.Contracts.Events;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs;

/// <summary>What is told of runs.</summary>
internal static class RunEvents
{
    /// <summary>Whether a run did nothing, as it should.</summary>
    public static bool IsQuiet(RunRecord run) => run is { State: RunState.Succeeded, Tally: { Touching: 0, Gone: 0, Adopts: 0, Checks: 0 } };

    /// <summary>What a run did, or a plan would do, in the words of the command line.</summary>
    public static string Counts(RunRecord run)
    {
        var t = run.Tally;
        var counts = new RunCounts(
            t.Creates, t.Replaces, t.Removes, t.Gone, t.Moves, t.Links, t.Directories, t.Metadata, t.Adopts, t.Checks);
        return counts.Describe(run.State == RunState.Planned) is { Length: > 0 } text ? text : "nothing to do";
    }

    /// <summary>It is at work.</summary>
    public static EventRecord Started(RunRecord run, DateTimeOffset now) => Of(run, EventRecords.Of(
        EventNames.RunStarted, now, Severity.Info, $"{run.Job} is running on {run.Destination}",
        new RunStartedData(run.Kind, run.Source, run.Destination, Word(run.Trigger), run.Started), EventJson.Default.RunStartedData));

    /// <summary>Somebody let it go on.</summary>
    public static EventRecord Approved(RunRecord run, DateTimeOffset now) => Of(run, EventRecords.Of(
        EventNames.RunApproved, now, Severity.Info, $"run {run.Id} of {run.Job} was approved", new RunApprovedData(run.Destination, run.PlanDigest), EventJson.Default.RunApprovedData));

    /// <summary>How it ended.</summary>
    /// <param name="run">The run.</param>
    /// <param name="recovered">Whether the run before it had failed.</param>
    /// <param name="isWaiting">Whether an earlier run still needs approval.</param>
    /// <param name="lacksFiles">Whether files that failed before are still missing.</param>
    public static EventRecord? Ended(RunRecord run, bool recovered, bool isWaiting = false, bool lacksFiles = false) => run.State switch
    {
        RunState.Succeeded => Completed(run, recovered, isWaiting, lacksFiles),
        RunState.Failed or RunState.Partial => Failed(run),
        RunState.Refused => Refused(run),
        RunState.Cancelled => Of(run, EventRecords.Of(
            EventNames.RunCancelled, End(run), Severity.Info, run.StoreAbsent ? $"a run of {run.Job} was {run.Message}" : $"a run of {run.Job} was cancelled", new RunCancelledData(run.Kind, run.Source, run.Destination, run.Tally.Done), EventJson.Default.RunCancelledData)),
        _ => null,
    };

    /// <summary>Something was brought back.</summary>
    public static EventRecord Restored(RunRecord run) => Of(run, EventRecords.Of(
        EventNames.Restored, End(run), run.State == RunState.Succeeded ? Severity.Info : Severity.Warning,
        $"restored in {run.Destination}: {(run.State == RunState.Succeeded ? Counts(run) : $"{HumanFormat.Of(run.Tally.Done, "change")} made")}{(run.Tally.Failed > 0 ? $", {HumanFormat.Count(run.Tally.Failed)} failed" : "")}",
        new RestoredData(run.Destination, Word(run.State), run.Tally.Done, run.Tally.Failed, run.Tally.Skipped, run.Tally.BytesDone), EventJson.Default.RestoredData)) with { Job = null };

    private static EventRecord Completed(RunRecord run, bool recovered, bool isWaiting, bool lacksFiles)
    {
        var t = run.Tally;
        var files = t.Creates + t.Replaces + t.Moves + t.Links;
        var data = new SyncCompletedData(run.Kind, run.Source, run.Destination, Word(run.Trigger), Seconds(run), files, t.BytesDone, t.Removes, t.Metadata, t.Checks, recovered) { Waiting = isWaiting, Incomplete = lacksFiles };
        return Of(run, EventRecords.Of(EventNames.SyncCompleted, End(run), Severity.Info, $"{run.Job} completed on {run.Destination}{(recovered ? ", after an earlier failure" : "")}", data, EventJson.Default.SyncCompletedData));
    }

    private static EventRecord Failed(RunRecord run)
    {
        var t = run.Tally;
        var error = run.Message ?? "unknown reason";
        // What changed while the run was at work is taken by the next one.
        var severity = run.State == RunState.Partial && t.Failed == 0 ? Severity.Info : run.State == RunState.Partial ? Severity.Warning : Severity.Error;
        var atRisk = Math.Round(Math.Max(0, t.Bytes - t.BytesDone) / 1e6, 3);
        var data = new SyncFailedData(run.Source, run.Destination, error, atRisk, run.Kind, Word(run.Trigger), Word(run.State), t.Done, t.Failed, t.Changed, run.StoreAbsent)
        {
            NoSpace = run.LacksRoom,
            AbsentStore = !run.StoreAbsent ? null : run.Reasons.HasFlag(RunReasons.SourceError) ? run.Source : run.Destination,
        };
        return Of(run, EventRecords.Of(EventNames.SyncFailed, End(run), severity, $"{run.Job} {(run.State == RunState.Partial ? "was incomplete" : "failed")}: {error}", data, EventJson.Default.SyncFailedData));
    }

    private static EventRecord Refused(RunRecord run) => Of(run, EventRecords.Of(
        EventNames.GuardRefused, End(run), Severity.Warning, $"{run.Job} needs approval: {run.Message}",
        new GuardRefusedData(run.Kind, run.Source, run.Destination, run.Message ?? "", run.PlanDigest, run.Tally.Removes, run.Tally.Replaces) { NoSpace = run.LacksRoom }, EventJson.Default.GuardRefusedData));

    private static EventRecord Of(RunRecord run, EventRecord happened) => happened with { Job = run.Job, Run = run.Id, Store = run.Destination };

    private static DateTimeOffset End(RunRecord run) => run.Ended ?? run.Started;

    private static double Seconds(RunRecord run) => Math.Round((End(run) - run.Started).TotalSeconds, 3);

    private static string Word<T>(T value) where T : struct, Enum => value.ToString().ToLowerInvariant();
}
