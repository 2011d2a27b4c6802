using Holdfast.Adapters.Networking;

namespace Holdfast.Tests.Adapters.Networking;

public sealed class TransferTurnsTests
{
    private const long Large = 1 << 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // In the history, x is a break, r a refusal, and o a success.
    [Theory]
    [InlineData("xx", Large, true)]
    [InlineData("xxx", Large, false)]
    [InlineData("xxx", 100, true)]
    [InlineData("xxox", Large, true)]
    [InlineData("rrr", Large, true)]
    [InlineData("xxxooo", Large, false)]
    [InlineData("xxxoooo", Large, true)]
    [InlineData("xxxoooxo", Large, false)]
    public async Task Transfers_take_turns_after_repeated_breaks_until_some_have_succeeded(
        string history,
        long bytes,
        bool isParallel
    )
    {
        var turns = new TransferTurns(error => error is TimeoutException);
        foreach (var outcome in history)
        {
            var attempt = outcome switch
            {
                'x' => Task.FromException<bool>(new TimeoutException()),
                'r' => Task.FromException<bool>(new IOException()),
                _ => Task.FromResult(true),
            };
            var error = await Record.ExceptionAsync(() => turns.RunAsync(Large, () => attempt, Cancellation));
            Assert.Same(attempt.Exception?.InnerException, error);
        }
        var end = new TaskCompletionSource<bool>();

        var slow = turns.RunAsync(Large, () => end.Task, Cancellation);
        var next = turns.RunAsync(bytes, () => Task.FromResult(true), Cancellation);

        Assert.Equal(isParallel, next.IsCompleted);
        end.SetResult(true);
        await Task.WhenAll(slow, next);
    }
}
