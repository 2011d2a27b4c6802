using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The findings that people should see: those of jobs that are configured, each once.</summary>
internal static class OpenFindings
{
    private const int Maximum = 5000;

    /// <summary>Reads them, the most severe first.</summary>
    public static async ValueTask<IReadOnlyList<KnownFinding>> ReadAsync(HoldfastConfig config, IStateDb state, CancellationToken cancellation)
    {
        var open = await state.Findings.ListAsync(FindingFilter.Open, Maximum, cancellation);
        var own = open.Select(one => (one.Job, one.Finding.Store, one.Finding.Path, one.Finding.Severity > Severity.Info)).ToHashSet();
        return [.. open.Where(one => IsOfNow(config, one) && !IsTold(one.Job, one.Finding, own))];
    }

    /// <summary>Whether lists contain a finding: what is open of a job that was renamed or removed is only there when that job is asked for.</summary>
    public static bool IsListed(HoldfastConfig config, KnownFinding one, string? job) => job is not null || one.Closed is not null || IsOfNow(config, one);

    private static bool IsOfNow(HoldfastConfig config, KnownFinding one) => one.Job switch
    {
        _ when FindingOwners.IsMonitor(one.Job) => true,
        FindingOwners.Hooks => config.Hooks.Any(hook => hook.Name == one.Finding.Store),
        FindingOwners.Notifications => config.Notifications.Find(one.Finding.Store ?? "") is not null,
        _ when one.Finding.Code == PendingPurges.Code => config.FindStore(one.Finding.Store ?? "") is not null,
        // The job that asks for copies of other nodes' data is configured on a coordinator only.
        _ when CheckFindings.WriterOf(one.Job) is not null && one.Finding.Store?.Split('/') is [var store, _, ..] =>
            config.FindStore(store) is not null,
        _ => config.FindJob(FindingOwners.JobOf(one.Job)) is not null,
    };

    // What the job says of a name says more than that a check saw it differ. Of content alone only a check can know.
    private static bool IsTold(string job, Finding finding, HashSet<(string Job, string? Store, TreePath Path, bool Matters)> own) =>
        finding.Code is not ("content" or CheckFindings.Version) && CheckFindings.WriterOf(job) is { } writer
        && (own.Contains((writer, finding.Store, finding.Path, true)) || (finding.Severity == Severity.Info && own.Contains((writer, finding.Store, finding.Path, false))));
}
