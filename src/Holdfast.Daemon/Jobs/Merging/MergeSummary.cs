using Holdfast.Adapters.Merging;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>What a run has merged, of the reports about it.</summary>
internal sealed class MergeSummary(IReadOnlyList<MergeReport> reports)
{
    private const int MaxReasons = 2;

    // Applications may insert a row before those that refer to it, so a few are always on their way.
    private const int UsualEmptyPercent = 1;

    /// <summary>Databases whose findings a person has acknowledged. What is not merged of them is no failure.</summary>
    public IReadOnlySet<TreePath> Acknowledged { get; init; } = new HashSet<TreePath>();

    /// <summary>Reports of whole databases that were merged.</summary>
    private IReadOnlyList<MergeReport> Databases { get; } = [.. reports.Where(report => report is { Database: not null, Key: null, IsOther: false })];

    /// <summary>Merged databases that could not be written.</summary>
    private IReadOnlyList<MergeReport> Failed { get; } =
        [.. reports.Where(report => report is { Merged: not null, Problem: not null }).DistinctBy(report => report.Merged)];

    /// <summary>Merged databases that are begun anew.</summary>
    private IEnumerable<MergeReport> Notices => reports.Where(report => report.Notice is not null);

    /// <summary>Number of rows in all merged databases; 0 when it is not known.</summary>
    public long Rows => Counted.Sum(report => report.Rows!.Value);

    /// <summary>Number of rows that the application has deleted from them.</summary>
    public long Removed => Counted.Sum(report => report.Removed);

    /// <summary>Number of rows that were ever merged, as far as that is known.</summary>
    public long EverMerged => Counted.Select(report => report.EverMerged).Append(Rows + Removed).Max();

    /// <summary>The names of the merged databases.</summary>
    public IReadOnlyList<string> Targets => [.. Counted.Concat(Failed).Select(report => report.Merged!).Distinct(StringComparer.Ordinal)];

    /// <summary>Whether the rows of all merged databases are known.</summary>
    public bool IsCounted => Failed.Count == 0;

    // The databases of several stores are merged into the same ones.
    private IEnumerable<MergeReport> Counted => reports.Where(report => report is { Merged: not null, Rows: not null })
        .GroupBy(report => report.Merged, StringComparer.Ordinal).Select(same => same.Last());

    /// <summary>Merged databases with rows to which nothing in their largest table refers.</summary>
    private IReadOnlyList<MergeReport> Incomplete { get; } =
        [.. reports.Where(report => report.Table is not null).GroupBy(report => report.Merged, StringComparer.Ordinal).Select(same => same.MaxBy(report => report.Empty)!)];

    /// <summary>Rows that were rejected, as many as are listed. Several versions of a database can have the same one.</summary>
    public IReadOnlyList<MergeReport> Rejected { get; } = [.. reports.Where(report => report.Key is not null).DistinctBy(row => (row.Database, row.Key))];

    /// <summary>Whether something could not be merged. Files that only have the name of a database are no failure.</summary>
    public bool HasProblems =>
        Failed.Count > 0 || Databases.Any(report => IsFailure(report) || (report.Refused > 0 && !Acknowledged.Contains(report.Database!.Value)));

    /// <summary>The counts: rows instead of files.</summary>
    public Tally Tally
    {
        get
        {
            var (added, replaced) = (Databases.Sum(report => report.Added), Databases.Sum(report => report.Replaced));
            return new Tally
            {
                Entries = Databases.DistinctBy(report => report.Database).Count(),
                Creates = added,
                Replaces = replaced,
                Done = added + replaced,
                Failed = Databases.Count(IsFailure),
                Skipped = Databases.Sum(report => report.Rejected) - (reports.Count(report => report.Key is not null) - Rejected.Count),
            };
        }
    }

    /// <summary>What happened, in a sentence.</summary>
    public string Text
    {
        get
        {
            var parts = new List<string> { $"{HumanFormat.Of(Tally.Creates, "new row")} in {HumanFormat.Of(Tally.Entries, "database")}" };
            if (Tally.Replaces > 0) parts.Add($"{HumanFormat.Of(Tally.Replaces, "row")} replaced by more complete or newer ones");
            if (Rows > 0) parts.Add($"{HumanFormat.Of(Rows, "row")} merged in all");
            parts.AddRange(Incomplete.GroupBy(report => report.Table, StringComparer.Ordinal).Select(same => $"{HumanFormat.Count(same.Sum(report => report.Empty))} of the latest without {same.Key}"));
            parts.AddRange(Notices.Select(merged => $"{merged.Merged} {merged.Notice}"));
            if (Removed > 0) parts.Add($"{HumanFormat.Count(Removed)} removed by the application");
            if (Tally.Skipped > 0) parts.Add($"{HumanFormat.Of(Tally.Skipped, "row")} rejected{WhyRejected}");
            if (Databases.FirstOrDefault(report => report.Problem is not null) is { } waiting) parts.Add($"{HumanFormat.Of(Databases.Count(report => report.Problem is not null), "database")} not merged, such as {waiting.Database}, which {waiting.Problem}");
            else if (Failed is [var failed, ..]) parts.Add($"{failed.Merged} {failed.Problem}");
            return string.Join("; ", parts);
        }
    }

    /// <summary>The most frequent reasons. They are counted if all rows are listed.</summary>
    private string WhyRejected
    {
        get
        {
            var reasons = Rejected.GroupBy(row => row.Problem, StringComparer.Ordinal).OrderByDescending(same => same.Count()).Take(MaxReasons).ToArray();
            var isCounted = reasons.Length > 1 && Rejected.Count == Tally.Skipped;
            return reasons.Length == 0 ? "" : $" ({string.Join("; ", reasons.Select(same => isCounted ? $"{HumanFormat.Count(same.Count())}: {same.Key}" : same.Key))})";
        }
    }

    private static Finding DescribeDisplaced(MergeReport merged) => new(
        merged.Doubtful > 0 ? "values-replaced" : "values-corrected",
        merged.Doubtful > 0 ? Severity.Warning : Severity.Info,
        TreePath.From(merged.Merged!),
        merged.Doubtful > 0
            ? $"has {HumanFormat.Of(merged.Doubtful, "value")} that a source deleted or another recording contradicts"
            : $"has {HumanFormat.Of(merged.Displaced, "earlier value")} that sources have corrected",
        "see its table holdfast_replaced, and delete the rows there that you do not need");

    private bool IsFailure(MergeReport report) => report is { Problem: not null, IsForeign: false } && !Acknowledged.Contains(report.Database!.Value);

    /// <summary>Merged databases in which more rows lack their content than applications can be writing just now.</summary>
    public IEnumerable<Finding> IncompleteFindings =>
        Incomplete.Where(report => report.Empty * 100 > report.Checked * UsualEmptyPercent).Select(report => new Finding(
            "rows-incomplete", Severity.Warning, TreePath.From(report.Merged!), $"has no rows in {report.Table} for {HumanFormat.Count(report.Empty)} of the last {HumanFormat.Of(report.Checked, "merged row")}",
            "say with 'where' which rows are complete, or acknowledge this if it is intended"));

    /// <summary>What people should know of the merged databases, and each table that is left out, once.</summary>
    public IEnumerable<Finding> MergedFindings =>
    [
        .. IncompleteFindings,
        .. Counted.Where(merged => merged.Displaced > 0).Select(DescribeDisplaced),
        .. Counted.Where(merged => merged.BrokenReference is not null).Select(merged => new Finding(
            "references-broken", Severity.Warning, TreePath.From(merged.Merged!), merged.BrokenReference!,
            "check whether 'where', 'tables' or 'into' leave those rows out, or the application has deleted them")),
        .. Notices.Select(merged => new Finding(
            BalanceFindings.MergedAgain, Severity.Warning, TreePath.From(merged.Merged!), merged.Notice!,
            "repeat the edits that it lacks, or put the earlier file back in its place; then acknowledge this")),
        .. Failed.Select(merged => new Finding(
            "merged-database", Severity.Error, TreePath.From(merged.Merged!), merged.Problem!,
            "if it is locked or its disk is full, a later run continues; if it is damaged, move it away with its -wal and -shm files: a cluster continues its newest intact copy, and otherwise the sources are merged again")),
        .. reports.SelectMany(report => report.LeftOut.Select(rows => (report.Database, rows)))
            .GroupBy(one => one.rows.Table, StringComparer.OrdinalIgnoreCase)
            .Select(same => new Finding(
                "table-left-out", Severity.Info, TreePath.From($"table {string.Concat(same.Key.Where(c => c != '/' && !char.IsControl(c)))}"),
                (same.Sum(one => one.rows.Rows) is > 0 and var count ? $"{HumanFormat.Of(count, "row")} of {same.Key} not merged, in " : $"table {same.Key} may be merged incorrectly, in ")
                    + $"{HumanFormat.Of(same.Count(), "database")} such as {same.First().Database}: {same.First().rows.Reason}",
                "these databases are not archived as merged. Decide with 'tables' which tables are merged, and with 'references' how they are connected")),
    ];

    /// <summary>What people should know of the databases of one store.</summary>
    /// <param name="job">The job.</param>
    /// <param name="isEarlier">Whether the reports are about earlier versions.</param>
    public IEnumerable<Finding> Findings(string job, bool isEarlier = false)
    {
        const string giveUp = "acknowledge this, and later runs succeed without them";
        var subject = isEarlier ? "has an earlier version that " : "";
        foreach (var database in Databases.Where(report => report.Problem is not null))
        {
            yield return new Finding(
                isEarlier ? BalanceFindings.VersionNotMerged : BalanceFindings.NotMerged, Severity.Warning, database.Database!.Value, subject + database.Problem,
                $"the other databases are merged. If its rows cannot be saved, {giveUp}");
        }
        foreach (var refused in Rejected.Where(row => row.Refused > 0).GroupBy(row => row.Database!.Value))
        {
            yield return new Finding(
                isEarlier ? BalanceFindings.VersionNotMerged : BalanceFindings.RowsRejected, Severity.Warning, refused.Key,
                $"{subject}has {HumanFormat.Of(refused.Count(), "row")} that cannot be merged, for example {refused.First().Key}: {refused.First().Problem}",
                $"if they cannot be corrected, {giveUp}{(isEarlier ? "" : $". To list them: holdfast plan {job}")}");
        }
    }
}
