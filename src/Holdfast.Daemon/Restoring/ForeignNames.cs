using Holdfast.Adapters.Files;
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
                        copy.Destination == store.Name && copy.Source.StartsWith('/') && copy.Host.Length == 0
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
        var series = await ListSeriesAsync(config, state).ToListAsync(cancellation);
        var directories = series.Count == 0 ? [] : await ListDirectoriesAsync(config, state, path, cancellation);
        foreach (var (copy, directory) in series.SelectMany(_ => directories, (copy, directory) => (copy, directory)))
        {
            if (AsSavedIn(copy, PlaceIn(directory, path)) is not { } wanted)
                continue;
            var names = state
                .Snapshots.StatesOfAsync(copy.Pair, TreePath.Root, cancellation)
                .SelectMany(top => NamesIn(top.Row.Extra?.Names, wanted))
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

    /// <summary>Whether they may have files of a path that the one series which is read of it lacks.</summary>
    public static async Task<bool> MayHaveMoreAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath path,
        CancellationToken cancellation
    ) =>
        await RecordedTree.CopiesAsync(state, path.Store, cancellation) is [_, _, ..] copies
            && copies.Any(copy => copy.IsOfOtherProgram)
        || await FindAsync(config, state, path, cancellation) is [_, ..];

    /// <summary>The name of a path in the last of their snapshots that has all of it.</summary>
    /// <returns>Also that snapshot; null if there is none.</returns>
    public static async Task<(StorePath Name, SavedPart Part)?> FindAtAsync(
        HoldfastConfig config,
        IStateDb state,
        string repository,
        StorePath path,
        Moment moment,
        CancellationToken cancellation
    )
    {
        foreach (var directory in await ListDirectoriesAsync(config, state, path, cancellation))
        {
            if (await FindAtAsync(state, repository, path, directory, moment, cancellation) is { } found)
                return found;
        }
        return null;
    }

    private static async Task<(StorePath Name, SavedPart Part)?> FindAtAsync(
        IStateDb state,
        string repository,
        StorePath path,
        TreePath source,
        Moment moment,
        CancellationToken cancellation
    )
    {
        var (place, parts) = (PlaceIn(source, path), new List<SavedPart>());
        foreach (var copy in await state.Versions.CopiesAsync(repository, cancellation))
        {
            if (
                copy.IsOfOtherProgram
                && copy.Host.Length == 0
                && (moment.Snapshot?.Job ?? copy.Pair.Job) == copy.Pair.Job
                && (
                    copy.Source == path.Store
                    || (
                        AsSavedIn(copy, place) is { } wanted
                        && copy.Tops.Any(wanted.AndAbove().Append(TreePath.Root).Contains)
                    )
                )
                && await moment.FindAsync(state, copy.Pair, cancellation) is { } found
            )
                parts.Add(new SavedPart(copy, found));
        }
        var tops = parts.SelectMany(part =>
            part.Copy.Source == path.Store && !SourceList.Is(path.Store) ? [source] : part.Copy.Tops
        );
        var inner = tops.Where(top => place.IsIn(top)).Append(TreePath.Root).MaxBy(top => top.Depth);
        foreach (var part in parts.OrderByDescending(part => part.Found!.Snapshot.Time))
        {
            if (part.Copy.Source == path.Store)
                return (path, part);
            var tree = new SavedTree(state, [part]);
            var recorded = await RecordedNames.ReadAsync(state, tree, cancellation);
            // Skip a snapshot of a parent that has only the empty mount point of a separately saved directory.
            if (
                !inner.IsRoot
                && !part.Copy.Tops.Contains(inner)
                && recorded.PathOf($"/{inner.Utf8}") is { } directory
                && !await tree.HasFilesAsync(directory, cancellation)
            )
                continue;
            return AsSavedIn(part.Copy, place) is { } saved && recorded.PathOf(saved) is { } name
                ? (new StorePath(part.Copy.Source, name), part)
                : null;
        }
        return null;
    }

    /// <summary>The same in one of their snapshots.</summary>
    /// <exception cref="RestoreException">It has only a part of the path.</exception>
    public static async Task<StorePath> FindInAsync(
        HoldfastConfig config,
        IStateDb state,
        StoredSnapshot snapshot,
        StorePath path,
        CancellationToken cancellation
    ) =>
        (await FindAtAsync(config, state, snapshot.Copy.Destination, path, snapshot.Moment, cancellation))?.Name
        ?? throw new RestoreException(
            $"snapshot {snapshot.Snapshot.Run} has only a part of that: {snapshot.Copy.Source}. Name such a part, or restore the snapshot elsewhere: "
                + $"holdfast restore {snapshot.Copy.Destination}:. --at {snapshot.Snapshot.Run} --to DIR"
        );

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
        foreach (var copy in copies.Where(copy => copy.IsOfJob))
        {
            if (await moment.FindAsync(state, copy.Pair, cancellation) is not null)
                return null;
        }
        return await config
            .Stores.Where(store => store.Repository is not null)
            .ToAsyncEnumerable()
            .Select(async (store, token) => await FindAtAsync(config, state, store.Name, path, moment, token))
            .OrderByDescending(found => found?.Part.Found!.Snapshot.Time)
            .Select(found => found?.Name)
            .FirstOrDefaultAsync(cancellation);
    }

    /// <summary>The name that a series has for a path of this machine, to which links may lead; null if it has no part of it.</summary>
    public static TreePath? AsSavedIn(RecordedCopy series, TreePath path)
    {
        if (series.Covers(path))
            return path;
        foreach (var top in series.Tops)
        {
            var (saved, wanted) = (Resolve(top), Resolve(path));
            if (wanted.IsIn(saved))
                return wanted.Rebase(saved, top);
            if (saved.IsBelow(wanted) && saved == top)
                return wanted;
        }
        return null;
    }

    /// <summary>That name, or else those of the directories in the path that the series has by way of links.</summary>
    public static IEnumerable<TreePath> PartsIn(RecordedCopy series, TreePath path) =>
        AsSavedIn(series, path) is { } whole
            ? [whole]
            : series.Tops.Where(top => Resolve(top).IsBelow(Resolve(path))).Prepend(path);

    private static TreePath Resolve(TreePath path) =>
        path.Utf8 is { } name ? TreePath.FromAbsolute(new SystemPathResolver().Resolve($"/{name}").Path) : path;

    private static TreePath PlaceIn(TreePath directory, StorePath path) =>
        SourceList.Join(directory, SavedNames.InStore(path).Path);

    // The directory of the store of a path, then those from which it has moved, the latest first.
    private static async Task<List<TreePath>> ListDirectoriesAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath path,
        CancellationToken cancellation
    )
    {
        var store = SavedNames.InStore(path).Store;
        if (config.FindStore(store)?.Path is not { } location)
            return [];
        var now = TreePath.FromAbsolute(location);
        var former = await (await state.Versions.CopiesAsync(path.Store, cancellation))
            .Where(copy => !copy.IsForeign && copy.Source == path.Store)
            .ToAsyncEnumerable()
            .SelectMany(copy => state.Snapshots.StatesOfAsync(copy.Pair, TreePath.Root, cancellation).Reverse())
            .Select(top => top.Row.Extra?.Names)
            .OfType<RecordedSource>()
            .SelectMany(names => names.Members.DefaultIfEmpty(new(path.Store, names.Location)))
            .Where(one => one.Key == store && one.Value.StartsWith('/'))
            .Select(one => TreePath.FromAbsolute(one.Value))
            // In a directory above or below, the same path is another file.
            .Where(directory => !directory.Overlaps(now))
            .Distinct()
            .ToListAsync(cancellation);
        return [now, .. former];
    }

    // Names in a snapshot are relative to its top, or to the location of each entry there.
    private static IEnumerable<TreePath> NamesIn(RecordedSource? source, TreePath wanted) =>
        source?.List is null
            ? [NameIn(TreePath.FromAbsolute(source?.Location ?? ""), wanted)]
            : from one in SourceList.StoresOf(source.List).Zip(SourceList.StoresOf(source.Location))
            let top = TreePath.FromAbsolute(one.Second)
            where top.Overlaps(wanted)
            select SourceList.Join(TreePath.From(one.First), NameIn(top, wanted));

    private static TreePath NameIn(TreePath top, TreePath wanted) =>
        top.IsRoot || wanted.IsBelow(top) ? wanted.Rebase(top, TreePath.Root) : TreePath.Root;
}
