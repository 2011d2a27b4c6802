using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// The root of a tree, opened once. Every name below it is resolved by openat2 without following any link and without
/// leaving the tree; a kernel that lacks the call is refused, there is no weaker way.
/// </summary>
internal sealed class TreeRoot : IDisposable
{
    // The kernel takes 4,095 bytes at a time; longer paths are resolved in hops.
    private const int HopLength = 4000;
    // So much of a marker holds its UUID.
    private const int MarkerStart = 256;
    private const ulong SearchOnly = OpenFlags.Path | OpenFlags.CloseOnExec;
    private readonly ulong _resolve;
    private readonly Descriptor _descriptor;
    private readonly MountProbe _mountProbe;
    private HashSet<ulong>? _virtual;
    private volatile Locality _locality;

    private enum Locality
    {
        Unknown,
        Local,
        Other,
    }

    private TreeRoot(ISystemCalls calls, Descriptor descriptor, ulong device, MountRule mounts, TimeSpan mountPatience)
    {
        (Calls, _descriptor, Device, Mounts, _mountProbe) = (calls, descriptor, device, mounts, new MountProbe(calls, mountPatience));
        MountPatience = mountPatience;
        _resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks | ResolveFlags.NoMagicLinks | (mounts == MountRule.Skip ? ResolveFlags.NoCrossDevice : 0);
    }

    /// <summary>The calls everything in this tree goes through.</summary>
    public ISystemCalls Calls { get; }

    /// <summary>The open root directory.</summary>
    public int Number => _descriptor.Number;

    /// <summary>The device the root lies on.</summary>
    public ulong Device { get; }

    /// <summary>Whether other file systems inside are entered.</summary>
    public MountRule Mounts { get; }

    /// <summary>How long other file systems inside may take to answer.</summary>
    private TimeSpan MountPatience { get; }

    /// <summary>Whether what is mounted on a name in an open directory answers. Only where other file systems are entered can one keep everything waiting.</summary>
    public bool Answers(int directory, ReadOnlySpan<byte> name) => Mounts != MountRule.Include || _mountProbe.Answers(directory, name);

    /// <summary>The snapshots in which names are opened, which are closed with the tree; null for none.</summary>
    public FrozenTree? Frozen { get; set; }

    /// <summary>Mount points that are not entered, although others are.</summary>
    public IReadOnlySet<TreePath> SkippedMounts { get; set; } = new HashSet<TreePath>();

    /// <summary>Mount points that are entered, although others are not; null for none.</summary>
    public SelfMounts? SelfMounts { get; set; }

    /// <summary>Whether an entry on some device is a mount point that is not entered.</summary>
    public bool Skips(Entry entry, ulong device) => entry.IsMountPoint
        && (Mounts == MountRule.Skip ? device != Device || SelfMounts?.Has(entry.Path) != true : SkippedMounts.Contains(entry.Path));

    /// <summary>A mount point as it is listed where other file systems are not entered.</summary>
    /// <param name="entry">The directory.</param>
    /// <param name="device">The device of the file system that is mounted on it.</param>
    public Entry Skipped(Entry entry, ulong device)
    {
        _virtual ??= VirtualFileSystems.Read(Calls);
        return EntryStat.WithTrouble(entry, TreeNames.OtherFileSystem) with { IsVirtual = _virtual.Contains(device) };
    }

    /// <summary>Whether the tree's own file system is one of this machine, which always knows the state of its files.</summary>
    public bool IsLocal
    {
        get
        {
            if (_locality == Locality.Unknown) _locality = Calls.FStatFs(Number, out var stat) >= 0 && StatFs.IsLocal(stat.Type) ? Locality.Local : Locality.Other;
            return _locality == Locality.Local;
        }
    }

    /// <summary>Opens a root. Links in <paramref name="path"/> itself are followed: it is the administrator's.</summary>
    /// <exception cref="SystemCallException">It cannot be opened, or is no directory.</exception>
    /// <exception cref="PlatformNotSupportedException">The kernel has no openat2.</exception>
    public static TreeRoot Open(ISystemCalls calls, ReadOnlySpan<byte> path, MountRule mounts, TimeSpan? mountPatience = null)
    {
        var number = calls.OpenAt2(Files.At.WorkingDirectory, path, new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec });
        if (number == -Errno.ENOSYS)
            throw new PlatformNotSupportedException("the system call openat2 is not available (it needs Linux 5.6 and may be blocked by a sandbox); Holdfast needs it to open files without following users' links");
        var descriptor = new Descriptor(calls, SystemCallException.Check(number, "openat2", TreePath.Root));
        var result = calls.StatX(descriptor.Number, [], Files.At.EmptyPath, StatXFlags.Basic, out var stat);
        if (result >= 0) return new TreeRoot(calls, descriptor, stat.Device, mounts, mountPatience ?? MountProbe.DefaultPatience);
        descriptor.Dispose();
        throw new SystemCallException("statx", TreePath.Root, -result);
    }

    /// <summary>
    /// A tree of its own that begins at a held directory, so that names in it are found even if somebody moved the
    /// directory and put another in its place. It lives as long as the directory is held.
    /// </summary>
    public TreeRoot At(Descriptor directory) => new(Calls, directory, Device, Mounts, MountPatience);

    /// <summary>The same for a directory on which another file system is mounted.</summary>
    /// <exception cref="SystemCallException">It cannot be examined.</exception>
    public TreeRoot OfMount(Descriptor top, TreePath path)
    {
        SystemCallException.Check(Calls.StatX(top.Number, [], Files.At.EmptyPath, StatXFlags.Basic, out var stat), "statx", path);
        return new TreeRoot(Calls, top, stat.Device, MountRule.Skip, MountPatience);
    }

    /// <summary>Opens a name below the root; the descriptor's number or the negative error.</summary>
    public int TryOpen(TreePath path, ulong flags) =>
        Frozen?.Locate(path) is var (snapshot, inside) ? snapshot.TryOpenLive(inside, flags) : TryOpenLive(path, flags);

    /// <summary>The same in the tree as it is now, also while it is read from snapshots.</summary>
    public int TryOpenLive(TreePath path, ulong flags)
    {
        var number = TryOpenBelow(Number, path, flags);
        if (number != -Errno.EXDEV || SelfMounts?.Around(path) is not { } mount) return number;
        var above = TryOpenLive(mount.Parent, SearchOnly | OpenFlags.Directory);
        if (above < 0) return above;
        using var parent = new Descriptor(Calls, above);
        var entered = Calls.OpenAt2(above, mount.Name, new OpenHow { Flags = SearchOnly | OpenFlags.Directory, Resolve = _resolve & ~ResolveFlags.NoCrossDevice });
        if (entered < 0) return entered;
        using var top = new Descriptor(Calls, entered);
        var isSame = Calls.StatX(entered, [], Files.At.EmptyPath, StatXFlags.Basic, out var stat) >= 0 && stat.Device == Device;
        return isSame ? TryOpenBelow(entered, path.Rebase(mount, TreePath.Root), flags) : number;
    }

    private int TryOpenBelow(int from, TreePath path, ulong flags)
    {
        var rest = path.IsRoot ? "."u8 : path.Bytes;
        Descriptor? hop = null;
        try
        {
            while (rest.Length > HopLength)
            {
                var cut = rest[..HopLength].LastIndexOf((byte)'/');
                if (cut <= 0) return -Errno.ENAMETOOLONG;
                var next = Open(from, rest[..cut], SearchOnly | OpenFlags.Directory);
                if (next < 0) return next;
                hop?.Dispose();
                hop = new Descriptor(Calls, next);
                from = next;
                rest = rest[(cut + 1)..];
            }
            return Open(from, rest, flags | OpenFlags.CloseOnExec | OpenFlags.NoFollow);
        }
        finally
        {
            hop?.Dispose();
        }
    }

    /// <summary>Opens a name below the root.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor Open(TreePath path, ulong flags) => new(Calls, SystemCallException.Check(TryOpen(path, flags), "openat2", path));

    /// <summary>The directory that holds a name, for calls that take directory and name; it can be searched, not listed.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor OpenParent(TreePath path) => new(Calls, SystemCallException.Check(TryOpen(path.Parent, SearchOnly | OpenFlags.Directory), "openat2", path));

    /// <summary>Holds the object of a name without opening it: nothing happens to FIFOs or devices.</summary>
    /// <exception cref="SystemCallException">There is none.</exception>
    public Descriptor Hold(TreePath path) => Open(path, OpenFlags.Path);

    /// <summary>
    /// Whether a name is, or lies in, the own directory of a store inside this tree, whoever runs Holdfast there: root, a service or a user. Such a directory holds a
    /// marker; the name alone is free for users.
    /// </summary>
    public bool IsOfInnerStore(TreePath path) => IsOfInnerStore(path, null);

    /// <summary>See <see cref="Hides"/>; null for no store.</summary>
    public Func<TreePath, bool>? SavesInnerStore { get; set; }

    /// <summary>
    /// Whether a name is not listed because it is of a store inside this tree. The history of such a store is listed
    /// if it has a catalog, and <see cref="SavesInnerStore"/> accepts its directory.
    /// </summary>
    public bool Hides(TreePath path) => IsOfInnerStore(path, SavesInnerStore);

    private bool IsOfInnerStore(TreePath path, Func<TreePath, bool>? saves)
    {
        var bytes = path.Bytes;
        for (var (from, at) = (0, bytes.IndexOf(InnerOwn)); at >= 0; at = bytes[from..].IndexOf(InnerOwn))
        {
            from += at + InnerOwn.Length;
            if (from < bytes.Length && bytes[from] != (byte)'/') continue;
            var own = TreePath.Trusted(bytes[..from].ToArray());
            if (!HoldsMarker(own)) continue;
            if (saves?.Invoke(own.Parent) != true || !HoldsCatalog(own)) return true;
            if (from < bytes.Length && TreeNames.IsUnsaved(TreePath.Trusted(path.Memory[(from + 1)..].ToArray()).Top)) return true;
        }
        return false;
    }

    /// <summary>Whether a store with one of some markers begins at a directory. Only where other file systems are entered can it be one that lies elsewhere too.</summary>
    public bool IsStore(TreePath directory, IReadOnlySet<string> markers)
    {
        if (Mounts != MountRule.Include) return false;
        var number = TryOpen(TreePath.FromBytes([.. directory.Bytes, .. "/.holdfast/marker"u8]), OpenFlags.NonBlocking);
        if (number < 0) return false;
        using var file = new Descriptor(Calls, number);
        Span<byte> text = stackalloc byte[MarkerStart];
        var length = Calls.Read(number, text);
        return length > 0 && System.Text.Encoding.UTF8.GetString(text[..length]) is var start && markers.Any(marker => start.Contains(marker, StringComparison.Ordinal));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Frozen?.Dispose();
        Frozen = null;
        _descriptor.Dispose();
    }

    /// <summary>Whether an own directory is that of a source which is read from snapshots. It needs no marker.</summary>
    public bool HoldsSnapshots(TreePath own) => IsDirectory(own.Child(TreeNames.Snapshots));

    /// <summary>Whether an own directory is that of a destination.</summary>
    public bool HoldsCatalog(TreePath own) => IsDirectory(own.Child("catalog"u8));

    private bool IsDirectory(TreePath path)
    {
        var number = TryOpen(path, OpenFlags.Path | OpenFlags.Directory);
        if (number >= 0) _ = Calls.Close(number);
        return number >= 0;
    }

    private static ReadOnlySpan<byte> InnerOwn => "/.holdfast"u8;

    private bool HoldsMarker(TreePath path)
    {
        var number = TryOpen(path, OpenFlags.Path | OpenFlags.Directory);
        if (number < 0) return false;
        using var directory = new Descriptor(Calls, number);
        var file = Open(number, "marker"u8, OpenFlags.NoFollow | OpenFlags.CloseOnExec | OpenFlags.NonBlocking);
        // The own directory of another user is closed to this process, which can neither list nor change it.
        if (file == -Errno.EACCES) return true;
        if (file < 0) return HoldsSnapshots(path);
        using var marker = new Descriptor(Calls, file);
        Span<byte> text = stackalloc byte[MarkerStart];
        return Calls.Read(file, text) is > 0 and var length && text[..length].IndexOf("\"uuid\""u8) >= 0;
    }

    private int Open(int directory, ReadOnlySpan<byte> path, ulong flags)
    {
        var result = Calls.OpenAt2(directory, path, new OpenHow { Flags = flags, Resolve = _resolve });
        // A rename elsewhere makes the kernel unsure whether a path stayed inside; it asks to be asked again.
        for (var tries = 0; result == -Errno.EAGAIN && tries < RestartingCalls.Limit; tries++)
        {
            result = Calls.OpenAt2(directory, path, new OpenHow { Flags = flags, Resolve = _resolve });
        }
        return result;
    }
}
