using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Writes the events of this process to the state, and passes them on to subscribers. Publishing never waits and never fails.
/// Events are written in the order in which they were published, in batches. What cannot be written is logged.
/// </summary>
/// <param name="stored">Where they are kept.</param>
/// <param name="log">Receives events that could not be written.</param>
internal sealed class EventLog(IEvents stored, ILog log) : IAsyncDisposable
{
    private const int MaxAtOnce = 256;
    private const int Page = 500;
    private readonly Channel<QueuedEvent> _queue = Channel.CreateUnbounded<QueuedEvent>(new UnboundedChannelOptions { SingleReader = true });
    private readonly Lock _lock = new();
    private readonly RecentEvents _recent = new();
    // Only this process writes the state, so reading them once is enough. Null after a write that failed.
    private Dictionary<(string Code, string? Subject), HealthProblem>? _reported;
    private TaskCompletionSource _more = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _writing;
    private bool _isClosed;

    /// <summary>Publishes an event. After shutdown has begun, it is only logged.</summary>
    public void Publish(EventRecord happened) => Post(new QueuedEvent(happened, null, null));

    /// <summary>Publishes an event when a problem begins, changes its severity or ends. Otherwise does nothing.</summary>
    /// <param name="problem">The problem as it is now, or <see cref="HealthProblem.None"/>.</param>
    /// <param name="happened">Creates the event from the problem as it was last reported; null if it is new.</param>
    public void Report(HealthProblem problem, Func<HealthProblem?, EventRecord> happened) => Post(new QueuedEvent(null, problem, happened));

    /// <summary>Waits until all events published so far are written or logged.</summary>
    public async Task FlushAsync()
    {
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Post(new QueuedEvent(null, null, null) { Written = written })) await written.Task;
    }

    /// <summary>The number of the newest event that is written. Who looks at how things are and then follows events asks before looking.</summary>
    public ValueTask<long> NewestAsync(CancellationToken cancellation) => stored.NewestAsync(cancellation);

    /// <summary>
    /// Events after a number, and then every new one of this process as it is written, until cancelled. Nothing is kept for a follower
    /// beyond what the state holds anyway: one that is slow reads on from there, and misses nothing.
    /// </summary>
    /// <param name="after">The number of the last event that is known; one from a state that is gone counts as the newest of this one.</param>
    /// <param name="cancellation">Ends it.</param>
    public async IAsyncEnumerable<EventRecord> FollowAsync(long after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var last = Math.Min(after, await stored.NewestAsync(cancellation));
        while (true)
        {
            Task more;
            IReadOnlyList<EventRecord>? page;
            lock (_lock) (more, page) = (_more.Task, _recent.After(last));
            page ??= [.. (await stored.ReadAfterAsync(last, EventFilter.All, Page, cancellation)).Select(EventRecords.Of)];
            foreach (var happened in page)
            {
                last = happened.Number;
                yield return happened;
            }
            if (page.Count == 0) await more.WaitAsync(cancellation);
        }
    }

    /// <summary>Ends when something is written after this call.</summary>
    public Task NextAsync()
    {
        lock (_lock) return _more.Task;
    }

    /// <summary>Writes the queued events and ends.</summary>
    public async ValueTask DisposeAsync()
    {
        Task? writing;
        lock (_lock) (_isClosed, writing) = (true, _writing);
        _queue.Writer.TryComplete();
        if (writing is not null) await writing;
    }

    private bool Post(QueuedEvent queued)
    {
        lock (_lock)
        {
            if (!_isClosed)
            {
                _writing ??= Task.Run(WriteAsync);
                return _queue.Writer.TryWrite(queued);
            }
        }
        if (queued.Happened is { } lost) log.Warn("events", "event not stored: the daemon is stopping", ("name", lost.Name), ("message", lost.Message));
        return false;
    }

    private async Task WriteAsync()
    {
        while (await _queue.Reader.WaitToReadAsync())
        {
            var batch = new List<QueuedEvent>();
            while (batch.Count < MaxAtOnce && _queue.Reader.TryRead(out var queued)) batch.Add(queued);
            try { await WriteAsync(batch); }
            catch (Exception e) when (e is StateException or InvalidOperationException)
            {
                _reported = null;
                log.Error("events", "could not store events", ("events", batch.Count), ("first", batch[0].Happened?.Name), ("error", e.Message));
            }
            foreach (var queued in batch) queued.Written?.TrySetResult();
        }
    }

    private async Task WriteAsync(List<QueuedEvent> batch)
    {
        var records = new List<EventRecord>();
        var rows = new List<NewEvent>();
        foreach (var queued in batch)
        {
            var happened = queued.Happened;
            if (queued.Problem is { } problem)
            {
                _reported ??= (await stored.ReportedAsync(CancellationToken.None)).ToDictionary(one => (one.Code, one.Subject));
                var key = (problem.Code, problem.Subject);
                var before = _reported.GetValueOrDefault(key);
                if (before?.Severity == (problem.Ended is null ? problem.Severity : null)) continue;
                if (problem.Ended is null) _reported[key] = problem;
                else _reported.Remove(key);
                happened = queued.OfChange!(before);
            }
            if (happened is null) continue;
            records.Add(happened);
            rows.Add(new NewEvent(EventRecords.Of(happened), queued.Problem));
        }
        if (rows.Count == 0) return;
        var numbers = await stored.AppendAsync(rows, CancellationToken.None);
        TaskCompletionSource more;
        lock (_lock)
        {
            for (var i = 0; i < records.Count; i++) _recent.Add(records[i] with { Number = numbers[i] });
            (more, _more) = (_more, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }
        more.SetResult();
    }

    private sealed record QueuedEvent(EventRecord? Happened, HealthProblem? Problem, Func<HealthProblem?, EventRecord>? OfChange)
    {
        public TaskCompletionSource? Written { get; init; }
    }
}
