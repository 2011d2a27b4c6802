using System.Text.Json;

namespace Holdfast.Contracts.Commands;

/// <summary>A decision about a path.</summary>
public sealed record DecisionRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Decision;

    /// <summary>The job that decides; null for none.</summary>
    public string? Job { get; init; }

    /// <summary>What decides: <c>filter</c>, <c>rule</c>, <c>guard</c>, <c>store</c>; what it decides by: <c>baseline</c>, <c>finding</c>.</summary>
    public required string By { get; init; }

    /// <summary>Description of the decision.</summary>
    public required string Decision { get; init; }

    /// <summary>Source of the setting, such as <c>holdfast.yaml:7</c>; null for none.</summary>
    public string? Origin { get; init; }
}

/// <summary>A file or directory as it was at a point in time.</summary>
public sealed record EntryRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Entry;

    /// <summary>Its path in the store; bytes that are not UTF-8 are replaced, and <see cref="PathB64"/> has the original.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary><c>file</c>, <c>directory</c>, <c>link</c> or <c>special</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>Size of a file, or of all files in a directory of the last snapshot; null otherwise.</summary>
    public long? Bytes { get; init; }

    /// <summary>When its content was last changed; null when not known.</summary>
    public DateTimeOffset? Modified { get; init; }

    /// <summary>Number of versions of a file, including the current one; null for a directory.</summary>
    public int? Versions { get; init; }

    /// <summary>When a run found it deleted; null when it was there. <c>restore --at</c> with the second before restores it.</summary>
    public DateTimeOffset? Deleted { get; init; }

    /// <summary>Name of the store that has the copy.</summary>
    public required string Copy { get; init; }

    /// <summary>Name of the store it was copied from.</summary>
    public required string Origin { get; init; }

    /// <summary>Its path in the copy, if that differs: a source of a list has a directory there.</summary>
    public string? CopyPath { get; init; }

    /// <summary>The bytes of that path in base 64; null when it is UTF-8.</summary>
    public string? CopyPathB64 { get; init; }
}

/// <summary>Where one copy of a path is, or was.</summary>
public sealed record CopyRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Copy;

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>Its name there.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary><c>present</c>, <c>absent</c>, <c>trash</c> or <c>unknown</c>.</summary>
    public required string State { get; init; }

    /// <summary>Bytes; null when not known.</summary>
    public long? Bytes { get; init; }

    /// <summary>When its content was last changed; null when not known.</summary>
    public DateTimeOffset? Modified { get; init; }

    /// <summary>When a version was replaced or deleted; null for what is there. <c>restore --at</c> with the second before restores it.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>SHA-256 of its content as last recorded, in lower-case hexadecimal; null when not known.</summary>
    public string? Hash { get; init; }

    /// <summary>The run that replaced or removed a version; null for what is there.</summary>
    public string? Run { get; init; }

    /// <summary>The job of that run.</summary>
    public string? Job { get; init; }

    /// <summary>A snapshot that has an earlier version which is in no trash; null for others.</summary>
    public long? Snapshot { get; init; }

    /// <summary>Details, such as the run that moved it there; or null.</summary>
    public string? Message { get; init; }
}

/// <summary>One line of the log.</summary>
public sealed record LogRow
{
    /// <summary>When.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary><c>debug</c>, <c>info</c>, <c>warning</c> or <c>error</c>.</summary>
    public required string Level { get; init; }

    /// <summary>Whose line it is: a job, or a part of the daemon.</summary>
    public required string Area { get; init; }

    /// <summary>Events.</summary>
    public required string Message { get; init; }

    /// <summary>The values that belong to it, by name; null when there are none.</summary>
    public JsonElement? Fields { get; init; }
}

/// <summary>A report that was written.</summary>
public sealed record ReportRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Report;

    /// <summary>The file; null when it was only told.</summary>
    public string? File { get; init; }

    /// <summary>The same as a page; null when it was only told.</summary>
    public string? Page { get; init; }

    /// <summary>Its text.</summary>
    public required string Text { get; init; }
}

/// <summary>Result of taking over a store.</summary>
public sealed record TakeOverRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.TakeOver;

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>Whether the next run takes it over; false when nobody else changed it last.</summary>
    public required bool TakesOver { get; init; }

    /// <summary>The same in a sentence.</summary>
    public required string Message { get; init; }

    /// <summary>The run that changed the store last; null when none is recorded.</summary>
    public string? Run { get; init; }

    /// <summary>Name of the machine that made it.</summary>
    public string? Host { get; init; }

    /// <summary>When that run began.</summary>
    public DateTimeOffset? Started { get; init; }

    /// <summary>Where what that machine carries there comes from.</summary>
    public IReadOnlyList<string>? Sources { get; init; }
}

/// <summary>Instructions for signing in to a store.</summary>
public sealed record SignInRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.SignIn;

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>The page to open.</summary>
    public required string Address { get; init; }

    /// <summary>What to type there; null when nothing.</summary>
    public string? Code { get; init; }

    /// <summary>Where the address is waited for at which the browser ends; null when it is not.</summary>
    public string? Listens { get; init; }

    /// <summary>How the address begins at which the browser ends; null when it is that of <see cref="Listens"/>.</summary>
    public string? Returns { get; init; }
}
