namespace Holdfast.Engine.Cluster;

/// <summary>Tells which stores are fuller than they should remain, while copies are chosen to leave them.</summary>
/// <param name="targetFull">How full stores may remain, in percent; null for what each of them says.</param>
public sealed class StoreExcess(double? targetFull)
{
    private readonly Dictionary<string, long> _freed = new(StringComparer.Ordinal);

    /// <summary>Whether one of some copies is in a store that is too full.</summary>
    public bool IsTooFull(IEnumerable<KnownCopy> copies) => copies.Any(copy => copy.Holder is { } holder && Excess(holder) > 0);

    /// <summary>Counts the space of copies as free.</summary>
    public void Free(IEnumerable<KnownCopy> copies)
    {
        ArgumentNullException.ThrowIfNull(copies);
        foreach (var copy in copies)
            if (copy.Holder?.Store.Place is { } place) _freed[place] = _freed.GetValueOrDefault(place) + copy.Bytes;
    }

    // Of a store that is away, the figures are old.
    private double Excess(ClusterStore holder)
    {
        if (holder.Silence >= Patience.Present || holder.Store is not { IsPresent: true, Total: { } total, Free: { } free } store) return 0;
        return total - free - _freed.GetValueOrDefault(store.Place) - total * (targetFull ?? store.TargetFull) / 100;
    }
}
