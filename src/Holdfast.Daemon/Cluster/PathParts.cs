using Holdfast.Adapters.Captures;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster;

/// <summary>
/// Maps paths to the parts of a share. For a given number of parts the result must never change, because everything would be copied again.
/// Directories are in all parts: each part can then be restored alone, and together they are the whole, with empty directories and all modes.
/// </summary>
internal static class PathParts
{
    /// <summary>The part that has the file or link of some path, from 1 on. What belongs to a database goes with it.</summary>
    /// <param name="path">The path.</param>
    /// <param name="count">Number of parts.</param>
    public static int Of(TreePath path, int count) => DirectoryParts.Of((DatabaseFiles.OwnerOf(path) ?? path).Bytes, count);

    /// <summary>Whether a part has an entry.</summary>
    public static bool Has(SharePart part, Entry entry) => entry.IsDirectory || Of(entry.Path, part.Count) == part.Number;

    /// <summary>What each part is to look at when something changed in the whole.</summary>
    /// <param name="scope">The names that changed.</param>
    /// <param name="count">Number of parts.</param>
    public static IReadOnlyList<Scope> Split(Scope scope, int count)
    {
        if (count == 1 || scope.Items is not { } items) return [.. Enumerable.Repeat(scope, count)];
        // A new file is reported together with its directory, which is compared anyway when the file is copied.
        var directories = items.Where(item => !item.Path.IsRoot).Select(item => item.Path.Parent).ToHashSet();
        var parts = Enumerable.Range(0, count).Select(_ => new List<ScopeItem>()).ToArray();
        foreach (var item in items)
        {
            // Changes do not say whether a path is a directory. If only the mode of a directory changed, one part corrects it at once, and the others with their next full comparison.
            if (!item.Deep && !directories.Contains(item.Path)) parts[Of(item.Path, count) - 1].Add(item);
            else if (item.Deep) foreach (var part in parts) part.Add(item);
        }
        return [.. parts.Select(Scope.Of)];
    }
}
