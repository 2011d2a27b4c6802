using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <summary>Status of all jobs and stores, with details that only a running daemon has.</summary>
public record Overview : StatusRow
{
    /// <summary>Creates an empty overview.</summary>
    [JsonConstructor]
    public Overview()
    {
    }

    /// <summary>Creates an overview from a status.</summary>
    /// <param name="status">The status.</param>
    [SetsRequiredMembers]
    public Overview(StatusRow status) : base(status)
    {
        State = "running";
        Reasons = [];
        Totals = new RunTotals { Runs = 0, RunsFailed = 0, FilesSynced = 0, FilesFailed = 0, Bytes = 0 };
    }

    /// <summary>State of the sync jobs: <c>running</c>, or <c>paused</c> or <c>stopped</c> when all of them are.</summary>
    public required string State { get; init; }

    /// <summary>Problems, most severe first; empty when everything is healthy.</summary>
    public required IReadOnlyList<string> Reasons { get; init; }

    /// <summary>The same problems, with open findings only by their number; null in answers of earlier versions.</summary>
    public IReadOnlyList<string>? Headlines { get; init; }

    /// <summary>Seconds the daemon has run.</summary>
    public required long UptimeSeconds { get; init; }

    /// <summary>Number of healthy jobs: each destination has a complete copy that is as new as the schedule promises, and the job has no open warning or error.</summary>
    public required int JobsInOrder { get; init; }

    /// <summary>Totals of all runs.</summary>
    public required RunTotals Totals { get; init; }

    /// <summary>Bytes that have fewer copies than configured.</summary>
    public long DataAtRiskBytes { get; init; }
}

/// <summary>Totals of all recorded runs.</summary>
public sealed record RunTotals
{
    /// <summary>Runs.</summary>
    public required long Runs { get; init; }

    /// <summary>Runs that failed or were incomplete.</summary>
    public required long RunsFailed { get; init; }

    /// <summary>Files and links copied: created, replaced, renamed or linked.</summary>
    public required long FilesSynced { get; init; }

    /// <summary>Operations that failed.</summary>
    public required long FilesFailed { get; init; }

    /// <summary>Bytes of content copied.</summary>
    public required long Bytes { get; init; }
}

/// <summary>Totals of the runs of one day.</summary>
public sealed record DayRow
{
    /// <summary>The day, <c>2026-11-21</c>, in the configured time zone.</summary>
    public required string Day { get; init; }

    /// <summary>Runs started on this day.</summary>
    public required long Runs { get; init; }

    /// <summary>Runs that failed or were incomplete.</summary>
    public required long Failures { get; init; }

    /// <summary>Bytes of content copied.</summary>
    public required long Bytes { get; init; }

    /// <summary>Files and links copied.</summary>
    public required long Files { get; init; }

    /// <summary>Total duration of the runs in seconds.</summary>
    public required double Seconds { get; init; }

    /// <summary>The longest time in seconds from one success of a job to its next one, of those that ended this day; 0 when there were none.</summary>
    public required double WorstLagSeconds { get; init; }
}
