using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Adds to a run what needs attention: one that changed nothing may have skipped files.</summary>
internal static class AttentionReader
{
    private const int Maximum = 10;
    private const int MaxCauses = 5;
    private const int MaxNotes = 20;

    /// <summary>The row of a new run or plan, with its warnings and errors that nobody has acknowledged.</summary>
    public static async Task<RunRow> ReadAsync(Services services, RunRecord run, CancellationToken cancellation)
    {
        var (row, now) = (Rows.Of(run), services.Time.GetUtcNow());
        var filter = new FindingFilter { Job = KeyOf(services, run) };
        var open = (await services.State.Findings.ListAsync(filter, int.MaxValue, cancellation)).Where(one => one.Finding.Store == run.Destination).ToArray();
        var known = Array.FindAll(open, one => one.Finding.Severity >= Severity.Warning);
        // Notes on how a source is read: those of a plan, and those that a run is the first to make.
        var notes = run.Planned.Concat(open.Where(one => one.Since >= run.Started).Select(one => one.Finding))
            .Where(finding => finding.Code is Finding.LeftOut or Finding.BeingWritten or Finding.EditedSinceRestore or Finding.NewRepository or Finding.ResticExcludes or Finding.ResticForget or Finding.UnreadData or "no-source-snapshot")
            .OrderBy(finding => finding.Code == Finding.LeftOut).Select(finding => FindingRows.Of(run.Job, finding)).ToArray();
        if (notes.Length > MaxNotes)
        {
            var rest = new Finding(Finding.LeftOut, Severity.Info, TreePath.Root, $"{HumanFormat.Of(notes.Length - MaxNotes, "more note")}", "'holdfast findings' lists those of a run");
            notes = [.. notes[..MaxNotes], FindingRows.Of(run.Job, rest)];
        }
        if (notes.Length > 0) row = row with { Findings = notes };
        if (run.State != RunState.Planned)
        {
            var active = FindingRows.Group(known.Where(one => one.IsActive(now)), now);
            // This output may be all that an administrator sees, so it shows failures and new warnings.
            var causes = active.Where(group => (run.Tally.Failed > 0 && group.Members[0].Finding.Severity == Severity.Error) || IsNews(group.Members[0])).Take(MaxCauses).Select(group => FindingRows.Of(group, now)).ToArray();
            return row with { Warnings = Number(active.Sum(group => group.Count)), Findings = causes.Length > 0 ? [.. notes, .. causes] : row.Findings };
        }
        var seen = known.Where(one => !one.IsActive(now)).Select(one => (one.Finding.Code, one.Finding.Path)).ToHashSet();
        var groups = FindingGroups.Of(run.Planned.Where(finding => finding.Severity >= Severity.Warning && !seen.Contains((finding.Code, finding.Path))), finding => finding, _ => 0);
        return groups.Count == 0 ? row : row with { Warnings = groups.Sum(group => group.Count), Findings = [.. notes, .. groups.Take(Maximum).Select(group => FindingRows.Of(run.Job, group))] };

        // Errors are already in the run's message, or shown as causes.
        bool IsNews(KnownFinding one) => one.Since >= run.Started && one.Finding.Severity == Severity.Warning && !Array.Exists(notes, note => note.Code == one.Finding.Code);
    }

    private static long? Number(long count) => count == 0 ? null : count;

    // Checks keep their findings with the job whose copies they check.
    private static string KeyOf(Services services, RunRecord run) =>
        services.Config.FindJob(run.Job) is { KindInfo.ChecksAnotherJob: true } job && run.State != RunState.Failed
            && services.Requests.FindWriter(job, run.Destination) is { } writer ? CheckFindings.KeyOf(writer.Name) : run.Job;
}
