using System.Collections.Concurrent;
using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>Merges the databases of a store into databases that have the rows of all of them.</summary>
internal sealed class ConsolidationJob(HoldfastConfig config, IStateDb state, StoreOpener stores, MergeProcess process, TimeProvider time) : IJobKind, IDisposable
{
    // Runs to several destinations of an archive compare at the same time, and would remove each other's notes.
    private readonly SemaphoreSlim _comparing = new(1, 1);
    private readonly ConcurrentDictionary<string, DateTimeOffset> _began = new(StringComparer.Ordinal);

    private readonly TermCheck _terms = new(config, time);
    private readonly Dictionary<string, RollbackCheck?> _rollbacks = config.Jobs.ToDictionary(job => job.Name, job => RollbackCheck.Begin(config, job, time), StringComparer.Ordinal);

    /// <summary>Finds the data of other nodes of which no local store has a copy; null outside of a cluster.</summary>
    public IAbsentCopies? Cluster { get; init; }

    /// <summary>Called with the name of each copy that has a damaged database.</summary>
    public Action<string>? Damaged { get; init; }

    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        var to = await run.LockDestinationAsync(cancellation);
        var last = MergeRecord.Read(config, run.Job);
        var isRecovered = RecoveredMachine.IsAwaited(config, run.Job);
        var recovery = RecoveryOf(run, to, isRecovered);
        var obstacle = recovery is null || MergeRecord.Exists(config, run.Job) ? null : await recovery.BeginAsync(cancellation);
        var search = isRecovered ? BeginSearch(run.Job, recovery?.Newest) : last?.Search;
        if (recovery is not null && !isRecovered && await WasRolledBackAsync(run.Job, recovery, cancellation))
            search = BeginSearch(run.Job, _rollbacks[run.Job.Name]!.LastRan);
        var (term, missed) = recovery is null ? (last?.Term, null) : await _terms.CheckAsync(Cluster!, run.Job, last, recovery, cancellation);
        if (missed is not null) search = BeginSearch(run.Job, missed);
        while (true)
        {
            // A database that was fetched stays, even if this run gets no further.
            await ReportAsync(run.Job, to, recovery?.Notices ?? [], cancellation);
            if (obstacle is not null) break;
            var merging = new MergeRun(config, state, stores, process, run, to, last, time)
            {
                Cluster = Cluster,
                Damaged = Damaged,
                Notices = recovery?.Notices ?? [],
                Protected = [.. recovery?.Protected ?? []],
                Search = search,
                Term = term,
                LastBegan = _began.GetValueOrDefault(run.Job.Name),
            };
            try
            {
                var ended = await merging.RunAsync(before, cancellation);
                if (run.Record.Trigger != RunTrigger.Plan) _began[run.Job.Name] = run.Record.Started;
                RecoveredMachine.UnmarkIfResumed(config);
                return ended;
            }
            catch (LostTargetsException lost) { obstacle = await recovery!.ReplaceAsync(lost.Names, cancellation); }
            catch (MergeFailedException failure) { throw new JobException($"job '{run.Job.Name}': {failure.Message}"); }
        }
        // The run was recorded with the disk of the lost machine, where no later run would end its question.
        var held = run.Record with { DestinationUuid = to.Facts.Uuid, Message = obstacle.Text };
        return obstacle.Digest is { } digest ? held with { State = RunState.Refused, Reasons = RunReasons.NotRestored, PlanDigest = digest } : held with { State = RunState.Failed };
    }

    /// <summary>Finds out of which databases the merged databases have all rows. Rows that the condition of the job rejects do not count.</summary>
    /// <param name="job">The job that merges them.</param>
    /// <param name="includes">Which files are of interest.</param>
    /// <param name="cancellation">Ends the process that compares them.</param>
    /// <returns>For each database, why it is not merged; null if it is.</returns>
    /// <exception cref="JobException">They cannot be compared.</exception>
    public async Task<IReadOnlyDictionary<TreePath, string?>> CompareMergedAsync(JobConfig job, Func<Entry, bool> includes, CancellationToken cancellation)
    {
        await using var from = await stores.OpenAsync(job.From!, job, writable: false, cancellation);
        var (files, _) = await MergeRun.ListAsync(job, from, Scope.All, null, cancellation);
        var lacks = new Dictionary<TreePath, string?>();
        foreach (var report in await CompareAsync(job, from, files.FindAll(file => includes(file)), cancellation))
        {
            if (IsMerged(report)) lacks[report.Database!.Value] = null;
            else if (report is { Database: { } path, IsForeign: false }) lacks[path] = report.Problem ?? DescribeLack(report);
        }
        return lacks;
    }

    /// <summary>Finds a database in a copy of another node's data of which the merged databases lack rows. Files that only have the name of a database do not count.</summary>
    /// <param name="job">The job that merges them.</param>
    /// <param name="store">The store with the copy.</param>
    /// <param name="directory">The directory of the copy.</param>
    /// <param name="cancellation">Ends the process that compares them.</param>
    /// <returns>Its name and what it lacks; null when all are merged.</returns>
    public async Task<string?> FindUnmergedAsync(JobConfig job, string store, TreePath directory, CancellationToken cancellation)
    {
        var share = SharedData.CopiesOf(config, job)!.Value.Share;
        await using var from = await stores.OpenAsync(store, job, writable: false, cancellation);
        var (files, unlisted) = await MergeRun.ListAsync(job, from, Scope.Of([new ScopeItem(directory, true)]), share, cancellation);
        if (unlisted is [var first, ..]) return $"{first.Path} {first.Message}";
        try
        {
            if ((await CompareAsync(job, from, files, cancellation)).Find(report => !IsMerged(report) && !report.IsForeign) is not { Database: { } path } report)
                // The archive has no earlier versions, and rows may wait in those.
                return MergeRecord.Read(config, job)?.FindWaiting(directory)?.Reason;
            return $"{SharedData.OriginalOf(share, path)} {report.Problem ?? DescribeLack(report)}";
        }
        catch (JobException e) { return e.Message; }
    }

    /// <inheritdoc/>
    public void Dispose() => _comparing.Dispose();

    private async Task ReportAsync(JobConfig job, IStore to, List<MergeReport> notices, CancellationToken cancellation)
    {
        if (notices.Count == 0) return;
        var findings = new MergeSummary(notices).MergedFindings.Select(one => one with { Store = to.Facts.Name }).DistinctBy(one => one.Path).ToList();
        var scope = Scope.Of(findings.Select(one => new ScopeItem(one.Path, false)));
        await state.Findings.ReplaceAsync(job.Name, to.Facts.Name, scope, findings, time.GetUtcNow(), cancellation);
    }

    // Merging does not depend on the registry. The next run asks again.
    private async Task<bool> WasRolledBackAsync(JobConfig job, MergedRecovery recovery, CancellationToken cancellation)
    {
        try { return _rollbacks.GetValueOrDefault(job.Name) is { IsDue: true } check && await recovery.KeepLostAsync(check, cancellation); }
        catch (RegistryException) { return false; }
    }

    private MergedRecovery? RecoveryOf(JobRun run, IStore to, bool isRecovered) =>
        Cluster is null || run.Record.Trigger == RunTrigger.Plan || SharedData.MergedTreeOf(config, run.Job) is not { } tree ? null
            : new MergedRecovery(Cluster, stores, run.Job, tree, to)
            {
                Approved = run.Record.ApprovedDigest,
                IsRecovered = isRecovered,
                Protected = [.. MergeRecord.ReadTargets(config, run.Job)],
                HasGamesFor = (file, name, cancellation) => HasGamesForAsync(run.Job, to, file, name, cancellation),
            };

    private async Task<bool> HasGamesForAsync(JobConfig job, IStore to, TreePath file, string name, CancellationToken cancellation)
    {
        var request = MergeRun.RequestOf(config, job, to, to, MergeRun.MakeDirectory(config, job.Name)) with { Proposed = name };
        var hasGames = false;
        try { await process.RunAsync(request, [new MergeFile(file, 0)], report => hasGames |= report.Merged == name, next: null, cancellation); }
        catch (MergeFailedException failure) { throw new JobException($"job '{job.Name}': {failure.Message}"); }
        return hasGames;
    }

    // The merged databases lack what changed since the run before their copy.
    private CopySearch BeginSearch(JobConfig job, long? copied)
    {
        var interval = job.Every < TimeSpan.FromDays(1) ? job.Every.Value : TimeSpan.FromDays(1);
        var merged = FileTimes.ToTime(copied ?? 0) - interval;
        return new CopySearch(CopySearch.Before(merged), time.GetUtcNow() + interval + CopySearch.Margin, []);
    }

    private static bool IsMerged(MergeReport report) => report is { Added: 0, Replaced: 0, Refused: 0, Pending: 0, Problem: null, LeftOut: [] };

    private static string DescribeLack(MergeReport report) =>
        report.Added + report.Replaced + report.Refused + report.Pending is > 0 and var rows
            ? $"has {HumanFormat.Of(rows, "row")} that the merged databases lack"
            : $"has rows in {report.LeftOut[0].Table} that are not merged: {report.LeftOut[0].Reason}";

    // Without notes of earlier runs, all rows are compared with those of the merged databases as they are now.
    private async Task<List<MergeReport>> CompareAsync(JobConfig job, IStore from, List<Entry> files, CancellationToken cancellation)
    {
        if (files.Count == 0) return [];
        await using var to = await stores.OpenAsync(job.To is [var other, ..] ? other : job.From!, job, writable: false, cancellation);
        var reports = new List<MergeReport>();
        await _comparing.WaitAsync(cancellation);
        try
        {
            var notes = MergeRun.MakeDirectory(config, $"{job.Name}.compared");
            foreach (var file in Directory.EnumerateFiles(notes)) File.Delete(file);
            await process.RunAsync(MergeRun.RequestOf(config, job, from, to, notes) with { IsPlan = true }, MergeRun.FilesOf(files), report =>
            {
                if (report is { Key: null, IsOther: false }) reports.Add(report);
            }, next: null, cancellation);
        }
        catch (MergeFailedException failure) { throw Unknown(failure.Message); }
        finally { _comparing.Release(); }
        if (reports.Find(report => report is { Merged: not null, Problem: not null }) is { } failed) throw Unknown($"{failed.Merged}: {failed.Problem}");
        return reports.FindAll(report => report.Database is not null);

        JobException Unknown(string reason) => new($"job '{job.Name}': cannot determine which databases are merged: {reason}");
    }
}
