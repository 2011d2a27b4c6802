using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Environments.Platform;

[Trait("row", "L6")]
public sealed class StoppedContainerTests : IDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly FakeSwitch _switch = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task One_that_an_interrupted_process_left_stopped_is_started_by_the_next()
    {
        var first = await StopAsync();
        // Nobody interferes as long as the first one is at work.
        Assert.Null(await StoppedContainer.RecoverAsync(_switch, _directory.Path, _time, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<EnvironmentException>(StopAsync);
        Assert.Equal(["stop backend"], _switch.Done);
        GC.KeepAlive(first);

        Kill();
        Assert.Equal("backend", await StoppedContainer.RecoverAsync(_switch, _directory.Path, _time, TestContext.Current.CancellationToken));
        Assert.Null(await StoppedContainer.RecoverAsync(_switch, _directory.Path, _time, TestContext.Current.CancellationToken));
        Assert.Equal(["stop backend", "stop backend", "start backend"], _switch.Done);
    }

    [Fact]
    public async Task Starting_is_tried_again_and_in_the_end_people_are_told_how()
    {
        var stopped = await StopAsync();
        _switch.FailingStarts = 10;
        var starting = Task.Run(async () => await stopped.DisposeAsync(), TestContext.Current.CancellationToken);
        for (var pause = 0; pause < 4; pause++)
        {
            await _time.TimersChanged.UntilAsync(() => _time.NextDue is not null, "a pause");
            _time.Advance(TimeSpan.FromSeconds(2));
        }
        Assert.Contains("docker start backend", (await Assert.ThrowsAsync<EnvironmentException>(() => starting)).Message, StringComparison.Ordinal);
        _switch.FailingStarts = 0;
        Assert.Equal("backend", await StoppedContainer.RecoverAsync(_switch, _directory.Path, _time, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Nothing_is_stopped_when_it_could_not_be_noted()
    {
        await Assert.ThrowsAnyAsync<IOException>(() => StoppedContainer.StopAsync(_switch, "backend", Path.Combine(_directory.Path, "missing"), null, _time, TestContext.Current.CancellationToken));
        Assert.Empty(_switch.Done);
    }

    // What a killed process held is free, and the note stays.
    private void Kill()
    {
        var note = StoppedContainer.NoteIn(_directory.Path);
        File.Delete(note);
        File.WriteAllText(note, "backend");
    }

    private Task<StoppedContainer> StopAsync() => StoppedContainer.StopAsync(_switch, "backend", _directory.Path, null, _time, TestContext.Current.CancellationToken);
}
