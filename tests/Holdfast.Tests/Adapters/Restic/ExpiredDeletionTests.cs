using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The snapshot with the last version of a deleted file has expired, and an older one with the file is kept.</summary>
public sealed class ExpiredDeletionTests : IDisposable
{
    private static readonly string[] Restore =
    [
        "restore",
        "--backup",
        "./one",
        "--password-file",
        "password",
        "--to",
        "./back",
    ];
    private readonly RepositoryFixture _repository = new("keep: { daily: 2, yearly: 9 }");

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task A_new_machine_gets_the_last_version_by_its_name()
    {
        await DeleteAsync();

        await _repository.RunAsync([.. Restore, "doc"]);

        Assert.Equal(["doc=final"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_machine_whose_clock_is_behind_gets_it_with_everything()
    {
        await DeleteAsync();

        // This command has the real clock, which the stage has left days behind.
        var (code, output, error) = await CommandLine.RunAsync(Stage.Place(""), [.. Restore, "--everything"]);

        Assert.True(code == 0, output + error);
        Assert.Equal(["doc=final", "index=6"], Stage.Tree("back"));
    }

    [Fact]
    public async Task Snapshots_that_the_job_deleted_just_before_it_was_killed_are_not_taken_for_lost()
    {
        for (var day = 0; day < 6; day++)
        {
            Stage.Write("data/index", $"{day}");
            if (day > 0)
                File.Copy(Stage.Place("state/state.db"), Stage.Place("before.db"), overwrite: true);
            await Stage.DayAsync();
        }
        File.Copy(Stage.Place("before.db"), Stage.Place("state/state.db"), overwrite: true);

        var told = await _repository.RunAsync("run");

        Assert.DoesNotContain("lost-snapshots", told, StringComparison.Ordinal);
    }

    private async Task DeleteAsync()
    {
        for (var day = 0; day < 7; day++)
        {
            if (day < 2)
                Stage.Write("data/doc", day == 0 ? "draft" : "final");
            else
                File.Delete(Stage.Place("data/doc"));
            Stage.Write("data/index", $"{day}");
            await Stage.DayAsync();
        }
        _repository.LoseState();
    }
}
