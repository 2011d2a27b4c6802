using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Reads and rearranges directories in memory; see <see cref="Node.Draft"/>.</summary>
internal static class Drafts
{
    /// <summary>The directory of a saved tree, or an empty one.</summary>
    public static Node Of(ObjectId? tree)
    {
        var directory = NodeRows.Directory([]);
        directory.Subtree = tree;
        return directory;
    }

    /// <summary>Whether two directories are known to have the same entries.</summary>
    public static bool AreSame(Node? one, Node? other) =>
        one?.Draft is null && other?.Draft is null && one?.Subtree == other?.Subtree;

    /// <summary>The entries of a directory; none for anything else.</summary>
    /// <exception cref="DamageException">Its tree cannot be read.</exception>
    public static async ValueTask<List<Node>> ListAsync(
        this BlobReader reader,
        Node? directory,
        CancellationToken cancellation
    ) => directory?.Draft ?? (directory?.Subtree is { } tree ? await reader.ReadTreeAsync(tree, cancellation) : []);

    /// <summary>The entries on the way to a path, as far as they exist. The directories that have them become drafts.</summary>
    /// <returns>The top and those entries.</returns>
    public static async ValueTask<List<Node>> FollowAsync(
        this BlobReader reader,
        Node top,
        TreePath path,
        CancellationToken cancellation
    )
    {
        List<Node> way = [top];
        foreach (var step in path.AndAbove().Reverse().TakeWhile(_ => way[^1].IsDirectory))
        {
            var entries = way[^1].Draft ??= await reader.ListAsync(way[^1], cancellation);
            if (entries.Find(node => node.Name.AsSpan().SequenceEqual(step.Name)) is not { } next)
                break;
            way.Add(next);
        }
        return way;
    }

    /// <summary>Takes an entry out of its directory; null if there is none.</summary>
    public static async ValueTask<Node?> CutAsync(
        this BlobReader reader,
        Node top,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var way = await reader.FollowAsync(top, path, cancellation);
        return way.Count > path.Depth && way[^2].Draft!.Remove(way[^1]) ? way[^1] : null;
    }
}
