namespace Holdfast.Engine.Cluster;

/// <summary>What a node does in its cluster. Its certificate says so, and each role includes the ones before it.</summary>
public enum NodeRole : byte
{
    /// <summary>Shares its data, and may vanish at any time.</summary>
    Ephemeral,

    /// <summary>Shares its data.</summary>
    Source,

    /// <summary>Holds copies of other nodes' data.</summary>
    Storage,

    /// <summary>Admits nodes and answers their reports.</summary>
    Coordinator,
}

/// <summary>What an administrator, or the registry, decided about a node.</summary>
public enum NodeState : byte
{
    /// <summary>It takes part.</summary>
    Active,

    /// <summary>It is being retired: it gets no new copies, and its own count no more once enough others exist.</summary>
    Draining,

    /// <summary>Two machines use its identity. Its copies do not count, and it needs a new join token.</summary>
    Suspended,

    /// <summary>Its certificate is no longer accepted.</summary>
    Revoked,
}

/// <summary>A machine of the cluster.</summary>
public sealed record ClusterNode
{
    /// <summary>The length of a shortened id. Directories of copies are named with it.</summary>
    public const int ShortIdLength = 12;

    /// <summary>The SHA-256 of its public key, in hexadecimal digits.</summary>
    public required string Id { get; init; }

    /// <summary>Its name for people; no two nodes that are not revoked share one.</summary>
    public required string Name { get; init; }

    /// <summary>Its role.</summary>
    public required NodeRole Role { get; init; }

    /// <summary>Its state.</summary>
    public NodeState State { get; init; }

    /// <summary>Where it stands; copies go to different zones first. Null when it was not configured.</summary>
    public string? Zone { get; init; }

    /// <summary>Hosts and ports under which others reach it; none when nobody can.</summary>
    public IReadOnlyList<string> Addresses { get; init => field = value ?? []; } = [];

    /// <summary>Its version of Holdfast.</summary>
    public string Version { get; init; } = "";

    /// <summary>When it joined, by the coordinator's clock.</summary>
    public DateTimeOffset Joined { get; init; }

    /// <summary>When it last reported, by the coordinator's clock; null when it never did.</summary>
    public DateTimeOffset? Seen { get; init; }

    /// <summary>Trees of a machine that it replaces. It may read their copies, whatever its role.</summary>
    public IReadOnlyList<InheritedTree> Inherits { get; init => field = value ?? []; } = [];

    /// <summary>The host of an address such as <c>192.0.2.1:7443</c> or <c>[2001:db8::1]:7443</c>.</summary>
    public static string HostOf(string address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return address[..Math.Max(0, address.LastIndexOf(':'))].Trim('[', ']');
    }

    /// <summary>Whether it reported within the time that a certificate lasts, as the registry measures it, which no clock changes.</summary>
    public bool IsHeard { get; init; }

    /// <summary>Whether it has said that it is about to stop for good.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether two machines use its identity. An ephemeral node stays active, so that its data is still copied.</summary>
    public bool IsCloned { get; init; }

    /// <summary>Whether its stores count as durable.</summary>
    public bool IsDurable => Role != NodeRole.Ephemeral;

    /// <summary>Whether it may hold copies of other nodes' data.</summary>
    public bool MayHoldCopies => Role >= NodeRole.Storage;

    /// <summary>Shortens the id of a node whose name is not known.</summary>
    public static string ShortId(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        return id[..Math.Min(ShortIdLength, id.Length)];
    }
}
