using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Restoring;

/// <summary>A store that can have a path.</summary>
/// <param name="Store">Its name.</param>
/// <param name="Name">The source from which it got the path, and the name that the path has there.</param>
/// <param name="IsTrash">Whether it is a source, which has the path at most in its trash.</param>
internal sealed record PurgeTarget(string Store, StorePath Name, bool IsTrash = false)
{
    /// <summary>Why the store could not be searched for the path; null if it could.</summary>
    public StoreException? Failure { get; init; }
}

/// <summary>Finds the stores that a purge has to look at.</summary>
internal sealed class PurgeTargets(
    HoldfastConfig config,
    IStateDb state,
    SavedNames names,
    CheckedStores stores,
    TimeProvider time
)
{
    /// <summary>A destination alone; for a source, all its copies, the copies of those, and its trash.</summary>
    public async Task<IReadOnlyList<PurgeTarget>> FindAsync(StorePath path, CancellationToken cancellation)
    {
        if (config.IsDestination(path.Store))
            return [new PurgeTarget(path.Store, path)];
        var kept = await FormerSources.NamesOfAsync(config, state, path, cancellation);
        var found = names
            .Of(path)
            .Concat(kept)
            .Concat(names.Below(path).Select(inner => inner.Name))
            .SelectMany(CopiesOf)
            .ToList();
        var former = await FindFormerAsync(path, [.. found.Select(one => one.Store)], cancellation);
        // The jobs of a store of files share one tree, so one plan covers a path for all of them.
        found.AddRange([
            .. former.Where(one =>
                !found.Exists(other =>
                    other == one
                    || (
                        (other.Store, other.Name.Path) == (one.Store, one.Name.Path)
                        && config.FindStore(one.Store)?.Repository is null
                    )
                )
            ),
        ]);
        found.AddRange(await FindForeignAsync(path, cancellation));
        foreach (var place in names.PlacesOf(path).Union([SavedNames.InStore(path)]).Where(one => !one.Path.IsRoot))
            found.AddRange(await FindRemovedAsync(place, cancellation));
        for (var i = 0; i < found.Count; i++)
        {
            var further = names.InJobs(new StorePath(found[i].Store, found[i].Name.Path)).SelectMany(CopiesOf);
            found.AddRange([
                .. further.Where(one =>
                    !found.Exists(known => (known.Store, known.Name.Path) == (one.Store, one.Name.Path))
                ),
            ]);
        }
        found.AddRange(await FindLeftBehindAsync(found, cancellation));
        var sources = names
            .PlacesOf(path)
            .Concat(await FindEarlierPlacesAsync(found, cancellation))
            .Distinct()
            .Select(place => new PurgeTarget(place.Store, place, IsTrash: true));
        return [.. found, .. sources.DefaultIfEmpty(new PurgeTarget(path.Store, path))];
    }

    // restic may have made snapshots since the state last read its repository.
    private async Task<IEnumerable<PurgeTarget>> FindForeignAsync(StorePath path, CancellationToken cancellation)
    {
        var repositories = config
            .Stores.Where(store => store.Repository is not null)
            .Select(store => store.Name)
            .ToHashSet();
        await using var catalogs = await CatalogRecords.ReadAsync(
            state,
            OpenAsync,
            repositories,
            repositories,
            time,
            cancellation
        );
        var found = await ForeignNames.FindAsync(config, state, path, cancellation);
        if (catalogs is not null)
            found.AddRange(await ForeignNames.FindAsync(config, catalogs.State, path, cancellation));
        return found.Distinct().Select(one => new PurgeTarget(one.Store, one.Name));
    }

    private ValueTask<IStore> OpenAsync(string name, bool writable, CancellationToken cancellation) =>
        stores.OpenAsync(name, writable, cancellation);

    // What a source had before it moved within the tree of its job, unless that path is in use again.
    private async Task<List<PurgeTarget>> FindLeftBehindAsync(List<PurgeTarget> targets, CancellationToken cancellation)
    {
        var found = new List<PurgeTarget>();
        foreach (var target in targets)
        {
            var copies = await state.Versions.CopiesAsync(target.Store, cancellation);
            foreach (
                var copy in copies.Where(one => (one.Destination, one.Source) == (target.Store, target.Name.Store))
            )
            {
                var moves = await TopRecorder.ReadMovesAsync(state, copy.Pair, cancellation);
                foreach (
                    var (path, until) in SourceMove.FormerPaths(target.Name.Path, moves).Where(one => !one.Path.IsRoot)
                )
                {
                    var scope = Scope.Of([new ScopeItem(path, true)]);
                    // The plan of the new path follows what a run has recorded as a rename.
                    var renamed = await state.Snapshots.FindEarlierNamesAsync(
                        copy.Pair.DestinationUuid,
                        target.Name.Path,
                        cancellation
                    );
                    if (
                        !renamed.Any(name => name.Path == path && !name.IsGuessed)
                        && await state.Baselines.ReadAsync(copy.Pair, scope, cancellation).ToListAsync(cancellation)
                            is [_, ..] rows
                        && rows.TrueForAll(row => row.GoneAt > 0 && row.GoneAt <= until)
                    )
                        found.Add(target with { Name = target.Name with { Path = path } });
                }
            }
        }
        return [.. found.Except(targets)];
    }

    // Orphans jobs copy a directory to a new path each time that they remove it.
    private async Task<List<PurgeTarget>> FindRemovedAsync(StorePath place, CancellationToken cancellation)
    {
        var found = new List<PurgeTarget>();
        foreach (var name in RemovedCopies.StoresOf(config, place.Store))
        {
            IEnumerable<TreePath> paths;
            try
            {
                await using var store = await stores.OpenAsync(name, writable: false, cancellation);
                var copies = await RemovedCopies.FindAsync(
                    config,
                    store,
                    (place.Store, place.Path),
                    time,
                    cancellation
                );
                paths = copies.Select(copy => SourceList.Join(copy.Parent, place.Path));
            }
            catch (StoreException e)
            {
                found.Add(new PurgeTarget(name, place) { Failure = e });
                continue;
            }
            found.AddRange(paths.Select(path => new PurgeTarget(name, new StorePath(name, path))));
        }
        return found;
    }

    // The earlier names under which the trash of a source has files. Only its copies know of renames.
    private async Task<List<StorePath>> FindEarlierPlacesAsync(List<PurgeTarget> copies, CancellationToken cancellation)
    {
        var (found, stores) = (new List<StorePath>(), await state.Stores.ListAsync(cancellation));
        foreach (var (store, (source, path), _) in copies.Where(copy => !copy.Name.Path.IsRoot))
        {
            foreach (var known in stores.Where(one => one.Name == store && !Series.IsRepository(one.Uuid)))
            {
                var earlier = await state.Snapshots.FindEarlierNamesAsync(known.Uuid, path, cancellation);
                var own = earlier.Where(name => !name.IsShared).Select(name => name.Path).ToHashSet();
                foreach (var name in own.Where(one => !own.Contains(one.Parent)))
                {
                    var place = SavedNames.InStore(new StorePath(source, name));
                    if (!place.Path.IsRoot && await HasTrashAsync(place))
                        found.Add(place);
                }
            }
        }
        return found;

        ValueTask<bool> HasTrashAsync(StorePath place) =>
            stores
                .Where(one => one.Name == place.Store && !config.IsDestination(one.Name))
                .ToAsyncEnumerable()
                .SelectMany(one =>
                    state.Versions.OfStoreAsync(one.Uuid, Scope.Of([new ScopeItem(place.Path, true)]), cancellation)
                )
                .AnyAsync(cancellation);
    }

    private IEnumerable<PurgeTarget> CopiesOf(StorePath name) =>
        new CopyFinder(config, state).Destinations(name.Store).Select(store => new PurgeTarget(store, name));

    // A store keeps its copies after it has left a job, the source has left a list, or another job has taken over.
    private async Task<List<PurgeTarget>> FindFormerAsync(
        StorePath path,
        HashSet<string> known,
        CancellationToken cancellation
    )
    {
        var (found, own) = (new List<PurgeTarget>(), SavedNames.InStore(path));
        if (config.FindStore(own.Store)?.Location is not { } location)
            return found;
        var absolute = own.Path.IsRoot ? location : $"{location.TrimEnd('/')}/{own.Path}";
        var former = config.Stores.Select(one => one.Name).Except([own.Store]).ToList();
        // Of a store that no job uses, the state may know nothing, or another name.
        var unused = former.Where(name => !config.Jobs.Any(job => job.Needs(name) || job.Sources.Contains(name)));
        await using var catalogs = await CatalogRecords.ReadAsync(
            state,
            OpenAsync,
            unused,
            new HashSet<string>(),
            time,
            cancellation
        );
        foreach (var store in former)
        {
            var records = catalogs?.Stores.Contains(store) == true ? catalogs.State : state;
            var copies = await records.Versions.CopiesAsync(store, cancellation);
            foreach (
                var copy in copies.Where(one =>
                    one.Destination == store && (!known.Contains(store) || IsOfFormerJob(one))
                )
            )
            {
                var tree = new SavedTree(records, [new SavedPart(copy, null)]);
                var recorded = await RecordedNames.ReadAsync(records, tree, cancellation);
                // The source may have moved since, so its name counts as well as its location.
                TreePath?[] paths =
                [
                    recorded.PathOf(location) is { } top ? SourceList.Join(top, own.Path) : recorded.PathOf(absolute),
                    copy.Source == own.Store ? own.Path
                    : SourceList.StoresOf(copy.Source).Contains(own.Store)
                        ? SourceList.Join(TreePath.From(own.Store), own.Path)
                    : (TreePath?)null,
                ];
                found.AddRange(
                    paths.OfType<TreePath>().Select(saved => new PurgeTarget(store, new StorePath(copy.Source, saved)))
                );
            }
        }
        return [.. found.Distinct()];

        bool IsOfFormerJob(RecordedCopy copy) =>
            !copy.IsForeign
            && config.FindJob(SharePart.ShareOf(copy.Pair.Job) ?? copy.Pair.Job)?.To.Contains(copy.Destination) != true;
    }
}
