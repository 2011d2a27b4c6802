using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>What all parts of a local store share: the open tree, its <c>.holdfast</c>, and the conversion of errors.</summary>
internal sealed class LocalTree(string name, TreeRoot root, FileSystemTraits traits, Fidelity fidelity, OwnDirectory own, DescriptorReopener descriptorReopener, TimeProvider time) : IDisposable
{
    public string Name { get; } = name;

    public TreeRoot Root { get; } = root;

    public ISystemCalls Calls => Root.Calls;

    /// <summary>What the file system supports.</summary>
    public FileSystemTraits Traits { get; } = traits;

    /// <summary>The metadata that the tree can store.</summary>
    public Fidelity Fidelity { get; } = fidelity;

    /// <summary>The directory <c>.holdfast</c>.</summary>
    public OwnDirectory Own { get; } = own;

    /// <summary>Opens files again by their descriptors.</summary>
    public DescriptorReopener DescriptorReopener { get; } = descriptorReopener;

    public TimeProvider Time { get; } = time;

    /// <summary>Counts the links of files inside the tree; null until the whole tree was scanned.</summary>
    public HardLinkCounter? Census { get; set; }

    /// <summary>Whether changes currently affect only files that are just being listed.</summary>
    public bool IsBeingListed { get; set; }

    /// <summary>Whether its file system was flushed, and nothing is written through this tree.</summary>
    public bool IsFlushed { get; set; }

    /// <summary>Time before the run examined anything, by the clock of the file system; 0 while the store is not locked.</summary>
    public long Moment { get; set; }

    /// <summary>Whether FIFOs and devices may be changed, as a forced restore does.</summary>
    public bool ChangesSpecialFiles { get; set; }

    /// <summary>Whether an entry is a special file that must stay as it is.</summary>
    public bool IsUntouchable(Entry? entry) => entry is { Kind: EntryKind.Special } && !ChangesSpecialFiles;

    /// <summary>The error for an entry that is not the expected one.</summary>
    public PreconditionFailedException Changed(TreePath path, string cause) => new(Name, path, cause);

    /// <summary>The error for an entry that is never changed.</summary>
    public StoreException Refused(TreePath path, string cause) => new(Name, path, StoreFault.Refused, cause);

    /// <summary>Converts the error of a system call.</summary>
    public StoreException Translate(SystemCallException failure, TreePath path)
    {
        var fault = FaultOf(failure);
        // A file system mounted inside the tree can fail while the store itself works.
        if (fault == StoreFault.Unavailable && !path.IsRoot && !path.Top.SequenceEqual(TreeNames.Own) && IsAvailable)
            fault = failure.Error == Errno.ESTALE ? StoreFault.Transient : StoreFault.Other;
        return new(Name, path, fault, $"{failure.Call}: {Errno.Describe(failure.Error)}{Hint(failure)}", failure);
    }

    /// <summary>Whether the root can still be read.</summary>
    public bool IsAvailable => Calls.StatX(Root.Number, [], At.EmptyPath | At.ForceSync, EntryStat.Mask, out _) >= 0;

    /// <summary>Refuses the root, <c>.holdfast</c>, and the content of <c>.holdfast</c> of stores inside this one.</summary>
    public void CheckName(TreePath path)
    {
        if (path.IsRoot) throw Refused(path, "the root directory cannot be written or removed");
        if (path.Top.SequenceEqual(TreeNames.Own)) throw Refused(path, "this name is reserved for the store");
        if (Root.IsOfInnerStore(path)) throw Refused(path, "this belongs to another store inside this one");
    }

    /// <summary>Examines a name in an open directory; null if it does not exist.</summary>
    /// <exception cref="SystemCallException">It could not be examined.</exception>
    public Entry? Look(Descriptor directory, ReadOnlySpan<byte> name, TreePath path)
    {
        var device = Root.Device;
        if (Root.Mounts == MountRule.Include)
        {
            SystemCallException.Check(Calls.StatX(directory.Number, [], At.EmptyPath, EntryStat.Mask, out var above), "statx", path);
            device = above.Device;
        }
        SystemCallException.Check(EntryStat.Look(Calls, directory.Number, name, path, device, out var entry), "statx", path);
        return entry;
    }

    /// <summary>This tree with another <c>.holdfast</c>, which the caller closes.</summary>
    public LocalTree With(OwnDirectory other) =>
        new(Name, Root, Traits, Fidelity, other, DescriptorReopener, Time) { ChangesSpecialFiles = ChangesSpecialFiles };

    /// <summary>The trash as a tree, which is closed with this one.</summary>
    public LocalTree OfTrash() => new(Name, Own.TrashTree, Traits, Fidelity, Own, DescriptorReopener, Time);

    /// <summary>The directory of <see cref="VersionChain"/>s as a tree, which is closed with this one.</summary>
    public LocalTree? OfChains() => Own.TryOpenChains() is { } chains ? new(Name, chains, Traits, Fidelity, Own, DescriptorReopener, Time) : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        DescriptorReopener.Dispose();
        Own.Dispose();
        Root.Dispose();
    }

    private static string Hint(SystemCallException failure) => failure.Error switch
    {
        Errno.EDQUOT when IsOwners(failure) => "; the disk quota of the file's owner or group is exceeded: raise it, or free space",
        Errno.EACCES => "; grant access to the user that Holdfast runs as, or exclude it",
        Errno.EPERM => "; it or its directory may be immutable (see lsattr) or belong to another user",
        Errno.ENAMETOOLONG => "; the file system does not support names of this length: shorten it in the source, or exclude it",
        Errno.EINVAL or Errno.EILSEQ when failure.Call is "openat2" or "mkdirat" or "renameat2" or "symlinkat" =>
            "; the file system does not support this name: rename it in the source, or exclude it",
        Errno.EFBIG => "; the file system does not support files of this size: use another one, or exclude the file",
        Errno.EXDEV => "; it is on another file system than the store's root: configure a separate store for it",
        _ => "",
    };

    // When a file is given to another user, the quota of that user counts. Files of others can still be written.
    private static bool IsOwners(SystemCallException failure) => failure is { Error: Errno.EDQUOT, Call: "fchownat" };

    private static StoreFault FaultOf(SystemCallException failure) => failure.Error switch
    {
        Errno.EDQUOT when IsOwners(failure) => StoreFault.Other,
        Errno.ENOENT or Errno.ENOTDIR => StoreFault.NotFound,
        Errno.EACCES or Errno.EPERM or Errno.EROFS => StoreFault.Denied,
        Errno.ENOSPC or Errno.EDQUOT => StoreFault.Full,
        Errno.ELOOP or Errno.EXDEV => StoreFault.Refused,
        Errno.ESTALE or Errno.ENODEV or Errno.ENOTCONN or Errno.ENOMEDIUM => StoreFault.Unavailable,
        Errno.EAGAIN or Errno.EINTR or Errno.EMFILE or Errno.ENFILE or Errno.ENOMEM or Errno.ETIMEDOUT or Errno.EBUSY or Errno.ETXTBSY => StoreFault.Transient,
        _ => StoreFault.Other,
    };
}
