using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Environments;

[Trait("row", "L4")]
public sealed class EnvironmentCheckTests : IAsyncDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly JobConfig Job = new() { Name = "orphans", Kind = JobKind.Orphans, Store = "users", Options = new OrphansOptions { Alive = ["docker", "portal"], DirectoryNames = ["ai-lab"] } };
    private readonly TempDirectory _place = new();
    private readonly SqliteStateDb _state;
    private readonly TestTime _time = new();

    public EnvironmentCheckTests()
    {
        _state = SqliteStateDb.Open(Path.Combine(_place.Path, "state"));
        _place.Make("lab/users/ada");
        _place.Make("lab/users/bob");
        Directory.CreateSymbolicLink(Path.Combine(_place.Path, "data"), Path.Combine(_place.Path, "lab"));
    }

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    [Fact]
    public async Task A_source_that_does_not_answer_or_answers_in_part_leaves_everything_open()
    {
        Assert.Equal(["no source lists any user or environment"], (await AskAsync(Docker(), Portal([]))).Problems);
        Assert.Equal(["portal: no answer"], (await AskAsync(Docker("lab-1"))).Problems);
        Assert.Equal(["portal: HTTP 503"], (await AskAsync(Docker("lab-1"), Portal([]) with { Problem = "HTTP 503" })).Problems);
        Assert.Empty((await AskAsync(Docker("lab-1"), Portal([]))).Problems);
    }

    [Fact]
    public async Task An_empty_answer_is_doubtful_once_there_were_entries_and_stays_so()
    {
        Assert.True((await AskAsync(Docker("lab-1"), Portal(["ada", "bob"]))).IsComplete);
        for (var i = 0; i < 3; i++)
            Assert.Equal(["portal: lists nothing, but had 2 users and environments on 2026-01-01"], (await AskAsync(Docker("lab-1"), Portal([]))).Problems);
        Assert.True((await AskAsync(Docker("lab-1"), Portal(["ada"]))).IsComplete);
    }

    [Theory]
    [InlineData(EnvironmentState.Running)]
    [InlineData(EnvironmentState.Paused)]
    [InlineData(EnvironmentState.Stopped)]
    [InlineData(EnvironmentState.Created)]
    [InlineData(EnvironmentState.Unknown)]
    public async Task An_environment_in_any_state_keeps_the_directory_it_mounts_also_through_a_link(EnvironmentState state)
    {
        var known = await AskAsync(Docker(new UserEnvironment { Name = "lab-1", State = state, Mounts = [Mount("data/users/ada")] }), Portal(["zoe"]));
        Assert.Equal(["bob"], Orphaned(known));
    }

    [Fact]
    public async Task The_platform_itself_sees_all_directories_and_keeps_none_but_others_that_do_keep_them()
    {
        var backend = await AskAsync(Docker(new UserEnvironment { Name = "backend", State = EnvironmentState.Running, Mounts = [Mount("lab")] }), Portal(["zoe"]));
        Assert.Equal(["ada", "bob"], Orphaned(backend));
        var other = await AskAsync(Docker(new UserEnvironment { Name = "files", State = EnvironmentState.Running, Mounts = [Mount("lab")] }), Portal(["zoe"]));
        Assert.Empty(Orphaned(other));
    }

    [Fact]
    public async Task Users_are_known_by_lists_and_by_their_environments_and_several_can_share_a_directory()
    {
        var known = await AskAsync(Docker(new UserEnvironment { Name = "lab-1", State = EnvironmentState.Running, User = "a.b@example.com" }), Portal(["ann+lab@example.com", ".", "\u5f20\u4f1f@example.com"]));
        Assert.True(known.IsComplete);
        Assert.Equal(["", "a_b_at_example_com", "annlab_at_example_com", "at_example_com"], known.Users.Select(user => user.Directory).Order(StringComparer.Ordinal));
    }

    private static EnvironmentListing Docker(params UserEnvironment[] environments) => new() { Source = "docker", Environments = environments };

    private static EnvironmentListing Docker(string name) => Docker(new UserEnvironment { Name = name, State = EnvironmentState.Running });

    private static EnvironmentListing Portal(string[] users) => new() { Source = "portal", Users = users };

    private EnvironmentMount Mount(string path) => new(Path.Combine(_place.Path, path), "/home/jovyan/data", true);

    private Task<KnownEnvironments> AskAsync(params EnvironmentListing[] listings) =>
        new EnvironmentLookup((_, _) => Task.FromResult<IReadOnlyList<EnvironmentListing>>(listings), _state.Orphans, new SystemPathResolver(), ["backend"], _time).FindAsync(Job, None);

    private string[] Orphaned(KnownEnvironments known)
    {
        DirectoryIdentity[] Steps(string path) => [.. new SystemPathResolver().Resolve(Path.Combine(_place.Path, path)).Steps.Select(step => new DirectoryIdentity(step.Device, step.Inode))];
        var planner = new OrphanPlanner(new OrphanRules(), known.Users, known.Mounts, Steps("lab/users"));
        return [.. new[] { "ada", "bob" }.Where(name => planner.FindUse(new UserDirectory(TreePath.From(name), Steps($"lab/users/{name}")[^1])) is null)];
    }
}
