using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>What a person must know of a balance, although it adds up.</summary>
internal static class BalanceFindings
{
    /// <summary>The code of a merged database that could not be continued.</summary>
    public const string MergedAgain = "merged-again";

    public const string NotMerged = "not-merged";
    public const string VersionNotMerged = "version-not-merged";
    public const string RowsRejected = "rows-rejected";

    private const string SourceRejected = "source-rejected";
    private const string RowsWaiting = "rows-waiting";
    private const string Removed = "merged-rows-removed";

    // Fewer may be games that are under way, or an application that cleans up.
    private const int Many = 20;

    /// <summary>
    /// Whether a finding stays although a run has not seen it again. It tells of an event, which no later run undoes.
    /// </summary>
    public static bool Stays(KnownFinding known) =>
        known.Finding.Code is MergedAgain or Removed && known.Mark is not { Until: null };

    /// <summary>
    /// The databases that are not merged completely, and whose findings are all acknowledged or snoozed. Their machines
    /// may be gone, so that they cannot be corrected.
    /// </summary>
    public static HashSet<TreePath> FindAcknowledged(
        IEnumerable<Finding> found,
        IEnumerable<KnownFinding> open,
        DateTimeOffset now
    )
    {
        var marked = open.Where(known => !known.IsActive(now)).Select(known => KeyOf(known.Finding)).ToHashSet();
        return
        [
            .. from finding in found
            where finding.Code is NotMerged or VersionNotMerged or RowsRejected
            group finding by finding.Path into same
            where same.All(one => marked.Contains(KeyOf(one)))
            select same.Key,
        ];

        static (string, string?, TreePath) KeyOf(Finding finding) => (finding.Code, finding.Store, finding.Path);
    }

    /// <summary>Whether the finding about the overdue rows of a machine is acknowledged or snoozed.</summary>
    public static bool IsAcknowledged(WaitingRows rows, IEnumerable<KnownFinding> open, DateTimeOffset now) =>
        open.Any(known =>
            known.Finding.Code == RowsWaiting && known.Finding.Path == Describe(rows).Path && !known.IsActive(now)
        );

    /// <summary>Whether the condition of the job rejects so much of a database that it may be a mistake.</summary>
    public static bool IsExcluded(FileRecord file) => file is { IsExcluded: true, Rejected: >= Many };

    /// <summary>Whether the finding about such databases is acknowledged or snoozed.</summary>
    public static bool AcceptsExcluded(IEnumerable<KnownFinding> open, DateTimeOffset now) =>
        open.Any(known => known.Finding.Code == SourceRejected && !known.IsActive(now));

    public static Finding Describe(WaitingRows rows) =>
        new(
            RowsWaiting,
            Severity.Warning,
            rows.Machine is null ? TreePath.Root : TreePath.From(rows.Machine),
            $"rows are not merged: {rows.Reason}",
            "see: holdfast cluster"
        );

    /// <summary>Compares the record of a run with the one before, if there is one.</summary>
    public static IEnumerable<Finding> Find(string job, MergeRecord? before, MergeRecord record, bool isCounted)
    {
        if (isCounted && record.Most - record.Merged - record.Removed is > 0 and var lost)
            yield return new Finding(
                "merged-rows-lost",
                Severity.Warning,
                TreePath.Root,
                $"the merged databases lack {HumanFormat.Of(lost, "row")} of those seen in sources",
                "if one was removed or rolled back, restore it or the archived sources, or acknowledge this"
            );
        var removed = before is null ? 0 : Math.Min(record.Removed - before.Removed, before.Merged);
        if (isCounted && removed >= Many && removed * 4 > before!.Merged)
            yield return new Finding(
                Removed,
                Severity.Warning,
                TreePath.Root,
                $"the application has deleted {HumanFormat.Count(removed)} of {HumanFormat.Of(before.Merged, "merged row")} at once",
                "if that was not intended, restore an earlier version of the merged database, which 'holdfast versions' lists; then acknowledge this"
            );
        if (record.Files.Where(one => IsExcluded(one.Value)).ToList() is [var first, ..] all)
            yield return new Finding(
                SourceRejected,
                record.Merged + record.Removed == 0 ? Severity.Warning : Severity.Info,
                TreePath.Root,
                $"'where' rejects {HumanFormat.Of(all.Sum(one => one.Value.Rejected), "row")}, including all recent ones, of {HumanFormat.Of(all.Count, "database")} such as {first.Key}",
                $"list them with 'holdfast plan {job}'; correct 'where', or acknowledge this"
            )
            {
                WarnAfter = WaitingRows.Patience,
            };
    }
}
