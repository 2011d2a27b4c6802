using System.Text.Json.Serialization;

namespace Holdfast.Engine.Cluster;

/// <summary>A tree of a lost machine, which the machine that replaces it may fetch.</summary>
/// <param name="Tree">The tree.</param>
/// <param name="From">Ids of the nodes with the newest copies of it.</param>
/// <param name="Missing">Number of files that these copies are known to lack.</param>
public sealed record InheritedTree(TreeId Tree, IReadOnlyList<string> From, int Missing)
{
    // Names of shares have no such sign.
    private const string Suffix = "~last";

    /// <summary>The name under which holders serve the tree as it last was, without the files that were deleted.</summary>
    [JsonIgnore]
    public TreeId Name => Tree with { Share = Tree.Share + Suffix };

    /// <summary>The tree that such a name stands for; null for other names.</summary>
    public static TreeId? Parse(TreeId name) =>
        name.Share.EndsWith(Suffix, StringComparison.Ordinal)
            ? name with
            {
                Share = name.Share[..^Suffix.Length],
            }
            : null;

    /// <summary>Chooses the copies of a tree to fetch it from; null if none is complete.</summary>
    public static InheritedTree? Of(KnownTree tree, IEnumerable<KnownCopy> copies)
    {
        var best = copies
            .Where(copy => copy is { Session: not null, MayBeDropped: false })
            .GroupBy(copy => (copy.Session == tree.Session, copy.Generation, -copy.Missing))
            .MaxBy(same => same.Key);
        return best is null
            ? null
            : new InheritedTree(
                tree.Id,
                [.. best.Select(copy => copy.Node).Distinct(StringComparer.Ordinal)],
                best.First().Missing
            );
    }
}
