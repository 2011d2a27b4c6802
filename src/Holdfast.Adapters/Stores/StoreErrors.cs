using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Errors with the same text in all kinds of stores.</summary>
internal static class StoreErrors
{
    /// <summary>The name should be free, but exists.</summary>
    public static PreconditionFailedException Exists(string store, TreePath path) => new(store, path, "already exists");

    /// <summary>The entry to replace, move or delete does not exist.</summary>
    public static PreconditionFailedException Gone(string store, TreePath path) => new(store, path, "no longer exists");

    /// <summary>The entry to replace, move or delete has changed since it was listed.</summary>
    public static PreconditionFailedException Changed(string store, TreePath path) => new(store, path, "changed since it was listed");

    /// <summary>The content changed during reading.</summary>
    public static PreconditionFailedException ChangedWhileRead(string store, TreePath path) => new(store, path, "changed while it was read");

    /// <summary>The connection ended before all content arrived.</summary>
    public static StoreException EndsEarly(string store, TreePath path, long read, long size) =>
        new(store, path, StoreFault.Transient, FormattableString.Invariant($"the connection ended after {read} of {size} bytes"));

    /// <summary>An entry that was just written or moved is not found. The change may have been made all the same.</summary>
    public static StoreException Disappeared(string store, TreePath path) => new(store, path, StoreFault.Transient, "disappeared after it was written");

    /// <summary>A directory to delete is not empty.</summary>
    public static PreconditionFailedException NotEmpty(string store, TreePath path) => new(store, path, "the directory is not empty");

    /// <summary>The entry to replace is neither a file nor a link.</summary>
    public static PreconditionFailedException NotReplaceable(string store, TreePath path) => new(store, path, "is not a file or a symbolic link, and is not replaced");

    /// <summary>The entry does not exist.</summary>
    public static StoreException NotFound(string store, TreePath path, Exception? inner = null) => new(store, path, StoreFault.NotFound, "does not exist", inner);

    /// <summary>The parent directory does not exist.</summary>
    public static StoreException NoParent(string store, TreePath path) => new(store, path, StoreFault.NotFound, "the parent directory does not exist");

    /// <summary>The entry to restore or read is not in the trash.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">The new name, or the path in the trash.</param>
    /// <param name="trashPath">The name in the trash, if it differs.</param>
    public static StoreException NotInTrash(string store, TreePath path, TreePath? trashPath = null) =>
        new(store, path, StoreFault.NotFound, trashPath is null ? "is not in the trash" : $"{trashPath} is not in the trash");

    /// <summary>Devices, sockets and FIFOs are never changed.</summary>
    public static StoreException SpecialFile(string store, TreePath path) => new(store, path, StoreFault.Refused, "is a device, socket or FIFO, and is not changed");

    /// <summary>Only regular files can be read.</summary>
    public static StoreException NotReadable(string store, TreePath path) => new(store, path, StoreFault.Refused, "is not a regular file and cannot be read");

    /// <summary>The stored data of a version is damaged.</summary>
    public static StoreException DamagedVersion(string store, TreePath place, InvalidDataException cause) =>
        new(store, place, StoreFault.Other, $"the version is damaged: {cause.Message}", cause)
        {
            Advice = "'holdfast versions' shows other copies",
            IsDamage = true,
            IsPermanent = true,
        };
}
