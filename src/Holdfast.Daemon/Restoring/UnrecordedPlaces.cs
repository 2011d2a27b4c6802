using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds contents that a run has moved without recording it: it was interrupted, its machine was lost before it wrote
/// the catalog, or it was a restore by another installation. What it replaced is in its trash, and what it renamed is a file that no record knows.
/// </summary>
internal sealed class UnrecordedPlaces(IStore store, IStateDb state)
{
    private const int MaxUnknownRuns = 10;
    private readonly Lock _gate = new();
    private Task<string?>? _run;
    private Task<List<string>>? _unknownRuns;
    private Task<MovedCopies>? _files;
    private Task _lastSearch = Task.CompletedTask;

    /// <summary>The last run that changed a store, if the records do not have all that it did; otherwise null.</summary>
    public static async ValueTask<WriterRecord?> FindUnfinishedAsync(
        IStore store,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        try
        {
            if ((await StoreWriter.ReadAsync(store, cancellation)).Record is not { } last)
                return null;
            if (last.Lost is { } lost && await state.Runs.FindAsync(lost.Run, cancellation) is null)
                return lost;
            var run = await state.Runs.FindAsync(last.Run, cancellation);
            return run?.State is RunState.Succeeded or RunState.Partial or RunState.Refused ? null : last;
        }
        // Who may not read the record of the run may not read its trash or the catalog either.
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            return null;
        }
    }

    /// <summary>Where a recorded copy is if such a run has replaced it; null if there is no such run.</summary>
    public async ValueTask<ContentPlace?> FindReplacedAsync(TreePath path, CancellationToken cancellation)
    {
        Task<string?> search;
        lock (_gate)
            search = _run ??= FindRunAsync(cancellation);
        return await search is { } run ? PlaceOf(run, path) : null;
    }

    /// <summary>Whether the records lack a run by now. There may be several, and only the last one is known here.</summary>
    public async ValueTask<bool> HasRunNowAsync(CancellationToken cancellation) =>
        await FindRunAsync(cancellation) is not null;

    /// <summary>Where its trash may have a content that had some names. Only its hash can tell.</summary>
    public async ValueTask<List<ContentPlace>> FindAsync(
        BaselineEntry row,
        IEnumerable<TreePath> names,
        CancellationToken cancellation
    )
    {
        if (row.Hash is null || await FindReplacedAsync(row.Path, cancellation) is not { } own)
            return [];
        List<ContentPlace> places = [own];
        foreach (var name in names.Where(name => name != row.Path))
            places.Add((await FindReplacedAsync(name, cancellation))!);
        return places;
    }

    /// <summary>The same for the newest runs in the trash that no record knows, or whose replacements may have failed.</summary>
    public async ValueTask<IEnumerable<ContentPlace>> FindInUnknownRunsAsync(
        BaselineEntry row,
        CancellationToken cancellation
    )
    {
        if (row.Hash is null)
            return [];
        Task<List<string>> search;
        lock (_gate)
            search = _unknownRuns ??= ListUnknownRunsAsync(cancellation);
        return (await search).Select(run => PlaceOf(run, row.Path));
    }

    /// <summary>The file with a content that has another name by now; null if there is none.</summary>
    public async ValueTask<ContentPlace?> FindMovedAsync(BaselineEntry row, CancellationToken cancellation)
    {
        if (row.Hash is null || !await MayHaveMovedAsync(row, cancellation))
            return null;
        Task<Entry?> search;
        lock (_gate)
            _lastSearch = search = SearchAsync(_lastSearch, _files ??= ListUnknownAsync(cancellation));
        return await search is { } file
            ? new ContentPlace(file.Path, row with { Path = file.Path, Destination = Stamp.Of(file) })
            : null;

        async Task<Entry?> SearchAsync(Task before, Task<MovedCopies> files)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            return await (await files).FindAsync(row, cancellation);
        }
    }

    // A store that was copied to a disk can have names in another encoding. Listing a server for that costs too much.
    private async ValueTask<bool> MayHaveMovedAsync(BaselineEntry row, CancellationToken cancellation) =>
        await FindReplacedAsync(row.Path, cancellation) is not null
        || (
            !store.Facts.IsRepository && !store.Facts.IsRemote && await store.StatAsync(row.Path, cancellation) is null
        );

    private ContentPlace PlaceOf(string run, TreePath path) =>
        new(TreePath.From(run).Child((store.Facts.Encryption?.StoredPath(path) ?? path).Bytes), null);

    private async Task<List<string>> ListUnknownRunsAsync(CancellationToken cancellation)
    {
        try
        {
            var runs = store.GetCapability<IVersionStore>() is { } trash
                ? await trash.ListTrashAsync(cancellation)
                : [];
            return await runs.Select(one => one.Run)
                .OrderDescending(StringComparer.Ordinal)
                .ToAsyncEnumerable()
                .Where(
                    async (run, token) => await state.Runs.FindAsync(run, token) is not { State: RunState.Succeeded }
                )
                .Take(MaxUnknownRuns)
                .ToListAsync(cancellation);
        }
        // Who may not list the trash may not read it either.
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            return [];
        }
    }

    private async Task<string?> FindRunAsync(CancellationToken cancellation)
    {
        var run = (await FindUnfinishedAsync(store, state, cancellation))?.Run;
        return run is not null && TreePath.IsValid(Encoding.UTF8.GetBytes(run)) ? run : null;
    }

    private async Task<MovedCopies> ListUnknownAsync(CancellationToken cancellation)
    {
        var recorded = (await SavedTree.OpenAsync(state, store.Facts, moment: null, cancellation)).ReadAsync(
            Scope.All,
            cancellation
        );
        var unknown = await SortedStreams
            .JoinAsync(recorded, store.ListAsync(ListRequest.Everything, cancellation), SavedTree.Compare, cancellation)
            .Where(pair =>
                pair.Right is { IsFile: true } file
                && (pair.Left is null || !SavedContent.LooksLike(file, pair.Left.Row))
            )
            .Select(pair => pair.Right!)
            .ToListAsync(cancellation);
        return new MovedCopies(store, unknown);
    }
}
