using System.Globalization;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Guarding;

/// <summary>What the guards check of a plan.</summary>
public sealed record PlanFacts
{
    /// <summary>Counts of the plan. Renames count as neither removal nor overwriting.</summary>
    public required Tally Tally { get; init; }

    /// <summary>Bytes of new content still to be written, without holes. Operations that were applied while the plan was made are not included.</summary>
    public long NewBytes { get; init; }

    /// <summary>Files, links and directories still to be created.</summary>
    public long NewFiles { get; init; }

    /// <summary>Entries of this job in the destination: recorded ones, or those found by the first run.</summary>
    public required long DestinationEntries { get; init; }

    /// <summary>Files and links in the source.</summary>
    public required long SourceFiles { get; init; }

    /// <summary>Files and links in the baseline.</summary>
    public required long BaselineFiles { get; init; }

    /// <summary>Whether the whole tree was scanned.</summary>
    public required bool IsFull { get; init; }

    /// <summary>Whether a run over single names, over a part or to a new destination found the whole source empty, which had files before.</summary>
    public bool IsEmptied { get; init; }

    /// <summary>Files among those to be overwritten that were read and have the content of their copies: only their dates changed.</summary>
    public long TouchedFiles { get; init; }

    /// <summary>For the first run of a backup, files of others in the destination that are newer than what replaces them.</summary>
    public IReadOnlyList<TreePath> NewerInDestination { get; init; } = [];

    /// <summary>Whether the destination keeps what is replaced as a version, so that nothing has to wait.</summary>
    public bool KeepsVersions { get; init; }

    /// <summary>Whether somebody approved that the source is empty, it was at the last full run, and nothing is removed or overwritten for it.</summary>
    public bool MayBeEmpty { get; init; }

    /// <summary>Files and links that runs over single names removed shortly before.</summary>
    public long RemovedBefore { get; init; }

    /// <summary>Files and links to be removed, without those whose removal is approved already. Directories are only removed once they are empty.</summary>
    public long RemovedFiles { get; init; }

    /// <summary>Bytes of these files.</summary>
    public long RemovedBytes { get; init; }

    /// <summary>Files and links that the source no longer has since the last run, and that stay in the destination.</summary>
    public long VanishedFiles { get; init; }

    /// <summary>Bytes of these files.</summary>
    public long VanishedBytes { get; init; }

    /// <summary>Bytes that the source still has; only known when many have vanished.</summary>
    public long? LeftBytes { get; init; }

    /// <summary>For the first run to a backup that the state knows only from its catalog; otherwise null.</summary>
    public FirstRunFacts? FirstRun { get; init; }

    /// <summary>For the first run to a repository, the machine that had a job of this name there, and its files.</summary>
    public Predecessor? Predecessor { get; init; }

    /// <summary>The source of a backup, and the others of the list that it takes the place of.</summary>
    public (string Source, IReadOnlyList<string> Others)? Dropped { get; init; }

    /// <summary>The number of files and links that the plan puts into a top-level directory.</summary>
    public Func<TreePath, long> AddedTo { get; init; } = _ => 0;

    /// <summary>Bytes of all files of this job in the destination; only known when <see cref="RemovedBytes"/> are more than <see cref="PlanGuard.FewBytes"/>.</summary>
    public long DestinationBytes { get; init; }

    /// <summary>Top-level directories of which no file would be left.</summary>
    public IReadOnlyList<EmptiedDirectory> EmptiedTopLevels { get; init; } = [];

    /// <summary>Free space at the destination; null when it is unknown.</summary>
    public Capacity? Capacity { get; init; }
}

/// <summary>What a backup has and its source has not, without what the source is known to have changed since.</summary>
/// <param name="Restore">The command that brings it back, and overwrites nothing newer.</param>
/// <param name="Lacking">Files that the source lacks.</param>
/// <param name="Older">Files of which the source has an earlier state.</param>
/// <param name="HasOlderDirectories">Whether a directory has an earlier time, or a deleted entry is back.</param>
public sealed record FirstRunFacts(string Restore, long Lacking, long Older, bool HasOlderDirectories)
{
    /// <summary>A sentence about what that restore leaves as it is; empty for nothing.</summary>
    public string Limit { get; init; } = "";

    /// <summary>How many of the older files may also be newer work.</summary>
    public long Doubtful { get; init; }

    /// <summary>Entries that are as saved but for their set-id bits, capabilities or flags, and missing devices.</summary>
    public long Unprivileged { get; init; }

    /// <summary>Saved dumps that the source lacks, or has much less of.</summary>
    public IReadOnlyList<TreePath> Unloaded { get; init; } = [];

    /// <summary>The run that saved a mass change which nobody has approved; null if there is none.</summary>
    public string? MassChange { get; init; }

    /// <summary>Whether files are missing from a recreated directory. They may not have been restored yet.</summary>
    public bool MayBeUnrestored { get; init; }

    /// <summary>Of the directories that the source lacks, the one with the most files.</summary>
    public (TreePath Path, long Files) MissingDirectory { get; init; }
}

/// <summary>Checks a plan before anything is changed.</summary>
public static class PlanGuard
{
    /// <summary>Deletions of no more bytes are judged by the number of files alone.</summary>
    public const long FewBytes = 10_000_000;

    // Backups of which the oldest is deleted every day are usual: a deletion of single files is doubtful only from this share of all bytes on.
    private const double LargeShare = 50;
    private const double WholeShare = 90;

    // A whole directory is doubted earlier.
    private const double DirectoryShare = 10;
    private const long ManyFiles = 50;
    private const long FewFiles = 10;
    private const long OwnFiles = 16;

    /// <summary>Returns every reason not to apply the plan; none when it may be applied.</summary>
    public static IReadOnlyList<Refusal> Check(PlanFacts plan, GuardRules rules)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(rules);
        var refusals = new List<Refusal>();
        if (plan.IsEmptied && !rules.AllowsEmptySource) refusals.Add(new Refusal(RunReasons.EmptySource, "the source is empty, but had files at the last run; is it mounted?", true) { Doubts = new Doubts { Everything = true } });
        if ((CheckFirstRun(plan, rules) ?? CheckPredecessor(plan)) is { } lacking && !rules.AllowsEmptySource) refusals.Add(lacking);
        else if (plan is { IsFull: true, SourceFiles: 0, BaselineFiles: > 0, MayBeEmpty: false } && !rules.AllowsEmptySource)
            refusals.Add(new Refusal(RunReasons.EmptySource, $"the source is empty, but had {HumanFormat.Of(plan.BaselineFiles, "file")} at the last run; is it mounted?", true) { Doubts = new Doubts { Everything = true } });
        if (plan.Predecessor?.LeftOut is [_, ..] leftOut) refusals.Add(LeftOutByRestic(leftOut));
        if (plan.Predecessor?.FormerName is { } former) refusals.Add(SavedUnder(former));
        if (plan.Dropped is (var single, [_, ..] others)) refusals.Add(Dropped(single, others));
        if (plan.RemovedFiles > 0 && Exceeds(rules.MaxDelete, plan.RemovedFiles + plan.RemovedBefore, plan.DestinationEntries + plan.RemovedBefore))
            refusals.Add(new Refusal(RunReasons.MaxDelete, Message("delete", plan.RemovedFiles, plan.DestinationEntries, rules.MaxDelete, before: plan.RemovedBefore), true) { Doubts = new Doubts { Removals = true } });
        else if (TooManyBytes(plan, rules) is { } bytes) refusals.Add(new Refusal(RunReasons.MaxDelete, bytes, true) { Doubts = new Doubts { Removals = true } });
        if (OverwritesTooMany(plan, rules))
            refusals.Add(new Refusal(RunReasons.MaxOverwrite, Message("overwrite", plan.Tally.Replaces - plan.TouchedFiles, plan.DestinationEntries, rules.MaxOverwrite), true) { Doubts = new Doubts { Replacements = true } });
        if (plan.NewerInDestination is [_, ..] newer && !rules.MaxOverwrite.IsNone)
            refusals.Add(new Refusal(RunReasons.MaxOverwrite, $"this first run would overwrite newer files in the destination, such as {string.Join(", ", newer)}; are source and destination swapped?", true) { Doubts = new Doubts { Everything = true } });
        if (plan.EmptiedTopLevels.Where(directory => IsLarge(directory, plan, rules.MaxDelete)).ToArray() is { Length: > 0 } emptied)
        {
            var more = emptied.Length > 5 ? ", …" : "";
            refusals.Add(new Refusal(RunReasons.EmptiedDirectory, $"would delete everything in {string.Join(", ", emptied.Take(5).Select(directory => directory.Path))}{more}", true) { Doubts = new Doubts { Directories = [.. emptied.Select(directory => directory.Path)] } });
        }
        if (plan.Capacity is { } room) refusals.AddRange(CheckSpace(plan.NewBytes, plan.NewFiles, room, rules));
        return refusals;
    }

    /// <summary>Whether the plan would overwrite more files than anybody does without a question.</summary>
    public static bool OverwritesTooMany(PlanFacts plan, GuardRules rules)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(rules);
        return !plan.KeepsVersions && Exceeds(rules.MaxOverwrite, plan.Tally.Replaces - plan.TouchedFiles, plan.DestinationEntries);
    }

    /// <summary>Judges what a run replaced in a destination that keeps versions. It was not held back: only its earlier versions depend on the answer.</summary>
    /// <param name="replaced">Files whose content was replaced by another.</param>
    /// <param name="entries">Entries of the job in the destination.</param>
    /// <param name="rules">The limits.</param>
    /// <param name="did">How the message begins.</param>
    /// <returns>Why somebody must confirm it; null when nobody has to.</returns>
    public static Refusal? CheckReplaced(long replaced, long entries, GuardRules rules, string did = "overwrote")
    {
        ArgumentNullException.ThrowIfNull(rules);
        return Exceeds(rules.MaxOverwrite, replaced, entries) ? new Refusal(RunReasons.MaxOverwrite, Message("overwrite", replaced, entries, rules.MaxOverwrite, did), true) : null;
    }

    /// <summary>Judges what vanished from the source of a backup that removes such files after some time.</summary>
    /// <returns>Why somebody must confirm it; null when nobody has to.</returns>
    public static Refusal? CheckVanished(PlanFacts plan, GuardRules rules)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(rules);
        if (plan.FirstRun is { MayBeUnrestored: true, Lacking: > 0 } first && !rules.MaxDelete.IsNone)
            return Unrestored(first.Lacking);
        var (files, before) = (plan.VanishedFiles, plan.RemovedBefore);
        // A new dump that takes the place of an old one is no loss.
        var net = plan with { RemovedBytes = plan.VanishedBytes - plan.NewBytes, Capacity = null };
        var message = files > 0 && Exceeds(rules.MaxDelete, files + before, plan.DestinationEntries)
            ? Message("delete", files, plan.DestinationEntries, rules.MaxDelete, "the source lost", before)
            : TooManyBytes(net, rules, "the source lost") ?? NearlyAllBytes(net, rules);
        return message is null ? null : new Refusal(RunReasons.MaxDelete, message, true);
    }

    /// <summary>The question about files that the first run after a restore finds missing.</summary>
    public static Refusal Unrestored(long files) =>
        new(RunReasons.NotRestored, $"this is the first run to an existing backup, and the source lacks {HumanFormat.Of(files, "file")} that may not be restored yet", true);

    /// <summary>Room for new content, without what must stay free.</summary>
    public static Room RoomOf(Capacity capacity, GuardRules rules)
    {
        ArgumentNullException.ThrowIfNull(capacity);
        ArgumentNullException.ThrowIfNull(rules);
        if (capacity.TotalBytes <= 0) return new Room(long.MaxValue, long.MaxValue);
        // Overwritten files go to the trash of the same store, which frees no space: all new bytes must fit.
        return new Room(capacity.FreeBytes - (long)(capacity.TotalBytes * rules.MinFreePercent / 100), capacity.TotalFiles > 0 ? FreeFilesOf(capacity) : long.MaxValue);
    }

    /// <summary>Returns every reason why new files do not fit into a destination; none when they fit.</summary>
    /// <param name="bytes">Bytes that would be written.</param>
    /// <param name="files">Files, links and directories that would be made.</param>
    /// <param name="room">Room at the destination.</param>
    /// <param name="rules">What must stay free.</param>
    public static IReadOnlyList<Refusal> CheckSpace(long bytes, long files, Capacity room, GuardRules rules)
    {
        ArgumentNullException.ThrowIfNull(room);
        ArgumentNullException.ThrowIfNull(rules);
        if (room.TotalBytes <= 0) return [];
        var refusals = new List<Refusal>();
        // Overwritten files go to the trash of the same store, which frees no space: all new bytes must fit.
        var mustStayFree = (long)(room.TotalBytes * rules.MinFreePercent / 100);
        if (bytes > 0 && room.FreeBytes - bytes < mustStayFree)
        {
            var available = $"{HumanFormat.Bytes(room.FreeBytes)} free, {HumanFormat.Bytes(mustStayFree)} must stay free";
            refusals.Add(new Refusal(RunReasons.FreeSpace, $"not enough space in the destination: {HumanFormat.Bytes(bytes)} to write, {available}", false));
        }
        if (room.TotalFiles > 0 && files > 0 && files > FreeFilesOf(room))
        {
            refusals.Add(new Refusal(RunReasons.FreeFiles, $"not enough inodes in the destination: {HumanFormat.Of(files, "file")} to create, {HumanFormat.Count(room.FreeFiles)} free", false));
        }
        return refusals;
    }

    // The writer record, the catalog and the directories for temporary files need inodes too.
    private static long FreeFilesOf(Capacity room) => room.FreeFiles - Math.Min(OwnFiles, room.TotalFiles / 10);

    // On a machine that was installed again, default files or those of an older copy would replace the saved ones.
    private static Refusal? CheckFirstRun(PlanFacts plan, GuardRules rules)
    {
        if (plan.FirstRun is not var (command, lacking, older, hasOlderDirectories)) return null;
        var found = Math.Max(plan.SourceFiles - plan.Tally.Creates - plan.Tally.Links, 0) + Math.Max(plan.VanishedFiles - lacking, 0);
        // A restore may have brought back only a part so far.
        var limit = rules.MaxDelete.IsNone ? rules.MaxDelete
            : rules.MaxDelete with { Files = Math.Min(rules.MaxDelete.Files ?? 0, FewFiles) };
        var directory = plan.FirstRun.MissingDirectory;
        var lacksDirectory = !limit.IsNone && Math.Min(directory.Files, lacking) > FewFiles;
        var lacksMany = lacksDirectory || lacking > found || Exceeds(limit, lacking, lacking + found);
        var isOlder = older > 0 || (lacking > 0 && hasOlderDirectories);
        if (!lacksMany && !isOlder) return CheckDumps(plan.FirstRun.Unloaded) ?? CheckPrivileges(plan.FirstRun.Unprivileged);
        var doubtful = plan.FirstRun.Doubtful;
        string?[] signs =
        [
            lacking > 0 ? $"lacks {HumanFormat.Count(lacking)} of its {HumanFormat.Of(lacking + found, "file")}" : null,
            lacksDirectory ? $"has no directory {directory.Path}" : null,
            older > doubtful ? $"has an older state of {HumanFormat.Of(older - doubtful, "file")}" : null,
            doubtful > 0 ? $"has {HumanFormat.Of(doubtful, "file")} that may lack what was saved last" : null,
        ];
        var message = $"this is the first run to an existing backup, and the source {string.Join(" and ", signs.OfType<string>())}"
            + $"{(older > doubtful || (lacking > 0 && hasOlderDirectories) ? ", as if it was restored from an older copy" : "")}; nothing was changed. {plan.FirstRun.Limit}"
            + (plan.FirstRun.MassChange is { } run
                ? $"The backup has a mass change of run {run} that nobody has approved. If you have gone back to before it, approve this run and that one. Only if that change was intended, run: {command}"
                : $"If these are your own changes, approve the run. To get them back, {(plan.FirstRun.Unloaded.Count > 0 ? "load the dumps of databases, and " : "")}run: {command}");
        return new Refusal(RunReasons.EmptySource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    private static Refusal? CheckDumps(IReadOnlyList<TreePath> unloaded)
    {
        if (unloaded.Count == 0) return null;
        var message = $"this is the first run to an existing backup, and the source has much less or nothing of {string.Join(", ", unloaded.Take((int)FewFiles))}{(unloaded.Count > FewFiles ? " and more" : "")}; nothing was changed. "
            + "If these dumps are not loaded yet, load them: holdfast restore DESTINATION:SOURCE --to SOURCE --force. If these are your own changes, approve the run";
        return new Refusal(RunReasons.EmptySource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    // The last snapshot would lose what a restore has withheld.
    private static Refusal? CheckPrivileges(long entries)
    {
        if (entries == 0) return null;
        var message = "this is the first run to an existing backup, and the source lacks the set-id bits, capabilities, flags or device nodes "
            + $"of {HumanFormat.Of(entries, "entry", "entries")}; nothing was changed. "
            + "If you trust the backup, repeat the restore as root with: --backup LOCATION --trust-backup --force";
        return new Refusal(RunReasons.EmptySource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    // The history of a new machine would hide that of the one which it replaces.
    private static Refusal? CheckPredecessor(PlanFacts plan)
    {
        if (plan.Predecessor is not var (host, total)) return null;
        var (source, now, files) = plan.Predecessor.Sources.Select(one => (Name: $"the source {one.Key}", Now: plan.AddedTo(one.Key), Files: one.Value))
            .Prepend((Name: "the source", Now: plan.SourceFiles, Files: total))
            .FirstOrDefault(one => one.Files - one.Now > (one.Now == 0 ? 0 : Math.Max(one.Now, FewFiles)));
        if (plan.Predecessor.LostMounts is [_, ..] mounts) return LostMounts(mounts);
        if (source is null) return null;
        var before = host is null && now == 0 ? "restic has saved some" : $"{host ?? "the last snapshot of restic"} had {HumanFormat.Count(files)}";
        var message = $"this is the first run of this machine, and {source} has {HumanFormat.Of(now, "file")} where {before}; nothing was changed. "
            + (host is null ? "If files are missing, restore them first" : $"If it replaces that machine, add 'snapshot-host: {host}' to the store, and restore the source");
        return new Refusal(RunReasons.EmptySource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    // They may be secret or huge, and not every store lets them be purged.
    private static Refusal LeftOutByRestic(IReadOnlyList<(TreePath Path, long Bytes)> entries)
    {
        var named = entries.Take((int)FewFiles).Select(one => $"{one.Path} ({HumanFormat.Bytes(one.Bytes)})");
        var more = entries.Count > FewFiles ? $" and {HumanFormat.Count(entries.Count - FewFiles)} more" : "";
        var message = $"this is the first run over its source, and it would save what restic has left out: {string.Join(", ", named)}{more}. "
            + "Nothing was changed. Exclude these in the job, or approve the run";
        return new Refusal(RunReasons.LeftOutByRestic, message, true) { Doubts = new Doubts { Everything = true } };
    }

    // A single source has the top of the tree, so nothing tells its directories from those of the others.
    private static Refusal Dropped(string source, IReadOnlyList<string> others)
    {
        var message = $"the files of {source} would move to the top of the backup, where the kept copies of {string.Join(", ", others)} would count as its deleted files. "
            + $"Nothing was changed. To keep them apart, write 'from: [{source}]' with brackets";
        return new Refusal(RunReasons.DroppedSource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    private static Refusal SavedUnder(string host)
    {
        var message = $"restic has saved these very files under the host name {host}, so this run would neither continue its history nor notice what it has left out. "
            + $"Nothing was changed. Add 'snapshot-host: {host}' to the store; if this machine is a clone of that one, approve the run";
        return new Refusal(RunReasons.LeftOutByRestic, message, true) { Doubts = new Doubts { Everything = true } };
    }

    private static Refusal LostMounts(IReadOnlyList<Entry> mounts)
    {
        var named = mounts.Take((int)FewFiles).Select(mount => mount.IsSkippedMount
            ? $"{mount.Path} is another file system, which needs 'mounts: include' on the source"
            : $"{mount.Path} is empty, as if its disk was not mounted");
        var message = $"this is the first run over its source, and it would lack files that restic has saved: {string.Join("; ", named)}{(mounts.Count > FewFiles ? "; and more" : "")}. "
            + "Nothing was changed. If that is intended, approve the run";
        return new Refusal(RunReasons.EmptySource, message, true) { Doubts = new Doubts { Everything = true } };
    }

    // What was deleted by mistake comes back from the trash, unless it is too large for it.
    private static string? TooManyBytes(PlanFacts plan, GuardRules rules, string what = "would delete")
    {
        if (rules.MaxDelete.IsNone || plan.RemovedBytes <= FewBytes) return null;
        var share = Math.Max(LargeShare, rules.MaxDelete.Percent ?? 0);
        if (plan.RemovedBytes > plan.DestinationBytes * share / 100)
            return string.Create(CultureInfo.InvariantCulture, $"{what} {HumanFormat.Bytes(plan.RemovedBytes)} of {HumanFormat.Bytes(plan.DestinationBytes)} (limit {share:0.##} %)");
        if (plan.Capacity is not { TotalBytes: > 0 } room || rules.TrashPercent is not { } percent) return null;
        var trash = (long)(room.TotalBytes * percent / 100);
        return plan.RemovedBytes > trash ? $"would delete {HumanFormat.Bytes(plan.RemovedBytes)}, more than the trash may take ({HumanFormat.Bytes(trash)})" : null;
    }

    // Copies of files that were deleted earlier make each loss look small, as when the last good dump follows broken ones.
    private static string? NearlyAllBytes(PlanFacts plan, GuardRules rules) =>
        !rules.MaxDelete.IsNone && plan is { RemovedBytes: > FewBytes, LeftBytes: { } left }
            && plan.RemovedBytes > (plan.RemovedBytes + left) * Math.Max(WholeShare, rules.MaxDelete.Percent ?? 0) / 100
            ? $"the source lost {HumanFormat.Bytes(plan.VanishedBytes)}, and has only {HumanFormat.Bytes(left)} left" : null;

    private static bool IsLarge(EmptiedDirectory directory, PlanFacts plan, MassLimit limit) =>
        !limit.IsNone && (directory.Files > (limit.Files ?? ManyFiles) || (directory.Bytes > FewBytes && directory.Bytes > plan.DestinationBytes * DirectoryShare / 100));

    /// <summary>Whether some of all files are more than a limit allows.</summary>
    public static bool Exceeds(MassLimit limit, long count, long total)
    {
        ArgumentNullException.ThrowIfNull(limit);
        if (count == 0 || limit.IsNone) return false;
        var byShare = limit.Percent is { } percent ? total * percent / 100 : 0;
        return count > Math.Max(byShare, limit.Files ?? 0);
    }

    // Of two limits the higher one holds, and is the one people need to know.
    private static string Message(string what, long count, long total, MassLimit limit, string? did = null, long before = 0)
    {
        var isShare = limit.Percent is { } percent && total * percent / 100 >= (limit.Files ?? 0);
        var allowed = isShare ? string.Create(CultureInfo.InvariantCulture, $"{limit.Percent:0.##} %") : HumanFormat.Of(limit.Files ?? 0, "file");
        return $"{did ?? $"would {what}"} {HumanFormat.Count(count)} of {HumanFormat.Of(total, "file")}{(before > 0 ? $", after {HumanFormat.Count(before)} within the last hour" : "")} (limit {allowed})";
    }
}
