using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Whether what stands there is what a run left.</summary>
internal static class EntryComparison
{
    /// <summary>The same thing with the same content, as far as its stamps tell.</summary>
    public static bool IsStill(this Entry now, Entry? left) =>
        left is not null && now.Kind == left.Kind
        && (now.Inode == 0 || left.Inode == 0 || now.Inode == left.Inode)
        && (now.IsDirectory || (now.Size == left.Size && now.Mtime == left.Mtime && now.Target.Span.SequenceEqual(left.Target.Span)));

    /// <summary>What an operation found, with a mode that is safe if it lacks the ACL of its source.</summary>
    public static Entry? Found(this Outcome outcome)
    {
        var was = outcome.Before ?? outcome.Operation.Destination;
        return was is not null && outcome.Operation.Baseline is { } row ? row.WithUnknownAcl(was) : was;
    }

    /// <summary>A copy with a safe mode. Its attributes say that there was an ACL, because a stored plan keeps those.</summary>
    public static Entry WithUnknownAcl(this BaselineEntry row, Entry copy) => row.HasAcl && copy.Xattrs is not { ContainsAcl: true }
        ? row.WithSafeMode(copy) with { Xattrs = Xattrs.None with { HasAcl = true } }
        : copy;

    /// <summary>Parts of metadata in which two entries differ. Times of directories do not count: everybody who adds a name moves them.</summary>
    public static MetadataParts Difference(Entry left, Entry right)
    {
        var parts = MetadataParts.None;
        if (left.Uid != right.Uid || left.Gid != right.Gid) parts |= MetadataParts.Owner;
        if (left.Kind != EntryKind.Symlink && left.Mode != right.Mode) parts |= MetadataParts.Mode;
        if (left.Mtime != right.Mtime && !left.IsDirectory) parts |= MetadataParts.Mtime;
        return parts;
    }
}
