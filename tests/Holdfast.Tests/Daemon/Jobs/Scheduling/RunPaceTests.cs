using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Abstractions;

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

    [Fact]
    public void A_file_that_is_never_quiet_is_in_each_run_to_a_repository()
    {
        using var stage = new SchedulerFixture(
            new ScheduledJob
            {
                Name = "a",
                Watches = ["lab"],
                Settle = TimeSpan.Zero,
                LongestWait = TimeSpan.FromMinutes(1),
                Destinations = ["bucket"],
                Paces = new Dictionary<string, RunPace> { ["bucket"] = new(TimeSpan.FromMinutes(1), Burst: 1) },
            }
        );
        stage.Begin().Succeed("a");
        var withDatabase = new List<bool>();

        for (var second = 1; second <= 250; second++)
        {
            stage.Advance(1);
            stage.Change("lab", "database", new FileActivity(5_000_000, IsOpen: true));
            stage.Change("lab", $"new-{second}");
            if (!stage.Running.Any())
                continue;
            withDatabase.Add(stage.Of("a").Start.Scope.Items!.Any(item => $"{item.Path}" == "database"));
            stage.Succeed("a");
        }

        Assert.Equal([true, true, true, true], withDatabase);
    }

    [Fact]
    public void The_status_shows_no_newer_copy_of_a_small_file_than_the_last_run_has_made()
    {
        var hour = TimeSpan.FromHours(1);
        using var stage = new SchedulerFixture(
            new ScheduledJob
            {
                Name = "a",
                Watches = ["lab"],
                LongestWait = hour,
                Destinations = ["bucket"],
                Paces = new Dictionary<string, RunPace> { ["bucket"] = new(hour, Burst: 1) },
            }
        );
        stage.Begin().Succeed("a");
        var (lastRun, shown) = (stage.Time.GetUtcNow(), 0);

        for (var second = 1; second <= 4000; second++)
        {
            stage.Advance(1);
            if (stage.Running.Any())
            {
                lastRun = stage.Time.GetUtcNow();
                stage.Succeed("a");
            }
            stage.Change("lab", "log", new FileActivity(600, IsOpen: true));
            foreach (var file in stage.Status("a").WaitingFiles)
            {
                Assert.InRange(file.CopiedUntil, lastRun.AddSeconds(-1), lastRun.AddSeconds(1));
                Assert.InRange(file.Due, lastRun + hour, lastRun + hour + TimeSpan.FromSeconds(3));
                shown++;
            }
        }

        Assert.InRange(shown, 2000, 4000);
        Assert.Equal(SchedulerFixture.Noon + hour, lastRun);
    }
}
