using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A restore gives what was there: the content, the modes and the directories of that time, by the path people type.</summary>
[Trait("row", "L13")]
public sealed class RestoredStateTests : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode PrivateDirectory = Private | UnixFileMode.UserExecute;
    private const UnixFileMode Open = PrivateDirectory | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private readonly BackupFixture _stage = new("keep: { last: 5, days: 10, deleted: 30d }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Files_and_directories_get_the_modes_of_that_time()
    {
        _stage.Write("data/keys/id", "secret");
        SetModes(PrivateDirectory, Private);
        await _stage.DayAsync();
        SetModes(Open, Open);
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "data:keys", "--at", "2026-11-01 18:00", "--force");
        await _stage.RunAsync(ExitCode.Done, "restore", "one:keys", "--at", "2026-11-01 18:00", "--to", "./back");

        foreach (var place in new[] { "data", "back" })
            Assert.Equal((PrivateDirectory, Private), (File.GetUnixFileMode(_stage.Place(place, "keys")), File.GetUnixFileMode(_stage.Place(place, "keys", "id"))));
    }

    [Fact]
    public async Task Without_force_what_is_there_keeps_its_mode_and_is_named()
    {
        _stage.Write("data/keys/id", "secret");
        _stage.Write("data/keys/lost", "lost");
        SetModes(Open, Open);
        await _stage.DayAsync();
        SetModes(PrivateDirectory, Private);
        File.Delete(_stage.Place("data", "keys", "lost"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:keys/lost");
        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:keys");

        Assert.Equal("lost", _stage.Read("data/keys/lost"));
        Assert.Equal((PrivateDirectory, Private), (File.GetUnixFileMode(_stage.Place("data", "keys")), File.GetUnixFileMode(_stage.Place("data", "keys", "id"))));
        Assert.Contains("keys/id: it keeps mode 600 instead of 770", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_whose_directory_was_deleted_comes_back_with_its_mode()
    {
        _stage.Write("data/docs/thesis", "thesis");
        File.SetUnixFileMode(_stage.Place("data"), Open);
        await _stage.DayAsync();

        for (var i = 0; i < 2; i++)
        {
            Directory.Delete(_stage.Place("data"), true);
            await _stage.RunAsync(ExitCode.Done, "restore", _stage.Place("data") + "/");
            Assert.Equal(["docs/thesis=thesis"], _stage.Tree("data"));
            Assert.Equal(Open, File.GetUnixFileMode(_stage.Place("data")));
        }
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
    }

    [Fact]
    public async Task A_deleted_store_directory_is_not_left_empty_if_nothing_was_restored()
    {
        _stage.Write("data/f", "x");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data"), true);

        await _stage.RunAsync(null, "restore", _stage.Place("data", "none"));

        Assert.False(Directory.Exists(_stage.Place("data")));
    }

    [Fact]
    public async Task The_copy_of_the_last_complete_run_is_restored_whatever_date_its_files_have()
    {
        _stage.Write("data/f", "old, with a newer date");
        File.SetLastWriteTimeUtc(_stage.Place("data", "f"), new DateTime(2026, 12, 1, 0, 0, 0, DateTimeKind.Utc));
        await _stage.DayAsync();
        Directory.Move(_stage.Place("one"), _stage.Place("away"));
        _stage.Write("data/f", "new");
        await _stage.RunAsync(null, "run", "backup");
        Directory.Move(_stage.Place("away"), _stage.Place("one"));
        File.Delete(_stage.Place("data", "f"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:f");

        Assert.Equal("new", _stage.Read("data/f"));
    }

    [Fact]
    public async Task A_version_from_before_a_rename_is_found_under_both_names()
    {
        _stage.Write("data/proj/budget", "good budget");
        await _stage.DayAsync();
        _stage.Write("data/proj/budget", "spoilt");
        await _stage.DayAsync();
        Directory.Move(_stage.Place("data", "proj"), _stage.Place("data", "proj-2026"));
        await _stage.DayAsync();

        Assert.Contains("proj/budget", await _stage.RunAsync(ExitCode.Done, "versions", "data:proj-2026/budget"), StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:proj-2026/budget", "--at", "2026-11-01 18:00", "--force");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:proj", "--at", "2026-11-01 18:00", "--to", "./back");

        Assert.Equal(("good budget", "good budget"), (_stage.Read("data/proj-2026/budget"), _stage.Read("back/proj/budget")));
    }

    [Theory]
    [InlineData("2026-11-04 18:00", "the snapshot of that time has expired; this is snapshot 1 ")]
    [InlineData("2026-11-12 18:00", "proj/budget: its version of 2026-11-12 18:00:00 +00:00 is no longer kept")]
    [Trait("lane", "slow")]
    public async Task The_nearest_version_is_restored_and_named_where_that_of_the_time_is_no_longer_kept(string at, string named)
    {
        _stage.Configure("keep: { weekly: 8 }");
        _stage.Write("data/proj/notes", "notes");
        for (var day = 0; day < 12; day++)
        {
            _stage.Write("data/proj/budget", $"day {day}");
            await _stage.DayAsync();
        }
        // The snapshot before this one has expired, but is not yet old enough to be forgotten.
        _stage.Time.SetClock(_stage.Time.GetUtcNow().AddHours(-12));
        _stage.Write("data/proj/budget", "day 12");
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
        _stage.Time.Advance(TimeSpan.FromHours(2));
        await _stage.RunAsync(ExitCode.Done, "run", "backup");

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "one:proj", "--at", at, "--to", "./back");

        Assert.Contains(named, told, StringComparison.Ordinal);
        Assert.Equal("notes", _stage.Read("back/proj/notes"));
        Assert.StartsWith("day ", _stage.Read("back/proj/budget"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_earlier_restore_does_not_change_what_a_later_one_restores()
    {
        _stage.Write("data/d/f", "first");
        _stage.Write("data/d/g", "lost");
        await _stage.DayAsync();
        _stage.Write("data/d/f", "second one");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "data:d/f", "--at", "2026-11-01 18:00", "--force");
        File.Delete(_stage.Place("data", "d", "g"));

        await _stage.RunAsync(ExitCode.Failed, "restore", "data:d");
        Assert.Equal(["d/f=first", "d/g=lost"], _stage.Tree("data"));
        _stage.Write("data/d/f", "spoilt");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:d/f", "--at", "2026-11-01 18:00", "--force");

        Assert.Equal("first", _stage.Read("data/d/f"));
    }

    [Fact]
    public async Task A_directory_that_was_made_for_the_restore_gets_the_mode_of_the_store_and_one_that_was_there_keeps_its_own()
    {
        _stage.Write("data/f", "x");
        File.SetUnixFileMode(_stage.Place("data"), Open);
        await _stage.DayAsync();
        Directory.CreateDirectory(_stage.Place("closed"), PrivateDirectory);

        foreach (var place in new[] { "closed", "made" }) await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", $"./{place}");

        Assert.Equal((PrivateDirectory, Open), (File.GetUnixFileMode(_stage.Place("closed")), File.GetUnixFileMode(_stage.Place("made"))));
    }

    [Fact]
    public async Task Paths_lead_through_links_and_begin_at_home()
    {
        _stage.Write("data/real/f", "one");
        _stage.Write("data/real/g", "two");
        File.CreateSymbolicLink(_stage.Place("known-as"), _stage.Place("data"));
        File.CreateSymbolicLink(_stage.Place("data", "projects"), "real");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "real", "f"));
        File.Delete(_stage.Place("data", "real", "g"));

        await _stage.RunAsync(ExitCode.Done, "restore", _stage.Place("known-as", "projects", "f"));
        await _stage.RunAsync(ExitCode.Done, "restore", "~/data/real/g");

        Assert.Equal(("one", "two"), (_stage.Read("data/real/f"), _stage.Read("data/real/g")));
    }

    private void SetModes(UnixFileMode directory, UnixFileMode file)
    {
        File.SetUnixFileMode(_stage.Place("data", "keys"), directory);
        foreach (var path in Directory.GetFiles(_stage.Place("data", "keys"))) File.SetUnixFileMode(path, file);
    }
}
