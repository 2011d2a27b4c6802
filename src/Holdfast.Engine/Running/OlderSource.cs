using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Looks for signs that a source was restored from an older copy than the backup that it is saved to. Ordinary changes
/// and deletions give files and directories later times.
/// </summary>
internal sealed class OlderSource(IStateDb state, RunRequest request, SyncPair pair)
{
    private const int ChunkSize = 1000;
    private readonly Fidelity _common = request.CommonFidelity;

    /// <summary>Adds the signs among the operations of a plan to its facts.</summary>
    public async Task<PlanFacts> ExamineAsync(
        PlanFacts facts,
        IAsyncEnumerable<Operation> operations,
        CancellationToken cancellation
    )
    {
        var (older, hasOthers) = (0L, false);
        await foreach (var some in operations.Chunk(ChunkSize).WithCancellation(cancellation))
        {
            var changed = new Dictionary<TreePath, Entry>();
            foreach (var operation in some)
            {
                if (operation is not { Source: { } source, Baseline: { } row })
                    continue;
                var isOlder = source.Mtime < row.Source.Mtime && !_common.SameMtime(source.Mtime, row.Source.Mtime);
                if (row.GoneAt > 0)
                    hasOthers |= IsAsRecorded(source, row);
                else if (source.IsDirectory)
                    hasOthers |= isOlder;
                else if (operation.Kind != OperationKind.Replace || !source.IsFile || IsAsRecorded(source, row))
                    continue;
                else if (isOlder)
                    older++;
                else
                    changed[source.Path] = source;
            }
            var paths = Scope.Of(changed.Keys.Select(path => new ScopeItem(path, false)));
            await foreach (var (row, _, until) in state.Snapshots.ReadAllAsync(pair, paths, cancellation))
            {
                if (until > 0 && changed.TryGetValue(row.Path, out var file) && IsAsRecorded(file, row))
                    older += changed.Remove(row.Path) ? 1 : 0;
            }
        }
        return facts with { OlderFiles = older, HasOlderDirectories = hasOthers };
    }

    private bool IsAsRecorded(Entry source, BaselineEntry row) =>
        source.Kind == row.Kind && source.Size == row.Size && _common.SameMtime(source.Mtime, row.Source.Mtime);
}
