using Holdfast.Contracts;
using Holdfast.Engine.Recording;

namespace Holdfast.Tests.Cli;

/// <summary>Who asks for the latest snapshot does not get an earlier one with exit code 0.</summary>
[Trait("row", "N7")]
public sealed class LostCatalogEndTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_newest_file_of_a_catalog_is_named_if_it_is_lost(bool onlyDeletes)
    {
        _stage.Write("data/a", "old");
        _stage.Write("data/b", "other");
        await _stage.DayAsync();
        if (onlyDeletes)
            File.Delete(_stage.Place("data/b"));
        else
            _stage.Write("data/a", "newer");
        await _stage.DayAsync();
        var newest = Directory.GetFiles(_stage.Place("one/.holdfast/catalog")).Max()!;
        File.Delete(newest);
        _stage.LoseCatalogCopy();
        Directory.Delete(_stage.Place("state"), true);

        var ofBackup = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back");
        var ofStore = await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--at", "last", "--to", "./last");

        Assert.Contains(Path.GetFileName(newest), ofBackup, StringComparison.Ordinal);
        Assert.Contains(Path.GetFileName(newest), ofStore, StringComparison.Ordinal);
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./repaired");
        Assert.Equal(_stage.Tree("data"), _stage.Tree("repaired"));
    }

    [Fact]
    public async Task A_lost_catalog_is_named_beside_that_of_another_job()
    {
        _stage.Write("data/a", "first job");
        await _stage.DayAsync();
        var lost = new CatalogFile("other-12345678", 1, 1, 1, IsLast: true);
        var head = _stage.Place("one/.holdfast/writers", lost.Catalog + CatalogHead.Suffix);
        await File.WriteAllBytesAsync(head, CatalogHead.Write(lost), TestContext.Current.CancellationToken);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back");

        Assert.Contains(lost.Name, told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_that_changed_nothing_after_a_lost_state_is_not_taken_for_a_killed_one()
    {
        _stage.Write("data/a", "same");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), true);
        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");

        Assert.DoesNotContain("did not end", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_restore_of_an_incomplete_snapshot_fails()
    {
        _stage.Write("data/a", "saved");
        await _stage.DayAsync();
        _stage.Write("data/a", "saved again");
        _stage.Write("data/b", "cannot be saved");
        _stage.Write("one/b/in-the-way", "of somebody else");
        await _stage.TryAsync("run", "backup");

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back");

        Assert.Contains("is incomplete", told, StringComparison.Ordinal);
        Assert.Equal(["a=saved again"], _stage.Tree("back"));
    }
}
