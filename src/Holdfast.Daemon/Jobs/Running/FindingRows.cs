using System.Text;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Converts findings to rows of the contract, for commands, the API and events alike.</summary>
internal static class FindingRows
{
    /// <summary>A finding as a run reports it.</summary>
    public static FindingRow Of(string job, Finding finding, DateTimeOffset? since = null) => new()
    {
        Job = job,
        Code = finding.Code,
        Severity = EventRecords.Word(finding.Severity),
        Store = finding.Store,
        Path = finding.Path.IsRoot ? "" : finding.Path.Utf8 ?? Encoding.UTF8.GetString(finding.Path.Bytes),
        PathB64 = finding.Path.Utf8 is null ? Convert.ToBase64String(finding.Path.Bytes) : null,
        Message = finding.Message,
        Advice = finding.Advice,
        Since = since,
    };

    /// <summary>A group of findings as a run reports them, by the first of them.</summary>
    public static FindingRow Of(string job, FindingGroup<Finding> group) => Grouped(Of(job, group.Members[0]), group);

    /// <summary>A group of findings as they are kept, by the first of them.</summary>
    public static FindingRow Of(FindingGroup<KnownFinding> group, DateTimeOffset now) => Grouped(Of(group.Members[0], now), group);

    /// <summary>Findings as people look at them: those of one kind in one directory that are in the same state are one.</summary>
    public static IReadOnlyList<FindingGroup<KnownFinding>> Group(IEnumerable<KnownFinding> findings, DateTimeOffset now) =>
        FindingGroups.Of(findings, known => known.Finding, known => (known.Job, StateOf(known, now)));

    private static FindingRow Grouped<T>(FindingRow first, FindingGroup<T> group) =>
        group.Count == 1 ? first : first with { Count = group.Count, Directory = group.Directory.IsRoot ? "" : group.Directory.Utf8 ?? Encoding.UTF8.GetString(group.Directory.Bytes) };

    private static string StateOf(KnownFinding known, DateTimeOffset now) =>
        known.Closed is not null ? "closed" : known.IsActive(now) ? "open" : known.Mark!.Until is null ? "acknowledged" : "snoozed";

    /// <summary>A finding as it is kept, with its number and what people said about it.</summary>
    public static FindingRow Of(KnownFinding known, DateTimeOffset now)
    {
        var mark = known.IsActive(now) ? null : known.Mark;
        return Of(known.Job, known.Finding, known.Since) with
        {
            Id = known.Id,
            Advice = Remedies.Of(known.Finding),
            State = StateOf(known, now),
            Closed = known.Closed,
            Until = mark?.Until,
            Note = mark?.Note,
            By = mark?.By,
        };
    }
}
