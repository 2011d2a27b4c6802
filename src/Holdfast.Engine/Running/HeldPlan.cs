using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>
/// Divides a stored plan into the operations that need approval and those that are applied now. What waits are the operations that guards doubt, those that an
/// earlier question is about, those that need the room of recent trash, and those that cannot be applied before one of these: a file whose name is taken by a
/// directory that waits for its deletion, or the deletion of a directory that is not empty yet.
/// </summary>
internal sealed class HeldPlan
{
    private readonly IStateDb _state;
    private readonly RunRequest _request;
    private readonly StoredPlan _plan;
    private readonly Doubts _doubts;
    private readonly List<Refusal> _refusals;
    private RoomShare? _room;

    // Bytes of the files that fit.
    private long _othersTake;

    private HeldPlan(IStateDb state, RunRequest request, StoredPlan plan, IReadOnlyList<Refusal> refusals) =>
        (_state, _request, _plan, _doubts, _refusals) = (state, request, plan, Doubts.Of(refusals), [.. refusals]);

    /// <summary>Why operations wait; none when only an earlier question is about them.</summary>
    public IReadOnlyList<Refusal> Refusals => _refusals;

    /// <summary>Whether nothing is applied, because the source may not be what it was.</summary>
    public bool HoldsEverything => _doubts.Everything;

    /// <summary>Number of operations that wait.</summary>
    public long Count { get; private set; }

    /// <summary>Digest of what waits. The same question has the same digest at each run, whatever else changes in the meantime: it is about what would be lost.</summary>
    public string Digest { get; private set; } = "";

    /// <summary>Number of operations for which there is no room.</summary>
    public long Lacking { get; private set; }

    /// <summary>What does not fit into the destination; null when everything does.</summary>
    public Refusal? Shortage { get; private set; }

    /// <summary>What was deleted to make room, or would be, for people; null when nothing.</summary>
    public string? Reclaimed { get; private set; }

    /// <summary>Finds what waits in a plan.</summary>
    public static async Task<HeldPlan> FindAsync(IStateDb state, RunRequest request, StoredPlan plan, IReadOnlyList<Refusal> refusals, CancellationToken cancellation)
    {
        var held = new HeldPlan(state, request, plan, refusals);
        await held.CountAsync(cancellation);
        return held;
    }

    /// <summary>What an operation takes away, without the circumstances.</summary>
    public static Operation LossOf(Operation operation) =>
        new() { Kind = operation.Kind, Path = operation.Path, From = operation.From, Destination = operation.IsOfDirectory ? null : ContentOf(operation.Destination), Reason = "" };

    private static Entry? ContentOf(Entry? entry) =>
        entry is null ? null : new Entry { Path = entry.Path, Kind = entry.Kind, Size = entry.Size, Mtime = entry.Mtime, Inode = entry.Inode, Target = entry.Target };

    /// <summary>The operations that are applied now, in the order of application. Those for which there is no room have an obstacle.</summary>
    public IAsyncEnumerable<Operation> RestAsync(CancellationToken cancellation) => DivideAsync(cancellation).Where(one => one.Part is Part.Goes or Part.Lacks).Select(one => one.Operation);

    /// <summary>
    /// Makes room for the new content that then fits, and finds out what does not fit all the same. A run that only plans
    /// makes the same choice, and deletes nothing.
    /// </summary>
    /// <param name="mayEmptyRecent">Whether somebody approved that recent trash or versions make room.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task FitAsync(bool mayEmptyRecent, CancellationToken cancellation)
    {
        var store = _request.Destination.GetCapability<ICapacityStore>();
        if (store is null && !_request.IsShortOfRoom) return;
        var demand = await DemandAsync(_ => true, cancellation);
        var reported = await FindRoomAsync(cancellation);
        // The free space says nothing if files that fit into it have just been refused: there is a quota.
        var isKnown = reported is not null && !(_request is { IsAssumedFull: true, PlanOnly: false } && demand.FitsIn(reported));
        var room = isKnown ? reported! : new Room(0, long.MaxValue);
        var wasFull = room.Bytes <= 0 && store is not null && await store.CapacityAsync(cancellation) is { FreeBytes: 0, SharesBlocks: false };
        if (!demand.FitsIn(room) && !_request.PlanOnly) room = await ReclaimAsync([]);
        if (demand.FitsIn(room)) return;
        var offered = _request.Room is null ? [] : await _request.Room.ListAsync(mayEmptyRecent, cancellation);
        Reclaimable[] allowed = [.. offered.Where(one => mayEmptyRecent || !one.NeedsApproval)];
        if (allowed.Any(one => one.IsForUpdate))
        {
            // Such a version goes only if the update of its file needs that, and then fits.
            var stuck = await UpdatesAsync(allowed.Where(one => !one.IsForUpdate), fits: false);
            allowed = [.. allowed.Where(one => !one.IsForUpdate || stuck.Contains(one.Verdict!.Version.Path))];
            var saved = await UpdatesAsync(allowed, fits: true);
            allowed = [.. allowed.Where(one => !one.IsForUpdate || saved.Contains(one.Verdict!.Version.Path))];
        }
        var fitting = await DemandAsync(new RoomBudget(demand, Reclaimable.After(allowed, room)).Takes, cancellation);
        if (allowed.Any(CostsTooMuch))
        {
            allowed = [.. allowed.Where(one => !CostsTooMuch(one))];
            fitting = await DemandAsync(new RoomBudget(demand, Reclaimable.After(allowed, room)).Takes, cancellation);
        }
        var chosen = Reclaimable.Choose(allowed, fitting.LackIn(room));
        if (chosen.Count > 0)
        {
            Reclaimed = $"{(_request.PlanOnly ? "would delete" : "deleted")} {Reclaimable.Describe(chosen)} to make room";
            room = _request.PlanOnly ? Reclaimable.After(chosen, room) : await ReclaimAsync(chosen);
            if (demand.FitsIn(room)) return;
        }
        // What this run removes is recent trash afterwards. In a backup it is a version, about which nobody is asked.
        var removed = _request.Room is null || _request.KeepsVersions ? new Room(0, 0) : demand.Removed;
        Reclaimable[] left = [.. offered.Except<Reclaimable>(chosen, ReferenceEqualityComparer.Instance)];
        var recent = Reclaimable.After(left.Where(one => one.NeedsApproval), removed);
        var approved = recent is { Bytes: 0, Files: 0 } ? room : Reclaimable.After(left, room.Plus(removed));
        _room = new RoomShare(demand, room, approved, recent.Bytes);
        await CountAsync(cancellation);
        if (Shortage is not null && _request.IsBackup
            && await _state.Baselines.FindPairAsync(_request.BaselineJob, _request.Destination.Facts.Uuid, cancellation) is { } pair
            && await _state.Baselines.GoneAsync(pair, DateTimeOffset.FromUnixTimeSeconds(1), cancellation) is { } gone)
        {
            var kept = $"{HumanFormat.Of(gone.Files, "deleted file")} with {HumanFormat.Bytes(gone.Bytes)}";
            Shortage = Shortage with { Message = $"{Shortage.Message}; the backup keeps {kept} until keep.deleted {(_request.ExpiresDeleted ? "has passed" : "is set")}" };
        }

        if (Shortage is not null && _request.Destination.GetCapability<IRepository>()?.FindObstacles().FirstOrDefault() is { } obstacle)
            Shortage = Shortage with { Message = $"{Shortage.Message}. No room can be made: {obstacle.Message}; {obstacle.Advice}" };

        bool CostsTooMuch(Reclaimable one) => one.AwaitsSuccessor && fitting.Bytes < demand.Bytes && one.Frees.Bytes > 2 * fitting.Bytes;

        async ValueTask<Room> ReclaimAsync(IReadOnlyList<Reclaimable> deleted)
        {
            foreach (var same in deleted.GroupBy(one => one.Delete)) await same.Key([.. same], cancellation);
            if (store is not null) await store.ReleaseSpareAsync(cancellation);
            var (expected, found) = (Reclaimable.After(deleted, room), isKnown ? await FindRoomAsync(cancellation) : null);
            // What is freed goes to the blocks for root first, if those were used. No statistic shows them, but root can use them again.
            return found is null ? expected : wasFull ? found with { Bytes = Math.Max(found.Bytes, expected.Bytes) } : found;
        }

        ValueTask<HashSet<TreePath>> UpdatesAsync(IEnumerable<Reclaimable> deleted, bool fits)
        {
            var budget = new RoomBudget(demand, Reclaimable.After(deleted, room));
            // The size of a generated file is a guess, and its program may fail.
            return RestAsync(cancellation).Where(operation => budget.Takes(operation) == fits && operation is { Kind: OperationKind.Replace, Source.IsGenerated: false })
                .Select(operation => operation.Path).ToHashSetAsync(null, cancellation);
        }
    }

    private async ValueTask<Room?> FindRoomAsync(CancellationToken cancellation)
    {
        if (_request.Destination.GetCapability<IRepository>() is { } repository)
            return await repository.FindRoomAsync(cancellation) is { } bytes ? new Room(bytes, long.MaxValue) : null;
        return _request.Destination.GetCapability<ICapacityStore>() is { } store ? PlanGuard.RoomOf(await store.CapacityAsync(cancellation), _request.Guards) : null;
    }

    private async Task<RoomDemand> DemandAsync(Func<Operation, bool> counts, CancellationToken cancellation)
    {
        var demand = new RoomDemand();
        await foreach (var operation in RestAsync(cancellation).Where(counts).WithCancellation(cancellation)) demand.Add(operation);
        return demand;
    }

    private async Task CountAsync(CancellationToken cancellation)
    {
        using var digest = new PlanDigest();
        var (waiting, lacking, unfit) = (new RoomDemand(), new RoomDemand(), 0L);
        await foreach (var (operation, part) in DivideAsync(cancellation))
        {
            if (part is Part.Waits or Part.WaitsForRoom) digest.Add(LossOf(operation));
            if (part == Part.WaitsForRoom) waiting.Add(operation);
            if (part != Part.Lacks) continue;
            lacking.Add(operation);
            unfit++;
        }
        (Count, Digest, Lacking) = (digest.Count, digest.Finish(), unfit);
        if (_room is not { } room) return;
        if (waiting.Count > 0)
            _refusals.Add(new Refusal(RunReasons.RecentTrash, $"{HumanFormat.Of(waiting.Count, "file")} with {HumanFormat.Bytes(waiting.Bytes)} would only fit without the trash of the last day ({HumanFormat.Bytes(room.Recent)}), which is deleted if this is approved", true));
        _othersTake = Math.Max(0, room.Demand.Bytes - lacking.Bytes - waiting.Bytes);
        if (lacking.Count > 0)
            Shortage = new Refusal(RunReasons.FreeSpace, $"not enough space in the destination for {HumanFormat.Of(lacking.Count, "file")} with {HumanFormat.Bytes(lacking.Bytes)}: {DescribeRoom()}", false);
    }

    private async IAsyncEnumerable<(Operation Operation, Part Part)> DivideAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        // Names that stay because a later operation on them waits, and names that are not created.
        var (kept, missing) = (new HashSet<TreePath>(), new HashSet<TreePath>());
        var (now, later) = (_room?.Now(), _room?.WithoutRecent());
        await using var removals = new RemovalCursor(HeldRemovalsAsync(cancellation), cancellation);
        await foreach (var operation in PendingAsync(cancellation))
        {
            var part = await IsHeldAsync(operation, kept, removals, cancellation) ? Part.Waits
                : operation.Kind == OperationKind.Link && missing.Contains(operation.From!.Value) ? Part.Lacks
                : PartOf(now?.Takes(operation), later?.Takes(operation));
            if (part is Part.Waits or Part.WaitsForRoom)
            {
                if (operation.Kind == OperationKind.Move) kept.Add(operation.From!.Value);
                if (operation is { Kind: OperationKind.Create or OperationKind.Replace, Source.Links: > 1 }) kept.Add(operation.Path);
            }
            if (part == Part.Lacks && operation.Source is { Links: > 1 }) missing.Add(operation.Path);
            yield return (part == Part.Lacks ? operation with { Obstacle = ObstacleOf(operation) } : operation, part);
        }
    }

    private static Part PartOf(bool? fits, bool? fitsLater) => fits != false ? Part.Goes : fitsLater == true ? Part.WaitsForRoom : Part.Lacks;

    private string ObstacleOf(Operation operation) => operation.Kind == OperationKind.Link
        ? $"{_request.Destination.Facts.Name}: {operation.Path}: the file it is a hard link to does not fit"
        : $"{_request.Destination.Facts.Name}: {operation.Path}: does not fit: {HumanFormat.Bytes(operation.Bytes)} to write, {DescribeRoom()}";

    private string DescribeRoom() => _room!.Room.Describe(_room.Demand)
        + (_othersTake > 0 && _room.Demand.Bytes > _room.Room.Bytes && _room.Room.Files > 0
            ? $", of which the others take {HumanFormat.Bytes(_othersTake)}" : "");

    private async ValueTask<bool> IsHeldAsync(Operation operation, HashSet<TreePath> kept, RemovalCursor removals, CancellationToken cancellation)
    {
        if (_doubts.Everything || (_plan.ChangesKind(operation.Path) && _doubts.IsRemoval(operation.Path))) return true;
        return operation.Kind switch
        {
            OperationKind.Remove => await IsHeldRemovalAsync(operation, cancellation),
            OperationKind.RemoveDirectory => kept.Any(name => name.IsBelow(operation.Path)) || await removals.IsAboveAsync(operation.Path),
            OperationKind.Replace => _doubts.Replacements || await WasAskedAsync(operation, cancellation),
            OperationKind.Link => kept.Contains(operation.From!.Value),
            _ => false,
        };
    }

    private async ValueTask<bool> IsHeldRemovalAsync(Operation operation, CancellationToken cancellation) =>
        !_plan.IsApproved(operation.Path) && (_doubts.IsRemoval(operation.Path) || await WasAskedAsync(operation, cancellation));

    // A run over a few names sees a part of a mass change only, and would not doubt that.
    private async ValueTask<bool> WasAskedAsync(Operation operation, CancellationToken cancellation) =>
        _request is { Scope.IsAll: false, Question: { } question } && await _state.Runs.IsPendingAsync(question.Latest.Id, operation, cancellation);

    private async IAsyncEnumerable<Operation> HeldRemovalsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var operation in PendingAsync(cancellation))
        {
            if (operation.Kind != OperationKind.Remove) yield break;
            if (await IsHeldRemovalAsync(operation, cancellation)) yield return operation;
        }
    }

    private IAsyncEnumerable<Operation> PendingAsync(CancellationToken cancellation) => _state.Runs.PendingAsync(_request.Run.Id, cancellation);

    private enum Part
    {
        Goes,
        Waits,
        WaitsForRoom,
        Lacks,
    }

    /// <summary>Room that is not enough for everything.</summary>
    /// <param name="Demand">Everything that is to be written.</param>
    /// <param name="Room">What is free.</param>
    /// <param name="Approved">What an approval can make free.</param>
    /// <param name="Recent">Bytes in the trash of the last day, with what this run puts there.</param>
    private sealed record RoomShare(RoomDemand Demand, Room Room, Room Approved, long Recent)
    {
        public RoomBudget Now() => new(Demand, Room);

        public RoomBudget WithoutRecent() => new(Demand, Approved);
    }

    /// <summary>
    /// Tells whether a file below a directory waits for its deletion. Files and directories are removed in the same order, the deepest first, so one look at
    /// each file is enough.
    /// </summary>
    private sealed class RemovalCursor(IAsyncEnumerable<Operation> removals, CancellationToken cancellation) : IAsyncDisposable
    {
        private readonly IAsyncEnumerator<Operation> _next = removals.GetAsyncEnumerator(cancellation);
        private TreePath? _last;
        private bool _hasNext;
        private bool _hasBegun;

        public async ValueTask<bool> IsAboveAsync(TreePath directory)
        {
            if (!_hasBegun) (_hasBegun, _hasNext) = (true, await _next.MoveNextAsync());
            while (_hasNext && CanonicalOrder.Compare(_next.Current.Path.Bytes, false, directory.Bytes, true) > 0)
            {
                _last = _next.Current.Path;
                _hasNext = await _next.MoveNextAsync();
            }
            return _last is { } last && last.IsBelow(directory);
        }

        public ValueTask DisposeAsync() => _next.DisposeAsync();
    }
}
