using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>Decides whether the snapshot of a run is complete, and records what it lacks.</summary>
internal sealed class SnapshotEnd(
    IStateDb state,
    RunRequest request,
    SyncPair pair,
    RunRecorder recorder,
    TimeProvider time
)
{
    /// <summary>The entries that the run has missed because they moved.</summary>
    public required MovingEntries Moving { get; init; }

    /// <summary>Whether a snapshot is made even if nothing has changed.</summary>
    public bool IsDue { get; init; }

    /// <summary>Ends the snapshot, and returns the run, which is incomplete if a mount hides saved files.</summary>
    /// <param name="run">The run with its result.</param>
    /// <param name="plan">The plan; null if an earlier run has made it.</param>
    /// <param name="held">What was held back; null for nothing.</param>
    /// <param name="findings">The findings of the run.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<RunRecord> RecordAsync(
        RunRecord run,
        RunPlan? plan,
        HeldPlan? held,
        IReadOnlyList<Finding> findings,
        CancellationToken cancellation
    )
    {
        await EndSnapshotAsync(run, plan, held, findings, cancellation);
        if (request.KeepsVersions && await FindHidingMountAsync(findings, cancellation) is { } mount)
            run = run.Incomplete($"{mount} was saved before, and is skipped now as another file system");
        var triedAll = plan is not null && run.Blocked == 0 && held is null or { Count: 0 };
        if (request.HasCatalog || request.Joined is not null)
            await RecordGapsAsync(run, triedAll, findings, cancellation);
        return run;
    }

    private async Task EndSnapshotAsync(
        RunRecord run,
        RunPlan? plan,
        HeldPlan? held,
        IReadOnlyList<Finding> findings,
        CancellationToken cancellation
    )
    {
        var isFull = plan is not null && request.Scope.IsAll;
        var triedAll =
            run.Blocked == 0
            && held is null or { Count: 0 }
            && plan is null or { SawAll: true }
            && !await LeavesOutdatedAsync(findings, cancellation);
        var savedAll = triedAll && run.State == RunState.Succeeded;
        var hasFailed = request.IsBackup && run is { State: RunState.Partial, Tally.Failed: > 0 };
        // A full scan that met no later change has the source as it was when the run began.
        var consistency =
            !isFull ? await UnreportedChanges.JudgeAsync(state, request, pair, cancellation)
            : plan!.SawChanges || recorder.SawChanges ? Consistency.Changing
            : Consistency.Exact;
        // An approved first run has all that its scan found, but the source may have changed since.
        if (
            plan is null
            && request is { IsBackup: true, Run.WasFull: true }
            && (await state.Snapshots.ListAsync(pair, long.MaxValue, 2, cancellation)).All(one => one.Run == run.Id)
        )
            (isFull, consistency) = (true, Consistency.Changing);
        if (plan is null || request is not { Missed: { } missed, Claim: null })
        {
            await state.Snapshots.EndAsync(pair, run.Id, savedAll, hasFailed, isFull, IsDue, consistency, cancellation);
            return;
        }

        var before = (await state.Snapshots.ListAsync(pair, long.MaxValue, 2, cancellation)).FirstOrDefault(one =>
            one.Run != run.Id
        );
        var isExplained = isFull || missed.Explains(pair, before);
        var own =
            savedAll ? []
            : triedAll && held?.Shortage is null ? FindMissed(run, plan)
            : null;
        own?.AddRange(Moving.Names.Select(item => new MissedName(item, IsRepeated: true)));
        isExplained &= missed.Take(run.Id, request.Scope, own);
        var isWhole = isFull || (isExplained && missed.IsEmpty && before is { IsComplete: false });
        if (!missed.IsEmpty)
            consistency = Consistency.Changing;
        await state.Snapshots.EndAsync(pair, run.Id, savedAll, hasFailed, isWhole, IsDue, consistency, cancellation);
        if (isExplained && await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is [var last])
            missed.Explain(pair, last);
    }

    private async Task RecordGapsAsync(
        RunRecord run,
        bool triedAll,
        IReadOnlyList<Finding> findings,
        CancellationToken cancellation
    )
    {
        var last = await state.Snapshots.ListAsync(pair, long.MaxValue, 2, cancellation);
        if (last is not [{ IsComplete: false } made, ..] || made.Run != run.Id)
            return;
        // A run over a part of the source leaves the other gaps of the snapshot before.
        var earlier =
            request.Scope.IsAll || last is [_, { IsComplete: true }] ? null
            : last is [_, var before]
                ? await IncompleteSnapshots.FindAsync(request.Destination, before.Run, cancellation)
            : new SnapshotGaps([], []);
        var outdated = await FindOutdatedAsync(findings, cancellation)
            .Take(IncompleteSnapshots.MaxUnsaved)
            .ToListAsync(cancellation);
        var unsaved = findings
            .Where(one =>
                one.IsUnsaved
                || one.Code is "failed" or "refused" or Finding.Unlisted or Finding.Conflict or MissingMounts.Finding
            )
            .Select(one => one.Path)
            .Concat(recorder.Missed)
            .Concat(outdated)
            .Where(path => !path.IsRoot)
            .Select(path => path.ToString())
            .Union(earlier?.Unsaved ?? []);
        var sources =
            triedAll && outdated.Count < IncompleteSnapshots.MaxUnsaved ? FindCompleteSources(findings, outdated) : [];
        var gaps = new SnapshotGaps(
            [.. sources.Where(name => earlier?.CompleteSources.Contains(name) != false)],
            [.. unsaved]
        );
        await IncompleteSnapshots.AddAsync(request.Destination, run.Id, gaps, cancellation);
    }

    private IEnumerable<string> FindCompleteSources(IReadOnlyList<Finding> findings, List<TreePath> outdated)
    {
        // Of very many findings, some are not kept.
        if (
            request.Joined is not { } joined
            || findings.Count >= RunRecorder.KeptMessages
            || recorder.Unsaved is not { } unsaved
            || findings.Any(one => one is { Path.IsRoot: true, Severity: Severity.Error })
        )
            return [];
        var lacking = findings
            .Where(one => one.Severity > Severity.Info || one.Code == "changed" || FileLimits.IsCode(one.Code))
            .Where(one => one.Code != Finding.MountSkipped)
            .Select(one => one.Path)
            .Concat(unsaved.Select(name => name.Item.Path))
            .Concat(outdated)
            .Select(path => TreePath.Show(path.Top));
        return joined.Available.Select(store => store.Name).Except(lacking);
    }

    // Null if single names are not all that the run has missed.
    private List<MissedName>? FindMissed(RunRecord run, RunPlan plan) =>
        run.Missed is { Count: > 0 }
        && recorder.Unsaved is { } unsaved
        && !plan.Findings.Any(finding => finding.IsUnsaved)
            ? [.. plan.MissedNames.Select(path => new MissedName(new ScopeItem(path, false))), .. unsaved]
            : null;

    private async ValueTask<bool> LeavesOutdatedAsync(
        IReadOnlyList<Finding> findings,
        CancellationToken cancellation
    ) =>
        findings.Any(finding => finding.Code is Finding.Conflict or MissingMounts.Finding)
        || await FindOutdatedAsync(findings, cancellation).AnyAsync(cancellation);

    // Finds a skipped mount that hides saved files, and whose finding is not acknowledged.
    private async Task<TreePath?> FindHidingMountAsync(IReadOnlyList<Finding> findings, CancellationToken cancellation)
    {
        foreach (var mount in findings.Where(one => one.Code == Finding.MountSkipped))
        {
            if (!await FindOutdatedAsync([mount], cancellation).AnyAsync(cancellation))
                continue;
            var filter = FindingFilter.Open with { Job = request.FindingsJob };
            var known = await state.Findings.ListAsync(filter, int.MaxValue, cancellation);
            if (
                !known.Any(one =>
                    (one.Finding.Code, one.Finding.Path) == (mount.Code, mount.Path) && !one.IsActive(time.GetUtcNow())
                )
            )
                return mount.Path;
        }
        return null;
    }

    // A file that a limit or a skipped mount leaves out is in no snapshot, unless it was saved before that.
    private IAsyncEnumerable<TreePath> FindOutdatedAsync(
        IReadOnlyList<Finding> findings,
        CancellationToken cancellation
    )
    {
        var limited = findings
            .Where(one => FileLimits.IsCode(one.Code) || one.Code == Finding.MountSkipped)
            .Select(one => new ScopeItem(one.Path, one.Code == Finding.MountSkipped));
        return state
            .Baselines.ReadAsync(pair, Scope.Of(limited), cancellation)
            .Where(row => !row.IsDirectory && row.GoneAt == 0)
            .Select(row => row.Path);
    }
}
