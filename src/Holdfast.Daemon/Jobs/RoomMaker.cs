using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>Lists what else can make room in a store whose lock the caller holds.</summary>
internal delegate ValueTask<IReadOnlyList<Reclaimable>> MakeRoom(IStore store, CancellationToken cancellation);

/// <summary>Offers the trash, the versions or the snapshots of a destination to a run that needs the room.</summary>
internal sealed class RoomMaker(
    HoldfastConfig config,
    IStateDb state,
    JobConfig job,
    string run,
    IStore store,
    Func<string> nextId,
    TimeProvider time
) : IRoomMaker
{
    private readonly List<Deleter> _deleters = [];

    /// <summary>Makes room beyond what may be removed anyway; null for nobody.</summary>
    public MakeRoom? MakeMore { get; init; }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Reclaimable>> ListAsync(bool withVersions, CancellationToken cancellation)
    {
        // In a repository each job has snapshots of its own.
        if (store.Facts.IsRepository && withVersions && !job.KindInfo.RemovesSource)
            return await new SnapshotRetention(config, state, time).OfferAsync(job, run, store, cancellation);
        if (Retention.IsArchive(config, store.Facts.Name) || store.GetCapability<ITrashStore>() is null)
            return [];
        var plan = await RetentionPlan.ReadAsync(config, state, job, store, time, cancellation);
        plan = plan with { Collapses = new CollapseFinder(state, store.Facts.Name) { IsForRoom = true } };
        _deleters.Add(plan.Deleter);
        var own = plan.Planner.IsTrash
            ? await OfferTrashAsync(plan, cancellation)
            : await OfferVersionsAsync(plan, withVersions, cancellation);
        var more = MakeMore is null ? [] : await MakeMore(store, cancellation);
        return [.. own.Concat(more).DistinctBy(one => (one.Run, one.Verdict?.Version.Place ?? one.Gone?.Path))];
    }

    /// <summary>Called after the run, which writes only its own catalog: versions of other jobs may have made room.</summary>
    public Task WriteCatalogsAsync(CancellationToken cancellation) =>
        _deleters.Find(deleter => deleter.HasDeleted)?.WithLockAsync(() => Task.CompletedTask, time, cancellation)
        ?? Task.CompletedTask;

    /// <summary>Measures those of all versions of a store that may go, and returns them with the oldest first.</summary>
    public static async Task<List<Reclaimable>> OfferAsync(
        IStore store,
        IAsyncEnumerable<Verdict> versions,
        Func<Verdict, bool> mayGo,
        Reclaim delete,
        CancellationToken cancellation
    )
    {
        var (offered, staying) = (new List<Reclaimable>(), default(TreePath?));
        await foreach (var one in versions.WithCancellation(cancellation))
        {
            var version = one.Version;
            if (!mayGo(one) || store.GetCapability<IVersionStore>() is not { } kept)
            {
                staying = version.Path;
                continue;
            }
            var bytes = await kept.MeasureOldestAsync(version.Place, cancellation) ?? version.Was?.Size ?? 0;
            var isNeededByOlder =
                staying == version.Path
                && await kept.MeasureKeptAsync(version.Place, cancellation) is { } alone
                && alone != bytes;
            var frees = isNeededByOlder ? new Room(0, 0) : new Room(bytes, 1);
            offered.Add(new Reclaimable(version.Run, frees, delete) { Verdict = one, Chains = ChainsOf([one]) });
        }
        return [.. offered.OrderBy(one => one.Verdict!.Version.Span.Steady)];
    }

    // What has expired comes first. What a backup promises to keep makes room only on request.
    private async Task<List<Reclaimable>> OfferVersionsAsync(
        RetentionPlan plan,
        bool withKept,
        CancellationToken cancellation
    )
    {
        var all = plan.ListAsync(Scope.All, cancellation);
        var gone = await plan.ListExpiredGoneAsync(job.Keep.Deleted, run, cancellation);
        var complete = (await plan.FindLastCompleteAsync(cancellation))?.Time.ToUnixTimeSeconds();
        Reclaim drop = async (chosen, token) =>
        {
            await using var record = new RetentionRun(state, store.Facts, nextId, time);
            await plan.Deleter.DropAsync(
                chosen.Select(one => one.Verdict).OfType<Verdict>().ToAsyncEnumerable(),
                record,
                token
            );
            if (chosen.Where(one => one.Gone is not null).Select(one => one.Gone!).ToList() is { Count: > 0 } rows)
            {
                await plan.Deleter.RemoveAsync(rows, Retention.Gone, record, token);
                var removed = plan.ListAsync(Scope.Of([.. rows.Select(row => new ScopeItem(row.Path, false))]), token);
                await plan.Deleter.DropAsync(removed.Where(one => one.IsExpired), record, token);
            }
            await record.EndAsync();
        };
        var expired = await OfferAsync(store, all, one => one.IsExpired, drop, cancellation);
        // Nobody asked for the loss of a first version, so it must be sure to free its size.
        var mayBeInVain =
            !withKept
            && store.GetCapability<ICapacityStore>() is { } disk
            && (await disk.CapacityAsync(cancellation)).SharesBlocks;
        // A copy in a cluster offers all its versions anyway.
        var kept = mayBeInVain || MakeMore is not null ? [] : await OfferAsync(store, all, MayGo, drop, cancellation);
        return
        [
            .. expired,
            .. gone.Select(row => new Reclaimable("", new Room(row.Links > 1 ? 0 : row.Size, 1), drop)
            {
                Gone = row,
                AwaitsSuccessor = row.GoneAt > complete,
            }),
            .. kept.Select(one => one with { IsForUpdate = !withKept }),
        ];

        bool MayGo(Verdict one) =>
            !withKept
                ? one.Code == RetentionReason.FirstVersion
                : one.IsExpired || (!one.IsProtected && plan.Planner.MayMakeRoom(one.Version));
    }

    // Older runs, then short-lived versions of the last day, then the runs of the last day.
    private async Task<List<Reclaimable>> OfferTrashAsync(RetentionPlan plan, CancellationToken cancellation)
    {
        var trash = await plan.Deleter.ListTrashAsync(plan.Now.Clock, cancellation);
        var reasons = plan.Planner.PlanTrash(trash, TimeSpan.MaxValue, long.MaxValue);
        var runs = trash.Zip(reasons).ToLookup(one => one.Second == RetentionReason.Kept, one => one.First);
        var recent = runs[true].Select(one => one.Run).ToHashSet();
        var all = await plan.ListAsync(Scope.All, cancellation).ToListAsync(cancellation);
        var passing = await OfferAsync(
            store,
            all.ToAsyncEnumerable(),
            one => one.Code <= RetentionReason.Dispensable && recent.Contains(one.Version.Run),
            async (chosen, token) =>
                await plan.Deleter.DropAsync(chosen.Select(one => one.Verdict!).ToAsyncEnumerable(), null, token),
            cancellation
        );
        var versions = all.ToLookup(one => one.Version.Run);
        var counted = passing
            .Select(one => (one.Run, one.Frees.Bytes))
            .Concat(
                all.Where(one => one.IsProtected).Select(one => (one.Version.Run, Bytes: one.Version.Was?.Size ?? 0))
            )
            .ToLookup(one => one.Run, one => one.Bytes);
        Reclaim empty = async (chosen, token) =>
            await plan.Deleter.EmptyAsync([.. chosen.Select(one => one.Run)], token);
        return [.. runs[false].Select(Offer), .. passing, .. runs[true].Select(Offer)];

        Reclaimable Offer(TrashedRun one)
        {
            var frees = new Room(
                Math.Max(0, one.Bytes - counted[one.Run].Sum()),
                versions[one.Run].Count() - counted[one.Run].Count()
            );
            return new Reclaimable(one.Run, frees, empty)
            {
                NeedsApproval = recent.Contains(one.Run),
                Chains = ChainsOf(versions[one.Run]),
            };
        }
    }

    private static TreePath[] ChainsOf(IEnumerable<Verdict> versions) =>
        [.. versions.Where(one => one.Version.Was?.Size >= VersionSpacing.SmallSize).Select(one => one.Version.Path)];
}
