using Holdfast.Contracts.Status;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>A disk that is connected in place of the one that the latest run of a job used.</summary>
/// <param name="LastFullSuccess">When the last full run to it began that left a complete copy; null when there is none.</param>
internal sealed record ExchangedDisk(SteadyMoment? LastFullSuccess);

/// <summary>The health of one destination of a job, by its recorded runs.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="Past">Its runs.</param>
/// <param name="Time">Now.</param>
internal sealed record DestinationHealth(string Store, RunPast Past, SteadyTime Time)
{
    /// <summary>Set while it is a removable store that is disconnected.</summary>
    public Absence? Absence { get; init; }

    /// <summary>Set while another disk is connected. Its copy is shown, but its age does not make the job overdue before a run has reached it.</summary>
    public ExchangedDisk? Exchanged { get; init; }

    /// <summary>Whether the job cannot run to it, because the store or the source of the job is a removable store that is disconnected.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>When the store, or the source of the job, was connected again; null when neither was disconnected.</summary>
    public DateTimeOffset? BackSince { get; init; }

    /// <summary>Number of entries it is recorded to hold.</summary>
    public long Entries { get; init; }

    /// <summary>Whether everything that the last run could not do is acknowledged.</summary>
    public bool IsAcknowledged { get; init; }

    /// <summary>Number of files that are known to be missing or outdated there, except for those that are acknowledged.</summary>
    public int Missing { get; init; }

    /// <summary>The latest incomplete run among the recent ones.</summary>
    public RunRecord? LatestPartial { get; init; }

    /// <summary>Bytes that runs should have copied, and did not. A later run over other files does not copy them.</summary>
    public long UnsavedBytes => new[] { Failed, Refused }.Concat(Missing > 0 ? [LatestPartial, Past.LatestFullResult] : [])
        .Max(run => run is { State: not RunState.Succeeded, Tally: var tally } ? Math.Max(0, tally.Bytes - tally.BytesDone) : 0);

    /// <summary>The latest run, which may be in progress.</summary>
    public RunRecord? Latest => Past.Latest;

    /// <summary>The run that needs approval, unless a later one failed.</summary>
    public RunRecord? Refused
    {
        get
        {
            if (Latest is { State: RunState.Refused }) return Latest;
            return Past.LatestResult is { State: RunState.Failed } ? null : Past.Question;
        }
    }

    /// <summary>The latest run with a result, if that is a failure that still counts. A run that has started since, or was cancelled, does not change this.</summary>
    public RunRecord? Failed
    {
        get
        {
            if (Past.LatestResult is not { } last || IsFailureOver) return null;
            return last.State == RunState.Failed || (last.State == RunState.Partial && !IsExcused) ? last : null;
        }
    }

    /// <summary>Whether the last run was incomplete, but that is no failure.</summary>
    public bool IsExcused => IsAcknowledged || (Past.LatestResult is { State: RunState.Partial } last && HasOnlySkippedChanges(last));

    /// <summary>Whether the last run failed for a reason that says nothing about a job that now waits for a disconnected store.</summary>
    public bool IsFailureOver
    {
        get
        {
            if (!IsWaiting || Past.LatestResult is not { State: RunState.Failed } failed) return false;
            // The next run continues an interrupted one.
            if (failed.Reasons.HasFlag(RunReasons.Interrupted)) return true;
            // Whether the source can be read now is known from itself, and from the runs to other destinations.
            return Absence is not null && (failed.Reasons & (RunReasons.SourceError | RunReasons.MarkerMissing)) != 0;
        }
    }

    /// <summary>When the last run began that left a complete copy; null when there is none. What is acknowledged is not missing.</summary>
    public SteadyMoment? LastComplete
    {
        get
        {
            var lacksOnlyDeletions = Past.LatestResult is { State: RunState.Refused } refused && LacksOnlyDeletions(refused);
            return IsAcknowledged || lacksOnlyDeletions ? Past.LatestResultStart : LastSuccess;
        }
    }

    // A run over a few changed files does not copy those that failed before.
    private SteadyMoment? LastSuccess => Missing > 0 ? Past.LastFullSuccess : Past.LastSuccess;

    /// <summary>The start of the time in which the next complete copy is promised; null while none is.</summary>
    public DateTimeOffset? CountsFrom
    {
        get
        {
            if (Absence is not null || (LastComplete ?? Past.First) is not { } last) return null;
            var counted = Time.Counted(last);
            return BackSince > counted ? BackSince : counted;
        }
    }

    /// <summary>Creates the status of the copy.</summary>
    /// <param name="isHeld">Whether a process holds the state. If not, a run that is recorded as running was interrupted.</param>
    public CopyStatus ToStatus(bool isHeld) => new()
    {
        Store = Store,
        State = StateOf(isHeld),
        Entries = Entries,
        Pending = PendingOf(),
        UpToDate = (Exchanged is null ? LastSuccess : Exchanged.LastFullSuccess) is { } success ? Time.Displayed(success) : null,
    };

    private long? PendingOf()
    {
        if (Refused is { } refused) return Left(refused);
        if (Latest is null) return Past.LastSuccess is null ? null : Missing;
        return Left(Latest) is { } left ? Math.Max(left, Missing) : null;
    }

    // Files that change while they are copied are ordinary, and the next run copies them. If none ever does, the job becomes overdue.
    private static bool HasOnlySkippedChanges(RunRecord run) => run is { Tally.Failed: 0, Reasons: RunReasons.ChangedFiles };

    // While deletions need approval, new and changed files are saved: the question stays open, but the copy does not get old.
    private static bool LacksOnlyDeletions(RunRecord run) => run.Tally is { Failed: 0, Changed: 0 } tally && tally.Touching - tally.Done <= tally.Removes;

    private string StateOf(bool isHeld)
    {
        if (Latest?.State == RunState.Running) return isHeld ? "running" : "failed";
        if (Absence is not null) return "absent";
        if (Refused is not null) return "refused";
        if (Latest is { State: RunState.Succeeded } && Missing > 0) return "partial";
        if (Latest is not null) return Latest.State.ToString().ToLowerInvariant();
        return Past.LastSuccess is null ? "new" : "succeeded";
    }

    // A run that failed before it had a plan tells nothing of what there was to do.
    private static long? Left(RunRecord run) => run.State switch
    {
        RunState.Succeeded => 0,
        RunState.Running => null,
        RunState.Partial => run.Tally.Failed + run.Tally.Changed,
        _ when run.Tally.Touching == 0 => null,
        _ => Math.Max(run.Tally.Failed + run.Tally.Changed, run.Tally.Touching - run.Tally.Done),
    };
}
