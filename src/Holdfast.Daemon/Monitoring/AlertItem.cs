using System.Text.Json.Serialization;
using Holdfast.Contracts.Events;

namespace Holdfast.Daemon.Monitoring;

/// <summary>An item of a notification.</summary>
/// <param name="Kind"><c>event</c>, <c>again</c> (a lasting problem occurred again), <c>resolved</c>, <c>summary</c> or <c>test</c>.</param>
/// <param name="Event">The event.</param>
/// <param name="Since">When the problem began; null if the event is no lasting problem.</param>
/// <param name="Quiet">How often it occurred since the last message.</param>
internal sealed record AlertItem(string Kind, EventRecord Event, DateTimeOffset? Since = null, long Quiet = 0)
{
    public const string New = "event";
    public const string Again = "again";
    public const string Resolved = "resolved";
    public const string Test = "test";
    public const string Summary = "summary";

    /// <summary>The text of a summary; null for other items.</summary>
    public string? Text { get; init; }
}

/// <summary>Body of a request to a <c>webhook</c> channel. Version 1.</summary>
/// <param name="Version">Version of this format.</param>
/// <param name="Id">Id of the notification, the same in each attempt.</param>
/// <param name="Host">The machine that sends it.</param>
/// <param name="Time">When it is sent.</param>
/// <param name="Severity">The highest severity of the items.</param>
/// <param name="Subject">What happened, in one line.</param>
/// <param name="Text">The whole text, for people.</param>
/// <param name="Items">The items.</param>
internal sealed record AlertBody(int Version, string Id, string Host, DateTimeOffset Time, string Severity, string Subject, string Text, IReadOnlyList<AlertItem> Items);

/// <summary>JSON serialization of notifications.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(AlertItem))]
[JsonSerializable(typeof(AlertBody))]
internal sealed partial class AlertJson : JsonSerializerContext;
