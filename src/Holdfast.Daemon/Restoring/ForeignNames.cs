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
        var (found, place) = (new List<(string, StorePath)>(), SavedNames.InStore(path));
        if (config.FindStore(place.Store)?.Path is not { } directory)
            return found;
        var wanted = SourceList.Join(SeriesChoice.FromRoot(directory), place.Path);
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

    // Names in a snapshot are relative to its top.
    private static TreePath NameIn(TreePath top, TreePath wanted) =>
        top.IsRoot || wanted.IsBelow(top) ? wanted.Rebase(top, TreePath.Root) : TreePath.Root;
}
