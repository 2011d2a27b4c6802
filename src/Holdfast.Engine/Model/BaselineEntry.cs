using System.Security.Cryptography;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>How one side looked when it was last agreed on.</summary>
/// <param name="Inode">Object number; comparable while the file-system id is the same.</param>
/// <param name="Mtime">Nanoseconds since 1970-01-01 UTC.</param>
/// <param name="Ctime">Nanoseconds since 1970-01-01 UTC; 0 where there is none.</param>
/// <param name="Mode">Low 12 bits of a POSIX mode.</param>
/// <param name="Uid">Owner's number.</param>
/// <param name="Gid">Group's number.</param>
public readonly record struct Stamp(ulong Inode, long Mtime, long Ctime, int Mode, int Uid, int Gid)
{
    /// <summary>The stamp of an entry as listed.</summary>
    public static Stamp Of(Entry entry)
    {
        return new Stamp(entry.Inode, entry.Mtime, entry.Ctime, entry.Mode, entry.Uid, entry.Gid);
    }
}

/// <summary>What source and destination last agreed on for one name.</summary>
public sealed record BaselineEntry
{
    /// <summary>The name, the same in both stores.</summary>
    public required TreePath Path { get; init; }

    /// <summary>What it was.</summary>
    public required EntryKind Kind { get; init; }

    /// <summary>Bytes of content.</summary>
    public long Size { get; init; }

    /// <summary>Hash of the content, or null when it was adopted without reading.</summary>
    public ContentHash? Hash { get; init; }

    /// <summary>Where a symbolic link pointed.</summary>
    public ReadOnlyMemory<byte> Target { get; init; }

    /// <summary>Headers of the source's object (see <see cref="Entry.Headers"/>), for destinations that cannot keep them.</summary>
    public string Headers { get; init; } = "";

    /// <summary>Digest of the extended attributes (see <see cref="Xattrs.Digest"/>); empty for none.</summary>
    public ReadOnlyMemory<byte> XattrDigest { get; init; }

    /// <summary>Further metadata of the source; null if it has none, or an earlier release made the row.</summary>
    public ExtraMetadata? Extra { get; init; }

    /// <summary>What the source had and copies may lack.</summary>
    public UncopiedAttributes Uncopied { get; init; }

    /// <summary>Whether the source had an ACL.</summary>
    public bool HasAcl => (Uncopied & UncopiedAttributes.AccessList) != 0;

    /// <summary>See <see cref="UncopiedAttributes.AclChecked"/>.</summary>
    public bool IsAclChecked => (Uncopied & UncopiedAttributes.AclChecked) != 0;

    /// <summary>See <see cref="UncopiedAttributes.ExtraChecked"/>.</summary>
    public bool IsExtraChecked => (Uncopied & UncopiedAttributes.ExtraChecked) != 0;

    /// <summary>See <see cref="UncopiedAttributes.Unverified"/>.</summary>
    public bool IsUnverified => (Uncopied & UncopiedAttributes.Unverified) != 0;

    /// <summary>See <see cref="UncopiedAttributes.Malformed"/>.</summary>
    public bool IsMalformed => (Uncopied & UncopiedAttributes.Malformed) != 0;

    /// <summary>See <see cref="UncopiedAttributes.Torn"/>.</summary>
    public bool IsTorn => (Uncopied & UncopiedAttributes.Torn) != 0;

    /// <summary>See <see cref="UncopiedAttributes.HadLog"/>.</summary>
    public bool HadLog => (Uncopied & UncopiedAttributes.HadLog) != 0;

    /// <summary>Whether programs may be unable to use the content, so that the last other one must stay.</summary>
    public bool IsInconsistent => IsMalformed || IsTorn;

    /// <summary>Whether it has set-id bits, capabilities or flags that only root can set, or is a privileged device.</summary>
    public bool HasPrivileges =>
        (Kind == EntryKind.File && (Source.Mode & Entry.SetIds) != 0)
        || Extra?.Xattrs is { HasCapabilities: true } or { Flags: not (FileFlags.None or FileFlags.NoDump) }
        || (Kind == EntryKind.Special && SpecialFile.Of(AsSeen(Source)) is { IsPrivileged: true });

    /// <summary>The row as it is taken from a catalog that others can have written. The next run compares it with the source.</summary>
    public BaselineEntry AsUnverified() => !HasPrivileges ? this : this with
    {
        Uncopied = (Uncopied | UncopiedAttributes.Unverified) & ~UncopiedAttributes.ExtraChecked,
        IsRacy = Kind == EntryKind.File,
        VerifiedAt = Math.Min(VerifiedAt, 0),
    };

    /// <summary>How the source looked. If it had an ACL, the mode is limited by <see cref="Xattrs.LimitMode"/>.</summary>
    public required Stamp Source { get; init; }

    /// <summary>How the destination looked.</summary>
    public required Stamp Destination { get; init; }

    /// <summary>When the source's object was made, nanoseconds since 1970-01-01 UTC; 0 when that is not known.</summary>
    public long Btime { get; init; }

    /// <summary>Number of names the source's object had.</summary>
    public int Links { get; init; } = 1;

    /// <summary>
    /// The file was written so shortly before it was read that a later change could bear the same time: its content is
    /// compared by hash at the next run even when size and time agree.
    /// </summary>
    public bool IsRacy { get; init; }

    /// <summary>When the content was last read and found right, seconds since 1970-01-01 UTC; 0 for never. Negative: when the copy was found damaged.</summary>
    public long VerifiedAt { get; init; }

    /// <summary>Whether the destination's copy was read and found damaged. The next run copies it again.</summary>
    public bool IsDamaged => VerifiedAt < 0;

    /// <summary>When the content that stands in the destination was put there, seconds since 1970-01-01 UTC; 0 when it was there before, or that is not known.</summary>
    public long PlacedAt { get; init; }

    /// <summary>Since when the source is known no longer to have the name, seconds since 1970-01-01 UTC; 0 while it has it.</summary>
    public long GoneAt { get; init; }

    /// <summary>The row of a name that is still to be finished: the next run sees another time in the source, and looks at it.</summary>
    public BaselineEntry Unfinished() => this with { Source = Source with { Mtime = long.MinValue } };

    /// <summary>Whether it is still to be finished.</summary>
    public bool IsUnfinished => Source.Mtime == long.MinValue;

    /// <summary>
    /// The stamp that a listed source is compared with. A limited mode differs from the listed one; there the status time
    /// tells whether the mode changed.
    /// </summary>
    public Stamp SourceFor(Entry listed)
    {
        if (!HasAcl || Source.Ctime != listed.Ctime) return Source;
        if (listed.Ctime != 0) return Source with { Mode = listed.Mode };
        // Without a status time, only the mode shows a change.
        var mode = Extra?.Xattrs.AccessList is { } list ? Acl.ModeWith(Source.Mode, list) : Source.Mode;
        return Source with { Mode = IsAclChecked ? mode : mode | (listed.Mode & Modes.O77) };
    }

    /// <summary>
    /// A copy as it was recorded, with a mode that is safe without the source's ACL. If the entries of the ACL were never
    /// read, only the owner keeps access.
    /// </summary>
    public Entry WithSafeMode(Entry copy)
    {
        if (!HasAcl || Kind != copy.Kind) return copy;
        var allowed = (IsAclChecked ? Source.Mode : 0) | ~Modes.O77;
        return copy with { Mode = copy.Mode & allowed, Uncopied = copy.Uncopied | UncopiedAttributes.AccessList };
    }

    /// <summary>The entry of one side as it was when it was agreed on.</summary>
    public Entry AsSeen(in Stamp side) => new()
    {
        Path = Path, Kind = Kind, Size = Size, Target = Target, Headers = Headers, Inode = side.Inode, Mtime = side.Mtime, Ctime = side.Ctime, Mode = side.Mode, Uid = side.Uid, Gid = side.Gid,
    };

    /// <summary>The entry as the source had it. Its attributes are null if only a copy can tell them.</summary>
    public Entry AsSaved()
    {
        var attributes = Extra is { Xattrs.IsEmpty: false } ? Extra.Xattrs
            : XattrDigest.IsEmpty && IsAclChecked && !HasAcl ? Xattrs.None : null;
        var entry = AsSeen(Source) with
        {
            Mtime = IsUnfinished ? Destination.Mtime : Source.Mtime,
            Links = Links,
            Xattrs = attributes,
            Allocated = Extra?.Allocated ?? -1,
            Uncopied = Uncopied & ~UncopiedAttributes.OfRecord,
            Saved = this,
        };
        return attributes?.AccessList is { } list ? entry with { Mode = Acl.ModeWith(entry.Mode, list) } : WithSafeMode(entry);
    }

    /// <summary>
    /// Gives an entry of this row an inode number that only its hard links share. Real numbers are unique only in one
    /// file system, and the names of one file can be recorded at different times.
    /// </summary>
    /// <param name="entry">The entry.</param>
    /// <param name="identity">What else tells files apart, such as the birth time.</param>
    public Entry WithLinkGroup(Entry entry, long identity)
    {
        if (Links <= 1) return entry;
        var text = FormattableString.Invariant($"{Source.Inode} {Size} {entry.Mtime} {entry.Mode} {entry.Uid} {entry.Gid} {identity}");
        return entry with { Links = Links, Inode = BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes(text))) };
    }

    /// <summary>Whether the owner and mode of the source are real ones. Buckets and drives invent them.</summary>
    public bool KnowsOwner => Source.Ctime != 0 || (Uncopied & UncopiedAttributes.OwnerListed) != 0;

    /// <summary>
    /// The destination's entry with what the source had and the copy did not get: set-id bits, attributes, and owner and mode where the destination cannot keep them. A
    /// file that others changed since is returned as it is, because only the recorded content had them.
    /// </summary>
    public Entry WithUncopied(Entry copy)
    {
        // A directory that was there before the job can have an ACL of its own, which the source did not have.
        if (IsDirectory && IsAclChecked && !HasAcl && XattrDigest.IsEmpty && copy.Mode == Destination.Mode)
            copy = copy with { Xattrs = Xattrs.None };
        copy = WithSafeMode(WithOwner(copy));
        var setIds = IsDirectory ? 0 : Source.Mode & Entry.SetIds;
        var uncopied = Uncopied & ~UncopiedAttributes.OfRecord;
        if (Kind != copy.Kind || (setIds == 0 && uncopied == UncopiedAttributes.None)) return copy;
        var isRecorded = IsDirectory || (copy.IsFile && copy.Size == Size && copy.Mtime == Destination.Mtime);
        return isRecorded ? copy with { Mode = copy.Mode | setIds, Uncopied = uncopied } : copy;
    }

    // If the copy has the owner and mode that it got when it was placed, nobody has set them since.
    private Entry WithOwner(Entry copy)
    {
        if (!KnowsOwner || Kind != copy.Kind) return copy;
        if (copy.Uid == Destination.Uid && copy.Gid == Destination.Gid) copy = copy with { Uid = Source.Uid, Gid = Source.Gid };
        return copy.Mode == Destination.Mode ? copy with { Mode = IsDirectory ? Source.Mode : Source.Mode & ~Entry.SetIds } : copy;
    }

    /// <summary>Whether a file found under another name is this one, renamed, with the content it had: as far as the store tells, without reading it.</summary>
    public bool IsSurely(Entry found)
    {
        if (Kind != found.Kind || Source.Inode == 0 || Source.Inode != found.Inode || (Size != found.Size && !found.IsSizeUnknown) || Source.Mtime != found.Mtime) return false;
        // Where there is no status time, the number stands for the content itself.
        return Source.Ctime == found.Ctime && (found.Ctime == 0 || (Btime != 0 && Btime == found.Btime));
    }

    /// <summary>Whether a file of the destination is the recorded copy: others can have replaced it, and an undone run brought an earlier content back.</summary>
    public bool IsCopy(Entry found)
    {
        return Size == found.Size && Destination.Mtime == found.Mtime && (Destination.Inode == found.Inode || Destination.Inode == 0 || found.Inode == 0);
    }

    /// <summary>Whether a file that was replaced should have the recorded hash. What others or a killed run put there is a version too.</summary>
    /// <remarks>Another size with the recorded time is no edit: it is the copy, damaged. Over SFTP a disk shows only whole seconds.</remarks>
    public bool Describes(Entry? was) => was is null || IsCopy(was) || (was.Mtime == Destination.Mtime && was.Size != Size)
        || (was.Mtime == Destination.Mtime / 1_000_000_000 * 1_000_000_000 && IsCopy(was with { Mtime = Destination.Mtime }));

    /// <summary>Whether a copy has lost its end. An edit would have set its time, and left some content.</summary>
    public bool IsCutShort(Entry copy)
    {
        return copy.IsFile && copy.Size < Size && (copy.Size == 0 || copy.Mtime == Destination.Mtime);
    }

    /// <summary>Whether this is a directory.</summary>
    public bool IsDirectory => Kind == EntryKind.Directory;
}
