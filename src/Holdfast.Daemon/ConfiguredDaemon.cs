using Holdfast.Adapters.Notifications;
using Holdfast.Daemon.Api;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Legacy.Api;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Daemon.Monitoring.Reports;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon;

/// <summary>The daemon with one configuration: runs jobs when they are due and accepts commands, until it is stopped or a new configuration replaces this one.</summary>
/// <param name="config">The configuration.</param>
/// <param name="reloader">Loads the next one.</param>
/// <param name="socket">Where it takes commands, and from whom.</param>
/// <param name="logs">Where the log goes.</param>
/// <param name="since">When the process began its work.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Chance for the names of runs.</param>
internal sealed class ConfiguredDaemon(HoldfastConfig config, ConfigReloader reloader, ControlRules socket, DaemonLog logs, DateTimeOffset since, TimeProvider time, Random random)
{
    private static readonly TimeSpan FirstFileInterval = TimeSpan.FromSeconds(2);
    private volatile Scheduler? _scheduler;

    /// <summary>Whether the part that must move still does; what comes before and after it is the supervisor's to time.</summary>
    public bool IsAlive => _scheduler?.IsTurning ?? true;

    /// <summary>Runs until cancelled, and then lets what is under way end cleanly; or until another configuration was loaded and nothing is under way.</summary>
    /// <param name="before">What the previous configuration left.</param>
    /// <param name="started">Called once it takes commands.</param>
    /// <param name="cancellation">Stops it.</param>
    /// <returns>What the next configuration begins with; null when it was cancelled.</returns>
    public async Task<Handover?> RunAsync(Handover before, Action started, CancellationToken cancellation)
    {
        var isFirst = before.Listener is null;
        var loading = Task.Run(ApiServer.LoadAsync, CancellationToken.None);
        var gate = new SchedulerGate(reloader, since, time);
        var log = logs.Log;
        await using var process = HoldfastProcess.Open(config, writes: true, gate, log, time, random, logs.Ring);
        var services = process.Services;
        if (isFirst) await CheckMissingAsync(services, cancellation);
        await services.UnavailableStores.LoadAsync(services.State.Events, cancellation);
        await services.Hooks.AfterInterruptedAsync(await InterruptedRuns.EndAsync(services.State, services.Events, log, time, cancellation));
        var runner = new ScheduledRunner(services.Runner, config, log, time);
        var watches = new StoreWatches(config, services.Stores);
        var switches = new EventPublishingSwitches(new JobSwitches(config.StateDirectory), services.Events, time);
        var scheduler = new Scheduler(await JobSchedule.ReadAsync(config, services.State.Runs, before.Owed, cancellation), new SchedulerParts(runner, watches, switches, log, time));
        gate.Join(scheduler, runner);
        reloader.UnderWay = () => scheduler.UnderWay;
        reloader.OnAutomaticReload = reloaded => Log(reloaded);
        using var door = ApiListener.Open(config.Server, config.StateDirectory, time);
        // With an address that cannot be used, the dashboard would no longer be reachable to correct it.
        if (door.Trouble is { } trouble && before.IsServed) throw new IOException($"server.listen: {trouble}");
        _scheduler = scheduler;

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = RunJobsAsync(scheduler, end.Token, cancellation);
        try
        {
            var handler = process.Handler();
            // Commands given from here on wait for their answer no longer than the server takes to begin.
            var listener = before.Listener ?? await ControlSocket.ListenAsync(socket.Path, socket.Mode, replaces: false, cancellation);
            await loading;
            await using var api = await ApiServer.StartAsync(config.Server, socket, listener, door, ApiContext.Of(services, scheduler, handler, reloader), LegacyRoutes.Map, null, cancellation);
            gate.Api = config.Server.Listen.IsOn ? new ServedApi([.. api.Urls], api.Trouble) : null;
            log.Info("daemon", isFirst ? "started" : "a new configuration is in effect", ("config", config.File), ("state", config.StateDirectory), ("jobs", config.Jobs.Count));
            if (isFirst) services.Events.Publish(DaemonEvents.Started(config, since));
            started();
            await ReportServedAsync(api, cancellation);
            var next = HandOverAsync(scheduler, api, end, cancellation);
            await Task.WhenAll(running, next, KeepPartsAsync(services, scheduler, switches, end.Token));
            if (await next is { } handover) return handover;
            services.Events.Publish(DaemonEvents.Stopped(since, time.GetUtcNow()));
            log.Info("daemon", "stopped");
            return null;
        }
        finally
        {
            // The state must not close under a run.
            await end.CancelAsync();
            await running;
        }
    }

    /// <summary>Loads the configuration file again, and logs what comes of it.</summary>
    /// <returns>Whether it is valid.</returns>
    public bool Reload() => Log(reloader.Reload());

    private bool Log(ReloadResult reloaded)
    {
        foreach (var error in reloaded.Config.Errors) logs.Log.Error("daemon", "the configuration file has errors; the previous configuration stays in effect", ("error", error));
        foreach (var warning in reloaded.Config.Warnings) logs.Log.Warn("daemon", "configuration", ("warning", warning));
        if (reloaded.Config.Config is null) return false;
        logs.Log.Info("daemon", "loaded the configuration file", ("takes effect", reloaded.TakesEffect));
        return true;
    }

    // A machine that shuts down may never start again, so the changes that wait are saved first.
    private static async Task RunJobsAsync(Scheduler scheduler, CancellationToken end, CancellationToken stop)
    {
        using var close = new CancellationTokenSource();
        var running = scheduler.RunAsync(close.Token);
        await running.WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested) await scheduler.FinishAsync();
        await close.CancelAsync();
        await running;
    }

    private async Task KeepPartsAsync(Services services, Scheduler scheduler, EventPublishingSwitches switches, CancellationToken cancellation)
    {
        var log = logs.Log;
        using var web = new WebCaller(time);
        var taskSupervisor = new TaskSupervisor(services.Events, log, time);
        await Task.WhenAll(
            reloader.File.Exists ? Task.CompletedTask : taskSupervisor.KeepAsync("the wait for a first configuration", AwaitFileAsync, cancellation),
            config.Collector is { } collector ? taskSupervisor.KeepAsync("telemetry", token => SendAsync(collector, services, token), cancellation) : Task.CompletedTask,
            taskSupervisor.KeepAsync("the daily report", new ReportSchedule(services.Reports, config.TimeZone, log, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("housekeeping", new Housekeeping(config, services.State, logs.File, services.SyncStateExport, log, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the start of a container that an interrupted command stopped", token => StartStoppedAsync(services, log, token), cancellation),
            taskSupervisor.KeepAsync("the backup status", new SyncStateUpdater(config, services.SyncStateExport, services.Events, job => switches.Load(job).Switch).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the memory trimmer", new MemoryTrimmer(() => scheduler.Snapshot().All(job => job.RunningSince is null), new ProcessHeap(services.State), time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the problem monitor", new ProblemMonitor(config, new(config, services.State, services.UnavailableStores, time), services.Events, () => services.Gate.Daemon, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the store monitor", new StoreMonitor(config, services.State, services.OpenAsync, services.UnavailableStores, services.Events, scheduler.StoreIsBack, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the search for paths to catch up with", new CatchUpMonitor(config, services.State, services.OpenAsync, scheduler.CatchUp, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the health checks", new CheckResults(services.Health(isDeep: false)).RunAsync, cancellation),
            config.Environments.Count > 0 && services.Health(isDeep: false) is { FindUnprotected: not null } health
                ? taskSupervisor.KeepAsync("the search for data without a backup", token => services.Unprotected.RunAsync(
                    health, path => services.Stores.OpenDirectoryAsync(path, false, token), token), cancellation)
                : Task.CompletedTask,
            config.Environments.Count > 0 ? taskSupervisor.KeepAsync("the check of environments", new EnvironmentMonitor(config, token => services.EnvironmentReader.ReadAsync(isDeep: false, token), services.State.Findings, time).RunAsync, cancellation) : Task.CompletedTask,
            config.Jobs.Any(job => job.Kind == JobKind.Permissions) ? taskSupervisor.KeepAsync("the check for unsuitable modes", new ModeMonitor(config, (job, token) => services.Stores.OpenAsync(job.Store!, job, writable: false, token), services.State.Findings, time).RunAsync, cancellation) : Task.CompletedTask,
            taskSupervisor.KeepAsync("the check of quotas", new QuotaMonitor(config, services.State, new(config, services.Paths),
                new Notifiers(services.Secrets, Environment.MachineName, time).OpenAsync, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the stall detector", new StallDetector(config.Watchdog, services.Live, scheduler.Restart, () => Count(scheduler), services.Events, log, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the connection to the cluster", ClusterOf(services, scheduler, log).RunAsync, cancellation),
            config.Cluster.Registry is null ? Task.CompletedTask : taskSupervisor.KeepAsync("the check of the registry", new RegistryMonitor(token => OpenRegistryAsync(services, token), services.State.Findings, log, time).RunAsync, cancellation),
            config.Jobs.Any(job => job.Parts > 1) ? taskSupervisor.KeepAsync("the help with jobs of other nodes", new DividedJobStarter(config, services.Parts!, services.Runner, services.Gate, scheduler.Snapshot, time).RunAsync, cancellation) : Task.CompletedTask,
            config.Jobs.Any(job => job.Kind == JobKind.Distribute) ? taskSupervisor.KeepAsync("the search for new sets", new SetMonitor(config, services.Registry!.OpenAsync, job => scheduler.CatchUp(job.Name, job.To[0], Scope.All), time).RunAsync, cancellation) : Task.CompletedTask,
            taskSupervisor.KeepAsync("notifications", services.Alerts.RunAsync, cancellation),
            taskSupervisor.KeepAsync("event hooks", new EventHooks(services.Hooks, services.State, services.Events, time).RunAsync, cancellation),
            taskSupervisor.KeepAsync("the monitoring ping", new Pinger(config.Watchdog, token => IsWellAsync(services, token), services.Secrets, web, log, time).RunAsync, cancellation));
    }

    private async ValueTask<IRegistry?> OpenRegistryAsync(Services services, CancellationToken cancellation) =>
        ClusterIdentity.Load(config.StateDirectory, time) is { Role: NodeRole.Coordinator } ? await services.Registry!.OpenAsync(cancellation) : null;

    private ClusterService ClusterOf(Services services, Scheduler scheduler, ILog log) => new()
    {
        Config = config,
        Stores = services.Stores,
        CreateRunner = services.CreateRunner!,
        Checks = services.CopyChecks,
        Registry = services.Registry!,
        State = services.State,
        Ids = services.Ids,
        Parts = services.Parts!,
        Hooks = services.Hooks,
        Copies = JobKindRunners.AbsentCopiesOf(services),
        // A recovery waits only for the holders that its self-backup knows.
        HolderJoined = () =>
        {
            foreach (var job in config.Jobs.Where(job => job.Kind == JobKind.SelfBackup))
                foreach (var store in job.To) scheduler.CatchUp(job.Name, store, Scope.All);
        },
        Random = new Random(random.Next()),
        Time = time,
        Log = log,
    };

    private async Task StartStoppedAsync(Services services, ILog log, CancellationToken cancellation)
    {
        using var containers = services.Environments.OpenContainers(config.PlatformContainers?.Name);
        if (containers is not null && await StoppedContainer.RecoverAsync(new ContainerSwitch(containers), config.StateDirectory, time, cancellation) is { } started)
            log.Warn("platform", "started a container that an interrupted command had stopped", ("container", started));
    }

    // What is under way ends first. Clients of this machine then wait on the socket of the next configuration until it is served.
    private async Task<Handover?> HandOverAsync(Scheduler scheduler, ApiServer api, CancellationTokenSource end, CancellationToken cancellation)
    {
        try
        {
            await reloader.WaitAsync(DrainAsync, scheduler.EndDrain, time, end.Token);
            var listener = await ControlSocket.ListenAsync(socket.Path, socket.Mode, replaces: true, end.Token);
            api.IsReplaced = true;
            return new Handover(listener, scheduler.Owed, api.Trouble is null);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { return null; }
        finally { await end.CancelAsync(); }

        async Task DrainAsync()
        {
            var drained = scheduler.DrainAsync();
            await api.RunsEndedAsync();
            await drained;
        }
    }

    // 'holdfast init' and editors write the first file without notifying the daemon.
    private async Task AwaitFileAsync(CancellationToken cancellation)
    {
        var seen = "";
        await Task.Delay(FirstFileInterval, time, cancellation);
        await PeriodicTask.PollAsync(FirstFileInterval, time, () =>
        {
            if (!reloader.File.Exists || reloader.File.Read() is var text && text == seen) return Task.FromResult(false);
            seen = text;
            return Task.FromResult(Reload());
        }, cancellation);
    }

    // Without its configuration the daemon would run no jobs, and their data would no longer be protected.
    private async Task CheckMissingAsync(Services services, CancellationToken cancellation)
    {
        if (reloader.File.Exists || (await services.State.Runs.ListAsync(null, 1, cancellation)).Count == 0) return;
        throw new ConfigException([new ConfigError(new Origin(OriginKind.File, config.File), "", "no file, although jobs have run before", "the configuration of these jobs",
            $"restore the file, or create a new one with: holdfast init --config {config.File}; "
            + $"to start from a backup and its recovery sheet instead, rename {config.StateDirectory}, start the daemon again, and choose 'I have a backup'")]);
    }

    // The network is for people and programs that look on. Without it the data is kept right all the same.
    private async Task ReportServedAsync(ApiServer api, CancellationToken cancellation)
    {
        if (api.Trouble is { } trouble) logs.Log.Warn("api", "not listening until the next start or reload; jobs are not affected", ("listen", config.Server.Listen), ("error", trouble));
        if (api.Urls.Count > 0) logs.Log.Info("api", "listening", ("url", string.Join(' ', api.Urls)));
        if (await api.SetupLinkAsync(cancellation) is not { } link) return;
        // Other users may read logs, but not this terminal.
        logs.Log.Warn("api", "no account exists yet; 'holdfast user setup' shows the link to create one in a browser, 'holdfast user add' creates one", ("url", link));
        logs.Terminal?.WriteLine($"Create the first account in a browser: {link.Reveal()}");
    }

    // What sends is a library of its own, which nobody loads who does not ask for it.
    private async Task SendAsync(Uri collector, Services services, CancellationToken cancellation)
    {
        using var overview = new OverviewReader(services);
        using var export = new OtlpExport(collector, overview.ReadAsync, time);
        logs.Log.Info("telemetry", "exporting", ("collector", collector));
        await export.RunAsync(cancellation);
    }

    private static (int Running, int Total) Count(Scheduler scheduler)
    {
        var jobs = scheduler.Snapshot();
        return (jobs.Count(job => job.RunningSince is not null || job.Hold.Switch == JobSwitch.On), jobs.Count);
    }

    // Well is what no outside monitor need tell anybody of: nothing fails, nothing is late, and the jobs are looked at.
    private async Task<bool> IsWellAsync(Services services, CancellationToken cancellation)
    {
        if (!IsAlive) return false;
        return (await services.Status.ReadAsync(services.Gate.Daemon, isHeld: true, cancellation)).Row.Health != "errors";
    }
}
