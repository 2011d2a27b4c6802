using System.IO.Compression;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Snapshots that stay whatever the rules say, and paths that go whatever holds them.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class PinAndPurgeTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 1, deleted: 1d }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("expires")]
    [InlineData("makes way")]
    [InlineData("is checked")]
    public async Task A_pinned_snapshot_keeps_a_deleted_file_whose_copy_got_another_time(string then)
    {
        _stage.Write("data/contract", "signed");
        _stage.Write("data/other", "content");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        File.Delete(_stage.Place("data/contract"));
        await _stage.RunAsync(ExitCode.Done, "run");
        File.SetLastWriteTimeUtc(_stage.Place("one/contract"), new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        if (then == "makes way")
            _stage.Write("data/contract/draft", "new");

        for (var day = 0; day < (then == "expires" ? 4 : 1); day++)
            await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "verify", "backup");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./back");
        Assert.Equal(["contract=signed", "other=content"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_purge_names_the_earlier_name_of_a_file_that_was_renamed_and_changed_at_once()
    {
        _stage.Write("data/old", "secret");
        _stage.Write("data/other", "content");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/old"), _stage.Place("data/new"));
        File.AppendAllText(_stage.Place("data/new"), " and more");
        File.Delete(_stage.Place("data/other"));
        await _stage.DayAsync();

        var plan = await _stage.RunAsync(ExitCode.Refused, "purge", "one:new");

        Assert.Contains("stay until you purge: old.", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_purge_of_a_renamed_directory_leaves_the_past_of_a_file_that_has_kept_its_path()
    {
        _stage.Configure("keep: { days: 30 }");
        _stage.Write("data/docs/thesis", "first");
        _stage.Write("data/docs/junk", "junk");
        await _stage.DayAsync();
        _stage.Write("data/docs/thesis", "second");
        await _stage.DayAsync();
        Directory.Move(_stage.Place("data/docs"), _stage.Place("data/old"));
        Directory.CreateDirectory(_stage.Place("data/docs"));
        File.Move(_stage.Place("data/old/thesis"), _stage.Place("data/docs/thesis"));
        await _stage.DayAsync();

        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", "one:old", "--json"));
        await _stage.RunAsync(ExitCode.Done, "approve", plan[0].GetProperty("id").GetString()!);

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Assert.Equal(["docs/thesis=first"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_purge_leaves_the_deleted_file_that_had_an_earlier_name_before()
    {
        _stage.Configure("keep: { days: 30 }");
        _stage.Write("data/other", "content");
        _stage.Write("data/scan", "contract");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/scan"));
        await _stage.DayAsync();
        _stage.Write("data/scan", "the passport");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/scan"), _stage.Place("data/passport"));
        await _stage.DayAsync();

        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", "one:passport", "--json"))[0];
        await _stage.RunAsync(ExitCode.Done, "approve", plan.GetProperty("id").GetString()!);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./first");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "3", "--to", "./third");
        Assert.Equal(["other=content", "scan=contract"], _stage.Tree("first"));
        Assert.Equal(["other=content"], _stage.Tree("third"));
    }

    [Fact]
    public async Task A_snapshot_is_pinned_on_a_new_machine_before_its_first_run()
    {
        _stage.Write("data/f", "good");
        await _stage.DayAsync();
        _stage.Write("data/f", "ruined");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), recursive: true);
        _stage.Time.Advance(TimeSpan.FromDays(3));

        // It could be a second state, whose pin the writer would never see.
        await _stage.RunAsync(ExitCode.Usage, "pin", "one", "1");
        await _stage.RunAsync(ExitCode.Done, "stores", "take-over", "one");
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        await _stage.DayAsync();
        await _stage.DayAsync();

        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "--backup", "one", "--json"));
        Assert.Single(rows, row => row.TryGetProperty("pinned", out var pinned) && pinned.GetBoolean());
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./back");
        Assert.Equal("good", _stage.Read("back/f"));
    }

    [Theory]
    [InlineData("saved")]
    [InlineData("never-complete")]
    public async Task A_purge_deletes_what_interrupted_transfers_left(string name)
    {
        _stage.Write("data/saved", "secret");
        await _stage.DayAsync();
        Directory.CreateDirectory(_stage.Place("one/.holdfast/partial"), (UnixFileMode)Modes.O700);
        _stage.Write("one/.holdfast/partial/0-0-6", "secret");

        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", $"one:{name}", "--json"))[0];
        Assert.Equal("secret", _stage.Read("one/.holdfast/partial/0-0-6"));
        await _stage.RunAsync(ExitCode.Done, "approve", plan.GetProperty("id").GetString()!);

        Assert.Empty(Directory.GetFiles(_stage.Place("one/.holdfast/partial")));
        Assert.Contains("interrupted transfers", plan.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Contains(
            "is in no snapshot",
            await _stage.RunAsync(null, "purge", $"one:{name}"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_purge_leaves_no_value_of_an_extended_attribute_in_the_state()
    {
        _stage.Write("data/key", "content");
        _stage.Write("data/other", "content");
        Posix.SetAttribute(Posix.Join(_stage.Place("data"), "key"u8), "user.note", "open sesame!"u8);
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "key"));
        await _stage.DayAsync();
        var value = Convert.ToBase64String("open sesame!"u8);
        string Dump()
        {
            var output = $".output {_stage.Place("dump")}";
            Adapters.Files.Tools.Run("/usr/bin/sqlite3", _stage.Place("state", "state.db"), output, ".dump");
            return _stage.Read("dump");
        }
        Assert.Contains(value, Dump(), StringComparison.Ordinal);

        var plans = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", "data:key", "--json"));
        foreach (var plan in plans.Where(row => row.GetProperty("type").GetString() == "run"))
        {
            var run = plan.GetProperty("id").GetString()!;
            await _stage.RunAsync(ExitCode.Done, "approve", run);
            Assert.Contains("key", await _stage.RunAsync(ExitCode.Done, "history", run), StringComparison.Ordinal);
        }

        Assert.DoesNotContain(value, Dump(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind: backup, keep: { days: 1, deleted: 1d }", false)]
    [InlineData("kind: backup, keep: { days: 1, deleted: 1d }", true)]
    [InlineData("kind: mirror, extraneous: delete, trash: { keep: 1d }", false)]
    public async Task A_pinned_snapshot_outlives_the_rules_until_the_pin_is_removed(string job, bool losesState)
    {
        _stage.Write(
            "holdfast.yaml",
            $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { from: data, to: one, {{job}} } }
            """
        );
        foreach (var name in new[] { "changed", "deleted", "renamed" })
            _stage.Write($"data/{name}", $"pinned {name}");
        await _stage.DayAsync();
        var pinned = _stage.Tree("data");
        Assert.Contains(
            "exact, pinned",
            await _stage.RunAsync(ExitCode.Done, "pin", "one", "1"),
            StringComparison.Ordinal
        );
        if (losesState)
            Directory.Delete(_stage.Place("state"), true);

        File.Delete(_stage.Place("data", "deleted"));
        File.Move(_stage.Place("data", "renamed"), _stage.Place("data", "moved"));
        _stage.Write("data/sibling", "unpinned");
        _stage.Write("data/other", "new");
        await _stage.DayAsync();
        foreach (var name in new[] { "changed", "moved", "sibling" })
            _stage.Write($"data/{name}", "now");
        for (var day = 0; day < 3; day++)
            await _stage.DayAsync();

        // A backup leaves the copy of the deleted file in its place.
        var inPlace = _stage.Tree("one").Where(file => file == "deleted=pinned deleted").Select(_ => "pinned deleted");
        Assert.Equal(["pinned changed", "pinned deleted", "pinned renamed"], Versions().Concat(inPlace).Order());
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Assert.Equal(pinned, _stage.Tree("back"));

        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1", "--remove");
        // The last snapshot of a lost state stays for a month.
        for (var days = 0; losesState && days < 30; days += 6)
        {
            _stage.Time.Advance(TimeSpan.FromDays(5));
            await _stage.DayAsync();
        }
        await _stage.DayAsync();
        Assert.Empty(Versions());
        Assert.False(File.Exists(_stage.Place("one", "deleted")));
    }

    [Theory]
    [InlineData("kind: backup, keep: { days: 1 }")]
    [InlineData("kind: mirror, trash: { keep: 1d }")]
    public async Task What_a_damaged_catalog_may_have_pinned_stays_until_somebody_releases_it(string job)
    {
        _stage.Write(
            "holdfast.yaml",
            $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { from: data, to: one, {{job}} } }
            """
        );
        _stage.Write("data/file", "pinned");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        _stage.Write("data/other", "makes a third segment");
        await _stage.DayAsync();
        await LoseSecondSegmentAndStateAsync();
        foreach (var content in new[] { "passing", "last" })
        {
            _stage.Write("data/file", content);
            await _stage.DayAsync();
        }
        Directory.Delete(_stage.Place("state"), true);
        for (var day = 0; day < 3; day++)
            await _stage.DayAsync();

        Assert.Equal(["pinned"], Versions());
        Assert.Contains("pins-unknown", await _stage.RunAsync(null, "findings", "--json"), StringComparison.Ordinal);

        await _stage.RunAsync(ExitCode.Done, "pin", "one", "doubtful", "--remove");
        await _stage.DayAsync();
        Assert.Empty(Versions());
        Assert.DoesNotContain(
            "pins-unknown",
            await _stage.RunAsync(null, "findings", "--json"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_purged_directory_is_in_no_snapshot_and_not_in_the_catalog()
    {
        _stage.Configure("");
        _stage.Write("data/public", "for all");
        foreach (var content in new[] { "secret 1", "secret 2" })
        {
            _stage.Write("data/hidden/key", content);
            await _stage.DayAsync();
        }
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        Directory.Delete(_stage.Place("data", "hidden"), true);
        await _stage.DayAsync();

        var plans = await PlanAsync("data:hidden");
        Assert.Equal(2, plans.Length);
        Assert.Equal("secret 2", _stage.Read("one/hidden/key"));
        foreach (var plan in plans)
            await _stage.RunAsync(ExitCode.Done, "approve", plan);

        Assert.Empty(Versions());
        Assert.Equal(["public=for all"], _stage.Tree("one"));
        foreach (var file in Directory.GetFiles(_stage.Place("one", ".holdfast"), "*.gz", SearchOption.AllDirectories))
        {
            using var text = new StreamReader(new GZipStream(File.OpenRead(file), CompressionMode.Decompress));
            Assert.DoesNotContain(
                "hidden",
                await text.ReadToEndAsync(TestContext.Current.CancellationToken),
                StringComparison.Ordinal
            );
        }
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        Directory.Delete(_stage.Place("state"), true);
        var snapshots = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"));
        Assert.Equal(
            [("exact", 1), ("exact", 1), ("exact", 1)],
            snapshots.Select(row => (row.GetProperty("state").GetString(), row.GetProperty("files").GetInt32()))
        );
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Assert.Equal(["public=for all"], _stage.Tree("back"));
        await _stage.DayAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_purge_names_and_removes_the_earlier_names_of_a_file_but_no_other_file_of_those_names(
        bool losesState
    )
    {
        _stage.Configure("");
        _stage.Write("data/a/key", "predecessor");
        await _stage.DayAsync();
        File.Move(_stage.Place("data", "a", "key"), _stage.Place("data", "old"));
        await _stage.DayAsync();
        foreach (var content in new[] { "secret 1", "secret 2" })
        {
            _stage.Write("data/a/key", content);
            await _stage.DayAsync();
        }
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "3");
        foreach (var (from, to) in new[] { ("a", "b"), ("b", "c") })
        {
            Directory.CreateDirectory(_stage.Place("data", to));
            File.Move(_stage.Place("data", from, "key"), _stage.Place("data", to, "key"));
            await _stage.DayAsync();
        }
        _stage.Write("data/copy", "secret 2");
        foreach (var content in new[] { "successor 1", "successor 2" })
        {
            _stage.Write("data/a/key", content);
            await _stage.DayAsync();
        }
        if (losesState)
        {
            Directory.Delete(_stage.Place("state"), true);
            await _stage.DayAsync();
        }

        var plan = await _stage.RunAsync(ExitCode.Refused, "purge", "one:c");
        Assert.Contains("earlier names: a/key, b/key.", plan, StringComparison.Ordinal);
        Assert.Contains("pinned snapshots: 3 of job backup.", plan, StringComparison.Ordinal);
        Assert.Contains("other names: copy.", plan, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "approve", Assert.Single(await PlanAsync("one:c")));

        Assert.Equal(["successor 1"], Versions());
        var snapshots = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"));
        Assert.All(snapshots, row => Assert.Equal("exact", row.GetProperty("state").GetString()));
        Assert.Equal([3, 3, 1, 1, 1, 1, 1, 1], snapshots.Select(row => row.GetProperty("files").GetInt32()));
        Assert.Equal(["a/key=predecessor"], await RestoreAsync("1"));
        Assert.Equal(["old=predecessor"], await RestoreAsync("3"));
        Assert.Equal(["a/key=successor 1", "copy=secret 2", "old=predecessor"], await RestoreAsync("7"));
    }

    [Theory]
    [InlineData("contract", true)]
    [InlineData("untitled~", false)]
    public async Task A_purge_leaves_the_history_of_a_file_that_gave_up_an_earlier_name_in_the_same_run(
        string renamed,
        bool stays
    )
    {
        _stage.Configure("");
        _stage.Write("data/other", "other");
        foreach (var content in new[] { "draft 1", "draft 2" })
        {
            _stage.Write("data/untitled", content);
            await _stage.DayAsync();
        }
        File.Move(_stage.Place("data/untitled"), _stage.Place("data", renamed));
        _stage.Write("data/untitled", "secret");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/untitled"), _stage.Place("data/secret"));
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "approve", Assert.Single(await PlanAsync("one:secret")));

        Assert.Equal(stays ? ["other=other", "untitled=draft 1"] : ["other=other"], await RestoreAsync("1"));
        Assert.DoesNotContain("untitled=secret", await RestoreAsync("3"));
    }

    [Fact]
    public async Task A_purge_knows_the_renames_from_before_its_source_was_restored()
    {
        _stage.Configure("");
        _stage.Write("data/other", "other");
        _stage.Write("data/scan", "draft");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/scan"), _stage.Place("data/contract"));
        _stage.Write("data/contract", "signed contract");
        _stage.Write("data/scan", "secret");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/scan"), _stage.Place("data/secret"));
        await _stage.DayAsync();
        foreach (var file in Directory.GetFiles(_stage.Place("data")))
            File.Delete(file);
        Directory.Delete(_stage.Place("state"), recursive: true);
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./data");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "approve", Assert.Single(await PlanAsync("one:secret")));

        Assert.Equal(["other=other", "scan=draft"], await RestoreAsync("1"));
        Assert.Equal(["contract=signed contract", "other=other"], await RestoreAsync("2"));
        Assert.Contains(
            "stay until you purge: scan",
            await _stage.RunAsync(null, "purge", "one:contract"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("pinned")]
    [InlineData("another content")]
    [InlineData("PINNED CONTENT")]
    [InlineData("later")]
    public async Task A_pinned_copy_that_was_overwritten_before_its_original_changed_is_reported_and_repaired(
        string other
    )
    {
        _stage.Write("data/file", "pinned content");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        await _stage.RunAsync(ExitCode.Done, "pin", "two", "1");
        _stage.Write("one/file", other);
        _stage.Write("data/file", "later");

        Assert.Contains("1 finding", await _stage.RunAsync(ExitCode.Done, "run"), StringComparison.Ordinal);
        Assert.Contains("damaged", await _stage.RunAsync(ExitCode.Done, "snapshots", "one"), StringComparison.Ordinal);
        Assert.Contains(
            "repaired from two",
            await _stage.RunAsync(ExitCode.Failed, "verify"),
            StringComparison.Ordinal
        );

        await _stage.RunAsync(ExitCode.Done, "verify");
        Assert.DoesNotContain(
            "damaged",
            await _stage.RunAsync(ExitCode.Done, "snapshots", "one"),
            StringComparison.Ordinal
        );
        Assert.Equal(["file=pinned content"], await RestoreAsync("1"));
        var trash = Directory.GetFiles(_stage.Place("one/.holdfast/trash"), "file", SearchOption.AllDirectories);
        Assert.Equal(other is "" ? [] : [other], trash.Select(File.ReadAllText));
    }

    [Fact]
    public async Task A_restore_in_the_backup_itself_says_so_and_how_to_take_it_back()
    {
        _stage.Configure("keep: { days: 30 }");
        _stage.Write("data/file", "first");
        await _stage.DayAsync();
        _stage.Write("data/file", "second");
        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "one:file");

        Assert.Contains("changed the backup one itself", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "undo", told.Split("holdfast undo ")[1].Trim());
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("second", File.ReadAllText(_stage.Place("one/file")));
    }

    [Fact]
    public async Task A_purge_is_refused_if_a_snapshot_that_it_changes_was_pinned_after_the_plan()
    {
        _stage.Write("data/file", "content");
        await _stage.DayAsync();
        var plan = Assert.Single(await PlanAsync("one:file"));
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");

        await _stage.RunAsync(ExitCode.Usage, "approve", plan);
    }

    [Theory]
    [InlineData("")]
    [InlineData("encrypt: { key: \"file:key\" }")]
    public async Task A_purge_finds_versions_whose_records_were_lost(string store)
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", store);
        _stage.Write("data/public", "for all");
        foreach (var content in new[] { "secret 1", "secret 2", "secret 3" })
        {
            _stage.Write("data/key", content + new string('x', 10_000));
            await _stage.DayAsync();
        }
        await LoseSecondSegmentAndStateAsync();

        await _stage.RunAsync(ExitCode.Done, "approve", Assert.Single(await PlanAsync("one:key")));

        Assert.Empty(Versions());
    }

    [Fact]
    public async Task A_purge_of_a_source_covers_what_a_restore_has_put_into_its_trash()
    {
        foreach (var content in new[] { "secret 1", "secret 2" })
        {
            _stage.Write("data/key", content);
            await _stage.DayAsync();
        }
        await _stage.RunAsync(
            ExitCode.Done,
            "restore",
            "data:key",
            "--at",
            _stage.Time.GetUtcNow().AddHours(-36).ToString("O"),
            "--force"
        );
        Assert.Equal(["secret 2"], Versions("data"));

        foreach (var plan in await PlanAsync("data:key"))
            await _stage.RunAsync(ExitCode.Done, "approve", plan);

        Assert.Empty(Versions("data"));
        Assert.Equal(["key=secret 1"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_purge_deletes_nothing_that_its_plan_did_not_list()
    {
        _stage.Write("data/d/old", "old");
        await _stage.DayAsync();
        var plan = Assert.Single(await PlanAsync("one:d"));
        _stage.Write("data/d/new", "new");
        await _stage.DayAsync();

        Assert.Contains(
            "nothing was deleted",
            await _stage.RunAsync(ExitCode.Usage, "approve", plan),
            StringComparison.Ordinal
        );
        Assert.Equal(2, _stage.Tree("one").Length);
        await _stage.RunAsync(ExitCode.Usage, "purge", "one:.");
        await _stage.RunAsync(ExitCode.Usage, "purge", "one:unknown");
    }

    [Fact]
    public async Task A_purge_names_and_deletes_files_that_a_killed_run_left_without_a_record()
    {
        _stage.Write("data/d/old", "old");
        _stage.Write("data/public", "for all");
        await _stage.DayAsync();
        _stage.Write("one/d/unrecorded", "secret");

        Assert.Contains(
            "files that are in no snapshot: d/unrecorded",
            await _stage.RunAsync(ExitCode.Refused, "purge", "one:d"),
            StringComparison.Ordinal
        );
        await _stage.RunAsync(ExitCode.Done, "approve", Assert.Single(await PlanAsync("one:d")));

        Assert.Equal(["public=for all"], _stage.Tree("one"));
    }

    private async Task<string[]> PlanAsync(string path) =>
        [
            .. BackupFixture
                .Rows(await _stage.RunAsync(ExitCode.Refused, "purge", path, "--json"))
                .Where(row => row.GetProperty("type").GetString() == "run")
                .Select(row => row.GetProperty("id").GetString()!),
        ];

    private async Task<string[]> RestoreAsync(string snapshot)
    {
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", snapshot, "--to", $"./back{snapshot}");
        return _stage.Tree($"back{snapshot}");
    }

    private async Task LoseSecondSegmentAndStateAsync()
    {
        var segment = Assert.Single(Directory.GetFiles(_stage.Place("one", ".holdfast", "catalog"), "*2-*2.*"));
        File.Delete(segment);
        _stage.LoseCatalogCopy();
        Directory.Delete(_stage.Place("state"), true);
        await _stage.DayAsync();
    }

    private string[] Versions(string store = "one") =>
        [
            .. Directory
                .GetFiles(_stage.Place(store, ".holdfast", "trash"), "*", SearchOption.AllDirectories)
                .Select(File.ReadAllText)
                .Order(StringComparer.Ordinal),
        ];
}
