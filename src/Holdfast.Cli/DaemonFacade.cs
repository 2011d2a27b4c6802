using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Legacy.DriveBackup;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Daemon.Restoring.SelfBackup;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Cli;

/// <summary>Hosts the daemon and its command handlers in this process. Only this class uses more of the daemon than its configuration.</summary>
/// <param name="context">Environment, terminal and clock of the command.</param>
/// <param name="config">Value of <c>--config</c>, or null.</param>
/// <param name="state">Value of <c>--state</c>, or null.</param>
/// <param name="flags">Settings given on the command line, by their paths in the configuration; null for none.</param>
internal sealed partial class DaemonFacade(CommandContext context, string? config, string? state, IReadOnlyDictionary<string, string>? flags = null)
{
    private const UnixFileMode Directory750 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;
    private static readonly TimeSpan LockPatience = TimeSpan.FromSeconds(5);
    private readonly ConfigLocator _locator = new(context.Environment, context.WorkingDirectory, context.IsRoot);

    /// <summary>The configuration that is read.</summary>
    public string ConfigFile => _locator.File(config);

    /// <summary>The configuration that is written when there is none.</summary>
    public string NewConfigFile => _locator.Files(config)[0];

    // A file that Holdfast makes by itself goes where later commands find it from any directory.
    private string KeptConfigFile => File.Exists(ConfigFile) || context.IsRoot ? ConfigFile : _locator.Files(config)[^1];

    /// <summary>Gives <c>ssh</c> the password of a store; null if this process was not started for that.</summary>
    public static int? AnswerSsh(string prompt, TextWriter output) =>
        Adapters.Networking.SshPassword.Answer(prompt, Environment.GetEnvironmentVariable, output);

    /// <summary>The only argument of the helper process that copies a database in use; not a command for users.</summary>
    public const string CaptureWord = CaptureProgram.Word;

    /// <summary>Copies the database named on the input, and writes the result to the output.</summary>
    public static int Capture(TextReader input, TextWriter output) => CaptureProgram.Run(input, output, TimeProvider.System);

    /// <summary>The first argument of the helper process that merges databases; not a command for users.</summary>
    public const string MergeWord = MergeProgram.Word;

    /// <summary>Merges the databases named on the input, and reports on the output.</summary>
    public static int Merge(IReadOnlyList<string> directories, TextReader input, TextWriter output) => MergeProgram.Run(directories, input, output, TimeProvider.System);

    /// <summary>The configuration file, with the proposal to change it.</summary>
    public SettingsFile Settings => new(Sources(ConfigFile, null));

    /// <summary>Reads the configuration; errors in it are part of the result.</summary>
    public ConfigResult Load() =>
        _locator.FindDenial(config, Path.Exists) is { } denial ? new(null, [denial], []) : Load(ConfigFile, null);

    /// <summary>Reads a configuration from a text instead of its file.</summary>
    public ConfigResult Load(string file, string? text) => HostsImport.AddProblems(ConfigLoader.Load(Sources(file, text)));

    /// <summary>Keeps the password of a mail account for a new configuration, in a file of its own.</summary>
    /// <param name="password">The password.</param>
    /// <param name="isDryRun">Whether nothing is written.</param>
    /// <returns>The file.</returns>
    public string SaveMailPassword(string password, bool isDryRun)
    {
        string[] configurations = [Settings.Read()];
        return isDryRun ? SecretFiles.FileFor(StateDirectory, SecretFiles.Mail, configurations) : SecretFiles.Save(StateDirectory, SecretFiles.Mail, password, configurations);
    }

    /// <summary>Pauses the jobs of a configuration that is about to be saved, so that no daemon starts them.</summary>
    /// <returns>The paused jobs, and those whose pause could also stop a job of the configuration in use.</returns>
    /// <exception cref="CommandException">The state cannot be written.</exception>
    public (IReadOnlyList<string> Paused, IReadOnlyList<string> Unpaused) PauseJobs(HoldfastConfig next)
    {
        // Nodes replicate from 'cluster init' on. Pausing such a job would only end the check of their copies.
        // Sets go only to directories that nodes have set aside for them.
        string[] jobs = [.. next.Jobs.Where(job => job.Kind is not (JobKind.Replicate or JobKind.Distribute)).Select(job => job.Name)];
        HoldfastConfig? inUse = null;
        if (state is null && _locator.Files(null)[0] is var usual && usual != NewConfigFile && File.Exists(usual))
        {
            // With errors in the file, the names of the jobs that a daemon still runs are not known.
            if ((inUse = Load(usual, null).Config) is null) return ([], jobs);
        }
        string[] shared = [.. jobs.Intersect(inUse?.Jobs.Select(job => job.Name) ?? [], StringComparer.Ordinal)];
        jobs = [.. jobs.Except(shared, StringComparer.Ordinal)];
        using var ownership = new StateOwnership(inUse ?? next, context.IsRoot);
        try
        {
            if (OperatingSystem.IsWindows()) Directory.CreateDirectory(next.StateDirectory);
            else Directory.CreateDirectory(next.StateDirectory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var switches = new JobSwitches(next.StateDirectory);
            foreach (var job in jobs.Where(job => switches.Load(job).Switch != JobSwitch.Stopped)) switches.Save(job, JobSwitch.Paused);
            return (jobs, shared);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failed, StateDenial
                ?? $"cannot pause the new jobs in {next.StateDirectory}: {problem.Message}; choose a writable directory with --state");
        }
    }

    /// <summary>Name of the database in which an earlier backup program recorded what it uploaded.</summary>
    public const string SyncStateFile = SyncStateDb.FileName;

    /// <summary>Where Holdfast keeps its own file of that name.</summary>
    public string SyncStatePath => Path.Combine(StateDirectory, SyncStateFile);

    /// <summary>Imports the <c>sync_state.db</c> of an earlier backup program into the state.</summary>
    /// <param name="file">The database.</param>
    /// <param name="jobs">The new jobs, by the destinations of that program.</param>
    /// <param name="cancellation">Gives up before anything is written.</param>
    /// <returns>The number of files and of log lines.</returns>
    public async Task<(int Files, int Lines)> ImportSyncStateAsync(string file, IReadOnlyDictionary<string, string> jobs, CancellationToken cancellation)
    {
        try { return await new SyncStateDb(StateDirectory).TakeOverAsync(file, BackupImport.Source, jobs, cancellation); }
        catch (StateException problem) { throw new CommandException(ExitCode.Failed, problem.Message); }
    }

    /// <summary>Why other users could replace a program that runs with more rights than theirs; null when they cannot.</summary>
    public static string? Distrust(string path) => FileTrust.Problem(new SystemPathResolver().Resolve(path), new Origin(OriginKind.File, path), "")?.Found;

    /// <summary>Whether the machine is a node of a cluster.</summary>
    public static bool IsNode(string stateDirectory) => ClusterIdentity.Exists(stateDirectory);

    /// <summary>The directories that <c>ProtectHome=</c> of systemd is about.</summary>
    public static IReadOnlyList<string> ProtectedHomes => ServiceUnit.Homes;

    /// <summary>A path without symbolic links, as far as it exists.</summary>
    public static string Resolve(string path) => new SystemPathResolver().Resolve(path).Path;

    /// <summary>The account as which the programs of a store run; null for that of Holdfast.</summary>
    public static string? AccountOf(StoreConfig store) => (store.Dumps as DatabaseStoreOptions)?.PeerAccount;

    /// <summary>The socket through which a store reaches its database server; null for none or the usual one.</summary>
    public static string? SocketOf(StoreConfig store) =>
        store.Dumps is DatabaseStoreOptions server && (server.Socket ?? server.Host) is ['/', ..] path ? path : null;

    /// <summary>Whether a job reads a source from snapshots of its file system.</summary>
    public static bool MakesSnapshots(HoldfastConfig config, JobConfig job) =>
        job.SourceSnapshot == SourceSnapshotRule.Required
        || (job.SourceSnapshot == SourceSnapshotRule.Auto
            && job.Sources.Any(name => config.FindStore(name)?.Path is { } path && HostAbilities.HasSnapshots(path)));

    /// <summary>Whether the source of a backup has a directory with the layers of containers.</summary>
    public static bool SavesLayers(HoldfastConfig config) =>
        config.Jobs.Where(job => job.Kind == JobKind.Backup).SelectMany(job => job.Sources).Select(name => config.FindStore(name)?.Path).OfType<string>()
            .Any(source => ContainerLayers.Places.Where(Directory.Exists).Any(place => $"{Resolve(place)}/".StartsWith($"{Resolve(source).TrimEnd('/')}/", StringComparison.Ordinal)));

    /// <summary>A warning if the daemon is another build than this program, which may lack commands or respond differently; null if it is the same.</summary>
    /// <param name="build">The build that the daemon reported; null for earlier versions, which report none.</param>
    public static string? DifferenceTo(string? build) => build == ProgramVersion.Build ? null
        : $"the running daemon is {(build is null ? "an older version" : $"another version ({build})")} than this program ({ProgramVersion.Build}): restart it, for example with: systemctl restart holdfast";

    /// <summary>The socket of the daemon that keeps these records.</summary>
    public string SocketPath => ControlLocation.Socket(context.Environment, StateDirectory);

    /// <summary>The only argument of the helper process that starts a container again; not a command for users.</summary>
    public const string StartWord = StartGuard.Word;

    /// <summary>Waits for the end of the process that stopped a container, and starts that if need be.</summary>
    public static Task<int> StartContainerAsync(TextReader input) => StartGuard.RunAsync(input, TimeProvider.System);

    /// <summary>Whether this process must run a request even if a daemon is running: it writes outside of stores with the rights of the user.</summary>
    public static bool IsOfThisProcess(ControlRequest request) =>
        request.Command is CommandNames.Migrate or CommandNames.Tracking || (request.Command == CommandNames.Restore && request.Options.GetValueOrDefault("to") is ['/', ..]);

    /// <summary>The request with what its caller configured, so that a daemon with another configuration refuses it.</summary>
    public ControlRequest WithConfiguration(ControlRequest request)
    {
        var options = new Dictionary<string, string>(request.Options);
        if ((config ?? context.Variable("HOLDFAST_CONFIG")) is not null) options[ControlRequest.ConfigOption] = _locator.Files(config)[0];
        foreach (var (name, value) in context.Environment.Where(variable => Overrides.MaySetField(variable.Key))) options[name] = value;
        return request with { Options = options };
    }

    /// <summary>Runs a request in this process, with the same handler as the daemon.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="onEvent">Receives events, one at a time.</param>
    /// <param name="cancellation">Asks for a clean end.</param>
    /// <exception cref="ConfigException">The configuration has errors.</exception>
    /// <exception cref="CommandException">The state cannot be used, or another process uses it.</exception>
    public async Task<int> CarryOutAsync(ControlRequest request, Action<ControlEvent> onEvent, CancellationToken cancellation)
    {
        var usable = await LoadForAsync(request, new Sink(onEvent), cancellation);
        using var ownership = new StateOwnership(usable, context.IsRoot);
        try
        {
            var isLooking = (CommandTable.Find(request.Command) is { IsReadOnly: true } || IsOfThisProcess(request)) && SqliteStateDb.Exists(usable.StateDirectory);
            using var held = isLooking ? null : Lock(usable.StateDirectory);
            using var file = isLooking ? null : LogFile(usable);
            await using var process = HoldfastProcess.Open(usable, !isLooking, null, file is null ? Log.Silent : new Log(context.Time, LogLevel.Info, file), context.Time, new Random(RandomNumberGenerator.GetInt32(int.MaxValue)));
            if (!isLooking && usable.Priority.Apply() is { } problem) process.Services.Log.Warn("priority", problem);
            if (!isLooking) await process.BeginCommandAsync(cancellation);
            var exitCode = await process.Handler().HandleAsync(request, new Sink(onEvent), cancellation);
            if (!isLooking) await process.NotifyAsync(cancellation);
            return exitCode;
        }
        catch (StateException problem)
        {
            throw new CommandException(ExitCode.Failed, StateDenial ?? problem.Message);
        }
    }

    // A file of filters may be among what was lost. Only an exact restore depends on it: it removes what is not excluded.
    private async Task<HoldfastConfig> LoadForAsync(ControlRequest request, Sink sink, CancellationToken cancellation)
    {
        var loaded = Load();
        if (loaded.Config is not null || CommandTable.Find(request.Command) is not { ReadsCopies: true } || request.Options.ContainsKey("exact")
            || ConfigLoader.Load(Sources(ConfigFile, null) with { MayLackPatterns = true }).Config is not { } usable)
            return loaded.Required;
        foreach (var error in loaded.Errors) await sink.ErrorAsync($"warning: no job can run: {error}", cancellation);
        return usable;
    }

    /// <summary>Why this user cannot use the state, and what helps; null when it is this user's.</summary>
    public string? StateDenial => StateOwnership.DenialOf(StateDirectory, context.IsRoot);

    /// <summary>Brings Holdfast's own configuration, state and keys back from an archive.</summary>
    /// <exception cref="CommandException">There is no archive that can be used, or something cannot be put in its place.</exception>
    public async Task<RecoveredFacts> RecoverAsync(RecoverOptions wish, CancellationToken cancellation)
    {
        var from = wish.From.Contains("://", StringComparison.Ordinal) ? wish.From : context.FullPath(wish.From);
        var (file, directory) = (wish.ConfigFile is { } named ? context.FullPath(named) : null, wish.StateDirectory is { } place ? context.FullPath(place) : null);
        var recovery = new Recovery(new SystemAccounts(), context.IsRoot, context.Time);
        try
        {
            var back = await ArchiveSource.ReadAsync(from, wish.Store, wish.Keys, wish.Machine, wish.At, Sources(from, null) with { Environment = new Dictionary<string, string>(), Flags = new Dictionary<string, string>() }, wish.Passphrase,
                read => recovery.RecoverAsync(read, file, directory, wish.MayReplace, wish.IsDry, cancellation), wish.Note, context.Time, cancellation);
            foreach (var written in back.Written) wish.Note($"{(wish.IsDry ? "would write" : back.InTheWay.Count > 0 ? "not written" : "written")}: {written}");
            foreach (var path in back.Moved) wish.Note($"relative path: {path.Field} is {path.Now} now, and was {path.Before}");
            return new RecoveredFacts(back.Manifest.Machine, back.Manifest.Made, back.ConfigFile, back.StateDirectory, back.InTheWay, back.Manifest.Outside, wish.IsDry);
        }
        catch (Exception problem) when (problem is EncryptionException or JobException or StateException or StoreException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException(problem is StoreException ? ExitCode.StoreUnavailable : ExitCode.Failed, problem.Message);
        }
    }

    /// <summary>Runs the daemon until it is asked to end. Without a configuration file it serves the dashboard, and waits for one.</summary>
    /// <param name="started">Called once it takes commands.</param>
    /// <param name="cancellation">Asks for a clean end.</param>
    /// <exception cref="ConfigException">The configuration has errors.</exception>
    /// <exception cref="CommandException">The state cannot be used, or another process uses it.</exception>
    public async Task RunDaemonAsync(Action? started, CancellationToken cancellation)
    {
        var settings = new SettingsFile(Sources(KeptConfigFile, null));
        var usable = settings.Exists ? settings.Load().Required : settings.LoadEmpty();
        using var ownership = new StateOwnership(usable, context.IsRoot);
        try
        {
            // A command that is about to end is no reason not to start.
            using var held = await StateLock.TryAcquireAsync(usable.StateDirectory, LockPatience, context.Time, cancellation) ?? Lock(usable.StateDirectory);
            using var supervisor = SystemdNotifier.From(context.Environment, Environment.ProcessId);
            var ring = new RingSink();
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var daemon = new HoldfastDaemon(new ConfigReloader(settings, usable), Socket(), config => OpenLog(config, ring), context.Time, new Random(RandomNumberGenerator.GetInt32(int.MaxValue)));
            using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
            {
                signal.Cancel = true;
                if (IsTerminalClosed()) end.Cancel();
                else daemon.Reload();
            });
            using var alive = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var telling = supervisor.KeepTellingAsync(() => daemon.IsAlive, context.Time, alive.Token);
            await daemon.RunAsync(config =>
            {
                supervisor.Ready($"running {HumanFormat.Of(config.Jobs.Count, "job")}");
                started?.Invoke();
            }, end.Token);
            supervisor.Stopping();
            await alive.CancelAsync();
            await telling;
        }
        catch (StateException problem)
        {
            throw new CommandException(ExitCode.Failed, StateDenial ?? problem.Message);
        }
    }

    /// <inheritdoc cref="StandardStreams.OccupyClosed"/>
    public static void OccupyClosedStreams() => StandardStreams.OccupyClosed();

    /// <inheritdoc cref="ProcMount.RestartIfMissing"/>
    public static void ProvideProc(Action<string> note) => ProcMount.RestartIfMissing(note);

    /// <inheritdoc cref="StandardStreams.IsReaderGone"/>
    public static bool IsReaderGone() => StandardStreams.IsReaderGone();

    /// <summary>The exit code of an error that a command did not handle itself.</summary>
    public static ExitCode ExitCodeOf(Exception? problem) => (problem is null ? null : CommandHandler.CodeOf(ErrorText.Cause(problem))) ?? ExitCode.Failed;

    /// <summary>Who owns something, as numbers; null when there is nothing.</summary>
    public static (int User, int Group)? OwnerOf(string path) => new SystemPathResolver().Resolve(path).End is { } end ? (end.Uid, end.Gid) : null;

    private DaemonLog OpenLog(HoldfastConfig config, RingSink ring)
    {
        var file = LogFile(config);
        var isJournal = context.Variable("JOURNAL_STREAM") is not null;
        var errors = new WriterSink(context.Error, new TextLogFormat(withTime: !isJournal), isJournal);
        var log = new Log(context.Time, LogLevel.Info, file is null ? [errors, ring] : [errors, ring, file]);
        if (config.Priority.Apply() is { } problem) log.Warn("priority", problem);
        return new DaemonLog(log, ring, file) { Terminal = context.IsErrorTerminal ? context.Error : null };
    }

    // SIGHUP also means that the terminal is gone in which the daemon was started. It then ends.
    private bool IsTerminalClosed()
    {
        if (!context.IsInTerminal) return false;
        try
        {
            using var terminal = File.OpenHandle("/dev/tty");
            return false;
        }
        catch (IOException) { return true; }
    }

    // The directory of the system's socket lets in its group alone, so that its members are those who may.
    private ControlRules Socket()
    {
        if (SocketPath != ControlLocation.SystemSocket || OperatingSystem.IsWindows()) return new ControlRules(SocketPath);
        Directory.CreateDirectory(Path.GetDirectoryName(SocketPath)!, Directory750);
        return new ControlRules(SocketPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
    }

    private FileSink? LogFile(HoldfastConfig usable)
    {
        if (usable.LogFile is not { } path) return null;
        try { Directory.CreateDirectory(Path.GetDirectoryName(path)!, Directory750); }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException) { context.Error.WriteLine($"no log is written to {path}: {problem.Message}"); }
        ILogFormat format = usable.LogFormat == LogFileFormat.Json ? new JsonLogFormat() : new TextLogFormat();
        return new FileSink(LogFileRules.Of(path) with { Keep = usable.LogKeep }, format, new WrittenFiles(usable.StateDirectory, "logs"), context.Time);
    }

    private static StateLock Lock(string directory) => StateLock.TryAcquire(directory, out var holder)
        ?? throw new CommandException(ExitCode.Locked, $"the state directory {directory} is in use by another Holdfast process{(holder is { } process ? $" (pid {process})" : "")}: wait until it ends, or see 'holdfast status'");

    // Several threads of a run send rows; output needs one at a time.
    private sealed class Sink(Action<ControlEvent> onEvent) : IControlSink
    {
        private readonly System.Threading.Lock _lock = new();

        public ValueTask SendAsync(ControlEvent controlEvent, CancellationToken cancellation)
        {
            lock (_lock) onEvent(controlEvent);
            return ValueTask.CompletedTask;
        }

        public void Progress(JsonElement data)
        {
            lock (_lock) onEvent(new ControlEvent { Kind = ControlEvent.Progress, Data = data });
        }
    }

    private ConfigSources Sources(string file, string? text) => new()
    {
        File = file,
        Text = text,
        Environment = context.Environment,
        StateDirectory = StateDirectory,
        WorkingDirectory = context.WorkingDirectory,
        IsPrivileged = context.IsPrivileged,
        Paths = new SystemPathResolver(),
        Accounts = new SystemAccounts(),
        CheckCron = CronProblem,
        Flags = flags ?? new Dictionary<string, string>(),
    };

    /// <summary>The state directory.</summary>
    public string StateDirectory => _locator.State(state);

    private static string? CronProblem(string text)
    {
        try
        {
            CronExpression.Parse(text);
            return null;
        }
        catch (CronException problem)
        {
            return problem.Problem;
        }
    }
}
