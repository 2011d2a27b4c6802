using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A backup can be checked after its machine is lost.</summary>
[Trait("row", "N3")]
public sealed class VerifyBackupTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 30 }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_damaged_version_and_a_missing_file_are_named_with_their_snapshots()
    {
        await PrepareAsync();
        File.Delete(_stage.Place("holdfast.yaml"));
        Assert.Contains("3 file versions", await VerifyAsync(ExitCode.Done, "--read"), StringComparison.Ordinal);
        var version = Directory
            .GetFiles(_stage.Place("one/.holdfast/trash"), "a", SearchOption.AllDirectories)
            .Single();
        await File.WriteAllTextAsync(version, "firsT", TestContext.Current.CancellationToken);
        File.Delete(_stage.Place("one/b"));

        var listed = await VerifyAsync(ExitCode.Failed);
        var read = await VerifyAsync(ExitCode.Failed, "--read");

        Assert.Contains("deleted in the store; it is part of snapshots 1 to 2", listed, StringComparison.Ordinal);
        Assert.Contains("damaged; it is part of snapshot 1", read, StringComparison.Ordinal);
        Assert.Contains("2 of 3 file versions", read, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("catalog")]
    [InlineData("catalog-copy")]
    public async Task Damage_to_one_copy_of_the_catalog_is_named(string folder)
    {
        await PrepareAsync();
        await VerifyAsync(ExitCode.Done);
        var file = Directory.GetFiles(_stage.Place("one/.holdfast", folder), "*.gz").Min()!;
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);

        var told = await VerifyAsync(ExitCode.Failed);

        Assert.Contains($".holdfast/{folder}/{Path.GetFileName(file)}", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_without_a_catalog_is_not_called_intact() =>
        Assert.Contains("no intact catalog", await VerifyAsync(ExitCode.Failed), StringComparison.Ordinal);

    [Fact]
    public async Task A_drill_reads_the_catalog_after_the_state_is_lost_and_runs_continue()
    {
        _stage.Configure("keep: { days: 30 }", jobs: "  drill: { kind: restore-drill, store: one }");
        await PrepareAsync();

        var drill = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "drill", "--json"))[0];

        Assert.Equal(3, drill.GetProperty("tally").GetProperty("done").GetInt32());
        _stage.Write("data/a", "third");
        await _stage.DayAsync();
    }

    private Task<string> VerifyAsync(ExitCode expected, params string[] options) =>
        _stage.RunAsync(expected, ["verify", "--backup", "one", .. options]);

    private async Task PrepareAsync()
    {
        _stage.Write("data/a", "first");
        _stage.Write("data/b", "stays");
        await _stage.DayAsync();
        _stage.Write("data/a", "second");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), true);
    }
}
