using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A restore does not write over the copies that it reads.</summary>
[Trait("row", "L13")]
public sealed class RestoreIntoBackupTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("one/plan", "./one/one")]
    [InlineData("one", "./one")]
    [InlineData("one", "./")]
    public async Task A_target_that_overlaps_the_backup_is_refused(string path, string target)
    {
        await SaveAsync();

        var told = await _stage.RunAsync(
            ExitCode.Usage,
            ["restore", "--backup", "./one", path, "--at", "1", "--to", target, "--force"]
        );

        Assert.Contains("the backup itself", told, StringComparison.Ordinal);
        Assert.Equal(["one/plan=tuesday", "plan=tuesday"], _stage.Tree("one"));
    }

    [Fact]
    public async Task A_new_directory_on_the_disk_of_the_backup_is_allowed()
    {
        await SaveAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "./one", "plan", "--at", "1", "--to", "./one/new");

        Assert.Equal(["plan=monday"], _stage.Tree("one/new"));
    }

    private async Task SaveAsync()
    {
        foreach (var day in new[] { "monday", "tuesday" })
        {
            _stage.Write("data/plan", day);
            _stage.Write("data/one/plan", day);
            await _stage.DayAsync();
        }
    }
}
