using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

[Trait("row", "D2")]
public sealed class VersionSpacingTests
{
    private const long Start = 1_800_000_000;
    private const int Day = 86_400;

    [Theory]
    [InlineData(60_000, 0)]
    [InlineData(100_000, 30)]
    [InlineData(5_000_000, 30)]
    [InlineData(7_000_000, 42)]
    [InlineData(1_000_000_000, 6000)]
    [InlineData(100_000_000_000, Day)]
    public void The_distance_of_versions_grows_with_the_size(long size, int seconds) => Assert.Equal(seconds, VersionSpacing.DistanceOf(size).TotalSeconds);

    [Fact]
    public void Of_quick_changes_one_state_of_each_interval_stays()
    {
        var states = Enumerable.Range(0, 421).Select(i => State(Start + i, Start + i + 1, 7_000_000)).ToArray();
        Assert.Equal(10, states.Zip(states.Skip(1)).Count(pair => !VersionSpacing.IsBetweenQuickChanges(pair.First, pair.Second)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Start - Day)]
    public void A_state_of_long_or_unknown_duration_stays_whatever_the_times_of_the_file_are(long from)
    {
        var until = (Start / 42) * 42;
        var next = State(until, until + 1, 7_000_001);
        var state = State(from, until, 7_000_000) with { Mtime = next.Mtime };
        Assert.False(VersionSpacing.IsBetweenQuickChanges(state, next));
        Assert.False(VersionSpacing.MayBeUnfinished(state, next));
    }

    [Fact]
    public void The_last_state_before_a_deletion_or_an_overwrite_stays()
    {
        var begin = (Start / 42) * 42;
        var state = State(begin, begin + 1, 7_000_000);
        var next = State(begin + 1, begin + 2, 7_000_000);
        Assert.True(VersionSpacing.IsBetweenQuickChanges(state, next));
        Assert.False(VersionSpacing.IsBetweenQuickChanges(state with { WasDeleted = true }, next));
        Assert.False(VersionSpacing.IsBetweenQuickChanges(state, next with { Mtime = state.Mtime - 1 }));
        Assert.False(VersionSpacing.IsBetweenQuickChanges(state, next with { Mtime = state.Mtime + (Day * 1_000_000_000L) }));
        Assert.False(VersionSpacing.IsBetweenQuickChanges(state, next with { Size = 1000 }));
    }

    [Fact]
    public void A_file_that_changes_all_the_time_for_a_month_has_versions_of_each_age_in_proportion_to_its_size()
    {
        var versions = Change(TimeSpan.FromSeconds(42), 7_000_000, days: 30, out var now);
        Assert.InRange(versions.Count, 35, 36);
        Assert.Equal(now - 42, versions[^1].Span.Steady);
        // The older, the fewer.
        foreach (var age in new[] { 600, 3600, Day, 7 * Day, 25 * Day })
            Assert.Contains(versions, version => Math.Abs(now - age - version.Span.Steady) < age / 2);
    }

    [Fact]
    public void A_small_file_that_changes_every_few_seconds_keeps_a_few_hundred() => Assert.Equal(500, Change(TimeSpan.FromSeconds(10), 1000, days: 2, out _).Count);

    [Fact]
    public void Documents_that_people_save_and_files_that_change_once_a_day_lose_nothing()
    {
        Assert.Equal(160, Change(TimeSpan.FromMinutes(3), 1_000_000, days: 1.0 / 3, out _).Count);
        Assert.Equal(30, Change(TimeSpan.FromDays(1), 100_000_000_000, days: 30, out _).Count);
    }

    [Fact]
    public void The_state_before_a_file_was_emptied_outlives_all_others()
    {
        var versions = Enumerable.Range(0, 100).Select(i => State(Start + (i * 60), Start + ((i + 1) * 60), i == 50 ? 100_000 : 10_000_000)).ToArray();
        var keeps = VersionSpacing.Thin(versions, Start + (30 * Day));
        Assert.Equal(35, keeps.Count(keep => keep));
        Assert.True(keeps[49]);
        // Also when it is looked at again, without those that were removed.
        FileState[] left = [.. versions.Where((_, i) => keeps[i]), .. Enumerable.Range(100, 60).Select(i => State(Start + (i * 60), Start + ((i + 1) * 60), 10_000_000))];
        Assert.Contains(versions[49], left.Where((_, i) => VersionSpacing.Thin(left, Start + (30 * Day))[i]));
    }

    [Fact]
    public void Versions_count_with_what_is_stored_of_them()
    {
        var versions = Enumerable.Range(0, 400).Select(i => State(Start + (i * 6000), Start + ((i + 1) * 6000), 1_000_000_000) with { Stored = 500_000 }).ToArray();
        Assert.DoesNotContain(false, VersionSpacing.Thin(versions, Start + (30 * Day)));
        Assert.Equal(35, VersionSpacing.Thin([.. versions.Select(version => version with { Stored = null })], Start + (30 * Day)).Count(keep => keep));
    }

    // Changes a file in equal intervals, and thins its versions once an hour.
    private static List<FileState> Change(TimeSpan interval, long size, double days, out long now)
    {
        var (versions, step, thinned) = (new List<FileState>(), (long)interval.TotalSeconds, Start);
        for (now = Start + step; now <= Start + (long)(days * Day); now += step)
        {
            versions.Add(State(now - step, now, size));
            if (now - thinned < 3600) continue;
            thinned = now;
            var keeps = VersionSpacing.Thin(versions, now);
            versions = [.. versions.Where((_, i) => keeps[i])];
        }
        var last = VersionSpacing.Thin(versions, now);
        return [.. versions.Where((_, i) => last[i])];
    }

    private static FileState State(long from, long until, long size) => new(new VersionSpan(from, until) { Steady = until }, size, from * 1_000_000_000);
}
