using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Running;
using Holdfast.Engine.Scanning;
using Holdfast.Engine.Transferring;
using Holdfast.Formatting;

namespace Holdfast.Engine;

/// <summary>Runs jobs: scan, diff, plan, guard, transfer, verify, record. Kinds of job differ in their planner only.</summary>
public sealed class SyncEngine(IStateDb state, TimeProvider time)
{
    /// <summary>Runs a job once. A refused plan, a partial success and a cancellation are results; any other failure is recorded and thrown.</summary>
    public async Task<RunRecord> RunAsync(RunRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        request = ForStore(request);
        await state.Runs.BeginAsync(request.Run, cancellation);
        return await EndAsync(request.Run, async (run, note) =>
        {
            var doubt = StoreRefusal(request);
            if (doubt is { MayBeApproved: false } refusal) return run.Refused(refusal);
            await using var held = await HoldAsync(request, cancellation, isSourceKnown: doubt is null);
            var log = new TransferLog(state, request, time);
            if (await log.Writer.CheckAsync(cancellation) is { } other) return run.Refused(other);
            var pair = await log.RecoverAsync(cancellation);
            if (await InheritedRules.CheckAsync(state, request, pair, cancellation) is { } reduced)
                request = request with { Noted = [.. request.Noted, reduced] };
            var widened = await new LinkedNames(state, request).WidenAsync(pair, cancellation);
            request = request with { Scope = request.Pairs ? await MissingParents.WidenAsync(state, pair, widened, cancellation) : widened };
            var plan = new RunPlan(state, request, pair, time);

            // scan, diff and plan; a plan that no guard can refuse is applied on the way
            var recorder = RecorderOf(request, run, pair, log);
            var late = new LateFiles(state, request, pair, log, time);
            await plan.ChooseAsync(cancellation);
            request.Progress.Phase = plan.Streams ? "transfer" : "scan";
            if (!plan.Streams) await plan.BuildAsync(cancellation);
            else
            {
                await using var total = SourceTotal.Start(request, time, cancellation);
                try { await log.ApplyAsync(new Transfer(TransferOf(request, pair, recorder, log, pinned: false) with { FillsDirectories = true, FindNew = late.FindAsync }), plan.StreamAsync(cancellation), cancellation); }
                finally { note(run.Counted(recorder.Tally)); }
            }

            // guard
            request.Progress.Phase = "guard";
            var facts = await plan.FactsAsync(cancellation);
            if (!request.IsReadOnly) facts = await new TouchedFiles(request).CountAsync(facts, plan.PendingAsync(cancellation), cancellation);
            var refusals = request.IsReadOnly ? [] : PlanGuard.Check(facts, request.Guards);
            if (request.FindRestore is { } findRestore && await findRestore(plan.Marked, cancellation) is { } restore)
                refusals = [restore, .. refusals.Where(other => other.MayBeApproved)];
            if (doubt is not null && !request.IsReadOnly)
            {
                var losesNothing = facts.RemovedFiles == 0 && (request.KeepsVersions || facts.Tally.Replaces == facts.TouchedFiles);
                if (!losesNothing) refusals = [doubt, .. refusals];
                else if (!request.PlanOnly && facts.SourceFiles > 0) await SaveAsync(request, request.Source!, cancellation);
            }
            var digest = request.PlanOnly || facts.MayBeEmpty ? await plan.DigestAsync(cancellation) : null;
            run = run with { Tally = facts.Tally, PlanDigest = digest, ApprovedDigest = facts.MayBeEmpty ? digest : null };
            if (request.PlanOnly) return await plan.PreviewAsync(run, refusals, cancellation) with { Planned = Named(request, plan.Findings) };

            // transfer, verify and record the rest, without what needs approval or has no room
            var parts = await plan.HoldAsync(refusals, cancellation);
            if (parts is { HoldsEverything: true })
            {
                // One question about an emptied source is enough.
                var others = plan.Findings.Where(finding => finding.Code != EmptySource.Code).ToArray();
                return await ReportAsync(request, others, run.Counted(recorder.Tally).Waiting(parts.Refusals, parts.Digest), cancellation);
            }
            run = await ApplyAsync(request, run, pair, recorder, log, plan, parts, late, note, cancellation);
            if (parts is { Refusals.Count: > 0 }) return run.Waiting(parts.Refusals, parts.Digest);
            return request.KeepsVersions ? await new VersionQuestion(state, request).AskAsync(run, pair!, recorder.Replaced, facts, cancellation) : run;
        }, cancellation);
    }

    /// <summary>Applies the stored plan of an earlier run that was refused and then approved, or only planned. Files that changed since are skipped.</summary>
    public async Task<RunRecord> ApplyPlanAsync(RunRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        return await EndAsync(request.Run with { State = RunState.Running }, async (run, note) =>
        {
            if ((StoreRefusal(request) is { MayBeApproved: false } store ? store : PlanRefusal(request)) is { } refusal) return run.Refused(refusal);
            await using var held = await HoldAsync(request, cancellation);
            var log = new TransferLog(state, request, time);
            if (await log.Writer.CheckAsync(cancellation) is { } other) return run.Refused(other);
            var pair = await log.RecoverAsync(cancellation);
            // What an earlier part of the run could not do is planned again by the next one.
            run = run with { Tally = run.Tally with { Failed = 0, Changed = 0, Skipped = 0 } };
            var plan = new StoredPlan(state, request, pair);
            if (request.Source is not null) await plan.FinishDirectoriesAsync(cancellation);
            var approved = await HeldPlan.FindAsync(state, request, plan, [], cancellation);
            await approved.FitAsync(request.MayEmptyRecent, cancellation);
            return await ApplyAsync(request, run, pair, RecorderOf(request, run, pair, log), log, null, approved, null, note, cancellation);
        }, cancellation);
    }

    private RunRecorder RecorderOf(RunRequest request, RunRecord run, SyncPair? pair, TransferLog log) =>
        new(state, run, pair, request.KeepsVersions, time)
        {
            Recorded = log.Recorded,
            ListsOnlyProblems = request.IsReadOnly,
            Top = request.IsReadOnly ? null : TopRecorder.For(state.Baselines, pair, request.Source, request.Selection, request.Scope.IsAll),
        };

    private async Task<RunRecord> ApplyAsync(
        RunRequest request, RunRecord run, SyncPair? pair, RunRecorder recorder, TransferLog log, RunPlan? plan, HeldPlan? held, LateFiles? late, Action<RunRecord> note, CancellationToken cancellation)
    {
        request.Progress.Phase = "transfer";
        request.Progress.TotalOperations = Math.Max(0, run.Tally.Touching + run.Tally.DirectoryTimes + run.Tally.Adopts + run.Tally.Checks - run.Tally.Done - (held?.Count ?? 0));
        request.Progress.TotalBytes = run.Tally.Bytes;
        await state.Runs.UpdateAsync(run, cancellation);
        var pending = held?.RestAsync(cancellation) ?? plan?.PendingAsync(cancellation) ?? state.Runs.PendingAsync(run.Id, cancellation);
        var stale = pair is not null && StaleCopies.AppliesTo(request) ? new StaleCopies(state, request, pair) : null;
        pending = stale?.WithoutOpeningAsync(pending, isStored: plan is null, cancellation) ?? pending;
        var job = TransferOf(request, pair, recorder, log, pinned: plan is null);
        try
        {
            var transfer = new Transfer(job with { FindNew = late is null ? null : late.FindAsync });
            await log.ApplyAsync(transfer, RecentFiles.LastAsync(pending, time, cancellation), cancellation);
            if (stale is not null)
            {
                var isIncomplete = held is { Count: > 0 } || recorder.Tally.Failed + recorder.Tally.Changed > 0;
                var closing = await stale.PlanAsync(plan?.Unplanned ?? [], isIncomplete, cancellation);
                run = run with { Tally = run.Tally with { Metadata = run.Tally.Metadata + closing.Count } };
                if (closing.Count + stale.Opening.Count > 0)
                    await log.ApplyAsync(new Transfer(job), closing.Concat(stale.Opening).ToAsyncEnumerable(), cancellation);
            }
        }
        finally
        {
            if (late is not null) run = run with { Tally = PlanSum.Total(run.Tally, late.Tally) };
            run = run.Counted(recorder.Tally) with { Trashed = recorder.Trashed };
            note(run);
        }
        request.Progress.Phase = "record";
        if (pair is not null && request is { Scope.IsAll: true, IsReadOnly: false })
            await state.Baselines.SetFileSystemsAsync(pair, request.Source!.Facts.FileSystemId, request.Destination.Facts.FileSystemId, cancellation);
        var unread = plan?.Failing ?? [];
        run = run with { Tally = PlanSum.Recognizing(run.Tally, recorder.Recognized) };
        run = run.Applied(recorder.Undone, plan?.Unlisted ?? 0, held?.Shortage, held?.Lacking ?? 0).Lacking(recorder.Lacking, plan?.Unlisted ?? 0).Again([.. unread, .. recorder.Failing], unread.Count > 0 || recorder.MayPass);
        run = run with { Message = RunResults.Join(run.Message, held?.Reclaimed) };
        run = run.Missing([.. plan?.MissedNames ?? [], .. recorder.Missed], plan?.Unlisted ?? 0);
        // A mirror gives way to others' files. A backup that does so has failed.
        if (request is { KeepsVersions: true, EmptiesSource: false } && run.State == RunState.Succeeded
            && plan?.Findings.FirstOrDefault(one => one.IsUnsaved) is { } conflict)
            run = run with { State = RunState.Partial, Message = $"{conflict.Path}: {conflict.Message}" };
        if (pair is not null && !request.IsReadOnly)
        {
            var savedAll = run.State == RunState.Succeeded && held is null or { Count: 0 } && plan is null or { SawAll: true }
                && !await LeavesOutdatedAsync(pair, [.. plan?.Findings ?? [], .. recorder.Findings], cancellation);
            var isFull = plan is not null && request.Scope.IsAll;
            // A full scan that met no later change has the source as it was when the run began.
            var isChanging = isFull ? plan!.SawChanges || recorder.SawChanges : request.IsBehind?.Invoke() == true;
            await state.Snapshots.EndAsync(pair, run.Id, savedAll, isFull, isChanging, cancellation);
        }
        run = await log.WriteCatalogAsync(pair, run, isComplete: plan is { SawAll: true } && request.Scope.IsAll, cancellation);
        IReadOnlyList<Finding> findings = [.. plan?.Findings ?? [], .. recorder.Findings, .. log.Findings];
        if (pair is not null && request is { HasPins: true, IsReadOnly: false }
            && await state.Snapshots.FindUnknownPinsAsync(pair, cancellation) is not null)
            findings = [.. findings, UnknownPins(request.Destination.Facts.Name)];
        if (pair is not null && request.CheckKept is { } checkKept)
        {
            findings = await checkKept(pair, findings, cancellation);
            if (run.State == RunState.Succeeded && findings.Count(one => one.Code == Finding.Version) is > 0 and var files)
                run = run with { State = RunState.Partial, Message = $"damaged or missing versions of {HumanFormat.Of(files, "file")}" };
        }
        // A stored plan is applied without looking at the tree again, so nothing found before is over.
        return await ReportAsync(plan is null ? request with { Scope = Scope.Of([]) } : request, findings, run, cancellation);
    }

    // A file that a limit leaves out is in no snapshot, unless it was saved before it reached that limit.
    private async ValueTask<bool> LeavesOutdatedAsync(SyncPair pair, IReadOnlyList<Finding> findings, CancellationToken cancellation)
    {
        var limited = Scope.Of(findings.Where(finding => FileLimits.IsCode(finding.Code)).Select(finding => new ScopeItem(finding.Path, false)));
        return findings.Any(finding => finding.Code is Finding.Conflict or MissingMounts.Finding)
            || await state.Baselines.ReadAsync(pair, limited, cancellation).AnyAsync(row => !row.IsDirectory && row.GoneAt == 0, cancellation);
    }

    /// <summary>Completes the record of a run, however its body ends. The body reports its progress through the callback.</summary>
    private async Task<RunRecord> EndAsync(RunRecord run, Func<RunRecord, Action<RunRecord>, Task<RunRecord>> body, CancellationToken cancellation)
    {
        try
        {
            run = await body(run, noted => run = noted);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            run = run with { State = RunState.Cancelled, Message = "cancelled; completed operations are recorded, and the next run continues from there" };
        }
        catch (Exception e)
        {
            run = run with { Reasons = StoreException.ReasonsOf(run, e) };
            await state.Runs.UpdateAsync(run with { State = RunState.Failed, Ended = time.GetUtcNow(), Message = ErrorText.Of(e) }, CancellationToken.None);
            throw;
        }
        run = run with { Ended = time.GetUtcNow() };
        await state.Runs.UpdateAsync(run, CancellationToken.None);
        return run;
    }

    /// <summary>Locks the destination for this run, which also writes its marker if it has none, and records the identity of both stores.</summary>
    private async ValueTask<IAsyncDisposable?> HoldAsync(RunRequest request, CancellationToken cancellation, bool isSourceKnown = true)
    {
        if (request.PlanOnly) return null;
        IAsyncDisposable? held = null;
        if (!request.IsReadOnly && request.Destination.GetCapability<ILockingStore>() is { } locking)
        {
            held = await locking.TryLockAsync(cancellation)
                ?? throw StoreException.Locked(request.Destination);
        }
        try
        {
            foreach (var store in request.Stores)
                if (isSourceKnown || store != request.Source) await SaveAsync(request, store, cancellation);
        }
        catch
        {
            // The daemon keeps running: without this the store would stay locked until it exits.
            if (held is not null) await held.DisposeAsync();
            throw;
        }
        return held;
    }

    private async ValueTask SaveAsync(RunRequest request, IStore store, CancellationToken cancellation)
    {
        await state.Stores.SaveAsync(KnownStore.Of(store.Facts, time.GetUtcNow()), cancellation);
        if (request.StoreNames.Count > 0) await state.Stores.FollowAsync(store.Facts, request.StoreNames, cancellation);
    }

    /// <summary>
    /// Notes which store it is. One that took the place of another since the last run has to catch up with everything, not only with what changed just now. So has one
    /// whose source seemed empty or was being restored: nothing was copied meanwhile.
    /// </summary>
    private static RunRequest ForStore(RunRequest request)
    {
        var run = request.Run with { DestinationUuid = request.Destination.Facts.Uuid };
        if (request.Before.HasLostMarker(request.Destination.Facts)) request = request with { Noted = [.. request.Noted, LostMarker] };
        var wasHeld = request.Question is { Latest.Reasons: var reasons }
            && (reasons & (RunReasons.EmptySource | RunReasons.UnfinishedRestore)) != 0;
        var mustCatchUp = request is { Scope.IsAll: false, HasBaseline: true } && (wasHeld || request.Before.IsExchanged(request.Destination.Facts) || StoreRefusal(request) is { MayBeApproved: true });
        return mustCatchUp ? request with { Run = run with { WasFull = true }, Scope = Scope.All } : request with { Run = run };
    }

    private static Finding UnknownPins(string store) => new("pins-unknown", Severity.Warning, TreePath.Root,
        "pins may have been lost with a damaged catalog, so no version from before the damage is deleted",
        $"pin again what must stay, then run: holdfast pin {store} doubtful --remove");

    private static Finding LostMarker => new("marker-deleted", Severity.Warning, TreePath.Root,
        "another program deleted .holdfast, and with it earlier versions and the trash", "find that program, such as a cron entry with 'rsync --delete', and disable it");

    // Of several disks that are used in turn, a plan fits only the one that it was made for.
    private static Refusal? PlanRefusal(RunRequest request) =>
        request.Run.DestinationUuid is { } planned && request.Before.IsAnother(request.Destination.Facts, planned)
            ? new Refusal(RunReasons.OtherStore, $"{request.Destination.Facts.Name}: this plan was made for another disk than the one that is connected: connect that one, or make a new plan", false) : null;

    private static Refusal? StoreRefusal(RunRequest request) => request.Stores.Select(store => request.Before.Check(store.Facts)).FirstOrDefault(refusal => refusal is not null);

    private async ValueTask<RunRecord> ReportAsync(RunRequest request, IReadOnlyList<Finding> findings, RunRecord run, CancellationToken cancellation)
    {
        await state.Findings.ReplaceAsync(request.FindingsJob, request.Destination.Facts.Name, request.Scope, Named(request, findings), time.GetUtcNow(), cancellation);
        return run;
    }

    private static IReadOnlyList<Finding> Named(RunRequest request, IReadOnlyList<Finding> findings) =>
        [.. request.Noted.Concat(findings).Select(finding => finding with { Store = request.Destination.Facts.Name })];

    private static bool IsConflict(Outcome outcome) => outcome is { Kind: OutcomeKind.Skipped, Operation: { Kind: OperationKind.Adopt, CompareContent: true } };

    private TransferJob TransferOf(RunRequest request, SyncPair? pair, RunRecorder recorder, TransferLog log, bool pinned) => new()
    {
        Run = request.Run.Id,
        Source = request.Source,
        Destination = request.Destination,
        Acl = request.Acl,
        Verify = request.Verify,
        Batch = request.Batch ?? TransferJob.DefaultBatch,
        IsPinned = pinned,
        IsReadOnly = request.IsReadOnly,
        HasOthers = request.Claim is not null,
        PartsOf = state.Baselines.PartsAsync,
        Fingerprint = request.Fingerprint,
        Progress = request.Progress,
        Time = time,
        Record = async (commit, token) =>
        {
            await log.Writer.ConfirmAsync(token);
            if (request.Applied is { } applied) await applied(commit.Outcomes, token);
            await recorder.RecordAsync(commit.Outcomes, commit.RecordedThrough, commit.Batch, commit.Announced, token);
            if (pair is not null && commit.Outcomes.Where(IsConflict).Select(outcome => Conflict.Of(outcome.Operation)).OfType<Conflict>().ToArray() is { Length: > 0 } conflicts)
                await state.Baselines.AddConflictsAsync(pair, conflicts, token);
            foreach (var records in request.Overlapping)
                if (records.Of(commit.Outcomes) is { Count: > 0 } changes) await state.Baselines.ChangeStatusAsync(records.Pair, records.IsSource, changes, token);
        },
    };
}
