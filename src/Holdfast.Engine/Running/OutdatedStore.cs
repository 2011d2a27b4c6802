using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// A destination that is as an earlier run left it: a clone of its disk, or a server that was set back. Its records are
/// replaced by its catalog. Those of files that were archived since stay, so that they are reported as lost.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="request">The run that has found it so.</param>
/// <param name="last">The last run that the store knows.</param>
internal sealed class OutdatedStore(IStateDb state, RunRequest request, WriterRecord last)
{
    private const int MaxNamed = 5;
    private readonly List<(string Job, List<BaselineEntry> Rows)> _archived = [];
    private readonly string _store = request.Destination.Facts.Uuid;

    /// <summary>Forgets the records of the store. Its catalogs are read next.</summary>
    public async Task ForgetAsync(CancellationToken cancellation)
    {
        var since = last.Started.ToUnixTimeSeconds();
        foreach (var copy in await state.Versions.CopiesToAsync(_store, cancellation))
        {
            if (copy.Kind != "archive")
                continue;
            var rows = state.Baselines.ReadAsync(copy.Pair, Scope.All, cancellation);
            _archived.Add((copy.Pair.Job, await rows.Where(row => row.PlacedAt >= since).ToListAsync(cancellation)));
        }
        await state.Catalogs.ForgetStoreAsync(_store, cancellation);
    }

    /// <summary>Records the archived files again that the catalogs lack.</summary>
    /// <returns>What the user must know.</returns>
    public async Task<Finding> RecallAsync(CancellationToken cancellation)
    {
        var older = new List<TreePath>();
        foreach (var (job, rows) in _archived)
        {
            var pair = await state.Baselines.OpenPairAsync(job, _store, cancellation);
            var scope = Scope.Of(rows.Select(row => new ScopeItem(row.Path, false)));
            var known = (await state.Baselines.ReadAsync(pair, scope, cancellation).ToListAsync(cancellation)).ToLookup(
                row => row.Path
            );
            // An earlier file under the same name is in the store, and needs its record.
            older.AddRange(
                rows.Where(row => known[row.Path].Any(other => !Equals(other.Hash, row.Hash))).Select(row => row.Path)
            );
            var lost = rows.Where(row =>
                !row.Path.AndAbove().Any(path => known[path].Any(other => path == row.Path || !other.IsDirectory))
            );
            await state.Runs.CommitAsync(
                request.Run.Id,
                pair,
                [],
                [.. lost.Select(row => new BaselineChange(row.Path, row.IsDirectory, row))],
                cancellation
            );
        }
        var message = $"the store is as run {last.Run} left it, and lacks the snapshots of later runs";
        if (older.Count > 0)
            message +=
                $"; it has earlier files in place of the archived {string.Join(", ", older.Take(MaxNamed))}{(older.Count > MaxNamed ? " and more" : "")}";
        const string Advice =
            "unless it is a clone that is used in turn, keep its later state: that has what was saved since";
        return new Finding(
            "set-back",
            older.Count > 0 ? Severity.Error : Severity.Warning,
            TreePath.Root,
            message,
            Advice
        );
    }
}
