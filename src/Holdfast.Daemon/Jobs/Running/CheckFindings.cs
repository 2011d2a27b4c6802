using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Findings of checks on the files that a job copied. All checks of a job, by command or by a verify job, keep their findings
/// under one name, so that the latest check replaces those of earlier ones.
/// </summary>
public sealed class CheckFindings(IStateDb state)
{
    /// <summary>Code of the finding about a damaged or missing version.</summary>
    public const string Version = Finding.Version;

    /// <summary>Code of the finding about damage that the check has repaired.</summary>
    public const string Repaired = "repaired";

    private const string Prefix = FindingOwners.Checks;
    private const int Maximum = 5000;

    /// <summary>The name under which findings of checks on a job are kept.</summary>
    /// <param name="writer">Name of the job that copied the files.</param>
    public static string KeyOf(string writer) => Prefix + writer;

    /// <summary>The job that was checked, for such a name; null for any other name.</summary>
    public static string? WriterOf(string key)
    {
        return key.StartsWith(Prefix, StringComparison.Ordinal) ? key[Prefix.Length..] : null;
    }

    /// <summary>Open findings of checks in a destination.</summary>
    public async ValueTask<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>> OpenAsync(string writer, string destination, CancellationToken cancellation) =>
        [.. (await state.Findings.OpenAsync(KeyOf(writer), Maximum, cancellation)).Where(open => open.Finding.Store == destination)];

    /// <summary>The snapshots in which checks have found damage that is not repaired yet.</summary>
    public async ValueTask<IReadOnlyList<(long First, long Last)>> DamagedAsync(
        string writer, string destination, CancellationToken cancellation) =>
    [
        .. (await OpenAsync(writer, destination, cancellation))
            .SelectMany(open => open.Finding.Subject?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [])
            .Distinct()
            .Select(range => Array.ConvertAll(range.Split('-'), end => long.Parse(end, CultureInfo.InvariantCulture)))
            .Select(ends => (ends[0], ends[1])),
    ];

    /// <summary>What the next check knows beforehand: the open findings of the job and of its checks in a destination.</summary>
    public async ValueTask<IReadOnlyList<Finding>> KnownAsync(string writer, string destination, CancellationToken cancellation) =>
    [
        .. (await OpenAsync(writer, destination, cancellation)).Select(open => open.Finding),
        .. (await state.Findings.OpenAsync(writer, Maximum, cancellation)).Select(open => open.Finding).Where(one => one.Store == destination),
    ];

    /// <summary>Whether a finding is about damage that a run over its path may repair.</summary>
    public static bool IsDamage(Finding finding) =>
        finding is { Severity: Severity.Error, Path.IsRoot: false } and ({ Code: "content" } or { Subject: not null });

    /// <summary>A scope with the damaged copies too. Otherwise each new snapshot would have them.</summary>
    public async ValueTask<Scope> WithDamageAsync(Scope scope, string writer, string destination, CancellationToken cancellation) =>
        scope.Items is { } items && await OpenAsync(writer, destination, cancellation) is [_, ..] open
            ? Scope.Of(items.Concat(open.Where(one => IsDamage(one.Finding)).Select(one => new ScopeItem(one.Finding.Path, false))))
            : scope;

    /// <summary>
    /// Closes findings after a run of the checked job, which corrects differences or reports them itself. Different content with equal
    /// metadata is not noticed by a run; such a finding stays open until the file is written again.
    /// </summary>
    public async ValueTask SettleAsync(RunRecord ended, Scope scope, CancellationToken cancellation)
    {
        var open = await OpenAsync(ended.Job, ended.Destination, cancellation);
        if (open.Count == 0) return;
        var left = open.Select(one => one.Finding)
            .Where(finding => finding.IsOfContent || finding.Code == Repaired || finding.Subject is not null).ToList();
        if (left.Count > 0)
        {
            var (written, settled) = (new HashSet<TreePath>(), new HashSet<TreePath>());
            // A backup keeps a damaged copy as a version if its source has changed since.
            var keepsVersions = JobKinds.Find(ended.Kind) is { KeepsVersions: true };
            var paths = left.Select(finding => finding.Path).ToHashSet();
            await foreach (var outcome in state.Runs.OutcomesAsync(ended.Id, cancellation))
            {
                if (outcome.Kind != OutcomeKind.Done || !paths.Contains(outcome.Operation.Path)) continue;
                settled.Add(outcome.Operation.Path);
                if (outcome.Operation.Kind is OperationKind.Create or OperationKind.Replace && !(keepsVersions && outcome.EndsRecordedContent)) written.Add(outcome.Operation.Path);
            }
            left.RemoveAll(finding => finding.Code == "content" && written.Contains(finding.Path));
            // The snapshots of a backup stay damaged unless the run has dealt with the copy, whatever kept it from that.
            var lost = (await state.Findings.OpenAsync(ended.Job, Maximum, cancellation)).Select(one => one.Finding)
                .Where(one => one.Code == Finding.LostCopy && one.Store == ended.Destination).Select(one => one.Path).ToHashSet();
            left.RemoveAll(finding => finding.Code == "differs" && !lost.Contains(finding.Path) && (!keepsVersions || settled.Contains(finding.Path)));
        }
        await state.Findings.ReplaceAsync(KeyOf(ended.Job), ended.Destination, scope, left, ended.Ended ?? ended.Started, cancellation);
    }
}
