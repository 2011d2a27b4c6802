using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Checks that every kind of store makes before it changes anything.</summary>
internal static class StoreChecks
{
    private static readonly Type[] Changing =
        [typeof(IStagingStore), typeof(IDirectoryStagingStore), typeof(IDirectoryStore), typeof(IMovingStore), typeof(ILinkingStore), typeof(ITrashStore), typeof(IDirectoryTrashStore), typeof(IDirectoryDeletingStore), typeof(IUnusedFileStore), typeof(ILockingStore), typeof(IDividedStore), typeof(IProbingStore), typeof(IPrivilegeStore)];

    /// <summary>Whether a path is the directory <c>.holdfast</c> of a store, or in it.</summary>
    public static bool IsReserved(TreePath path) => path.Top.SequenceEqual(".holdfast"u8);

    /// <summary>Refuses names that files and directories of users cannot have.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Refused"/>.</exception>
    public static void CheckName(string store, TreePath path)
    {
        if (path.IsRoot) throw new StoreException(store, path, StoreFault.Refused, "the root directory cannot be replaced, moved or deleted");
        if (IsReserved(path)) throw new StoreException(store, path, StoreFault.Refused, "the name .holdfast is reserved");
    }

    /// <summary>Refuses to write anything but files and symbolic links.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Refused"/>.</exception>
    public static void CheckKind(string store, Entry wanted)
    {
        if (wanted.Kind is not (EntryKind.File or EntryKind.Symlink))
            throw new StoreException(store, wanted.Path, StoreFault.Refused, "only files and symbolic links can be written");
    }

    /// <summary>Refuses changes in a store that was opened for reading.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Denied"/>.</exception>
    public static void CheckWritable(string store, TreePath path, bool isWritable)
    {
        if (!isWritable) throw new StoreException(store, path, StoreFault.Denied, "the store is open for reading only");
    }

    /// <summary>Whether a capability is one that changes the store; a store that was opened for reading does not have it.</summary>
    public static bool IsChanging(Type capability) => Array.IndexOf(Changing, capability) >= 0;
}
