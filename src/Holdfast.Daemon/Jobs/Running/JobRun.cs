using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// One run of a job to one destination. It does what all kinds have in common: hooks, absent stores, lock, progress,
/// errors and events. The <see cref="IJobKind"/> does the work.
/// </summary>
internal sealed class JobRun(RunServices services, RunOrder order)
{
    private readonly Stack<IStore> _opened = new();
    private (IStore Store, IAsyncDisposable Lock)? _locked;
    private string? _hookErrors;
    private IDisposable? _shown;
    private RunRecord? _ended;

    public RunServices Services => services;

    public RunOrder Order => order;

    public JobConfig Job => order.Job;

    public RunLifecycle Lifecycle { get; } =
        order.Approved is { } waiting
            ? RunLifecycle.Approve(services.State, waiting, services.Time)
            : new RunLifecycle(services.State, NewRecord(services, order), services.Time);

    /// <summary>The run as far as it has come.</summary>
    public RunRecord Record => Lifecycle.Run;

    /// <summary>Shown to users. The watchdog cancels a run whose progress does not change.</summary>
    public RunProgress Progress { get; } = new();

    /// <summary>A run that followed this one and needs attention. It is the result in place of this one.</summary>
    public RunRecord? FollowUp { get; set; }

    private SharedHooks? Shared => services.Options.Hooks?.HasShared(Job) == true ? order.Source?.Hooks : null;

    /// <summary>Makes the run.</summary>
    /// <returns>How it ended. Errors of stores and of the configuration are recorded in it.</returns>
    public static async Task<RunRecord> RunAsync(RunServices services, RunOrder order, CancellationToken cancellation)
    {
        // Files that a run does not look at would stay those of an earlier moment.
        var scope = order.Job.SourceSnapshot == SourceSnapshotRule.Required ? Scope.All : order.Scope;
        var checks = new CheckFindings(services.State);
        order = order with
        {
            Job = order.Approved is null ? WithEditedFilters(services, order.Job) : order.Job,
            Scope = await checks.WithDamageAsync(scope, order.Job.Name, order.Destination, cancellation),
        };
        var run = await (services.Options.Turns?.RunAsync(order.Destination, NowAsync, cancellation) ?? NowAsync());
        var hasSaved =
            order is { Job.Parts: 1, IsPlanOnly: false, Approved: null }
            && SyncStateExport.Covers(services.Config, order.Job);
        if (services.Options.SyncStateExport is { } records && hasSaved && run.State != RunState.Waiting)
            await records.AfterAsync(order.Job, run.Id, cancellation);
        return run;

        async Task<RunRecord> NowAsync()
        {
            if (order.IsPlanOnly || order.Job.To.Count < 2 || services.Options.Hooks is not { } hooks)
                return await StartAsync();
            if (order.Source is { } share && hooks.HasShared(order.Job))
                return await hooks.InTurnAsync(order.Job, share.Hooks, StartAsync, cancellation);
            if (!hooks.HasBefore(order.Job))
                return await StartAsync();
            // Each run reads the source as its own hooks have prepared it.
            if (order.Source is not null)
                await order.Source.DisposeAsync();
            order = order with { Source = null };
            return await hooks.InTurnAsync(order.Job, order.Destination, StartAsync, cancellation);
        }

        Task<RunRecord> StartAsync() => new JobRun(services, order).ReportAsync(cancellation);
    }

    // The daemon as a whole takes them up only when its runs have ended.
    private static JobConfig WithEditedFilters(RunServices services, JobConfig job) =>
        job.Filters == services.Config.FindJob(job.Name)?.Filters
        && services.Options.FindEdited()?.FindJob(job.Name) is { } edited
            ? job with
            {
                Filters = edited.Filters,
            }
            : job;

    /// <summary>Shows the progress of the run, and records that it is running.</summary>
    public ValueTask BeginAsync(CancellationToken cancellation)
    {
        Show();
        return Lifecycle.BeginAsync(cancellation);
    }

    /// <summary>Shows the progress of a run that is recorded later.</summary>
    public void Show()
    {
        if (_shown is not null)
            return;
        _shown = services.Live.Begin(Record, Progress);
        order.Begun?.Invoke(Record, Progress);
    }

    /// <summary>
    /// Begins or continues a run whose remaining work is done by other runs, which show their own progress. A question
    /// stays open whatever happens to them.
    /// </summary>
    public async ValueTask BeginNestedAsync(CancellationToken cancellation)
    {
        Hide();
        await Lifecycle.BeginAsync(cancellation);
        if (Record.State != RunState.Refused)
            Lifecycle.Run = Record with { Ended = null };
    }

    /// <summary>Closes a store at the end of the run.</summary>
    public IStore Own(IStore store)
    {
        _opened.Push(store);
        return store;
    }

    /// <summary>Opens a store until the end of the run.</summary>
    /// <exception cref="StoreException">It is absent, or another one is in its place.</exception>
    public async Task<IStore> OpenAsync(string name, bool writable, CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(services.State.Stores, cancellation);
        var store = Own(await services.Stores.OpenAsync(name, Job, writable, cancellation));
        StorePresence.Check(before, store.Facts);
        return store;
    }

    /// <summary>Opens the destination, begins the run, and locks the destination unless the run only plans.</summary>
    /// <exception cref="StoreException">It is absent, another one is in its place, or it is in use.</exception>
    public async Task<IStore> LockDestinationAsync(CancellationToken cancellation)
    {
        var store = await OpenAsync(order.Destination, writable: !order.IsPlanOnly, cancellation);
        await LockAsync(store, cancellation);
        return store;
    }

    /// <summary>The same for a destination that is already open.</summary>
    public async Task LockAsync(IStore destination, CancellationToken cancellation)
    {
        await BeginAsync(cancellation);
        if (order.IsPlanOnly)
            return;
        _locked = (destination, await StoreLocking.LockAsync(destination, cancellation));
        await services.State.Stores.SaveAsync(
            KnownStore.Of(destination.Facts, services.Time.GetUtcNow()),
            cancellation
        );
    }

    /// <summary>Records the result before the kind returns, for maintenance that depends on it.</summary>
    /// <returns>The result; cancelled if the run failed because a removable store went away.</returns>
    public async Task<RunRecord> EndAsync(RunRecord result, CancellationToken cancellation)
    {
        if (!ReferenceEquals(result, _ended))
            _ended = await services.Failures.EndedAsync(await Lifecycle.EndAsync(result), cancellation);
        return _ended;
    }

    /// <summary>Adds a note about what followed the run to its result. The history does not get it.</summary>
    public RunRecord WithNote(string? note) => _ended = _ended!.WithNote(note);

    private static RunRecord NewRecord(RunServices services, RunOrder order) =>
        new()
        {
            Id = services.Ids.Next(),
            Job = order.Job.Name,
            Kind = order.Job.KindInfo.RecordedName,
            Source = services.Requests.FindSource(order.Job, order.Destination),
            Destination = order.Destination,
            Trigger = order.IsPlanOnly ? RunTrigger.Plan : order.Trigger,
            Started = services.Time.GetUtcNow(),
            WasFull = order.Scope.IsAll,
        };

    // Whatever becomes of the run, the hooks after it are called and its end is published.
    private async Task<RunRecord> ReportAsync(CancellationToken cancellation)
    {
        if (order.IsPlanOnly)
            return await RecordErrorsAsync(null, cancellation);
        var (hooks, reporter) = (services.Options.Hooks, services.Options.Reporter);
        // A hook before the run may mount the missing disk.
        var mayWait = order.Trigger != RunTrigger.Command && hooks?.HasBefore(Job) != true;
        if (order.Approved is { } approved)
            reporter?.Approved(approved);
        else if (mayWait && services.Failures.Unmade(Record) is { } waiting)
            return waiting;

        var report = reporter?.Begin(Record);
        var result = Record;
        try
        {
            result = await RecordErrorsAsync(hooks, cancellation);
        }
        catch (Exception e)
        {
            result = Lifecycle.ResultOf(e, cancellation);
            throw;
        }
        finally
        {
            var after = hooks is null
                ? null
                : await (Shared?.AfterAsync(hooks, Job, result) ?? hooks.AfterAsync(Job, result));
            if (RunResults.Join(_hookErrors, after) is { } problem)
                result = await AddHookErrorAsync(result, problem);
            if (report is not null)
                await report.EndAsync(result);
        }
        return result;
    }

    private async Task<RunRecord> RecordErrorsAsync(HookRunner? hooks, CancellationToken cancellation)
    {
        try
        {
            // Hooks may mount the stores, so they are called before the stores are opened.
            if (hooks is not null)
                _hookErrors = await (
                    Shared?.BeforeAsync(hooks, Job, Record, cancellation)
                    ?? hooks.BeforeAsync(Job, Record, cancellation)
                );
            var ended = await WorkAsync(cancellation);
            return FollowUp ?? ended;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw;
        }
        // An approved run that could not begin keeps waiting.
        catch (Exception e) when (Lifecycle.HasBegun || !Lifecycle.IsApproved)
        {
            var failed = await services.Failures.FailedAsync(Record, e, cancellation);
            // After these, other destinations and jobs continue.
            if (e is StoreException or JobException or ConfigException)
                return failed;
            throw;
        }
    }

    // The run is interrupted when one of its stores is released, and continues when the store is back.
    private async Task<RunRecord> WorkAsync(CancellationToken cancellation)
    {
        using var use = services.Stores.Releases.Use(
            [.. SourceList.StoresOf(Record.Source), Record.Destination],
            cancellation
        );
        var (kind, token) = (services.Options.Kinds(Job.Kind), use.Cancellation);
        try
        {
            var ended = await EndAsync(await Lifecycle.RunAsync(() => kind.RunAsync(this, token), token), cancellation);
            // Cleaning takes the lock itself.
            if (await UnlockAsync() is { } store && ended.IsApplied && Job.KindInfo.Settings.Contains("trash"))
                await services.Trash.AfterAsync(Job, ended, store, token);
            if (ended.State != RunState.Cancelled || !use.IsInterrupted)
                return ended;
        }
        catch (OperationCanceledException) when (use.IsInterrupted && (Lifecycle.HasBegun || !Lifecycle.IsApproved))
        {
            // Handled like a run that has noticed the cancellation itself.
        }
        finally
        {
            Hide();
            await UnlockAsync();
            while (_opened.TryPop(out var store))
                await store.DisposeAsync();
        }
        return await services.Failures.EndedAsync(Record with { State = RunState.Failed }, cancellation);
    }

    private async ValueTask<IStore?> UnlockAsync()
    {
        if (_locked is not var (store, held))
            return null;
        _locked = null;
        await held.DisposeAsync();
        return store;
    }

    private void Hide()
    {
        _shown?.Dispose();
        _shown = null;
    }

    private async Task<RunRecord> AddHookErrorAsync(RunRecord result, string problem)
    {
        if (await services.State.Runs.FindAsync(result.Id, CancellationToken.None) is { } recorded)
            await RunLifecycle.AmendAsync(services.State.Runs, WithError(recorded));
        return WithError(result);

        RunRecord WithError(RunRecord run) =>
            run.WithNote(problem) with
            {
                Reasons = run.Reasons | RunReasons.HookError,
            };
    }
}
