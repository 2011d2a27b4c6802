namespace Holdfast.Adapters.Networking;

/// <summary>
/// Cancels one attempt of a call when it has made no progress for too long. Progress is a change of a byte count that
/// the connection provides. Without such a count, the limit applies to the whole attempt.
/// </summary>
internal sealed class StallTimer : IDisposable
{
    // Connections are used by library code that passes nothing of the call on to them.
    private static readonly AsyncLocal<StallTimer?> Ambient = new();
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    // Timers accept no more than 49 days.
    private static readonly TimeSpan MaxLimit = TimeSpan.FromDays(30);
    private readonly Lock _gate = new();
    private readonly List<Func<long>> _counters = [];
    private readonly TimeSpan _limit;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stalled;
    private ITimer? _poll;
    private long _total;
    private int _pauses;
    private bool _isDisposed;

    /// <summary>Starts the timer, and makes it the current one until the calling async method returns.</summary>
    public StallTimer(TimeSpan limit, TimeProvider time)
    {
        (_limit, _time) = (limit < MaxLimit ? limit : MaxLimit, time);
        _stalled = new CancellationTokenSource(_limit, time);
        Ambient.Value = this;
    }

    /// <summary>The timer of the attempt that the caller is part of; null outside of calls.</summary>
    public static StallTimer? Current => Ambient.Value;

    /// <summary>Cancelled when the attempt has stalled.</summary>
    public CancellationToken Token => _stalled.Token;

    /// <summary>Restarts the timer whenever a count has changed. It is read on another thread.</summary>
    public void Watch(Func<long> counter)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _counters.Add(counter);
            _total += counter();
            StartPolling();
        }
    }

    /// <summary>Keeps the timer from expiring while the attempt waits for something other than its server.</summary>
    public Suspension Suspend()
    {
        lock (_gate)
        {
            _pauses++;
            if (!_isDisposed)
                StartPolling();
        }
        return new Suspension(this);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _counters.Clear();
        }
        _poll?.Dispose();
        _stalled.Dispose();
    }

    private void StartPolling() => _poll ??= _time.CreateTimer(_ => Poll(), null, PollInterval, PollInterval);

    private void Poll()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            var total = _counters.Sum(counter => counter());
            if (total != _total || _pauses > 0)
                _stalled.CancelAfter(_limit);
            _total = total;
        }
    }

    /// <summary>Lets the timer run again when it is disposed.</summary>
    internal readonly struct Suspension(StallTimer timer) : IDisposable
    {
        public void Dispose()
        {
            lock (timer._gate)
                timer._pauses--;
        }
    }
}
