using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.TestKit.Stores;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Engine;

/// <summary>Guards hold back what they doubt, and everything else is done in the same run.</summary>
public sealed class HeldPlanTests
{
    private static readonly MirrorRules Deletes = new() { Extraneous = ExtraneousRule.Delete };
    private static readonly GuardRules AnyDeletionAsks = new() { MaxDelete = new MassLimit(null, 0), MaxOverwrite = new MassLimit(null, null) };
    private static readonly GuardRules AnyOverwriteAsks = new() { MaxDelete = new MassLimit(null, null), MaxOverwrite = new MassLimit(null, 0) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("row", "N2")]
    public async Task New_and_changed_files_are_saved_while_deletions_wait()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nd/b = two\nd/sub/c = three\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d/sub/c", "d/sub", "keep" }) await DeleteAsync(lab, name);
        await lab.BuildAsync(lab.Source, "keep = changed content");
        await lab.Source.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("d/new"), Kind = EntryKind.File, Mode = Modes.O644, Mtime = 5 } }, Cancellation);

        var asked = await lab.RunAsync(Deletes, AnyDeletionAsks);

        Assert.Equal((RunState.Refused, "max-delete: would delete 2 of 7 files (limit 0 files)"), (asked.State, asked.Message));
        Assert.Equal("a b keep new sub sub/c", await NamesAsync(lab));
        Assert.Equal(["Remove:d/sub/c", "Remove:d/a", "RemoveDirectory:d/sub"], await WaitingAsync(lab, asked));

        var approved = await ApproveAsync(lab, asked);
        Assert.Equal((RunState.Succeeded, null), (approved.State, approved.Message));
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
        Assert.Equal("", string.Join(' ', await lab.OperationsAsync((await lab.RunAsync(Deletes, AnyDeletionAsks)).Id)));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Many_files_that_were_overwritten_wait_and_added_ones_are_saved()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = one\nb = two\nc = three");
        await lab.RunAsync();
        foreach (var name in new[] { "a", "b" }) await DeleteAsync(lab, name);
        await lab.BuildAsync(lab.Source, "a = encrypted!\nb = encrypted!\nransom = pay");

        var asked = await lab.RunAsync(Deletes, AnyOverwriteAsks);

        Assert.Equal(RunState.Refused, asked.State);
        Assert.Equal(["Replace:a", "Replace:b"], await WaitingAsync(lab, asked));
        Assert.NotNull(await lab.Destination.StatAsync(TreePath.From("ransom"), Cancellation));
        Assert.Equal(3, (await lab.Destination.StatAsync(TreePath.From("a"), Cancellation))!.Size);
    }

    [Fact]
    public async Task The_same_question_keeps_its_digest_and_another_one_gets_another()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nd/e/\nd/b = two\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d/b", "d/e", "d" }) await DeleteAsync(lab, name);
        var first = await lab.RunAsync(Deletes, AnyDeletionAsks);
        await lab.BuildAsync(lab.Source, "a-new = n\nz/new = n");
        var second = await lab.RunAsync(Deletes, AnyDeletionAsks);
        await DeleteAsync(lab, "keep");
        var third = await lab.RunAsync(Deletes, AnyDeletionAsks);

        Assert.Equal([RunState.Refused, RunState.Refused, RunState.Refused], new[] { first.State, second.State, third.State });
        Assert.Equal(first.PlanDigest, second.PlanDigest);
        Assert.NotEqual(first.PlanDigest, third.PlanDigest);
        Assert.Equal([(third.Id, third.Id), (first.Id, second.Id)], (await Questions.OpenAsync(lab.State, "mirror", "destination", Cancellation)).Select(question => (question.First.Id, question.Latest.Id)));

        await ApproveAsync(lab, first);
        Assert.Equal("a-new keep z z/new", string.Join(' ', (await EntriesAsync(lab)).Select(entry => entry.Path.ToString())));
    }

    [Theory]
    [InlineData("x = file", "x/a = below\nx/b/c = below")]
    [InlineData("x/a = one\nx/b/c = two", "x = a file now")]
    [InlineData("x = file\nother/a = moves", "x/a = below")]
    public async Task What_needs_a_name_that_waits_for_its_deletion_waits_too(string before, string after)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, before + "\nkeep = k");
        await lab.RunAsync();
        var copy = await NamesAsync(lab);
        await ClearAsync(lab, entry => entry.Path != TreePath.From("keep"));
        await lab.BuildAsync(lab.Source, after);

        var asked = await lab.RunAsync(Deletes, AnyDeletionAsks);

        Assert.Equal((RunState.Refused, 0, 0), (asked.State, asked.Tally.Failed, asked.Tally.Changed));
        Assert.Equal(copy, await NamesAsync(lab));
        Assert.Equal(RunState.Succeeded, (await ApproveAsync(lab, asked)).State);
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    [Trait("lane", "slow")]
    public async Task Nothing_fails_because_something_else_waits_and_approval_completes_it(int seed)
    {
        await using var lab = new EngineFixture();
        await TreeBuilder.BuildAsync(lab.Source, RandomTree.Make(seed, 150));
        await lab.RunAsync();
        await ClearAsync(lab, _ => true);
        await TreeBuilder.BuildAsync(lab.Source, RandomTree.Make(seed + 100, 150));
        var guards = new GuardRules { MaxDelete = new MassLimit(null, 0), MaxOverwrite = new MassLimit(null, seed % 2 == 0 ? 0 : null) };

        var asked = await lab.RunAsync(Deletes, guards);

        Assert.Equal((RunState.Refused, 0, 0), (asked.State, asked.Tally.Failed, asked.Tally.Changed));
        Assert.Equal(asked.PlanDigest, (await lab.RunAsync(Deletes, guards)).PlanDigest);
        var approved = await ApproveAsync(lab, asked);
        Assert.Equal((RunState.Succeeded, null), (approved.State, approved.Message));
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
    }

    [Fact]
    public async Task A_renamed_directory_with_many_directories_needs_no_approval()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, string.Join('\n', Enumerable.Range(0, 60).Select(n => $"old/{n:d2}/file = content {n}")));
        await lab.RunAsync();
        await lab.BuildAsync(lab.Source, string.Join('\n', Enumerable.Range(0, 60).Select(n => $"new/{n:d2}/")));
        foreach (var file in (await EntriesAsync(lab, lab.Source)).Where(entry => entry.IsFile))
            await lab.Source.GetCapability<IMovingStore>()!.MoveAsync(file, TreePath.From("new" + file.Path.ToString()[3..]), Cancellation);
        await ClearAsync(lab, entry => entry.Path.ToString().StartsWith("old", StringComparison.Ordinal));

        var run = await lab.RunAsync(Deletes, GuardRules.Default);

        Assert.Equal((RunState.Succeeded, null, 60), (run.State, run.Message, run.Tally.Moves));
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
    }

    [Fact]
    public async Task A_run_over_a_few_names_does_not_delete_what_a_question_is_about()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nd/b = two\nd/c = three\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d/b" }) await DeleteAsync(lab, name);
        var asked = await lab.RunAsync(Deletes, AnyDeletionAsks);
        await DeleteAsync(lab, "d/c");

        var request = lab.Request(Deletes) with { Question = new Question(asked, asked), Scope = Scope.Of([new ScopeItem(TreePath.From("d"), true)]).WithParents() };
        var narrow = await lab.Engine.RunAsync(request, Cancellation);

        Assert.Equal(RunState.Succeeded, narrow.State);
        Assert.Equal("d d/a d/b keep", string.Join(' ', (await EntriesAsync(lab)).Select(entry => entry.Path.ToString())));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_mass_deletion_that_is_seen_in_parts_is_doubted_as_a_whole()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, string.Join('\n', Enumerable.Range(0, 9).Select(n => $"f{n} = content")));
        await lab.RunAsync();
        var guards = new GuardRules { MaxDelete = new MassLimit(null, 4) };
        var states = new List<RunState>();
        foreach (var part in new[] { new[] { "f0", "f1" }, ["f2", "f3"], ["f4", "f5"] })
        {
            foreach (var name in part) await DeleteAsync(lab, name);
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var request = lab.Request(Deletes, guards);
            var run = await lab.Engine.RunAsync(request with { Run = request.Run with { WasFull = false }, Scope = Scope.Of([.. part.Select(name => new ScopeItem(TreePath.From(name), false))]).WithParents() }, Cancellation);
            states.Add(run.State);
            if (run.State == RunState.Refused) Assert.EndsWith(", after 4 within the last hour (limit 4 files)", run.Message, StringComparison.Ordinal);
        }

        Assert.Equal([RunState.Succeeded, RunState.Succeeded, RunState.Refused], states);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Names_that_go_and_come_back_do_not_add_up_to_a_mass_deletion()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "f0 = first\nf1 = first\nkeep = k");
        await lab.RunAsync();
        var scope = Scope.Of([new ScopeItem(TreePath.From("f0"), false), new ScopeItem(TreePath.From("f1"), false)]).WithParents();

        for (var round = 0; round < 4; round++)
        {
            await DeleteAsync(lab, "f0");
            await DeleteAsync(lab, "f1");
            await SaveAsync();
            await lab.BuildAsync(lab.Source, $"f0 = round {round}\nf1 = round {round}");
            await SaveAsync();
        }

        async Task SaveAsync()
        {
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var request = lab.Request(new MirrorRules { IsBackup = true }, new GuardRules { MaxDelete = new MassLimit(null, 4) });
            request = request with { Run = request.Run with { Kind = "backup", WasFull = false }, Scope = scope, KeepsVersions = true, ExpiresDeleted = true };
            Assert.Equal(RunState.Succeeded, (await lab.Engine.RunAsync(request, Cancellation)).State);
        }
    }

    [Fact]
    public async Task New_files_make_a_doubtful_deletion_no_smaller()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = 1\nb = 2\nc = 3\nd = 4");
        await lab.RunAsync();
        foreach (var name in new[] { "a", "b" }) await DeleteAsync(lab, name);
        var guards = new GuardRules { MaxDelete = new MassLimit(30, null) };
        var asked = await lab.RunAsync(Deletes, guards);
        await lab.BuildAsync(lab.Source, string.Join('\n', Enumerable.Range(0, 20).Select(n => $"new{n} = n")));
        await lab.RunAsync(Deletes, guards);

        var again = await lab.Engine.RunAsync(lab.Request(Deletes, guards) with { Question = new Question(asked, asked) }, Cancellation);

        Assert.Equal((RunState.Refused, asked.PlanDigest), (again.State, again.PlanDigest));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_backup_saves_everything_and_repeats_its_question_until_it_is_answered()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = one\nb = two\nc = three");
        await BackUpAsync(lab, null);
        foreach (var name in new[] { "a", "b" }) await DeleteAsync(lab, name);
        await lab.BuildAsync(lab.Source, "a = encrypted!\nb = encrypted!");

        var asked = await BackUpAsync(lab, null);
        Assert.Equal((RunState.Refused, "max-overwrite: overwrote 2 of 4 files (limit 0 files); everything is saved, and earlier versions are kept until this is approved"), (asked.State, asked.Message));
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));

        await lab.BuildAsync(lab.Source, "new = n");
        var next = await BackUpAsync(lab, asked);
        Assert.Equal((RunState.Refused, asked.PlanDigest, asked.Message, 1), (next.State, next.PlanDigest, next.Message, next.Tally.Creates));
        Assert.Equal(RunReasons.MaxOverwrite | RunReasons.Overwritten, next.Reasons);
        Assert.Equal(next.Started, (await lab.State.Runs.PastAsync("mirror", "destination", Cancellation)).LastSuccess?.Clock);

        Assert.Equal(RunState.Succeeded, (await ApproveAsync(lab, next)).State);
        Assert.Empty(await Questions.OpenAsync(lab.State, "mirror", "destination", Cancellation));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Deleted_files_that_a_backup_keeps_make_a_mass_overwrite_no_smaller()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = one\nb = two\nc = three\nd = four\ne = five");
        await BackUpAsync(lab, null);
        foreach (var name in new[] { "c", "d", "e" }) await DeleteAsync(lab, name);
        await BackUpAsync(lab, null);
        foreach (var name in new[] { "a", "b" }) await DeleteAsync(lab, name);
        await lab.BuildAsync(lab.Source, "a = encrypted!\nb = encrypted!");

        Assert.StartsWith("max-overwrite: overwrote 2 of 3 files", (await BackUpAsync(lab, null)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a.odt.locked = encrypted!\nb.id-7.crypt = encrypted!", "max-overwrite: overwrote 2 of")]
    [InlineData("a.odt2 = another one\nc.bak = another one", null)]
    [Trait("row", "N2")]
    public async Task Files_that_give_way_to_others_with_a_further_extension_count_as_overwritten(string after, string? expected)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a.odt = one\nb = two\nc = three");
        await BackUpAsync(lab, null);
        foreach (var name in new[] { "a.odt", "b" }) await DeleteAsync(lab, name);
        await lab.BuildAsync(lab.Source, after);

        var run = await BackUpAsync(lab, null);

        Assert.Equal(expected, run.State == RunState.Refused ? run.Message![..expected!.Length] : null);
        Assert.Equal(2, run.Tally.Creates);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_backup_that_asks_about_a_mass_change_is_not_complete_while_a_directory_cannot_be_listed()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = one\nd/b = two");
        var complete = await BackUpAsync(lab, null);
        await DeleteAsync(lab, "a");
        await lab.BuildAsync(lab.Source, "a = encrypted!");
        await using var source = new FaultyStore(lab.Source);
        source.Faults.Unlist(TreePath.From("d"));
        lab.Time.Advance(TimeSpan.FromSeconds(10));

        var request = lab.Request(new MirrorRules { IsBackup = true }, AnyOverwriteAsks);
        var asked = await lab.Engine.RunAsync(request with { KeepsVersions = true, Source = source }, Cancellation);

        Assert.Equal(RunState.Refused, asked.State);
        var past = await lab.State.Runs.PastAsync("mirror", "destination", Cancellation);
        Assert.Equal(complete.Started, past.LastSuccess?.Clock);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task An_approval_does_not_make_a_success_of_a_run_whose_files_failed()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = one\nb = two");
        var complete = await BackUpAsync(lab, null);
        await DeleteAsync(lab, "a");
        await lab.BuildAsync(lab.Source, "a = encrypted!\nnew = unreadable");
        await using var source = new FaultyStore(lab.Source);
        source.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("new"));
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var request = lab.Request(new MirrorRules { IsBackup = true }, AnyOverwriteAsks);
        var asked = await lab.Engine.RunAsync(request with { KeepsVersions = true, Source = source }, Cancellation);

        var approved = await ApproveAsync(lab, asked);

        Assert.DoesNotContain("everything is saved", asked.Message, StringComparison.Ordinal);
        Assert.Equal(RunState.Partial, approved.State);
        Assert.Equal(complete.Started, (await lab.State.Runs.PastAsync("mirror", "destination", Cancellation)).LastSuccess?.Clock);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Files_that_need_the_room_of_recent_trash_wait_and_others_are_saved()
    {
        await using var lab = new EngineFixture(room: 100 * 1024);
        await lab.BuildAsync(lab.Source, "film random=60K:1\nkeep = k");
        await lab.RunAsync();
        await DeleteAsync(lab, "film");
        await lab.BuildAsync(lab.Source, "huge random=200K:3\nlarge random=70K:2\nnotes = n");
        var room = new TrashRoom(lab.Destination.GetCapability<ITrashStore>()!);

        var request = lab.Request(Deletes) with { Room = room };
        var asked = await lab.Engine.RunAsync(request, Cancellation);

        Assert.Equal((RunState.Refused, 1L), (asked.State, asked.Tally.Failed));
        Assert.StartsWith("recent-trash: 1 file with 72 kB would only fit without the trash of the last day (61 kB), which is deleted if this is approved; free-space: ", asked.Message, StringComparison.Ordinal);
        Assert.Equal(RunReasons.RecentTrash | RunReasons.FreeSpace, (await lab.State.Runs.FindAsync(asked.Id, Cancellation))!.Reasons);
        Assert.Equal("keep notes", await NamesAsync(lab));
        Assert.Equal(["Create:large"], await WaitingAsync(lab, asked));

        var approved = await lab.Engine.ApplyPlanAsync(request with { Run = asked, MayEmptyRecent = true }, Cancellation);
        Assert.Equal(RunState.Partial, approved.State);
        Assert.StartsWith("deleted the trash of 1 run (61 kB) to make room; files such as huge failed", approved.Message, StringComparison.Ordinal);
        Assert.Equal(RunReasons.None, approved.Reasons);
        Assert.Equal("keep large notes", await NamesAsync(lab));
    }

    [Theory]
    [InlineData(true, "huge random=200K:5", "keep", "1 30 20")]
    [InlineData(false, "huge random=200K:5", "keep", "1 30 20")]
    [InlineData(true, "huge random=200K:5\nnew random=60K:6", "keep new", "1 20")]
    [InlineData(false, "new random=60K:6", "keep new", "1 20")]
    [InlineData(false, "new random=85K:6", "keep new", "1")]
    public async Task Only_what_the_saved_files_need_is_deleted_and_the_plan_says_the_same(
        bool isAsked, string added, string saved, string kept)
    {
        await using var lab = new EngineFixture(room: 100 * 1024);
        await lab.BuildAsync(lab.Source, "thesis random=1K:1\nfilm random=30K:2\nsong random=20K:3\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "thesis", "film", "song" })
        {
            lab.Time.Advance(TimeSpan.FromHours(2));
            await DeleteAsync(lab, name);
            await lab.RunAsync(Deletes);
        }
        await lab.BuildAsync(lab.Source, added);
        var trash = lab.Destination.GetCapability<ITrashStore>()!;
        Task<RunRecord> RunAsync(bool planOnly) => lab.Engine.RunAsync(
            lab.Request(Deletes) with { Room = new TrashRoom(trash, isAsked), MayEmptyRecent = isAsked, PlanOnly = planOnly },
            Cancellation);
        async Task<string> KeptAsync() =>
            string.Join(' ', (await trash.ListTrashAsync(Cancellation)).OrderBy(run => run.Since).Select(run => run.Bytes / 1024));

        var plan = await RunAsync(planOnly: true);
        Assert.Equal("1 30 20", await KeptAsync());
        var run = await RunAsync(planOnly: false);

        Assert.Equal((saved, kept), (await NamesAsync(lab), await KeptAsync()));
        Assert.Equal(run.Message, plan.Message!.Replace("would delete", "deleted", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_replacement_that_does_not_fit_leaves_the_former_file()
    {
        await using var lab = new EngineFixture(room: 100 * 1024);
        await lab.BuildAsync(lab.Source, "film random=60K:1\nkeep = k");
        await lab.RunAsync();
        await DeleteAsync(lab, "film");
        await lab.BuildAsync(lab.Source, "film random=61K:2\nnotes = n");

        var run = await lab.RunAsync(Deletes);

        Assert.Equal((RunState.Partial, 1L), (run.State, run.Tally.Failed));
        Assert.Equal(60 * 1024, (await lab.Destination.StatAsync(TreePath.From("film"), Cancellation))!.Size);
        Assert.Equal("film keep notes", await NamesAsync(lab));
    }

    private static async Task<RunRecord> BackUpAsync(EngineFixture lab, RunRecord? question)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        return await lab.Engine.RunAsync(lab.Request(new MirrorRules { IsBackup = true }, AnyOverwriteAsks) with { KeepsVersions = true, Question = question is null ? null : new Question(question, question) }, Cancellation);
    }

    private static async Task<RunRecord> ApproveAsync(EngineFixture lab, RunRecord asked)
    {
        var approved = await lab.Engine.ApplyPlanAsync(lab.Request(Deletes) with { Run = asked }, Cancellation);
        await Questions.AnswerAsync(lab.State, approved, Cancellation);
        return approved;
    }

    // What is in a directory goes before it.
    private static async Task ClearAsync(EngineFixture lab, Func<Entry, bool> isGone)
    {
        foreach (var entry in (await EntriesAsync(lab, lab.Source)).Where(isGone).Reverse()) await DeleteAsync(lab, entry.Path);
    }

    private static Task DeleteAsync(EngineFixture lab, string name) => DeleteAsync(lab, TreePath.From(name));

    private static async Task DeleteAsync(EngineFixture lab, TreePath path) => await lab.Source.DeleteAsync((await lab.Source.StatAsync(path, Cancellation))!, Cancellation);

    private static async Task<string[]> WaitingAsync(EngineFixture lab, RunRecord run) =>
        await lab.State.Runs.PendingAsync(run.Id, Cancellation).Select(operation => $"{operation.Kind}:{operation.Path}").ToArrayAsync(Cancellation);

    private static async Task<IReadOnlyList<Entry>> EntriesAsync(EngineFixture lab, IStore? store = null) =>
        await (store ?? lab.Destination).ListAsync(ListRequest.Everything, Cancellation).Where(entry => !entry.Path.IsRoot).ToListAsync(Cancellation);

    private static async Task<string> NamesAsync(EngineFixture lab) =>
        string.Join(' ', (await EntriesAsync(lab)).Select(entry => entry.Path.ToString()).Where(path => path != "d").Select(path => path.Replace("d/", "", StringComparison.Ordinal)).Order(StringComparer.Ordinal));

    private sealed class TrashRoom(ITrashStore trash, bool isRecent = true) : IRoomMaker
    {
        public async ValueTask<IReadOnlyList<Reclaimable>> ListAsync(bool withVersions, CancellationToken cancellation) =>
        [
            .. (await trash.ListTrashAsync(cancellation)).OrderBy(run => run.Since)
                .Select(run => new Reclaimable(run.Run, new Room(run.Bytes, 1), EmptyAsync) { NeedsApproval = isRecent }),
        ];

        private async ValueTask EmptyAsync(IReadOnlyList<Reclaimable> chosen, CancellationToken cancellation)
        {
            foreach (var one in chosen) await trash.EmptyTrashAsync(one.Run, cancellation);
        }
    }
}
