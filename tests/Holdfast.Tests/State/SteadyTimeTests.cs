using Holdfast.Engine.Model;

namespace Holdfast.Tests.State;

/// <summary>How much time has passed for the state while the clock showed what it liked. Days since its first run.</summary>
public sealed class SteadyTimeTests : StateFixture
{
    private int _runs;

    [Theory]
    [InlineData(3, new double[] { 0, 1, 3 })]
    [InlineData(7, new double[] { 0, 30 })]
    [InlineData(21, new double[] { 0, 40, 80, 120 })]
    [InlineData(0, new double[] { 0, -400 })]
    [InlineData(9, new double[] { 0, 1, 51, 52 })]
    [InlineData(2, new double[] { 0, 1, 401, 402 })]
    [InlineData(3, new double[] { 0, 1, 401, 402, 2, 3 })]
    [InlineData(3, new double[] { 0, 1, -20_000, -19_999.5, 2, 3 })]
    [InlineData(15, new double[] { 0, 1, 51, 61, 12 })]
    public async Task Each_time_between_runs_counts_as_none_to_seven_days(double expected, double[] clock)
    {
        foreach (var day in clock) await RunAtAsync(day);
        Assert.Equal(expected, await PassedAsync(clock[^1]), 5);
    }

    [Theory]
    [InlineData(-20_000)]
    [InlineData(26_000)]
    public async Task A_clock_that_is_wrong_at_each_start_of_the_machine_makes_nothing_older(double wrong)
    {
        await RunAtAsync(0);
        for (var day = 1; day < 60; day++)
        {
            await RunAtAsync(wrong + (day % 5 / 1000.0));
            await RunAtAsync(day);
            Assert.InRange(await PassedAsync(day), day - 0.01, day + 7.01);
        }
    }

    [Fact]
    public async Task A_jump_is_seen_by_the_first_run_after_it_alone()
    {
        await RunAtAsync(0);
        Assert.Equal(400, (await Db.Runs.TimeAsync(Now.AddDays(400), Cancellation)).Jump.TotalDays, 5);
        await RunAtAsync(400);
        Assert.Equal(TimeSpan.Zero, (await Db.Runs.TimeAsync(Now.AddDays(400.1), Cancellation)).Jump);
        Assert.Equal(-399, (await Db.Runs.TimeAsync(Now.AddDays(1), Cancellation)).Jump.TotalDays, 5);
    }

    [Fact]
    public async Task Whether_something_is_late_counts_all_the_time_since_the_last_run()
    {
        await RunAtAsync(0);
        var time = await Db.Runs.TimeAsync(Now.AddDays(30), Cancellation);
        var success = (await Db.Runs.PastAsync("mirror", "legacy", Cancellation)).First!.Value;
        Assert.Equal(Now, time.Counted(success));
        Assert.Equal(Now.AddDays(23), time.MomentOf(success.Steady));
        Assert.Equal(Now, time.Displayed(success));
    }

    [Fact]
    public async Task What_happened_in_the_future_is_told_as_long_ago_as_it_was()
    {
        await RunAtAsync(400);
        await RunAtAsync(1);
        var success = (await Db.Runs.PastAsync("mirror", "legacy", Cancellation)).First!.Value;
        Assert.Equal(Now.AddDays(1), (await Db.Runs.TimeAsync(Now.AddDays(3), Cancellation)).Displayed(success));
    }

    [Fact]
    public async Task The_trash_of_a_run_is_as_old_as_the_run_and_that_of_one_nobody_knows_no_older_than_the_state()
    {
        await RunAtAsync(0);
        await RunAtAsync(50);
        await RunAtAsync(1);
        await RunAtAsync(5);
        TrashedRun[] held = [Held("r2", 900), Held("lost", 4), Held("lost", -50), Held("lost", 900)];
        // What was made by a clock that was ahead counts from now at the latest.
        Assert.Equal([5, 4, 0, 0], (await Db.Runs.TrashedAsync(held, Now.AddDays(5), Cancellation)).Select(since => Math.Round((since - Now).TotalDays)));

        static TrashedRun Held(string run, double since) => new(run, Now.AddDays(since), 1);
    }

    private ValueTask RunAtAsync(double day) => Db.Runs.BeginAsync(Run($"r{++_runs}") with { Started = Now.AddDays(day) }, Cancellation);

    private async Task<double> PassedAsync(double day) => ((await Db.Runs.TimeAsync(Now.AddDays(day), Cancellation)).Seconds - Now.ToUnixTimeSeconds()) / 86400.0;
}
