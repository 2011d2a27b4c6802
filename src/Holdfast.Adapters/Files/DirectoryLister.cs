using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Lists one directory at a time. Each worker of a walk has one, with buffers of its own.</summary>
internal sealed class DirectoryLister(WalkSettings settings)
{
    private readonly DirectoryReader _reader = new(settings.Root.Calls);
    private readonly TreeRoot _root = settings.Root;
    private readonly FilterSet _filters = settings.Filters;
    private readonly XattrAccess _xattrs = new(settings.Root.Calls);
    private readonly FilePacker _packer = new();

    /// <summary>Lists a directory; one that cannot be listed keeps the reason.</summary>
    public void List(WalkedDirectory listing)
    {
        var path = listing.Entry.Path;
        var number = _root.TryOpen(path, OpenFlags.Directory | OpenFlags.NonBlocking);
        if (number < 0)
        {
            listing.HasVanished = number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP;
            if (!listing.HasVanished || path.IsRoot) Refuse(listing, "openat2", -number);
            return;
        }
        using var directory = new Descriptor(_root.Calls, number);
        var found = new List<Entry>();
        var spill = default(EntrySpill);
        try
        {
            var error = Read(directory.Number, path, found, ref spill);
            // What was read before an error is there. It proves nothing of what was not read.
            listing.HasVanished = error == Errno.ENOENT && !path.IsRoot && IsRemoved(directory.Number);
            if (error != 0 && !listing.HasVanished) Refuse(listing, "getdents64", error, hasNames: found.Count + _packer.Count > 0 || spill is not null);
            listing.Entry = WithLatestTimes(listing.Entry, directory.Number);
            if (spill is null) listing.Fill(found, _packer);
            else listing.Fill(spill, found);
        }
        catch (SystemCallException failure)
        {
            spill?.Dispose();
            Refuse(listing, failure.Call, failure.Error);
        }
    }

    private bool IsRemoved(int directory) => _root.Calls.StatX(directory, [], At.EmptyPath, EntryStat.Mask, out var stat) >= 0 && stat.Links == 0;

    // A directory is examined when its parent is listed. Only its times tell that names were removed since.
    private Entry WithLatestTimes(Entry entry, int directory) =>
        _root.Calls.StatX(directory, [], At.EmptyPath, EntryStat.Mask, out var now) >= 0
        && now.Inode == entry.Inode && (now.Changed.Total != entry.Ctime || now.Modified.Total != entry.Mtime)
            ? EntryStat.Make(entry.Path, now, entry.IsMountPoint)
            : entry;

    /// <summary>Reads the names in a directory and examines each.</summary>
    /// <returns>The error number that ended the reading early; 0 for none.</returns>
    /// <exception cref="SystemCallException">The directory itself cannot be examined.</exception>
    private int Read(int directory, TreePath path, List<Entry> found, ref EntrySpill? spill)
    {
        SystemCallException.Check(_root.Calls.StatX(directory, [], At.EmptyPath, EntryStat.Mask, out var above), "statx", path);
        _reader.Begin(directory);
        _packer.Begin();
        var packs = settings.KeepsUnpacked is not null;
        var isOfInnerStore = !path.IsRoot && path.Name.SequenceEqual(TreeNames.Own) && _root.IsOfInnerStore(path);
        var error = 0;
        for (var name = _reader.TryNext(out error); !name.IsEmpty; name = _reader.TryNext(out error))
        {
            if (path.IsRoot && name.SequenceEqual(TreeNames.Own))
            {
                if (settings.OwnInode == 0 && _root.Frozen is null) ReportReserved(path.Child(name));
                continue;
            }
            if (isOfInnerStore && TreeNames.IsUnsaved(name)) continue;
            if (packs && settings.KeepsUnpacked!(name))
            {
                packs = false;
                _packer.UnpackTo(found, path);
            }
            var result = Look(directory, name, out var stat, out var target);
            if (result == -Errno.ENOENT) continue;
            if (result >= 0 && _root.Frozen is { } frozen) result = frozen.Correct(path, name, ref stat);
            if (result < 0) AddUnexamined(directory, path.Child(name), -result, found);
            else if (packs && stat.Type is FileType.Regular or FileType.Symlink && stat.Links == 1)
            {
                if (PassesFilters(path, name)) _packer.Add(stat, name, target);
            }
            else if (Take(EntryStat.Make(path.Child(name), stat, EntryStat.IsMountPoint(stat, above.Device), target), directory, above, stat.Device) is { } entry) found.Add(entry);
            if (found.Count + _packer.Count < settings.SpillFrom) continue;
            packs = false;
            _packer.UnpackTo(found, path);
            spill ??= new EntrySpill(_root.Calls, settings.SpillDirectory, path);
            spill.Add(found);
            found.Clear();
        }
        return error;
    }

    private int Look(int directory, ReadOnlySpan<byte> name, out StatX stat, out byte[] target)
    {
        (stat, target) = (default, []);
        if (_reader.IsDirectory && !_root.Answers(directory, name)) return -Errno.ETIMEDOUT;
        if (!_reader.IsDirectory || _root.Mounts != MountRule.Skip) return EntryStat.Look(_root.Calls, directory, name, out stat, out target);
        var result = EntryStat.LookAtDirectory(_root.Calls, directory, name, _root.IsLocal, out stat);
        var wasReplaced = result >= 0 && stat.Type == FileType.Symlink;
        return wasReplaced ? EntryStat.Look(_root.Calls, directory, name, out stat, out target) : result;
    }

    // One entry on a damaged disk, or a dead mount, says nothing about the entries beside it.
    private void AddUnexamined(int directory, TreePath path, int error, List<Entry> found)
    {
        // Unless the directory itself is the problem, as without the permission to search it.
        SystemCallException.Check(_root.Calls.StatX(directory, "."u8, At.SymlinkNoFollow, EntryStat.Mask, out _), "statx", path.Parent);
        foreach (var entry in Entry.Unexamined(path, $"statx: {Errno.Describe(error)}"))
            if (_filters.Rules.Count == 0 || _filters.Decide(path, entry.IsDirectory).Included) found.Add(entry);
    }

    /// <summary>An entry as it is listed; null if it is not.</summary>
    private Entry? Take(Entry entry, int directory, in StatX above, ulong device)
    {
        var name = entry.Path.Name;
        if ((above.Attributes & StatXFlags.MountRoot) != 0 && LostAndFound.Is(entry) && !(settings.IncludesLostAndFound && entry.Path.Depth == 1)) return null;
        // The store's own directory is never listed, even if somebody moved it: users must not see its content.
        // Other subvolumes and file systems have the same numbers.
        var hasOwnNumber = entry.Inode == settings.OwnInode && (device == _root.Device || device == _root.Frozen?.Device);
        var isOwn = settings.OwnInode != 0 && (hasOwnNumber || entry.Path.Bytes.SequenceEqual(TreeNames.Own));
        if (entry.IsDirectory && isOwn) return null;
        if (entry.IsDirectory && name.SequenceEqual(TreeNames.Own) && _root.Hides(entry.Path))
        {
            ReportReserved(entry.Path);
            return null;
        }
        if (_filters.Rules.Count > 0 && !_filters.Decide(entry.Path, entry.IsDirectory).Included) return null;
        if (entry.IsDirectory && settings.LeavesOut.Count > 0 && _root.IsStore(entry.Path, settings.LeavesOut)) return null;
        if (entry.Kind is EntryKind.File or EntryKind.Directory && settings.WantsXattrs?.Invoke(entry) == true && _xattrs.HasNone(directory, name))
            entry = EntryStat.WithXattrs(entry, Xattrs.None);
        if (!entry.IsDirectory && entry.Links > 1) settings.Census?.Count(entry.Inode, above.Inode, name);
        return _root.Skips(entry, device) ? _root.Skipped(entry, device) : entry;
    }

    private void ReportReserved(TreePath path)
    {
        if (settings.SawReserved is { } saw && _filters.Decide(path, true).Included && !_root.HoldsSnapshots(path)) saw(path);
    }

    private bool PassesFilters(TreePath directory, ReadOnlySpan<byte> name) => _filters.Rules.Count == 0 || _filters.Decide(directory.Child(name), false).Included;

    private static void Refuse(WalkedDirectory listing, string call, int error, bool hasNames = false)
    {
        listing.Trouble = $"{call}: {Errno.Describe(error)}";
        if (listing.Entry.Path.IsRoot && !hasNames) listing.Failure = new SystemCallException(call, TreePath.Root, error);
    }
}
