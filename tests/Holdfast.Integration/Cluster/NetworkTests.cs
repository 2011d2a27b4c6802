using System.Diagnostics;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>Nodes on networks that do not always work.</summary>
public sealed class NetworkTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("lane", "slow")]
    [InlineData(false, Traits = ["lane", "long"])]
    [InlineData(true)]
    public async Task A_node_that_nobody_can_reach_is_read_and_comes_back_after_its_link_was_cut(bool isTranslated)
    {
        using var networks = new SeparateNetworks(isTranslated);
        using var directory = new TempDirectory();
        Directory.CreateDirectory(Path.Combine(directory.Path, "trees", "games"));
        await File.WriteAllTextAsync(Path.Combine(directory.Path, "trees", "games", "one.db"), "1", Cancellation);
        await using var hub = new Worker(networks.Hub, "hub", SeparateNetworks.HubAddress);
        var token = (await hub.UntilAsync("token "))["token ".Length..];
        await using var node = new Worker(networks.Node, "node", directory.Path);
        node.WriteLine(token);
        await hub.UntilAsync("first: node connected to this node");
        Assert.Equal("read 2 entries", await ReadAsync(hub));

        networks.Cut();
        // Both sides notice, though nobody tells them, long before TCP gives up after a quarter of an hour.
        await node.UntilAsync("the connection to first ended");
        Assert.StartsWith("failed: ", await ReadAsync(hub), StringComparison.Ordinal);

        networks.Heal();
        await hub.UntilAsync("first: node connected to this node");
        Assert.Equal("read 2 entries", await ReadAsync(hub));
    }

    private static async Task<string> ReadAsync(Worker hub)
    {
        hub.WriteLine("read");
        return await hub.UntilAsync("read ", "failed: ");
    }

    /// <summary>A process in a network of its own.</summary>
    private sealed class Worker : IAsyncDisposable
    {
        private readonly Process _process;

        public Worker(string network, params string[] arguments) => _process = Process.Start(new ProcessStartInfo("ip", ["netns", "exec", network, Environment.ProcessPath!, "cluster", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

        public void WriteLine(string line) => _process.StandardInput.WriteLine(line);

        /// <summary>The next line that begins with one of some texts.</summary>
        public async Task<string> UntilAsync(params string[] beginnings)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            limit.CancelAfter(Eventually.Patience);
            while (await _process.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            {
                if (beginnings.Any(beginning => line.StartsWith(beginning, StringComparison.Ordinal))) return line;
            }
            throw new InvalidOperationException($"the process ended before it said {string.Join(" or ", beginnings)}");
        }

        public async ValueTask DisposeAsync()
        {
            _process.StandardInput.Close();
            if (!_process.WaitForExit(TimeSpan.FromSeconds(10))) _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync(CancellationToken.None);
            _process.Dispose();
        }
    }
}
