namespace Holdfast.Engine.Transferring;

/// <summary>
/// Limits concurrent transfers to what the network has been seen to carry in a few seconds. More would only share a
/// slow connection: all would finish late, and an interruption would lose all. Transfers start in the order of arrival.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="delivered">A lower bound of the bytes transferred so far, including those of unfinished transfers.</param>
public sealed class TransferWindow(TimeProvider time, Func<long>? delivered = null)
{
    // The time of smaller transfers is mostly latency, which only concurrency hides.
    private const long Negligible = 32 << 10;

    // A larger transfer counts as this much, so that a fast network carries many of them.
    private const long MaxWeight = 1 << 20;
    private const long InitialSize = 1 << 20;

    // One keeps the connection busy while the other waits for a response.
    private const int MinTransfers = 2;
    private const double TargetSeconds = 10;
    private const double HistorySeconds = 300;
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Admitted, long Weight)> _waiting = [];
    private int _running;
    private long _weight;
    private long _completed;
    private long _counted;
    private long _measuredAt;
    private double _bytes;
    private double _seconds;

    /// <summary>Waits until a transfer may start. The result is disposed when it has ended.</summary>
    public async ValueTask<IDisposable?> EnterAsync(long bytes, CancellationToken cancellation)
    {
        if (bytes <= Negligible)
            return null;
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
            _waiting.Enqueue((admitted, Math.Min(bytes, MaxWeight)));
        Update();
        await using var registration = cancellation.Register(() => admitted.TrySetCanceled(cancellation));
        await admitted.Task;
        return new Slot(this, bytes);
    }

    /// <summary>Starts waiting transfers if the speed measured by now allows it.</summary>
    public void Update()
    {
        lock (_gate)
        {
            Measure();
            var size = InitialSize + (_bytes * TargetSeconds / Math.Max(TargetSeconds, _seconds));
            while (_waiting.TryPeek(out var next) && (_running < MinTransfers || _weight + next.Weight <= size))
            {
                _waiting.Dequeue();
                if (next.Admitted.TrySetResult())
                    (_running, _weight) = (_running + 1, _weight + next.Weight);
            }
        }
    }

    // Idle time says nothing about the speed, and old measurements fade.
    private void Measure()
    {
        var now = time.GetTimestamp();
        if (_running > 0)
            _seconds += time.GetElapsedTime(_measuredAt, now).TotalSeconds;
        var total = Math.Max(_completed, delivered?.Invoke() ?? 0);
        _bytes += total - _counted;
        (_counted, _measuredAt) = (total, now);
        if (_seconds > HistorySeconds)
            (_bytes, _seconds) = (_bytes * HistorySeconds / _seconds, HistorySeconds);
    }

    private void Leave(long bytes)
    {
        lock (_gate)
        {
            _completed += bytes;
            Measure();
            (_running, _weight) = (_running - 1, _weight - Math.Min(bytes, MaxWeight));
        }
        Update();
    }

    private sealed class Slot(TransferWindow window, long bytes) : IDisposable
    {
        public void Dispose() => window.Leave(bytes);
    }
}
