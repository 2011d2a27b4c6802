using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>What all runs of a process work with.</summary>
internal sealed record RunParts
{
    public required IStateDb State { get; init; }

    public required StoreOpener Stores { get; init; }

    public required SyncEngine Engine { get; init; }

    public required JobRequests Requests { get; init; }

    public required OverlappingJobs OverlappingJobs { get; init; }

    public required CheckFindings Checks { get; init; }

    public required VersionReduction Reduction { get; init; }

    public required WholeFileRenewal Renewal { get; init; }

    public required TrashSweepSchedule Trash { get; init; }

    public required Retention Retention { get; init; }

    public required ArchiveRules Archiving { get; init; }

    public required SourceRemoval Removal { get; init; }

    /// <summary>Archives copies of other nodes' data; null where there are none.</summary>
    public required ArchiveCopies? ArchiveCopies { get; init; }

    /// <summary>Verifies copies of other nodes' data; null where there are none.</summary>
    public required CheckCopies? CheckCopies { get; init; }

    /// <summary>Checks versions and catalogs, and repairs them; null to check current files only.</summary>
    public required CheckKept? CheckKept { get; init; }

    /// <summary>Orders the runs of each destination; null where the scheduler does.</summary>
    public required StoreTurns? Turns { get; init; }

    /// <summary>Creates what makes room in the destination of a job.</summary>
    public required Func<JobConfig, RunRecord, IStore, IRoomMaker> RoomMakers { get; init; }

    public required RunFailureHandler Failures { get; init; }

    public required IReadOnlyDictionary<JobKind, SpecialRun> Runners { get; init; }

    public required HookRunner? Hooks { get; init; }

    public required RunReporter? Reporter { get; init; }

    public required RunIds Ids { get; init; }

    public required LiveRuns Live { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Updates <c>sync_state.db</c>; null when there is none.</summary>
    public required SyncRecords? Records { get; init; }

    /// <summary>Gives parts of jobs to this machine.</summary>
    public required OpenLeases OpenLeases { get; init; }

    /// <summary>Measures how long leases last.</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>Creates the same for the run of a part of a job. The caller reports the run, and tells whether the destination may be changed.</summary>
    public required Func<JobConfig, string, Func<bool>, RunParts> ForPart { get; init; }
}
