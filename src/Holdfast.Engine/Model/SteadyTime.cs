namespace Holdfast.Engine.Model;

/// <summary>
/// How much time has passed for the state, whatever the clock showed: the sum of the times between runs, each counted as 0 to 7 days. How
/// old something is, is the difference of two such readings and never that of two readings of the clock.
/// </summary>
/// <param name="Clock">What the clock shows.</param>
/// <param name="Seconds">The sum, from a beginning at which it agreed with the clock.</param>
public readonly record struct SteadyTime(DateTimeOffset Clock, long Seconds)
{
    /// <summary>The most that counts between two runs.</summary>
    public static TimeSpan Longest { get; } = TimeSpan.FromDays(7);

    /// <summary>By how much the clock differs from that of the last run, when that is more than <see cref="Longest"/>; else zero.</summary>
    public TimeSpan Jump { get; init; }

    /// <summary>Seconds since the last run, by the clock, that do not count in <see cref="Seconds"/>.</summary>
    public long Uncounted { get; init; }

    /// <summary>
    /// The highest difference of sum and clock that was recorded since the clock last jumped ahead. Each such jump
    /// lowers the difference, because only a part of it counts.
    /// </summary>
    public long AheadSinceJump => Seconds - Clock.ToUnixTimeSeconds() + 60;

    /// <summary>
    /// Seconds of an age that may not have passed: those counted for the last jump, which a wrong clock may have made.
    /// </summary>
    /// <param name="ahead">The difference of sum and clock when the age began.</param>
    public long UnsureOf(long ahead) => ahead > AheadSinceJump ? (long)Longest.TotalSeconds : 0;

    /// <summary>A reading as the present clock would have shown it.</summary>
    public DateTimeOffset MomentOf(long steady) => Back(Seconds - steady);

    /// <summary>A recorded moment as people are told it: what the clock showed, unless that is still to come.</summary>
    public DateTimeOffset Displayed(SteadyMoment moment) => moment.Clock <= Clock ? moment.Clock : MomentOf(moment.Steady);

    /// <summary>
    /// A recorded moment as the present clock would have shown it. All the time since the last run counts: whoever asks this must notice that
    /// nothing runs any more.
    /// </summary>
    public DateTimeOffset Counted(SteadyMoment moment) =>
        Back(Seconds + Uncounted - moment.Steady) is var counted && (counted - moment.Clock).Duration() < TimeSpan.FromSeconds(1) ? moment.Clock : counted;

    private DateTimeOffset Back(long seconds) => seconds < 0 ? Clock : Clock.UtcTicks / TimeSpan.TicksPerSecond > seconds ? Clock.AddSeconds(-seconds) : DateTimeOffset.MinValue;
}

/// <summary>When something happened.</summary>
/// <param name="Clock">What the clock showed.</param>
/// <param name="Steady">The reading of <see cref="SteadyTime.Seconds"/>.</param>
public readonly record struct SteadyMoment(DateTimeOffset Clock, long Steady);
