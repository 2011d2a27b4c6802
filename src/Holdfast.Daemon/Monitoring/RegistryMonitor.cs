using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Keeps a finding open for as long as this coordinator cannot use the registry that it shares with others. They answer in its place, so nobody would notice
/// before they are away as well.
/// </summary>
/// <param name="open">Opens the registry; null while this machine is no coordinator.</param>
/// <param name="findings">Where the finding is kept.</param>
/// <param name="log">Takes the log.</param>
/// <param name="time">The clock.</param>
internal sealed class RegistryMonitor(Func<CancellationToken, ValueTask<IRegistry?>> open, IFindings findings, ILog log, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);

    private string? _problem;
    private bool _isReported;

    /// <summary>Looks every minute until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once. A database that was only restarted is back at the next look.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var (before, problem) = (_problem, default(string));
        try { if (await open(cancellation) is { } registry) await registry.StoresAsync(cancellation); }
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Unavailable) { problem = e.Message; }
        catch (Exception e) when (e is SecretException or StateException) { problem = e.Message; }
        _problem = problem;
        if (problem is not null && before is null) return;
        if (problem is not null && !_isReported) log.Warn("cluster", "this coordinator cannot answer other nodes", ("error", problem));
        else if (problem is null && _isReported) log.Info("cluster", "this coordinator answers other nodes again");
        _isReported = problem is not null;
        Finding[] seen = problem is null ? [] : [new Finding(ProblemCodes.Registry, Severity.Warning, TreePath.Root, $"this coordinator cannot answer other nodes: {problem}",
            "check the database that 'cluster.registry' names") { Store = FindingOwners.NoStore }];
        await findings.ReplaceAsync(FindingOwners.Cluster, FindingOwners.NoStore, Scope.All, seen, time.GetUtcNow(), cancellation);
    }
}
