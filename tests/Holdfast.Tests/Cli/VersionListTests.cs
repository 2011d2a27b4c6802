using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

[Trait("row", "L13")]
public sealed class VersionListTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 30 }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("max-overwrite: 1", 2, true)]
    [InlineData("max-overwrite: 100", 8, false)]
    [InlineData("watch: off", 2, false)]
    [InlineData("watch: off", 8, true)]
    public async Task A_mass_change_is_one_by_the_limits_of_its_job(string limit, int changed, bool isMarked)
    {
        _stage.Write(
            "holdfast.yaml",
            _stage.Read("holdfast.yaml").Replace("max-overwrite: none", limit, StringComparison.Ordinal)
        );
        foreach (var number in Enumerable.Range(0, 10))
            _stage.Write($"data/{number}", $"{number}");
        await _stage.DayAsync();
        foreach (var number in Enumerable.Range(0, changed))
            _stage.Write($"data/{number}", "other");
        await _stage.TryAsync("run", "backup");

        var last = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"))[0];

        Assert.Equal(changed, last.GetProperty("changed").GetInt32());
        Assert.Equal(isMarked, last.TryGetProperty("mass_change", out _));
    }

    [Fact]
    public async Task Versions_under_an_earlier_name_are_not_those_of_another_file_that_had_it()
    {
        await SaveAsync("1", "22");
        await RenameAsync("other");
        await SaveAsync("333", "4444");
        await RenameAsync("final");

        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "one:final", "--json"));

        var trashed = rows.Where(row => row.GetProperty("state").GetString() == "trash");
        Assert.Equal([3], trashed.Select(row => row.GetProperty("bytes").GetInt32()));

        async Task SaveAsync(params string[] contents)
        {
            foreach (var content in contents)
            {
                _stage.Write("data/draft", content);
                await _stage.DayAsync();
            }
        }

        Task RenameAsync(string name)
        {
            File.Move(_stage.Place("data/draft"), _stage.Place("data", name));
            return _stage.DayAsync();
        }
    }
}
