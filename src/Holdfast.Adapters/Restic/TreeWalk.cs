using System.Collections.Concurrent;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Visits each tree of some snapshots once, and collects the blobs that they need.</summary>
internal sealed class TreeWalk(Repository repository, BlobReader reader)
{
    private const int TreesAtOnce = 256;

    /// <summary>The blobs of all snapshots that were walked.</summary>
    public IBlobSet Blobs { get; } = repository.Index.CreateSet();

    /// <summary>Takes the blobs of each file that has several, from any thread.</summary>
    public Action<IReadOnlyList<ObjectId>>? SawContent { get; init; }

    /// <summary>Takes the entries of each tree once, with its depth, from any thread.</summary>
    public Action<List<Node>, int>? SawTree { get; init; }

    /// <summary>Takes each blob of a file once, from any thread.</summary>
    public Action<Blob>? SawBlob { get; init; }

    /// <summary>Walks the trees of a snapshot that no earlier one had.</summary>
    /// <returns>Why one of them cannot be read; null if all can.</returns>
    public async Task<string?> WalkAsync(SnapshotFile snapshot, CancellationToken cancellation)
    {
        var pending = new ConcurrentStack<(Blob Tree, int Depth)>(
            Blobs.Add([new Blob(snapshot.Tree, IsTree: true)]).Select(top => (top, 0))
        );
        var (trees, problem) = (new (Blob Tree, int Depth)[TreesAtOnce], default(string));
        while (pending.TryPopRange(trees) is > 0 and var count)
            await Parallel.ForEachAsync(trees.Take(count), repository.Files.AtOnce(16, cancellation), VisitAsync);
        return problem;

        async ValueTask VisitAsync((Blob Tree, int Depth) next, CancellationToken token)
        {
            try
            {
                var nodes = await reader.ReadTreeAsync(next.Tree.Id, token);
                SawTree?.Invoke(nodes, next.Depth);
                foreach (var blob in Blobs.Add(BlobsOf(nodes)))
                {
                    if (blob.IsTree)
                        pending.Push((blob, next.Depth + 1));
                    else
                        SawBlob?.Invoke(blob);
                }
            }
            catch (DamageException e)
            {
                problem = e.Message;
            }
        }
    }

    private List<Blob> BlobsOf(List<Node> nodes)
    {
        var blobs = new List<Blob>(nodes.Count);
        foreach (var node in nodes)
        {
            if (node.Subtree is { } tree)
                blobs.Add(new Blob(tree, IsTree: true));
            if (node.Content.Count > 1)
                SawContent?.Invoke(node.Content);
            blobs.AddRange(node.Content.Select(id => new Blob(id, IsTree: false)));
        }
        return blobs;
    }
}
