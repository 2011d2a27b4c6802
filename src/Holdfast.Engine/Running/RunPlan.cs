using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>
/// The plan of a run. It is stored whole before anything is applied, unless no guard can refuse it: one that can only add and fits for certain, that only sets
/// permissions, or that only reads, is applied while it is made.
/// </summary>
internal sealed class RunPlan(IStateDb state, RunRequest request, SyncPair? pair, TimeProvider time)
{
    private const int MaxNamed = 3;
    private const int ChunkSize = 1000;

    // So many changes of permissions are stored together; each time costs a flush.
    private const int MaxUnstored = 4000;
    private readonly PlanSum _streamed = new();
    private Predecessor? _predecessor;
    private bool _isEmptiedSinceOtherCopy;
    private List<Finding> _ofPredecessor = [];
    private readonly StoredPlan _stored = new(state, request, pair);
    private readonly ChangeInspector _inspector = new(request, request.CommonFidelity, time);
    private readonly List<TreePath> _marked = [];
    private PlanBuilder? _builder;

    /// <summary>Directories in the source that have got the mark of a restore since the last run.</summary>
    public IReadOnlyList<TreePath> Marked => _marked;

    /// <summary>Whether the plan is applied while it is made; known after <see cref="ChooseAsync"/>.</summary>
    public bool Streams { get; private set; }

    /// <summary>What the planner reported.</summary>
    public IReadOnlyList<Finding> Findings => _ofPredecessor.Count > 0 ? [.. _ofPredecessor, .. _builder?.Findings ?? []] : _builder?.Findings ?? [];

    /// <summary>The comparison with a backup that the state knows only from its catalog; null for other runs.</summary>
    public FirstRun? FirstRun { get; private set; }

    /// <summary>Directories of either store that could not be listed.</summary>
    public long Unlisted => _builder?.Counts.Unlisted ?? 0;

    /// <summary>Whether all of both stores could be examined.</summary>
    public bool SawAll => _builder?.Counts.IsComplete ?? true;

    /// <summary>See <see cref="PlanBuilder.SawChanges"/>.</summary>
    public bool SawChanges => _builder?.SawChanges ?? false;

    /// <summary>See <see cref="PlanBuilder.MaybeMoved"/>.</summary>
    public IReadOnlyList<Entry> MaybeMoved => _builder?.MaybeMoved ?? [];

    /// <summary>Names that could not be inspected for a reason that may pass.</summary>
    public IReadOnlyList<TreePath> Failing => _builder?.Failing ?? [];

    /// <summary>Names that could not be examined or inspected, for whatever reason.</summary>
    public IReadOnlyList<TreePath> MissedNames => _builder?.MissedNames ?? [];

    /// <summary>Names that may have changed, and have no operation: they could not be inspected, or exceed a limit.</summary>
    public IEnumerable<TreePath> Unplanned =>
        MissedNames.Concat(Findings.Where(finding => FileLimits.IsCode(finding.Code)).Select(finding => finding.Path));

    /// <summary>Chooses whether the plan is applied while it is made.</summary>
    public async ValueTask ChooseAsync(CancellationToken cancellation)
    {
        if (pair is not null && await PredecessorFiles.CompareAsync(state, request, pair, cancellation) is var (found, findings))
            (_predecessor, _ofPredecessor) = (found, findings);
        // A new destination has no record of its own to show that the source had files.
        _isEmptiedSinceOtherCopy = pair is null or { Entries: 0 } && request is { HasBaseline: true, IsReadOnly: false }
            && await IsEmptiedAsync([.. (await state.Baselines.PairsAsync(request.BaselineJob, cancellation)).Select(one => one.Pair)], cancellation);
        Streams = request is { IsReadOnly: true, PlanOnly: false }
            || request is { MayStream: true, PlanOnly: false, LackedRoom: false } && (IsOfOneStore ? CanListWhatItChanges : pair is null or { Entries: 0 } && _predecessor is null && !_isEmptiedSinceOtherCopy
                && !(MayMeetOthers && (request.Destination.Facts.HasOnlyFiles || request.Question is not null)) && await FitsAsync(cancellation));
    }

    /// <summary>An empty plan for another scan, which the guards compare with the same earlier copies.</summary>
    public RunPlan Again() => new(state, request, pair, time)
    {
        _predecessor = _predecessor,
        _ofPredecessor = _ofPredecessor,
        _isEmptiedSinceOtherCopy = _isEmptiedSinceOtherCopy,
    };

    /// <summary>Makes and stores the whole plan.</summary>
    public async Task BuildAsync(CancellationToken cancellation)
    {
        await foreach (var chunk in ChunksAsync(cancellation)) await _stored.AddAsync(chunk, cancellation);
        if (!request.DetectsRenames) return;
        // Links first: of several new names of one file a single creation is left, which can then be a rename.
        await _stored.LinkAsync(cancellation);
        await _stored.RenameAsync(_inspector, pair?.SourceFileSystem == request.Source?.Facts.FileSystemId, cancellation);
    }

    /// <summary>Returns operations that depend on no other as they are found, and stores the rest.</summary>
    /// <param name="names">Told of the operations that the state does not have; optional.</param>
    /// <param name="cancellation">Ends it.</param>
    public async IAsyncEnumerable<Operation> StreamAsync(
        StreamedNames? names, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (later, unstored) = (new List<Operation>(), new List<Operation>());
        await foreach (var chunk in ChunksAsync(cancellation))
        {
            names?.Add(chunk, _builder!.HasEnded);
            foreach (var operation in chunk)
            {
                if (!IsIndependent(operation) || RecentFiles.IsLast(operation, time.GetUtcNow()))
                {
                    later.Add(operation);
                    continue;
                }
                _streamed.Add(operation);
                if (IsOfOneStore) unstored.Add(operation);
                else yield return operation;
            }
            if (unstored.Count >= MaxUnstored)
            {
                await state.Runs.AddOperationsAsync(request.Run.Id, unstored, cancellation);
                foreach (var operation in unstored) yield return operation;
                unstored = [];
            }
            if (later.Count < ChunkSize) continue;
            await _stored.AddAsync(later, cancellation);
            names?.Remove(later);
            later.Clear();
        }
        // What is changed is on record before, so that it can be undone even if the run is cut off.
        if (unstored.Count > 0) await state.Runs.AddOperationsAsync(request.Run.Id, unstored, cancellation);
        foreach (var operation in unstored) yield return operation;
        await _stored.AddAsync(later, cancellation);
        names?.Remove(later);
        await _stored.LinkAsync(cancellation);
    }

    /// <summary>The operations that are still to be applied, in the order of application.</summary>
    public IAsyncEnumerable<Operation> PendingAsync(CancellationToken cancellation) => _stored.PendingAsync(cancellation);

    /// <summary>Computes the digest of the stored plan.</summary>
    public Task<string> DigestAsync(CancellationToken cancellation) => _stored.DigestAsync(cancellation);

    /// <summary>Finds what needs approval, or has no room; null when everything is applied.</summary>
    /// <param name="refusals">What guards say of the plan.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<HeldPlan?> HoldAsync(IReadOnlyList<Refusal> refusals, CancellationToken cancellation)
    {
        if (refusals.Count == 0 && !request.IsShortOfRoom && request is not { Scope.IsAll: false, Question: not null }) return null;
        var held = await HeldPlan.FindAsync(state, request, _stored, [.. refusals.Where(refusal => refusal.MayBeApproved)], cancellation);
        if (request.IsShortOfRoom || refusals.Any(refusal => !refusal.MayBeApproved)) await held.FitAsync(request.MayEmptyRecent, cancellation);
        return held is { Count: 0, Refusals.Count: 0, Shortage: null, Reclaimed: null } ? null : held;
    }

    /// <summary>Ends a run that only plans, with what a run would ask about, delete to make room, and leave out.</summary>
    public async Task<RunRecord> PreviewAsync(RunRecord run, IReadOnlyList<Refusal> refusals, CancellationToken cancellation)
    {
        if (!request.IsShortOfRoom && refusals.All(refusal => refusal.MayBeApproved)) return run.PlannedWith(refusals);
        var held = await HoldAsync(refusals, cancellation);
        if (held is null) return run.PlannedWith([]);
        run = run.PlannedWith(held.Shortage is { } shortage ? [.. held.Refusals, shortage] : held.Refusals);
        return run with { Message = RunResults.Join(run.Message, held.Reclaimed) };
    }

    /// <summary>Collects what the guards judge.</summary>
    public async Task<PlanFacts> FactsAsync(CancellationToken cancellation)
    {
        var counts = _builder!.Counts;
        var sum = await _stored.CountAsync(cancellation);
        var pending = sum.ToTally() with { Gone = _stored.Vanished.Files };
        var removed = _stored.Removed;
        var vanished = _stored.Vanished;
        var lost = request.ExpiresDeleted ? (Files: removed.Files + vanished.Files, Bytes: removed.Bytes + vanished.Bytes) : removed;
        var removesMuch = lost.Bytes > PlanGuard.FewBytes;
        var room = sum.NewBytes > 0 || sum.NewFiles > 0 || removesMuch ? request.Destination.GetCapability<ICapacityStore>() : null;
        var present = removesMuch && request.ExpiresDeleted && pair is not null
            ? await state.Baselines.GoneAsync(pair, DateTimeOffset.FromUnixTimeSeconds(1), cancellation) : null;
        var packed = request.Source is { } source ? await _stored.Packed.CountAsync(source, cancellation) : default;
        var removedBefore = lost.Files > 0 && !request.Scope.IsAll ? await state.Runs.RemovedSinceAsync(request.Run, pair, request.Run.Started - Questions.Together, cancellation) : 0;
        // Deleted files that a backup keeps make a mass change no smaller.
        var kept = request.IsBackup && pair is not null && pending.Replaces + _streamed.ToTally().Replaces + vanished.Files > 0
            ? Math.Max(await state.Baselines.CountGoneAsync(pair, cancellation) - removedBefore, 0) : 0;
        var isFull = request.Scope.IsAll && request.Claim is null;
        // A run over a few paths, or over a part of a job, looks for other files before it takes its own for deleted.
        var mayBeEmptied = !isFull && (counts.SourceDirectories == 0 || request.Claim is not null);
        var facts = new PlanFacts
        {
            Tally = PlanSum.Whole(PlanSum.Total(pending, _streamed.ToTally())) with { Entries = counts.DestinationEntries, Failed = _builder.Missed.Failed, Changed = _builder.Missed.Changed },
            NewBytes = sum.NewBytes,
            NewFiles = sum.NewFiles,
            DestinationEntries = EntriesOf(counts.DestinationEntries, kept),
            KeepsVersions = request.KeepsVersions,
            Predecessor = _predecessor,
            Dropped = request is { KeepsVersions: true, IsReadOnly: false, Source: { } single } && pair is not null
                ? (single.Facts.Name, await TopRecorder.FindDroppedAsync(state, pair, single, cancellation)) : null,
            AddedTo = _stored.TopLevels.AddedTo,
            NewerInDestination = MayMeetOthers && pending.Replaces > 0
                ? await PendingAsync(cancellation).Where(ReplacesNewer).Select(one => one.Path).Take(MaxNamed).ToListAsync(cancellation) : [],
            SourceFiles = counts.SourceFiles,
            BaselineFiles = counts.BaselineFiles,
            IsFull = isFull,
            IsEmptied = counts.SourceFiles == 0 && (_isEmptiedSinceOtherCopy || (mayBeEmptied && pair is not null && await IsEmptiedAsync([pair], cancellation))),
            MayBeEmpty = request.MayBeEmpty && counts.SourceFiles == 0 && vanished.Files == 0 && pending is { Removes: 0, Replaces: 0 },
            RemovedFiles = removed.Files - packed.Removed,
            RemovedBefore = removedBefore,
            RemovedBytes = removed.Bytes,
            VanishedFiles = vanished.Files - packed.Vanished,
            VanishedBytes = vanished.Bytes,
            LeftBytes = present?.LeftBytes - vanished.Bytes + sum.NewBytes + _streamed.ToTally().Bytes,
            DestinationBytes = removesMuch && pair is not null ? await state.Baselines.BytesAsync(pair, cancellation) : 0,
            EmptiedTopLevels = _stored.TopLevels.Emptied(),
            Capacity = room is null ? null : await room.CapacityAsync(cancellation),
        };
        if (!facts.IsFull || !await IsFirstToBackupAsync(cancellation)) return facts;
        FirstRun = new FirstRun(state, request, pair!);
        return facts with { FirstRun = await FirstRun.ExamineAsync(vanished.Files, PendingAsync, cancellation) };
    }

    private async ValueTask<bool> IsFirstToBackupAsync(CancellationToken cancellation) =>
        request is { IsBackup: true, IsReadOnly: false } && pair is not null
        && await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true };

    // What was added since a question was asked makes the deletions that it is about no smaller.
    private long EntriesOf(long listed, long kept)
    {
        var seen = Math.Max(Math.Max(listed, request.Scope.IsAll ? 0 : pair?.Entries ?? 0) - kept, 0);
        if (!request.Scope.IsAll) return seen;
        return request.Question is { First: { WasFull: true, Tally.Entries: > 0 and var before } } ? Math.Min(seen, before) : seen;
    }

    // Whether the whole source has no file, although one of these records has some: a file system that is not mounted looks like this.
    private async ValueTask<bool> IsEmptiedAsync(IReadOnlyList<SyncPair> records, CancellationToken cancellation)
    {
        if (request is not { DetectsRenames: true, MayBeEmpty: false, Source: { } source } || records.All(known => known.Entries == 0)) return false;
        var filters = new FilterSet(request.Filters.Rules.Where(rule => !rule.IsOfPart));
        await foreach (var entry in source.ListAsync(new ListRequest(Scope.All, filters), cancellation))
        {
            if (!entry.IsDirectory || entry.Unlisted is not null) return false;
        }
        return await records.ToAsyncEnumerable().SelectMany(known => state.Baselines.ReadAsync(known, Scope.All, cancellation)).AnyAsync(row => !row.IsDirectory && row.GoneAt == 0, cancellation);
    }

    private bool MayMeetOthers => request is { IsBackup: true, IsReadOnly: false } && pair is null or { Entries: 0 };

    // An earlier copy is older than its original, or has its size.
    private static bool ReplacesNewer(Operation operation) =>
        operation is { Kind: OperationKind.Replace, Baseline: null, Source: { IsFile: true } file, Destination: { IsFile: true } there }
        && there.Size != file.Size && there.Mtime > file.Mtime + 1_000_000_000;

    private bool IsOfOneStore => request.Source is null;

    // Other users than root could lose access to a directory before it is listed.
    private bool CanListWhatItChanges => request.Scope.IsAll && request.Destination.Facts.Fidelity.Owner;

    // What can be applied before the rest of the plan is known.
    private bool IsIndependent(Operation operation) => IsOfOneStore ? operation.Kind == OperationKind.SetMetadata : operation.Kind is OperationKind.MakeDirectory
        || request.IsReadOnly
        || (operation.Kind is OperationKind.Create or OperationKind.Adopt && !operation.CompareContent && operation.Source is { Links: 1 } or { IsDirectory: true });

    private async IAsyncEnumerable<IReadOnlyList<Operation>> ChunksAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var former = await FindFormerSourceAsync(cancellation);
        var changes = pair is null ? new MountChanges()
            : await MissingMounts.FindAsync(state, request.Source, request.Filters, pair, former,
                await TopRecorder.FindNestedAsync(state, pair, request.Source, cancellation), cancellation);
        var missing = changes.Missing;
        if (request.MountsAreGone && missing.Count > 0)
        {
            _stored.ApprovedMounts = [.. missing.Select(mount => mount.Path)];
            if (!request.PlanOnly) await state.Baselines.RemoveMountsAsync(pair!, _stored.ApprovedMounts, cancellation);
            missing = [];
        }
        var mounts = pair is null ? [] : await state.Baselines.MountsAsync(pair, cancellation);
        var fileSystems = new SourceFileSystems(mounts.Select(mount => mount.Path).Union(changes.Moved.Values))
        {
            Former = former,
            Moved = changes.Moved,
        };
        if (changes.Ended.Count > 0 && request is { PlanOnly: false, IsReadOnly: false })
            await state.Baselines.RemoveMountsAsync(pair!, changes.Ended, cancellation);
        _builder = new PlanBuilder(state, request, pair, _inspector, _stored.TopLevels, missing, fileSystems) { AppliesWhileListing = Streams };
        await foreach (var chunk in _builder.BuildAsync(cancellation))
        {
            _marked.AddRange(chunk.Where(operation => operation.Kind is OperationKind.Create or OperationKind.Replace)
                .Select(operation => RestoreMark.DirectoryOf(operation.Path)).OfType<TreePath>());
            yield return chunk;
        }
    }

    // The top directory records the location of its source, until the end of the run that changes it.
    private async ValueTask<TreePath?> FindFormerSourceAsync(CancellationToken cancellation)
    {
        if (pair is null || request.Joined is not { } joined) return null;
        var top = await state.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(TreePath.Root, false)]), cancellation).FirstOrDefaultAsync(cancellation);
        return joined.Available.FirstOrDefault(one => one.Location == top?.Extra?.Names?.Location) is { } former ? TreePath.From(former.Name) : null;
    }

    // Where the size of the source's file system leaves it open, names and sizes are read, which costs one more scan of the source. Files that the destination has already are counted too: the estimate is never too low.
    private async ValueTask<bool> FitsAsync(CancellationToken cancellation)
    {
        if (request.Source is null || request.Destination.GetCapability<ICapacityStore>() is not { } store) return true;
        var room = await store.CapacityAsync(cancellation);
        // A destination without hard links takes each name of a file as a file of its own.
        if (request.KeepsHardLinks && request.Source.GetCapability<ICapacityStore>() is { } whole && (await whole.CapacityAsync(cancellation)).MaxCopySize is { } most
            && PlanGuard.CheckSpace(most.Bytes, most.Files, room, request.Guards).Count == 0) return true;
        return await SourceTotal.CountAsync(
            request, (bytes, files) => PlanGuard.CheckSpace(bytes, files, room, request.Guards).Count == 0, cancellation);
    }
}
