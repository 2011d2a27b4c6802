using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Daemon.Restoring;

public sealed class RestoredViewTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_count_beside_a_listing_does_not_change_the_number_of_deleted_files()
    {
        foreach (var name in new[] { "a", "b", "c" })
            _stage.Write($"data/{name}", name);
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/a"));
        File.Delete(_stage.Place("data/c"));
        _stage.Write("data/d", "d");
        await _stage.DayAsync();
        await using var state = SqliteStateDb.Open(_stage.Place("state"));
        await using var copies = LocalStore.Open("one", _stage.Place("one"), new LocalStoreOptions());
        var request = new RestoreRequest { Path = TreePath.Root };
        var past = new RestoredView(await SnapshotStore.OpenAsync(copies, state, request, null, Cancellation), request);
        var counting = ListRequest.Everything with { IsForTotals = true };

        await foreach (var _ in past.ListAsync(ListRequest.Everything, Cancellation))
            Assert.Equal(4, await past.ListAsync(counting, Cancellation).CountAsync(Cancellation));

        Assert.Equal(2, past.Deleted);
    }
}
