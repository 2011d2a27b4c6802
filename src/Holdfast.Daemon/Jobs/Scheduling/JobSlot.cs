using Holdfast.Contracts.Status;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>The state of one job in the scheduler, or of one of its destinations. Guarded by the scheduler's lock.</summary>
internal sealed class JobSlot(ScheduledJob job, DateTimeOffset since, JobHold hold, string? destination = null)
{
    private const int MaxWaitingShown = 10;
    private const int MaxUnsaved = 50_000;
    private readonly HashSet<string> _succeeded = new(StringComparer.Ordinal);
    private readonly ChangingFiles? _changing = job.LongestWait is { } longest
        ? ChangingFiles.OfJob(longest, job.RemoteStores.Contains(destination, StringComparer.Ordinal)) : null;
    private readonly RunPace? _pace = job.Paces.GetValueOrDefault(destination ?? "");
    // Since when files have changes that no run has saved. They may wait for the pace after they were due by themselves.
    private readonly Dictionary<TreePath, DateTimeOffset> _unsaved = [];
    private DateTimeOffset? _changesFrom;
    private Scope? _afterScope;
    private DateTimeOffset? _afterReady;
    private (DateTimeOffset From, DateTimeOffset? Next)? _cron;
    private DateTimeOffset? _lastFull;
    private RunTrigger? _lastTrigger;
    private JobEnd? _lastEnd;
    private bool _wasCancelled;
    // The absent store it waits for; null when it does not wait.
    private string? _awaits;
    // What failed and is tried again, what of it the current run includes, and how often it has failed.
    private (Scope Scope, DateTimeOffset At)? _retry;
    // Whether it is only repeated to ask one question about everything, which is no failure.
    private bool _asksAgain;
    private Scope? _retried;
    // Consecutive runs that failed as a whole. Those in which only some files failed do not lengthen the backoff.
    private int _setbacks;
    private int _attempts;
    // Whether files failed whose names are unknown, and that are not tried again before the next full run.
    private bool _hasFailedFiles;
    // Whether the daemon stops, and its last run for changes has yet to begin.
    private bool _owesLast;

    public ScheduledJob Job => job;

    // Its runs ask without the lock: the changes are replaced as a whole.
    private MissedChanges Missed => field ??= new() { FindPending = () => Changes?.Scope };

    /// <summary>The destination that has its turns here; null when the runs are for all stores of the job.</summary>
    public string? Destination => destination;

    /// <summary>Stores that its runs change.</summary>
    public IReadOnlyList<string> Mutates { get; } = destination is null ? job.Mutates : [destination];

    /// <summary>Whether its runs use a store.</summary>
    public bool Uses(string store) => Mutates.Contains(store, StringComparer.Ordinal) || job.Reads.Contains(store, StringComparer.Ordinal);

    /// <summary>What its successful runs scanned since the jobs after this one were last started; null when none succeeded.</summary>
    public Scope? Completed { get; set; }

    /// <summary>Whether it waits for an absent store.</summary>
    public bool IsAwaiting => _awaits is not null;

    public JobHold Hold { get; set; } = hold;
    public JobSwitch Switch => Hold.Switch;
    public RunTrigger? Pending { get; private set; } = AtStart(job);
    public IReadOnlyList<StoreWatch> Watches { get; set; } = [];
    public Queue<RequestedRun> Requests { get; } = [];
    public ActiveRun? Running { get; private set; }
    public PendingChanges? Changes { get; private set; }
    public int Failures { get; private set; }
    public DateTimeOffset? LastStart { get; private set; }
    public DateTimeOffset? LastEnd { get; private set; }

    /// <summary>Whether it is due, for a reason that a new scheduler could not know.</summary>
    public bool IsOwed => Pending is not null || _afterReady is not null;

    /// <summary>Whether it waits for a store that another run changes.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether all its stores are watched and nothing was missed.</summary>
    public bool IsWatched => Watches.Count > 0 && Watches.All(watch => watch.IsHealthy);

    /// <summary>Whether there are changes that no run has saved or is saving, or some may have been missed.</summary>
    public bool IsBehind =>
        Changes is not null || _retry is not null || _changing is { Count: > 0 } || _hasFailedFiles
        || Watches.Any(watch => !watch.IsHealthy);

    /// <summary>Whether a run is running or due, for which the jobs after this one wait.</summary>
    public bool IsBusy(DateTimeOffset now) =>
        Running is not null || (Switch == JobSwitch.On && (Pending is not null || ((Changes is not null || _changing?.NextDue <= now) && _awaits is null)) && !(NotBefore > now));

    /// <summary>When it starts next by itself.</summary>
    /// <param name="now">The time.</param>
    /// <param name="isHeld">Whether a job it follows is busy, so that changes wait for its end.</param>
    public Due? NextDue(DateTimeOffset now, bool isHeld)
    {
        if (Switch != JobSwitch.On || Running is not null || Watches.Any(watch => !watch.WasTried)) return null;
        TurnBack(now);
        if (DueRule.Next(job, Situation(isHeld)) is not { } due) return null;
        return due with { At = OpenAfter(due.At, now) };
    }

    /// <summary>Called when the daemon stops: changes no longer wait.</summary>
    public void Finish() => _owesLast = true;

    /// <summary>The last run after <see cref="Finish"/>; null if there is none. A full scan is left to the next start.</summary>
    public Due? LastDue(DateTimeOffset now, bool isHeld)
    {
        var hasChanges = Pending is null && (Changes is { Scope.IsAll: false } || (Changes is null && _changing is { Count: > 0 }));
        var mayStart = Switch == JobSwitch.On && !isHeld && _awaits is null && !(NotBefore > now) && OpenAfter(now, now) <= now;
        return _owesLast && hasChanges && mayStart ? new Due(now, RunTrigger.Watch, false) : null;
    }

    private static RunTrigger? AtStart(ScheduledJob job)
    {
        if (job.IsOwed) return RunTrigger.After;
        return job.AtStart && !job.IsManual && job.After.Count == 0 ? RunTrigger.Boot : null;
    }

    // If the clock was set back, the job must not wait until the old time is reached again.
    private void TurnBack(DateTimeOffset now)
    {
        if (since > now) since = now;
        if (_lastFull > now) _lastFull = now;
        if (_afterReady > now) _afterReady = now;
        if (LastStart > now) LastStart = now;
        if (LastEnd > now) LastEnd = now;
        if (_changesFrom > now + _pace?.Interval) _changesFrom = now + _pace?.Interval;
        _changing?.TurnBack(now);
        if (Changes?.Last > now) Changes = Changes with { First = Changes.First < now ? Changes.First : now, Last = now };
    }

    /// <summary>Makes a full run due at once, regardless of earlier failures.</summary>
    public void Demand() => (Pending, Failures, _setbacks, _awaits, _attempts) = (RunTrigger.Command, 0, 0, null, 0);

    public void Changed(StoreChanges changes, DateTimeOffset now)
    {
        changes = changes with { Scope = changes.Scope.Without(job.Filters) };
        var scope = _changing?.Add(changes, now) ?? changes.Scope;
        foreach (var item in (changes.Scope.Items ?? []).Where(item => _pace is not null && _unsaved.Count < MaxUnsaved && changes.Files.ContainsKey(item.Path)))
            _unsaved.TryAdd(item.Path, now);
        // A file that was deleted before its run began needs none, while its deletion waits.
        if (changes is { Gone.Count: > 0, Scope.Items: { } reported } && scope.Items is { } ready)
            Changes = Changes?.Without(Scope.Of(reported.Except(ready).Where(item => !changes.Files.ContainsKey(item.Path))));
        if (scope.Items is not { Count: 0 }) Changes = PendingChanges.Add(Changes, scope, now);
        LeaveToRetry();
    }

    /// <summary>Called when a job that this one runs after has succeeded for all its destinations.</summary>
    public void Follow(ScheduledJob before, Scope scope, DateTimeOffset now)
    {
        // Paths are the same in both jobs only if they share a store.
        var sharesStore = before.Mutates.Concat(before.Reads).Intersect(job.Mutates.Concat(job.Reads), StringComparer.Ordinal).Any();
        var names = sharesStore ? scope : Scope.All;
        _afterScope = _afterScope is null ? names : PendingChanges.Union(_afterScope, names);
        _succeeded.Add(before.Name);
        if (job.After.All(_succeeded.Contains)) _afterReady ??= now;
    }

    public ActiveRun Begin(Due due, DateTimeOffset now, StartGroup? group, CancellationTokenSource cancel)
    {
        var waiting = _owesLast ? _changing?.TakeAll(now) : _pace is { Burst: 1 } ? _changing?.TakeAllowed(now) : _changing?.TakeForRun(now);
        if (waiting is { Items.Count: > 0 } quiet) Changes = PendingChanges.Add(Changes, quiet, now);
        _owesLast = false;
        var scope = ScopeOf(due, now);
        var taken = Changes;
        Changes = null;
        if (_retry is { } retry && (scope.IsAll || retry.At <= now)) (_retried, _retry) = (retry.Scope, null);
        if (scope.IsAll || due.Trigger == RunTrigger.After)
        {
            _succeeded.Clear();
            (_afterScope, _afterReady) = (null, null);
        }
        if (scope.IsAll) Pending = null;
        _changing?.Copying(scope, now);
        return Begin(new ActiveRun(new JobStart(job.Name, due.Trigger, scope)
        {
            Destination = destination, Group = group, FindChanges = FindChanges, Missed = Missed,
        }, now, taken, null, cancel));
    }

    // Called by the run, without the lock: the changes are replaced as a whole.
    private Scope? FindChanges(DateTimeOffset now) => Changes is { Scope.IsAll: false } changes && DueRule.Settled(job, changes) <= now ? changes.Scope : null;

    // Everything that is due is done by one run.
    private Scope ScopeOf(Due due, DateTimeOffset now)
    {
        if (due.IsFull) return Scope.All;
        var parts = new List<Scope>();
        if (due.Trigger == RunTrigger.After) parts.Add(_afterScope ?? Scope.All);
        if (Changes is { } changes) parts.Add(changes.Scope);
        if (_retry is { } retry && retry.At <= now) parts.Add(retry.Scope);
        return parts.Count == 0 ? Scope.All : parts.Aggregate(PendingChanges.Union);
    }

    public ActiveRun Begin(RequestedRun request, DateTimeOffset now, CancellationTokenSource cancel) =>
        Begin(new ActiveRun(new JobStart(job.Name, request.IsPlanOnly ? RunTrigger.Plan : RunTrigger.Command, request.Scope) { Destination = destination }, now, null, request, cancel));

    /// <summary>Called when the run has ended; null when it was cancelled.</summary>
    public void End(JobEnd? end, DateTimeOffset now)
    {
        var run = Running!;
        if (run.IsPlanOnly)
        {
            Running = null;
            return;
        }
        PlanRetry(end, now);
        if (end is { Waits: true })
        {
            // Jobs without a schedule do not start when a store is back.
            (Running, _awaits) = (null, job.IsManual ? null : end.Summary);
            return;
        }
        _awaits = null;
        if (end is { Succeeded: false, KeepsPace: true, Retry: null, IsExplained: false }) _hasFailedFiles = true;
        else if (end is { Succeeded: true } or { IsExplained: true } && run.Start.Scope.IsAll) _hasFailedFiles = false;
        if (end is { Succeeded: true } && run.Start.Scope.IsAll) Missed.ClearEarlier();
        if (end is { Succeeded: true } or { KeepsPace: true })
        {
            _changing?.Copied(now, _retry?.Scope ?? end.Retry);
            NoteSaved(run);
        }
        // A cancellation is not a failure. After the end of its time window, the job continues in the next one.
        if (end is { WasCancelled: true }) end = null;
        (Running, LastStart, LastEnd, _lastTrigger, _wasCancelled) = (null, run.Since, now, run.Start.Trigger, end is null);
        _changesFrom = _pace?.After(_changesFrom, run.Since);
        if (end is not null)
        {
            _lastEnd = end;
            Failures = end.Succeeded ? 0 : Failures + 1;
            _setbacks = end.Succeeded || end.KeepsPace ? 0 : _setbacks + 1;
        }
        if (end is { Succeeded: true } or { KeepsPace: true } or { Retry: not null }) return;
        if (job.Watches.Count == 0)
        {
            // Its next turn may be a day away. Whoever runs a job by hand sees that it failed.
            if (end is { NeedsApproval: false } && run.Start.Trigger != RunTrigger.Command) _retry ??= (run.Start.Scope, now + Backoff.After(_setbacks));
            return;
        }
        // The changes of the run still have to be processed.
        if (run.Start.Trigger == RunTrigger.Command && run.Taken is null) return;
        var left = run.Taken is { } taken ? PendingChanges.Union(taken.Scope, run.Start.Scope) : run.Start.Scope;
        Changes = Changes is { } later ? later with { Scope = PendingChanges.Union(later.Scope, left), First = run.Since } : new PendingChanges(left, run.Since, run.Since);
    }

    // What has changed again since the run began is saved as of then.
    private void NoteSaved(ActiveRun run)
    {
        var again = Unprocessed is { } scope ? ChangingFiles.Covered(scope, _unsaved.Keys).ToHashSet() : [];
        foreach (var path in ChangingFiles.Covered(run.Start.Scope, _unsaved.Keys))
        {
            if (!again.Contains(path)) _unsaved.Remove(path);
            else if (_unsaved[path] < run.Since) _unsaved[path] = run.Since;
        }
    }

    private void PlanRetry(JobEnd? end, DateTimeOffset now)
    {
        var retried = _retried;
        _retried = null;
        // A cancelled run did not answer whether the error is still there.
        if (end is null or { Waits: true } or { WasCancelled: true })
        {
            if (retried is not null) _retry = (_retry is { } other ? PendingChanges.Union(other.Scope, retried) : retried, now);
            return;
        }
        if (end.Retry is not { } failed)
        {
            if (_retry is null) _attempts = 0;
            return;
        }
        // Further errors do not postpone the attempt that is already planned.
        if (_retry is { } planned)
        {
            _retry = planned with { Scope = PendingChanges.Union(planned.Scope, failed) };
            _asksAgain &= end.NeedsApproval;
            return;
        }
        _asksAgain = end.NeedsApproval;
        _attempts = retried is null ? 1 : _attempts + 1;
        // A destination that cannot be used is tried again without end, a file only until the next full run.
        if (end.KeepsPace && _attempts >= job.MaxAttempts)
        {
            _hasFailedFiles = true;
            return;
        }
        _retry = (failed, now + Backoff.After(_attempts));
        LeaveToRetry();
    }

    // A file that failed and goes on changing is tried again when that is due, not at each change.
    private void LeaveToRetry()
    {
        if (_retry is not { } retry) return;
        Changes = Changes?.Without(retry.Scope);
        _changing?.Copying(retry.Scope, retry.At);
    }

    /// <summary>What is known of it now.</summary>
    public TurnActivity Describe(DateTimeOffset now)
    {
        // First, because it corrects the other times if the clock was set back.
        var next = NextDue(now, false);
        return new TurnActivity
        {
            Destination = destination,
            State = State,
            RunningSince = Running?.Since,
            Trigger = Running?.Start.Trigger ?? _lastTrigger,
            LastStart = LastStart,
            LastEnd = LastEnd,
            LastResult = LastResult,
            Summary = _awaits ?? (_wasCancelled ? null : _lastEnd?.Summary),
            Failures = Failures,
            NextDue = next?.At,
            NextRescan = NextRescan(now),
            IsWatching = Watches.Count == 0 ? null : IsWatched,
            WatchTrouble = Watches.FirstOrDefault(watch => !watch.IsHealthy) is { } broken ? $"{broken.Store}: {broken.Trouble ?? "not watched yet"}" : null,
            IsWatchStarting = Watches.All(watch => watch.IsHealthy || watch.Trouble is null || !watch.WasTried),
            WaitingFiles = WaitingFiles(now),
            Dirty = Unprocessed is { IsAll: true } ? -1 : (Unprocessed?.Items!.Count ?? 0) + (_changing?.Count ?? 0),
        };
    }

    // What waits for an absent store was not promised before it is back.
    private WaitingFileStatus[] WaitingFiles(DateTimeOffset now) =>
        _changing is null || _awaits is not null ? [] : _changing.Waiting.Select(AtPace).OrderBy(file => file.Since).Take(MaxWaitingShown).Select(file => Describe(file, OpenAfter(file.Due, now))).ToArray();

    private WaitingFile AtPace(WaitingFile file) => file with
    {
        Since = _unsaved.TryGetValue(file.Path, out var since) && since < file.Since ? since : file.Since,
        Due = _changesFrom > file.Due ? _changesFrom.Value : file.Due,
    };

    // A job starts no run before its time window opens.
    private DateTimeOffset OpenAfter(DateTimeOffset due, DateTimeOffset now)
    {
        var open = job.Windows.NextOpen(due > now ? due : now);
        return open > now && open > due ? open : due;
    }

    // Paused and stopped jobs, and those that wait after a failure, do not start on changes.
    private DateTimeOffset? NextRescan(DateTimeOffset now) =>
        IsWatched && Switch == JobSwitch.On && Running is null && !(NotBefore > now) ? DueRule.Full(job, Situation(true)) : null;

    private static WaitingFileStatus Describe(WaitingFile file, DateTimeOffset due) => new()
    {
        Path = file.Path.ToString(),
        PathB64 = file.Path.Utf8 is null ? Convert.ToBase64String(file.Path.Bytes) : null,
        Bytes = file.Size,
        CopiedUntil = file.Since,
        Due = due,
    };

    private Scope? Unprocessed => (Changes, _retry) switch
    {
        ({ } changes, { } retry) => PendingChanges.Union(changes.Scope, retry.Scope),
        ({ } changes, null) => changes.Scope,
        (null, { } retry) => retry.Scope,
        _ => null,
    };

    private JobSituation Situation(bool isHeld) => new()
    {
        Since = since,
        LastFull = _lastFull,
        Pending = Pending,
        Cron = CronAfter(_lastFull ?? (job.LastRun < since ? job.LastRun.Value : since)),
        IsWatched = IsWatched,
        // The full run after the store is back includes the changes.
        Changes = isHeld || _awaits is not null ? null : Changes,
        Waiting = isHeld || _awaits is not null ? null : _changing?.NextDue,
        Retry = isHeld || _awaits is not null || _retry is not { } retry ? null : (retry.At, retry.Scope.IsAll),
        AfterReady = _afterReady,
        ChangesFrom = _changesFrom,
        NotBefore = NotBefore,
    };

    private Backoff Backoff => new(job.Backoff, TimeSpan.FromHours(1));

    private DateTimeOffset? NotBefore => _setbacks > 0 && LastEnd is { } end ? end + Backoff.After(_setbacks) : null;

    private ActiveRun Begin(ActiveRun run)
    {
        Running = run;
        IsBlocked = false;
        if (run.Start.Scope.IsAll && !run.IsPlanOnly) _lastFull = run.Since;
        return run;
    }

    private DateTimeOffset? CronAfter(DateTimeOffset from)
    {
        if (job.Cron is null) return null;
        if (_cron is not { } known || known.From != from) _cron = known = (from, job.Cron.Next(from, job.Zone));
        return known.Next;
    }

    private TurnState State
    {
        get
        {
            if (_awaits is not null) return TurnState.Waiting;
            if (Failures > 0) return _lastEnd is { NeedsApproval: true } ? TurnState.NeedsApproval : TurnState.Failing;
            if (_retry is not null && !_asksAgain) return TurnState.Failing;
            return IsBlocked ? TurnState.Waiting : TurnState.Idle;
        }
    }

    private RunResult? LastResult
    {
        get
        {
            if (LastEnd is null) return null;
            if (_wasCancelled) return RunResult.Cancelled;
            if (_lastEnd is { Succeeded: true }) return RunResult.Succeeded;
            return _lastEnd is { NeedsApproval: true } ? RunResult.NeedsApproval : RunResult.Failed;
        }
    }
}
