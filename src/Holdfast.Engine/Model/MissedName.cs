namespace Holdfast.Engine.Model;

/// <summary>A name whose change a run did not save.</summary>
/// <param name="Item">What a later run must look at to save it.</param>
/// <param name="IsRepeated">Whether the next run does so anyway: it was no error, and costs little.</param>
public readonly record struct MissedName(ScopeItem Item, bool IsRepeated = false)
{
    private const long SmallSize = 1_000_000;

    /// <summary>The names that an outcome leaves to a later run.</summary>
    public static IEnumerable<MissedName> Of(Outcome outcome)
    {
        var operation = outcome.Operation;
        // A directory stays as long as a file in it could not be removed.
        var waits =
            outcome is { Kind: OutcomeKind.Skipped, Operation.Kind: OperationKind.RemoveDirectory, IsGivenUp: false };
        if (!waits && outcome.Kind is not (OutcomeKind.Failed or OutcomeKind.Changed))
            yield break;
        var isDeep =
            operation.Kind is not (OperationKind.FinishDirectory or OperationKind.SetMetadata)
            && (operation.IsOfDirectory || operation.Destination is { IsDirectory: true });
        var isRepeated = outcome.Kind == OutcomeKind.Changed && !isDeep && operation.Bytes < SmallSize;
        yield return new MissedName(new ScopeItem(operation.Path, isDeep), isRepeated);
        if (operation.From is { } from)
            yield return new MissedName(new ScopeItem(from, isDeep), isRepeated);
    }
}
