using Holdfast.Cli;
using Holdfast.Cli.Host;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Engine.Cluster;
using Holdfast.State.Registry;
using Holdfast.TestKit;
using Holdfast.TestKit.Cluster;
using Holdfast.Tests.Daemon.Cluster;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Cli;

/// <summary><c>cluster init</c> and <c>join</c>, as people and start scripts use them.</summary>
public sealed class ClusterCommandTests : IDisposable
{
    private readonly TempDirectory _place = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string StateDirectory => Path.Combine(_place.Path, ".local/state/holdfast");

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task A_machine_without_a_configuration_joins_and_shares_with_one_command()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var games = _place.Make("games");
        var token = cluster.Token(NodeRole.Ephemeral).Format();
        var (exitCode, output, error) = await RunAsync(token, "cluster", "join", "--name", "worker", "--share", "games=games");
        Assert.True(exitCode == 0, error);
        Assert.Contains("Joined the cluster as worker, with the role ephemeral.\nShared with it: games.\nNext: holdfast daemon", output, StringComparison.Ordinal);
        Assert.DoesNotContain(token, output + error, StringComparison.Ordinal);
        Assert.Contains($"path: {games}\n    share: games", await File.ReadAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), Cancellation), StringComparison.Ordinal);
        var identity = ClusterIdentity.Load(StateDirectory)!;
        Assert.Equal(("worker", NodeRole.Ephemeral), (identity.Name, identity.Role));

        // A start script runs it each time.
        (exitCode, output, error) = await RunAsync(token, "cluster", "join", "--name", "worker", "--share", "games=games");
        Assert.True(exitCode == 0, error);
        Assert.Contains("belongs to the cluster already, as worker", output, StringComparison.Ordinal);
        Assert.Equal(identity.Id, ClusterIdentity.Load(StateDirectory)!.Id);

        var models = _place.Make("models");
        Assert.Contains("has the store 'games' already", (await RunAsync(token, "cluster", "join", "--share", "games=models")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync(token, "cluster", "join", "--share", "models=models")).ExitCode);
        var config = Reading.Good(await File.ReadAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), Cancellation));
        Assert.Equal([(games, "games"), (models, "models")], config.Stores.Select(store => (store.Path!, store.Share!)));
    }

    [Theory]
    [InlineData("server: { listen: off }\n", 0)]
    [InlineData("stores: [\n", 2)]
    public async Task A_configuration_gets_its_first_store_if_that_makes_it_valid(string text, int expected)
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var file = Path.Combine(_place.Path, "holdfast.yaml");
        await File.WriteAllTextAsync(file, text, Cancellation);
        _place.Make("games");

        var (exitCode, _, _) = await RunAsync(cluster.Token(NodeRole.Ephemeral).Format(), "cluster", "join", "--share", "games=games");

        Assert.Equal((expected, expected != 0), (exitCode, await File.ReadAllTextAsync(file, Cancellation) == text));
    }

    [Fact]
    public async Task A_machine_joins_with_labels_and_a_directory_for_sets()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var data = _place.Make("data");
        var token = cluster.Token(NodeRole.Ephemeral).Format();
        string[] command = ["cluster", "join", "--share", "training=data", "--receive", "training=sets", "--label", "trainer"];
        var (exitCode, _, error) = await RunAsync(token, command);
        Assert.True(exitCode == 0, error);
        var config = Reading.Good(await File.ReadAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), Cancellation));
        Assert.Equal(["trainer"], config.Cluster.Labels);
        Assert.Equal([(data, "training", null), (Path.Combine(_place.Path, "sets"), null, "training")], config.Stores.Select(store => (store.Path!, store.Share, store.Receive)));
        Assert.True(Directory.Exists(Path.Combine(_place.Path, "sets")));

        Assert.Equal(0, (await RunAsync(token, command)).ExitCode);
        (exitCode, _, error) = await RunAsync(token, "cluster", "join", "--label", "judge");
        Assert.True(exitCode == 0, error);
        (exitCode, _, error) = await RunAsync(token, "cluster", "join", "--receive", "training=other", "--receive", "models=models");
        Assert.True(exitCode == 0, error);
        config = Reading.Good(await File.ReadAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), Cancellation));
        Assert.Equal(["judge", "trainer"], config.Cluster.Labels);
        Assert.Equal(["data", "other", "models"], config.Stores.Select(store => Path.GetFileName(store.Path)));

        _place.Make("other/current");
        (exitCode, _, error) = await RunAsync(token, command);
        Assert.Equal(2, exitCode);
        Assert.Contains("training is received in", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("could be read by other users", "--token", "holdfast-join-1/a:1/x/y")]
    [InlineData("the join token is incomplete", "--share", "games=data")]
    [InlineData("expected NAME=DIR", "--share", "games")]
    [InlineData("directory not found", "--share", "games=nowhere")]
    public async Task What_is_wrong_is_told(string expected, params string[] options)
    {
        _place.Make("data");
        var (exitCode, _, error) = await RunAsync("holdfast-join-1/a:1/x/y", ["cluster", "join", .. options]);
        Assert.Equal(2, exitCode);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("a:1/x/y", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_coordinator_is_told_what_comes_next()
    {
        await File.WriteAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), $"stores:\n  a: {{ kind: local, path: {_place.Make("a")} }}\n", Cancellation);
        var (exitCode, output, error) = await RunAsync("", "cluster", "init", "--name", "hub");
        Assert.True(exitCode == 0, error);
        Assert.Contains("listen: \"*:7443\"", output, StringComparison.Ordinal);
        Assert.Contains("holdfast cluster token", output, StringComparison.Ordinal);
        Assert.Equal(NodeRole.Coordinator, ClusterIdentity.Load(StateDirectory)!.Role);
        Assert.Contains("already belongs to a cluster", (await RunAsync("", "cluster", "init")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copies_are_removed_for_good_only_when_somebody_agrees()
    {
        await File.WriteAllTextAsync(Path.Combine(_place.Path, "holdfast.yaml"), $"stores:\n  a: {{ kind: local, path: {_place.Make("a")} }}\n", Cancellation);
        Assert.Equal(0, (await RunAsync("", "cluster", "init", "--name", "hub")).ExitCode);
        var (gone, holder) = (new FakeNode("gone", NodeRole.Ephemeral), new FakeNode("holder", NodeRole.Storage).WithStore());
        gone.Share(files: 1200);
        holder.Copy(gone);
        await using (var registry = Registry.OpenEmbedded(StateDirectory, TimeProvider.System))
        {
            foreach (var node in new[] { gone, holder })
            {
                await registry.AddNodeAsync(node.Node, Cancellation);
                await node.ReportAsync(registry, TimeProvider.System, Cancellation);
            }
        }
        string[] command = ["cluster", "forget", "gone"];
        Assert.Contains("gone still shares games", (await CommandLine.RunAsync(_place.Path, "y", command)).Error, StringComparison.Ordinal);
        var revoked = await RunAsync("", "cluster", "revoke", "gone", "--force");
        Assert.Contains($"to remove them, run: holdfast cluster forget {gone.Id[..12]}", revoked.Output, StringComparison.Ordinal);
        command[2] = gone.Id[..12];
        Assert.Matches("its node reported .* ago, and may come back; add --force if the machine is gone for good", (await RunAsync("", [.. command, "--yes"])).Error);
        command = [.. command, "--force"];

        Assert.Contains("Nothing was changed", (await CommandLine.RunAsync(_place.Path, "n", command)).Error, StringComparison.Ordinal);
        Assert.DoesNotContain("removing", (await RunAsync("", "cluster", "nodes")).Output, StringComparison.Ordinal);
        var (exitCode, output, error) = await CommandLine.RunAsync(_place.Path, "y", command);
        Assert.True(exitCode == 0, error);
        Assert.Contains("Remove these copies for good? [no]", error, StringComparison.Ordinal);
        Assert.Matches("games +holder:copies +1,200 +1.2 MB", output);
        Assert.Matches("games +[0-9a-f]{12} +removing +- +holder:copies", (await RunAsync("", "cluster", "nodes")).Output);
        Assert.Contains("are being removed already", (await RunAsync("", command)).Output, StringComparison.Ordinal);
    }

    private async Task<(int ExitCode, string Output, string Error)> RunAsync(string input, params string[] arguments)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var context = new CommandContext { Out = output, Error = error, In = new StringReader(input), Environment = new Dictionary<string, string> { ["HOME"] = _place.Path }, WorkingDirectory = _place.Path };
        return (await Application.RunAsync(arguments, context, Cancellation), output.ToString(), error.ToString());
    }
}
