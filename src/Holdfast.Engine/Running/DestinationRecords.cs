using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>
/// Keeps the records of a destination true across crashes and lost states. Before a run, it reads the catalog, and
/// looks up what interrupted runs did after their last commit. During the run, it marks the transfer as open. After it,
/// it writes the catalog.
/// </summary>
internal sealed class DestinationRecords(IStateDb state, RunRequest request, TimeProvider time)
{
    private const int ChunkSize = 1000;
    private readonly CatalogKeeper _catalog = new(state, time);
    private readonly PartJournal? _journal = request.Claim is null ? null : new PartJournal(state, request, time);
    private readonly List<Finding> _findings = [];
    private volatile bool _isOpen;
    private bool _isInDoubt;

    /// <summary>Records who writes to the destination.</summary>
    public StoreWriter Writer { get; } = new(state, request, time);

    /// <summary>Whether the run is changing its destination, and the next one would notice if it were interrupted.</summary>
    public bool IsOpen => _isOpen;

    /// <summary>Whether an earlier run was interrupted, and may have left copies that are not recorded.</summary>
    public bool HasRecovered { get; private set; }

    /// <summary>Problems with the destination's catalog.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>Applies operations. The transfer is recorded as open before the first change and closed at the end; an interrupted run leaves it open for the next.</summary>
    public async Task ApplyAsync(
        Transfer transfer,
        IAsyncEnumerable<Operation> operations,
        CancellationToken cancellation
    )
    {
        await transfer.RunAsync(NotedAsync(operations, cancellation), cancellation);
        if (!_isOpen)
            return;
        if (!_isInDoubt)
            await state.Transfers.CloseAsync(request.Run.Id, CancellationToken.None);
        _isOpen = false;
    }

    /// <summary>Notes operations that may have taken effect although their response was lost. The next run looks them up as after a crash.</summary>
    /// <remarks>A server replaces a file in several requests, and its errors do not tell which of them it has carried out.</remarks>
    public void See(IEnumerable<Outcome> outcomes) =>
        _isInDoubt |= outcomes.Any(outcome =>
            MayHaveDisplaced(outcome)
            && (outcome.Kind == OutcomeKind.Failed || outcome.IsFromStore)
            && (outcome.MayPass || (!outcome.IsLacking && request.Destination.Facts.IsRemote))
        );

    /// <summary>Completes the records of interrupted runs.</summary>
    /// <returns>The pair of stores as recorded then; null for jobs without a baseline.</returns>
    public async Task<SyncPair?> RecoverAsync(CancellationToken cancellation)
    {
        // What is recorded of the disk is not true of its copy. The catalog was copied with it.
        var outdated =
            Writer.Outdated is { } known && !request.PlanOnly ? new OutdatedStore(state, request, known) : null;
        if (outdated is not null)
            await outdated.ForgetAsync(cancellation);
        if (
            request.Destination.Facts.Division is not null
            && request is { HasCatalog: true, Source: { } shared }
            && await _catalog.IsBehindAsync(request.BaselineJob, shared.Facts.Name, request.Destination, cancellation)
        )
            await ForgetAsync(cancellation);
        if (request is { HasCatalog: true, Source: { } source })
            _findings.AddRange(
                await _catalog.ReadAsync(request.BaselineJob, source.Facts.Name, request.Destination, cancellation)
            );
        if (Writer.FollowsOther && request.HasCatalog)
            _findings.AddRange(
                (await _catalog.ReadAllAsync(request.Destination, cancellation)).Except(_findings).ToList()
            );
        if (outdated is not null)
            _findings.Add(await outdated.RecallAsync(cancellation));
        var pair = await OpenPairAsync(cancellation);
        if (pair is { Entries: 0 } && await new RenamedJob(state, request).FindAsync(cancellation) is { } earlier)
        {
            if (request.PlanOnly)
                return earlier;
            await state.Baselines.RenameAsync(earlier, request.BaselineJob, cancellation);
            pair = await OpenPairAsync(cancellation);
            // It may be the history of another job, with longer rules.
            if (await state.Catalogs.FindAsync(pair!, cancellation) is { Keep: { } rules, InheritedAt: null })
                await state.Catalogs.SetRulesAsync(pair!, rules, request.Run.Started.ToUnixTimeSeconds(), cancellation);
        }
        if (_journal is not null && !request.PlanOnly)
        {
            await _journal.TakeOverAsync(
                pair!,
                async (announced, hasInodes) => (await PlacedAsync(announced, cancellation, hasInodes)).Values,
                cancellation
            );
            pair = await OpenPairAsync(cancellation);
        }
        var cut = await state.Transfers.FindAsync(request.BaselineJob, request.Destination.Facts.Uuid, cancellation);
        var wasLost =
            pair is not null
            && request is { HasCatalog: true, PlanOnly: false, IsReadOnly: false }
            && Writer.Unknown is { } last
            && await new LostRun(state, request, last, time).RecordAsync(pair, cancellation);
        if (!wasLost)
            await Writer.ForgetLostAsync(cancellation);
        if (cut.Count == 0 && !wasLost)
            return pair;
        (request.Progress.Phase, HasRecovered) = ("recover", true);
        foreach (var one in cut)
        {
            // Checks and plans do not lock the destination, so the run that has the lock may still be at work.
            var isUnlocked = request.IsReadOnly || request.PlanOnly;
            if (isUnlocked && await state.Runs.FindAsync(one.Run, cancellation) is { State: RunState.Running })
                continue;
            await RecoverAsync(one, pair, cancellation);
            await state.Transfers.CloseAsync(one.Run, cancellation);
        }
        // If this run is interrupted too, the catalog lacks only what one run did. Parts have their journal for that.
        if (_journal is null && !request.PlanOnly)
            await WriteCatalogAsync(pair, request.Run, isComplete: false, cancellation);
        await Writer.ForgetLostAsync(cancellation);
        return await OpenPairAsync(cancellation);
    }

    /// <summary>Updates the destination's catalog. A run whose catalog cannot be written is a partial success.</summary>
    /// <param name="pair">What the two stores agree on.</param>
    /// <param name="run">The run, all of whose outcomes are recorded.</param>
    /// <param name="isComplete">Whether it saw all of both stores.</param>
    /// <param name="cancellation">Gives up; the next run writes what is missing.</param>
    public async Task<RunRecord> WriteCatalogAsync(
        SyncPair? pair,
        RunRecord run,
        bool isComplete,
        CancellationToken cancellation
    )
    {
        if (pair is null || request is not { HasCatalog: true, IsReadOnly: false })
            return run;
        if (isComplete && await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true })
            await state.Catalogs.ConfirmAsync(pair, cancellation);
        try
        {
            _findings.AddRange(await _catalog.WriteAsync(pair, run, request.Destination, cancellation));
            // A new machine has nothing but the catalog, and not everybody schedules checks.
            if (
                isComplete
                && pair.Entries > 0
                && await _catalog.RenewIfLostAsync(pair, request.Destination, cancellation) is { } lost
            )
            {
                await _catalog.WriteAsync(pair, run, request.Destination, cancellation);
                _findings.Add(
                    new Finding(
                        "catalog",
                        Severity.Warning,
                        TreePath.Root,
                        $"the catalog was written again, because {lost}",
                        "find out what deletes files in the store"
                    )
                );
            }
            if (isComplete && run.State == RunState.Succeeded)
                await Writer.ForgetFailureAsync(cancellation);
            if (_journal is not null)
                await _journal.ClearAsync(cancellation);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            const string Advice =
                "the next run tries again; until then only this machine knows the versions of this run";
            _findings.Add(
                new Finding(
                    "catalog",
                    Severity.Warning,
                    TreePath.Root,
                    $"the catalog in the store could not be written: {e.Message}",
                    Advice
                )
            );
            return run with
            {
                State = RunState.Partial,
                Reasons = run.Reasons | RunReasons.CatalogError,
                Message = run.Message
                    ?? $"all files were copied, but the catalog in the store could not be written: {e.Message}",
            };
        }
        return run;
    }

    /// <summary>Records what was done where other machines find it, if they share the destination.</summary>
    public Func<
        IReadOnlyList<Outcome>,
        IReadOnlyList<BaselineChange>,
        Announcement,
        CancellationToken,
        ValueTask
    >? Recorded => _journal is null ? null : _journal.AddAsync;

    // What an interrupted run of this machine left was completed by others.
    private async Task ForgetAsync(CancellationToken cancellation)
    {
        if (
            await state.Baselines.FindPairAsync(request.BaselineJob, request.Destination.Facts.Uuid, cancellation) is
            { } known
        )
            await state.Catalogs.ForgetPairAsync(known, cancellation);
        foreach (
            var cut in await state.Transfers.FindAsync(
                request.BaselineJob,
                request.Destination.Facts.Uuid,
                cancellation
            )
        )
            await state.Transfers.CloseAsync(cut.Run, cancellation);
    }

    private async ValueTask<SyncPair?> OpenPairAsync(CancellationToken cancellation) =>
        request.HasBaseline
            ? await state.Baselines.OpenPairAsync(request.BaselineJob, request.Destination.Facts.Uuid, cancellation)
            : null;

    private async IAsyncEnumerable<Operation> NotedAsync(
        IAsyncEnumerable<Operation> operations,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await foreach (var operation in operations.WithCancellation(cancellation))
        {
            if (operation.Touches)
                await Writer.SignAsync(operation, cancellation);
            if (!_isOpen && operation.Touches)
            {
                if (request.BeforeChanges is { } beforeChanges)
                    await beforeChanges(cancellation);
                await state.Transfers.OpenAsync(
                    new OpenTransfer(request.Run.Id, request.BaselineJob, request.Destination.Facts.Uuid, []),
                    cancellation
                );
                _isOpen = true;
            }
            yield return operation;
        }
    }

    private async Task RecoverAsync(OpenTransfer cut, SyncPair? pair, CancellationToken cancellation)
    {
        var outcomeRecovery = new OutcomeRecovery(request.Destination, cut.Run)
        {
            Source =
                request.HasBaseline && request.Destination.Facts.IsRemote && request.Source?.Facts.Server is null
                    ? request.Source
                    : null,
        };
        var placed = await PlacedAsync(cut.Announced, cancellation);
        var unplaced = cut
            .Announced.Where(row => request is { PlanOnly: false, IsReadOnly: false } && !row.IsDirectory)
            .ToLookup(row => row.Path);
        var (outcomes, changes) = (
            new List<Outcome>(),
            new List<BaselineChange>(placed.Values.Select(row => new BaselineChange(row.Path, row.IsDirectory, row)))
        );
        // The catalog may have been written since, and must get what is found now.
        await state.Transfers.OpenAsync(cut, cancellation);
        var failed = state
            .Runs.OutcomesAsync(cut.Run, cancellation)
            .Where(MayHaveDisplaced)
            .Select(outcome => outcome.Operation);
        await foreach (var operation in failed.Concat(state.Runs.PendingAsync(cut.Run, cancellation)))
        {
            if (operation is { Kind: OperationKind.FinishDirectory, Baseline: { } row })
                changes.Add(new BaselineChange(row.Path, true, row.Unfinished()));
            if (
                operation.Kind is OperationKind.Create or OperationKind.Replace
                && placed.TryGetValue(operation.Path, out var written)
            )
                outcomes.Add(await outcomeRecovery.WrittenAsync(operation, written, cancellation));
            else if (await TryReadAsync(() => outcomeRecovery.FindAsync(operation, cancellation)) is { } outcome)
            {
                outcomes.Add(outcome);
                foreach (var change in BaselineUpdates.Of(outcome, Now, request.Run.Started.ToUnixTimeSeconds()))
                    changes.Add(
                        IsWhole(outcome) || change.Entry is null
                            ? change
                            : change with
                            {
                                Entry = change.Entry.Unfinished(),
                            }
                    );
            }
            else if (operation.Kind == OperationKind.Replace && unplaced[operation.Path].FirstOrDefault() is { } file)
                await outcomeRecovery.DropUnplacedAsync(operation, file, cancellation);
            if (outcomes.Count + changes.Count >= ChunkSize)
                await CommitAsync();
        }
        await CommitAsync();

        async ValueTask CommitAsync()
        {
            await state.Runs.CommitAsync(cut.Run, pair, outcomes, pair is null ? [] : changes, cancellation);
            outcomes.Clear();
            changes.Clear();
        }
    }

    // A rename that met a change may have found another file under its new name.
    private static bool MayHaveDisplaced(Outcome outcome) =>
        outcome.Operation.Destination is not null
        && (outcome.Kind, outcome.Operation.Kind)
            is
                (OutcomeKind.Failed or OutcomeKind.Changed, OperationKind.Replace or OperationKind.Remove)
                or
                (OutcomeKind.Failed, OperationKind.Move);

    private long Now => FileTimes.Of(time.GetUtcNow());

    /// <summary>Finds the announced files and directories that are complete in the destination. Their content is read again, because later runs rely on the record.</summary>
    private async ValueTask<Dictionary<TreePath, BaselineEntry>> PlacedAsync(
        IReadOnlyList<BaselineEntry> announced,
        CancellationToken cancellation,
        bool hasInodes = true
    )
    {
        var placed = new Dictionary<TreePath, BaselineEntry>();
        var readback = new Readback(request.Destination);
        foreach (var row in announced)
        {
            if (await TryReadAsync(() => PlacedAsync(row, readback, hasInodes, cancellation)) is { } found)
                placed[row.Path] = row with { Destination = Stamp.Of(found) };
        }
        return placed;
    }

    private async ValueTask<Entry?> PlacedAsync(
        BaselineEntry row,
        Readback readback,
        bool hasInodes,
        CancellationToken cancellation
    )
    {
        if (await request.Destination.StatAsync(row.Path, cancellation) is not { } found)
            return null;
        if (found.Kind != row.Kind || (hasInodes && found.Inode != row.Destination.Inode))
            return null;
        // What was made in a directory since has changed its time.
        if (found.IsDirectory)
            return found;
        if (found.Mtime != row.Destination.Mtime || (found.IsFile && found.Size != row.Size))
            return null;
        return row.Hash is not { } hash || hash.Equals(await readback.HashAsync(found, hash.Kind)) ? found : null;
    }

    // A path that cannot be read is not recorded as ours; the plan that follows reports it.
    private static async ValueTask<T?> TryReadAsync<T>(Func<ValueTask<T?>> look)
        where T : class
    {
        try
        {
            return await look();
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return null;
        }
    }

    // The metadata of a renamed file may still have to be set.
    private static bool IsWhole(Outcome outcome) =>
        outcome.Operation is not { Kind: OperationKind.Move or OperationKind.Create, Metadata: not null }
        || OutcomeRecovery.IsSet(outcome.Written!, outcome.Operation);
}
