using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Sets metadata through an open descriptor, after checking that it is the expected file.</summary>
internal sealed class MetadataKeeper(LocalTree tree)
{
    private readonly MetadataSetter _setter = new(tree.Calls, tree.Fidelity);
    private readonly XattrAccess _xattrs = new(tree.Calls);
    private readonly HardLinkCheck _names = new(tree);

    /// <summary>Sets metadata if the entry is still the expected one.</summary>
    public Entry Set(Entry expected, Metadata metadata, AclRule acl)
    {
        if (!expected.Path.IsRoot) tree.CheckName(expected.Path);
        using var held = Hold(expected, out var stat, out var found);
        if (tree.IsUntouchable(expected)) throw tree.Refused(expected.Path, "special files are never changed");
        if ((stat.Attributes & (StatXFlags.Immutable | StatXFlags.AppendOnly)) != 0) throw tree.Refused(expected.Path, "immutable: it has the attribute +i or +a (see chattr)");
        // If nothing changes, hard links outside the tree do not matter.
        if (found is { IsFile: true, Links: > 1 } && Has(held, found, metadata)) return found;
        if (!found.IsDirectory) _names.Require(held, found);
        if (metadata.Parts.HasFlag(MetadataParts.Mode) && acl == AclRule.Skip && !Acl.IsMasked(found.Mode) && metadata.Mode != found.Mode && !metadata.Parts.HasFlag(MetadataParts.Acl)
            && found.Kind != EntryKind.Symlink && !IsKnownWithoutAcl(expected, found) && _xattrs.HasAcl(held, found.IsDirectory))
        {
            throw tree.Refused(expected.Path, "acl: it has an access control list, whose mask a change of mode would rewrite");
        }
        var kept = _setter.Set(held, found.Kind, metadata, expected.Path);
        var set = EntryStat.Of(tree.Calls, held.Number, expected.Path, out _);
        _names.Settle(set);
        return kept is null ? set : EntryStat.WithXattrs(set, kept);
    }

    /// <summary>Returns the entry with its extended attributes.</summary>
    public Entry ReadXattrs(Entry expected)
    {
        using var held = Hold(expected, out var stat, out var found);
        return EntryStat.WithXattrs(found, _xattrs.Read(held, expected.Path), stat);
    }

    private bool Has(Descriptor held, Entry found, Metadata wanted)
    {
        var (own, attributes) = (_xattrs.Read(held, found.Path), wanted.Xattrs ?? Xattrs.None);
        return Is(MetadataParts.Owner, found.Uid == wanted.Uid)
            && Is(MetadataParts.Owner | MetadataParts.Group, found.Gid == wanted.Gid)
            && Is(MetadataParts.Mode, found.Mode == (wanted.Mode & MetadataSetter.FileModes))
            && Is(MetadataParts.Mtime, found.Mtime == wanted.Mtime)
            && Is(MetadataParts.Acl, own.HasSameAcl(attributes))
            && Is(MetadataParts.Xattrs, own.WithoutAcl().Digest().Span.SequenceEqual(attributes.WithoutAcl().Digest().Span));

        bool Is(MetadataParts parts, bool isSame) => isSame || (wanted.Parts & parts) == 0;
    }

    // This run has read the attributes, and the file has not changed since: a new ACL would update the status time.
    private bool IsKnownWithoutAcl(Entry expected, Entry found) =>
        expected is { Xattrs.HasAcl: false } && expected.Ctime == found.Ctime && found.Ctime < tree.Moment;

    /// <summary>Holds an entry if it is still the expected one.</summary>
    public Descriptor Hold(Entry expected, out StatX stat, out Entry found)
    {
        var held = tree.Root.Hold(expected.Path);
        try
        {
            found = EntryStat.Of(tree.Calls, held.Number, expected.Path, out stat);
            if (found.IsDirectory && found.Inode == tree.Own.Inode) throw tree.Refused(expected.Path, "it is the store's own directory, which was moved");
            if (!EntryIdentity.IsSame(expected, found)) throw tree.Changed(expected.Path, EntryIdentity.Difference(expected, found));
            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }
}
