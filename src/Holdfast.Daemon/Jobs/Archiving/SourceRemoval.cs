using System.Globalization;
using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Archiving;

/// <summary>
/// Removes archived files from the source. Each copy is read back and compared with its recorded hash right before. What is removed is recorded as a run of its own, to the
/// source, which needs approval if it is unusually much.
/// </summary>
internal sealed class SourceRemoval(IStateDb state, StoreOpener stores, Func<string> nextId, TimeProvider time)
{
    /// <summary>The kind of its runs in the history.</summary>
    public const string Kind = "archive-removal";

    private const int ChunkSize = 100;
    private const int MaxFindings = 1000;

    private static readonly Refusal Clock =
        new(RunReasons.MinAge, "the clock has jumped since the last run, so the age of files is doubtful", true);

    /// <summary>Removes what may be removed after a run of the job.</summary>
    /// <param name="job">The job.</param>
    /// <param name="copied">The run.</param>
    /// <param name="selects">Which files the job takes; null for all.</param>
    /// <param name="hasJumped">Whether the clock may be wrong. By a wrong clock all files are old.</param>
    /// <param name="cancellation">Ends it between two files.</param>
    /// <returns>The run that removed files, or asks, and null if there was nothing to do; then what could be removed as well.</returns>
    public async Task<(RunRecord? Removed, string? Left)> AfterAsync(JobConfig job, RunRecord copied, Func<TreePath, bool>? selects, bool hasJumped, CancellationToken cancellation)
    {
        if (!job.MovesFiles || copied.State is not (RunState.Succeeded or RunState.Partial)) return default;
        string? left = null;
        var removed = await WithStoresAsync(job, async (source, copies) =>
        {
            var (planner, files) = await FindAsync(job, source, copies, selects, cancellation);
            left = DescribeLeft(job, planner, files);
            var questions = await Questions.OpenAsync(state, job.Name, job.From!, cancellation);
            if (files.Count == 0 && questions.Count == 0) return null;
            var run = new RunRecord
            {
                Id = nextId(),
                Job = job.Name,
                Kind = Kind,
                Destination = job.From!,
                DestinationUuid = source.Facts.Uuid,
                Trigger = copied.Trigger,
                Started = time.GetUtcNow(),
                Tally = new Tally { Entries = planner.SourceFiles, Removes = files.Count },
            };
            await state.Runs.BeginAsync(run, cancellation);
            var operations = OperationsOf(job, files);
            await state.Runs.AddOperationsAsync(run.Id, operations, cancellation);
            // What was asked for this reason waits until it is answered: later runs see nothing of the jump.
            var isDoubtful = files.Count > 0 && (hasJumped || questions.Any(question => question.Latest.Reasons.HasFlag(Clock.Reason)));
            if ((isDoubtful ? Clock : Refuse(job, planner, files.Count)) is not { } refusal) return await RemoveAsync(job, run, source, copies, files, operations, cancellation);
            run = run with { State = RunState.Refused, Reasons = refusal.Reason, Message = refusal.Text, PlanDigest = DigestOf(operations), Ended = time.GetUtcNow() };
            await state.Runs.UpdateAsync(run, cancellation);
            await Questions.KeepLatestAsync(state, run, cancellation);
            return run;
        }, cancellation);
        return (removed, left);
    }

    /// <summary>Files that were archived and removed from a store since some time.</summary>
    /// <param name="state">The records.</param>
    /// <param name="store">Name of the store.</param>
    /// <param name="since">The time.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async IAsyncEnumerable<(TreePath Path, long Size)> ListAsync(IStateDb state, string store, DateTimeOffset since, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var run in state.Views.AllRunsAsync(new RunQuery(null, null, null, ChunkSize) { Destination = store, WithoutPlans = true }, cancellation))
        {
            if (run.Ended < since) yield break;
            if (run.Kind != Kind) continue;
            await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
                if (outcome.Kind == OutcomeKind.Done) yield return (outcome.Operation.Path, (outcome.Operation.Destination ?? outcome.Operation.Source)?.Size ?? 0);
        }
    }

    /// <summary>Whether a run that needs approval is one that removes files from the source.</summary>
    public static bool IsOne(JobConfig job, RunRecord run) => job.KindInfo.RemovesSource && run.Destination == job.From;

    /// <summary>Removes what was approved, as far as it may still be removed.</summary>
    public async Task<RunRecord> ApproveAsync(JobConfig job, RunRecord waiting, Func<TreePath, bool>? selects, CancellationToken cancellation)
    {
        await Questions.TakePlanAsync(state, waiting, cancellation);
        var run = waiting.Approved() with { State = RunState.Running };
        var ended = await WithStoresAsync(job, async (source, copies) =>
        {
            var operations = await state.Runs.PendingAsync(run.Id, cancellation).ToDictionaryAsync(operation => operation.Path, cancellationToken: cancellation);
            var (_, found) = await FindAsync(job, source, copies, path => operations.ContainsKey(path) && selects?.Invoke(path) != false, cancellation, isApproved: true);
            var known = found.Select(file => file.Source.Path).ToHashSet();
            var changed = operations.Values.Where(operation => !known.Contains(operation.Path)).Select(operation => new Outcome(operation, OutcomeKind.Changed, "it was changed or removed meanwhile")).ToList();
            await state.Runs.CommitAsync(run.Id, null, changed, [], cancellation);
            return await RemoveAsync(job, run, source, copies, found, [.. found.Select(file => operations[file.Source.Path])], cancellation);
        }, cancellation) ?? throw new StoreException(job.From!, TreePath.Root, StoreFault.Unavailable, "another run is changing this store");
        await Questions.AnswerAsync(state, ended, cancellation);
        return ended;
    }

    /// <summary>Adds to a plan what a run would remove from the source.</summary>
    /// <returns>The plan, with a message that says how much that frees.</returns>
    public async Task<RunRecord> PlanAsync(JobConfig job, RunRecord planned, IStore destination, Func<TreePath, bool>? selects, CancellationToken cancellation)
    {
        if (!job.MovesFiles || planned.State != RunState.Planned) return planned;
        await using var source = await stores.OpenAsync(job.From!, job, writable: false, cancellation);
        var pair = await state.Baselines.FindPairAsync(job.Name, destination.Facts.Uuid, cancellation);
        var planner = await ScanAsync(job, source, pair, selects, cancellation);
        var last = 0L;
        await foreach (var operation in state.Runs.PendingAsync(planned.Id, cancellation))
        {
            last = Math.Max(last, operation.Seq);
            // What is copied by then is removed by the same run.
            if (operation is { Kind: OperationKind.Create or OperationKind.Replace or OperationKind.Adopt, Source: { IsFile: true } file })
                planner.Take(file, new BaselineEntry { Path = file.Path, Kind = EntryKind.File, Size = file.Size, Hash = ContentHash.Empty, Source = Stamp.Of(file), Destination = Stamp.Of(file) });
        }
        var files = planner.Choose(await ToFreeAsync(job, source, cancellation));
        await state.Runs.AddOperationsAsync(planned.Id, [.. files.Where(file => file.Copy.VerifiedAt > 0).Select((file, i) => new Operation { Seq = last + i + 1, Kind = OperationKind.Check, Path = file.Source.Path, Source = file.Source, Reason = $"archived; it would be removed from {job.From}" })], cancellation);
        var sum = $"would remove {HumanFormat.Of(files.Count, "archived file")} from {job.From}, which frees {HumanFormat.Bytes(files.Sum(file => file.Bytes))}";
        planned = planned with { Message = planned.Message is null ? sum : $"{planned.Message}; {sum}" };
        await state.Runs.UpdateAsync(planned, cancellation);
        return planned;
    }

    private async Task<RunRecord?> WithStoresAsync(JobConfig job, Func<IStore, IReadOnlyList<ArchiveReadback>, Task<RunRecord?>> work, CancellationToken cancellation)
    {
        var opened = new List<IStore>();
        try
        {
            var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
            var copies = new List<ArchiveReadback>();
            foreach (var name in job.To)
            {
                // Opened anew, as a restore does it: the run that wrote a store knows more than the store tells.
                var store = await OpenAsync(name, writable: false);
                if (await state.Baselines.FindPairAsync(job.Name, store.Facts.Uuid, cancellation) is not { } pair) return null;
                copies.Add(new ArchiveReadback(state, store, pair, time));
            }
            var source = await OpenAsync(job.From!, writable: true);
            await using var held = source.GetCapability<ILockingStore>() is { } locking ? await locking.TryLockAsync(cancellation) : null;
            if (held is null) return null;
            await state.Stores.SaveAsync(KnownStore.Of(source.Facts, time.GetUtcNow()), cancellation);
            return await work(source, copies);

            async ValueTask<IStore> OpenAsync(string name, bool writable)
            {
                var store = await stores.OpenAsync(name, job, writable, cancellation);
                opened.Add(store);
                StorePresence.Check(before, store.Facts);
                return store;
            }
        }
        finally
        {
            foreach (var store in opened) await store.DisposeAsync();
        }
    }

    private async Task<(ArchivePlanner Planner, IReadOnlyList<ArchivedFile> Files)> FindAsync(
        JobConfig job, IStore source, IReadOnlyList<ArchiveReadback> copies, Func<TreePath, bool>? selects, CancellationToken cancellation, bool isApproved = false)
    {
        var planner = await ScanAsync(job, source, copies[0].Pair, selects, cancellation);
        var chosen = planner.Choose(isApproved ? null : await ToFreeAsync(job, source, cancellation));
        if (copies.Count == 1) return (planner, chosen);
        // The other destinations may be behind.
        var complete = new List<ArchivedFile>();
        foreach (var file in chosen)
            if (await copies.Skip(1).ToAsyncEnumerable().AllAsync(async (copy, token) => await copy.FindRowAsync(file.Source.Path, token) is { IsDamaged: false, GoneAt: 0 } row && file.Copy.Hash!.Equals(row.Hash), cancellation)) complete.Add(file);
        return (planner, complete);
    }

    // Both come in canonical order.
    private async Task<ArchivePlanner> ScanAsync(JobConfig job, IStore source, SyncPair? pair, Func<TreePath, bool>? selects, CancellationToken cancellation)
    {
        var planner = new ArchivePlanner((time.GetUtcNow() - job.MinAge!.Value - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        await using var rows = (pair is null ? AsyncEnumerable.Empty<BaselineEntry>() : state.Baselines.ReadAsync(pair, Scope.All, cancellation)).GetAsyncEnumerator(cancellation);
        var hasRow = await rows.MoveNextAsync();
        await foreach (var entry in source.ListAsync(new ListRequest(Scope.All, job.Filters), cancellation))
        {
            while (hasRow && CanonicalOrder.Compare(rows.Current.Path.Bytes, rows.Current.IsDirectory, entry.Path.Bytes, entry.IsDirectory) < 0) hasRow = await rows.MoveNextAsync();
            var isKnown = hasRow && rows.Current.Path == entry.Path && selects?.Invoke(entry.Path) != false;
            planner.Take(entry, isKnown ? rows.Current : null);
        }
        return planner;
    }

    /// <summary>Bytes to free until the disk is no fuller than it may be; null to free as much as possible.</summary>
    private static async ValueTask<long?> ToFreeAsync(JobConfig job, IStore source, CancellationToken cancellation)
    {
        if (job.OptionsOf<ArchiveOptions>().TargetFull is not { } percent || source.GetCapability<ICapacityStore>() is not { } capacity) return null;
        var room = await capacity.CapacityAsync(cancellation);
        return Math.Max(0, room.TotalBytes - room.FreeBytes - (long)(room.TotalBytes * percent / 100));
    }

    /// <summary>Archived files that stay because the disk has enough space; null if there are none.</summary>
    private static string? DescribeLeft(JobConfig job, ArchivePlanner planner, IReadOnlyList<ArchivedFile> chosen) =>
        job.OptionsOf<ArchiveOptions>().TargetFull is { } percent && planner.Removable > chosen.Count
            ? string.Create(CultureInfo.InvariantCulture, $"{HumanFormat.Of(planner.Removable - chosen.Count, "more archived file")} in {job.From}, {HumanFormat.Bytes(planner.RemovableBytes - chosen.Sum(file => file.Bytes))}, can be removed when its disk is over {percent:0.##} % full")
            : null;

    private static Refusal? Refuse(JobConfig job, ArchivePlanner planner, int files)
    {
        var facts = new PlanFacts
        {
            Tally = new Tally { Removes = files },
            DestinationEntries = planner.SourceFiles,
            SourceFiles = planner.SourceFiles,
            BaselineFiles = planner.SourceFiles,
            IsFull = true,
            RemovedFiles = files,
        };
        return PlanGuard.Check(facts, job.Guards) is [var refusal, ..]
            ? refusal with { Message = $"{refusal.Message} from {job.From}; all of them are archived" }
            : null;
    }

    private async Task<RunRecord> RemoveAsync(
        JobConfig job, RunRecord run, IStore source, IReadOnlyList<ArchiveReadback> copies, IReadOnlyList<ArchivedFile> files, IReadOnlyList<Operation> operations, CancellationToken cancellation)
    {
        var unused = source.GetCapability<IUnusedFileStore>() ?? throw new JobException($"job '{job.Name}': files are not removed from {source.Facts.Kind} stores; use a local store");
        var (findings, tally, freed, problem) = (new List<Finding>(), run.Tally, 0L, default(string));
        try
        {
            foreach (var chunk in files.Zip(operations).Chunk(ChunkSize))
            {
                var outcomes = new Outcome?[chunk.Length];
                var parallel = new ParallelOptions { MaxDegreeOfParallelism = copies.Max(copy => copy.Readers), CancellationToken = cancellation };
                try
                {
                    await Parallel.ForAsync(0, chunk.Length, parallel, async (i, token) => outcomes[i] = await RemoveAsync(run, source, unused, copies, chunk[i].First, chunk[i].Second, token));
                }
                finally
                {
                    var ended = outcomes.OfType<Outcome>().ToList();
                    await state.Runs.CommitAsync(run.Id, null, ended, [], CancellationToken.None);
                    freed += chunk.Zip(outcomes).Where(one => one.Second?.Kind == OutcomeKind.Done).Sum(one => one.First.First.Bytes);
                    findings.AddRange(ended.Where(outcome => outcome.Kind != OutcomeKind.Done).Select(FindingOf));
                    tally = Counted(tally, ended);
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { run = run with { State = RunState.Cancelled, Message = "cancelled; the next run continues from there" }; }
        catch (StoreException e) { problem = e.Message; }
        var unfinished = tally.Failed > 0 || problem is not null;
        if (run.State != RunState.Cancelled)
            run = run with { State = unfinished ? RunState.Partial : RunState.Succeeded, Message = problem ?? $"removed {HumanFormat.Of(tally.Done, "archived file")}, which frees {HumanFormat.Bytes(freed)}{Rest(tally)}" };
        run = run with { Tally = tally, Ended = time.GetUtcNow() };
        await state.Findings.ReplaceAsync(job.Name, source.Facts.Name, Scope.All, [.. findings.Take(MaxFindings).Select(finding => finding with { Store = source.Facts.Name })], time.GetUtcNow(), CancellationToken.None);
        await state.Runs.UpdateAsync(run, CancellationToken.None);
        return run;
    }

    private static async Task<Outcome> RemoveAsync(RunRecord run, IStore source, IUnusedFileStore unused, IReadOnlyList<ArchiveReadback> copies, ArchivedFile file, Operation operation, CancellationToken cancellation)
    {
        try
        {
            if (await FindUnfinishedAsync(source, file.Source, cancellation) is { } beside) return new Outcome(operation, OutcomeKind.Skipped, $"not removed: {beside} belongs to it, which a program has left or still uses");
            // It may have been written again within the same tick of the clock in which it was copied.
            if (file.Copy.IsRacy && !file.Copy.Hash!.Equals(await ArchiveReadback.HashAsync(source, file.Source, file.Copy.Hash.Kind))) return new Outcome(operation, OutcomeKind.Skipped, "not removed: it changed while it was copied");
            foreach (var copy in copies)
                if (await copy.CheckAsync(run, file.Source.Path, file.Copy.Hash!, cancellation) is { } difference) return new Outcome(operation, OutcomeKind.Failed, $"not removed: its copy in {copy.Store.Facts.Name} {difference}");
            await unused.DeleteUnusedAsync(file.Source, cancellation);
            return new Outcome(operation, OutcomeKind.Done) { Before = file.Source };
        }
        catch (PreconditionFailedException e) when (e.Store == source.Facts.Name) { return new Outcome(operation, OutcomeKind.Skipped, $"not removed: {e.Cause}"); }
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient)) { return new Outcome(operation, OutcomeKind.Failed, $"not removed: {e.Message}"); }
    }

    /// <summary>The log or journal of a database that is not in the database yet.</summary>
    private static async ValueTask<TreePath?> FindUnfinishedAsync(IStore source, Entry file, CancellationToken cancellation)
    {
        foreach (var ending in new byte[][] { [.. DatabaseFiles.Log], [.. DatabaseFiles.Journal] })
            if (await source.StatAsync(TreePath.FromBytes([.. file.Path.Bytes, .. ending]), cancellation) is { IsFile: true, Size: > 0 } beside) return beside.Path;
        return null;
    }

    private static Operation[] OperationsOf(JobConfig job, IReadOnlyList<ArchivedFile> files) =>
    [
        .. files.Select((file, i) => new Operation
        {
            Seq = i + 1,
            Kind = OperationKind.Remove,
            Path = file.Source.Path,
            Destination = file.Source,
            Baseline = file.Copy,
            Reason = $"archived in {string.Join(", ", job.To)}",
        }),
    ];

    private static string DigestOf(Operation[] operations)
    {
        using var digest = new PlanDigest();
        foreach (var operation in operations) digest.Add(new Operation { Kind = operation.Kind, Path = operation.Path, Reason = "" });
        return digest.Finish();
    }

    private static Finding FindingOf(Outcome outcome) => outcome.Kind == OutcomeKind.Failed
        ? new Finding("not-archived", Severity.Warning, outcome.Operation.Path, outcome.Message!, "the next run copies it again")
        : new Finding("in-use", Severity.Info, outcome.Operation.Path, outcome.Message!);

    private static Tally Counted(Tally tally, List<Outcome> outcomes) => tally with
    {
        Done = tally.Done + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Done),
        Failed = tally.Failed + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Failed),
        Skipped = tally.Skipped + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Skipped),
    };

    private static string Rest(Tally tally) => tally.Skipped + tally.Failed == 0 ? "" : $"; {HumanFormat.Count(tally.Skipped + tally.Failed)} left for the next run";
}
