using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>The dependencies of a scheduler.</summary>
internal sealed record SchedulerParts(IScheduledRunner Runner, IWatchSource Watches, IJobSwitches Switches, ILog Log, TimeProvider Time)
{
    /// <summary>Where runs are executed.</summary>
    public TaskScheduler Threads { get; init; } = TaskScheduler.Default;
}

/// <summary>
/// Runs jobs when they are due. A job never runs twice at the same time, and a store is never changed by two runs at the same time:
/// jobs that share a store wait in the order in which they became due. A failure delays only the job that failed.
/// </summary>
internal sealed class Scheduler : IJobControl
{
    // Timers count elapsed time, while due times are clock times: they are checked this often in case the clock was set.
    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(20);
    // A busy machine may delay one or two checks, but not three in a row.
    private static readonly TimeSpan LongestSilence = 3 * LongestSleep;
    // The unit's limit for stopping is longer.
    private static readonly TimeSpan LongestFinish = TimeSpan.FromSeconds(20);
    private readonly Lock _lock = new();
    private readonly SchedulerParts _parts;
    private readonly Dictionary<string, JobSlot[]> _slots;
    private readonly List<JobSlot> _order;
    private readonly List<StoreWatch> _watches;
    private readonly HashSet<string> _held = new(StringComparer.Ordinal);
    private readonly List<StoreReservation> _reservations = [];
    private readonly List<Task> _runs = [];
    private ITimer? _timer;
    private bool _isOpen;
    private TaskCompletionSource? _allEnded;
    private TaskCompletionSource? _drained;
    private TaskCompletionSource? _finished;
    private int _reserved;
    private long _turned;
    private long _finishingSince;

    /// <summary>Creates a scheduler.</summary>
    /// <exception cref="ArgumentException">Two jobs have the same name, or a job runs after itself or after one that does not exist.</exception>
    public Scheduler(IReadOnlyCollection<ScheduledJob> jobs, SchedulerParts parts)
    {
        if (AfterChains.Problem(jobs) is { } problem) throw new ArgumentException(problem, nameof(jobs));
        _parts = parts;
        _turned = parts.Time.GetTimestamp();
        var now = parts.Time.GetUtcNow();
        _slots = jobs.ToDictionary(job => job.Name, job => SlotsOf(job, now, parts.Switches.Load(job.Name)), StringComparer.Ordinal);
        _order = [.. jobs.SelectMany(job => _slots[job.Name])];
        var watches = jobs.SelectMany(job => job.Watches).Distinct(StringComparer.Ordinal)
            .ToDictionary(store => store, store => new StoreWatch(store, parts.Watches, parts.Time, parts.Log, Changed), StringComparer.Ordinal);
        _watches = [.. watches.Values];
        foreach (var slot in _order) slot.Watches = [.. slot.Job.Watches.Select(store => watches[store])];
    }

    /// <summary>Whether the scheduler responds. It checks its jobs every few seconds; if it has not done so for a minute, it hangs.</summary>
    public bool IsTurning => _parts.Time.GetElapsedTime(Volatile.Read(ref _turned)) < LongestSilence;

    /// <summary>Runs until cancelled; then cancels all runs and returns when they have ended.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var timer = _parts.Time.CreateTimer(_ => Pump(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        lock (_lock) (_timer, _isOpen) = (timer, true);
        var watching = _watches.Select(watch => OnThreads(() => watch.RunAsync(stop.Token))).ToArray();
        Pump();
        var forever = new TaskCompletionSource();
        await using (cancellation.Register(forever.SetResult)) await forever.Task;
        await CloseAsync();
        await Task.WhenAll(watching);
        lock (_lock) _timer = null;
    }

    /// <summary>Runs a job now, or as soon as its stores are free, even when it is paused or stopped.</summary>
    /// <param name="job">Name of the job.</param>
    /// <param name="destination">The destination whose turn it is; null for a job whose destinations have no turns of their own.</param>
    /// <param name="scope">What it looks at.</param>
    /// <param name="body">What is done in the runner's place, such as the same run with its progress told to a client; null for the runner.</param>
    /// <param name="cancellation">Takes the wish back, or ends the run.</param>
    /// <returns>How it ended. What the body throws is thrown.</returns>
    /// <exception cref="KeyNotFoundException">There is no such job.</exception>
    public Task<JobEnd> RunNowAsync(string job, string? destination, Scope scope, Func<JobStart, CancellationToken, Task<JobEnd>>? body, CancellationToken cancellation) =>
        RequestAsync(job, destination, new RequestedRun(scope, _parts.Time.GetUtcNow(), body, cancellation));

    /// <summary>Runs an action that changes nothing, such as a plan, once the stores of a job are free. The state and schedule of the job stay the same.</summary>
    /// <param name="job">Name of the job.</param>
    /// <param name="destination">The destination whose turn it is; null for a job whose destinations have no turns of their own.</param>
    /// <param name="body">What is done; what it throws is thrown.</param>
    /// <param name="cancellation">Takes the wish back, or ends it.</param>
    /// <exception cref="KeyNotFoundException">There is no such job.</exception>
    public Task PlanNowAsync(string job, string? destination, Func<CancellationToken, Task> body, CancellationToken cancellation) =>
        RequestAsync(job, destination, new RequestedRun(Scope.All, _parts.Time.GetUtcNow(), async (_, token) =>
        {
            await body(token);
            return new JobEnd(true, false, "looked");
        }, cancellation) { IsPlanOnly = true });

    /// <summary>Waits until no run changes any of these stores, and keeps runs away from them until disposed.</summary>
    public async Task<IDisposable> ReserveAsync(IReadOnlyList<string> stores, CancellationToken cancellation)
    {
        var reservation = new StoreReservation(stores, _parts.Time.GetUtcNow(), Release);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(!_isOpen, this);
            _reservations.Add(reservation);
        }
        await using var forget = cancellation.Register(() => Forget(reservation, cancellation));
        Pump();
        return await reservation.Granted.Task;
    }

    /// <summary>Pauses a job, until a given time or until it is resumed: it no longer starts by itself; a running run continues to its end.</summary>
    public void Pause(string job, DateTimeOffset? until = null) => Turn(job, JobSwitch.Paused, until);

    /// <summary>Resumes a job: it starts by itself again, first for the changes made meanwhile.</summary>
    public void Resume(string job) => Turn(job, JobSwitch.On);

    /// <summary>Stops a job: it no longer starts by itself, and a running run is cancelled.</summary>
    public void Stop(string job)
    {
        Turn(job, JobSwitch.Stopped);
        ActiveRun[] runs;
        lock (_lock) runs = [.. SlotsOf(job).Select(slot => slot.Running).OfType<ActiveRun>()];
        foreach (var run in runs) run.Cancel();
    }

    /// <summary>Restarts a running run: it is cancelled, and a full run follows.</summary>
    /// <returns>False when none is under way.</returns>
    public bool Restart(string job, string destination)
    {
        ActiveRun? run;
        lock (_lock)
        {
            var slot = _slots.GetValueOrDefault(job)?.FirstOrDefault(slot => slot.Destination is null || slot.Destination == destination);
            run = slot?.Running;
            if (run is not null) slot!.Demand();
        }
        run?.Cancel();
        return run is not null;
    }

    /// <summary>Starts a stopped job: it starts by itself again, with a full run at once.</summary>
    public void Start(string job)
    {
        lock (_lock)
        {
            foreach (var slot in SlotsOf(job)) slot.Demand();
        }
        Turn(job, JobSwitch.On);
    }

    /// <summary>Called when an absent store is back: all its jobs start a full run, without waiting because of earlier failures.</summary>
    public void StoreIsBack(string store)
    {
        lock (_lock)
        {
            foreach (var slot in _order.Where(slot => !slot.Job.IsManual && slot.Uses(store))) slot.Demand();
        }
        Pump();
    }

    /// <summary>Called when a part of the source or of a destination can be read again: a run over it follows soon. A job that changes no store has one run for all destinations.</summary>
    public void CatchUp(string job, string destination, Scope scope)
    {
        lock (_lock)
        {
            var now = _parts.Time.GetUtcNow();
            foreach (var slot in _order.Where(slot => slot.Job.Name == job && !slot.Job.IsManual && (slot.Mutates.Count == 0 || slot.Mutates.Contains(destination, StringComparer.Ordinal)))) slot.Changed(StoreChanges.Of(scope), now);
        }
        Pump();
    }

    /// <summary>How many runs and reservations are under way.</summary>
    public int UnderWay
    {
        get { lock (_lock) return _reserved + _order.Count(slot => slot.Running is not null); }
    }

    /// <summary>Jobs that were due and did not start before <see cref="DrainAsync"/>.</summary>
    public IReadOnlySet<string> Owed
    {
        get { lock (_lock) return _order.Where(slot => slot.IsOwed).Select(slot => slot.Job.Name).ToHashSet(StringComparer.Ordinal); }
    }

    /// <summary>Starts no job by itself any more, and returns when everything that is under way or was requested has ended.</summary>
    public Task DrainAsync()
    {
        Task drained;
        lock (_lock) drained = (_drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        Pump();
        return drained;
    }

    /// <summary>Saves the changes that watchers have reported, for a limited time, before the daemon stops. All other runs are cancelled.</summary>
    public Task FinishAsync()
    {
        foreach (var watch in _watches) watch.Flush();
        var finished = new TaskCompletionSource();
        ActiveRun[] others;
        lock (_lock)
        {
            (_finished, _finishingSince) = (finished, _parts.Time.GetTimestamp());
            foreach (var slot in _order) slot.Finish();
            others = [.. _order.Select(slot => slot.Running).OfType<ActiveRun>().Where(run => run.Start is not { Trigger: RunTrigger.Watch, Scope.IsAll: false })];
            CancelRequests();
        }
        foreach (var run in others) run.Cancel();
        Pump();
        return finished.Task;
    }

    /// <summary>Starts jobs again after <see cref="DrainAsync"/>, whose task is given up.</summary>
    public void EndDrain()
    {
        lock (_lock) _drained = null;
        Pump();
    }

    /// <summary>What is known of all jobs, in the order of the configuration.</summary>
    public IReadOnlyList<JobActivity> Snapshot()
    {
        var now = _parts.Time.GetUtcNow();
        lock (_lock) return [.. _slots.Values.Select(slots => new JobActivity(slots[0].Job.Name, slots[0].Hold, [.. slots.Select(slot => slot.Describe(now))]))];
    }

    private static JobSlot[] SlotsOf(ScheduledJob job, DateTimeOffset now, JobHold hold) =>
        job.Destinations.Count == 0 ? [new JobSlot(job, now, hold)] : [.. job.Destinations.Select(destination => new JobSlot(job, now, hold, destination))];

    private async Task<JobEnd> RequestAsync(string job, string? destination, RequestedRun request)
    {
        JobSlot slot;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(!_isOpen, this);
            slot = SlotsOf(job).FirstOrDefault(slot => destination is null || slot.Destination is null || slot.Destination == destination)
                ?? throw new KeyNotFoundException($"job '{job}' has no destination '{destination}'");
            slot.Requests.Enqueue(request);
        }
        await using var forget = request.Cancellation.Register(() => Forget(slot, request));
        Pump();
        return await request.End.Task;
    }

    private void Turn(string job, JobSwitch state, DateTimeOffset? until = null)
    {
        lock (_lock)
        {
            var slots = SlotsOf(job);
            _parts.Switches.Save(job, state, until);
            foreach (var slot in slots) slot.Hold = new JobHold(state, until);
        }
        _parts.Log.Info(job, "switched", ("to", state));
        Pump();
    }

    private JobSlot[] SlotsOf(string job) =>
        _slots.TryGetValue(job, out var slots) ? slots : throw new KeyNotFoundException($"unknown job '{job}'. Jobs: {string.Join(", ", _slots.Keys)}");

    private void Changed(StoreWatch watch, StoreChanges? changes)
    {
        lock (_lock)
        {
            var now = _parts.Time.GetUtcNow();
            foreach (var slot in _order.Where(slot => changes is not null && slot.Watches.Contains(watch))) slot.Changed(changes!, now);
        }
        Pump();
    }

    // Starts all jobs that are due and whose stores are free, and sets the timer for the next.
    private void Pump()
    {
        var starts = new List<Action>();
        var begun = new List<(JobSlot Slot, Due Due)>();
        TaskCompletionSource? finished;
        lock (_lock)
        {
            Volatile.Write(ref _turned, _parts.Time.GetTimestamp());
            if (!_isOpen)
            {
                // Runs may still take some time to end.
                _timer?.Change(LongestSleep, Timeout.InfiniteTimeSpan);
                return;
            }
            var now = _parts.Time.GetUtcNow();
            var wake = now + LongestSleep;
            var ready = new List<(DateTimeOffset At, JobSlot? Slot, Due Due, StoreReservation? Reservation)>();
            foreach (var reservation in _reservations) ready.Add((reservation.Asked, null, default, reservation));
            foreach (var slot in _order.Where(slot => slot.Hold.Until is not null))
            {
                slot.Hold = slot.Hold.At(now);
                if (slot.Hold.Until is null) _parts.Switches.Save(slot.Job.Name, JobSwitch.On);
                else if (slot.Hold.Until < wake) wake = slot.Hold.Until.Value;
            }
            foreach (var slot in _order.Where(slot => slot.Running is null))
            {
                slot.IsBlocked = false;
                var held = slot.Job.After.Any(name => _slots[name].Any(before => before.IsBusy(now)));
                var due = _drained is null && _finished is null ? slot.NextDue(now, held) : slot.LastDue(now, held);
                if (slot.Requests.TryPeek(out var request)) ready.Add((request.Asked, slot, default, null));
                else if (due is { } found && found.At <= now) ready.Add((found.At, slot, found, null));
                else if (due?.At < wake) wake = due.Value.At;
            }
            var wanted = new HashSet<string>(_held, StringComparer.Ordinal);
            foreach (var (_, slot, due, reservation) in ready.OrderBy(candidate => candidate.At))
            {
                var stores = slot?.Mutates ?? reservation!.Stores;
                var free = !stores.Any(wanted.Contains);
                // A waiting job keeps its place in the queue: later jobs do not get its stores.
                wanted.UnionWith(stores);
                if (!free && slot is not null) slot.IsBlocked = true;
                if (!free) continue;
                _held.UnionWith(stores);
                if (slot is null) starts.Add(Grant(reservation!));
                else begun.Add((slot, due));
            }
            foreach (var together in begun.GroupBy(one => one.Slot.Job.Name, StringComparer.Ordinal))
            {
                // Requests read the source together in their own way.
                var scheduled = together.Count(one => one.Slot.Requests.Count == 0);
                var group = scheduled > 1 ? new StartGroup(scheduled) : null;
                foreach (var (slot, due) in together) starts.Add(Begin(slot, due, group, now));
            }
            if (_reserved == 0 && _reservations.Count == 0 && _order.All(slot => slot.Running is null && slot.Requests.Count == 0)) _drained?.TrySetResult();
            var left = LongestFinish - _parts.Time.GetElapsedTime(_finishingSince);
            finished = left <= TimeSpan.Zero || _order.All(slot => slot.Running is null) ? _finished : null;
            if (_finished is not null && finished is null) wake = now + left;
            _timer!.Change(wake - now, Timeout.InfiniteTimeSpan);
        }
        foreach (var start in starts) start();
        finished?.TrySetResult();
    }

    private Action Grant(StoreReservation reservation)
    {
        _reservations.Remove(reservation);
        _reserved++;
        return () =>
        {
            if (!reservation.Granted.TrySetResult(reservation)) Release(reservation);
        };
    }

    private Action Begin(JobSlot slot, Due due, StartGroup? group, DateTimeOffset now)
    {
        var run = slot.Requests.TryDequeue(out var request)
            ? slot.Begin(request, now, CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation))
            : slot.Begin(due, now, group, new CancellationTokenSource());
        return () =>
        {
            var task = OnThreads(() => ExecuteAsync(slot, run));
            lock (_lock)
            {
                _runs.RemoveAll(old => old.IsCompleted);
                _runs.Add(task);
            }
        };
    }

    private bool IsBehind(JobSlot slot)
    {
        foreach (var watch in slot.Watches) watch.Flush();
        lock (_lock) return slot.IsBehind;
    }

    private async Task ExecuteAsync(JobSlot slot, ActiveRun run)
    {
        JobEnd? end = null;
        Exception? error = null;
        var start = run.Start with { IsBehind = () => IsBehind(slot) };
        try
        {
            end = await (run.Request?.Body ?? _parts.Runner.RunAsync)(start, run.Token);
        }
        catch (OperationCanceledException e) when (run.Token.IsCancellationRequested)
        {
            error = e;
        }
        catch (Exception e)
        {
            _parts.Log.Error(slot.Job.Name, "could not start the run", ("error", ErrorText.Of(e)), ("kind", e.GetType().Name), ("trigger", run.Start.Trigger));
            (error, end) = (e, new JobEnd(false, false, ErrorText.Of(e)));
        }
        Ended(slot, run, end);
        if (error is OperationCanceledException) run.Request?.End.TrySetCanceled(run.Token);
        else if (error is not null) run.Request?.End.TrySetException(error);
        else run.Request?.End.TrySetResult(end!);
        run.Dispose();
        Pump();
    }

    private void Ended(JobSlot slot, ActiveRun run, JobEnd? end)
    {
        lock (_lock)
        {
            var now = _parts.Time.GetUtcNow();
            slot.End(end, now);
            _held.ExceptWith(slot.Mutates);
            if (!run.IsPlanOnly && end is { Succeeded: true } or { Waits: true }) LetFollow(slot, run, end.Succeeded, now);
            if (!_isOpen && _order.All(other => other.Running is null)) _allEnded?.TrySetResult();
        }
    }

    // Jobs that run after this one start when all its destinations have succeeded, except those that are absent.
    private void LetFollow(JobSlot slot, ActiveRun run, bool succeeded, DateTimeOffset now)
    {
        var before = slot.Job.Name;
        // A run that scans nothing applies a stored plan, which may change any path.
        var changed = run.Start.Scope.Items is [] ? Scope.All : run.Start.Scope;
        if (succeeded) slot.Completed = slot.Completed is { } earlier ? PendingChanges.Union(earlier, changed) : changed;
        var slots = _slots[before];
        if (!slots.All(other => other.Completed is not null || other.IsAwaiting) || slots.All(other => other.Completed is null)) return;
        var scope = slots.Select(other => other.Completed).OfType<Scope>().Aggregate(PendingChanges.Union);
        foreach (var other in slots) other.Completed = null;
        foreach (var next in _order.Where(next => next.Job.After.Contains(before))) next.Follow(slot.Job, scope, now);
    }

    private void Release(StoreReservation reservation)
    {
        lock (_lock)
        {
            _held.ExceptWith(reservation.Stores);
            _reserved--;
        }
        Pump();
    }

    private void Forget(StoreReservation reservation, CancellationToken cancellation)
    {
        lock (_lock) _reservations.Remove(reservation);
        reservation.Granted.TrySetCanceled(cancellation);
        Pump();
    }

    private void Forget(JobSlot slot, RequestedRun request)
    {
        lock (_lock)
        {
            // A run that has started is cancelled by its own token.
            if (!slot.Requests.Contains(request)) return;
            var others = slot.Requests.Where(other => other != request).ToArray();
            slot.Requests.Clear();
            foreach (var other in others) slot.Requests.Enqueue(other);
        }
        request.End.TrySetCanceled(request.Cancellation);
        Pump();
    }

    private async Task CloseAsync()
    {
        List<ActiveRun> underWay;
        lock (_lock)
        {
            _isOpen = false;
            _allEnded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            underWay = [.. _order.Where(slot => slot.Running is not null).Select(slot => slot.Running!)];
            if (underWay.Count == 0) _allEnded.SetResult();
            CancelRequests();
        }
        foreach (var run in underWay) run.Cancel();
        await _allEnded.Task;
        Task[] runs;
        lock (_lock) runs = [.. _runs];
        await Task.WhenAll(runs);
    }

    private void CancelRequests()
    {
        foreach (var slot in _order)
            while (slot.Requests.TryDequeue(out var request)) request.End.TrySetCanceled(CancellationToken.None);
        foreach (var reservation in _reservations) reservation.Granted.TrySetCanceled(CancellationToken.None);
        _reservations.Clear();
    }

    private Task OnThreads(Func<Task> work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _parts.Threads).Unwrap();
}
