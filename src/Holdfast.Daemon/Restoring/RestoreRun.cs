using Holdfast.Adapters.Captures;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>Runs the engine from what is restored to its target.</summary>
/// <param name="state">What runs did with the store that is read.</param>
/// <param name="record">Where this run is recorded.</param>
/// <param name="nextId">Makes a run's id.</param>
/// <param name="time">The clock.</param>
internal sealed class RestoreRun(IStateDb state, IStateDb record, Func<string> nextId, TimeProvider time)
{
    private const int RunsRead = 20;

    /// <summary>Copies what is to be restored, or only plans it.</summary>
    /// <param name="request">What is asked for.</param>
    /// <param name="past">What is restored, under the names it gets.</param>
    /// <param name="to">The store it is restored to.</param>
    /// <param name="before">What was recorded of the stores before they were opened.</param>
    /// <param name="scope">The part of that store that is looked at.</param>
    /// <param name="planOnly">Whether nothing is changed.</param>
    /// <param name="begun">Called when the run starts.</param>
    /// <param name="cancellation">Ends it between two operations.</param>
    /// <param name="extra">Finds what is there and not in the snapshot; null to ignore that.</param>
    /// <param name="mark">What tells jobs that the restore has not ended; null for nothing.</param>
    public async Task<SnapshotRestoreResult> RunAsync(
        RestoreRequest request,
        IStore past,
        IStore to,
        StoresBefore before,
        Scope scope,
        bool planOnly,
        Action<RunRecord, RunProgress>? begun,
        CancellationToken cancellation,
        ExtraEntries? extra = null,
        RestoreMark? mark = null
    )
    {
        var run = new RunRecord
        {
            Id = nextId(),
            Job = RunRecord.RestoreKind,
            Kind = RunRecord.RestoreKind,
            Source = past.Facts.Name,
            Destination = to.Facts.Name,
            Started = time.GetUtcNow(),
        };
        var planned = new List<Finding>();
        // Size and time of a file that is there prove nothing: it may be the damaged one. On a server each comparison is a download.
        var check = to.Facts.IsRemote ? CheckRule.Quick : CheckRule.Strict;
        var common = Fidelity.Common(past.Facts.Fidelity, to.Facts.Fidelity);
        var isOwnTop =
            request.IsExact || (request.KeepsPath && (request.Force || await IsEmptyAsync(to, cancellation)));
        var earlier = mark is null ? [] : await RestoreMark.ReadAsync(to, cancellation);
        var isNewTop = request.IsNewPlace || earlier.Exists(one => one.TakesTop);
        var takesTop = request.IsWhole ? isNewTop || isOwnTop : isNewTop && request.KeepsPath;
        if (mark is not null)
            mark = mark with { Started = earlier.Append(mark).Min(one => one.Started), TakesTop = takesTop };
        var finished = earlier.FindAll(one => mark!.Covers(one));
        // An update is a forced restore of the entries that are older.
        if (extra?.Older is not null)
            request = request with { Force = true };
        if (request.Force)
            to.GetCapability<IPrivilegeStore>()?.AllowSpecialFiles();
        var unfinished = await UnfinishedAsync(to, earlier, cancellation);
        var metadata = new RestoredMetadata(state, past, to, request, unfinished);
        var (refused, databases, renewed, empty) = await PrepareAsync(
            past,
            to,
            scope,
            request,
            extra?.InUse,
            planOnly,
            cancellation
        );
        var standing =
            request.Force || past is not RestoredView
                ? []
                : await StandingNames.FindAsync(past, to, new ListRequest(scope, request.Filters), cancellation);
        var asked = new RunRequest
        {
            Run = run,
            Source = past,
            Destination = to,
            Before = before,
            Planner = new CopyBackPlanner(
                new MirrorPlanner(
                    new MirrorRules
                    {
                        IsCopy = !request.IsExact && extra?.Older is null,
                        CreatesSpecialFiles = true,
                        Extraneous = ExtraneousRule.Delete,
                        Conflict = request.Force ? ConflictRule.Overwrite : ConflictRule.Keep,
                        Check = check,
                    },
                    common
                ),
                refused,
                request,
                takesTop,
                unfinished,
                common,
                metadata,
                planned
            )
            {
                Extra = extra,
                IsEarlier = past is RestoredView view && await view.Past.Tree.IsEarlierAsync(cancellation),
                Databases = databases,
                Renewed = renewed,
                Empty = empty,
                Standing = standing,
                Examined = await ExamineAsync(to, scope, cancellation),
            },
            // A restore overwrites only with --force, so it needs no further approval.
            Guards = new GuardRules
            {
                MaxOverwrite = MassLimit.None,
                MaxDelete = MassLimit.None,
                AllowsEmptySource = true,
            },
            Scope = scope,
            Filters = request.Filters,
            DetectsRenames = true,
            MayStream = !request.Force && past is RestoredView,
            HasBaseline = false,
            IsRecordTemporary = request.IsRecordTemporary,
            PlanOnly = planOnly,
            Applied = metadata.SetAsync,
            BeforeChanges = mark is null
                ? null
                : token =>
                {
                    finished.Add(mark);
                    return mark.WriteAsync(to, token);
                },
        };
        begun?.Invoke(run, asked.Progress);
        var ended = await new SyncEngine(record, time).RunAsync(asked, cancellation);
        if (planOnly)
            return new SnapshotRestoreResult(ended, [.. planned.Where(IsTold).Take(SnapshotRestore.MaxLeft)]);
        var left = (await record.Findings.OpenAsync(RunRecord.RestoreKind, SnapshotRestore.MaxLeft, cancellation))
            .Select(open => open.Finding)
            .Where(IsTold)
            .ToList();
        // Findings of a restore are returned to the caller, and do not stay open.
        await record.Findings.ReplaceAsync(
            RunRecord.RestoreKind,
            to.Facts.Name,
            Scope.All,
            [],
            time.GetUtcNow(),
            cancellation
        );
        if (ended.State is RunState.Succeeded or RunState.Partial)
        {
            left.AddRange(await metadata.FinishAsync(isComplete: ended.Tally.Failed == 0, cancellation));
            // What another attempt can bring back must not count as deleted meanwhile.
            var isUnfinished =
                ended.Failing is [_, ..] || (ended.Reasons & (RunReasons.FreeSpace | RunReasons.FreeFiles)) != 0;
            foreach (var one in isUnfinished ? [] : finished.DistinctBy(one => one.Name))
                await one.DeleteAsync(to, cancellation);
        }
        // For a copy, files of others in the way are normal. A restore was asked for just these.
        if (
            ended.State == RunState.Succeeded
            && left.Find(finding => finding.Code is Finding.Conflict or SnapshotRestore.StaleLog) is { } first
        )
        {
            ended = ended with { State = RunState.Partial, Message = $"{first.Path}: {first.Message}" };
            await RunLifecycle.AmendAsync(record.Runs, ended);
        }
        var result = new SnapshotRestoreResult(ended, left);
        return ended.Tally.Failed == 0 ? result : await WithFailedAsync(result, cancellation);

        static bool IsTold(Finding finding) =>
            finding.Severity > Severity.Info || finding.Code == SnapshotFindings.Note;
    }

    // The further names of a file that failed had nothing to link to. They come back with it.
    private async ValueTask<SnapshotRestoreResult> WithFailedAsync(
        SnapshotRestoreResult result,
        CancellationToken cancellation
    )
    {
        var undone = await record
            .Runs.OutcomesAsync(result.Run.Id, cancellation)
            .Where(outcome =>
                outcome is { Kind: OutcomeKind.Failed or OutcomeKind.Changed, Operation.Source.IsDirectory: false }
            )
            .Select(outcome => (outcome.Kind, outcome.Operation.Path, outcome.Operation.From))
            .ToListAsync(cancellation);
        var failed = undone.Where(one => one.Kind == OutcomeKind.Failed).Select(one => one.Path).ToList();
        var files = failed.ToHashSet();
        var links = undone.FindAll(one =>
            one is { Kind: OutcomeKind.Changed, From: { } first } && files.Contains(first)
        );
        return result with { Failed = [.. failed, .. links.Select(link => link.Path)], FailedLinks = links.Count };
    }

    // Finds the databases and logs that must not be restored, the databases that are there with logs,
    // those whose logs are replaced, and the directories without files.
    // Removes placeholders, so that real directories are created in their place.
    private static async ValueTask<(
        Dictionary<TreePath, string> Refused,
        HashSet<TreePath> Databases,
        HashSet<TreePath> Renewed,
        HashSet<TreePath> Empty
    )> PrepareAsync(
        IStore past,
        IStore to,
        Scope scope,
        RestoreRequest request,
        HashSet<TreePath>? inUse,
        bool planOnly,
        CancellationToken cancellation
    )
    {
        var (stale, refused, databases) = (
            new StaleLogs(to),
            new Dictionary<TreePath, string>(),
            new HashSet<TreePath>()
        );
        var (empty, open, hasFiles) = (new HashSet<TreePath>(), new List<TreePath>(), false);
        var renewed = new HashSet<TreePath>();
        var replaces = request is { Force: true, Updates: false };
        var local = planOnly ? null : to.GetCapability<IPrivilegeStore>();
        // The place it goes to is mostly empty; what is brought back may be a long list of a server.
        await foreach (var there in to.ListAsync(new ListRequest(scope, FilterSet.Empty), cancellation))
        {
            if (
                !there.Path.IsRoot
                && local?.IsPlaceholder(there) == true
                && await past.StatAsync(there.Path, cancellation) is not null
            )
                await to.DeleteAsync(there, cancellation);
            hasFiles |= there.IsFile;
            if (there.IsDirectory)
                empty.Add(there.Path);
            else
                for (var above = there.Path.Parent; !above.IsRoot && empty.Remove(above); )
                    above = above.Parent;
            // A store that lists a database and its log as one file does not know the size of that file.
            var database = there.IsSizeUnknown ? there.Path : DatabaseFiles.OwnerOf(there.Path);
            if (database is { } owner && there.IsFile && await stale.IsInUseAsync(owner, cancellation))
                open.Add(owner);
            if (database is null && await stale.IsOpenDatabaseAsync(there, cancellation))
            {
                open.Add(there.Path);
                if (await past.StatAsync(there.Path, cancellation) is not { } saved)
                    inUse?.Add(there.Path);
                else if ((saved.Size, saved.Mtime) != (there.Size, there.Mtime))
                    database = there.Path;
            }
            if (!there.IsFile || database is not { } path)
                continue;
            if (await stale.HasDatabaseAsync(path, cancellation))
                databases.Add(path);
            if (await past.StatAsync(path, cancellation) is not { IsFile: true } entry)
                continue;
            // A log in the trash is of use only with its database, which the next program to open it changes.
            if (
                replaces
                && databases.Contains(path)
                && StaleLogs.DatabaseOf(there.Path) == path
                && !await stale.IsAsInAsync(past, there.Path, cancellation)
            )
                renewed.Add(path);
            var why = await stale.RefuseAsync(
                path,
                async other =>
                    replaces
                        ? await past.StatAsync(other, cancellation) is not null
                        : await stale.IsAsInAsync(past, other, cancellation),
                async () => await past.OpenReadAsync(entry, cancellation),
                cancellation
            );
            if (why is not null)
                refused[path] = why;
        }
        if (hasFiles)
        {
            await foreach (
                var (log, why) in stale.RefuseLogsAsync(
                    past,
                    scope,
                    path => replaces && !refused.ContainsKey(path),
                    cancellation
                )
            )
                refused[log] = why;
        }
        // An exact restore moves the logs of a database that is gone to the trash.
        foreach (var path in request.IsExact ? refused.Keys.Except(databases).ToList() : [])
            refused.Remove(path);
        foreach (var part in open.SelectMany(DatabaseFiles.LogsOf))
            refused.TryAdd(part.Sign, StaleLogs.InUse);
        await foreach (var (path, why) in stale.RefuseDeletedAsync(past, scope, cancellation))
            refused[path] = why;
        return (refused, databases, renewed, empty);
    }

    private static async Task<Dictionary<TreePath, Entry>> ExamineAsync(
        IStore to,
        Scope scope,
        CancellationToken cancellation
    )
    {
        if (to.GetCapability<IMetadataStore>() is not { SetsAclsLater: true } server)
            return [];
        var directories = await to.ListAsync(new ListRequest(scope, FilterSet.Empty), cancellation)
            .Where(there => there.IsDirectory)
            .ToListAsync(cancellation);
        return (await server.ExamineAsync(directories, cancellation)).ToDictionary(there => there.Path);
    }

    /// <summary>What interrupted restores have left behind in a store.</summary>
    private async ValueTask<UnfinishedDirectories> UnfinishedAsync(
        IStore to,
        List<RestoreMark> marks,
        CancellationToken cancellation
    )
    {
        var (unfinished, since) = (new HashSet<TreePath>(), long.MaxValue);
        foreach (var mark in marks.Where(mark => mark.Started < DateTimeOffset.MaxValue))
            since = Math.Min(since, FileTimes.Of(mark.Started));
        var runs = (await record.Runs.ListAsync(RunRecord.RestoreKind, RunsRead, cancellation)).Where(run =>
            run.Destination == to.Facts.Name && !run.IsPlanOnly
        );
        foreach (var run in runs.TakeWhile(run => run.State is not (RunState.Succeeded or RunState.Partial)).Reverse())
        {
            since = Math.Min(since, FileTimes.Of(run.Started));
            await foreach (var outcome in record.Runs.OutcomesAsync(run.Id, cancellation))
            {
                if (outcome is { Kind: OutcomeKind.Done, Operation.Kind: OperationKind.MakeDirectory })
                    unfinished.Add(outcome.Operation.Path);
                if (outcome is { Kind: OutcomeKind.Done, Operation.Kind: OperationKind.FinishDirectory })
                    unfinished.Remove(outcome.Operation.Path);
            }
        }
        return new UnfinishedDirectories(unfinished, since);
    }

    /// <summary>Whether a store has nothing but its top directory.</summary>
    public static async ValueTask<bool> IsEmptyAsync(IStore store, CancellationToken cancellation) =>
        !await store
            .ListAsync(ListRequest.Everything, cancellation)
            .AnyAsync(entry => !entry.Path.IsRoot, cancellation);
}
