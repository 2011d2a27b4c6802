using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>
/// Tells a job that merges databases which trees it must fetch, because this node has no room for their copies.
/// </summary>
internal sealed class AbsentCopies(
    string stateDirectory,
    Func<CancellationToken, ValueTask<IRegistry>> open,
    ClusterParts parts,
    TimeProvider time
)
{
    /// <summary>See <see cref="FindAbsentCopies"/>. Only coordinators know the trees.</summary>
    public async Task<IReadOnlyList<AbsentCopy>> FindAsync(
        string share,
        IReadOnlyList<string> stores,
        CancellationToken cancellation
    )
    {
        if (ClusterIdentity.Load(stateDirectory, time) is not { Role: NodeRole.Coordinator } identity)
            return [];
        IRegistry registry;
        try
        {
            registry = await open(cancellation);
        }
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Standby)
        {
            return [];
        }
        var (now, absent) = (time.GetUtcNow(), new List<AbsentCopy>());
        var nodes = (await registry.ReadAsync(cancellation)).Nodes.ToDictionary(
            node => node.Id,
            StringComparer.Ordinal
        );
        foreach (var tree in await registry.TreesAsync(now, cancellation))
        {
            if (
                HostTree.WholeShareOf(tree.Tree.Share) != share
                || tree.IsForgotten
                || (tree.Tree.Node == identity.Id && !tree.IsRemote)
            )
                continue;
            var node = nodes.GetValueOrDefault(tree.Tree.Node);
            var (isOnline, here) = (
                now - node?.Seen <= ClusterReader.Silence,
                tree.Holders.Where(copy => IsHere(copy.Node, copy.Store)).ToList()
            );
            var others = tree
                .Holders.Except(here)
                .OrderBy(copy => !IsComplete(copy))
                .ThenBy(copy => copy.Node != identity.Id)
                .ToList();
            // What vanished without a copy is lost, which the job that keeps copies reports.
            var isNewerElsewhere = isOnline || others.Exists(copy => here.TrueForAll(own => MayBeAhead(copy, own)));
            if (
                !isNewerElsewhere
                || here.Exists(copy =>
                    IsComplete(copy) || (isOnline && copy.Missing == 0 && now - copy.Confirmed <= ClusterReader.Default)
                )
            )
                continue;
            var isComing =
                here.Count == 0
                && tree.Next.Any(place => IsHere(place.Node, place.Store))
                && others.Count == 0
                && !(now - tree.Since > ClusterReader.Default);
            var holders = others
                .Where(IsComplete)
                .Select(copy => copy.Node)
                .Concat(isOnline ? [tree.Tree.Node] : [])
                .Concat(others.Select(copy => copy.Node));
            absent.Add(
                new AbsentCopy(
                    CopyRuns.DirectoryOf(node, tree.Tree),
                    node?.Seen ?? default,
                    isComing ? null : token => OpenAsync(tree.Tree, [.. holders.Distinct()], token)
                )
            );
        }
        return absent;

        bool IsHere(string node, string store) => node == identity.Id && stores.Contains(store);
    }

    // A copy that had no room for a file has seen all changes, and has an earlier version of it.
    private static bool IsComplete(TreeCopy copy) => copy is { IsCurrent: true, Missing: 0 };

    private static bool MayBeAhead(TreeCopy copy, TreeCopy other) =>
        IsComplete(copy) || other.Missing > 0 || copy.Confirmed > other.Confirmed;

    private async ValueTask<IStore> OpenAsync(TreeId tree, string[] nodes, CancellationToken cancellation)
    {
        var network =
            parts.Network
            ?? throw new StoreException(
                tree.Share,
                TreePath.Root,
                StoreFault.Unavailable,
                "only the daemon can reach other nodes"
            );
        foreach (var node in nodes[..^1])
        {
            try
            {
                return await network.OpenTreeAsync(node, tree, null, cancellation);
            }
            catch (StoreException)
            {
                // The error of the last one is reported.
            }
        }
        return await network.OpenTreeAsync(nodes[^1], tree, null, cancellation);
    }
}
