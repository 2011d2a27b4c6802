namespace Holdfast.Engine.Model;

/// <summary>
/// Repeats a step. The pause begins when the step has ended, so steps never overlap and a slow one is not followed by
/// a burst. An exception of the step, or cancellation, ends the task.
/// </summary>
public static class PeriodicTask
{
    /// <summary>Runs a step now and after each interval.</summary>
    public static Task RunAsync(
        TimeSpan interval,
        TimeProvider time,
        Func<Task> step,
        CancellationToken cancellation
    ) =>
        RunAsync(
            time,
            async () =>
            {
                await step();
                return interval;
            },
            cancellation
        );

    /// <summary>Runs a step after each interval, but not now.</summary>
    public static async Task RunLaterAsync(
        TimeSpan interval,
        TimeProvider time,
        Func<Task> step,
        CancellationToken cancellation
    )
    {
        await Task.Delay(interval, time, cancellation);
        await RunAsync(interval, time, step, cancellation);
    }

    /// <summary>Runs a step now and after each interval, until it returns true.</summary>
    public static Task PollAsync(
        TimeSpan interval,
        TimeProvider time,
        Func<Task<bool>> isDone,
        CancellationToken cancellation
    ) => RunAsync(time, async () => await isDone() ? null : interval, cancellation);

    /// <summary>Runs a step that returns the pause until its next run, or null to end.</summary>
    public static async Task RunAsync(TimeProvider time, Func<Task<TimeSpan?>> step, CancellationToken cancellation)
    {
        while (await step() is { } pause)
            await Task.Delay(pause, time, cancellation);
    }
}
