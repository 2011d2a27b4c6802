using Holdfast.Adapters;
using Holdfast.Adapters.Secrets;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Adapters.Stores.GoogleDrive;
using Holdfast.Adapters.Stores.Rclone;
using Holdfast.Adapters.Stores.Rest;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>How databases (SQLite) are read that somebody is at work on.</summary>
public enum DatabaseRule : byte
{
    /// <summary>As one file that holds one state of it.</summary>
    Whole,

    /// <summary>Each of its files as it is.</summary>
    AsFiles,
}

/// <summary>A place that holds files, as configured.</summary>
public sealed record StoreConfig
{
    /// <summary>Name of the kind whose stores are directories of this machine.</summary>
    internal const string LocalKind = "local";

    /// <summary>Name of the kind whose stores are only in memory.</summary>
    internal const string MemoryKind = "memory";

    /// <summary>Name of the kind of a <see cref="SourceList"/>.</summary>
    internal const string ListKind = "list";

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Name of its kind, one of <see cref="StoreCatalog.Kinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>The directory, absolute; null for kinds that have none.</summary>
    public string? Path { get; init; }

    /// <summary>The options of a store behind a network; null for other kinds.</summary>
    public NetworkStoreOptions? Network { get; init; }

    /// <summary>The options of a bucket; null for other kinds.</summary>
    public S3StoreOptions? S3 => Network as S3StoreOptions;

    /// <summary>The options of a directory on an SSH server; null for other kinds.</summary>
    public SftpStoreOptions? Sftp => Network as SftpStoreOptions;

    /// <summary>The options of a Google Drive; null for other kinds.</summary>
    public DriveStoreOptions? Drive => Network as DriveStoreOptions;

    /// <summary>The options of a store whose files programs print; null for other kinds.</summary>
    public DumpStoreOptions? Dumps => Network as DumpStoreOptions;

    /// <summary>How what it keeps is encrypted; null for not.</summary>
    public EncryptedStoreOptions? Encrypt { get; init; }

    /// <summary>The options of a repository in restic's format; null for a store of plain files.</summary>
    public RepositoryOptions? Repository { get; init; }

    /// <summary>The key or password without which its data cannot be read; null for none.</summary>
    internal Secret? Protection => Encrypt?.Keys[0] ?? Repository?.Password;

    /// <summary>The files without which it cannot be reached or read.</summary>
    internal IEnumerable<string> SecretFiles =>
        new[] { Encrypt?.Passphrase, Repository?.Password, S3?.AccessKey, S3?.SecretKey, Sftp?.Password, Rclone?.Password, Rest?.Password }.Concat(Encrypt?.Keys ?? [])
            .Select(one => one?.Place == SecretPlace.File ? one.Value : null)
            .Concat([Sftp?.Identity, Sftp?.ConfigFile, Rclone?.ConfigFile, Rest?.CaFile]).OfType<string>();

    /// <summary>What its provider charges; null when nobody said.</summary>
    public PricesConfig? Prices { get; init; }

    /// <summary>The options of a remote of rclone; null for other kinds.</summary>
    public RcloneStoreOptions? Rclone => Network as RcloneStoreOptions;

    /// <summary>The options of a REST server of restic; null for other kinds.</summary>
    public RestStoreOptions? Rest => Network as RestStoreOptions;

    /// <summary>Whether it is a directory of this machine.</summary>
    public bool IsLocal => Kind == LocalKind;

    /// <summary>Whether it is behind a network.</summary>
    public bool IsRemote => Kind is not (LocalKind or MemoryKind or ListKind);

    /// <summary>Where it is, for people; null for kinds that are nowhere.</summary>
    public string? Location => Path ?? Network?.Location;

    /// <summary>Whether walks enter other file systems mounted inside.</summary>
    public MountRule Mounts { get; init; }

    /// <summary>How databases in it are read that somebody is at work on.</summary>
    public DatabaseRule Databases { get; init; }

    /// <summary>Whether jobs that copy it leave out the content of directories with a <c>CACHEDIR.TAG</c>.</summary>
    public bool ExcludesCaches { get; init; }

    /// <summary>Names of the files in it beside which such jobs leave out everything.</summary>
    public IReadOnlyList<string> Markers { get; init; } = [];

    /// <summary>Names of the files in it whose patterns such jobs leave out.</summary>
    public IReadOnlyList<string> IgnoreFiles { get; init; } = [];

    /// <summary>Whether changes in it are watched for.</summary>
    public bool Watch { get; init; }

    /// <summary>What its trash keeps.</summary>
    public TrashRules Trash { get; init; } = TrashRules.Default;

    /// <summary>Whether it may be absent (a disk that is taken away) without that being an error.</summary>
    public bool Removable { get; init; }

    /// <summary>How long a store that may be absent may be so before somebody is told.</summary>
    public TimeSpan MaxAway { get; init; } = TimeSpan.FromDays(14);

    /// <summary>Name under which other nodes of the cluster can copy it; null for not.</summary>
    public string? Share { get; init; }

    /// <summary>Name of the share whose sets it receives; null for none.</summary>
    public string? Receive { get; init; }

    /// <summary>Labels by which jobs choose it to receive sets, besides those of the node.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Number of parts in which it is copied, each to a place of its own.</summary>
    public int Parts { get; init; } = 1;

    /// <summary>Whether what it shares may vanish at any time; null for what the node's role says.</summary>
    public bool? IsEphemeral { get; init; }

    /// <summary>How full its disk may be before copies of other nodes' data go elsewhere, in percent.</summary>
    public double MaxFull { get; init; } = 90;

    /// <summary>How full its disk may remain when such copies are moved elsewhere, in percent.</summary>
    public double TargetFull { get; init; } = 80;

    /// <summary>What such copies leave free in any case, in percent.</summary>
    public double MinFree { get; init; } = 5;

    /// <summary>Where it was said.</summary>
    public Origin Place { get; init; } = Origin.Default;
}
