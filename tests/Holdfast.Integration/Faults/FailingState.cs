using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.Integration.Faults;

/// <summary>A state that cannot write any more from a certain write about a run on: its disk is full or gone.</summary>
internal sealed class FailingState(IStateDb inner, int from) : IStateDb, IRuns
{
    private int _writes;

    public int Writes => _writes;

    public IBaselines Baselines => inner.Baselines;

    public IRuns Runs => this;

    public ITransfers Transfers => inner.Transfers;

    public IFindings Findings => inner.Findings;

    public IKnownStores Stores => inner.Stores;

    public IEvents Events => inner.Events;

    public IRunViews Views => inner.Views;

    public IVersions Versions => inner.Versions;

    public ISnapshots Snapshots => inner.Snapshots;

    public ICatalogs Catalogs => inner.Catalogs;

    public string Location => inner.Location;

    public IAccountsDb Access => inner.Access;

    public IAlerts Alerts => inner.Alerts;

    public IOrphans Orphans => inner.Orphans;

    public ValueTask ShrinkAsync(CancellationToken cancellation) => inner.ShrinkAsync(cancellation);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    public ValueTask BeginAsync(RunRecord run, CancellationToken cancellation) => Write(() => inner.Runs.BeginAsync(run, cancellation));

    public ValueTask ReopenAsync(IReadOnlyList<string> runs, CancellationToken cancellation) => Write(() => inner.Runs.ReopenAsync(runs, cancellation));

    public ValueTask MoveToEndAsync(string run, CancellationToken cancellation) => Write(() => inner.Runs.MoveToEndAsync(run, cancellation));

    public ValueTask AddOperationsAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation) => Write(() => inner.Runs.AddOperationsAsync(run, operations, cancellation));

    public ValueTask AddPlanAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation) => Write(() => inner.Runs.AddPlanAsync(run, operations, cancellation));

    public ValueTask<IReadOnlyList<TreePath>> LinkAsync(string run, CancellationToken cancellation) => Write(() => inner.Runs.LinkAsync(run, cancellation));

    public ValueTask<IReadOnlyList<(long Created, long Removed)>> FindRenamesAsync(string run, CancellationToken cancellation) => inner.Runs.FindRenamesAsync(run, cancellation);

    public ValueTask<IReadOnlyList<Operation>> GetAsync(string run, IReadOnlyList<long> numbers, CancellationToken cancellation) => inner.Runs.GetAsync(run, numbers, cancellation);

    public ValueTask RenameAsync(string run, IReadOnlyList<(Operation Created, Operation Removed)> renames, IReadOnlyList<Operation> directories, CancellationToken cancellation) => Write(() => inner.Runs.RenameAsync(run, renames, directories, cancellation));

    public ValueTask CommitAsync(string run, SyncPair? pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> baseline, Announcement? announcement, CancellationToken cancellation) =>
        Write(() => inner.Runs.CommitAsync(run, pair, outcomes, baseline, announcement, cancellation));

    public ValueTask<bool> IsPendingAsync(string run, Operation operation, CancellationToken cancellation) => inner.Runs.IsPendingAsync(run, operation, cancellation);

    public ValueTask<bool> HasOperationAsync(string run, TreePath path, CancellationToken cancellation) => inner.Runs.HasOperationAsync(run, path, cancellation);

    public ValueTask<long> RemovedSinceAsync(RunRecord run, SyncPair? pair, DateTimeOffset since, CancellationToken cancellation) => inner.Runs.RemovedSinceAsync(run, pair, since, cancellation);

    public ValueTask DropPlanAsync(string run, CancellationToken cancellation) => Write(() => inner.Runs.DropPlanAsync(run, cancellation));

    public ValueTask MovePlanAsync(string from, string to, CancellationToken cancellation) => Write(() => inner.Runs.MovePlanAsync(from, to, cancellation));

    public ValueTask<IReadOnlyList<RunRecord>> QuestionsAsync(string job, string destination, QuestionFilter filter, CancellationToken cancellation) => inner.Runs.QuestionsAsync(job, destination, filter, cancellation);

    public ValueTask UpdateAsync(RunRecord run, CancellationToken cancellation) => Write(() => inner.Runs.UpdateAsync(run, cancellation));

    public ValueTask ForgetTrashAsync(IReadOnlyList<string> runs, CancellationToken cancellation) => Write(() => inner.Runs.ForgetTrashAsync(runs, cancellation));

    public ValueTask<int> PruneAsync(DateTimeOffset before, CancellationToken cancellation) => inner.Runs.PruneAsync(before, cancellation);

    public ValueTask<int> PruneWatchedAsync(DateTimeOffset details, DateTimeOffset runs, CancellationToken cancellation) => inner.Runs.PruneWatchedAsync(details, runs, cancellation);

    public IAsyncEnumerable<Operation> PendingAsync(string run, CancellationToken cancellation) => inner.Runs.PendingAsync(run, cancellation);

    public IAsyncEnumerable<Outcome> OutcomesAsync(string run, CancellationToken cancellation) => inner.Runs.OutcomesAsync(run, cancellation);

    public ValueTask<RunRecord?> FindAsync(string run, CancellationToken cancellation) => inner.Runs.FindAsync(run, cancellation);

    public ValueTask<IReadOnlyList<RunRecord>> ListAsync(string? job, int limit, CancellationToken cancellation) => inner.Runs.ListAsync(job, limit, cancellation);

    public ValueTask<IReadOnlyList<(RunRecord Run, Outcome Outcome)>> HistoryAsync(TreePath path, int limit, CancellationToken cancellation) => inner.Runs.HistoryAsync(path, limit, cancellation);

    public ValueTask<SteadyTime> TimeAsync(DateTimeOffset now, CancellationToken cancellation) => inner.Runs.TimeAsync(now, cancellation);

    public ValueTask<IReadOnlyList<DateTimeOffset>> TrashedAsync(IReadOnlyList<TrashedRun> runs, DateTimeOffset now, CancellationToken cancellation) => inner.Runs.TrashedAsync(runs, now, cancellation);

    public ValueTask<DateTimeOffset?> FirstSinceAsync(long steady, CancellationToken cancellation) => inner.Runs.FirstSinceAsync(steady, cancellation);

    public ValueTask<IReadOnlyList<long>> StartsAsync(CancellationToken cancellation) => inner.Runs.StartsAsync(cancellation);

    public ValueTask<RunPast> PastAsync(string job, string destination, CancellationToken cancellation) => inner.Runs.PastAsync(job, destination, cancellation);

    public ValueTask<SteadyMoment?> LastFullSuccessAsync(string job, string destination, string storeUuid, CancellationToken cancellation) =>
        inner.Runs.LastFullSuccessAsync(job, destination, storeUuid, cancellation);

    private ValueTask<T> Write<T>(Func<ValueTask<T>> write) => Interlocked.Increment(ref _writes) >= from ? throw new StateException("the disk of the state is full") : write();

    private ValueTask Write(Func<ValueTask> write) => Interlocked.Increment(ref _writes) >= from ? throw new StateException("the disk of the state is full") : write();
}
