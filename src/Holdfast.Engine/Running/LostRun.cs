using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records what a run did whose machine was lost before it wrote the catalog. Its trash tells: the files in it become
/// versions, and those that replaced them are the job's own and no conflicts.
/// </summary>
/// <param name="state">The records, with the catalog.</param>
/// <param name="request">The first run after it.</param>
/// <param name="last">What it wrote about itself when it began.</param>
internal sealed class LostRun(IStateDb state, RunRequest request, WriterRecord last)
{
    private const int ChunkSize = 1000;

    /// <summary>Records it.</summary>
    /// <returns>Whether it had replaced or removed anything.</returns>
    public async Task<bool> RecordAsync(SyncPair pair, CancellationToken cancellation)
    {
        if (pair.Entries == 0 || await state.Runs.FindAsync(last.Run, cancellation) is not null)
            return false;
        var outcomes = await FindAsync(pair, cancellation).ToListAsync(cancellation);
        if (outcomes.Count == 0)
            return false;
        var run = request.Run with { Id = last.Run, Started = last.Started };
        await state.Runs.BeginAsync(run, cancellation);
        foreach (var chunk in outcomes.Chunk(ChunkSize))
        {
            await state.Runs.AddOperationsAsync(run.Id, [.. chunk.Select(one => one.Operation)], cancellation);
            await state.Runs.CommitAsync(run.Id, pair, chunk, [.. chunk.Select(ChangeOf)], cancellation);
        }
        var ended = run with { State = RunState.Failed, Ended = last.Started, Message = "it was lost with its state" };
        await state.Runs.UpdateAsync(ended, cancellation);
        return true;
    }

    // Nothing is known of its source but size and time, so the next run compares the contents.
    private BaselineChange ChangeOf(Outcome outcome)
    {
        var row = outcome.Operation.Baseline!;
        if (outcome.Written is not { } file)
            return new BaselineChange(row.Path, false, null);
        var replaced = row with
        {
            Size = file.Size,
            Hash = null,
            Source = row.Source with { Mtime = file.Mtime },
            Destination = Stamp.Of(file),
            Links = 1,
            IsRacy = true,
            PlacedAt = last.Started.ToUnixTimeSeconds(),
            VerifiedAt = 0,
            GoneAt = 0,
        };
        return new BaselineChange(row.Path, false, replaced);
    }

    private async IAsyncEnumerable<Outcome> FindAsync(
        SyncPair pair,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (request.Destination.GetCapability<ITrashStore>() is not { } trash)
            yield break;
        var both = SortedStreams.JoinAsync(
            state.Baselines.ReadAsync(pair, Scope.All, cancellation),
            request.Destination.ListAsync(ListRequest.Everything, cancellation),
            (row, entry) =>
                CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory),
            cancellation
        );
        var seq = 0L;
        await foreach (var (row, found) in both)
        {
            if (row is not { Kind: EntryKind.File } || (found is not null && IsCopy(found, row)))
                continue;
            var was = row.AsSeen(row.Destination);
            if (await trash.FindAsync(last.Run, was, cancellation) is not { } place)
                continue;
            var written = found is { IsFile: true } ? found : null;
            var operation = new Operation
            {
                Seq = ++seq,
                Kind = written is null ? OperationKind.Remove : OperationKind.Replace,
                Path = row.Path,
                Source = written,
                Destination = was,
                Baseline = row,
                Reason = "found in the trash",
            };
            yield return new Outcome(operation, OutcomeKind.Done, Written: written, TrashPath: place) { Before = was };
        }
    }

    private static bool IsCopy(Entry found, BaselineEntry row) =>
        found.Size == row.Size && found.Mtime == row.Destination.Mtime && found.Inode == row.Destination.Inode;
}
