using System.Globalization;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// The directory <c>.holdfast</c> at the root of a store, with its content. Because users may be able to write to the root, it must belong to this user and be
/// closed to all others, where the file system keeps owners and permissions. Links and directories of others are refused. If it is known that Holdfast created the directory, its
/// owner and mode are restored, for example after <c>chown -R</c> over the whole tree.
/// </summary>
internal sealed class OwnDirectory(string store, string location, TreeRoot root, FileSystemTraits traits, LocalStoreOptions options) : IDisposable
{
    private const int MaxShown = 180;
    private static readonly TreePath Shown = TreePath.From(".holdfast");
    // Creating and renaming files locks their directory. With several directories, staging and publishing rarely wait for each other.
    private const int Lanes = 8;
    private const int NamesInTurn = 32;
    private const int OwnerOnly = Modes.O700;
    private const int WritableByOthers = (int)(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite);
    private const int FirstLogin = 1000;
    private readonly Lock _lock = new();
    private readonly byte[] _instance = Encoding.ASCII.GetBytes(options.NewId().ToString("N", CultureInfo.InvariantCulture));
    private Descriptor? _self;
    private Descriptor? _parts;
    private Descriptor? _part;
    private Descriptor? _temporary;
    private Descriptor? _swap;
    private Descriptor? _trash;
    private Descriptor? _chains;
    private Descriptor? _pending;
    private Descriptor? _spare;
    private Descriptor? _workspace;
    private long _counter;

    /// <summary>The directory itself. Created if it is missing.</summary>
    public Descriptor Self => _self ?? Once(ref _self, null, TreeNames.Own);

    /// <summary>
    /// The directory with what a run is working on: this one, or that of the part that it changes. Whoever takes a part over deletes what is there, so that files which an earlier
    /// run has prepared get no name any more.
    /// </summary>
    private Descriptor Part => options.Part is not { } part ? Self : _part ?? Once(ref _part, _parts ?? Once(ref _parts, Self, "parts"u8), Encoding.ASCII.GetBytes(part));

    /// <summary>Whether it is read although others may have changed it.</summary>
    public bool IsForeign { get; private set; }

    /// <summary>Whether other processes change other parts of the store.</summary>
    public bool IsDivided => options.Part is not null;

    /// <summary>Temporary files of all runs, with a directory for each.</summary>
    public Descriptor Temporary => _temporary ?? Once(ref _temporary, Part, "tmp"u8);

    /// <summary>Files that are between their temporary and their final name.</summary>
    public Descriptor Swap => _swap ?? Once(ref _swap, Part, "swap"u8);

    public Descriptor Trash => _trash ?? Once(ref _trash, Self, "trash"u8);

    /// <summary>Files that replace others in steps, under the paths that they get. The next run gives them these paths if the program ends in between.</summary>
    public Descriptor Pending => _pending ?? Once(ref _pending, Part, "pending"u8);

    /// <summary>The same as a tree; null if it does not exist.</summary>
    public TreeRoot? TryOpenPending()
    {
        if (_pending is null && TryOpenOfPart("pending"u8) is { } opened && Interlocked.CompareExchange(ref _pending, opened, null) is not null) opened.Dispose();
        return _pending is { } pending ? root.At(pending) : null;
    }

    /// <summary><see cref="Pending"/> as a tree. Created if it is missing.</summary>
    public TreeRoot PendingTree => root.At(Pending);

    /// <summary>The <see cref="SpareFiles"/>. Created if it is missing.</summary>
    public Descriptor Spare => _spare ?? Once(ref _spare, Part, "spare"u8);

    /// <summary>Whether there is a directory of <see cref="SpareFiles"/>.</summary>
    public bool HasSpare
    {
        get
        {
            if (_spare is null && TryOpenOfPart("spare"u8) is { } opened && Interlocked.CompareExchange(ref _spare, opened, null) is not null) opened.Dispose();
            return _spare is not null;
        }
    }

    /// <summary>Temporary files of this run, spread over a few directories. The name of a file says in which it is.</summary>
    public Descriptor Workspace => _workspace ?? OpenWorkspace();

    /// <summary>The trash as a tree.</summary>
    public TreeRoot TrashTree => root.At(Trash);

    /// <summary>The directory of <see cref="VersionChain"/>s, created if it is missing.</summary>
    public Descriptor Chains => _chains ?? Once(ref _chains, Self, ChainsName);

    /// <summary>The directory of <see cref="VersionChain"/>s as a tree; null if it does not exist.</summary>
    public TreeRoot? TryOpenChains()
    {
        if (_chains is null && TryOpenFolder(ChainsName) is { } opened && Interlocked.CompareExchange(ref _chains, opened, null) is not null) opened.Dispose();
        return _chains is { } chains ? root.At(chains) : null;
    }

    /// <summary>The temporary files as a tree.</summary>
    public TreeRoot TemporaryTree => root.At(Temporary);

    /// <summary>Inode number of the directory; 0 while it does not exist, and the highest number if it has none. It identifies the directory even if users move it.</summary>
    public ulong Inode { get; private set; }

    private static ReadOnlySpan<byte> ChainsName => "versions"u8;

    /// <summary>Name of this run's directory for temporary files.</summary>
    public ReadOnlySpan<byte> Instance => _instance;

    /// <summary>Returns an unused name for a temporary file.</summary>
    public byte[] NewTemporary(TreePath path)
    {
        var name = NewName(path, out var number);
        return [(byte)('0' + (number / NamesInTurn % Lanes)), (byte)'/', .. name];
    }

    /// <summary>Returns a unique name, which ends with the name of the file so that people recognize it.</summary>
    public byte[] NewName(TreePath path) => NewName(path, out _);

    private byte[] NewName(TreePath path, out long count)
    {
        count = Interlocked.Increment(ref _counter);
        var number = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{count:x}-"));
        var end = Math.Min(path.Name.Length, MaxShown);
        // Some file systems refuse incomplete characters.
        while (end > MaxShown - 4 && end < path.Name.Length && (path.Name[end] & 0xC0) == 0x80) end--;
        return [.. _instance[..12], (byte)'-', .. number, .. path.Name[..end]];
    }

    /// <summary>Opens the directory; null if it does not exist.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor? TryOpen()
    {
        lock (_lock)
        {
            if (_self is not null) return _self;
            var number = root.TryOpen(Shown, OpenFlags.Directory);
            if (number == -Errno.ENOENT) return null;
            return _self = Vetted(number, TreeNames.Own);
        }
    }

    /// <summary>Opens a folder of system files, which the caller closes; null if it does not exist.</summary>
    public Descriptor? TryOpenFolder(ReadOnlySpan<byte> name)
    {
        if (TryOpen() is not { } self) return null;
        var number = Open(self.Number, name);
        return number == -Errno.ENOENT ? null : Vetted(number, name);
    }

    private Descriptor? TryOpenOfPart(ReadOnlySpan<byte> name)
    {
        if (!IsDivided) return TryOpenFolder(name);
        var number = Open(Part.Number, name);
        return number == -Errno.ENOENT ? null : Vetted(number, name);
    }

    /// <summary>Opens a folder of system files, which the caller closes. Creates it durably if it is missing.</summary>
    public Descriptor MakeFolder(ReadOnlySpan<byte> name)
    {
        if (TryOpenFolder(name) is { } there) return there;
        var made = Make(Self.Number, name);
        var synced = root.Calls.FSync(Self.Number);
        if (synced >= 0) return made;
        made.Dispose();
        throw new SystemCallException("fsync", Shown, -synced);
    }

    /// <summary>Deletes a temporary file. If that fails, it is deleted when the store is locked the next time.</summary>
    /// <returns>Whether it is deleted.</returns>
    public bool Abandon(ReadOnlySpan<byte> temporary) => _workspace is not { } workspace || root.Calls.UnlinkAt(workspace.Number, temporary, 0) is >= 0 or -Errno.ENOENT;

    /// <summary>Creates this run's directory for temporary files again, if another run has deleted it.</summary>
    public void RenewWorkspace()
    {
        var now = MakeWorkspace();
        Interlocked.Exchange(ref _workspace, now)?.Dispose();
    }

    /// <summary>The current time by the clock of the file system, nanoseconds since 1970. Every later change has this status time or a later one.</summary>
    public long Moment() => Moment(Workspace);

    /// <summary>The same, read from one of the store's own directories.</summary>
    public long Moment(Descriptor directory)
    {
        SystemCallException.Check(root.Calls.UTimeNsAt(directory.Number, [], TimeSpec.Omit, TimeSpec.Now, At.EmptyPath), "utimensat", Shown);
        SystemCallException.Check(root.Calls.StatX(directory.Number, [], At.EmptyPath, EntryStat.Mask, out var stat), "statx", Shown);
        // Without status times, nothing is compared with this one.
        return stat.Changed.Total != 0 ? stat.Changed.Total : FileTimes.Of(options.Time.GetUtcNow());
    }

    /// <summary>Deletes the directory if it contains only unused directories of this instance. It is created again when needed.</summary>
    public void RemoveEmpty()
    {
        lock (_lock)
        {
            Close();
            var self = root.TryOpen(Shown, OpenFlags.Path | OpenFlags.Directory);
            if (self < 0) return;
            using (new Descriptor(root.Calls, self)) _ = root.Calls.UnlinkAt(self, "tmp"u8, At.RemoveDirectory);
            _ = root.Calls.UnlinkAt(root.Number, TreeNames.Own, At.RemoveDirectory);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Close();

    /// <summary>Name of one of the directories for temporary files.</summary>
    public static byte[] Lane(int number) => [(byte)('0' + number)];

    /// <summary>Opens a directory in <c>.holdfast</c>. Creates it with its parents if it is missing.</summary>
    /// <returns>Null if one of the parents is not a directory.</returns>
    public static Descriptor? OpenOrMake(TreeRoot tree, TreePath place)
    {
        var number = tree.TryOpen(place, OpenFlags.Path | OpenFlags.Directory);
        if (number >= 0) return new Descriptor(tree.Calls, number);
        if (number is -Errno.ENOTDIR or -Errno.ELOOP) return null;
        if (number != -Errno.ENOENT || place.IsRoot) throw new SystemCallException("openat2", place, -number);
        // Most parents exist already, so the search starts with the nearest one.
        using var above = OpenOrMake(tree, place.Parent);
        if (above is null) return null;
        var made = tree.Calls.MkdirAt(above.Number, place.Name, OwnerOnly);
        number = made is >= 0 or -Errno.EEXIST
            ? tree.Calls.OpenAt2(above.Number, place.Name,
                new OpenHow { Flags = OpenFlags.Path | OpenFlags.Directory | OpenFlags.CloseOnExec, Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks })
            : made;
        return number is -Errno.ENOTDIR or -Errno.ELOOP ? null : new Descriptor(tree.Calls, SystemCallException.Check(number, "mkdirat", place));
    }

    private void Close()
    {
        for (var lane = 0; _workspace is not null && lane < Lanes; lane++) _ = root.Calls.UnlinkAt(_workspace.Number, Lane(lane), At.RemoveDirectory);
        if (_workspace is not null) _ = root.Calls.UnlinkAt(_temporary!.Number, _instance, At.RemoveDirectory);
        foreach (var descriptor in new[] { _workspace, _spare, _pending, _chains, _trash, _swap, _temporary, _part, _parts, _self }) descriptor?.Dispose();
        (_workspace, _spare, _pending, _chains, _trash, _swap, _temporary, _part, _parts, _self) = (null, null, null, null, null, null, null, null, null, null);
    }

    private Descriptor OpenWorkspace()
    {
        lock (_lock) return _workspace ??= MakeWorkspace();
    }

    private Descriptor MakeWorkspace()
    {
        var workspace = Make(Temporary.Number, _instance, isLasting: false);
        try
        {
            for (var lane = 0; lane < Lanes; lane++) Make(workspace.Number, Lane(lane), isLasting: false).Dispose();
            return workspace;
        }
        catch
        {
            workspace.Dispose();
            throw;
        }
    }

    private Descriptor Once(ref Descriptor? field, Descriptor? parent, ReadOnlySpan<byte> name)
    {
        lock (_lock) return field ??= Make(parent?.Number ?? root.Number, name);
    }

    private Descriptor Make(int parent, ReadOnlySpan<byte> name, bool isLasting = true)
    {
        var made = root.Calls.MkdirAt(parent, name, OwnerOnly);
        if (made != -Errno.EEXIST) SystemCallException.Check(made, "mkdirat", Shown);
        var descriptor = Vetted(Open(parent, name), name, isLasting, isNew: made >= 0);
        if (made >= 0) RemoveAcls(descriptor);
        return descriptor;
    }

    // Temporary files would inherit a default ACL of the parent directory, which becomes effective when their mode is set.
    private void RemoveAcls(Descriptor directory)
    {
        foreach (var acl in new[] { "system.posix_acl_default", "system.posix_acl_access" })
        {
            _ = root.Calls.FRemoveXattr(directory.Number, Encoding.ASCII.GetBytes(acl));
        }
    }

    /// <summary>Restores the owner and mode of a directory that Holdfast created.</summary>
    /// <returns>Whether this process has the permission.</returns>
    private bool TakeBack(Descriptor directory)
    {
        if (root.Calls.FChownAt(directory.Number, [], root.Calls.GetEuid(), -1, At.EmptyPath) < 0) return false;
        RemoveAcls(directory);
        return root.Calls.FChmod(directory.Number, OwnerOnly) >= 0;
    }

    private int Open(int parent, ReadOnlySpan<byte> name) => root.Calls.OpenAt2(parent, name, new OpenHow
    {
        Flags = OpenFlags.Directory | OpenFlags.NoFollow | OpenFlags.CloseOnExec,
        Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks | ResolveFlags.NoMagicLinks | ResolveFlags.NoCrossDevice,
    });

    private Descriptor Vetted(int number, ReadOnlySpan<byte> name, bool isLasting = true, bool isNew = false)
    {
        if (number is -Errno.ELOOP or -Errno.ENOTDIR or -Errno.EXDEV) throw Foreign(name, "it is not a directory of this file system");
        var descriptor = new Descriptor(root.Calls, SystemCallException.Check(number, "openat2", Shown));
        try
        {
            SystemCallException.Check(root.Calls.StatX(descriptor.Number, [], At.EmptyPath, EntryStat.Mask, out var stat), "statx", Shown);
            if (stat.Device != root.Device) throw Foreign(name, "it is on another file system");
            // A default ACL of the parent, or the umask, can take rights from the owner too.
            var isNarrowed = isNew && (stat.Mode & Modes.O777) is var mode && mode != OwnerOnly && (mode & ~OwnerOnly) == 0;
            var problem = !traits.KeepsModes ? null
                : stat.Uid != (traits.NewOwner ?? (uint)root.Calls.GetEuid()) ? string.Create(CultureInfo.InvariantCulture, $"it belongs to user {stat.Uid}, not to the user that runs Holdfast")
                : isNarrowed && TakeBack(descriptor) ? null
                : (stat.Mode & Modes.O777) != OwnerOnly ? $"its mode is {Convert.ToString(stat.Mode & Modes.O777, 8)}, not 700" : null;
            // Inode numbers are reused, but not together with the same birth time.
            var identity = isLasting && (stat.Mask & StatXFlags.BirthTime) != 0 ? string.Create(CultureInfo.InvariantCulture, $"{stat.Inode}-{stat.Born.Total}") : null;
            if (problem is null && identity is not null && options.Writable) options.OwnDirectories?.Add(identity);
            // A copy by root, or the disk of a machine whose service had another number. No user can have changed it.
            if (options.AdoptsCopy && identity is not null && (stat.Mode & WritableByOthers) == 0 && (stat.Uid < FirstLogin || stat.Uid == root.Calls.GetEuid()))
            {
                options.OwnDirectories?.Add(identity);
                if (name.SequenceEqual(TreeNames.Own)) AdoptFolders(descriptor);
            }
            if (problem is not null && options is { ReadsForeign: true, Writable: false })
                IsForeign |= name.SequenceEqual(TreeNames.Own);
            else if (problem is not null && (identity is null || options.OwnDirectories?.Holds(identity) != true || (options.Writable && !TakeBack(descriptor))))
                throw Foreign(name, problem);
            if (name.SequenceEqual(TreeNames.Own)) Inode = stat.Inode == 0 ? ulong.MaxValue : stat.Inode;
            return descriptor;
        }
        catch
        {
            descriptor.Dispose();
            throw;
        }
    }

    private void AdoptFolders(Descriptor self)
    {
        foreach (var name in DirectoryReader.Names(root.Calls, self, Shown))
        {
            if (Open(self.Number, name) is >= 0 and var number) Vetted(number, name).Dispose();
        }
    }

    private Engine.Abstractions.StoreException Foreign(ReadOnlySpan<byte> name, string cause) => new(
        store, Shown, Engine.Abstractions.StoreFault.Refused,
        string.Create(CultureInfo.InvariantCulture,
            $"'{TreePath.Show(name)}' cannot be used as the store's own directory: {cause}. Look at {Place}. If Holdfast made it, repair it with: find {Place} -maxdepth 1 -type d -exec chown {root.Calls.GetEuid()} {{}} + -exec chmod 700 {{}} + ; otherwise move it elsewhere"));

    private string Place => ShellWord.Of($"{location.TrimEnd('/')}/{Shown}");
}
