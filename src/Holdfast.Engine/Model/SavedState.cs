namespace Holdfast.Engine.Model;

/// <summary>The kind, content and metadata that a path had in consecutive snapshots.</summary>
/// <param name="Row">What it had.</param>
/// <param name="Since">The first snapshot with this state.</param>
/// <param name="Until">The first snapshot without it; 0 while it lasts.</param>
public sealed record SavedState(BaselineEntry Row, long Since, long Until)
{
    /// <summary>Whether a snapshot has this state.</summary>
    public bool Spans(long snapshot) => Since <= snapshot && (Until == 0 || Until > snapshot);

    /// <summary>Whether two rows of a path would be restored alike.</summary>
    public static bool IsSame(BaselineEntry left, BaselineEntry right)
    {
        var (ours, theirs) = (left.Source, right.Source);
        return HasSameContent(left, right)
            && (ours.Mtime, ours.Mode, ours.Uid, ours.Gid) == (theirs.Mtime, theirs.Mode, theirs.Uid, theirs.Gid)
            && LinkGroup(left) == LinkGroup(right)
            && left.Headers == right.Headers
            && left.XattrDigest.Span.SequenceEqual(right.XattrDigest.Span)
            && ((left.Uncopied ^ right.Uncopied) & ~UncopiedAttributes.OfRecord) == 0
            && Equals(left.Extra, right.Extra);
    }

    /// <summary>Whether two rows have the same content. Where one has no hash, it must be the same copy.</summary>
    public static bool HasSameContent(BaselineEntry left, BaselineEntry right)
    {
        if (left.Kind != right.Kind || left.Size != right.Size)
            return false;
        if (left.Kind != EntryKind.File)
            return left.Target.Span.SequenceEqual(right.Target.Span);
        return left.Hash is { } ours && right.Hash is { } theirs && ours.Kind == theirs.Kind
            ? ours.Equals(theirs)
            : IsSameCopy(left.Destination, right.Destination)
                || (left.Source.Mtime == right.Source.Mtime && left.PlacedAt == right.PlacedAt);
    }

    private static bool IsSameCopy(in Stamp left, in Stamp right) =>
        left is { Inode: not 0, Ctime: not 0 } && (left.Inode, left.Ctime) == (right.Inode, right.Ctime);

    private static ulong LinkGroup(BaselineEntry row) => row.Links > 1 ? row.Source.Inode : 0;
}

/// <summary>A file of a store that has a recorded content.</summary>
/// <param name="Path">Its path in the store, or in the trash.</param>
/// <param name="Copy">The record of a file in the store; null for a version in the trash.</param>
public sealed record ContentPlace(TreePath Path, BaselineEntry? Copy)
{
    /// <summary>The path that the file has, or had before it became a version.</summary>
    public TreePath Name { get; init; } = Path;
}
