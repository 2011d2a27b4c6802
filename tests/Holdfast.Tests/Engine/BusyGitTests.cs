using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine;

/// <summary>A backup that saves a reference of git also saves the objects that it names.</summary>
[Trait("row", "L13")]
public sealed class BusyGitTests
{
    [Theory]
    [InlineData("main", RunState.Partial)]
    [InlineData("main.lock", RunState.Succeeded)]
    public async Task A_branch_that_is_packed_before_its_turn_is_saved_and_leaves_the_run_partial(
        string name,
        RunState state
    )
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "git/HEAD = h\ngit/objects/aa/one = 1\ngit/refs/heads/other = o");
        var request = lab.Request(new MirrorRules { IsBackup = true }) with { KeepsVersions = true };
        await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);
        var git = $"{lab.Root}/source/git";
        File.WriteAllText($"{git}/refs/heads/{name}", "one");
        request = lab.Request(new MirrorRules { IsBackup = true }) with
        {
            KeepsVersions = true,
            MayStream = false,
            BeforeChanges = Pack,
        };

        var run = await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(state, run.State);
        Assert.Equal(state == RunState.Partial, File.Exists($"{lab.Root}/destination/git/packed-refs"));

        ValueTask Pack(CancellationToken cancellation)
        {
            File.WriteAllText($"{git}/packed-refs", "packed");
            File.Delete($"{git}/refs/heads/{name}");
            return default;
        }
    }

    [Theory]
    [InlineData("refs/heads/main", "packed-refs")]
    [InlineData("objects/aa/two", "objects/pack/new.pack")]
    public async Task What_git_packs_before_its_turn_is_in_the_snapshot_only_as_packed(string loose, string packed)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(
            lab.Source,
            "git/HEAD = h\ngit/objects/pack/old.pack = 1\ngit/objects/aa/one = 1\ngit/refs/heads/main = o"
        );
        var request = lab.Request(new MirrorRules { IsBackup = true }) with { KeepsVersions = true };
        await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);
        var git = $"{lab.Root}/source/git";
        File.WriteAllText($"{git}/{loose}", "newer");
        request = lab.Request(new MirrorRules { IsBackup = true }) with
        {
            KeepsVersions = true,
            MayStream = false,
            BeforeChanges = Pack,
        };

        await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);

        var copies = await lab.State.Versions.CopiesAsync(
            lab.Destination.Facts.Name,
            TestContext.Current.CancellationToken
        );
        var saved = await lab
            .State.Baselines.ReadAsync(copies[0].Pair, Scope.All, TestContext.Current.CancellationToken)
            .Where(row => row.GoneAt == 0)
            .Select(row => $"{row.Path}")
            .ToListAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"git/{packed}", saved);
        Assert.DoesNotContain($"git/{loose}", saved);

        ValueTask Pack(CancellationToken cancellation)
        {
            using (var file = File.Create($"{git}/{packed}"))
                file.SetLength(packed == "packed-refs" ? 100 : 65 << 20);
            File.Delete($"{git}/{loose}");
            return default;
        }
    }

    [Theory]
    [InlineData(3, RunState.Succeeded)]
    [InlineData(100, RunState.Partial)]
    public async Task A_run_follows_objects_that_git_packs_again_and_again_or_is_partial(int packings, RunState state)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "git/HEAD = h\ngit/objects/pack/0.pack = 0");
        var (packs, packed) = ($"{lab.Root}/source/git/objects/pack", 0);
        var source = new FaultyStore(lab.Source);
        for (var i = 0; i < packings; i++)
            source.Faults.BeforeOpening(TreePath.From($"git/objects/pack/{i}.pack"), Pack);
        var request = lab.Request(new MirrorRules { IsBackup = true }) with
        {
            Source = source,
            KeepsVersions = true,
            MayStream = false,
        };

        var run = await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(state, run.State);
        Assert.Equal(
            state == RunState.Succeeded,
            File.Exists($"{lab.Root}/destination/git/objects/pack/{packed}.pack")
        );

        void Pack()
        {
            File.Delete($"{packs}/{packed++}.pack");
            File.WriteAllText($"{packs}/{packed}.pack", new string('x', packed + 1));
        }
    }

    [Fact]
    public async Task A_directory_of_objects_that_is_back_is_in_the_snapshot_with_them()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "git/HEAD = h\ngit/refs/heads/main = o\ngit/objects/aa/one = 1");
        var git = $"{lab.Root}/source/git";
        await SaveAsync(Scope.All);
        Directory.Delete($"{git}/objects/aa", recursive: true);
        await SaveAsync(Scope.All);
        Directory.CreateDirectory($"{git}/objects/aa");
        File.WriteAllText($"{git}/objects/aa/two", "2");
        File.WriteAllText($"{git}/refs/heads/main", "the second");

        await SaveAsync(Scope.Of([new ScopeItem(TreePath.From("git/refs/heads/main"), false)]).WithParents());

        var copies = await lab.State.Versions.CopiesAsync(lab.Destination.Facts.Name, cancellation);
        var saved = await lab
            .State.Baselines.ReadAsync(copies[0].Pair, Scope.All, cancellation)
            .Where(row => row.GoneAt == 0 && row.Path.IsBelow(TreePath.From("git/objects")))
            .Select(row => $"{row.Path}")
            .ToListAsync(cancellation);
        Assert.Equal(["git/objects/aa", "git/objects/aa/two"], saved);

        Task SaveAsync(Scope scope) =>
            lab.Engine.RunAsync(
                lab.Request(new MirrorRules { IsBackup = true }) with
                {
                    Scope = scope,
                    KeepsVersions = true,
                },
                cancellation
            );
    }

    [Theory]
    [InlineData("site/.git", "refs/heads/main", true)]
    [InlineData("bare", "refs/heads/main", true)]
    [InlineData("site/.git", "index", true)]
    [InlineData("site/.git", "description", false)]
    public async Task Objects_that_are_newer_than_the_scan_are_saved_with_a_reference(
        string git,
        string file,
        bool isSaved
    )
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, $"{git}/HEAD = h\n{git}/{file} = one\n{git}/objects/aa/one = 1");
        await SaveAsync(Scope.All);
        Directory.CreateDirectory($"{lab.Root}/source/{git}/objects/bb");
        File.WriteAllText($"{lab.Root}/source/{git}/objects/bb/two", "2");
        File.WriteAllText($"{lab.Root}/source/{git}/{file}", "the second");

        await SaveAsync(Scope.Of([new ScopeItem(TreePath.From($"{git}/{file}"), false)]).WithParents());

        Assert.Equal(isSaved, File.Exists($"{lab.Root}/destination/{git}/objects/bb/two"));

        async Task SaveAsync(Scope scope)
        {
            var request = lab.Request(new MirrorRules { IsBackup = true }) with { Scope = scope, KeepsVersions = true };
            var run = await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal(RunState.Succeeded, run.State);
        }
    }
}
