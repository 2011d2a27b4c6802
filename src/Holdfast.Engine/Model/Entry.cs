namespace Holdfast.Engine.Model;

/// <summary>What kind of thing a name stands for.</summary>
public enum EntryKind : byte
{
    /// <summary>A regular file.</summary>
    File = 1,

    /// <summary>A directory.</summary>
    Directory = 2,

    /// <summary>A symbolic link; never followed.</summary>
    Symlink = 3,

    /// <summary>FIFO, socket or device: never opened, never copied. See <see cref="SpecialFile"/>.</summary>
    Special = 4,
}

/// <summary>One file, directory or link as a store listed it at one moment.</summary>
public sealed record Entry
{
    /// <summary>The setuid and setgid bits of a mode (06000).</summary>
    public const int SetIds = Modes.O6000;

    /// <summary>The smallest hole in a file.</summary>
    public const int HoleSize = 4096;

    /// <summary>Where it stands in its store.</summary>
    public required TreePath Path { get; init; }

    /// <summary>What it is.</summary>
    public required EntryKind Kind { get; init; }

    /// <summary>Bytes of content; 0 for everything but files.</summary>
    public long Size { get; init; }

    /// <summary>Whether nobody knows the size before the content is read (a document that is made when it is asked for); <see cref="Size"/> is what it last was, or 0.</summary>
    public bool IsSizeUnknown { get; init; }

    /// <summary>
    /// Whether a program makes the content anew for each reader, as for a dump. Size and time then say nothing about
    /// it, and two readers may get different bytes.
    /// </summary>
    public bool IsGenerated { get; init; }

    /// <summary>Bytes the store really keeps for it, when known (a sparse file keeps fewer than <see cref="Size"/>); -1 when not.</summary>
    public long Allocated { get; init; } = -1;

    /// <summary>Bytes of content without the holes of a sparse file, as far as they are known.</summary>
    public long Data => Allocated >= 0 && Allocated < Size ? Allocated : Size;

    /// <summary>Whether it is a file with holes, or one that its file system has compressed.</summary>
    public bool IsSparse => Allocated >= 0 && Size - Allocated >= HoleSize;

    /// <summary>Modification time, nanoseconds since 1970-01-01 UTC.</summary>
    public long Mtime { get; init; }

    /// <summary>Status-change time, nanoseconds since 1970-01-01 UTC; 0 where the store has none.</summary>
    public long Ctime { get; init; }

    /// <summary>When the object was made, nanoseconds since 1970-01-01 UTC; 0 where the store does not tell. A number that is used again has another one.</summary>
    public long Btime { get; init; }

    /// <summary>Permission bits and set-id and sticky bits: the low 12 bits of a POSIX mode.</summary>
    public int Mode { get; init; }

    /// <summary>Owner's number.</summary>
    public int Uid { get; init; }

    /// <summary>Group's number.</summary>
    public int Gid { get; init; }

    /// <summary>Number that stays with the object over renames (inode, file id hash); 0 where the store has none.</summary>
    public ulong Inode { get; init; }

    /// <summary>Number of names the object has; 1 where the store does not know.</summary>
    public int Links { get; init; } = 1;

    /// <summary>Where a symbolic link points: bytes, as written in the link. Also describes a <see cref="SpecialFile"/>.</summary>
    public ReadOnlyMemory<byte> Target { get; init; }

    /// <summary>
    /// Of an object on a server: the headers it is served with, such as <c>content-type</c>, and its user metadata; one <c>name: value</c> a line. Empty for files, and for
    /// objects without any.
    /// </summary>
    public string Headers { get; init; } = "";

    /// <summary>Extended attributes, when they were asked for; null means "not looked at".</summary>
    public Xattrs? Xattrs { get; init; }

    /// <summary>Of a copy: what the source had and the copy does not keep, as far as it is recorded.</summary>
    public UncopiedAttributes Uncopied { get; init; }

    /// <summary>The record that it was made from; null for an entry of a store.</summary>
    public BaselineEntry? Saved { get; init; }

    /// <summary>
    /// Whether it has other names that become hard links to its copy. Those of symbolic links and special files are
    /// only recorded, and a restore joins them.
    /// </summary>
    public bool SharesCopy => Links > 1 && (IsFile || (!IsDirectory && Saved is not null));

    /// <summary>Of a copy: whether its source is recorded to have had an ACL, which the copy is not known to have.</summary>
    public bool LacksAcl => Uncopied.HasFlag(UncopiedAttributes.AccessList) && Xattrs is not { ContainsAcl: true };

    /// <summary>Whether it is marked immutable or append-only: then nobody can change its metadata.</summary>
    public bool IsImmutable { get; init; }

    /// <summary>
    /// Whether no program could write to the file when it was opened, and its last change was long enough ago that any later one shows in its times. Listings do not
    /// tell.
    /// </summary>
    public bool HasNoWriters { get; init; }

    /// <summary>Whether it is a database that is read without an integrity check. Readers set it for closed databases; callers set it to open a damaged one that is in use.</summary>
    public bool IsUncheckedDatabase { get; init; }

    /// <summary>Whether it is a database that was written to while its copy was made: its modification time lies between those before and after.</summary>
    public bool IsOvertaken { get; init; }

    /// <summary>True for a directory on which another file system is mounted.</summary>
    public bool IsMountPoint { get; init; }

    /// <summary>True for a mount point that is not entered. Its attributes belong to the other file system, and cannot be read.</summary>
    public bool IsSkippedMount => IsMountPoint && Unlisted is not null;

    /// <summary>True for a mount point whose file system has no stored data, such as /proc, and for the top of a <see cref="SourceList"/>.</summary>
    public bool IsVirtual { get; init; }

    /// <summary>
    /// For a directory: why what lies below it could not be listed, or null when it was listed in full. Everything below
    /// such a directory is unknown, which is not the same as absent: nothing may be deleted because of it.
    /// </summary>
    public string? Unlisted { get; init; }

    /// <summary>True if it is <see cref="Unlisted"/> by an error, and not as a skipped mount point.</summary>
    public bool IsUnreadable => Unlisted is not null && !IsMountPoint;

    /// <summary>For the top directory: which files are only listed as links, because their content cannot be read; null if there are none.</summary>
    public string? LinksOnly { get; init; }

    /// <summary>
    /// Whether only the name is known, because the entry could not be examined (<see cref="Unlisted"/> says why) or vanished while it was listed
    /// (<see cref="Unlisted"/> is null). It and everything below it is unknown.
    /// </summary>
    public bool IsUnexamined { get; init; }

    /// <summary>
    /// Lists a name that could not be examined. It is listed both as a directory and as something else: the kind determines the place in the canonical order,
    /// and nothing that was recorded under the name may seem to be missing.
    /// </summary>
    public static IReadOnlyList<Entry> Unexamined(TreePath path, string reason) =>
    [
        new Entry { Path = path, Kind = EntryKind.Special, IsUnexamined = true, Unlisted = reason },
        new Entry { Path = path, Kind = EntryKind.Directory, IsUnexamined = true, Unlisted = reason },
    ];

    /// <summary>What is written to a store: without the ACL and with a limited mode, if the store keeps no ACLs.</summary>
    public Entry ForStore(bool keepsAcls) => Xattrs is { HasAcl: true } own && !(keepsAcls && own.ContainsAcl)
        ? this with { Mode = own.LimitMode(Mode), Xattrs = own.WithoutAcl() }
        : this;

    /// <summary>What is written to a store as a new entry: with no more access than this one gives.</summary>
    public Entry ForStore(Fidelity store)
    {
        // Directories get their ACLs when they are finished.
        return store.LimitForGroup(ForStore(store.KeepsAcls() && !IsDirectory));
    }

    /// <summary>Whether this is a directory.</summary>
    public bool IsDirectory => Kind == EntryKind.Directory;

    /// <summary>Whether this is a regular file.</summary>
    public bool IsFile => Kind == EntryKind.File;

    /// <inheritdoc/>
    public override string ToString() => IsDirectory ? $"{Path}/" : Path.ToString();
}
