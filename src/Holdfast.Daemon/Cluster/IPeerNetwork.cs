using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster;

/// <summary>
/// This node's connections with the others, in both directions: it serves its trees to them, and reaches them directly, or over a connection
/// that they opened when nobody can reach them.
/// </summary>
internal interface IPeerNetwork : IAsyncDisposable
{
    /// <summary>Takes over who is there, under which addresses, and whose certificates are revoked.</summary>
    void Update(ClusterState view);

    /// <summary>Sends a report to the first coordinator that answers.</summary>
    /// <exception cref="PeerException">None answers, or the node must join again.</exception>
    ValueTask<ClusterState> ReportAsync(NodeReport report, CancellationToken cancellation);

    /// <summary>Asks a coordinator for leave to drop a copy.</summary>
    /// <exception cref="PeerException">None answers.</exception>
    ValueTask<DropDecision> RequestDropAsync(DropRequest request, CancellationToken cancellation);

    /// <summary>Asks a coordinator for a part of a job.</summary>
    /// <exception cref="PeerException">None answers.</exception>
    ValueTask<PartAnswer> TakePartAsync(PartRequest request, CancellationToken cancellation);

    /// <summary>Renews or ends the lease of a part; the answer has no lease if this node no longer has it.</summary>
    /// <exception cref="PeerException">None answers.</exception>
    ValueTask<PartAnswer> ReportPartAsync(PartReport report, CancellationToken cancellation);

    /// <summary>Opens a tree of another node as a read-only store. The caller disposes it.</summary>
    /// <param name="node">Id of the node to read from: the tree's own, or one that holds a copy.</param>
    /// <param name="tree">The tree.</param>
    /// <param name="basis">An earlier copy on this machine, whose unchanged blocks are not transferred again; null for none. The caller disposes it.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">The node cannot be reached, or does not have the tree.</exception>
    ValueTask<IStore> OpenTreeAsync(string node, TreeId tree, IStore? basis, CancellationToken cancellation);

    /// <summary>Waits for changes of a tree of another node, as <see cref="ISharedTree.ChangesAsync"/> does.</summary>
    /// <exception cref="StoreException">The node cannot be reached, or does not have the tree.</exception>
    ValueTask<TreeChanges> ChangesAsync(string node, TreeId tree, TreePosition? after, TimeSpan patience, CancellationToken cancellation);

    /// <summary>Asks a holder for <see cref="ISharedTrees.FindChecked"/>; null if it is away, or has an earlier version.</summary>
    ValueTask<IReadOnlyList<string>?> FindCheckedAsync(string node, TreeId tree, TimeSpan within, CancellationToken cancellation);

    /// <summary>Asks a holder for <see cref="ISharedTree.ListDeletedAsync"/>; none if it has an earlier version.</summary>
    /// <exception cref="StoreException">The node cannot be reached.</exception>
    ValueTask<IReadOnlyList<TreePath>> ListDeletedAsync(string node, TreeId tree, CancellationToken cancellation);

    /// <summary>Asks the node of a tree how much was archived from it lately; nothing if it cannot say.</summary>
    ValueTask<ArchivedAmount> ArchivedAsync(TreeId tree, TimeSpan within, CancellationToken cancellation);
}

/// <summary>Another node could not do something; the message names it and the cause.</summary>
/// <param name="message">What happened, and what to do.</param>
/// <param name="inner">The exception behind it.</param>
internal sealed class PeerException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Why a coordinator refused; null when none answered.</summary>
    public RegistryRefusal? Refusal { get; init; }

    /// <summary>Whether the node has no such route or tree.</summary>
    public bool IsMissing { get; init; }
}
