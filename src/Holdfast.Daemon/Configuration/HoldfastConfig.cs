using Holdfast.Adapters.Files;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>Everything a user said, with defaults for what nobody said. Never changed; a new one takes its place.</summary>
public sealed record HoldfastConfig
{
    /// <summary>Whether it only stands for a backup that the user named by its location.</summary>
    public bool IsOfLocation { get; init; }

    /// <summary>The file it was read from.</summary>
    public required string File { get; init; }

    /// <summary>Where Holdfast keeps its state.</summary>
    public required string StateDirectory { get; init; }

    /// <summary>Stores in the order of the file.</summary>
    public required IReadOnlyList<StoreConfig> Stores { get; init; }

    /// <summary>Jobs in the order of the file.</summary>
    public required IReadOnlyList<JobConfig> Jobs { get; init; }

    /// <summary>What it was loaded from.</summary>
    internal ConfigInputs? Inputs { get; init; }

    /// <summary>Warnings about include rules without effect.</summary>
    public IReadOnlyList<ConfigError> UnreachableIncludes { get; init; } = [];

    /// <summary>What tells which users and environments exist, in the order of the file.</summary>
    public IReadOnlyList<EnvironmentConfig> Environments { get; init; } = [];

    /// <summary>The zone in which cron expressions and days of reports are meant.</summary>
    public TimeZoneInfo TimeZone { get; init; } = TimeZoneInfo.Local;

    /// <summary>A directory for what is needed for a while, absolute; null for the usual places.</summary>
    public string? TempDirectory { get; init; }

    /// <summary>Where the log goes besides standard error; null for nowhere.</summary>
    public string? LogFile { get; init; }

    /// <summary>How the lines of that file are written.</summary>
    public LogFileFormat LogFormat { get; init; }

    /// <summary>Logs older than this are removed.</summary>
    public TimeSpan LogKeep { get; init; } = TimeSpan.FromDays(30);

    /// <summary>The daily report.</summary>
    public ReportsConfig Reports { get; init; } = ReportsConfig.Default;

    /// <summary>The API and the dashboard.</summary>
    public ServerConfig Server { get; init; } = ServerConfig.Off;

    /// <summary>Who is told what.</summary>
    public NotificationsConfig Notifications { get; init; } = NotificationsConfig.None;

    /// <summary>What is called before and after runs and when something happens.</summary>
    public IReadOnlyList<HookConfig> Hooks { get; init; } = [];

    /// <summary>The platform whose users' data is managed.</summary>
    public PlatformConfig Platform { get; init; } = new();

    /// <summary>The catalogue of shared datasets.</summary>
    public DatasetsConfig Datasets { get; init; } = DatasetsConfig.None;

    /// <summary>How this machine takes part in a cluster.</summary>
    public ClusterConfig Cluster { get; init; } = new();

    /// <summary>What looks on from outside.</summary>
    public WatchdogConfig Watchdog { get; init; } = WatchdogConfig.Default;

    /// <summary>How much of processor and disks it takes when others want them too.</summary>
    public ProcessPriority Priority { get; init; } = new(null, null);

    /// <summary>Whether it was read by the superuser or with its capabilities: what it names must then be safe from others.</summary>
    public bool IsPrivileged { get; init; }

    /// <summary>Where traces and numbers are sent; null for nowhere.</summary>
    public Uri? Collector { get; init; }

    /// <summary>All values with their origins, by path.</summary>
    internal SettingsMap Settings { get; init; } = new();

    /// <summary>The real paths of its file, of those without which a store cannot be opened, and of the local stores that keep versions.</summary>
    internal IReadOnlyList<string> FindOwnFiles(IPathResolver paths) =>
    [
        .. Jobs.Where(job => job.KindInfo is { KeepsVersions: true } or { Effect: JobEffect.RemovesDirectories })
            .SelectMany(job => job.To).Select(name => FindStore(name)?.Path).OfType<string>()
            .Concat(Stores.SelectMany(store => store.SecretFiles)).Append(File).Where(Path.IsPathRooted).Select(file => paths.Resolve(file).Path),
    ];

    /// <summary>The store of a name, or null.</summary>
    public StoreConfig? FindStore(string name) => Stores.FirstOrDefault(store => store.Name == name) ?? FindList(name);

    // A store that cannot be watched is saved by the schedule, so by default the others are too.
    private StoreConfig? FindList(string name) => SourceList.Is(name) && Jobs.Any(job => job.From == name)
        ? new StoreConfig { Name = name, Kind = StoreConfig.ListKind, Watch = SourceList.StoresOf(name).All(one => FindStore(one) is { Watch: true }) }
        : null;

    /// <summary>Whether a job writes files to a store.</summary>
    public bool IsDestination(string store) => Jobs.Any(job => job.To.Contains(store) && job.Needs(store));

    /// <summary>The job of a name, or of one of its parts, or null.</summary>
    public JobConfig? FindJob(string name) => Jobs.FirstOrDefault(job => job.Name == name)
        ?? (SharePart.Parse(name) is { } part ? Jobs.FirstOrDefault(job => job.Name == part.Share && job.KindInfo.MayHaveParts)?.InParts(part.Part.Count).OfPart(part.Part.Number) : null);

    /// <summary>The source of environments of a name, or null.</summary>
    public EnvironmentConfig? FindEnvironments(string name) => Environments.FirstOrDefault(source => source.Name == name);

    /// <summary>The source that lists the platform's containers; null for none.</summary>
    public EnvironmentConfig? PlatformContainers =>
        Platform.Containers is { } name ? FindEnvironments(name) : Environments.FirstOrDefault(source => source.Kind == EnvironmentKind.Docker);

    /// <summary>Where the value of a field such as <c>jobs.mirror.every</c> was said; null when it has none.</summary>
    public Origin? OriginOf(string field) => Settings.Find(field)?.Origin;

    /// <summary>Whether a job runs when something changes in the store it reads: what the job says, else what the store says.</summary>
    public bool Watches(JobConfig job)
    {
        ArgumentNullException.ThrowIfNull(job);
        // Changes that other machines make in a network file system are not reported.
        return job.KindInfo.CanWatch && job.Parts == 1 && (job.Watch ?? FindStore(job.From ?? job.Store ?? "")?.Watch ?? false);
    }

    /// <summary>Whether a job's walk of a store enters other file systems: what the job says, else what the store says.</summary>
    public static MountRule MountsOf(JobConfig job, StoreConfig store)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(store);
        return job.Mounts ?? store.Mounts;
    }

    /// <summary>
    /// The versions that a job keeps in a store. Without rules of its own, it keeps no less than <c>trash.keep</c> says.
    /// </summary>
    public KeepRules KeepOf(JobConfig job, string store)
    {
        ArgumentNullException.ThrowIfNull(job);
        var written = job.TrashKeep ?? (FindStore(store)?.Trash is { HasKeep: true } trash ? trash.Keep : null);
        if (!job.Keep.MayThin || written is null) return job.Keep;
        if (!job.KindInfo.KeepsVersions) return job.Keep with { For = written, MayThin = false };
        return written > job.Keep.For ? job.Keep with { For = written } : job.Keep;
    }

    /// <summary>What the trash of a store keeps after a job: what the job says, else what the store says.</summary>
    public static TrashRules TrashOf(JobConfig job, StoreConfig store)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(store);
        return new TrashRules(job.TrashKeep ?? store.Trash.Keep, job.TrashMaxPercent ?? store.Trash.MaxPercent);
    }
}

/// <summary>How lines of the log file are written.</summary>
public enum LogFileFormat : byte
{
    /// <summary>As people read them.</summary>
    Text = 0,

    /// <summary>Each as a JSON object.</summary>
    Json = 1,
}

/// <summary>The catalogue of shared datasets.</summary>
/// <param name="Store">The store that holds them; null for no catalogue.</param>
/// <param name="Path">The directory in that store whose directories are the datasets.</param>
/// <param name="IsAnonymous">Whether it is served without authentication.</param>
public sealed record DatasetsConfig(string? Store, string Path, bool IsAnonymous)
{
    /// <summary>No catalogue.</summary>
    public static DatasetsConfig None { get; } = new(null, "datasets", false);
}

/// <summary>Where daily reports go.</summary>
/// <param name="Directory">The directory, absolute.</param>
/// <param name="Keep">Reports older than this are removed.</param>
public sealed record ReportsConfig(string Directory, TimeSpan Keep)
{
    /// <summary>Kept for a week; the directory depends on that of the state.</summary>
    public static ReportsConfig Default { get; } = new("", TimeSpan.FromDays(7));
}
