namespace Holdfast.Engine.Model;

/// <summary>What is known of a store once it is open.</summary>
/// <param name="Name">Its name in the configuration.</param>
/// <param name="Kind">Its kind: <c>local</c>, <c>memory</c>, …</param>
/// <param name="Uuid">Its own identity: from the marker in <c>.holdfast/</c>, or the file-system id and path where no marker can be written.</param>
/// <param name="FileSystemId">Id of the file system it lies on (UUID where there is one); inode numbers are comparable only while it stays the same.</param>
/// <param name="Fidelity">What it can keep.</param>
/// <param name="MarkerIsNew">True when the marker was not there and has just been written: a store never seen before, or another one mounted in its place.</param>
/// <param name="Location">Where it is, for people (a path or URL without secrets).</param>
public sealed record StoreFacts(string Name, string Kind, string Uuid, string FileSystemId, Fidelity Fidelity, bool MarkerIsNew, string Location)
{
    /// <summary>How the identity of a store begins that has no marker because it was never opened for writing.</summary>
    public const string UnmarkedPrefix = "fs-";

    /// <summary>Whether an identity is that of a marker.</summary>
    public static bool IsMarker(string uuid)
    {
        return !uuid.StartsWith(UnmarkedPrefix, StringComparison.Ordinal);
    }

    /// <summary>The server that its calls mostly wait for; null if they wait for none.</summary>
    public StoreServer? Server { get; init; }

    /// <summary>Whether it has a <see cref="Server"/>.</summary>
    public bool IsRemote => Server is not null;

    /// <summary>How its files are encrypted one by one; null if they are not.</summary>
    public FileEncryption? Encryption { get; init; }

    /// <summary>Whether its entries have real owners and modes although they have no status times.</summary>
    public bool ListsOwners { get; init; }

    /// <summary>The directories above it on servers, by their locations, if it is the source of a backup.</summary>
    public IReadOnlyList<(string Path, FilePermissions Access)> Above { get; init; } = [];

    /// <summary>The account that it belongs to, as its server names it; empty for stores without accounts.</summary>
    public string Account { get; init; } = "";

    /// <summary>Name of the file system it lies on, for people; empty when it has none.</summary>
    public string Label { get; init; } = "";

    /// <summary>
    /// Ids of the subvolume it lies on and of the one that this is a snapshot of, with a space between; empty where there are no subvolumes. Trees that share an id are
    /// one tree at different times.
    /// </summary>
    public string Lineage { get; init; } = "";

    /// <summary>Ids of file systems that are always there, which a removable store is never on; empty for other stores.</summary>
    public IReadOnlyList<string> OtherFileSystems { get; init; } = [];

    /// <summary>For a store that gets its first marker, a mount point of <c>/etc/fstab</c> at or above it where nothing is mounted; otherwise null.</summary>
    public string? MissingMount { get; init; }

    /// <summary>
    /// Whether files are there, but no directory <c>.holdfast</c>: as in a tree that never was a store, or after another program has synchronized its files into the store
    /// and deleted all others. In a source, that directory is ignored if it has no marker.
    /// </summary>
    public bool HasOnlyFiles { get; init; }

    /// <summary>Why a store that is only read has no identity although it has a marker; null otherwise.</summary>
    public string? MarkerProblem { get; init; }

    /// <summary>Whether newer contents of files may be stored as changes to them, so that a file alone can be outdated.</summary>
    public bool HasChanges { get; init; }

    /// <summary>Whether its server was asked about a name of more than 255 bytes, and refused it.</summary>
    public bool RefusesLongNames { get; init; }

    /// <summary>The most bytes of a path; null if no limit is known.</summary>
    public int? LongestPath { get; init; }

    /// <summary>Whether files may be stored compressed, under other names.</summary>
    public bool HasCompressed { get; init; }

    /// <summary>Whether its catalogs are authenticated, or only root of this machine can write them.</summary>
    public bool HasTrustedCatalogs { get; init; }

    /// <summary>Why copies from or to it, as it was opened, may give more access than their originals; null if they cannot.</summary>
    public Finding? OpenAccess { get; init; }

    /// <summary>Whether it has no way to read one state of an SQLite database in use.</summary>
    public bool TearsDatabases { get; init; }

    /// <summary>How long a written file may stay in the write cache of a store that has no flush operation.</summary>
    public TimeSpan FlushWait { get; init; }

    /// <summary>The job that writes the store in parts; null for a store that is written as a whole.</summary>
    public StoreDivision? Division { get; init; }

    /// <summary>What each installation needs of its own to write to the same disk or server, for people.</summary>
    public string WritersDifferBy { get; init; } = Kind == "s3" ? "prefix" : "directory";

    /// <summary>Whether it has snapshots instead of files, so that it has exactly what is recorded of it.</summary>
    public bool IsRepository { get; init; }

    /// <summary>Whether only a part of the store's files is shown: others may be further names of the same ones.</summary>
    public bool IsPart { get; init; }
}

/// <summary>How a store is written in parts, each of which has a writer and records of its own.</summary>
/// <param name="Job">The job. No other one writes to the store.</param>
/// <param name="Parts">Number of parts.</param>
public sealed record StoreDivision(string Job, int Parts);

/// <summary>Room in a store.</summary>
/// <param name="TotalBytes">Size of the store.</param>
/// <param name="FreeBytes">Bytes that can still be written by the caller.</param>
/// <param name="TotalFiles">Number of files it can hold; 0 where there is no limit.</param>
/// <param name="FreeFiles">Number of files that can still be made.</param>
public sealed record Capacity(long TotalBytes, long FreeBytes, long TotalFiles, long FreeFiles)
{
    /// <summary>Bytes and files that a copy of everything in the store takes at most; null when only a scan can tell, as where files share blocks or are compressed.</summary>
    public (long Bytes, long Files)? MaxCopySize { get; init; }

    /// <summary>Whether a version may share its blocks with the current file, so that deleting it frees little.</summary>
    public bool SharesBlocks { get; init; }
}
