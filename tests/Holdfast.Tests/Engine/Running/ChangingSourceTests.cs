using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine.Running;

public sealed class ChangingSourceTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("before it is listed")]
    [InlineData("while it is read")]
    public async Task A_full_scan_is_not_exact_if_a_file_changes_after_it_began(string when)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = 1\nb = 2");
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var source = new FaultyStore(lab.Source);
        var request = lab.Request() with { Source = source };
        if (when == "before it is listed")
            Change();
        else
            source.Faults.WhileReading(TreePath.From("b"), Change);

        var run = await lab.Engine.RunAsync(request, Cancellation);
        await lab.RunAsync();
        await lab.RunAsync();

        Assert.Equal(RunState.Succeeded, run.State);
        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var snapshots = await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 10, Cancellation);
        Assert.Equal([(true, false), (false, true)], snapshots.Select(one => (one.IsExact, one.IsChanging)));

        void Change()
        {
            if (lab.Time.GetUtcNow() > request.Run.Started)
                return;
            lab.Time.Advance(TimeSpan.FromSeconds(1));
            ((MemoryStore)lab.Source).Disk.EditInPlace(TreePath.From("b"), "3"u8);
        }
    }
}
