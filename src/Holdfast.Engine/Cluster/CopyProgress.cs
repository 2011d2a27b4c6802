using Holdfast.Engine.Model;

namespace Holdfast.Engine.Cluster;

/// <summary>How far the copies of a tree have come, for a node that waits for them.</summary>
/// <param name="Share">Name of the tree.</param>
/// <param name="Session">Its session, as last reported.</param>
/// <param name="Needed">Number of copies that the rules ask for; 0 if none names the share.</param>
/// <param name="Reason">Why copies are behind, if they are.</param>
public sealed record CopyProgress(string Share, string? Session, int Needed, string Reason)
{
    /// <summary>The copies of that session.</summary>
    public IReadOnlyList<CopyPosition> Copies
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>What a copy has of its tree.</summary>
/// <param name="Place">See <see cref="StoreReport.Place"/>.</param>
/// <param name="Generation">The last change in it.</param>
/// <param name="Missing">The files that it lacks all the same.</param>
/// <param name="Problem">Its store, and why it lacks them.</param>
public sealed record CopyPosition(string Place, long Generation, IReadOnlyList<TreePath> Missing, string Problem);
