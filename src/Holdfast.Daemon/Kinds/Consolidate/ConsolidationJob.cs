using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>Merges the databases of a store into databases that have the rows of all of them.</summary>
internal sealed class ConsolidationJob(HoldfastConfig config, IStateDb state, StoreOpener stores, MergeProcess process, TimeProvider time) : IJobKind, IDisposable
{
    private const string NotesName = "merged";
    private const int MinDatabase = 512;
    private const int MaxListed = 1000;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    // Runs to several destinations of an archive compare at the same time, and would remove each other's notes.
    private readonly SemaphoreSlim _comparing = new(1, 1);

    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        var to = await run.LockDestinationAsync(cancellation);
        try { return await MergeAsync(run.Job, run.Record, before, to, run.Progress, cancellation); }
        catch (MergeFailedException failure) { throw new JobException($"job '{run.Job.Name}': {failure.Message}"); }
    }

    /// <summary>Finds databases of which the merged databases have all rows. Those that the condition of the job rejects do not count.</summary>
    /// <param name="job">The job that merges them.</param>
    /// <param name="includes">Which files are of interest.</param>
    /// <param name="cancellation">Ends the process that compares them.</param>
    /// <exception cref="JobException">They cannot be compared.</exception>
    public async Task<IReadOnlySet<TreePath>> FindMergedAsync(JobConfig job, Func<Entry, bool> includes, CancellationToken cancellation)
    {
        await using var from = await stores.OpenAsync(job.From!, job, writable: false, cancellation);
        var (files, _) = await ListAsync(job, from, Scope.All, new RunProgress(), cancellation, includes);
        return (await CompareAsync(job, from, files, cancellation)).Where(IsMerged).Select(report => report.Database!.Value).ToHashSet();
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
        var (files, unlisted) = await ListAsync(job, from, Scope.Of([new ScopeItem(directory, true)]), new RunProgress(), cancellation, share: share);
        if (unlisted is [var first, ..]) return $"{first.Path} {first.Message}";
        try
        {
            if ((await CompareAsync(job, from, files, cancellation)).Find(report => !IsMerged(report) && !report.IsForeign) is not { Database: { } path } report) return null;
            return $"{SharedData.OriginalOf(share, path)} {report.Problem ?? $"has {HumanFormat.Of(report.Added + report.Replaced + report.Refused, "row")} that the merged databases lack"}";
        }
        catch (JobException e) { return e.Message; }
    }

    /// <inheritdoc/>
    public void Dispose() => _comparing.Dispose();

    private static bool IsMerged(MergeReport report) => report is { Added: 0, Replaced: 0, Refused: 0, Problem: null };

    // Without notes of earlier runs, all rows are compared with those of the merged databases as they are now.
    private async Task<List<MergeReport>> CompareAsync(JobConfig job, IStore from, List<MergeFile> files, CancellationToken cancellation)
    {
        if (files.Count == 0) return [];
        await using var to = await stores.OpenAsync(job.To is [var other, ..] ? other : job.From!, job, writable: false, cancellation);
        var reports = new List<MergeReport>();
        await _comparing.WaitAsync(cancellation);
        try
        {
            var notes = MakeNotes($"{job.Name}.compared");
            foreach (var file in Directory.EnumerateFiles(notes)) File.Delete(file);
            await process.RunAsync(RequestOf(job, from, to, notes, isPlan: true), files, report =>
            {
                if (report.Key is null) reports.Add(report);
            }, cancellation);
        }
        catch (MergeFailedException failure) { throw Unknown(failure.Message); }
        finally { _comparing.Release(); }
        if (reports.Find(report => report is { Merged: not null, Problem: not null }) is { } failed) throw Unknown($"{failed.Merged}: {failed.Problem}");
        return reports.FindAll(report => report.Database is not null);

        JobException Unknown(string reason) => new($"job '{job.Name}': cannot determine which databases are merged: {reason}");
    }

    private async Task<RunRecord> MergeAsync(JobConfig job, RunRecord run, StoresBefore before, IStore to, RunProgress progress, CancellationToken cancellation)
    {
        var (reports, findings, outcomes, read) = (new List<MergeReport>(), new List<Finding>(), new List<Outcome>(), new List<string>());
        var isPlan = run.Trigger == RunTrigger.Plan;
        foreach (var (name, share) in SourcesOf(job))
        {
            await using var from = await OpenAsync(job, name, before, isOfCopies: share is not null, findings, cancellation);
            read.Add(name);
            if (from is null) continue;
            progress.Phase = "scan";
            var (files, unlisted) = await ListAsync(job, from, Scope.All, progress, cancellation, share: share);
            findings.AddRange(unlisted.Select(finding => finding with { Store = name }));
            if (files.Count == 0 && share is not null) continue;
            progress.Phase = "transfer";
            progress.TotalOperations += files.Count;
            var found = new List<MergeReport>();
            // What was merged is remembered for each store by itself.
            await process.RunAsync(RequestOf(job, from, to, MakeNotes(share is null ? job.Name : $"{job.Name}.{name}"), isPlan), files, report =>
            {
                found.Add(report);
                if (report is { Database: { } database, Key: null }) progress.Current = database;
            }, cancellation);
            reports.AddRange(found);
            var part = new MergeSummary(found);
            findings.AddRange(part.Findings(job.Name).Select(finding => finding with { Store = name }));
            if (!isPlan) foreach (var built in part.Built) outcomes.Add(await PublishAsync(to, run, built, outcomes.Count + 1, cancellation));
        }
        var merged = new MergeSummary(reports);
        if (isPlan) return await PlanAsync(run, merged, cancellation);
        findings.AddRange(merged.IncompleteFindings.Select(finding => finding with { Store = to.Facts.Name }));
        await state.Runs.AddOperationsAsync(run.Id, [.. outcomes.Select(outcome => outcome.Operation)], cancellation);
        await state.Runs.CommitAsync(run.Id, null, outcomes, [], cancellation);
        foreach (var store in read.Append(to.Facts.Name).Distinct(StringComparer.Ordinal))
            await state.Findings.ReplaceAsync(job.Name, store, Scope.All, [.. findings.Where(finding => finding.Store == store)], time.GetUtcNow(), cancellation);
        var ended = run with { State = merged.HasProblems ? RunState.Partial : RunState.Succeeded, Tally = merged.Tally, Message = merged.Text };
        return merged.Tally.Entries > 0 ? ended : ended with { Blocked = findings.Count(one => one.Code == Finding.Unlisted) };
    }

    /// <summary>Opens a store with databases; null for one with copies that is away. Those of the other stores are merged meanwhile.</summary>
    private async ValueTask<IStore?> OpenAsync(JobConfig job, string name, StoresBefore before, bool isOfCopies, List<Finding> findings, CancellationToken cancellation)
    {
        IStore? store = null;
        try
        {
            store = await stores.OpenAsync(name, job, writable: false, cancellation);
            StorePresence.Check(before, store.Facts);
            return store;
        }
        catch (StoreException e)
        {
            if (store is not null) await store.DisposeAsync();
            if (!isOfCopies) throw;
            var isDisconnected = config.FindStore(name)!.Removable && StorePresence.IsAbsence(e);
            if (!isDisconnected) findings.Add(new Finding(Finding.Unlisted, Severity.Warning, TreePath.Root, $"cannot be listed: {e.Cause}", "databases in it are not merged") { Store = name });
            return null;
        }
    }

    /// <summary>The stores with databases of the job, and for those with copies of other nodes' data the name of the share.</summary>
    private IEnumerable<(string Store, string? Share)> SourcesOf(JobConfig job)
    {
        if (config.FindStore(job.From!) is not null) yield return (job.From!, null);
        if (SharedData.CopiesOf(config, job) is not var (share, copies)) yield break;
        foreach (var store in copies) yield return (store.Name, share);
    }

    private async Task<RunRecord> PlanAsync(RunRecord run, MergeSummary merged, CancellationToken cancellation)
    {
        var operations = merged.Rejected.Take(MaxListed).Select((row, i) => new Operation
        {
            Seq = i + 1,
            Kind = OperationKind.Check,
            Path = row.Database!.Value,
            Reason = $"{row.Key} is rejected: {row.Problem}",
        }).ToList();
        await state.Runs.AddOperationsAsync(run.Id, operations, cancellation);
        return run with { State = RunState.Planned, Tally = merged.Tally, Message = merged.Text };
    }

    private MergeRequest RequestOf(JobConfig job, IStore from, IStore to, string notes, bool isPlan)
    {
        var merge = job.OptionsOf<ConsolidateOptions>();
        var (table, key) = MergeRule.ParseKey(merge.Key);
        return new MergeRequest
        {
            From = from.Facts.Location,
            Mounts = HoldfastConfig.MountsOf(job, config.FindStore(from.Facts.Name)!),
            To = to.Facts.Location,
            Notes = notes,
            Table = table,
            Key = key,
            Into = merge.Into,
            Where = merge.Where,
            IsPlan = isPlan,
        };
    }

    private string MakeNotes(string job)
    {
        var place = Path.Combine(config.StateDirectory, NotesName, job);
        Directory.CreateDirectory(Path.GetDirectoryName(place)!, OwnerOnly);
        return Directory.CreateDirectory(place, OwnerOnly).FullName;
    }

    private static async Task<(List<MergeFile> Files, List<Finding> Findings)> ListAsync(JobConfig job, IStore from, Scope scope, RunProgress progress, CancellationToken cancellation, Func<Entry, bool>? includes = null, string? share = null)
    {
        var (files, findings) = (new List<MergeFile>(), new List<Finding>());
        await foreach (var entry in from.ListAsync(new ListRequest(scope, share is null ? job.Filters : SharedData.FiltersOf(share)), cancellation))
        {
            progress.Current = entry.Path;
            // The filters of the job are about the paths at the origin.
            if (share is not null && (SharedData.OriginalOf(share, entry.Path) is not { } original || !job.Filters.DecideFromRoot(original, entry.IsDirectory).Included)) continue;
            if (entry.Unlisted is { } trouble && !entry.IsMountPoint) findings.Add(new Finding(Finding.Unlisted, Severity.Warning, entry.Path, $"cannot be listed: {trouble}", "databases in it are not merged"));
            if (entry.IsFile && entry.Size >= MinDatabase && !DatabaseFiles.CanBePart(entry.Path.Name) && includes?.Invoke(entry) != false) files.Add(new MergeFile(entry.Path, entry.Inode));
        }
        return (files, findings);
    }

    /// <summary>Gives a complete database its name. One that has the name goes to the trash, as a version.</summary>
    private static async Task<Outcome> PublishAsync(IStore to, RunRecord run, MergeReport built, int seq, CancellationToken cancellation)
    {
        var (name, temporary) = (TreePath.From(built.Merged!), TreePath.From(built.Temporary!));
        var made = await to.StatAsync(temporary, cancellation) ?? throw new StoreException(to.Facts.Name, temporary, StoreFault.NotFound, "the merged database was removed by another program");
        var existing = await to.StatAsync(name, cancellation);
        var trashPath = existing is null ? null : (TreePath?)await to.GetCapability<ITrashStore>()!.DiscardAsync(existing, run.Id, cancellation);
        var written = await to.GetCapability<IMovingStore>()!.MoveAsync(made, name, cancellation);
        var operation = new Operation
        {
            Seq = seq,
            Kind = existing is null ? OperationKind.Create : OperationKind.Replace,
            Path = name,
            Source = made with { Path = name },
            Destination = existing,
            Reason = existing is null ? "first merged" : "has all rows of the database that had this name",
        };
        return new Outcome(operation, OutcomeKind.Done, Written: written, TrashPath: trashPath) { Before = existing };
    }
}
