namespace Holdfast.Contracts.Commands;

/// <summary>What takes the space in a directory, as the last runs recorded it.</summary>
public sealed record UsageRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Usage;

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>The directory itself.</summary>
    public required UsageEntry Total { get; init; }

    /// <summary>Its first entries in the order that was asked for.</summary>
    public required IReadOnlyList<UsageEntry> Entries { get; init; }

    /// <summary>Whether it has more entries.</summary>
    public bool HasMore { get; init; }

    /// <summary>When the last run began; null if no run has recorded the store.</summary>
    public DateTimeOffset? Recorded { get; init; }

    /// <summary>The time since which growth is measured; null if it was not asked for.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The disk of the store; null if it was not asked for, or the store does not tell.</summary>
    public DiskForecast? Disk { get; init; }
}

/// <summary>The space that a file or directory takes.</summary>
public sealed record UsageEntry
{
    /// <summary>Its path in the store; bytes that are not UTF-8 are replaced.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary><c>file</c> or <c>directory</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The sum of the sizes of its current files.</summary>
    public required long Bytes { get; init; }

    /// <summary>The number of its files and links.</summary>
    public required long Files { get; init; }

    /// <summary>When a file in it was last modified; null when not known.</summary>
    public DateTimeOffset? Modified { get; init; }

    /// <summary>Whether it is a directory in which no file was modified for a year.</summary>
    public bool Unused { get; init; }

    /// <summary>By how many bytes it has grown; null if that was not asked for.</summary>
    public long? Growth { get; init; }

    /// <summary>Bytes of its earlier versions and deleted files in a backup; null if that was not asked for.</summary>
    public long? VersionBytes { get; init; }
}

/// <summary>How full a disk is, and when it will be full.</summary>
public sealed record DiskForecast
{
    /// <summary>Its size.</summary>
    public required long TotalBytes { get; init; }

    /// <summary>Its free space.</summary>
    public required long FreeBytes { get; init; }

    /// <summary>By how many bytes the store grows in a day; null if it is recorded for less than a day.</summary>
    public long? BytesPerDay { get; init; }

    /// <summary>When it will be full at that rate; null if that is not within ten years.</summary>
    public DateTimeOffset? Full { get; init; }
}
