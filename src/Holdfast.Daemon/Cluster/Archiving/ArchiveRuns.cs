using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>Writes the archives of copies, and reads them back.</summary>
/// <param name="config">The configuration of this node.</param>
/// <param name="state">The records.</param>
/// <param name="stores">Opens its stores.</param>
/// <param name="create">Creates runners.</param>
/// <param name="time">The clock.</param>
internal sealed class ArchiveRuns(HoldfastConfig config, IStateDb state, StoreOpener stores, CreateRunner create, TimeProvider time)
{
    /// <summary>Finds a file of a copy that a job leaves out; it would be lost with the copy.</summary>
    /// <exception cref="StoreException">The copy cannot be listed.</exception>
    public async Task<TreePath?> FindExcludedAsync(JobConfig job, HeldCopy copy, CancellationToken cancellation)
    {
        var oldest = JobRules.Mirror(job, time.GetUtcNow()).ModifiedAfter;
        await using var store = await OpenAsync(copy.Place, cancellation);
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, FilterSet.Empty), cancellation))
        {
            var isOutside = entry.IsFile && (entry.Size < job.MinSize || entry.Size > job.MaxSize || entry.Mtime < oldest);
            if (isOutside || (!entry.IsDirectory && !job.Filters.DecideFromRoot(entry.Path, false).Included)) return entry.Path;
        }
        return null;
    }

    /// <summary>Finds a file of another copy that a copy lacks, or has in an earlier state. The times of both are from the clock of their origin.</summary>
    /// <exception cref="StoreException">One of them cannot be read.</exception>
    public async Task<TreePath?> FindNewerAsync(HeldCopy copy, HeldCopy other, CancellationToken cancellation)
    {
        await using var ours = await OpenAsync(copy.Place, cancellation);
        await using var theirs = await OpenAsync(other.Place, cancellation);
        var common = Fidelity.Common(ours.Facts.Fidelity, theirs.Facts.Fidelity);
        await foreach (var entry in theirs.ListAsync(new ListRequest(Scope.All, FilterSet.Empty), cancellation))
        {
            if (entry.Unlisted is not null) return entry.Path;
            if (entry.IsDirectory) continue;
            if (await ours.StatAsync(entry.Path, cancellation) is not { } known || known.Kind != entry.Kind) return entry.Path;
            var isNewer = common.SameMtime(entry.Mtime, known.Mtime) ? entry.Size != known.Size : entry.Mtime > known.Mtime;
            if (entry.IsFile && isNewer) return entry.Path;
        }
        return null;
    }

    /// <summary>Creates the directory of an archive in a destination that is known to be the right one, unless it is there.</summary>
    /// <exception cref="StoreException">The destination is in use, or has no room.</exception>
    public async Task<NestedStore> PrepareAsync(IStore destination, string directory, CancellationToken cancellation)
    {
        var place = NestedStore.In(destination, directory);
        if (await destination.StatAsync(TreePath.From(directory), cancellation) is null)
        {
            // The lock writes the marker, by which later runs tell the store from the place of a disk that is not mounted.
            await using var held = await StoreLocking.LockAsync(destination, cancellation);
            await state.Stores.SaveAsync(KnownStore.Of(destination.Facts, time.GetUtcNow()), cancellation);
            await NestedStore.CreateAsync(destination, directory, cancellation);
        }
        await using var archive = await OpenAsync(place, cancellation);
        // An earlier archive in this place was deleted, for example by a lifecycle rule.
        if (StoreGuard.IsBare(archive.Facts)) await state.Stores.ForgetAsync(place.Name, cancellation);
        return place;
    }

    /// <summary>Copies what an archive lacks.</summary>
    public async Task<RunRecord> RunAsync(JobConfig job, HeldCopy copy, NestedStore archive, RunTrigger trigger, CancellationToken cancellation)
    {
        // Nothing uses databases in copies, and damaged ones are archived too.
        var source = copy.Place.ConfigIn(config) with { Databases = DatabaseRule.AsFiles };
        var whole = new JobConfig
        {
            Name = job.Name,
            Kind = JobKind.Archive,
            From = source.Name,
            To = [archive.Name],
            Options = new ArchiveOptions { IsOfCopy = true },
            Keep = job.Keep,
            Bandwidth = job.Bandwidth,
            Conflict = ConflictRule.Overwrite,
            // An archive keeps all versions, so no run needs approval.
            Guards = job.Guards with { MaxDelete = MassLimit.None, MaxOverwrite = MassLimit.None },
            MaxAttempts = 1,
        };
        var own = config with { Stores = [source, archive.ConfigIn(config)], Jobs = [whole] };
        return (await create(own, stores.For(own), null).RunAsync(whole, trigger, Scope.All, planOnly: false, null, cancellation))[0];
    }

    /// <summary>Reads the archives of a copy back.</summary>
    /// <returns>What is wrong; null when all of them have all its files.</returns>
    /// <exception cref="StoreException">A store cannot be read.</exception>
    public async Task<CopyObstacle?> CompareAsync(JobConfig job, RunRecord run, HeldCopy copy, IEnumerable<NestedStore> archives, CancellationToken cancellation)
    {
        var opened = new List<IStore>();
        try
        {
            var readbacks = new List<ArchiveReadback>();
            foreach (var archive in archives)
            {
                var store = await OpenAsync(archive, cancellation);
                opened.Add(store);
                if (await state.Baselines.FindPairAsync(job.Name, store.Facts.Uuid, cancellation) is not { } pair)
                    return new CopyObstacle($"{archive.Name} is not the archive that was written", "connect the store that has it, or wait for the next run to this one");
                readbacks.Add(new ArchiveReadback(state, store, pair, time));
            }
            await using var files = await OpenAsync(copy.Place, cancellation);
            return await new CopyComparison(state, copy, files, readbacks).RunAsync(run, cancellation);
        }
        finally
        {
            foreach (var store in opened) await store.DisposeAsync();
        }
    }

    private ValueTask<IStore> OpenAsync(NestedStore place, CancellationToken cancellation) =>
        stores.For(config with { Stores = [place.ConfigIn(config)], Jobs = [] }).OpenAsync(place.Name, null, writable: false, cancellation);
}
