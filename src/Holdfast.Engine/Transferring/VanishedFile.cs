using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Recognizes entries that were deleted after they were listed, such as temporary files. Nothing is left to do for them.</summary>
internal static class VanishedFile
{
    /// <summary>Marks the outcome of an operation that found something changed because its entry was deleted meanwhile.</summary>
    /// <param name="job">The transfer.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async ValueTask<Outcome> MarkAsync(TransferJob job, Outcome outcome, CancellationToken cancellation) =>
        outcome.Kind == OutcomeKind.Changed && await IsAsync(job, outcome.Operation, cancellation) ? outcome with { HasVanished = true } : outcome;

    /// <summary>Whether an error of the source means that a file no longer exists there.</summary>
    /// <param name="source">The source; null for jobs on one store.</param>
    /// <param name="path">The file.</param>
    /// <param name="failure">The error.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async ValueTask<bool> IsAsync(IStore? source, TreePath path, StoreException failure, CancellationToken cancellation) =>
        source is not null && failure.Fault == StoreFault.NotFound && failure.Store == source.Facts.Name && await IsGoneAsync(source, path, cancellation);

    private static async ValueTask<bool> IsAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        // What the source does not have is only about the destination: a mode that is corrected, or a file that is removed.
        if (operation.Source is null) return operation.Destination is { } there && await IsGoneAsync(job.Destination, there.Path, cancellation);
        return job.Source is not null && await IsGoneAsync(job.Source, operation.Path, cancellation);
    }

    private static async ValueTask<bool> IsGoneAsync(IStore store, TreePath path, CancellationToken cancellation)
    {
        // Some programs delete a file before they save it anew.
        try { return await store.StatAsync(path, cancellation) is null; }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return false; }
    }
}
