using System.Text.Json;
using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A job with <c>exclude-file</c> saves what restic saves with that file.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class ExcludeFileTests : IDisposable
{
    private static readonly string[] Files =
    [
        "www/.env",
        "www/a/.env",
        "www/a/b/.env",
        "www/index",
        "media/film",
        "a/media/song",
        "a/data/b/x.tmp",
        "a/b",
        "b/x.tmp",
        "b/keep/y.tmp",
        "b/!x",
        "$cash/x",
        "star*/x",
        "Bücher/x",
        "Bacher/x",
        "Böcher/x",
    ];

    private readonly RepositoryFixture _repository = new("exclude-file: patterns");

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("TOP/data/www/**/.env\n/media\n  # film\n", false)]
    [InlineData("*.tmp\n!TOP/data/b/keep\r\nmedia/\n", false)]
    [InlineData("data/b\n$$cash\nstar\\*\n./www/../a/b/\n", false)]
    [InlineData("TOP/[c-e]a?a/*\n!**/www\nwww/**/a/**\n", false)]
    [InlineData("**/a/**/b\nw**x\n[!y]x\n\\media\n", false)]
    [InlineData("B[aäü]cher\n", false)]
    [InlineData("TOP/data/B*\n!B[üö]cher\n", false)]
    [InlineData("TOP/*/www/**/.env\ndata/b\n*.tmp\n!keep\n/media\ntwo/film\n", true)]
    public async Task Both_programs_save_the_same_files(string patterns, bool isList)
    {
        foreach (var file in Files)
        {
            Stage.Write($"data/{file}", "content");
            Stage.Write($"two/{file}", "content");
        }
        Stage.Write("patterns", patterns.Replace("TOP/", Stage.Place("data")[..^4], StringComparison.Ordinal));
        if (isList)
            Stage.Write("holdfast.yaml", Stage.Read("holdfast.yaml").Replace("from: data", "from: [data, two]"));
        string[] sources = isList ? [Stage.Place("data"), Stage.Place("two")] : [Stage.Place("data")];

        await _repository.RunAsync("run");
        var own = await ListLatestAsync();
        await _repository.CurrentResticAsync(["backup", "--exclude-file", "patterns", .. sources]);

        Assert.Equal(await ListLatestAsync(), own);
        Assert.InRange(own.Length, 1, (sources.Length * Files.Length) - 1);
    }

    [Theory]
    [InlineData("$NO_SUCH_VARIABLE/cache", "patterns:2:1", "the variable NO_SUCH_VARIABLE is not set")]
    [InlineData("[ab", "patterns:2:1", "is not closed")]
    [InlineData("./", "patterns:2:1", "it names nothing")]
    [InlineData("[ä-ü]", "patterns:2:1", "only ASCII")]
    public async Task A_pattern_without_a_meaning_never_leaves_files_out(string pattern, string place, string cause)
    {
        Stage.Write("data/cache/file", "content");
        Stage.Write("patterns", $"*.tmp\n{pattern}\n");
        var ignored = await _repository.RunAsync("config", "validate");
        await _repository.RunAsync("run");
        await _repository.AssertSavedAsync();

        Stage.Write("patterns", $"*.tmp\n!{pattern}\n");
        var refused = await Stage.RunAsync(ExitCode.Usage, "run");

        Assert.All([ignored, refused], told => Assert.Contains(place, told, StringComparison.Ordinal));
        Assert.All([ignored, refused], told => Assert.Contains(cause, told, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("data", true)]
    [InlineData("data\n!data", false)]
    public async Task A_source_that_a_pattern_matches_is_saved(string patterns, bool warns)
    {
        Stage.Write("patterns", patterns);
        Stage.Write("data/file", "content");

        var told = await _repository.RunAsync("config", "validate") + await _repository.RunAsync("run");

        Assert.Equal(warns, told.Contains("saved all the same", StringComparison.Ordinal));
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData("exclude-file: patterns", false)]
    [InlineData("exclude: ['www/**/.env']", true)]
    public async Task The_first_run_names_a_pattern_of_restic_unless_the_job_has_its_meaning(string job, bool isNamed)
    {
        _repository.Configure(job);
        Stage.Write("patterns", "www/**/.env");
        Stage.Write("data/www/index", "content");
        await _repository.ResticAsync("init");
        await _repository.ResticAsync("backup", "--exclude", "www/**/.env", "--exclude", "/mnt", Stage.Place("data"));

        var told = await _repository.RunAsync("run");

        Assert.Equal(isNamed, told.Contains("restic has left out www/**/.env;", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("exclude-file")]
    [InlineData("filter-from")]
    public async Task A_lost_file_of_patterns_stops_runs_but_can_be_restored(string field)
    {
        _repository.Configure($"{field}: data/patterns");
        Stage.Write("data/patterns", "*.tmp");
        Stage.Write("data/left.tmp", "excluded");
        await _repository.RunAsync("run");
        File.Delete(Stage.Place("data/patterns"));

        await Stage.RunAsync(ExitCode.Usage, "run");
        await Stage.RunAsync(ExitCode.Usage, "restore", "data:.", "--exact");
        var told = await _repository.RunAsync("restore", "data:patterns");

        Assert.Contains("no job can run", told, StringComparison.Ordinal);
        Assert.Equal("*.tmp", Stage.Read("data/patterns"));
        await _repository.RunAsync("run");
        Assert.Equal([Stage.Place("data/patterns")], await ListLatestAsync());
    }

    private async Task<string[]> ListLatestAsync() =>
        [
            .. (await _repository.ResticAsync("ls", "--json", "latest"))
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => JsonElement.Parse(line))
                .Where(node => node.TryGetProperty("type", out var type) && type.GetString() == "file")
                .Select(node => node.GetProperty("path").GetString()!),
        ];
}
