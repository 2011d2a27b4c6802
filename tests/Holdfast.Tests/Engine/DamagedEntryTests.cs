using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Engine;

/// <summary>Entries that cannot be examined, as on a failing disk or below a dead mount: each costs itself, and unknown is never absent.</summary>
public sealed class DamagedEntryTests : IAsyncDisposable
{
    private static readonly MirrorRules Deleting = new() { Extraneous = ExtraneousRule.Delete };
    private readonly InterposedCalls _sourceCalls = new();
    private readonly InterposedCalls _destinationCalls = new();
    private readonly EngineFixture _lab;

    public DamagedEntryTests() => _lab = new EngineFixture(_sourceCalls, _destinationCalls);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [Trait("row", "N2")]
    [InlineData(Errno.EIO)]
    [InlineData(Errno.EUCLEAN)]
    [InlineData(Errno.ENOTCONN)]
    [InlineData(Errno.ESTALE)]
    [InlineData(Errno.EACCES)]
    public async Task Entries_of_the_source_that_cannot_be_examined_cost_only_themselves(int error)
    {
        Build("source", "bad = 1\nd/worse/x = 2\nd/worse/y = 3\nd/y = 4\ngone = 5");
        await _lab.RunAsync(Deleting);
        (_sourceCalls.Damaged["bad"], _sourceCalls.Damaged["worse"]) = (error, error);
        File.Delete(At("source", "gone"));
        Build("source", "bad-1 = 6\nd/new = 7\nnew = 8");

        for (var run = 0; run < 2; run++)
        {
            var ended = await _lab.RunAsync(Deleting);

            Assert.Equal((RunState.Partial, 2, false), (ended.State, ended.Tally.Failed, ended.MayPass));
            Assert.Equal(["bad = 1", "bad-1 = 6", "d/new = 7", "d/worse/x = 2", "d/worse/y = 3", "d/y = 4", "new = 8"], Files("destination"));
            var findings = await _lab.State.Findings.OpenAsync("mirror", 10, Cancellation);
            Assert.Equal(["bad", "d/worse"], findings.Where(one => one.Finding.Code == "failed").Select(one => one.Finding.Path.ToString()).Order(StringComparer.Ordinal));
        }

        _sourceCalls.Damaged.Clear();
        File.Delete(At("source", "bad"));
        Assert.Equal(RunState.Succeeded, (await _lab.RunAsync(Deleting)).State);
        Assert.Equal(Files("source"), Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Entries_of_the_destination_that_cannot_be_examined_cost_only_themselves()
    {
        Build("source", "bad = 1\nd/old/worse/x = 2\nd/old/y = 3\nd/f = 4");
        await _lab.RunAsync(Deleting);
        (_destinationCalls.Damaged["bad"], _destinationCalls.Damaged["worse"]) = (Errno.EIO, Errno.EIO);
        Directory.Delete(At("source", "d/old"), recursive: true);
        Build("source", "bad = changed\nd/f = changed too\nnew = 5");

        var ended = await _lab.RunAsync(Deleting);

        Assert.Equal((RunState.Partial, 2), (ended.State, ended.Tally.Failed));
        Assert.Equal(["bad = 1", "d/f = changed too", "d/old/worse/x = 2", "new = 5"], Files("destination"));
        _destinationCalls.Damaged.Clear();
        Assert.Equal(RunState.Succeeded, (await _lab.RunAsync(Deleting)).State);
        Assert.Equal(Files("source"), Files("destination"));
        Assert.False(Directory.Exists(At("destination", "d/old")));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_copy_that_cannot_be_examined_after_it_got_its_name_is_recorded()
    {
        Build("source", "one = 1");
        _destinationCalls.After = (_, _) =>
        {
            if (File.Exists(At("destination", "one"))) _destinationCalls.Damaged.TryAdd("one", Errno.EIO);
        };
        await _lab.RunAsync(Deleting);
        _destinationCalls.After = (_, _) => { };
        Assert.True(_destinationCalls.Damaged.Remove("one"));
        File.WriteAllText(At("source", "one"), "changed");

        await _lab.RunAsync(Deleting);

        // Without a record, it would be a conflict.
        Assert.Equal(["one = changed"], Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_mounted_file_system_that_does_not_answer_costs_only_itself()
    {
        await using var lab = new EngineFixture(_sourceCalls, _destinationCalls, MountRule.Include);
        var source = Path.Combine(lab.Root, "source");
        Directory.CreateDirectory(Path.Combine(source, "nas"));
        File.WriteAllText(Path.Combine(source, "nas", "x"), "1");
        await lab.RunAsync(Deleting);
        using var answers = new ManualResetEventSlim();
        _sourceCalls.Hanging = ("nas", answers);
        File.WriteAllText(Path.Combine(source, "new"), "2");

        var ended = await lab.RunAsync(Deleting);

        // Set before anything can fail: the thread that waits for the file system ends then.
        _sourceCalls.Hanging = null;
        answers.Set();
        Assert.Equal((RunState.Partial, 1), (ended.State, ended.Tally.Failed));
        Assert.Equal("2", File.ReadAllText(Path.Combine(lab.Root, "destination", "new")));
        Assert.True(File.Exists(Path.Combine(lab.Root, "destination", "nas", "x")));
        Assert.Equal(RunState.Succeeded, (await lab.RunAsync(Deleting)).State);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_run_over_a_few_names_copies_the_others_when_one_cannot_be_examined()
    {
        Build("source", "bad = 1\nf = 2");
        await _lab.RunAsync();
        _sourceCalls.Damaged["bad"] = Errno.EIO;
        Build("source", "f = changed");
        var request = _lab.Request(Deleting) with { Scope = Scope.Of([new ScopeItem(TreePath.From("bad"), true), new ScopeItem(TreePath.From("f"), false)]) };

        var ended = await _lab.Engine.RunAsync(request, Cancellation);

        Assert.Equal((RunState.Partial, 1), (ended.State, ended.Tally.Failed));
        Assert.Equal(["bad = 1", "f = changed"], Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task What_is_listed_before_a_directory_fails_is_copied_and_the_rest_is_kept()
    {
        Build("source", "a = 1\nb/c = 2");
        await _lab.RunAsync(Deleting);
        Build("source", "new = 3");
        var reads = 0;
        // The end of the listing of the root.
        _sourceCalls.Before = call => call == nameof(ISystemCalls.GetDents64) && ++reads == 2 ? -Errno.EIO : null;

        var ended = await _lab.RunAsync(Deleting);

        Assert.Equal(RunState.Partial, ended.State);
        Assert.Contains("could not be listed", ended.Message, StringComparison.Ordinal);
        Assert.Equal(["a = 1", "b/c = 2", "new = 3"], Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_directory_that_is_deleted_just_after_its_listing_is_no_failure()
    {
        Build("source", "a = 1\nscratch/b = 2");
        var scratch = At("source", "scratch");
        Posix.SetAttribute(Posix.Join(scratch, default), "user.note", [1]);
        var lister = 0;
        _sourceCalls.Opened = (_, descriptor) =>
        {
            if (new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == scratch) lister = Environment.CurrentManagedThreadId;
        };
        _sourceCalls.After = (call, _) =>
        {
            if (call == "Close" && lister == Environment.CurrentManagedThreadId && Directory.Exists(scratch)) Directory.Delete(scratch, recursive: true);
        };

        var ended = await _lab.RunAsync();

        Assert.False(Directory.Exists(scratch));
        Assert.Equal((RunState.Succeeded, 0, 0), (ended.State, ended.Tally.Failed, ended.Tally.Changed));
        Assert.Equal(["a = 1"], Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_file_that_is_deleted_during_the_run_is_no_failure()
    {
        Build("source", "a = 1");
        await _lab.RunAsync();
        Build("source", "b = 2\nscratch = 3");
        File.SetUnixFileMode(At("source", "a"), UnixFileMode.UserRead);
        var request = _lab.Request();

        var ended = await _lab.Engine.RunAsync(request with { Planner = new ThenPlanner(request.Planner, () => File.Delete(At("source", "scratch"))) }, Cancellation);

        Assert.Equal((RunState.Succeeded, 0, 0), (ended.State, ended.Tally.Failed, ended.Tally.Changed));
        Assert.Equal(["a = 1", "b = 2"], Files("destination"));
        Assert.Empty(await _lab.State.Findings.OpenAsync("mirror", 10, Cancellation));
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_that_is_deleted_while_permissions_are_corrected_is_no_failure(bool isReplaced)
    {
        Build("destination", "a = 1\nscratch = 2");
        var request = _lab.Request();
        var planner = new PermissionPlanner(new PermissionRules { FileMode = ModeRule.Parse("600") }, Fidelity.Full);
        request = request with
        {
            Run = request.Run with { Job = "permissions", Kind = "permissions", Source = null },
            Source = null,
            DetectsRenames = false,
            MayStream = false,
            Planner = new ThenPlanner(planner, () =>
            {
                File.Delete(At("destination", "scratch"));
                if (isReplaced) File.WriteAllText(At("destination", "scratch"), "saved anew");
            }),
        };

        var ended = await _lab.Engine.RunAsync(request, Cancellation);

        // A file that was saved anew is looked at by the next run.
        Assert.Equal(isReplaced ? (RunState.Partial, 1) : (RunState.Succeeded, 0), (ended.State, ended.Tally.Changed));
        Assert.Equal((0, 1), (ended.Tally.Failed, ended.Tally.Done));
        Assert.Equal(isReplaced ? 1 : 0, (await _lab.State.Findings.OpenAsync("permissions", 10, Cancellation)).Count);
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData("newer", new[] { "a = 1", "newer = 2" })]
    [InlineData(null, new[] { "a = 1" })]
    public async Task A_file_that_is_renamed_or_deleted_again_while_its_copy_is_renamed_leaves_nothing_behind(string? last, string[] expected)
    {
        Build("source", "a = 1\nold = 2");
        await _lab.RunAsync(Deleting);
        File.Move(At("source", "old"), At("source", "new"));
        var request = _lab.Request(Deleting);

        await _lab.Engine.RunAsync(request with
        {
            Planner = new ThenPlanner(request.Planner, () =>
            {
                if (last is null) File.Delete(At("source", "new"));
                else File.Move(At("source", "new"), At("source", last));
            }),
        }, Cancellation);
        // Only what changed since is looked at.
        var names = new[] { "new", last ?? "new" }.Distinct().Select(name => new ScopeItem(TreePath.From(name), false));
        _lab.Time.Advance(TimeSpan.FromSeconds(10));
        var ended = await _lab.Engine.RunAsync(_lab.Request(Deleting) with { Scope = Scope.Of([.. names]).WithParents() }, Cancellation);

        Assert.Equal(RunState.Succeeded, ended.State);
        Assert.Equal(expected, Files("destination"));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Files_that_are_deleted_on_both_sides_or_under_all_their_names_during_the_run_are_no_failure()
    {
        Build("source", "a = 1\ngone = 2");
        await _lab.RunAsync(Deleting);
        File.Delete(At("source", "gone"));
        Build("source", "scratch = 3");
        Posix.Link(Posix.Join(At("source", "scratch"), []), Posix.Join(At("source", "scratch-2"), []));
        var request = _lab.Request(Deleting);

        var ended = await _lab.Engine.RunAsync(request with
        {
            Planner = new ThenPlanner(request.Planner, () =>
            {
                File.Delete(At("destination", "gone"));
                File.Delete(At("source", "scratch"));
                File.Delete(At("source", "scratch-2"));
            }),
        }, Cancellation);

        Assert.Equal((RunState.Succeeded, 0, 0), (ended.State, ended.Tally.Failed, ended.Tally.Changed));
        Assert.Equal(["a = 1"], Files("destination"));
        Assert.Equal(RunState.Succeeded, (await _lab.RunAsync(Deleting)).State);
    }

    [Fact]
    public async Task Only_the_copy_of_a_file_systems_own_lost_and_found_outlasts_its_absence()
    {
        TreeBuilder.Build(At("source", ""), "a = 1\ndisk/lost+found/ mode=700\ndisk/lost+found/x = 2\nwww/lost+found/y = 3");
        await _lab.RunAsync(Deleting);
        Directory.Delete(At("source", "disk/lost+found"), recursive: true);
        File.Delete(At("source", "www/lost+found/y"));

        await _lab.RunAsync(Deleting);

        Assert.True(File.Exists(At("destination", "disk/lost+found/x")));
        Assert.False(File.Exists(At("destination", "www/lost+found/y")));
    }

    private string At(string store, string path) => Path.Combine(_lab.Root, store, path);

    private void Build(string store, string files)
    {
        foreach (var line in files.Split('\n'))
        {
            var (path, content) = (At(store, line.Split(" = ")[0]), line.Split(" = ")[1]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, content);
        }
    }

    private string[] Files(string store)
    {
        var root = Path.Combine(_lab.Root, store);
        return [.. Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(root, file))
            .Where(file => !file.StartsWith(".holdfast", StringComparison.Ordinal)).Order(StringComparer.Ordinal).Select(file => $"{file} = {File.ReadAllText(Path.Combine(root, file))}")];
    }

    /// <summary>Plans like another planner, and then lets something happen before the plan is applied.</summary>
    private sealed class ThenPlanner(IPlanner inner, Action then) : IPlanner
    {
        public void Take(Change change, IPlanSink sink) => inner.Take(change, sink);

        public bool NeedsAcl(Change change) => inner.NeedsAcl(change);

        public void Finish(IPlanSink sink)
        {
            inner.Finish(sink);
            then();
        }
    }
}
