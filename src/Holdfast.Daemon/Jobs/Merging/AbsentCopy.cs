using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>Data of a node of which local stores lack the current state, or may lack versions.</summary>
/// <param name="Directory">The directory that its copy would have in a store.</param>
/// <param name="Changed">The last time at which it may have changed, by the clock of this machine.</param>
/// <param name="Open">Opens it wherever it is; null while its first copy is on its way here.</param>
internal sealed record AbsentCopy(
    string Directory,
    DateTimeOffset Changed,
    Func<CancellationToken, ValueTask<IStore>>? Open
)
{
    /// <summary>Whether a local store has its current state. Only versions are fetched then.</summary>
    public bool IsHere { get; init; }

    /// <summary>Whether it is this machine's own data, which no local store has a copy of.</summary>
    public bool IsOwn { get; init; }

    /// <summary>The last time at which the local copies may have missed a state that other holders got.</summary>
    public DateTimeOffset? Interrupted { get; init; }

    /// <summary>The other nodes that have a copy of it.</summary>
    public IReadOnlyList<CopyHolder> Holders { get; init; } = [];

    /// <summary>The servers and encrypted stores of this machine that may have a copy of it.</summary>
    public IReadOnlyList<CopyHolder> Servers { get; init; } = [];
}

/// <summary>A node with a copy of a tree.</summary>
/// <param name="Name">Its name.</param>
/// <param name="OpenStates">Opens all contents that it has of the files, as <c>PATH/MTIME</c>; null if it has none.</param>
internal sealed record CopyHolder(string Name, Func<CancellationToken, ValueTask<IStore?>> OpenStates)
{
    /// <summary>The tree; known only of those from <see cref="IAbsentCopies.FindHoldersAsync"/>.</summary>
    public TreeId Tree { get; init; }

    /// <summary>Opens the tree as the copy last saw it; null without a copy. Known like <see cref="Tree"/>.</summary>
    public Func<CancellationToken, ValueTask<IStore?>> OpenLast { get; init; } = _ => default;

    /// <summary>Whether the registry lists its copy. Otherwise it only may have one.</summary>
    public bool IsKnown { get; init; } = true;

    /// <summary>Whether it reports to the coordinator.</summary>
    public bool IsOnline { get; init; } = true;
}

/// <summary>What the other nodes of a cluster have for a job that merges databases.</summary>
internal interface IAbsentCopies
{
    /// <summary>Finds the trees of a share, with what some stores of this machine lack of them.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    Task<IReadOnlyList<AbsentCopy>> FindAsync(
        string share,
        IReadOnlyList<string> stores,
        CancellationToken cancellation
    );

    /// <summary>Lists the copies of a share on the servers of this machine, also those that the registry lacks.</summary>
    /// <exception cref="StoreException">A server cannot be listed.</exception>
    Task<IReadOnlyList<AbsentCopy>> ListServersAsync(string share, CancellationToken cancellation);

    /// <summary>Finds the nodes that may have copies of the trees with some name.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    Task<IReadOnlyList<CopyHolder>> FindHoldersAsync(string name, CancellationToken cancellation);

    /// <summary>Finds the nodes with copies of some trees of this coordinator and of others.</summary>
    /// <param name="share">The share whose copies on the servers of this machine count too; null for none.</param>
    /// <param name="isWanted">Gets the name of a tree, and whether it is of this machine.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    Task<IReadOnlyList<CopyHolder>> FindOtherHoldersAsync(
        string? share,
        Func<string, bool, bool> isWanted,
        CancellationToken cancellation
    );

    /// <summary>The epoch in which this machine is the coordinator; null if it is none, or on standby.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    Task<long?> FindEpochAsync(CancellationToken cancellation);
}
