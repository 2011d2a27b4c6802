using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Cleans up the trash after runs when its limits may be exceeded. Measuring the trash means listing all of it, which would delay small
/// runs: it is measured once an hour, and in between only the files added by each run are counted, across processes. The trash exceeds
/// <c>max</c> for longer than a run only by what was put there within the last day.
/// </summary>
internal sealed class TrashSweepSchedule(HoldfastConfig config, IStateDb state, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    /// <summary>Cleans up after a run, if necessary.</summary>
    public async Task AfterAsync(JobConfig job, RunRecord run, IStore store, CancellationToken cancellation)
    {
        if (config.FindStore(store.Facts.Name) is not { } configured || job.IsReadOnly || store.GetCapability<ITrashStore>() is not { } trash) return;
        if (!Retention.HasTrash(config, store)) return;
        var rules = HoldfastConfig.TrashOf(job, configured);
        var room = store.GetCapability<ICapacityStore>() is { } capacity ? await capacity.CapacityAsync(cancellation) : null;
        var most = room is null ? long.MaxValue : (long)(room.TotalBytes * rules.MaxPercent / 100 / job.Parts);
        var now = time.GetUtcNow();
        if (await state.Stores.FindTrashAsync(store.Facts.Uuid, job.Name, cancellation) is { } known && now - known.SweptAt is var age && age >= TimeSpan.Zero && age < Every)
        {
            var added = run.Trashed ?? await trash.MeasureAsync(run.Id, cancellation);
            if (added == 0) return;
            await state.Stores.SaveTrashAsync(store.Facts.Uuid, job.Name, known with { Bytes = known.Bytes + added }, cancellation);
            if (known.Bytes + added <= most) return;
        }
        var plan = await RetentionPlan.ReadAsync(config, state, job, store, time, cancellation);
        await plan.Deleter.WithLockAsync(async () =>
        {
            var left = await plan.CleanTrashAsync(rules.Keep, most, cancellation);
            // What may not be deleted yet would otherwise have the whole trash listed after each run.
            await state.Stores.SaveTrashAsync(store.Facts.Uuid, job.Name, new KnownTrash(now, left <= most ? left : most / 2), cancellation);
        }, time, cancellation);
    }
}
