namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Lets so many copies run at once. Among those that wait, the most urgent goes first, but every third slot is for the one that has waited longest: busy ephemeral
/// machines would otherwise keep all others waiting for ever. Only a machine that is about to end goes before that.
/// </summary>
/// <param name="count">How many run at once.</param>
/// <param name="time">With a clock, as many again may run while they take long: large files, and machines that vanish during a copy, then do not hold up the others.</param>
internal sealed class CopySlots(int count, TimeProvider? time = null)
{
    /// <summary>The urgency of copies that nothing else goes before.</summary>
    public const int Leaving = 0;

    /// <summary>After how much time a copy takes long.</summary>
    internal static readonly TimeSpan Long = TimeSpan.FromSeconds(10);

    private const int MaxOvertaking = 2;
    private readonly Lock _gate = new();

    // In the order of their arrival.
    private readonly List<(TaskCompletionSource Turn, int Urgency)> _waiting = [];
    private int _running;
    private int _long;
    private int _overtaking;

    private bool HasRoom => _running < count + Math.Min(_long, count);

    /// <summary>Waits for a slot.</summary>
    /// <param name="urgency">The lower, the more urgent.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>What gives the slot back when disposed.</returns>
    public async ValueTask<IDisposable> EnterAsync(int urgency, CancellationToken cancellation)
    {
        TaskCompletionSource? turn = null;
        lock (_gate)
        {
            if (HasRoom) _running++;
            else _waiting.Add((turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), urgency));
        }
        if (turn is null) return new Slot(this, time);
        await using var given = cancellation.Register(() => turn.TrySetCanceled(cancellation));
        await turn.Task;
        return new Slot(this, time);
    }

    private void Admit()
    {
        while (_waiting.Count > 0 && HasRoom)
        {
            var urgency = _waiting.Min(one => one.Urgency);
            var next = urgency != Leaving && _overtaking >= MaxOvertaking ? 0 : _waiting.FindIndex(one => one.Urgency == urgency);
            var turn = _waiting[next].Turn;
            _waiting.RemoveAt(next);
            if (!turn.TrySetResult()) continue;
            _overtaking = next == 0 ? 0 : _overtaking + 1;
            _running++;
        }
    }

    private sealed class Slot : IDisposable
    {
        private readonly CopySlots _slots;
        private readonly ITimer? _timer;
        private bool _isLong;
        private bool _isGiven;

        public Slot(CopySlots slots, TimeProvider? time)
        {
            _slots = slots;
            _timer = time?.CreateTimer(_ => CountAsLong(), null, Long, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            _timer?.Dispose();
            lock (_slots._gate)
            {
                if (_isGiven) return;
                _isGiven = true;
                _slots._running--;
                if (_isLong) _slots._long--;
                _slots.Admit();
            }
        }

        private void CountAsLong()
        {
            lock (_slots._gate)
            {
                if (_isGiven) return;
                _isLong = true;
                _slots._long++;
                _slots.Admit();
            }
        }
    }
}
