using Holdfast.Adapters.Stores;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Adapters.Stores;

public sealed class ReadAheadWalkTests
{
    private int _listings;

    [Fact]
    public async Task A_directory_that_is_listed_but_never_found_is_reported()
    {
        var entries = await WalkAsync(listedTimes: int.MaxValue);

        Assert.All(entries.Skip(1), entry => Assert.NotNull(entry.Unlisted));
    }

    [Fact]
    public async Task Directories_that_were_deleted_meanwhile_cost_one_more_listing_and_are_not_reported()
    {
        var entries = await WalkAsync(listedTimes: 1);

        Assert.All(entries.Skip(1), entry => Assert.True(entry is { IsUnexamined: true, Unlisted: null }));
        Assert.Equal(2, _listings);
    }

    private static Entry Directory(TreePath path) => new() { Path = path, Kind = EntryKind.Directory };

    private async Task<List<Entry>> WalkAsync(int listedTimes)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var walk = new ReadAheadWalk(
            (directory, _, _) => Task.FromResult((List(directory), (string?)null)),
            1,
            4
        );
        var entries = await walk.WalkAsync(Directory(TreePath.Root), true, cancellation).ToListAsync(cancellation);
        Assert.Equal(3, entries.Count);
        return entries;

        List<Entry>? List(Entry directory) =>
            !directory.Path.IsRoot ? null
            : ++_listings > listedTimes ? []
            : [Directory(TreePath.From("a")), Directory(TreePath.From("b"))];
    }
}
