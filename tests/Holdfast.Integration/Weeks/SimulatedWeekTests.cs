using System.Globalization;
using Holdfast.Integration.Faults;
using Holdfast.TestKit;

namespace Holdfast.Integration.Weeks;

/// <summary>People and programs work for a week while destinations fail: what they did is saved wherever it can be, and the status says what is true.</summary>
public sealed class SimulatedWeekTests(ITestOutputHelper output)
{
    private const int Weeks = 50, Moments = 5;
    private const string Mirrored = ", extraneous: delete, max-delete: 3";

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("lane", "long")]
    public Task Trouble_with_several_destinations_at_once_delays_none_that_works(int destinations) => SimulateAsync(destinations, FaultCases.Seed(isLong: false));

    [Fact]
    [Trait("lane", "slow")]
    public async Task Nothing_is_lost_or_late_when_the_daemon_is_stopped_or_killed()
    {
        var plan = new WeekPlan { Days = Lanes.Cases(2, inLongTests: 7) };
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), plan);
        week.With((_, chance, start) => new Operator(week, chance, start));
        output.WriteLine(await week.RunAsync());
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_source_that_fails_costs_only_what_cannot_be_read()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false));
        week.With((world, chance, start) => new Misfortune(world, week.Source, Trouble.OfSources, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.CheckEffortAsync();
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_mirror_deletes_what_was_deleted_and_nothing_else()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), new WeekPlan { Kind = "mirror", Settings = Mirrored });
        week.With((world, chance, start) => new Organizer(world, chance, start));
        week.With((_, chance, start) => new Administrator(week, chance, start));
        week.With((world, chance, start) => new Misfortune(world, week.Source, Trouble.OfSources, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.CheckEffortAsync();
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Disks_that_are_connected_in_turn_have_everything_a_minute_later()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), new WeekPlan { IsLastRemovable = true });
        week.With((_, chance, start) => new Courier(week, week.Destinations[^1], chance, start));
        output.WriteLine(await week.RunAsync());
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Each_moment_can_be_restored_after_renames_and_deletions()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), new WeekPlan { Moments = Moments });
        week.With((world, chance, start) => new Organizer(world, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.CheckEffortAsync();
        await week.RestoreAsync(week.SomeMoments());
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task The_end_of_each_day_can_be_restored_when_daily_versions_are_kept()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), new WeekPlan { Days = 4, Moments = 4, Settings = ", keep: { daily: 7 }" });
        week.With((world, chance, start) => new Organizer(world, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.RestoreAsync(week.EndsOfDays());
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Logs_uploads_and_databases_are_saved_while_they_change()
    {
        await using var week = new SimulatedWeek(FaultCases.Seed(isLong: false), new WeekPlan { Days = 2, HasDatabase = true });
        week.With((world, chance, start) => new Service(world, chance, start)).With((world, chance, start) => new Uploader(world, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.CheckEffortAsync();
    }

    /// <summary>As many weeks as HOLDFAST_WEEKS says, with consecutive seeds, which also decide what can happen. All are simulated, even if one fails.</summary>
    [Fact]
    [Trait("lane", "long")]
    public async Task Whatever_happens_in_a_week_nothing_is_lost_late_or_untrue()
    {
        var seed = FaultCases.Seed(isLong: true);
        var weeks = Environment.GetEnvironmentVariable("HOLDFAST_WEEKS") is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : Weeks;
        var failures = new List<string>();
        for (var i = 0; i < weeks; i++)
        {
            if (await Record.ExceptionAsync(() => SimulateAsync(seed + i)) is not { } failure) continue;
            failures.Add($"HOLDFAST_SEED={seed + i}: {failure.Message}");
            output.WriteLine(failures[^1]);
        }
        Assert.Empty(failures);
    }

    [Theory]
    [InlineData(303273)]
    [InlineData(303288)]
    [InlineData(303305)]
    [Trait("lane", "slow")]
    public Task The_status_is_true_in_weeks_in_which_it_once_was_not(int seed) => SimulateAsync(seed);

    private async Task SimulateAsync(int seed)
    {
        var chance = new Random(seed);
        var (isMirror, isLastRemovable) = (chance.Next(3) == 0, chance.Next(3) == 0);
        var plan = new WeekPlan { Destinations = 2 + chance.Next(2), Kind = isMirror ? "mirror" : "backup", Settings = isMirror ? Mirrored : "", IsLastRemovable = isLastRemovable, Moments = isMirror ? 0 : 2 };
        await using var week = new SimulatedWeek(seed, plan);
        foreach (var disk in week.Destinations.Where(disk => !disk.IsRemovable && chance.Next(2) == 0)) week.With((world, random, start) => new Misfortune(world, disk, Trouble.OfDestinations, random, start));
        if (isLastRemovable) week.With((_, random, start) => new Courier(week, week.Destinations[^1], random, start));
        if (chance.Next(2) == 0) week.With((world, random, start) => new Misfortune(world, week.Source, Trouble.OfSources, random, start));
        var isRestarted = chance.Next(2) == 0;
        if (isRestarted) week.With((_, random, start) => new Operator(week, random, start));
        if (chance.Next(2) == 0) week.With((world, random, start) => new Organizer(world, random, start)).With((_, random, start) => new Administrator(week, random, start));
        if (chance.Next(3) == 0) week.With((world, random, start) => new Service(world, random, start));
        // Of a file that was still being written for the first time, no earlier state is kept.
        var hasUploads = chance.Next(3) == 0;
        if (hasUploads) week.With((world, random, start) => new Uploader(world, random, start));
        output.WriteLine(await week.RunAsync());
        if (!isRestarted && !hasUploads && !week.Source.HadTrouble && !week.Destinations[0].HadTrouble) await week.RestoreAsync(week.SomeMoments());
    }

    private async Task SimulateAsync(int destinations, int seed)
    {
        await using var week = new SimulatedWeek(seed, new WeekPlan { Destinations = destinations });
        foreach (var disk in week.Destinations) week.With((world, chance, start) => new Misfortune(world, disk, Trouble.OfDestinations, chance, start));
        output.WriteLine(await week.RunAsync());
        await week.CheckEffortAsync();
    }
}
