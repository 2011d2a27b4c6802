using Holdfast.Daemon.Cluster.Copying;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

[Trait("row", "C3")]
public sealed class CopySlotsTests
{
    private readonly CopySlots _slots = new(1);

    [Fact]
    public async Task What_may_vanish_goes_first()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var first = await _slots.EnterAsync(3, cancellation);
        var ordinary = _slots.EnterAsync(3, cancellation).AsTask();
        var leaving = _slots.EnterAsync(0, cancellation).AsTask();
        first.Dispose();
        var next = await leaving;
        Assert.False(ordinary.IsCompleted);
        next.Dispose();
        (await ordinary).Dispose();
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(CopySlots.Leaving, 5)]
    public async Task Only_machines_that_are_about_to_end_keep_others_waiting_for_long(int urgency, int overtaking)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var slot = await _slots.EnterAsync(urgency, cancellation);
        var ordinary = _slots.EnterAsync(3, cancellation).AsTask();
        List<Task<IDisposable>> waiting = [ordinary, .. Enumerable.Range(0, 5).Select(_ => _slots.EnterAsync(urgency, cancellation).AsTask())];
        var order = new List<Task<IDisposable>>();
        while (waiting.Count > 0)
        {
            slot.Dispose();
            order.Add(await Task.WhenAny(waiting));
            waiting.Remove(order[^1]);
            slot = await order[^1];
        }
        Assert.Equal(overtaking, order.IndexOf(ordinary));
    }

    [Fact]
    public async Task Copies_that_take_long_let_as_many_others_run_and_no_more()
    {
        var (time, cancellation) = (new TestTime(), TestContext.Current.CancellationToken);
        var slots = new CopySlots(1, time);
        var stalled = await slots.EnterAsync(1, cancellation);
        var (second, third, fourth) = (Enter(), Enter(), Enter());
        time.Advance(CopySlots.Long - TimeSpan.FromSeconds(1));
        Assert.False(second.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));
        var large = await second;
        time.Advance(CopySlots.Long);
        Assert.False(third.IsCompleted);

        stalled.Dispose();
        var small = await third;
        large.Dispose();
        Assert.False(fourth.IsCompleted);
        small.Dispose();
        (await fourth).Dispose();

        Task<IDisposable> Enter() => slots.EnterAsync(1, cancellation).AsTask();
    }

    [Fact]
    public async Task Who_gave_up_takes_no_slot()
    {
        using var cancelled = new CancellationTokenSource();
        var first = await _slots.EnterAsync(0, TestContext.Current.CancellationToken);
        var waiting = _slots.EnterAsync(0, cancelled.Token).AsTask();
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        first.Dispose();
        first.Dispose();
        var again = _slots.EnterAsync(0, TestContext.Current.CancellationToken).AsTask();
        var late = _slots.EnterAsync(0, TestContext.Current.CancellationToken).AsTask();
        Assert.Equal((true, false), (again.IsCompleted, late.IsCompleted));
    }
}
