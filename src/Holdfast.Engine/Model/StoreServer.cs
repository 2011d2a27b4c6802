namespace Holdfast.Engine.Model;

/// <summary>How the server of a store is best used.</summary>
/// <param name="FindParallel">Returns <see cref="Parallel"/>, which can follow the time that calls take.</param>
public sealed record StoreServer(Func<int> FindParallel)
{
    /// <summary>Number of calls that are useful in parallel.</summary>
    public int Parallel => FindParallel();

    /// <summary>
    /// Whether listings contain every name. Some servers leave out files that they cannot examine, which then seem to
    /// be deleted.
    /// </summary>
    public bool ListsEveryName { get; init; } = true;

    /// <summary>Whether small files arrive many at a time, so that reading one rarely waits for the server.</summary>
    public bool ReadsAhead { get; init; }
}
