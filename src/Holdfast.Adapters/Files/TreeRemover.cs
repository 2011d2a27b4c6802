using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Removes whole trees of our own (temporaries, trash), beneath the root and without following links.</summary>
internal sealed class TreeRemover(TreeRoot root)
{
    private const int Private = Modes.O700;
    private readonly DirectoryReader _reader = new(root.Calls);

    /// <summary>Removes everything in a directory, and the directory. Another process may be removing it too.</summary>
    /// <exception cref="SystemCallException">Something could not be removed; what was before it is gone.</exception>
    public void Remove(TreePath top, CancellationToken cancellation)
    {
        var open = new Stack<TreePath>([top]);
        while (open.TryPeek(out var path))
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                var below = Empty(path, cancellation);
                foreach (var directory in below) open.Push(directory);
                if (below.Count > 0) continue;
                using var parent = root.OpenParent(path);
                SystemCallException.Check(root.Calls.UnlinkAt(parent.Number, path.Name, At.RemoveDirectory), "unlinkat", path);
            }
            catch (SystemCallException gone) when (gone.Error == Errno.ENOENT)
            {
                // The directory is gone, as it should be.
            }
            open.Pop();
        }
    }

    /// <summary>Bytes that everything below a directory takes.</summary>
    public long Measure(TreePath top, CancellationToken cancellation)
    {
        var bytes = 0L;
        var open = new Stack<TreePath>([top]);
        while (open.TryPop(out var path))
        {
            cancellation.ThrowIfCancellationRequested();
            using var directory = OpenForListing(path);
            _reader.Begin(directory.Number);
            for (var name = _reader.Next(path); !name.IsEmpty; name = _reader.Next(path))
            {
                var result = root.Calls.StatX(directory.Number, name, At.SymlinkNoFollow, EntryStat.Mask, out var stat);
                if (result == -Errno.ENOENT) continue;
                SystemCallException.Check(result, "statx", path);
                bytes += (long)stat.Blocks * 512;
                if (stat.Type == FileType.Directory) open.Push(path.Child(name));
            }
        }
        return bytes;
    }

    // Unlinks what is no directory and returns the directories that are in the way. Some file systems skip names when a
    // directory shrinks under reading, so it is read until it holds nothing more.
    private List<TreePath> Empty(TreePath path, CancellationToken cancellation)
    {
        var below = new List<TreePath>();
        while (true)
        {
            // sshfs lists nothing after a rewind.
            using var directory = OpenForListing(path);
            if (ProtectionOf(directory.Number, ""u8, At.EmptyPath, out _) is not 0 and var flags)
                SystemCallException.Check(root.Calls.RemoveFlags(directory.Number, flags), "ioctl", path);
            var removed = false;
            below.Clear();
            _reader.Begin(directory.Number);
            for (var name = _reader.Next(path); !name.IsEmpty; name = _reader.Next(path))
            {
                cancellation.ThrowIfCancellationRequested();
                var result = root.Calls.UnlinkAt(directory.Number, name, 0);
                if (result == -Errno.EPERM) result = UnlinkProtected(directory, path.Child(name));
                if (result == -Errno.EISDIR) below.Add(path.Child(name));
                else if (result != -Errno.ENOENT) SystemCallException.Check(result, "unlinkat", path.Child(name));
                removed |= result >= 0;
            }
            if (!removed) return below;
        }
    }

    // A directory that went to the trash as a whole can have entries with the flags +i and +a.
    private int UnlinkProtected(Descriptor directory, TreePath path)
    {
        var flags = ProtectionOf(directory.Number, path.Name, At.SymlinkNoFollow, out var stat);
        if (flags == 0) return -Errno.EPERM;
        if (stat.Type == FileType.Directory) return -Errno.EISDIR;
        using var file = root.Open(path, OpenFlags.NonBlocking);
        if (root.Calls.RemoveFlags(file.Number, flags) < 0) return -Errno.EPERM;
        var result = root.Calls.UnlinkAt(directory.Number, path.Name, 0);
        // Its other names keep their protection.
        if (stat.Links > 1 || result < 0) SystemCallException.Check(root.Calls.AddFlags(file.Number, flags), "ioctl", path);
        return result;
    }

    private int ProtectionOf(int directory, ReadOnlySpan<byte> name, int at, out StatX stat) =>
        root.Calls.StatX(directory, name, at, EntryStat.Mask, out stat) < 0 ? 0 : (int)(EntryStat.FlagsOf(stat) & ~FileFlags.NoDump);

    // A directory in the trash bears its users' mode; without root that may keep even us out.
    private Descriptor OpenForListing(TreePath path)
    {
        var number = root.TryOpen(path, OpenFlags.Directory);
        if (number is -Errno.EACCES)
        {
            using var held = root.Hold(path);
            SystemCallException.Check(root.Calls.Chmod(held.ProcPath, Private), "chmod", path);
            number = root.TryOpen(path, OpenFlags.Directory);
        }
        return new Descriptor(root.Calls, SystemCallException.Check(number, "openat2", path));
    }
}
