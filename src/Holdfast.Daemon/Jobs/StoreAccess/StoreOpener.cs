using Holdfast.Adapters;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Adapters.Stores.GoogleDrive;
using Holdfast.Adapters.Stores.Rclone;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Repositories;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>Opens configured stores for a job.</summary>
/// <param name="config">The configuration.</param>
/// <param name="time">The clock.</param>
/// <param name="holder">Who we are to others that lock a store over a network; empty for nobody.</param>
/// <param name="note">Told, with the store's name, what is worth a line in the log; null for nobody.</param>
/// <param name="databases">Copies databases of sources that are in use; null when their files are read as they are.</param>
public sealed class StoreOpener(HoldfastConfig config, TimeProvider time, string holder = "", Action<string, string>? note = null, IDatabaseCapture? databases = null)
{
    /// <summary>Name of the directory for lists of Drives in the state directory.</summary>
    public const string ListsName = "drives";

    /// <summary>Name of the directory for block lists in the state directory.</summary>
    public const string BlockListsName = "blocks";

    private readonly OwnDirectories _ownDirectories = new(config.StateDirectory);
    private readonly OAuthTokenStore _grants = new(config.StateDirectory);
    private readonly SecretReader _secrets = new(new SystemPathResolver(), Environment.GetEnvironmentVariable, config.IsPrivileged, time) { StateDirectory = config.StateDirectory };
    private readonly RcloneFinder _rclone = new(new SystemPathResolver(), Environment.GetEnvironmentVariable, config.IsPrivileged);

    /// <summary>Stores that are not opened, so that their disks can be unmounted.</summary>
    public StoreReleases Releases { get; init; } = new(time);

    /// <summary>Counts the requests to the stores.</summary>
    public RequestMeter Meter { get; private init; } = new(time);

    /// <summary>A directory of ours for what is needed for a while; null for the system's.</summary>
    public string? Temporary { get; init; }

    /// <summary>The directory for large temporary files: <see cref="Temporary"/>, or that of the state.</summary>
    public string TemporaryDirectory => Temporary ?? config.StateDirectory;

    /// <summary>A directory of ours for the lists of Drives, which spare listing them at each start; null for none.</summary>
    public string? Lists { get; init; }

    /// <summary>A directory of ours for the block lists of large files; null to send changed files as a whole.</summary>
    public string? BlockLists { get; init; }

    /// <summary>The state, by which repositories show what they have; null for none.</summary>
    public IStateDb? State { get; init; }

    /// <summary>Keeps connections to SSH servers for their next use; null to close them with their store.</summary>
    public SshConnections? SshConnections { get; init; }

    /// <summary>Whether a removable directory counts as absent while it is on the system's disk, or that of the data to copy.</summary>
    public bool ExpectsMounts { get; init; }

    /// <summary>Changes how stores are opened: tests put their own system calls in.</summary>
    internal Func<StoreSettings, StoreSettings>? Adjust { get; init; }

    /// <summary>Opens stores in place of the configured ones of these names, for tests.</summary>
    internal IReadOnlyDictionary<string, Func<CancellationToken, ValueTask<IStore>>> Others { get; init; } = new Dictionary<string, Func<CancellationToken, ValueTask<IStore>>>();

    /// <summary>See <see cref="StoreSettings.TriesOnce"/>.</summary>
    internal bool TriesOnce { get; init; }

    /// <summary>Opens the stores of another configuration to test them, while somebody waits.</summary>
    internal StoreOpener ForTest(HoldfastConfig other) =>
        new(other, time, holder, note, databases) { Releases = Releases, Temporary = Temporary, ExpectsMounts = ExpectsMounts, Adjust = Adjust, Others = Others, TriesOnce = true };

    /// <summary>Opens the stores of another configuration as backups that an administrator wants to continue.</summary>
    internal StoreOpener ForRecovery(HoldfastConfig other) =>
        new(other, time, holder, note, databases) { Releases = Releases, Temporary = Temporary, ExpectsMounts = ExpectsMounts, Others = Others, TriesOnce = true, Adjust = settings => (Adjust?.Invoke(settings) ?? settings) with { AdoptsCopy = true } };

    /// <summary>Opens the stores of another configuration in the same way.</summary>
    internal StoreOpener For(HoldfastConfig other, IReadOnlyDictionary<string, Func<CancellationToken, ValueTask<IStore>>>? others = null) => For(other, others ?? Others, SshConnections);

    private StoreOpener For(HoldfastConfig other, IReadOnlyDictionary<string, Func<CancellationToken, ValueTask<IStore>>> others, SshConnections? connections) =>
        new(other, time, holder, note, databases) { Releases = Releases, Meter = Meter, State = State, Temporary = Temporary, Lists = Lists, BlockLists = BlockLists, SshConnections = connections, ExpectsMounts = ExpectsMounts, Adjust = Adjust, Others = others };

    /// <summary>Opens the stores in the same way, but one of them to change only a part of it.</summary>
    /// <param name="part">Name of the part.</param>
    /// <param name="changed">Name of the store.</param>
    /// <param name="mayChange">Asked before each change whether it is still allowed.</param>
    internal StoreOpener ForPart(string part, string changed, Func<bool> mayChange) => new(config, time, holder, note, databases)
    {
        Meter = Meter,
        Temporary = Temporary,
        Lists = Lists,
        BlockLists = BlockLists,
        SshConnections = SshConnections,
        ExpectsMounts = ExpectsMounts,
        Others = Others,
        Adjust = settings => (Adjust?.Invoke(settings) ?? settings) is var own && own.Writable && own.Name == changed ? own with { Part = part, MayChange = mayChange } : own,
    };

    /// <summary>Opens a store by its name; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenAsync(string name, JobConfig? job, bool writable, CancellationToken cancellation) => OpenAsync(name, job, writable, null, cancellation);

    /// <summary>Opens a store with a new login; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenAnewAsync(string name, bool writable, CancellationToken cancellation) => WithNewLogins().OpenAsync(name, null, writable, cancellation);

    /// <summary>Opens stores with new logins, which show whether their keys are still accepted.</summary>
    internal StoreOpener WithNewLogins() => For(config, Others, connections: null);

    /// <summary>Opens a test directory of a store as a store of its own; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    internal ValueTask<IStore> OpenTestDirectoryAsync(string name, string directory, bool writable, CancellationToken cancellation)
    {
        var whole = SettingsOf(config.FindStore(name)!, null, writable);
        var network = whole.Network?.ForTest(directory);
        var settings = whole with
        {
            Path = whole.Path is null ? null : Path.Combine(whole.Path, directory),
            Network = network is DriveStoreOptions drive ? drive with { KeepIn = null } : network,
            OwnDirectories = null,
            OtherDisks = [],
        };
        return StoreCatalog.OpenAsync(Adjusted(settings), time, cancellation);
    }

    /// <summary>Opens the store a job reads what it carries from; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenSourceAsync(string name, JobConfig job, CancellationToken cancellation) => OpenAsync(name, job, false, databases, cancellation);

    /// <summary>Opens a store in the same way, for the nodes that copy it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenShareAsync(string name, JobConfig job, CancellationToken cancellation) =>
        OpenAsync(name, job, false, databases is null ? null : new RescuingCaptures(databases), cancellation);

    /// <summary>Opens a directory of this machine that no configuration names, to be written; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenDirectoryAsync(string path, CancellationToken cancellation) =>
        StoreCatalog.OpenAsync(Adjusted(new StoreSettings { Name = path, Kind = "local", Path = path, Writable = true }), time, cancellation);

    /// <summary>Opens a directory to restore into, with the file systems that are mounted inside; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public async ValueTask<IStore> OpenTargetAsync(string path, CancellationToken cancellation)
    {
        var settings = new StoreSettings { Name = path, Kind = "local", Path = path, Writable = true, Mounts = MountRule.Include };
        var store = await StoreCatalog.OpenAsync(Adjusted(settings), time, cancellation);
        if (store.GetCapability<IPrivilegeStore>()?.ListMounts() is { Count: > 0 }) return store;
        // Looking out for mounts takes a call for each file.
        await store.DisposeAsync();
        return await OpenDirectoryAsync(path, cancellation);
    }

    /// <summary>Opens a directory of this machine with all file systems mounted inside; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenDirectoryAsync(string path, bool writable, CancellationToken cancellation) =>
        StoreCatalog.OpenAsync(Adjusted(new StoreSettings { Name = path, Kind = "local", Path = path, Writable = writable, Mounts = MountRule.Include, OwnDirectories = _ownDirectories }), time, cancellation);

    /// <summary>Opens a store for reading as it was at a moment, from versions that its server keeps; the caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there, cannot be opened, or its server keeps no versions.</exception>
    public async ValueTask<IStore> OpenAsOfAsync(string name, DateTimeOffset at, CancellationToken cancellation)
    {
        var store = config.FindStore(name) ?? throw new JobException($"there is no store '{name}' in {config.File}");
        var past = store.Network?.AsOf(at) ?? throw new StoreException(name, TreePath.Root, StoreFault.Refused, $"{store.Kind} stores keep no versions that can be read");
        return await StoreCatalog.OpenAsync(Adjusted(SettingsOf(store, null, writable: false) with { Network = past }), time, cancellation);
    }

    private async ValueTask<IStore> OpenAsync(string name, JobConfig? job, bool writable, IDatabaseCapture? captures, CancellationToken cancellation)
    {
        if (Others.TryGetValue(name, out var open)) return await open(cancellation);
        var store = config.FindStore(name) ?? throw new JobException($"there is no store '{name}' in {config.File}");
        if (store.Kind == StoreConfig.ListKind)
        {
            var location = SourceList.NameOf(SourceList.StoresOf(name).Select(one => config.FindStore(one)?.Location ?? one));
            return Throttled(await StoreCatalog.JoinAsync(name, location, one => OpenAsync(one, job, false, captures, cancellation)));
        }
        Releases.Check(name);
        var settings = SettingsOf(store, job, writable) with
        {
            Databases = store.Databases == DatabaseRule.Whole ? captures : null,
            IsSource = captures is not null || job?.Sources.Contains(name) == true,
        };
        var found = await StoreCatalog.OpenAsync(Adjusted(settings), time, cancellation);
        return Throttled(settings.IsSource && !writable ? NestedDeltas.AddTo(found, config, this) : found);

        IStore Throttled(IStore opened) => !writable && job?.From == name && job.Bandwidth.Count > 0 ? new ThrottledStore(opened, new BandwidthLimiter([.. job.Bandwidth.Select(BandwidthShape.Read).OfType<BandwidthLimit>()], config.TimeZone, time)) : opened;
    }

    private StoreSettings Adjusted(StoreSettings settings)
    {
        var own = TriesOnce ? settings with { TriesOnce = true } : settings;
        return Adjust is null ? own : Adjust(own);
    }

    private StoreSettings SettingsOf(StoreConfig store, JobConfig? job, bool writable) => new()
    {
        Name = store.Name,
        Kind = store.Kind,
        Path = store.Path,
        Network = store.Network switch
        {
            DriveStoreOptions drive => OnThisMachine(store.Name, drive, job),
            RcloneStoreOptions rclone => OnThisMachine(store.Name, rclone),
            CommandStoreOptions command => Trusted(store.Name, command),
            var network => network,
        },
        Encrypt = store.Encrypt,
        Repository = store.Repository is { } repository ? OnThisMachine(store.Name, repository, job) : null,
        Secrets = _secrets,
        Holder = holder,
        Meter = Meter,
        Note = note is null ? null : text => note(store.Name, text),
        Writable = writable,
        WholeEvery = writable && store.IsRemote ? job?.WholeEvery : null,
        KeepsOwnAccess = writable && job is { CopiesFiles: true } && job.To.Contains(store.Name) && (store.IsRemote || job.KindInfo.KeepsVersions),
        IsOfBackup = job is { KindInfo.KeepsVersions: true },
        SavesInnerStore = !writable && job is not null && BacksUp(job, store) ? directory => !IsWritten(store, directory) : null,
        ReadsForeign = config.IsOfLocation,
        IsDestination = !IsOnlySource(store),
        IsPlainSource = IsOnlySource(store) && store is { Encrypt: null, Repository: null },
        MinDeltaSize = job?.MinDeltaSize,
        Compresses = writable && job?.KindInfo.RemovesSource == true && job.To.Contains(store.Name),
        BlockLists = BlockLists,
        SshConnections = SshConnections,
        Mounts = job is null ? store.Mounts : HoldfastConfig.MountsOf(job, store),
        Temporary = Temporary,
        OwnDirectories = _ownDirectories,
        OtherDisks = ExpectsMounts && store is { Removable: true, Path: not null } ? OtherDisks(store.Name) : [],
    };

    private bool IsOnlySource(StoreConfig store) =>
        config.Jobs.Any(one => one.Sources.Contains(store.Name)) && !config.Jobs.Any(one => one.To.Contains(store.Name));

    // A check must see the source as its backup does.
    private bool BacksUp(JobConfig job, StoreConfig source) =>
        config.Jobs.Any(backup => backup.Kind == JobKind.Backup && backup.Sources.Contains(source.Name)
            && (job.Kind == JobKind.Backup || job.KindInfo.ChecksAnotherJob) && backup.To.Intersect([job.Store, .. job.To]).Any());

    // Purges and retention would not reach copies of the versions that this installation keeps.
    private bool IsWritten(StoreConfig source, TreePath directory) =>
        config.Jobs.SelectMany(job => job.To).Select(config.FindStore)
            .Any(written => written is not null && $"{PlaceOf(source)}{directory}/".StartsWith(PlaceOf(written), StringComparison.Ordinal));

    private static string PlaceOf(StoreConfig store) =>
        $"{(store is { IsLocal: true, Path: { } path } ? new SystemPathResolver().Resolve(path).Path : store.Location ?? store.Name).TrimEnd('/')}/";

    // The system's disk, that of the state, and those of the data that is copied to the store: none of them goes away with it.
    private string[] OtherDisks(string store) =>
    [
        "/", config.StateDirectory,
        .. config.Jobs.Where(job => job.To.Contains(store)).SelectMany(job => job.Sources).Select(config.FindStore).OfType<StoreConfig>()
            .Where(source => !source.Removable).Select(source => source.Path).OfType<string>(),
    ];

    // A job that wants a full scan at shorter intervals wants one after a restart as well.
    private DriveStoreOptions OnThisMachine(string name, DriveStoreOptions drive, JobConfig? job) =>
        drive with { Grant = cancellation => _grants.ReadAsync(name, cancellation), KeepIn = Lists, KeptLasts = job?.Rescan ?? drive.KeptLasts };

    private RepositoryOptions OnThisMachine(string name, RepositoryOptions repository, JobConfig? opener) => repository with
    {
        Jobs =
        [
            .. config.Jobs.Where(job => job.CopiesFiles && job.To.Contains(name))
                .OrderBy(job => (job.Name != opener?.Name, job.From != opener?.From))
                .Select(job => new RepositoryJob(job.Name, job.From!, config.FindStore(job.From!)?.Path,
                    SourceList.StoresOf(job.From).Select(config.FindStore).Where(source => source?.Path is not null).ToDictionary(source => source!.Name, source => source!.Path!)) { Filters = job.Filters }),
        ],
        State = State,
        ReadsWithoutConfig = config.IsOfLocation,
        ShowsOnlyHost = config.IsOfLocation && repository.Host is not null,
        // Only the process that owns the state adds to its directory.
        OpenIndex = id => RepositoryIndex.Open(config.StateDirectory, id, mayCreate: holder.Length > 0),
    };

    private CommandStoreOptions Trusted(string name, CommandStoreOptions command)
    {
        var program = new SystemPathResolver().Resolve(command.Command[0]);
        var problem = !program.Exists ? "not found" : config.IsPrivileged ? ProgramTrust.Problem(program, 0) : null;
        return problem is null ? command
            : throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, $"cannot run {command.Command[0]}: {problem}");
    }

    private RcloneStoreOptions OnThisMachine(string name, RcloneStoreOptions rclone)
    {
        var (program, configFile) = _rclone.Find(name, rclone);
        return rclone with { Program = program, ConfigFile = configFile };
    }
}
