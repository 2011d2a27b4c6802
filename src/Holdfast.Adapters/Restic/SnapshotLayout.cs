using System.Text;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Puts the sources of a job where restic would: at the paths that they have on their machine. The record has each source
/// of a list in a directory of its name instead, and a source that is inside another one as an empty directory there.
/// </summary>
/// <param name="reader">Reads trees.</param>
/// <param name="path">The <see cref="SnapshotFile.Path"/> of the job.</param>
/// <param name="locations">For a list, the paths that each source can have, the best first; otherwise null.</param>
/// <param name="above">Makes the node of a directory above a source, from its path and that source.</param>
internal sealed class SnapshotLayout(
    BlobReader reader,
    string path,
    ILookup<string, string>? locations,
    Func<TreePath, Node, Node> above
)
{
    /// <summary>The directories of the record that <see cref="SaveAsync"/> may read. They must be drafts if they are new.</summary>
    public HashSet<TreePath> ListReadDirectories() =>
        locations is null
            ? []
            :
            [
                TreePath.Root,
                .. from outer in locations
                from inner in locations
                from top in outer.Select(TreePath.FromAbsolute)
                from place in inner.Select(TreePath.FromAbsolute)
                where outer.Key != inner.Key && place.IsIn(top)
                from directory in SourceList.Join(TreePath.From(outer.Key), place.Rebase(top, TreePath.Root)).AndAbove()
                select directory,
                .. locations.Where(source => source.Contains("/")).Select(source => TreePath.From(source.Key)),
            ];

    /// <summary>Saves the tree of a snapshot.</summary>
    /// <param name="top">The top of the record. Its drafts are used up.</param>
    /// <param name="editor">Saves trees.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<LaidOutTree> SaveAsync(Node top, TreeEditor editor, CancellationToken cancellation)
    {
        var (root, places) = (Drafts.Of(null), new List<SourcePlace>());
        // The root of a tree has no node, nor has a list.
        var unplaced = new List<Node>();
        var sources = locations is null ? [] : await reader.ListAsync(top, cancellation);
        if (sources.Count > 0)
            unplaced.Add(top);
        else
            await TryPlaceAsync(top, TreePath.FromAbsolute(path));
        foreach (var source in sources.OrderBy(DepthOf).ThenBy(NameOf, StringComparer.Ordinal))
        {
            var name = NameOf(source);
            foreach (var place in PlacesOf(name))
            {
                if (
                    await TryPlaceAsync(source, TreePath.FromAbsolute(place), locations![name].Contains(place)) is
                    { } added
                )
                {
                    places.Add(new SourcePlace(name, place, added));
                    break;
                }
            }
        }
        var tree = await editor.SaveAsync(root, cancellation);
        var texts = unplaced.ConvertAll(node =>
        {
            node.Subtree = tree;
            return TreeFormat.Write(node, new());
        });
        return new LaidOutTree(tree, texts.Count > 0 ? TreeFormat.Write(texts).ToArray() : [], places);

        // Returns how many entries were added; null if the place is taken.
        async Task<int?> TryPlaceAsync(Node source, TreePath place, bool mayFill = false)
        {
            if (place.IsRoot)
            {
                if (root.Draft is not null || unplaced.Contains(root))
                    return null;
                unplaced.Add(root = source);
                return 0;
            }
            var way = await reader.FollowAsync(root, place, cancellation);
            var added = place.Depth + 1 - way.Count;
            if (
                !way[^1].IsDirectory
                || (added == 0 && (!mayFill || (await reader.ListAsync(way[^1], cancellation)).Count > 0))
            )
                return null;
            if (added == 0)
                way[^2].Draft!.Remove(way[^1]);
            var parent = way[added == 0 ? ^2 : ^1];
            foreach (var step in place.Parent.AndAbove().Take(added - 1).Reverse())
            {
                var directory = above(step, source);
                (directory.Name, directory.Draft) = (step.Name.ToArray(), []);
                parent.Draft!.Add(directory);
                parent = directory;
            }
            parent.Draft!.Add(TreeFormat.Rename(source, place.Name));
            return added;
        }
    }

    /// <summary>The top of a list's record, from a snapshot that has <see cref="OwnFields.Places"/>.</summary>
    /// <param name="reader">Reads trees.</param>
    /// <param name="snapshot">The snapshot.</param>
    /// <param name="sawDamage">Takes the cause for each source that cannot be reached; null to throw it.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The top, and the layout that saves it as it was.</returns>
    public static async Task<(Node Top, SnapshotLayout Layout)> ReadListAsync(
        BlobReader reader,
        SnapshotFile snapshot,
        Action<string>? sawDamage,
        CancellationToken cancellation
    )
    {
        if (TreeFormat.Read(snapshot.Own!.Top) is not [{ IsDirectory: true } top, .. var others])
            throw new DamageException("the snapshot does not describe its list of sources");
        var (root, passed) = (others.FirstOrDefault() ?? Drafts.Of(null), new Dictionary<TreePath, Node>());
        (root.Subtree, top.Draft) = (snapshot.Tree, []);
        foreach (var (name, location, added) in snapshot.Own.Places.Reverse())
        {
            var place = TreePath.FromAbsolute(location);
            try
            {
                var way = await reader.FollowAsync(root, place, cancellation);
                foreach (var (step, node) in place.AndAbove().Reverse().Zip(way.Skip(1)))
                    passed.TryAdd(step, node.Copy());
                // Another program may have removed it.
                if (way.Count > place.Depth)
                    top.Draft.Add(TreeFormat.Rename(way[^1].Copy(), Encoding.UTF8.GetBytes(name)));
                if (added > 0)
                    await reader.CutAsync(root, place.AndAbove().Take(added).Last(), cancellation);
                else if (way.Count > place.Depth)
                    way[^1].Draft = [];
            }
            catch (DamageException e) when (sawDamage is not null)
            {
                sawDamage(e.Message);
            }
        }
        var locations = snapshot.Own.Places.ToLookup(one => one.Name, one => one.Path);
        return (top, new SnapshotLayout(reader, snapshot.Path, locations, (step, _) => passed[step].Copy()));
    }

    private static string NameOf(Node source) => Encoding.UTF8.GetString(source.Name);

    // Outer sources are placed first, and those that are no directories of the machine last.
    private int DepthOf(Node source) =>
        locations!
            [NameOf(source)]
            .Select(place => TreePath.FromAbsolute(place).Depth)
            .DefaultIfEmpty(int.MaxValue)
            .Max();

    // A source that has no path, or whose path is taken, is saved under its name.
    private IEnumerable<string> PlacesOf(string name)
    {
        foreach (var location in locations![name])
            yield return location;
        for (var place = $"/{name}"; ; place += "~")
            yield return place;
    }
}
