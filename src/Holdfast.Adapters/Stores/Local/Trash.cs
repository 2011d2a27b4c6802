using System.Globalization;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// The trash: <c>.holdfast/trash/RUN/ORIGINAL/PATH</c>, so that people find their files. If the path is taken (by another version of the same run, or
/// by a file where a directory is needed), the file is below <c>RUN/.again-N/</c>.
/// </summary>
internal sealed class Trash(LocalTree tree)
{
    private const int MaxSameNames = 1000;

    /// <summary>The path that the entry at a place of the trash had.</summary>
    public static TreePath OriginOf(TreePath place)
    {
        var below = WithoutTop(place);
        return below.Bytes.StartsWith(".again-"u8) ? WithoutTop(below) : below;

        static TreePath WithoutTop(TreePath path) =>
            path.Depth > 1 ? TreePath.Trusted(path.Bytes[(path.Top.Length + 1)..].ToArray()) : path;
    }

    /// <summary>Moves anything from a directory of <c>.holdfast</c> to the trash.</summary>
    /// <returns>Its path in the trash.</returns>
    public TreePath Take(Descriptor directory, ReadOnlySpan<byte> name, TreePath path, string run) => Rename(directory, name, path, run);

    /// <summary>Moves a file, a link, or a directory with its content to the trash, if it is still the expected one.</summary>
    public TreePath Discard(Entry expected, string run)
    {
        using var parent = Verified(expected);
        var place = Rename(parent, expected.Path.Name, expected.Path, run);
        using var shelf = Open(place.Parent);
        var came = tree.Look(shelf, place.Name, expected.Path);
        if (came is not null && EntryIdentity.IsSame(expected, came)) return place;
        var back = tree.Calls.RenameAt2(shelf.Number, place.Name, parent.Number, expected.Path.Name, RenameFlags.NoReplace);
        // If the name is taken again, the newer file keeps it, and the unexpected one stays in the trash.
        var where = back < 0 ? $"; the file created there in the meantime is in the trash as {place}" : "";
        throw tree.Changed(expected.Path, EntryIdentity.Difference(expected, came) + where);
    }

    /// <summary>Deletes an empty directory. The trash gets a directory with its metadata.</summary>
    public TreePath DiscardDirectory(Entry expected, string run)
    {
        using var parent = Verified(expected);
        var (place, kept) = MakePlace(expected.Path, run);
        using (kept)
        {
            using (var held = tree.Root.Hold(expected.Path)) Describe(held, kept, expected.Path);
            RemoveEmpty(parent, expected);
        }
        return place;
    }

    /// <summary>Deletes an empty directory.</summary>
    public void RemoveEmpty(Descriptor parent, Entry expected)
    {
        var result = tree.Calls.UnlinkAt(parent.Number, expected.Path.Name, At.RemoveDirectory);
        if (result is -Errno.ENOTEMPTY or -Errno.EEXIST) throw StoreErrors.NotEmpty(tree.Name, expected.Path);
        if (result is -Errno.ENOENT or -Errno.ENOTDIR) throw tree.Changed(expected.Path, "it no longer exists, or is not a directory");
        SystemCallException.Check(result, "unlinkat", expected.Path);
    }

    /// <summary>Opens the parent directory of an entry, after checking that the entry has not changed.</summary>
    public Descriptor Verified(Entry expected)
    {
        tree.CheckName(expected.Path);
        var parent = tree.Root.OpenParent(expected.Path);
        try
        {
            var found = tree.Look(parent, expected.Path.Name, expected.Path);
            if (tree.IsUntouchable(found)) throw tree.Refused(expected.Path, "special files are never changed");
            if (found is null || !EntryIdentity.IsUntouched(expected, found)) throw tree.Changed(expected.Path, EntryIdentity.Difference(expected, found));
            if (found.IsMountPoint && !Subvolumes.IsPlaceholder(tree.Root, found))
                throw tree.Refused(expected.Path, TreeNames.OtherFileSystem);
            return parent;
        }
        catch
        {
            parent.Dispose();
            throw;
        }
    }

    /// <summary>The path of an entry in the trash of a run, if it is there.</summary>
    public TreePath? Find(Entry was, string run)
    {
        var place = Place(was.Path, run, 0);
        var number = tree.Own.TrashTree.TryOpen(place, OpenFlags.Path);
        if (number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP) return null;
        using var kept = new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", place));
        var entry = EntryStat.Of(tree.Calls, kept.Number, place, out _);
        if (entry.Kind != was.Kind) return null;
        return was.IsDirectory || (was.Inode != 0 ? entry.Inode == was.Inode : EntryIdentity.IsSame(was, entry with { Inode = 0 })) ? place : null;
    }

    /// <summary>Moves an entry from the trash to a free name.</summary>
    /// <param name="trashPath">Its path in the trash.</param>
    /// <param name="to">The new name.</param>
    /// <param name="isWhole">Whether a directory is moved with its content. Otherwise an empty directory with the same metadata is created.</param>
    public Entry Recover(TreePath trashPath, TreePath to, bool isWhole = false)
    {
        tree.CheckName(to);
        using var shelf = Open(trashPath.Parent);
        var kept = tree.Look(shelf, trashPath.Name, to)
            ?? throw new Engine.Abstractions.StoreException(tree.Name, trashPath, Engine.Abstractions.StoreFault.NotFound, "it is no longer in the trash");
        using var parent = tree.Root.OpenParent(to);
        var recovered = kept.IsDirectory && !isWhole ? RecoverDirectory(shelf, trashPath, parent, to) : RecoverFile(shelf, trashPath, parent, to);
        if (recovered == -Errno.EEXIST) throw StoreErrors.Exists(tree.Name, to);
        SystemCallException.Check(recovered, "renameat2", to);
        return tree.Look(parent, to.Name, to) ?? kept;
    }

    /// <summary>Deletes a file or link in the trash permanently, with its parent directories if they are empty.</summary>
    /// <returns>Whether it existed.</returns>
    public bool Drop(TreePath trashPath)
    {
        var was = Unlink(trashPath, 0);
        if (was) RemoveEmptyAbove(trashPath);
        return was;
    }

    /// <summary>Bytes that deleting a file frees: none if it is gone, or has another name.</summary>
    public long MeasureDropping(TreePath trashPath)
    {
        if (tree.Own.TryOpen() is null) return 0;
        var number = tree.Own.TrashTree.TryOpen(trashPath.Parent, OpenFlags.Path | OpenFlags.Directory);
        if (number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP) return 0;
        using var shelf = new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", trashPath));
        return tree.Look(shelf, trashPath.Name, trashPath) is { Links: <= 1 } file ? file.Data : 0;
    }

    /// <summary>Deletes the empty parent directories of a path.</summary>
    public void RemoveEmptyAbove(TreePath trashPath)
    {
        for (var above = trashPath.Parent; !above.IsRoot && Unlink(above, At.RemoveDirectory); above = above.Parent) { }
    }

    private bool Unlink(TreePath place, int flags)
    {
        var number = tree.Own.TrashTree.TryOpen(place.Parent, OpenFlags.Path | OpenFlags.Directory);
        if (number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP) return false;
        using var shelf = new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", place));
        if (flags == 0 && new SpareFiles(tree).TryKeep(shelf, place.Name, ChainPaths.IdOf(ChainPaths.Split(place).Path))) return true;
        var result = tree.Calls.UnlinkAt(shelf.Number, place.Name, flags);
        if (result is -Errno.ENOENT or -Errno.ENOTEMPTY or -Errno.EEXIST) return false;
        SystemCallException.Check(result, "unlinkat", place);
        return true;
    }

    private int RecoverFile(Descriptor shelf, TreePath trashPath, Descriptor parent, TreePath to) =>
        tree.Calls.RenameAt2(shelf.Number, trashPath.Name, parent.Number, to.Name, RenameFlags.NoReplace);

    private int RecoverDirectory(Descriptor shelf, TreePath trashPath, Descriptor parent, TreePath to)
    {
        var maker = new DirectoryMaker(tree);
        using var made = maker.Make(to, out var temporary);
        using (var model = Open(trashPath)) Describe(model, made, to);
        var result = maker.Place(temporary, parent, to);
        // The directory may contain other files. It then stays until they are restored or deleted.
        if (result >= 0) _ = tree.Calls.UnlinkAt(shelf.Number, trashPath.Name, At.RemoveDirectory);
        return result;
    }

    /// <summary>Returns a temporary name for a file that is not kept.</summary>
    public TemporaryName Swap(TreePath path) => new(tree.Own.Swap, tree.Own.NewName(path), null, owned: false);

    /// <summary>Returns the place in the trash for a file of a run. If it is taken, <see cref="MoveOn"/> finds the next one.</summary>
    public TemporaryName Shelve(TreePath path, string run)
    {
        var (place, shelf, _) = Shelf(path, run, 0);
        return new TemporaryName(shelf, path.Name.ToArray(), place, owned: true);
    }

    /// <summary>Chooses the next place for the same file, because the last one was taken.</summary>
    public void MoveOn(TemporaryName aside, TreePath path)
    {
        var taken = aside.TrashPath ?? throw new SystemCallException("renameat2", path, Errno.EEXIST);
        var run = System.Text.Encoding.UTF8.GetString(taken.Top);
        var again = 0;
        while (Place(path, run, again) != taken) again++;
        var (place, shelf, _) = Shelf(path, run, again + 1);
        aside.MoveTo(shelf, place);
    }

    private TreePath Rename(Descriptor from, ReadOnlySpan<byte> name, TreePath path, string run)
    {
        for (var again = 0; ;)
        {
            var (place, shelf, at) = Shelf(path, run, again);
            using (shelf)
            {
                var result = tree.Calls.RenameAt2(from.Number, name, shelf.Number, place.Name, RenameFlags.NoReplace);
                if (result >= 0) return place;
                if (result == -Errno.ENOENT) throw StoreErrors.Gone(tree.Name, path);
                if (result is not (-Errno.EEXIST or -Errno.ENOTDIR)) throw new SystemCallException("renameat2", path, -result);
            }
            again = at + 1;
        }
    }

    // The first place, from a number on, whose directory exists or can be created.
    private (TreePath Place, Descriptor Shelf, int Again) Shelf(TreePath path, string run, int again)
    {
        for (; again < MaxSameNames; again++)
        {
            var place = Place(path, run, again);
            // A run that was approved later continues with its own trash, where the first versions may already be in chains.
            if (again == 0 && new VersionChains(tree).MayHold(place)) continue;
            if (OpenOrMake(place.Parent) is { } shelf) return (place, shelf, again);
        }
        throw new SystemCallException("renameat2", path, Errno.EEXIST);
    }

    private (TreePath Place, Descriptor Kept) MakePlace(TreePath path, string run)
    {
        for (var again = 0; again < MaxSameNames; again++)
        {
            var place = Place(path, run, again);
            if (OpenOrMake(place) is { } kept) return (place, kept);
        }
        throw new SystemCallException("mkdirat", path, Errno.EEXIST);
    }

    // Copies the metadata of a directory.
    private void Describe(Descriptor model, Descriptor copy, TreePath path)
    {
        var entry = EntryStat.Of(tree.Calls, model.Number, path, out _);
        var xattrs = tree.Fidelity.Xattrs ? new XattrAccess(tree.Calls).Read(model, path) : null;
        var parts = xattrs is { HasAcl: true } ? MetadataParts.All | MetadataParts.Acl : MetadataParts.All;
        new MetadataSetter(tree.Calls, tree.Fidelity).Set(copy, EntryKind.Directory, Metadata.Of(entry, parts) with { Xattrs = xattrs }, path);
        // No record has them if the directory was never saved. Without the right to set them, it must still be removable.
        foreach (var (name, value) in (xattrs ?? Xattrs.None).Withheld)
            _ = tree.Calls.SetXattr(copy.ProcPath, EscapedNames.Bytes(name), value.AsSpan(), 0);
    }

    private static TreePath Place(TreePath path, string run, int again)
    {
        if (run.Length == 0 || run is "." or ".." || run.Contains('/', StringComparison.Ordinal)) throw new ArgumentException($"not the name of a run: '{run}'", nameof(run));
        var head = TreePath.From(again == 0 ? run : string.Create(CultureInfo.InvariantCulture, $"{run}/.again-{again}"));
        return TreePath.FromBytes([.. head.Bytes, (byte)'/', .. path.Bytes]);
    }

    private Descriptor Open(TreePath place) => tree.Own.TrashTree.Open(place, OpenFlags.Path | OpenFlags.Directory);

    private Descriptor? OpenOrMake(TreePath place) => OwnDirectory.OpenOrMake(tree.Own.TrashTree, place);
}
