using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Records what a restore did, once it is durable. The next run of a job treats restored files as changed by another program: the baseline keeps the row of
/// a replaced file, which no longer matches, and forgets all other restored paths.
/// </summary>
internal sealed class RestoreRecorder(IStateDb state, IStore store, string run, IReadOnlyList<SyncPair> pairs)
{
    private readonly List<Outcome> _outcomes = [];

    /// <summary>Counts so far. Operations that failed, and files that changed meanwhile, are not counted as creates, replaces and so on.</summary>
    public Tally Tally { get; private set; } = new();

    /// <summary>Number of outcomes that wait to be recorded.</summary>
    public int Waiting => _outcomes.Count;

    /// <summary>Counts a planned operation.</summary>
    public void Planned(Operation operation) => Count(operation, 1);

    /// <summary>Takes an outcome.</summary>
    public void Add(Outcome outcome)
    {
        _outcomes.Add(outcome);
        if (outcome.Kind is OutcomeKind.Failed or OutcomeKind.Changed) Count(outcome.Operation, -1);
        Tally = outcome.Kind switch
        {
            OutcomeKind.Done => Tally with { Done = Tally.Done + 1 },
            OutcomeKind.Failed => Tally with { Failed = Tally.Failed + 1 },
            OutcomeKind.Changed => Tally with { Changed = Tally.Changed + 1 },
            _ => Tally with { Skipped = Tally.Skipped + 1 },
        };
    }

    /// <summary>Makes everything taken durable, and records it. Not cancellable: what was done is told.</summary>
    public async ValueTask RecordAsync()
    {
        if (_outcomes.Count == 0) return;
        if (store.GetCapability<IStagingStore>() is { } staging) await staging.FlushAsync(CancellationToken.None);
        var forgotten = _outcomes.SelectMany(Forgotten).Distinct().ToArray();
        var placed = await PlacedAsync();
        var changes = new List<IReadOnlyList<BaselineChange>>();
        foreach (var pair in pairs) changes.Add(await KeptAsync(pair, forgotten, placed));
        await state.Runs.CommitAsync(run, pairs.Count > 0 ? pairs[0] : null, _outcomes, pairs.Count > 0 ? changes[0] : [], CancellationToken.None);
        for (var i = 1; i < pairs.Count; i++) await state.Runs.CommitAsync(run, pairs[i], [], changes[i], CancellationToken.None);
        _outcomes.Clear();
    }

    /// <summary>When files that came back from the trash had first been put where they stand again.</summary>
    private async ValueTask<Dictionary<TreePath, long>> PlacedAsync()
    {
        var back = new Dictionary<TreePath, TreePath>();
        foreach (var outcome in _outcomes)
            if (outcome is { Kind: OutcomeKind.Done, Operation: { Kind: OperationKind.Create or OperationKind.Replace, Source: not { IsDirectory: true }, From: { } place } }) back[outcome.Operation.Path] = place;
        var placed = new Dictionary<TreePath, long>();
        if (back.Count == 0 || pairs.Count == 0) return placed;
        await foreach (var version in state.Versions.OfStoreAsync(store.Facts.Uuid, ScopeOf(back.Keys), CancellationToken.None))
            if (back.TryGetValue(version.Path, out var place) && place == version.Place) placed[version.Path] = version.Span.From;
        return placed;
    }

    private async ValueTask<IReadOnlyList<BaselineChange>> KeptAsync(SyncPair pair, IReadOnlyList<BaselineChange> forgotten, Dictionary<TreePath, long> placed)
    {
        if (placed.Count == 0) return forgotten;
        var rows = new Dictionary<TreePath, BaselineEntry>();
        await foreach (var row in state.Baselines.ReadAsync(pair, ScopeOf(placed.Keys), CancellationToken.None))
            if (!row.IsDirectory && placed.TryGetValue(row.Path, out var since)) rows[row.Path] = row with { PlacedAt = since };
        return [.. forgotten.Select(change => !change.IsDirectory && rows.TryGetValue(change.Path, out var row) ? change with { Entry = row } : change)];
    }

    private static Scope ScopeOf(IEnumerable<TreePath> paths) => Scope.Of([.. paths.Select(path => new ScopeItem(path, false))]);

    // A name whose owner or mode alone was set back stays agreed on: its content still is.
    private static IEnumerable<BaselineChange> Forgotten(Outcome outcome)
    {
        var operation = outcome.Operation;
        if (outcome.Kind != OutcomeKind.Done || operation.Kind is OperationKind.SetMetadata or OperationKind.FinishDirectory) yield break;
        yield return new BaselineChange(operation.Path, operation.Kind is OperationKind.MakeDirectory or OperationKind.RemoveDirectory, null);
        if (operation is { Kind: OperationKind.Move, From: { } from }) yield return new BaselineChange(from, false, null);
    }

    private void Count(Operation operation, int number) => Tally = operation switch
    {
        { Kind: OperationKind.Create } => Tally with { Creates = Tally.Creates + number },
        { Kind: OperationKind.Replace } => Tally with { Replaces = Tally.Replaces + number },
        { Kind: OperationKind.Remove or OperationKind.RemoveDirectory } => Tally with { Removes = Tally.Removes + number },
        { Kind: OperationKind.Move } => Tally with { Moves = Tally.Moves + number },
        { Kind: OperationKind.MakeDirectory } => Tally with { Directories = Tally.Directories + number },
        { Kind: OperationKind.FinishDirectory, Source: not null } => Tally,
        _ => Tally with { Metadata = Tally.Metadata + number },
    };
}
