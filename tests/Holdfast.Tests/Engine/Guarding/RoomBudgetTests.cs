using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Guarding;

public sealed class RoomBudgetTests
{
    [Theory]
    [Trait("row", "N2")]
    [InlineData(1000, "film=900 a=10 b=20 c=30", 100, "a b c")]
    [InlineData(1000, "film=900 a=10 b=20 c=30", 2000, "film a b c")]
    [InlineData(1000, "x=600 y=700 z=900", 1300, "x y")]
    [InlineData(1000, "x=600 y=700 z=900 empty=0", 0, "empty")]
    [InlineData(1000, "x=600 empty=0", -5, "empty")]
    [InlineData(2, "film=900 a=10 b=20 c=30", 2000, "a b")]
    public void The_smallest_files_get_the_room(long inodes, string files, long room, string fitting)
    {
        var operations = files.Split(' ').Select(file => file.Split('=')).Select(file => Create(file[0], long.Parse(file[1], System.Globalization.CultureInfo.InvariantCulture))).ToList();
        var demand = new RoomDemand();
        operations.ForEach(demand.Add);

        var budget = new RoomBudget(demand, new Room(room, inodes));

        Assert.Equal(fitting, string.Join(' ', operations.Where(budget.Takes).Select(operation => operation.Path.ToString())));
        Assert.Equal(operations.Count == fitting.Split(' ').Length, demand.FitsIn(new Room(room, inodes)));
    }

    [Fact]
    public void The_newest_of_similar_files_gets_the_room()
    {
        var operations = Enumerable.Range(1, 3).Select(day => Create($"db-{day}", 600 + day, mtime: day)).ToList();
        var demand = new RoomDemand();
        operations.ForEach(demand.Add);

        var budget = new RoomBudget(demand, new Room(1000, 1000));

        Assert.Equal("db-3", Assert.Single(operations.FindAll(budget.Takes)).Path.ToString());
    }

    [Theory]
    [InlineData(1000, 100, "100 B free for new files")]
    [InlineData(2, 2000, "2 inodes free for new files")]
    [InlineData(0, 2000, "no inodes free")]
    public void What_is_scarce_is_named(long inodes, long room, string words)
    {
        var demand = new RoomDemand();
        foreach (var size in (int[])[10, 20, 900]) demand.Add(Create($"f{size}", size));

        Assert.Equal(words, new Room(room, inodes).Describe(demand));
    }

    [Fact]
    public void Replaced_files_need_inodes_for_themselves_and_for_their_directories_in_the_trash()
    {
        var demand = new RoomDemand();
        foreach (var path in (string[])["d/a", "d/b"]) demand.Add(Create(path, 1) with { Kind = OperationKind.Replace });

        Assert.Equal(new Room(0, 4), demand.LackIn(new Room(100, 0)));
    }

    private static Operation Create(string path, long size, long mtime = 0) =>
        new() { Kind = OperationKind.Create, Path = TreePath.From(path), Source = new Entry { Path = TreePath.From(path), Kind = EntryKind.File, Size = size, Mtime = mtime }, Reason = "" };
}
