using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Stores;

/// <summary>What a store can do. The class that tests it declares this with <see cref="AbilitiesAttribute"/>.</summary>
[Flags]
public enum Ability : long
{
    None = 0,

    // Interfaces that GetCapability returns. Each has the name of its interface without the "I".
    AccountStore = 1L << 38,
    ArchivingStore = 1L << 0,
    CapacityStore = 1L << 1,
    DirectoryDeletingStore = 1L << 2,
    DirectoryStagingStore = 1L << 3,
    DirectoryStore = 1L << 4,
    DirectoryTrashStore = 1L << 5,
    DividedStore = 1L << 6,
    IncrementalStore = 1L << 8,
    InterruptedStore = 1L << 9,
    LinkingStore = 1L << 10,
    LockingStore = 1L << 11,
    MetadataStore = 1L << 13,
    MountStore = 1L << 14,
    MovingStore = 1L << 15,
    PrivilegeStore = 1L << 39,
    ProbingStore = 1L << 16,
    StagingStore = 1L << 20,
    SystemFileStore = 1L << 21,
    TrashStore = 1L << 22,
    UnusedFileStore = 1L << 23,
    VersionStore = 1L << 26,
    WatchingStore = 1L << 27,

    /// <summary>It has <see cref="StoreFacts.Encryption"/>.</summary>
    Encryption = 1L << 7,

    /// <summary>It has a <see cref="StoreFacts.Server"/>.</summary>
    Server = 1L << 19,

    /// <summary><see cref="IVersionStore.StoresDeltas"/> is true.</summary>
    StoresDeltas = 1L << 25,

    // Properties of Fidelity that are true, by their names.
    CaseSensitive = 1L << 40,
    HardLinks = 1L << 41,
    Headers = 1L << 42,
    Mode = 1L << 43,
    Owner = 1L << 44,
    Symlinks = 1L << 45,
    Xattrs = 1L << 46,

    /// <summary><see cref="Fidelity.MetadataOwner"/> is null: modes and times of all users can be set.</summary>
    MetadataOfOthers = 1L << 50,

    /// <summary>Not declared: it follows from an <see cref="AbilitiesAttribute.MtimeGrain"/> of 1.</summary>
    NanosecondTimes = 1L << 51,

    /// <summary>Symbolic links can be written, even if <see cref="Symlinks"/> is missing because of their times.</summary>
    WritesSymlinks = 1L << 52,

    /// <summary><see cref="IMovingStore"/> also renames directories.</summary>
    MovesDirectories = 1L << 53,

    /// <summary>The test class overrides <c>EditInPlace</c>.</summary>
    EditInPlace = 1L << 60,

    /// <summary>The test class overrides <c>MakeUnlistable</c>.</summary>
    MakeUnlistable = 1L << 61,

    /// <summary>The test class overrides <c>PlantSpecial</c>.</summary>
    PlantSpecial = 1L << 62,
}
