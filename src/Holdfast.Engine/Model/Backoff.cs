namespace Holdfast.Engine.Model;

/// <summary>Exponential backoff: a delay that doubles with each consecutive failure.</summary>
/// <param name="First">The delay after the first failure.</param>
/// <param name="Longest">The limit of the delay, before jitter.</param>
public readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Range of the random factor that keeps what failed together from being retried together.</summary>
    public (double Least, double Most) Jitter { get; init; } = (0.75, 1.25);

    /// <summary>The delay after a number of consecutive failures; zero if there were none.</summary>
    public TimeSpan After(long failures)
    {
        if (failures <= 0)
            return TimeSpan.Zero;
        var ticks = First.Ticks * Math.Pow(2, Math.Min(failures - 1, 63));
        return ticks < Longest.Ticks ? TimeSpan.FromTicks((long)ticks) : Longest;
    }

    /// <summary>The same delay with <see cref="Jitter"/>. Threads may share <paramref name="random"/>.</summary>
    public TimeSpan After(long failures, Random random)
    {
        lock (random)
            return After(failures) * (Jitter.Least + (Jitter.Most - Jitter.Least) * random.NextDouble());
    }
}
