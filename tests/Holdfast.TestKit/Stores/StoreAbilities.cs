using static Holdfast.TestKit.Stores.Ability;

namespace Holdfast.TestKit.Stores;

/// <summary>The abilities of each kind of store, for the classes that test it directly or through a layer.</summary>
public static class StoreAbilities
{
    public const Ability Memory =
        Destination
        | MetadataStore
        | StagingStore
        | LinkingStore
        | CapacityStore
        | WatchingStore
        | Owner
        | Mode
        | Symlinks
        | HardLinks
        | Xattrs
        | MetadataOfOthers
        | WritesSymlinks
        | MovesDirectories;

    /// <summary>On a file system such as ext4, for every user.</summary>
    public const Ability Local =
        Destination
        | MetadataStore
        | StagingStore
        | LinkingStore
        | CapacityStore
        | WatchingStore
        | DirectoryStagingStore
        | DirectoryTrashStore
        | StoresDeltas
        | MountStore
        | ProbingStore
        | UnusedFileStore
        | InterruptedStore
        | AccountStore
        | PrivilegeStore
        | DividedStore
        | Mode
        | Symlinks
        | HardLinks
        | Xattrs
        | WritesSymlinks
        | MovesDirectories;

    /// <summary>What root can do in addition to <see cref="Local"/>.</summary>
    public const Ability LocalAsRoot = Owner | MetadataOfOthers;

    public const Ability S3 =
        Remote
        | MetadataStore
        | DirectoryDeletingStore
        | ArchivingStore
        | InterruptedStore
        | DividedStore
        | Owner
        | Mode
        | Symlinks
        | Headers
        | WritesSymlinks;

    public const Ability Drive =
        Remote
        | MetadataStore
        | DirectoryDeletingStore
        | CapacityStore
        | WatchingStore
        | Owner
        | Mode
        | Symlinks
        | WritesSymlinks
        | MovesDirectories;

    /// <summary>On a server without the extensions of OpenSSH. An account of root also has <see cref="Owner"/>.</summary>
    public const Ability PlainSftp =
        Remote
        | MetadataStore
        | StagingStore
        | DirectoryStagingStore
        | DirectoryTrashStore
        | InterruptedStore
        | Mode
        | WritesSymlinks
        | MovesDirectories;

    /// <summary>On OpenSSH. An account of root also has <see cref="Owner"/>.</summary>
    public const Ability Sftp = PlainSftp | CapacityStore | Symlinks;

    /// <summary>On a remote that does not report its free space.</summary>
    public const Ability Rclone = Remote | DirectoryDeletingStore;

    private const Ability Destination =
        DirectoryStore | MovingStore | TrashStore | VersionStore | LockingStore | SystemFileStore | CaseSensitive;

    private const Ability Remote = Destination | Server | ProbingStore | MetadataOfOthers;
}
