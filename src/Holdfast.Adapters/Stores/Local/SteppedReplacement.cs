using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Replaces files on file systems that cannot exchange two names. With hard links, the former file is linked to the trash, and then replaced by a rename: its name
/// always has a file. Without them it is moved to the trash first. The new file waits in <c>.holdfast/pending</c> under its final path, so that the next run
/// can complete the replacement if the program ends in between.
/// </summary>
internal sealed class SteppedReplacement(LocalTree tree, Trash trash)
{
    /// <summary>Gives a temporary file a name that must be free.</summary>
    /// <returns>Zero or a negative error number.</returns>
    public int Place(ReadOnlySpan<byte> temporary, Descriptor parent, TreePath path)
    {
        var workspace = tree.Own.Workspace.Number;
        if (!tree.Traits.Exchanges && tree.Traits.HasHardLinks)
        {
            // Unlike a check and a rename, a link never replaces a file that somebody saves at this moment.
            var linked = tree.Calls.LinkAt(workspace, temporary, parent.Number, path.Name, 0);
            if (linked >= 0) return tree.Calls.UnlinkAt(workspace, temporary, 0);
            if (linked == -Errno.EEXIST) return linked;
        }
        return tree.Calls.RenameAt2(workspace, temporary, parent.Number, path.Name, RenameFlags.NoReplace);
    }

    /// <summary>Replaces a file that was just found to be the expected one.</summary>
    /// <returns>Its path in the trash; null if it was not kept.</returns>
    public TreePath? Replace(ReadOnlySpan<byte> temporary, Entry replaces, Descriptor parent, TreePath path, string? run)
    {
        if (run is null)
        {
            SystemCallException.Check(Overwrite(temporary, parent, path), "renameat2", path);
            return null;
        }
        using var aside = trash.Shelve(path, run);
        if (!tree.Traits.HasHardLinks || !TryLink(parent, aside, path)) ReplaceMoved(temporary, aside, replaces, parent, path);
        else ReplaceLinked(temporary, aside, replaces, parent, path);
        return aside.TrashPath;
    }

    /// <summary>Whether replacements are under way, or were interrupted.</summary>
    public static bool HasPending(LocalTree tree) => tree.Own.TryOpenPending() is not null && DirectoryReader.Names(tree.Calls, tree.Own.Pending, TreePath.Root).Count > 0;

    /// <summary>Completes the replacements of an interrupted run.</summary>
    public static void CompleteAll(LocalTree tree, CancellationToken cancellation)
    {
        var pending = tree.Own.TryOpenPending();
        if (pending is null) return;
        var open = new Stack<TreePath>([TreePath.Root]);
        while (open.TryPop(out var above))
        {
            using var directory = pending.Open(above, OpenFlags.Directory);
            foreach (var name in DirectoryReader.Names(tree.Calls, directory, above))
            {
                var path = above.Child(name);
                if (tree.Look(directory, name, path) is not { } entry) continue;
                if (entry.IsDirectory) open.Push(path);
                else Complete(tree, directory, path);
            }
        }
        foreach (var name in DirectoryReader.Names(tree.Calls, tree.Own.Pending, TreePath.Root)) new TreeRemover(pending).Remove(TreePath.Trusted(name), cancellation);
    }

    // If the path has a file, the former one was not moved away yet, or somebody has saved another one. The next run copies the file again.
    private static void Complete(LocalTree tree, Descriptor directory, TreePath path)
    {
        var number = tree.Root.TryOpen(path.Parent, OpenFlags.Path | OpenFlags.Directory);
        if (number >= 0)
        {
            using var parent = new Descriptor(tree.Calls, number);
            var result = tree.Calls.RenameAt2(directory.Number, path.Name, parent.Number, path.Name, RenameFlags.NoReplace);
            if (result == -Errno.EEXIST) _ = tree.Calls.UnlinkAt(directory.Number, path.Name, 0);
            else SystemCallException.Check(result, "renameat2", path);
            return;
        }
        if (number is not (-Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP)) throw new SystemCallException("openat2", path, -number);
        new Trash(tree).Take(directory, path.Name, path, string.Create(CultureInfo.InvariantCulture, $"recovered-{tree.Time.GetUtcNow():yyyyMMddTHHmmssZ}"));
    }

    private void ReplaceLinked(ReadOnlySpan<byte> temporary, TemporaryName aside, Entry replaces, Descriptor parent, TreePath path)
    {
        var kept = tree.Look(aside.Directory, aside.Name, path);
        var result = 0;
        if (kept is not null && EntryIdentity.IsSame(replaces, kept) && (result = Overwrite(temporary, parent, path)) >= 0) return;
        _ = tree.Calls.UnlinkAt(aside.Directory.Number, aside.Name, 0);
        SystemCallException.Check(result, "renameat2", path);
        throw tree.Changed(path, EntryIdentity.Difference(replaces, kept));
    }

    private void ReplaceMoved(ReadOnlySpan<byte> temporary, TemporaryName aside, Entry replaces, Descriptor parent, TreePath path)
    {
        using var pending = OwnDirectory.OpenOrMake(tree.Own.PendingTree, path.Parent) ?? throw new SystemCallException("mkdirat", path, Errno.ENOTDIR);
        SystemCallException.Check(tree.Calls.RenameAt2(tree.Own.Workspace.Number, temporary, pending.Number, path.Name, 0), "renameat2", path);
        var moved = MoveAside(parent, aside, path);
        var came = moved < 0 ? null : tree.Look(aside.Directory, aside.Name, path);
        var isExpected = came is not null && EntryIdentity.IsSame(replaces, came);
        var placed = isExpected ? tree.Calls.RenameAt2(pending.Number, path.Name, parent.Number, path.Name, RenameFlags.NoReplace) : moved;
        if (isExpected && placed >= 0) return;
        // The file that was there returns to its name, unless somebody has saved another one since.
        if (came is not null) _ = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, parent.Number, path.Name, RenameFlags.NoReplace);
        _ = tree.Calls.RenameAt2(pending.Number, path.Name, tree.Own.Workspace.Number, temporary, 0);
        if (placed is < 0 and not -Errno.EEXIST and not -Errno.ENOENT) throw new SystemCallException("renameat2", path, -placed);
        throw tree.Changed(path, placed == -Errno.EEXIST ? "another file was saved there in the meantime" : EntryIdentity.Difference(replaces, came));
    }

    private int Overwrite(ReadOnlySpan<byte> temporary, Descriptor parent, TreePath path) => tree.Calls.RenameAt2(tree.Own.Workspace.Number, temporary, parent.Number, path.Name, 0);

    private bool TryLink(Descriptor parent, TemporaryName aside, TreePath path)
    {
        int result;
        while ((result = tree.Calls.LinkAt(parent.Number, path.Name, aside.Directory.Number, aside.Name, 0)) == -Errno.EEXIST) trash.MoveOn(aside, path);
        return result >= 0;
    }

    private int MoveAside(Descriptor parent, TemporaryName aside, TreePath path)
    {
        int result;
        while ((result = tree.Calls.RenameAt2(parent.Number, path.Name, aside.Directory.Number, aside.Name, RenameFlags.NoReplace)) == -Errno.EEXIST) trash.MoveOn(aside, path);
        return result;
    }
}
