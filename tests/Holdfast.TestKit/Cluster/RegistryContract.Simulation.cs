using System.Globalization;

namespace Holdfast.TestKit.Cluster;

/// <summary>Whatever happens in whichever order: no file loses a copy that was promised, and no risk is hidden.</summary>
public abstract partial class RegistryContract
{
    /// <summary>The seed of this run: HOLDFAST_SEED, else the same in every run, but a new one for long tests.</summary>
    private static int Seed(bool isLong) =>
        Environment.GetEnvironmentVariable("HOLDFAST_SEED") is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : isLong ? Random.Shared.Next(1_000_000) : 20_260_101;

    [Fact]
    [Trait("lane", "slow")]
    public virtual Task Promises_hold_in_a_cluster_where_everything_happens() =>
        SimulateAsync(Seed(isLong: false), clusters: IsShared ? 3 : 6, steps: 1000);

    [Fact]
    [Trait("lane", "long")]
    public Task Promises_hold_for_a_long_time() => SimulateAsync(Seed(isLong: true), clusters: IsShared ? 60 : 200, steps: 4000);

    private async Task SimulateAsync(int seed, int clusters, int steps)
    {
        var total = new SimulationTally();
        for (var i = 0; i < clusters; i++)
        {
            var name = $"cluster{i.ToString(CultureInfo.InvariantCulture)}";
            await using var cluster = new ClusterSimulation(seed + i, IsShared, database => OpenDatabaseAsync($"{name}_{database}"), (from, to) => CopyDatabaseAsync($"{name}_{from}", $"{name}_{to}"));
            try
            {
                await cluster.RunAsync(steps, Cancellation);
                // A shared database takes long for the many reports.
                if (!IsShared || i == 0) await cluster.SettleAsync(Cancellation);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                throw new InvalidOperationException($"HOLDFAST_SEED={seed + i}: {e.Message}\n{string.Join('\n', cluster.Log.TakeLast(60))}", e);
            }
            total += cluster.Tally;
        }
        TestContext.Current.TestOutputHelper?.WriteLine($"{total} (HOLDFAST_SEED={seed})");
        // What never happened was not tested.
        Assert.True(total is { Drops: > 0, Refusals: > 0, Crashes: > 0, Epochs: > 0, Risks: > 0, Surplus: > 0, Released: > 0 }, total.ToString());
    }
}
