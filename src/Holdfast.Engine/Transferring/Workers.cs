using System.Threading.Channels;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// A fixed number of workers with one queue. Short operations are queued in groups, because queuing a single small file would cost more than
/// copying it. The first error stops all workers and is thrown by the next call.
/// </summary>
internal sealed class Workers : IAsyncDisposable
{
    /// <summary>The usual length of the queue.</summary>
    public const int FewGroups = 16;

    private readonly int _handful;
    private readonly Func<Operation, bool> _isShort;
    private readonly Channel<List<Operation>> _queue;
    private readonly CancellationTokenSource _stop;
    private readonly Task[] _tasks;
    private readonly SemaphoreSlim _ended = new(0);
    private List<Operation> _gathered = [];
    private long _added;

    /// <summary>Starts the workers.</summary>
    /// <param name="count">The number of workers.</param>
    /// <param name="handful">The number of operations in a group.</param>
    /// <param name="isShort">Whether an operation can wait for others.</param>
    /// <param name="apply">Applies an operation.</param>
    /// <param name="stop">Cancelled by the first error.</param>
    /// <param name="queued">The number of groups that can wait.</param>
    public Workers(int count, int handful, Func<Operation, bool> isShort, Func<Operation, CancellationToken, ValueTask> apply, CancellationTokenSource stop,
        int queued = FewGroups)
    {
        _queue = Channel.CreateBounded<List<Operation>>(queued);
        (_handful, _isShort) = (handful, isShort);
        _stop = stop;
        _tasks = new Task[count];
        for (var i = 0; i < count; i++) _tasks[i] = Task.Run(() => WorkAsync(apply));
    }

    /// <summary>Adds an operation.</summary>
    public ValueTask AddAsync(Operation operation)
    {
        _gathered.Add(operation);
        return _gathered.Count >= _handful || !_isShort(operation) ? SendAsync() : ValueTask.CompletedTask;
    }

    /// <summary>Waits until all added operations have ended.</summary>
    public async ValueTask DrainAsync()
    {
        if (_gathered.Count > 0) await SendAsync();
        for (; _added > 0; _added--)
        {
            try { await _ended.WaitAsync(_stop.Token); }
            catch (OperationCanceledException)
            {
                await ThrowAsync();
                throw;
            }
        }
    }

    /// <summary>Waits for the workers to end, and throws the error that stopped them.</summary>
    public async Task ThrowAsync()
    {
        _queue.Writer.TryComplete();
        await Task.WhenAny(Task.WhenAll(_tasks));
        foreach (var task in _tasks.Where(t => t.IsFaulted)) await task;
    }

    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        await Task.WhenAny(Task.WhenAll(_tasks));
        _ended.Dispose();
    }

    private async ValueTask SendAsync()
    {
        var handful = _gathered;
        _gathered = new List<Operation>(_handful);
        try { await _queue.Writer.WriteAsync(handful, _stop.Token); }
        catch (OperationCanceledException)
        {
            await ThrowAsync();
            throw;
        }
        _added++;
    }

    private async Task WorkAsync(Func<Operation, CancellationToken, ValueTask> apply)
    {
        try
        {
            await foreach (var handful in _queue.Reader.ReadAllAsync(_stop.Token))
            {
                foreach (var operation in handful)
                {
                    _stop.Token.ThrowIfCancellationRequested();
                    await apply(operation, _stop.Token);
                }
                _ended.Release();
            }
        }
        catch (Exception)
        {
            await _stop.CancelAsync();
            throw;
        }
    }
}
