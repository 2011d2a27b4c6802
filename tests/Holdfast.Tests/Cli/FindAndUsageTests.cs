using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

public sealed class FindAndUsageTests : IDisposable
{
    private readonly BackupFixture _backup = new("");

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task Find_lists_each_path_once_also_under_a_name_that_only_an_earlier_snapshot_has()
    {
        foreach (var name in new[] { "a/Übersicht Miete.txt", "a/Miete alt.md", "b/miete.md", "b/other" })
            _backup.Write($"data/{name}", name);
        await _backup.DayAsync();
        File.Move(_backup.Place("data/a/Miete alt.md"), _backup.Place("data/a/rent.md"));
        File.Delete(_backup.Place("data/b/miete.md"));
        await _backup.DayAsync();

        Assert.Equal(
            ["a/Miete alt.md deleted", "a/Übersicht Miete.txt", "b/miete.md deleted"],
            await FindAsync("MIETE")
        );
        Assert.Equal(["a/Übersicht Miete.txt"], await FindAsync("miete", "übersicht"));
        Assert.Equal(["b/miete.md deleted"], await FindAsync("*.md", "--in", "data:b"));
        Assert.Equal(["a/rent.md"], await FindAsync("rent", "--backup", _backup.Place("one")));
        Assert.Contains(
            "data:a/rent.md",
            await _backup.RunAsync(ExitCode.Done, "find", "rent"),
            StringComparison.Ordinal
        );
        await _backup.RunAsync(ExitCode.Failed, "find", "nothing");
    }

    private async Task<IEnumerable<string>> FindAsync(params string[] arguments) =>
        BackupFixture
            .Rows(await _backup.RunAsync(ExitCode.Done, ["find", .. arguments, "--json"]))
            .Select(row => row.GetProperty("path") + (row.TryGetProperty("deleted", out _) ? " deleted" : ""));
}
