namespace Holdfast.Engine.Model;

/// <summary>How much a finding matters.</summary>
public enum Severity : byte
{
    /// <summary>Good to know.</summary>
    Info = 0,

    /// <summary>Somebody should look.</summary>
    Warning = 1,

    /// <summary>The job's promise is not kept.</summary>
    Error = 2,
}

/// <summary>What a run or a health check saw.</summary>
/// <param name="Code">Stable name of what was seen, in kebab case: <c>conflict</c>, <c>extraneous</c>, <c>acl</c>, <c>mount-skipped</c>, …</param>
/// <param name="Severity">How much it matters.</param>
/// <param name="Path">The name it is about; the root when it is about the whole store.</param>
/// <param name="Message">What was seen, in a sentence.</param>
/// <param name="Advice">What can be done about it, or null.</param>
public sealed record Finding(string Code, Severity Severity, TreePath Path, string Message, string? Advice = null)
{
    /// <summary>Code of findings for files that another program wrote, which are therefore kept.</summary>
    public const string Conflict = "conflict";

    /// <summary>The code of what only the destination has.</summary>
    public const string Extraneous = "extraneous";

    /// <summary>The code of directories that could not be listed. What changed in them is not known.</summary>
    public const string Unlisted = "unlisted";

    /// <summary>Copies may give more access than their originals, because a store can neither read nor set that.</summary>
    public const string OpenAccess = "open-access";

    /// <summary>The code of files that show a source to be older than its backup.</summary>
    public const string OlderThanBackup = "older-than-backup";

    /// <summary>The most findings with that code that a run reports.</summary>
    public const int MaxOlderThanBackup = 100;

    /// <summary>The code of files that replace saved ones from which they may not have been made.</summary>
    public const string EditedSinceRestore = "edited-since-restore";

    /// <summary>The code of mount points whose file systems are left out.</summary>
    public const string MountSkipped = "mount-skipped";

    /// <summary>Code of the note that a run has created a repository.</summary>
    public const string NewRepository = "new-repository";

    /// <summary>One of several sources could not be read.</summary>
    public const string SourceFailed = "source-failed";

    /// <summary>Code of the finding that a job does not take over what restic excluded.</summary>
    public const string ResticExcludes = "restic-excludes";

    /// <summary>Code of the finding that a first run relies on data in a repository which it has not read.</summary>
    public const string UnreadData = "unread-data";

    /// <summary>Code of the note that a scheduled <c>restic forget</c> would remove the snapshots of a job.</summary>
    public const string ResticForget = "restic-forget";

    /// <summary>Code of findings about what no job saves, such as a destination inside its source.</summary>
    public const string LeftOut = "left-out";

    /// <summary>The code of a dump that was not finished when a run read it.</summary>
    public const string BeingWritten = "being-written";

    /// <summary>The code of a file that has next to nothing of its earlier size.</summary>
    public const string Shrunk = "shrunk";

    /// <summary>The code of directories whose files a run cannot copy, although no rule excludes them.</summary>
    public const string NotCopied = "not-copied";

    /// <summary>The code of deleted or archived files whose copy is missing or has other content.</summary>
    public const string LostCopy = "lost-copy";

    /// <summary>Code of a copy that was missing or damaged when its file changed. It stays until it is acknowledged.</summary>
    public const string LostVersion = "lost-version";

    /// <summary>What precedes the name of a job in the owner of the findings of its checks.</summary>
    public const string OfChecks = "verify:";

    /// <summary>The code of a damaged or missing version.</summary>
    public const string Version = "version";

    /// <summary>The code of a damaged or missing file of a repository.</summary>
    public const string Repository = "repository";

    /// <summary>The code of a database that was damaged when it was saved.</summary>
    public const string DamagedDatabase = "damaged-database";

    /// <summary>What to do about a file that keeps changing.</summary>
    public const string BusyAdvice = "stop the program that writes to it during the run, set 'source-snapshot' if it is on btrfs, copy a dump or export of its data instead, or exclude the file";

    /// <summary>A database whose copy is as damaged as its source.</summary>
    public static Finding Malformed(TreePath path) => new(
        DamagedDatabase, Severity.Warning, path, "the database was already damaged when it was saved",
        "look for an intact copy with 'holdfast versions', also under its earlier names, or repair it with sqlite3's .recover");

    /// <summary>A file that was compared by reading it on both sides, and differs.</summary>
    public static Finding SameSizeConflict(TreePath path) => new(
        Conflict, Severity.Warning, path, "skipped: a different file of the same size already exists",
        "keep it, or set 'conflict: overwrite' to replace it (moved to trash)");

    /// <summary>Whether it is about a directory, share or store as a whole, which people decide about by itself.</summary>
    public bool IsOfWhole => Code is "data-at-risk" or "data-lost" or "machine-vanished" or "node-silent" or "coordinator-silent" or "not-replicated" or "copy-unknown" or "merged-again" or "files-deleted" or "not-shared" or "hosts-file" or "store-full" or "orphan" or "orphan-due" or "orphan-unclear" or "orphan-not-copied" or "user-returned" or "not-executable" or "readable-secret"
        or "directory-unused" or "quota-exceeded";

    /// <summary>Whether it reports what the configuration leaves out. Acknowledged once, it stays so when it comes back unchanged, as a disk does at each start.</summary>
    public bool IsOfConfiguration => Code is MountSkipped or "max-size" or "min-size" or "max-age";

    /// <summary>Code of the finding that something else has removed snapshots. Its message says when that was found.</summary>
    public const string LostSnapshots = "lost-snapshots";

    /// <summary>Code of the finding that damage keeps a repository from being pruned.</summary>
    public const string NotPruned = "not-pruned";

    /// <summary>Whether one with another message is news, also to those who have acknowledged this one.</summary>
    public bool IsOfEvent => Code == LostSnapshots;

    /// <summary>Whether a check has read other content than is recorded.</summary>
    public bool IsOfContent => Code is "content" or Version;

    /// <summary>Whether it is about a file that has no room in the destination. Only who reports it knows; it is not kept.</summary>
    public bool LacksRoom { get; init; }

    /// <summary>Whether it says that the destination has never got what the source has now. It is not kept.</summary>
    public bool IsUnsaved { get; init; }

    /// <summary>Name of the store it was seen in.</summary>
    public string? Store { get; init; }

    /// <summary>Name of what it is about besides its path, such as an environment; null for nothing.</summary>
    public string? Subject { get; init; }

    /// <summary>The cause without its consequences, where that is also shown by itself; null otherwise.</summary>
    public string? Cause { get; init; }

    /// <summary>After what time an open finding of severity <see cref="Severity.Info"/> becomes a warning; null for never.</summary>
    public TimeSpan? WarnAfter { get; init; }

    /// <summary>How many others of its code it stands for, which are not kept singly; 0 for a finding of its own.</summary>
    public long More { get; init; }
}
