using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds contents that a run has moved without recording it: it was interrupted, or its machine was lost before it
/// wrote the catalog. What it replaced is in its trash, and what it renamed is a file that no record knows.
/// </summary>
internal sealed class UnrecordedPlaces(IStore store, IStateDb state)
{
    // Each one is read.
    private const int MaxCandidates = 8;

    private readonly Lock _gate = new();
    private Task<Leftovers?>? _found;

    /// <summary>The last run that changed a store, if the records do not have all that it did; otherwise null.</summary>
    public static async ValueTask<string?> FindUnfinishedAsync(
        IStore store,
        IStateDb state,
        CancellationToken cancellation
    )
    {
        if ((await StoreWriter.ReadAsync(store, cancellation)).Record is not { } last)
            return null;
        var run = await state.Runs.FindAsync(last.Run, cancellation);
        return run?.State is RunState.Succeeded or RunState.Partial or RunState.Refused ? null : last.Run;
    }

    /// <summary>Where a content may be that had some names. Only its hash can tell.</summary>
    public async ValueTask<List<ContentPlace>> FindAsync(
        BaselineEntry row,
        IEnumerable<TreePath> names,
        CancellationToken cancellation
    )
    {
        if (row.Hash is null)
            return [];
        Task<Leftovers?> search;
        lock (_gate)
            search = _found ??= SearchAsync(cancellation);
        if (await search is not var (trash, files))
            return [];
        return
        [
            .. names.Select(name => new ContentPlace(trash.Child(name.Bytes), null)),
            .. files[row.Size]
                .OrderBy(file => file.Mtime != row.Destination.Mtime)
                .Take(MaxCandidates)
                .Select(file => new ContentPlace(
                    file.Path,
                    row with
                    {
                        Path = file.Path,
                        Destination = Stamp.Of(file),
                    }
                )),
        ];
    }

    private async Task<Leftovers?> SearchAsync(CancellationToken cancellation)
    {
        if (
            await FindUnfinishedAsync(store, state, cancellation) is not { } run
            || !TreePath.IsValid(Encoding.UTF8.GetBytes(run))
        )
            return null;
        var recorded = (await SavedTree.OpenAsync(state, store.Facts, null, cancellation)).ReadAsync(
            Scope.All,
            cancellation
        );
        var files = await SortedStreams
            .JoinAsync(recorded, store.ListAsync(ListRequest.Everything, cancellation), SavedTree.Compare, cancellation)
            .Where(pair =>
                pair.Right is { IsFile: true } file
                && (pair.Left is null || !SavedContent.LooksLike(file, pair.Left.Row))
            )
            .Select(pair => pair.Right!)
            .ToLookupAsync(file => file.Size, cancellationToken: cancellation);
        return new Leftovers(TreePath.From(run), files);
    }

    private sealed record Leftovers(TreePath Trash, ILookup<long, Entry> Files);
}
