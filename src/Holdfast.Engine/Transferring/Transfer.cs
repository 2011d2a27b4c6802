using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// Applies operations in the given order: in parallel if they are independent, otherwise one phase after the other. The failure of one file
/// is its outcome, also where there is no room for it; an unavailable store ends the run.
/// </summary>
public sealed class Transfer(TransferJob job)
{
    // Remote stores have many workers: together they must not be far ahead of the batch that new directories are published with.
    private const int FewOperations = 8;
    private const int ManyOperations = 32;
    // Directories are created this many operations ahead, so that their files need not wait for them.
    private const int DirectoriesAhead = 1000;
    // Content that was read may still be in the buffers of a remote destination.
    private const long MaxBuffered = 64 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly FileTransfer? _files = job.Source is null ? null : new FileTransfer(job);
    private readonly ClosedDirectories _closed = new(job.RefusedDirectories, job.KeepsVersions ? job.Destination.Facts.Name : null);
    private readonly FullStore _full = new();
    private readonly PendingDirectories _pending = new();
    // Others would wait for a file that comes over a network.
    private readonly IDirectoryStagingStore? _directories = job.FillsDirectories && job.Source?.Facts.Server is null or { ReadsAhead: true }
        ? job.Destination.GetCapability<IDirectoryStagingStore>() : null;
    private readonly long _sizeGathered = job.Source?.Facts.Server is null ? job.Destination.GetCapability<IStagingStore>()?.SizeGathered ?? -1 : -1;
    private readonly TransferWindow? _window = job.IsRemote ? CreateWindow(job) : null;
    private readonly bool _hasOrder = job.Destination.GetCapability<IDirectoryStore>() is not { AreIndependent: true };

    /// <summary>Applies all operations. Those completed before an error or a cancellation are flushed and recorded.</summary>
    public async Task RunAsync(IAsyncEnumerable<Operation> operations, CancellationToken cancellation)
    {
        await using var committer = new BatchCommitter(job, _closed);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        using var timer = new PeriodicTimer(Interval, job.Time);
        var others = CompleteOthersAsync(timer, committer, stop, end.Token);
        try
        {
            OperationKind? phase = null;
            var hasWaited = false;
            await using var workers = new Workers(job.Workers, job.IsRemote ? FewOperations : ManyOperations, IsShort, (operation, token) => ApplyInTurnAsync(operation, committer, token), stop,
                _hasOrder ? Workers.FewGroups : DirectoriesAhead);
            await using var directories = new Workers(
                _hasOrder ? 0 : job.Workers, 1, _ => false, (operation, token) => ApplyPendingAsync(operation, committer, token), stop);
            try
            {
                await foreach (var operation in operations.WithCancellation(stop.Token))
                {
                    var waits = !hasWaited && job.IsDependent?.Invoke(operation) == true;
                    if (phase is { } last && (waits || (last != operation.Kind && !MayMix(last, operation.Kind))))
                    {
                        await directories.DrainAsync();
                        await workers.DrainAsync();
                        if (waits || NeedsPublished(operation.Kind)) await committer.PublishAsync();
                    }
                    hasWaited |= waits;
                    phase = operation.Kind;
                    if (IsOrdered(operation.Kind)) await ApplyAsync(operation, committer, stop.Token);
                    else if (operation.Kind is OperationKind.MakeDirectory or OperationKind.RemoveDirectory)
                    {
                        _pending.Add(operation);
                        await directories.AddAsync(operation);
                    }
                    else await workers.AddAsync(operation);
                }
                await directories.DrainAsync();
                await workers.DrainAsync();
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // An error in a worker caused the cancellation, and is the one to report.
                await workers.ThrowAsync();
                await directories.ThrowAsync();
                throw;
            }
        }
        finally
        {
            // A wait that is cancelled makes an exception with a stack trace, which takes 30 ms in a native program.
            timer.Dispose();
            await end.CancelAsync();
            try { await others; }
            finally { await committer.FinishAsync(); }
        }
    }

    private static TransferWindow CreateWindow(TransferJob job)
    {
        var unsent = job.Progress.Bytes + (job.Destination.Facts.IsRemote ? MaxBuffered : 0);
        return new TransferWindow(job.Time, () => job.Progress.Bytes - unsent);
    }

    private async ValueTask ApplyInTurnAsync(Operation operation, BatchCommitter committer, CancellationToken cancellation)
    {
        using var slot = _window is null ? null : await _window.EnterAsync(operation.Bytes, cancellation);
        await ApplyAsync(operation, committer, cancellation);
    }

    private async ValueTask ApplyPendingAsync(
        Operation operation, BatchCommitter committer, CancellationToken cancellation)
    {
        await ApplyAsync(operation, committer, cancellation);
        _pending.Complete(operation);
    }

    // While a large file is being copied, nothing else waits for it: neither files that are complete and have no names yet, nor new ones.
    private async Task CompleteOthersAsync(PeriodicTimer timer, BatchCommitter committer, CancellationTokenSource stop, CancellationToken end)
    {
        try
        {
            while (await timer.WaitForNextTickAsync(CancellationToken.None))
            {
                _window?.Update();
                var large = job.Progress.Current;
                foreach (var operation in job.FindNew is null ? [] : await job.FindNew(end))
                {
                    await ApplyAsync(operation, committer, stop.Token);
                    job.Progress.Current = large;
                }
                await committer.PublishOldAsync();
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested) { }
        catch
        {
            await stop.CancelAsync();
            throw;
        }
    }

    private bool IsShort(Operation operation) =>
        job.IsRemote ? operation is { Kind: OperationKind.Create, CompareContent: false, Source.IsFile: true } && operation.Bytes <= _sizeGathered : operation.Bytes <= 1 << 20;

    // Parents before children, children before parents: these kinds depend on their own order.
    private bool IsOrdered(OperationKind kind) =>
        _hasOrder && kind is OperationKind.MakeDirectory or OperationKind.RemoveDirectory or OperationKind.FinishDirectory;

    // A streamed plan creates each directory just before its entries, so nothing has to wait.
    private static bool MayMix(OperationKind last, OperationKind next) => Mixes(last) && Mixes(next);

    private static bool Mixes(OperationKind kind) => kind is OperationKind.MakeDirectory or OperationKind.Create or OperationKind.Adopt;

    private static bool NeedsPublished(OperationKind kind) => kind is OperationKind.Link or OperationKind.FinishDirectory;

    private async ValueTask ApplyAsync(Operation operation, BatchCommitter committer, CancellationToken cancellation)
    {
        if (!_hasOrder) await _pending.WaitAsync(operation, cancellation);
        job.Progress.Current = operation.Path;
        try
        {
            if (operation.Obstacle is { } obstacle) await committer.AddAsync(_full.OutcomeOf(operation, obstacle));
            else if ((_closed.Refuse(operation) ?? _full.Refuse(operation)) is { } refused) await committer.AddAsync(refused);
            else if (operation.Kind is OperationKind.Create or OperationKind.Replace) await StageAsync(operation, committer, cancellation);
            else if (operation.Kind == OperationKind.MakeDirectory && _directories is not null && !(job.HasOthers && DirectoryParts.IsShared(operation.Path)))
                await committer.AddAsync(new NewDirectory(operation, await _directories.StageDirectoryAsync(operation.Source!.ForStore(job.Destination.Facts.Fidelity), cancellation)));
            else if (operation.Kind == OperationKind.Check) await AddAsync(await ContentCheck.ApplyAsync(job, operation, cancellation), committer, cancellation);
            else if (MayBecomeCopy(operation)) await ApplyOrCopyAsync(operation, committer, cancellation);
            else await AddAsync(await DirectOperations.ApplyAsync(job, operation, cancellation), committer, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Full)
        {
            await committer.AddAsync(_full.OutcomeOf(operation, e.Message));
            if (operation.Kind == OperationKind.MakeDirectory) _closed.Miss(operation.Path);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            await AddAsync(_closed.OutcomeOf(operation, e), committer, cancellation);
        }
        job.Progress.DidOne(!operation.IsOfDirectory && (operation.Touches || operation.Kind == OperationKind.Check));
    }

    private async ValueTask AddAsync(Outcome outcome, BatchCommitter committer, CancellationToken cancellation)
    {
        outcome = await ContentCheck.ExplainAsync(job, outcome, cancellation);
        await committer.AddAsync(await VanishedFile.MarkAsync(job, outcome, cancellation));
    }

    // A name on another file system than the file gets a copy. So does a file of a backup whose copy has a hard link outside of the store.
    private bool MayBecomeCopy(Operation operation) =>
        operation.Kind == OperationKind.Link || (job.KeepsVersions && operation is { Kind: OperationKind.SetMetadata, Source.Kind: EntryKind.File or EntryKind.Symlink });

    private async ValueTask ApplyOrCopyAsync(Operation operation, BatchCommitter committer, CancellationToken cancellation)
    {
        try { await AddAsync(await DirectOperations.ApplyAsync(job, operation, cancellation), committer, cancellation); }
        catch (StoreException e) when (e.Fault == StoreFault.Refused && _files is not null)
        {
            await StageAsync(operation with { Kind = operation.Destination is null ? OperationKind.Create : OperationKind.Replace }, committer, cancellation);
        }
    }

    private async ValueTask StageAsync(Operation operation, BatchCommitter committer, CancellationToken cancellation)
    {
        var directory = committer.Enter(operation);
        var (staged, outcome) = (default(StagedOperation), default(Outcome));
        try { (staged, outcome) = await _files!.StageAsync(operation, directory?.Staged, cancellation); }
        finally
        {
            if (staged is null && directory is not null) committer.Leave(directory);
        }
        if (staged is not null) await committer.AddAsync(staged, directory);
        else await AddAsync(outcome!, committer, cancellation);
    }
}
