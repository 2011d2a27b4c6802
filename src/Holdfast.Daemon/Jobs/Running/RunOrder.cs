using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>What a run of a job to one of its destinations has to do.</summary>
/// <param name="Job">The job.</param>
/// <param name="Destination">The store that is changed or checked.</param>
/// <param name="Trigger">What started the run.</param>
/// <param name="Scope">The part of the stores that is scanned.</param>
internal sealed record RunOrder(JobConfig Job, string Destination, RunTrigger Trigger, Scope Scope)
{
    /// <summary>Whether nothing is changed.</summary>
    public bool IsPlanOnly { get; init; }

    /// <summary>Whether file systems that are missing in the source are gone for good.</summary>
    public bool MountsAreGone { get; init; }

    /// <summary>Whether recent trash, or the oldest versions of a backup, may make room for new files.</summary>
    public bool MakesRoom { get; init; }

    /// <summary>The destinations that are taken to be full, if they do not tell their free space.</summary>
    public IReadOnlyCollection<string> FullStores { get; init; } = [];

    /// <summary>The source, if other destinations read it at the same time; null to open it alone.</summary>
    public SourceShare? Source { get; init; }

    /// <summary>Returns what has changed since the run began; null when nobody watches the source.</summary>
    public Func<DateTimeOffset, Scope?>? FindChanges { get; init; }

    /// <summary>Tells whether the source has changes that the run did not take; null when nobody knows.</summary>
    public Func<bool>? IsBehind { get; init; }

    /// <summary>What earlier runs did not save; null when nobody follows that.</summary>
    public MissedChanges? Missed { get; init; }

    /// <summary>Called when the run starts; optional.</summary>
    public RunBegun? Begun { get; init; }

    /// <summary>
    /// When the first attempt began, by the clock of leases; null for a first attempt. Parts that were done since are
    /// not done again.
    /// </summary>
    public long? Began { get; init; }

    /// <summary>Whether the run only helps other nodes with parts that are still to be done.</summary>
    public bool IsHelp { get; init; }

    /// <summary>The part of the destination that is changed; null for all of it.</summary>
    public PartClaim? Claim { get; init; }

    /// <summary>The run that was approved and continues; null for a new run.</summary>
    public RunRecord? Approved { get; init; }

    /// <summary>Opens a source that is no store of the configuration, such as a share of another node.</summary>
    public Func<CancellationToken, ValueTask<IStore>>? OpenSource { get; init; }
}
