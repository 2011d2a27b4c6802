namespace Holdfast.Contracts.Commands;

/// <summary>A source as a run saved it in one destination.</summary>
public sealed record SnapshotRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Snapshot;

    /// <summary>Its number among the snapshots of the job in this store.</summary>
    public required long Number { get; init; }

    /// <summary>Id of the run that made it.</summary>
    public required string Run { get; init; }

    /// <summary>The id that restic shows, if a job has written it to a repository; otherwise null.</summary>
    public string? ResticId { get; init; }

    /// <summary>The tags that it was given with restic; null for none.</summary>
    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>When that run began.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The job.</summary>
    public required string Job { get; init; }

    /// <summary>The store that has the copies.</summary>
    public required string Store { get; init; }

    /// <summary>The disk that has them, if several are used in turn as that store; otherwise null.</summary>
    public string? Disk { get; init; }

    /// <summary>
    /// <c>exact</c> if a restore gives the source as it was. Otherwise why not: <c>damaged</c>, <c>doubtful</c>,
    /// <c>expired</c>, <c>reconstructed</c>, <c>changing</c>, <c>watched</c>, <c>incomplete</c>, or <c>unknown</c> for one of restic.
    /// </summary>
    public required string State { get; init; }

    /// <summary>Whether its contents are kept whatever the rules say.</summary>
    public bool Pinned { get; init; }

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

    /// <summary><c>deletion</c> or <c>overwrite</c> if unusually many files were removed or changed; otherwise null.</summary>
    public string? MassChange { get; init; }
}

/// <summary>A path that differs between two snapshots.</summary>
public sealed record DifferenceRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Difference;

    /// <summary><c>added</c>, <c>changed</c>, <c>renamed</c> or <c>removed</c>.</summary>
    public required string Change { get; init; }

    /// <summary>Its path in the store; bytes that are not UTF-8 are replaced.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary>The former path of what was renamed.</summary>
    public string? From { get; init; }

    /// <summary>The bytes of the former path in base 64; null when it is UTF-8.</summary>
    public string? FromB64 { get; init; }

    /// <summary><c>file</c>, <c>directory</c>, <c>link</c> or <c>special</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>Size of a file in bytes; null otherwise.</summary>
    public long? Bytes { get; init; }

    /// <summary>What changed: <c>content</c>, <c>owner</c>, <c>mode</c>, <c>time</c>, <c>acl</c>, <c>attributes</c>, <c>links</c>.</summary>
    public IReadOnlyList<string>? Parts { get; init; }
}
