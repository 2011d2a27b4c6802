using System.Net;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds.Drive;

namespace Holdfast.Tests.Adapters.Stores.GoogleDrive;

/// <summary>What has cost users of other programs their files on Drive.</summary>
[Trait("row", "D2")]
public sealed class DriveTrapTests
{
    private readonly DriveFixture _bench = new();

    private FakeDrive Server => _bench.Server;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_of_several_files_of_one_name_is_listed_and_bears_its_id()
    {
        var (first, second) = (Server.Add("report.txt", "one"), Server.Add("report.txt", "two"));
        var folder = Server.AddFolder("report.txt");
        Server.Add("inside", "three", folder);
        await using var store = await _bench.ReadAsync();
        var names = await DriveFixture.NamesAsync(store);
        Assert.Equal(new[] { $"report {{{first}}}.txt", $"report {{{second}}}.txt", $"report {{{folder}}}.txt/", $"report {{{folder}}}.txt/inside" }.Order(StringComparer.Ordinal), names.Skip(1).Order(StringComparer.Ordinal));
        Assert.Equal("two", await DriveFixture.ReadAsync(store, $"report {{{second}}}.txt"));
        Assert.Equal("three", await DriveFixture.ReadAsync(store, $"report {{{folder}}}.txt/inside"));
    }

    [Fact]
    public async Task What_Holdfast_wrote_keeps_its_name_whatever_others_put_beside_it()
    {
        var theirs = new[] { Server.AddFolder("d"), Server.AddFolder("d") };
        await using var store = await _bench.OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        await store.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
        var wanted = new Entry { Path = TreePath.From("d/f"), Kind = EntryKind.File, Mode = Modes.O644 };
        var written = await store.WriteAsync(new WriteRequest { Wanted = wanted }, Cancellation);
        await Assert.ThrowsAsync<PreconditionFailedException>(async () => await store.WriteAsync(new WriteRequest { Wanted = wanted }, Cancellation));
        Server.Add("f", "theirs", theirs[0]);
        string[] expected = ["./", "d/", "d/f", $"d {{{theirs[0]}}}/", $"d {{{theirs[0]}}}/f", $"d {{{theirs[1]}}}/"];
        Assert.Equal(expected.Order(StringComparer.Ordinal), (await DriveFixture.NamesAsync(store)).Order(StringComparer.Ordinal));
        Assert.Equal(written.Entry.Inode, (await store.StatAsync(TreePath.From("d/f"), Cancellation))!.Inode);
    }

    [Fact]
    public async Task A_folder_that_comes_back_from_the_trash_gets_its_name_back()
    {
        await using var store = await _bench.OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        var wanted = new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 };
        await store.MakeDirectoryAsync(wanted, Cancellation);
        var first = Server.Find("d")!;
        Server.Add("f", "1", first);
        Server.Trash(first);
        await DriveFixture.ListAsync(store);
        await store.MakeDirectoryAsync(wanted, Cancellation);
        var second = Server.Find("d")!;
        Server.Created(second, TimeSpan.FromHours(1));
        Server.Trash(first, trashed: false);
        Assert.Equal(["./", "d/", "d/f", $"d {{{second}}}/"], (await DriveFixture.NamesAsync(store)).OrderBy(name => name.Contains('{', StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Names_that_no_file_system_takes_become_ones_that_it_does()
    {
        foreach (var name in new[] { "a/b", ".", "..", "with\nline", "it's \\ odd", "…" }) Server.Add(name, name);
        await using var store = await _bench.ReadAsync();
        var names = await DriveFixture.ListAsync(store);
        Assert.Equal(7, names.Count);
        Assert.All(names, entry => Assert.True(TreePath.IsValid(entry.Path.Bytes)));
        foreach (var entry in names.Skip(1)) Assert.NotNull(await store.StatAsync(entry.Path, Cancellation));
        Assert.Equal("a/b", await DriveFixture.ReadAsync(store, "a\u2215b"));
        Assert.Equal("..", await DriveFixture.ReadAsync(store, "\uFF0E\uFF0E"));
        Assert.Equal("it's \\ odd", await DriveFixture.ReadAsync(store, "it's \\ odd"));
    }

    [Fact]
    public async Task What_lies_in_the_trash_of_Drive_is_not_there_nor_is_what_lies_below_it()
    {
        var folder = Server.AddFolder("old");
        Server.Add("below", "1", folder);
        Server.Trash(folder);
        Server.Trash(Server.Add("gone", "1"));
        await using var store = await _bench.ReadAsync();
        Assert.Equal(["./"], await DriveFixture.NamesAsync(store));
    }

    [Fact]
    public async Task Shortcuts_are_kept_as_links()
    {
        var folder = Server.AddFolder("d");
        var file = Server.Add("f", "1", folder);
        Server.AddShortcut("to file", file);
        Server.AddShortcut("up", file, Server.AddFolder("e"));
        var elsewhere = Server.Share("theirs", "2");
        Server.AddShortcut("elsewhere", elsewhere);
        await using var store = await _bench.ReadAsync();
        Assert.Equal(["./", "d/", "d/f", "e/", "e/up -> ../d/f", $"elsewhere -> https://drive.google.com/open?id={elsewhere}", "to file -> d/f"], await DriveFixture.NamesAsync(store));
    }

    [Fact]
    public async Task Shortcuts_that_are_followed_lead_in_no_circle()
    {
        var folder = Server.AddFolder("d");
        Server.Add("f", "1", folder);
        Server.AddShortcut("again", folder);
        Server.AddShortcut("circle", folder, folder);
        var theirs = Server.Share("theirs", null);
        Server.Add("x", "2", theirs);
        Server.AddShortcut("shared", theirs);
        await using var store = await _bench.ReadAsync(settings => settings with { FollowsShortcuts = true });
        Assert.Equal(["./", "again/", "again/circle -> ../d", "again/f", "d/", "d/circle -> ../d", "d/f", "shared/", "shared/x"], await DriveFixture.NamesAsync(store));
        Assert.Equal("2", await DriveFixture.ReadAsync(store, "shared/x"));
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task Documents_are_taken_in_the_format_that_was_chosen()
    {
        Server.AddDocument("Letter");
        Server.AddDocument("Budget", "spreadsheet");
        Server.AddDocument("Talk", "presentation");
        Server.AddDocument("Sketch", "drawing");
        var form = Server.AddDocument("Questions", "form");
        await using var store = await _bench.ReadAsync();
        Assert.Equal(["./", "Budget.xlsx", "Letter.docx", $"Questions -> https://drive.google.com/open?id={form}", "Sketch.svg", "Talk.pptx"], await DriveFixture.NamesAsync(store));
        Assert.Contains("wordprocessingml", await DriveFixture.ReadAsync(store, "Letter.docx"), StringComparison.Ordinal);

        await using var open = await _bench.ReadAsync(settings => settings with { Exports = ["odt", "pdf"] });
        Assert.Equal(["./", "Budget.pdf", "Letter.odt", $"Questions -> https://drive.google.com/open?id={form}", "Sketch.pdf", "Talk.pdf"], await DriveFixture.NamesAsync(open));
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task A_document_above_the_limit_of_exports_is_taken_by_its_link()
    {
        Server.AddDocument("Huge", exportSize: (10 << 20) + 1);
        await using var store = await _bench.ReadAsync();
        var entry = (await store.StatAsync(TreePath.From("Huge.docx"), Cancellation))!;
        await using var reader = await store.OpenReadAsync(entry, Cancellation);
        Assert.Equal((10 << 20) + 1, reader.Entry.Size);
        Assert.Contains(Server.Asked, asked => asked.Contains("/export/", StringComparison.Ordinal));
        Assert.Equal(0, Server.TokensHandedOn);
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task A_document_is_told_apart_by_id_and_format_and_its_size_is_what_it_last_was()
    {
        var id = Server.AddDocument("Letter");
        await using var store = await _bench.ReadAsync();
        var listed = (await DriveFixture.ListAsync(store))[1];
        Assert.True(listed.IsSizeUnknown);
        Entry read;
        await using (var reader = await store.OpenReadAsync(listed, Cancellation)) read = reader.Entry;
        Assert.True(read.Size > 0);
        Assert.Equal(listed.Inode, read.Inode);
        var known = new ListRequest(Scope.All, FilterSet.Empty) { Known = _ => new[] { read }.ToAsyncEnumerable() };
        Assert.Equal(read.Size, (await DriveFixture.ListAsync(store, known))[1].Size);

        Server.Edit(id, "");
        var edited = (await DriveFixture.ListAsync(store, known))[1];
        Assert.Equal((listed.Inode, read.Size), (edited.Inode, edited.Size));
        Assert.True(edited.Mtime > listed.Mtime);
        await using var open = await _bench.ReadAsync(settings => settings with { Exports = ["odt"] });
        Assert.NotEqual(listed.Inode, (await DriveFixture.ListAsync(open))[1].Inode);
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task A_comment_or_a_new_member_is_no_change_of_a_document()
    {
        // The manual says that the version also increases with changes that users cannot see, and that modifiedTime is the last modification. It does not
        // name comments; here they leave modifiedTime as it is.
        var id = Server.AddDocument("Letter");
        await using var store = await _bench.ReadAsync();
        await using var watcher = await store.WatchAsync(FilterSet.Empty, Cancellation);
        var before = (await DriveFixture.ListAsync(store))[1];
        Server.Comment(id);
        await store.View.PollAsync(Cancellation);
        Assert.Empty(watcher.Take().Items!);
        Assert.Equal(before, (await DriveFixture.ListAsync(store))[1]);
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task A_document_recorded_by_an_earlier_version_is_copied_again_only_after_it_was_modified()
    {
        var id = Server.AddDocument("Letter");
        await using var store = await _bench.ReadAsync();
        var now = (await DriveFixture.ListAsync(store))[1];
        var recorded = now with { Inode = 12345, Size = 77, IsSizeUnknown = false };
        var known = new ListRequest(Scope.All, FilterSet.Empty) { Known = _ => new[] { recorded }.ToAsyncEnumerable() };
        var listed = (await DriveFixture.ListAsync(store, known))[1];
        Assert.Equal((recorded.Inode, recorded.Size), (listed.Inode, listed.Size));
        Server.Edit(id, "");
        Assert.Equal(now.Inode, (await DriveFixture.ListAsync(store, known))[1].Inode);
    }

    [Fact]
    [Trait("row", "D11")]
    public async Task Videos_are_downloaded_after_Google_has_prepared_them()
    {
        Server.AddDocument("Clip", "vid");
        await using var store = await _bench.ReadAsync();
        Assert.Equal(["./", "Clip.mp4"], await DriveFixture.NamesAsync(store));
        Assert.Contains("application/mp4", await DriveFixture.ReadAsync(store, "Clip.mp4"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("議", 84, "document")]
    [InlineData("a", 300, null)]
    [InlineData("\U0001F600", 64, "spreadsheet")]
    public async Task A_title_that_is_too_long_for_a_file_is_cut_and_gets_its_id(string letter, int count, string? kind)
    {
        var title = string.Concat(Enumerable.Repeat(letter, count));
        foreach (var _ in new[] { 1, 2 })
        {
            if (kind is null) Server.Add($"{title}.txt", "1");
            else Server.AddDocument(title, kind);
        }
        await using var store = await _bench.ReadAsync();
        var listed = (await DriveFixture.ListAsync(store)).Skip(1).ToArray();
        Assert.Equal(2, listed.Select(entry => entry.Path).Distinct().Count());
        Assert.All(listed, entry => Assert.InRange(entry.Path.Name.Length, 200, 255));
        Assert.All(listed, entry => Assert.StartsWith(letter + letter, entry.Path.ToString(), StringComparison.Ordinal));
        Assert.All(listed, entry => Assert.Matches(@" \{\w+\}\.\w+$", entry.Path.ToString()));
        foreach (var entry in listed) Assert.NotEmpty(await DriveFixture.ReadAsync(store, entry.Path.ToString()));
    }

    [Fact]
    public async Task Two_long_titles_that_are_short_enough_alone_are_cut_for_their_ids()
    {
        var title = new string('録', 75) + ".txt";
        Server.Add(title, "1");
        await using var store = await _bench.ReadAsync();
        Assert.Equal(["./", title], await DriveFixture.NamesAsync(store));
        Server.Add(title, "2");
        var listed = await DriveFixture.ListAsync(store);
        Assert.All(listed.Skip(1), entry => Assert.InRange(entry.Path.Name.Length, 200, 255));
        Assert.Equal(["1", "2"], new[] { await DriveFixture.ReadAsync(store, listed[1].Path.ToString()), await DriveFixture.ReadAsync(store, listed[2].Path.ToString()) }.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Times_that_no_file_can_have_become_the_nearest_possible_one()
    {
        Server.Date(Server.Add("old", "1"), new DateTimeOffset(1601, 1, 1, 0, 0, 0, TimeSpan.Zero));
        Server.Date(Server.Add("late", "1"), new DateTimeOffset(2300, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var store = await _bench.ReadAsync();
        var listed = await DriveFixture.ListAsync(store);
        Assert.Equal([2262, 1677], listed.Skip(1).Select(entry => DateTimeOffset.UnixEpoch.AddTicks(entry.Mtime / 100).Year));
    }

    [Fact]
    public async Task Own_files_in_no_folder_are_at_the_top_and_those_of_others_are_not()
    {
        // Drive finds them by "is:unorganized owner:me". The manual does not tell where they belong.
        var folder = Server.AddFolder("d");
        var (lost, below) = (Server.Add("thesis", "1", folder), Server.AddFolder("lost", folder));
        Server.Add("inside", "2", below);
        Server.Share("theirs", "3");
        await using var store = await _bench.OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        Server.Orphan(lost);
        Server.Orphan(below);
        Assert.Equal(["./", "d/", "lost/", "lost/inside", "thesis"], await DriveFixture.NamesAsync(store));
        await store.DiscardAsync((await store.StatAsync(TreePath.From("thesis"), Cancellation))!, "run", Cancellation);
        await store.MoveAsync((await store.StatAsync(TreePath.From("lost"), Cancellation))!, TreePath.From("d/found"), Cancellation);
        Assert.Equal(["./", "d/", "d/found/", "d/found/inside"], await DriveFixture.NamesAsync(store));
    }

    [Fact]
    public async Task Another_OAuth_client_reads_what_the_first_one_stored()
    {
        var odd = TreePath.Root.Child([(byte)'n', 0xFF]);
        List<Entry> before;
        await using (var store = await _bench.OpenAsync())
        {
            await using var held = await store.TryLockAsync(Cancellation);
            await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("link"), Kind = EntryKind.Symlink, Target = "a/b"u8.ToArray(), Mtime = 1_234_567_891 } }, Cancellation);
            await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = odd, Kind = EntryKind.File, Mode = Modes.O600, Uid = 7, Gid = 8, Mtime = 1_234_567_891 } }, Cancellation);
            before = await DriveFixture.ListAsync(store);
        }
        Server.ChangeClient();
        await using var after = await _bench.OpenAsync();
        Assert.Equal(before.Select(Shown), (await DriveFixture.ListAsync(after)).Select(Shown));

        static string Shown(Entry entry) => $"{entry} {entry.Inode} {entry.Mtime} {entry.Mode} {entry.Uid} {entry.Gid} {Convert.ToHexString(entry.Target.Span)}";
    }

    [Fact]
    public async Task Properties_that_an_earlier_version_has_changed_since_count()
    {
        await using (var store = await _bench.OpenAsync())
        {
            await using var held = await store.TryLockAsync(Cancellation);
            await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("link"), Kind = EntryKind.Symlink, Target = "old"u8.ToArray(), Mtime = 1_000_000_000 } }, Cancellation);
        }
        Server.Describe(Server.Find("link")!, new DateTimeOffset(2001, 1, 1, 0, 0, 0, TimeSpan.Zero), ("hf-mtime", "978307200000000000"), ("hf-to0", Convert.ToBase64String("new"u8)));
        await using var after = await _bench.OpenAsync();
        Assert.Contains("link -> new", await DriveFixture.NamesAsync(after));
    }

    [Fact]
    public async Task When_Google_takes_no_more_uploads_for_the_day_a_run_ends_and_says_so()
    {
        // The manual names no daily limit of uploads; it is known from the error that is scripted here, which is the one for too many requests.
        var time = new TestTime();
        var bench = new DriveFixture(time) { Between = server => new Limited(server) };
        // Each refusal is told at once, instead of being waited for.
        await using var store = await bench.OpenAsync(bench.Options with { Rules = DriveFixture.Hasty with { ThrottlePatience = TimeSpan.FromTicks(-1) } });
        foreach (var expected in new[] { StoreFault.Transient, StoreFault.Transient, StoreFault.Unavailable })
        {
            var refused = await Assert.ThrowsAsync<StoreException>(async () => await store.WriteSystemFileAsync("catalog", "f", new byte[10], Cancellation));
            Assert.Equal(expected, refused.Fault);
            Assert.Equal(expected == StoreFault.Unavailable, refused.Cause.Contains("750 GB per day", StringComparison.Ordinal));
            time.Advance(TimeSpan.FromMinutes(3));
        }
    }

    [Theory]
    [InlineData("storageQuotaExceeded", "Service Accounts do not have storage quota.", "shared-drive: NAME")]
    [InlineData("storageQuotaExceeded", "The user's Drive storage quota has been exceeded.", "The user's Drive storage quota has been exceeded.")]
    [InlineData("dailyLimitExceeded", "Daily Limit Exceeded", "Google Cloud console")]
    public async Task Googles_own_reason_is_told(string reason, string words, string expected)
    {
        _bench.Between = server => new Limited(server, reason, words);
        await using var store = await _bench.OpenAsync();
        var refused = await Assert.ThrowsAsync<StoreException>(async () => await store.WriteSystemFileAsync("catalog", "f", new byte[10], Cancellation));
        Assert.Contains(words, refused.Cause, StringComparison.Ordinal);
        Assert.Contains(expected, refused.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shared_drive_is_found_by_name_among_however_many()
    {
        for (var i = 0; i < 250; i++) Server.AddDrive($"team {i:d3}");
        foreach (var i in new[] { 0, 99, 100, 101, 249 })
        {
            await using var store = await _bench.ReadAsync(settings => settings with { SharedDrive = $"team {i:d3}" });
            Assert.Contains($"team {i:d3}", store.Facts.Location, StringComparison.Ordinal);
        }
        var missing = await Assert.ThrowsAsync<StoreException>(async () => await _bench.ReadAsync(settings => settings with { SharedDrive = "other" }));
        Assert.Contains("and 230 more", missing.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_shared_drives_of_one_name_both_are_named_and_one_is_chosen_by_its_id()
    {
        for (var i = 0; i < 150; i++) Server.AddDrive($"other {i}");
        string[] twins = [Server.AddDrive("team"), Server.AddDrive("team")];
        var refused = await Assert.ThrowsAsync<StoreException>(async () => await _bench.ReadAsync(settings => settings with { SharedDrive = "team" }));
        Assert.All(twins, id => Assert.Contains(id, refused.Cause, StringComparison.Ordinal));
        // A drive whose name is another's id changes nothing.
        Server.AddDrive(twins[1]);
        await using var store = await _bench.ReadAsync(settings => settings with { SharedDrive = twins[1] });
        Server.Add("f", "1", twins[1]);
        Assert.Equal(["./", "f"], await DriveFixture.NamesAsync(store));
    }

    [Fact]
    public async Task A_search_that_was_not_complete_proves_nothing_absent()
    {
        Server.Add("f", "1");
        Server.IsSearchIncomplete = true;
        await using var store = await _bench.ReadAsync();
        var root = (await DriveFixture.ListAsync(store))[0];
        Assert.NotNull(root.Unlisted);
        Server.IsSearchIncomplete = false;
        Assert.Null((await DriveFixture.ListAsync(store))[0].Unlisted);
    }

    [Fact]
    public async Task A_content_manager_of_a_shared_drive_runs_again_and_again_and_empties_the_trash()
    {
        Server.AddDrive("team");
        Server.IsContentManager = true;
        for (var run = 0; run < 3; run++)
        {
            await using var store = await _bench.OpenAsync(_bench.Options with { SharedDrive = "team" });
            await using (var held = await store.TryLockAsync(Cancellation))
            {
                Assert.NotNull(held);
                var made = await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From($"f{run}"), Kind = EntryKind.File, Mode = Modes.O644 } }, Cancellation);
                await store.DiscardAsync(made.Entry, $"run-{run}", Cancellation);
                Assert.Equal($"run-{run}", Assert.Single(await store.ListTrashAsync(Cancellation)).Run);
                await store.EmptyTrashAsync($"run-{run}", Cancellation);
            }
            Assert.Empty(await store.ListTrashAsync(Cancellation));
            Assert.Contains(await store.ProbeAsync(Cancellation).ToListAsync(Cancellation), found => found is { Code: "trash", Severity: Severity.Info } && found.Message.Contains("Google's trash", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_flagged_file_is_downloaded_only_when_that_is_configured()
    {
        Server.Flag(Server.Add("flagged", "1"));
        Server.Add("other", "2");
        await using (var store = await _bench.ReadAsync())
        {
            var refused = await Assert.ThrowsAsync<StoreException>(() => DriveFixture.ReadAsync(store, "flagged"));
            Assert.Contains("cannotDownloadAbusiveFile", refused.Cause, StringComparison.Ordinal);
            Assert.Contains("acknowledge-abuse: true", refused.Advice, StringComparison.Ordinal);
        }
        await using var acknowledged = await _bench.ReadAsync(settings => settings with { AcknowledgesAbuse = true });
        Assert.Equal(("1", "2"), (await DriveFixture.ReadAsync(acknowledged, "flagged"), await DriveFixture.ReadAsync(acknowledged, "other")));
    }

    [Fact]
    public async Task A_file_whose_downloads_are_used_up_is_left_alone_and_the_others_are_not()
    {
        var parked = Server.Add("f", "1");
        Server.Add("g", "2");
        Server.UseUp(parked);
        await using var store = await _bench.ReadAsync();
        await DriveFixture.ListAsync(store);
        var refused = await Assert.ThrowsAsync<StoreException>(() => DriveFixture.ReadAsync(store, "f"));
        Assert.Contains("downloadQuotaExceeded", refused.Cause, StringComparison.Ordinal);
        var asked = Server.Requests;
        var entry = (await DriveFixture.ListAsync(store))[1];
        await Assert.ThrowsAsync<StoreException>(async () => await store.OpenReadAsync(entry, Cancellation));
        Assert.DoesNotContain(Server.Asked.Skip(asked), request => request.Contains("alt=media", StringComparison.Ordinal));
        Assert.Equal("2", await DriveFixture.ReadAsync(store, "g"));
    }

    [Fact]
    public async Task Old_files_that_bear_md5_alone_are_read_and_proven()
    {
        Server.Add("old", "content", hasSha: false);
        await using var store = await _bench.ReadAsync();
        Assert.Equal("content", await DriveFixture.ReadAsync(store, "old"));
    }

    [Fact]
    public async Task A_shared_drive_is_a_store_of_its_own()
    {
        Server.Add("mine", "1");
        var team = Server.AddDrive("Team");
        Server.Add("ours", "2", Server.AddFolder("d", team));
        await using var store = await _bench.ReadAsync(settings => settings with { SharedDrive = "Team" });
        Assert.Equal(["./", "d/", "d/ours"], await DriveFixture.NamesAsync(store));
        Assert.Equal("2", await DriveFixture.ReadAsync(store, "d/ours"));
        var unknown = await Assert.ThrowsAsync<StoreException>(async () => await _bench.ReadAsync(settings => settings with { SharedDrive = "Tea" }));
        Assert.Contains("Team", unknown.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_others_have_shared_is_a_store_that_is_only_read()
    {
        Server.Add("mine", "1");
        Server.Share("theirs", "2");
        Server.Add("below", "3", Server.Share("folder", null));
        await using var store = await _bench.ReadAsync(settings => settings with { IsSharedWithMe = true });
        Assert.Equal(["./", "folder/", "folder/below", "theirs"], await DriveFixture.NamesAsync(store));
        Assert.Equal("3", await DriveFixture.ReadAsync(store, "folder/below"));
        await Assert.ThrowsAsync<StoreException>(async () => await _bench.OpenAsync(_bench.Options with { IsSharedWithMe = true }));
    }

    [Fact]
    public async Task A_folder_can_be_the_root_by_its_path_or_its_id()
    {
        var sub = Server.AddFolder("sub", Server.AddFolder("top"));
        Server.Add("f", "1", Server.AddFolder("d", sub));
        foreach (var root in new[] { "top/sub", "/top/sub/", $"id:{sub}" })
        {
            await using var store = await _bench.ReadAsync(settings => settings with { Root = root });
            Assert.Equal(["./", "d/", "d/f"], await DriveFixture.NamesAsync(store));
        }
        Server.AddFolder("sub", Server.Find("top")!);
        var twice = await Assert.ThrowsAsync<StoreException>(async () => await _bench.ReadAsync(settings => settings with { Root = "top/sub" }));
        Assert.Contains("id:", twice.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_listing_comes_in_pages_and_does_not_ask_folder_by_folder()
    {
        for (var i = 0; i < 40; i++) Server.Add("f", "1", Server.AddFolder($"d{i:d2}"));
        Server.PageLimit = 30;
        await using var store = await _bench.ReadAsync();
        var before = Server.Requests;
        Assert.Equal(81, (await DriveFixture.ListAsync(store)).Count);
        Assert.InRange(Server.Requests - before, 3, 6);
    }

    /// <summary>Refuses all uploads.</summary>
    private sealed class Limited(HttpMessageHandler server, string reason = "userRateLimitExceeded", string words = "User rate limit exceeded.") : DelegatingHandler(server)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.RequestUri!.AbsolutePath.StartsWith("/upload", StringComparison.Ordinal) ? Task.FromResult(DriveFault.Of(HttpStatusCode.Forbidden, reason, words)) : base.SendAsync(request, cancellationToken);
    }
}
