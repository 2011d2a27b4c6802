using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Recognizes what a snapshot left out without recording why: an entry that existed at its time, and that it has under
/// no name. Such an entry may have no copy at all.
/// </summary>
internal sealed class LeftOutEntries
{
    private readonly List<ulong> _inodes = [];
    private long _time;

    /// <summary>Reads the inodes that the snapshots of a tree have.</summary>
    public static async Task<LeftOutEntries> ReadAsync(SavedTree tree, CancellationToken cancellation)
    {
        var time = tree.Parts.Max(part => part.Found?.Snapshot.Time) ?? DateTimeOffset.UnixEpoch;
        var entries = new LeftOutEntries { _time = FileTimes.Of(time) };
        await foreach (var saved in tree.ReadAsync(Scope.All, cancellation))
            entries._inodes.Add(saved.Row.Source.Inode);
        entries._inodes.Sort();
        return entries;
    }

    /// <summary>Whether an entry of the restored place is one of them.</summary>
    public bool Has(Entry there) => there.Btime != 0 && there.Btime <= _time && _inodes.BinarySearch(there.Inode) < 0;
}
