using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>The states of a pair that have the contents of damaged places, under whatever name.</summary>
internal sealed class ContentNeeds(IStateDb state, SyncPair pair, ILookup<ContentHash, SavedState> states)
{
    // Some contents, such as a licence, have thousands of names. A few of the others are enough for a repair.
    private const int MaxOtherNames = 100;

    /// <summary>Reads them in one pass over the record, which has no index of hashes.</summary>
    public static async Task<ContentNeeds> ReadAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<Damage> damages,
        CancellationToken cancellation
    )
    {
        var others = damages
            .Select(damage => damage.Hash)
            .OfType<ContentHash>()
            .Distinct()
            .ToDictionary(hash => hash, _ => 0);
        var paths = damages.Select(damage => damage.Finding.Path).ToHashSet();
        var found =
            others.Count == 0
                ? []
                : await state
                    .Snapshots.ReadAllAsync(pair, Scope.All, cancellation)
                    .Where(one =>
                        one.Row.Hash is { } hash
                        && others.ContainsKey(hash)
                        && (paths.Contains(one.Row.Path) || ++others[hash] <= MaxOtherNames)
                    )
                    .ToListAsync(cancellation);
        return new ContentNeeds(state, pair, found.ToLookup(one => one.Row.Hash!));
    }

    /// <summary>One state for each name that a content had.</summary>
    public IEnumerable<SavedState> NamesOf(ContentHash hash) => states[hash].Reverse().DistinctBy(one => one.Row.Path);

    /// <summary>The finding of a damage, with the snapshots whose files are read from its place.</summary>
    public async Task<Finding> NameSnapshotsAsync(Damage damage, CancellationToken cancellation)
    {
        var ranges = new List<(long First, long Last)>();
        foreach (var name in damage.Hash is { } hash ? states[hash].GroupBy(one => one.Row.Path) : [])
        {
            var places = await state.Snapshots.FindPlacesAsync(pair, name.First().Row, cancellation);
            if (!places.Any(place => place.Path == damage.Place && (place.Copy is null) == (damage.Copy is null)))
                continue;
            foreach (var one in name)
            {
                var before = one.Until == 0 ? long.MaxValue : one.Until;
                if (
                    await state.Snapshots.ListAsync(pair, before, 1, cancellation) is [var last]
                    && last.Number >= one.Since
                )
                    ranges.Add((one.Since, last.Number));
            }
        }
        return ranges.Count == 0
            ? damage.Finding
            : damage.Finding with
            {
                Message = $"{damage.Finding.Message}; it is part of {Describe(ranges)}",
                Subject = SavedDamage.SubjectOf(ranges),
            };
    }

    private static string Describe(List<(long First, long Last)> ranges)
    {
        var joined = new List<(long First, long Last)>();
        foreach (var range in ranges.Order())
        {
            if (joined.Count > 0 && range.First <= joined[^1].Last + 1)
                joined[^1] = (joined[^1].First, Math.Max(joined[^1].Last, range.Last));
            else
                joined.Add(range);
        }
        var numbers = string.Join(
            ", ",
            joined.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First} to {range.Last}")
        );
        return joined is [var only] && only.First == only.Last ? $"snapshot {numbers}" : $"snapshots {numbers}";
    }
}
