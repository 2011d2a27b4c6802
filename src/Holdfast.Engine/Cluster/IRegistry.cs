namespace Holdfast.Engine.Cluster;

/// <summary>
/// What a cluster knows of itself: nodes, shares, rules, copies and leave to drop them. It is a database, embedded or shared by several coordinators; all
/// coordinators may call at once. Except for rules, tokens, revocations and leave to drop it holds nothing that nodes could not report again.
/// Times are the coordinator's, and a clock that jumped leads to no drop.
/// </summary>
public interface IRegistry : IAsyncDisposable
{
    /// <summary>Stands for coordinators that were replaced.</summary>
    const string Inherited = "";

    /// <summary>Adds a join token.</summary>
    ValueTask AddTokenAsync(JoinToken token, CancellationToken cancellation);

    /// <summary>Uses a token once: no more nodes join with it than it allows, whatever happens at the same time.</summary>
    /// <returns>The token; null when there is none of this digest, it has expired or is used up.</returns>
    ValueTask<JoinToken?> UseTokenAsync(ReadOnlyMemory<byte> digest, DateTimeOffset now, CancellationToken cancellation);

    /// <summary>Adds a node. When another one has its name, a number is appended.</summary>
    /// <returns>The node with the name it got.</returns>
    ValueTask<ClusterNode> AddNodeAsync(ClusterNode node, CancellationToken cancellation);

    /// <summary>Sets the state of a node.</summary>
    /// <returns>False when there is no such node.</returns>
    ValueTask<bool> SetStateAsync(string node, NodeState state, CancellationToken cancellation);

    /// <summary>Replaces the rules that a coordinator's configuration has.</summary>
    /// <param name="node">Id of the coordinator; <see cref="Inherited"/> for rules of one that was replaced. They hold until a configuration has one of the same name.</param>
    /// <param name="rules">Its rules. Of two coordinators with a rule of one name, the later call decides.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask SetRulesAsync(string node, IReadOnlyList<ReplicationRule> rules, CancellationToken cancellation);

    /// <summary>Takes in a report, and answers with what the node needs to know.</summary>
    /// <exception cref="RegistryException">The node is unknown, revoked or suspended.</exception>
    ValueTask<ClusterState> ReportAsync(NodeReport report, DateTimeOffset now, CancellationToken cancellation);

    /// <summary>What all nodes may know, without assignments.</summary>
    ValueTask<ClusterState> ReadAsync(CancellationToken cancellation);

    /// <summary>Stores of all nodes, as last reported.</summary>
    ValueTask<IReadOnlyList<(string Node, StoreReport Store)>> StoresAsync(CancellationToken cancellation);

    /// <summary>How safe each tree is. What is reported is never too low.</summary>
    ValueTask<IReadOnlyList<TreeStatus>> TreesAsync(DateTimeOffset now, CancellationToken cancellation);

    /// <summary>Files of which fewer copies exist than asked for, the oldest first.</summary>
    /// <param name="tree">Of this tree; null for all.</param>
    /// <param name="limit">At most so many.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask<IReadOnlyList<FileAtRisk>> FilesAtRiskAsync(TreeId? tree, int limit, CancellationToken cancellation);

    /// <summary>
    /// Decides whether a holder may drop a copy, in one transaction: enough other copies must exist, complete and current, in different places on durable
    /// nodes, each confirmed by its holder within the last ten minutes and in this epoch.
    /// </summary>
    /// <remarks>
    /// A holder asks for a copy whose last report tells all that it has, and no more files than that. Until it has dropped the copy or given the leave up, it neither updates
    /// nor confirms it: <see cref="CopyReport.Age"/> goes on growing.
    /// </remarks>
    ValueTask<DropDecision> RequestDropAsync(DropRequest request, DateTimeOffset now, CancellationToken cancellation);

    /// <summary>The trees of a node with all their copies, also when the node was revoked. For null, those of all nodes.</summary>
    ValueTask<IReadOnlyList<(KnownTree Tree, IReadOnlyList<KnownCopy> Copies)>> CopiesAsync(string? node, CancellationToken cancellation);

    /// <summary>
    /// Gives trees up that are gone for good: holders get leave to drop their copies, however few there are, but only copies without any files of other states than those named here.
    /// This ends for a tree when its node shares it again, when a copy with other files turns up, and with the epoch: a registry that was set back may not know of either.
    /// </summary>
    /// <param name="trees">The trees, with the states of which there are copies (see <see cref="CopyRules.StatesOf"/>), as the administrator was shown them.</param>
    /// <param name="isForced">Also when a node reported not long ago.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>Why none of them was given up; null when all were.</returns>
    ValueTask<string?> ForgetAsync(IReadOnlyDictionary<TreeId, IReadOnlyList<string>> trees, bool isForced, CancellationToken cancellation);

    /// <summary>What is known of sets, without nodes that have vanished.</summary>
    ValueTask<SetOverview> SetsAsync(CancellationToken cancellation);

    /// <summary>Sets what a job distributes.</summary>
    /// <param name="node">Id of the coordinator whose configuration has the job.</param>
    /// <param name="delivery">What it distributes.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask DeliverAsync(string node, SetDelivery delivery, CancellationToken cancellation);

    /// <summary>Ends what jobs distribute that a coordinator's configuration no longer has. Sets that were received stay.</summary>
    /// <param name="node">Id of the coordinator.</param>
    /// <param name="jobs">Names of the jobs that it has.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask KeepDeliveriesAsync(string node, IReadOnlyList<string> jobs, CancellationToken cancellation);

    /// <summary>Gives a node a part of a job that no other node is doing: one that it did last, before those that took longest.</summary>
    /// <exception cref="RegistryException">The node is unknown, revoked or suspended.</exception>
    ValueTask<PartAnswer> TakePartAsync(PartRequest request, CancellationToken cancellation);

    /// <summary>Renews the lease of a part, or ends it.</summary>
    /// <returns>The lease; null when the node no longer has it.</returns>
    ValueTask<PartLease?> ReportPartAsync(PartReport report, CancellationToken cancellation);

    /// <summary>The parts of all jobs, in order.</summary>
    ValueTask<IReadOnlyList<PartStatus>> PartsAsync(CancellationToken cancellation);

    /// <summary>What another registry needs to take the place of this one, besides what nodes report.</summary>
    /// <param name="now">The time by the coordinator's clock.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask<RegistryHandover> HandOverAsync(DateTimeOffset now, CancellationToken cancellation);

    /// <summary>Takes the place of another registry. What nodes have reported in this epoch is newer, and stays.</summary>
    /// <param name="handover">What the other one knew, with times by this coordinator's clock.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask TakeOverAsync(RegistryHandover handover, CancellationToken cancellation);

    /// <summary>Begins a new epoch, higher than any that nodes have seen.</summary>
    /// <param name="seen">The highest epoch that is known from elsewhere; 0 for none.</param>
    /// <param name="now">The time.</param>
    /// <param name="cancellation">Gives up.</param>
    ValueTask<RegistryVersion> BeginEpochAsync(long seen, DateTimeOffset now, CancellationToken cancellation);
}

/// <summary>Lets machines join.</summary>
/// <param name="Digest">SHA-256 of its secret.</param>
/// <param name="Role">The role that nodes get.</param>
/// <param name="Uses">How many nodes may still join with it.</param>
/// <param name="Expires">When it ends, by the coordinator's clock.</param>
public sealed record JoinToken(ReadOnlyMemory<byte> Digest, NodeRole Role, int Uses, DateTimeOffset Expires)
{
    /// <summary>Trees of the machine that nodes with this token replace.</summary>
    public IReadOnlyList<InheritedTree> Inherits { get; init => field = value ?? []; } = [];
}

/// <summary>A holder's request to drop a copy.</summary>
/// <param name="Node">Id of the holder.</param>
/// <param name="Store">Name of its store.</param>
/// <param name="Tree">The tree.</param>
/// <param name="Registry">The newest version of the registry that the holder has seen.</param>
public sealed record DropRequest(string Node, string Store, TreeId Tree, RegistryVersion Registry);

/// <summary>Whether a copy may be dropped.</summary>
/// <param name="Epoch">The epoch in which this was decided; a holder that has seen a higher one does not obey.</param>
/// <param name="Lasts">For how long the leave holds, by the holder's steady clock; zero when it was refused.</param>
/// <param name="Refusal">Why not; null when it may.</param>
public sealed record DropDecision(long Epoch, TimeSpan Lasts, string? Refusal);

/// <summary>The registry refused a call; the message says why and what to do.</summary>
/// <param name="message">What happened.</param>
/// <param name="refusal">The reason, for the caller's next step.</param>
public sealed class RegistryException(string message, RegistryRefusal refusal) : Exception(message)
{
    /// <summary>The reason.</summary>
    public RegistryRefusal Refusal { get; } = refusal;
}

/// <summary>Why the registry refused a call.</summary>
public enum RegistryRefusal : byte
{
    /// <summary>It does not know the node.</summary>
    UnknownNode,

    /// <summary>The node is revoked.</summary>
    Revoked,

    /// <summary>Another machine uses the node's identity.</summary>
    Suspended,

    /// <summary>The database does not answer, or another one replaced it.</summary>
    Unavailable,

    /// <summary>The coordinator is on standby: it has no registry until it is promoted.</summary>
    Standby,
}
