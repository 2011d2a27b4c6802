using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Jobs.Scheduling;

/// <summary>Each destination of a job has its own runs, retries and pauses.</summary>
public sealed class DestinationTurnsTests
{
    private static readonly ScheduledJob Backup = new()
    {
        Name = "backup",
        Every = TimeSpan.FromHours(1),
        Watches = ["home"],
        Rescan = TimeSpan.FromHours(6),
        Destinations = ["disk", "nas"],
        Mutates = ["disk", "nas"],
        Reads = ["home"],
    };

    [Fact]
    public void A_new_file_reaches_one_destination_while_a_run_to_another_takes_hours()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        stage.Change("home", "new");
        stage.Advance(1);
        Assert.Equal(["disk Watch new", "nas Boot all"], Running(stage));
    }

    [Fact]
    public void Destinations_that_start_together_read_the_source_together()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        var groups = stage.Running.Select(run => run.Start.Group).ToArray();
        Assert.Equal(2, groups.Length);
        Assert.NotNull(groups[0]);
        Assert.Same(groups[0], groups[1]);

        End(stage, "disk", Done);
        stage.Change("home", "new");
        stage.Advance(1);
        Assert.Null(stage.Running.Single(run => run.Start.Destination == "disk").Start.Group);
    }

    [Fact]
    public void A_destination_that_cannot_be_used_is_tried_less_and_less_often_and_delays_no_other()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        End(stage, "nas", Unavailable);
        Assert.Empty(Running(stage));

        stage.Change("home", "new");
        stage.Advance(1);
        Assert.Equal(["disk Watch new"], Running(stage));
        End(stage, "disk", Done);

        stage.Advance(29);
        Assert.Equal(["nas Watch all"], Running(stage));
        End(stage, "nas", Unavailable);
        stage.Advance(59);
        Assert.Empty(Running(stage));
        stage.Advance(1);
        Assert.Equal(["nas Schedule all"], Running(stage));
    }

    [Fact]
    public void Runs_in_which_a_file_failed_do_not_delay_the_retry_of_a_later_failure()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        for (var i = 0; i < 8; i++)
        {
            End(stage, "nas", FileFailed("bad"));
            stage.Change("home", "new");
            stage.Advance(1);
            End(stage, "disk", Done);
        }
        End(stage, "nas", Unavailable);

        stage.Advance(30);

        Assert.Equal("nas", Assert.Single(stage.Running).Start.Destination);
    }

    [Fact]
    public void A_file_that_fails_is_tried_again_by_itself_and_new_files_do_not_wait_for_it()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        End(stage, "nas", FileFailed("bad"));
        stage.Change("home", "new");
        stage.Advance(1);
        Assert.Equal(["disk Watch new", "nas Watch new"], Running(stage));
        End(stage, "disk", Done);
        End(stage, "nas", Done);
        Assert.Equal("failing", stage.Status("backup").State);

        stage.Advance(29);
        Assert.Equal(["nas Schedule bad"], Running(stage));
        End(stage, "nas", Done);
        Assert.Equal("idle", stage.Status("backup").State);
    }

    [Fact]
    public void A_file_that_failed_and_goes_on_changing_is_not_tried_at_each_change()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        stage.Change("home", "bad");
        End(stage, "nas", FileFailed("bad"));
        for (var i = 0; i < 9; i++)
        {
            stage.Change("home", "bad");
            stage.Advance(3);
            if (stage.Running.Any(run => run.Start.Destination == "disk")) End(stage, "disk", Done);
            Assert.Empty(Running(stage));
        }
        stage.Change("home", "good");
        stage.Advance(1);
        Assert.Equal(["disk Watch good", "nas Watch good"], Running(stage));
    }

    [Fact]
    public void A_file_that_goes_on_failing_waits_for_the_next_full_run()
    {
        using var stage = new SchedulerFixture(Backup with { MaxAttempts = 3 }).Begin();
        End(stage, "disk", Done);
        End(stage, "nas", FileFailed("bad"));
        foreach (var wait in new[] { 30, 60 })
        {
            stage.Advance(wait);
            Assert.Equal(["nas Schedule bad"], Running(stage));
            End(stage, "nas", FileFailed("bad"));
        }
        stage.Advance(3600);
        Assert.Empty(Running(stage));
    }

    [Fact]
    public void A_job_that_follows_waits_until_all_destinations_have_succeeded()
    {
        using var stage = new SchedulerFixture(Backup, new ScheduledJob { Name = "next", After = ["backup"] }).Begin();
        End(stage, "disk", Done);
        Assert.Equal(["nas Boot all"], Running(stage));
        End(stage, "nas", Done);
        Assert.Equal("next", Assert.Single(stage.Running).Start.Job);
    }

    [Fact]
    public void A_job_that_follows_does_not_wait_for_an_absent_disk()
    {
        using var stage = new SchedulerFixture(Backup, new ScheduledJob { Name = "next", After = ["backup"] }).Begin();
        End(stage, "disk", Done);
        End(stage, "nas", new JobEnd(false, false, "store nas is away") { Waits = true });
        Assert.Equal("next", Assert.Single(stage.Running).Start.Job);
    }

    [Fact]
    public void The_status_of_a_job_is_that_of_the_destination_that_needs_attention()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        Assert.Equal("running", stage.Status("backup").State);
        End(stage, "nas", Unavailable);
        var status = stage.Status("backup");
        Assert.Equal(("failing", "failed", "done; no route to host", 1), (status.State, status.LastResult, status.Summary, status.Failures));
    }

    [Fact]
    public void A_job_whose_question_was_answered_is_not_failing_while_a_full_run_is_planned()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        End(stage, "disk", Done);
        End(stage, "nas", new JobEnd(false, true, "max-delete") { KeepsPace = true, Retry = Scope.All });
        Assert.Equal("needs-approval", stage.Status("backup").State);

        stage.Do(() => _ = stage.Scheduler.RunNowAsync("backup", "nas", Scope.All, null, TestContext.Current.CancellationToken));
        End(stage, "nas", Done);
        Assert.Equal("idle", stage.Status("backup").State);
        stage.Advance(30);
        Assert.Equal(["nas Schedule all"], Running(stage));
    }

    [Fact]
    public void A_stopped_job_is_cancelled_for_all_destinations()
    {
        using var stage = new SchedulerFixture(Backup).Begin();
        var runs = stage.Running.ToArray();
        stage.Do(() => stage.Scheduler.Stop("backup"));
        Assert.All(runs, run => Assert.True(run.Cancellation.IsCancellationRequested));
    }

    private static JobEnd Done => new(true, false, "done");

    private static JobEnd Unavailable => new(false, false, "no route to host") { Retry = Scope.All };

    private static JobEnd FileFailed(string path) => new(false, false, "1 failed") { KeepsPace = true, Retry = Scope.Of([new ScopeItem(TreePath.From(path), false)]) };

    private static void End(SchedulerFixture stage, string destination, JobEnd end) =>
        stage.Do(() => stage.Running.Single(run => run.Start.Destination == destination).End.SetResult(end));

    private static IEnumerable<string> Running(SchedulerFixture stage) => stage.Running
        .Select(run => $"{run.Start.Destination ?? run.Start.Job} {run.Start.Trigger} {(run.Start.Scope.Items is { } items ? string.Join(',', items.Select(item => item.Path)) : "all")}")
        .Order(StringComparer.Ordinal);
}
