using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

/// <summary>What the default rules leave of a file of 1 GB that changes all the time.</summary>
[Trait("row", "D2")]
public sealed class ThinningTests
{
    private const long Size = 1_000_000_000;
    private const int Hour = 3600;
    private const int Day = 24 * Hour;
    private const long Midnight = 21_000L * Day;

    [Fact]
    public void The_last_state_of_each_hour_of_a_day_and_of_each_of_30_days_stays()
    {
        const long Now = Midnight + (12 * Hour);
        var kept = new List<Verdict>();
        for (var until = Now - (31 * Day); until <= Now; until += 600)
        {
            kept.Add(Version(until - 600, until));
            if (until % (6 * Hour) == 0)
                kept =
                [
                    .. Planner(until)
                        .Plan(kept, true)
                        .Where(one => !one.IsExpired)
                        .Select(one => one with { Code = RetentionReason.None }),
                ];
        }

        var ends = Enumerable
            .Range(0, 24)
            .Select(n => Now - (n * Hour))
            .Concat(Enumerable.Range(0, 30).Select(n => Midnight - (n * Day)));
        Assert.All(ends, end => Assert.Contains(kept, one => one.Version.Span.Until == end));
        Assert.InRange(kept.Count, 54, 90);
    }

    [Theory]
    [InlineData(1_000_000L, 119, 122)]
    [InlineData(null, 2, 5)]
    public void The_distance_follows_what_the_versions_take(long? stored, int least, int most)
    {
        var kept = new List<Verdict>();
        for (var until = Midnight + 5; until < Midnight + Hour; until += 5)
        {
            // The newest ones are whole files until they are known to stay.
            kept =
            [
                .. kept.Select((one, i) => i < kept.Count - 2 ? one with { Stored = stored } : one),
                Version(until - 5, until),
            ];
            if (Planner(until).PlanChange([.. kept.TakeLast(4)], false) is { } thinned)
                kept.RemoveAll(one => one.Version == thinned.Version);
        }
        Assert.InRange(kept.Count, least, most);
    }

    [Fact]
    public void The_state_of_a_file_before_a_burst_of_its_changes_stays()
    {
        Verdict[] before =
        [
            Version(Midnight + 1, Midnight + 2),
            Version(Midnight + 2, Midnight + 3),
            Version(Midnight + 3, Midnight + 300),
        ];
        Assert.Null(Planner(Midnight + 400).PlanChange([.. before, Version(Midnight + 300, Midnight + 301)], false));
        Assert.NotNull(Planner(Midnight + 400).PlanChange([.. before, Version(Midnight + 300, Midnight + 400)], false));
    }

    [Fact]
    public void All_of_the_snapshot_before_a_burst_stays()
    {
        int[] seconds = [901, 900, 600, 500, 400];
        Snapshot[] snapshots =
        [
            .. seconds.Select(
                (at, i) =>
                    new Snapshot
                    {
                        Number = 5 - i,
                        Run = "",
                        Time = DateTimeOffset.FromUnixTimeSeconds(Midnight + at),
                    }
            ),
        ];
        var now = DateTimeOffset.FromUnixTimeSeconds(Midnight + 2000);
        var planner = new RetentionPlanner(KeepRules.Default, new SteadyTime(now, Midnight + 2000), TimeZoneInfo.Utc)
        {
            Bursts = [.. RetentionPlanner.FindBursts(snapshots, now)],
        };
        Verdict[] versions = [Version(Midnight + 500, Midnight + 901), Version(Midnight + 901, Midnight + 1500)];

        Assert.Equal([(3, Midnight + 899)], planner.Bursts);
        Assert.Null(planner.PlanChange(versions, false));
        Assert.NotNull(
            new RetentionPlanner(KeepRules.Default, new SteadyTime(now, Midnight + 2000), TimeZoneInfo.Utc).PlanChange(
                versions,
                false
            )
        );
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_day_that_ends_with_an_incomplete_snapshot_keeps_the_complete_one_before(bool isComplete, bool stays)
    {
        var (night, evening, next) = (Midnight - (20 * Hour), Midnight - Hour, Midnight + Hour);
        Snapshot[] snapshots = [At(3, next, true), At(2, evening, isComplete), At(1, night, true)];
        var now = new SteadyTime(DateTimeOffset.FromUnixTimeSeconds(next), next);
        var planner = new RetentionPlanner(new KeepRules { Daily = 1 }, now, TimeZoneInfo.Utc)
        {
            Incomplete = [.. IncompleteSpan.Find(snapshots)],
        };

        var verdicts = planner.Plan([Version(night, evening), Version(evening, next)], exists: true);

        Assert.Equal([stays, true], verdicts.Select(one => !one.IsExpired));

        static Snapshot At(long number, long time, bool isComplete) =>
            new()
            {
                Number = number,
                Run = "",
                Time = DateTimeOffset.FromUnixTimeSeconds(time),
                IsComplete = isComplete,
            };
    }

    private static RetentionPlanner Planner(long now) =>
        new(KeepRules.Default, new SteadyTime(DateTimeOffset.FromUnixTimeSeconds(now), now), TimeZoneInfo.Utc)
        {
            StoresDeltas = true,
        };

    private static Verdict Version(long from, long until)
    {
        var was = new Entry
        {
            Path = TreePath.From("db"),
            Kind = EntryKind.File,
            Size = Size,
            Mtime = from * 1_000_000_000,
        };
        return new Verdict(
            new TrashedVersion(
                $"{until}",
                1,
                was.Path,
                TreePath.From($"{until}/db"),
                was,
                new VersionSpan(from, until)
            ),
            RetentionReason.None
        );
    }
}
