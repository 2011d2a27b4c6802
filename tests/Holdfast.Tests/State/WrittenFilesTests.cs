using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.State;

public sealed class WrittenFilesTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Only_old_files_on_the_list_that_nobody_changed_are_removed()
    {
        var list = new WrittenFiles(_directory.Path, "reports");
        var (old, changed, young, foreign, gone) = (Make("old"), Make("changed"), Make("young"), Make("foreign"), Make("gone"));
        foreach (var file in new[] { old, changed, young, gone }) list.Add(file, WrittenFiles.StampOf(file));
        File.AppendAllText(changed, "more");
        File.Delete(gone);

        // What one process wrote, the next one removes.
        var removed = new WrittenFiles(_directory.Path, "reports").RemoveOld(file => file != young);

        Assert.Equal([old], removed);
        Assert.True(File.Exists(changed) && File.Exists(young) && File.Exists(foreign));
        Assert.Equal([young], list.All().Keys);
    }

    [Fact]
    public void A_file_without_a_stamp_stays_until_it_is_forgotten()
    {
        var list = new WrittenFiles(_directory.Path, "logs");
        list.Add(Make("current"));
        Assert.Empty(list.RemoveOld(_ => true));
        Assert.Equal([Place("current")], list.All().Keys);
        list.Forget([Place("current")]);
        Assert.Empty(list.All());
    }

    [Fact]
    public void A_list_of_a_newer_version_is_refused()
    {
        File.WriteAllText(Place("written-logs"), "2\0");
        Assert.Contains("newer version", Assert.Throws<IOException>(() => new WrittenFiles(_directory.Path, "logs").All()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0\0\0")]
    [InlineData("q\0stamp\0name\0")]
    public void A_damaged_list_begins_anew(string content)
    {
        File.WriteAllText(Place("written-logs"), content);
        var list = new WrittenFiles(_directory.Path, "logs");

        list.Add("new");

        Assert.Equal(["new"], list.All().Keys);
    }

    private string Place(string name) => Path.Combine(_directory.Path, name);

    private string Make(string name)
    {
        File.WriteAllText(Place(name), name);
        return Place(name);
    }
}
