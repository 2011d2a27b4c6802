using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Engine;

/// <summary>Runs jobs that compare trees. Their kinds differ in their planner.</summary>
public sealed class SyncEngine(IStateDb state, TimeProvider time)
{
    /// <summary>
    /// Runs a job once. A plan that needs approval, a partial success and a cancellation are results; any other failure
    /// is recorded and thrown.
    /// </summary>
    public Task<RunRecord> RunAsync(RunRequest request, CancellationToken cancellation)
    {
        request = ForStore(request);
        var lifecycle = request.Lifecycle ?? new RunLifecycle(state, request.Run, time);
        lifecycle.Run = request.Run;
        return RunLockedAsync(request, lifecycle, StepsAsync, cancellation);

        async Task<RunRecord> StepsAsync(SyncSteps steps)
        {
            // 1. Scan, 2. diff and 3. plan. They are one stream, so that no tree is held in memory.
            // A plan that no guard can refuse is already transferred while it is made.
            var plan = await steps.PlanAsync(cancellation);

            // 4. Guard. What needs approval, or has no room, is held back.
            var (facts, refusals) = await steps.GuardAsync(plan, cancellation);
            if (request.PlanOnly)
                return await steps.PreviewAsync(plan, refusals, cancellation);
            var held = await plan.HoldAsync(refusals, cancellation);
            if (held is { HoldsEverything: true })
                return await steps.HoldAllAsync(plan, held, facts, cancellation);

            // 5. Transfer and 6. verify the rest, batch by batch.
            await steps.TransferAsync(plan, held, cancellation);

            // 7. Record the snapshot, the catalog and the findings.
            var result = await steps.RecordAsync(plan, held, cancellation);
            return await steps.AskAsync(result, held, facts, cancellation);
        }
    }

    /// <summary>
    /// Applies the stored plan of a run that was approved, or only planned. Files that changed since are skipped.
    /// </summary>
    public Task<RunRecord> ApplyPlanAsync(RunRequest request, CancellationToken cancellation)
    {
        var lifecycle = request.Lifecycle ?? RunLifecycle.Approve(state, request.Run, time);
        return RunLockedAsync(request, lifecycle, StepsAsync, cancellation);

        async Task<RunRecord> StepsAsync(SyncSteps steps)
        {
            var held = await steps.LoadPlanAsync(cancellation);
            await steps.TransferAsync(null, held, cancellation);
            var result = await steps.RecordAsync(null, held, cancellation);
            if (request.LacksUnrestored)
                result = await new VersionQuestion(state, request).AskUnrestoredAsync(result, cancellation);
            return await steps.SaveQuestionsAsync(result, cancellation);
        }
    }

    // Before the steps: the stores must be the known ones and ours, and interrupted runs are completed.
    private Task<RunRecord> RunLockedAsync(
        RunRequest request,
        RunLifecycle lifecycle,
        Func<SyncSteps, Task<RunRecord>> steps,
        CancellationToken cancellation
    )
    {
        return lifecycle.RunAsync(WorkAsync, cancellation);

        async Task<RunRecord> WorkAsync()
        {
            await lifecycle.BeginAsync(cancellation);
            request.FailUnknownSources();
            var doubt = request.CheckStores();
            if (doubt is { MayBeApproved: false })
                return lifecycle.Run.Refused(doubt);
            if (lifecycle.IsApproved && CheckPlannedDisk(request) is { } otherDisk)
                return lifecycle.Run.Refused(otherDisk);
            if (await UnopenedRepository.CheckAsync(request, cancellation) is { } repository)
                return lifecycle.Run.Refused(repository);
            // A plan for a new store was made before that had its marker.
            var marker = request.Destination.Facts.Uuid;
            if (lifecycle.IsApproved && lifecycle.Run.DestinationUuid != marker)
                await lifecycle.SaveAsync(lifecycle.Run with { DestinationUuid = marker }, cancellation);

            var isChanging = !request.PlanOnly && !request.IsReadOnly;
            await using var held = isChanging
                ? await StoreLocking.TryLockAsync(request.Destination, cancellation)
                : null;
            if (isChanging && held is null)
            {
                // A run that would be refused does not wait for the lock of a lost machine first.
                var check = new StoreWriter(state, request with { PlanOnly = true }, time).CheckAsync(cancellation);
                return lifecycle.Run.Refused(await check ?? throw StoreException.Locked(request.Destination));
            }
            // A doubtful source becomes the known one when the guards or the user have accepted it.
            var isSourceKnown = doubt is null || lifecycle.IsApproved;
            foreach (var store in request.Stores.Where(store => isSourceKnown || store != request.Source))
                await request.SaveStoreAsync(state, store, time, cancellation);

            var records = new DestinationRecords(state, request, time);
            if (await records.Writer.CheckAsync(cancellation) is { } otherWriter)
                return lifecycle.Run.Refused(otherWriter);
            if (isChanging && request.HasBaseline)
                await ForgetLostAsync(request, cancellation);
            var pair = await records.RecoverAsync(cancellation);
            var widened = request with { Scope = await WithGoneAsync(request, pair, cancellation) };
            var checkpoints = new Checkpoints(state, request, pair, time);
            return await steps(
                new SyncSteps(state, widened, lifecycle, records, pair, time)
                {
                    Doubt = doubt,
                    Checkpoints = checkpoints,
                }
            );
        }
    }

    // The snapshots went with the marker. Records of an archive stay, because only they tell what it should have.
    private async Task ForgetLostAsync(RunRequest request, CancellationToken cancellation)
    {
        foreach (var marker in request.Before.LostMarkers(request.Destination.Facts))
        {
            if ((await state.Versions.CopiesToAsync(marker, cancellation)).All(copy => copy.Kind != "archive"))
                await state.Catalogs.ForgetStoreAsync(marker, cancellation);
        }
    }

    // A file can take the name of a deleted directory, whose copy must then make way with all that is in it.
    // While its deletion waits for approval, the record still has the directory.
    private async Task<Scope> WithGoneAsync(RunRequest request, SyncPair? pair, CancellationToken cancellation)
    {
        var scope = request.Scope;
        if (pair is null || scope.Items is not { } items)
            return scope;
        var gone = await state
            .Baselines.ReadAsync(pair, Scope.Of(items.Where(item => !item.Deep)), cancellation)
            .Where(row => row is { IsDirectory: true, Path.IsRoot: false })
            .Where(IsGoneAsync)
            .Select(row => new ScopeItem(row.Path, true))
            .ToListAsync(cancellation);
        return gone.Count == 0 ? scope : Scope.Of([.. items, .. gone]);

        async ValueTask<bool> IsGoneAsync(BaselineEntry row, CancellationToken token) =>
            row.GoneAt > 0
            || (
                request is { Question: not null, Source: { } source }
                && await source.LookAsync(row.Path, token) is { IsDirectory: false }
            );
    }

    // A store that took the place of another since the last run has to catch up with everything, not only with recent
    // changes. So has one whose source seemed empty or was being restored: nothing was copied meanwhile.
    private static RunRequest ForStore(RunRequest request)
    {
        var store = request.Destination.Facts;
        request = request with { Run = request.Run with { DestinationUuid = store.Uuid } };
        // Restores have no baseline. Their destination is a source, where a lost marker means no lost versions.
        if (request.HasBaseline && request.Before.HasLostMarker(store))
            request = request with { Noted = [.. request.Noted, LostMarker] };
        var wasHeld =
            request.Question is { Latest.Reasons: var reasons }
            && (reasons & (RunReasons.EmptySource | RunReasons.UnfinishedRestore)) != 0;
        var mustCatchUp =
            request is { Scope.IsAll: false, HasBaseline: true }
            && (wasHeld || request.Before.IsExchanged(store) || request.CheckStores() is { MayBeApproved: true });
        return mustCatchUp ? request with { Run = request.Run with { WasFull = true }, Scope = Scope.All } : request;
    }

    private static Finding LostMarker =>
        new(
            "marker-deleted",
            Severity.Warning,
            TreePath.Root,
            "another program deleted .holdfast, and with it earlier versions and the trash",
            "find that program, such as a cron entry with 'rsync --delete', and disable it"
        );

    // Of several disks that are used in turn, a plan fits only the one that it was made for.
    private static Refusal? CheckPlannedDisk(RunRequest request)
    {
        var store = request.Destination.Facts;
        if (request.Run.DestinationUuid is not { } planned || !request.Before.IsAnother(store, planned))
            return null;
        var message =
            $"{store.Name}: this plan was made for another disk than the one that is connected: "
            + "connect that one, or make a new plan";
        return new Refusal(RunReasons.OtherStore, message, false);
    }
}
