using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds what a job recorded in a destination under another name. A history belongs to a source and a destination, and
/// whoever writes a lost configuration again rarely chooses the same names.
/// </summary>
internal sealed class RenamedJob(IStateDb state, RunRequest request)
{
    private const int SampleSize = 100;

    /// <summary>The pair of a job of the same kind and source that no longer writes there; null if there is none.</summary>
    public async ValueTask<SyncPair?> FindAsync(CancellationToken cancellation)
    {
        if (request is not { Writers: { } writers, Source: { } source, Destination.Facts.Division: null })
            return null;
        var copies = await state.Versions.CopiesToAsync(request.Destination.Facts.Uuid, cancellation);
        // Jobs of one source in a repository differ in what they keep.
        var ordered = copies
            .ToAsyncEnumerable()
            .OrderBy(async (copy, token) => (await state.Catalogs.FindAsync(copy.Pair, token))?.Keep != request.Keep);
        await foreach (var copy in ordered.WithCancellation(cancellation))
        {
            if (
                copy.Pair.Entries > 0
                && !writers.Contains(copy.Pair.Job)
                && !copy.IsForeign
                && copy.Kind == request.Run.Kind
                && await IsOfAsync(copy, source, cancellation)
            )
                return copy.Pair;
        }
        return null;
    }

    // A source can have another name and place too. Then it is known by its files.
    private async ValueTask<bool> IsOfAsync(RecordedCopy copy, IStore source, CancellationToken cancellation)
    {
        var top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
        var row = await state.Baselines.ReadAsync(copy.Pair, top, cancellation).FirstOrDefaultAsync(cancellation);
        if (copy.Source == source.Facts.Name || row?.Extra?.Names?.Location == source.Facts.Location)
            return true;
        var (places, former) = (SourceList.StoresOf(source.Facts.Location), row?.Extra?.Names?.Location ?? "");
        if (
            places.Contains(former)
            || SourceList.StoresOf(former).Any(was => places.Any(now => SourceMove.IsInside(was, now)))
        )
            return true;
        // After a loss, the sources of a list often come back one by one.
        if (SourcesOf(copy.Source, former).Intersect(SourcesOf(source.Facts.Name, source.Facts.Location)).Any())
            return true;
        var sample = await state
            .Baselines.ReadAsync(copy.Pair, Scope.All, cancellation)
            .Where(one => one is { Kind: EntryKind.File, GoneAt: 0 })
            .Take(SampleSize)
            .ToListAsync(cancellation);
        var found = await sample
            .ToAsyncEnumerable()
            .CountAsync((one, token) => HasAsync(source, one, token), cancellation);
        return 2 * found > sample.Count;
    }

    private static IEnumerable<(string Name, string Location)> SourcesOf(string name, string? location) =>
        SourceList.Is(name) ? SourceList.StoresOf(name).Zip(SourceList.StoresOf(location)) : [];

    private static async ValueTask<bool> HasAsync(IStore source, BaselineEntry row, CancellationToken cancellation)
    {
        try
        {
            return await source.StatAsync(row.Path, cancellation) is { IsFile: true } file
                && file.Size == row.Size
                && source.Facts.Fidelity.SameMtime(file.Mtime, row.Source.Mtime);
        }
        // The scan reports it.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }
}
