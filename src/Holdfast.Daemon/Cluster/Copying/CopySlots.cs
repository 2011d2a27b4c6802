namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Lets so many copies run at once. Among those that wait, the most urgent goes first, but every third slot is for the one that has waited longest: busy ephemeral
/// machines would otherwise keep all others waiting for ever. Only a machine that is about to end goes before that.
/// </summary>
/// <param name="count">How many run at once.</param>
internal sealed class CopySlots(int count)
{
    /// <summary>The urgency of copies that nothing else goes before.</summary>
    public const int Leaving = 0;

    private const int MaxOvertaking = 2;
    private readonly Lock _gate = new();

    // In the order of their arrival.
    private readonly List<(TaskCompletionSource Turn, int Urgency)> _waiting = [];
    private int _free = count;
    private int _overtaking;

    /// <summary>Waits for a slot.</summary>
    /// <param name="urgency">The lower, the more urgent.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>What gives the slot back when disposed.</returns>
    public async ValueTask<IDisposable> EnterAsync(int urgency, CancellationToken cancellation)
    {
        TaskCompletionSource? turn = null;
        lock (_gate)
        {
            if (_free > 0) _free--;
            else _waiting.Add((turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), urgency));
        }
        if (turn is null) return new Slot(this);
        await using var given = cancellation.Register(() => turn.TrySetCanceled(cancellation));
        await turn.Task;
        return new Slot(this);
    }

    private void Leave()
    {
        lock (_gate)
        {
            while (_waiting.Count > 0)
            {
                var urgency = _waiting.Min(one => one.Urgency);
                var next = urgency != Leaving && _overtaking >= MaxOvertaking ? 0 : _waiting.FindIndex(one => one.Urgency == urgency);
                var turn = _waiting[next].Turn;
                _waiting.RemoveAt(next);
                if (!turn.TrySetResult()) continue;
                _overtaking = next == 0 ? 0 : _overtaking + 1;
                return;
            }
            _free++;
        }
    }

    private sealed class Slot(CopySlots slots) : IDisposable
    {
        private int _isGiven;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isGiven, 1) == 0) slots.Leave();
        }
    }
}
