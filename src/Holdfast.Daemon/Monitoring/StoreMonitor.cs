using System.Collections.Concurrent;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Polls the stores, and publishes their problems. A store that does not answer delays none of the others.</summary>
/// <param name="config">The configuration.</param>
/// <param name="state">Knows which stores were ever seen.</param>
/// <param name="open">Opens stores.</param>
/// <param name="unavailableStores">Gets the removable stores that are away, and has those that runs missed.</param>
/// <param name="events">Gets what changes.</param>
/// <param name="isBack">Called with the name of a store that is back, has free space again, or has lost snapshots.</param>
/// <param name="time">The clock.</param>
internal sealed class StoreMonitor(
    HoldfastConfig config,
    IStateDb state,
    StoreOpening open,
    UnavailableStores unavailableStores,
    EventLog events,
    Action<string> isBack,
    TimeProvider time
)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan EveryIfPaid = TimeSpan.FromMinutes(10);
    private readonly Dictionary<string, long> _looked = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Task<Capacity?>> _pending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Severity?> _shortages = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _losses = new(StringComparer.Ordinal);
    private readonly HashSet<string> _away = new(StringComparer.Ordinal);

    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    public async Task LookAsync(CancellationToken cancellation)
    {
        var due = config.Stores.Where(IsDue).Select(store => ExamineAsync(store, cancellation));
        await foreach (var answer in Task.WhenEach(due))
        {
            var (health, now) = (await answer, time.GetUtcNow());
            var name = health.Store.Name;
            ReportAvailability(health, now);
            if (health.Capacity is { } capacity)
                ReportSpace(health, capacity, now);
            _looked[name] = time.GetTimestamp();
            if (health.Error is not null)
                _away.Add(name);
            else if (_away.Remove(name) | unavailableStores.IsThere(name))
                isBack(name);
        }
    }

    // Requests to a bucket are paid for, and a run that cannot reach it says so itself.
    private bool IsDue(StoreConfig store) =>
        store.Network is not S3StoreOptions
        || store.Removable
        || _away.Contains(store.Name)
        || !_looked.TryGetValue(store.Name, out var last)
        || time.GetElapsedTime(last) >= EveryIfPaid;

    private async Task<StoreHealth> ExamineAsync(StoreConfig store, CancellationToken cancellation)
    {
        StoreException error;
        try
        {
            // One that still has not answered is not asked a second time.
            if (!_pending.TryGetValue(store.Name, out var answer) || answer.IsCompleted)
                _pending[store.Name] = answer = Task.Run(() => AskAsync(store.Name), cancellation);
            return new(store, null, null, await answer.WaitAsync(StorePresence.Timeout, time, cancellation));
        }
        catch (StoreException e)
        {
            error = e;
        }
        catch (JobException e)
        {
            error = new(store.Name, TreePath.Root, StoreFault.Refused, e.Message);
        }
        catch (TimeoutException)
        {
            error = StorePresence.Silent(store.Name);
        }
        var isAbsent = StorePresence.IsAbsence(error);
        if (isAbsent && !store.Removable)
            unavailableStores.Missed(store.Name, error.Cause);
        return new(
            store,
            error,
            isAbsent && store.Removable ? unavailableStores.Saw(store.Name, error.Cause, isLook: true) : null,
            null
        );
    }

    private async Task<Capacity?> AskAsync(string name)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, CancellationToken.None);
        await using var store = await open(name, false, CancellationToken.None);
        StorePresence.Check(before, store.Facts);
        // 'restic forget' can remove the only copy of a source that does not change.
        if (store.GetCapability<IRepository>() is { } repository)
        {
            var losses = await repository.StampLossesAsync(CancellationToken.None);
            if (_losses.GetOrAdd(name, losses) != losses)
                isBack(name);
            _losses[name] = losses;
        }
        return store.GetCapability<ICapacityStore>() is { } disk
            ? await disk.CapacityAsync(CancellationToken.None)
            : null;
    }

    private void ReportAvailability(StoreHealth health, DateTimeOffset now)
    {
        var (store, error, absence, _) = health;
        var name = store.Name;
        if (health.Availability(now) is not { } problem)
        {
            events.Report(HealthProblem.None(ProblemCodes.StoreUnavailable, name, now), before =>
            {
                var since = before?.Since ?? now;
                var data = new StoreAvailableData(
                    store.Kind,
                    store.Path,
                    since,
                    Math.Round((now - since).TotalSeconds)
                );
                return EventRecords.Of(
                    EventNames.StoreAvailable,
                    now,
                    Severity.Info,
                    $"store {name} is available again",
                    data,
                    EventJson.Default.StoreAvailableData
                ) with
                {
                    Store = name,
                };
            });
            ReportSignIn(store, null, "signed in", now);
            return;
        }
        var message = absence is null
            ? $"store {name} is {problem.Message}"
            : absence.Text + (problem.Severity == Severity.Info ? "" : "; this is longer than max-away allows");
        var cause = new StoreUnavailableData(store.Kind, store.Path, error!.Cause, store.Removable)
        {
            Remedy = problem.Remedy,
        };
        // A disconnected store has the same events as an unavailable one.
        events.Report(problem with { Code = ProblemCodes.StoreUnavailable, Since = problem.Since ?? now }, _ =>
            EventRecords.Of(
                EventNames.StoreUnavailable,
                now,
                problem.Severity,
                message,
                cause,
                EventJson.Default.StoreUnavailableData
            ) with
            {
                Store = name,
            }
        );
        // A directory of this machine has no sign-in.
        var isDenied = error.Fault == StoreFault.Denied && store.IsRemote;
        ReportSignIn(
            store,
            isDenied ? problem with { Code = ProblemCodes.AuthRequired, Since = now } : null,
            isDenied ? error.Cause : "signed in",
            now
        );
    }

    private void ReportSignIn(StoreConfig store, HealthProblem? problem, string reason, DateTimeOffset now)
    {
        var (name, message) = problem is null
            ? (EventNames.AuthRestored, $"signing in to store {store.Name} works again")
            : (EventNames.AuthRequired, $"store {store.Name} denied access: {reason}");
        problem ??= HealthProblem.None(ProblemCodes.AuthRequired, store.Name, now);
        events.Report(problem, _ =>
            EventRecords.Of(
                name,
                now,
                problem.Severity,
                message,
                new AuthData(store.Kind, reason),
                EventJson.Default.AuthData
            ) with
            {
                Store = store.Name,
            }
        );
    }

    private void ReportSpace(StoreHealth health, Capacity capacity, DateTimeOffset now)
    {
        var name = health.Store.Name;
        var last = _shortages.GetValueOrDefault(name);
        var shortage = health.Space(config, last);
        _shortages[name] = shortage?.Severity;
        var problem = shortage ?? HealthProblem.None(ProblemCodes.DiskThreshold, name, now);
        // Without this, what did not fit would only be tried again after a pause that grew with each failure.
        if (problem.Severity < last)
            isBack(name);
        var message = $"store {name} has {shortage?.Message ?? "enough free space again"}";
        events.Report(problem with { Since = now }, before =>
        {
            var data = new DiskThresholdData(
                EventRecords.Result(shortage),
                EventRecords.Result(before),
                capacity.FreeBytes,
                capacity.TotalBytes,
                Math.Round(DiskLevel.FreePercent(capacity), 2)
            )
            {
                Remedy = shortage?.Remedy,
            };
            return EventRecords.Of(
                EventNames.DiskThreshold,
                now,
                problem.Severity,
                message,
                data,
                EventJson.Default.DiskThresholdData
            ) with
            {
                Store = name,
            };
        });
    }
}
