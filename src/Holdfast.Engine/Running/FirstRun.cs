using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds what a backup has that its source may never have had, when the state knows the backup only from its catalog.
/// The source is known to have had a file that a restore put there, and one that it has under another name.
/// </summary>
internal sealed class FirstRun(IStateDb state, RunRequest request, SyncPair pair)
{
    private const string RestoreJob = "restore";
    private const int MaxRestores = 1000;
    private const int ChunkSize = 1000;

    // Further files are not examined, and so count as lacking.
    private const int MaxLacking = 100_000;

    private readonly Fidelity _common = request.CommonFidelity;
    private readonly Dictionary<TreePath, BaselineEntry> _lacking = [];
    private readonly Dictionary<TreePath, BaselineEntry> _older = [];
    private bool _hasOlderDirectories;

    /// <param name="vanished">Number of files of the backup that the source does not have under their names.</param>
    /// <param name="plan">Reads the operations of the run.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<FirstRunFacts> ExamineAsync(
        long vanished,
        Func<CancellationToken, IAsyncEnumerable<Operation>> plan,
        CancellationToken cancellation
    )
    {
        await foreach (var operations in plan(cancellation).Chunk(ChunkSize).WithCancellation(cancellation))
            await CollectAsync(operations, cancellation);
        var unexamined = Math.Max(vanished - _lacking.Count, 0);
        if (_lacking.Count + _older.Count > 0)
            await DismissRestoredAsync(cancellation);
        var lacking = _lacking.Count - (_lacking.Count > 0 ? await CountRenamedAsync(plan, cancellation) : 0);
        var (source, backup) = (request.Source!.Facts.Name, request.Destination.Facts.Name);
        var restore = $"holdfast restore {source}:. --from {backup} --at last --update";
        return new FirstRunFacts(restore, Math.Min(lacking + unexamined, vanished), _older.Count, _hasOlderDirectories);
    }

    private async Task CollectAsync(Operation[] operations, CancellationToken cancellation)
    {
        var changed = new List<(Entry File, BaselineEntry Saved)>();
        foreach (var operation in operations)
        {
            if (operation.Baseline is not { } row)
                continue;
            if (operation.Source is not { } source)
            {
                var isLost = operation.Kind == OperationKind.Vacate && row is { IsDirectory: false, GoneAt: 0 };
                if (isLost && _lacking.Count < MaxLacking)
                    _lacking[row.Path] = row;
            }
            else if (row.GoneAt > 0)
                _hasOlderDirectories |= OlderStates.IsAsSaved(source, row, _common);
            else if (source.IsDirectory)
                _hasOlderDirectories |= OlderStates.HasEarlierTime(source, row, _common);
            else if (operation.Kind == OperationKind.Replace && source.IsFile)
                changed.Add((source, row));
        }
        foreach (var row in await OlderStates.FindAsync(state, [pair], changed, _common, cancellation))
            _older[row.Path] = row;
    }

    // Whatever happened to a file after it was restored is a change of the source.
    private async Task DismissRestoredAsync(CancellationToken cancellation)
    {
        var restores = await state.Runs.ListAsync(RestoreJob, MaxRestores, cancellation);
        foreach (var run in restores.Where(run => run.IsTo(request.Source!.Facts) && !run.IsPlanOnly))
        {
            await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
            {
                Dismiss(_lacking, outcome);
                Dismiss(_older, outcome);
            }
        }
    }

    private void Dismiss(Dictionary<TreePath, BaselineEntry> files, Outcome restored)
    {
        if (
            restored is { Kind: OutcomeKind.Done, Operation: { Source: { } file, Path: var path } }
            && files.TryGetValue(path, out var saved)
            && (restored.Hash?.Equals(saved.Hash) ?? (!file.IsFile || OlderStates.IsAsSaved(file, saved, _common)))
        )
            files.Remove(path);
    }

    // Restored files have new inodes, so the plan has no renames of them.
    private async Task<int> CountRenamedAsync(
        Func<CancellationToken, IAsyncEnumerable<Operation>> plan,
        CancellationToken cancellation
    )
    {
        var (lacking, renamed) = (_lacking.Values.CountBy(row => (row.Size, row.Source.Mtime)).ToDictionary(), 0);
        await foreach (var operation in plan(cancellation))
        {
            if (operation is not { Kind: OperationKind.Create or OperationKind.Link, Baseline: null, Source: { } file })
                continue;
            var content = (file.Size, file.Mtime);
            if (lacking.GetValueOrDefault(content) == 0)
                continue;
            lacking[content]--;
            renamed++;
        }
        return renamed;
    }
}
