using System.Runtime.CompilerServices;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Opens what other nodes have of a tree of which this node holds a copy, so that a check can repair it.</summary>
internal sealed class PeerCopies(HoldfastConfig config, RegistryAccess? registry, ClusterParts? cluster)
{
    /// <summary>The tree itself and its other copies, as far as their nodes answer. The caller disposes them.</summary>
    /// <param name="place">Name of the store of a copy; other stores have none.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async IAsyncEnumerable<IStore> OpenAsync(
        string place,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (cluster?.Network is not { } network || registry?.LastAnswer is not { View: var view })
            yield break;
        if (CopyRuns.ReadCopies(config).FirstOrDefault(copy => copy.Place.Name == place) is not { Tree: var tree })
            yield break;
        foreach (var node in view.Assignments.Where(one => one.Tree == tree).SelectMany(one => one.From).Distinct())
        {
            IStore store;
            try
            {
                store = await network.OpenTreeAsync(node, tree, null, cancellation);
            }
            catch (StoreException)
            {
                // The finding stays open, and the next check tries again.
                continue;
            }
            yield return store;
        }
    }
}
