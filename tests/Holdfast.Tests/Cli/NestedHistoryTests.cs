using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Restic;

namespace Holdfast.Tests.Cli;

/// <summary>A new machine goes on with a directory above the sources of the lost one.</summary>
[Trait("lane", "slow")]
public sealed class NestedHistoryTests : IDisposable
{
    private const string Repository = ", format: restic, password: \"file:password\"";
    private readonly RepositoryFixture _repository = new();

    public static MatrixTheoryData<string, string> Changes =>
        new(["", Repository], ["[docs, app] > [srv]", "[docs, app] > srv", "docs > [srv]"]);

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task The_history_goes_on(string format, string change)
    {
        var sources = change.Split(" > ");
        Configure(format, $"old: {{ kind: backup, from: {sources[0]}, to: one }}");
        foreach (var name in new[] { "shares/letter", "shares/gone", "app/data" })
            Stage.Write($"data/{name}", $"first {name}");
        await Stage.DayAsync("old");
        File.Delete(Stage.Place("data/shares/gone"));
        await Stage.DayAsync("old");
        Directory.Delete(Stage.Place("state"), recursive: true);
        Configure(format, $"new: {{ kind: backup, from: {sources[1]}, to: one }}");
        await _repository.RunAsync("stores", "take-over", "one");
        await Stage.DayAsync("new");
        Stage.Write("data/shares/letter", "later");
        await Stage.DayAsync("new");

        await _repository.RunAsync("restore", Stage.Place("data/shares/letter"), "--at", "1", "--to", "./first");
        await _repository.RunAsync("restore", Stage.Place("data/shares/gone"), "--to", "./deleted");
        await _repository.RunAsync("restore", Stage.Place("data/shares/letter"), "--at", "last", "--to", "./last");

        Assert.Equal(["letter=first shares/letter"], Stage.Tree("first"));
        Assert.Equal(["gone=first shares/gone"], Stage.Tree("deleted"));
        Assert.Equal(["letter=later"], Stage.Tree("last"));
        string[] backup =
        [
            "restore",
            "--backup",
            "one",
            .. format == "" ? Array.Empty<string>() : ["--password-file", "password"],
        ];
        await Stage.RunAsync(
            ExitCode.Done,
            [.. backup, Stage.Place("data/shares/letter"), "--at", "1", "--to", "./then"]
        );
        Directory.Delete(Stage.Place("data"), recursive: true);
        await Stage.RunAsync(ExitCode.Done, [.. backup, Stage.Place("data/shares"), "--in-place"]);
        Assert.Equal(Stage.Tree("first"), Stage.Tree("then"));
        Assert.Equal(["shares/letter=later"], Stage.Tree("data"));
        Directory.Delete(Stage.Place("data"), recursive: true);
        await Stage.RunAsync(ExitCode.Done, [.. backup, "--in-place"]);
        Assert.Equal(["app/data=first app/data", "shares/letter=later"], Stage.Tree("data"));
    }

    [Fact]
    public async Task A_path_is_restored_from_the_job_that_saved_it_last()
    {
        // A job of another kind begins a history of its own.
        Configure("", "old: { kind: copy, from: [docs, app], to: one }");
        Stage.Write("data/shares/letter", "letter");
        Stage.Write("data/app/data", "first");
        await Stage.DayAsync("old");
        var then = Stage.Time.GetUtcNow().AddHours(-1);
        Configure("", "new: { kind: backup, from: [srv], to: one }");
        Stage.Write("data/app/data", "later");
        await Stage.DayAsync("new");

        await Stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", Stage.Place("data/app"), "--to", "./last");
        await Stage.RunAsync(
            ExitCode.Done,
            ["restore", "--backup", "one", Stage.Place("data/app"), "--at", $"{then:O}", "--to", "./first"]
        );

        Assert.Equal(["app/data=later", "app/data=first"], [.. Stage.Tree("last"), .. Stage.Tree("first")]);
    }

    private void Configure(string format, string jobs) =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            timezone: UTC
            stores:
              srv: { kind: local, path: data }
              docs: { kind: local, path: data/shares }
              app: { kind: local, path: data/app }
              one: { kind: local, path: one{{format}} }
            jobs: { {{jobs}} }
            """
        );
}
