using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Adapters.Stores.Local;

/// <content>Listing and reading.</content>
public sealed partial class LocalStore
{
    private const int ManyReadbacks = 100;
    private long _readbacks;

    /// <inheritdoc/>
    public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        // The copies of files with rules say nothing about a destination.
        if (_options.IsSource && request.Filters.Rules.Any(rule => rule.File is not null))
            request = request with { Filters = new DirectoryRules(_tree.Root, _tree.Name, request.Warn).AddTo(request.Filters) };
        var groups = WalkAsync(request, cancellation);
        return new GroupedListing<Entry>(_databases is null ? groups : _databases.Pairing.PairAsync(groups, request, cancellation), cancellation) { IsPacked = Packs(request) };
    }

    private async IAsyncEnumerable<List<Listed<Entry>>> WalkAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Only a scan of the whole tree finds all links of a file.
        var census = request.Scope.IsAll ? new HardLinkCounter(_tree.Moment) : null;
        var settings = new WalkSettings
        {
            Root = _tree.Root,
            Filters = request.Filters,
            Workers = request.Scope.IsAll ? Math.Clamp(_options.Workers, 0, 16) : 0,
            Census = census,
            OwnInode = _tree.Own.Inode,
            WantsXattrs = request.WantsXattrs,
            LeavesOut = request.LeavesOut,
            IncludesLostAndFound = request.IncludesLostAndFound,
            SawReserved = _options.IsSource && request.Warn is { } warn ? path => Report(path, warn) : null,
            // Files of a database are listed together with it.
            KeepsUnpacked = Packs(request) ? DatabaseFiles.CanBePart : null,
            SpillFrom = _options.SpillFrom,
            SpillDirectory = _options.SpillDirectory,
        };
        var own = TreePath.Root.Child(TreeNames.Own);
        if (request is { Scope.IsAll: true, Warn: not null } && _options.SavesInnerStore is { } saves && _tree.Root.HoldsCatalog(own) && saves(TreePath.Root))
            request.Warn(new(Finding.LeftOut, Severity.Info, own, "not saved: the catalog and versions of the backup that is this source", "to save them, back up the directory above it"));
        if (request.IsBasisOfChanges && census is not null) _tree.IsBeingListed = true;
        try
        {
            foreach (var top in Do(TreePath.Root, () => Tops(request), cancellation))
            {
                if (!top.Deep || !top.Entry.IsDirectory || top.Entry.Unlisted is not null)
                {
                    yield return [new Listed<Entry>(top.Entry)];
                    continue;
                }
                await using var walker = new TreeWalker(settings, top.Entry);
                while (Read(walker, cancellation) is { Count: > 0 } group) yield return group;
            }
            if (census is not null) _tree.Census = census;
        }
        finally
        {
            if (request.IsBasisOfChanges) _tree.IsBeingListed = false;
        }
    }

    // Another job may have made the store's own directory since the store was opened.
    private void Report(TreePath reserved, Action<Finding> warn)
    {
        if (reserved.Parent.IsRoot) ReadMarker(_tree, _options, out _);
        if (!reserved.Parent.IsRoot || _tree.Own.Inode == 0) warn(Reserved(reserved));
    }

    private static Finding Reserved(TreePath path) => path.Parent.IsRoot
        ? new(Finding.LeftOut, Severity.Warning, path, "not saved: this name is reserved at the top of a store", "rename it, unless another user runs Holdfast on this directory")
        : new(Finding.LeftOut, Severity.Info, path, "not saved: the catalog, versions and trash of another store", "only its current files are copied; for a second backup with all versions, add a destination to the job that writes it");

    /// <inheritdoc/>
    public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(path, () => IsOwn(path) || Find(path) is not { } entry ? null : _databases?.Pairing.Pair(entry) ?? entry, cancellation));

    /// <inheritdoc/>
    public ValueTask<bool> HasWritersAsync(TreePath path, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(path, () => OpenWriters.Exist(_tree, path), cancellation));

    /// <inheritdoc/>
    public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        _databases is null ? ValueTask.FromResult(Do<IContentReader>(expected.Path, () => LocalContentReader.Open(_tree, expected, false), cancellation))
            : OpenDatabaseAsync(_databases, expected, cancellation);

    /// <inheritdoc/>
    public TreePath? OwnerOf(TreePath path) => DatabaseFiles.OwnerOf(path);

    /// <inheritdoc/>
    public async ValueTask CheckFormatAsync(Entry file, Func<int, ValueTask<byte[]>> readCopy, CancellationToken cancellation)
    {
        try { await _databases!.CheckAsync(file, readCopy, cancellation); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, file.Path); }
    }

    /// <inheritdoc/>
    public ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) =>
        ValueTask.FromResult(Do<IContentReader>(expected.Path, () =>
        {
            // A flush of each file would wait for the disk each time. If this one fails, they are flushed one by one.
            if (!_options.Writable && Interlocked.Increment(ref _readbacks) == ManyReadbacks)
                _tree.IsFlushed = _tree.Root.Mounts == MountRule.Skip && _tree.Calls.SyncFs(_tree.Root.Number) >= 0;
            return LocalContentReader.Open(_tree, expected, true);
        }, cancellation));

    /// <inheritdoc/>
    public ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(entry.Path, () => _databases is null || !entry.IsFile ? _metadata.ReadXattrs(entry)
            : _databases.WithXattrs(entry, Find(entry.Path), _metadata.ReadXattrs), cancellation));

    /// <inheritdoc/>
    public ValueTask<string?> FileSystemAtAsync(TreePath path, CancellationToken cancellation) => ValueTask.FromResult(Do(path, () =>
    {
        if (Find(path) is not { IsMountPoint: true } mount) return null;
        // The id of a file system that is not entered cannot be read either.
        if (_tree.Root.Mounts == MountRule.Skip && mount.IsSkippedMount) return "";
        // Each snapshot has another id.
        var number = SystemCallException.Check(_tree.Root.TryOpenLive(path, OpenFlags.Directory), "openat2", path);
        using var directory = new Descriptor(_tree.Calls, number);
        SystemCallException.Check(_tree.Calls.StatX(directory.Number, [], At.EmptyPath, EntryStat.Mask, out var stat), "statx", path);
        var isNested = (stat.Attributes & StatXFlags.MountRoot) == 0 && Subvolumes.IsBtrfs(_tree.Calls, number);
        var isTransient = isNested ? Subvolumes.IsReadOnly(_tree.Calls, number) : VirtualFileSystems.IsTransient(_tree.Calls, number);
        var kind = isTransient ? KnownMount.Transient : isNested ? KnownMount.Nested : "";
        return FileSystemIdentity.Id(_tree.Calls, directory.Number, stat.Device) + kind;
    }, cancellation));

    /// <inheritdoc/>
    public ValueTask<Capacity> CapacityAsync(CancellationToken cancellation) => ValueTask.FromResult(Do(TreePath.Root, () =>
    {
        SystemCallException.Check(_tree.Calls.FStatFs(_folders?.OfPacks() ?? _tree.Root.Number, out var stat), "fstatfs", TreePath.Root);
        // On ext2, ext3 and ext4, each file has its own uncompressed blocks. Other file systems inside the tree are not included.
        var holdsAll = stat.Type == StatFs.Ext && _tree.Root.Mounts == MountRule.Skip;
        // Which of them gets how much is not known here, so only what fits on none of them is refused in advance.
        List<StatFs> all = [stat, .. _areas.MeasureMounts()];
        long Sum(Func<StatFs, long> of) => (long)Int128.Min(long.MaxValue, all.Aggregate(Int128.Zero, (sum, one) => sum + of(one)));
        var countsFiles = all.TrueForAll(one => one.Files > 0) || all.Count == 1;
        return new Capacity(
            Sum(one => (long)one.Blocks * one.FragmentSize),
            Sum(one => (long)one.BlocksAvailable * one.FragmentSize) + (_options.Writable ? PartialDownload.Measure(_tree) : 0),
            countsFiles ? Sum(one => (long)one.Files) : 0, countsFiles ? Sum(one => (long)one.FilesFree) : 0)
        {
            SharesBlocks = StatFs.MayShareBlocks(stat.Type),
            MaxCopySize = holdsAll ? ((long)(stat.Blocks - stat.BlocksFree) * stat.FragmentSize, (long)(stat.Files - stat.FilesFree)) : null,
        };
    }, cancellation));

    /// <inheritdoc/>
    public IStore? ReadTrash() => _tree.Own.TryOpen() is null ? null : new LocalStore(_tree.OfTrash(), _options with { Writable = false, Databases = null }, Facts, _newUuid);

    private async ValueTask<IContentReader> OpenDatabaseAsync(LocalDatabases databases, Entry expected, CancellationToken cancellation)
    {
        try { return await databases.OpenAsync(expected, cancellation); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, expected.Path); }
    }

    private static bool Packs(ListRequest request) => request is { MayPack: true, Scope.IsAll: true, WantsXattrs: null };

    private static bool IsOwn(TreePath path) => path.Top.SequenceEqual(TreeNames.Own);

    private List<Listed<Entry>> Read(TreeWalker walker, CancellationToken cancellation)
    {
        try { return walker.Read(GroupedListing<Entry>.GroupSize, cancellation); }
        catch (SystemCallException failure) { throw new StoreException(_tree.Name, failure.Path, StoreFault.Unavailable, failure.Message, failure); }
    }

    // The entries of a scope in canonical order, which depends on whether each name is a directory now.
    private List<(Entry Entry, bool Deep)> Tops(ListRequest request)
    {
        var tops = new List<(Entry Entry, bool Deep)>();
        foreach (var item in request.Scope.Items ?? [new ScopeItem(TreePath.Root, true)])
        {
            if (IsOwn(item.Path) || _tree.Root.Hides(item.Path)) continue;
            if (request.LeavesOut.Count > 0 && IsInStore(item.Path, request.LeavesOut)) continue;
            foreach (var entry in Examine(item.Path, request.IncludesLostAndFound))
                if (request.Filters.DecideFromRoot(item.Path, entry.IsDirectory).Included) tops.Add((entry, item.Deep && !entry.IsUnexamined));
        }
        tops.Sort((a, b) => CanonicalOrder.Compare(a.Entry, b.Entry));
        return tops;
    }

    private bool IsInStore(TreePath path, IReadOnlySet<string> markers)
    {
        for (; !path.IsRoot; path = path.Parent) if (_tree.Root.IsStore(path, markers)) return true;
        return false;
    }

    // Examines a name. If that fails, the others are still listed, as long as the store itself can be read.
    private IReadOnlyList<Entry> Examine(TreePath path, bool includesLostAndFound)
    {
        try { return Find(path, includesLostAndFound) is { } entry && IsSpelledSo(path) ? [entry] : []; }
        catch (SystemCallException failure) when (!path.IsRoot && _tree.IsAvailable) { return Entry.Unexamined(path, $"{failure.Call}: {Errno.Describe(failure.Error)}"); }
    }

    // A file system that ignores case finds README by the name of a new file readme.
    private bool IsSpelledSo(TreePath path)
    {
        if (_tree.Traits.IsCaseSensitive || path.IsRoot || _tree.Calls is not PortableCalls portable) return true;
        using var parent = _tree.Root.OpenParent(path);
        return portable.IsStored(parent.Number, path.Name);
    }

    private Entry? Find(TreePath path, bool includesLostAndFound = false)
    {
        if (path.IsRoot) return EntryStat.Of(_tree.Calls, _tree.Root.Number, path, out _);
        var number = _tree.Root.TryOpen(path.Parent, OpenFlags.Path | OpenFlags.Directory);
        // A parent does not exist or is not a directory any more, so the entry cannot exist.
        if (number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP) return null;
        using var parent = new Descriptor(_tree.Calls, SystemCallException.Check(number, "openat2", path));
        SystemCallException.Check(_tree.Calls.StatX(number, [], At.EmptyPath, EntryStat.Mask, out var above), "statx", path);
        if (!_tree.Root.Answers(number, path.Name)) throw new SystemCallException("statx", path, Errno.ETIMEDOUT);
        var result = EntryStat.Look(_tree.Calls, number, path.Name, out var stat, out var target);
        if (EntryStat.IsNothing(result)) return null;
        if (result >= 0 && _tree.Root.Frozen is { } frozen) result = frozen.Correct(path.Parent, path.Name, ref stat);
        SystemCallException.Check(result, "statx", path);
        var entry = EntryStat.Make(path, stat, EntryStat.IsMountPoint(stat, above.Device), target);
        if ((above.Attributes & StatXFlags.MountRoot) != 0 && LostAndFound.Is(entry) && !(includesLostAndFound && path.Depth == 1)) return null;
        return _tree.Root.Skips(entry, stat.Device) ? _tree.Root.Skipped(entry, stat.Device) : entry;
    }
}
