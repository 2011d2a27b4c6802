using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>Data of another node of which no local store has a current copy.</summary>
/// <param name="Directory">The directory that its copy would have in a store.</param>
/// <param name="Changed">The last time at which it may have changed, by the clock of this machine.</param>
/// <param name="Open">Opens it wherever it is; null while its first copy is on its way here.</param>
internal sealed record AbsentCopy(
    string Directory,
    DateTimeOffset Changed,
    Func<CancellationToken, ValueTask<IStore>>? Open
);

/// <summary>Finds the trees of a share that have no current copy in some stores of this machine.</summary>
/// <exception cref="Engine.Cluster.RegistryException">The registry does not answer.</exception>
internal delegate Task<IReadOnlyList<AbsentCopy>> FindAbsentCopies(
    string share,
    IReadOnlyList<string> stores,
    CancellationToken cancellation
);
