using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>Keeps the open questions about mass changes in the store too, and gives them to a new state.</summary>
internal sealed class SavedQuestions(IStateDb state, IStore store, SyncPair pair)
{
    // Parts are continued by other nodes, which cannot answer a question of this one.
    private ISystemFileStore? Files => store.Facts.Division is null ? store.GetCapability<ISystemFileStore>() : null;

    /// <summary>Writes the questions that are open after a run. Needs the store's lock.</summary>
    /// <param name="run">The run, as it is going to be recorded.</param>
    /// <param name="outlasting">See <see cref="RunLifecycle.Outlasting"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The run, with a note if the store did not take the record.</returns>
    public async Task<RunRecord> WriteAsync(
        RunRecord run,
        IReadOnlyList<RunRecord> outlasting,
        CancellationToken cancellation
    )
    {
        if (await state.Catalogs.FindAsync(pair, cancellation) is not { } catalog)
            return run;
        // A complete run that asks nothing ends all questions before it.
        var endsEarlier =
            run is { WasFull: true, State: RunState.Succeeded or RunState.Partial } && outlasting.Count == 0;
        var asked = (await Questions.OpenAsync(state, run.Job, run.Destination, cancellation))
            .Select(one => one.First)
            .Where(first => first.IsTo(store.Facts) && first.PlanDigest != run.ApprovedDigest)
            .Where(first => !endsEarlier || first.Started > run.Started)
            .Concat(run.State == RunState.Refused ? [run] : [])
            .Where(first => first.Reasons.HasFlag(RunReasons.Overwritten))
            .DistinctBy(first => first.PlanDigest);
        try
        {
            var name = catalog.Name + QuestionsRecord.Suffix;
            if (store.GetCapability<IRepository>() is { } repository)
                await repository.WriteQuestionsAsync(state, pair, [.. asked], cancellation);
            else if (Files is { } files)
                await files.WriteSystemFileAsync(StoreWriter.Folder, name, QuestionsRecord.Write(asked), cancellation);
            return run;
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return run.WithNote($"only this machine knows what needs approval: {e.Message}");
        }
    }

    /// <summary>Opens the questions that the store has and the state does not know.</summary>
    /// <returns>A finding if the record cannot be read.</returns>
    public async Task<IReadOnlyList<Finding>> ReadAsync(string catalog, string source, CancellationToken cancellation)
    {
        var name = catalog + QuestionsRecord.Suffix;
        if (Files is not { } files || await StoreWriter.ReadTextAsync(files, name, cancellation) is not { } text)
            return [];
        if (QuestionsRecord.Read(text, pair.Job, source, store.Facts) is not { } asked)
        {
            var message = $".holdfast/{StoreWriter.Folder}/{name} is damaged, so a mass change may lack approval";
            const string Advice = "look for one with 'holdfast snapshots', and pin the snapshot before it";
            return [new Finding("catalog", Severity.Warning, TreePath.Root, message, Advice)];
        }
        foreach (var run in asked)
            await state.Catalogs.TakeQuestionAsync(run, cancellation);
        return [];
    }
}
