using System.Collections.Concurrent;
using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Restores a path from one copy, as it is now or was at a moment, to its source or to another place. It is a copy like
/// any other: what is there already is not copied again, and what somebody else put there stays.
/// </summary>
/// <param name="state">What runs did with the store that is read.</param>
/// <param name="record">Where this run is recorded.</param>
/// <param name="nextId">Makes a run's id.</param>
/// <param name="time">The clock.</param>
internal sealed class SnapshotRestore(IStateDb state, IStateDb record, Func<string> nextId, TimeProvider time)
{
    /// <summary>Code of the finding about a copy that others changed, and that was restored all the same.</summary>
    public const string Changed = "changed-copy";

    /// <summary>Code of the finding about a file whose version of the wanted time is no longer kept.</summary>
    public const string OtherVersion = "other-version";

    /// <summary>Code of the finding about a program that was restored without its set-id bits.</summary>
    public const string SetIds = "set-id";

    /// <summary>Code of the finding about something that was restored without some of its metadata.</summary>
    public const string Attributes = "attributes";

    /// <summary>Code of the finding about headers of objects, which files do not have.</summary>
    public const string Headers = "headers";

    /// <summary>Code of the finding about entries that a directory above them protected.</summary>
    public const string Protected = "protected";

    /// <summary>Code of the finding about a database that is not restored beside the log of another.</summary>
    public const string StaleLog = "stale-log";

    /// <summary>The most findings of one kind that a restore returns.</summary>
    public const int MaxLeft = 1000;

    private readonly RestoreRun _run = new(state, record, nextId, time);

    /// <summary>Called when there is something to restore, before the place is changed; null for nothing.</summary>
    public Func<CancellationToken, ValueTask>? BeforeChanges { get; set; }

    /// <summary>The state that knows all disks, if the records are only those of the store; null otherwise.</summary>
    public IStateDb? Disks { get; init; }

    /// <summary>Restores, or only plans it.</summary>
    /// <exception cref="RestoreException">Nothing of that name stands there, or stood at that moment.</exception>
    /// <exception cref="StoreException">A store is not there, or is being changed by another run.</exception>
    public async Task<SnapshotRestoreResult> RunAsync(
        RestoreRequest request,
        IStore from,
        IStore to,
        StoresBefore before,
        bool planOnly,
        Action<RunRecord, RunProgress>? begun,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        if (request.WantsLatest)
            request = await WithLatestAsync(request, from.Facts, cancellation);
        request = await new FormerPlaces(state, from.Facts).AsRecordedAsync(request, cancellation);
        var changed = new ConcurrentQueue<TreePath>();
        var getsAbove = request.KeepsPath || (request.IsWhole && (request.IsNewPlace || request.IsExact));
        var newer = await AbsentSnapshots.CheckAsync(
            Disks ?? state,
            state,
            from.Facts,
            request,
            mayBeOlder: !request.IsExact,
            cancellation
        );
        var saved = await SnapshotStore.OpenAsync(
            from,
            state,
            request,
            request.TakesChanged ? changed.Enqueue : null,
            cancellation
        );
        if (
            request.IsExact
            && saved.Tree.Parts is [_, ..] parts
            && parts.All(part => JobKinds.Find(part.Copy.Kind) is { RemovesSource: true })
        )
            throw new RestoreException(
                $"{request.Store} is an archive and has only a part of its source, so an exact restore would remove the rest; restore its files without --exact"
            );
        if (request is { Updates: true, WantsLatest: true, Only: null })
            await OlderFiles.CheckLatestAsync(state, saved.Tree, cancellation);
        var recorded = await RecordedNames.ReadAsync(state, saved.Tree, cancellation);
        var owners = await OwnerMap.OpenAsync(recorded, saved.Tree, request, to, cancellation);
        var inner = request is { IsWhole: true, Top.IsRoot: false, KeepsPath: false }
            ? await saved.StatAsync(request.Top, cancellation)
            : null;
        if (inner is { IsDirectory: false })
            throw new RestoreException($"{request.Store}:{request.Path} is no directory; name it without '/.'");
        // A source that is still in its place is protected as it was.
        var isNewTree =
            !request.KeepsPath
            || request.IsNewPlace
            || request.IsOfBackup
            || await RestoreRun.IsEmptyAsync(to, cancellation);
        var givesTop = getsAbove && request.IsWhole && !(request.Top.IsRoot && SourceList.Is(recorded.Location));
        var inTree = await (request.KeepsPath && recorded.Paths.Count > 0 ? request.Top.Parent.AndAbove() : [])
            .ToAsyncEnumerable()
            .Select(saved.Tree.FindAsync)
            .OfType<SavedEntry>()
            .Select(one => one.Row)
            .ToListAsync(cancellation);
        var past = new RestoredView(saved, request)
        {
            Outer =
                isNewTree
                && to.Facts.Fidelity.Mode
                && (to.GetCapability<IAccountStore>() is not null || to.Facts.ListsOwners)
                    ? OuterDirectories.For(recorded, to, givesTop ? null : await TopAsync(to, cancellation), inTree)
                    : null,
            Present = request is { IsAddition: true, Covered.Count: 0 } ? to : null,
            Superseded = new SupersededEntries(saved, to, request),
            FindCurrent = request.KeepsAccess ? (path, token) => WithAccessAsync(to, path, token) : null,
            OuterDepth = givesTop ? 0 : 1,
            Owners = owners,
            IncludesTop = request.IsWhole || request.KeepsPath,
            Target = getsAbove ? null : await TopAsync(to, cancellation),
            LimitsTop =
                getsAbove
                && inner is not null
                && (request.IsNewPlace || (await TopAsync(to, cancellation)).Mode != inner.Mode),
        };
        if (
            !request.IsAddition
            && !await HasAnyAsync(past, cancellation)
            && !(request is { Path.IsRoot: true, At: not null, Only: null })
            && !(
                request is { IsWhole: true, Top.IsRoot: false, Only: null }
                && await saved.Tree.FindAsync(request.Top, cancellation) is not null
            )
        )
            throw newer is null
                ? Nothing(request)
                : new RestoreException($"{request.Store}:{request.Path}: not found; {newer.Message}; {newer.Advice}");
        if (request is { NewName: not null, IsWhole: true })
            throw new RestoreException(
                $"{request.Store}:{request.Path}: a whole source cannot be restored beside itself"
            );
        await CheckApartAsync(past, from, to, cancellation);
        var top = past.Outside(request.Path);
        // restic saves a link by itself, where a job saves the directory that it leads to.
        if (
            top.IsRoot
            && await saved.Tree.FindAsync(past.Inside(top), cancellation) is { Row: { IsDirectory: false } other }
        )
            throw new RestoreException(
                $"{to.Facts.Location} is no directory in that snapshot, but "
                    + (other.Kind == EntryKind.Symlink ? $"a link to {TreePath.Show(other.Target.Span)}" : "a file")
                    + "; nothing was changed. 'holdfast snapshots' lists the others"
            );
        foreach (var name in request.Chosen ?? [top])
        {
            if (await saved.Tree.FindAsync(past.Inside(name), cancellation) is not { Row.IsDirectory: true })
                past.Logs.UnionWith(await new StaleLogs(past).FindLogsAsync(name, cancellation));
        }
        var isOnSameDisk = from.Facts.FileSystemId == to.Facts.FileSystemId && !to.Facts.IsRemote;
        var backup = isOnSameDisk ? await from.StatAsync(TreePath.Root, cancellation) : null;
        var selections = await saved.Tree.FindSelectionsAsync(cancellation);
        if (to.GetCapability<IPrivilegeStore>() is { } local)
        {
            var missing = local.ListMissingMounts().Where(mount => mount.Overlaps(top)).ToList();
            // A later mount would hide the files.
            if (missing.Except(await past.WithoutEntriesAsync(missing, cancellation)).ToList() is [var absent, ..])
                throw new RestoreException(
                    $"/etc/fstab has a file system for {to.Facts.Location.TrimEnd('/')}/{absent}, which is not mounted. Mount it, or remove its line there"
                );
            var unsaved = await past.WithoutEntriesAsync(local.ListMounts(), cancellation);
            local.AllowMounts(
                await unsaved
                    .ToAsyncEnumerable()
                    .Where(
                        async (mount, token) =>
                            !(top.IsRoot || mount.IsBelow(top)) || await HasContentAsync(to, mount, token)
                    )
                    .ToHashSetAsync(null, cancellation)
            );
        }
        if (BeforeChanges is not null)
            await BeforeChanges(cancellation);
        if (request.IsSalvage)
        {
            var view = await SalvagedView.OpenAsync(past, to, cancellation);
            var scope = top.IsRoot ? Scope.All : Scope.Of([.. Around(top).Items!, .. view.Names]);
            var copied = await _run.RunAsync(request, view, to, before, scope, planOnly, begun, cancellation);
            return copied with { Left = [.. copied.Left, .. view.Findings(copied.Failed)] };
        }
        var older = request.Updates
            ? await OlderFiles.FindAsync(state, past, saved.Tree, to, Around(top), cancellation)
            : null;
        var place = to.GetCapability<IAccountStore>()?.Resolve(to.Facts.Location);
        var latest = await saved.Tree.FindLatestAsync(cancellation);
        var gaps = await SnapshotFindings.FindGapsAsync(saved.Tree, latest, from, cancellation);
        var extra = new ExtraEntries(request, top, saved.Tree, selections, backup?.Inode ?? 0)
        {
            Older = older,
            Gaps = gaps,
            Recorded = recorded,
            LeftOut =
                request.IsExact && saved.Tree.Parts.Any(part => part.Copy.IsOfOtherProgram)
                    ? await LeftOutEntries.ReadAsync(saved.Tree, cancellation)
                    : null,
            RunningConfig =
                place is not null && request.RunningConfig is { } config ? OverlapValidator.Below(config, place) : null,
            Own = place is not null
                ? [.. request.OwnFiles.Select(file => OverlapValidator.Below(file, place)).OfType<TreePath>()]
                : [],
            WithRuleFiles = await WithRuleFilesAsync(request, selections, from, to, cancellation),
        };
        await extra.UnprotectAsync(past, to, Around(top), planOnly, cancellation);
        var result = await _run.RunAsync(
            request,
            past,
            to,
            before,
            Around(top),
            planOnly,
            begun,
            cancellation,
            extra,
            new RestoreMark(top, RestoreCommandLine.Of(request, from, to.Facts), time.GetUtcNow())
            {
                IsSelection = request.Chosen is not null,
            }
        );
        var inexact = saved.Inexact.Where(one => request.Only?.Contains(past.Outside(one.Key)) != false).Take(MaxLeft);
        var others = (
            await past.FindHashesAsync(
                request.Expected.Keys.Intersect(request.Only ?? []).Except(result.Failed),
                cancellation
            )
        ).Where(one =>
            request.Expected[one.Key] is var expected && expected.Kind == one.Value.Kind && !expected.Equals(one.Value)
        );
        // Nothing is missing in a mount of which the backup has only the mount point.
        var skipped = result.Left.Where(one => one.Code == Finding.MountSkipped).ToList();
        var bare = await past.WithoutEntriesAsync(skipped.Select(one => one.Path), cancellation);
        result = result with { Left = [.. result.Left.Except(skipped.Where(one => bare.Contains(one.Path)))] };
        var unrestored = result.Left.Where(one => one.Severity > Severity.Info).Select(one => one.Path);
        var databases = past
            .Databases.Where(_ => result.Run.State is RunState.Succeeded or RunState.Partial)
            .Except(unrestored.Concat(result.Failed).Select(path => DatabaseFiles.OwnerOf(path) ?? path))
            .ToList();
        return result with
        {
            Hashes = await past.FindHashesAsync(result.Failed, cancellation),
            IsNewPlace = request.IsNewPlace,
            MetRun = saved.MetRun,
            Created = result.Failed.Count > 0 ? await CreatedAsync(result.Run.Id, cancellation) : [],
            Unreadable = past.Unreadable,
            HasOtherCopies = await past
                .Unreadable.Values.Select(file => file.Place)
                .ToAsyncEnumerable()
                .AnyAsync(HasOtherCopiesAsync, cancellation),
            Failed = [.. result.Failed, .. past.Missing],
            Left =
            [
                .. result.Left,
                .. newer is null ? [] : new[] { newer },
                .. owners?.Findings(request.Path) ?? [],
                .. past.HasLimited ? [Limited(request, to.Facts, past.LimitedBy)] : Array.Empty<Finding>(),
                .. past.DeletedAccess.FirstClosed is var (closed, last)
                    ? [Closed(past.Outside(closed), last, from.Facts)]
                    : Array.Empty<Finding>(),
                .. past.HasKeptAccess ? [KeptAccess(request)] : Array.Empty<Finding>(),
                .. inexact.Select(one => OfOtherTime(past.Outside(one.Key), one.Value, request.At!.Value)),
                .. inexact.Any()
                || saved.Tree.Parts.Any(part =>
                    part.Found is { IsSubstitute: true } found && found.Snapshot.Time > request.At
                )
                    ? await SnapshotFindings.OfEarlierWholeAsync(saved.Tree, request, state, cancellation)
                    : [],
                .. others
                    .Take(MaxLeft)
                    .Select(one => new Finding(
                        OtherVersion,
                        Severity.Warning,
                        one.Key,
                        $"{from.Facts.Name} has another version of it than the copy that was tried first",
                        "'holdfast versions' lists them"
                    )),
                .. changed
                    .Distinct()
                    .Take(MaxLeft)
                    .Select(path => ChangedSince(past.Outside(path), from.Facts.Name, request.IsServerVersion)),
                .. past.HasHeaders && !to.Facts.Fidelity.Headers ? [WithoutHeaders(request)] : Array.Empty<Finding>(),
                .. await RestoredDatabases.CheckAsync(databases, to, time, cancellation),
                .. await SnapshotFindings.OfDeletedAsync(saved.Tree, request, past.Deleted, state, cancellation),
                .. SnapshotFindings.Of(
                    saved.Tree,
                    request,
                    latest,
                    isFile: await saved.Tree.FindAsync(request.Path, cancellation) is { Row.IsDirectory: false },
                    gaps
                ),
                .. await SnapshotFindings.OfUnfinishedRunAsync(saved.Tree, request, from, state, time, cancellation),
                .. await SnapshotFindings.OfMassChangesAsync(saved.Tree, request, from.Facts, state, cancellation),
                .. await SnapshotFindings.OfReusedNamesAsync(saved.Tree, request, state, cancellation, saved),
                .. saved.Leftovers.Findings(),
                .. past.Superseded.Findings,
                .. SnapshotFindings.OfMounts(recorded, request),
                .. SnapshotFindings.OfDumps(recorded, request),
                .. past.Target is { } kept ? SnapshotFindings.OfClosedSystem(recorded, request, kept) : [],
                .. SnapshotFindings.OfLinks(
                    result.Run.Tally.Creates + result.Run.Tally.Replaces > 0 ? past.PartlyListed : [],
                    request.Origin
                ),
                .. await SnapshotFindings.OfSeriesAsync(
                    saved.Tree,
                    request,
                    from.Facts,
                    state,
                    time.GetUtcNow(),
                    cancellation
                ),
                .. await SnapshotFindings.OfOtherHostsAsync(saved.Tree, request, from, state, cancellation),
                .. await SnapshotFindings.OfSuccessorAsync(saved.Tree, request, from, state, cancellation),
                .. await SnapshotFindings.OfUnreadableAsync(saved.Tree, request, from, cancellation),
                .. extra.Findings(),
            ],
        };

        async ValueTask<bool> HasOtherCopiesAsync(TreePath path, CancellationToken token) =>
            !from.Facts.IsRepository
            && await saved.Tree.FindAsync(path, token) is { } file
            && (
                (await state.Snapshots.FindPlacesAsync(file.Part.Copy.Pair, file.Row, token)).Count > 1
                || (
                    file.Row.Links > 1
                    && (!from.Facts.Fidelity.HardLinks || await from.StatAsync(path, token) is { Links: 1 })
                )
            );
    }

    // An empty file system is entered, so that its top gets the saved owner and mode.
    private static ValueTask<bool> HasContentAsync(IStore store, TreePath mount, CancellationToken cancellation) =>
        store
            .ListAsync(new ListRequest(Scope.Of([new ScopeItem(mount, true)]), FilterSet.Empty), cancellation)
            .AnyAsync(entry => entry.Path != mount || entry.Unlisted is not null, cancellation);

    // The disk with the backup may be mounted where a directory of the source was.
    private static async Task CheckApartAsync(RestoredView past, IStore from, IStore to, CancellationToken cancellation)
    {
        if (
            from.Facts.Kind == "local"
            && to.GetCapability<IAccountStore>() is { } machine
            && (machine.Resolve(from.Facts.Location), machine.Resolve(to.Facts.Location)) is ({ } backup, { } place)
            && OverlapValidator.Below(backup, place) is { } inside
            && await past.ListAsync(
                    new ListRequest(Scope.Of([new ScopeItem(inside, true)]), FilterSet.Empty),
                    cancellation
                )
                .AnyAsync(entry => entry.Path.IsBelow(inside), cancellation)
        )
            throw new RestoreException(
                $"files would be restored into the backup itself, at {backup}; mount it elsewhere, or choose another directory"
            );
    }

    private async Task<List<IReadOnlyList<Selection>>> WithRuleFilesAsync(
        RestoreRequest request,
        List<Selection> recorded,
        IStore copy,
        IStore to,
        CancellationToken cancellation
    )
    {
        var files = recorded
            .Concat(request.Selections)
            .SelectMany(one => one.Filters.Rules)
            .Select(rule => rule.File)
            .OfType<RuleFile>()
            .ToList();
        if (files.Count == 0 || !(request.IsExact || request.Updates))
            return [];
        // A view of its own: what it finds damaged or expired is not a part of what is restored.
        var past = await SnapshotStore.OpenAsync(copy, state, request, null, cancellation);
        return
        [
            .. from rules in await RestoredRules.ReadAsync(files, request, past, to, cancellation)
            from jobs in new[] { recorded, request.Selections }
            select jobs.Select(job => job with { Filters = job.Filters.With(rules.Find) }).ToList(),
        ];
    }

    // The snapshot was chosen before the store was opened, by a state that may not have known its last runs.
    private async Task<RestoreRequest> WithLatestAsync(
        RestoreRequest request,
        StoreFacts store,
        CancellationToken cancellation
    )
    {
        var tree = await SavedTree.OpenAsync(state, store, request.Of(Moment.Latest), cancellation);
        if (tree.Parts is not [{ Found.Snapshot: var last } newest, ..])
            return request;
        // Deleted files are of no moment. At the time of their snapshot, the job may only have an earlier version left.
        if (newest.HasOnlyDeleted && request is { IsExact: false, Updates: false })
            return request with { At = null, Snapshot = null, WantsLatest = false };
        var latest = request.Of(new StoredSnapshot(newest.Copy, last).Moment);
        // A later time is that of a disk that is not connected. In a repository it may be of another source.
        return last.Time > request.At || store.IsRepository ? latest : latest with { At = request.At };
    }

    // A path with what is in it, the directories above it, and the other files of a database that it belongs to.
    private static Scope Around(TreePath top) =>
        top.IsRoot
            ? Scope.All
            : Scope.Of([
                new ScopeItem(top, true),
                .. top
                    .Parent.AndAbove()
                    .Concat([
                        TreePath.Root,
                        StaleLogs.DatabaseOf(top) ?? TreePath.Root,
                        .. DatabaseFiles.LogsOf(top).Select(each => each.Sign),
                    ])
                    .Select(path => new ScopeItem(path, false)),
            ]);

    private static async ValueTask<Entry> TopAsync(IStore store, CancellationToken cancellation) =>
        await WithAccessAsync(store, TreePath.Root, cancellation)
        ?? new Entry
        {
            Path = TreePath.Root,
            Kind = EntryKind.Directory,
            Mode = Modes.O755,
        };

    // Null if the entry is missing, or the store has no modes.
    /// <summary>An entry of a store with its access control lists; null if there is none, or the store has no modes.</summary>
    public static async ValueTask<Entry?> WithAccessAsync(IStore store, TreePath path, CancellationToken cancellation)
    {
        if (!store.Facts.Fidelity.Mode || await store.StatAsync(path, cancellation) is not { } entry)
            return null;
        return
            store.GetCapability<IMetadataStore>() is { } metadata
            && (store.Facts.Fidelity.Xattrs || metadata.SetsAclsLater)
            ? await metadata.ReadAclsAsync(entry, cancellation)
            : entry;
    }

    private static Finding KeptAccess(RestoreRequest request) =>
        new(
            Protected,
            Severity.Info,
            request.Path,
            "owners or permissions have changed since, so files keep their owner, and only those who had access then and now keep it. An exact restore sets the saved permissions"
        );

    private static Finding Closed(TreePath path, long? snapshot, StoreFacts from) =>
        new(
            Protected,
            Severity.Info,
            path,
            "after this was deleted, its directory was opened to more users or moved to a closed place, so deleted entries in it get stricter modes than they had",
            snapshot is null
                ? "open them with chmod if others may read them"
                : FormattableString.Invariant($"snapshot {snapshot} of {from.Name} has the mode that it had")
        );

    private static Finding Limited(RestoreRequest request, StoreFacts to, (string Location, Entry Saved)? outer) =>
        to.Fidelity.Mode
            ? new(
                Protected,
                Severity.Info,
                request.Path,
                "a directory protected the original, and the target is more open, so what is restored into it gets a stricter mode",
                request.KeepsPath && outer is var (location, saved)
                    ? $"give {location} its saved owner {saved.Uid}:{saved.Gid} and mode {Convert.ToString(saved.Mode, 8)}"
                        + $"{(saved.Xattrs is { HasAcl: true } ? " with its access control list" : "")}, and repeat with --force"
                    : "to keep all modes, restore into a directory with mode 700"
            )
            : new(
                Protected,
                Severity.Warning,
                request.Path,
                $"a directory protected the original, and {to.Name} cannot store modes",
                $"check who can read {to.Name}"
            );

    private async ValueTask<IReadOnlyCollection<TreePath>> CreatedAsync(string run, CancellationToken cancellation) =>
        await record
            .Runs.OutcomesAsync(run, cancellation)
            .Where(outcome => outcome is { Kind: OutcomeKind.Done, Operation.Kind: OperationKind.MakeDirectory })
            .Select(outcome => outcome.Operation.Path)
            .ToListAsync(cancellation);

    private static async ValueTask<bool> HasAnyAsync(RestoredView past, CancellationToken cancellation) =>
        await past.ListAsync(ListRequest.Everything, cancellation).AnyAsync(entry => !entry.Path.IsRoot, cancellation);

    private static Finding OfOtherTime(TreePath path, Entry? version, DateTimeOffset at) =>
        new(
            OtherVersion,
            Severity.Warning,
            path,
            version is null
                ? $"no version of it is kept any more; it existed at {at:yyyy-MM-dd HH:mm:ss zzz}"
                : $"its version of {at:yyyy-MM-dd HH:mm:ss zzz} is no longer kept; this is the nearest one, last modified {FileTimes.ToTime(version.Mtime).ToOffset(at.Offset):yyyy-MM-dd HH:mm:ss zzz}"
        );

    private static Finding WithoutHeaders(RestoreRequest request) =>
        new(
            Headers,
            Severity.Info,
            request.Path,
            "files have no Content-Type and other headers of objects; a restore to a bucket brings them back"
        );

    private static Finding ChangedSince(TreePath path, string store, bool isServerVersion) =>
        new(
            Changed,
            Severity.Warning,
            path,
            isServerVersion
                ? $"what {store} had at that time differs from its records: a run was just saving the file, or somebody had changed it"
                : $"it was changed in {store} after it was copied, by an unfinished run or by somebody else, and is restored as it is there now"
        );

    /// <summary>Says that there is nothing to read.</summary>
    public static RestoreException Nothing(RestoreRequest request) =>
        new(
            request.At is { } at
                ? $"{request.Store}:{request.Path}: no version from {at:yyyy-MM-dd HH:mm:ss zzz} found; 'holdfast versions' lists those of other times"
                    + (
                        !request.WantsLatest ? ""
                        : request.IsOfBackup ? ", and --everything restores deleted files"
                        : ", and a restore without --at includes deleted files"
                    )
                : $"{request.Store}:{request.Path}: not found; use --at TIME for an earlier version, which 'holdfast versions' lists"
        );
}
