using System.Text.Json;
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

    [Fact]
    public async Task Find_keeps_the_day_of_a_deletion_after_its_snapshot_was_forgotten()
    {
        _backup.Configure("keep: { days: 3, monthly: 3, deleted: 5d }");
        _backup.Write("data/gone", "1");
        for (var day = 0; day < 20; day++)
        {
            _backup.Write("data/diary", $"day {day}");
            await _backup.DayAsync();
            File.Delete(_backup.Place("data/gone"));
        }

        var found = Assert.Single(BackupFixture.Rows(await _backup.RunAsync(ExitCode.Done, "find", "gone", "--json")));

        Assert.Equal(new DateTime(2026, 11, 2), found.GetProperty("deleted").GetDateTimeOffset().UtcDateTime.Date);
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Names_and_sizes_stay_right_while_files_are_added_between_others_and_after_the_state_is_lost()
    {
        File.WriteAllText(
            _backup.Place("holdfast.yaml"),
            _backup.Read("holdfast.yaml").Replace("[one, two]", "one", StringComparison.Ordinal)
        );
        var files = new SortedDictionary<string, int>(StringComparer.Ordinal);
        // The second round adds to blocks, and the third splits them.
        foreach (var (round, count) in new[] { (0, 300), (1, 20), (2, 330) })
        {
            foreach (var i in Enumerable.Range(0, count))
            {
                var name = $"d{i % 3}/e{i % 2}/f{i}-{round}";
                _backup.Write($"data/{name}", new string('x', files[name] = i));
            }
            _backup.Write("data/d0/e0/f0-0", new string('y', files["d0/e0/f0-0"] = 1000 + round));
            await _backup.DayAsync();
            await CheckAsync();
        }
        Directory.Delete(_backup.Place("state"), recursive: true);
        await CheckAsync();

        async Task CheckAsync()
        {
            Assert.Equal(files.Keys, await FindAsync("f*"));
            Assert.Equal(
                files.Keys.Where(name => name.Contains("d1/e1/f1", StringComparison.Ordinal)),
                await FindAsync("D1/E1/F1")
            );
            var expected = files.GroupBy(
                file => file.Key[..2],
                (name, all) => $"{name} {all.Sum(file => file.Value)} {all.Count()}"
            );
            Assert.Equal(expected, Entries(await UsageAsync("data"), "bytes", "files").Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public async Task Du_tells_what_is_large_what_grew_and_what_only_the_backup_has()
    {
        foreach (var (name, size) in new[] { ("ada/data/big", 7000), ("bob/notes", 100), ("eve/x", 500), ("top", 20) })
            _backup.Write($"data/{name}", new string('x', size));
        await _backup.DayAsync();
        await _backup.DayAsync();
        _backup.Write("data/bob/notes", new string('y', 3100));
        Directory.Delete(_backup.Place("data/eve"), recursive: true);
        await _backup.DayAsync();

        var usage = await UsageAsync("data");

        Assert.Equal(
            ["ada 7000 0 0", "bob 3100 3000 100", "top 20 0 0", "eve 0 -500 500"],
            Entries(usage, "bytes", "growth", "version_bytes")
        );
        Assert.Equal(10120, usage.GetProperty("total").GetProperty("bytes").GetInt64());
        Assert.InRange(usage.GetProperty("disk").GetProperty("bytes_per_day").GetInt64(), 1249, 1250);
        Assert.Equal(["bob"], Entries(await UsageAsync("one", "--sort", "growth", "--limit", "1")));
        Assert.Equal(["ada/data 7000"], Entries(await UsageAsync("data:ada"), "bytes"));
        Assert.Matches(@"7\.0 kB.*ada/", await _backup.RunAsync(ExitCode.Done, "ls", "data:."));
    }

    [Fact]
    public async Task Du_names_a_directory_in_which_no_file_was_modified_for_a_year()
    {
        _backup.Write("data/ada/old", "1");
        _backup.Write("data/bob/old", "1");
        _backup.Write("data/bob/new", "1");
        foreach (var home in new[] { "ada", "bob" })
            File.SetLastWriteTimeUtc(
                _backup.Place("data", home, "old"),
                new DateTime(2020, 1, 1, 12, 0, 0, DateTimeKind.Utc)
            );
        await _backup.DayAsync();

        Assert.Equal(["ada True", "bob False"], Entries(await UsageAsync("data", "--sort", "unused"), "unused"));
        Assert.Matches(@"ada/.*2020-01-0. \(unused\)", await _backup.RunAsync(ExitCode.Done, "du"));
    }

    [Fact]
    public async Task Du_counts_once_what_several_jobs_save_of_a_source()
    {
        File.WriteAllText(
            _backup.Place("holdfast.yaml"),
            """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one }, two: { kind: local, path: two } }
            jobs:
              first: { kind: backup, from: data, to: one, exclude: ["/home/bob"] }
              second: { kind: backup, from: data, to: two, exclude: ["/home/ada"] }
            """
        );
        foreach (var (name, size) in new[] { ("ada", 100), ("bob", 20), ("eve", 3) })
            _backup.Write($"data/home/{name}/file", new string('x', size));
        await _backup.RunAsync(ExitCode.Done, "run");

        Assert.Equal(["home 123 3"], Entries(await UsageAsync("data"), "bytes", "files"));
        Assert.Matches("103 B.*home/", await _backup.RunAsync(ExitCode.Done, "ls", "data:."));
    }

    private static IEnumerable<string> Entries(JsonElement usage, params string[] fields) =>
        usage
            .GetProperty("entries")
            .EnumerateArray()
            .Select(entry => string.Join(' ', fields.Prepend("path").Select(entry.GetProperty)));

    private async Task<JsonElement> UsageAsync(params string[] arguments) =>
        BackupFixture.Rows(await _backup.RunAsync(ExitCode.Done, ["du", .. arguments, "--json"]))[0];

    private async Task<IEnumerable<string>> FindAsync(params string[] arguments) =>
        BackupFixture
            .Rows(await _backup.RunAsync(ExitCode.Done, ["find", .. arguments, "--json"]))
            .Select(row => row.GetProperty("path") + (row.TryGetProperty("deleted", out _) ? " deleted" : ""));
}
