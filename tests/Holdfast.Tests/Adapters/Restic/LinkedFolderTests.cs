using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The packs of a repository were moved to another disk, and a link leads there.</summary>
public sealed class LinkedFolderTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task Backups_and_restores_follow_the_link()
    {
        await MovePacksAsync();
        Stage.Write("data/second", "2");

        await Stage.DayAsync();

        await _repository.AssertSavedAsync();
        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--to", "./restored");
        Assert.Equal(["first=1", "second=2"], Stage.Tree("restored"));
    }

    [Fact]
    public async Task A_missing_disk_is_not_taken_for_lost_packs()
    {
        await MovePacksAsync();
        Directory.Move(Stage.Place("big"), Stage.Place("away"));

        var (code, told) = await Stage.TryAsync("run");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("this link leads to no directory", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_link_of_a_user_to_a_directory_of_another_is_refused()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await MovePacksAsync();
        Tools.Run("chown", "-h", "1501", Stage.Place("one/data"));
        Stage.Write("data/second", "2");
        var before = Stage.Tree("big").Length;

        var (code, told) = await Stage.TryAsync("run");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("this link belongs to user 1501", told, StringComparison.Ordinal);
        Assert.Equal(before, Stage.Tree("big").Length);
    }

    private async Task MovePacksAsync()
    {
        Stage.Write("data/first", "1");
        await Stage.DayAsync();
        Directory.Move(Stage.Place("one/data"), Stage.Place("big"));
        File.CreateSymbolicLink(Stage.Place("one/data"), "../big");
    }
}
