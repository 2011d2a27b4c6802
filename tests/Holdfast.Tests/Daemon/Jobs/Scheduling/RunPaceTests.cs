using Holdfast.Daemon.Jobs.Scheduling;

namespace Holdfast.Tests.Daemon.Jobs.Scheduling;

public sealed class RunPaceTests
{
    [Theory]
    [InlineData(1, "1 31 61 91 201 231")]
    [InlineData(3, "1 2 3 31 61 91 201 202 203 231")]
    public void Changes_that_keep_coming_start_runs_at_once_and_then_at_intervals(int burst, string expected)
    {
        using var stage = new SchedulerFixture(
            new ScheduledJob
            {
                Name = "a",
                Watches = ["lab"],
                Settle = TimeSpan.Zero,
                Destinations = ["bucket"],
                Paces = new Dictionary<string, RunPace> { ["bucket"] = new(TimeSpan.FromSeconds(30), burst) },
            }
        );
        stage.Begin().Succeed("a");
        stage.Advance(100);
        var starts = new List<int>();

        for (var second = 1; second <= 240; second++)
        {
            stage.Advance(1);
            if (second is < 90 or > 200)
                stage.Change("lab", $"new-{second}");
            if (!stage.Running.Any())
                continue;
            starts.Add(second);
            stage.Succeed("a");
        }

        Assert.Equal(expected, string.Join(' ', starts));
    }
}
