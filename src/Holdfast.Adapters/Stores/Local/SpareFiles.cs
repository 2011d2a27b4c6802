using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Whole files of versions that nothing needs any more, kept to become the next copy of the same file where blocks cannot be shared (ext4). Little of such a file has to be
/// written then, because most of its content is right. Nothing depends on these files, and only those of files that change often are kept, as long as there is much free space.
/// </summary>
internal sealed class SpareFiles(LocalTree tree)
{
    // All of them take at most this part of the free space.
    private const int FreeParts = 10;
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(3);
    private static readonly OpenHow DirectoryToRead = new() { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec, Resolve = ResolveFlags.Beneath };
    private static readonly TreePath Shown = TreePath.From(".holdfast/spare");

    /// <summary>Takes a file that is to be deleted.</summary>
    /// <param name="directory">The directory in which it is.</param>
    /// <param name="name">Its name there.</param>
    /// <param name="id"><see cref="ChainPaths.IdOf"/> the file whose version it was.</param>
    /// <returns>Whether it was taken. Otherwise it still has to be deleted.</returns>
    public bool TryKeep(Descriptor directory, ReadOnlySpan<byte> name, TreePath id)
    {
        try
        {
            if (!IsSuited(directory, name, out var size) || !HasRoom(size)) return false;
            using var flushed = new Descriptor(tree.Calls, SystemCallException.Check(tree.Calls.OpenAt2(directory.Number, "."u8, DirectoryToRead), "openat2", Shown));
            if (tree.Calls.RenameAt2(directory.Number, name, tree.Own.Spare.Number, id.Name, 0) < 0) return false;
            // It will be overwritten. After a power failure it must not have its former name again.
            SystemCallException.Check(tree.Calls.FSync(flushed.Number), "fsync", Shown);
            SystemCallException.Check(tree.Calls.FSync(tree.Own.Spare.Number), "fsync", Shown);
            return true;
        }
        // The file is deleted, as it would be without this.
        catch (SystemCallException)
        {
            Delete(id.Name);
            return false;
        }
    }

    /// <summary>Gives the spare file of a path a temporary name.</summary>
    /// <returns>The file, open for reading and writing; null if there is none that can be used.</returns>
    public Descriptor? TryTake(TreePath path, byte[] temporary)
    {
        if (!tree.Own.HasSpare || tree.Calls.RenameAt2(tree.Own.Spare.Number, ChainPaths.IdOf(path).Name, tree.Own.Workspace.Number, temporary, RenameFlags.NoReplace) < 0) return null;
        var number = Open(tree.Own.Workspace, temporary);
        if (number >= 0)
        {
            var file = new Descriptor(tree.Calls, number);
            // A restore may still be reading it, and somebody may have kept another name.
            if (tree.Calls.TestOthers(number) == 0 && EntryStat.Of(tree.Calls, number, path, out _) is { IsFile: true, Links: 1 }) return file;
            file.Dispose();
        }
        tree.Own.Abandon(temporary);
        return null;
    }

    /// <summary>Deletes files that were not used for hours, and all if they take too much of the free space.</summary>
    public void Clean(bool all = false)
    {
        if (!tree.Own.HasSpare) return;
        var files = List();
        var isTight = all || !HasRoom(0);
        foreach (var (name, stat) in files)
            if (isTight || IsOld(stat)) Delete(name);
    }

    private bool IsSuited(Descriptor directory, ReadOnlySpan<byte> name, out long size)
    {
        size = 0;
        if (tree.Calls.StatX(directory.Number, name, At.SymlinkNoFollow, EntryStat.Mask, out var seen) < 0) return false;
        if (seen.Type != FileType.Regular || (long)seen.Size < ReusedBlocks.MinSize || IsOld(seen)) return false;
        var number = Open(directory, name);
        if (number < 0) return false;
        using var file = new Descriptor(tree.Calls, number);
        // Where blocks can be shared, a file cannot be cloned to itself for another reason.
        if (tree.Calls.Clone(number, number) != -Errno.EOPNOTSUPP) return false;
        var entry = EntryStat.Of(tree.Calls, number, Shown, out _);
        size = entry.Allocated;
        return entry is { Links: 1 } && (entry.Mode & Entry.SetIds) == 0
            && (!tree.Fidelity.Xattrs || new XattrAccess(tree.Calls).Read(file, Shown) is { Values.IsEmpty: true, HasAcl: false, HasCapabilities: false });
    }

    private bool HasRoom(long more)
    {
        if (tree.Calls.FStatFs(tree.Own.Self.Number, out var room) < 0) return false;
        var taken = tree.Own.HasSpare ? List().Sum(file => EntryStat.AllocatedOf(file.Stat)) : 0;
        return (taken + more) * FreeParts <= ((long)room.BlocksAvailable * room.FragmentSize) + taken + more;
    }

    private List<(byte[] Name, StatX Stat)> List()
    {
        var files = new List<(byte[] Name, StatX Stat)>();
        foreach (var name in DirectoryReader.Names(tree.Calls, tree.Own.Spare, Shown))
            if (tree.Calls.StatX(tree.Own.Spare.Number, name, At.SymlinkNoFollow, EntryStat.Mask, out var stat) >= 0) files.Add((name, stat));
        return files;
    }

    private bool IsOld(StatX stat) => FileTimes.Of(tree.Time.GetUtcNow()) - stat.Changed.Total > MaxAge.Ticks * TimeSpan.NanosecondsPerTick;

    private int Open(Descriptor directory, ReadOnlySpan<byte> name) => tree.Calls.OpenAt2(directory.Number, name, new OpenHow
    {
        Flags = OpenFlags.ReadWrite | OpenFlags.NoFollow | OpenFlags.CloseOnExec | OpenFlags.NonBlocking,
        Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks,
    });

    private void Delete(ReadOnlySpan<byte> name) => _ = tree.Calls.UnlinkAt(tree.Own.Spare.Number, name, 0);
}
