using Holdfast.Cli.Host;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Service;

/// <summary>The directory of a store.</summary>
/// <param name="Path">As configured, absolute.</param>
/// <param name="Resolved">Without symbolic links.</param>
internal sealed record UnitStore(string Path, string Resolved);

/// <summary>What a unit is made from.</summary>
internal sealed record UnitNeeds
{
    // Where people keep data, and where disks are mounted.
    private static readonly string[] DataDirectories = ["/home", "/media", "/mnt", "/run/media", "/srv"];

    /// <summary>The needs of a configuration.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="executable">The program.</param>
    /// <param name="layout">Where the parts are.</param>
    /// <param name="systemdVersion">Version of systemd.</param>
    /// <param name="joins">Whether the machine is about to become a node of a cluster.</param>
    public static UnitNeeds Of(HoldfastConfig config, string executable, ServiceLayout layout, int systemdVersion, bool joins = false) => new()
    {
        Executable = executable,
        Layout = layout,
        Stores = [.. config.Stores.Where(store => store.Path is not null).Select(store => new UnitStore(store.Path!, DaemonFacade.Resolve(store.Path!)))],
        LogFile = config.LogFile,
        ReportsDirectory = config.Reports.Directory,
        TempDirectory = config.TempDirectory,
        Network = NetworkReaches.Of(config, joins || DaemonFacade.IsNode(layout.StateDirectory)),
        AppliesChanges = File.Exists(layout.ApplyPathFile),
        ShowsDirectories = config.Server.Listen.IsOn,
        SavesDataAtEnd = config.Cluster.Leaving.Contains(LeavingShape.Signal),
        ReadsProcesses = config.Environments.Any(source => source.Kind == EnvironmentKind.Docker),
        SourceFiles = [.. config.Environments.SelectMany(source => new[] { source.Socket, source.Tracking, source.CaFile, source.Path }).Append(config.Platform.EnvFile).Concat(config.Platform.Compose).OfType<string>()],
        TrackingDirectories = [.. config.Jobs.Where(job => job.Kind == JobKind.Tracking).Select(job => config.FindEnvironments(job.OptionsOf<TrackingOptions>().Platform)?.Tracking).OfType<string>().Select(file => Path.GetDirectoryName(DaemonFacade.Resolve(file))!)],
        MakesSnapshots = config.Jobs.Any(job => DaemonFacade.MakesSnapshots(config, job)),
        SavesLayers = DaemonFacade.SavesLayers(config),
        HasPrivilegedHooks = config.Hooks.Any(hook => hook is { IsPrivileged: true, Url: null }),
        ChangesUser = config.Stores.Any(store => DaemonFacade.AccountOf(store) is not (null or ServiceLayout.Account)),
        DatabaseSockets = [.. config.Stores.Select(DaemonFacade.SocketOf).OfType<string>()],
        SystemdVersion = systemdVersion,
        MayLease = Capabilities.MayLease,
    };

    /// <summary>The program, absolute.</summary>
    public required string Executable { get; init; }

    /// <summary>Where the parts are.</summary>
    public required ServiceLayout Layout { get; init; }

    /// <summary>Directories of the stores.</summary>
    public required IReadOnlyList<UnitStore> Stores { get; init; }

    /// <summary>Where the log goes besides the journal; null for nowhere.</summary>
    public string? LogFile { get; init; }

    /// <summary>Where reports go; null when not known.</summary>
    public string? ReportsDirectory { get; init; }

    /// <summary>Directory of temporary files; null for the defaults.</summary>
    public string? TempDirectory { get; init; }

    /// <summary>How far the service reaches over the network.</summary>
    public NetworkReach Network { get; init; }

    /// <summary>
    /// Whether changes saved in the dashboard are applied by themselves. Stores are then tested before they are saved, and new ones need no other access than the service has.
    /// </summary>
    public bool AppliesChanges { get; init; }

    /// <summary>Whether directories of the machine can be chosen in the dashboard.</summary>
    public bool ShowsDirectories { get; init; }

    /// <summary>Whether, at its end, it waits until the data of this machine has copies.</summary>
    public bool SavesDataAtEnd { get; init; }

    /// <summary>Whether it looks at the processes of others, to tell as whom containers run.</summary>
    public bool ReadsProcesses { get; init; }

    /// <summary>Files and sockets that tell which users exist; they are only read.</summary>
    public IReadOnlyList<string> SourceFiles { get; init; } = [];

    /// <summary>Directories in which old backups of tracking files are removed.</summary>
    public IReadOnlyList<string> TrackingDirectories { get; init; } = [];

    /// <summary>Whether it makes and deletes snapshots of file systems.</summary>
    public bool MakesSnapshots { get; init; }

    /// <summary>Whether it backs up the layers of containers.</summary>
    public bool SavesLayers { get; init; }

    /// <summary>Whether it starts programs as root, which may use devices and mount file systems.</summary>
    public bool HasPrivilegedHooks { get; init; }

    /// <summary>Whether it starts the client programs of a database server as another account.</summary>
    public bool ChangesUser { get; init; }

    /// <summary>Sockets through which it reaches database servers.</summary>
    public IReadOnlyList<string> DatabaseSockets { get; init; } = [];

    /// <summary>Whether the root directory is a store. What a sandbox hides or mounts in it would not be saved.</summary>
    public bool HasRootStore => Stores.Any(store => store.Resolved == "/");

    /// <summary>Whether the system has <see cref="Capabilities.Lease"/>.</summary>
    public bool MayLease { get; init; } = true;

    /// <summary>Version of systemd; newer ones know more words.</summary>
    public int SystemdVersion { get; init; } = 252;

    /// <summary>Paths the service must be able to write besides its own directories, each once, in order; none inside another.</summary>
    public IReadOnlyList<string> WritablePaths
    {
        get
        {
            var wanted = new List<string>(Stores.Select(store => store.Resolved).Concat(TrackingDirectories));
            // A job may back up the configuration, but the service must not change it.
            var own = Path.GetDirectoryName(Layout.ConfigFile);
            if (Path.GetFileName(own) == "holdfast") wanted.RemoveAll(path => path == own);
            if (AppliesChanges) wanted.AddRange(DataDirectories);
            if (LogFile is not null && !LogsToOwnDirectory) wanted.Add(Path.GetDirectoryName(LogFile) ?? "/");
            if (ReportsDirectory is not null && !IsBelow(ReportsDirectory, Layout.StateDirectory)) wanted.Add(ReportsDirectory);
            // The service gets a private /tmp, unless it needs something in the shared one.
            if (TempDirectory is not null && !IsBelow(TempDirectory, Layout.StateDirectory) && (!IsInTmp(TempDirectory) || wanted.Exists(IsInTmp))) wanted.Add(TempDirectory);
            return [.. wanted.Where(path => !wanted.Any(other => other != path && IsBelow(path, other))).Distinct().Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Whether the log goes to the directory systemd keeps for the service.</summary>
    public bool LogsToOwnDirectory => LogFile is not null && IsBelow(LogFile, Layout.LogsDirectory);

    /// <summary>Whether a path that the service needs, or a link to it, is in one of these directories.</summary>
    public bool Needs(params ReadOnlySpan<string> directories)
    {
        var needed = WritablePaths.Concat(Stores.Select(store => store.Path)).Concat(SourceFiles)
            .Concat(DatabaseSockets).Append(Executable).ToArray();
        foreach (var directory in directories)
        {
            if (Array.Exists(needed, path => IsBelow(path, directory))) return true;
        }
        return false;
    }

    private static bool IsInTmp(string path) => IsBelow(path, "/tmp") || IsBelow(path, "/var/tmp");

    private static bool IsBelow(string path, string directory) => path == directory || path.StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal);
}
