using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>
/// What a process that copies a database holds before it looks into it: the directory, the file itself and the place of the copy, found
/// without following links. From then on names are looked up in held directories alone, and the process is the owner's and no longer root's,
/// so that whatever somebody put beside the database is read with no more rights than theirs.
/// </summary>
public sealed class CaptureSite : IDisposable
{
    /// <summary>Name of what is set aside.</summary>
    public const string AsideName = "aside";

    private const int MaxAclSize = 64 << 10;
    private const int Nobody = 65534;
    private const int WritableByGroup = 0x10; // 0020
    private const int WritableByAll = 0x02; // 0002
    private static readonly RestartingCalls Calls = new RestartingCalls(LinuxSystemCalls.Instance);
    private readonly List<IDisposable> _held = [];
    private bool _hasOtherNames;

    private CaptureSite()
    {
    }

    /// <summary>The directory that holds the database; it can be searched, not listed.</summary>
    public int Directory { get; private set; }

    /// <summary>The database's name there.</summary>
    public ReadOnlyMemory<byte> Name { get; private set; }

    /// <summary>The database's own file, open for reading. Closing it would drop all locks of this process on it.</summary>
    public int File { get; private set; }

    /// <summary>The directory of the copy.</summary>
    public int Staging { get; private set; }

    /// <summary>The log of a database of root's, if this process can no longer open it. Its files can then only be set aside.</summary>
    public int? PrivateLog { get; private set; }

    /// <summary>Holds everything, and becomes the owner where we may be somebody else.</summary>
    /// <exception cref="CaptureException">It is not the file that was seen, or it is not to be trusted.</exception>
    public static CaptureSite Open(CaptureRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var site = new CaptureSite();
        try
        {
            site.Hold(request);
            return site;
        }
        catch (SystemCallException failure)
        {
            site.Dispose();
            throw new CaptureException(failure.Error is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP ? CaptureFault.Changed : CaptureFault.Refused, failure.Message);
        }
    }

    /// <summary>Holds a database that is read by this process as the user that it is.</summary>
    /// <param name="root">The root of the store.</param>
    /// <param name="path">The name of the database below it.</param>
    /// <param name="inode">The number of the file that was seen there.</param>
    /// <param name="staging">An open directory for copies.</param>
    /// <param name="isConfined">Whether this process has few rights although it runs as root.</param>
    /// <exception cref="CaptureException">It is not the file that was seen, or it is not to be trusted.</exception>
    internal static CaptureSite OpenAsThisUser(TreeRoot root, TreePath path, ulong inode, int staging, bool isConfined)
    {
        var site = new CaptureSite();
        try
        {
            var (file, directory) = site.Hold(root, path, inode);
            site.Staging = staging;
            site.CheckOwn(DatabaseFiles.Log);
            if (!isConfined && Calls.GetEuid() == 0 && FindReader(file, directory) is { } reader)
                throw new CaptureException(CaptureFault.Refused, string.Create(System.Globalization.CultureInfo.InvariantCulture,
                    $"can be changed by user or group {(reader.User == Nobody ? reader.Group : reader.User)}, and is not read as root on a kernel without Landlock; merging runs as the owner of the directory of the merged databases, so let a user own it who can read them all"));
            return site;
        }
        catch (Exception failure)
        {
            site.Dispose();
            if (failure is not SystemCallException call) throw;
            throw new CaptureException(call.Error is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP ? CaptureFault.Changed : CaptureFault.Refused, call.Message);
        }
    }

    /// <summary>Whether nobody has the database open, and all that was committed is in its file.</summary>
    public bool IsUnused()
    {
        var (start, length) = DatabaseFiles.Locks;
        if (Calls.TestLock(File, start, length) != 0) return false;
        foreach (var suffix in (byte[][])[[.. DatabaseFiles.Log], [.. DatabaseFiles.Journal]])
        {
            var result = Calls.StatX(Directory, [.. Name.Span, .. suffix], At.SymlinkNoFollow, EntryStat.Mask, out var stat);
            if (!EntryStat.IsNothing(result) && (result < 0 || stat.Size > DatabaseFiles.LogHeaderSize)) return false;
        }
        return true;
    }

    /// <summary>Whether another process uses the shared memory that has this descriptor.</summary>
    public static bool IsAttached(int shared) => Calls.TestLock(shared, DatabaseFiles.AttachedLock, 1) > 0;

    /// <summary>Whether the file with this descriptor has lost its name.</summary>
    public static bool IsDeleted(int file) => Calls.StatX(file, [], At.EmptyPath, EntryStat.Mask, out var stat) < 0 || stat.Links == 0;

    /// <summary>Whether the database is in WAL mode.</summary>
    public bool HasLogFormat()
    {
        Span<byte> format = stackalloc byte[1];
        return Calls.PRead(File, format, DatabaseFiles.FormatAt) == 1 && format[0] == DatabaseFiles.LogFormat;
    }

    /// <summary>Whether it has at most <see cref="DatabaseFiles.SmallBytes"/>.</summary>
    public bool IsSmall() => Calls.StatX(File, [], At.EmptyPath, EntryStat.Mask, out var stat) >= 0 && stat.Size <= DatabaseFiles.SmallBytes;

    /// <summary>Bytes of the log of the database; 0 if it has none.</summary>
    public long LogSize() => SizeOf(DatabaseFiles.Log);

    /// <summary>Free bytes on the disk of the database.</summary>
    /// <exception cref="CaptureException">They cannot be read.</exception>
    public long FreeSpace() => Calls.FStatFs(File, out var stat) < 0 ? throw new CaptureException(CaptureFault.Failed, "the free space of its disk cannot be read") : (long)stat.BlocksAvailable * stat.FragmentSize;

    /// <summary>What the files of the database look like, as one text: it changes with their content.</summary>
    /// <param name="newest">When the newest of them was modified, in nanoseconds since 1970.</param>
    public string Stamp(out long newest)
    {
        var seen = Look();
        newest = seen.Select(file => file.Modified).DefaultIfEmpty().Max();
        return string.Join(' ', seen.Select(file => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{file.Inode:x}-{file.Size:x}-{file.Modified:x}-{file.Changed:x}")));
    }

    /// <summary>
    /// Copies the database and what belongs to it, file by file, into the directory of the copy, to be recovered there:
    /// a change of it was cut off, or its application keeps it locked.
    /// </summary>
    /// <param name="time">The clock.</param>
    /// <param name="beat">Called now and then while it goes on.</param>
    /// <param name="canLock">Whether it can be read with a lock if this fails. It is then given up sooner.</param>
    /// <param name="isRescue">See <see cref="DatabasePlace.IsRescue"/>.</param>
    /// <returns>False for a copy that only a rescue accepts.</returns>
    /// <exception cref="CaptureException">No copy is known to be consistent, or something could not be copied.</exception>
    public bool SetAside(TimeProvider time, Action beat, bool canLock = false, bool isRescue = false)
    {
        ArgumentNullException.ThrowIfNull(time);
        CheckOwn(DatabaseFiles.Journal);
        var copy = new UnlockedCopy(Calls, this, beat);
        try { return copy.Make(time, TimeSpan.FromSeconds(canLock ? 1 : 5), isRescue); }
        catch (IOException failure)
        {
            copy.Remove();
            if (failure is SystemCallException call) throw Failed(call);
            throw;
        }
    }

    /// <summary>Throws if the name is that of another file by now, to which the log and journal then belong.</summary>
    public void CheckNotReplaced()
    {
        _ = EntryStat.Of(Calls, File, TreePath.Root, out var held);
        if (Look() is not [var named, ..] || named.Inode != held.Inode)
            throw new CaptureException(CaptureFault.Changed, "it was replaced by another file");
    }

    /// <summary>Opens a file beside the database for reading, for as long as the process lives: closing it would drop all locks of this process on it.</summary>
    /// <param name="suffix">What stands behind the name of the database.</param>
    /// <returns>Its descriptor; a negative number if that is not possible.</returns>
    public int OpenBeside(string suffix)
    {
        var number = Calls.OpenAt2(Directory, [.. Name.Span, .. Encoding.ASCII.GetBytes(suffix)], new OpenHow { Flags = OpenFlags.ReadOnly | OpenFlags.NoFollow | OpenFlags.NonBlocking | OpenFlags.CloseOnExec });
        return number < 0 || EntryStat.Of(Calls, Keep(new Descriptor(Calls, number)).Number, TreePath.Root, out _).IsFile ? number : -1;
    }

    /// <summary>Writes the pages of a database that have to be read from its log.</summary>
    /// <param name="pageSize">Bytes of a page.</param>
    /// <param name="pageCount">Pages of the database.</param>
    /// <param name="numbers">Numbers of the pages, in ascending order.</param>
    /// <param name="read">Reads a page.</param>
    /// <returns>Reads the database as it is copied: from the pages that were written, and from its file.</returns>
    /// <exception cref="CaptureException">There is no room, or it failed for another reason.</exception>
    public Func<Span<byte>, long, int> WritePages(int pageSize, long pageCount, IReadOnlyCollection<uint> numbers, Action<uint, byte[]> read)
    {
        try
        {
            LoggedPages.Write(Calls, Staging, pageSize, pageCount, numbers, read);
            var name = TreePath.From(CaptureRequest.CopyName);
            var how = new OpenHow { Flags = OpenFlags.ReadOnly | OpenFlags.NoFollow | OpenFlags.CloseOnExec };
            var file = new Descriptor(Calls, SystemCallException.Check(Calls.OpenAt2(Staging, name.Bytes, how), "openat2", name));
            var pages = Keep(LoggedPages.Read(Calls, file, EntryStat.Of(Calls, file.Number, name, out _).Size));
            return (buffer, offset) => pages.ReadWith(File, buffer, offset);
        }
        catch (SystemCallException failure) { throw Failed(failure); }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var held in Enumerable.Reverse(_held)) held.Dispose();
    }

    private static CaptureException Failed(SystemCallException failure) => new(failure.Error is Errno.ENOSPC or Errno.EDQUOT ? CaptureFault.Full : CaptureFault.Failed, failure.Message);

    private void Hold(CaptureRequest request)
    {
        var place = request.Place;
        var root = Keep(TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(place.Root), place.Mounts));
        var (stat, above) = Hold(root, place.Path, place.Inode, request.IsClosed);
        if (request.IsClosed)
        {
            // Only the open file is read from now on, which needs no rights.
            if (Calls.GetEuid() == 0 && FindReader(stat, above) is { } user) UserSwitch.Become(user.User, user.Group);
            return;
        }
        var staging = Keep(TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(request.Staging), MountRule.Skip));
        Staging = staging.Number;
        var log = FindReader(stat, above) is { User: Nobody } ? HoldLogLike(stat) : null;
        Become(stat, above);
        PrivateLog = log is not null && IsDenied(DatabaseFiles.Log) ? log : null;
        if (PrivateLog is null) CheckReadable([.. DatabaseFiles.Log]);
        CheckReadable([.. DatabaseFiles.Journal]);
        CheckOwn(DatabaseFiles.Log);
    }

    // The database may have been changed under another name since a log or journal was left under this one.
    private void CheckOwn(ReadOnlySpan<byte> suffix)
    {
        if (!_hasOtherNames || SizeOf(suffix) == 0) return;
        if (OpenBeside(Encoding.ASCII.GetString(DatabaseFiles.Shared)) is not (>= 0 and var shared) || !IsAttached(shared))
            throw new CaptureException(CaptureFault.Refused, $"has several hard links, and its file {Encoding.ASCII.GetString(suffix)} may be of another time; remove the other names, or open it under this one");
    }

    private long SizeOf(ReadOnlySpan<byte> suffix) => Calls.StatX(Directory, [.. Name.Span, .. suffix], At.SymlinkNoFollow, EntryStat.Mask, out var stat) < 0 ? 0 : (long)stat.Size;

    // SQLite gives a log the owner and mode of its database. With the same ACL too, everyone who can read the database can read the log.
    private int? HoldLogLike(in StatX database)
    {
        if (OpenBeside(Encoding.ASCII.GetString(DatabaseFiles.Log)) is not (>= 0 and var number)) return null;
        _ = EntryStat.Of(Calls, number, TreePath.Root, out var log);
        return (log.Uid, log.Gid, log.Mode, log.Links) == (database.Uid, database.Gid, database.Mode, 1) && ((log.Mode & Modes.O77) == 0 || HaveSameAcl(number, File)) ? number : null;
    }

    private static bool HaveSameAcl(int one, int other)
    {
        var (first, second) = (new byte[MaxAclSize], new byte[MaxAclSize]);
        var length = Calls.FGetXattr(one, "system.posix_acl_access"u8, first);
        return length is >= 0 or -Errno.ENODATA or -Errno.EOPNOTSUPP
            && length == Calls.FGetXattr(other, "system.posix_acl_access"u8, second)
            && first.AsSpan().SequenceEqual(second);
    }

    private bool IsDenied(ReadOnlySpan<byte> suffix)
    {
        var number = Calls.OpenAt2(Directory, [.. Name.Span, .. suffix], new OpenHow { Flags = OpenFlags.ReadOnly | OpenFlags.NoFollow | OpenFlags.NonBlocking | OpenFlags.CloseOnExec });
        if (number >= 0) new Descriptor(Calls, number).Dispose();
        return number == -Errno.EACCES;
    }

    // With more rights, a planted file would be read.
    private void CheckReadable(byte[] suffix)
    {
        if (IsDenied(suffix) && SizeOf(suffix) > 0)
            throw new CaptureException(CaptureFault.Refused, $"its file {Encoding.ASCII.GetString(suffix)} is closed to the user who reads the database; give it the owner, mode and ACL of the database, or let only root write to its directory");
    }

    private (StatX File, StatX Directory) Hold(TreeRoot root, TreePath path, ulong inode, bool isClosed = false)
    {
        var directory = Keep(root.OpenParent(path));
        var file = Keep(root.At(directory).Hold(TreePath.Trusted(path.Name.ToArray())));
        _ = EntryStat.Of(Calls, file.Number, path, out var stat);
        _ = EntryStat.Of(Calls, directory.Number, path.Parent, out var above);
        if (stat.Type != FileType.Regular || stat.Inode != inode) throw new CaptureException(CaptureFault.Changed, "it was replaced by another file");
        _hasOtherNames = stat.Links > 1;
        byte[][] suffixes = isClosed ? [] : [[.. DatabaseFiles.Log], [.. DatabaseFiles.Journal], [.. DatabaseFiles.Shared]];
        foreach (var suffix in suffixes) CheckBeside(directory, path, stat, suffix);
        // Opened while we may: later it must never be closed, nor another one taken for it.
        using (var descriptorReopener = DescriptorReopener.Open(Calls)) File = Keep(descriptorReopener.Read(file, path)).Number;
        (Directory, Name) = (directory.Number, path.Name.ToArray());
        return (stat, above);
    }

    private static void CheckBeside(Descriptor directory, TreePath path, in StatX database, byte[] suffix)
    {
        SystemCallException.Check(EntryStat.Look(Calls, directory.Number, [.. path.Name, .. suffix], path, 0, out var found), "statx", path);
        // 'cp -al' links all files of a database. SQLite gives them one owner and mode, which a planted secret does not have.
        if (database.Links > 1 && found is { IsFile: true } && (found.Uid, found.Gid, found.Mode) == ((int)database.Uid, (int)database.Gid, database.Mode & Modes.O7777)) return;
        // A journal without a name is being deleted.
        if (found is not null and not { IsFile: true, Links: 0 or 1 })
            throw new CaptureException(CaptureFault.Refused, $"its file {Encoding.ASCII.GetString(suffix)} is not a regular file with a single name");
    }

    private List<(ulong Inode, ulong Size, long Modified, long Changed)> Look()
    {
        var seen = new List<(ulong, ulong, long, long)>();
        foreach (var suffix in (byte[][])[[], [.. DatabaseFiles.Log], [.. DatabaseFiles.Journal]])
        {
            var result = Calls.StatX(Directory, [.. Name.Span, .. suffix], At.SymlinkNoFollow, EntryStat.Mask, out var stat);
            if (EntryStat.IsNothing(result)) continue;
            SystemCallException.Check(result, "statx", TreePath.Root);
            seen.Add((stat.Inode, stat.Size, stat.Modified.Total, stat.Changed.Total));
        }
        return seen;
    }

    private void Become(in StatX file, in StatX directory)
    {
        if (Calls.GetEuid() != 0 || FindReader(file, directory) is not { } reader) return;
        var groups = GroupsOf(reader, directory);
        // Where anybody may put things, anybody could have the capability used on a planted file.
        var isEnough = reader.User == Nobody || (Allows(file, AccessKinds.Read) && Allows(directory, AccessKinds.Enter));
        // The log of a shared database belongs to the user whose program has opened it, and may be closed to the owner.
        if (isEnough && FindLog() is { Uid: not 0 } log && !Allows(log, AccessKinds.Read))
        {
            reader = ((int)log.Uid, (int)log.Gid);
            groups = GroupsOf(reader, directory);
        }
        SystemCallException.Check(Calls.FChownAt(Staging, [], reader.User, reader.Group, At.EmptyPath), "fchownat", TreePath.Root);
        if (isEnough) UserSwitch.Become(reader.User, reader.Group, groups);
        else UserSwitch.BecomeReader(reader.User, reader.Group, groups);

        // Users must not get the capability by closing their own files.
        bool Allows(StatX entry, AccessKinds access) => entry.Uid == reader.User
            || ((entry.Mode >> (entry.Gid == reader.Group || groups.Contains((int)entry.Gid) ? 3 : 0)) & (int)access) != 0;
    }

    private StatX? FindLog()
    {
        foreach (var suffix in (byte[][])[[.. DatabaseFiles.Log], [.. DatabaseFiles.Journal]])
        {
            if (Calls.StatX(Directory, [.. Name.Span, .. suffix], At.SymlinkNoFollow, EntryStat.Mask, out var stat) >= 0 && stat.Size > 0) return stat;
        }
        return null;
    }

    private static int[] GroupsOf((int User, int Group) reader, in StatX directory)
    {
        int[] member = new SystemAccounts().UserName(reader.User) is { } name ? UserSwitch.GroupsOf(name, reader.Group) : [];
        // A user of a container has no account here, but has made a file where only the directory's group can.
        var isOfGroup = (directory.Mode & (WritableByGroup | WritableByAll)) == WritableByGroup && directory.Gid != 0;
        return isOfGroup ? [.. member, (int)directory.Gid] : member;
    }

    // A database of root's is read as those who could plant what is read with it: the owner of its directory, or nobody in the directory's group. Null for root.
    private static (int User, int Group)? FindReader(in StatX file, in StatX directory)
    {
        var user = (int)(file.Uid != 0 ? file.Uid : directory.Uid);
        if (user != 0) return (user, GroupOf(user));
        var byGroup = (directory.Mode & WritableByGroup) != 0 && directory.Gid != 0;
        if (!byGroup && (directory.Mode & WritableByAll) == 0) return null;
        return (Nobody, byGroup ? (int)directory.Gid : Nobody);
    }

    /// <summary>The group that a user acts with.</summary>
    internal static int GroupOf(int user)
    {
        var accounts = new SystemAccounts();
        return accounts.UserName(user) is { } name ? accounts.GroupOfUser(name) ?? Nobody : Nobody;
    }

    private T Keep<T>(T held)
        where T : IDisposable
    {
        _held.Add(held);
        return held;
    }
}
