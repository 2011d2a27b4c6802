using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Finds the records of a copy, in its catalog if the state lacks them. The caller disposes the second value.</summary>
internal delegate Task<(IStateDb Records, IAsyncDisposable? Owner)> FindRecords(
    IStore copy,
    CancellationToken cancellation
);

/// <summary>
/// The stores of this machine as holders. The node itself serves only the best copy of a tree, and none that is newer
/// than the self-backup from which it was recovered.
/// </summary>
internal sealed class OwnHolders(HoldfastConfig config, StoreOpener stores, FindRecords find, ClusterParts parts)
{
    private IEnumerable<StoreConfig> Servers =>
        config.Stores.Where(store => TakesCopies(store) && !SharedData.IsReadInPlace(store));

    /// <summary>
    /// The stores that may have a copy which the node does not serve. <paramref name="known"/> are those that the
    /// registry lists.
    /// </summary>
    public IEnumerable<CopyHolder> FindUnserved(TreeId tree, string origin, IReadOnlyList<string> known)
    {
        var isRecovered = RecoveredMachine.IsMarked(config.StateDirectory);
        return from store in config.Stores
            where known.Contains(store.Name) || (isRecovered && TakesCopies(store))
            select new CopyHolder(store.Name, token => OpenUnservedAsync(store.Name, token))
            {
                IsKnown = known.Contains(store.Name) || store is { IsRemote: true, Removable: false },
                Tree = tree,
                OpenLast = token => OpenAsync(store.Name, CopyRuns.DirectoryOf(origin, tree), token, isLast: true),
            };

        // What the node serves is compared with its hashes.
        async ValueTask<IStore?> OpenUnservedAsync(string name, CancellationToken cancellation)
        {
            var states = await OpenAsync(name, CopyRuns.DirectoryOf(origin, tree), cancellation);
            if (states is null || parts.Copies?.Find(tree, name) is not { IsReadable: true })
                return states;
            await states.DisposeAsync();
            return null;
        }
    }

    /// <summary>The stores for copies in which databases cannot be read in place.</summary>
    public IEnumerable<CopyHolder> FindServers(TreeId tree, string directory) =>
        from store in Servers
        let copy = parts.Copies?.Find(tree, store.Name)
        select new CopyHolder(store.Name, token => OpenAsync(store.Name, copy?.Directory ?? directory, token))
        {
            IsKnown = !store.Removable,
        };

    /// <summary>The copies of a share that those stores have. Removable ones may be away, and are left out.</summary>
    public async Task<List<AbsentCopy>> ListServersAsync(string share, CancellationToken cancellation)
    {
        var found = new List<AbsentCopy>();
        foreach (var store in Servers.Where(store => !store.Removable))
            found.AddRange(
                from copy in await CopyRuns.ListDirectoriesAsync(stores, store.Name, cancellation)
                where SharedData.IsCopy(share, copy.Node, copy.Tree)
                let directory = $"{copy.Node}/{copy.Tree}"
                select new AbsentCopy(directory, default, null)
                {
                    Servers = [new CopyHolder(store.Name, token => OpenAsync(store.Name, directory, token))],
                }
            );
        return found;
    }

    private bool TakesCopies(StoreConfig store) =>
        config.Jobs.Any(job => job.Kind == JobKind.Replicate && job.To.Contains(store.Name));

    private async ValueTask<IStore?> OpenAsync(
        string name,
        string directory,
        CancellationToken cancellation,
        bool isLast = false
    )
    {
        await using var outer = await stores.OpenAsync(name, null, writable: false, cancellation);
        if (await outer.StatAsync(TreePath.From(directory), cancellation) is null)
            return null;
        var copy = NestedStore.In(outer, directory).ConfigIn(config);
        var opener = stores.For(config with { Stores = [copy], Jobs = [] });
        var store = await opener.OpenAsync(copy.Name, null, writable: false, cancellation);
        var (owner, view) = (default(IAsyncDisposable), default(IStore));
        try
        {
            (var records, owner) = await find(store, cancellation);
            if (!isLast)
                view = new FileStates(store, records, owner);
            else if (
                (await records.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)).MaxBy(one => one.Latest) is
                { } last
            )
                view = new LastState(store, records.Baselines, last.Pair, owner);
            return view;
        }
        finally
        {
            if (view is null)
            {
                await (owner?.DisposeAsync() ?? default);
                await store.DisposeAsync();
            }
        }
    }
}
