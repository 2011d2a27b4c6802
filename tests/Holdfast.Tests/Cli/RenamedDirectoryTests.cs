using Holdfast.Contracts;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Cli;

/// <summary>What is in a renamed directory can be restored by its current name.</summary>
[Trait("row", "L13")]
public sealed class RenamedDirectoryTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 30 }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task It_comes_back_whole_and_with_its_modes()
    {
        await RenameAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:job", "--at", "1", "--to", "./back");

        Assert.Equal(["job/cur/deleted=1", "job/cur/moved=2", "job/edited=3"], _stage.Tree("back"));
        Assert.True(Directory.Exists(_stage.Place("back/job/new")));
        Assert.Equal(Modes.O700, (int)File.GetUnixFileMode(_stage.Place("back/job")));
    }

    [Fact]
    public async Task A_file_that_was_edited_meanwhile_comes_back_in_directories_as_they_were()
    {
        await RenameAsync();
        Directory.Delete(_stage.Place("data/job"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:job/edited", "--from", "one", "--at", "1");

        Assert.Equal(["edited=3"], _stage.Tree("data/job"));
        Assert.Equal(Modes.O700, (int)File.GetUnixFileMode(_stage.Place("data/job")));
    }

    private async Task RenameAsync()
    {
        _stage.Write("data/other", "0");
        _stage.Write("data/work/cur/deleted", "1");
        _stage.Write("data/work/cur/moved", "2");
        _stage.Write("data/work/edited", "3");
        Directory.CreateDirectory(_stage.Place("data/work/new"));
        File.SetUnixFileMode(_stage.Place("data/work"), (UnixFileMode)Modes.O700);
        await _stage.DayAsync();
        Directory.Move(_stage.Place("data/work"), _stage.Place("data/job"));
        File.Delete(_stage.Place("data/job/cur/deleted"));
        _stage.Write("data/job/edited", "later");
        await _stage.DayAsync();
    }
}
