using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>The same random history twice: with a right clock, and with one that is wrong in some runs, and a state that gets lost.</summary>
[Trait("row", "N13")]
public sealed class WrongClockModelTests
{
    private const int Runs = 24;
    private static readonly string[] Rules = ["days: 30", "daily: 7, weekly: 4, monthly: 12", "last: 2, days: 10"];
    private static readonly double[] WrongDays = [0.2, 2, 5, 9, 20, 42, 400, 3000];

    // Each wrong clock can count as up to a week.
    private static readonly TimeSpan Tolerance = TimeSpan.FromDays(14);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(100, 30)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("lane", "long")]
    public Task Wrong_clocks_expire_nothing_weeks_early(int seed) => A_wrong_clock_expires_nothing_weeks_early(seed);

    [Theory]
    [InlineData(43)]
    [Trait("lane", "slow")]
    public async Task A_wrong_clock_expires_nothing_weeks_early(int seed)
    {
        var (chance, rules) = (new Random(seed), Rules[seed % Rules.Length]);
        using var right = new BackupFixture($"keep: {{ {rules} }}");
        using var wrong = new BackupFixture($"keep: {{ {rules} }}");
        var (log, doubtful, current) = (new List<string>(), new HashSet<string>(), new Dictionary<int, string>());
        var missed = new Dictionary<string, DateTimeOffset>();
        for (var run = 0; run < Runs; run++)
        {
            right.Time.Advance(TimeSpan.FromHours(chance.Next(20, 120)));
            var off =
                run > 0 && chance.Next(6) == 0
                    ? WrongDays[chance.Next(WrongDays.Length)] * ((chance.Next(2) * 2) - 1)
                    : 0;
            var losesState = run > 0 && chance.Next(8) == 0;
            int[] files = run == 0 ? [0, 1, 2, 3] : [0, chance.Next(4)];
            log.Add($"{run}: {right.Time.GetUtcNow():u} {off:+0.#;-0.#;''} {(losesState ? "lost" : "")} {files[1]}");
            foreach (var file in files.Distinct())
            {
                var content = $"{file}@{run}";
                if (off != 0)
                    doubtful.UnionWith([content, current[file]]);
                current[file] = content;
                right.Write($"data/{file}", content);
                wrong.Time.SetClock(right.Time.GetUtcNow());
                wrong.Write($"data/{file}", content);
            }
            wrong.Time.SetClock(right.Time.GetUtcNow().AddDays(off));
            if (losesState)
                Directory.Delete(wrong.Place("state"), recursive: true);
            await right.RunAsync(ExitCode.Done, "run");
            await wrong.RunAsync(ExitCode.Done, "run");

            // Which day a version belongs to is unknown if a wrong clock has begun or ended it.
            var needed = Contents(right)
                .Where(one => !rules.Contains("daily", StringComparison.Ordinal) || !doubtful.Contains(one));
            var now = right.Time.GetUtcNow();
            var lost = needed
                .Except(Contents(wrong))
                .Where(one => !missed.TryAdd(one, now) && now - missed[one] > Tolerance)
                .ToList();
            Assert.True(lost.Count == 0, $"{rules}: lost {string.Join(", ", lost)} after\n{string.Join('\n', log)}");
        }

        await wrong.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--to", "./back");
        Assert.Equal(wrong.Tree("data"), wrong.Tree("back"));
    }

    private static IEnumerable<string> Contents(BackupFixture stage) =>
        Directory.Exists(stage.Place("one/.holdfast/trash"))
            ? Directory
                .GetFiles(stage.Place("one/.holdfast/trash"), "*", SearchOption.AllDirectories)
                .Select(File.ReadAllText)
            : [];
}
