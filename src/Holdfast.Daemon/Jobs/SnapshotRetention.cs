using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Jobs;

/// <summary>Deletes the expired snapshots of a job in a repository, and then the data that only they had.</summary>
internal sealed class SnapshotRetention(HoldfastConfig config, IStateDb state, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    /// <summary>Does that once an hour, and at once if the store is full. Does nothing in other stores.</summary>
    public async Task AfterAsync(JobConfig job, IStore store, bool isFull, CancellationToken cancellation)
    {
        if (!job.WritesDestinations || store.GetCapability<IRepository>() is not { } repository)
            return;
        var (now, key) = (await state.Runs.TimeAsync(time.GetUtcNow(), cancellation), $"{Retention.Kind}/{job.Name}");
        var last = await state.Stores.FindTrashAsync(store.Facts.Uuid, key, cancellation);
        if (!isFull && last?.SweptAt <= now.Clock && now.Clock - last.SweptAt < Every)
            return;
        var deleter = await Deleter.OpenAsync(state, store, [job], cancellation);
        if (deleter is not { IsUnconfirmed: false, Pairs: [var pair] })
            return;
        var expired = await FindExpiredAsync(
            RetentionPlan.RulesToRecord(config, job, store.Facts.Name),
            pair,
            now,
            cancellation
        );
        if (expired.Count > 0)
            await deleter.WithLockAsync(() => deleter.ForgetAsync(pair, expired, cancellation), time, cancellation);
        await repository.PruneAsync(pair, isFull, cancellation);
        await state.Stores.SaveTrashAsync(store.Facts.Uuid, key, new KnownTrash(now.Clock, 0), cancellation);
    }

    private async Task<List<(Snapshot Snapshot, VersionSpan Span)>> FindExpiredAsync(
        KeepRules rules,
        SyncPair pair,
        SteadyTime now,
        CancellationToken cancellation
    )
    {
        var newestFirst = await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation);
        var snapshots = newestFirst.Reverse().ToList();
        // Ages are taken from the runs, because the clock can jump.
        var moments = await state.Runs.TrashedAsync(
            snapshots.ConvertAll(one => new TrashedRun(one.Run, one.Time, 0)),
            now.Clock,
            cancellation
        );
        var spans = snapshots
            .Skip(1)
            .Select(
                (next, i) =>
                    new VersionSpan(snapshots[i].Time.ToUnixTimeSeconds(), next.Time.ToUnixTimeSeconds())
                    {
                        Steady = now.Seconds - (long)(now.Clock - moments[i + 1]).TotalSeconds,
                    }
            )
            .ToList();
        var planner = new RetentionPlanner(rules, now, config.TimeZone)
        {
            Bursts = [.. RetentionPlanner.FindBursts(newestFirst, now.Clock)],
        };
        var keeps = snapshots.Count > 0 ? planner.PlanSnapshots(snapshots, spans) : [];
        return [.. snapshots.Zip(spans).Where((_, i) => !keeps[i])];
    }
}
