namespace Holdfast.Contracts.Commands;

/// <summary>The nodes of a cluster, the trees they share, and how safe these are.</summary>
public sealed record ClusterRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Cluster;

    /// <summary>Name of this node; null when this machine belongs to no cluster.</summary>
    public string? Node { get; init; }

    /// <summary>Whether this node is a coordinator. Only coordinators know how safe trees are.</summary>
    public bool Coordinator { get; init; }

    /// <summary>What is wrong with the cluster as a whole; null when nothing is.</summary>
    public string? Problem { get; init; }

    /// <summary>All nodes, by name.</summary>
    public IReadOnlyList<ClusterNodeRow> Nodes { get => field ?? []; init; } = [];

    /// <summary>Shared trees, those at risk first.</summary>
    public IReadOnlyList<ClusterTreeRow> Trees { get => field ?? []; init; } = [];

    /// <summary>Number of files with fewer copies than asked for, in all shares.</summary>
    public long FilesAtRisk { get; init; }

    /// <summary>Their size; the same as <c>data_at_risk_bytes</c> of the overview.</summary>
    public long BytesAtRisk { get; init; }

    /// <summary>Jobs of this machine that copy, distribute, merge or archive data of the cluster, with the result of their last runs.</summary>
    public IReadOnlyList<ClusterJobRow> Jobs { get => field ?? []; init; } = [];

    /// <summary>For each job of this machine that merges databases, what became of the rows that it has seen.</summary>
    public IReadOnlyList<ClusterBalanceRow> Balances { get => field ?? []; init; } = [];

    /// <summary>Parts of jobs that nodes do together.</summary>
    public IReadOnlyList<ClusterPartRow> Parts { get => field ?? []; init; } = [];
}

/// <summary>The balance of a job that merges databases: seen = merged + duplicates + rejected + removed + waiting.</summary>
public sealed record ClusterBalanceRow
{
    /// <summary>Name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>The table whose rows are counted, such as <c>games</c>.</summary>
    public required string Table { get; init; }

    /// <summary>When they were counted: at the end of the last run.</summary>
    public DateTimeOffset Counted { get; init; }

    /// <summary>Rows in all databases, including merged rows of databases that no longer exist.</summary>
    public long Seen { get; init; }

    /// <summary>Rows in the merged databases.</summary>
    public long Merged { get; init; }

    /// <summary>Rows whose key another database had first.</summary>
    public long Duplicates { get; init; }

    /// <summary>Rows that the condition of the job excludes, or that cannot be kept exactly.</summary>
    public long Rejected { get; init; }

    /// <summary>Rows that the application has deleted from the merged databases.</summary>
    public long Removed { get; init; }

    /// <summary>Rows that are known to wait.</summary>
    public long Waiting { get; init; }

    /// <summary>What waits, the oldest first.</summary>
    public IReadOnlyList<ClusterWaitingRow> Machines { get => field ?? []; init; } = [];
}

/// <summary>Rows of a machine that are not merged yet.</summary>
public sealed record ClusterWaitingRow
{
    /// <summary>Name of the machine.</summary>
    public required string Machine { get; init; }

    /// <summary>Number of rows; null if they cannot be counted.</summary>
    public long? Rows { get; init; }

    /// <summary>Why they wait.</summary>
    public required string Reason { get; init; }

    /// <summary>Since when.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether that is too long.</summary>
    public bool Overdue { get; init; }
}

/// <summary>A job that works for the cluster.</summary>
public sealed record ClusterJobRow
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>replicate</c>, <c>distribute</c>, <c>consolidate</c> or <c>archive</c>.</summary>
    public required string Kind { get; init; }

    /// <summary><c>healthy</c>, <c>warnings</c> or <c>errors</c>.</summary>
    public string? Health { get; init; }

    /// <summary>When its last run ended; null before the first.</summary>
    public DateTimeOffset? LastEnd { get; init; }

    /// <summary>What the last run found and did, such as which nodes lack a set, or how many rows were merged and rejected.</summary>
    public string? Summary { get; init; }
}

/// <summary>A part of a job that nodes do together.</summary>
public sealed record ClusterPartRow
{
    /// <summary>Name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>Name of the store that it writes to.</summary>
    public required string Destination { get; init; }

    /// <summary>Number of the part, from 1 on.</summary>
    public int Part { get; init; }

    /// <summary>Number of parts.</summary>
    public int Parts { get; init; }

    /// <summary><c>running</c>, <c>waiting</c>, <c>failed</c> or <c>done</c>.</summary>
    public required string State { get; init; }

    /// <summary>Name of the node that does it, or did it last.</summary>
    public string? Node { get; init; }

    /// <summary>How far it is, how it ended, or why no node could do it.</summary>
    public string? Details { get; init; }

    /// <summary>When the run began that did it last.</summary>
    public DateTimeOffset? Done { get; init; }
}

/// <summary>A machine of the cluster.</summary>
public sealed record ClusterNodeRow
{
    /// <summary>Its id.</summary>
    public required string Id { get; init; }

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>ephemeral</c>, <c>source</c>, <c>storage</c> or <c>coordinator</c>.</summary>
    public required string Role { get; init; }

    /// <summary><c>online</c>, <c>leaving</c>, <c>silent</c>, <c>never_seen</c>, <c>draining</c> or <c>suspended</c>.</summary>
    public required string State { get; init; }

    /// <summary>When it last reported.</summary>
    public DateTimeOffset? Seen { get; init; }

    /// <summary>Where it is.</summary>
    public string? Zone { get; init; }

    /// <summary>Addresses under which others reach it.</summary>
    public IReadOnlyList<string> Addresses { get => field ?? []; init; } = [];

    /// <summary>Its version of Holdfast.</summary>
    public string? Version { get; init; }

    /// <summary>Its stores that hold copies.</summary>
    public IReadOnlyList<ClusterStoreRow> Stores { get => field ?? []; init; } = [];
}

/// <summary>A store that holds copies of other nodes' data.</summary>
public sealed record ClusterStoreRow
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Size of its disk in bytes; null when not known.</summary>
    public long? Total { get; init; }

    /// <summary>Free bytes; null when not known.</summary>
    public long? Free { get; init; }

    /// <summary>Whether it can be used now.</summary>
    public bool Present { get; init; }
}

/// <summary>A share of a node.</summary>
public sealed record ClusterTreeRow
{
    /// <summary>Name of the share.</summary>
    public required string Share { get; init; }

    /// <summary>Name of its node.</summary>
    public required string Node { get; init; }

    /// <summary><c>safe</c>, <c>copying</c>, <c>at_risk</c>, <c>lost</c>, <c>vanished</c> if its ephemeral machine is gone and its copies lack only the last changes, <c>not_replicated</c>, or <c>removing</c> while copies are removed that <c>cluster forget</c> gave up.</summary>
    public required string State { get; init; }

    /// <summary>The job that asks for copies.</summary>
    public string? Job { get; init; }

    /// <summary>Number of copies that it asks for.</summary>
    public int Copies { get; init; }

    /// <summary>Number of complete and current copies on durable nodes.</summary>
    public int Current { get; init; }

    /// <summary>Whether it may vanish at any time.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Number of files with fewer copies than asked for.</summary>
    public long FilesAtRisk { get; init; }

    /// <summary>Their size.</summary>
    public long BytesAtRisk { get; init; }

    /// <summary>Whether there may be more, because no copy has been compared with the tree since it was shared again.</summary>
    public bool Unknown { get; init; }

    /// <summary>Since when.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Why.</summary>
    public string? Reason { get; init; }

    /// <summary>When its ephemeral machine vanished; null while that is there.</summary>
    public DateTimeOffset? Vanished { get; init; }

    /// <summary>Of a machine that vanished: up to when a copy has all changes.</summary>
    public DateTimeOffset? CopiedUntil { get; init; }

    /// <summary>Some of these files.</summary>
    public IReadOnlyList<ClusterFileRow> Files { get => field ?? []; init; } = [];

    /// <summary>The copies.</summary>
    public IReadOnlyList<ClusterCopyRow> Holders { get => field ?? []; init; } = [];

    /// <summary>Stores that get a copy next.</summary>
    public IReadOnlyList<ClusterPlaceRow> Next { get => field ?? []; init; } = [];
}

/// <summary>A store of a node.</summary>
/// <param name="Node">Name of the node.</param>
/// <param name="Store">Name of the store.</param>
public sealed record ClusterPlaceRow(string Node, string Store);

/// <summary>A file with fewer copies than asked for.</summary>
public sealed record ClusterFileRow
{
    /// <summary>Its path in the share.</summary>
    public required string Path { get; init; }

    /// <summary>The bytes of the path in base 64; null when it is UTF-8.</summary>
    public string? PathB64 { get; init; }

    /// <summary>Its size.</summary>
    public long Bytes { get; init; }

    /// <summary>Number of copies that exist.</summary>
    public int Copies { get; init; }

    /// <summary>Since when.</summary>
    public DateTimeOffset Since { get; init; }
}

/// <summary>A copy of a share.</summary>
public sealed record ClusterCopyRow
{
    /// <summary>Name of the node that holds it.</summary>
    public required string Node { get; init; }

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>Whether it has all changes.</summary>
    public bool Current { get; init; }

    /// <summary>Number of files and directories in it.</summary>
    public long Files { get; init; }

    /// <summary>Space that it takes, with earlier versions.</summary>
    public long Bytes { get; init; }

    /// <summary>When it was last confirmed.</summary>
    public DateTimeOffset Confirmed { get; init; }

    /// <summary>Number of files that could not be copied.</summary>
    public int Missing { get; init; }
}

/// <summary>What <c>cluster forget</c> removes.</summary>
public sealed record ClusterForgetRow
{
    /// <summary>Tells this row from others.</summary>
    public string Type { get; init; } = RowTypes.ClusterForget;

    /// <summary>Name of the node that had the shares.</summary>
    public required string Node { get; init; }

    /// <summary>When it last reported; null when that is not known.</summary>
    public DateTimeOffset? Seen { get; init; }

    /// <summary>The shares.</summary>
    public IReadOnlyList<ForgottenShareRow> Shares { get => field ?? []; init; } = [];

    /// <summary>Identifies what is shown here. A request with it as <c>shown</c> removes exactly this, or nothing.</summary>
    public required string Shown { get; init; }
}

/// <summary>A share that is gone for good, with what is left of it.</summary>
public sealed record ForgottenShareRow
{
    /// <summary>Name of the share.</summary>
    public required string Share { get; init; }

    /// <summary>Whether the files are only in these copies, as far as is known: the node does not report any more.</summary>
    public bool Only { get; init; }

    /// <summary>Paths of some files, if this machine has a copy.</summary>
    public IReadOnlyList<string> Examples { get => field ?? []; init; } = [];

    /// <summary>The copies.</summary>
    public IReadOnlyList<ClusterCopyRow> Holders { get => field ?? []; init; } = [];
}
