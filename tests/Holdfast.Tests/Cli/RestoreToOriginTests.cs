using System.Security.Cryptography;
using System.Text;
using Holdfast.Contracts;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Cli;

/// <summary>A lost file comes back to where it was by its own path.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class RestoreToOriginTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { last: 5, days: 10, deleted: 30d }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_deleted_file_comes_back_with_its_directories_and_the_next_run_has_nothing_to_do()
    {
        _stage.Write("data/photos/sub/b.txt", "old");
        await _stage.DayAsync();
        _stage.Write("data/photos/sub/b.txt", "newest");
        File.SetUnixFileMode(_stage.Place("data", "photos", "sub"), (UnixFileMode)Modes.O710);
        File.SetUnixFileMode(_stage.Place("data", "photos", "sub", "b.txt"), (UnixFileMode)Modes.O640);
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data", "photos"), true);
        _stage.Write("data/other", "x");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", _stage.Place("data", "photos", "sub", "b.txt"));

        Assert.Equal(["other=x", "photos/sub/b.txt=newest"], _stage.Tree("data"));
        Assert.Equal((Modes.O710, Modes.O640), ((int)File.GetUnixFileMode(_stage.Place("data", "photos", "sub")), (int)File.GetUnixFileMode(_stage.Place("data", "photos", "sub", "b.txt"))));
        var again = await _stage.RunAsync(ExitCode.Done, "run", "--json");
        Assert.All(BackupFixture.Rows(again), row => Assert.Equal((0, 0), (row.GetProperty("tally").GetProperty("creates").GetInt64(), row.GetProperty("tally").GetProperty("replaces").GetInt64())));
    }

    [Fact]
    public async Task An_earlier_version_takes_the_place_of_the_present_one_only_when_told_to()
    {
        _stage.Write("data/f.txt", "first");
        await _stage.DayAsync();
        _stage.Write("data/f.txt", "second one");
        await _stage.DayAsync();

        var versions = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "data:f.txt", "--json"));
        Assert.Equal(["data present 10", "one present 10", "two present 10", "one trash 5", "two trash 5"],
            versions.Select(row => $"{row.GetProperty("store")} {row.GetProperty("state")} {row.GetProperty("bytes")}").OrderBy(text => text.Contains("trash", StringComparison.Ordinal)).ThenBy(text => text, StringComparer.Ordinal));

        Assert.Contains("--force", await _stage.RunAsync(ExitCode.Failed, "restore", "data:f.txt", "--at", "36h"), StringComparison.Ordinal);
        Assert.Equal("second one", _stage.Read("data/f.txt"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:f.txt", "--at", "36h", "--force");
        Assert.Equal("first", _stage.Read("data/f.txt"));
        // What made way is in the trash of its own store, as before.
        await _stage.RunAsync(ExitCode.Done, "restore", "data:f.txt");
        Assert.Equal("second one", _stage.Read("data/f.txt"));
    }

    [Fact]
    public async Task Before_the_first_run_a_source_is_copied_as_it_is_and_the_output_says_so()
    {
        _stage.Write("data/f.txt", "own");
        _stage.Write("one/f.txt", "unrelated");

        var (code, told) = await _stage.TryAsync("restore", "data:.", "--to", "./back");

        Assert.Equal((ExitCode.Failed, "own"), (code, _stage.Read("back/f.txt")));
        Assert.Contains("from the source itself", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_repair_has_replaced_does_not_come_back_with_a_later_restore()
    {
        foreach (var content in new[] { "first", "the second" })
        {
            _stage.Write("data/f.txt", content);
            await _stage.DayAsync();
            _stage.Write("data/f.txt", $"garbage for {content}");

            await _stage.RunAsync(ExitCode.Done, "restore", "data:f.txt", "--force");
            Assert.Equal(content, _stage.Read("data/f.txt"));
            await _stage.RunAsync(ExitCode.Done, "restore", "data:f.txt");
            Assert.Equal(content, _stage.Read("data/f.txt"));
        }
    }

    [Fact]
    public async Task After_an_undo_each_copy_is_listed_with_its_own_hash_or_none()
    {
        _stage.Write("data/f.txt", "first");
        var date = File.GetLastWriteTimeUtc(_stage.Place("data", "f.txt"));
        await _stage.DayAsync();
        Overwrite("other");
        var run = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "backup", "--json")).First(row => row.GetProperty("destination").GetString() == "one").GetProperty("id").GetString()!;
        Assert.Equal(["present data other", "present one other", "trash one first"], await HashedAsync("explain", "one:f.txt"));

        await _stage.RunAsync(ExitCode.Done, "undo", run);
        Assert.Equal(["present data other", "trash one other"], await HashedAsync("explain", "one:f.txt"));

        // The next run replaces the content that came back.
        Overwrite("third");
        await _stage.DayAsync();
        Assert.Equal(["trash one other", "trash two first", "trash two other"], await HashedAsync("versions", "data:f.txt"));

        // Only the content differs.
        void Overwrite(string content)
        {
            File.WriteAllText(_stage.Place("data", "f.txt"), content);
            File.SetLastWriteTimeUtc(_stage.Place("data", "f.txt"), date);
        }

        async Task<IEnumerable<string>> HashedAsync(params string[] command) => from row in BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, [.. command, "--json"]))
            where row.TryGetProperty("hash", out _)
            let content = new[] { "first", "other", "third" }.Single(text => row.GetProperty("hash").GetString() == Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))))
            let shown = $"{row.GetProperty("state").GetString()} {row.GetProperty("store").GetString()} {content}"
            orderby shown
            select shown;
    }

    [Fact]
    public async Task The_command_that_versions_name_restores_that_version()
    {
        _stage.Write("data/a b.txt", "first");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "a b.txt"));
        _stage.Write("data/a b.txt", "second one");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "a b.txt"));

        var told = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "data:a b.txt", "--json")).First(row => row.GetProperty("state").GetString() == "trash").GetProperty("message").GetString()!;
        var command = told[(told.IndexOf("holdfast restore ", StringComparison.Ordinal) + 9)..].Replace("'data:a b.txt'", "data:a_b.txt", StringComparison.Ordinal).Split(' ');
        await _stage.RunAsync(ExitCode.Done, [.. command.Select(word => word.Replace("a_b", "a b", StringComparison.Ordinal))]);

        Assert.Equal("first", _stage.Read("data/a b.txt"));
    }

    [Fact]
    public async Task The_command_that_versions_name_restores_that_version_from_a_destination()
    {
        foreach (var content in new[] { "first", "second one", "third" })
        {
            _stage.Write("data/f", content);
            await _stage.DayAsync();
        }
        var commands = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "one:f", "--json")).Where(row => row.GetProperty("state").GetString() == "trash")
            .Select(row => row.GetProperty("message").GetString()!.Split("holdfast ")[^1].Split(' ')).ToArray();

        foreach (var (command, content) in commands.Zip(["second one", "first"]))
        {
            await _stage.RunAsync(ExitCode.Done, command);
            Assert.Equal(content, _stage.Read($"{command[^1]}/f"));
        }
        Assert.Equal(2, commands.Length);
    }

    [Fact]
    public async Task A_backup_brings_back_every_moment_after_a_version_was_restored_in_it()
    {
        foreach (var (file, content) in new[] { ("f", "first"), ("keep", "k") }) _stage.Write($"data/{file}", content);
        await _stage.DayAsync();
        _stage.Write("data/f", "second one");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:f");
        Assert.Equal("first", _stage.Read("one/f"));
        await AssertVersionsAsync("first", "second one", "first");

        // It is somebody's change in the destination now: the next run leaves and reports it.
        await _stage.RunAsync(ExitCode.Failed, "run", "backup");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        Assert.Equal("first", _stage.Read("one/f"));
        Assert.Contains("one:f", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        _stage.Write("data/f", "the third one");
        await _stage.DayAsync();
        Assert.Equal("the third one", _stage.Read("one/f"));
        await AssertVersionsAsync("first", "second one", "the third one");
        Assert.DoesNotContain("changed since", await _stage.RunAsync(ExitCode.Done, "versions", "one:f"), StringComparison.Ordinal);

        async Task AssertVersionsAsync(params string[] contents)
        {
            foreach (var (i, moment) in new[] { "2026-11-01 18:00", "2026-11-02 18:00", null }.Index())
            {
                var place = _stage.Place($"back{_stage.Time.GetUtcNow().Ticks}");
                await _stage.RunAsync(ExitCode.Done, ["restore", "one:.", "--to", place + "/", .. moment is null ? Array.Empty<string>() : ["--at", moment]]);
                Assert.Equal(contents[i], await File.ReadAllTextAsync(Path.Combine(place, "f"), TestContext.Current.CancellationToken));
            }
        }
    }

    [Fact]
    public async Task A_file_that_was_brought_back_in_a_mirror_comes_back_from_there()
    {
        File.WriteAllText(_stage.Place("holdfast.yaml"), """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { mirror: { kind: mirror, from: data, to: one, extraneous: delete } }
            """);
        foreach (var file in new[] { "a", "b" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.RunAsync(ExitCode.Done, "run", "mirror");
        File.Delete(_stage.Place("data", "b"));
        await _stage.RunAsync(ExitCode.Done, "run", "mirror");

        await _stage.RunAsync(ExitCode.Done, "restore", "one:b");
        await _stage.RunAsync(ExitCode.Done, "run", "mirror");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:b");

        Assert.Equal(["a=content of a", "b=content of b"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_link_in_the_place_of_a_directory_is_named_and_nothing_is_written_through_it()
    {
        foreach (var file in new[] { "d/a", "d-other", "e" }) _stage.Write($"data/{file}", file);
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data", "d"), true);
        File.Delete(_stage.Place("data", "e"));
        Directory.CreateDirectory(_stage.Place("larger-disk"));
        Directory.CreateSymbolicLink(_stage.Place("data", "d"), _stage.Place("larger-disk"));

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:.");

        Assert.Contains($"Skipped: d: the directory is not restored, because a symbolic link to {_stage.Place("larger-disk")} has its name", told, StringComparison.Ordinal);
        Assert.Empty(_stage.Tree("larger-disk"));
        Assert.Equal("e", _stage.Read("data/e"));
    }

    [Theory]
    [InlineData("data/plan", "data/plan/x")]
    [InlineData("data/plan/x", "data/plan")]
    public async Task By_force_a_file_takes_the_place_of_a_directory_and_the_reverse(string was, string now)
    {
        _stage.Write(was, "the plan");
        _stage.Write("data/plan-b", "another");
        await _stage.DayAsync();
        if (Directory.Exists(_stage.Place("data", "plan"))) Directory.Delete(_stage.Place("data", "plan"), true);
        else File.Delete(_stage.Place("data", "plan"));
        _stage.Write(now, "in its place");
        _stage.Write("data/theirs/new", "untouched");

        await _stage.RunAsync(ExitCode.Failed, "restore", "data:plan");
        Assert.Equal("in its place", _stage.Read(now));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:plan", "--force");

        Assert.Equal("the plan", _stage.Read(was));
        Assert.Equal("untouched", _stage.Read("data/theirs/new"));
        Assert.Contains("in its place", Directory.GetFiles(_stage.Place("data", ".holdfast", "trash"), "*", SearchOption.AllDirectories).Select(File.ReadAllText));
    }

    [Fact]
    public async Task A_lost_file_and_an_earlier_state_are_restored_elsewhere_by_their_own_path()
    {
        _stage.Write("data/d/f", "first");
        _stage.Write("data/d/g", "lost");
        await _stage.DayAsync();
        _stage.Write("data/d/f", "second one");
        File.Delete(_stage.Place("data", "d", "g"));
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "data:d/g", "--to", "./lost");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:d", "--to", "./now");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:d", "--to", "./then", "--at", "2026-11-01 18:00");

        Assert.Equal(["g=lost"], _stage.Tree("lost"));
        Assert.Equal(["d/f=second one", "d/g=lost"], _stage.Tree("now"));
        Assert.Equal(["d/f=first", "d/g=lost"], _stage.Tree("then"));
        Directory.Move(_stage.Place("data"), _stage.Place("away"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:d", "--to", "./whole");
        Assert.Contains("d/f=second one", _stage.Tree("whole"));
    }

    [Fact]
    public async Task A_source_is_restored_elsewhere_as_it_was_saved_and_not_as_it_is()
    {
        _stage.Write("data/d/key", "secret");
        File.SetUnixFileMode(_stage.Place("data/d/key"), UnixFileMode.UserRead);
        await _stage.DayAsync();
        File.SetUnixFileMode(_stage.Place("data/d/key"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        _stage.Write("data/d/planted", "never saved");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:d", "--to", "./back");

        Assert.Equal(["d/key=secret"], _stage.Tree("back"));
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(_stage.Place("back/d/key")));
    }

    [Fact]
    public async Task What_is_damaged_in_one_copy_comes_from_the_next()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", "key");
        _stage.Configure("", "encrypt: { key: \"file:key\", names: off }");
        _stage.Write("data/d/f.txt", "content");
        _stage.Write("data/d/g.txt", "more");
        await _stage.DayAsync();
        foreach (var store in new[] { "one" })
        {
            var bytes = await File.ReadAllBytesAsync(_stage.Place(store, "d", "f.txt"), TestContext.Current.CancellationToken);
            bytes[^3] ^= 1;
            await File.WriteAllBytesAsync(_stage.Place(store, "d", "f.txt"), bytes, TestContext.Current.CancellationToken);
        }
        Directory.Delete(_stage.Place("data", "d"), true);

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "data:d");

        Assert.Contains("Trying the copy in two", told, StringComparison.Ordinal);
        Assert.Equal(["d/f.txt=content", "d/g.txt=more"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_path_that_was_never_copied_and_a_wrong_store_are_told()
    {
        _stage.Write("data/f.txt", "x");
        await _stage.DayAsync();
        Assert.Contains("no older version", await _stage.RunAsync(ExitCode.Usage, "restore", "data:none"), StringComparison.Ordinal);
        Assert.Contains("unknown store 'three'", await _stage.RunAsync(ExitCode.Usage, "restore", "data:f.txt", "--from", "three"), StringComparison.Ordinal);
        Assert.Contains("no copies found", await _stage.RunAsync(ExitCode.Failed, "versions", "data:none"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_is_undone_by_its_own_command()
    {
        _stage.Write("data/f.txt", "first");
        await _stage.DayAsync();
        _stage.Write("data/f.txt", "second one");
        var run = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "--json")).First(row => row.GetProperty("destination").GetString() == "one").GetProperty("id").GetString()!;

        await _stage.RunAsync(ExitCode.Done, "undo", run);

        Assert.Equal(("first", "second one"), (_stage.Read("one/f.txt"), _stage.Read("two/f.txt")));
    }
}
