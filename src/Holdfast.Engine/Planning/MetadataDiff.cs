using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>Which parts of metadata two sides disagree on, counting only what both can keep.</summary>
internal static class MetadataDiff
{
    /// <summary>Everything both can keep.</summary>
    public static MetadataParts All(Fidelity common) =>
        (common.Owner ? MetadataParts.Owner : 0) | (common.Mode ? MetadataParts.Mode : 0)
        | (common.MtimeGrain > 0 ? MetadataParts.Mtime : 0) | (common.Xattrs ? MetadataParts.Xattrs : 0);

    /// <summary>What is to be set on a file or link of the destination.</summary>
    public static MetadataParts OfFile(Change change, Fidelity common)
    {
        var (source, destination) = (change.Source!, change.Destination!);
        var parts = OwnerAndAccess(change, common) | Attributes(change, common);
        if (!common.SameMtime(source.Mtime, destination.Mtime) && !IsKeptTime(change)) parts |= MetadataParts.Mtime;
        return parts;
    }

    /// <summary>What is to be set on a directory of the destination: its time only when the source's has moved, for the destination's users move theirs.</summary>
    public static MetadataParts OfDirectory(Change change, Fidelity common)
    {
        var (source, destination) = (change.Source!, change.Destination!);
        var parts = OwnerAndAccess(change, common) | Attributes(change, common);
        var sourceMoved = change.Baseline is not { } b || b.Source.Mtime != source.Mtime;
        if (sourceMoved && !common.SameMtime(source.Mtime, destination.Mtime)) parts |= MetadataParts.Mtime;
        return parts;
    }

    /// <summary>What is to be set on an existing directory of the destination after names in it were made or removed.</summary>
    public static MetadataParts WhenTouched(Entry source, Entry destination, Fidelity common) =>
        source is { Mtime: 0, Ctime: 0 } || destination.IsImmutable || common.IsForeign(destination) ? MetadataParts.None : All(common) & MetadataParts.Mtime;

    /// <summary>The parts in words.</summary>
    public static string Describe(MetadataParts parts)
    {
        var words = new List<string>(4);
        if (parts.HasFlag(MetadataParts.Owner)) words.Add("owner");
        if (parts.HasFlag(MetadataParts.Mode)) words.Add("mode");
        if (parts.HasFlag(MetadataParts.Mtime)) words.Add("time");
        if (parts.HasFlag(MetadataParts.Xattrs)) words.Add("attributes");
        if (parts.HasFlag(MetadataParts.Acl)) words.Add("access control list");
        return string.Join(", ", words);
    }

    /// <summary>Whether the copy has another mode than it should. Set-id bits of files are never copied.</summary>
    public static bool ModeDiffers(Change change, Fidelity common)
    {
        var (source, destination) = (change.Source!, change.Destination!);
        if (!common.Mode || source.Kind == EntryKind.Symlink) return false;
        // The ACL is read whenever one of the sides has changed.
        if (source.Xattrs is null && change.Baseline is { HasAcl: true }) return false;
        // A restore from a copy without the ACL finds the original, whose group bits are a mask.
        if (source.LacksAcl && destination.Xattrs is { HasAcl: true }) return false;
        var wanted = AsCopied(change, common);
        if (wanted.Gid != destination.Gid && common.SetsGroupOf(wanted)) return true;
        return (source.IsDirectory ? wanted.Mode : wanted.Mode & ~Entry.SetIds) != destination.Mode;
    }

    /// <summary>Whether the copy gives access to another group than its source does.</summary>
    public static bool IsOpenToOtherGroup(Change change, Fidelity common) =>
        common.Groups is not null && change.Source!.Gid != change.Destination!.Gid && ModeDiffers(change, common);

    /// <summary>
    /// Whether the copy gets the ACLs of its source, or none if that has none. Otherwise an ACL of the copy is somebody
    /// else's, and stays.
    /// </summary>
    public static bool CopiesAcl(Change change, Fidelity common) =>
        common.KeepsAcls() && (change.ReplacesAcl || change.Source!.Xattrs is { HasAcl: true }
            || (change.Source.Xattrs is not null && change.Baseline is { HasAcl: true }));

    private static Entry AsCopied(Change change, Fidelity common) =>
        common.LimitForGroup(change.Source!.ForStore(common.KeepsAcls()), change.Destination);

    // A time outside of what the destination's file system knows was set to the nearest that it does.
    private static bool IsKeptTime(Change change) =>
        change.Baseline is { } known && known.Source.Mtime == change.Source!.Mtime && known.Destination.Mtime == change.Destination!.Mtime;

    private static MetadataParts OwnerAndAccess(Change change, Fidelity common)
    {
        var (source, destination) = (change.Source!, change.Destination!);
        var parts = MetadataParts.None;
        if (common.Owner && (source.Uid != destination.Uid || source.Gid != destination.Gid)) parts |= MetadataParts.Owner;
        if (ModeDiffers(change, common)) parts |= MetadataParts.Mode;
        if (!CopiesAcl(change, common)) return parts;
        var isSame = destination.Xattrs?.HasSameAcl(common.LimitForGroup(source, destination).Xattrs ?? Xattrs.None) != false;
        return isSame && !parts.HasFlag(MetadataParts.Mode) ? parts : parts | MetadataParts.Acl | MetadataParts.Mode;
    }

    // Attributes are read only for entries that ask for a closer look; what was not looked at has not changed.
    private static MetadataParts Attributes(Change change, Fidelity common)
    {
        if (!common.Xattrs || change.Source!.Xattrs is not { } attributes) return MetadataParts.None;
        var isSame = change.Destination!.Xattrs is { } there
            ? attributes.WithoutAcl().Digest().Span.SequenceEqual(there.WithoutAcl().Digest().Span)
            : attributes.Digest().Span.SequenceEqual((change.Baseline?.XattrDigest ?? default).Span);
        return isSame ? MetadataParts.None : MetadataParts.Xattrs;
    }
}
