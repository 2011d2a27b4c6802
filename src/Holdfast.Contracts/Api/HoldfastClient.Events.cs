using System.Globalization;
using System.Runtime.CompilerServices;
using Holdfast.Contracts.Control;
using Holdfast.Contracts.Events;

namespace Holdfast.Contracts.Api;

/// <summary>Filter for events.</summary>
public sealed record EventChoice
{
    /// <summary>Only events after this number, oldest first; null for all, newest first.</summary>
    public long? Since { get; init; }

    /// <summary>Only those of a name, one of <see cref="EventNames"/>; null for any.</summary>
    public string? Name { get; init; }

    /// <summary>Only those about a job; null for any.</summary>
    public string? Job { get; init; }

    /// <summary>Only those about a store; null for any.</summary>
    public string? Store { get; init; }

    /// <summary>Only those about a run; null for any.</summary>
    public string? Run { get; init; }

    /// <summary>Minimum severity; null for any.</summary>
    public string? Severity { get; init; }
}

/// <content>Events.</content>
public sealed partial class HoldfastClient
{
    /// <summary>Events.</summary>
    public Task<Listing<EventRecord>> EventsAsync(EventChoice choice, Page page, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(choice);
        return GetAsync(
            Listed("api/v1/events", page, ("since", choice.Since is { } since ? Part(since) : null), ("name", choice.Name), ("job", choice.Job), ("store", choice.Store), ("run", choice.Run), ("severity", choice.Severity)),
            ApiJson.Default.ListingEventRecord, cancellation);
    }

    /// <summary>Streams events as they happen, until the daemon stops or the caller cancels. To resume, pass the number of the last event.</summary>
    /// <param name="after">Starts after this event number; null for new events only.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="IOException">The daemon cannot be reached, or its response is invalid.</exception>
    public async IAsyncEnumerable<EventRecord> FollowEventsAsync(long? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var answer = await AnswerAsync(HttpMethod.Get, Query("api/v1/events/stream", ("after", after?.ToString(CultureInfo.InvariantCulture))), null, cancellation);
        await using var body = await answer.Content.ReadAsStreamAsync(cancellation);
        var lines = new LineReader(body);
        // Only events have numbers; what is told of progress between them has none.
        for (var isEvent = false; await lines.ReadAsync(cancellation) is { } line;)
        {
            if (line.IsEmpty) isEvent = false;
            else if (line.Span.StartsWith("id: "u8)) isEvent = true;
            else if (isEvent && line.Span.StartsWith("data: "u8)) yield return Parse(line["data: "u8.Length..], EventJson.Default.EventRecord);
        }
    }
}
