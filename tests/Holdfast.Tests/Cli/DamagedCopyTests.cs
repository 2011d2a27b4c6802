using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>Content that is not the recorded one is never restored as a success.</summary>
[Trait("row", "L13")]
public sealed class DamagedCopyTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { last: 5, days: 10, deleted: 30d }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("one", "two")]
    [InlineData("two", "one")]
    public async Task A_damaged_file_comes_from_the_next_copy_and_all_others_from_the_first(string damaged, string intact)
    {
        foreach (var file in new[] { "d/a", "d/b", "d/c" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.DayAsync();
        Damage(damaged, "d", "b");
        Directory.Delete(_stage.Place("data", "d"), true);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:d");
        var told = await _stage.RunAsync(ExitCode.Done, "restore", $"{damaged}:d", "--to", "./back");

        Assert.Equal(["d/a=content of d/a", "d/b=content of d/b", "d/c=content of d/c"], _stage.Tree("data"));
        Assert.Equal(_stage.Tree("data"), _stage.Tree("back"));
        Assert.Contains("d/b: its content does not match the recorded hash", told, StringComparison.Ordinal);
        Assert.Contains($"Trying the copy in {intact}", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_copy_stays_known_and_is_repaired_after_its_source_has_changed()
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        Damage("one", "a");
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");
        _stage.Write("data/a", "another content");
        await _stage.DayAsync();
        Assert.Contains("damaged", await _stage.RunAsync(null, "snapshots", "one"), StringComparison.Ordinal);

        Assert.Contains("repaired from two:a", await _stage.RunAsync(null, "verify"), StringComparison.Ordinal);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./back");
        Assert.Equal(["a=content"], _stage.Tree("back"));
    }

    [Theory]
    [InlineData("verify")]
    [InlineData("run")]
    [InlineData("verify run")]
    public async Task The_snapshots_of_an_overwritten_copy_are_damaged_until_it_is_written_again(string commands)
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        _stage.Write("one/a", "edited on the disk");
        // Otherwise a check would repair it.
        string[] others = commands == "run" ? [] : ["data", "two"];
        foreach (var store in others) Damage(store, "a");

        foreach (var command in commands.Split(' ')) await _stage.RunAsync(ExitCode.Failed, command);

        Assert.Equal([true, true], await AreDamagedAsync());
        foreach (var store in others) Damage(store, "a");
        File.Delete(_stage.Place("one/a"));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal([false, false], await AreDamagedAsync());

        async Task<List<bool>> AreDamagedAsync() =>
        [
            (await _stage.RunAsync(null, "snapshots", "one")).Contains("damaged", StringComparison.Ordinal),
            (await _stage.RunAsync(null, "snapshots", "--backup", "one")).Contains("damaged", StringComparison.Ordinal),
        ];
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_name_does_not_get_a_copy_that_is_known_to_be_damaged(bool isRenamed)
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        Damage("one", "a");
        Damage("two", "a");
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");
        Posix.Link(Posix.Join(_stage.Place("data"), "a"u8), Posix.Join(_stage.Place("data"), "b"u8));
        if (isRenamed) File.Delete(_stage.Place("data/a"));

        await _stage.RunAsync(ExitCode.Done, "run", "backup");

        Assert.Equal("content", _stage.Read("one/b"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("lane", "slow")]
    public async Task A_damaged_version_does_not_hide_an_intact_copy_that_lost_its_time(bool wasRepaired)
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        if (wasRepaired)
        {
            Damage("one", "a");
            await _stage.RunAsync(ExitCode.Failed, "verify", "--read");
            await _stage.DayAsync();
        }
        else
        {
            foreach (var content in new[] { "another content", "content" })
            {
                _stage.Write("data/a", content);
                await _stage.DayAsync();
            }
            var versions = Directory.GetFiles(_stage.Place("one/.holdfast/trash"), "a", SearchOption.AllDirectories);
            Damage("one", versions.Single(file => File.ReadAllText(file) == "content"));
        }
        File.SetLastWriteTimeUtc(_stage.Place("one/a"), _stage.Time.GetUtcNow().UtcDateTime);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./last");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./first");

        Assert.Equal(["a=content"], _stage.Tree("last"));
        Assert.Equal(["a=content"], _stage.Tree("first"));
    }

    [Fact]
    public async Task A_file_without_an_intact_copy_is_named_and_not_restored()
    {
        foreach (var file in new[] { "a", "b" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.DayAsync();
        Damage("one", "a");
        Damage("two", "a");
        foreach (var file in new[] { "a", "b" }) File.Delete(_stage.Place("data", file));

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:.");
        await _stage.RunAsync(ExitCode.Failed, "restore", "data:a", "--from", "one");
        await _stage.RunAsync(ExitCode.Failed, "restore", "one:a", "--to", "./back");

        Assert.Contains("Not restored: a:", told, StringComparison.Ordinal);
        Assert.Equal(["b=content of b"], _stage.Tree("data"));
        Assert.Empty(_stage.Tree("back"));
    }

    [Fact]
    public async Task The_newest_intact_version_of_a_file_without_an_intact_copy_is_offered_by_a_command_that_works()
    {
        foreach (var content in new[] { "first", "second one", "the third", "the fourth one" })
        {
            _stage.Write("data/d/a b", content);
            _stage.Write("data/d/c", "intact");
            await _stage.DayAsync();
        }
        foreach (var store in new[] { "one", "two" })
        {
            Damage(store, "d", "a b");
            // The newest version is damaged too, in both.
            var newest = Directory.GetFiles(_stage.Place(store, ".holdfast", "trash"), "a b", SearchOption.AllDirectories).Single(file => File.ReadAllText(file) == "the third");
            Damage(store, Path.GetRelativePath(_stage.Place(store), newest));
        }
        Directory.Delete(_stage.Place("data", "d"), true);

        foreach (var (place, restore) in new[] { ("data/d/a b", new[] { "restore", "data:d" }), ("back/d/a b", ["restore", "one:d", "--to", "./back"]) })
        {
            var told = await _stage.RunAsync(ExitCode.Failed, restore);
            var line = told.Split('\n').Single(line => line.Contains("d/a b: no intact copy in one, two. The newest intact earlier version", StringComparison.Ordinal));
            var command = line[(line.IndexOf("run: holdfast ", StringComparison.Ordinal) + 14)..].Replace("a b", "a_b", StringComparison.Ordinal).Split(' ');
            await _stage.RunAsync(ExitCode.Done, [.. command.Select(word => word.Trim('\'').Replace("a_b", "a b", StringComparison.Ordinal))]);
            Assert.Equal("second one", _stage.Read(place));
        }
        Assert.Equal("intact", _stage.Read("data/d/c"));
    }

    [Fact]
    public async Task A_damaged_file_that_the_next_copy_lacks_is_not_forgotten()
    {
        foreach (var file in new[] { "a", "b" }) _stage.Write($"data/d/{file}", $"content of {file}");
        await _stage.DayAsync();
        foreach (var file in new[] { "a", "b" }) Damage("one", "d", file);
        File.Delete(_stage.Place("two", "d", "b"));
        Directory.Delete(_stage.Place("data", "d"), true);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:d", "--from", "one");
        await _stage.RunAsync(ExitCode.Failed, "restore", "data:d");

        Assert.Contains("d/b: no intact copy in one, and no intact earlier version", told, StringComparison.Ordinal);
        Assert.Equal(["d/a=content of a"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_recorded_file_that_a_copy_lacks_comes_from_the_next_one_or_is_named()
    {
        foreach (var file in new[] { "notes", "other", "thesis" }) _stage.Write($"data/{file}", file);
        await _stage.DayAsync();
        foreach (var file in new[] { "one/notes", "one/thesis", "two/thesis" }) File.Delete(_stage.Place(file));

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./back");

        Assert.Contains("thesis: no intact copy in one, two", told, StringComparison.Ordinal);
        Assert.Equal(["notes=notes", "other=other"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_damaged_version_is_not_restored_from_the_trash()
    {
        _stage.Write("data/f", "first");
        await _stage.DayAsync();
        _stage.Write("data/f", "second one");
        var run = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "--json")).First(row => row.GetProperty("destination").GetString() == "one").GetProperty("id").GetString()!;
        Damage("one", ".holdfast", "trash", run, "f");

        await _stage.RunAsync(ExitCode.Failed, "restore", "one:f");
        Assert.Contains("is damaged", await _stage.RunAsync(ExitCode.Failed, "undo", run), StringComparison.Ordinal);

        Assert.Equal("second one", _stage.Read("one/f"));
    }

    [Fact]
    public async Task A_version_that_was_restored_once_is_still_compared_with_its_hash()
    {
        _stage.Write("data/f", "first");
        await _stage.DayAsync();
        _stage.Write("data/f", "second one");
        await _stage.DayAsync();
        var restore = await RunIdAsync("restore", "one:f");
        Damage("one", "f");
        Damage("two", "f");

        await _stage.RunAsync(ExitCode.Failed, "restore", "one:f", "--to", "./back");
        var undo = await RunIdAsync("undo", restore);
        Assert.Contains("is damaged", await _stage.RunAsync(ExitCode.Failed, "undo", undo), StringComparison.Ordinal);

        Assert.Empty(_stage.Tree("back"));
        Assert.Equal("second one", _stage.Read("one/f"));

        async Task<string> RunIdAsync(params string[] command) =>
            BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, [.. command, "--json"]))[0]
                .GetProperty("id").GetString()!;
    }

    [Fact]
    public async Task A_file_that_is_there_is_compared_by_content()
    {
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        Damage("data", "f");
        var damaged = _stage.Read("data/f");

        Assert.Contains("--force", await _stage.RunAsync(ExitCode.Failed, "restore", "data:f"), StringComparison.Ordinal);
        Assert.Equal(damaged, _stage.Read("data/f"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:f", "--force");

        Assert.Equal("content", _stage.Read("data/f"));
    }

    [Fact]
    public async Task What_an_earlier_restore_brought_back_is_not_replaced_without_force_after_it_was_changed()
    {
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "f"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:f");
        _stage.Write("data/f", "a day of work");

        await _stage.RunAsync(ExitCode.Failed, "restore", "data:f");

        Assert.Equal("a day of work", _stage.Read("data/f"));
    }

    [Fact]
    public async Task A_copy_that_was_changed_in_its_store_is_restored_on_request_only_and_named()
    {
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        File.WriteAllText(_stage.Place("one", "f"), "changed by somebody");
        File.Delete(_stage.Place("data", "f"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:f");
        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "one:f", "--to", "./back");

        Assert.Equal(("content", "changed by somebody"), (_stage.Read("data/f"), _stage.Read("back/f")));
        Assert.Contains("f: it was changed in one after it was copied", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("XXXtent")]
    [InlineData("changed by somebody")]
    public async Task A_snapshot_has_no_changed_copy_under_its_name(string changed)
    {
        _stage.Write("data/f", "content");
        _stage.Write("data/g", "intact");
        await _stage.DayAsync();
        File.WriteAllText(_stage.Place("one", "f"), changed);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back");
        Assert.Equal(["g=intact"], _stage.Tree("back"));
        Assert.Contains("--salvage", told, StringComparison.Ordinal);

        await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back", "--salvage");
        Assert.Equal([$"f.damaged={changed[.."content".Length]}", "g=intact"], _stage.Tree("back"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_that_lost_its_time_becomes_the_version_of_its_snapshots(bool isStateLost)
    {
        string[] names = ["deleted", "edited", "longer", "retyped", "same"];
        Array.ForEach(names, name => _stage.Write($"data/{name}", $"first {name}"));
        await _stage.DayAsync();
        Array.ForEach(names, name => File.SetLastWriteTimeUtc(_stage.Place("one", name), _stage.Time.GetUtcNow().UtcDateTime.AddHours(-1)));
        if (isStateLost) Directory.Delete(_stage.Place("state"), recursive: true);
        File.Delete(_stage.Place("data/deleted"));
        File.Delete(_stage.Place("data/retyped"));
        _stage.Write("data/retyped/file", "new");
        _stage.Write("data/edited", "other edited");
        _stage.Write("data/longer", "a longer content");
        await _stage.DayAsync();
        _stage.Write("data/deleted", "its name is used again");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./back");

        Assert.Equal(names.Select(name => $"{name}=first {name}"), _stage.Tree("back"));
    }

    [Fact]
    public async Task The_intact_copy_of_a_damaged_database_does_not_expire_under_its_earlier_name()
    {
        _stage.Configure("keep: { days: 1, deleted: 1d }");
        _stage.Write("data/other", "stays");
        Tools.Run("/usr/bin/sqlite3", _stage.Place("data/old.db"), "create table t(b); insert into t values (zeroblob(90000))");
        var intact = File.ReadAllBytes(_stage.Place("data/old.db"));
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/old.db"));
        File.WriteAllBytes(_stage.Place("data/new.db"), intact[..20480]);

        for (var day = 0; day < 5; day++) await _stage.DayAsync();
        Assert.Equal(intact, File.ReadAllBytes(_stage.Place("one/old.db")));

        File.WriteAllBytes(_stage.Place("data/new.db"), intact);
        for (var day = 0; day < 2; day++) await _stage.DayAsync();
        Assert.False(File.Exists(_stage.Place("one/old.db")));
    }

    [Fact]
    public async Task A_copy_that_was_found_damaged_is_copied_again_and_is_no_version()
    {
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        Damage("one", "f");
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        await _stage.DayAsync();

        Assert.Equal("content", _stage.Read("one/f"));
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await _stage.RunAsync(ExitCode.Done, "restore", "one:f", "--at", "2026-11-01 18:00", "--to", "./back");
        Assert.Equal("content", _stage.Read("back/f"));
    }

    [Fact]
    public async Task An_encrypted_copy_that_something_else_wrote_to_is_copied_again()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("backup.key"));
        _stage.Configure("keep: { days: 10 }", store: "encrypt: { key: \"file:backup.key\" }");
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        var copy = Directory.GetFiles(_stage.Place("one")).Single(file => new FileInfo(file).Length > 0);
        Damage(copy);
        File.SetLastWriteTimeUtc(copy, File.GetLastWriteTimeUtc(copy).AddHours(1));

        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:f", "--to", "./back");
        Assert.Equal("content", _stage.Read("back/f"));
    }

    [Fact]
    public async Task A_damaged_copy_that_cannot_be_decrypted_is_copied_again()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("backup.key"));
        _stage.Configure("keep: { days: 10 }", store: "encrypt: { key: \"file:backup.key\" }");
        _stage.Write("data/f", "content");
        await _stage.DayAsync();
        Damage(Directory.GetFiles(_stage.Place("one")).Single(file => new FileInfo(file).Length > 0));
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await _stage.RunAsync(ExitCode.Done, "restore", "one:f", "--to", "./back");
        Assert.Equal("content", _stage.Read("back/f"));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [Trait("lane", "slow")]
    public async Task The_lost_copy_of_a_deleted_file_fails_one_run_and_is_named_until_it_expires(bool wasNoted, bool isCut)
    {
        foreach (var file in new[] { "k/a", "k/b", "c" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data", "k"), true);
        if (wasNoted) await _stage.DayAsync();
        foreach (var store in new[] { "one", "two" })
        {
            if (isCut) _stage.Write($"{store}/k/a", "");
            else File.Delete(_stage.Place(store, "k", "a"));
        }

        await _stage.RunAsync(ExitCode.Failed, "run", "backup");
        await _stage.DayAsync();

        Assert.Contains("lost-copy", await _stage.RunAsync(null, "findings", "--json"), StringComparison.Ordinal);
        Assert.Contains("k/a", await _stage.RunAsync(ExitCode.Failed, "verify"), StringComparison.Ordinal);
        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:k", "--at", "2026-11-01T18:00:00Z", "--to", "./back");
        Assert.Contains("k/a", told, StringComparison.Ordinal);

        // Day by day, because retention does not count a jump of the clock.
        for (var day = 0; day < 32; day++) await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "verify");
    }

    [Fact]
    public async Task A_copy_that_the_job_excludes_now_is_not_lost()
    {
        foreach (var file in new[] { "a", "b" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.DayAsync();
        File.WriteAllText(_stage.Place("holdfast.yaml"), _stage.Read("holdfast.yaml").Replace("*.tmp", "b", StringComparison.Ordinal));

        await _stage.DayAsync();

        Assert.DoesNotContain("lost-copy", await _stage.RunAsync(null, "findings", "--json"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("edited")]
    [InlineData(null)]
    public async Task A_check_reads_the_copy_of_a_file_that_was_edited_or_deleted_since_the_last_run(string? content)
    {
        foreach (var file in new[] { "a", "b" }) _stage.Write($"data/{file}", $"content of {file}");
        await _stage.DayAsync();
        if (content is null) File.Delete(_stage.Place("data", "a"));
        else _stage.Write("data/a", content);
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        Damage("one", "a");

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.Contains("content differs from what was written", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_that_reads_names_damaged_and_missing_versions()
    {
        foreach (var content in new[] { "first", "second one" })
        {
            foreach (var file in new[] { "a", "b", "c" }) _stage.Write($"data/{file}", content);
            await _stage.DayAsync();
        }
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        var trash = _stage.Place("one", ".holdfast", "trash");
        Damage(Directory.GetFiles(trash, "a", SearchOption.AllDirectories).Single());
        File.Delete(Directory.GetFiles(trash, "b", SearchOption.AllDirectories).Single());

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.Contains("data and one differ: 2 damaged and repaired", told, StringComparison.Ordinal);
        Assert.Contains("data and two agree", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_copy_that_was_cut_short_before_it_became_a_version_is_not_restored_as_a_success()
    {
        _stage.Write("data/a", "the first content");
        await _stage.DayAsync();
        var time = File.GetLastWriteTimeUtc(_stage.Place("one", "a"));
        _stage.Write("one/a", "the");
        File.SetLastWriteTimeUtc(_stage.Place("one", "a"), time);
        _stage.Write("data/a", "spoiled");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Failed, "restore", "data:a", "--from", "one", "--at", "2026-11-01T18:00:00Z", "--force");

        Assert.Equal("spoiled", _stage.Read("data/a"));
    }

    [Theory]
    [InlineData("", "the whole content")]
    [InlineData("the whole", "the whole content")]
    [InlineData("an edit", "an edit")]
    public async Task A_copy_that_was_cut_short_is_copied_again_but_an_edited_one_stays(string left, string after)
    {
        _stage.Write("data/a", "the whole content");
        await _stage.DayAsync();
        _stage.Write("one/a", left);

        await _stage.RunAsync(null, "run", "backup");

        Assert.Equal(after, _stage.Read("one/a"));
    }

    [Fact]
    public async Task A_marker_with_another_identity_is_replaced_by_its_copy_or_named()
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        var marker = _stage.Read("one/.holdfast/marker");
        var digit = marker.IndexOf("\"uuid\": \"", StringComparison.Ordinal) + 9;
        var damaged = marker.Remove(digit, 1).Insert(digit, marker[digit] == '0' ? "1" : "0");
        _stage.Write("one/.holdfast/marker", damaged);

        await _stage.RunAsync(ExitCode.Done, "restore", "one:a", "--to", "./back");
        await _stage.DayAsync();

        Assert.Equal(marker, _stage.Read("one/.holdfast/marker"));
        foreach (var name in new[] { "marker", "marker.copy" }) _stage.Write($"one/.holdfast/{name}", damaged);
        var told = await _stage.RunAsync(null, "restore", "one:a", "--to", "./again");
        Assert.Contains(".holdfast/marker: the marker cannot be read, because it is damaged", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_whose_marker_was_overwritten_with_its_files_is_restored()
    {
        _stage.Write("data/a", "content");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "a"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:a");
        await _stage.DayAsync();
        foreach (var file in Directory.GetFiles(_stage.Place("data"), "*", SearchOption.AllDirectories))
            File.WriteAllText(file, "encrypted by somebody");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:a", "--at", "last", "--force");

        Assert.Equal("content", _stage.Read("data/a"));
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
    }

    [Fact]
    public async Task A_run_repairs_a_hard_linked_copy_that_another_program_has_changed()
    {
        _stage.Write("data/a", "content");
        Posix.Link(Posix.Join(_stage.Place("data"), "a"u8), Posix.Join(_stage.Place("data"), "b"u8));
        await _stage.DayAsync();
        var (copy, time) = (_stage.Place("one", "a"), File.GetLastWriteTimeUtc(_stage.Place("one", "a")));
        File.WriteAllText(copy, "damaged");
        File.SetLastWriteTimeUtc(copy, time);

        await _stage.RunAsync(null, "run", "backup");

        Assert.Equal(["a=content", "b=content"], _stage.Tree("one"));
    }

    // As a disk does it: size and date stay.
    private void Damage(params string[] file)
    {
        var place = _stage.Place(file);
        var time = File.GetLastWriteTimeUtc(place);
        var bytes = File.ReadAllBytes(place);
        bytes[^1] ^= 1;
        File.WriteAllBytes(place, bytes);
        File.SetLastWriteTimeUtc(place, time);
    }
}
