using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Opens names in a repository. A folder at its top can be on another disk, as a mount point or a link. Below that, no
/// link is followed. Thread-safe.
/// </summary>
internal sealed class ObjectFolders(LocalTree tree) : IDisposable
{
    private const int MaxTarget = 4096;
    private static readonly ulong Held = OpenFlags.Path | OpenFlags.NoFollow | OpenFlags.CloseOnExec;
    private static readonly TreePath Data = TreePath.From("data");
    private readonly Dictionary<TreePath, TreeRoot> _elsewhere = [];

    /// <summary>The directory on whose disk the packs are.</summary>
    public int OfPacks()
    {
        var number = tree.Root.TryOpen(Data, OpenFlags.Path | OpenFlags.Directory);
        if (number >= 0)
            new Descriptor(tree.Calls, number).Dispose();
        return MayBeElsewhere(number) ? Enter(Data).Number : tree.Root.Number;
    }

    /// <summary>Opens a name; the descriptor's number or the negative error.</summary>
    public int TryOpen(TreePath path, ulong flags)
    {
        var number = tree.Root.TryOpen(path, flags);
        if (!MayBeElsewhere(number) || path.IsRoot || (path.Depth == 1 && (flags & OpenFlags.Directory) == 0))
            return number;
        var folder = TreePath.FromBytes(path.Top.ToArray());
        return Enter(folder).TryOpen(path.Rebase(folder, TreePath.Root), flags);
    }

    /// <summary>Opens a name.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor Open(TreePath path, ulong flags) => Check(TryOpen(path, flags), path);

    public void Dispose()
    {
        foreach (var root in _elsewhere.Values)
            root.Dispose();
    }

    // A link that is opened as a directory without being followed is "not a directory".
    private static bool MayBeElsewhere(int result) => result is -Errno.ELOOP or -Errno.ENOTDIR or -Errno.EXDEV;

    private Descriptor Check(int number, TreePath path) =>
        new(tree.Calls, SystemCallException.Check(number, "openat2", path));

    private TreeRoot Enter(TreePath folder)
    {
        lock (_elsewhere)
        {
            if (_elsewhere.TryGetValue(folder, out var known))
                return known;
            using var held = Check(tree.Calls.OpenAt2(tree.Root.Number, folder.Name, new() { Flags = Held }), folder);
            var entry = EntryStat.Of(tree.Calls, held.Number, folder, out _);
            using var linked = entry.Kind == EntryKind.Symlink ? Follow(held, entry) : null;
            return _elsewhere[folder] = TreeRoot.Open(tree.Calls, (linked ?? held).ProcPath, MountRule.Skip);
        }
    }

    // Who can write to the repository must not be able to lead root into the directory of somebody else.
    private Descriptor Follow(Descriptor held, Entry link)
    {
        var target = new byte[MaxTarget];
        var length = SystemCallException.Check(tree.Calls.ReadLinkAt(held.Number, [], target), "readlinkat", link.Path);
        var how = new OpenHow { Flags = OpenFlags.Path | OpenFlags.Directory | OpenFlags.CloseOnExec };
        var number = tree.Calls.OpenAt2(tree.Root.Number, target.AsSpan(0, length), how);
        if (number < 0)
            throw Refused($"this link leads to no directory: {Errno.Describe(-number)}", "mount its disk");
        var directory = new Descriptor(tree.Calls, number);
        var owner = EntryStat.Of(tree.Calls, number, link.Path, out _).Uid;
        if (link.Uid == 0 || link.Uid == tree.Calls.GetEuid() || link.Uid == owner)
            return directory;
        directory.Dispose();
        throw Refused(
            $"this link belongs to user {link.Uid}, and leads to a directory of somebody else",
            "if that is intended, give the link to root with: chown -h root"
        );

        StoreException Refused(string cause, string advice) =>
            new(tree.Name, link.Path, StoreFault.Unavailable, cause) { Advice = advice, IsPermanent = true };
    }
}
