using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Runs, their plans and their outcomes.</summary>
internal sealed class Runs(Gate writer, Gate reader) : IRuns, IDisposable
{
    private const int Chunk = 1024;

    // What was asked before the last complete run is out of date. Of disks that are used in turn, a run to one says nothing about another.
    // A backup that asks whether a mass change was intended has saved it.
    // SQLite only uses the index runs_complete if this is its condition.
    internal static readonly string IsComplete = "(state = 'succeeded' OR (state = 'refused' AND failed + changed = 0 "
        + $"AND reasons & {(int)(RunReasons.Overwritten | RunReasons.UnlistedDirectories | RunReasons.FailedParts)} "
        + $"= {(int)RunReasons.Overwritten}))";

    // Disks that are used in turn have copies of different age.
    private const string OfDisk = "WHERE job = ?1 AND destination = ?2 AND destination_uuid IN ('', ?3) AND ";

    // Used by the writer alone, inside its turn.
    private readonly OperationRows _rows = new();
    private readonly AnnouncedRows _announced = new();

    public ValueTask BeginAsync(RunRecord run, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                var steady = SteadyClock.Read(connection, run.Started).Seconds;
                RunRows.BindNew(connection.Prepare(RunRows.Insert), run, steady).Run();
            },
            cancellation);

    public ValueTask ReopenAsync(IReadOnlyList<string> runs, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var run in runs) connection.Prepare("UPDATE runs SET open_question = 1 WHERE id = ?1 AND state = 'refused'").Bind(1, run).Run();
            },
            cancellation);

    public ValueTask MoveToEndAsync(string run, CancellationToken cancellation) => writer.ChangeAsync(connection => SteadyClock.MoveToEnd(connection, run), cancellation);

    public ValueTask<SteadyTime> TimeAsync(DateTimeOffset now, CancellationToken cancellation) => reader.RunAsync(connection => SteadyClock.Read(connection, now), cancellation);

    public ValueTask UpdateAsync(RunRecord run, CancellationToken cancellation)
    {
        // How far a run has come need not outlast a power cut; how it ended must.
        return run.Ended is null ? writer.ChangeLazilyAsync(Update, cancellation) : writer.ChangeAsync(Update, cancellation);

        void Update(Connection connection)
        {
            if (RunRows.Bind(connection.Prepare(RunRows.Update), run).Run() == 0) throw NoSuchRun(run.Id);
        }
    }

    public ValueTask<IReadOnlyList<DateTimeOffset>> TrashedAsync(IReadOnlyList<TrashedRun> runs, DateTimeOffset now, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<DateTimeOffset>>(
            connection =>
            {
                var time = SteadyClock.Read(connection, now);
                return [.. runs.Select(run => time.MomentOf(SteadyClock.Of(connection, run.Run, run.Since, now)))];
            },
            cancellation);

    public ValueTask<DateTimeOffset?> FirstSinceAsync(long steady, CancellationToken cancellation) =>
        reader.RunAsync(connection => SteadyClock.Reading(connection.Prepare("SELECT started, steady_unix FROM runs WHERE steady_unix >= ?1 ORDER BY number LIMIT 1").Bind(1, steady))?.Clock, cancellation);

    public ValueTask<IReadOnlyList<long>> StartsAsync(CancellationToken cancellation) => reader.RunAsync(Starts, cancellation);

    public static IReadOnlyList<long> Starts(Connection connection) =>
        connection.Prepare("SELECT CAST(strftime('%s', substr(started, 1, 19)) AS INTEGER) FROM runs ORDER BY number")
            .All(row => row.Int64(0));

    public ValueTask AddOperationsAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => Add(connection, run, operations, cancellation), cancellation);

    public ValueTask AddPlanAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation) =>
        writer.ChangeLazilyAsync(connection => Add(connection, run, operations, cancellation), cancellation);

    public ValueTask<IReadOnlyList<TreePath>> LinkAsync(string run, CancellationToken cancellation) =>
        writer.WriteAsync(connection => RenameDetection.Links(connection, Number(connection, run)), cancellation);

    public ValueTask<IReadOnlyList<(long Created, long Removed)>> FindRenamesAsync(string run, CancellationToken cancellation) =>
        writer.WriteAsync(connection => RenameDetection.Renames(connection, Number(connection, run), cancellation), cancellation);

    public ValueTask<IReadOnlyList<Operation>> GetAsync(string run, IReadOnlyList<long> numbers, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<Operation>>(
            connection =>
            {
                var number = Number(connection, run);
                return [.. numbers.Select(seq => OperationRows.Find(connection, number, seq))];
            },
            cancellation);

    public ValueTask RenameAsync(string run, IReadOnlyList<(Operation Created, Operation Removed)> renames, IReadOnlyList<Operation> directories, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                var number = Number(connection, run);
                foreach (var (created, removed) in renames) RenameDetection.Move(connection, number, _rows, created, removed);
                foreach (var directory in directories) RenameDetection.SetTime(connection, number, _rows, directory);
            },
            cancellation);

    public async IAsyncEnumerable<Operation> PendingAsync(string run, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var cursor = new PendingCursor(await reader.RunAsync(connection => Number(connection, run), cancellation), Chunk);
        while (!cursor.IsDone)
        {
            cancellation.ThrowIfCancellationRequested();
            var rows = await reader.RunAsync(cursor.Next, cancellation);
            for (var i = 0; i < rows.Count; i++) yield return rows[i];
        }
    }

    public async IAsyncEnumerable<Outcome> OutcomesAsync(string run, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var number = await reader.RunAsync(connection => Number(connection, run), cancellation);
        var (rows, after) = (new List<Outcome>(Chunk), long.MinValue);
        do
        {
            cancellation.ThrowIfCancellationRequested();
            rows.Clear();
            var from = after;
            await reader.RunAsync(connection => ReadOutcomes(connection, number, from, rows), cancellation);
            for (var i = 0; i < rows.Count; i++) yield return rows[i];
            if (rows.Count > 0) after = rows[^1].Operation.Seq;
        }
        while (rows.Count == Chunk);
    }

    public ValueTask CommitAsync(string run, SyncPair? pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> baseline, Announcement? announcement, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                var number = Number(connection, run);
                for (var i = 0; i < outcomes.Count; i++)
                {
                    if (i % Chunk == 0) cancellation.ThrowIfCancellationRequested();
                    _rows.Put(connection, number, outcomes[i]);
                    if (outcomes[i] is { Kind: OutcomeKind.Done, Operation: { Kind: OperationKind.Create or OperationKind.Replace, From: { } place, Path: var path } }) Versions.Take(connection, path, place);
                }
                if (baseline.Count > 0)
                    Apply(connection, run, pair ?? throw new ArgumentNullException(nameof(pair), "a baseline belongs to a leg"), outcomes, baseline, cancellation);
                if (announcement is not null) _announced.Put(connection, run, announcement);
            },
            cancellation);

    public ValueTask<RunRecord?> FindAsync(string run, CancellationToken cancellation) =>
        reader.RunAsync(connection => ReadRuns(connection.Prepare(RunRows.Select + "WHERE id = ?1").Bind(1, run)).FirstOrDefault(), cancellation);

    public ValueTask<IReadOnlyList<RunRecord>> ListAsync(string? job, int limit, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<RunRecord>>(
            connection => ReadRuns(
                job is null
                    ? connection.Prepare(RunRows.Select + "ORDER BY number DESC LIMIT ?1").Bind(1, limit)
                    : connection.Prepare(RunRows.Select + "WHERE job = ?2 ORDER BY number DESC LIMIT ?1").Bind(1, limit).Bind(2, job)),
            cancellation);

    public ValueTask<bool> IsPendingAsync(string run, Operation operation, CancellationToken cancellation) =>
        reader.RunAsync(
            connection => connection.Prepare("SELECT 1 FROM operations WHERE run = (SELECT number FROM runs WHERE id = ?1) AND kind = ?2 AND key = ?3 AND outcome = 0")
                .Bind(1, run).Bind(2, (long)operation.Kind).Bind(3, Values.Key(operation.Path, operation.IsOfDirectory)).Any(),
            cancellation);

    public ValueTask<bool> HasOperationAsync(string run, TreePath path, CancellationToken cancellation) =>
        reader.RunAsync(
            connection =>
            {
                // Two queries, each with an index of its own.
                var row = connection.Prepare(
                    "SELECT EXISTS (SELECT 1 FROM operations WHERE run = r.number AND key = ?2 AND outcome <> 0) OR EXISTS (SELECT 1 FROM operations WHERE run = r.number AND kind IN (1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13) AND key = ?2 AND outcome = 0) "
                    + "FROM runs r WHERE r.id = ?1").Bind(1, run).Bind(2, Values.Key(path, isDirectory: false));
                var hasOne = row.Step() && row.Int64(0) != 0;
                row.Reset();
                return hasOne;
            },
            cancellation);

    public ValueTask<long> RemovedSinceAsync(RunRecord run, SyncPair? pair, DateTimeOffset since, CancellationToken cancellation) =>
        reader.RunAsync(
            connection =>
            {
                // A backup keeps what was deleted, and counts that as skipped.
                const string Recent = "FROM runs INDEXED BY runs_started WHERE started >= ?3 AND job = ?1 AND destination = ?2 "
                    + "AND was_full = 0 AND state IN ('succeeded', 'partial') AND approved_digest IS NULL";
                var removed = Count($"SELECT max(0, coalesce(sum(removes + iif(kind = 'backup', skipped, 0) - creates), 0)) {Recent}");
                // A name that comes back replaces its kept copy, so no run counts it as created.
                removed = Math.Min(removed, (pair is null ? null : SnapshotRows.LostSince(connection, pair.Id, since)) ?? removed);
                // git deletes its loose objects when it packs them.
                return removed == 0 ? 0 : Math.Max(0, removed - Count(
                    $"SELECT count(*) FROM operations WHERE run IN (SELECT number {Recent}) AND kind IN ({(int)OperationKind.Remove}, {(int)OperationKind.Vacate}) "
                    + "AND CAST(key AS TEXT) GLOB '*objects/[0-9a-f][0-9a-f]/[0-9a-f]*'"));

                long Count(string query) => connection.Prepare(query).Bind(1, run.Job).Bind(2, run.Destination).Bind(3, since).First();
            },
            cancellation);

    public ValueTask DropPlanAsync(string run, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => connection.Prepare("DELETE FROM operations WHERE run = ?1 AND outcome = 0").Bind(1, Number(connection, run)).Run(), cancellation);

    public ValueTask MovePlanAsync(string from, string to, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("UPDATE operations SET run = ?2, seq = seq + (SELECT coalesce(max(seq), 0) FROM operations WHERE run = ?2) WHERE run = ?1 AND outcome = 0")
                .Bind(1, Number(connection, from)).Bind(2, Number(connection, to)).Run(),
            cancellation);

    public ValueTask<IReadOnlyList<RunRecord>> QuestionsAsync(string job, string destination, QuestionFilter filter, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<RunRecord>>(
            connection =>
            {
                var sql = RunRows.Select + $"WHERE {(filter.IsOfParts ? "job GLOB ?1 || '.*-of-*'" : "job = ?1")} AND destination = ?2 AND open_question "
                    + (filter.Digest is null ? "" : "AND plan_digest = ?3 ") + (filter.OtherThan is null ? "" : "AND plan_digest <> ?4 ") + (filter.StoreUuid is null ? "" : "AND destination_uuid IN ('', ?5) ")
                    + (filter.OldestFirst ? "ORDER BY number LIMIT ?6" : "ORDER BY number DESC LIMIT ?6");
                var statement = connection.Prepare(sql).Bind(1, job).Bind(2, destination).Bind(6, filter.Limit == 0 ? -1 : filter.Limit);
                if (filter.Digest is { } digest) statement.Bind(3, digest);
                if (filter.OtherThan is { } other) statement.Bind(4, other);
                if (filter.StoreUuid is { } uuid) statement.Bind(5, uuid);
                return ReadRuns(statement);
            },
            cancellation);

    public ValueTask<RunPast> PastAsync(string job, string destination, CancellationToken cancellation) =>
        reader.RunAsync(
            connection =>
            {
                const string OfDestination = "WHERE job = ?1 AND destination = ?2 AND trigger <> 'plan' AND state <> 'planned' ";
                const string WithResult = OfDestination + "AND state IN ('succeeded', 'partial', 'failed', 'refused') ORDER BY number DESC LIMIT 1";
                Statement Ask(string sql) => connection.Prepare(sql).Bind(1, job).Bind(2, destination);
                var disk = Ask("SELECT destination_uuid FROM runs WHERE job = ?1 AND destination = ?2 AND destination_uuid <> '' ORDER BY number DESC LIMIT 1")
                    .FirstOrDefault(row => row.Text(0)) ?? "";
                return new RunPast(
                    SteadyClock.Reading(Ask("SELECT started, steady_unix FROM runs " + OfDestination + "ORDER BY number LIMIT 1")),
                    SteadyClock.Reading(Ask("SELECT started, steady_unix FROM runs " + OfDisk + IsComplete + " ORDER BY number DESC LIMIT 1").Bind(3, disk)))
                {
                    StoreUuid = disk,
                    LastFullSuccess = LastFullSuccess(connection, job, destination, disk),
                    Latest = ReadRuns(Ask(RunRows.Select + OfDestination + "ORDER BY number DESC LIMIT 1")).FirstOrDefault(),
                    LatestResult = ReadRuns(Ask(RunRows.Select + WithResult)).FirstOrDefault(),
                    LatestFullResult = ReadRuns(Ask(RunRows.Select + "WHERE number = (SELECT number FROM runs INDEXED BY runs_full "
                        + OfDestination + "AND was_full AND state IN ('succeeded', 'partial') ORDER BY number DESC LIMIT 1)")).FirstOrDefault(),
                    LatestResultStart = SteadyClock.Reading(Ask("SELECT started, steady_unix FROM runs " + WithResult)),
                    Question = ReadRuns(Ask(RunRows.Select + "WHERE job = ?1 AND destination = ?2 AND open_question ORDER BY number DESC LIMIT 1")).FirstOrDefault(),
                };
            },
            cancellation);

    public ValueTask<SteadyMoment?> LastFullSuccessAsync(string job, string destination, string storeUuid, CancellationToken cancellation) =>
        reader.RunAsync(connection => LastFullSuccess(connection, job, destination, storeUuid), cancellation);

    public ValueTask<IReadOnlyList<(RunRecord Run, Outcome Outcome)>> HistoryAsync(TreePath path, int limit, CancellationToken cancellation) =>
        reader.RunAsync(connection => History.Read(connection, path, limit), cancellation);

    public ValueTask ForgetTrashAsync(IReadOnlyList<string> runs, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var run in runs)
                {
                    var paths = new List<TreePath>();
                    var row = connection.Prepare("SELECT key FROM operations WHERE trash IS NOT NULL AND run = (SELECT number FROM runs WHERE id = ?1)").Bind(1, run);
                    while (row.Step()) paths.Add(Values.Path(row.Bytes(0)));
                    if (connection.Prepare("UPDATE operations SET trash = NULL WHERE trash IS NOT NULL AND run = (SELECT number FROM runs WHERE id = ?1)").Bind(1, run).Run() > 0)
                        connection.Prepare("INSERT INTO catalog_drops (run) SELECT number FROM runs WHERE id = ?1").Bind(1, run).Run();
                    Versions.Expire(connection, run, paths);
                }
            },
            cancellation);

    public ValueTask<int> PruneAsync(DateTimeOffset before, CancellationToken cancellation) =>
        writer.WriteAsync(connection => History.Prune(connection, before, cancellation), cancellation);

    public async ValueTask<int> PruneWatchedAsync(DateTimeOffset details, DateTimeOffset runs, CancellationToken cancellation)
    {
        var pruned = 0;
        // In short transactions: runs go on meanwhile.
        for (var (after, isMore) = (0L, true); isMore;)
        {
            var last = after;
            (var found, after, isMore) = await writer.WriteAsync(connection => WatchedRuns.Prune(connection, details, runs, last), cancellation);
            pruned += found;
        }
        return pruned;
    }

    public void Dispose()
    {
        _rows.Dispose();
        _announced.Dispose();
    }

    private static SteadyMoment? LastFullSuccess(Connection connection, string job, string destination, string storeUuid) =>
        SteadyClock.Reading(
            connection.Prepare("SELECT started, steady_unix FROM runs INDEXED BY runs_full " + OfDisk + "was_full AND " + IsComplete + " ORDER BY number DESC LIMIT 1")
                .Bind(1, job).Bind(2, destination).Bind(3, storeUuid));

    private static void Apply(
        Connection connection, string run, SyncPair pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> changes, CancellationToken cancellation)
    {
        var states = new StateTracker(connection, pair.Id, run);
        new BaselineWriter(connection, pair.Id, states).Apply(changes, cancellation);
        // The files that a restore takes out of the baseline are still in the store.
        if (states.Displaced.Count == 0 || connection.Prepare("SELECT kind = 'restore' FROM runs WHERE id = ?1").Bind(1, run).First() == 1) return;
        var kept = outcomes.Where(KeepsContent).Select(outcome => outcome.Operation.Baseline!.Path).ToHashSet();
        var places = new ContentPlaces(connection, pair.DestinationUuid);
        foreach (var row in states.Displaced.Where(row => !kept.Contains(row.Path))) places.Expire(row.Path.Bytes);
    }

    private static bool KeepsContent(Outcome outcome) =>
        (outcome.TrashPath is not null || outcome.Operation.Kind == OperationKind.Move)
        && outcome.Operation is { Baseline: { IsDamaged: false } row, Destination: { } copy } && row.IsCopy(copy);

    private static int ReadOutcomes(Connection connection, long run, long after, List<Outcome> rows)
    {
        var statement = connection.Prepare(OperationRows.Select + "FROM operations o WHERE o.run = ?1 AND o.seq > ?2 ORDER BY o.seq LIMIT ?3").Bind(1, run).Bind(2, after).Bind(3, Chunk);
        while (statement.Step()) rows.Add(OperationRows.Read(statement));
        return rows.Count;
    }

    private static List<RunRecord> ReadRuns(Statement statement)
    {
        var runs = new List<RunRecord>();
        while (statement.Step()) runs.Add(RunRows.Read(statement));
        return runs;
    }

    private static long Number(Connection connection, string run)
    {
        var statement = connection.Prepare("SELECT number FROM runs WHERE id = ?1").Bind(1, run);
        if (!statement.Step()) throw NoSuchRun(run);
        var number = statement.Int64(0);
        statement.Reset();
        return number;
    }

    private static StateException NoSuchRun(string run) => new($"there is no run '{run}'");

    private void Add(Connection connection, string run, IReadOnlyList<Operation> operations, CancellationToken cancellation)
    {
        var number = Number(connection, run);
        for (var i = 0; i < operations.Count; i++)
        {
            if (i % Chunk == 0) cancellation.ThrowIfCancellationRequested();
            _rows.Add(connection, number, operations[i]);
        }
    }
}
