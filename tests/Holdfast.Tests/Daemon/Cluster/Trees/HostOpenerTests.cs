using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Trees;

/// <summary>How long copies wait for a host.</summary>
[Trait("row", "C2")]
public sealed class HostOpenerTests
{
    private readonly TestTime _time = new();
    private readonly HostOpener _opener;
    private TaskCompletionSource _answer = new();
    private int _attempts;

    public HostOpenerTests() => _opener = new HostOpener("games", OpenAsync, _time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task All_copies_together_wait_once_for_a_host_that_does_not_answer()
    {
        var watching = _opener.OpenAsync(Cancellation).AsTask();
        _time.Advance(HostOpener.Patience / 2);
        var first = OpenSoonAsync();
        _time.Advance(HostOpener.Patience / 2);
        Assert.Equal("the host does not answer", await FailureAsync(first));
        Assert.Equal("the host does not answer", await FailureAsync(OpenSoonAsync()));
        Assert.Equal((2, null), (_attempts, _opener.Problem));
        _time.Advance(HostOpener.Overdue - HostOpener.Patience);
        Assert.Equal("the host does not answer", _opener.Problem);

        _answer.SetResult();
        await using var watched = await watching;
        await using var copied = await OpenSoonAsync();
        Assert.Null(_opener.Problem);
    }

    [Fact]
    public async Task A_host_that_was_silent_is_tried_again_without_waiting_and_with_the_reason()
    {
        var watching = _opener.OpenAsync(Cancellation).AsTask();
        _time.Advance(TimeSpan.FromMinutes(2));
        _answer.SetException(new StoreException("games", TreePath.Root, StoreFault.Unavailable, "Connection timed out"));
        await FailureAsync(watching);

        _answer = new TaskCompletionSource();
        var copying = OpenSoonAsync();
        _time.Advance(HostOpener.Glance);

        Assert.Equal("Connection timed out", await FailureAsync(copying));
        Assert.Equal(2, _attempts);
    }

    [Fact]
    public async Task A_host_that_refused_at_once_is_waited_for_later()
    {
        _answer.SetException(new StoreException("games", TreePath.Root, StoreFault.Unavailable, "the directory does not exist"));
        Assert.Equal("the directory does not exist", await FailureAsync(OpenSoonAsync()));
        _time.Advance(TimeSpan.FromMinutes(2));

        _answer = new TaskCompletionSource();
        var copying = OpenSoonAsync();

        Assert.Equal(_time.GetUtcNow() + HostOpener.Patience, _time.NextDue);
        _answer.SetResult();
        await (await copying).DisposeAsync();
    }

    private Task<IStore> OpenSoonAsync() => _opener.OpenSoonAsync(Cancellation).AsTask();

    private static async Task<string> FailureAsync(Task<IStore> opening) =>
        (await Assert.ThrowsAsync<StoreException>(() => opening.WaitAsync(Eventually.Patience, Cancellation))).Cause;

    private async ValueTask<IStore> OpenAsync(CancellationToken cancellation)
    {
        _attempts++;
        await _answer.Task;
        return new MemoryStore("games", new MemoryDisk("games", _time));
    }
}
