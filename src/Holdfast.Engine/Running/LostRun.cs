using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records what a run did whose machine was lost before it wrote the catalog. Its trash tells: the files in it become
/// versions, and those that replaced them are the job's own and no conflicts. Copies that it renamed are found by their
/// contents.
/// </summary>
/// <param name="state">The records, with the catalog.</param>
/// <param name="request">The first run after it.</param>
/// <param name="last">What it wrote about itself when it began.</param>
/// <param name="time">The clock.</param>
internal sealed class LostRun(IStateDb state, RunRequest request, WriterRecord last, TimeProvider time)
{
    private const int ChunkSize = 1000;

    /// <summary>Records it.</summary>
    /// <returns>Whether it had replaced, renamed or removed anything.</returns>
    public async Task<bool> RecordAsync(SyncPair pair, CancellationToken cancellation)
    {
        if (pair.Entries == 0 || await state.Runs.FindAsync(last.Run, cancellation) is not null)
            return false;
        var outcomes = await FindAsync(pair, cancellation).ToListAsync(cancellation);
        if (outcomes.Count == 0)
            return false;
        var run = request.Run with { Id = last.Run, Started = last.Started };
        var lifecycle = new RunLifecycle(state, run, time);
        await lifecycle.BeginAsync(cancellation);
        foreach (var chunk in outcomes.Chunk(ChunkSize))
        {
            await state.Runs.AddOperationsAsync(run.Id, [.. chunk.Select(one => one.Operation)], cancellation);
            await state.Runs.CommitAsync(run.Id, pair, chunk, [.. chunk.SelectMany(ChangesOf)], cancellation);
        }
        var ended = run with { State = RunState.Failed, Ended = last.Started, Message = "it was lost with its state" };
        await lifecycle.EndAsync(ended);
        return true;
    }

    private BaselineChange[] ChangesOf(Outcome outcome)
    {
        var row = outcome.Operation.Baseline!;
        var removed = new BaselineChange(row.Path, false, null);
        if (outcome.Written is not { } file)
            return [removed];
        if (outcome.Operation.Kind == OperationKind.Move)
        {
            var moved = row with { Path = file.Path, Destination = Stamp.Of(file), IsRacy = true, GoneAt = 0 };
            return [removed, new BaselineChange(file.Path, false, moved)];
        }
        // Nothing is known of its source but size and time, so the next run compares the contents.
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
        return [new BaselineChange(row.Path, false, replaced)];
    }

    private async IAsyncEnumerable<Outcome> FindAsync(
        SyncPair pair,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var trash = request.Destination.GetCapability<ITrashStore>();
        var (missing, unknown) = (new List<BaselineEntry>(), new List<Entry>());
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
            if (row is null && found is { IsFile: true })
                unknown.Add(found);
            if (row is not { Kind: EntryKind.File } || (found is not null && IsCopy(found, row)))
                continue;
            var was = row.AsSeen(row.Destination);
            if (trash is null || await trash.FindAsync(last.Run, was, cancellation) is not { } place)
            {
                if (found is null)
                    missing.Add(row);
                continue;
            }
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
        var copies = new MovedCopies(request.Destination, missing.Count > 0 ? unknown : []);
        foreach (var row in missing)
        {
            if (await copies.TakeAsync(row, cancellation) is not { } file)
                continue;
            var was = row.AsSeen(row.Destination);
            var move = new Operation
            {
                Seq = ++seq,
                Kind = OperationKind.Move,
                Path = file.Path,
                From = row.Path,
                Source = row.AsSeen(row.Source) with { Path = file.Path },
                Destination = was,
                Baseline = row,
                Reason = "found under another name",
            };
            yield return new Outcome(move, OutcomeKind.Done, Written: file) { Before = was };
        }
    }

    private static bool IsCopy(Entry found, BaselineEntry row) =>
        found.Size == row.Size && found.Mtime == row.Destination.Mtime && found.Inode == row.Destination.Inode;
}
