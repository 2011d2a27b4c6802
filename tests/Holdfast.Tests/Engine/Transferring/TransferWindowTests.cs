using Holdfast.Engine.Transferring;
using Holdfast.TestKit;

namespace Holdfast.Tests.Engine.Transferring;

[Trait("row", "N16")]
public sealed class TransferWindowTests
{
    private readonly TestTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(125_000, 5)]
    [InlineData(1_250_000, 33)]
    public async Task As_many_transfers_run_at_once_as_the_network_carries_in_a_few_seconds(int speed, int expected)
    {
        const int Size = 400_000;
        var window = new TransferWindow(_time);
        for (var i = 0; i < 100; i++)
        {
            using var slot = await window.EnterAsync(Size, Cancellation);
            _time.Advance(TimeSpan.FromSeconds((double)Size / speed));
        }
        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(expected, Fill(window, Size));
    }

    [Fact]
    public async Task Large_files_are_joined_by_others_once_their_content_is_seen_to_flow()
    {
        var delivered = 0L;
        var window = new TransferWindow(_time, () => delivered);
        using var first = await window.EnterAsync(1L << 40, Cancellation);
        using var second = await window.EnterAsync(1L << 40, Cancellation);
        var third = window.EnterAsync(1L << 40, Cancellation).AsTask();
        Assert.False(third.IsCompleted);

        delivered = 10 << 20;
        window.Update();

        await Eventually.SoonAsync(third, "the third transfer to start");
    }

    [Fact]
    public async Task Small_files_never_wait_and_a_cancelled_transfer_takes_no_room()
    {
        var window = new TransferWindow(_time);
        var first = await window.EnterAsync(1L << 40, Cancellation);
        using var second = await window.EnterAsync(1L << 40, Cancellation);
        using var stop = new CancellationTokenSource();
        var cancelled = window.EnterAsync(1L << 40, stop.Token).AsTask();
        var last = window.EnterAsync(1L << 40, Cancellation).AsTask();
        Assert.True(window.EnterAsync(4096, Cancellation).AsTask().IsCompleted);

        await stop.CancelAsync();
        _time.Advance(TimeSpan.FromDays(365));
        first!.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Eventually.SoonAsync(last, "the last transfer to start");
    }

    private static int Fill(TransferWindow window, long size) =>
        Enumerable.Range(0, 100).Count(_ => window.EnterAsync(size, Cancellation).AsTask().IsCompleted);
}
