using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Spaces the updates of a copy on a server while its files keep changing. Each update sends records besides the
/// changed blocks, and small files whole, so frequent updates would cost many times what changed.
/// </summary>
internal sealed class ServerPace(TimeProvider time)
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    private long _inARow;
    private long _replaced;
    private long _heard = time.GetTimestamp();

    /// <summary>Whether the origin has not answered for a long time.</summary>
    public bool IsOriginGone => time.GetElapsedTime(_heard) >= Rest;

    /// <summary>Waits until the next update is due.</summary>
    /// <param name="isPrompt">Whether the origin may vanish at any time, or has edits of merged databases.</param>
    /// <param name="hasOthers">Whether another copy of the tree takes its changes.</param>
    /// <param name="isUrgent">Whether the origin is about to vanish.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public Task WaitAsync(bool isPrompt, Func<bool> hasOthers, Func<bool> isUrgent, CancellationToken cancellation) =>
        PeriodicTask.PollAsync(
            Look,
            time,
            () =>
                Task.FromResult(
                    _inARow == 0
                        || isUrgent()
                        || time.GetElapsedTime(_replaced)
                            >= new Backoff(First, Longest(isPrompt, hasOthers())).After(_inARow)
                ),
            cancellation
        );

    /// <summary>Notes an update. One that only added files delays no other.</summary>
    public void Updated(bool hasReplaced)
    {
        OriginAnswered();
        if (!hasReplaced)
            return;
        _inARow = time.GetElapsedTime(_replaced) < Rest ? _inARow + 1 : 1;
        _replaced = time.GetTimestamp();
    }

    public void OriginAnswered() => _heard = time.GetTimestamp();

    // The fewer losses it takes to lose a change, the sooner it is sent. A copy that is five minutes behind is reported.
    private static TimeSpan Longest(bool isPrompt, bool hasOthers) =>
        (isPrompt, hasOthers) switch
        {
            (true, false) => First,
            (true, true) => TimeSpan.FromSeconds(20),
            (false, false) => TimeSpan.FromMinutes(1),
            (false, true) => TimeSpan.FromMinutes(3),
        };
}
