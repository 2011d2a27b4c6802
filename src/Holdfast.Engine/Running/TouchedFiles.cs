using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds out whether a plan that seems to overwrite very many files does so. After <c>touch</c>, or a restore that sets new dates, files look changed and are not.
/// </summary>
internal sealed class TouchedFiles(RunRequest request)
{
    private const int AtOnce = 64;

    /// <summary>Reads files that may only have new dates, until it is certain on which side of the limit the plan is. Reads nothing for a plan that nobody doubts.</summary>
    /// <param name="facts">The plan.</param>
    /// <param name="operations">Its operations.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The plan, with the number of files that were found unchanged.</returns>
    public async Task<PlanFacts> CountAsync(PlanFacts facts, IAsyncEnumerable<Operation> operations, CancellationToken cancellation)
    {
        if (!PlanGuard.OverwritesTooMany(facts, request.Guards) || request.Source is not { } source || source.Facts.IsRemote) return facts;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Math.Clamp(Environment.ProcessorCount, 2, 8), CancellationToken = cancellation };
        var changed = 0L;
        await foreach (var some in operations.Where(operation => operation.Kind == OperationKind.Replace).Chunk(AtOnce).WithCancellation(cancellation))
        {
            var same = 0L;
            await Parallel.ForEachAsync(some, parallel, async (operation, token) =>
            {
                if (await IsUnchangedAsync(source, operation, token)) Interlocked.Increment(ref same);
            });
            facts = facts with { TouchedFiles = facts.TouchedFiles + same };
            changed += some.Length - same;
            var isCertain = !PlanGuard.OverwritesTooMany(facts, request.Guards) || PlanGuard.OverwritesTooMany(facts with { Tally = new Tally { Replaces = changed }, TouchedFiles = 0 }, request.Guards);
            if (isCertain) break;
        }
        return facts;
    }

    private async ValueTask<bool> IsUnchangedAsync(IStore source, Operation operation, CancellationToken cancellation)
    {
        if (operation is not { Source: { IsFile: true } file, Destination: { IsFile: true } copy, Baseline: { IsDamaged: false } row } || file.Size != copy.Size || file.Size != row.Size) return false;
        if (row.Hash is null && request.Destination.Facts.IsRemote) return false;
        try
        {
            var kind = row.Hash?.Kind ?? ContentHasher.KindFor(file);
            var (hash, _) = await ContentComparer.HashAsync(source, file, kind, request.Progress, cancellation);
            var known = row.Hash ?? (await ContentComparer.HashAsync(request.Destination, copy, kind, request.Progress, cancellation)).Hash;
            return hash is not null && hash.Equals(known);
        }
        // The transfer reports it.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return false; }
    }
}
