using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Engine.Model;

public sealed class PeriodicTaskTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly TestTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_pause_begins_when_the_step_has_ended()
    {
        var (start, steps) = (_time.GetUtcNow(), 0);
        var task = PeriodicTask.PollAsync(
            Minute,
            _time,
            () =>
            {
                _time.Advance(5 * Minute);
                return Task.FromResult(++steps == 2);
            },
            Cancellation
        );
        Assert.Equal((1, start + 6 * Minute), (steps, _time.NextDue));
        _time.Advance(Minute);
        await task;
        Assert.Equal((2, null), (steps, _time.NextDue));
    }

    [Fact]
    public async Task An_error_of_the_step_ends_the_task()
    {
        var task = PeriodicTask.RunLaterAsync(Minute, _time, () => throw new IOException("full"), Cancellation);
        Assert.False(task.IsCompleted);
        _time.Advance(Minute);
        await Assert.ThrowsAsync<IOException>(() => task);
    }

    [Fact]
    public async Task Cancellation_ends_the_pause()
    {
        using var stop = new CancellationTokenSource();
        var task = PeriodicTask.RunAsync(Minute, _time, () => Task.CompletedTask, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => task);
    }
}
