using Holdfast.Contracts.Api;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Recognizes the sources of a lost machine by their files, among some folders of this one.</summary>
/// <param name="state">The records that were read from the catalog.</param>
/// <param name="copy">The job that saved the sources.</param>
internal sealed class MovedSources(IStateDb state, RecordedCopy copy)
{
    private const int SampleSize = 100;

    /// <summary>The sources, each missing one with the folder that has most of its files. No folder is given twice.</summary>
    public async Task<List<FoundSource>> FindAsync(
        List<FoundSource> sources,
        IReadOnlyList<string> folders,
        CancellationToken cancellation
    )
    {
        var missing = sources.FindAll(source => source.Path is { } path && !Directory.Exists(path));
        var free = folders.Where(folder => !sources.Exists(source => source.Path == folder)).ToList();
        if (missing.Count == 0 || free.Count == 0)
            return sources;
        var samples = new Dictionary<string, List<SavedFile>>();
        foreach (var source in sources)
            samples[source.Name] = await SampleAsync(source.Name, cancellation);
        // What several sources have tells none of them from the others.
        var counts = samples.Values.SelectMany(files => files).CountBy(file => file).ToDictionary();
        var matches =
            from source in missing
            let own = samples[source.Name].FindAll(file => counts[file] == 1)
            where own.Count > 0
            from folder in free
            let share = (double)own.Count(file => file.IsIn(folder)) / own.Count
            where share > 0.5
            orderby share descending, Path.GetFileName(folder) == source.Name descending
            select (source.Name, Folder: folder);
        var places = new Dictionary<string, string>();
        foreach (var (name, folder) in matches.Where(one => !places.ContainsValue(one.Folder)))
            places.TryAdd(name, folder);
        return sources.ConvertAll(source =>
            source with
            {
                Path = places.GetValueOrDefault(source.Name) ?? source.Path,
            }
        );
    }

    /// <summary>Whether some folders, as the places of sources, have most of their files.</summary>
    public async Task<bool> AreInAsync(
        IEnumerable<FoundSource> sources,
        IReadOnlyList<string> folders,
        CancellationToken cancellation
    )
    {
        var found = new List<bool>();
        foreach (var source in sources.Where(source => folders.Contains(source.Path)))
            found.AddRange((await SampleAsync(source.Name, cancellation)).Select(file => file.IsIn(source.Path!)));
        return 2 * found.Count(isThere => isThere) > found.Count;
    }

    /// <summary>
    /// Whether a source was moved, with its files, to a directory that an earlier snapshot has as something else.
    /// </summary>
    /// <param name="earlier">That snapshot.</param>
    /// <param name="top">The path of the source in later snapshots.</param>
    /// <param name="then">The path that its directory has in the earlier one.</param>
    /// <param name="location">Its directory.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<bool> HasMovedAsync(
        SavedTree earlier,
        TreePath top,
        TreePath then,
        string location,
        CancellationToken cancellation
    )
    {
        var since = earlier.Parts[0].Found?.Snapshot.Number ?? long.MaxValue;
        var first = await state
            .Snapshots.StatesOfAsync(copy.Pair, TreePath.Root, cancellation)
            .FirstOrDefaultAsync(
                root =>
                    root.Since > since && SourceList.StoresOf(root.Row.Extra?.Names?.Location ?? "").Contains(location),
                cancellation
            );
        return await CountArrivedAsync(top) > await CountArrivedAsync(then);

        // The first snapshot at the new place tells what came there. Until there is one, the directory does.
        ValueTask<int> CountArrivedAsync(TreePath from) =>
            earlier
                .ReadAsync(Scope.Of([new ScopeItem(from, true)]), cancellation)
                .Where(one => one.Row is { Kind: EntryKind.File, GoneAt: 0, Path.Utf8: not null })
                .Select(one => one.Row.Path.Rebase(from, TreePath.Root))
                .Take(SampleSize)
                .CountAsync(HasArrivedAsync, cancellation);

        async ValueTask<bool> HasArrivedAsync(TreePath name, CancellationToken token)
        {
            if (first is null)
                return location.StartsWith('/') && File.Exists(Path.Join(location, name.Utf8));
            var path = name.Rebase(TreePath.Root, top);
            return await state
                .Snapshots.ReadAsync(copy.Pair, first.Since, Scope.Of([new ScopeItem(path, false)]), token)
                .AnyAsync(one => one.Row.Path == path && one.Row.GoneAt == 0, token);
        }
    }

    // All homes begin with the same hidden files.
    private ValueTask<List<SavedFile>> SampleAsync(string source, CancellationToken cancellation)
    {
        var top = SourceList.Is(copy.Source) ? TreePath.From(source) : TreePath.Root;
        return state
            .Baselines.ReadAsync(copy.Pair, Scope.Of([new ScopeItem(top, true)]), cancellation)
            .Where(row => row is { Kind: EntryKind.File, GoneAt: 0, Path: { Utf8: not null, IsHidden: false } })
            .Take(SampleSize)
            .Select(row => new SavedFile(
                (top.IsRoot ? row.Path : SourceList.Within(row.Path)).Utf8!,
                row.Size,
                row.Source.Mtime / 1_000_000_000
            ))
            .ToListAsync(cancellation);
    }

    private sealed record SavedFile(string Name, long Size, long Seconds)
    {
        public bool IsIn(string folder) =>
            new FileInfo(Path.Join(folder, Name)) is { Exists: true } file
            && file.Length == Size
            && new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeSeconds() == Seconds;
    }
}
