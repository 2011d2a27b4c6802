using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// Lists a tree in canonical order, one directory at a time. Rclone would return a recursive listing as a whole, which needs too much
/// memory. Several directories are requested in advance.
/// </summary>
/// <param name="store">Name of the store.</param>
/// <param name="directories">The directories of the remote.</param>
/// <param name="tree">The names that entries have there.</param>
/// <param name="filters">Excluded names.</param>
/// <param name="parallel">Number of directories requested at the same time.</param>
/// <param name="isMarked">Whether <c>.holdfast</c> must exist.</param>
/// <param name="note">Reports names that cannot be used.</param>
internal sealed class RcloneListing(string store, RcloneDirectories directories, RcloneTree tree, FilterSet filters, int parallel, bool isMarked, Action<string> note)
{
    private const int Ahead = 16;

    /// <summary>Returns a directory and everything below it.</summary>
    public async IAsyncEnumerable<Entry> WalkAsync(Entry top, bool includesLostAndFound, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var walk = new ReadAheadWalk(ReadAsync, parallel, Ahead);
        await foreach (var entry in walk.WalkAsync(top, includesLostAndFound, cancellation)) yield return entry;
    }

    private async Task<(List<Entry>? Entries, string? Trouble)> ReadAsync(Entry directory, bool isConfirmed, CancellationToken cancellation)
    {
        try
        {
            var name = tree.Of(directory.Path);
            var items = await directories.ListAsync(name, directory.Path, cancellation);
            // If a folder has lost its marker, it is another one, or the listing is wrong.
            if (directory.Path.IsRoot && (items is null || (isMarked && !items.Exists(item => item.Name == RclonePaths.Own))))
                throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, "the remote's folder is gone, or another one is in its place");
            // Buckets can list a prefix that has no objects.
            if (items is null) return (isConfirmed && !directories.AreReal ? [] : null, null);
            directories.Add(name);
            return (Entries(directory.Path, items), null);
        }
        catch (StoreException e) when (!directory.Path.IsRoot && e.Fault is StoreFault.Denied or StoreFault.NotFound or StoreFault.Other) { return ([], e.Cause); }
    }

    private List<Entry> Entries(TreePath directory, List<RcloneItem> items)
    {
        var entries = new List<Entry>(items.Count);
        foreach (var item in items)
        {
            if (directory.IsRoot && item.Name == RclonePaths.Own) continue;
            if (RcloneNames.Bytes(item.Name) is not { } bytes)
            {
                note($"{directory}: an entry whose name is not valid for a file is skipped: {item.Name}");
                continue;
            }
            var entry = item.ToEntry(directory.Child(tree.Variants?.Open(directory, bytes) ?? bytes));
            if (filters.Decide(entry.Path, entry.IsDirectory).Included) entries.Add(entry);
        }
        entries.Sort(CanonicalOrder.Compare);
        for (var i = entries.Count - 1; i > 0; i--)
        {
            if (entries[i].Path != entries[i - 1].Path || entries[i].Kind != entries[i - 1].Kind) continue;
            note($"{entries[i].Path} exists several times; only one of these files can be accessed by name");
            entries.RemoveAt(i);
        }
        return entries;
    }
}
