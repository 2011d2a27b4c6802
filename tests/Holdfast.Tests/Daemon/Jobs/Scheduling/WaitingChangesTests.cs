using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Tests.Daemon.Jobs.Scheduling;

public sealed class WaitingChangesTests : IDisposable
{
    private readonly SchedulerFixture _stage = new(
        new ScheduledJob
        {
            Name = "a",
            Watches = ["lab"],
            LongestWait = TimeSpan.FromMinutes(5),
        }
    );

    public WaitingChangesTests()
    {
        _stage.Begin().Succeed("a");
        _stage.Fresh();
    }

    private bool IsBehind => _stage.Of("a").Start.IsBehind!();

    public void Dispose() => _stage.Dispose();

    [Fact]
    public void A_small_file_that_waits_is_saved_together_with_other_changes()
    {
        _stage.Change("lab", "object", new FileActivity(100, IsOpen: true));
        ChangeQuietFile();

        Assert.Equal(["a Watch object,quiet"], _stage.Fresh());
        Assert.False(IsBehind);
    }

    [Fact]
    public void Before_the_daemon_stops_one_more_run_saves_all_that_waits()
    {
        _stage.Change("lab", "upload", new FileActivity(50_000_000, IsOpen: true));
        var finished = Finish();

        Assert.Equal(["a Watch upload"], _stage.Fresh());
        _stage.Change("lab", "later");
        Assert.False(finished.IsCompleted);
        _stage.Succeed("a");

        Assert.True(finished.IsCompleted);
        Assert.Empty(_stage.Fresh());
    }

    [Fact]
    public void The_last_run_follows_a_current_one_and_has_twenty_seconds()
    {
        ChangeQuietFile();
        _stage.Change("lab", "later");
        var finished = Finish();
        Assert.False(_stage.Of("a").Cancellation.IsCancellationRequested);
        _stage.Succeed("a");
        _stage.Advance(19);

        Assert.Equal(["a Watch quiet", "a Watch later"], _stage.Fresh());
        Assert.False(finished.IsCompleted);
        _stage.Advance(1);
        Assert.True(finished.IsCompleted);
    }

    [Fact]
    public void A_full_scan_does_not_delay_the_stop()
    {
        _stage.Lose("lab");
        _stage.Change("lab", "later");
        var finished = Finish();
        var scan = _stage.Of("a");

        Assert.True(scan.Cancellation.IsCancellationRequested);
        _stage.Do(() => scan.End.SetCanceled(scan.Cancellation));
        Assert.True(finished.IsCompleted);
        Assert.Equal(["a Watch all"], _stage.Fresh());
    }

    [Fact]
    public void A_paused_job_has_no_last_run()
    {
        _stage.Do(() => _stage.Scheduler.Pause("a"));
        _stage.Change("lab", "later");

        Assert.True(Finish().IsCompleted);
        Assert.Empty(_stage.Fresh());
    }

    [Fact]
    public void A_large_file_that_waits_delays_no_other_and_their_run_is_behind()
    {
        _stage.Change("lab", "upload", new FileActivity(50_000_000, IsOpen: true));
        ChangeQuietFile();

        Assert.Equal(["a Watch quiet"], _stage.Fresh());
        Assert.True(IsBehind);

        _stage.Succeed("a");
        _stage.Advance(2);
        Assert.Equal(["a Watch upload"], _stage.Fresh());
        Assert.False(IsBehind);
    }

    [Fact]
    public void A_run_is_behind_when_the_source_changes_meanwhile()
    {
        ChangeQuietFile();
        _stage.Change("lab", "later");

        Assert.True(IsBehind);
    }

    [Fact]
    public void A_run_is_behind_when_a_change_is_still_being_collected()
    {
        ChangeQuietFile();
        _stage.Change("lab");
        _stage.Change("lab", "later");

        Assert.True(IsBehind);
    }

    [Fact]
    public void A_run_is_behind_when_an_earlier_one_failed_for_a_file()
    {
        ChangeQuietFile();
        _stage.Do(() => _stage.Of("a").End.SetResult(new JobEnd(false, false, "denied") { KeepsPace = true }));
        ChangeQuietFile();

        Assert.True(IsBehind);
    }

    [Fact]
    public void Files_that_were_missed_by_name_are_handed_to_the_next_run()
    {
        ChangeQuietFile();
        var missed = _stage.Of("a").Start.Missed;
        var end = new JobEnd(false, false, "skipped") { KeepsPace = true, IsExplained = true };
        _stage.Do(() => _stage.Of("a").End.SetResult(end));
        ChangeQuietFile();

        Assert.NotNull(missed);
        Assert.Same(missed, _stage.Of("a").Start.Missed);
        Assert.False(IsBehind);
    }

    private Task Finish()
    {
        Task finished = null!;
        _stage.Do(() => finished = _stage.Scheduler.FinishAsync());
        return finished;
    }

    private void ChangeQuietFile()
    {
        _stage.Change("lab", "quiet");
        _stage.Advance(1);
    }
}
