using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Kinds.Orphans;

/// <summary>
/// Removes orphaned directories: each goes to the trash first, so that nobody writes into it any more, and is copied from there. Before every
/// step it is asked again whether somebody has come back. A record in the store tells whoever comes after a crash what is still to be done.
/// </summary>
internal sealed class DirectoryRemoval(JobConfig job, IStore store, DirectorySurvey survey, DirectoryBackup backup, Func<CancellationToken, Task<OrphanCheck>> check, HoldfastConfig config, TimeProvider time)
{
    private readonly IDirectoryTrashStore _trash = store.GetCapability<IDirectoryTrashStore>() ?? throw Unfit(job, store);
    private readonly IStore _kept = store.GetCapability<IVersionStore>()?.ReadTrash() ?? throw Unfit(job, store);

    /// <summary>Removes a directory.</summary>
    /// <param name="run">The run.</param>
    /// <param name="operation">Its operation, with the directory as it was planned.</param>
    /// <param name="progress">Updated meanwhile.</param>
    /// <param name="cancellation">Ends it between two steps.</param>
    public async Task<Outcome> RemoveAsync(RunRecord run, Operation operation, RunProgress progress, CancellationToken cancellation)
    {
        progress.Current = operation.Path;
        if (await survey.FindAsync(operation.Path, cancellation) is not { } found || found.Entry.Inode != operation.Destination?.Inode)
            return new Outcome(operation, OutcomeKind.Changed, "it was removed or replaced in the meantime");
        var now = await check(cancellation);
        if (!now.IsComplete) return new Outcome(operation, OutcomeKind.Skipped, $"not removed: {OrphanFindings.Unknown(now.Problems).Message}");
        if (now.Planner.FindUse(found.Directory) is { } use) return new Outcome(operation, OutcomeKind.Changed, $"not removed: {use.Reason}");
        var removed = new RemovedDirectory
        {
            Directory = operation.Path,
            Inode = found.Entry.Inode,
            Born = found.Entry.Btime,
            Run = run.Id,
            Removed = time.GetUtcNow(),
            Kept = TreePath.From(run.Id).Child(operation.Path.Bytes),
            Copy = RemovedCopies.DirectoryOf(config, job, run.Started).Child(operation.Path.Bytes),
            Stores = job.To,
        };
        await RemovedDirectories.SaveAsync(store, removed, cancellation);
        TreePath kept;
        try { kept = await _trash.DiscardWholeAsync(found.Entry, run.Id, cancellation); }
        catch (StoreException)
        {
            // It may have been moved all the same: then the record is needed.
            if (removed.Is(await store.StatAsync(removed.Directory, CancellationToken.None))) await RemovedDirectories.DeleteAsync(store, removed, CancellationToken.None);
            throw;
        }
        if (kept != removed.Kept) await RemovedDirectories.SaveAsync(store, removed = removed with { Kept = kept }, CancellationToken.None);
        return await FinishAsync(removed, operation with { Destination = found.Entry }, progress, cancellation);
    }

    /// <summary>Drops the records of directories that are in their place again, because somebody restored them or came back to them.</summary>
    /// <param name="forget">Told of them before that: what was counted for them so far does not count any more.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task SettleAsync(Func<IReadOnlyList<TreePath>, Task> forget, CancellationToken cancellation)
    {
        var back = new List<RemovedDirectory>();
        foreach (var removed in await RemovedDirectories.ListAsync(store, cancellation))
            if (removed.Is(await store.StatAsync(removed.Directory, cancellation))) back.Add(removed);
        if (back.Count == 0) return;
        await forget([.. back.Select(removed => removed.Directory)]);
        foreach (var removed in back) await RemovedDirectories.DeleteAsync(store, removed, cancellation);
    }

    /// <summary>Completes what earlier runs began.</summary>
    /// <returns>What became of each directory.</returns>
    public async Task<IReadOnlyList<(RemovedDirectory Removed, Outcome Outcome)>> ResumeAsync(RunProgress progress, CancellationToken cancellation)
    {
        var outcomes = new List<(RemovedDirectory, Outcome)>();
        foreach (var removed in (await RemovedDirectories.ListAsync(store, cancellation)).Where(record => !record.IsCopied))
        {
            var operation = new Operation { Kind = OperationKind.Remove, Path = removed.Directory, Reason = $"removal begun by run {removed.Run}" };
            if (await _kept.StatAsync(removed.Kept, cancellation) is { IsDirectory: true } kept)
            {
                operation = operation with { Destination = kept with { Path = removed.Directory } };
                outcomes.Add((removed, await GuardedAsync(operation, () => FinishAsync(removed, operation, progress, cancellation))));
                continue;
            }
            var copies = string.Join(", ", removed.Stores.Select(name => $"{name}:{removed.Copy}"));
            outcomes.Add((removed, new Outcome(operation, OutcomeKind.Failed, $"it is neither in its place nor in the trash, and its copy may be incomplete: {copies}")));
            await RemovedDirectories.DeleteAsync(store, removed, cancellation);
        }
        return outcomes;
    }

    /// <summary>One directory's failure is its outcome. A store that is gone or full ends the run; the trash keeps what is not copied.</summary>
    public static async Task<Outcome> GuardedAsync(Operation operation, Func<Task<Outcome>> remove)
    {
        try { return await remove(); }
        catch (PreconditionFailedException e) { return new Outcome(operation, OutcomeKind.Changed, e.Message); }
        catch (StoreException e) when (e.Fault is not StoreFault.Unavailable) { return new Outcome(operation, OutcomeKind.Failed, e.Message); }
    }

    private async Task<Outcome> FinishAsync(RemovedDirectory removed, Operation operation, RunProgress progress, CancellationToken cancellation)
    {
        progress.Phase = "transfer";
        if (await PutBackAsync(removed, cancellation) is { } early) return new Outcome(operation, OutcomeKind.Changed, early);
        foreach (var destination in removed.Stores)
        {
            if (await backup.CopyAsync(job, store, _kept, removed, destination, progress, cancellation) is { } problem)
                return new Outcome(operation, OutcomeKind.Failed, $"not backed up to {destination}: {problem}. The trash keeps it until a run has completed the backup; to bring it back, run: holdfast restore {store.Facts.Name}:{removed.Directory}");
        }
        if (await PutBackAsync(removed, cancellation) is { } late) return new Outcome(operation, OutcomeKind.Changed, late);
        await RemovedDirectories.SaveAsync(store, removed with { IsCopied = true }, cancellation);
        return new Outcome(operation, OutcomeKind.Done, TrashPath: removed.Kept) { Before = operation.Destination };
    }

    private static JobException Unfit(JobConfig job, IStore store) =>
        new($"job '{job.Name}': {store.Facts.Kind} stores cannot move whole directories to the trash; use a local store");

    /// <summary>
    /// Brings a directory back to its place if somebody has come back to it. Where something new is in its place, both stay where they are. The next run
    /// drops the record.
    /// </summary>
    /// <returns>Who has come back; null when the directory stays removed.</returns>
    private async Task<string?> PutBackAsync(RemovedDirectory removed, CancellationToken cancellation)
    {
        var now = await check(cancellation);
        if (now.Planner.FindReturn(removed.Directory) is not { } reason || await store.StatAsync(removed.Directory, cancellation) is not null) return null;
        await _trash.RecoverWholeAsync(removed.Kept, removed.Directory, cancellation);
        return $"put back: {reason}";
    }
}
