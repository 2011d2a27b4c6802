using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Scheduling;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Facts that only a running daemon knows.</summary>
/// <param name="Pid">Its process id.</param>
/// <param name="Since">Since when it runs.</param>
/// <param name="Jobs">What its scheduler knows of the jobs; empty when only the process is known.</param>
public sealed record DaemonStatus(int Pid, DateTimeOffset Since, IReadOnlyList<JobActivity> Jobs)
{
    /// <summary>How long its configuration has been in effect.</summary>
    public TimeSpan ConfiguredFor { get; init; }

    /// <summary>Where the API is served; null when it is switched off or not started yet.</summary>
    public ServedApi? Api { get; init; }

    /// <summary>Whether the configuration file is in effect.</summary>
    public ConfigurationStatus? Configuration { get; init; }
}

/// <summary>How the API is served.</summary>
/// <param name="Urls">The addresses; empty when it is not.</param>
/// <param name="Trouble">Why it is not served; null when it is.</param>
public sealed record ServedApi(IReadOnlyList<string> Urls, string? Trouble);
