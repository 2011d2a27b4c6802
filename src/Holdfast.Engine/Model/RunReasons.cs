namespace Holdfast.Engine.Model;

/// <summary>
/// Why a run needs approval, failed or is incomplete. Decisions read these; the message of a run is only shown.
/// The values are stored in the state and never change.
/// </summary>
[Flags]
public enum RunReasons
{
    /// <summary>No reason that has a name.</summary>
    None = 0,

    /// <summary>The source is empty, but had files.</summary>
    EmptySource = 1 << 0,

    /// <summary>The plan deletes too much.</summary>
    MaxDelete = 1 << 1,

    /// <summary>The plan overwrites too much.</summary>
    MaxOverwrite = 1 << 2,

    /// <summary>The plan deletes everything in a top-level directory.</summary>
    EmptiedDirectory = 1 << 3,

    /// <summary>The destination has no space for some files.</summary>
    FreeSpace = 1 << 4,

    /// <summary>The destination has no inodes for some files.</summary>
    FreeFiles = 1 << 5,

    /// <summary>Some files only fit without the trash of the last day. An approval deletes that trash.</summary>
    RecentTrash = 1 << 6,

    /// <summary>The source is another subvolume than before.</summary>
    OtherSubvolume = 1 << 7,

    /// <summary>A store has lost its marker.</summary>
    MarkerMissing = 1 << 8,

    /// <summary>Another store is in the place of the known one.</summary>
    OtherStore = 1 << 9,

    /// <summary>Another installation changes the destination.</summary>
    OtherWriter = 1 << 10,

    /// <summary>The destination is divided into other parts than the job.</summary>
    Parts = 1 << 11,

    /// <summary>The clock has jumped, so the age of files is doubtful.</summary>
    MinAge = 1 << 12,

    /// <summary>The plan removes too many directories of users.</summary>
    ManyOrphans = 1 << 13,

    /// <summary>The newest set of files is damaged.</summary>
    DamagedSet = 1 << 14,

    /// <summary>A mass change is saved; only the expiry of the versions before it waits for approval.</summary>
    Overwritten = 1 << 15,

    /// <summary>The process ended during the run.</summary>
    Interrupted = 1 << 16,

    /// <summary>An error of the source ended the run.</summary>
    SourceError = 1 << 17,

    /// <summary>Files were skipped because they changed since the plan.</summary>
    ChangedFiles = 1 << 18,

    /// <summary>Directories could not be listed.</summary>
    UnlistedDirectories = 1 << 19,

    /// <summary>The catalog of the destination could not be written.</summary>
    CatalogError = 1 << 20,

    /// <summary>A hook after the run failed.</summary>
    HookError = 1 << 21,

    /// <summary>Parts of the job failed, are incomplete or were not done.</summary>
    FailedParts = 1 << 22,

    /// <summary>The plan removes directories whose names match no or few users.</summary>
    DirectoryNames = 1 << 23,

    /// <summary>A restore into the source has not ended.</summary>
    UnfinishedRestore = 1 << 24,

    /// <summary>A restored source lacks files that it may never have had, and whose copies would expire. Comes with <see cref="MaxDelete"/>.</summary>
    NotRestored = 1 << 25,

    /// <summary>The first run to a repository would save files that restic has left out.</summary>
    LeftOutByRestic = 1 << 26,

    /// <summary>A list has become a single source, whose files would move beside those of the others.</summary>
    DroppedSource = 1 << 27,
}

/// <summary>The names of reasons in messages and JSON. A name never changes.</summary>
public static class RunReasonNames
{
    // In the order of the bits.
    private static readonly string[] Names =
    [
        "empty-source",
        "max-delete",
        "max-overwrite",
        "emptied-directory",
        "free-space",
        "free-files",
        "recent-trash",
        "other-subvolume",
        "marker-missing",
        "other-store",
        "other-writer",
        "parts",
        "min-age",
        "many-orphans",
        "damaged-set",
        "overwritten",
        "interrupted",
        "source-error",
        "changed-files",
        "unlisted-directories",
        "catalog-error",
        "hook-error",
        "failed-parts",
        "directory-names",
        "unfinished-restore",
        "not-restored",
        "left-out-by-restic",
        "dropped-source",
    ];

    /// <summary>The name of each reason.</summary>
    public static IReadOnlyList<string> Of(RunReasons reasons) =>
        [.. Names.Where((_, bit) => reasons.HasFlag((RunReasons)(1 << bit)))];
}
