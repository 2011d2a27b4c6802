using System.Text.Json;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Jobs;

/// <summary>Updates <c>sync_state.db</c> after backups. People and the legacy API read it; backups continue if it is locked, damaged or deleted.</summary>
public sealed class SyncStateExport
{
    private const int Chunk = 10_000;
    private readonly SyncStateDb _file;
    private readonly IStateDb _state;
    private readonly ILog _log;
    private readonly TimeProvider _time;

    internal SyncStateExport(SyncStateDb file, IStateDb state, ILog log, TimeProvider time) => (_file, _state, _log, _time) = (file, state, log, time);

    /// <summary>Whether a job is recorded. Jobs that write only to repositories are not: it would double their time.</summary>
    public static bool Covers(HoldfastConfig config, JobConfig job) =>
        job.KindInfo.KeepsVersions && job.To.Any(name => config.FindStore(name)?.Repository is null);

    /// <summary>Writes the result of a run of a job, and the status of the files that it changed.</summary>
    /// <param name="job">The backup.</param>
    /// <param name="id">Id of the run.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task AfterAsync(JobConfig job, string id, CancellationToken cancellation) => GuardedAsync(async () =>
    {
        await SetSourceAsync(job, cancellation);
        var isNew = !await _file.KnowsAsync(job.Name, cancellation);
        if (isNew) await AllAsync(job, cancellation);
        if (await _state.Runs.FindAsync(id, cancellation) is { } run) await LogAsync(job, run, hasCopied: isNew, cancellation);
        await WriteStatusAsync(job, cancellation);
    });

    /// <summary>Writes the status of all files of a job, and deletes files that are no longer recorded.</summary>
    public Task RefreshAsync(JobConfig job, CancellationToken cancellation) => GuardedAsync(async () =>
    {
        await SetSourceAsync(job, cancellation);
        await AllAsync(job, cancellation);
    });

    /// <summary>No daemon is running.</summary>
    internal static string Stopped() => "stopped";

    /// <summary>The status of the daemon.</summary>
    internal Func<string> Standing { get; set; } = Stopped;

    /// <summary>Writes the status of the daemon.</summary>
    internal Task StandAsync(CancellationToken cancellation) =>
        GuardedAsync(() => _file.SetStatusAsync(new Dictionary<string, string>(StringComparer.Ordinal) { ["status"] = Standing() }, _time.GetUtcNow(), cancellation));

    /// <summary>Deletes old lines of the log.</summary>
    public Task PruneAsync(DateTimeOffset before, CancellationToken cancellation) => GuardedAsync(async () => await _file.PruneAsync(before, cancellation));

    private Task SetSourceAsync(JobConfig job, CancellationToken cancellation) =>
        job.From is { } source ? _file.SetSourcesAsync(new Dictionary<string, string>(StringComparer.Ordinal) { [job.Name] = source }, cancellation) : Task.CompletedTask;

    // Also writes the status of the files that the run touched; if that of all copied ones is written, only of the others.
    private async Task LogAsync(JobConfig job, RunRecord run, bool hasCopied, CancellationToken cancellation)
    {
        var (lines, touched, failed) = (new List<SyncLogLine>(), new HashSet<TreePath>(), new Dictionary<TreePath, Outcome>());
        await foreach (var outcome in _state.Runs.OutcomesAsync(run.Id, cancellation))
        {
            var operation = outcome.Operation;
            if (operation.IsOfDirectory || outcome.Kind == OutcomeKind.Planned) continue;
            if (touched.Count >= Chunk) await PutAsync(job, touched, failed, cancellation);
            if (!hasCopied || outcome.Kind == OutcomeKind.Failed || failed.ContainsKey(operation.Path)) touched.Add(operation.Path);
            if (outcome.Kind == OutcomeKind.Failed) failed[operation.Path] = outcome;
            else if (outcome.Kind == OutcomeKind.Done) failed.Remove(operation.Path);
            if (!hasCopied && operation.Kind == OperationKind.Move && operation.From is { } from) touched.Add(from);
            if (!operation.Touches) continue;
            var (result, bytes) = outcome.Kind == OutcomeKind.Done ? ("success", operation.Bytes) : (Word(outcome.Kind), 0);
            lines.Add(new SyncLogLine(run.Ended ?? run.Started, operation.Path.ToString(), run.Destination, Word(operation.Kind), result, bytes, outcome.Message, run.Id));
            if (lines.Count < Chunk) continue;
            await _file.AddAsync(job.Name, lines, cancellation);
            lines.Clear();
        }
        if (touched.Count > 0) await PutAsync(job, touched, failed, cancellation);
        // Successful runs with nothing to do are not logged.
        if (lines.Count > 0 || run.State != RunState.Succeeded)
        {
            var result = run.State == RunState.Succeeded ? "success" : Word(run.State);
            lines.Add(new SyncLogLine(run.Ended ?? run.Started, null, run.Destination, "run", result, run.Tally.BytesDone, run.Message, run.Id));
        }
        if (lines.Count > 0) await _file.AddAsync(job.Name, lines, cancellation);
    }

    private async Task PutAsync(JobConfig job, HashSet<TreePath> names, Dictionary<TreePath, Outcome> failed, CancellationToken cancellation)
    {
        var rows = new Dictionary<TreePath, List<(string Store, BaselineEntry Row)>>();
        foreach (var (pair, store) in await PairsAsync(job, cancellation))
        {
            await foreach (var row in _state.Baselines.ReadAsync(pair, Scope.Of(names.Select(name => new ScopeItem(name, false))), cancellation))
            {
                if (row.IsDirectory) continue;
                if (!rows.TryGetValue(row.Path, out var there)) rows[row.Path] = there = [];
                there.Add((store, row));
            }
        }
        var (files, gone) = (new List<SyncedFile>(), new List<string>());
        foreach (var name in names)
        {
            if (Of(job, name, rows.GetValueOrDefault(name) ?? [], failed.GetValueOrDefault(name)) is { } one) files.Add(one);
            else gone.Add(name.ToString());
        }
        await _file.PutAsync(job.Name, files, gone, _time.GetUtcNow(), cancellation);
        names.Clear();
    }

    // The records of all destinations have the same order, so they are merged without loading any of them completely.
    private async Task AllAsync(JobConfig job, CancellationToken cancellation)
    {
        // Before the first copy, what another program recorded is all that is known.
        if (await PairsAsync(job, cancellation) is not { Count: > 0 } pairs) return;
        var began = _time.GetUtcNow();
        var streams = new List<(string Store, IAsyncEnumerator<BaselineEntry> Rows)>();
        try
        {
            foreach (var (pair, store) in pairs)
            {
                var rows = _state.Baselines.ReadAsync(pair, Scope.All, cancellation).GetAsyncEnumerator(cancellation);
                streams.Add((store, rows));
                if (await rows.MoveNextAsync()) continue;
                await rows.DisposeAsync();
                streams.RemoveAt(streams.Count - 1);
            }
            var files = new List<SyncedFile>();
            while (streams.Count > 0)
            {
                var least = streams.Select(stream => stream.Rows.Current).Aggregate((a, b) => Order(a, b) <= 0 ? a : b);
                var there = streams.Where(stream => Order(stream.Rows.Current, least) == 0).ToList();
                if (!least.IsDirectory && Of(job, least.Path, [.. there.Select(stream => (stream.Store, stream.Rows.Current))], null) is { } one) files.Add(one);
                foreach (var stream in there)
                {
                    if (await stream.Rows.MoveNextAsync()) continue;
                    streams.Remove(stream);
                    await stream.Rows.DisposeAsync();
                }
                if (files.Count < Chunk && streams.Count > 0) continue;
                await _file.PutAsync(job.Name, files, [], _time.GetUtcNow(), cancellation);
                files.Clear();
            }
        }
        finally
        {
            foreach (var (_, rows) in streams) await rows.DisposeAsync();
        }
        await _file.ForgetAsync(job.Name, began, cancellation);
    }

    // Null when the source no longer has it.
    private static SyncedFile? Of(JobConfig job, TreePath path, IReadOnlyList<(string Store, BaselineEntry Row)> there, Outcome? failure)
    {
        var current = there.Where(one => one.Row.GoneAt == 0).ToList();
        if (current.Count == 0 && failure is null) return null;
        var newest = current.Count == 0 ? null : current.MaxBy(one => one.Row.Source.Mtime).Row;
        var (size, mtime) = (failure?.Operation.Source?.Size ?? newest?.Size ?? 0, failure?.Operation.Source?.Mtime ?? newest?.Source.Mtime);
        var having = current.Where(one => one.Row.Size == size && one.Row.Source.Mtime == mtime).Select(one => one.Store).ToList();
        var isEverywhere = job.To.All(having.Contains);
        DateTimeOffset? modified = mtime is { } ns and > 0 ? FileTimes.ToTime(ns) : null;
        var status = isEverywhere ? "synced" : failure is not null ? "failed" : "pending";
        return new SyncedFile(path.ToString(), size, modified, status, having, isEverywhere ? null : failure?.Message);
    }

    private async Task<IReadOnlyList<(SyncPair Pair, string Store)>> PairsAsync(JobConfig job, CancellationToken cancellation) =>
        [.. (await _state.Baselines.PairsAsync(job.Name, cancellation)).Where(one => job.To.Contains(one.Store))
            .OrderBy(one => job.To.TakeWhile(name => name != one.Store).Count())];

    private Task WriteStatusAsync(JobConfig job, CancellationToken cancellation) =>
        _file.SetStatusAsync(new Dictionary<string, string>(StringComparer.Ordinal) { ["status"] = Standing(), ["last_job"] = job.Name, ["last_run"] = SyncTime(_time.GetUtcNow()) }, _time.GetUtcNow(), cancellation);

    private async Task GuardedAsync(Func<Task> work, bool mayRepeat = true)
    {
        try { await work(); }
        catch (StateException e) when (e.IsDamage && mayRepeat && !File.Exists(_file.Path))
        {
            _log.Warn("daemon", "sync_state.db was damaged, and is built again without its earlier log", ("error", e.Message));
            await GuardedAsync(work, mayRepeat: false);
        }
        catch (StateException e) { _log.Warn("daemon", "sync_state.db could not be written; the backup itself is not affected", ("error", e.Message)); }
    }

    private static int Order(BaselineEntry left, BaselineEntry right) => CanonicalOrder.Compare(left.Path.Bytes, left.IsDirectory, right.Path.Bytes, right.IsDirectory);

    private static string SyncTime(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture);

    private static string Word<T>(T value) where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());
}
