using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// Directories of the destination in which nothing can be created during this run: they could not be created, or the store refuses new files
/// in them. Further operations there fail without being tried, and are reported by one finding.
/// </summary>
/// <param name="refused">See <see cref="TransferJob.RefusedDirectories"/>.</param>
/// <param name="backup">The name of the destination if it is a backup; otherwise null.</param>
internal sealed class ClosedDirectories(ConcurrentDictionary<TreePath, StoreException> refused, string? backup)
{
    private const long LargeFile = 1 << 20;
    private readonly Lock _gate = new();
    private readonly Dictionary<TreePath, Closed> _closed = [];

    /// <param name="IsMissing">Whether it could not be created, so that nothing exists below it.</param>
    /// <param name="MayPass">Whether another attempt may succeed.</param>
    private readonly record struct Closed(bool IsMissing, bool MayPass);

    /// <summary>The outcome of an operation that cannot succeed; null when it should be tried.</summary>
    public Outcome? Refuse(Operation operation)
    {
        lock (_gate)
        {
            if (_closed.Count == 0) return null;
            var parent = operation.Path.Parent;
            if (IsNew(operation.Kind) && _closed.TryGetValue(parent, out var closed)) return Below(operation, parent, closed);
            // A directory that does not exist has no entries and no metadata to set.
            for (var above = operation.Path; !above.IsRoot; above = above.Parent)
            {
                if (_closed.TryGetValue(above, out var missing) && missing.IsMissing) return Below(operation, above, missing);
            }
            return null;
        }
    }

    /// <summary>The outcome of an operation that failed. A failure that affects a whole directory is remembered.</summary>
    public Outcome OutcomeOf(Operation operation, StoreException failure)
    {
        var isChanged = failure is PreconditionFailedException || failure.Fault == StoreFault.NotFound;
        // A directory whose name was refused is missing for that reason, and not because it has changed.
        if (isChanged && operation.Path.AndAbove().Select(refused.GetValueOrDefault).OfType<StoreException>().FirstOrDefault() is { } refusal) (failure, isChanged) = (refusal, false);
        else if (!isChanged && failure.Fault == StoreFault.Refused && operation.Kind == OperationKind.MakeDirectory) refused[operation.Path] = failure;
        // Servers answer "not found" for names that they hide. If that counted as a change, each run would skip them.
        if (failure.Fault == StoreFault.NotFound && failure.Store == backup && operation.Kind is OperationKind.MakeDirectory or OperationKind.Create)
            (failure, isChanged) = (new StoreException(backup, operation.Path, StoreFault.Transient, "cannot be created: the store answers that it or its directory does not exist", failure), false);
        if (isChanged) return new Outcome(operation, OutcomeKind.Changed, failure.Message) { IsFromStore = true };
        if (failure.Fault == StoreFault.Refused) return new Outcome(operation, OutcomeKind.Skipped, failure.Message) { Advice = failure.Advice };
        var isKnown = Knows(operation, failure);
        var isCutOff = failure is { Fault: StoreFault.Transient, InnerException: not null } && failure.Store == backup && operation.Bytes > LargeFile;
        var advice = failure.Advice ?? (isCutOff ? "the next run tries again; if connections always break before such a file is through, use a store with 'format: restic', which sends it in pieces" : null);
        return new Outcome(operation, OutcomeKind.Failed, failure.Message) { MayPass = failure.Fault == StoreFault.Transient, Advice = advice, IsToldAbove = isKnown };
    }

    /// <summary>Notes a directory for which there was no room.</summary>
    public void Miss(TreePath directory)
    {
        lock (_gate) _closed[directory] = new Closed(true, false);
    }

    // Whether the directory was known already.
    private bool Knows(Operation operation, StoreException failure)
    {
        var isMissing = operation.Kind == OperationKind.MakeDirectory;
        if (!isMissing && !(failure.IsOfDirectory && IsNew(operation.Kind))) return false;
        lock (_gate)
        {
            var mayPass = failure.Fault == StoreFault.Transient;
            if (isMissing) _closed[operation.Path] = new Closed(true, mayPass);
            return failure.IsOfDirectory && !_closed.TryAdd(operation.Path.Parent, new Closed(false, mayPass));
        }
    }

    private static bool IsNew(OperationKind kind) => kind is OperationKind.MakeDirectory or OperationKind.Create or OperationKind.Link;

    private static Outcome Below(Operation operation, TreePath directory, Closed closed) =>
        new(operation, OutcomeKind.Failed, $"{operation.Path}: cannot write to directory {directory}") { IsToldAbove = true, MayPass = closed.MayPass };
}
