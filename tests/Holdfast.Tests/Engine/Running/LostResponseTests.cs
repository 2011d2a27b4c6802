using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Engine.Transferring;

namespace Holdfast.Tests.Engine.Running;

public sealed class LostResponseTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(StoreFault.Transient)]
    [InlineData(StoreFault.NotFound)]
    public async Task A_file_that_was_replaced_without_a_response_becomes_a_version_in_the_next_run(StoreFault fault)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "doc = first");
        await lab.RunAsync();
        await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From("doc"), Cancellation))!, Cancellation);
        await lab.BuildAsync(lab.Source, "doc = the second");
        var destination = new FaultyStore(lab.Destination);
        destination.Faults.Fail(StoreCall.Publish, fault: fault, afterTheFact: true);
        var failed = await lab.Engine.RunAsync(
            lab.Request() with
            {
                Destination = new FarStore(destination, meet: 1),
            },
            Cancellation
        );

        var next = await lab.RunAsync();

        Assert.Equal((RunState.Partial, RunState.Succeeded), (failed.State, next.State));
        var versions = await lab
            .State.Versions.OfStoreAsync(lab.Destination.Facts.Uuid, Cancellation)
            .ToListAsync(Cancellation);
        Assert.Equal("first".Length, Assert.Single(versions).Was!.Size);
    }
}
