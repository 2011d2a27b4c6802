namespace Holdfast.Engine.Cluster;

/// <summary>A store as the registry knows it. Times are the registry's own, which no clock changes.</summary>
public sealed record ClusterStore
{
    /// <summary>Its node.</summary>
    public required ClusterNode Node { get; init; }

    /// <summary>What the node last reported of it.</summary>
    public required StoreReport Store { get; init; }

    /// <summary>How long its node has not reported.</summary>
    public TimeSpan Silence { get; init; }

    /// <summary>How long the store could not be used, by the last report; zero when it can be.</summary>
    public TimeSpan Absence { get; init; }

    /// <summary>Whether its node reported in this epoch, to coordinators whose time can be relied on, and without signs of a second machine.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Bytes of copies that it is to hold and does not have yet.</summary>
    public long Expected { get; init; }

    /// <summary>The machine or service that has its files.</summary>
    public string Machine => Store.Machine ?? Node.Id;

    /// <summary>Whether its copies count: its node may hold copies, takes part and is not being retired.</summary>
    public bool Counts => Node is { MayHoldCopies: true, State: NodeState.Active };

    /// <inheritdoc/>
    public override string ToString() => $"{Store.Name} of {Node.Name}";
}

/// <summary>A tree as the registry knows it.</summary>
public sealed record KnownTree
{
    /// <summary>The tree.</summary>
    public required TreeId Id { get; init; }

    /// <summary>The name of its node, if the registry has learned of the tree from a holder; null otherwise.</summary>
    public string? OriginName { get; init; }

    /// <summary>Its session; null when its node has not reported it to this registry.</summary>
    public string? Session { get; init; }

    /// <summary>Number of its last change.</summary>
    public long Generation { get; init; }

    /// <summary>Files that changed up to this number may be missing among those that the registry can name.</summary>
    public long Unnamed { get; init; }

    /// <summary>Whether it may vanish at any time.</summary>
    public bool IsEphemeral { get; init; }

    /// <summary>Whether its files are on another machine than its node.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The machine that has its files; null when that is another one than its node, and not known.</summary>
    public string? Machine { get => field ?? (IsRemote ? null : Id.Node); init; }

    /// <summary>Whether its node shares it, by its last report.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether its node was revoked.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>Why it cannot be read; null when it can.</summary>
    public string? Problem { get; init; }

    /// <summary>Number of files; null when not known.</summary>
    public long? Files { get; init; }

    /// <summary>Their size in bytes; null when not known.</summary>
    public long? Bytes { get; init; }

    /// <summary>Where its node stands.</summary>
    public string? Zone { get; init; }

    /// <summary>Whether its node has an address under which others reach it; otherwise it connects to them.</summary>
    public bool IsReachable { get; init; } = true;

    /// <summary>How long its node has not reported; <see cref="TimeSpan.MaxValue"/> when it never did.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.MaxValue;

    /// <summary>How long it has been unavailable at its origin; null while it is available.</summary>
    public TimeSpan? Gone { get; init; }

    /// <summary>Since when the host that has it does not answer, by the coordinator's clock; null while it does.</summary>
    public DateTimeOffset? Unreachable { get; init; }

    /// <summary>Whether an administrator gave it up: no copies are asked for, and holders drop those that they have.</summary>
    public bool IsForgotten { get; init; }

    /// <summary>Since when not all files have enough copies, by the coordinator's clock; null when they have.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Whether its node can be asked for its files.</summary>
    public bool IsThere => IsShared && Silence < Patience.Present;
}

/// <summary>A copy as the registry knows it: one that a holder reported, or that was assigned and does not exist yet.</summary>
public sealed record KnownCopy
{
    /// <summary>Id of its holder.</summary>
    public required string Node { get; init; }

    /// <summary>Name of the store.</summary>
    public required string Store { get; init; }

    /// <summary>The store; null when its node no longer reports it.</summary>
    public ClusterStore? Holder { get; init; }

    /// <summary>The rule for which it is kept; null when none asks for it.</summary>
    public string? Rule { get; init; }

    /// <summary>Session of the tree that was copied; null while it is not complete.</summary>
    public string? Session { get; init; }

    /// <summary>It has all changes of that session up to this number.</summary>
    public long Generation { get; init; }

    /// <summary>Whether it may have newer files than that.</summary>
    public bool HasMore { get; init; }

    /// <summary>Whether its holder reported it; false while it is only assigned.</summary>
    public bool IsHeld { get; init; }

    /// <summary>How long it has been known; the longer, the more earlier versions it has.</summary>
    public TimeSpan Known { get; init; }

    /// <summary>How long it has not been needed; null when it is.</summary>
    public TimeSpan? Spare { get; init; }

    /// <summary>Whether another store takes it over, because its own is too full.</summary>
    public bool IsMoving { get; init; }

    /// <summary>Why its holder is to drop it; null when it is to stay.</summary>
    public string? Surplus { get; init; }

    /// <summary>What identifies the files that it has (see <see cref="CopyContent"/>); null when its holder does not say.</summary>
    public string? Content { get; init; }

    /// <summary>Whether it has nothing but what an administrator gave up.</summary>
    public bool IsForgotten { get; init; }

    /// <summary>Whether its state tells all that it has.</summary>
    public bool IsWhole => Session is not null && !HasMore;

    /// <summary>Ends the session of a copy that was made from one which lacks files.</summary>
    public const string Incomplete = "-incomplete";

    /// <summary>Number of files in it.</summary>
    public long Files { get; init; }

    /// <summary>Their size in bytes.</summary>
    public long Bytes { get; init; }

    /// <summary>Number of files that could not be copied.</summary>
    public int Missing { get; init; }

    /// <summary>Why its last update failed; null if it did not.</summary>
    public string? Problem { get; init; }

    /// <summary>What was deleted in the tree, if it was much; null otherwise.</summary>
    public DeletedFiles? Deleted { get; init; }

    /// <summary>Bytes of files that changed in the tree and are not in this copy, as far as they are named; set where copies are assigned.</summary>
    public long Pending { get; init; }

    /// <summary>How long ago its holder compared it.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>Whether its holder has leave to drop it.</summary>
    public bool MayBeDropped { get; init; }
}

/// <summary>How long nodes may be silent before others act, by the registry's own time.</summary>
public static class Patience
{
    /// <summary>A node that reported within this time can be asked for files and given copies.</summary>
    public static TimeSpan Present { get; } = TimeSpan.FromMinutes(1);

    /// <summary>When the holder of a copy has been silent for longer, another one gets a copy as well.</summary>
    public static TimeSpan Substitute(bool isEphemeral) => isEphemeral ? TimeSpan.FromMinutes(2) : Lost;

    /// <summary>A copy that is not needed stays for so long, up to date: a machine that is off every night would otherwise cause the same copying every evening.</summary>
    public static TimeSpan Spare { get; } = TimeSpan.FromDays(1);

    /// <summary>An ephemeral node that has been silent for longer is no longer told to others; when it returns, it is.</summary>
    public static TimeSpan Vanished { get; } = TimeSpan.FromHours(1);

    /// <summary>A node that has been silent for longer does not come back by itself, as a machine does that is off every night.</summary>
    public static TimeSpan Gone(bool isEphemeral) => isEphemeral ? Vanished : Spare;

    /// <summary>The certificate of an ephemeral node that has been silent for longer has expired.</summary>
    public static TimeSpan Certificate { get; } = TimeSpan.FromDays(8);

    /// <summary>When a node has been silent for longer, its certificate has expired.</summary>
    public static TimeSpan CertificateOf(NodeRole role) => role == NodeRole.Ephemeral ? Certificate : TimeSpan.FromDays(2 * 365);

    /// <summary>Copies of a node that has been silent for longer no longer count as existing.</summary>
    public static TimeSpan Lost { get; } = TimeSpan.FromMinutes(30);
}
