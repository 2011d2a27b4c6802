using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

public sealed class BackoffTests
{
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(30), TimeSpan.FromHours(1));

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 30)]
    [InlineData(2, 60)]
    [InlineData(7, 1920)]
    [InlineData(8, 3600)]
    [InlineData(long.MaxValue, 3600)]
    public void The_delay_doubles_up_to_its_limit(long failures, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Backoff.After(failures));

    [Fact]
    public void Jitter_spreads_delays_over_its_range()
    {
        var (backoff, random) = (Backoff with { Jitter = (0.5, 1) }, new Random(1));
        var delays = Enumerable.Range(0, 200).Select(_ => backoff.After(2, random).TotalSeconds).ToArray();
        Assert.InRange(delays.Min(), 30, 32);
        Assert.InRange(delays.Max(), 58, 60);
    }
}
