using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Notifications;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Daemon.Restoring;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon;

/// <summary>The wiring: everything a process of Holdfast works with, made in one place.</summary>
internal sealed class HoldfastProcess : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly IDisposable[] _owned;
    private readonly Heartbeats _heartbeats;

    private HoldfastProcess(Services services, Heartbeats heartbeats, params IDisposable[] owned) =>
        (Services, _heartbeats, _owned) = (services, heartbeats, owned);

    /// <summary>What commands work with.</summary>
    public Services Services { get; }

    /// <summary>Makes everything, on the state that the configuration names.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="writes">Whether the state is changed; the caller then holds its lock.</param>
    /// <param name="gate">Lets runs in; null when the state lock keeps everybody else out.</param>
    /// <param name="log">Takes the log.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">Chance for samples and waits.</param>
    /// <param name="ring">The last lines of the log; null without a daemon.</param>
    /// <param name="adjust">Changes how stores are opened; null for as they are configured.</param>
    /// <param name="environments">Tells which environments exist; null to ask the configured sources.</param>
    /// <exception cref="StateException">The state cannot be used; the message says why and what to do.</exception>
    public static HoldfastProcess Open(HoldfastConfig config, bool writes, IJobGate? gate, ILog log, TimeProvider time, Random random, RingSink? ring = null, Func<StoreSettings, StoreSettings>? adjust = null, EnvironmentQuery? environments = null)
    {
        EnvironmentProxy.Use();
        var state = writes ? SqliteStateDb.Open(config.StateDirectory) : SqliteStateDb.OpenForReading(config.StateDirectory);
        var events = new EventLog(state.Events, log);
        var telling = new EventPublishingStateDb(state, events);
        var accounts = new SystemAccounts();
        if (writes) TemporaryDirectory.Prepare(config, new SystemPathResolver(), SystemAccounts.CurrentUser);
        var captures = writes ? new DatabaseCaptures([.. CurrentProgram.Words(), CaptureProgram.Word], TemporaryDirectory.Of(config), time) : null;
        try { captures?.Clean(); }
        catch (IOException failure) { log.Write(LogLevel.Warning, "databases", $"cannot remove old temporary copies: {failure.Message}"); }
        var delays = new DelayNotes(time);
        void Note(string store, string text)
        {
            log.Write(LogLevel.Debug, store, text);
            delays.Add(text);
        }
        var stores = new StoreOpener(config, time, writes ? LockHolderName.Of(config.StateDirectory) : "", Note, captures)
        {
            Lists = writes ? Path.Combine(config.StateDirectory, StoreOpener.ListsName) : null,
            BlockLists = writes ? Path.Combine(config.StateDirectory, StoreOpener.BlockListsName) : null,
            State = state,
            SshConnections = new SshConnections(time),
            Adjust = adjust,
            ExpectsMounts = true,
            Temporary = writes && config.TempDirectory is not null ? TemporaryDirectory.Of(config) : null,
        };
        var ids = new RunIds(time);
        var secrets = new SecretReader(new SystemPathResolver(), Environment.GetEnvironmentVariable, config.IsPrivileged, time) { StateDirectory = config.StateDirectory };
        var hooks = new HookRunner(config, new HookCaller(new SystemPathResolver(), accounts, secrets, new HookIdentity(SystemAccounts.CurrentUser, Environment.IsPrivilegedProcess), time), events, state.Findings, log, time);
        var live = new LiveRuns();
        var requests = new JobRequests(config, accounts, time, MachineId.Current);
        var unavailableStores = new UnavailableStores(time, isLasting: gate is not null);
        var records = writes ? new SyncStateExport(new SyncStateDb(config.StateDirectory), telling, log, time) : null;
        var registry = new RegistryAccess(config, secrets, time);
        var parts = new ClusterParts(config.StateDirectory, isDaemon: gate is not null);
        var problems = new ProblemCollector(config, telling, unavailableStores, time);
        Task<CurrentProblems> ReadHealthAsync(CancellationToken token) =>
            problems.CollectAsync(gate?.Daemon, isHeld: writes, stores: null, token);
        async Task PingAsync(WebCall call, CancellationToken token)
        {
            using var web = new WebCaller(time);
            await web.PostAsync(call, token);
        }
        var heartbeats = new Heartbeats(config, ReadHealthAsync, new MonitorCaller(secrets, PingAsync, log), log, time);
        var reporter = new RunReporter(telling, events, time) { Began = heartbeats.Began, Ended = heartbeats.Ended };
        // Some kinds make runs of other jobs, so they are created after the runners.
        JobKindRunners kinds = null!;
        var options = new RunnerOptions
        {
            Kinds = kind => kinds.Of(kind),
            Hooks = hooks,
            Reporter = reporter,
            SyncStateExport = records,
            UnavailableStores = unavailableStores,
            OpenLeases = parts.Open,
            FindEdited = () => gate?.Reloader?.FollowFilters(),
            Random = new Random(random.Next()),
            Retrying = text =>
            {
                log.Write(LogLevel.Info, "run", text);
                delays.Add(text, isRare: true);
            },
        };
        var turns = new StoreTurns();
        JobRunner CreateRunner(HoldfastConfig own, StoreOpener opener, MakeRoom? makeRoom)
        {
            var ownRequests = new JobRequests(own, accounts, time, MachineId.Current);
            return new(own, telling, opener, ownRequests, ids, live, time, options with { MakeRoom = makeRoom, Turns = turns });
        }
        var services = new Services
        {
            Config = config,
            State = telling,
            Events = events,
            Secrets = secrets,
            SignIns = new SignIns(config, secrets, time),
            Hooks = hooks,
            Alerts = new AlertDispatcher(config, telling, events, new AlertContext
            {
                Open = new Notifiers(secrets, Environment.MachineName, time).OpenAsync,
                Findings = state.Findings,
                ReadHealth = ReadHealthAsync,
                Running = reporter.RunningJobs,
                Host = Environment.MachineName,
                Log = log,
                Time = time,
                Random = random,
            }),
            Stores = stores,
            Delays = delays,
            UnavailableStores = unavailableStores,
            Requests = requests,
            Runner = new JobRunner(config, telling, stores, requests, ids, live, time, options),
            CopyChecks = new CopyChecks(config, telling, stores, CreateRunner, time) { Failed = place => parts.Copies?.Doubt(place) },
            CreateRunner = CreateRunner,
            OpenRegistry = writes ? registry.OpenAsync : null,
            Registry = registry,
            Parts = parts,
            Live = live,
            SyncStateExport = records,
            Accounts = new AccountStore(telling.Access, new Passwords(), time),
            Gate = gate ?? new OpenGate(log, new SavedJobControl(new EventPublishingSwitches(new JobSwitches(config.StateDirectory), events, time))),
            SystemAccounts = accounts,
            Paths = new SystemPathResolver(),
            Ids = ids,
            Log = log,
            Ring = ring,
            Integrity = writes ? state.CheckAsync : null,
            Time = time,
        };
        kinds = new JobKindRunners(services, state.SnapshotAsync, environments, new Random(random.Next()));
        return new HoldfastProcess(services, heartbeats, kinds);
    }

    /// <summary>The handler of all commands.</summary>
    public ICommandHandler Handler() => new CommandHandler(Services);

    /// <summary>Prepares a command that holds the state without a daemon, as the start of a daemon does.</summary>
    public async Task BeginCommandAsync(CancellationToken cancellation)
    {
        if (Services.Config.Notifications.Channels.Count > 0) await Services.Alerts.BeginAsync(cancellation);
        await new EventHooks(Services.Hooks, Services.State, Services.Events, Services.Time).BeginAsync(cancellation);
        await InterruptedRuns.EndAsync(Services.State, Services.Events, Services.Log, Services.Time, cancellation);
    }

    /// <summary>
    /// What a daemon does all the time, once for a command that works without one: channels are told, and hooks called, of what it did. What
    /// cannot be told now is told by whoever comes next.
    /// </summary>
    public async Task NotifyAsync(CancellationToken cancellation)
    {
        var (config, events) = (Services.Config, Services.Events);
        if (config.Notifications.Channels.Count == 0 && !Services.Hooks.HasEvents) return;
        using var limit = new CancellationTokenSource(Patience, Services.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await events.FlushAsync();
            await new EventHooks(Services.Hooks, Services.State, events, Services.Time).CatchUpAsync(both.Token);
            await events.FlushAsync();
            if (config.Notifications.Channels.Count == 0) return;
            await Services.Alerts.TakeAsync(both.Token);
            await Services.Alerts.SendAsync(both.Token);
        }
        catch (OperationCanceledException)
        {
            // It waits in the state.
        }
        catch (StateException e)
        {
            // What the command itself did is done.
            Services.Log.Warn("alerts", "could not send notifications", ("error", e.Message));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _heartbeats.DisposeAsync();
        // What was told last is written before the state closes.
        await Services.Events.DisposeAsync();
        if (Services.Registry is not null) await Services.Registry.DisposeAsync();
        if (Services.Stores.SshConnections is { } connections) await connections.DisposeAsync();
        await Services.State.DisposeAsync();
        Services.Accounts.Dispose();
        foreach (var owned in _owned) owned.Dispose();
    }
}
