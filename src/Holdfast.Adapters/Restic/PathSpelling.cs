using System.Text;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Finds how the paths of a snapshot were given to restic. Its tree has a relative path without the working directory,
/// so snapshots of the same paths can have the same file under different names, and different files under one name.
/// </summary>
internal static class PathSpelling
{
    /// <summary>The snapshots that need a <see cref="SnapshotFile.Spelling"/>, each with it.</summary>
    public static async Task<List<SnapshotFile>> FindAsync(
        Repository repository,
        IEnumerable<SnapshotFile> snapshots,
        CancellationToken cancellation
    )
    {
        await using var reader = new BlobReader(repository);
        var found = new List<SnapshotFile>();
        var groups = snapshots
            .Where(one => one is { Own: null, Paths.Count: > 1 })
            .GroupBy(one => (one.Host, one.Path));
        foreach (var snapshot in groups.Where(same => same.Count() > 1).SelectMany(same => same))
        {
            var id = snapshot.Id;
            var known = repository.Index.Get(CachedKind.Spelling, id.Bytes);
            if (known is null && await ReadAsync(reader, snapshot, cancellation) is { } read)
                repository.Index.Put(CachedKind.Spelling, id.Bytes, known = Encoding.UTF8.GetBytes(read));
            if (known is not null)
                found.Add(snapshot with { Spelling = Encoding.UTF8.GetString(known) });
        }
        return found;
    }

    // Null if its tree is damaged, which its import reports.
    private static async Task<string?> ReadAsync(
        BlobReader reader,
        SnapshotFile snapshot,
        CancellationToken cancellation
    )
    {
        var (root, marked) = (Drafts.Of(snapshot.Tree), new List<string>());
        try
        {
            foreach (var path in snapshot.Paths.Order(StringComparer.Ordinal))
            {
                var (names, depth) = (path.Split('/', StringSplitOptions.RemoveEmptyEntries), 0);
                while (depth < names.Length && !await HasAsync(names[depth..]))
                    depth++;
                marked.Add($"/{string.Join('/', [.. names[..depth], ".", .. names[depth..]])}");
            }
            return string.Join(',', marked);
        }
        catch (DamageException)
        {
            return null;
        }

        async ValueTask<bool> HasAsync(string[] names) =>
            (await reader.FollowAsync(root, TreePath.FromAbsolute(string.Join('/', names)), cancellation)).Count
            > names.Length;
    }
}
