using Holdfast.Daemon.Jobs.Running;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs;

public sealed class HookTurnsTests
{
    [Fact]
    public async Task A_destination_that_hangs_holds_up_only_its_job_and_only_for_a_while()
    {
        var time = new TestTime();
        var (turns, length) = (new HookTurns(time), TimeSpan.FromMinutes(15));
        var hanging = new TaskCompletionSource<int>();
        var first = Run("job", "far", hanging.Task);
        var second = Run("job", "near", Task.FromResult(2));

        Assert.Equal(3, await Run("other", "near", Task.FromResult(3)));
        Assert.False(second.IsCompleted);
        time.Advance(length);
        Assert.Equal(2, await second);
        hanging.SetResult(1);
        Assert.Equal(1, await first);

        Task<int> Run(string job, string destination, Task<int> work) =>
            turns.RunAsync(job, destination, length, () => work, TestContext.Current.CancellationToken);
    }
}
