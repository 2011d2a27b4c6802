using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Weeks;

/// <summary>What a simulated daemon is started with.</summary>
/// <param name="Stores">Lines of the section <c>stores</c> of the configuration for other stores than disks.</param>
/// <param name="Jobs">The section <c>jobs</c> of the configuration.</param>
/// <param name="Disks">The disks that the configuration has as stores, by their names.</param>
/// <param name="Changes">Counts the changes that were made in the source.</param>
/// <param name="Log">Keeps the last lines of the log.</param>
/// <param name="Time">The clock.</param>
internal sealed record DaemonSetup(string Stores, string Jobs, IReadOnlyList<SimulatedDisk> Disks, Func<int> Changes, RingSink Log, TestTime Time);

/// <summary>The parts of a daemon that copy data, on simulated disks. Its clock moves on only when there is nothing left to do at a moment.</summary>
internal sealed class SimulatedDaemon : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly TestKit.Stores.Faults _process = new();
    private readonly TestTime _time;
    private readonly HoldfastProcess _parts;
    private readonly SchedulerGate _gate;
    private readonly Scheduler _scheduler;
    private readonly WatchTracker _watches;
    private readonly StoreMonitor _monitor;
    private readonly CatchUpMonitor _closedDirectories;
    private readonly Task _running;
    private readonly IReadOnlyList<SimulatedDisk> _disks;
    private readonly string _state;
    private DateTimeOffset _nextLook;
    private string? _seen;
    private readonly TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts a daemon.</summary>
    /// <param name="state">Its state directory, which may be that of an earlier one.</param>
    /// <param name="setup">Everything else.</param>
    /// <param name="seed">Seed for what the daemon chooses by chance.</param>
    public SimulatedDaemon(string state, DaemonSetup setup, int seed)
    {
        (_state, _time, _disks, _nextLook) = (state, setup.Time, setup.Disks, setup.Time.GetUtcNow());
        var file = $"{state}.yaml";
        File.WriteAllText(file, $"timezone: UTC\nstores:\n{setup.Stores}{string.Concat(_disks.Select(disk => $"  {disk.Name}: {{ kind: memory{disk.Settings} }}\n"))}jobs:\n{setup.Jobs}");
        var sources = new ConfigSources { File = file, StateDirectory = state, Paths = new SystemPathResolver() };
        var config = ConfigLoader.Load(sources).Required;
        var reloader = new ConfigReloader(new SettingsFile(sources), config);
        var byName = _disks.ToDictionary(disk => disk.Name, StringComparer.Ordinal);
        var log = new Log(_time, LogLevel.Info, setup.Log);
        _gate = new SchedulerGate(reloader, _time.GetUtcNow(), _time);
        _parts = HoldfastProcess.Open(config, writes: true, _gate, log, _time, new Random(seed),
            adjust: settings => byName.TryGetValue(settings.Name, out var disk) ? settings with { Open = _ => new FaultyStore(disk.Open(), _process) } : settings);
        var services = _parts.Services;
        var runner = new ScheduledRunner(services.Runner, config, log, _time);
        _watches = new WatchTracker(new StoreWatches(config, services.Stores), setup.Changes, _time);
        _scheduler = new Scheduler(JobSchedule.Of(config), new SchedulerParts(runner, _watches, new JobSwitches(config.StateDirectory), log, _time));
        _gate.Join(_scheduler, runner);
        _monitor = new StoreMonitor(config, services.State, services.OpenAsync, services.UnavailableStores, services.Events, _scheduler.StoreIsBack, _time);
        _closedDirectories = new CatchUpMonitor(config, services.State, services.OpenAsync, _scheduler.CatchUp, _time);
        _running = RunAsync(log);
    }

    // Runs to a slow disk wait for the clock.
    private bool IsQuiet => _killed.Task.IsCompleted || (_watches.IsQuiet && _scheduler.UnderWay <= _disks.Count(disk => disk.Faults.IsSleeping()));

    /// <summary>Moves the clock on, and lets the daemon do at each moment what is due then.</summary>
    /// <returns>False when it was killed before that time.</returns>
    public async Task<bool> AdvanceAsync(DateTimeOffset to)
    {
        while (true)
        {
            await SettleAsync();
            if (_killed.Task.IsCompleted) return false;
            if (_nextLook <= _time.GetUtcNow())
            {
                _nextLook += LookInterval;
                await LookAsync();
                continue;
            }
            var next = new[] { _time.NextDue ?? to, _nextLook, to }.Min();
            if (next == to && _time.GetUtcNow() == to) return true;
            _time.Advance(next > _time.GetUtcNow() ? next - _time.GetUtcNow() : TimeSpan.Zero);
        }
    }

    /// <summary>What <c>holdfast status</c> shows; null when the daemon is killed meanwhile.</summary>
    public async Task<StatusRow?> StatusAsync()
    {
        var reading = _parts.Services.Status.ReadAsync(_gate.Daemon, isHeld: true, _stop.Token);
        return await Task.WhenAny(reading, _killed.Task) == reading ? (await reading).Row : null;
    }

    /// <summary>Number of runs that were made.</summary>
    public async Task<int> CountRunsAsync() => (await _parts.Services.State.Runs.ListAsync(null, int.MaxValue, _stop.Token)).Count;

    /// <summary>The latest run that needs approval; null when none does.</summary>
    public async Task<string?> FindQuestionAsync()
    {
        if (await StatusAsync() is not { } status || !status.Jobs.Any(job => job.Copies.Any(copy => copy.State == "refused"))) return null;
        return (await _parts.Services.State.Runs.ListAsync(null, int.MaxValue, _stop.Token)).FirstOrDefault(run => run.State == RunState.Refused)?.Id;
    }

    /// <summary>Carries out a command, as the API does.</summary>
    /// <returns>What it answered.</returns>
    public async Task<string> AskAsync(string command, IReadOnlyList<string> args, IReadOnlyDictionary<string, string>? options = null)
    {
        var answer = new Answer();
        var code = await _parts.Handler().HandleAsync(new ControlRequest { Command = command, Args = args, Options = options ?? new Dictionary<string, string>() }, answer, _stop.Token);
        return $"exit code {code}: {answer}";
    }

    /// <summary>Lets the process be killed when it has used the disks a few more times.</summary>
    public void KillAfter(int calls) => _process.HangAfter(calls, () =>
    {
        _killed.TrySetResult();
        _time.TimersChanged.Notify();
    });

    /// <summary>Kills the process. What it had not yet written to its state is lost.</summary>
    /// <param name="state">Gets the state as it was at that moment.</param>
    public async Task KillAsync(string state)
    {
        // From here on, nothing reaches the disks. What is recorded a moment later is not wrong: it was done.
        if (!_killed.Task.IsCompleted) _process.HangAfter(0, () => { });
        Directory.CreateDirectory(state, File.GetUnixFileMode(_state));
        using (var reader = Connection.Open($"{_state}/{SqliteStateDb.FileName}", readOnly: true)) reader.SnapshotInto($"{state}/{SqliteStateDb.FileName}");
        _process.Break();
        await DisposeAsync();
        foreach (var disk in _disks) disk.Disk.IsLocked = false;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _parts.DisposeAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(Log log)
    {
        await _parts.Services.UnavailableStores.LoadAsync(_parts.Services.State.Events, _stop.Token);
        await InterruptedRuns.EndAsync(_parts.Services.State, _parts.Services.Events, log, _time, _stop.Token);
        await _scheduler.RunAsync(_stop.Token);
    }

    // Stores that are as they were at the last look give nothing to report.
    private async Task LookAsync()
    {
        if (_disks.Any(disk => !disk.IsSettled)) await Task.WhenAny(_closedDirectories.LookAsync(_stop.Token), _killed.Task);
        var seen = string.Join(' ', _disks.Select(disk => disk.Presence));
        if (seen == _seen) return;
        _seen = seen;
        await Task.WhenAny(_monitor.LookAsync(_stop.Token), _killed.Task);
    }

    private Task SettleAsync() => _time.TimersChanged.UntilAsync(() => IsQuiet, "the daemon to have nothing to do at this moment");
}
