using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>
/// Records of another job about files that a run changes too, because both use the same directories. Setting an owner or mode changes the status time
/// of a file; if the other job's record were not updated, it would read the file again to see whether it changed.
/// </summary>
/// <param name="Pair">The other job's records.</param>
/// <param name="IsSource">Whether the files are that job's source; else its destination.</param>
/// <param name="Inside">Where the other store begins inside the one that is changed; the root when it begins there or above.</param>
/// <param name="Above">Where the one that is changed begins inside the other; the root when it begins there or above.</param>
public sealed record OverlappingRecords(SyncPair Pair, bool IsSource, TreePath Inside, TreePath Above)
{
    /// <summary>The name of an entry in the other store; null when it lies outside.</summary>
    public TreePath? Find(TreePath path)
    {
        if (!Inside.IsRoot) return path == Inside ? TreePath.Root : path.IsBelow(Inside) ? TreePath.Trusted(path.Bytes[(Inside.Bytes.Length + 1)..].ToArray()) : null;
        if (Above.IsRoot) return path;
        return path.IsRoot ? Above : TreePath.Trusted([.. Above.Bytes, (byte)'/', .. path.Bytes]);
    }

    /// <summary>Status changes without any other change, with the paths of the other store.</summary>
    public IReadOnlyList<StatusChange> Of(IReadOnlyList<Outcome> outcomes)
    {
        var changes = new List<StatusChange>();
        foreach (var outcome in outcomes)
        {
            if (outcome is { Kind: OutcomeKind.Done, Operation.Kind: OperationKind.SetMetadata, Before: { Ctime: not 0 } before, Written: { } after }
                && before.Inode == after.Inode && before.Ctime != after.Ctime && before.Size == after.Size && before.Mtime == after.Mtime
                && (outcome.Operation.Metadata?.Parts & (MetadataParts.Xattrs | MetadataParts.Acl)) is null or 0
                && Find(outcome.Operation.Path) is { } path)
                changes.Add(new StatusChange(path, after.IsDirectory, after.Inode, before.Ctime, after.Ctime));
        }
        return changes;
    }
}
