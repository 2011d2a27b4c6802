using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Engine;

/// <summary>Permissions are corrected while the tree is listed: no guard can refuse that.</summary>
public sealed class PermissionRunTests
{
    private const int Files = 6000;
    private const int Wrong = Modes.O600;
    private const int Right = Modes.O664;
    private static readonly PermissionRules Rules = new() { FileMode = ModeRule.Parse("664") };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("row", "L2")]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("lane", "slow")]
    public async Task A_run_that_is_cut_off_has_recorded_what_it_changed_and_the_next_one_completes_it(bool local)
    {
        Assert.SkipUnless(!local || Posix.IsRoot, "other users plan everything first");
        await using var lab = new EngineFixture(local);
        var tree = string.Join('\n', Enumerable.Range(0, Files).Select(i => $"d{i % 7}/f{i} mode=600 = x"));
        if (local) TreeBuilder.Build(lab.Destination.Facts.Location, tree);
        else await lab.BuildAsync(lab.Destination, tree);
        var faults = new Faults().Fail(StoreCall.SetMetadata, nth: 200, StoreFault.Unavailable, forEver: true);
        var cut = Request(lab) with { Destination = new FaultyStore(lab.Destination, faults) };

        await Assert.ThrowsAsync<StoreException>(() => lab.Engine.RunAsync(cut, Cancellation));

        var recorded = await lab.State.Runs.OutcomesAsync(cut.Run.Id, Cancellation).ToDictionaryAsync(outcome => outcome.Operation.Path, cancellationToken: Cancellation);
        var changed = await ChangedAsync(lab);
        Assert.InRange(changed.Count, 1, 250);
        // The rest was not even listed.
        Assert.InRange(recorded.Count, changed.Count, Files - 1);
        Assert.All(changed, path => Assert.Equal(Wrong, recorded[path].Operation.Destination!.Mode));

        var next = await lab.Engine.RunAsync(Request(lab), Cancellation);

        Assert.Equal((RunState.Succeeded, Files - changed.Count), (next.State, next.Tally.Metadata));
        Assert.Equal(Files, (await ChangedAsync(lab)).Count);
        // Also what was changed and not yet confirmed then can be undone now.
        recorded = await lab.State.Runs.OutcomesAsync(cut.Run.Id, Cancellation).ToDictionaryAsync(outcome => outcome.Operation.Path, cancellationToken: Cancellation);
        Assert.All(changed, path => Assert.Equal((OutcomeKind.Done, Wrong), (recorded[path].Kind, recorded[path].Before!.Mode)));
    }

    private static RunRequest Request(EngineFixture lab)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var request = lab.Request();
        return request with
        {
            Run = request.Run with { Job = "permissions", Kind = "permissions", Source = null },
            Source = null,
            Planner = new PermissionPlanner(Rules, lab.Destination.Facts.Fidelity),
            DetectsRenames = false,
            MayStream = true,
        };
    }

    private static async Task<List<TreePath>> ChangedAsync(EngineFixture lab) =>
        await lab.Destination.ListAsync(ListRequest.Everything, Cancellation).Where(entry => entry.IsFile && entry.Mode == Right).Select(entry => entry.Path).ToListAsync(Cancellation);
}
