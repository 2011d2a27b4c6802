using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds the files in the target of a restore that are older than the saved ones.</summary>
internal static class OlderFiles
{
    private const int ChunkSize = 1000;

    /// <summary>Their paths in the target.</summary>
    public static async Task<HashSet<TreePath>> FindAsync(
        IStateDb state,
        RestoredView past,
        SavedTree tree,
        IStore to,
        Scope scope,
        CancellationToken cancellation
    )
    {
        var (older, listing) = (new HashSet<TreePath>(), new ListRequest(scope, FilterSet.Empty));
        var pairs = tree.Parts.Select(part => part.Copy.Pair).ToList();
        var files = SortedStreams
            .JoinAsync(
                past.ListAsync(listing, cancellation).Where(entry => entry.IsFile),
                to.ListAsync(listing, cancellation).Where(entry => entry.IsFile),
                (saved, there) => saved.Path.Bytes.SequenceCompareTo(there.Path.Bytes),
                cancellation
            )
            .Where(both => both is { Left: not null, Right: not null })
            .Select(both => (both.Right!, RowOf(both.Left!, past.Inside(both.Left!.Path))));
        await foreach (var some in files.Chunk(ChunkSize).WithCancellation(cancellation))
        {
            var found = await OlderStates.FindAsync(state, pairs, some, to.Facts.Fidelity, cancellation);
            older.UnionWith(found.Select(row => past.Outside(row.Path)));
        }
        return older;
    }

    private static BaselineEntry RowOf(Entry saved, TreePath path) =>
        new()
        {
            Path = path,
            Kind = saved.Kind,
            Size = saved.Size,
            Source = Stamp.Of(saved),
            Destination = default,
        };
}
