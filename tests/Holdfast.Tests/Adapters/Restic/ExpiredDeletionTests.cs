using Holdfast.Engine.Model;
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reference_that_git_has_packed_does_not_come_back(bool isDeleted)
    {
        string[] files = ["HEAD", "index.lock", "objects/ab/cd", "refs/heads/main"];
        foreach (var file in files)
            Stage.Write($"data/r.git/{file}", "old");
        await PassAsync(days: 2);
        Stage.Write("data/r.git/packed-refs", "new");
        File.Delete(Stage.Place("data/r.git/refs/heads/main"));
        await PassAsync(days: 1);
        if (isDeleted)
            Directory.Delete(Stage.Place("data/r.git"), recursive: true);
        else
            File.Delete(Stage.Place("data/r.git/index.lock"));
        await PassAsync(days: 4);

        await _repository.RunAsync([.. Restore, "--everything"]);

        string[] expected = ["HEAD=old", "index.lock=old", "objects/ab/cd=old", "packed-refs=new"];
        Assert.Equal(expected.Where(file => isDeleted || file != "index.lock=old"), Stage.Tree("back/r.git"));
        Assert.True(Directory.Exists(Stage.Place("back/r.git/refs/heads")));
    }

    [Fact]
    public async Task A_deleted_file_keeps_out_those_whom_its_directory_keeps_out_in_its_new_place()
    {
        Stage.Write("data/hr/pay", "secret");
        Stage.Write("data/hr/other", "stays");
        File.SetUnixFileMode(Stage.Place("data/hr"), (UnixFileMode)Modes.O755);
        await PassAsync(days: 1);
        File.Delete(Stage.Place("data/hr/pay"));
        await PassAsync(days: 1);
        Directory.Move(Stage.Place("data/hr"), Stage.Place("data/personnel"));
        File.SetUnixFileMode(Stage.Place("data/personnel"), (UnixFileMode)Modes.O700);
        await PassAsync(days: 4);

        await _repository.RunAsync("restore", "data:.");

        Assert.Equal("secret", Stage.Read("data/hr/pay"));
        Assert.Equal((UnixFileMode)Modes.O700, File.GetUnixFileMode(Stage.Place("data/hr")));
    }

    private async Task PassAsync(int days)
    {
        _repository.Configure("keep: { last: 1 }");
        for (var day = 0; day < days; day++)
        {
            Stage.Write("data/index", $"{Stage.Time.GetUtcNow():O}");
            await Stage.DayAsync();
        }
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
