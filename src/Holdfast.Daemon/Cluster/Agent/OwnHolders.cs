using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>
/// The stores of this machine as holders of copies that it does not serve: they cannot be read at present, or are
/// newer than the self-backup from which it was recovered.
/// </summary>
internal sealed class OwnHolders(HoldfastConfig config, StoreOpener stores, IVersions versions, ClusterParts parts)
{
    /// <summary>The stores that may have a copy of a tree. <paramref name="known"/> are those that the registry lists.</summary>
    public IEnumerable<CopyHolder> Find(TreeId tree, string origin, IReadOnlyList<string> known)
    {
        var isRecovered = RecoveredMachine.IsMarked(config.StateDirectory);
        return from store in config.Stores
            where
                known.Contains(store.Name)
                || (isRecovered && config.Jobs.Any(job => job.Kind == JobKind.Replicate && job.To.Contains(store.Name)))
            select new CopyHolder(store.Name, token => OpenAsync(store.Name, tree, origin, token))
            {
                IsKnown = known.Contains(store.Name) || store is { IsRemote: true, Removable: false },
            };
    }

    private async ValueTask<IStore?> OpenAsync(string name, TreeId tree, string origin, CancellationToken cancellation)
    {
        var directory = CopyRuns.DirectoryOf(origin, tree);
        await using var outer = await stores.OpenAsync(name, null, writable: false, cancellation);
        // What this node serves is compared with its hashes.
        if (
            await outer.StatAsync(TreePath.From(directory), cancellation) is null
            || parts.Copies?.Find(tree, name) is { IsReadable: true }
        )
            return null;
        var copy = NestedStore.In(outer, directory).ConfigIn(config);
        var opener = stores.For(config with { Stores = [copy], Jobs = [] });
        return new FileStates(await opener.OpenAsync(copy.Name, null, writable: false, cancellation), versions);
    }
}
