using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Cluster;

/// <summary>Decides which files have enough copies, and whether one of the copies may be dropped.</summary>
public static class CopyRules
{
    /// <summary>How long ago a holder must have confirmed a copy for another one to be dropped: ten minutes, less what the registry's time may lag behind.</summary>
    public static TimeSpan Fresh { get; } = TimeSpan.FromMinutes(9);

    /// <summary>For how long leave to drop a copy lasts.</summary>
    public static TimeSpan Leave { get; } = TimeSpan.FromMinutes(1);

    /// <summary>The rule that asks for the most copies of a share; null when none does.</summary>
    public static ReplicationRule? RuleFor(string share, IEnumerable<ReplicationRule> rules) =>
        rules.Where(rule => rule.Covers(share)).OrderByDescending(rule => rule.Copies).ThenBy(rule => rule.Name, StringComparer.Ordinal).FirstOrDefault();

    /// <summary>Whether a copy exists and is durable, as far as is known.</summary>
    public static bool Exists(KnownCopy copy) => copy is { Session: not null, MayBeDropped: false, Holder: { Counts: true } holder } && holder.Silence <= Patience.Lost;

    /// <summary>The change up to which enough copies have all files that they do not name as missing; -1 when there are fewer complete copies of this session.</summary>
    public static long Covered(KnownTree tree, IEnumerable<KnownCopy> copies, int needed)
    {
        if (needed <= 0) return long.MaxValue;
        var places = OfSession(tree, copies)
            .GroupBy(copy => copy.Holder!.Store.Place, copy => copy.Generation, StringComparer.Ordinal).Select(place => place.Max()).OrderDescending().ToArray();
        return places.Length < needed ? -1 : places[needed - 1];
    }

    /// <summary>Says how far the copies of a tree have come.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="needed">Number of copies that the rules ask for.</param>
    /// <param name="copies">All its copies.</param>
    /// <param name="problem">Why a missing copy has no store yet; null when it has.</param>
    /// <param name="missing">The files that a copy lacks.</param>
    public static CopyProgress Measure(
        KnownTree tree, int needed, IReadOnlyList<KnownCopy> copies, string? problem, Func<KnownCopy, IEnumerable<TreePath>> missing) =>
        new(tree.Id.Share, tree.Session, needed, Unreadable(tree) ?? problem ?? Explain(tree, copies, needed))
        {
            Copies = [.. OfSession(tree, copies).Select(copy => new CopyPosition(
                copy.Holder!.Store.Place, copy.Generation, [.. missing(copy)], $"{copy.Holder}: {copy.Problem ?? "see the log of that node"}"))],
        };

    private static IEnumerable<KnownCopy> OfSession(KnownTree tree, IEnumerable<KnownCopy> copies) =>
        copies.Where(copy => Exists(copy) && copy.Session == tree.Session);

    /// <summary>Number of copies that have a file, each in a place of its own.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="generation">Number of the file's last change.</param>
    /// <param name="copies">All copies of the tree.</param>
    /// <param name="lacks">Whether a copy names the file as missing.</param>
    public static int Count(KnownTree tree, long generation, IEnumerable<KnownCopy> copies, Func<KnownCopy, bool> lacks) =>
        copies.Where(copy => Exists(copy) && copy.Session == tree.Session && copy.Generation >= generation && !lacks(copy)).DistinctBy(copy => copy.Holder!.Store.Place, StringComparer.Ordinal).Count();

    /// <summary>Says how safe a tree is.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="rule">The rule for it; null when there is none.</param>
    /// <param name="copies">All its copies.</param>
    /// <param name="named">Files that are known to have too few copies.</param>
    /// <param name="problem">Why a missing copy has no store yet; null when it has.</param>
    /// <param name="now">The coordinator's clock.</param>
    public static TreeStatus Describe(KnownTree tree, ReplicationRule? rule, IReadOnlyList<KnownCopy> copies, FilesNamed named, string? problem, DateTimeOffset now)
    {
        var needed = rule?.Copies ?? 0;
        var (files, bytes) = needed > 0 ? (named.Files, named.Bytes) : (0, 0);
        var isUnknown = Covered(tree, copies, needed) < tree.Unnamed;
        // With too few complete copies of whichever session, no file has enough.
        if (copies.Where(Exists).DistinctBy(copy => copy.Holder!.Store.Place, StringComparer.Ordinal).Count() < needed) (files, bytes) = (Math.Max(files, tree.Files ?? 0), Math.Max(bytes, tree.Bytes ?? 0));
        var isAtRisk = isUnknown || files > 0;
        return new TreeStatus
        {
            Tree = tree.Id,
            Rule = rule?.Name,
            Copies = needed,
            Current = Count(tree, tree.Generation, copies, copy => copy.Missing > 0),
            IsEphemeral = tree.IsEphemeral,
            IsRemote = tree.IsRemote,
            IsOnlyInCopies = tree.Session is null,
            OriginName = tree.OriginName,
            IsUnreadable = tree is { Problem: not null, IsShared: true },
            Ended = tree.Unreachable ?? (tree.IsShared ? null : now - tree.Gone),
            Files = tree.Files,
            Bytes = tree.Bytes,
            FilesAtRisk = files,
            BytesAtRisk = bytes,
            Since = !isAtRisk ? null : isUnknown && tree.Since is { } since && !(named.Since < since) ? since : named.Since ?? tree.Since,
            IsUnknown = isUnknown,
            IsForgotten = tree.IsForgotten,
            Reason = tree.IsForgotten ? ExplainRemoval(copies) : isAtRisk ? Unreadable(tree) ?? problem ?? Explain(tree, copies, needed) : null,
            Deleted = copies.Select(copy => copy.Deleted).OfType<DeletedFiles>().MaxBy(deleted => deleted.Files),
            Holders = [.. copies.Where(copy => copy.Session is not null || copy.Files > 0 || tree.IsForgotten && copy.IsHeld).Select(copy => new TreeCopy(
                copy.Node, copy.Store, copy.Session is not null && copy.Session == tree.Session && copy.Generation >= tree.Generation, copy.Files, copy.Bytes, now - copy.Age, copy.Missing)
            {
                WasComplete = copy.Missing == 0 && (copy.Session?.EndsWith(KnownCopy.Incomplete, StringComparison.Ordinal) == false || IsUncompared(copy)),
                IsUnreadable = IsUnreadable(copy),
            })],
            Next = [.. copies.Where(copy => copy is { Session: null, Rule: not null, Surplus: null } && !tree.IsForgotten).Select(copy => (copy.Node, copy.Store))],
        };
    }

    /// <summary>Whether a copy may be dropped: enough others must have at least what it has.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="rule">The rule for it; null when there is none.</param>
    /// <param name="dropped">The copy.</param>
    /// <param name="others">All others.</param>
    /// <returns>Why not; null when it may.</returns>
    public static string? RefuseDrop(KnownTree tree, ReplicationRule? rule, KnownCopy dropped, IEnumerable<KnownCopy> others)
    {
        // Without a rule nobody says how many copies are enough: a mistake in a configuration must not end the last one.
        if (rule is null) return $"No replication rule names the share {tree.Id.Share}, so the number of copies to keep is not known";
        if (IsUncompared(dropped)) return "This copy was not compared since its holder started: it may have files that no other copy has";
        if (!dropped.IsWhole && !tree.IsThere) return "This copy is not complete, and the node that shares the tree is away: it may have files that no other copy has";
        var reasons = new List<string>();
        var places = new HashSet<string>(StringComparer.Ordinal);
        foreach (var copy in others)
        {
            if ((Doubt(tree, dropped, copy) ?? Stale(copy)) is { } doubt) reasons.Add($"{copy.Holder?.ToString() ?? copy.Store} {doubt}");
            else places.Add(copy.Holder!.Store.Place);
        }
        if (places.Count >= rule.Copies) return null;
        var counted = places.Count == 0 ? "none counts" : places.Count == 1 ? "only 1 counts" : $"only {HumanFormat.Count(places.Count)} count";
        return $"{HumanFormat.Of(rule.Copies, "other copy", "other copies")} must remain, and {counted}{(reasons.Count == 0 ? "" : ": " + string.Join("; ", reasons.Take(5)))}";
    }

    /// <summary>Whether an administrator may give a tree up, with all its copies.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="isForced">Whether its node is known not to come back.</param>
    /// <returns>Why not; null when it may be given up.</returns>
    public static string? RefuseForget(KnownTree tree, bool isForced) =>
        tree.IsThere ? "its node still shares it"
        : !isForced && !KeepsFiles(tree) && tree.Silence < Patience.Gone(tree.IsEphemeral) ? $"its node reported {HumanFormat.Time(tree.Silence)} ago, and may come back"
        : null;

    /// <summary>Whether the copies of a tree have stayed for as long as all rules for it say.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="rules">All rules for it.</param>
    public static bool HasEnded(KnownTree tree, IReadOnlyList<ReplicationRule> rules) =>
        !tree.IsThere && rules.Count > 0 && rules.All(rule => tree.Gone >= rule.Gone) && IsGoneForGood(tree);

    /// <summary>Whether a job archives a tree: it belongs to its share, and has been gone for long enough.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="share">Name of the share.</param>
    /// <param name="minAge">How long it must have been gone.</param>
    public static bool IsArchivable(KnownTree tree, string share, TimeSpan minAge) =>
        HostTree.WholeShareOf(tree.Id.Share) == share && !tree.IsForgotten && tree.Gone >= minAge && IsGoneForGood(tree);

    // A recovered registry has no report of a node that joined after the self-backup, however lately that was there.
    private static bool IsGoneForGood(KnownTree tree) =>
        RefuseForget(tree, isForced: false) is null && (tree.Silence != TimeSpan.MaxValue || tree.Gone >= Patience.Gone(tree.IsEphemeral));

    /// <summary>Whether another copy has nothing that an archived one lacks, as far as their states tell.</summary>
    /// <param name="session">Session of the tree that the archived copy was compared in; null if it was never complete.</param>
    /// <param name="generation">Number of the last change that it has.</param>
    /// <param name="missing">Number of files that it lacks.</param>
    /// <param name="other">The other copy.</param>
    public static bool Includes(string? session, long generation, int missing, KnownCopy other) =>
        other.Content is { } content && (content.Length == 0 || (session is not null && missing == 0 && CopyContent.IsWithin(content, session, generation)));

    // A node that takes part and only withdrew the share still has the files. One that is away may have had the only others.
    private static bool KeepsFiles(KnownTree tree) => tree is { IsShared: false, IsRevoked: false } && tree.Silence < Patience.Present;

    /// <summary>The states of a tree of which there are copies, as far as is known: what an administrator gives up with it.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="copies">Its copies.</param>
    public static IReadOnlyList<string> StatesOf(KnownTree tree, IEnumerable<KnownCopy> copies) =>
        [.. copies.SelectMany(copy => CopyContent.States(copy.Content ?? "")).Concat(tree.Session is { } session ? [CopyContent.Of(session, tree.Generation)] : []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>Whether a copy is not needed, because for each rule there are enough others, which may still have to be brought up to date.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="rules">All rules for it.</param>
    /// <param name="copy">The copy.</param>
    /// <param name="others">Others that are to stay.</param>
    public static bool IsSpare(KnownTree tree, IReadOnlyList<ReplicationRule> rules, KnownCopy copy, IReadOnlyList<KnownCopy> others) =>
        HasEnough(tree, rules, others, other => other.Session is not null && other.Holder!.Store.Place != copy.Holder?.Store.Place) && !rules.Any(rule => NeedsMachine(tree, rule, copy, others) || NeedsMerging(tree, rule, copy, others));

    /// <summary>
    /// Whether a copy that is not needed need not be kept up to date either, and can go as soon as there is leave for that. Others that are compared all the time
    /// then overtake it, if they have not yet. What cannot go for long, or was not compared since its holder started, is compared first.
    /// </summary>
    /// <param name="tree">The tree.</param>
    /// <param name="rules">All rules for it.</param>
    /// <param name="copy">The copy.</param>
    /// <param name="others">Others that are to stay.</param>
    public static bool CanGo(KnownTree tree, IReadOnlyList<ReplicationRule> rules, KnownCopy copy, IReadOnlyList<KnownCopy> others) =>
        copy.Age <= Fresh && !IsUncompared(copy) && (copy.IsWhole || tree.IsThere) && HasEnough(tree, rules, others, other => other.Holder!.Silence < Patience.Present && Doubt(tree, copy.IsWhole && other.Age < Patience.Present ? copy with { Generation = 0 } : copy, other) is null);

    /// <summary>Why nothing may be dropped for some time.</summary>
    public static string RefuseForNow(TimeSpan wait) => $"The registry was replaced, set back or away. Copies can be dropped in {HumanFormat.Time(wait)}, when all holders have reported again";

    private static string? Doubt(KnownTree tree, KnownCopy dropped, KnownCopy copy)
    {
        if (copy.Holder is not { } holder) return "is no longer reported";
        if (!holder.Node.IsDurable) return "is on an ephemeral node";
        if (holder.Node.State != NodeState.Active) return holder.Node.State == NodeState.Draining ? "is on a node that is draining" : "is on a node that is suspended";
        if (copy.MayBeDropped) return "is being dropped";
        if (!holder.Store.IsPresent) return "is not connected";
        if (dropped.Holder?.Store.Place == holder.Store.Place) return "is in the same place";
        if (copy.Session is null) return "is not complete";
        if (copy.Missing > 0) return $"lacks {HumanFormat.Of(copy.Missing, "file")}";
        // An incomplete copy may have any file that its tree had until now. What coordinators know of the tree may be older than the copy.
        var (session, generation) = dropped.Session is null ? (tree.Session, tree.Generation) : (dropped.Session, dropped.HasMore ? Math.Max(dropped.Generation, tree.Generation) : dropped.Generation);
        if (copy.Session != session || !dropped.IsWhole && session != tree.Session) return "was not compared with the same state of the tree";
        return copy.Generation < generation ? "lacks recent changes" : null;
    }

    private static bool HasEnough(KnownTree tree, IReadOnlyList<ReplicationRule> rules, IReadOnlyList<KnownCopy> copies, Func<KnownCopy, bool> counts) =>
        rules.Count > 0 && rules.All(rule => copies.Where(copy => Placement.Keeps(copy, tree, rule) && counts(copy)).DistinctBy(copy => copy.Holder!.Store.Place, StringComparer.Ordinal).Count() >= rule.Copies);

    // A copy on a machine of its own is worth more than a second one on another machine.
    private static bool NeedsMachine(KnownTree tree, ReplicationRule rule, KnownCopy copy, IReadOnlyList<KnownCopy> others)
    {
        var machines = others.Where(other => Placement.Keeps(other, tree, rule)).Select(other => other.Holder!.Machine).ToHashSet(StringComparer.Ordinal);
        return machines.Count < rule.Copies && copy.Holder is { } holder && !machines.Contains(holder.Machine);
    }

    // Without it, new rows of the databases would no longer be merged.
    private static bool NeedsMerging(KnownTree tree, ReplicationRule rule, KnownCopy copy, IReadOnlyList<KnownCopy> others) =>
        copy is { IsMoving: false, Holder: { } holder } && rule.IsMergedIn(tree.Id.Share, holder) && !others.Any(other => Placement.Keeps(other, tree, rule) && rule.IsMergedIn(tree.Id.Share, other.Holder!));

    // It was complete once. What its holder knew of it then is more than coordinators may know of the tree.
    private static bool IsUncompared(KnownCopy copy) => copy is { Session: null, Generation: > 0 };

    // Its holder reports the root as missing, or more files than can be named.
    private static bool IsUnreadable(KnownCopy copy) => copy is { Session: null, Missing: > 0 };

    private static string? Stale(KnownCopy copy)
    {
        if (!copy.Holder!.IsConfirmed) return "was not confirmed since coordinators changed or their clocks jumped; try again in a minute";
        return copy.Age > Fresh ? $"was last compared {HumanFormat.Time(copy.Age)} ago" : null;
    }

    private static string? ExplainAbsence(IReadOnlyList<KnownCopy> copies)
    {
        if (copies.FirstOrDefault(copy => copy.Holder is { Silence: var silence } && silence > Patience.Present) is { } silent)
            return $"the node of {silent.Holder} has not reported for {HumanFormat.Time(silent.Holder!.Silence)}";
        return copies.FirstOrDefault(copy => copy.Holder is { Store.IsPresent: false }) is { } absent ? $"{absent.Holder} is not connected" : null;
    }

    private static string? ExplainRemoval(IReadOnlyList<KnownCopy> copies) =>
        copies.FirstOrDefault(copy => copy is { IsHeld: true, IsForgotten: false }) is { } unknown ? $"upgrade Holdfast on the node of {unknown.Holder?.ToString() ?? unknown.Store}: it does not say which files its copy has" : ExplainAbsence(copies);

    // Where its copies would go matters only once there is something to copy.
    private static string? Unreadable(KnownTree tree) => tree is { IsShared: true, Problem: { } problem } ? $"its node cannot read it: {problem}" : null;

    private static string Explain(KnownTree tree, IReadOnlyList<KnownCopy> copies, int needed)
    {
        var end = KeepsFiles(tree) ? "its node no longer shares it" : "its node is gone";
        if (copies.FirstOrDefault(IsUnreadable) is { Holder: { } holder })
            return holder.Store.IsPresent ? $"the copy in {holder} is gone, incomplete or cannot be read"
                : holder.Store is { Machine: not null, Total: null } ? $"{holder} does not answer, or lacks its copies; on that node, run: holdfast stores test {holder.Store.Name}"
                : $"{holder} is not connected; if its disk was replaced, run on that node: holdfast stores forget {holder.Store.Name}";
        if (ExplainAbsence(copies) is { } absence) return absence;
        if (copies.FirstOrDefault(copy => copy.Missing > 0) is { } lacking) return $"{HumanFormat.Of(lacking.Missing, "file")} could not be copied to {lacking.Holder?.ToString() ?? lacking.Store}";
        if (copies.All(copy => copy.Session is null) && !tree.IsThere) return $"{end}, and there was no complete copy";
        if (!tree.IsThere && copies.All(copy => copy.Session != tree.Session || copy.Generation < tree.Generation)) return $"{end}, and its last changes were not copied";
        if (copies.Where(copy => copy.Session != tree.Session || copy.Generation < tree.Generation).MaxBy(copy => copy.Problem is not null) is { } late)
            return $"the copy in {late.Holder?.ToString() ?? late.Store} {(late.Problem is { } problem ? $"cannot be updated: {problem}" : "is being updated")}";
        return Covered(tree, copies, needed) >= tree.Generation ? "files that keep changing are copied at intervals" : "a store for a copy is being chosen";
    }
}

/// <summary>Files of a tree that are known to have too few copies.</summary>
/// <param name="Files">Their number.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Since">Since when the first of them has been at risk; null when there is none.</param>
public readonly record struct FilesNamed(long Files, long Bytes, DateTimeOffset? Since);
