using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>What a restore says about the snapshots that it read.</summary>
internal static class SnapshotFindings
{
    /// <summary>Code of what is good to know.</summary>
    public const string Note = "snapshot";

    /// <summary>Code of the finding that the restored tree may not be that of the wanted time.</summary>
    public const string Doubtful = "doubtful-snapshot";

    private const int MaxNamed = 10;
    private static readonly TimeSpan FarBefore = TimeSpan.FromHours(36);

    /// <summary>Names a run that saved something newer than the restored snapshots, and left no snapshot.</summary>
    public static async Task<IEnumerable<Finding>> OfUnfinishedRunAsync(
        SavedTree tree,
        RestoreRequest request,
        IStore store,
        IStateDb state,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var snapshots = tree.Parts.Select(part => part.Found?.Snapshot).OfType<Snapshot>();
        // The bucket as it was at an earlier time cannot show that a run of that time ended.
        if (
            request is { IsServerVersion: true } or { Snapshot: not null, WantsLatest: false }
            || tree.Parts is [{ IsOfRemovedDirectory: true }]
            || snapshots.MaxBy(snapshot => snapshot.Time) is var newest && newest is { IsDoubtful: true }
            || await UnrecordedPlaces.FindUnfinishedAsync(store, state, cancellation) is not { IsSaving: true } last
            || (!request.WantsLatest && request.At < last.Started)
            // A state that has the run also has a snapshot of whatever it saved.
            || await state.Runs.FindAsync(last.Run, cancellation) is not null
        )
            return [];
        if (newest is null)
            return
                request is { At: null, Snapshot: null }
                && !store.Facts.IsRepository
                && (store.Facts.Fidelity.Mode || last.ChangesAccess)
                ? [OfUnrecordedAccess(last, request, store.Facts.Fidelity)]
                : [];
        var isAlive = await IsAliveAsync(last, store, state, time, cancellation);
        var message = isAlive
            ? $"run {last.Run} was saving changes meanwhile; this is snapshot {newest.Number}, the last one before it"
            : $"run {last.Run} did not end or could save nothing, so the changes after snapshot {newest.Number} are in no snapshot";
        var advice = $"use --everything without --at to include that, or --at {newest.Number} for this snapshot alone";
        // The lock of a machine that is gone looks alive for some minutes.
        return isAlive
            ? [new Finding(Note, Severity.Info, request.Path, message, $"if its machine is gone, {advice}")]
            : [new Finding(Doubtful, Severity.Warning, request.Path, message, advice)];
    }

    private static Finding OfUnrecordedAccess(WriterRecord last, RestoreRequest request, Fidelity kept) =>
        new(
            Doubtful,
            Severity.Warning,
            request.Path,
            $"run {last.Run} did not end, so the owners and modes of what it saved are not recorded: "
                + (
                    kept is { Owner: true, Mode: true } ? "its files have those of their copies"
                    : last.ChangesAccess ? "as it changed some, its files are closed to all but you"
                    : "changed files have their former owners"
                ),
            "check those; look for its new directories with: find . -type d -perm 700"
        );

    /// <summary>Reports unapproved mass changes that the restored snapshot includes.</summary>
    public static async Task<IEnumerable<Finding>> OfMassChangesAsync(
        SavedTree tree,
        RestoreRequest request,
        StoreFacts store,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        var findings = new List<Finding>();
        foreach (var part in tree.Parts)
        {
            if (
                request is not { Snapshot: not null, WantsLatest: false, IsLastOfSource: false }
                && part.Copy.IsOfOtherProgram
                && part.Found is not null
            )
                findings.AddRange(await new EmptiedPaths(state, part).FindAsync(request.Path, cancellation));
            var first = await Questions.FindMassChangeAsync(state, part.Copy.Pair.Job, store, cancellation);
            if (
                first is null
                || (part.Found?.Snapshot is { } read && read.Run != first.Id && read.Time <= first.Started)
            )
                continue;
            var message =
                $"run {first.Id} saved a mass change that nobody has approved, and this is the state after it";
            const string Advice = "if it was not intended, choose the snapshot before that run: holdfast snapshots";
            findings.Add(new Finding(Note, Severity.Info, request.Path, message, Advice));
        }
        return findings;
    }

    /// <summary>Says whose snapshot was taken from a repository, unless that is obvious.</summary>
    public static async Task<IEnumerable<Finding>> OfSeriesAsync(
        SavedTree tree,
        RestoreRequest request,
        StoreFacts store,
        IStateDb state,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        if (
            !store.IsRepository
            || request is { Snapshot: not null, WantsLatest: false }
            || tree.Parts is not [var part, ..]
        )
            return [];
        const string Advice = "'holdfast snapshots' lists them, and --at RUN chooses one";
        var job = part.Copy.Pair.Job;
        var isOwn = part.Copy.Source == request.Origin && !Series.IsForeign(job);
        var moment = request is { WantsLatest: false, At: { } at } ? new Moment(at) : Moment.Latest;
        var then = new List<SavedPart>();
        foreach (var copy in await state.Versions.CopiesToAsync(store.Uuid, cancellation))
        {
            if (await moment.FindAsync(state, copy.Pair, cancellation) is { } found)
                then.Add(new SavedPart(copy, found));
        }
        var time = then.Find(one => one.Copy.Pair.Id == part.Copy.Pair.Id)?.Found!.Snapshot.Time;
        // A series of restic ends when its machine gets another name.
        var hasEnded = Series.IsOfOtherProgram(job) && part.Copy.Latest <= time;
        var newer = time is { } since
            ? await new LaterSnapshots(state, tree, request.Path, since)
            {
                IsOfAnyHost = hasEnded || (request.IsOfBackup && Series.IsOfJob(job)),
                Now = now,
            }.FindAsync(state, then.Select(one => one.Copy), moment, cancellation)
            : null;
        if (newer is not null && (newer.HasChanges || !Series.HasDeletedFiles(job)))
        {
            var isMissed = hasEnded || newer.HasChanges;
            return
            [
                new Finding(
                    Note,
                    isMissed ? Severity.Warning : Severity.Info,
                    request.Path,
                    $"'{newer.Part.Copy.Pair.Job}' has a newer "
                        + (
                            newer.Deleted is { } file
                                ? $"version of the deleted file {file}"
                                : "snapshot of this directory"
                        ),
                    $"to restore that, add: --at {newer.Run}"
                ),
            ];
        }
        // The job has nothing left from before the wanted time, but restic may have.
        if (
            time > moment.Time
            && await new LaterSnapshots(state, tree, request.Path, DateTimeOffset.UnixEpoch).FindAsync(
                state,
                then.Select(one => one.Copy),
                moment,
                cancellation
            )
                is { Part.Found.Snapshot.Time: var before } earlier
        )
            return
            [
                new Finding(
                    Note,
                    Severity.Info,
                    request.Path,
                    $"restic has a snapshot from before that time, of {before:yyyy-MM-dd HH:mm:ss zzz}",
                    $"to restore that, add: --at {earlier.Run}"
                ),
            ];
        var others = then.FindAll(one =>
            !one.Copy.HasDeletedFiles && (!one.Copy.HasSourceOf(part.Copy) || one.Copy.IsOfJob != Series.IsOfJob(job))
        );
        others.RemoveAll(one => tree.Parts.Any(read => read.Copy.Pair.Id == one.Copy.Pair.Id));
        var isOfStore = request.Path.IsRoot && request.Origin == request.Store;
        if (
            request is { WithDeleted: true, Limit: null }
            && await FindUnsearchedAsync(others, tree, isOfStore ? null : request.Path, state, cancellation)
                is var (series, lost)
        )
            return
            [
                new Finding(
                    Note,
                    Severity.Warning,
                    request.Path,
                    $"the snapshots of '{series.Pair.Job}' have further files, such as {lost}",
                    "'holdfast find' searches them too, and 'holdfast versions' shows how to restore a file"
                ),
            ];
        if (isOwn)
            return [];
        if (
            Series.IsOfOtherProgram(job)
            && moment == Moment.Latest
            && time is { } taken
            && await new LaterSnapshots(state, tree, request.Path, taken).FindOfJobsAsync(
                then.Select(one => one.Copy),
                cancellation
            )
                is { } own
        )
            return
            [
                new Finding(
                    Note,
                    Severity.Warning,
                    request.Path,
                    $"this is from the snapshots of '{job}', but '{own.Pair.Job}' has saved later files of it",
                    "'holdfast versions' lists those of a file, and --everything restores deleted ones"
                ),
            ];
        if (others.Count == 0)
            return request.IsOfBackup || Series.HostOf(job).Length == 0
                ? []
                :
                [
                    new Finding(
                        Note,
                        Severity.Info,
                        request.Path,
                        $"this is from the snapshots of another machine, '{job}'",
                        Advice
                    ),
                ];
        // Warn if the whole backup was requested, but only one series is restored.
        // Beside a job, restic's snapshots of other paths count only if they are newer.
        var isPart =
            isOfStore
            && others.Exists(one =>
                one.Copy.IsOfJob
                || !Series.IsOfJob(job)
                || (one.Found!.Snapshot.Time > time && !one.Copy.HasSourceOf(part.Copy))
            );
        if (!isPart && Series.IsOfOtherProgram(job))
            isPart = await HaveMoreAsync(others, tree, request.Path, time, state, cancellation);
        var names = string.Join(", ", others.Select(one => one.Copy.Pair.Job).Take(MaxNamed));
        var age = time is null ? "" : $", as of {time:yyyy-MM-dd HH:mm:ss zzz}";
        var message =
            $"this is from the snapshots of '{job}'{age}; {store.Name} also has those of {names}{(others.Count > MaxNamed ? " and more" : "")}";
        var isShared = request.IsOfBackup && others.Exists(one => one.Copy.Host != part.Copy.Host);
        var advice = isShared ? $"{Advice}; --host NAME reads those of one machine" : Advice;
        return [new Finding(Note, isPart ? Severity.Warning : Severity.Info, request.Path, message, advice)];
    }

    // A file that is not restored, because restic has saved it in a tree with another top. Without a path, all count.
    private static async Task<(RecordedCopy Series, string File)?> FindUnsearchedAsync(
        List<SavedPart> others,
        SavedTree tree,
        TreePath? path,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        var own = await RecordedNames.ReadAsync(state, tree, cancellation);
        var host = tree.Parts[0].Copy.Host;
        foreach (var (copy, _) in others.Where(one => one.Copy.IsOfOtherProgram && one.Copy.Host == host))
        {
            var theirs = new SavedTree(state, [new SavedPart(copy, null)]);
            var names = await RecordedNames.ReadAsync(state, theirs, cancellation);
            var scope = path is null
                ? Scope.All
                : Scope.Of([
                    .. own.PlacesBelow(path.Value).SelectMany(names.PartsOf).Select(one => new ScopeItem(one, true)),
                ]);
            await foreach (var saved in theirs.ReadAsync(scope, cancellation).Where(one => !one.Row.IsDirectory))
            {
                if (
                    own.NameOf(saved.Row.Path, names) is not { } name
                    || await tree.FindAsync(name, cancellation) is null
                )
                    return (copy, names.Absolute(saved.Row.Path));
            }
        }
        return null;
    }

    // Whether other series have files of a path that a snapshot of restic lacks: further parts, or later ones of a job.
    private static async Task<bool> HaveMoreAsync(
        List<SavedPart> others,
        SavedTree tree,
        TreePath path,
        DateTimeOffset? time,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        var own = await RecordedNames.ReadAsync(state, tree, cancellation);
        return await others
            .Where(one => own.HasPartOf(path) || (one.Copy.IsOfJob && one.Found!.Snapshot.Time > time))
            .ToAsyncEnumerable()
            .Select(one => new SavedTree(state, [one]))
            .AnyAsync(HasFilesAsync, cancellation);

        async ValueTask<bool> HasFilesAsync(SavedTree theirs, CancellationToken token) =>
            await own.OnMachine(path)
                .SelectMany((await RecordedNames.ReadAsync(state, theirs, token)).PartsOf)
                .ToAsyncEnumerable()
                .AnyAsync(theirs.HasFilesAsync, token);
    }

    /// <summary>Says that only snapshots with the name of this machine were searched for a time, or for deleted files.</summary>
    public static async Task<IEnumerable<Finding>> OfOtherHostsAsync(
        SavedTree tree,
        RestoreRequest request,
        IStore store,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        if (
            request is { Snapshot: not null, WantsLatest: false }
            || tree.Parts is not [{ Copy.Pair.Job: var job }, ..]
            || !(Series.IsOfOtherProgram(job) || request is { WithDeleted: true, Limit: null })
        )
            return [];
        return await OfOtherHostsAsync(store, state, cancellation) is { } found
            ? [found with { Path = request.Path }]
            : [];
    }

    /// <summary>Names the machines whose snapshots in a repository this one does not read; null if there are none.</summary>
    public static async Task<Finding?> OfOtherHostsAsync(
        IStore store,
        IStateDb state,
        CancellationToken cancellation
    ) =>
        store.GetCapability<IRepository>() is { } repository
        && await repository.ListOtherHostsAsync(state, cancellation) is [_, ..] hosts
            ? new Finding(
                Note,
                Severity.Info,
                TreePath.Root,
                $"snapshots with other host names were not searched: {string.Join(", ", hosts.Take(MaxNamed))}",
                "if this machine had such a name, see: holdfast snapshots --backup LOCATION"
            )
            : null;

    /// <summary>Says that restic went on under another host name before the wanted time, unless a snapshot was named.</summary>
    public static async Task<IEnumerable<Finding>> OfSuccessorAsync(
        SavedTree tree,
        RestoreRequest request,
        IStore store,
        IStateDb state,
        CancellationToken cancellation
    ) =>
        request is { IsOfBackup: false } and not { Snapshot: not null, WantsLatest: false }
        && tree.Parts is [{ Copy: { IsOfOtherProgram: true, Pair: var pair } }, ..]
        && store.GetCapability<IRepository>() is { } repository
        && await repository.FindSuccessorAsync(state, pair, cancellation) is var (host, since)
        && (request.WantsLatest || !(request.At < since))
            ?
            [
                new Finding(
                    Doubtful,
                    Severity.Warning,
                    request.Path,
                    $"these snapshots of restic end before the host {host} began to save the same paths, on {since:yyyy-MM-dd}",
                    $"if that is this machine, add 'snapshot-host: {host}' to the store, and repeat the restore with --force"
                ),
            ]
            : [];

    /// <summary>Says that a damaged snapshot of a repository may be the wanted one, unless another was named.</summary>
    public static async Task<IEnumerable<Finding>> OfUnreadableAsync(
        SavedTree tree,
        RestoreRequest request,
        IStore store,
        CancellationToken cancellation
    )
    {
        if (
            request is { Snapshot: not null, WantsLatest: false }
            || tree.Parts is not [var part, ..]
            || store.GetCapability<IRepository>() is not { } repository
        )
            return [];
        // The clock of a server can be behind.
        var since = (part.Found?.Snapshot.Time ?? part.Copy.Latest).AddDays(-1);
        return from file in (await repository.ListUnreadableAsync(since, cancellation)).Take(1)
            select new Finding(
                Doubtful,
                Severity.Warning,
                request.Path,
                $"{file} of {store.Facts.Name} is damaged, and may be a later snapshot",
                "another copy may have it; 'holdfast verify' has the remedy"
            );
    }

    /// <summary>Says that a snapshot is read in place of that of a time.</summary>
    public static string OfSubstitute(Snapshot snapshot, DateTimeOffset wanted) =>
        $"the snapshot of that time has expired; this is {NameOf(snapshot, wanted)}";

    /// <summary>Names the last whole snapshot before one that has expired, whose nearest versions may be later ones.</summary>
    public static async Task<Finding[]> OfEarlierWholeAsync(
        SavedTree tree,
        RestoreRequest request,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        const int Searched = 1000;
        if (request is not { At: { } at, Limit: null } || tree.Parts is not [{ Found.Snapshot: var found } part])
            return [];
        var earlier = await state.Snapshots.ListAsync(part.Copy.Pair, found.Number, Searched, cancellation);
        return
            earlier.FirstOrDefault(one => one is { IsComplete: true, IsExpired: false, IsDoubtful: false }) is { } whole
            ?
            [
                new Finding(
                    Note,
                    Severity.Info,
                    request.Path,
                    $"{NameOf(whole, at)} is the last whole one before that",
                    $"restore it with --at {whole.Run}"
                ),
            ]
            : [];
    }

    private static string NameOf(Snapshot snapshot, DateTimeOffset wanted) =>
        $"snapshot {snapshot.Number} of {snapshot.Time.ToOffset(wanted.Offset):yyyy-MM-dd HH:mm:ss zzz}";

    // A run writes the catalog before it unlocks the store, so one that ends meanwhile shows in either.
    private static async Task<bool> IsAliveAsync(
        WriterRecord run,
        IStore store,
        IStateDb state,
        TimeProvider time,
        CancellationToken cancellation
    ) =>
        (await StoreWriter.ReadAsync(store, cancellation)).Record?.Lost?.Run != run.Run
        && (
            (store.GetCapability<IInterruptedStore>() is { } locked && await locked.IsLockedAsync(cancellation))
            || await StoreRecords.HasNewsAsync(state, time, store, cancellation)
        );

    /// <summary>Names the mount points in what is restored whose file systems were not saved.</summary>
    public static IEnumerable<Finding> OfMounts(RecordedNames recorded, RestoreRequest request) =>
        from mount in request.Only is null ? recorded.Top?.Skipped ?? [] : []
        where request.Path.IsRoot || $"{mount}/".StartsWith($"{request.Path}/", StringComparison.Ordinal)
        let isAll = mount == $"{request.Path}"
        select new Finding(
            isAll ? Finding.MountSkipped : Note,
            isAll ? Severity.Warning : Severity.Info,
            request.Path,
            $"{mount} was another file system, which the backup left out",
            "'mounts: include' saves it"
        );

    /// <summary>Says that the top of a restored system keeps its users out.</summary>
    public static IEnumerable<Finding> OfClosedSystem(RecordedNames recorded, RestoreRequest request, Entry top) =>
        request.IsWhole && recorded.Absolute(request.Top) == "/" && (top.Mode & 1) == 0
            ?
            [
                new Finding(
                    Note,
                    Severity.Info,
                    request.Path,
                    $"the target keeps its mode {Convert.ToString(top.Mode, 8)}, with which the system would work only for root",
                    "before you boot it, give it mode 755"
                ),
            ]
            : [];

    /// <summary>Names the sources that a restored system lacks, because they are no directories.</summary>
    public static IEnumerable<Finding> OfDumps(RecordedNames recorded, RestoreRequest request) =>
        from name in request is { IsWhole: true, Top.Depth: 1 } ? SourceList.StoresOf(recorded.Top?.List) : []
        where
            recorded.LocationOf(request.Top) == "/"
            && recorded.Places.GetValueOrDefault(name) is not (null or ['/', ..])
        select new Finding(
            Note,
            Severity.Info,
            request.Path,
            $"the source {name} is not part of this",
            $"a database server gets its dumps once it runs, and before the job does: holdfast restore --backup LOCATION {name} --to {name}"
        );

    /// <summary>Says that an entry gets more access than it has now.</summary>
    public static Finding OfReopened(Entry there, bool isLast) =>
        new(
            Note,
            Severity.Info,
            there.Path,
            $"it gets its saved access, which lets in others than it does now{(isLast ? "; further such entries are not listed" : "")}",
            "if that access was revoked on purpose, revoke it again"
        );

    /// <summary>Says that a directory above what is restored is closed.</summary>
    public static Finding OfMadeAnew(Entry there) =>
        new(
            Note,
            Severity.Info,
            there.Path,
            "this directory was made after the last snapshot and lets in more users, so it gets its saved owner and mode"
        );

    /// <summary>Says that a directory above what is restored was opened after the snapshot.</summary>
    public static Finding OfOpened(Entry saved, bool isLimited) =>
        new(
            Note,
            Severity.Info,
            saved.Path,
            "by its owner, group, mode or access control list, this directory is more open than in the snapshot, so "
                + (isLimited ? "what is restored into it gets a stricter mode" : "more users may read what is in it"),
            isLimited ? "--exact sets the saved modes" : "check the modes of the restored files"
        );

    /// <summary>Names the files that had hard links outside of what is restored.</summary>
    public static IEnumerable<Finding> OfLinks(IReadOnlyList<TreePath> linked, string? source)
    {
        if (linked.Count > 0)
            yield return new Finding(
                Note,
                Severity.Info,
                linked[0],
                $"{(linked.Count == 1 ? "it" : $"it and {HumanFormat.Of(linked.Count - 1, "other file")}")} had hard "
                    + "links outside of what is restored, and is not linked to them",
                "to link them again, restore a directory that has all their names, with --force"
                    + (
                        SourceList.Is(source)
                            ? $"; or all sources: holdfast restore '{source}:.' --at last --force"
                            : ""
                    )
            );
    }

    /// <summary>What is known of the incomplete snapshots that are read, by their runs.</summary>
    public static async Task<Dictionary<string, SnapshotGaps>> FindGapsAsync(
        SavedTree tree,
        IReadOnlyList<Snapshot> latest,
        IStore store,
        CancellationToken cancellation
    )
    {
        var gaps = new Dictionary<string, SnapshotGaps>();
        foreach (var snapshot in tree.Parts.Select(part => part.Found?.Snapshot).Concat(latest))
        {
            if (snapshot is { IsComplete: false, IsReconstructed: false, Run: var run })
                gaps[run] = await IncompleteSnapshots.FindAsync(store, run, cancellation);
        }
        return gaps;
    }

    /// <summary>Says that files were restored which their source had lost, and which snapshot leaves them out.</summary>
    public static async Task<IEnumerable<Finding>> OfDeletedAsync(
        SavedTree tree,
        RestoreRequest request,
        long deleted,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        if (deleted == 0 || request is { Only: not null } or { WithDeleted: true, IsOfBackup: false })
            return [];
        var advice = "for the last snapshot alone, add: --at last";
        if (await tree.FindAsync(request.Path, cancellation) is { Part.Copy.Pair: var pair })
        {
            var last = await state
                .Snapshots.StatesOfAsync(pair, request.Path, cancellation)
                .Where(one => one.Row.Path == request.Path)
                .MaxByAsync(one => one.Since, null, cancellation);
            if (
                last is { Until: > 0 }
                && await state.Snapshots.ListAsync(pair, last.Until, 1, cancellation) is [var had]
            )
                advice = $"this is its last state. For the last snapshot that has it, add: --at {had.Run}";
        }
        var message = $"{HumanFormat.Of(deleted, "file")} had been deleted in the source before";
        return [new Finding(Note, Severity.Info, request.Path, message, advice)];
    }

    /// <param name="tree">What was read.</param>
    /// <param name="request">What was asked for.</param>
    /// <param name="latest">See <see cref="SavedTree.FindLatestAsync"/>.</param>
    /// <param name="isFile">Whether one file is restored, and the snapshot has it.</param>
    /// <param name="gaps">See <see cref="FindGapsAsync"/>.</param>
    public static IEnumerable<Finding> Of(
        SavedTree tree,
        RestoreRequest request,
        IReadOnlyList<Snapshot> latest,
        bool isFile,
        Dictionary<string, SnapshotGaps> gaps
    )
    {
        if (latest.Any(snapshot => snapshot.IsDoubtful))
            yield return Of(
                Doubtful,
                "a part of the catalog was damaged, so hashes, owners and modes may be missing or outdated",
                "another copy may be intact"
            );
        else if (!isFile && latest.FirstOrDefault(one => !one.IsComplete && !one.IsReconstructed) is { } last)
            yield return Of(
                MayLackFiles(last) ? Doubtful : Note,
                $"the last snapshot is incomplete: its run did not save {Unsaved(last)}",
                $"see: holdfast history {last.Run}"
            );
        foreach (var found in tree.Parts.Select(part => part.Found).OfType<FoundSnapshot>())
        {
            var snapshot = found.Snapshot;
            var name = NameOf(snapshot, request.At!.Value);
            if (found.IsSubstitute)
                yield return Of(Doubtful, OfSubstitute(snapshot, request.At.Value), "see: holdfast snapshots");
            // Its disk may have been away at that time.
            else if (request is { Snapshot: null, WantsLatest: false } && request.At - snapshot.Time > FarBefore)
                yield return Of(
                    Note,
                    $"this is {name}, the last one in {request.Store} before that time",
                    "see: holdfast snapshots"
                );
            if (found.Alternative is { } other)
                yield return Of(
                    Doubtful,
                    $"the clock was wrong in some runs; this is {name}, and if its time is wrong, you want snapshot {other}",
                    "name the snapshot by its number; see: holdfast snapshots"
                );
            if (snapshot.IsChanging)
                yield return Of(
                    Note,
                    $"the source changed while {name} was made, so the files that changed are of different moments"
                        + (
                            snapshot.Removed > 0 && !isFile
                                ? $"; the whole snapshot lacks {HumanFormat.Of(snapshot.Removed, "earlier file")}, which may only have been moved meanwhile"
                                : ""
                        ),
                    "'holdfast snapshots' shows which ones are exact"
                );
            else if (snapshot.Consistency == Consistency.Watched)
                yield return Of(
                    Note,
                    $"{name} has the changes that were reported since the last full scan; "
                        + "writes through memory maps or other hard links are not reported",
                    "'holdfast snapshots' shows which ones are exact"
                );
            if (snapshot.IsDoubtful)
                yield return Of(
                    Doubtful,
                    $"a part of the catalog was damaged, so {name} may lack files or have others",
                    "another copy may be intact"
                );
            else if (!snapshot.IsComplete && !snapshot.IsReconstructed && !HasSource(snapshot))
                yield return Of(
                    isFile ? Note : Doubtful,
                    $"{name} is incomplete: its run did not save {Unsaved(snapshot)}",
                    $"see: holdfast history {snapshot.Run}"
                );
        }

        bool MayLackFiles(Snapshot snapshot) =>
            request.Path.IsRoot
            || (gaps[snapshot.Run].Unsaved is [] && !HasSource(snapshot))
            || gaps[snapshot.Run]
                .Unsaved.Any(path => $"{path}/".StartsWith($"{request.Path}/", StringComparison.Ordinal));

        bool HasSource(Snapshot snapshot) =>
            !request.Path.IsRoot && gaps[snapshot.Run].CompleteSources.Contains(TreePath.Show(request.Path.Top));

        string Unsaved(Snapshot snapshot) =>
            gaps[snapshot.Run].Unsaved is [_, ..] paths && request.Limit is null
                ? string.Join(", ", paths) + (paths.Count < IncompleteSnapshots.MaxUnsaved ? "" : " and more")
                : "every change";

        Finding Of(string code, string message, string advice) =>
            new(code, code == Note ? Severity.Info : Severity.Warning, request.Path, message, advice);
    }

    /// <summary>
    /// Names the files that a restore of an archive, or of all deleted files, leaves out because their names are taken.
    /// </summary>
    public static async Task<IEnumerable<Finding>> OfReusedNamesAsync(
        SavedTree tree,
        RestoreRequest request,
        IStateDb state,
        CancellationToken cancellation,
        SnapshotStore? past = null
    )
    {
        var isArchive = tree.Parts.All(part => JobKinds.Find(part.Copy.Kind) is { RemovesSource: true });
        if (
            request is { Only: not null } or { At: not null, WantsLatest: false }
            || tree.Parts is not [var first, ..]
            || !(isArchive || request is { At: null, Limit: null, Chosen: null })
        )
            return [];
        var names = await state
            .Versions.OfStoreAsync(
                first.Copy.Pair.DestinationUuid,
                Scope.Of([new ScopeItem(request.Path, true)]),
                cancellation
            )
            .Where(version => version.Was is { IsFile: true })
            .Where(
                async (version, token) =>
                    isArchive
                    || (version.WasDeleted && past is not null && await past.IsDisplacedAsync(version.Path, token))
            )
            .Select(version => version.Path)
            .Concat((past?.Displaced ?? []).ToAsyncEnumerable())
            .Distinct()
            .Take(MaxNamed + 1)
            .ToListAsync(cancellation);
        var message =
            $"the {(isArchive ? "archive" : "copy")} also has earlier files whose names were used again: "
            + string.Join(", ", names.Take(MaxNamed))
            + (names.Count > MaxNamed ? " and more" : "");
        return names.Count == 0
            ? []
            : [new(Note, Severity.Info, request.Path, message, "'holdfast versions' shows how to restore each")];
    }
}
