using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Daemon.Monitoring.Reports;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>What commands work with: made once for a process, by the daemon or by a command that runs without one.</summary>
internal sealed record Services
{
    public required HoldfastConfig Config { get; init; }

    public required IStateDb State { get; init; }

    /// <summary>Publishes events.</summary>
    public required EventLog Events { get; init; }

    /// <summary>Reads secrets from where they are kept.</summary>
    public required SecretReader Secrets { get; init; }

    /// <summary>Signs in to stores.</summary>
    public required SignIns SignIns { get; init; }

    /// <summary>Calls hooks.</summary>
    public required HookRunner Hooks { get; init; }

    /// <summary>Sends notifications.</summary>
    public required AlertDispatcher Alerts { get; init; }

    public required StoreOpener Stores { get; init; }

    /// <summary>Tells commands what delays them.</summary>
    public required DelayNotes Delays { get; init; }

    /// <summary>Which removable stores are away.</summary>
    public required UnavailableStores UnavailableStores { get; init; }

    /// <summary>Knows how much data has no backup.</summary>
    public CoverageMonitor Unprotected { get; } = new();

    public required JobRequests Requests { get; init; }

    public required JobRunner Runner { get; init; }

    /// <summary>Verifies copies of other nodes' data.</summary>
    public required CopyChecks CopyChecks { get; init; }

    /// <summary>How far the runs under way are.</summary>
    public required LiveRuns Live { get; init; }

    /// <summary>Maintains sync_state.db; null when the state is read-only.</summary>
    public SyncStateExport? SyncStateExport { get; init; }

    /// <summary>Accounts and tokens.</summary>
    public required AccountStore Accounts { get; init; }

    public required IJobGate Gate { get; init; }

    public required IAccounts SystemAccounts { get; init; }

    public required IPathResolver Paths { get; init; }

    public required RunIds Ids { get; init; }

    public required ILog Log { get; init; }

    /// <summary>The last lines of the log; null without a daemon.</summary>
    public RingSink? Ring { get; init; }

    /// <summary>Checks the whole state; null when it is only read.</summary>
    public Func<CancellationToken, ValueTask<IReadOnlyList<string>>>? Integrity { get; init; }

    /// <summary>Opens the registry of the cluster, which belongs to the process; null unless this machine is one of its coordinators.</summary>
    public Func<CancellationToken, ValueTask<IRegistry>>? OpenRegistry { get; init; }

    /// <summary>The same, to promote this machine. It is closed at the end of the process.</summary>
    public RegistryAccess? Registry { get; init; }

    /// <summary>Gets parts of jobs from the cluster; null when none are done here.</summary>
    public ClusterParts? Parts { get; init; }

    /// <summary>Creates the runners of jobs that the configuration does not have.</summary>
    public CreateRunner? CreateRunner { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Opens a store for a question or a restore.</summary>
    public ValueTask<IStore> OpenAsync(string store, bool writable, CancellationToken cancellation) => Stores.OpenAsync(store, null, writable, cancellation);

    /// <summary>The same, with the copies of other nodes' data that this node holds, and their archives, as stores.</summary>
    /// <exception cref="JobException">The list of copies cannot be read.</exception>
    public Services WithCopies() => CopyArchives.AddTo(CopyRuns.AddCopies(Config)) is var config && config != Config ? this with { Config = config, Stores = Stores.For(config) } : this;

    /// <summary>See <see cref="TakeOver.RunAsync"/>.</summary>
    public Task<TakeOverRow> TakeOverAsync(string store, bool isDry, CancellationToken cancellation)
    {
        var all = WithCopies();
        return new TakeOver(State, all.Config, all.OpenAsync, Log).RunAsync(store, isDry, cancellation);
    }

    /// <summary>Tells which users and environments exist.</summary>
    public EnvironmentSources Environments => new(Config, Secrets, Time);

    /// <summary>Tells who belongs to the cluster, and how safe its data is.</summary>
    public ClusterReader Cluster => new(Config.StateDirectory, OpenRegistry, Time) { LastAnswer = Registry?.LastAnswer };

    /// <summary>Reads the nodes, the shares and the jobs of the cluster.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    public async Task<ClusterRow> ReadClusterAsync(CancellationToken cancellation)
    {
        var cluster = await Cluster.ReadAsync(cancellation);
        return cluster.Node is null ? cluster : cluster with
        {
            Jobs = await Status.ReadClusterJobsAsync(Gate.Daemon, IsStateHeld, cancellation),
            Balances = [.. MergeRecord.ReadBalances(Config, cluster.Node, Time.GetUtcNow())],
        };
    }

    /// <summary>Reads what the platform's files and containers say of its data.</summary>
    public PlatformReader Platform => new(Config, () => Environments.OpenContainers(Config.PlatformContainers?.Name), Paths);

    /// <summary>Tells whose environments there are, and what they can open.</summary>
    internal EnvironmentReader EnvironmentReader => new(Config, Environments, Paths, new MachineFiles(), new RemovalReader(Config, State, Time));

    /// <summary>What the doctor looks at.</summary>
    public HealthContext Health(bool isDeep) => new()
    {
        Config = Config,
        State = State,
        Open = OpenAsync,
        UnavailableStores = UnavailableStores,
        Requests = Requests,
        Time = Time,
        Paths = Paths,
        ReadMachine = static path => File.Exists(path) ? File.ReadAllText(path) : null,
        LegacySync = LegacySync,
        OpenPlatform = () => Environments.OpenPlatform(),
        ReadEnvironments = Config.Environments.Count > 0 ? EnvironmentReader.ReadAsync : null,
        Sqlite = SqliteStateDb.Version,
        Integrity = Integrity,
        Daemon = Gate.Daemon,
        // A process that can check the state holds its lock itself.
        IsStateHeld = Integrity is null && IsStateHeld,
        DataPaths = Config.Platform.IsConfigured ? async cancellation => (await Platform.CompareAsync(cancellation)).Table : null,
        FindUnprotected = Config.Platform.IsConfigured || Config.Jobs.Any(job => job.Kind == JobKind.Backup)
            ? cancellation => Coverage.FindAsync(Config, Environments.OpenContainers, Paths, cancellation) : null,
        IsPrivileged = Environment.IsPrivilegedProcess,
        IsDeep = isDeep,
    };

    /// <summary>Finds an older system that still keeps the same data.</summary>
    public LegacySyncFinder LegacySync { get; } = new(new MachineFiles());

    /// <summary>Whether some process, a daemon or a single command, holds the state and may be at work.</summary>
    public bool IsStateHeld => Gate.Daemon is not null || StateLock.IsHeld(Config.StateDirectory);

    /// <summary>Records of a store, and of the copies that jobs make of it, from catalogs; null when the state has them, or nobody has.</summary>
    public async Task<CatalogRecords?> CatalogsOfAsync(string store, CancellationToken cancellation)
    {
        var (stores, shared) = (WithCopies(store), await WrittenByOthersAsync(cancellation));
        var isKnown = (await State.Versions.CopiesAsync(store, cancellation)).Count > 0 && !(await State.Catalogs.ListUnreadAsync(cancellation)).Concat(shared).Intersect(stores, StringComparer.Ordinal).Any();
        if (isKnown || await CatalogRecords.ReadAsync(State, OpenAsync, stores, shared, Time, cancellation) is not { } records) return null;
        try
        {
            await records.CompleteAsync(OpenAsync, stores[1..], Time, cancellation);
            return records;
        }
        catch
        {
            await records.DisposeAsync();
            throw;
        }
    }

    /// <summary>Records from catalogs that tell which of several copies of a store is the newest; null if none are needed.</summary>
    public async Task<CatalogRecords?> CatalogsToChooseAsync(string store, CancellationToken cancellation) =>
        WithCopies(store)[1..] is var copies && (copies.Length > 1 || (copies is [var only] && await IsUnknownRepositoryAsync(only, cancellation)))
            ? await CatalogRecords.ReadAsync(
                State, OpenAsync, copies, await WrittenByOthersAsync(cancellation), Time, cancellation)
            : null;

    // Before the first run, its snapshots of restic are to be chosen from.
    private async Task<bool> IsUnknownRepositoryAsync(string store, CancellationToken cancellation) =>
        Config.FindStore(store)?.Repository is not null && await State.Versions.CopiesAsync(store, cancellation) is [];

    private async Task<HashSet<string>> WrittenByOthersAsync(CancellationToken cancellation) =>
        [
            .. Divided,
            .. Config.Stores.Where(store => store.Repository is not null).Select(store => store.Name),
            .. await State.Catalogs.ListUnconfirmedAsync(cancellation),
        ];

    /// <summary>The disks of a store and of its copies in whose place another one is connected.</summary>
    internal async Task<IReadOnlyList<KnownDisk>> AbsentDisksAsync(string store, CancellationToken cancellation)
    {
        var absent = new List<KnownDisk>();
        foreach (var name in WithCopies(store))
        {
            if ((await State.Stores.DisksAsync(name, cancellation)).Count > 1
                && await FindConnectedAsync(name, cancellation) is { } connected)
                absent.AddRange(await StoreDisks.OthersAsync(State, connected, cancellation));
        }
        return absent;
    }

    /// <summary>What is at the place of a store now; null if that cannot be opened or has no marker.</summary>
    internal async Task<StoreFacts?> FindConnectedAsync(string store, CancellationToken cancellation)
    {
        await using var stores = new OpenStores(OpenAsync, State.Stores);
        var (opened, _) = await stores.FindAsync(store, cancellation);
        return opened is not null && StoreFacts.IsMarker(opened.Facts.Uuid) ? opened.Facts : null;
    }

    /// <summary>Whether other nodes write parts of a job to a store, or to copies of it.</summary>
    public bool IsDivided(string store) => Divided.Overlaps(WithCopies(store));

    private HashSet<string> Divided => Config.Jobs.Where(job => job.Parts > 1).SelectMany(job => job.To).ToHashSet(StringComparer.Ordinal);

    private string[] WithCopies(string store) =>
        [store, .. Names.Sharing(store).SelectMany(new CopyFinder(Config, State).Destinations).Distinct(StringComparer.Ordinal)];

    /// <summary>Finds the names that a path has in copies.</summary>
    internal SavedNames Names => new(Config, Paths);

    /// <summary>Reads the status.</summary>
    public StatusReader Status => new(Config, State, OpenAsync, Time, UnavailableStores)
    {
        Meter = Stores.Meter,
        CheckMachine = cancellation => new CheckResults(Health(isDeep: false)).FindAsync(cancellation),
    };

    /// <summary>Tells what decides about a path.</summary>
    /// <param name="records">Records that were read from stores; null for none.</param>
    public Explainer ExplainerWith(CatalogRecords? records) => new(Config, State, OpenAsync, Requests, Time) { InOuterStores = new StorePaths(Config, Paths).InOuterStores, Records = records };

    /// <summary>Brings back what runs overwrote or removed.</summary>
    public TrashRestore TrashRestore => new(State, OpenAsync, Ids.Next, Time);

    /// <summary>Opens stores for restores and checks.</summary>
    internal CheckedStores CheckedStores => new(State, OpenAsync);

    /// <summary>Opens the store to restore from, as it is or as its server kept it at the wanted time.</summary>
    /// <exception cref="StoreException">It is not there, is another one, or its server keeps no versions.</exception>
    internal async ValueTask<IStore> OpenCopyAsync(RestoreRequest request, CancellationToken cancellation)
    {
        var stores = request.IsServerVersion ? new CheckedStores(State, (name, _, token) => Stores.OpenAsOfAsync(name, request.At!.Value, token)) : CheckedStores;
        var store = await stores.OpenAsync(request.Store!, writable: false, cancellation, request.Retrieval);
        if (request.At is null) store = NestedDeltas.AddTo(store, Config, Stores);
        if (request.At is not null || request.OmitsArchived || Config.Jobs.FirstOrDefault(job => job.KindInfo.RemovesSource && job.From == request.Store) is not { } archiving) return store;
        try
        {
            request = request with { Superseded = await new CopyFinder(Config, State).FindSupersededArchivedAsync(request.Store!, request.Path, cancellation) };
            // A store that was added to the job later lacks the earlier files.
            var pairs = await State.Baselines.PairsAsync(archiving.Name, cancellation);
            foreach (var same in archiving.To.GroupBy(name => pairs.LastOrDefault(one => one.Store == name).Pair?.Entries).OrderByDescending(same => same.Key).Where((same, i) => i == 0 || same.Key is not null))
                store = new ArchivedFiles(store, await OpenArchiveAsync([.. same], request, cancellation));
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds its records to a store, from its catalogs if necessary, so that all reads are checked.</summary>
    /// <param name="store">The store; closed with the result, and if this fails.</param>
    /// <param name="request">The path and the time that are read.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="RestoreException">Nothing is recorded of that time.</exception>
    internal async ValueTask<RestoredView> WithRecordsAsync(
        IStore store, RestoreRequest request, CancellationToken cancellation)
    {
        CatalogRecords? catalogs = null;
        try
        {
            catalogs = await CatalogRecords.ReadAsync(State, store, Time, cancellation);
            // A download cannot carry a warning.
            if (request.At is not null)
                await AbsentSnapshots.CheckAsync(
                    State, catalogs?.State ?? State, store.Facts, request, mayBeOlder: false, cancellation);
            var past = await SnapshotStore.OpenAsync(store, catalogs?.State ?? State, request, null, cancellation);
            past.Catalogs = catalogs;
            return new RestoredView(past, request);
        }
        catch
        {
            await store.DisposeAsync();
            if (catalogs is not null) await catalogs.DisposeAsync();
            throw;
        }
    }

    // The stores have the same files.
    private async ValueTask<IStore> OpenArchiveAsync(IReadOnlyList<string> stores, RestoreRequest request, CancellationToken cancellation)
    {
        for (var i = 0; ; i++)
        {
            try
            {
                var archive = await CheckedStores.OpenAsync(stores[i], writable: false, cancellation, request.Retrieval);
                return await WithRecordsAsync(archive, request with { KeepsPath = true }, cancellation);
            }
            catch (StoreException) when (i < stores.Count - 1) { /* the next one has the same files */ }
            catch (StoreException e)
            {
                throw new StoreException(e.Store, e.Path, e.Fault, $"{e.Cause}; to leave out the files that were archived from {request.Store}, add: --from {request.Store}", e);
            }
        }
    }

    /// <summary>Finds deleted files of a store that somebody restored since the last run.</summary>
    internal ReturnedEntries ReturnedTo(string store) => new(Config, store, (name, cancellation) => CheckedStores.OpenAsync(name, writable: false, cancellation));

    /// <summary>Finds earlier versions of files whose copies are damaged.</summary>
    public IntactVersions IntactVersions => new(State, (store, cancellation) => CheckedStores.OpenAsync(store, writable: false, cancellation));

    /// <summary>Creates the directory of a store that was deleted, to restore its content.</summary>
    internal Task<LostStoreDirectory?> CreateLostAsync(string store, CancellationToken cancellation) => LostStoreDirectory.CreateAsync(Config, State, Stores, Paths, store, cancellation);

    /// <summary>Writes reports.</summary>
    public ReportWriter Reports => new(Config, Status, () => Health(isDeep: false), Time) { Lab = new LabFactsReader(Config, OpenAsync, EnvironmentReader.ListOfUsersAsync).ReadAsync };
}
