using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Tests.Engine.Planning;

/// <summary>Which archived files are removed from the source.</summary>
[Trait("row", "C10")]
public sealed class ArchivePlannerTests
{
    private const long Second = 1_000_000_000;
    private readonly ArchivePlanner _planner = new(modifiedBefore: 1000 * Second, most: 3);

    [Fact]
    public void The_oldest_go_first_and_no_more_than_necessary()
    {
        foreach (var mtime in (long[])[500, 300, 400, 200]) Take(File($"f{mtime}", mtime));
        Assert.Equal(["f200", "f300", "f400"], Chosen(null));
        Assert.Equal(["f200", "f300"], Chosen(15));
        Assert.Empty(Chosen(0));
        Assert.Equal(3, _planner.Choose(15, new HashSet<TreePath> { TreePath.From("f200") }).Count);
        Assert.Equal(4, _planner.SourceFiles);
        Assert.Equal((4, 40), (_planner.Removable, _planner.RemovableBytes));
    }

    [Fact]
    public void Only_what_is_old_and_as_it_was_copied_goes()
    {
        var file = File("f", 100);
        Take(File("young", 1000));
        Take(file, copy => copy with { Hash = null });
        Take(file, copy => copy with { VerifiedAt = -1 });
        Take(file, copy => copy with { Size = 11 });
        Take(file, copy => copy with { Source = copy.Source with { Ctime = 7 } });
        _planner.Take(file, null);
        Assert.Empty(Chosen(null));
    }

    [Fact]
    public void A_file_with_an_older_date_counts_from_when_it_was_created()
    {
        Take(File("unpacked", 100) with { Btime = 1200 * Second });
        Take(File("unpacked long ago", 100) with { Btime = 950 * Second });
        Take(File("without a time of creation", 100) with { Ctime = 1200 * Second });
        Assert.Equal(["unpacked long ago"], Chosen(null));
    }

    [Fact]
    public void A_repository_of_git_stays_whole_while_it_is_used()
    {
        foreach (var (name, head) in new[] { ("ended.git", 200), ("used/.git", 1200) })
        {
            _planner.Take(File(name, 100) with { Kind = EntryKind.Directory }, null);
            Take(File($"{name}/config", 100));
            Take(File($"{name}/refs/main", head));
        }
        Assert.Equal(["ended.git/config", "ended.git/refs/main"], Chosen(null));
    }

    [Theory]
    [InlineData("keys", false)]
    [InlineData("hints.7", false)]
    [InlineData("notes", true)]
    public void A_repository_of_restic_or_borg_stays_whole_while_it_is_used(string sign, bool isRemoved)
    {
        Take(File("r/config", 100));
        _planner.Take(File("r/data", 100) with { Kind = EntryKind.Directory }, null);
        Take(File("r/data/00/new", 1200));
        _planner.Take(File($"r/{sign}", 100), null);
        Assert.Equal(isRemoved, Chosen(null).Contains("r/config"));
    }

    private static Entry File(string name, long mtime) => new() { Path = TreePath.From(name), Kind = EntryKind.File, Size = 10, Mtime = mtime * Second, Inode = 5 };

    private string[] Chosen(long? bytes) => [.. _planner.Choose(bytes).Select(file => file.Source.Path.ToString())];

    private void Take(Entry file, Func<BaselineEntry, BaselineEntry>? change = null)
    {
        var copy = new BaselineEntry { Path = file.Path, Kind = EntryKind.File, Size = file.Size, Hash = ContentHash.Empty, Source = Stamp.Of(file), Destination = Stamp.Of(file), VerifiedAt = 1 };
        _planner.Take(file, change?.Invoke(copy) ?? copy);
    }
}
