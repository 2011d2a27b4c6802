using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Determines the result of a run that could not start or was interrupted. An absent removable store is not a failure:
/// the run waits, and is repeated when the store is back.
/// </summary>
internal sealed class RunFailureHandler(
    HoldfastConfig config,
    IStateDb state,
    StoreOpener stores,
    UnavailableStores unavailableStores,
    TimeProvider time
)
{
    private const int MaxFindings = 100_000;

    /// <summary>Checks that a removable store is the recorded one, before the run is recorded.</summary>
    /// <exception cref="StoreException">It is absent, or is another store.</exception>
    public void Check(StoresBefore before, IEnumerable<IStore> opened)
    {
        foreach (var store in opened.Where(store => config.FindStore(store.Facts.Name) is { Removable: true }))
            StorePresence.Check(before, store.Facts);
    }

    /// <summary>
    /// The result of a run that does not start because a store was found absent a moment ago; null when all are
    /// present.
    /// </summary>
    public RunRecord? Unmade(RunRecord run) =>
        Removable(run).Select(unavailableStores.FindFresh).FirstOrDefault(known => known is not null) is { } absence
            ? Waiting(run, absence)
            : null;

    /// <summary>Records a run as failed after an error, unless a removable store is absent.</summary>
    public async Task<RunRecord> FailedAsync(RunRecord run, Exception cause, CancellationToken cancellation)
    {
        var isRecorded = await state.Runs.FindAsync(run.Id, cancellation) is not null;
        // Before it is recorded nothing was asked of a store but whether it is there.
        var absence =
            !isRecorded
            && cause is StoreException missing
            && StorePresence.IsAbsence(missing)
            && config.FindStore(missing.Store) is { Removable: true }
                ? unavailableStores.Saw(missing.Store, missing.Cause)
                : await AbsentAsync(run, cancellation);
        if (absence is not null)
            return await WaitAsync(run, absence, cancellation);
        var failed = run with
        {
            State = RunState.Failed,
            Ended = time.GetUtcNow(),
            Reasons = StoreException.ReasonsOf(run, cause),
            Message = ErrorText.Of(cause),
            Failing = null,
            StoreAbsent = IsUnusable(cause),
            LacksRoom = cause is StoreException { Fault: StoreFault.Full },
            PassesAt = (cause as StoreException)?.PassesAt,
            // A command reports a missing directory or secret, or a dead disk, at once. A scheduled run is repeated: it
            // may have started before the disk was mounted.
            MayPass =
                cause is StoreException { IsPermanent: false } error
                && (StorePresence.IsAbsence(error) || error.PassesAt is not null)
                && !((error.IsMissing || error.InnerException is SecretException) && run.Trigger == RunTrigger.Command),
        };
        failed = failed.WithNote(run.Reclaimed);
        await (
            isRecorded
                ? RunLifecycle.AmendAsync(state.Runs, failed)
                : RunLifecycle.RecordAsync(state.Runs, failed, cancellation)
        );
        return failed;
    }

    /// <summary>Marks a run as interrupted if it failed because a removable store became absent.</summary>
    public async Task<RunRecord> EndedAsync(RunRecord ended, CancellationToken cancellation) =>
        ended.State is RunState.Partial or RunState.Failed && await AbsentAsync(ended, cancellation) is { } absence
            ? await WaitAsync(ended, absence, cancellation)
            : ended;

    private static bool IsUnusable(Exception cause) =>
        cause
            is StoreException { Fault: StoreFault.Unavailable }
                or StoreException { Path.IsRoot: true, Fault: StoreFault.Denied or StoreFault.Refused };

    private IEnumerable<string> Removable(RunRecord run) =>
        StorePresence.RemovableOf(config, run.Source, run.Destination);

    // What a run met says too little: a lock that is held, a disk that is broken. Whether a store is there is asked of
    // itself.
    private async ValueTask<Absence?> AbsentAsync(RunRecord run, CancellationToken cancellation)
    {
        foreach (var name in Removable(run))
        {
            try
            {
                var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
                await using var store = await stores.OpenAsync(name, null, writable: false, cancellation);
                StorePresence.Check(before, store.Facts);
            }
            catch (StoreException e) when (StorePresence.IsAbsence(e))
            {
                return unavailableStores.Saw(name, e.Cause);
            }
            catch (StoreException)
            {
                // It is there and cannot be used: that is for the run itself to tell.
            }
        }
        return null;
    }

    private async Task<RunRecord> WaitAsync(RunRecord run, Absence absence, CancellationToken cancellation)
    {
        if (await state.Runs.FindAsync(run.Id, cancellation) is not { } recorded)
            return Waiting(run, absence);
        var message =
            $"interrupted: {absence.Text}; completed operations are recorded, and the job continues when the store is back";
        var interrupted = recorded with
        {
            State = RunState.Cancelled,
            Ended = time.GetUtcNow(),
            Reasons = RunReasons.None,
            Message = message,
            StoreAbsent = true,
        };
        await RunLifecycle.AmendAsync(state.Runs, interrupted);
        // What could not be done to files of a store that is not there says nothing about them.
        var open = await state.Findings.ListAsync(FindingFilter.Open with { Job = run.Job }, MaxFindings, cancellation);
        var kept = open.Where(one => one.Finding.Store == run.Destination && one.Finding.Code != "failed");
        await state.Findings.ReplaceAsync(
            run.Job,
            run.Destination,
            Scope.All,
            [.. kept.Select(one => one.Finding)],
            time.GetUtcNow(),
            cancellation
        );
        return interrupted;
    }

    private RunRecord Waiting(RunRecord run, Absence absence) =>
        run with
        {
            Id = "",
            State = RunState.Waiting,
            Ended = time.GetUtcNow(),
            Message = absence.Text,
            StoreAbsent = true,
        };
}
