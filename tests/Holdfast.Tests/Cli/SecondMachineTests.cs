using Holdfast.Contracts;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Cli;

/// <summary>Reading a backup gives no right to write to it, and takes none away.</summary>
[Trait("row", "N13")]
public sealed class SecondMachineTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public SecondMachineTests()
    {
        File.WriteAllText(
            _stage.Place("holdfast.yaml"),
            """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { kind: backup, from: data, to: one } }
            """
        );
        _stage.Write("data/file", "first");
    }

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_rehearsal_on_another_machine_changes_nothing_in_the_backup()
    {
        await _stage.DayAsync();
        MakeWriterAnotherMachine();
        Exchange();
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");
        _stage.Write("data/file", "test data");

        var told = await _stage.RunAsync(ExitCode.StoreUnavailable, "run");

        Assert.Contains("holdfast stores take-over one", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.StoreUnavailable, "purge", "one:file");
        Assert.Equal(["file=first"], _stage.Tree("one"));
        Exchange();
        await _stage.DayAsync();
    }

    [Fact]
    public async Task A_machine_that_rehearsed_restores_and_continues_what_was_saved_since()
    {
        await _stage.DayAsync();
        Exchange();
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");
        Exchange();
        _stage.Write("data/file", "second");
        await _stage.DayAsync();
        MakeWriterAnotherMachine();
        Exchange();

        Assert.Equal(2, await CountSnapshotsAsync());
        await _stage.RunAsync(ExitCode.Done, "stores", "take-over", "one");
        await _stage.RunAsync(ExitCode.Refused, "run");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--exact");
        Assert.Equal(["file=second"], _stage.Tree("data"));
        _stage.Write("data/file", "third");
        await _stage.DayAsync();
        Assert.Equal(3, await CountSnapshotsAsync());
    }

    [Fact]
    public async Task The_last_snapshot_is_that_of_the_store_although_the_state_knows_only_earlier_ones()
    {
        await _stage.DayAsync();
        Exchange();
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");
        _stage.Write("data/file", "second");
        await _stage.DayAsync();
        Exchange();

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(["file=second"], _stage.Tree("back"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--exact");
        await _stage.RunAsync(ExitCode.StoreUnavailable, "run");
    }

    [Fact]
    public async Task A_machine_goes_on_whose_state_was_lost_after_a_run_that_asked()
    {
        await _stage.DayAsync();
        Exchange();
        await _stage.RunAsync(ExitCode.Refused, "run");
        Directory.Delete(_stage.Place("state"), true);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");

        await _stage.RunAsync(ExitCode.Done, "run");
    }

    private async Task<int> CountSnapshotsAsync() =>
        BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json")).Length;

    private void MakeWriterAnotherMachine()
    {
        var path = _stage.Place("one/.holdfast/writers", WriterRecord.FileName);
        var record = WriterRecord.Read(File.ReadAllBytes(path))! with { Installation = new("other", "server") };
        File.WriteAllBytes(path, record.Write());
    }

    // Goes on with the state and the source of the other machine.
    private void Exchange()
    {
        foreach (var path in new[] { _stage.Place("state"), _stage.Place("data") })
        {
            Directory.Move(path, path + ".this");
            if (Directory.Exists(path + ".other"))
                Directory.Move(path + ".other", path);
            Directory.Move(path + ".this", path + ".other");
        }
        Directory.CreateDirectory(_stage.Place("data"));
    }
}
