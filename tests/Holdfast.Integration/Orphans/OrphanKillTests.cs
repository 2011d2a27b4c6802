using Holdfast.Engine.Model;
using Holdfast.Integration.Faults;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;

namespace Holdfast.Integration.Orphans;

/// <summary>A process is killed at any moment while it removes a directory: there is always a whole one, and the next process completes the removal.</summary>
public sealed class OrphanKillTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("lane", "slow")]
    [Trait("row", "L4")]
    [Trait("row", "N7")]
    public Task Five_kills_lose_nothing() => KillAsync(5, isLong: false);

    [Fact]
    [Trait("lane", "long")]
    [Trait("row", "L4")]
    [Trait("row", "N7")]
    public Task Two_hundred_kills_lose_nothing() => KillAsync(200, isLong: true);

    private async Task KillAsync(int kills, bool isLong)
    {
        var seed = FaultCases.Seed(isLong);
        var chance = new Random(seed);
        // Files are as old as the machine's clock says; the job's clock is ahead of it.
        var start = new DateTimeOffset(DateTimeOffset.UtcNow.UtcDateTime.Date.AddDays(100), TimeSpan.Zero);
        var (died, most) = (0, 0);
        for (var round = 0; round <= kills; round++)
        {
            using var place = TempDirectory.InMemory();
            var scene = new OrphanFixture(place.Path);
            scene.Build("ada");
            var home = TreeSnapshot.Of(scene.InPlace!);
            var now = start;
            for (var day = 0; day < 14; day++, now = now.AddDays(1)) await scene.RunAsync(now);
            if (round == 0)
            {
                await scene.RunAsync(now, _ => Interlocked.Increment(ref most));
                Assert.Equal(home, TreeSnapshot.Of(Assert.Single(scene.Copies)));
                continue;
            }
            var last = chance.Next(1, most);
            if (OrphanWorker.Run(place.Path, now, last)) died++;
            var why = $"HOLDFAST_SEED={seed}, round {round}, call {last} of {most}";
            Assert.True(home == TreeSnapshot.Of(scene.InPlace ?? Assert.Single(scene.Trashed)), why);
            RunRecord run;
            // What never left its place is counted anew.
            do run = await scene.RunAsync(now = now.AddDays(1));
            while (scene.InPlace is not null && now < start.AddDays(60));
            Assert.True((run.State, run.Message) == (RunState.Succeeded, null), $"{why}: {run.Message}");
            Assert.True(home == TreeSnapshot.Of(Assert.Single(scene.Copies)), why);
        }
        output.WriteLine($"{kills} rounds, {died} killed at work, {most} calls (HOLDFAST_SEED={seed})");
        Assert.True(died >= kills / 2, $"only {died} of {kills} were killed at work");
    }
}
