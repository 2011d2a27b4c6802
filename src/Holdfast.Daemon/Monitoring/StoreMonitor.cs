using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Tells of stores that go away and come back, and of room that runs out. A store that does not answer holds up none of the
/// others. A directory whose disk is not mounted is away too, although it is there.
/// </summary>
/// <param name="config">The configuration.</param>
/// <param name="state">Knows which stores were ever seen.</param>
/// <param name="open">Opens stores.</param>
/// <param name="unavailableStores">Gets the removable stores that are away, and has those that runs missed.</param>
/// <param name="events">Gets what changes.</param>
/// <param name="isBack">Called with the name of a store that is back, or that has room again.</param>
/// <param name="time">The clock.</param>
internal sealed class StoreMonitor(HoldfastConfig config, IStateDb state, StoreOpening open, UnavailableStores unavailableStores, EventLog events, Action<string> isBack, TimeProvider time)
{
    private const string Room = "disk-threshold";
    private const string SignIn = "auth-required";
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly Dictionary<string, Task<Capacity?>> _looking = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _levels = new(StringComparer.Ordinal);
    private readonly HashSet<string> _away = new(StringComparer.Ordinal);

    /// <summary>Looks every half minute until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        await foreach (var answer in Task.WhenEach(config.Stores.Select(store => LookAsync(store, cancellation)))) Report(await answer);
    }

    private async Task<Answer> LookAsync(StoreConfig store, CancellationToken cancellation)
    {
        try
        {
            // One that still has not answered is not asked a second time.
            if (!_looking.TryGetValue(store.Name, out var looking) || looking.IsCompleted) _looking[store.Name] = looking = Task.Run(() => AskAsync(store.Name), cancellation);
            return new Answer(store, await looking.WaitAsync(Patience, time, cancellation));
        }
        // A directory of this machine knows of no signing in.
        catch (StoreException e) { return new Answer(store, null, e.Cause, IsAbsent: StorePresence.IsAbsence(e), IsDenied: e.Fault == StoreFault.Denied && store.IsRemote); }
        catch (JobException e) { return new Answer(store, null, e.Message); }
        catch (TimeoutException) { return new Answer(store, null, $"no response within {HumanFormat.Time(Patience)}", IsAbsent: true); }
    }

    private void Report(Answer answer)
    {
        var (store, room, problem, isAbsent, isDenied) = answer;
        Report(store, problem, store.Removable && problem is not null && isAbsent ? unavailableStores.Saw(store.Name, problem, isLook: true) : null);
        if (!store.Removable && problem is not null && isAbsent) unavailableStores.Missed(store.Name, problem);
        ReportSignIn(store, isDenied ? problem : null);
        if (room is not null) Report(store, room);
        if (problem is not null) _away.Add(store.Name);
        else if (_away.Remove(store.Name) | unavailableStores.IsThere(store.Name)) isBack(store.Name);
    }

    private async Task<Capacity?> AskAsync(string name)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, CancellationToken.None);
        await using var store = await open(name, false, CancellationToken.None);
        StorePresence.Check(before, store.Facts);
        return store.GetCapability<ICapacityStore>() is { } room ? await room.CapacityAsync(CancellationToken.None) : null;
    }

    // That a removable store was connected or disconnected is reported. It is a warning only after it has been away for too long.
    private void Report(StoreConfig store, string? problem, Absence? absence)
    {
        var now = time.GetUtcNow();
        var since = absence?.Since ?? now;
        var isLong = absence is not null && StorePresence.IsLong(config, store.Name, since, now);
        var level = problem is null ? "" : !store.Removable || (absence is not null && !isLong) ? "away" : isLong ? "too-long" : "unusable";
        var severity = absence is null ? Severity.Error : isLong ? Severity.Warning : Severity.Info;
        var message = absence is null ? $"store {store.Name} is unavailable: {problem}" : isLong ? $"{absence.Text}; this is longer than max-away allows" : absence.Text;
        events.Turn(new Condition(UnavailableStores.Kind, store.Name, level, since), before => (problem is not null
            ? EventRecords.Of(EventNames.StoreUnavailable, now, severity, message, new StoreUnavailableData(store.Kind, store.Path, problem, store.Removable), EventJson.Default.StoreUnavailableData)
            : EventRecords.Of(EventNames.StoreAvailable, now, Severity.Info, $"store {store.Name} is available again",
                new StoreAvailableData(store.Kind, store.Path, before?.Since ?? now, Math.Round((now - (before?.Since ?? now)).TotalSeconds)), EventJson.Default.StoreAvailableData)) with { Store = store.Name });
    }

    private void ReportSignIn(StoreConfig store, string? denial)
    {
        var now = time.GetUtcNow();
        var data = new AuthData(store.Kind, denial ?? "signed in");
        events.Turn(new Condition(SignIn, store.Name, denial is null ? "" : "required", now), _ => EventRecords.Of(
            denial is null ? EventNames.AuthRestored : EventNames.AuthRequired, now, denial is null ? Severity.Info : Severity.Error,
            denial is null ? $"signing in to store {store.Name} works again" : $"store {store.Name} denied access: {denial}", data, EventJson.Default.AuthData) with { Store = store.Name });
    }

    private void Report(StoreConfig store, Capacity room)
    {
        var now = time.GetUtcNow();
        var last = _levels.GetValueOrDefault(store.Name);
        var level = _levels[store.Name] = DiskLevel.Of(room, DiskLevel.MinOf(config, store.Name), last);
        // Without this, what did not fit would only be tried again after a pause that grew with each failure.
        var hasMoreRoom = level == "ok" ? last is "warning" or "error" : level == "warning" && last == "error";
        if (hasMoreRoom) isBack(store.Name);
        events.Turn(new Condition(Room, store.Name, level == "ok" ? "" : level, now), before => EventRecords.Of(
            EventNames.DiskThreshold, now, level switch { "error" => Severity.Error, "warning" => Severity.Warning, _ => Severity.Info },
            level == "ok" ? $"store {store.Name} has enough free space again" : $"store {store.Name} has {DiskLevel.Text(room)}{(level == "error" ? "; runs that need space are blocked" : "")}",
            new DiskThresholdData(level, before?.Level ?? "ok", room.FreeBytes, room.TotalBytes, Math.Round(DiskLevel.FreePercent(room), 2)), EventJson.Default.DiskThresholdData) with { Store = store.Name });
    }

    /// <summary>What a look at a store found.</summary>
    private sealed record Answer(StoreConfig Store, Capacity? Room, string? Problem = null, bool IsAbsent = false, bool IsDenied = false);
}
