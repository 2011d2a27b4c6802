using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds what other programs have saved of this machine in repositories. Their snapshots are of directories above and
/// below a source, and of several at once.
/// </summary>
internal static class ForeignNames
{
    /// <summary>The series of such snapshots that are not those of a source.</summary>
    public static IAsyncEnumerable<RecordedCopy> ListSeriesAsync(HoldfastConfig config, IStateDb state) =>
        config
            .Stores.Where(store => store.Repository is not null)
            .ToAsyncEnumerable()
            .SelectMany(
                async (store, token) =>
                    (await state.Versions.CopiesAsync(store.Name, token)).Where(copy =>
                        copy.Destination == store.Name
                        && copy.Source.StartsWith('/')
                        && Series.HostOf(copy.Pair.Job).Length == 0
                    )
            );

    /// <summary>The names that a path of a source has in them, each with its repository.</summary>
    public static async Task<List<(string Store, StorePath Name)>> FindAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath path,
        CancellationToken cancellation
    )
    {
        var found = new List<(string, StorePath)>();
        if (OnMachine(config, path) is not { } wanted)
            return found;
        var series = ListSeriesAsync(config, state).Where(copy => SeriesChoice.Covers(copy, wanted));
        foreach (var copy in await series.ToListAsync(cancellation))
        {
            var names = state
                .Snapshots.StatesOfAsync(copy.Pair, TreePath.Root, cancellation)
                .Select(top => NameIn(SeriesChoice.FromRoot(top.Row.Extra?.Names?.Location ?? ""), wanted))
                .Distinct();
            foreach (var name in await names.ToListAsync(cancellation))
            {
                var scope = Scope.Of([new ScopeItem(name, true)]);
                if (await state.Snapshots.ReadAllAsync(copy.Pair, scope, cancellation).AnyAsync(cancellation))
                    found.Add((copy.Destination, new StorePath(copy.Source, name)));
            }
        }
        return [.. found.Distinct()];
    }

    /// <summary>The name of a path in the last of their snapshots that has all of it.</summary>
    /// <returns>Null if there is none, or one of just its source is later.</returns>
    public static async Task<StorePath?> FindAtAsync(
        HoldfastConfig config,
        IStateDb state,
        string repository,
        StorePath path,
        Moment moment,
        CancellationToken cancellation
    )
    {
        if (OnMachine(config, path) is not { } wanted)
            return null;
        var parts = new List<SavedPart>();
        foreach (var copy in await state.Versions.CopiesAsync(repository, cancellation))
        {
            if (
                Series.IsOfOtherProgram(copy.Pair.Job)
                && Series.HostOf(copy.Pair.Job).Length == 0
                && (moment.Snapshot?.Job ?? copy.Pair.Job) == copy.Pair.Job
                && (
                    copy.Source == path.Store
                    || SeriesChoice.TopsOf(copy).Any(wanted.AndAbove().Append(TreePath.Root).Contains)
                )
                && await moment.FindAsync(state, copy.Pair, cancellation) is { } found
            )
                parts.Add(new SavedPart(copy, found));
        }
        if (parts.MaxBy(part => part.Found!.Snapshot.Time) is not { } last || last.Copy.Source == path.Store)
            return null;
        var recorded = await RecordedNames.ReadAsync(state, new SavedTree(state, [last]), cancellation);
        return recorded.PathOf($"/{wanted.Utf8}") is { } name ? new StorePath(last.Copy.Source, name) : null;
    }

    /// <summary>The same in any repository, at a time when no job had saved the source yet.</summary>
    public static async Task<StorePath?> FindBeforeRunsAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath path,
        Moment moment,
        CancellationToken cancellation
    )
    {
        var copies = await RecordedTree.CopiesAsync(state, path.Store, cancellation);
        foreach (var copy in copies.Where(copy => Series.IsOfJob(copy.Pair.Job)))
        {
            if (await moment.FindAsync(state, copy.Pair, cancellation) is not null)
                return null;
        }
        return await config
            .Stores.Where(store => store.Repository is not null)
            .ToAsyncEnumerable()
            .Select(async (store, token) => await FindAtAsync(config, state, store.Name, path, moment, token))
            .FirstOrDefaultAsync(name => name is not null, cancellation);
    }

    private static TreePath? OnMachine(HoldfastConfig config, StorePath path) =>
        SavedNames.InStore(path) is var place && config.FindStore(place.Store)?.Path is { } directory
            ? SourceList.Join(SeriesChoice.FromRoot(directory), place.Path)
            : (TreePath?)null;

    // Names in a snapshot are relative to its top.
    private static TreePath NameIn(TreePath top, TreePath wanted) =>
        top.IsRoot || wanted.IsBelow(top) ? wanted.Rebase(top, TreePath.Root) : TreePath.Root;
}
