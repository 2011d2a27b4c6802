namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>Limits how often changes start a run, as a token bucket does.</summary>
/// <param name="Interval">The time between runs while changes keep coming.</param>
/// <param name="Burst">How many runs may follow each other at once after a quiet time.</param>
internal sealed record RunPace(TimeSpan Interval, int Burst)
{
    /// <summary>The earliest start of the next run.</summary>
    /// <param name="earliest">That of the run which has started; null before the first.</param>
    /// <param name="start">When it started.</param>
    public DateTimeOffset After(DateTimeOffset? earliest, DateTimeOffset start)
    {
        var rested = start - ((Burst - 1) * Interval);
        return (
                earliest > start ? start
                : earliest > rested ? earliest.Value
                : rested
            ) + Interval;
    }
}
