using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What restores suggest and preview is true.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class RestoreAdviceTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_backup_without_configuration_offers_an_earlier_version_by_a_command_that_works()
    {
        foreach (var content in new[] { "first", "second", "the third", "the fourth" })
        {
            _stage.Write("data/doc", content);
            await _stage.DayAsync();
        }
        var versions = Directory.GetFiles(_stage.Place("one", ".holdfast"), "doc", SearchOption.AllDirectories);
        File.WriteAllText(versions.Single(file => File.ReadAllText(file) == "second"), "rotten");

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--at", "2", "--to", "./back");

        var command = told.Split("run: holdfast ")[^1].Split('\n')[0];
        await _stage.RunAsync(ExitCode.Done, command.Split(' '));
        Assert.Equal(["doc=first"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_preview_does_not_count_files_that_look_identical_as_replaced()
    {
        _stage.Write("data/same", "same");
        _stage.Write("data/doc", "first");
        await _stage.DayAsync();
        _stage.Write("data/doc", "second");

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--exact", "-n");

        Assert.Contains("1 to replace", told, StringComparison.Ordinal);
        Assert.Contains("1 to verify", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Snapshots_takes_the_name_of_a_store_before_a_directory_of_that_name()
    {
        _stage.Write(
            "holdfast.yaml",
            """
            stores: { data: { kind: local, path: data }, two: { kind: local, path: one } }
            jobs: { backup: { kind: backup, from: data, to: two } }
            """
        );
        _stage.Write("data/doc", "first");
        await _stage.DayAsync();

        Assert.Single(BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "two", "--json")));
    }
}
