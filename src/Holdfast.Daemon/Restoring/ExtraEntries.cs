using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds what the place of a restore has and the snapshot does not. An exact restore moves it to the trash,
/// and an update does if it is older.
/// What a job does not save is not in its snapshots although it was there, and stays.
/// </summary>
/// <param name="request">What is restored.</param>
/// <param name="top">The name that it gets.</param>
/// <param name="tree">The snapshots.</param>
/// <param name="selections">What their jobs saved at that time.</param>
/// <param name="backup">The inode of the store that is read, if it is on the file system of that place; otherwise 0.</param>
internal sealed class ExtraEntries(
    RestoreRequest request,
    TreePath top,
    SavedTree tree,
    List<Selection> selections,
    ulong backup
)
{
    // A snapshot that is not exact can lack files that were there. They are older than it is.
    // One that is reconstructed does not tell what its job left out.
    private readonly long _olderStay = tree
        .Parts.Select(part => part.Found?.Snapshot)
        .Where(snapshot =>
            snapshot is { IsComplete: false } or { IsChanging: true } or { IsDoubtful: true }
            || (snapshot is { IsReconstructed: true } && request.Selections.Count == 0)
            || (snapshot is not null && HasUnknownRules(tree, selections))
        )
        .Select(snapshot => FileTimes.Of(snapshot!.Time))
        .DefaultIfEmpty(long.MinValue)
        .Max();

    // Sockets are never recorded. One that is older than the snapshot was there.
    private readonly long _olderSocketsStay = tree
        .Parts.Select(part => part.Found?.Snapshot.Time)
        .OfType<DateTimeOffset>()
        .Select(time => FileTimes.Of(time))
        .DefaultIfEmpty(long.MaxValue)
        .Max();

    private readonly HashSet<TreePath> _unprotected = [];
    private readonly List<Finding> _findings = [];
    private TreePath? _kept;
    private TreePath? _movedIn;
    private long _files;

    // Such a snapshot lacks only what was moved while it was made.
    private bool IsOnlyChanging { get; } =
        tree.Parts.All(part => part.Found?.Snapshot is { IsComplete: true, IsDoubtful: false, IsReconstructed: false })
        && !HasUnknownRules(tree, selections);

    /// <summary>Databases that the snapshot lacks, and that a program has open. It would go on writing in the trash.</summary>
    public HashSet<TreePath> InUse { get; } = [];

    /// <summary>The files and stores that Holdfast uses.</summary>
    public IReadOnlyList<TreePath> Own { get; init; } = [];

    /// <summary>See <see cref="RestoreRequest.RunningConfig"/>.</summary>
    public TreePath? RunningConfig { get; init; }

    /// <summary>See <see cref="SnapshotFindings.FindGapsAsync"/>.</summary>
    public Dictionary<string, SnapshotGaps> Gaps { get; init; } = [];

    /// <summary>Where the sources of the snapshot began and ended.</summary>
    public required RecordedNames Recorded { get; init; }

    /// <summary>What a snapshot of restic left out by rules that it does not record; null for other snapshots.</summary>
    public LeftOutEntries? LeftOut { get; init; }

    /// <summary>What an update changes; null for other restores.</summary>
    public OlderFiles? Older { get; init; }

    /// <summary>What the jobs save by the rules in files too. An entry stays if any of these lists lacks it.</summary>
    public IReadOnlyList<IReadOnlyList<Selection>> WithRuleFiles { get; init; } = [];

    /// <summary>
    /// Before an exact restore, removes the immutable and append-only flags that the snapshot does not have, and
    /// those of entries with other content. Nothing could move or correct such entries, or those in them.
    /// </summary>
    public async Task UnprotectAsync(IStore past, IStore to, Scope scope, bool planOnly, CancellationToken cancellation)
    {
        if (!request.IsExact || to.GetCapability<IPrivilegeStore>() is not { } store)
            return;
        var directories = new Dictionary<TreePath, Entry>();
        await foreach (var there in to.ListAsync(new ListRequest(scope, request.Filters), cancellation))
        {
            var isEnclosed = !there.Path.IsRoot && directories.ContainsKey(there.Path.Parent);
            // Directories are asked about too, because all that is in one that stays does so as well.
            if (
                !(there.IsDirectory || there.IsImmutable || isEnclosed)
                || !IsExtra(there)
                || !(there.IsImmutable || isEnclosed)
            )
                continue;
            var saved = await past.StatAsync(there.Path, cancellation);
            var differs = saved is null || saved.Mtime != there.Mtime || (there.IsFile && saved.Size != there.Size);
            if (differs && !there.IsDirectory && directories.Remove(there.Path.Parent, out var parent))
                await UnprotectAsync(parent);
            if (there.IsImmutable && (differs || !MayHaveBeenProtected(saved!)))
                await UnprotectAsync(there);
            else if (there is { IsImmutable: true, IsDirectory: true })
                directories[there.Path] = there;
        }
        _kept = null;

        async Task UnprotectAsync(Entry there)
        {
            try
            {
                if (!planOnly)
                    await store.UnprotectAsync(there, cancellation);
                _unprotected.Add(there.Path);
            }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                var message = $"it differs from the snapshot, but keeps its flag +i or +a: {e.Cause}";
                _findings.Add(
                    new Finding(SnapshotRestore.Attributes, Severity.Warning, there.Path, message, "run: chattr -ia")
                );
            }
        }

        static bool MayHaveBeenProtected(Entry saved) =>
            saved.Saved is not { IsExtraChecked: true } row
            || row.Extra?.Xattrs.Flags is not (null or FileFlags.None or FileFlags.NoDump);
    }

    /// <summary>
    /// Whether a file stays unless it is restored by itself: <see cref="RunningConfig"/>, which has the jobs that were
    /// added since, or one that is still as it was when the snapshot failed to save it.
    /// </summary>
    public bool Keeps(Change change)
    {
        if (
            change.Path == top
            || request.Chosen?.Contains(change.Path) == true
            || change is not { Source: var saved, Destination: { IsFile: true } there }
            || (saved?.Size, saved?.Mtime) == (there.Size, there.Mtime)
        )
            return false;
        var message =
            change.Path == RunningConfig && saved is not null
                ? "Holdfast runs with this configuration, so it stays as it is"
            : request.Force && !(saved?.Mtime >= there.Mtime) && WasUnsaved(there)
                ? "the snapshot failed to save this content, so it stays as it is"
            : null;
        if (message is null)
            return false;
        _findings.Add(
            new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                change.Path,
                message,
                saved is null ? null : "to get the saved one, restore this file by itself"
            )
        );
        return true;
    }

    /// <summary>Takes a change. Returns it as that of a copy which the job had placed, if it is to be removed.</summary>
    /// <param name="change">The change.</param>
    /// <param name="databases">The databases in that place that have logs beside them.</param>
    public Change Take(Change change, HashSet<TreePath> databases)
    {
        // They are still there if the restore is only planned.
        if (change.Destination is { IsImmutable: true } flagged && _unprotected.Contains(flagged.Path))
            change = change with { Destination = flagged with { IsImmutable = false } };
        if (change is not { Source: null, Destination: { } there } || !IsExtra(there))
            return change;
        if (Own.FirstOrDefault(one => one.Overlaps(there.Path)) is { IsRoot: false } own)
        {
            const string Stays = "Holdfast uses it, so what the snapshot does not have of it stays";
            if (request.IsExact && !there.IsDirectory && !_findings.Exists(one => one.Path == own))
                _findings.Add(new Finding(SnapshotFindings.Note, Severity.Info, own, Stays));
            return change;
        }
        // The entries of a directory keep their times when it is renamed.
        if (there.IsDirectory && !IsMovedIn(there) && IsOnlyChanging)
            _movedIn = there.Path;
        // A log has commits of its database, and goes only with it. It comes later in the canonical order.
        if (DatabaseFiles.OwnerOf(there.Path) is { } database && there.IsFile && databases.Contains(database))
            return change;
        // Newer work can be in the log alone.
        if (Older is not null && (databases.Contains(there.Path) || !Older.Takes(change)))
            return change;
        if ((request.IsExact || Older is not null) && InUse.Contains(there.Path))
        {
            const string Message = "the snapshot does not have this database, but it stays: a program has it open";
            _findings.Add(
                new Finding(
                    SnapshotRestore.StaleLog,
                    Severity.Warning,
                    there.Path,
                    Message,
                    "stop the program, and repeat the restore"
                )
            );
            return change;
        }
        databases.Remove(there.Path);
        if (!request.IsExact && Older is null)
        {
            _files += there.IsDirectory ? 0 : 1;
            return change;
        }
        var placed = new BaselineEntry
        {
            Path = there.Path,
            Kind = there.IsDirectory ? EntryKind.Directory : EntryKind.File,
            Size = there.Size,
            Source = default,
            Destination = Stamp.Of(there),
        };
        return change with { Baseline = placed, SourceState = SideState.Removed, DestinationState = SideState.Same };
    }

    /// <summary>What is to be said about those that stay.</summary>
    public IEnumerable<Finding> Findings()
    {
        foreach (var finding in _findings.Concat(Older?.Findings(top) ?? []))
            yield return finding;
        if (_unprotected.Count > 0)
            yield return new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                top,
                $"the flag +i or +a is removed from {HumanFormat.Of(_unprotected.Count, "file")} that the snapshot does not have in this state"
            );
        if (_files > 0)
            yield return new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                top,
                $"the snapshot does not have {HumanFormat.Of(_files, "file")} that it found there",
                "--exact moves such files to the trash"
            );
    }

    // A file with rules may have excluded itself. restic records no rules that it has read from files.
    private static bool HasUnknownRules(SavedTree tree, List<Selection> selections) =>
        selections.Exists(one => one.Filters.Rules.Any(rule => rule.File is not null))
        || tree.Parts.Any(part => part.Copy.IsOfOtherProgram);

    // Making a file readable changes its status time. A list of the greatest length may lack paths.
    private bool WasUnsaved(Entry there) =>
        tree.Parts.Any(part =>
            part.Found?.Snapshot is { } snapshot
            && Gaps.GetValueOrDefault(snapshot.Run)?.Unsaved is [_, ..] unsaved
            && Math.Max(there.Mtime, there.Btime) <= FileTimes.Of(snapshot.Time)
            && (
                unsaved.Count >= IncompleteSnapshots.MaxUnsaved
                || request.Base.Child(there.Path.Bytes).AndAbove().Any(path => unsaved.Contains(path.ToString()))
            )
        );

    private bool IsMovedIn(Entry there) => _movedIn is { } directory && there.Path.IsBelow(directory);

    private bool IsExtra(Entry there)
    {
        if (
            request is not { At: { } at, Only: null, Chosen: null }
            || (there.Path != top && !there.Path.IsBelow(top))
            || there.Path.IsRoot
        )
            return false;
        if (_kept is { } directory && there.Path.IsBelow(directory))
            return false;
        var path = request.Base.Child(there.Path.Bytes);
        var isBackup = there.IsDirectory && backup != 0 && there.Inode == backup;
        if (
            !IsSavedBy(selections)
            || !IsSavedBy(request.Selections)
            || !WithRuleFiles.All(IsSavedBy)
            || isBackup
            || there.IsMountPoint
            || Recorded.IsInSkippedMount(path)
            || Recorded.IsBesideSources(path)
            || LeftOut?.Has(there) == true
            || there.Unlisted is not null
        )
        {
            _kept = there.IsDirectory ? there.Path : _kept;
            return false;
        }
        return !request.IsCovered(path, there)
            && (there.Kind != EntryKind.Special || SpecialFile.Of(there) is not null || there.Ctime > _olderSocketsStay)
            && (Math.Max(there.Ctime, there.Ctime == 0 ? there.Mtime : 0) > _olderStay || IsMovedIn(there));

        bool IsSavedBy(IReadOnlyList<Selection> jobs) =>
            jobs.Count == 0 || jobs.Any(job => job.Includes(path, there, at));
    }
}
