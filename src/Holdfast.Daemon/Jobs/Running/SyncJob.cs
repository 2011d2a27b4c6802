using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>The open stores of a run, and what was recorded of them before.</summary>
internal sealed record SyncStores(IStore? Source, IStore Destination, StoresBefore Before);

/// <summary>
/// The work of all kinds that have a planner: opens the stores, runs the <see cref="SyncEngine"/>, and then maintains
/// trash and versions.
/// </summary>
/// <param name="adjust">Changes the request for the engine; optional.</param>
internal sealed class SyncJob(Func<RunRequest, RunRequest>? adjust = null) : IJobKind
{
    // Less than between two nightly runs.
    private static readonly TimeSpan QuotaLife = TimeSpan.FromHours(20);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);

    private const int RunsRead = 50;

    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var (job, order, services) = (run.Job, run.Order, run.Services);
        if (run.Lifecycle.IsApproved)
            return await ApplyPlanAsync(run, cancellation);
        var mayBeDivided = job.Part is null && !order.IsPlanOnly;
        if (mayBeDivided && job.Parts > 1)
            return await new DividedRun(services, order).RunAsync(run, cancellation);

        var stores = await OpenAsync(run, cancellation);
        // A check, or a job that had 'parts' before. One machine after the other continues it, always with full runs.
        if (mayBeDivided && services.Requests.PartsOf(job, stores.Destination.Facts) is > 1 and var count)
        {
            order = order with { Job = job.IsReadOnly ? job.InParts(count) : job, Scope = Scope.All };
            run.Lifecycle.Run = run.Record with { WasFull = true };
            return await new DividedRun(services, order).RunAsync(run, cancellation);
        }
        var request = await PrepareAsync(run, stores, null, cancellation);
        var listing = new ListingSchedule(run, stores.Destination);
        request = request with { TrustsRecords = await listing.MaySkipAsync(cancellation) };
        var ended = await SyncAsync(run, adjust?.Invoke(request) ?? request, cancellation);
        await listing.RecordAsync(ended, request.TrustsRecords);
        return ended;
    }

    /// <summary>Opens the stores until the end of the run. The engine checks those that are not removable.</summary>
    public static async Task<SyncStores> OpenAsync(JobRun run, CancellationToken cancellation)
    {
        var (job, order, services) = (run.Job, run.Order, run.Services);
        var shared = order.Source is null ? null : await order.Source.OpenAsync(cancellation);
        var before = shared?.Before ?? await StoresBefore.ReadAsync(services.State.Stores, cancellation);
        IStore? source = null;
        if (order.OpenSource is { } open)
            source = run.Own(await open(cancellation));
        else if (shared is null && run.Record.Source is { } name)
            source = run.Own(await services.Stores.OpenSourceAsync(name, job, cancellation));
        var destination = run.Own(
            await services.Stores.OpenAsync(order.Destination, job, !job.IsReadOnly, cancellation)
        );
        services.Failures.Check(before, source is null ? [destination] : [source, destination]);
        await ClonedStores.CheckAsync(services, job.To, destination.Facts, cancellation);
        return new SyncStores(shared?.Store ?? source, destination, before);
    }

    /// <summary>Builds the request for a new run.</summary>
    /// <param name="run">The run.</param>
    /// <param name="stores">Its stores.</param>
    /// <param name="selects">Which files are copied; null for all that the job includes.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<RunRequest> PrepareAsync(
        JobRun run,
        SyncStores stores,
        Func<TreePath, bool>? selects,
        CancellationToken cancellation
    )
    {
        var (job, order, state, record) = (run.Job, run.Order, run.Services.State, run.Record);
        Scope? seen = null;
        // A command relies only on what its own attempts have found.
        if (!order.IsPlanOnly && !job.IsReadOnly)
            stores
                .Destination.GetCapability<IRepository>()
                ?.ForgetQuota(
                    order is { Trigger: RunTrigger.Command, Began: { } began }
                        ? run.Services.Options.Clock.GetElapsedTime(began) + TimeSpan.FromSeconds(1)
                        : QuotaLife
                );
        return await BuildAsync(run, stores, order.Scope, selects, cancellation) with
        {
            Progress = run.Progress,
            PlanOnly = order.IsPlanOnly,
            MountsAreGone = order.MountsAreGone,
            MayEmptyRecent = order.MakesRoom,
            IsAssumedFull = order.FullStores.Contains(order.Destination),
            LackedRoom =
                !job.IsReadOnly
                && stores.Destination.GetCapability<IRepository>() is { } repository
                && repository.LackedRoom(job.Name)
                && await repository.FindRoomAsync(cancellation) is not null,
            // A repository shows nothing of a run before its end.
            FindChanges =
                order.FindChanges is null || job.KindInfo.RemovesSource || stores.Destination.Facts.IsRepository
                    ? null
                    : FindChangesAsync,
            IsBehind = order.IsBehind,
            Missed = order.Missed,
            MayBeEmpty = await MayBeEmptyAsync(run, cancellation),
            Question =
                order.IsPlanOnly || job.IsReadOnly
                    ? null
                    : await Questions.FindLatestAsync(state, job.Name, stores.Destination.Facts, cancellation),
            IsOfJob = job.CopiesFiles,
            ExamineLink =
                job.Kind == JobKind.Backup
                    ? new LinkTargets(run.Services.Config, job, PatientResolver.OfSystem).Examine
                    : null,
            Noted =
            [
                .. ClockFinding.Of(await state.Runs.TimeAsync(record.Started, cancellation)),
                .. await WholeFileRenewal.FindAsync(job, stores.Destination, record.Started, cancellation),
            ],
        };

        async ValueTask<RunRequest?> FindChangesAsync(CancellationToken token)
        {
            var changes = order.FindChanges(run.Services.Time.GetUtcNow());
            if (changes is null || changes == seen)
                return null;
            if (RestoresOf(run, stores.Source) is { } restores && await restores.CheckAsync([], token) is not null)
                return null;
            return await BuildAsync(run, stores, seen = changes, null, token);
        }
    }

    /// <summary>Runs the engine, ends the run, and maintains the destination.</summary>
    public static async Task<RunRecord> SyncAsync(JobRun run, RunRequest request, CancellationToken cancellation)
    {
        var (job, services, store) = (run.Job, run.Services, request.Destination);
        var (config, state, time) = (services.Config, services.State, services.Time);
        run.Show();
        if (RestoresOf(run, request.Source) is { } restores)
        {
            var isUnfinished = !request.PlanOnly && await restores.WaitAsync(request.Progress, cancellation);
            request = request with
            {
                FindRestore = restores.CheckAsync,
                MayStream = request.MayStream && !isUnfinished,
            };
        }

        // Restores to the source must end first: a btrfs snapshot would have them half done.
        request = Freeze(job, request, time);

        var retention = new Retention(config, state, services.Ids.Next, time);
        var snapshots = new SnapshotRetention(config, state, time);
        RunRecord ended;
        try
        {
            ended = await run.EndAsync(await new SyncEngine(state, time).RunAsync(request, cancellation), cancellation);
        }
        // A store that is over its quota takes not even the record of its writer. What has expired must go all the
        // same.
        catch (StoreException e) when (e.Fault == StoreFault.Full && !request.PlanOnly)
        {
            store.GetCapability<IRepository>()?.NoteRefusal(job.Name);
            await services.Trash.AfterAsync(job, request.Run, store, cancellation);
            await retention.AfterAsync(job, store, 0, cancellation);
            await snapshots.AfterAsync(job, store, isFull: true, cancellation);
            if (!store.Facts.IsRepository)
                throw;
            // The next attempt measures its files, and saves those that fit.
            throw new StoreException(e.Store, e.Path, e.Fault, e.Cause, e)
            {
                Advice = e.Advice,
                PassesAt = time.GetUtcNow() + RetryPause,
            };
        }
        // A failed run did not pass the checks of its stores: their trash is left alone.
        if (ended.State is RunState.Failed or RunState.Cancelled)
            return ended;
        if (request.PlanOnly)
            return run.WithNote(await retention.PreviewAsync(job, store, cancellation));

        if (request is { IsReadOnly: false, Scope.IsAll: true })
            store.GetCapability<IRepository>()?.NoteRoom(job.Name, ended.Reasons.HasFlag(RunReasons.FreeSpace));
        var hadDamage = await SettleAsync(run, request, ended, cancellation);
        // Nothing can have expired in a new store. On a server, finding that out takes many round trips.
        if (store.Facts.MarkerIsNew && ended.Trashed == 0 && store.Facts.IsRemote)
            return ended;
        await retention.ClearAsync(job, ended, store, cancellation);
        var freed = await retention.ThinAsync(job, ended, store, cancellation);
        freed += await new VersionReduction(state, time).AfterAsync(job, ended, store, cancellation);
        await services.Trash.AfterAsync(job, ended with { Trashed = ended.Trashed - freed }, store, cancellation);
        await retention.AfterAsync(job, store, (ended.Trashed ?? 0) - freed, cancellation);
        await snapshots.AfterAsync(job, store, await IsShortOfRoomAsync(ended, store, cancellation), cancellation);
        // This is last, because it needs room.
        if (hadDamage)
            await SaveDamageAsync(state, request, cancellation);
        await new WholeFileRenewal(config, state, time).AfterAsync(job, request.Source, store, cancellation);
        return run.WithNote(retention.Deleted);
    }

    // A run cannot tell beforehand what its files take in a repository, so the one before it makes the room.
    private static async Task<bool> IsShortOfRoomAsync(RunRecord run, IStore store, CancellationToken cancellation) =>
        run.Reasons.HasFlag(RunReasons.FreeSpace)
        || (
            store.GetCapability<IRepository>() is { } repository
            && run.Tally.Bytes > 0
            && await repository.FindRoomAsync(cancellation) < 2 * run.Tally.Bytes
        );

    private static async Task<RunRecord> ApplyPlanAsync(JobRun run, CancellationToken cancellation)
    {
        var (services, asked) = (run.Services, run.Order.Approved!.Reasons);
        var stores = await OpenAsync(run, cancellation);
        var request = await BuildAsync(run, stores, Scope.All, null, cancellation) with
        {
            Progress = run.Progress,
            MayEmptyRecent = asked.HasFlag(RunReasons.RecentTrash),
            LacksUnrestored = asked.HasFlag(RunReasons.NotRestored) && !asked.HasFlag(RunReasons.Overwritten),
        };
        run.Show();
        request = Freeze(run.Job, request, services.Time);
        var ended = await new SyncEngine(services.State, services.Time).ApplyPlanAsync(request, cancellation);
        if (!ended.IsApplied)
            return ended;
        if (asked.HasFlag(RunReasons.UnfinishedRestore) && RestoresOf(run, stores.Source) is { } restores)
            await restores.AbandonAsync(cancellation);
        if (await SettleAsync(run, request, ended, cancellation))
            await SaveDamageAsync(services.State, request, cancellation);
        return ended;
    }

    private static async Task<RunRequest> BuildAsync(
        JobRun run,
        SyncStores stores,
        Scope scope,
        Func<TreePath, bool>? selects,
        CancellationToken cancellation
    )
    {
        var (job, name, services) = (run.Job, run.Order.Destination, run.Services);
        var (config, state, requests) = (services.Config, services.State, services.Requests);
        var (source, destination, before) = stores;
        var known = job.KindInfo.ChecksAnotherJob
            ? await new CheckFindings(state).KnownAsync(requests.WriterOf(job, name).Name, name, cancellation)
            : null;
        var room = new RoomMaker(config, state, job, run.Record.Id, destination, services.Ids.Next, services.Time)
        {
            MakeMore = services.Options.MakeRoom,
        };
        var turn = job.ReadPercent is > 0 and < 100 ? await FindTurnAsync(run, cancellation) : (int?)null;
        return requests.Build(job, run.Record, source, destination, before, scope, known, selects, turn) with
        {
            Lifecycle = run.Lifecycle,
            Overlapping = run.Order.IsPlanOnly
                ? []
                : await new OverlappingJobs(config, state).FindAsync(job, name, cancellation),
            Claim = run.Order.Claim,
            HasPins = job.HasPins,
            Patience = job.Patience,
            Room = job.CopiesFiles ? room : null,
        };
    }

    private static RunRequest Freeze(JobConfig job, RunRequest request, TimeProvider time)
    {
        if (request.PlanOnly || job.IsReadOnly || request.Source?.GetCapability<IFreezingStore>() is not { } source)
            return request;
        var findings = source.Freeze(job.SourceSnapshot, IsRead);
        // A list of which nothing can be read is not empty.
        if (request.Source.GetCapability<IJoinedStore>() is { Available.Count: 0, Failures: [var failure, ..] })
            throw failure;
        var hasSnapshot = SourceList.Is(job.From)
            ? job.Sources.Any(name => !findings.Any(one => one.Path == TreePath.From(name)))
            : !findings.Any(one => one.Path.IsRoot);
        hasSnapshot &= job.SourceSnapshot != SourceSnapshotRule.Off;
        return request with
        {
            Noted = [.. request.Noted, .. findings],
            FrozenAt = hasSnapshot ? time.GetUtcNow() : null,
            // Files that change during the run are not in the snapshot.
            FindChanges = hasSnapshot ? null : request.FindChanges,
        };

        bool IsRead(TreePath directory) =>
            request.Filters.DecideFromRoot(directory, true).Included
            && !request.Filters.Rules.Any(rule => rule.LeftOut == directory);
    }

    private static SourceRestores? RestoresOf(JobRun run, IStore? source) =>
        source is null || run.Job.IsReadOnly
            ? null
            : new SourceRestores(run.Services.Stores, source, run.Services.Time);

    // An approved run that neither removed nor replaced anything can only have been refused for an empty source.
    private static async ValueTask<bool> MayBeEmptyAsync(JobRun run, CancellationToken cancellation)
    {
        // An archive job empties its source itself, and never deletes a copy because its original is gone.
        if (run.Job.KindInfo.RemovesSource)
            return true;
        var earlier = await run.Services.State.Runs.ListAsync(run.Job.Name, RunsRead, cancellation);
        return earlier.FirstOrDefault(old =>
            old.Destination == run.Order.Destination && old is { WasFull: true, IsPlanOnly: false }
        )
            is { State: RunState.Succeeded, ApprovedDigest: not null, Tally: { Removes: 0, Replaces: 0 } };
    }

    // Closes findings of checks that the run has corrected, and writes to the catalogs what was deleted to make room.
    // Returns whether snapshots of a backup were known to be damaged.
    private static async Task<bool> SettleAsync(
        JobRun run,
        RunRequest request,
        RunRecord ended,
        CancellationToken cancellation
    )
    {
        var checks = new CheckFindings(run.Services.State);
        var isSettling = run.Job.CopiesFiles && (ended.IsApplied || ended.Tally.Done > 0);
        var hadDamage =
            isSettling
            && request.KeepsVersions
            && await checks.DamagedAsync(ended.Job, ended.Destination, cancellation) is [_, ..];
        if (isSettling)
            await checks.SettleAsync(ended, run.Order.Scope, cancellation);
        if (request.Room is RoomMaker room)
            await room.WriteCatalogsAsync(cancellation);
        return hadDamage;
    }

    private static async Task SaveDamageAsync(IStateDb state, RunRequest request, CancellationToken cancellation)
    {
        var store = request.Destination;
        if (await state.Baselines.FindPairAsync(request.BaselineJob, store.Facts.Uuid, cancellation) is { } pair)
            await new SavedDamage(state, pair).RenewAsync(store, cancellation);
    }

    // By the number of the day, a weekly check of a seventh would always read the same files.
    private static async Task<int> FindTurnAsync(JobRun run, CancellationToken cancellation)
    {
        var query = new RunQuery(run.Job.Name, null, null, 1000)
        {
            Destination = run.Order.Destination,
            WithoutPlans = true,
            Ended = true,
        };
        var days = await run
            .Services.State.Views.AllRunsAsync(query, cancellation)
            .Where(one => one.State is RunState.Succeeded or RunState.Partial)
            .Append(run.Record)
            .Select(one => JobRules.DayOf(run.Services.Config, one.Started))
            .ToHashSetAsync(null, cancellation);
        return days.Min() + days.Count - 1;
    }
}
