using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>A restore that tries files again forgets nothing of its first attempt.</summary>
public sealed class RepeatedRestoreTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task All_names_of_a_file_come_back_with_it_from_the_next_copy()
    {
        await BackUpLinksAsync();
        File.Delete(_stage.Place("one/a"));

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./back");

        Assert.Equal(["a=same", "b=same", "c=same", "other=other"], _stage.Tree("back"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("lane", "slow")]
    public async Task Nothing_is_lost_while_a_restore_waits_for_a_run_that_was_killed(bool hasConflict)
    {
        await BackUpLinksAsync();
        _stage.Write("data/later", "makes a run");
        await _stage.DayAsync();
        await KillLastRunAsync();
        // It had found the content unchanged, and only set the time.
        File.SetLastWriteTimeUtc(_stage.Place("one/a"), DateTime.UnixEpoch);
        if (hasConflict)
            _stage.Write("back/other", "in the way");

        var (code, told) = await RestoreBesideRunAsync();

        Assert.Contains("trying them again", told, StringComparison.Ordinal);
        Assert.Equal(hasConflict ? ExitCode.Failed : ExitCode.Done, code);
        Assert.Equal(["a=same", "b=same", "c=same"], _stage.Tree("back").Take(3));
    }

    [Fact]
    public async Task A_restore_does_not_wait_for_a_file_that_a_run_has_renamed()
    {
        await BackUpLinksAsync();
        _stage.Write("data/later", "makes a run");
        await _stage.DayAsync();
        await KillLastRunAsync();
        File.Move(_stage.Place("one/other"), _stage.Place("one/renamed"));

        var (code, told) = await RestoreBesideRunAsync();

        Assert.DoesNotContain("trying them again", told, StringComparison.Ordinal);
        Assert.Equal((ExitCode.Done, "other"), (code, _stage.Read("back/other")));
    }

    private async Task<(ExitCode Code, string Told)> RestoreBesideRunAsync()
    {
        // As the next run would.
        using var held = Holdfast.State.StateLock.TryAcquire(_stage.Place("state"));
        var restore = _stage.TryAsync("restore", "one:.", "--at", "1", "--to", "./back");
        await Eventually.PollAsync(
            () =>
            {
                _stage.Time.Advance(TimeSpan.FromSeconds(1));
                return Task.FromResult(restore.IsCompleted);
            },
            isCompleted => isCompleted,
            _ => "the restore ends"
        );

        return await restore;
    }

    private async Task BackUpLinksAsync()
    {
        _stage.Write("data/a", "same");
        _stage.Write("data/other", "other");
        foreach (var name in new[] { "b"u8.ToArray(), "c"u8.ToArray() })
            Posix.Link(Posix.Join(_stage.Place("data"), "a"u8), Posix.Join(_stage.Place("data"), name));
        await _stage.DayAsync();
    }

    // A process that is killed leaves its run recorded as running.
    private async Task KillLastRunAsync()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var state = Holdfast.State.SqliteStateDb.Open(_stage.Place("state"));
        var run = (await state.Runs.ListAsync("backup", 10, cancellation)).First(one => one.Destination == "one");
        await state.Runs.UpdateAsync(run with { State = RunState.Running, Ended = null }, cancellation);
    }
}
