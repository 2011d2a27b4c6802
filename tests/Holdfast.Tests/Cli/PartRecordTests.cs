using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Pins, purges and repairs of a job in parts.</summary>
[Trait("row", "N10")]
public sealed class PartRecordTests : IDisposable
{
    private const int Directories = 6;
    private readonly BackupFixture _stage = new("parts: 3\n    keep: { last: 1 }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("lane", "slow")]
    public async Task A_pin_keeps_all_parts_of_a_moment_until_it_is_removed(bool isOfOtherNode)
    {
        var first = await SaveAsync("first");
        var at = _stage.Time.GetUtcNow().AddHours(-1).ToString("o");
        CopyState("state", "other");

        var pinned = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "pin", "one", "last", "--json"));
        // Another node knows all runs, and learns of the pin from the catalogs alone.
        if (isOfOtherNode)
            CopyState("other", "state");
        foreach (var content in new[] { "second", "the third", "and the fourth" })
            await SaveAsync(content);

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", at, "--to", "./back");
        Assert.Equal(first, _stage.Tree("back"));
        await _stage.RunAsync(ExitCode.Done, "pin", "one", pinned[0].GetProperty("run").GetString()!, "--remove");
        await _stage.DayAsync();
        Assert.DoesNotContain("first", StoredContents());
    }

    [Fact]
    public async Task A_purge_removes_a_path_from_all_parts_also_for_other_nodes()
    {
        await SaveAsync("secret");
        await SaveAsync("secret too");
        Directory.Delete(_stage.Place("data/home"), true);
        _stage.Write("data/kept/sub/f", "kept");
        await _stage.DayAsync();
        CopyState("state", "other");

        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", "one:home", "--json"));
        await _stage.RunAsync(ExitCode.Done, "approve", plan[0].GetProperty("id").GetString()!);

        Assert.DoesNotContain(StoredContents(), content => content.StartsWith("secret", StringComparison.Ordinal));
        CopyState("other", "state");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./back");
        Assert.Equal(["anchor=anchor", "kept/sub/f=kept"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_check_repairs_a_version_from_another_destination()
    {
        var first = await SaveAsync("first");
        var at = _stage.Time.GetUtcNow().AddHours(-1).ToString("o");
        await SaveAsync("second");
        foreach (var file in Directory.GetFiles(_stage.Place("one/.holdfast/trash"), "f", SearchOption.AllDirectories))
            File.WriteAllText(file, "FIRST");

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "backup", "--read");

        Assert.Contains("repaired from two", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "verify", "backup", "--read");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", at, "--to", "./back");
        Assert.Equal(first, _stage.Tree("back"));
    }

    [Fact]
    public async Task Nothing_is_changed_while_a_part_has_the_journal_of_an_interrupted_run()
    {
        await SaveAsync("first");
        var catalog = Path.GetFileName(Directory.GetFiles(_stage.Place("one/.holdfast/catalog"))[0]);
        var name = Holdfast.Engine.Recording.CatalogFile.Parse(catalog)!.Catalog;
        _stage.Write($"one/.holdfast/journal/{name}.next", "");

        var (code, told) = await _stage.TryAsync("pin", "one", "last");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("was interrupted; first run: holdfast run backup", told, StringComparison.Ordinal);
    }

    private async Task<string[]> SaveAsync(string content)
    {
        if (!File.Exists(_stage.Place("data/anchor")))
            _stage.Write("data/anchor", "anchor");
        for (var i = 0; i < Directories; i++)
            _stage.Write($"data/home/{i}/f", content);
        await _stage.DayAsync();
        return _stage.Tree("data");
    }

    private string[] StoredContents() =>
        [.. Directory.GetFiles(_stage.Place("one"), "f", SearchOption.AllDirectories).Select(File.ReadAllText)];

    private void CopyState(string from, string to)
    {
        Directory.CreateDirectory(_stage.Place(to));
        foreach (var file in Directory.GetFiles(_stage.Place(to), "state.db*"))
            File.Delete(file);
        foreach (var file in Directory.GetFiles(_stage.Place(from), "state.db*"))
            File.Copy(file, _stage.Place(to, Path.GetFileName(file)));
    }
}
