using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Engine.Transferring;

namespace Holdfast.Tests.Engine.Running;

public sealed class ChangingSourceTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("before it is listed")]
    [InlineData("while it is read")]
    public async Task A_full_scan_is_not_exact_if_a_file_changes_after_it_began(string when)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = 1\nb = 2");
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var source = new FaultyStore(lab.Source);
        var request = lab.Request() with { Source = source };
        if (when == "before it is listed")
            Change();
        else
            source.Faults.WhileReading(TreePath.From("b"), Change);

        var run = await lab.Engine.RunAsync(request, Cancellation);
        await lab.RunAsync();
        await lab.RunAsync();

        Assert.Equal(RunState.Succeeded, run.State);
        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var snapshots = await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 10, Cancellation);
        Assert.Equal([(true, false), (false, true)], snapshots.Select(one => (one.IsExact, one.IsChanging)));

        void Change()
        {
            if (lab.Time.GetUtcNow() > request.Run.Started)
                return;
            lab.Time.Advance(TimeSpan.FromSeconds(1));
            ((MemoryStore)lab.Source).Disk.EditInPlace(TreePath.From("b"), "3"u8);
        }
    }

    [Fact]
    public async Task A_directory_that_is_moved_behind_a_scan_is_saved_under_its_new_name()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a/\nz/\nz/moved/\nz/moved/file = 1");
        await lab.RunAsync();
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var source = new ChangingDuringScan(lab.Source, "z", Move);

        var run = await lab.Engine.RunAsync(lab.Request() with { Source = source }, Cancellation);

        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var saved = await lab.State.Snapshots.ReadAsync(pair!, 2, Scope.All, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(["a/moved/file"], saved.Where(one => !one.Row.IsDirectory).Select(one => $"{one.Row.Path}"));
        Assert.Equal(2, source.Scans);

        void Move()
        {
            lab.Time.Advance(TimeSpan.FromSeconds(1));
            var disk = ((MemoryStore)lab.Source).Disk;
            var moved = disk.Detach(disk.Find(TreePath.From("z"))!, TreePath.From("z/moved"));
            disk.Attach(disk.Find(TreePath.From("a"))!, TreePath.From("a/moved"), moved);
        }
    }

    [Fact]
    public async Task A_file_that_is_moved_behind_the_second_scan_stays_in_the_snapshot()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a/\nz/\nz/1 = first\nz/2 = second");
        await lab.RunAsync();
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var moves = 0;
        var source = new ChangingDuringScan(lab.Source, "z", Move) { Changes = 2 };

        var run = await lab.Engine.RunAsync(lab.Request() with { Source = source, KeepsVersions = true }, Cancellation);
        await lab.RunAsync();

        Assert.Equal((RunState.Succeeded, 0), (run.State, run.Tally.Gone));
        Assert.Equal(["a/1", "z/2"], await FilesAsync(lab, run, 2));
        Assert.Equal(["a/1", "a/2"], await FilesAsync(lab, run, 3));

        void Move() => Rename(lab, $"z/{++moves}", $"a/{moves}");
    }

    [Fact]
    public async Task A_renamed_file_that_only_the_first_scan_finds_stays_in_the_snapshot()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a/\nb/\nz/\nz/1 = first\nz/2 = second");
        await lab.RunAsync();
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        Rename(lab, "z/2", "z/3");
        var moves = new Queue<Action>([() => Rename(lab, "z/1", "a/1"), () => Rename(lab, "z/3", "b/3")]);
        var source = new ChangingDuringScan(lab.Source, "z", () => moves.Dequeue()()) { Changes = 2 };

        var run = await lab.Engine.RunAsync(lab.Request() with { Source = source, KeepsVersions = true }, Cancellation);

        Assert.Equal(["a/1", "z/2"], await FilesAsync(lab, run, 2));
    }

    [Fact]
    public async Task A_name_that_a_full_scan_keeps_is_examined_by_the_next_run_although_no_watcher_reports_it()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a/\nz/\nz/1 = first\nz/2 = second");
        await lab.RunAsync();
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var (moves, missed) = (0, new MissedChanges());
        var source = new ChangingDuringScan(lab.Source, "z", Move) { Changes = 2 };
        var run = await lab.Engine.RunAsync(Request() with { Source = source }, Cancellation);
        missed.ClearEarlier();
        Assert.Equal(["a/1", "z/2"], await FilesAsync(lab, run, 2));
        lab.Time.Advance(TimeSpan.FromSeconds(10));

        var reported = Scope.Of([new ScopeItem(TreePath.From("a"), true)]);
        await lab.Engine.RunAsync(Request() with { Scope = reported }, Cancellation);

        Assert.Equal(["a/1", "a/2"], await FilesAsync(lab, run, 3));
        Assert.True(missed.IsEmpty);

        RunRequest Request() => lab.Request() with { KeepsVersions = true, Missed = missed };

        void Move() => Rename(lab, $"z/{++moves}", $"a/{moves}");
    }

    [Fact]
    public async Task A_file_that_is_renamed_again_while_its_rename_is_examined_stays_in_the_snapshot()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "z/\nz/1 = first\nz/other = second");
        await lab.RunAsync();
        Rename(lab, "z/1", "z/2");
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var (source, names) = (new FaultyStore(lab.Source), 2);
        // Each name is gone by the time it is read.
        foreach (var name in Enumerable.Range(2, 4))
            source.Faults.WhileReading(TreePath.From($"z/{name}"), () => Rename(lab, $"z/{names}", $"z/{++names}"));

        var run = await lab.Engine.RunAsync(lab.Request() with { Source = source, KeepsVersions = true }, Cancellation);

        Assert.Equal(["z/1", "z/other"], await FilesAsync(lab, run, 2));
    }

    [Fact]
    public async Task A_renamed_file_is_not_copied_again_when_the_run_looks_for_another_one()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "cur/\ncur/1 = first");
        await lab.RunAsync();
        Rename(lab, "cur/1", "cur/1,S");
        await lab.BuildAsync(lab.Source, "2 = second");
        Rename(lab, "2", "cur/2");
        lab.Time.Advance(TimeSpan.FromHours(1));
        var (source, hasMoved) = (new FaultyStore(lab.Source), false);
        source.Faults.WhileReading(TreePath.From("cur/2"), Move);

        var run = await lab.Engine.RunAsync(lab.Request() with { Source = source, KeepsVersions = true }, Cancellation);

        Assert.Equal(["cur/1,S", "cur/2,S"], await FilesAsync(lab, run, 2));

        void Move()
        {
            if (hasMoved)
                return;
            hasMoved = true;
            Rename(lab, "cur/1,S", "cur/1,RS");
            Rename(lab, "cur/2", "cur/2,S");
        }
    }

    private static void Rename(EngineFixture lab, string from, string to)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(1));
        var (disk, old, now) = (((MemoryStore)lab.Source).Disk, TreePath.From(from), TreePath.From(to));
        disk.Attach(disk.Find(now.Parent)!, now, disk.Detach(disk.Find(old.Parent)!, old));
    }

    private static async Task<List<string>> FilesAsync(EngineFixture lab, RunRecord run, long snapshot)
    {
        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        return await lab
            .State.Snapshots.ReadAsync(pair!, snapshot, Scope.All, Cancellation)
            .Where(one => !one.Row.IsDirectory)
            .Select(one => $"{one.Row.Path}")
            .ToListAsync(Cancellation);
    }

    [Fact]
    public async Task A_saved_mail_that_is_renamed_again_before_a_run_of_its_earlier_names_stays_in_the_snapshot()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "cur/\ncur/mail = 1");
        await lab.RunAsync();
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        string[] reported = ["cur", "cur/mail", "cur/mail,S"];
        var scope = Scope.Of(reported.Select(name => new ScopeItem(TreePath.From(name), false)));
        var request = lab.Request() with { Scope = scope, KeepsVersions = true };
        lab.Time.Advance(TimeSpan.FromSeconds(1));
        var disk = ((MemoryStore)lab.Source).Disk;
        var folder = disk.Find(TreePath.From("cur"))!;
        disk.Attach(folder, TreePath.From("cur/mail,RS"), disk.Detach(folder, TreePath.From("cur/mail")));

        var run = await lab.Engine.RunAsync(request, Cancellation);

        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var saved = await lab.State.Snapshots.ReadAsync(pair!, 2, Scope.All, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(["cur/mail,RS"], saved.Where(one => !one.Row.IsDirectory).Select(one => $"{one.Row.Path}"));
    }

    [Fact]
    public async Task A_new_mail_that_is_renamed_before_the_run_of_its_first_name_is_in_the_snapshot()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "cur/\ncur/old = 1");
        await lab.RunAsync();
        await lab.BuildAsync(lab.Source, "mail = 2");
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        static Scope Of(params string[] names) =>
            Scope.Of(names.Select(name => new ScopeItem(TreePath.From(name), false)));
        var request = lab.Request() with
        {
            Scope = Of("cur", "cur/mail"),
            KeepsVersions = true,
            IsBehind = () => true,
            Missed = new() { FindPending = () => Of("cur/mail", "cur/mail,S", "cur/old", "cur/old,S") },
        };
        var disk = ((MemoryStore)lab.Source).Disk;
        var folder = disk.Find(TreePath.From("cur"))!;
        disk.Attach(folder, TreePath.From("cur/mail,S"), disk.Detach(disk.Find(TreePath.Root)!, TreePath.From("mail")));
        disk.Attach(folder, TreePath.From("cur/old,S"), disk.Detach(folder, TreePath.From("cur/old")));

        var run = await lab.Engine.RunAsync(request, Cancellation);

        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var saved = await lab.State.Snapshots.ReadAsync(pair!, 2, Scope.All, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(
            ["cur/mail,S", "cur/old"],
            saved.Where(one => !one.Row.IsDirectory).Select(one => $"{one.Row.Path}")
        );
    }

    [Fact]
    public async Task A_small_edit_goes_to_a_server_before_a_large_new_file()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "notes = 1");
        await lab.RunAsync();
        await lab.BuildAsync(lab.Source, "film random=2M:1");
        ((MemoryStore)lab.Source).Disk.EditInPlace(TreePath.From("notes"), "22"u8);
        lab.Time.Advance(TimeSpan.FromHours(1));
        var (source, read) = (new FaultyStore(lab.Source), new ConcurrentQueue<string>());
        foreach (var name in new[] { "film", "notes" })
            source.Faults.WhileReading(TreePath.From(name), () => read.Enqueue(name));
        var request = lab.Request() with { Source = source, Destination = new FarStore(lab.Destination, meet: 1) };

        await lab.Engine.RunAsync(request, Cancellation);

        Assert.Equal(["notes", "film"], read.Distinct());
    }

    [Fact]
    public async Task A_reference_of_git_is_saved_only_after_its_objects()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "notes = 1");
        await lab.RunAsync();
        await lab.BuildAsync(lab.Source, ".git/objects/pack random=2M:1\n.git/HEAD = pack");
        var (faults, hadPack) = (new Faults(), false);
        faults.WhileReading(TreePath.From(".git/HEAD"), () =>
            hadPack = ((MemoryStore)lab.Destination).Disk.Find(TreePath.From(".git/objects/pack")) is not null
        );

        await lab.Engine.RunAsync(lab.Request() with { Source = new FaultyStore(lab.Source, faults) }, Cancellation);

        Assert.True(hadPack);
    }

    [Fact]
    public async Task What_was_deleted_before_a_run_needs_no_second_scan()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a = 1\nz/\nz/deleted = 1");
        await lab.RunAsync();
        await lab.Source.DeleteAsync(
            (await lab.Source.StatAsync(TreePath.From("z/deleted"), Cancellation))!,
            Cancellation
        );
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var source = new ChangingDuringScan(lab.Source, "z", () => lab.Time.Advance(TimeSpan.FromSeconds(1)));

        await lab.Engine.RunAsync(lab.Request() with { Source = source }, Cancellation);

        Assert.Equal(1, source.Scans);
    }

    /// <summary>Changes when its first scans reach a name.</summary>
    private sealed class ChangingDuringScan(IStore inner, string name, Action change) : StoreWrapper(inner, false)
    {
        public int Changes { get; init; } = 1;

        public int Scans { get; private set; }

        public override async IAsyncEnumerable<Entry> ListAsync(
            ListRequest request,
            [EnumeratorCancellation] CancellationToken cancellation
        )
        {
            await foreach (var entry in Inner.ListAsync(request, cancellation).TakeWhile(IsBefore))
                yield return entry;
            if (++Scans <= Changes)
                change();
            await foreach (var entry in Inner.ListAsync(request, cancellation).SkipWhile(IsBefore))
                yield return entry;
        }

        private bool IsBefore(Entry entry) => entry.Path != TreePath.From(name);
    }
}
