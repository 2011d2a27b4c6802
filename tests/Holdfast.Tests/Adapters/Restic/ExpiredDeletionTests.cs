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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_change_of_kinds_loses_a_deleted_file(bool losesState)
    {
        // Each name goes through another sequence of absent, file, link and directory.
        const string Kinds = "afld";
        string[] names = [.. from a in Kinds from b in Kinds from c in Kinds from d in Kinds select $"{a}{b}{c}{d}"];
        _repository.Configure("keep: { last: 4 }, max-overwrite: none, max-delete: none");
        for (var step = 0; step < 4; step++)
        {
            foreach (var name in names)
                Become(name, step);
            Stage.Write("data/index", $"{step}");
            await Stage.DayAsync();
        }

        await ExpireAsync(losesState);

        await _repository.ResticAsync("restore", "latest", "--tag", "deleted", "--target", "./gone");
        await _repository.ResticAsync("restore", "latest", "--path", Stage.Place("data"), "--target", "./last");
        var kept = ((string[])["gone", "last"])
            .SelectMany(top => Directory.EnumerateFiles(Stage.Place(top), "*", SearchOption.AllDirectories))
            .Where(file => new FileInfo(file).LinkTarget is null)
            .Select(File.ReadAllText);
        var wanted =
            from name in names
            from step in Enumerable.Range(0, 4)
            where name[step] == 'd' || step == name.LastIndexOf('f')
            select $"{name} {step}";
        Assert.Empty(wanted.Except(kept));

        void Become(string name, int step)
        {
            var place = Stage.Place($"data/{name}");
            if (Directory.Exists(place))
                Directory.Delete(place, recursive: true);
            else if (step > 0)
                File.Delete(place);
            if (name[step] == 'l')
                File.CreateSymbolicLink(place, "nowhere");
            else if (name[step] != 'a')
                Stage.Write(name[step] == 'f' ? $"data/{name}" : $"data/{name}/{step}", $"{name} {step}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_renamed_file_is_not_kept_as_deleted(bool losesState)
    {
        _repository.Configure("keep: { last: 4 }");
        Stage.Write("data/old/doc", "content");
        Stage.Write("data/old/gone", "deleted");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/old/gone"));
        Directory.Move(Stage.Place("data/old"), Stage.Place("data/new"));
        await Stage.DayAsync();
        await ExpireAsync(losesState);

        var kept = await _repository.ResticAsync("ls", "latest", "--tag", "deleted");

        Assert.Contains("old/gone", kept, StringComparison.Ordinal);
        Assert.DoesNotContain("old/doc", kept, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 3)]
    [InlineData(true, 0)]
    [InlineData(true, 3)]
    public async Task Everything_has_or_names_the_files_of_a_directory_that_a_link_replaced(bool isBack, int days)
    {
        Stage.Write("data/photos/wedding", "picture");
        await Stage.DayAsync();
        Directory.Delete(Stage.Place("data/photos"), recursive: true);
        File.CreateSymbolicLink(Stage.Place("data/photos"), "elsewhere");
        await Stage.DayAsync();
        if (isBack)
        {
            File.Delete(Stage.Place("data/photos"));
            Stage.Write("data/photos/new", "other");
            await Stage.DayAsync();
        }
        await PassAsync(days);

        var told = await _repository.RunAsync([.. Restore, "--everything"]);
        told += await _repository.RunAsync("restore", "data:.", "--everything", "--to", "./again");

        Assert.Equal(isBack ? 0 : 2, told.Split("used again: photos/wedding").Length - 1);
        Assert.All(["back", "again"], top => Assert.Equal(isBack, File.Exists(Stage.Place($"{top}/photos/wedding"))));
    }

    private async Task ExpireAsync(bool losesState)
    {
        if (losesState)
            _repository.LoseState();
        for (var day = 0; day < 6; day++)
        {
            Stage.Write("data/index", $"day {day}");
            await Stage.DayAsync();
        }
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
