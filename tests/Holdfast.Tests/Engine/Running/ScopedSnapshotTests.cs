using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Engine.Running;

public sealed class ScopedSnapshotTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("c = 3")]
    [InlineData(null)]
    public async Task Snapshots_are_changing_while_changes_wait_and_exact_when_none_is_left(string? last)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "first = 0");
        var job = (await lab.RunAsync()).Job;

        await RunAsync("a", "a = 1", isBehind: true);
        await RunAsync("b", "b = 2", isBehind: true);
        await RunAsync("c", last, isBehind: false);

        var pair = await lab.State.Baselines.FindPairAsync(job, lab.Destination.Facts.Uuid, Cancellation);
        var snapshots = await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 10, Cancellation);
        Assert.Equal([true, false, false, true], snapshots.Select(snapshot => snapshot.IsExact));
        Assert.All(snapshots, snapshot => Assert.True(snapshot.IsComplete));

        async Task RunAsync(string name, string? tree, bool isBehind)
        {
            if (tree is not null)
                await lab.BuildAsync(lab.Source, tree);
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var scope = Scope.Of([new ScopeItem(TreePath.From(name), false)]);
            await lab.Engine.RunAsync(lab.Request() with { Scope = scope, IsBehind = () => isBehind }, Cancellation);
        }
    }

    [Theory]
    [InlineData("mv a c", "a b", "a/file", "c/file")]
    [InlineData("mkdir c; mv a/file c; rmdir a", "a", "a/file", "c/file")]
    [InlineData("mkdir c; ln a/file c; rm a/file", "a/file", "a/file", "c/file")]
    [InlineData("mv a c; mv c/file c/other", "a b", "a/file", "c/other")]
    [InlineData("rm -r a", "a b", "", "")]
    [InlineData("mkdir c; cp a/file c; rm a/file", "a/file", "", "c/file")]
    public async Task An_entry_that_is_renamed_again_before_its_run_stays_in_the_snapshot(
        string change,
        string reported,
        string first,
        string second
    )
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "a/file = saved\nstays = 1");
        var missed = new MissedChanges { FindPending = () => Reported("b c") };
        await RunAsync(Scope.All, isBehind: false);
        Tools.Run("sh", "-c", $"cd \"$0\" && {change}", lab.Source.Facts.Location);

        Assert.Equal(first, await RunAsync(Reported(reported), isBehind: true));
        Assert.Equal(second, await RunAsync(Reported("b c"), isBehind: false));
        Assert.True(missed.IsEmpty);
        Assert.Equal(first.Length == 0, File.Exists(Path.Combine(lab.Destination.Facts.Location, "a/file")));

        // Names at the top are those of directories.
        static Scope Reported(string names) =>
            Scope
                .Of(names.Split(' ').Select(TreePath.From).Select(path => new ScopeItem(path, path.Depth == 1)))
                .WithParents();

        async Task<string> RunAsync(Scope scope, bool isBehind)
        {
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var request = lab.Request(new MirrorRules { IsBackup = true }) with
            {
                KeepsVersions = true,
                Scope = scope,
                Missed = missed,
                IsBehind = () => isBehind,
            };
            var run = await lab.Engine.RunAsync(request, Cancellation);
            var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
            var rows = await lab.State.Baselines.ReadAsync(pair!, Scope.All, Cancellation).ToListAsync(Cancellation);
            return string.Join(' ', rows.Where(row => row is { GoneAt: 0, Path.Depth: 2 }).Select(row => row.Path));
        }
    }

    [Theory]
    [InlineData(".git/packed-refs")]
    [InlineData(".git/refs/heads/main")]
    public async Task Packed_references_and_the_branches_that_they_replace_are_saved_together(string reported)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, ".git/refs/heads/main = old");
        var request = lab.Request(new MirrorRules { IsBackup = true }) with { KeepsVersions = true };
        await lab.Engine.RunAsync(request, Cancellation);
        Tools.Run(
            "sh",
            "-c",
            "cd \"$0/.git\" && echo new > packed-refs && rm refs/heads/main",
            lab.Source.Facts.Location
        );
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var scope = Scope.Of([new ScopeItem(TreePath.From(reported), false)]);
        request = lab.Request(new MirrorRules { IsBackup = true }) with { KeepsVersions = true, Scope = scope };

        var run = await lab.Engine.RunAsync(request, Cancellation);

        var pair = await lab.State.Baselines.FindPairAsync(run.Job, lab.Destination.Facts.Uuid, Cancellation);
        var saved = await lab.State.Snapshots.ReadAsync(pair!, 2, Scope.All, Cancellation).ToListAsync(Cancellation);
        Assert.Equal([".git/packed-refs"], saved.Where(one => !one.Row.IsDirectory).Select(one => $"{one.Row.Path}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Snapshots_are_incomplete_until_a_skipped_file_is_saved(bool wasFull)
    {
        await using var job = await WatchedJob.BeginAsync();

        Assert.False((await job.SkipAsync("large", 1_000_000, wasFull)).IsComplete);
        Assert.False((await job.SaveAsync("other")).IsComplete);
        Assert.True((await job.SaveAsync("large")).IsExact);
        Assert.True((await job.SaveAsync("later")).IsExact);
    }

    [Theory]
    [InlineData("ln file work && echo new > work && rm work", 2000, Consistency.Watched)]
    [InlineData("ln file work && truncate -s 1M work && rm work", 0, Consistency.Changing)]
    [InlineData("true", 2000, Consistency.Watched)]
    [InlineData("true", 0, Consistency.Exact)]
    public async Task A_snapshot_of_reported_changes_is_exact_only_if_all_files_were_examined(
        string unreported,
        int more,
        Consistency expected
    )
    {
        await using var lab = new EngineFixture(local: true);
        var top = lab.Source.Facts.Location;
        await lab.BuildAsync(lab.Source, "file = old");
        for (var i = 0; i < more; i++)
            await File.Create($"{top}/{i}").DisposeAsync();
        var job = (await lab.RunAsync()).Job;
        Tools.Run("sh", "-c", $"cd \"$0\" && {unreported}", top);
        await lab.BuildAsync(lab.Source, "other = new");
        var scope = Scope.Of([new ScopeItem(TreePath.From("other"), false)]);

        await lab.Engine.RunAsync(lab.Request() with { Scope = scope, IsBehind = () => false }, Cancellation);

        Assert.Equal(expected, (await LastAsync()).Consistency);
        await lab.RunAsync();
        Assert.True((await LastAsync()).IsExact);

        async Task<Snapshot> LastAsync()
        {
            var pair = await lab.State.Baselines.FindPairAsync(job, lab.Destination.Facts.Uuid, Cancellation);
            return (await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 1, Cancellation))[0];
        }
    }

    [Fact]
    public async Task A_small_file_that_was_written_through_a_removed_link_is_saved_with_the_reported_changes()
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "keep/file = old");
        await lab.RunAsync();
        Tools.Run(
            "sh",
            "-c",
            "cd \"$0\" && ln keep/file work && printf newer > work && rm work",
            lab.Source.Facts.Location
        );
        var scope = Scope.Of([new ScopeItem(TreePath.From("work"), false)]);

        await lab.Engine.RunAsync(lab.Request() with { Scope = scope, IsBehind = () => false }, Cancellation);

        Assert.Equal("newer", File.ReadAllText($"{lab.Destination.Facts.Location}/keep/file"));
    }

    [Theory]
    [InlineData("chmod 600 outside", false)]
    [InlineData("setfacl -m u:1001:r outside", false)]
    [InlineData("ln outside third && chmod 600 third", false)]
    [InlineData("ln outside third && rm third", false)]
    [InlineData("ln outside third", true)]
    public async Task Metadata_that_is_set_through_a_link_outside_keeps_snapshots_from_being_exact_until_a_full_scan(
        string command,
        bool isExact
    )
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, $"linked mode=644 = {new string('x', 1_000_000)}");
        Tools.Run("ln", $"{lab.Source.Facts.Location}/linked", $"{lab.Root}/outside");
        var job = (await lab.RunAsync()).Job;
        Tools.Run("sh", "-c", $"cd \"$0\" && {command}", lab.Root);

        Assert.Equal(isExact, await IsExactAsync("first"));
        await lab.RunAsync();
        Assert.True(await IsExactAsync("second"));

        async Task<bool> IsExactAsync(string name)
        {
            await lab.BuildAsync(lab.Source, $"{name} = new");
            var scope = Scope.Of([new ScopeItem(TreePath.From(name), false)]);
            await lab.Engine.RunAsync(lab.Request() with { Scope = scope, IsBehind = () => false }, Cancellation);
            var pair = await lab.State.Baselines.FindPairAsync(job, lab.Destination.Facts.Uuid, Cancellation);
            return (await lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 1, Cancellation))[0].IsExact;
        }
    }

    [Fact]
    public async Task A_small_file_that_was_skipped_is_saved_by_the_next_run()
    {
        await using var job = await WatchedJob.BeginAsync();
        Assert.False((await job.SkipAsync("small", 1, isFull: false)).IsComplete);

        var next = await job.SaveAsync("other");

        Assert.Equal((true, 2), (next.IsExact, next.Added));
    }

    [Fact]
    public async Task Saving_a_skipped_file_does_not_make_up_for_what_an_unknown_run_missed()
    {
        await using var job = await WatchedJob.BeginAsync();
        await job.SkipAsync("known", 1_000_000, isFull: false);
        var missed = job.Missed;
        job.Missed = null;
        await job.SkipAsync("unknown", 1_000_000, isFull: false);
        job.Missed = missed;

        Assert.False((await job.SaveAsync("known")).IsComplete);
        Assert.False((await job.SaveAsync("other")).IsComplete);
    }

    private sealed class WatchedJob : IAsyncDisposable
    {
        private readonly EngineFixture _lab = new();

        public MissedChanges? Missed { get; set; } = new();

        public static async Task<WatchedJob> BeginAsync()
        {
            var job = new WatchedJob();
            await job._lab.BuildAsync(job._lab.Source, "first = 0");
            await job._lab.RunAsync();
            return job;
        }

        // Another file takes the name in the destination between plan and transfer, and is gone after the run.
        public async Task<Snapshot> SkipAsync(string name, int size, bool isFull)
        {
            await _lab.BuildAsync(_lab.Source, $"{name} = {new string('x', size)}\n{name}-saved = 1");
            var request = RequestOf(isFull ? Scope.All : ScopeOf(name, $"{name}-saved")) with
            {
                FindRestore = async (_, _) =>
                {
                    await _lab.BuildAsync(_lab.Destination, $"{name} = in the way");
                    return null;
                },
            };
            Assert.Equal(1, (await _lab.Engine.RunAsync(request, Cancellation)).Tally.Changed);
            var other = await _lab.Destination.StatAsync(TreePath.From(name), Cancellation);
            await _lab.Destination.DeleteAsync(other!, Cancellation);
            return await LastAsync();
        }

        public async Task<Snapshot> SaveAsync(string name)
        {
            if (await _lab.Source.StatAsync(TreePath.From(name), Cancellation) is null)
                await _lab.BuildAsync(_lab.Source, $"{name} = 1");
            Assert.Equal(
                RunState.Succeeded,
                (await _lab.Engine.RunAsync(RequestOf(ScopeOf(name)), Cancellation)).State
            );
            return await LastAsync();
        }

        public ValueTask DisposeAsync() => _lab.DisposeAsync();

        private static Scope ScopeOf(params string[] names) =>
            Scope.Of(names.Select(name => new ScopeItem(TreePath.From(name), false)));

        private RunRequest RequestOf(Scope scope)
        {
            _lab.Time.Advance(TimeSpan.FromSeconds(10));
            return _lab.Request() with { Scope = scope, Missed = Missed };
        }

        private async Task<Snapshot> LastAsync()
        {
            var pair = await _lab.State.Baselines.FindPairAsync("mirror", _lab.Destination.Facts.Uuid, Cancellation);
            return (await _lab.State.Snapshots.ListAsync(pair!, long.MaxValue, 1, Cancellation))[0];
        }
    }
}
