namespace Holdfast.Adapters.Networking;

/// <summary>
/// Slows down all calls of a store when its server asks for that. They wait together, and then begin one after another:
/// a burst would be refused again.
/// </summary>
internal sealed class Throttle(NetworkRules rules, TimeProvider time)
{
    private const double Recovery = 0.98;
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly TimeSpan _shortestGap = rules.FirstDelay / 25;
    private TimeSpan _until;
    private TimeSpan _next;
    private TimeSpan _gap;
    private int _refusals;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>No call begins for so long.</summary>
    public void Pause(TimeSpan delay)
    {
        lock (_gate)
            _until = Max(_until, Now + delay);
    }

    /// <summary>The server has refused a call because of the rate. Calls that were under way together count once.</summary>
    /// <param name="asked">The pause that it asks for.</param>
    /// <param name="backoff">Otherwise the pause after a number of refusals in a row.</param>
    public void Refused(TimeSpan? asked, Func<int, TimeSpan> backoff)
    {
        lock (_gate)
        {
            var isNew = _until <= Now;
            if (isNew && _gap < rules.FirstDelay)
                _gap = Max(_gap * 2, _shortestGap);
            Pause(asked ?? (isNew ? backoff(++_refusals) : TimeSpan.Zero));
        }
    }

    /// <summary>The server has accepted a call.</summary>
    public void Passed()
    {
        lock (_gate)
            (_refusals, _gap) = (0, _gap * 10 > _shortestGap ? _gap * Recovery : TimeSpan.Zero);
    }

    /// <summary>Waits until a call may begin.</summary>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        do
        {
            while (Left() is var left && left > TimeSpan.Zero)
                await Task.Delay(left, time, cancellation);
            await Task.Delay(TakeTurn(), time, cancellation);
        } while (Left() > TimeSpan.Zero);
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // Timers count whole milliseconds.
    private TimeSpan Left()
    {
        lock (_gate)
            return TimeSpan.FromMilliseconds((long)(_until - Now).TotalMilliseconds);
    }

    private TimeSpan TakeTurn()
    {
        lock (_gate)
        {
            var now = Now;
            var turn = _gap > TimeSpan.Zero ? Max(_next, now) : now;
            _next = turn + _gap;
            return turn - now;
        }
    }
}
