using Holdfast.Contracts.Status;

namespace Holdfast.Contracts.Commands;

/// <summary>A finding of a run or a check.</summary>
public sealed record FindingRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Finding;

    /// <summary>Its number; 0 for one that is not kept.</summary>
    public long Id { get; init; }

    /// <summary>Name of the job that saw it.</summary>
    public required string Job { get; init; }

    /// <summary>Code of the finding, such as <c>conflict</c>.</summary>
    public required string Code { get; init; }

    /// <summary><c>info</c>, <c>warning</c> or <c>error</c>.</summary>
    public required string Severity { get; init; }

    /// <summary>Name of the store; null when it is about none.</summary>
    public string? Store { get; init; }

    /// <summary>The path it is about; empty for the store as a whole.</summary>
    public string Path { get => field ?? ""; init; } = "";

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary>In a list of groups, how many findings of this kind there are in <see cref="Directory"/>; this is the first of them. 1 otherwise.</summary>
    public long Count { get; init => field = Math.Max(1, value); } = 1;

    /// <summary>The directory of a group; null for a single finding, and empty for the root of the store.</summary>
    public string? Directory { get; init; }

    /// <summary>Description.</summary>
    public required string Message { get; init; }

    /// <summary>Advice, or null.</summary>
    public string? Advice { get; init; }

    /// <summary>When it was first seen.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary><c>open</c>, <c>acknowledged</c>, <c>snoozed</c> or <c>closed</c>.</summary>
    public string State { get; init => field = value ?? "open"; } = "open";

    /// <summary>When it was closed.</summary>
    public DateTimeOffset? Closed { get; init; }

    /// <summary>End of the snooze.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Note on the acknowledgement or snooze; null for none.</summary>
    public string? Note { get; init; }

    /// <summary>Who acknowledged or snoozed it; null when not known.</summary>
    public string? By { get; init; }
}

/// <summary>Result of one health check.</summary>
public sealed record CheckRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Check;

    /// <summary>What was looked at, such as <c>access</c>, <c>permissions</c>, <c>consistency</c>, <c>disk</c>, <c>watches</c>, <c>state</c>.</summary>
    public required string Check { get; init; }

    /// <summary>Code of the problem; null when there is none.</summary>
    public string? Code { get; init; }

    /// <summary>The store, job or file; null when it is about Holdfast as a whole.</summary>
    public string? Subject { get; init; }

    /// <summary>For <c>data-path</c>, the directory that the subject names; null when it names none, and for other checks.</summary>
    public string? Path { get; init; }

    /// <summary><c>ok</c>, <c>warning</c> or <c>error</c>.</summary>
    public required string Result { get; init; }

    /// <summary>Description.</summary>
    public required string Message { get; init; }

    /// <summary>What to do, or null.</summary>
    public string? Advice { get; init; }
}

/// <summary>A current warning or error.</summary>
/// <param name="Code">Its code, such as <c>job-late</c>, or that of a finding.</param>
/// <param name="Subject">The job, store or file; null when it is about Holdfast as a whole.</param>
/// <param name="Severity"><c>warning</c> or <c>error</c>.</param>
/// <param name="Message">What is wrong.</param>
/// <param name="Remedy">What to do.</param>
/// <param name="Since">When it began; null if that is not known.</param>
public sealed record ProblemRow(string Code, string? Subject, string Severity, string Message, string Remedy, DateTimeOffset? Since);

/// <summary>Status of a store.</summary>
public sealed record StoreRow
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its kind.</summary>
    public required string Kind { get; init; }

    /// <summary>Its location; null for a kind without one.</summary>
    public string? Location { get; init; }

    /// <summary><c>present</c>, <c>absent</c> or <c>failing</c>.</summary>
    public required string State { get; init; }

    /// <summary>Free bytes; null when unknown.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>Total bytes; null when unknown.</summary>
    public long? SizeBytes { get; init; }

    /// <summary>Why it is not present, or null.</summary>
    public string? Message { get; init; }

    /// <summary>Since when a removable store is absent; null when it is not, or nobody could tell.</summary>
    public DateTimeOffset? AwaySince { get; init; }

    /// <summary>The disks that are used in turn for it, the one that was used last first; null for a store that is always the same.</summary>
    public IReadOnlyList<DiskRow>? Disks { get; init; }

    /// <summary>The daemon's recent requests to it; null where they are not counted.</summary>
    public StoreRequests? Requests { get; init; }
}

/// <summary>The requests that the daemon has sent to a store in the last day, or since it started.</summary>
public sealed record StoreRequests
{
    /// <summary>The time in which they were sent, up to now.</summary>
    public required long Seconds { get; init; }

    /// <summary>Those that write, copy or list.</summary>
    public required long Puts { get; init; }

    /// <summary>Those that read.</summary>
    public required long Gets { get; init; }

    /// <summary>Those that delete, which cost nothing.</summary>
    public required long Deletes { get; init; }

    /// <summary>The cost of 30 days of requests at this rate; null without prices, and in the first hour.</summary>
    public decimal? MonthlyCost { get; init; }

    /// <summary>The currency of the cost; null if none is configured.</summary>
    public string? Currency { get; init; }
}

/// <summary>One of several disks that are used in turn for one store.</summary>
/// <param name="Name">The name of its file system, or the beginning of its marker.</param>
/// <param name="Uuid">Its marker.</param>
/// <param name="Connected">Whether it is the one that is there.</param>
/// <param name="CopiedAt">Start of the last run that copied everything to it; null before the first.</param>
public sealed record DiskRow(string Name, string Uuid, bool Connected, DateTimeOffset? CopiedAt);

/// <summary>Status of all jobs and stores.</summary>
public record StatusRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Status;

    /// <summary>Version of Holdfast.</summary>
    public required string Version { get; init; }

    /// <summary>Process id of the running daemon; null when none runs.</summary>
    public int? DaemonPid { get; init; }

    /// <summary>When it started.</summary>
    public DateTimeOffset? DaemonSince { get; init; }

    /// <summary>The configuration.</summary>
    public required string ConfigFile { get; init; }

    /// <summary>Whether a running daemon uses the configuration file as it was last saved or loaded; null when no daemon runs.</summary>
    public ConfigurationStatus? Configuration { get; init; }

    /// <summary>The state directory.</summary>
    public required string StateDirectory { get; init; }

    /// <summary><c>healthy</c>, <c>warnings</c> or <c>errors</c>.</summary>
    public required string Health { get; init; }

    /// <summary>Summary of the health of all jobs and stores in one sentence.</summary>
    public string Summary { get => field ?? ""; init; } = "";

    /// <summary>The problems that decide the health: the first one of each code and subject.</summary>
    public IReadOnlyList<ProblemRow> Problems { get => field ?? []; init; } = [];

    /// <summary>Number of open errors.</summary>
    public int Errors { get; init; }

    /// <summary>Number of open warnings.</summary>
    public int Warnings { get; init; }

    /// <summary>Number of open errors and warnings, those of one kind in one directory counted as one.</summary>
    public int OpenGroups { get; init; }

    /// <summary>Number of acknowledged or snoozed errors and warnings; they are not counted elsewhere.</summary>
    public int Acknowledged { get; init; }

    /// <summary>Number of active jobs of a running daemon: neither paused nor stopped.</summary>
    public int JobsRunning { get; init; }

    /// <summary>Number of jobs.</summary>
    public int JobsTotal { get; init; }

    /// <summary>Number of configured sources of users and environments.</summary>
    public int EnvironmentSources { get; init; }

    /// <summary>Whether this machine belongs to a cluster.</summary>
    public bool IsClustered { get; init; }

    /// <summary>The stores, in the order of the configuration.</summary>
    public IReadOnlyList<StoreRow> Stores { get => field ?? []; init; } = [];

    /// <summary>The jobs, in the order of the configuration.</summary>
    public IReadOnlyList<JobStatus> Jobs { get => field ?? []; init; } = [];

    /// <summary>The latest runs, newest first.</summary>
    public IReadOnlyList<RunRow> Runs { get => field ?? []; init; } = [];

    /// <summary>The most severe open findings.</summary>
    public IReadOnlyList<FindingRow> Findings { get => field ?? []; init; } = [];

    /// <summary>The most severe open findings, those of one kind in one directory as one.</summary>
    public IReadOnlyList<FindingRow> FindingGroups { get => field ?? []; init; } = [];
}

/// <summary>Whether the daemon uses its configuration file.</summary>
public sealed record ConfigurationStatus
{
    /// <summary><c>none</c>: there is no file yet; <c>applied</c>; <c>edited</c>: the file has changed since it was loaded; <c>after-runs</c>: a new configuration waits for the current runs to end; <c>failed</c>: a new configuration could not be used, and the previous one stays in effect.</summary>
    public required string State { get; init; }

    /// <summary>The same in a sentence; null when it is applied.</summary>
    public string? Message { get; init; }
}
