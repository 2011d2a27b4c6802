using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Cluster.Sets;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Sets;

[Trait("row", "C6")]
public sealed class SetListingTests
{
    [Fact]
    public async Task A_date_in_the_future_makes_a_set_neither_fresh_for_ever_nor_hides_later_files()
    {
        var time = new TestTime();
        var disk = new MemoryDisk("training", time);
        await using var store = new MemoryStore("training", disk);
        Add("future", disk.Now() * 2);
        time.Advance(TimeSpan.FromDays(7));
        Assert.Equal(TimeSpan.FromDays(7), await AgeAsync());

        Add("new", disk.Now());
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.FromHours(1), await AgeAsync());

        void Add(string name, long mtime)
        {
            var file = disk.NewNode(EntryKind.File);
            file.Mtime = mtime;
            disk.Attach(disk.Root, TreePath.From(name), file);
        }

        async Task<TimeSpan> AgeAsync() => (await SetListing.ReadAsync(store, TestContext.Current.CancellationToken)).AgeAt(time.GetUtcNow());
    }
}
