using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Running;

public sealed class ScopedSnapshotTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("c = 3")]
    [InlineData(null)]
    public async Task Snapshots_are_changing_while_changes_wait_and_exact_when_none_is_left(string? last)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "first = 0");
        var job = (await lab.RunAsync()).Job;

        await RunAsync("a", "a = 1", isBehind: true);
        await RunAsync("b", "b = 2", isBehind: true);
        await RunAsync("c", last, isBehind: false);

        var pair = await lab.State.Baselines.FindPairAsync(job, lab.Destination.Facts.Uuid, Cancellation);
        var snapshots = await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 10, Cancellation);
        Assert.Equal([true, false, false, true], snapshots.Select(snapshot => snapshot.IsExact));
        Assert.All(snapshots, snapshot => Assert.True(snapshot.IsComplete));

        async Task RunAsync(string name, string? tree, bool isBehind)
        {
            if (tree is not null)
                await lab.BuildAsync(lab.Source, tree);
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var scope = Scope.Of([new ScopeItem(TreePath.From(name), false)]);
            await lab.Engine.RunAsync(lab.Request() with { Scope = scope, IsBehind = () => isBehind }, Cancellation);
        }
    }
}
