using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Renames temporary files to their final names. An existing file is exchanged atomically, checked, and exchanged back if it is not the expected one.
/// So the name always has a file, and a version that somebody saved in the meantime is never lost. File systems that cannot do this use <see cref="SteppedReplacement"/>.
/// </summary>
internal sealed class Publisher(LocalTree tree, Trash trash)
{
    private readonly SteppedReplacement _stepped = new(tree, trash);

    // A sandbox can refuse what the file system supports.
    private volatile bool _cannotExchange = !tree.Traits.Exchanges;
    private const int MaxExchanges = 16;

    /// <summary>Publishes a temporary file.</summary>
    /// <param name="temporary">Its temporary name.</param>
    /// <param name="made">Its metadata.</param>
    /// <param name="path">The final name.</param>
    /// <param name="replaces">The existing entry to replace; null if the name must be free.</param>
    /// <param name="run">The run in whose trash the existing entry is kept; null to delete it.</param>
    /// <returns>The published entry, and the path of the replaced one in the trash.</returns>
    public (Entry Entry, TreePath? Trash) Publish(ReadOnlySpan<byte> temporary, Entry made, TreePath path, Entry? replaces, string? run)
    {
        tree.CheckName(path);
        using var parent = tree.Root.OpenParent(path);
        if (replaces is null)
        {
            Place(temporary, parent, path);
            return (Standing(parent, made, path), null);
        }
        if (replaces.IsDirectory || tree.IsUntouchable(replaces)) throw tree.Refused(path, "directories and special files are never replaced");
        var found = tree.Look(parent, path.Name, path);
        if (found is null || !EntryIdentity.IsUntouched(replaces, found)) throw tree.Changed(path, EntryIdentity.Difference(replaces, found));
        if (_cannotExchange) return ReplaceInSteps(temporary, made, parent, path, replaces, run);
        using var aside = run is null ? trash.Swap(path) : trash.Shelve(path, run);
        SetAside(temporary, aside, path);
        if (!Exchange(aside, temporary, made, replaces, parent, path)) return ReplaceInSteps(temporary, made, parent, path, replaces, run);
        var entry = Standing(parent, made, path);
        if (run is null) SystemCallException.Check(tree.Calls.UnlinkAt(aside.Directory.Number, aside.Name, 0), "unlinkat", path);
        return (entry, aside.TrashPath);
    }

    private (Entry Entry, TreePath? Trash) ReplaceInSteps(ReadOnlySpan<byte> temporary, Entry made, Descriptor parent, TreePath path, Entry replaces, string? run)
    {
        var place = _stepped.Replace(temporary, replaces, parent, path, run);
        return (Standing(parent, made, path), place);
    }

    // First moves the temporary file to the place for the replaced one. A single exchange then moves both to their final places.
    private void SetAside(ReadOnlySpan<byte> temporary, TemporaryName aside, TreePath path)
    {
        int result;
        while ((result = tree.Calls.RenameAt2(tree.Own.Workspace.Number, temporary, aside.Directory.Number, aside.Name, RenameFlags.NoReplace)) == -Errno.EEXIST)
            trash.MoveOn(aside, path);
        SystemCallException.Check(result, "renameat2", path);
    }

    private void Place(ReadOnlySpan<byte> temporary, Descriptor parent, TreePath path)
    {
        var result = _stepped.Place(temporary, parent, path);
        if (result == -Errno.EEXIST) throw StoreErrors.Exists(tree.Name, path);
        Check(result, path);
    }

    /// <summary>Exchanges both files.</summary>
    /// <returns>Whether that is supported.</returns>
    private bool Exchange(TemporaryName aside, ReadOnlySpan<byte> temporary, Entry made, Entry replaces, Descriptor parent, TreePath path)
    {
        var result = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, parent.Number, path.Name, RenameFlags.Exchange);
        // The result of a call can be lost on network file systems. The file in the trash shows whether the names were exchanged.
        var came = tree.Look(aside.Directory, aside.Name, path);
        if (result < 0 && (came is null || came.Inode == made.Inode))
        {
            // They were not. Moves the temporary file back, so that its owner can delete it.
            _ = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, tree.Own.Workspace.Number, temporary, RenameFlags.NoReplace);
            if (result == -Errno.ENOENT) throw StoreErrors.Gone(tree.Name, path);
            _cannotExchange = result is -Errno.EINVAL or -Errno.ENOSYS or -Errno.EOPNOTSUPP;
            if (_cannotExchange) return false;
            Check(result, path);
        }
        if (came is not null && EntryIdentity.IsSame(replaces, came)) return true;
        PutBack(aside, temporary, made, parent, path);
        throw tree.Changed(path, EntryIdentity.Difference(replaces, came));
    }

    // Exchanges the files back. If the other file is then not our temporary one, somebody has saved again in the meantime.
    // That newest version belongs under the name, so they are exchanged again.
    private void PutBack(TemporaryName aside, ReadOnlySpan<byte> temporary, Entry made, Descriptor parent, TreePath path)
    {
        for (var tries = 0; tries < MaxExchanges; tries++)
        {
            var result = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, parent.Number, path.Name, RenameFlags.Exchange);
            // Somebody deleted our file under the final name. The name is free for the original file.
            if (result == -Errno.ENOENT) result = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, parent.Number, path.Name, RenameFlags.NoReplace);
            else if (result >= 0 && tree.Look(aside.Directory, aside.Name, path) is { } back && back.Inode == made.Inode)
            {
                _ = tree.Calls.RenameAt2(aside.Directory.Number, aside.Name, tree.Own.Workspace.Number, temporary, RenameFlags.NoReplace);
                return;
            }
            else if (result >= 0)
            {
                continue;
            }
            if (result >= 0) return;
            if (result != -Errno.EEXIST) break;
        }
        // It stays in the trash or in swap/. Files in swap/ are never deleted, but moved to the trash when the store is locked the next time.
        throw tree.Changed(path, $"the previous file could not be restored to its name and is in .holdfast/{aside.Shown}");
    }

    // Returns the file that was published, even if somebody has replaced it since. The next scan finds the difference.
    private Entry Standing(Descriptor parent, Entry made, TreePath path)
    {
        try { return tree.Look(parent, path.Name, path) is { } now && EntryIdentity.IsSame(made, now) ? now : made; }
        // The rename has succeeded. Reporting a failure would leave the file unrecorded, and the next run would see a conflict.
        catch (SystemCallException) { return made; }
    }

    private void Check(int result, TreePath path)
    {
        if (result is -Errno.EINVAL or -Errno.ENOSYS)
        {
            // No other file can be saved either, so this is a failure and not a file that is left out.
            throw new StoreException(tree.Name, path, StoreFault.Other,
                "the file system does not support renameat2 with RENAME_NOREPLACE, so a file that somebody saves at the same moment could be lost");
        }
        SystemCallException.Check(result, "renameat2", path);
    }
}
