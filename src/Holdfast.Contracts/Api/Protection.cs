using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <summary>Which data has copies, and which has none.</summary>
public sealed record Protection
{
    /// <summary>One for each job and destination.</summary>
    public required IReadOnlyList<ProtectedCopy> Copies { get; init; }

    /// <summary>What they do not cover.</summary>
    public required IReadOnlyList<ProtectionGap> Gaps { get; init; }
}

/// <summary>What a job keeps in one destination.</summary>
public sealed record ProtectedCopy
{
    /// <summary>Name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>The locations of its sources.</summary>
    public required IReadOnlyList<string> Sources { get; init; }

    /// <summary>Name of the destination.</summary>
    public required string Store { get; init; }

    /// <summary>Its location.</summary>
    public required string Location { get; init; }

    /// <summary>Whether Holdfast encrypts it.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Whether it is in the file system of a source.</summary>
    public bool SharesDisk { get; init; }

    /// <summary>When the first run began; null before it.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>When the last complete run began; null if there was none.</summary>
    public DateTimeOffset? Complete { get; init; }

    /// <summary>Files in the last snapshot; null if that is not known.</summary>
    public long? Files { get; init; }

    /// <summary>Their size.</summary>
    public long? Bytes { get; init; }

    /// <summary>When a restore or a drill last read files from it without a fault; null if none is recorded.</summary>
    public DateTimeOffset? Restored { get; init; }

    /// <summary>The last snapshot with a mass change, among the latest of the past seven days; null for none.</summary>
    public SnapshotRow? MassChange { get; init; }
}

/// <summary>Data without a copy.</summary>
public sealed record ProtectionGap
{
    /// <summary><c>directory</c>, <c>filters</c>, <c>container</c>, or <c>unknown</c> if something could not be examined.</summary>
    public required string Kind { get; init; }

    /// <summary>The directory, the job, or a description.</summary>
    public required string Subject { get; init; }

    /// <summary>The parts of the directory that have a copy, or the rules of the job.</summary>
    public required IReadOnlyList<string> Details { get; init; }
}
