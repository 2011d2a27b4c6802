using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Restic;

namespace Holdfast.Tests.Cli;

/// <summary>Archived files are only copies, and outlast the rules of whatever writes to their store later.</summary>
[Trait("row", "C10")]
[Trait("lane", "slow")]
public sealed class ReplacedArchiveTests : IDisposable
{
    private const string Backup = "kind: backup, keep: { days: 1, deleted: 1d }";
    private const string Archive = "kind: archive, min-age: 1h";
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("two", "old", Backup, false)]
    [InlineData("two", "old", Backup, true)]
    [InlineData("two", "old", "kind: mirror, extraneous: delete", false)]
    [InlineData("two", "nightly", Backup, false)]
    [InlineData("one", "old", Backup, false)]
    [InlineData("one", "old", Backup, true)]
    [InlineData("one", "nightly", Backup, false)]
    public async Task They_stay_when_another_job_takes_the_store(string store, string job, string kind, bool losesState)
    {
        Directory.CreateDirectory(Stage.Place("two"));
        Stage.Write("data/results", "archived");
        if (job != "old")
            await RunAsync(job, store, kind);
        await ArchiveAsync(store);
        if (losesState)
            _repository.LoseState();

        for (var round = 0; round < 4; round++)
        {
            Stage.Write("data/new", $"{round}");
            await RunAsync(job, store, kind);
            Stage.Time.Advance(TimeSpan.FromDays(20));
        }

        await _repository.RunAsync("restore", "data:results");
        Assert.Equal("archived", Stage.Read("data/results"));
        if (kind == Backup)
        {
            await _repository.RunAsync("restore", $"{store}:.", "--to", "./all");
            Assert.Equal(["new=3", "results=archived"], Stage.Tree("all"));
        }
    }

    [Fact]
    public async Task They_stay_when_restic_thins_its_backups_of_the_same_directory()
    {
        Stage.Write("data/results", "archived");
        await ArchiveAsync("one");
        var later = Stage.Time.GetUtcNow().AddDays(2).ToString("yyyy-MM-dd HH:mm:ss", null);
        await _repository.ResticAsync("backup", "--time", later, Stage.Place("data"));

        await _repository.ResticAsync("forget", "--keep-last", "1", "--prune");

        await _repository.RunAsync("restore", "data:results");
        Assert.Equal("archived", Stage.Read("data/results"));
    }

    [Fact]
    public async Task They_stay_when_somebody_undoes_their_runs()
    {
        foreach (var content in new[] { "first", "the second" })
        {
            Stage.Write("data/results", content);
            await ArchiveAsync("two");
        }

        foreach (var run in BackupFixture.Rows(await Stage.RunAsync(ExitCode.Done, "history", "--json")))
            Assert.Contains(
                "holdfast restore data:PATH",
                await Stage.RunAsync(null, "undo", run.GetProperty("id").GetString()!),
                StringComparison.Ordinal
            );

        await _repository.RunAsync("restore", "data:results");
        Assert.Equal("the second", Stage.Read("data/results"));
    }

    private async Task ArchiveAsync(string store)
    {
        Stage.Time.Advance(TimeSpan.FromDays(1));
        await RunAsync("old", store, Archive);
        Assert.Empty(Stage.Tree("data"));
        Stage.Time.Advance(TimeSpan.FromMinutes(1));
    }

    private async Task RunAsync(string job, string store, string kind)
    {
        Stage.Write(
            "holdfast.yaml",
            $$"""
            stores:
              data: { kind: local, path: data }
              two: { kind: local, path: two }
              one: { kind: local, path: one, format: restic, password: "file:password" }
            jobs:
              {{job}}: { from: data, to: {{store}}, {{kind}} }
            """
        );
        var told = await Stage.RunAsync(null, "run", job, "--json");
        // The first run after a lost state asks about the files that the source lacks.
        if (BackupFixture.Rows(told)[^1] is var run && run.GetProperty("state").GetString() == "refused")
            await _repository.RunAsync("approve", run.GetProperty("id").GetString()!);
        else
            Assert.True(run.GetProperty("state").GetString() == "succeeded", told);
    }
}
