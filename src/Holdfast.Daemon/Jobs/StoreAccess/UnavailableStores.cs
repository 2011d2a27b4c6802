using System.Collections.Concurrent;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>A removable store that is away.</summary>
/// <param name="Store">Its name.</param>
/// <param name="Since">Since when, as far as somebody looked; null when nobody who could tell did.</param>
/// <param name="Why">How that was seen.</param>
/// <param name="Looked">When it was last looked for by those who look all the time; null when they have not yet.</param>
public sealed record Absence(string Store, DateTimeOffset? Since, string Why, DateTimeOffset? Looked)
{
    /// <summary>A sentence for people.</summary>
    public string Text => Since is { } since
        ? $"store {Store} is away since {HumanFormat.Utc(since)}: {Why}"
        : $"store {Store} is away: {Why}";
}

/// <summary>
/// Which removable stores are away, for all in a process who must know: runs that are then not made, those who look for stores, and
/// those who tell how jobs stand.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="isLasting">Whether the process lives on, so that what it sees first marks a beginning.</param>
public sealed class UnavailableStores(TimeProvider time, bool isLasting)
{
    // The look at the stores comes every half minute, and may take as long.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(65);
    private readonly ConcurrentDictionary<string, Absence> _away = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DateTimeOffset> _back = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DateTimeOffset> _recalled = new(StringComparer.Ordinal);
    // Servers that should always be there, and did not answer.
    private readonly ConcurrentDictionary<string, (string Why, DateTimeOffset Looked)> _silent = new(StringComparer.Ordinal);
    private volatile bool _isLoaded;

    /// <summary>Recalls, once, since when the stores are away that were when a process last looked.</summary>
    public async ValueTask LoadAsync(IEvents events, CancellationToken cancellation)
    {
        if (_isLoaded) return;
        foreach (var problem in (await events.ReportedAsync(cancellation)).Where(one => one.Code == ProblemCodes.StoreUnavailable))
            _recalled.TryAdd(problem.Subject!, NotAfter(time.GetUtcNow(), problem.Since!.Value));
        _isLoaded = true;
    }

    /// <summary>What is known of a store that is away; null when it is not.</summary>
    public Absence? Find(string store) => _away.GetValueOrDefault(store);

    /// <summary>The same, when it was looked for so short a time ago that there is no need to look again.</summary>
    public Absence? FindFresh(string store) => Find(store) is { Looked: { } looked } absence && (time.GetUtcNow() - looked).Duration() < Fresh ? absence : null;

    /// <summary>Why a store did not answer a short time ago, so that there is no need to wait for it again; null if it did, or was not looked for.</summary>
    public string? FindReason(string store) =>
        FindFresh(store)?.Why ?? (_silent.TryGetValue(store, out var last) && (time.GetUtcNow() - last.Looked).Duration() < Fresh ? last.Why : null);

    /// <summary>A store that is not removable did not answer those who look all the time.</summary>
    public void Missed(string store, string why) => _silent[store] = (why, time.GetUtcNow());

    /// <summary>A store was not there.</summary>
    /// <param name="store">Its name.</param>
    /// <param name="why">How that was seen.</param>
    /// <param name="isLook">Whether by those who look all the time, and will see it come back.</param>
    public Absence Saw(string store, string why, bool isLook = false)
    {
        var now = time.GetUtcNow();
        return _away.AddOrUpdate(
            store,
            _ => new Absence(store, _recalled.TryGetValue(store, out var since) ? since : isLasting ? now : null, why, isLook ? now : null),
            (_, known) => known with { Since = known.Since is { } since ? NotAfter(now, since) : null, Why = why, Looked = isLook ? now : known.Looked });
    }

    // What began in the future was told by a clock that has been set back since: it would never be long ago.
    private static DateTimeOffset NotAfter(DateTimeOffset now, DateTimeOffset moment) => moment < now ? moment : now;

    /// <summary>A store is there.</summary>
    /// <returns>Whether it was away before.</returns>
    public bool IsThere(string store)
    {
        _silent.TryRemove(store, out _);
        var wasRecalled = _recalled.TryRemove(store, out _);
        if (!_away.TryRemove(store, out _) && !wasRecalled) return false;
        _back[store] = time.GetUtcNow();
        return true;
    }

    /// <summary>When a store came back, in the life of this process; null when it did not.</summary>
    public DateTimeOffset? BackSince(string store) => _back.TryGetValue(store, out var since) ? since : null;
}
