using Holdfast.Adapters.Files;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Everything a configuration is made from.</summary>
public sealed record ConfigSources
{
    /// <summary>The file, as named by the user.</summary>
    public required string File { get; init; }

    /// <summary>Text of the file when it is already at hand; null to read <see cref="File"/>.</summary>
    public string? Text { get; init; }

    /// <summary>Whether it is still to get its first store, which a configuration otherwise must have.</summary>
    public bool MayLackStores { get; init; }

    /// <summary>Whether a file of filters that cannot be read is only a warning. No job may run with the result.</summary>
    public bool MayLackPatterns { get; init; }

    /// <summary>Values from the command line, by path of the field: <c>log-file</c>, <c>jobs.mirror.every</c>. Lists are parted by commas.</summary>
    public IReadOnlyDictionary<string, string> Flags { get; init; } = new Dictionary<string, string>();

    /// <summary>The environment; <c>HOLDFAST_LOG_FILE</c>, <c>HOLDFAST_JOBS_MIRROR_EVERY</c> and so on are looked at.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>Where Holdfast keeps its state (see <see cref="ConfigLocator"/>).</summary>
    public required string StateDirectory { get; init; }

    /// <summary>Where relative paths on the command line and in the environment begin.</summary>
    public string WorkingDirectory { get; init; } = "/";

    /// <summary>Whether this process is the superuser or has its capabilities: then the file must be safe from others.</summary>
    public bool IsPrivileged { get; init; }

    /// <summary>Looks at paths.</summary>
    public required IPathResolver Paths { get; init; }

    /// <summary>Looks up users and groups; null to leave names unchecked until the job is built.</summary>
    public IAccounts? Accounts { get; init; }

    /// <summary>Name of the systemd units that apply changes saved in the dashboard.</summary>
    public const string ApplyUnit = "holdfast-apply";

    /// <summary>The unit that applies proposals. It exists if <c>holdfast service install</c> was asked to allow that.</summary>
    public string ApplyFile { get; init; } = $"/etc/systemd/system/{ApplyUnit}.service";

    /// <summary>Says what is wrong with a cron expression, or null when nothing is; null to check its outline only.</summary>
    public Func<string, string?>? CheckCron { get; init; }
}
