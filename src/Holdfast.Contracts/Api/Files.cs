using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <summary>A file or directory that was found.</summary>
public sealed record FileRow
{
    /// <summary>The job that keeps it.</summary>
    public required string Job { get; init; }

    /// <summary>Name of the store it is kept in.</summary>
    public required string Store { get; init; }

    /// <summary>Its path in the store; bytes that are not UTF-8 are replaced, and <see cref="PathB64"/> has the original.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary><c>file</c>, <c>directory</c>, <c>link</c> or <c>special</c>; null when not known.</summary>
    public string? Kind { get; init; }

    /// <summary>Its size in bytes; null when not known.</summary>
    public long? Bytes { get; init; }

    /// <summary>When its content was last changed; null when not known.</summary>
    public DateTimeOffset? Modified { get; init; }

    /// <summary><c>kept</c>, or <c>failed</c> when the latest run of the job could not copy it.</summary>
    public required string State { get; init; }

    /// <summary>Since when the store it was copied from no longer has it; null while it has.</summary>
    public DateTimeOffset? Deleted { get; init; }

    /// <summary>Name of the store it was copied from; null when the job is no longer configured.</summary>
    public string? Origin { get; init; }

    /// <summary>Why it failed; null otherwise.</summary>
    public string? Message { get; init; }

    /// <summary>Its path in the copy, if that differs: a source of a list has a directory there.</summary>
    public string? CopyPath { get; init; }

    /// <summary>The bytes of that path in base 64; null when it is UTF-8.</summary>
    public string? CopyPathB64 { get; init; }
}

/// <summary>Explanation of one file.</summary>
public sealed record FileExplanation
{
    /// <summary>The rules, filters and guards that apply.</summary>
    public required IReadOnlyList<DecisionRow> Decisions { get; init; }

    /// <summary>Where its copies and older versions are.</summary>
    public required IReadOnlyList<CopyRow> Copies { get; init; }

    /// <summary>Name of the store that it was copied from; null when no job copies to this store.</summary>
    public string? Origin { get; init; }

    /// <summary>Its history, newest first.</summary>
    public required IReadOnlyList<OperationRow> History { get; init; }
}

/// <summary>A page of the versions of a file.</summary>
public sealed record FileVersions
{
    /// <summary>The versions, newest first.</summary>
    public required IReadOnlyList<VersionRow> Items { get; init; }

    /// <summary>The cursor of the next page; null on the last.</summary>
    public string? Next { get; init; }

    /// <summary>The path of the file in the stores that the versions name; null without versions.</summary>
    public string? Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary>Whether the source has the file now: <c>present</c>, <c>absent</c> or <c>unknown</c>.</summary>
    public required string State { get; init; }

    /// <summary>Its size there; null unless it is present.</summary>
    public long? Bytes { get; init; }
}

/// <summary>A content that a file had.</summary>
public sealed record VersionRow
{
    /// <summary>Name of the store that keeps it.</summary>
    public required string Store { get; init; }

    /// <summary>Name of the store that it was copied from.</summary>
    public required string Origin { get; init; }

    /// <summary>Name of a snapshot that has it, for downloads and restores.</summary>
    public required string Snapshot { get; init; }

    /// <summary>Time of that snapshot.</summary>
    public required DateTimeOffset Saved { get; init; }

    /// <summary><c>file</c>, <c>link</c> or <c>special</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>Its size in bytes.</summary>
    public required long Bytes { get; init; }

    /// <summary>When the file was last modified.</summary>
    public required DateTimeOffset Modified { get; init; }

    /// <summary>Whether the content is still kept.</summary>
    public required bool Kept { get; init; }

    /// <summary>Whether the file in the source has this size and time now.</summary>
    public required bool Current { get; init; }
}
