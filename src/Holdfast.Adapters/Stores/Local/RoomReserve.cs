using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// An empty file that reserves some space. On a completely full disk not even a directory can be created, so that nothing could be deleted or recorded.
/// Then the reserve is deleted, and created again when there is enough space.
/// </summary>
internal static class RoomReserve
{
    private const int Size = 256 << 10;

    // On a smaller disk, the reserve would take too much.
    private const int MinFree = 8 * Size;

    private static ReadOnlySpan<byte> Name => "reserve"u8;

    /// <summary>Creates the reserve if it does not exist and there is enough space.</summary>
    public static void Keep(LocalTree tree)
    {
        var (calls, self) = (tree.Calls, tree.Own.Self.Number);
        if (calls.StatX(self, Name, At.SymlinkNoFollow, EntryStat.Mask, out _) != -Errno.ENOENT) return;
        if (calls.FStatFs(self, out var room) < 0 || (long)room.BlocksAvailable * room.FragmentSize < MinFree) return;
        var file = calls.OpenAt2(self, Name, new OpenHow
        {
            Flags = OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive | OpenFlags.NoFollow | OpenFlags.CloseOnExec,
            Mode = Modes.O600,
        });
        if (file < 0) return;
        using var held = new Descriptor(calls, file);
        // If the file system does not support this, the empty file shows that it was tried.
        _ = calls.FAllocate(file, 0, 0, Size);
    }

    /// <summary>Deletes the reserve.</summary>
    public static void GiveUp(LocalTree tree) => _ = tree.Calls.UnlinkAt(tree.Own.Self.Number, Name, 0);
}
