using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>What a run of a job to one of its destinations has to do.</summary>
/// <param name="Job">The job.</param>
/// <param name="Destination">The store that is changed or checked.</param>
/// <param name="Trigger">What started the run.</param>
/// <param name="Scope">The part of the stores that is scanned.</param>
internal sealed record RunOrder(JobConfig Job, string Destination, RunTrigger Trigger, Scope Scope)
{
    /// <summary>Whether nothing is changed.</summary>
    public bool IsPlanOnly { get; init; }

    /// <summary>Whether file systems that are missing in the source are gone for good.</summary>
    public bool MountsAreGone { get; init; }

    /// <summary>Whether somebody wants recent trash, or the oldest versions of a backup, to make room for new files.</summary>
    public bool MakesRoom { get; init; }

    /// <summary>The source, if other destinations read it at the same time; null to open it for this run alone.</summary>
    public SourceShare? Source { get; init; }

    /// <summary>Returns what has changed since the run began; null when nobody watches the source.</summary>
    public Func<DateTimeOffset, Scope?>? FindChanges { get; init; }

    /// <summary>Tells whether the source has changes that the run did not take; null when nobody knows.</summary>
    public Func<bool>? IsBehind { get; init; }

    /// <summary>Called when the run starts; optional.</summary>
    public RunBegun? Begun { get; init; }

    /// <summary>When the first attempt began, by the clock of leases: parts that were done since are not done again. Null for a first attempt.</summary>
    public long? Began { get; init; }

    /// <summary>Whether the run only helps other nodes with parts that are still to be done.</summary>
    public bool IsHelp { get; init; }

    /// <summary>The part of the destination that is changed; null for all of it.</summary>
    public PartClaim? Claim { get; init; }
}

/// <summary>One run of a job to one of its destinations: hooks, stores, engine, trash, versions, hooks, event.</summary>
internal sealed class DestinationRun(RunParts parts, RunOrder order)
{
    private const int RunsRead = 50;
    private readonly JobConfig _job = order.Job;
    private Scope? _seen;

    /// <summary>Makes the run.</summary>
    /// <returns>How it ended. Errors of stores are recorded in it.</returns>
    public Task<RunRecord> RunAsync(CancellationToken cancellation) =>
        parts.Turns?.RunAsync(order.Destination, () => RunNowAsync(cancellation), cancellation) ?? RunNowAsync(cancellation);

    private async Task<RunRecord> RunNowAsync(CancellationToken cancellation)
    {
        var run = new RunRecord
        {
            Id = parts.Ids.Next(),
            Job = _job.Name,
            Kind = _job.KindInfo.RecordedName,
            Source = SourceName(),
            Destination = order.Destination,
            Trigger = order.IsPlanOnly ? RunTrigger.Plan : order.Trigger,
            Started = parts.Time.GetUtcNow(),
            WasFull = order.Scope.IsAll,
        };
        if (order.IsPlanOnly) return await RecordErrorsAsync(run, () => MakeAsync(run, cancellation), cancellation);
        // A hook before the run may mount the missing disk.
        var mayBeMounted = parts.Hooks?.HasBefore(_job) ?? false;
        if (order.Trigger != RunTrigger.Command && !mayBeMounted && parts.Failures.Unmade(run) is { } waiting) return waiting;
        return await ReportAsync(run, () => RecordErrorsAsync(run, async () =>
        {
            // Hooks may mount the stores, so they are called before the stores are opened.
            if (parts.Hooks is not null) await parts.Hooks.BeforeAsync(_job, run, cancellation);
            return await MakeAsync(run, cancellation);
        }, cancellation), cancellation);
    }

    /// <summary>Applies the plan of a waiting run.</summary>
    public Task<RunRecord> ApproveAsync(RunRecord waiting, CancellationToken cancellation)
    {
        parts.Reporter?.Approved(waiting);
        return ReportAsync(waiting, async () =>
        {
            if (parts.Hooks is not null) await parts.Hooks.BeforeAsync(_job, waiting, cancellation);
            if (SourceRemoval.IsOne(_job, waiting))
                return await RecordErrorsAsync(waiting, async () => await parts.Removal.ApproveAsync(_job, waiting, await parts.Archiving.SelectAsync(_job, cancellation), cancellation), cancellation);
            if (parts.Runners.GetValueOrDefault(_job.Kind) is { } special)
                return await RecordErrorsAsync(waiting, () => special(_job, waiting.Approved(), cancellation), cancellation);
            return await ApplyPlanAsync(waiting, cancellation);
        }, cancellation);
    }

    // It is interrupted when a store that it uses is released, and continues when the store is back.
    private async Task<RunRecord> MakeAsync(RunRecord run, CancellationToken cancellation)
    {
        using var use = parts.Stores.Releases.Use([run.Source, run.Destination], cancellation);
        try
        {
            var ended = await MakeOnceAsync(run, use.Cancellation);
            return ended.State == RunState.Cancelled && use.IsInterrupted ? await parts.Failures.EndedAsync(ended with { State = RunState.Failed }, cancellation) : ended;
        }
        catch (OperationCanceledException) when (use.IsInterrupted) { return await parts.Failures.EndedAsync(run with { State = RunState.Failed }, cancellation); }
    }

    private Task<RunRecord> MakeOnceAsync(RunRecord run, CancellationToken cancellation)
    {
        if (_job is { Part: null, Parts: > 1 } && !order.IsPlanOnly) return new DividedRun(parts, order).RunAsync(run, cancellation);
        if (_job.MovesFiles) return ArchiveAsync(run, cancellation);
        if (_job is { Kind: JobKind.Verify or JobKind.RestoreDrill, Store: not null, Part: null } && !order.IsPlanOnly)
            return CheckStoreAsync(run, cancellation);
        return MakeOwnAsync(run, cancellation);
    }

    private Task<RunRecord> MakeOwnAsync(RunRecord run, CancellationToken cancellation) =>
        parts.Runners.GetValueOrDefault(_job.Kind) is { } special ? special(_job, run, cancellation) : CompareAsync(run, cancellation);

    // A store can have what a job of this machine copied, copies of other nodes' data, or both.
    private async Task<RunRecord> CheckStoreAsync(RunRecord run, CancellationToken cancellation)
    {
        var ended = parts.CheckCopies is null ? null : await parts.CheckCopies(_job, OwnAsync, order.Destination, cancellation);
        return ended ?? await MakeOwnAsync(run, cancellation);

        async Task<RunRecord> OwnAsync()
        {
            if (parts.Requests.FindWriter(_job, order.Destination) is { } writer && parts.Archiving.HasSource(writer))
                return await MakeOwnAsync(run, cancellation);
            await parts.State.Runs.BeginAsync(run, cancellation);
            return run with { State = RunState.Succeeded };
        }
    }

    // First the data of this machine, then its copies of other nodes' data.
    private async Task<RunRecord> ArchiveAsync(RunRecord run, CancellationToken cancellation)
    {
        var hasSource = parts.Archiving.HasSource(_job);
        if (!hasSource) await parts.State.Runs.BeginAsync(run, cancellation);
        run = hasSource ? await CompareAsync(run, cancellation) : run with { State = order.IsPlanOnly ? RunState.Planned : RunState.Succeeded };
        if (run.State is not (RunState.Planned or RunState.Succeeded or RunState.Partial or RunState.Refused)) return run;
        try { run = parts.ArchiveCopies is null ? run : await parts.ArchiveCopies(_job, order.Destination, run, cancellation); }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            if (run.State != RunState.Refused) run = run with { State = RunState.Cancelled, Message = "cancelled; the next run continues from there" };
        }
        run = run with { Ended = parts.Time.GetUtcNow(), Message = run.Message ?? (hasSource ? null : $"this machine has no data of the share '{_job.From}'") };
        await parts.State.Runs.UpdateAsync(run, CancellationToken.None);
        return run;
    }

    private async Task<RunRecord> CompareAsync(RunRecord run, CancellationToken cancellation)
    {
        await using var stores = await OpenAsync(run, cancellation);
        // A check, or a job that had 'parts' before. One machine after the other continues it, always with complete runs.
        if (_job.Part is null && !order.IsPlanOnly && parts.Requests.PartsOf(_job, stores.Destination.Facts) is > 1 and var count)
            return await new DividedRun(parts, order with { Job = _job.IsReadOnly ? _job.InParts(count) : _job, Scope = Scope.All, FindChanges = null }).RunAsync(run with { WasFull = true }, cancellation);
        var selects = await parts.Archiving.SelectAsync(_job, cancellation);
        var clock = ClockFinding.Of(await parts.State.Runs.TimeAsync(run.Started, cancellation));
        var request = await BuildAsync(run, stores, order.Scope, selects, cancellation) with
        {
            PlanOnly = order.IsPlanOnly,
            MountsAreGone = order.MountsAreGone,
            MayEmptyRecent = order.MakesRoom,
            FindChanges = order.FindChanges is null || _job.KindInfo.RemovesSource ? null : token => FindChangesAsync(run, stores, token),
            IsBehind = order.IsBehind,
            MayBeEmpty = await MayBeEmptyAsync(run, cancellation),
            Question = order.IsPlanOnly || _job.IsReadOnly ? null : await Questions.FindLatestAsync(parts.State, run.Job, stores.Destination.Facts, cancellation),
            Noted = [.. clock, .. await WholeFileRenewal.FindAsync(_job, stores.Destination, run.Started, cancellation)],
        };
        if (_job.KindInfo.ChecksAnotherJob && parts.CheckKept is { } checkKept)
        {
            var writer = parts.Requests.WriterOf(_job, run.Destination);
            var check = new CheckedRun(request, writer, parts.Stores, parts.Requests.OtherDestinations(writer, run.Destination));
            request = request with { CheckKept = (pair, findings, token) => checkKept(check, pair, findings, token) };
        }
        using var shown = parts.Live.Begin(run, request.Progress);
        order.Begun?.Invoke(run, request.Progress);
        if (RestoresOf(stores) is { } restores)
        {
            var isUnfinished = !order.IsPlanOnly && await restores.WaitAsync(request.Progress, cancellation);
            request = request with { FindRestore = restores.CheckAsync, MayStream = request.MayStream && !isUnfinished };
        }
        var ended = await parts.Failures.EndedAsync(await RunEngineAsync(request, cancellation), cancellation);
        await SettleChecksAsync(ended, order.Scope, cancellation);
        if (ended.State == RunState.Refused) await Questions.KeepLatestAsync(parts.State, ended, cancellation);
        if (order.IsPlanOnly) return await parts.Removal.PlanAsync(_job, ended, stores.Destination, selects, cancellation);
        // A failed run without a plan did not pass the checks of its stores: their trash is left alone.
        if (ended.StoreAbsent || (ended.State == RunState.Failed && ended.PlanDigest is null)) return ended;
        await RecordRoomAsync(request, ended, cancellation);
        var freed = await parts.Retention.ThinAsync(_job, ended, stores.Destination, cancellation) + await parts.Reduction.AfterAsync(_job, ended, stores.Destination, cancellation);
        await parts.Trash.AfterAsync(_job, ended with { Trashed = ended.Trashed - freed }, stores.Destination, cancellation);
        await parts.Retention.AfterAsync(_job, stores.Destination, (ended.Trashed ?? 0) - freed, cancellation);
        await parts.Renewal.AfterAsync(_job, stores.Source, stores.Destination, cancellation);
        return await RemoveArchivedAsync(ended, selects, clock.Any(finding => finding.Severity == Severity.Warning), cancellation);
    }

    private SourceRestores? RestoresOf(OpenedStores stores) =>
        stores.Source is { } source && !_job.IsReadOnly ? new SourceRestores(parts.Stores, source, parts.Time) : null;

    // A store that is over its quota takes not even the record of its writer. What has expired must go all the same.
    private async Task<RunRecord> RunEngineAsync(RunRequest request, CancellationToken cancellation)
    {
        try { return await parts.Engine.RunAsync(request, cancellation); }
        catch (StoreException e) when (e.Fault == StoreFault.Full && !order.IsPlanOnly)
        {
            await parts.Trash.AfterAsync(_job, request.Run, request.Destination, cancellation);
            await parts.Retention.AfterAsync(_job, request.Destination, 0, cancellation);
            throw;
        }
    }

    /// <summary>Removes archived files from the source.</summary>
    /// <returns>The run that people have to know of: the one that removed files, if it asks or could not remove all of them.</returns>
    private async Task<RunRecord> RemoveArchivedAsync(RunRecord copied, Func<TreePath, bool>? selects, bool hasJumped, CancellationToken cancellation)
    {
        var (removed, left) = await parts.Removal.AfterAsync(_job, copied, selects, hasJumped, cancellation);
        if (removed is not null && parts.Reporter is not null) await parts.Reporter.Begin(removed).EndAsync(removed);
        if (removed is not null && removed.State != RunState.Succeeded) return removed;
        if (removed is null && left is null) return copied;
        copied = copied with { Message = string.Join("; ", new[] { copied.Message, removed?.Message, left }.OfType<string>()) };
        await parts.State.Runs.UpdateAsync(copied, cancellation);
        return copied;
    }

    private async ValueTask<RunRequest?> FindChangesAsync(RunRecord run, OpenedStores stores, CancellationToken cancellation)
    {
        var changes = order.FindChanges!(parts.Time.GetUtcNow());
        if (changes is null || changes == _seen) return null;
        if (RestoresOf(stores) is { } restores && await restores.CheckAsync([], cancellation) is not null) return null;
        _seen = changes;
        return await BuildAsync(run, stores, changes, null, cancellation);
    }

    private async Task<RunRecord> ApplyPlanAsync(RunRecord waiting, CancellationToken cancellation)
    {
        if (_job.MovesFiles && (!parts.Archiving.HasSource(_job) || await parts.State.Runs.PendingAsync(waiting.Id, cancellation).AnyAsync(step => step is { Kind: OperationKind.Check, Baseline: null }, cancellation)))
            throw new JobException($"this plan cannot be applied, because what is removed is checked again first; run: holdfast run {_job.Name}");
        await Questions.TakePlanAsync(parts.State, waiting, cancellation);
        await using var stores = await OpenAsync(waiting, cancellation);
        var request = await BuildAsync(waiting.Approved(), stores, Scope.All, null, cancellation) with
        {
            MayEmptyRecent = waiting.Reasons.HasFlag(RunReasons.RecentTrash),
        };
        using var shown = parts.Live.Begin(request.Run, request.Progress);
        order.Begun?.Invoke(request.Run, request.Progress);
        var ended = await parts.Engine.ApplyPlanAsync(request, cancellation);
        if (ended.State is RunState.Succeeded or RunState.Partial) await Questions.AnswerAsync(parts.State, ended, cancellation);
        if (waiting.Reasons.HasFlag(RunReasons.UnfinishedRestore) && RestoresOf(stores) is { } restores)
            await restores.AbandonAsync(cancellation);
        await SettleChecksAsync(ended, Scope.All, cancellation);
        await RecordRoomAsync(request, ended, cancellation);
        return ended;
    }

    private static Task RecordRoomAsync(RunRequest request, RunRecord ended, CancellationToken cancellation) =>
        request.Room is RoomMaker room && ended.State is RunState.Succeeded or RunState.Partial or RunState.Refused
            ? room.WriteCatalogsAsync(cancellation)
            : Task.CompletedTask;

    private async Task<OpenedStores> OpenAsync(RunRecord run, CancellationToken cancellation)
    {
        var shared = order.Source is null ? null : await order.Source.OpenAsync(cancellation);
        var before = shared?.Before ?? await StoresBefore.ReadAsync(parts.State.Stores, cancellation);
        var own = run.Source is null || shared is not null ? null : await parts.Stores.OpenSourceAsync(run.Source, _job, cancellation);
        IStore? destination = null;
        try
        {
            destination = await parts.Stores.OpenAsync(run.Destination, _job, writable: !_job.IsReadOnly, cancellation);
            parts.Failures.Check(before, own is null ? [destination] : [own, destination]);
            return new OpenedStores(shared?.Store ?? own, destination, before, own);
        }
        catch
        {
            if (destination is not null) await destination.DisposeAsync();
            if (own is not null) await own.DisposeAsync();
            throw;
        }
    }

    private async Task<RunRequest> BuildAsync(RunRecord run, OpenedStores stores, Scope scope, Func<TreePath, bool>? selects, CancellationToken cancellation)
    {
        var doubtful = _job.KindInfo.ChecksAnotherJob
            ? await parts.Checks.DoubtfulAsync(parts.Requests.WriterOf(_job, run.Destination).Name, run.Destination, cancellation)
            : null;
        return parts.Requests.Build(_job, run, stores.Source, stores.Destination, stores.Before, scope, doubtful, selects) with
        {
            Overlapping = order.IsPlanOnly ? [] : await parts.OverlappingJobs.FindAsync(_job, run.Destination, cancellation),
            Claim = order.Claim,
            HasPins = _job.HasPins,
            Room = _job.WritesDestinations ? parts.RoomMakers(_job, run, stores.Destination) : null,
        };
    }

    // A job without a source to check fails when its request is built, which records the reason.
    private string? SourceName()
    {
        try { return parts.Requests.SourceOf(_job, order.Destination); }
        catch (JobException) { return _job.From; }
    }

    // An approved run that neither removed nor replaced anything can only have been refused for an empty source.
    private async ValueTask<bool> MayBeEmptyAsync(RunRecord run, CancellationToken cancellation)
    {
        // It may have removed all files itself, and changes nothing in the destination because some are missing.
        if (_job.KindInfo.RemovesSource) return true;
        var earlier = await parts.State.Runs.ListAsync(run.Job, RunsRead, cancellation);
        var before = earlier.FirstOrDefault(old => old.Destination == run.Destination && old is { WasFull: true, IsPlanOnly: false });
        return before is { State: RunState.Succeeded, ApprovedDigest: not null, Tally: { Removes: 0, Replaces: 0 } };
    }

    private async ValueTask SettleChecksAsync(RunRecord ended, Scope scope, CancellationToken cancellation)
    {
        var hasCopied = ended.State is RunState.Succeeded or RunState.Partial || ended is { State: RunState.Refused, Tally.Done: > 0 };
        if (_job.WritesDestinations && hasCopied) await parts.Checks.SettleAsync(ended, scope, cancellation);
    }

    // A store could not be opened or failed during the run. The run records it, and other destinations continue.
    private async Task<RunRecord> RecordErrorsAsync(RunRecord run, Func<Task<RunRecord>> body, CancellationToken cancellation)
    {
        try { return await body(); }
        catch (Exception e) when (e is StoreException or JobException or ConfigException) { return await parts.Failures.FailedAsync(run, e, cancellation); }
    }

    // Whatever becomes of a run: hooks after it are called, and its end is published.
    private async Task<RunRecord> ReportAsync(RunRecord run, Func<Task<RunRecord>> body, CancellationToken cancellation)
    {
        var report = parts.Reporter?.Begin(run);
        var ended = run;
        try
        {
            return ended = await body();
        }
        catch (Exception e)
        {
            var isCancelled = e is OperationCanceledException && cancellation.IsCancellationRequested;
            ended = run with { State = isCancelled ? RunState.Cancelled : RunState.Failed, Ended = parts.Time.GetUtcNow(), Message = ErrorText.Of(e) };
            throw;
        }
        finally
        {
            if (parts.Hooks is not null) ended = await CallHooksAfterAsync(parts.Hooks, ended);
            if (report is not null) await report.EndAsync(ended);
        }
    }

    // An error of a hook after the run is part of how the run ended.
    private async ValueTask<RunRecord> CallHooksAfterAsync(HookRunner hooks, RunRecord ended)
    {
        if (await hooks.AfterAsync(_job, ended) is not { } problem) return ended;
        ended = ended with
        {
            Reasons = ended.Reasons | RunReasons.HookError,
            Message = ended.Message is null ? problem : $"{ended.Message}; {problem}",
        };
        if (await parts.State.Runs.FindAsync(ended.Id, CancellationToken.None) is { } recorded)
        {
            recorded = recorded with { Reasons = recorded.Reasons | RunReasons.HookError, Message = ended.Message };
            await parts.State.Runs.UpdateAsync(recorded, CancellationToken.None);
        }
        return ended;
    }

    private sealed record OpenedStores(IStore? Source, IStore Destination, StoresBefore Before, IStore? Own) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Destination.DisposeAsync();
            if (Own is not null) await Own.DisposeAsync();
        }
    }
}
