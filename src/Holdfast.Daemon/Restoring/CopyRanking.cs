using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A copy whose record has the path, with the facts by which copies are ranked.</summary>
/// <param name="Found">The copy.</param>
/// <param name="Content">What it has.</param>
/// <param name="Run">The last run that saved the path; null if none did.</param>
internal sealed record CopyCandidate(FoundCopy Found, ContentSummary Content, RunRecord? Run)
{
    public string Store => Found.Store;

    public CopyPart? Part => Found.Part;

    public bool IsArchive { get; init; }

    /// <summary>Whether the store is on this machine.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether its run held back files that keep changing.</summary>
    public bool Lags { get; init; }

    /// <summary>Whether a run found the source older than this copy.</summary>
    public bool IsAheadOfSource { get; init; }

    /// <summary>Whether the path is one file, of which another copy has a later state.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>A store with later files, although its run does not rank higher; null if there is none.</summary>
    public NewerCopy? KnownNewer { get; init; }

    /// <summary>The time by which copies are compared.</summary>
    public DateTimeOffset? CurrentAt => Lags ? Run?.Started - Snapshot.SameRound : Run?.Started;
}

/// <summary>Decides in which order a restore tries copies, and which of them are known to be outdated.</summary>
internal static class CopyRanking
{
    /// <summary>Those of the latest run first, whatever times their files have; of equals, local ones first.</summary>
    public static IEnumerable<FoundCopy> Rank(IReadOnlyList<CopyCandidate> copies)
    {
        // What an archive has of a name is older than what the source had when it was last saved.
        var isSaved = copies.Any(copy => copy is { Part.Selection: not null, Content.Present: not 0 });
        bool IsLast(CopyCandidate copy) => isSaved && copy.Part is { Selection: null };
        var newest = copies.Where(copy => !IsLast(copy)).MaxBy(copy => copy.CurrentAt);
        return copies
            .OrderBy(copy => copy.IsSuperseded)
            .ThenBy(IsLast)
            .ThenBy(copy => !IsAsNew(copy, newest!))
            .ThenBy(copy => !copy.IsLocal)
            .ThenByDescending(copy => copy.CurrentAt)
            .Select(copy => copy.Found with { Newer = FindNewer(copy, copies) });
    }

    private static NewerCopy? FindNewer(CopyCandidate copy, IEnumerable<CopyCandidate> all)
    {
        var others = all.Where(other => !other.IsSuperseded && other.Content.Present != copy.Content.Present).ToList();
        if (others.Find(other => IsAlternative(other, copy) && other.CurrentAt > copy.CurrentAt) is { } later)
            return new NewerCopy(later.Store);
        // A source that was restored from an older copy has later runs to that copy, and may have later edits too.
        if (others.Find(other => other.IsAheadOfSource && !copy.IsAheadOfSource) is { } ahead)
            return new NewerCopy(ahead.Store, $"while its run waits for approval, add '--from {ahead.Store}'");
        return copy.KnownNewer;
    }

    /// <summary>Whether two copies stand in for each other. One without a part has nothing, which can be the newer state.</summary>
    public static bool IsAlternative(CopyCandidate one, CopyCandidate other) =>
        one.Part == other.Part || (one.IsArchive == other.IsArchive && (one.Part is null || other.Part is null));

    // A job copies to one destination after the other: the first of them is not older than the last.
    private static bool IsAsNew(CopyCandidate copy, CopyCandidate newest) =>
        copy == newest
        || (
            (copy.Content.All, copy.Content.Present) == (newest.Content.All, newest.Content.Present)
            && copy.Run is { } run
            && newest.Run!.Started <= (run.Ended ?? run.Started) + Snapshot.SameRound
        );
}
