using System.Globalization;
using System.Text;
using System.Text.Json;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Jobs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Makes one notice of everything that a channel gets at once. Pure.</summary>
/// <param name="host">Name of this machine.</param>
/// <param name="zone">The time zone.</param>
internal sealed class NoticeText(string host, TimeZoneInfo zone)
{
    private const int MaxItems = 50;
    private static readonly string[] Hidden = ["version"];

    /// <summary>The notice.</summary>
    /// <param name="id">Its name.</param>
    /// <param name="items">What the notice is about; at least one.</param>
    /// <param name="now">Now.</param>
    public Notice Of(string id, IReadOnlyList<AlertItem> items, DateTimeOffset now)
    {
        var worst = items.Max(Severity);
        var subject = $"[holdfast {host}] {(items.Count == 1 ? One(items[0]) : Many(items))}";
        var text = new StringBuilder();
        foreach (var item in items.Take(MaxItems)) Write(text, item);
        if (items.Count > MaxItems) text.AppendLine(CultureInfo.InvariantCulture, $"and {items.Count - MaxItems:N0} more: holdfast events").AppendLine();
        text.AppendLine("For details, run: holdfast status, holdfast events or holdfast findings");
        var body = new AlertBody(1, id, host, now, EventRecords.Word(worst), subject, text.ToString(), items);
        return new Notice { Id = id, Time = now, Severity = worst, Subject = subject, Text = body.Text, Json = JsonSerializer.Serialize(body, AlertJson.Default.AlertBody) };
    }

    private static Severity Severity(AlertItem item) => item.Kind == AlertItem.Resolved ? Engine.Model.Severity.Info : EventRecords.SeverityOf(item.Event.Severity);

    private static string One(AlertItem item) => item.Kind switch
    {
        AlertItem.Resolved => $"resolved: {item.Event.Message}",
        AlertItem.Again => $"ongoing: {item.Event.Message}",
        _ => item.Event.Message,
    };

    private static string Many(IReadOnlyList<AlertItem> items)
    {
        var parts = new[] { (Severity: Engine.Model.Severity.Error, Word: "error"), (Severity: Engine.Model.Severity.Warning, Word: "warning") }
            .Select(one => (Count: items.Count(item => Severity(item) == one.Severity), one.Word)).Where(one => one.Count > 0)
            .Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Count} {one.Word}{(one.Count == 1 ? "" : "s")}"));
        return string.Join(", ", parts.Prepend(string.Create(CultureInfo.InvariantCulture, $"{items.Count} events")));
    }

    private void Write(StringBuilder text, AlertItem item)
    {
        var happened = item.Event;
        text.Append(Local(happened.Time)).Append("  ").Append(item.Kind == AlertItem.Resolved ? "resolved" : happened.Severity).Append("  ").AppendLine(happened.Name);
        text.AppendLine(happened.Message);
        if (item.Since is { } since && item.Kind != AlertItem.New) text.Append("since ").AppendLine(Local(since));
        if (item.Quiet > 0) text.AppendLine(CultureInfo.InvariantCulture, $"repeated {HumanFormat.Of(item.Quiet, "more time")}");
        Fields(text, happened);
        text.AppendLine();
    }

    private static void Fields(StringBuilder text, EventRecord happened)
    {
        foreach (var (name, value) in new[] { ("job", happened.Job), ("run", happened.Run), ("store", happened.Store) }) if (value is not null) text.Append("  ").Append(name).Append(": ").AppendLine(value);
        if (happened.Data.ValueKind != JsonValueKind.Object) return;
        var hasGroups = happened.Data.TryGetProperty("groups", out var groups) && groups.ValueKind == JsonValueKind.Array && groups.GetArrayLength() > 0;
        foreach (var field in happened.Data.EnumerateObject())
        {
            // Events of earlier versions have no groups.
            if (hasGroups && field.Name == "first") continue;
            if (field.Value.ValueKind is JsonValueKind.Null or JsonValueKind.Object || Hidden.Contains(field.Name)) continue;
            if (field.Value.ValueKind == JsonValueKind.Array) First(text, field.Value);
            else text.Append("  ").Append(field.Name.Replace('_', ' ')).Append(": ").AppendLine(field.Value.ToString());
        }
    }

    // Findings are identified by their names.
    private static void First(StringBuilder text, JsonElement findings)
    {
        foreach (var finding in findings.EnumerateArray())
        {
            if (finding.ValueKind != JsonValueKind.Object || !finding.TryGetProperty("path", out var path) || !finding.TryGetProperty("message", out var message)) continue;
            var count = finding.TryGetProperty("count", out var number) ? number.GetInt64() : 1;
            var directory = finding.TryGetProperty("directory", out var above) ? above.GetString() : null;
            var bytes = finding.TryGetProperty("path_b64", out var base64) ? base64.GetString() : null;
            text.Append("  - ").Append(FindingFormat.Subject(count, directory, path.GetString() ?? "", bytes)).Append(": ").AppendLine(message.GetString());
            if (finding.TryGetProperty("advice", out var advice) && advice.GetString() is { } remedy) text.Append("    ").AppendLine(remedy);
        }
    }

    private string Local(DateTimeOffset moment) => TimeZoneInfo.ConvertTime(moment, zone).ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);
}
