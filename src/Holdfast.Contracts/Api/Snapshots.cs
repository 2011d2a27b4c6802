namespace Holdfast.Contracts.Api;

/// <summary>Sets or removes the pin of a snapshot.</summary>
public sealed record SnapshotPin
{
    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>Number or run id of the snapshot.</summary>
    public required string Snapshot { get; init; }

    /// <summary>Whether the pin is removed.</summary>
    public bool Remove { get; init; }
}

/// <summary>A path that is to be removed from all snapshots.</summary>
public sealed record FilePurge
{
    /// <summary>Name of a destination, or of a source for all its destinations.</summary>
    public required string Store { get; init; }

    /// <summary>The path in the store; null when <see cref="PathB64"/> is given.</summary>
    public string? Path { get; init; }

    /// <summary>The bytes of the path in base 64.</summary>
    public string? PathB64 { get; init; }
}
