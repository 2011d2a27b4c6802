using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.TestKit.Stores;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Engine;

/// <summary>Runs over the names a watcher reported.</summary>
public sealed class NarrowRunTests
{
    [Theory]
    [Trait("row", "L3")]
    [InlineData(false, 31)]
    [InlineData(false, 32)]
    [InlineData(true, 33)]
    [InlineData(true, 34)]
    [InlineData(true, 35)]
    [Trait("lane", "slow")]
    public async Task A_run_over_what_changed_does_what_a_full_run_would(bool local, int seed)
    {
        await using var lab = new EngineFixture(local);
        await TreeBuilder.BuildAsync(lab.Source, RandomTree.Make(seed, 200));
        await lab.RunAsync();
        var dirty = await ChangeAsync(lab.Source, new Random(seed));

        var run = await NarrowAsync(lab, Scope.Of(dirty));

        Assert.Equal((RunState.Succeeded, null), (run.State, run.Message));
        Assert.True(run.Tally.Done < 120, $"{run.Tally.Done} operations are more than what changed");
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
    }

    [Fact]
    [Trait("row", "D8")]
    public async Task A_file_takes_the_name_of_a_directory_that_an_earlier_run_found_deleted()
    {
        await using var lab = new EngineFixture(local: true);
        var backup = new MirrorRules { IsBackup = true };
        await lab.BuildAsync(lab.Source, "keep = k\nx/a = 1\nx/sub/b = 2");
        await lab.RunAsync(backup);
        Directory.Delete($"{lab.Source.Facts.Location}/x", recursive: true);
        await lab.RunAsync(backup);
        await lab.BuildAsync(lab.Source, "x = new");
        var scope = Scope.Of([new ScopeItem(TreePath.From("x"), false)]).WithParents();

        var run = await lab.Engine.RunAsync(lab.Request(backup) with { Scope = scope }, TestContext.Current.CancellationToken);

        Assert.Equal((RunState.Succeeded, null), (run.State, run.Message));
        Assert.Equal("new", File.ReadAllText($"{lab.Destination.Facts.Location}/x"));
    }

    [Fact]
    [Trait("row", "D8")]
    public async Task A_file_that_changes_while_the_deletion_of_its_namesake_directory_waits_is_saved_after_the_approval()
    {
        await using var lab = new EngineFixture(local: true);
        var (backup, guards, cancellation) = (new MirrorRules { IsBackup = true }, new GuardRules(), TestContext.Current.CancellationToken);
        await lab.BuildAsync(lab.Source, "top/keep = k\n" + string.Join('\n', Enumerable.Range(0, 60).Select(i => $"top/x/{i} = {i}")));
        await lab.RunAsync(backup, guards);
        Directory.Delete($"{lab.Source.Facts.Location}/top/x", recursive: true);
        await File.WriteAllTextAsync($"{lab.Source.Facts.Location}/top/x", "new", cancellation);
        var held = await lab.RunAsync(backup, guards);
        Assert.Equal(RunState.Refused, held.State);
        var scope = Scope.Of([new ScopeItem(TreePath.From("top/x"), false)]).WithParents();
        var question = await Questions.FindLatestAsync(lab.State, held.Job, lab.Destination.Facts, cancellation);

        var run = await lab.Engine.RunAsync(lab.Request(backup, guards) with { Scope = scope, Question = question }, cancellation);
        await lab.Engine.ApplyPlanAsync(lab.Request(backup, guards) with { Run = run }, cancellation);

        Assert.Equal("new", File.ReadAllText($"{lab.Destination.Facts.Location}/top/x"));
    }

    [Fact]
    [Trait("row", "D8")]
    public async Task A_changed_file_brings_along_the_directories_that_could_not_be_created()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "keep = k");
        await lab.RunAsync();
        await lab.BuildAsync(lab.Source, "a/b/one = 1\na/b/two = 2\na/c/three = 3");

        var run = await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("a/b/one"), false)]));

        Assert.Equal((RunState.Succeeded, null), (run.State, run.Message));
        Assert.Equal(await lab.SnapshotAsync(lab.Source), await lab.SnapshotAsync(lab.Destination));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_narrow_run_that_would_empty_a_top_level_directory_asks()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nd/b = two\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d/b" }) await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From(name), default))!, default);

        var one = await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("d/a"), false), new ScopeItem(TreePath.From("d/b"), false)]), new GuardRules { MaxDelete = new MassLimit(100, 1) });

        Assert.Equal(RunState.Refused, one.State);
        Assert.Contains("emptied-directory", one.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData("d/a")]
    [InlineData("keep")]
    public async Task A_narrow_run_deletes_nothing_for_a_source_that_shows_nothing(string changed)
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nd/b = two\nkeep = k");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d/b", "d", "keep" }) await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From(name), default))!, default);

        var run = await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From(changed), false)]));

        Assert.Equal(RunState.Refused, run.State);
        Assert.Contains("empty-source", run.Message, StringComparison.Ordinal);
        Assert.NotNull(await lab.Destination.StatAsync(TreePath.From(changed), default));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_source_that_is_back_is_copied_as_a_whole_at_its_first_change()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one");
        await lab.RunAsync();
        foreach (var name in new[] { "d/a", "d" }) await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From(name), default))!, default);
        var asked = await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("d/a"), false)]));
        await lab.BuildAsync(lab.Source, "e/b = two\nf/c = three");

        var run = await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("e/b"), false)]), question: new Question(asked, asked));

        Assert.True(run.WasFull);
        Assert.NotNull(await lab.Destination.StatAsync(TreePath.From("f/c"), default));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_narrow_run_deletes_the_only_file_at_the_top_when_others_are_left()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "d/a = one\nkeep = k");
        await lab.RunAsync();
        await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From("keep"), default))!, default);

        Assert.Equal(RunState.Succeeded, (await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("keep"), false)]))).State);
        Assert.Null(await lab.Destination.StatAsync(TreePath.From("keep"), default));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_directory_that_cannot_be_listed_is_reported_until_it_can()
    {
        await using var lab = new EngineFixture();
        await lab.BuildAsync(lab.Source, "a/one = 1\nb/two = 2");
        await lab.RunAsync();
        // A new name in it changes the directory as well.
        var file = (await lab.Source.StatAsync(TreePath.From("a/one"), default))!;
        await lab.Source.GetCapability<IMovingStore>()!.MoveAsync(file, TreePath.From("a/other"), default);
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        await using var source = new FaultyStore(lab.Source);
        source.Faults.Unlist(TreePath.From("a"));

        Assert.Equal(RunState.Partial, (await lab.Engine.RunAsync(lab.Request() with { Source = source }, TestContext.Current.CancellationToken)).State);
        Assert.Equal(["unlisted"], await FindingsAsync(lab));
        await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("b/two"), false)]));
        Assert.Equal(["unlisted"], await FindingsAsync(lab));

        // It can be listed again, but a run over one of its files does not list it.
        await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("a/one"), false)]));
        Assert.Equal(["unlisted"], await FindingsAsync(lab));
        await NarrowAsync(lab, Scope.Of([new ScopeItem(TreePath.From("a"), true)]));
        Assert.Empty(await FindingsAsync(lab));
        Assert.NotNull(await lab.Destination.StatAsync(TreePath.From("a/other"), default));
    }

    private static async Task<IEnumerable<string>> FindingsAsync(EngineFixture lab) => (await lab.State.Findings.OpenAsync(null, 100, default)).Select(open => open.Finding.Code);

    private static Task<RunRecord> NarrowAsync(EngineFixture lab, Scope scope, GuardRules? guards = null, Question? question = null)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var rules = new MirrorRules { Extraneous = ExtraneousRule.Delete };
        return lab.Engine.RunAsync(lab.Request(rules, guards) with { Scope = scope.WithParents(), Question = question }, TestContext.Current.CancellationToken);
    }

    private static async Task<List<ScopeItem>> ChangeAsync(IStore store, Random chance)
    {
        var entries = new List<Entry>();
        await foreach (var entry in store.ListAsync(ListRequest.Everything, default)) entries.Add(entry);
        var dirty = new List<ScopeItem>();
        var files = entries.Where(e => e is { IsFile: true, Links: 1 }).OrderBy(_ => chance.Next()).Take(20).ToList();
        foreach (var file in files.Take(10))
        {
            await store.DeleteAsync(file, default);
            dirty.Add(new ScopeItem(file.Path, false));
            dirty.Add(new ScopeItem(file.Path.Parent, false));
        }
        foreach (var file in files.Skip(10))
        {
            await store.GetCapability<IMetadataStore>()!.SetMetadataAsync(file, new Metadata { Parts = MetadataParts.Mode, Mode = file.Mode ^ 0x10 }, AclRule.Overwrite, default);
            dirty.Add(new ScopeItem(file.Path, false));
        }
        await TreeBuilder.BuildAsync(store, "brand/new/tree/file = content\nbrand/new/other = more");
        dirty.Add(new ScopeItem(TreePath.From("brand"), true));
        dirty.Add(new ScopeItem(TreePath.Root, false));
        return dirty;
    }
}
