namespace Holdfast.Engine.Model;

/// <summary>A source as a run saved it in one destination. It consists of the states that span it.</summary>
public sealed record Snapshot
{
    /// <summary>Runs to the destinations of a job that begin within this time count as saving the same changes.</summary>
    public static readonly TimeSpan SameRound = TimeSpan.FromMinutes(1);

    /// <summary>Its number among those of the job in this destination, from 1.</summary>
    public required long Number { get; init; }

    /// <summary>Id of the run that made it.</summary>
    public required string Run { get; init; }

    /// <summary>The id that restic shows, if a job has written it to a repository. A pin or a purge changes it.</summary>
    public string? ResticId { get; init; }

    /// <summary>The tags that people have given it in a repository, with commas between them as restic takes them.</summary>
    public string Tags { get; init; } = "";

    /// <summary>When that run began.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>Whether the run saved all that it found. Otherwise entries are missing, or as they were before.</summary>
    public bool IsComplete { get; init; }

    /// <summary>Whether the entries of a complete snapshot are of one moment.</summary>
    public Consistency Consistency { get; init; }

    /// <summary>Whether it is complete, but the source changed meanwhile.</summary>
    public bool IsChanging => Consistency == Consistency.Changing;

    /// <summary>Whether it was inferred from the records of a release without snapshots.</summary>
    public bool IsReconstructed { get; init; }

    /// <summary>Whether it was read from a damaged catalog, so that entries may be missing or wrong.</summary>
    public bool IsDoubtful { get; init; }

    /// <summary>Whether that catalog may have lost pins, and nobody has said since that they are complete.</summary>
    public bool MayLackPin { get; init; }

    /// <summary>Whether the content of one of its files is no longer kept.</summary>
    public bool IsExpired { get; init; }

    /// <summary>Whether its contents are kept whatever the rules say. Those of archives are pinned from the start.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether a restore gives the source as it was.</summary>
    public bool IsExact =>
        IsComplete && Consistency == Consistency.Exact && !IsReconstructed && !IsDoubtful && !IsExpired;

    /// <summary>Whether it has changes that a snapshot of the same job in another destination lacks.</summary>
    public bool IsAheadOf(Snapshot other) =>
        Time - other.Time > SameRound
        || (
            Time > other.Time
            && (IsComplete || !other.IsComplete)
            && (Files, Bytes, Added, Changed, Removed)
                != (other.Files, other.Bytes, other.Added, other.Changed, other.Removed)
        );

    /// <summary>Number of its entries other than directories.</summary>
    public long Files { get; init; }

    /// <summary>Their size.</summary>
    public long Bytes { get; init; }

    /// <summary>Files that the snapshot before did not have.</summary>
    public long Added { get; init; }

    /// <summary>Files that had other content or metadata in the snapshot before.</summary>
    public long Changed { get; init; }

    /// <summary>Files that only the snapshot before had.</summary>
    public long Removed { get; init; }

    /// <summary>The snapshots directly before it that were forgotten; null if there are none.</summary>
    public SnapshotGap? Gap { get; init; }
}

/// <summary>How sure it is that the entries of a snapshot are of one moment; the surest first.</summary>
public enum Consistency
{
    /// <summary>All entries were examined, and none had changed since it was saved.</summary>
    Exact,

    /// <summary>It has every change that the watcher reported. Nobody has looked for writes that watchers miss.</summary>
    Watched,

    /// <summary>The source changed meanwhile: the entries are of different moments.</summary>
    Changing,
}

/// <summary>Consecutive snapshots that were forgotten.</summary>
/// <param name="First">Number of the first one.</param>
/// <param name="Time">Its time.</param>
public readonly record struct SnapshotGap(long First, DateTimeOffset Time);
