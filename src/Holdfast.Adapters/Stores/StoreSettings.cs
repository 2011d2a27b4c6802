using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>What is needed to open a store.</summary>
public sealed record StoreSettings
{
    /// <summary>Its name in the configuration; stores of kind <c>memory</c> with the same name share their content.</summary>
    public required string Name { get; init; }

    /// <summary>Its kind, the name of one of <see cref="StoreCatalog.Kinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>The absolute path of the directory, for <c>local</c>.</summary>
    public string? Path { get; init; }

    /// <summary>The options of a store behind a network, of the type that belongs to its kind.</summary>
    public NetworkStoreOptions? Network { get; init; }

    /// <summary>How the content is encrypted before it is stored; null for not at all.</summary>
    public EncryptedStoreOptions? Encrypt { get; init; }

    /// <summary>The options of a repository in restic's format; null for a store of plain files.</summary>
    public RepositoryOptions? Repository { get; init; }

    /// <summary>Reads the secrets that the options refer to.</summary>
    public ISecretReader? Secrets { get; init; }

    /// <summary>The name under which this installation locks stores behind a network: only one process at a time uses it. Empty for none.</summary>
    public string Holder { get; init; } = "";

    /// <summary>Receives lines for the log, such as requests that are retried.</summary>
    public Action<string>? Note { get; init; }

    /// <summary>Counts the requests to the store; null for no count.</summary>
    public RequestMeter? Meter { get; init; }

    /// <summary>Whether walks enter other file systems mounted inside.</summary>
    public MountRule Mounts { get; init; }

    /// <summary>A directory for temporary files; null for the system's.</summary>
    public string? Temporary { get; init; }

    /// <summary>Copies databases of a <c>local</c> or <c>sftp</c> source that are in use; null to read their files as they are.</summary>
    public IDatabaseCapture? Databases { get; init; }

    /// <summary>Whether it is opened to be copied from. Then <c>sftp</c> stores read access control lists.</summary>
    public bool IsSource { get; init; }

    /// <summary>Whether the catalog and versions of the store in a directory are listed; null for no store.</summary>
    public Func<TreePath, bool>? SavesInnerStore { get; init; }

    /// <summary>Whether a <c>.holdfast</c> of any owner and mode is read, because the user has named the store as a backup.</summary>
    public bool ReadsForeign { get; init; }

    /// <summary>Whether a <c>.holdfast</c> that no user can change counts as our own from now on, because its backup is to be continued.</summary>
    public bool AdoptsCopy { get; init; }

    /// <summary>Whether runs write to it, although it may only be read now.</summary>
    public bool IsDestination { get; init; }

    /// <summary>Whether it has no copies and is not encrypted. Its marker is then only of restores, and may be lost with its files.</summary>
    public bool IsPlainSource { get; init; }

    /// <summary>Whether the copies that are written stay accessible to the writing account, whatever modes their originals have.</summary>
    public bool KeepsOwnAccess { get; init; }

    /// <summary>Whether it is opened for a job that keeps versions, whose copies are not meant to be shared.</summary>
    public bool IsOfBackup { get; init; }

    /// <summary>Keeps the connections of <c>sftp</c> stores for their next use; null to close them with the store.</summary>
    public SshConnections? SshConnections { get; init; }

    /// <summary>Remembers the directories Holdfast created for itself in <c>local</c> stores; null for none.</summary>
    public IOwnDirectories? OwnDirectories { get; init; }

    /// <summary>For a removable <c>local</c> store, directories that are on other disks; empty for a store that is always there.</summary>
    public IReadOnlyList<string> OtherDisks { get; init; } = [];

    /// <summary>How old a whole file may get while only changes to it are stored; null to write whole files.</summary>
    public TimeSpan? WholeEvery { get; init; }

    /// <summary>The smallest file whose changes are sent as deltas; null for the default.</summary>
    public long? MinDeltaSize { get; init; }

    /// <summary>The directory with lists of the blocks of large files, by which their changes are found; null to write whole files.</summary>
    public string? BlockLists { get; init; }

    /// <summary>Whether new files are compressed.</summary>
    public bool Compresses { get; init; }

    /// <summary>Whether the store may be written to; sources are opened without.</summary>
    public bool Writable { get; init; }

    /// <summary>Whether failed requests are retried only after one has succeeded, so that a connection test fails fast.</summary>
    public bool TriesOnce { get; init; }

    /// <summary>Name of the part of a <c>local</c> or <c>s3</c> store that is changed, while other processes change others; null for all of the store.</summary>
    public string? Part { get; init; }

    /// <summary>Asked before each change of a <c>local</c> or <c>s3</c> store whether it is still allowed; null if it always is.</summary>
    public Func<bool>? MayChange { get; init; }

    /// <summary>The encryption recorded in the store's marker; null for none.</summary>
    internal StoreEncryption? ClientEncryption { get; init; }

    /// <summary>System calls of a <c>local</c> store; tests inject their own.</summary>
    internal ISystemCalls Calls { get; init; } = LinuxSystemCalls.Instance;

    /// <summary>The directory for temporary files.</summary>
    internal string TemporaryDirectory => Temporary ?? "/tmp";

    /// <summary>Opens the store in place of its kind; tests inject stores that fail, fill up or are away.</summary>
    internal Func<StoreSettings, IStore>? Open { get; init; }

    private void CheckChange()
    {
        if (!MayChange!()) throw new StoreException(Name, TreePath.Root, StoreFault.Unavailable, $"{Part} is no longer done by this machine");
    }

    /// <summary>The options of a store behind a network, completed with what depends on this process.</summary>
    internal T Options<T>(TimeProvider time) where T : NetworkStoreOptions =>
        (T)(Network! with
        {
            Writable = Writable,
            // Whoever has the lease of a part takes its lock from the machine that had it before.
            Holder = Part ?? Holder,
            Part = Part,
            BeforeChange = MayChange is null ? null : CheckChange,
            ClientEncryption = ClientEncryption,
            Secrets = Secrets,
            SpillDirectory = TemporaryDirectory,
            Note = Note,
            CountRequest = Meter is { } meter ? request => meter.Add(Name, request) : null,
            Time = time,
            Rules = TriesOnce ? Network.Rules with { NeedsAnswerToRetry = true } : Network.Rules,
        });
}
