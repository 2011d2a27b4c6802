using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Engine.Model;
using Holdfast.Tests.Engine;

namespace Holdfast.Tests.Adapters.Stores.Rclone;

public sealed class FlushWaitTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archived_file_is_read_back_only_when_its_server_has_had_time_to_flush_it(bool isBucket)
    {
        using var remote = new RcloneFixture(isBucket);
        await using var store = await remote.OpenAsync();
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "file = old");
        var run = await lab.Engine.RunAsync(lab.Request() with { Destination = store }, Cancellation);
        var pair = await lab.State.Baselines.FindPairAsync(run.Job, store.Facts.Uuid, Cancellation);
        var readback = new ArchiveReadback(lab.State, store, pair!, lab.Time);
        var row = (await readback.FindRowAsync(TreePath.From("file"), Cancellation))!;

        var check = readback.CheckAsync(run, row.Path, row.Hash!, Cancellation);
        if (!isBucket)
        {
            // A power cut, before the server has written it.
            await store.DeleteAsync((await store.StatAsync(row.Path, Cancellation))!, Cancellation);
            lab.Time.Advance(remote.Options.FlushWait);
        }

        Assert.Equal(isBucket ? null : "is missing", await check);
    }
}
