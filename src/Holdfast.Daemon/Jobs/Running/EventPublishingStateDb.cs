using Holdfast.Contracts.Events;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Publishes an event when findings open or close. Findings of severity info are not published.</summary>
internal sealed class EventPublishingStateDb(IStateDb inner, EventLog events) : IStateDb, IFindings
{
    public IBaselines Baselines => inner.Baselines;

    public IRuns Runs => inner.Runs;

    public ITransfers Transfers => inner.Transfers;

    public IFindings Findings => this;

    public IKnownStores Stores => inner.Stores;

    public IEvents Events => inner.Events;

    public IRunViews Views => inner.Views;

    public IVersions Versions => inner.Versions;

    public ISnapshots Snapshots => inner.Snapshots;

    public ICatalogs Catalogs => inner.Catalogs;

    public string Location => inner.Location;

    public IAccountsDb Access => inner.Access;

    public IAlerts Alerts => inner.Alerts;

    public IOrphans Orphans => inner.Orphans;

    public ValueTask ShrinkAsync(CancellationToken cancellation) => inner.ShrinkAsync(cancellation);

    public async ValueTask<FindingChange> ReplaceAsync(string job, string store, Scope scope, IReadOnlyList<Finding> findings, DateTimeOffset now, CancellationToken cancellation)
    {
        var change = await inner.Findings.ReplaceAsync(job, store, scope, findings, now, cancellation);
        var name = FindingOwners.JobOf(job);
        if (Of(EventNames.FindingOpened, name, store, change.Opened, "new", now) is { } opened) events.Publish(opened);
        if (Of(EventNames.FindingClosed, name, store, change.Closed, "over", now) is { } closed) events.Publish(closed);
        return change;
    }

    public ValueTask<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>> OpenAsync(string? job, int limit, CancellationToken cancellation) =>
        inner.Findings.OpenAsync(job, limit, cancellation);

    public ValueTask<IReadOnlyList<KnownFinding>> ListAsync(FindingFilter filter, int limit, CancellationToken cancellation) =>
        inner.Findings.ListAsync(filter, limit, cancellation);

    public ValueTask<KnownFinding?> FindAsync(long id, CancellationToken cancellation) => inner.Findings.FindAsync(id, cancellation);

    public ValueTask<bool> MarkAsync(IReadOnlyList<long> ids, FindingMark? mark, CancellationToken cancellation) => inner.Findings.MarkAsync(ids, mark, cancellation);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private static EventRecord? Of(string name, string job, string store, FindingTally tally, string what, DateTimeOffset now)
    {
        var (errors, warnings) = (tally.CountOf(Severity.Error), tally.CountOf(Severity.Warning));
        if (errors + warnings == 0) return null;
        var severity = name == EventNames.FindingClosed ? Severity.Info : errors > 0 ? Severity.Error : Severity.Warning;
        var groups = tally.Groups.Select(group => FindingRows.Of(job, group) with { Advice = Remedies.Of(group.Members[0]) }).ToArray();
        var count = $"{HumanFormat.Of(tally.Count, "finding")} {(tally.Count == 1 ? "is" : "are")} {what}";
        var data = new FindingsData(tally.Count, errors, warnings, tally.CountOf(Severity.Info), tally.Codes, [.. tally.First.Select(finding => FindingRows.Of(job, finding))]) { Groups = groups, NoSpace = tally.Lacking };
        var first = groups[0];
        var place = store == FindingOwners.NoStore ? "" : $" in {store}";
        var subject = place == "" ? "" : $"{FindingFormat.Subject(first.Count, first.Directory, first.Path, first.PathB64)}: ";
        var message = $"{count}{place}{(groups.Length == 1 ? ": " : ", first: ")}{subject}{first.Message}";
        return EventRecords.Of(name, now, severity, message, data, EventJson.Default.FindingsData) with { Job = job, Store = store };
    }
}
