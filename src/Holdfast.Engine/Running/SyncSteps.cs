using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Scanning;
using Holdfast.Engine.Transferring;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>The steps of one run that has locked its destination. <c>SyncEngine</c> calls them in order.</summary>
internal sealed class SyncSteps(
    IStateDb state,
    RunRequest request,
    RunLifecycle lifecycle,
    DestinationRecords records,
    SyncPair? pair,
    TimeProvider time
)
{
    private readonly ConcurrentDictionary<TreePath, StoreException> _refused = new();
    private RunRecord _run = lifecycle.Run;
    private bool _isOvertaken;
    private LateFiles? _late;
    private bool _isStreaming;
    private TreePath? _failedBefore;
    private StreamedNames? _streamed;
    private MovingEntries _moving = new();

    /// <summary>Writes snapshots while the run lasts.</summary>
    public required Checkpoints Checkpoints { get; init; }

    /// <summary>Why the source may be another one than before; null if it is the same.</summary>
    public Refusal? Doubt { get; init; }

    // Created on first use, when the scope is final.
    private RunRecorder Recorder =>
        field ??= new(state, _run, pair, request.KeepsVersions, time)
        {
            Recorded = records.Recorded,
            FrozenAt = request.FrozenAt,
            Scope = request.Scope,
            // The baseline says when a file was verified. Operations of a stored plan need their outcomes.
            Unlisted = operation =>
                request.IsReadOnly
                || (_isStreaming && request.IsRecordTemporary && operation.Kind == OperationKind.Create),
            TearsDatabases = request is { IsOfJob: true, Source.Facts.TearsDatabases: true },
            Patience = request.Patience,
            HasTrash = !request.Destination.Facts.IsRepository,
            Top = request.IsReadOnly
                ? null
                : TopRecorder.For(
                    state,
                    pair,
                    request.Source,
                    request.Selection,
                    request.Scope.IsAll,
                    request.Settings,
                    _run.Started
                ),
        };

    /// <summary>Scans, diffs and plans. A plan that no guard can refuse is applied while it is made.</summary>
    public async Task<RunPlan> PlanAsync(CancellationToken cancellation)
    {
        if (await InheritedRules.CheckAsync(state, request, pair, cancellation) is { } reduced)
            request = request with { Noted = [.. request.Noted, reduced] };
        await InheritedSnapshot.NoteAsync(state, request, pair, cancellation);
        await new OpenDestination(state, request, pair).CloseAsync(cancellation);
        if (records.Writer.FollowsOther || records.Writer.Outdated is not null)
            request = request with { TrustsRecords = false };
        if (pair is not null && request.Destination.GetCapability<IRepository>() is { } repository)
            await TrustRowsAsync(repository, pair, cancellation);
        request = request with { Scope = request.Missed?.Widen(request.Scope) ?? request.Scope };
        request = request with { Scope = await UnreportedChanges.WidenAsync(state, request, pair, cancellation) };
        var scope = await new LinkedNames(state, request).WidenAsync(pair, cancellation);
        if (request is { IsBackup: true, Claim: null })
            scope = BusyGitDirectories.WithReferences(scope);
        if (request.DetectsRenames)
            scope = await MissingParents.WidenAsync(state, pair, scope, cancellation);
        request = request with { Scope = scope };

        var plan = new RunPlan(state, request, pair, time);
        await plan.ChooseAsync(cancellation);
        _streamed = plan.Streams && request.FindChanges is not null ? new StreamedNames() : null;
        _late = new LateFiles(state, request, pair, records, time) { Streamed = _streamed };
        request.Progress.Phase = plan.Streams ? "transfer" : "scan";
        if (!plan.Streams)
        {
            plan = await BuildAsync(plan, cancellation);
            await _moving.FindAsync(request, plan, cancellation);
            return plan;
        }

        await using var total = SourceTotal.Start(request, time, cancellation);
        var job = TransferOf(isPinned: false, cancellation) with { FillsDirectories = true, FindNew = _late.FindAsync };
        _isStreaming = true;
        try
        {
            await records.ApplyAsync(new Transfer(job), plan.StreamAsync(_streamed, cancellation), cancellation);
        }
        finally
        {
            _isStreaming = false;
            lifecycle.Run = _run.Counted(Recorder.Tally);
        }
        return plan;
    }

    /// <summary>Takes the place of planning and guarding for a run that was approved.</summary>
    public async Task<HeldPlan> LoadPlanAsync(CancellationToken cancellation)
    {
        // What the run could not do before it was approved is planned again by the next one.
        _failedBefore = await state.Views.OperationsAsync(new(_run.Id, OutcomeKind.Failed, null, 0, 1), cancellation)
            is [var failed]
            ? failed.Operation.Path
            : await FindUnplannedAsync(cancellation);
        _run = _run with { Tally = _run.Tally with { Failed = 0, Changed = 0, Skipped = 0 } };
        var plan = new StoredPlan(state, request, pair);
        if (request.Source is not null)
            await plan.FinishDirectoriesAsync(cancellation);
        var approved = await HeldPlan.FindAsync(state, request, plan, [], cancellation);
        await approved.FitAsync(request.MayEmptyRecent, cancellation);
        return approved;
    }

    // What the scan of a backup could not take into its plan is known only from its findings.
    private async Task<TreePath?> FindUnplannedAsync(CancellationToken cancellation)
    {
        if (!request.IsBackup)
            return null;
        var filter = FindingFilter.Open with { Job = request.FindingsJob };
        return (await state.Findings.ListAsync(filter, int.MaxValue, cancellation))
            .Select(known => known.Finding)
            .FirstOrDefault(one =>
                one.Store == request.Destination.Facts.Name
                && one.Code is Finding.Unlisted or Finding.Conflict or Finding.NotCopied or Finding.SourceFailed
            )
            ?.Path;
    }

    /// <summary>Checks the plan, and returns what guards have against it.</summary>
    public async Task<(PlanFacts Facts, IReadOnlyList<Refusal> Refusals)> GuardAsync(
        RunPlan plan,
        CancellationToken cancellation
    )
    {
        request.Progress.Phase = "guard";
        var facts = await plan.FactsAsync(cancellation);
        facts = facts with
        {
            VanishedFiles = Math.Max(0, facts.VanishedFiles - _moving.Files),
            VanishedBytes = facts.VanishedBytes - _moving.Bytes,
        };
        if (!request.IsReadOnly)
            facts = await new TouchedFiles(request).CountAsync(facts, plan.PendingAsync(cancellation), cancellation);
        var refusals = request.IsReadOnly ? [] : PlanGuard.Check(facts, request.Guards);
        if (request.FindRestore is { } findRestore && await findRestore(plan.Marked, cancellation) is { } restore)
        {
            // Advice to restore the last snapshot would mix it with the chosen one.
            var others =
                from other in refusals
                where other.MayBeApproved
                select other.Reason == RunReasons.EmptySource
                    ? other with
                    {
                        Message = "the source lacks files of the backup, or has older ones",
                    }
                    : other;
            refusals = [restore, .. others];
        }
        if (Doubt is not null && !request.IsReadOnly)
        {
            var losesNothing =
                facts.RemovedFiles == 0 && (request.KeepsVersions || facts.Tally.Replaces == facts.TouchedFiles);
            if (!losesNothing)
                refusals = [Doubt, .. refusals];
            else if (facts.SourceFiles > 0)
                await request.SaveStoreAsync(state, request.Source!, time, cancellation);
        }
        var digest = request.PlanOnly || facts.MayBeEmpty ? await plan.DigestAsync(cancellation) : null;
        _run = _run with
        {
            Tally = facts.Tally,
            PlanDigest = digest,
            ApprovedDigest = facts.MayBeEmpty ? digest : null,
        };
        return (facts, refusals);
    }

    /// <summary>The result of a run that only plans.</summary>
    public async Task<RunRecord> PreviewAsync(
        RunPlan plan,
        IReadOnlyList<Refusal> refusals,
        CancellationToken cancellation
    ) => await plan.PreviewAsync(_run, refusals, cancellation) with { Planned = WithNoted(plan.Findings) };

    /// <summary>The result of a run whose whole plan needs approval.</summary>
    public async Task<RunRecord> HoldAllAsync(
        RunPlan plan,
        HeldPlan held,
        PlanFacts facts,
        CancellationToken cancellation
    )
    {
        // One question about an emptied source is enough.
        var findings = plan.Findings.Where(one => one.Code != EmptySource.Code).Concat(plan.FirstRun?.Findings ?? []);
        // Nor does that source show that files which have failed before are no longer needed.
        var isEmptied = facts.SourceFiles == 0 && held.Refusals.Any(one => one.Reason == RunReasons.EmptySource);
        await ReportAsync(isEmptied ? Scope.Of([]) : request.Scope, findings, cancellation);
        var run = _run.Counted(Recorder.Tally).NeedingApproval(held.Refusals, held.Digest);
        // Approving that new work is saved must not let the rest of the backup expire.
        var vanished = request.ExpiresDeleted ? PlanGuard.CheckVanished(facts, request.Guards) : null;
        return run with { Reasons = run.Reasons | ((vanished?.Reason ?? RunReasons.None) & RunReasons.NotRestored) };
    }

    /// <summary>Applies what is not held back. Each batch is verified, and recorded with the baseline.</summary>
    /// <param name="plan">The plan; null if an earlier run has made it.</param>
    /// <param name="held">What is held back; null for nothing.</param>
    /// <param name="cancellation">Stops between two operations.</param>
    public async Task TransferAsync(RunPlan? plan, HeldPlan? held, CancellationToken cancellation)
    {
        var (tally, progress) = (_run.Tally, request.Progress);
        var planned = tally.Touching + tally.DirectoryTimes + tally.Adopts + tally.Checks;
        progress.Phase = "transfer";
        progress.TotalOperations = Math.Max(0, planned - tally.Done - (held?.Count ?? 0));
        progress.TotalBytes = tally.Bytes;
        await lifecycle.SaveAsync(_run = _run with { Reclaimed = held?.Reclaimed }, cancellation);

        var pending = held?.RestAsync(cancellation) ?? plan!.PendingAsync(cancellation);
        if (held is not null)
            _moving = new MovingEntries();
        // Deletions wait for the copies, which show whether a renamed file has moved again.
        var mayMove =
            held is null && tally is { Gone: > 0, Creates: > 0 } && request is { IsBackup: true, Claim: null };
        pending = pending.Where(operation =>
            _moving.Take(operation) && !(mayMove && operation.Kind == OperationKind.Vacate)
        );
        var stale = pair is not null && StaleCopies.AppliesTo(request) ? new StaleCopies(state, request, pair) : null;
        pending = stale?.WithoutOpeningAsync(pending, isStored: plan is null, cancellation) ?? pending;
        var job = TransferOf(isPinned: plan is null, cancellation);
        try
        {
            var transfer = new Transfer(
                job with
                {
                    FindNew = _late is null ? null : _late.FindAsync,
                    IsDependent = RecentFiles.IsReference,
                }
            );
            await records.ApplyAsync(
                transfer,
                RecentFiles.LastAsync(pending, job.IsRemote, time, cancellation),
                cancellation
            );
            if (mayMove)
            {
                await _moving.AddVanishedAsync(plan!, Recorder.Vanished, cancellation);
                var gone = MovingEntries.GoneAsync(plan!, cancellation).Where(_moving.Take);
                await records.ApplyAsync(new Transfer(job), gone, cancellation);
            }
            if (!_moving.IsEmpty)
            {
                await state.Runs.DropPlanAsync(_run.Id, cancellation);
                _run = _run with { Tally = tally = tally with { Gone = tally.Gone - _moving.Files } };
            }
            while (_late is not null && await _late.FindGitObjectsAsync(Recorder.Git, cancellation) is [_, ..] objects)
                await records.ApplyAsync(new Transfer(job), objects.ToAsyncEnumerable(), cancellation);
            if (
                _late is not null
                && await _late.FindRenamedAsync(
                    Recorder.Vanished,
                    plan?.MaybeMoved ?? [],
                    _moving.Contains,
                    cancellation
                )
                    is [_, ..] renamed
            )
                await records.ApplyAsync(new Transfer(job), renamed.ToAsyncEnumerable(), cancellation);
            if (stale is null)
                return;
            var isIncomplete = held is { Count: > 0 } || Recorder.Tally.Failed + Recorder.Tally.Changed > 0;
            var closing = await stale.PlanAsync(plan?.Unplanned ?? [], isIncomplete, cancellation);
            _run = _run with { Tally = tally with { Metadata = tally.Metadata + closing.Count } };
            if (closing.Count + stale.Opening.Count > 0)
                await records.ApplyAsync(
                    new Transfer(job),
                    closing.Concat(stale.Opening).ToAsyncEnumerable(),
                    cancellation
                );
        }
        finally
        {
            if (_late is not null)
                _run = _run with { Tally = PlanSum.Total(_run.Tally, _late.Tally) };
            lifecycle.Run = _run = _run.Counted(Recorder.Tally) with { Trashed = Recorder.Trashed };
        }
    }

    /// <summary>Records the snapshot, the catalog and the findings, and returns the result of the run.</summary>
    public async Task<RunRecord> RecordAsync(RunPlan? plan, HeldPlan? held, CancellationToken cancellation)
    {
        request.Progress.Phase = "record";
        var (source, destination) = (request.Source?.Facts, request.Destination.Facts);
        var isFull = plan is not null && request.Scope.IsAll;
        var run = ResultOf(plan, held);
        IReadOnlyList<Finding> findings =
        [
            .. plan?.Findings ?? [],
            // They advise a pin.
            .. (request.HasPins ? plan?.FirstRun?.Notes : null) ?? [],
            .. Recorder.Findings,
        ];
        if (pair is not null && !request.IsReadOnly)
        {
            if (request.Scope.IsAll)
                await state.Baselines.SetFileSystemsAsync(
                    pair,
                    source!.FileSystemId,
                    destination.FileSystemId,
                    cancellation
                );
            if (plan is not null)
                await FinishTopAsync(plan.Findings, cancellation);
            var end = new SnapshotEnd(state, request, pair, Recorder, time) { Moving = _moving, IsDue = _isOvertaken };
            run = await end.RecordAsync(run, plan, held, findings, cancellation);
        }

        // An approved plan of a full scan ends the first run to an existing backup, too.
        var isComplete = plan is null ? request.Run is { WasFull: true, Tally.Failed: 0 } : isFull && plan.SawAll;
        run = await records.WriteCatalogAsync(pair, run, isComplete, cancellation);
        findings = [.. findings, .. records.Findings, .. await SaveLossesAsync(plan, cancellation)];
        if (
            pair is not null
            && request is { HasPins: true, IsReadOnly: false }
            && await state.Snapshots.FindUnknownPinsAsync(pair, cancellation) is not null
        )
            findings = [.. findings, UnknownPins(destination.Name)];
        if (pair is not null && request.CheckKept is { } checkKept)
        {
            findings = await checkKept(pair, findings, cancellation);
            if (findings.Count(one => one.Code == Finding.Version) is > 0 and var files)
                run = run.Incomplete($"damaged or missing versions of {HumanFormat.Of(files, "file")}");
            else if (findings.Any(one => one.Code == Finding.Repository))
                run = run.Incomplete("files of the repository are damaged or missing");
        }
        if (await new OpenDestination(state, request, pair).CheckAsync(cancellation) is { } open)
            findings = [.. findings, open];
        // A stored plan is applied without a new scan, so it resolves no earlier finding.
        await ReportAsync(plan is null ? Scope.Of([]) : request.Scope, findings, cancellation);
        return run;
    }

    /// <summary>
    /// Adds what needs approval to a result: what was held back, or a mass change that a backup saved.
    /// </summary>
    public async Task<RunRecord> AskAsync(
        RunRecord run,
        HeldPlan? held,
        PlanFacts facts,
        CancellationToken cancellation
    )
    {
        if (held is { Refusals.Count: > 0 })
            return run.NeedingApproval(held.Refusals, held.Digest);
        if (!request.KeepsVersions)
            return run;
        // The request was made before the catalog was read, which may have brought a question.
        var open = await Questions.FindHoldingAsync(state, run.Job, request.Destination.Facts, cancellation);
        var question = new VersionQuestion(state, request with { Question = open });
        run = await question.AskAsync(run, pair!, Recorder.Replaced, facts, cancellation);
        var mayHaveEnded = open is not null && request.Scope.IsAll;
        return run.State == RunState.Refused || mayHaveEnded ? await SaveQuestionsAsync(run, cancellation) : run;
    }

    /// <summary>Records in the destination which mass changes still need approval after this run.</summary>
    public async Task<RunRecord> SaveQuestionsAsync(RunRecord run, CancellationToken cancellation) =>
        pair is not null && request is { KeepsVersions: true, HasCatalog: true, IsReadOnly: false }
            ? await new SavedQuestions(state, request.Destination, pair).WriteAsync(
                run,
                lifecycle.Outlasting,
                cancellation
            )
            : run;

    // What is moved behind a scan is missing under both names. A watcher reports that, but only later scans see it.
    private async Task<RunPlan> BuildAsync(RunPlan plan, CancellationToken cancellation)
    {
        await plan.BuildAsync(cancellation);
        if (plan.MaybeMoved.Count == 0)
            return plan;
        var missed = plan.MaybeMoved.Select(IdentityOf).ToHashSet();
        var found = await plan.PendingAsync(cancellation)
            .Select(operation => operation.Source)
            .OfType<Entry>()
            .Select(IdentityOf)
            .Where(identity => identity.Inode != 0 && missed.Contains(identity))
            .ToHashSetAsync(null, cancellation);
        await state.Runs.DropPlanAsync(_run.Id, cancellation);
        var second = plan.Again();
        await second.BuildAsync(cancellation);
        // What the first scan has found, under whichever name, was there during this run, and may have moved again.
        if (request is { IsBackup: true, Scope.IsAll: true })
        {
            var first = plan.MaybeMoved.Where(entry => !found.Contains(IdentityOf(entry))).Select(entry => entry.Path);
            foreach (var file in second.MaybeMoved.Where(entry => entry.IsFile).ExceptBy(first, entry => entry.Path))
                _moving.Add(file);
        }
        return second;

        static (ulong Inode, long Btime) IdentityOf(Entry entry) => (entry.Inode, entry.Btime);
    }

    // The plan also repeats the lost versions of earlier runs, which may be repaired by now.
    private async Task<IReadOnlyList<Finding>> SaveLossesAsync(RunPlan? plan, CancellationToken cancellation)
    {
        var losses = (plan?.Findings ?? [])
            .Where(one => one.Code == Finding.LostCopy || (request.KeepsVersions && one.Code == Finding.Conflict))
            .Concat(Recorder.Findings.Where(one => one.Code == Finding.LostVersion))
            .ToList();
        if (losses.Count == 0 || pair is null || request.IsReadOnly)
            return [];
        try
        {
            await new SavedDamage(state, pair).AddAsync(request.Destination, losses, time.GetUtcNow(), cancellation);
            return [];
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return [SavedDamage.Unsaved(e)];
        }
    }

    // A restore on another machine has no findings to tell why such a directory is empty.
    private async Task FinishTopAsync(IEnumerable<Finding> findings, CancellationToken cancellation)
    {
        var skipped = findings.Where(one => one is { Code: Finding.MountSkipped, Severity: Severity.Warning });
        if (
            Recorder.Top is { } top
            && await top.FinishAsync([.. skipped.Select(one => $"{one.Path}")], cancellation) is { } change
        )
            await state.Runs.CommitAsync(_run.Id, pair, [], [change], cancellation);
    }

    // No listing of a repository shows what it lacks. Rows that were lost or read from it take a full run.
    private async Task TrustRowsAsync(IRepository repository, SyncPair own, CancellationToken cancellation)
    {
        if (request.PlanOnly || request.IsReadOnly)
            return;
        var lists = request is { Scope.IsAll: true, TrustsRecords: false };
        var lost = await repository.MarkLostAsync(state, own, _run.Id, lists, cancellation);
        if (lost is not null)
            request = request with { Noted = [.. request.Noted, lost] };
        // That program's snapshot would stay the latest one, although the source may no longer be as in it.
        _isOvertaken = !request.EmptiesSource && await repository.IsOvertakenAsync(state, own, cancellation);
        if (
            lost is not null
            || _isOvertaken
            || await state.Catalogs.FindAsync(own, cancellation) is { IsUnconfirmed: true }
            || await state.Snapshots.ListAsync(own, long.MaxValue, 1, cancellation) is []
        )
            (request, _run) = (request with { Scope = Scope.All }, _run with { WasFull = true });
    }

    private RunRecord ResultOf(RunPlan? plan, HeldPlan? held)
    {
        var (unread, unlisted) = (plan?.Failing ?? [], plan?.Unlisted ?? 0);
        var run = _run with
        {
            Tally = PlanSum.Recognizing(_run.Tally, Recorder.Recognized),
            Blocked = Recorder.Blocked,
        };
        run = run.Applied(Recorder.Undone, unlisted, held?.Shortage, held?.Lacking ?? 0)
            .Lacking(Recorder.Lacking, unlisted)
            .Again([.. unread, .. Recorder.Failing], unread.Count > 0 || Recorder.MayPass, Recorder.FailingCause)
            .Missing([.. plan?.MissedNames ?? [], .. Recorder.Missed], unlisted);
        run = run.WithNote(run.Reclaimed);
        // A mirror gives way to others' files, and waits for a missing mount. A backup that does so has failed.
        var isBackup = request.IsBackup;
        var unsaved = (plan?.Findings ?? [])
            .Concat(Recorder.Findings)
            .FirstOrDefault(one =>
                isBackup
                    ? one.IsUnsaved || one.Code is Finding.Conflict or MissingMounts.Finding
                    : one.IsUnsaved && one.Code != Finding.Conflict
            );
        var undone = run.Tally.Failed + run.Tally.Changed + run.Tally.Skipped;
        run = run with { HasOtherFaults = unsaved is not null || unlisted > 0 || undone > (run.Failing?.Count ?? 0) };
        if (unsaved is not null)
            return run.Incomplete($"{unsaved.Path}: {unsaved.Message}");
        if (_failedBefore is { } example)
            return run.Incomplete(
                RunResults.Join(
                    run.Message,
                    $"files such as {example} failed before the approval; the next run tries them again"
                )!
            );
        return isBackup && run.Blocked > 0
            ? run.Incomplete(
                $"{HumanFormat.Of(run.Blocked, "entry", "entries")} cannot be stored; see: holdfast findings"
            )
            : run;
    }

    private async Task ReportAsync(Scope scope, IEnumerable<Finding> findings, CancellationToken cancellation)
    {
        var (job, store) = (request.FindingsJob, request.Destination.Facts.Name);
        await state.Findings.ReplaceAsync(job, store, scope, WithNoted(findings), time.GetUtcNow(), cancellation);
    }

    private IReadOnlyList<Finding> WithNoted(IEnumerable<Finding> findings)
    {
        // A source finds that out while it is listed.
        var open = request.Destination.Facts.OpenAccess ?? request.Source?.Facts.OpenAccess;
        Finding[] limits = request.IsOfJob && open is not null ? [open] : [];
        return
        [
            .. limits
                .Concat(request.Noted)
                .Concat(findings)
                .Select(finding => finding with { Store = request.Destination.Facts.Name }),
        ];
    }

    private static Finding UnknownPins(string store) =>
        new(
            "pins-unknown",
            Severity.Warning,
            TreePath.Root,
            "pins may have been lost with a damaged catalog, so no version from before the damage is deleted",
            $"pin again what must stay, then run: holdfast pin {store} doubtful --remove"
        );

    private TransferJob TransferOf(bool isPinned, CancellationToken cancellation) =>
        new()
        {
            Run = request.Run.Id,
            Source = request.Source,
            Destination = request.Destination,
            RefusedDirectories = _refused,
            Acl = request.Acl,
            Verify = request.Verify,
            Batch = request.Batch
                ?? request.Destination.GetCapability<IStagingStore>()?.Batch?.Operations
                ?? TransferJob.DefaultBatch,
            IsPinned = isPinned,
            KeepsVersions = request.KeepsVersions,
            KeepsLastIntact =
                request.IsBackup
                && (
                    request.Destination.Facts.IsRepository
                    || request.Destination.GetCapability<IVersionStore>() is not null
                ),
            HiddenAcls =
                request.Applied is not null
                && request.Destination.GetCapability<IMetadataStore>() is { SetsAclsLater: true } server
                    ? server
                    : null,
            HashesAdopted =
                (request.KeepsVersions || records.HasRecovered)
                && request.Source is { } source
                && !source.Facts.IsRemote,
            WaitsForDisk = request.IsReadOnly || request.Source?.GetCapability<IRecordedHashStore>() is not null,
            HasOthers = request.Claim is not null,
            PartsOf = state.Baselines.PartsAsync,
            Fingerprint = request.Fingerprint,
            Progress = request.Progress,
            Time = time,
            Record = async (commit, token) =>
            {
                await records.Writer.ConfirmAsync(token);
                records.See(commit.Outcomes);
                if (request.Applied is { } applied)
                    await applied(commit.Outcomes, token);
                await Recorder.RecordAsync(
                    commit.Outcomes,
                    commit.RecordedThrough,
                    commit.Batch,
                    commit.Announced,
                    token
                );
                if (
                    commit.Outcomes.Any(outcome => outcome is { Kind: OutcomeKind.Done, Operation.Source.IsFile: true })
                )
                    await Checkpoints.WriteIfDueAsync(_run, isLast: cancellation.IsCancellationRequested, token);
                _streamed?.Remove(commit.Outcomes.Select(outcome => outcome.Operation));
                if (pair is not null && ConflictsOf(commit.Outcomes) is { Length: > 0 } conflicts)
                    await state.Baselines.AddConflictsAsync(pair, conflicts, token);
                foreach (var other in request.Overlapping)
                    if (other.Of(commit.Outcomes) is { Count: > 0 } changes)
                        await state.Baselines.ChangeStatusAsync(other.Pair, other.IsSource, changes, token);
            },
        };

    private static Conflict[] ConflictsOf(IEnumerable<Outcome> outcomes) =>
        [
            .. outcomes
                .Where(one => one.Kind == OutcomeKind.Skipped)
                .Where(one => one.Operation is { Kind: OperationKind.Adopt, CompareContent: true })
                .Select(one => Conflict.Of(one.Operation))
                .OfType<Conflict>(),
        ];
}
