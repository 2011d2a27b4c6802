using System.Globalization;
using System.Text;
using System.Text.Json;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Jobs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using static Holdfast.Daemon.Monitoring.AlertKeys;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Makes one notice of everything that a channel gets at once: what happened, what is at risk, and what to do. Pure.</summary>
/// <param name="host">Name of this machine.</param>
/// <param name="zone">The time zone.</param>
internal sealed class NoticeText(string host, TimeZoneInfo zone)
{
    private const int MaxItems = 50;

    /// <summary>A moment for people.</summary>
    public static string Local(DateTimeOffset moment, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(moment, zone).ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    /// <summary>The notice.</summary>
    /// <param name="id">Its name.</param>
    /// <param name="items">What the notice is about; at least one.</param>
    /// <param name="now">Now.</param>
    /// <param name="copies">The copies that jobs keep; null if they are not known.</param>
    public Notice Of(
        string id,
        IReadOnlyList<AlertItem> items,
        DateTimeOffset now,
        IReadOnlyList<CopyRisk>? copies = null
    )
    {
        var worst = items.Max(SeverityOf);
        var topics = items
            .Select((item, at) => (Item: item, Topic: TopicOf(items, at)))
            .GroupBy(one => one.Topic, one => one.Item)
            .Select(group => (Main: items[group.Key], Items: group.ToArray()))
            .ToArray();
        var subject =
            $"[holdfast {host}] {(topics.Length == 1 ? Headline(topics[0].Main) : Count([.. topics.Select(one => one.Main)]))}";
        var text = new StringBuilder();
        foreach (var (main, all) in topics.Take(MaxItems))
            Write(text, main, all, copies ?? []);
        if (topics.Length > MaxItems)
            text.AppendLine(CultureInfo.InvariantCulture, $"and {topics.Length - MaxItems:N0} more: holdfast events")
                .AppendLine();
        text.AppendLine(CultureInfo.InvariantCulture, $"For the current status, run on {host}: holdfast status");
        var body = new AlertBody(1, id, host, now, EventRecords.Word(worst), subject, text.ToString(), items);
        return new Notice
        {
            Id = id,
            Time = now,
            Severity = worst,
            Subject = subject,
            Text = body.Text,
            Json = JsonSerializer.Serialize(body, AlertJson.Default.AlertBody),
        };
    }

    // Findings and failed hooks are details of the result of their run, which comes after them.
    private static int TopicOf(IReadOnlyList<AlertItem> items, int at)
    {
        var detail = items[at].Event;
        if (!IsDetailOfRun(detail))
            return at;
        for (var next = at + 1; next < items.Count; next++)
        {
            if (
                items[next].Event is { Name: EventNames.SyncFailed or EventNames.GuardRefused } result
                && result.Job == detail.Job
                && (detail.Store is null || detail.Store == result.Store)
            )
                return next;
        }
        return at;
    }

    private static Severity SeverityOf(AlertItem item) =>
        item.Kind == AlertItem.Resolved ? Severity.Info : EventRecords.SeverityOf(item.Event.Severity);

    private static string Headline(AlertItem item) =>
        item.Kind switch
        {
            AlertItem.Resolved => $"resolved: {item.Event.Message}",
            AlertItem.Again => $"ongoing: {item.Event.Message}",
            _ => item.Event.Message,
        };

    private static string Count(IReadOnlyList<AlertItem> items)
    {
        var parts = new[] { (Severity: Severity.Error, Word: "error"), (Severity: Severity.Warning, Word: "warning") }
            .Select(one => (Count: items.Count(item => SeverityOf(item) == one.Severity), one.Word))
            .Where(one => one.Count > 0)
            .Select(one => HumanFormat.Of(one.Count, one.Word));
        return string.Join(", ", parts.Prepend(HumanFormat.Of(items.Count, "event")));
    }

    private void Write(StringBuilder text, AlertItem main, AlertItem[] all, IReadOnlyList<CopyRisk> copies)
    {
        var happened = main.Event;
        text.AppendLine(Headline(main));
        foreach (var detail in all.Select(item => item.Event))
        {
            if (!Findings(text, detail) && !ReferenceEquals(detail, happened))
                text.Append("  - ").AppendLine(detail.Message);
        }
        if (happened.Name == EventNames.SyncCompleted && Number(happened, "files") is > 0 and var files)
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"Copied {HumanFormat.Of(files, "file")}, {HumanFormat.Bytes(Number(happened, "bytes"))}."
            );
        if (main.Text is not null)
            text.AppendLine().Append(main.Text);
        if (SeverityOf(main) > Severity.Info)
        {
            if (string.Join("\n  ", Risks(happened, copies)) is { Length: > 0 } risks)
                text.AppendLine().Append("At risk:\n  ").AppendLine(risks);
            if (Remedy(happened) is { } remedy)
                text.AppendLine().Append("What to do:\n  ").AppendLine(remedy);
        }
        string?[] facts =
        [
            Local(happened.Time, zone),
            happened.Name,
            happened.Run is null ? null : $"run {happened.Run}",
            main is { Since: { } since, Kind: not AlertItem.New } ? $"since {Local(since, zone)}" : null,
            main.Quiet > 0 ? $"repeated {HumanFormat.Of(main.Quiet, "more time")}" : null,
        ];
        text.AppendLine().Append('(').AppendJoin(", ", facts.OfType<string>()).AppendLine(")").AppendLine();
    }

    private IEnumerable<string> Risks(EventRecord happened, IReadOnlyList<CopyRisk> copies)
    {
        // A store that is away stops all jobs that use it.
        var away = AbsentStore(happened) ?? (happened.Name == EventNames.DiskThreshold ? happened.Store : null);
        var isOfJob = happened.Name is EventNames.SyncFailed or EventNames.JobLate;
        var affected = copies.Where(copy =>
            (away is not null && (copy.Store == away || copy.Sources.Contains(away)))
            || (isOfJob && copy.Job == happened.Job && (happened.Store ?? copy.Store) == copy.Store)
        );
        foreach (var copy in affected)
        {
            yield return copy.Complete is { } last
                ? $"Changes in {copy.From} since {Local(last, zone)} may have no copy in {copy.To} (job {copy.Job})."
                : $"{copy.From} has no complete copy in {copy.To} yet (job {copy.Job}).";
        }
        if (Field(happened, "data_at_risk_mb") is { ValueKind: JsonValueKind.Number } size && size.GetDouble() > 0)
            yield return $"{HumanFormat.Bytes((long)(size.GetDouble() * 1e6))} of this run could not be copied.";
        if (happened.Name == EventNames.GuardRefused)
            yield return "If nobody meant to make this change, files in the source may be lost or damaged.";
    }

    private static string? Remedy(EventRecord happened)
    {
        if ((Text(happened, "remedy") ?? Text(happened, "command")) is { } own)
            return own;
        var again = $"Then run the job again: holdfast run {happened.Job}";
        var test = $"holdfast stores test {AbsentStore(happened)}";
        return happened.Name switch
        {
            EventNames.SyncFailed when IsTrue(happened, "no_space") =>
                $"Free some space in the store {happened.Store}.\n  {again}",
            EventNames.SyncFailed when AbsentStore(happened) is { } store && !SourceList.Is(store) =>
                $"Check that the store {store} is mounted or reachable: {test}\n  {again}",
            EventNames.SyncFailed => $"Remove the cause, which this shows: holdfast history {happened.Run}\n  {again}",
            EventNames.GuardRefused =>
                $"See what waits: holdfast plan --run {happened.Run}\n  If that is right: holdfast approve {happened.Run}",
            EventNames.AuthRequired => $"Renew its keys or its sign-in, then check it: {test}",
            EventNames.FindingOpened => "Correct or acknowledge the findings: holdfast findings",
            EventNames.HookFailed or EventNames.JobRestarted => "Look for the cause in the log: holdfast logs",
            EventNames.NotificationFailed =>
                $"Correct the channel, then check it: holdfast notify test {Text(happened, "channel")}",
            _ => null,
        };
    }

    // Events of earlier versions have no groups.
    private static bool Findings(StringBuilder text, EventRecord happened)
    {
        if (
            happened.Name is not (EventNames.FindingOpened or EventNames.FindingClosed)
            || Field(happened, "first").ValueKind != JsonValueKind.Array
        )
            return false;
        var data = happened.Data.Deserialize(EventJson.Default.FindingsData)!;
        var rows = data.Groups.Count > 0 ? data.Groups : data.First;
        foreach (var row in rows)
        {
            text.Append("  - ").Append(FindingFormat.Subject(row.Count, row.Directory, row.Path, row.PathB64));
            text.Append(": ").AppendLine(row.Message);
            if (row.Advice is { } advice)
                text.Append("    ").AppendLine(advice);
        }
        if (data.Count - rows.Sum(row => row.Count) is > 0 and var more)
            text.AppendLine(CultureInfo.InvariantCulture, $"  and {HumanFormat.Count(more)} more: holdfast findings");
        return true;
    }
}
