using Holdfast.Adapters;
using Holdfast.Adapters.Stores.Peer;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>
/// Copies the share of a lost machine from a holder into a share of this one. It only opens connections, so it works
/// with and without a daemon.
/// </summary>
internal sealed class ShareFetcher(ClusterIdentity identity, TreeFetch fetch, ILog log, TimeProvider time) : IDisposable
{
    // Holders learn of a new node with their next report.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly PeerConnections _connections = new(
        new PeerDirectory(identity, time),
        new PeerDialer(identity, time),
        log,
        time
    );

    /// <summary>Copies the files that the store lacks.</summary>
    /// <exception cref="StoreException">No holder serves the tree, or the store cannot be written.</exception>
    public async Task<FetchedTree> FetchAsync(
        InheritedTree tree,
        StoreConfig place,
        Action<RunRecord, RunProgress> begun,
        CancellationToken cancellation
    )
    {
        await using var source = await OpenAsync(tree, cancellation);
        return await fetch.RunAsync(source, place, begun, cancellation);
    }

    public void Dispose() => _connections.Dispose();

    private async Task<IStore> OpenAsync(InheritedTree tree, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            var holder = tree.From[attempt % tree.From.Count];
            try
            {
                return await StoreCatalog.OpenPeerAsync(
                    new PeerStoreOptions
                    {
                        Name = $"the copy of {tree.Tree.Share}",
                        Address = PeerNetwork.AddressOf(tree.Name),
                        Send = (request, token) => _connections.SendAsync(holder, request, token),
                        Time = time,
                    },
                    cancellation
                );
            }
            catch (StoreException) when (attempt < tree.From.Count || time.GetElapsedTime(began) < Patience)
            {
                await Task.Delay(Pause, time, cancellation);
            }
        }
    }
}
