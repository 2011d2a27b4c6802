using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>The stored events, in order.</summary>
public interface IEvents
{
    /// <summary>Adds events in one durable transaction. An event about a problem also records that this was reported.</summary>
    /// <returns>Their numbers.</returns>
    ValueTask<IReadOnlyList<long>> AppendAsync(IReadOnlyList<NewEvent> events, CancellationToken cancellation);

    /// <summary>Events after a number, the oldest first.</summary>
    ValueTask<IReadOnlyList<StoredEvent>> ReadAfterAsync(long number, EventFilter filter, int limit, CancellationToken cancellation);

    /// <summary>Events before a number, the newest first.</summary>
    ValueTask<IReadOnlyList<StoredEvent>> ReadBeforeAsync(long number, EventFilter filter, int limit, CancellationToken cancellation);

    /// <summary>The highest number that was ever assigned; 0 if there was none.</summary>
    ValueTask<long> NewestAsync(CancellationToken cancellation);

    /// <summary>Problems whose beginning was an event, and whose end was not yet. Their texts are not kept.</summary>
    ValueTask<IReadOnlyList<HealthProblem>> ReportedAsync(CancellationToken cancellation);

    /// <summary>Deletes events from before a moment and returns how many. Their numbers are not used again.</summary>
    ValueTask<int> PruneAsync(DateTimeOffset before, CancellationToken cancellation);
}

/// <summary>A new event.</summary>
/// <param name="Event">The event.</param>
/// <param name="Problem">The problem whose beginning, change or end it reports; null for none.</param>
public sealed record NewEvent(StoredEvent Event, HealthProblem? Problem = null);

/// <summary>Selects events.</summary>
public sealed record EventFilter
{
    /// <summary>All events.</summary>
    public static EventFilter All { get; } = new();

    /// <summary>Only events with these names; null for all.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    /// <summary>Only events of a job; null for all.</summary>
    public string? Job { get; init; }

    /// <summary>Only events of a store; null for all.</summary>
    public string? Store { get; init; }

    /// <summary>Only events of a run; null for all.</summary>
    public string? Run { get; init; }

    /// <summary>Only events of at least this severity.</summary>
    public Severity MinSeverity { get; init; }

    /// <summary>Whether an event is selected.</summary>
    public bool Matches(StoredEvent happened)
    {
        return happened.Severity >= MinSeverity && (Job is null || Job == happened.Job) && (Store is null || Store == happened.Store) && (Run is null || Run == happened.Run)
            && (Names is null || Names.Contains(happened.Name));
    }
}
