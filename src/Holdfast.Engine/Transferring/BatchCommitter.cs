using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// Makes operations durable in batches. Three stages run in parallel, each on another batch: the content is flushed; the batch is
/// announced, in the transaction that records the files named before the flush; then its files get their final names. One flush
/// thus covers the content of a batch and the names of earlier ones. Only durable operations are recorded, and only announced files are named.
/// Files that are written into a new directory of their batch get their names with it; those that come later get them one by one.
/// </summary>
internal sealed class BatchCommitter : IAsyncDisposable
{
    // The batch of a new directory waits for the files that are being written into it, but for no large one.
    private const long MaxBytesInNew = 1 << 20;

    private readonly TransferJob _job;
    private readonly ClosedDirectories _closed;
    private readonly IStagingStore? _staging;
    private readonly Readback? _readback;
    private readonly Lock _gate = new();
    // New directories of the open batch.
    private readonly Dictionary<TreePath, NewDirectory> _new = [];
    private readonly Channel<Batch> _sealed = Channel.CreateBounded<Batch>(1);
    private readonly Channel<Batch> _flushed = Channel.CreateBounded<Batch>(1);
    private readonly Channel<Batch> _announced = Channel.CreateBounded<Batch>(1);
    private readonly Task _stages;
    private List<Outcome> _named = [];
    private long _namedThrough = -1;
    private long _batches;
    private volatile bool _withdrew;
    private volatile Task _sendingLarge = Task.CompletedTask;
    private Task _lastLarge = Task.CompletedTask;
    private Exception? _failure;
    private StoreException? _full;
    private Batch _open;

    public BatchCommitter(TransferJob job, ClosedDirectories closed)
    {
        (_job, _closed) = (job, closed);
        _staging = job.Destination.GetCapability<IStagingStore>();
        _readback = job.Verify == VerifyRule.Readback ? new Readback(job.Destination) : null;
        _open = NewBatch(0);
        _stages = RunAsync();
    }

    /// <summary>Adds a new directory that waits for its name. Its parent was added before, or has its name.</summary>
    public ValueTask AddAsync(NewDirectory directory)
    {
        Batch? full;
        lock (_gate)
        {
            _open.Add(directory);
            _new[directory.Operation.Path] = directory;
            full = SealIfFull();
        }
        return PassOnAsync(full);
    }

    /// <summary>
    /// Returns the new directory into which a file can be written; null if it has to get its name by itself. The directory is not published before
    /// the file is added or <see cref="Leave"/> is called.
    /// </summary>
    public NewDirectory? Enter(Operation operation)
    {
        if (operation.Kind != OperationKind.Create) return null;
        var parent = operation.Path.Parent;
        lock (_gate)
        {
            if (!_new.TryGetValue(parent, out var directory)) return null;
            // Also for a file that gets its name by itself the directory must have its own by then.
            directory.IsUsed = true;
            if (operation.Bytes > MaxBytesInNew) return null;
            directory.Batch!.BeginWrite();
            return directory;
        }
    }

    /// <summary>Nothing was written into a new directory.</summary>
    public void Leave(NewDirectory directory)
    {
        lock (_gate) directory.Batch!.EndWrite();
    }

    /// <summary>Adds a staged write. Cannot be cancelled: an added write is either recorded or undone.</summary>
    /// <param name="staged">The write.</param>
    /// <param name="directory">The new directory it was written into; null if it gets its name by itself.</param>
    public ValueTask AddAsync(StagedOperation staged, NewDirectory? directory)
    {
        Batch? full;
        lock (_gate)
        {
            (directory?.Batch ?? _open).Add(staged);
            directory?.Batch!.EndWrite();
            full = SealIfFull();
        }
        return PassOnAsync(full);
    }

    /// <summary>Adds the outcome of an operation that took effect at once.</summary>
    public ValueTask AddAsync(Outcome outcome)
    {
        Batch? full;
        lock (_gate)
        {
            _open.Done.Add(outcome);
            full = SealIfFull();
        }
        return PassOnAsync(full);
    }

    /// <summary>Gives all files added so far their final names, because later operations depend on them.</summary>
    public async ValueTask PublishAsync()
    {
        var batch = Seal();
        await SendAsync(batch);
        await Task.WhenAny(batch.Ended.Task, _stages);
        if (_stages.IsFaulted) await _stages;
    }

    /// <summary>Gives files their final names that have waited for others of their batch, and records those that were named before.</summary>
    public ValueTask PublishOldAsync()
    {
        Batch? old;
        lock (_gate) old = _open.IsEmpty && _named.Count == 0 ? null : SealIfFull();
        return old is null ? ValueTask.CompletedTask : SendAsync(old);
    }

    /// <summary>Names, flushes and records everything. Nothing may be added afterwards.</summary>
    public async ValueTask FinishAsync()
    {
        await SendAsync(Seal());
        _sealed.Writer.TryComplete();
        await _stages;
        // The files named by the last batch must still be flushed and recorded.
        var last = Seal();
        await FlushAsync(last);
        await RecordAsync(last);
        if (_withdrew && _staging is not null) await _staging.FlushAsync(CancellationToken.None);
        if (_full is not null) ExceptionDispatchInfo.Throw(_full);
    }

    public async ValueTask DisposeAsync()
    {
        _sealed.Writer.TryComplete();
        await Task.WhenAny(_stages);
        await Seal().DisposeAsync();
    }

    private Batch NewBatch(long number) =>
        new(number, _job.Time.GetTimestamp(), _job.Batch, _staging?.Batch?.Age ?? TimeSpan.FromSeconds(5));

    // Directories are made a little ahead of their files.
    private Batch? SealIfFull()
    {
        if (!_open.IsFull(_job.Time)) return null;
        var unused = _open.TakeUnused();
        var full = SealLocked();
        foreach (var directory in unused)
        {
            _open.Add(directory);
            _new[directory.Operation.Path] = directory;
        }
        return full;
    }

    private Batch Seal()
    {
        lock (_gate) return SealLocked();
    }

    private Batch SealLocked()
    {
        var batch = _open;
        _open = NewBatch(++_batches);
        _new.Clear();
        batch.Seal();
        return batch;
    }

    // No worker fills another large batch while two are in the stages: each would keep its own in memory.
    private ValueTask PassOnAsync(Batch? full)
    {
        if (full is null) return new ValueTask(_sendingLarge);
        if (_job.Batch <= TransferJob.DefaultBatch) return SendAsync(full);
        return new ValueTask(_sendingLarge = SendLargeAsync(full, Interlocked.Exchange(ref _lastLarge, full.Ended.Task)));
    }

    private async Task SendLargeAsync(Batch batch, Task before)
    {
        await SendAsync(batch);
        await Task.WhenAny(before, _stages);
    }

    private async ValueTask SendAsync(Batch batch)
    {
        try { await _sealed.Writer.WriteAsync(batch); }
        catch (ChannelClosedException)
        {
            await batch.DisposeAsync();
            await _stages;
            throw;
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await Task.WhenAll(
                Task.Run(() => PumpAsync(_sealed, _flushed, FlushAsync)),
                Task.Run(() => PumpAsync(_flushed, _announced, RecordAsync)),
                Task.Run(() => PumpAsync(_announced, null, PublishAsync)));
        }
        catch (Exception e)
        {
            // Later errors are consequences of the first.
            ExceptionDispatchInfo.Throw(_failure ?? e);
        }
    }

    // Each stage passes its batches on. The first error stops all stages.
    private async Task PumpAsync(Channel<Batch> from, Channel<Batch>? to, Func<Batch, ValueTask> work)
    {
        try
        {
            await foreach (var batch in from.Reader.ReadAllAsync())
            {
                try
                {
                    await work(batch);
                    if (to is not null) await to.Writer.WriteAsync(batch);
                }
                catch
                {
                    await batch.DisposeAsync();
                    throw;
                }
            }
            to?.Writer.TryComplete();
        }
        catch (Exception e)
        {
            Interlocked.CompareExchange(ref _failure, e, null);
            foreach (var channel in new[] { _sealed, _flushed, _announced }) channel.Writer.TryComplete(e);
            while (from.Reader.TryRead(out var rest)) await rest.DisposeAsync();
            throw;
        }
    }

    // Files named before the flush started are durable when it ends. Immediate operations took effect before the batch was closed.
    private async ValueTask FlushAsync(Batch batch)
    {
        await batch.Complete;
        lock (_gate)
        {
            batch.Covered.AddRange(_named);
            batch.CoveredThrough = _namedThrough;
            _named = [];
        }
        batch.Covered.AddRange(batch.Done);
        if (_staging is null || (batch.Directories.Count + batch.Staged.Count == 0 && !_withdrew && !batch.Covered.Exists(outcome => outcome is { Kind: OutcomeKind.Done, Operation.Touches: true }))) return;
        _withdrew = false;
        await _staging.FlushAsync(CancellationToken.None);
    }

    private async ValueTask RecordAsync(Batch batch)
    {
        if (batch.Covered.Count + batch.Directories.Count + batch.Staged.Count == 0) return;
        if (_readback is not null && await _readback.CheckAsync(batch.Covered, _job.Run)) _withdrew = true;
        await _job.Record(new Commit(batch.Covered, batch.CoveredThrough, batch.Number, batch.Announced()), CancellationToken.None);
        batch.Covered.Clear();
    }

    private async ValueTask PublishAsync(Batch batch)
    {
        var outcomes = new List<Outcome>(batch.Directories.Count + batch.Staged.Count);
        // Parents first; directories of the same depth do not depend on each other.
        foreach (var level in batch.Directories.GroupBy(directory => directory.Operation.Path.Depth).OrderBy(level => level.Key)) outcomes.AddRange(await PublishAsync([.. level], PublishAsync));
        outcomes.AddRange(await PublishAsync(batch.Staged, PublishAsync));
        foreach (var directory in batch.Directories) await directory.Staged.DisposeAsync();
        lock (_gate)
        {
            _named.AddRange(outcomes);
            _namedThrough = batch.Number;
        }
        batch.Ended.TrySetResult();
    }

    private async ValueTask<Outcome[]> PublishAsync<T>(List<T> items, Func<T, ValueTask<Outcome>> publish)
    {
        var outcomes = new Outcome[items.Count];
        if (_job.Destination.Facts.Server is { } remote)
        {
            // Each rename takes round trips.
            var atOnce = new ParallelOptions { MaxDegreeOfParallelism = remote.Parallel };
            await Parallel.ForAsync(0, outcomes.Length, atOnce, async (index, _) => outcomes[index] = await publish(items[index]));
        }
        else
        {
            for (var i = 0; i < outcomes.Length; i++) outcomes[i] = await publish(items[i]);
        }
        return outcomes;
    }

    private async ValueTask<Outcome> PublishAsync(NewDirectory directory)
    {
        if (_closed.Refuse(directory.Operation) is { } refused) return refused;
        try { return directory.Outcome(await directory.Staged.PublishAsync(CancellationToken.None)); }
        catch (StoreException e) when (e.Fault is not StoreFault.Unavailable) { return await FailedAsync(directory.Operation, e); }
    }

    private async ValueTask<Outcome> PublishAsync(StagedOperation staged)
    {
        await using var write = staged.Write;
        if (_closed.Refuse(staged.Operation) is { } refused) return refused;
        try
        {
            var written = await write.PublishAsync(CancellationToken.None);
            return staged.Outcome(written.Entry, written.Hash ?? write.Hash, written.TrashPath);
        }
        catch (StoreException e) when (e.Fault is not StoreFault.Unavailable) { return await FailedAsync(staged.Operation, e); }
    }

    // Some stores find out late that they are full: what was complete is recorded before the run ends.
    private async ValueTask<Outcome> FailedAsync(Operation operation, StoreException cause)
    {
        if (cause.Fault == StoreFault.Full) Interlocked.CompareExchange(ref _full, cause, null);
        var outcome = _closed.OutcomeOf(operation, cause);
        // A replacement may have been carried out in part, which is looked up later.
        return operation.Destination is null ? await VanishedFile.MarkAsync(_job, outcome, CancellationToken.None) : outcome;
    }
}
