using Holdfast.Adapters.Networking;

namespace Holdfast.Tests.Adapters.Networking;

public sealed class TransferTurnsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(2, 0, true)]
    [InlineData(3, 0, false)]
    [InlineData(3, 3, true)]
    public async Task Transfers_take_turns_after_repeated_breaks_until_some_have_succeeded(
        int attempt,
        int successes,
        bool isParallel
    )
    {
        using var turns = new TransferTurns();
        await QuickAsync(attempt);
        for (var i = 0; i < successes; i++)
            await QuickAsync(1);
        var end = new TaskCompletionSource<bool>();

        var slow = turns.RunAsync(new Try(1), () => end.Task, Cancellation);
        var next = QuickAsync(1);

        Assert.Equal(isParallel, next.IsCompleted);
        end.SetResult(true);
        await Task.WhenAll(slow, next);

        Task QuickAsync(int number) => turns.RunAsync(new Try(number), () => Task.FromResult(true), Cancellation);
    }
}
