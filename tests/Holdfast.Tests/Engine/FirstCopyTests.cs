using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine;

/// <summary>Copies into a place with which nothing was agreed on yet: they are made while they are planned, but only where they surely fit.</summary>
public sealed class FirstCopyTests
{
    private const long Kibi = 1024;

    [Theory]
    [Trait("row", "N2")]
    [InlineData(25, 0)]
    [InlineData(31, 5)]
    public async Task What_fits_is_copied_and_the_rest_is_named(long roomKibi, double minFree)
    {
        await using var lab = new EngineFixture(room: roomKibi * Kibi);
        await lab.BuildAsync(lab.Source, "a random=10K:1\nd/b random=10K:2\nd/c random=10K:3");

        var run = await lab.RunAsync(guards: new GuardRules { MinFreePercent = minFree });

        Assert.Equal((RunState.Partial, 1L), (run.State, run.Tally.Failed));
        Assert.StartsWith("free-space: not enough space in the destination for 1 file with 10 kB: ", run.Message, StringComparison.Ordinal);
        Assert.Equal(["./", "a", "d/", "d/b"], await NamesAsync(lab));
        var failed = Assert.Single(await lab.State.Findings.OpenAsync("mirror", 10, TestContext.Current.CancellationToken)).Finding;
        Assert.Equal(("failed", "d/c"), (failed.Code, failed.Path.ToString()));
        Assert.StartsWith("destination: d/c: does not fit: 10 kB to write, ", failed.Message, StringComparison.Ordinal);
        Assert.Contains("of which the others take 20 kB", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "N11")]
    public async Task What_is_there_already_needs_no_room()
    {
        await using var lab = new EngineFixture(room: 35 * Kibi);
        await lab.BuildAsync(lab.Source, "a random=10K:1\nd/b random=10K:2\nd/c random=10K:3");
        await lab.BuildAsync(lab.Destination, "a random=10K:1\nd/b random=10K:2");

        var run = await lab.RunAsync(guards: new GuardRules { MinFreePercent = 10 });

        Assert.Equal((RunState.Succeeded, null, 1), (run.State, run.Message, run.Tally.Creates));
    }

    [Fact]
    [Trait("row", "D6")]
    public async Task A_run_that_takes_long_knows_how_much_there_is_to_copy()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a random=10K:1\nd/b random=20K:2");
        var request = lab.Request();
        (long Operations, long Bytes) total = default;
        var slow = new SlowPlanner(request.Planner, () =>
        {
            lab.Time.Advance(TimeSpan.FromSeconds(5));
            Assert.True(SpinWait.SpinUntil(() => request.Progress.TotalBytes > 0, TimeSpan.FromSeconds(30)));
            total = (request.Progress.TotalOperations, request.Progress.TotalBytes);
        });

        await lab.Engine.RunAsync(request with { Planner = slow }, TestContext.Current.CancellationToken);

        Assert.Equal((4, 30 * Kibi), total);
    }

    [Fact]
    [Trait("row", "D6")]
    public void A_total_that_documents_without_a_size_exceed_is_not_known()
    {
        var progress = new RunProgress { TotalBytes = 100 };
        progress.MovedBytes(100);
        Assert.Equal(100, progress.TotalBytes);
        progress.MovedBytes(1);
        Assert.Equal(0, progress.TotalBytes);
    }

    [Theory]
    [Trait("row", "L3")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Holes_of_a_sparse_file_need_no_room(bool first)
    {
        await using var lab = new EngineFixture(local: true);
        if (!first)
        {
            await lab.BuildAsync(lab.Source, "other = x");
            await lab.RunAsync();
        }
        await lab.BuildAsync(lab.Source, "sparse size=1T = head");

        var run = await lab.RunAsync();

        Assert.Equal((RunState.Succeeded, null), (run.State, run.Message));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task What_was_written_on_the_way_is_not_counted_again_as_still_to_be_written()
    {
        await using var lab = new EngineFixture(room: 125 * Kibi);
        await lab.BuildAsync(lab.Source, "big random=100K:1\none random=10K:2\ntwo => one");

        var run = await lab.RunAsync(guards: new GuardRules { MinFreePercent = 0 });

        Assert.Equal((RunState.Succeeded, null), (run.State, run.Message));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task What_a_first_run_would_overwrite_waits_and_the_rest_is_done()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a mode=600 = x\nb = y");
        await lab.BuildAsync(lab.Destination, "a mode=644 = x\nmine => a");
        var guards = new GuardRules { MaxOverwrite = new MassLimit(20, null) };

        var first = await lab.RunAsync(guards: guards);
        Assert.Equal(RunState.Refused, first.State);
        Assert.StartsWith("max-overwrite", first.Message, StringComparison.Ordinal);
        Assert.Contains("b", await NamesAsync(lab));
        var approved = await lab.Engine.ApplyPlanAsync(lab.Request(guards: guards) with { Run = first }, TestContext.Current.CancellationToken);
        Assert.Equal((RunState.Succeeded, null), (approved.State, approved.Message));
    }

    [Theory]
    [Trait("row", "N11")]
    [InlineData(35, 1)]
    [InlineData(25, 2)]
    public async Task The_source_is_scanned_once_where_all_that_its_file_system_holds_fits(long roomKibi, int scans)
    {
        await using var lab = new EngineFixture(room: roomKibi * Kibi);
        await lab.BuildAsync(lab.Source, "a random=10K:1\nd/b random=10K:2\nd/c random=10K:3");
        var source = new FaultyStore(lab.Source);

        await lab.Engine.RunAsync(lab.Request(guards: new GuardRules { MinFreePercent = 0 }) with { Source = source }, TestContext.Current.CancellationToken);

        Assert.Equal(scans, source.Faults.Count(StoreCall.List));
    }

    private static async Task<IReadOnlyList<string>> NamesAsync(EngineFixture lab) =>
        await lab.Destination.ListAsync(Holdfast.Engine.Abstractions.ListRequest.Everything, TestContext.Current.CancellationToken).Select(entry => entry.ToString()).ToListAsync(TestContext.Current.CancellationToken);

    // Does something before its first decision.
    private sealed class SlowPlanner(IPlanner planner, Action first) : IPlanner
    {
        private bool _hasBegun;

        public void Take(Change change, IPlanSink sink)
        {
            if (!_hasBegun) first();
            _hasBegun = true;
            planner.Take(change, sink);
        }

        public bool NeedsAcl(Change change) => planner.NeedsAcl(change);

        public void Finish(IPlanSink sink) => planner.Finish(sink);
    }
}
