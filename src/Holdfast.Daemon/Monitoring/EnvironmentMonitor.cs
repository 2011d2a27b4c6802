using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Keeps findings open for files and directories that running environments cannot open as they should.</summary>
/// <param name="config">The configuration.</param>
/// <param name="read">Reads users and environments.</param>
/// <param name="findings">Where the findings are kept.</param>
/// <param name="time">The clock.</param>
internal sealed class EnvironmentMonitor(HoldfastConfig config, Func<CancellationToken, Task<EnvironmentsRow>> read, IFindings findings, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);

    /// <summary>Looks every ten minutes until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once. Findings about environments that cannot be tested now stay as they are.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        if (!config.Environments.Any(source => source.Kind == EnvironmentKind.Docker)) return;
        var found = await read(cancellation);
        if (found.Sources.Any(source => source is { Kind: "docker", Complete: false })) return;
        var seen = found.Environments.SelectMany(environment => environment.Problems, (environment, problem) => (environment.Name, Problem: problem)).GroupBy(one => (one.Problem.Store, PathOf(one.Problem))).Select(Finding).ToList();
        var untested = found.Environments.Where(environment => environment.Access == "unknown").Select(environment => environment.Name).ToArray();
        if (untested.Length > 0)
        {
            var open = (await findings.OpenAsync(FindingOwners.Machine, int.MaxValue, cancellation)).Select(one => one.Finding).Where(finding => finding.Code == ProblemCodes.EnvironmentAccess && untested.Contains(finding.Subject));
            seen.AddRange(open.Where(finding => !seen.Any(other => other.Store == finding.Store && other.Path == finding.Path)).ToArray());
        }
        foreach (var store in config.Stores.Where(store => store.IsLocal))
            await findings.ReplaceAsync(FindingOwners.Machine, store.Name, Scope.All, [.. seen.Where(finding => finding.Store == store.Name)], time.GetUtcNow(), cancellation);
    }

    private static TreePath PathOf(AccessProblemRow problem) => problem.PathB64 is { } bytes ? TreePath.FromBytes(Convert.FromBase64String(bytes)) : TreePath.From(problem.Path);

    private static Finding Finding(IGrouping<(string Store, TreePath Path), (string Name, AccessProblemRow Problem)> same)
    {
        var (name, problem) = same.First();
        var others = same.Count() - 1;
        return new Finding(ProblemCodes.EnvironmentAccess, Severity.Warning, same.Key.Path, $"environment {name} {problem.Message}{(others > 0 ? $"; the same applies to {HumanFormat.Of(others, "other environment")}" : "")}", problem.Advice) { Store = same.Key.Store, Subject = name };
    }
}
