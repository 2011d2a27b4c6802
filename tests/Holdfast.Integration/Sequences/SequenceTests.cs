using System.Diagnostics;
using Holdfast.Integration.Faults;

namespace Holdfast.Integration.Sequences;

/// <summary>People do anything to a tree between runs, by chance: each kind of job then has what it promises, and the run after that has nothing to do.</summary>
public sealed class SequenceTests(ITestOutputHelper output)
{
    private const int Runs = 6, Steps = 5, MaxFailures = 5;

    [Fact]
    [Trait("lane", "slow")]
    public Task Whatever_people_do_arrives() => TryAsync(FaultCases.Seed(isLong: false), 1);

    [Fact]
    [Trait("lane", "long")]
    public Task Whatever_people_do_arrives_for_longer() => TryAsync(FaultCases.Seed(isLong: true), 2_000);

    private async Task TryAsync(int seed, int sequences)
    {
        using var ground = new SequenceFileSystems();
        var clock = Stopwatch.StartNew();
        var failures = new List<string>();
        for (var i = 0; i < sequences && failures.Count < MaxFailures; i++)
        {
            string? failure;
            try { failure = await FailAsync(ground, seed + i); }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // What it left mounted keeps the file systems busy, and their error would be the only one told.
                output.WriteLine($"HOLDFAST_SEED={seed + i}\n{e}");
                throw;
            }
            if (failure is null) continue;
            failures.Add($"HOLDFAST_SEED={seed + i}\n{failure}");
            output.WriteLine(failures[^1]);
        }
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
        output.WriteLine($"{sequences} sequences in {clock.Elapsed.TotalSeconds:f1} s");
    }

    private static async Task<string?> FailAsync(SequenceFileSystems ground, int seed)
    {
        var (steps, wrong) = await MakeAsync(ground, seed);
        if (wrong.Count == 0) return null;
        var (shortest, told) = await new Shrinker(ground, steps, wrong).ShrinkAsync(TestContext.Current.CancellationToken);
        return $"{string.Join('\n', shortest)}\n\n{string.Join('\n', told)}";
    }

    private static async Task<(List<Step> Steps, IReadOnlyList<string> Wrong)> MakeAsync(SequenceFileSystems ground, int seed)
    {
        var (chance, steps) = (new Random(seed), new List<Step>());
        using var bench = ground.NewFixture(JobRules.All);
        var (sequence, maker) = (new Sequence(bench, JobRules.All), new StepMaker(bench, chance));
        for (var run = 0; run < Runs; run++)
        {
            for (var i = chance.Next(1, 2 * Steps); i >= 0; i--)
            {
                if (await sequence.DoAsync(Add(i > 0 ? maker.Next() : new Run()), TestContext.Current.CancellationToken) is { Count: > 0 } wrong) return (steps, wrong);
            }
        }
        return (steps, await sequence.DoAsync(Add(new Recall()), TestContext.Current.CancellationToken));

        Step Add(Step step)
        {
            steps.Add(step);
            return step;
        }
    }
}
