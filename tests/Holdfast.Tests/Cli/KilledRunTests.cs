using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Tests.Cli;

/// <summary>What commands show after a run was killed, before the next one records its end.</summary>
public sealed class KilledRunTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("status")]
    [InlineData("history")]
    public async Task It_is_shown_as_interrupted_beside_the_run_before(string command)
    {
        _stage.Write("data/file", "first");
        await _stage.DayAsync();
        _stage.Write("data/file", "second");
        await _stage.DayAsync();
        await using (var state = SqliteStateDb.Open(_stage.Place("state")))
        {
            var last = Assert.Single(await state.Runs.ListAsync(null, 1, TestContext.Current.CancellationToken));
            await RunLifecycle.AmendAsync(state.Runs, last with { State = RunState.Running, Ended = null });
        }

        var (code, told) = await _stage.TryAsync(command);

        Assert.NotEqual(ExitCode.Usage, code);
        Assert.Contains("interrupted: the process ended during the run", told, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"  running  |never run", told);
    }
}
