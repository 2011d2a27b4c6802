using System.Text;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Daemon.Restoring;

/// <summary>A job replaces and removes copies while they are being restored.</summary>
[Trait("row", "L13")]
public sealed class ReplacedMeanwhileTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_file_that_a_run_replaces_meanwhile_is_restored_as_it_was()
    {
        _stage.Write("data/notes", "first");
        await _stage.DayAsync();
        await using var state = SqliteStateDb.Open(_stage.Place("state"));
        await using var copies = LocalStore.Open("one", _stage.Place("one"), new LocalStoreOptions());
        var (path, now) = (TreePath.From("notes"), _stage.Time.GetUtcNow());
        var request = new RestoreRequest { Path = path, At = now };
        var past = new RestoredView(await SnapshotStore.OpenAsync(copies, state, request, null, Cancellation), request);
        var download = await FileDownload.OpenAsync(past, path, now, [], Cancellation);
        _stage.Time.Advance(TimeSpan.FromHours(1));
        _stage.Write("data/notes", "second, and longer");
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
        Assert.Equal("second, and longer", _stage.Read("one/notes"));

        using var restored = new MemoryStream();
        await download.SendAsync(restored, Cancellation);

        Assert.Equal("first", Encoding.UTF8.GetString(restored.ToArray()));
    }
}
