using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The first commands of somebody who brings a repository along.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class MovingFromResticTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task An_approved_first_run_can_be_restored_at_once()
    {
        await _repository.RunAsync("approve", await AskAboutCacheAsync());

        Assert.Contains("changing", await _repository.RunAsync("snapshots"), StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:.", "--to", "./back");
        Assert.Equal("content", Stage.Read("back/file"));
    }

    [Fact]
    public async Task An_approved_first_run_is_incomplete_if_its_scan_has_missed_a_source()
    {
        var text = Stage.Read("holdfast.yaml").Replace("from: data", "from: [data, two]", StringComparison.Ordinal);
        Stage.Write("holdfast.yaml", text);
        Directory.Delete(Stage.Place("two"));

        var (code, told) = await Stage.TryAsync("approve", await AskAboutCacheAsync());

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("before the approval", told, StringComparison.Ordinal);
        Assert.Contains("incomplete", await _repository.RunAsync("snapshots"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_variable_of_restic_opens_a_repository_and_does_not_affect_plain_files()
    {
        Stage.Write("data/file", "content");
        await _repository.RunAsync("run");
        using var plain = new BackupFixture("");
        plain.Write("data/file", "plain");
        await plain.DayAsync();
        Stage.Variables["RESTIC_PASSWORD_FILE"] = "password";

        await _repository.RunAsync("restore", "--backup", "./one", "--to", "./back");
        await _repository.RunAsync("restore", "--backup", plain.Place("one"), "--to", "./other");

        Assert.Equal(("content", "plain"), (Stage.Read("back/file"), Stage.Read("other/file")));
    }

    [Theory]
    [InlineData("forget", 1, true)]
    [InlineData("forget", 0, false)]
    [InlineData("tag --add mine", 1, false)]
    public async Task The_status_warns_if_restic_has_removed_the_newest_snapshot(
        string command,
        int snapshot,
        bool warns
    )
    {
        const string Warning = "its newest snapshot in one was removed";
        foreach (var content in new[] { "first", "second one" })
        {
            Stage.Write("data/file", content);
            await Stage.DayAsync();
        }
        var id = (await _repository.ListByResticAsync())[snapshot].GetProperty("id").GetString()!;
        await _repository.ResticAsync([.. command.Split(' '), id]);

        Assert.Equal(
            warns,
            (await Stage.TryAsync("status", "--json")).Told.Contains(Warning, StringComparison.Ordinal)
        );
        await Stage.DayAsync();
        Assert.DoesNotContain(Warning, (await Stage.TryAsync("status", "--json")).Told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_target_without_a_slash_gets_its_remedy()
    {
        Stage.Write("data/file", "content");
        await _repository.RunAsync("run");

        var told = await Stage.RunAsync(ExitCode.Usage, "restore", "data:.", "--to", "back");

        Assert.Contains("--to ./back", told, StringComparison.Ordinal);
    }

    private async Task<string> AskAboutCacheAsync()
    {
        Stage.Write("data/file", "content");
        Stage.Write("data/cache/small", "content");
        _repository.WriteNoise("cache/large", 3_000_000);
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude", "cache", Stage.Place("data"));
        var (_, told) = await Stage.TryAsync("run", "--json");
        return BackupFixture.Rows(told)[0].GetProperty("id").GetString()!;
    }
}
