using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The answer of a store, and the only place that decides whether it is a problem.</summary>
/// <param name="Store">The store.</param>
/// <param name="Error">Why it cannot be used; null when it can.</param>
/// <param name="Absence">Set while it is a removable store that is disconnected.</param>
/// <param name="Capacity">Null when it is not known.</param>
internal sealed record StoreHealth(StoreConfig Store, StoreException? Error, Absence? Absence, Capacity? Capacity)
{
    /// <summary>The store that is connected; null if it is not known, or cannot be used.</summary>
    public StoreFacts? Facts { get; init; }

    /// <summary>The jobs whose newest snapshot something else has removed since their last run.</summary>
    public IReadOnlyList<string> SetBack { get; init; } = [];

    /// <summary>A problem for each of those.</summary>
    public IEnumerable<HealthProblem> Losses() =>
        from job in SetBack
        let message = $"its newest snapshot in {Store.Name} was removed by another program"
        select new HealthProblem(Finding.LostSnapshots, job, Severity.Warning, message, $"holdfast run {job}")
        {
            Summary = $"Job {job}: {message}",
        };

    /// <summary>Null while the store can be used. A removable one may be disconnected until <c>max-away</c>.</summary>
    public HealthProblem? Availability(DateTimeOffset now)
    {
        var name = Store.Name;
        if (Error is null)
            return null;
        if (Absence is null)
        {
            var remedy = Store.IsRemote
                ? $"check its settings and the network, then try it with 'holdfast stores test {name}'"
                : "check its path, and whether its file system is mounted";
            return new(
                ProblemCodes.StoreUnavailable,
                name,
                Severity.Error,
                $"unavailable: {Error.Cause}",
                Error.Advice ?? remedy
            )
            {
                Summary = $"Store {name} is unavailable: {Error.Cause}",
            };
        }
        var allowed = new HealthProblem(
            ProblemCodes.StoreDisconnected,
            name,
            Severity.Info,
            $"disconnected, as allowed for a removable store: {Absence.Text}",
            "reconnect it, or raise max-away"
        )
        {
            Since = Absence.Since,
        };
        if (now - Absence.Since is not { } away || away <= Store.MaxAway)
            return allowed;
        return allowed with
        {
            Severity = Severity.Warning,
            Message = $"disconnected for longer than max-away allows: {Absence.Text}",
            Summary = $"Store {name} has been disconnected for {HumanFormat.Time(away)}, longer than max-away allows",
        };
    }

    /// <summary>Null while it has enough free space, or that is not known.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="before">The severity that was last reported; null for none.</param>
    public HealthProblem? Space(HoldfastConfig config, Severity? before)
    {
        var name = Store.Name;
        if (Capacity is null || DiskLevel.Of(Capacity, DiskLevel.MinOf(config, name), before) is not { } severity)
            return null;
        // A full source blocks no run.
        if (config.Jobs.Any(job => job.Sources.Contains(name)) && !config.Jobs.Any(job => job.Needs(name)))
            severity = Severity.Warning;
        var message =
            DiskLevel.Text(Capacity) + (severity == Severity.Error ? "; runs that need space are blocked" : "");
        return new(
            ProblemCodes.DiskThreshold,
            name,
            severity,
            message,
            "free some space, or keep less: a backup by its keep rules, other jobs by trash: keep, max"
        )
        {
            Summary = $"Store {name} has {message}",
        };
    }
}
