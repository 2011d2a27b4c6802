using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine;

/// <summary>A file takes the name of a directory between a watcher's report and the run.</summary>
[Trait("row", "L13")]
public sealed class KindChangeRaceTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_that_has_not_looked_into_the_directory_leaves_it_to_the_next_one(bool isBackup)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "plans/a = 1\nother = 2");
        await RunAsync(Scope.All);
        Directory.Delete($"{lab.Root}/source/plans", recursive: true);
        File.WriteAllText($"{lab.Root}/source/plans", "a file");

        await RunAsync(Scope.Of([new ScopeItem(TreePath.From("plans"), false)]).WithParents());
        var next = await RunAsync(Scope.All);

        Assert.Equal(RunState.Succeeded, next.State);
        Assert.Equal("a file", File.ReadAllText($"{lab.Root}/destination/plans"));

        async Task<RunRecord> RunAsync(Scope scope) =>
            await lab.Engine.RunAsync(
                lab.Request(new MirrorRules { IsBackup = isBackup }) with
                {
                    Scope = scope,
                    KeepsVersions = isBackup,
                },
                TestContext.Current.CancellationToken
            );
    }
}
