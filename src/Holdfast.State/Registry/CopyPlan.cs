using Holdfast.Engine.Cluster;

namespace Holdfast.State.Registry;

/// <summary>A tree, while it is decided where its copies go.</summary>
/// <param name="row">The tree as it is in the tables.</param>
/// <param name="copies">Its copies.</param>
/// <param name="rules">The rules for it.</param>
internal sealed class PlannedTree(TreeRow row, IEnumerable<KnownCopy> copies, IEnumerable<ReplicationRule> rules)
{
    /// <summary>The tree as it is in the tables.</summary>
    public TreeRow Row => row;

    /// <summary>Its copies as they are to be.</summary>
    public List<KnownCopy> Copies { get; set; } = [.. copies];

    /// <summary>The rules for it.</summary>
    public IReadOnlyList<ReplicationRule> Rules { get; } = [.. rules];

    /// <summary>The tree. Nodes do not count the bytes that they share; those who copied them did.</summary>
    public KnownTree Tree { get; } = row.Tree with { Bytes = row.Tree.Bytes ?? copies.Where(copy => copy.Session is not null).Max(copy => (long?)copy.Bytes) };
}

/// <summary>Decides which stores hold copies: missing ones are assigned, full stores are relieved, and copies that are not needed are given up.</summary>
internal sealed class CopyPlan
{
    private const string Enough = "there are enough other copies";
    private const string Full = "its store is too full, and others have enough copies";
    private const string Forgotten = "its share is gone for good (archived, holdfast cluster forget, or 'gone' of the job)";
    private readonly List<ClusterStore> _stores;

    /// <summary>Begins with what is there.</summary>
    public CopyPlan(RegistryContent content)
    {
        _stores = [.. content.Stores];
        Trees = [.. content.Trees.Select(row => new PlannedTree(row, [.. content.Copies[row.Id]], content.RulesFor(row)))];
    }

    /// <summary>All trees.</summary>
    public IReadOnlyList<PlannedTree> Trees { get; }

    /// <summary>Chooses copies that leave stores which are too full: the largest first, and only those that are not needed or that another store takes over.</summary>
    public void Relieve()
    {
        var held = Trees.SelectMany(tree => tree.Copies.Where(copy => copy is { IsHeld: true, Holder: not null }).Select(copy => (Tree: tree, Copy: copy))).ToLookup(one => one.Copy.Holder!.Store.Place, StringComparer.Ordinal);
        foreach (var store in _stores.DistinctBy(store => store.Store.Place, StringComparer.Ordinal).ToArray())
        {
            if (store is not { Counts: true, Store: { IsPresent: true, Total: > 0 and { } total, Free: { } free } } || store.Silence >= Patience.Present) continue;
            var isFull = total - free > total * (store.Store.MaxFull / 100);
            var excess = total - free - total * (store.Store.TargetFull / 100);
            if (!isFull && !held[store.Store.Place].Any(one => one.Copy.IsMoving)) continue;
            // What goes in any case counts first. Then it is better to go on with what was begun, and to drop what nobody has to copy.
            foreach (var (tree, copy) in held[store.Store.Place].OrderBy(one => one.Copy switch { { MayBeDropped: true } or { Surplus: not null } => 0, { IsMoving: true } => 1, { Spare: not null } => 2, _ => 3 }).ThenByDescending(one => one.Copy.Bytes))
            {
                var isLeaving = excess > 0 && (copy.MayBeDropped || copy.IsForgotten && tree.Tree.IsForgotten || copy.Bytes > 0 && (isFull || copy.IsMoving) && TryMove(tree, copy));
                if (isLeaving) excess -= copy.Bytes;
                else if (copy.IsMoving) tree.Copies[tree.Copies.IndexOf(copy)] = copy with { IsMoving = false };
            }
        }
    }

    /// <summary>Finds stores for missing copies of a tree, and takes back what is no longer asked for.</summary>
    /// <returns>Whether a copy is missing for which there is no store.</returns>
    public bool Assign(PlannedTree planned)
    {
        var (tree, copies, rules) = (planned.Tree, planned.Copies, planned.Rules);
        for (var i = copies.Count - 1; i >= 0; i--)
        {
            var copy = copies[i];
            var rule = rules.FirstOrDefault(rule => rule.Name == copy.Rule) ?? rules.FirstOrDefault(rule => rule.Stores.Contains(copy.Store, StringComparer.Ordinal)) ?? (rules.Count > 0 ? rules[0] : null);
            // What was never begun costs nothing to give to another store.
            if (copy is { IsHeld: false, MayBeDropped: false } && (rule is null || !Placement.Keeps(copy, tree, rule))) copies.RemoveAt(i);
            else if (rule?.Name != copy.Rule) copies[i] = copy with { Rule = rule?.Name };
        }
        // Nobody can copy a tree that is gone and has no copy.
        if (!tree.IsThere && copies.All(copy => copy.Session is null)) return rules.Count > 0;
        foreach (var rule in rules)
        {
            while (true)
            {
                var (store, problem) = Placement.Next(tree, rule, copies, _stores);
                if (problem is not null) return true;
                if (store is null) break;
                copies.Add(Reserve(tree, rule, store));
            }
        }
        return false;
    }

    /// <summary>Finds copies that are not needed, and gives up those that have not been for some time.</summary>
    /// <param name="planned">The tree.</param>
    /// <param name="patience">For how long they stay.</param>
    public static void Spare(PlannedTree planned, TimeSpan patience)
    {
        var (tree, rules) = (planned.Tree, planned.Rules);
        var staying = planned.Copies.ToList();
        var fewest = rules.Count == 0 ? int.MaxValue : rules.Max(rule => rule.Copies);
        foreach (var copy in Order(planned))
        {
            // A node that is being retired keeps what it has, to the end.
            KnownCopy[] others = [.. staying.Where(other => other != copy)];
            var isSpare = others.Length >= fewest && copy.Holder is { Counts: true } && CopyRules.IsSpare(tree, rules, copy, others);
            if (isSpare) staying.Remove(copy);
            if (isSpare && copy is { IsHeld: false, MayBeDropped: false })
            {
                planned.Copies.Remove(copy);
                continue;
            }
            var since = isSpare ? copy.Spare ?? TimeSpan.Zero : (TimeSpan?)null;
            var isDue = isSpare && patience != TimeSpan.MaxValue && (copy.IsMoving || since >= patience);
            var surplus = !isDue || !CopyRules.CanGo(tree, rules, copy, others) ? null : copy.IsMoving ? Full : Enough;
            if ((since, surplus) != (copy.Spare, copy.Surplus)) planned.Copies[planned.Copies.IndexOf(copy)] = copy with { Spare = since, Surplus = surplus };
        }
    }

    /// <summary>Gives up all copies of a tree that is gone for good. One in a store that is away goes when the store is back.</summary>
    /// <param name="planned">The tree.</param>
    /// <param name="isCalm">Whether copies may be dropped now.</param>
    public static void Release(PlannedTree planned, bool isCalm) =>
        planned.Copies =
        [
            .. planned.Copies.Where(copy => copy.IsHeld).Select(copy => copy with
            {
                Rule = null, Spare = null, IsMoving = false, Surplus = isCalm && copy is { IsForgotten: true, Holder.Store.IsPresent: true } ? Forgotten : null,
            }),
        ];

    // Those first that can best be done without: in the end copies stay in different zones, and those that have the most earlier versions.
    private static KnownCopy[] Order(PlannedTree planned)
    {
        var zones = planned.Copies.Where(copy => copy.Holder is not null).GroupBy(copy => copy.Holder!.Node.Zone ?? "", StringComparer.Ordinal).ToDictionary(zone => zone.Key, zone => zone.Count(), StringComparer.Ordinal);
        return
        [
            .. planned.Copies.OrderBy(copy => copy.IsMoving ? 0 : 1).ThenBy(copy => copy.IsHeld ? 1 : 0)
                .ThenBy(copy => planned.Rules.Any(rule => rule.Stores.Contains(copy.Store, StringComparer.Ordinal)) ? 1 : 0).ThenBy(copy => copy.Session is null ? 0 : 1)
                .ThenByDescending(copy => zones.GetValueOrDefault(copy.Holder?.Node.Zone ?? "")).ThenBy(copy => copy.Known).ThenBy(copy => copy.Node, StringComparer.Ordinal).ThenBy(copy => copy.Store, StringComparer.Ordinal),
        ];
    }

    /// <summary>Lets a copy leave its store, if enough others remain or another store takes it over.</summary>
    private bool TryMove(PlannedTree planned, KnownCopy copy)
    {
        var tree = planned.Tree with { Bytes = copy.Bytes };
        if (planned.Rules.Count == 0 || copy is not { IsWhole: true, Missing: 0 }) return false;
        // A tree that lacks copies anyway has other worries.
        if (!copy.IsMoving && planned.Rules.Any(rule => Placement.Next(tree, rule, planned.Copies, _stores) != default)) return false;
        var copies = planned.Copies.Select(other => other == copy ? copy with { IsMoving = true } : other).ToList();
        foreach (var rule in planned.Rules)
        {
            var (store, problem) = Placement.Relieve(tree, rule, copies, _stores);
            if (problem is not null) return false;
            if (store is not null) copies.Add(Reserve(tree, rule, store));
        }
        planned.Copies = copies;
        return true;
    }

    private KnownCopy Reserve(KnownTree tree, ReplicationRule rule, ClusterStore store)
    {
        var reserved = store with { Expected = store.Expected + (tree.Bytes ?? 0) };
        _stores[_stores.IndexOf(store)] = reserved;
        return new KnownCopy { Node = store.Node.Id, Store = store.Store.Name, Holder = reserved, Rule = rule.Name };
    }
}
