using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Checks that all hard links of a file are inside the tree before the file is changed. Users can add a link inside the tree,
/// move it during a scan, or remove it between two checks, so the number of links alone proves nothing. But each of these actions
/// updates the status time, which users cannot set. If the status time is older than the first check, the
/// result of the check is still valid.
/// </summary>
internal sealed class HardLinkCheck(LocalTree tree)
{
    private const int MaxWaits = 50;
    private const long FarAhead = 1_000_000_000;
    private static ReadOnlySpan<byte> Nameless => "user."u8;
    private readonly Lock _lock = new();
    private HardLinkCounter? _withTrash;

    /// <summary>Returns if all links are inside the tree.</summary>
    /// <param name="held">The file, opened by its name.</param>
    /// <param name="found">Its metadata when it was opened.</param>
    /// <exception cref="Engine.Abstractions.StoreException">A link is outside the tree, or this cannot be determined because the links keep changing.</exception>
    public void Require(Descriptor held, Entry found)
    {
        if (found.Links > 1) RequireAll(held, found);
        else RequireOne(held, found);
    }

    /// <summary>Records that this process has changed a file whose links were checked.</summary>
    public void Settle(Entry changed)
    {
        if (changed.Links > 1) tree.Census?.Settle(changed.Inode, changed.Ctime);
    }

    // A file with one link: the name by which it was opened may have been removed since, and the only link may be elsewhere.
    private void RequireOne(Descriptor held, Entry found)
    {
        var steady = AtRest(held, found.Path);
        if (steady.Links != found.Links || steady.Ctime != found.Ctime) throw Unsteady(found.Path);
        // A scan has found the name in its directory since then. Without a scan, the kernel may return a name from its cache that was removed.
        if ((tree.Census is not null || tree.IsBeingListed) && IsUntouchedSince(found.Ctime, tree.Moment)) return;
        var moment = MomentAfter(found.Ctime);
        using var parent = tree.Root.OpenParent(found.Path);
        // While another process removes a name, it holds the lock of the directory. Until then the kernel still finds the name.
        Await(parent, found.Path);
        var again = tree.Look(parent, found.Path.Name, found.Path);
        if (again is null || again.Inode != found.Inode || again.Links > 1 || !IsUntouchedSince(again.Ctime, moment)) throw Unsteady(found.Path);
        // Any change that was in progress during the check has updated the status time by now.
        steady = AtRest(held, found.Path);
        if (steady.Links > 1 || !IsUntouchedSince(steady.Ctime, moment)) throw Unsteady(found.Path);
    }

    private void RequireAll(Descriptor held, Entry found)
    {
        lock (_lock)
        {
            var census = tree.Census ?? Walk(found);
            var now = AtRest(held, found.Path);
            // Counts the links once more if one was added after the scan, but only once. The next run handles files that keep changing.
            if (!IsSettled(census, now) && !census.IsFinal)
            {
                census = Walk(found);
                census.IsFinal = true;
                now = AtRest(held, found.Path);
            }
            if (!census.HasAll(now.Inode, now.Links) && _withTrash != census)
            {
                // Names that a run removed are in the trash, and are still links of the file.
                Count(tree.Own.TrashTree, census);
                _withTrash = census;
                now = AtRest(held, found.Path);
            }
            if (!IsSettled(census, now)) throw Unsteady(found.Path);
            if (!census.HasAll(now.Inode, now.Links))
            {
                throw tree.Refused(found.Path, $"hard-link: it has {now.Links} hard links, and not all of them are in this directory tree; one may belong to another user");
            }
        }
    }

    /// <summary>
    /// Returns the metadata of the file while no link is being added or removed. When the kernel removes a link, it first decreases the
    /// number of links and then updates the status time, while it holds the lock of the file. Removing an attribute with an
    /// empty name changes nothing, but waits for that lock.
    /// </summary>
    private Entry AtRest(Descriptor held, TreePath path)
    {
        Await(held, path);
        return EntryStat.Of(tree.Calls, held.Number, path, out _);
    }

    private void Await(Descriptor held, TreePath path)
    {
        var result = tree.Calls.RemoveXattr(held.ProcPath, Nameless);
        if (result is not (-Errno.EINVAL or -Errno.ENODATA or -Errno.EOPNOTSUPP or -Errno.EPERM or -Errno.EACCES)) SystemCallException.Check(result, "removexattr", path);
    }

    private bool IsSettled(HardLinkCounter census, Entry entry) => census.IsOurs(entry.Inode, entry.Ctime) || IsUntouchedSince(entry.Ctime, census.Since);

    // Status times far in the future, from a time when the clock was wrong, are older than the check too: any later change would have set them to
    // the current time. Times slightly in the future are not: the kernel has a finer clock for some changes than the one that we can read.
    private bool IsUntouchedSince(long ctime, long moment) => ctime < moment || (moment > 0 && ctime - tree.Own.Moment() > FarAhead);

    private Engine.Abstractions.PreconditionFailedException Unsteady(TreePath path) => tree.Changed(path, "its hard links changed while they were checked");

    // Timestamps have a resolution of a few milliseconds. Waits until a later change has a later time.
    private long MomentAfter(long ctime)
    {
        var moment = tree.Own.Moment();
        for (var waits = 0; moment <= ctime && ctime - moment <= FarAhead && waits < MaxWaits; waits++)
        {
            _ = tree.Calls.Poll([], 1);
            moment = tree.Own.Moment();
        }
        return moment;
    }

    // A run of single files does not know the other links of a file, so the tree is scanned for them.
    private HardLinkCounter Walk(Entry found)
    {
        var census = new HardLinkCounter(MomentAfter(found.Ctime));
        Count(tree.Root, census);
        return tree.Census = census;
    }

    private void Count(TreeRoot root, HardLinkCounter census)
    {
        var lister = new DirectoryLister(new WalkSettings { Root = root, Census = census, OwnInode = tree.Own.Inode });
        var open = new Stack<WalkedDirectory>([new WalkedDirectory(EntryStat.Of(tree.Calls, root.Number, TreePath.Root, out _))]);
        while (open.TryPop(out var listing))
        {
            lister.List(listing);
            using var children = listing.Children;
            while (listing.IsSpilled && children.MoveNext())
            {
                if (children.Current.Entry is { IsDirectory: true, Unlisted: null } directory) open.Push(new WalkedDirectory(directory));
            }
            foreach (var below in listing.Below) open.Push(below);
        }
    }
}
