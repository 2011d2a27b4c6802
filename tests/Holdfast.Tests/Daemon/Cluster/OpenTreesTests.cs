using System.Globalization;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster;

public sealed class OpenTreesTests : ISharedTrees, ISharedTree
{
    private static readonly TreeId Tree = new("node", "games");
    private readonly TestTime _time = new();
    private int _opened;

    [Fact]
    public async Task A_node_can_read_each_of_many_changes_at_once()
    {
        await using var trees = new OpenTrees(this, _time);
        for (var i = 0; i < 200; i++)
        {
            using var lease = await OpenAsync(trees, i);
            Assert.NotNull(lease.Store);
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }
        // The listing and the contents after it come from one store.
        using var last = await OpenAsync(trees, 199);
        Assert.Equal(200, _opened);
    }

    [Fact]
    public async Task What_is_being_read_stays_open_and_more_is_refused()
    {
        await using var trees = new OpenTrees(this, _time);
        var leases = new List<OpenTrees.Lease>();
        var refused = await Assert.ThrowsAsync<PeerRefusedException>(async () =>
        {
            while (leases.Count < 1000) leases.Add(await OpenAsync(trees, leases.Count));
        });
        Assert.Contains("too many trees", refused.Message, StringComparison.Ordinal);
        foreach (var lease in leases) Assert.NotNull(await lease.Store.StatAsync(TreePath.Root, TestContext.Current.CancellationToken));

        leases[7].Dispose();
        using var next = await OpenAsync(trees, 1000);
        Assert.NotNull(next.Store);
        foreach (var lease in leases) lease.Dispose();
    }

    [Fact]
    public async Task A_new_reading_closes_earlier_ones_that_are_no_longer_used()
    {
        await using var trees = new OpenTrees(this, _time);
        (await OpenAsync(trees, 1)).Dispose();
        using var running = await OpenAsync(trees, 2);
        _time.Advance(TimeSpan.FromSeconds(10));
        (await OpenAsync(trees, 3)).Dispose();

        (await OpenAsync(trees, 2)).Dispose();
        Assert.Equal(3, _opened);
        (await OpenAsync(trees, 1)).Dispose();
        Assert.Equal(4, _opened);
    }

    ISharedTree? ISharedTrees.Find(TreeId tree) => this;

    ValueTask<IStore> ISharedTree.OpenAsync(CancellationToken cancellation)
    {
        _opened++;
        return ValueTask.FromResult<IStore>(new MemoryStore("games", new MemoryDisk("games", _time)));
    }

    ValueTask<TreeChanges> ISharedTree.ChangesAsync(TreePosition? after, TimeSpan patience, CancellationToken cancellation) => throw new NotSupportedException();

    private static ValueTask<OpenTrees.Lease> OpenAsync(OpenTrees trees, int reading) =>
        trees.OpenAsync("holder", Tree, reading.ToString(CultureInfo.InvariantCulture), TestContext.Current.CancellationToken);
}
