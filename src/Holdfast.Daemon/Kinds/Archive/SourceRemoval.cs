using System.Globalization;
using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Kinds.Archive;

/// <summary>
/// Removes archived files from the source. Each copy is read back and compared with its recorded hash right before.
/// The removal is a run of its own, to the source, which needs approval if it is unusually large.
/// </summary>
/// <param name="archiving">The run of the job.</param>
/// <param name="selects">Which files the job takes; null for all.</param>
internal sealed class SourceRemoval(JobRun archiving, Func<TreePath, bool>? selects)
{
    private const int ChunkSize = 100;
    private const int MaxFindings = 1000;

    private static readonly Refusal Clock = new(
        RunReasons.MinAge,
        "the clock has jumped since the last run, so the age of files is doubtful",
        true
    );

    private readonly JobConfig _job = archiving.Job;
    private readonly IStateDb _state = archiving.Services.State;
    private readonly TimeProvider _time = archiving.Services.Time;

    /// <summary>The modification time before which files are old enough, in nanoseconds since 1970.</summary>
    public static long LatestMtime(JobRun run) => FileTimes.Of(run.Services.Time.GetUtcNow() - run.Job.MinAge!.Value);

    /// <summary>Removes what may be removed.</summary>
    /// <param name="hasJumped">Whether the clock may be wrong. By a wrong clock all files are old.</param>
    /// <param name="cancellation">Stops between two files.</param>
    /// <returns>The run, or null if there was nothing to do; then what could be removed as well.</returns>
    public async Task<(RunRecord? Removed, string? Left)> RunAsync(bool hasJumped, CancellationToken cancellation)
    {
        string? left = null;
        var removed = await WithStoresAsync(
            async (source, copies) =>
            {
                var (planner, files) = await FindAsync(source, copies, selects, cancellation);
                left = DescribeLeft(planner, files);
                var questions = await Questions.OpenAsync(_state, _job.Name, _job.From!, cancellation);
                if (files.Count == 0 && questions.Count == 0)
                    return null;
                var run = new RunRecord
                {
                    Id = archiving.Services.Ids.Next(),
                    Job = _job.Name,
                    Kind = RemovalRuns.Kind,
                    Destination = _job.From!,
                    DestinationUuid = source.Facts.Uuid,
                    Trigger = archiving.Record.Trigger,
                    Started = _time.GetUtcNow(),
                    Tally = new Tally { Entries = planner.SourceFiles, Removes = files.Count },
                };
                var lifecycle = new RunLifecycle(_state, run, _time);
                return await lifecycle.RunAsync(RemoveOrAskAsync, cancellation);

                async Task<RunRecord> RemoveOrAskAsync()
                {
                    await lifecycle.BeginAsync(cancellation);
                    var operations = OperationsOf(files);
                    await _state.Runs.AddOperationsAsync(run.Id, operations, cancellation);
                    // What was asked for this reason waits until it is answered: later runs see nothing of the jump.
                    var isDoubtful =
                        files.Count > 0
                        && (hasJumped || questions.Any(question => question.Latest.Reasons.HasFlag(Clock.Reason)));
                    if ((isDoubtful ? Clock : Refuse(planner, files.Count)) is not { } refusal)
                        return await RemoveAsync(lifecycle, source, copies, files, operations, cancellation);
                    return run with
                    {
                        State = RunState.Refused,
                        Reasons = refusal.Reason,
                        Message = refusal.Text,
                        PlanDigest = DigestOf(operations),
                    };
                }
            },
            cancellation
        );
        return (removed, left);
    }

    /// <summary>Removes what was approved, as far as it may still be removed.</summary>
    public async Task<RunRecord> ApproveAsync(CancellationToken cancellation) =>
        await WithStoresAsync(
            async (source, copies) =>
            {
                await archiving.Lifecycle.BeginAsync(cancellation);
                var run = archiving.Record;
                var operations = await _state
                    .Runs.PendingAsync(run.Id, cancellation)
                    .ToDictionaryAsync(operation => operation.Path, cancellationToken: cancellation);
                var (_, found) = await FindAsync(
                    source,
                    copies,
                    path => operations.ContainsKey(path) && selects?.Invoke(path) != false,
                    cancellation,
                    isApproved: true
                );
                var known = found.Select(file => file.Source.Path).ToHashSet();
                var changed = operations
                    .Values.Where(operation => !known.Contains(operation.Path))
                    .Select(operation => new Outcome(
                        operation,
                        OutcomeKind.Changed,
                        "it was changed or removed meanwhile"
                    ))
                    .ToList();
                await _state.Runs.CommitAsync(run.Id, null, changed, [], cancellation);
                return await RemoveAsync(
                    archiving.Lifecycle,
                    source,
                    copies,
                    found,
                    [.. found.Select(file => operations[file.Source.Path])],
                    cancellation
                );
            },
            cancellation
        )
        ?? throw new StoreException(
            _job.From!,
            TreePath.Root,
            StoreFault.Unavailable,
            "another run is changing this store"
        );

    /// <summary>Adds to the plan of the run what it would remove from the source.</summary>
    /// <returns>A text that says how much that frees.</returns>
    public async Task<string> PlanAsync(IStore destination, CancellationToken cancellation)
    {
        var planned = archiving.Record;
        await using var source = await archiving.Services.Stores.OpenAsync(
            _job.From!,
            _job,
            writable: false,
            cancellation
        );
        var pair = await _state.Baselines.FindPairAsync(_job.Name, destination.Facts.Uuid, cancellation);
        var planner = await ScanAsync(source, pair, selects, cancellation);
        var last = 0L;
        await foreach (var operation in _state.Runs.PendingAsync(planned.Id, cancellation))
        {
            last = Math.Max(last, operation.Seq);
            // What is copied by then is removed by the same run.
            if (
                operation is
                {
                    Kind: OperationKind.Create or OperationKind.Replace or OperationKind.Adopt,
                    Source: { IsFile: true } file
                }
            )
                planner.Take(
                    file,
                    new BaselineEntry
                    {
                        Path = file.Path,
                        Kind = EntryKind.File,
                        Size = file.Size,
                        Hash = ContentHash.Empty,
                        Source = Stamp.Of(file),
                        Destination = Stamp.Of(file),
                    }
                );
        }
        var files = planner.Choose(await ToFreeAsync(source, cancellation));
        await _state.Runs.AddOperationsAsync(
            planned.Id,
            [
                .. files
                    .Where(file => file.Copy.VerifiedAt > 0)
                    .Select(
                        (file, i) =>
                            new Operation
                            {
                                Seq = last + i + 1,
                                Kind = OperationKind.Check,
                                Path = file.Source.Path,
                                Source = file.Source,
                                Reason = $"archived; it would be removed from {_job.From}",
                            }
                    ),
            ],
            cancellation
        );
        return $"would remove {HumanFormat.Of(files.Count, "archived file")} from {_job.From}, which frees {HumanFormat.Bytes(files.Sum(file => file.Bytes))}";
    }

    private async Task<RunRecord?> WithStoresAsync(
        Func<IStore, IReadOnlyList<ArchiveReadback>, Task<RunRecord?>> work,
        CancellationToken cancellation
    )
    {
        var (opened, isLocked) = (new List<IStore>(), false);
        try
        {
            var before = await StoresBefore.ReadAsync(_state.Stores, cancellation);
            var copies = new List<ArchiveReadback>();
            foreach (var name in _job.To)
            {
                // Opened anew, as a restore does it: the run that wrote a store knows more than the store tells.
                var store = await OpenAsync(name, writable: false);
                if (await _state.Baselines.FindPairAsync(_job.Name, store.Facts.Uuid, cancellation) is not { } pair)
                    return null;
                copies.Add(new ArchiveReadback(_state, store, pair, _time));
            }
            var source = await OpenAsync(_job.From!, writable: true);
            await using var held = await StoreLocking.TryLockAsync(source, cancellation);
            if (held is null)
                return null;
            await _state.Stores.SaveAsync(KnownStore.Of(source.Facts, _time.GetUtcNow()), cancellation);
            isLocked = true;
            return await work(source, copies);

            async ValueTask<IStore> OpenAsync(string name, bool writable)
            {
                var store = await archiving.Services.Stores.OpenAsync(name, _job, writable, cancellation);
                opened.Add(store);
                StorePresence.Check(before, store.Facts);
                return store;
            }
        }
        catch (StoreException e) when (e.Fault == StoreFault.Full && !isLocked)
        {
            throw new JobException(
                $"{_job.From} has no room for the lock that removing needs, so nothing was removed; free 100 KB once, and run the job again"
            );
        }
        finally
        {
            foreach (var store in opened)
                await store.DisposeAsync();
        }
    }

    private async Task<(ArchivePlanner Planner, IReadOnlyList<ArchivedFile> Files)> FindAsync(
        IStore source,
        IReadOnlyList<ArchiveReadback> copies,
        Func<TreePath, bool>? includes,
        CancellationToken cancellation,
        bool isApproved = false
    )
    {
        var planner = await ScanAsync(source, copies[0].Pair, includes, cancellation);
        var bytes = isApproved ? null : await ToFreeAsync(source, cancellation);
        if (bytes == 0)
            return (planner, []);
        var all = planner.Choose(null);
        var ready = await FindReadyAsync(source, copies, all, cancellation);
        if (bytes is null)
            return (planner, ready);
        var paths = ready.Select(file => file.Source.Path).ToHashSet();
        var stuck = (await _state.Findings.OpenAsync(_job.Name, MaxFindings, cancellation))
            .Select(open => open.Finding.Path)
            .Concat(all.Select(file => file.Source.Path).Except(paths))
            .ToHashSet();
        return (planner, [.. planner.Choose(bytes, stuck).Where(file => paths.Contains(file.Source.Path))]);
    }

    private static async Task<List<ArchivedFile>> FindReadyAsync(
        IStore source,
        IReadOnlyList<ArchiveReadback> copies,
        IReadOnlyList<ArchivedFile> files,
        CancellationToken cancellation
    )
    {
        var chosen = await WithoutStoresAsync(source, files, cancellation);
        if (copies.Count == 1)
            return chosen;
        // The other destinations may be behind.
        var complete = new List<ArchivedFile>();
        foreach (var file in chosen)
            if (
                await copies
                    .Skip(1)
                    .ToAsyncEnumerable()
                    .AllAsync(
                        async (copy, token) =>
                            await copy.FindRowAsync(file.Source.Path, token) is { IsDamaged: false, GoneAt: 0 } row
                            && file.Copy.Hash!.Equals(row.Hash),
                        cancellation
                    )
            )
                complete.Add(file);
        return complete;
    }

    // A destination inside the source needs its old files for its snapshots.
    private static async Task<List<ArchivedFile>> WithoutStoresAsync(
        IStore source,
        IReadOnlyList<ArchivedFile> files,
        CancellationToken cancellation
    )
    {
        var stores = await files
            .SelectMany(file => file.Source.Path.Parent.AndAbove())
            .Distinct()
            .Where(directory => !directory.IsRoot)
            .ToAsyncEnumerable()
            .Where(
                async (directory, token) =>
                    await source.StatAsync(directory.Child(".holdfast"u8).Child("catalog"u8), token) is not null
            )
            .ToHashSetAsync(null, cancellation);
        return [.. files.Where(file => !file.Source.Path.Parent.AndAbove().Any(stores.Contains))];
    }

    // Both come in canonical order.
    private async Task<ArchivePlanner> ScanAsync(
        IStore source,
        SyncPair? pair,
        Func<TreePath, bool>? includes,
        CancellationToken cancellation
    )
    {
        var planner = new ArchivePlanner(LatestMtime(archiving));
        await using var rows = (
            pair is null
                ? AsyncEnumerable.Empty<BaselineEntry>()
                : _state.Baselines.ReadAsync(pair, Scope.All, cancellation)
        ).GetAsyncEnumerator(cancellation);
        var hasRow = await rows.MoveNextAsync();
        await foreach (var entry in source.ListAsync(new ListRequest(Scope.All, _job.Filters), cancellation))
        {
            while (
                hasRow
                && CanonicalOrder.Compare(
                    rows.Current.Path.Bytes,
                    rows.Current.IsDirectory,
                    entry.Path.Bytes,
                    entry.IsDirectory
                ) < 0
            )
                hasRow = await rows.MoveNextAsync();
            var isKnown = hasRow && rows.Current.Path == entry.Path && includes?.Invoke(entry.Path) != false;
            planner.Take(entry, isKnown ? rows.Current : null);
        }
        return planner;
    }

    /// <summary>Bytes to free until the disk is no fuller than it may be; null to free as much as possible.</summary>
    private async ValueTask<long?> ToFreeAsync(IStore source, CancellationToken cancellation)
    {
        if (
            _job.OptionsOf<ArchiveOptions>().TargetFull is not { } percent
            || source.GetCapability<ICapacityStore>() is not { } capacity
        )
            return null;
        var room = await capacity.CapacityAsync(cancellation);
        return Math.Max(0, room.TotalBytes - room.FreeBytes - (long)(room.TotalBytes * percent / 100));
    }

    /// <summary>Archived files that stay because the disk has enough space; null if there are none.</summary>
    private string? DescribeLeft(ArchivePlanner planner, IReadOnlyList<ArchivedFile> chosen) =>
        _job.OptionsOf<ArchiveOptions>().TargetFull is { } percent && planner.Removable > chosen.Count
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{HumanFormat.Of(planner.Removable - chosen.Count, "more archived file")} in {_job.From}, {HumanFormat.Bytes(planner.RemovableBytes - chosen.Sum(file => file.Bytes))}, can be removed when its disk is over {percent:0.##} % full"
            )
            : null;

    private Refusal? Refuse(ArchivePlanner planner, int files)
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
        return PlanGuard.Check(facts, _job.Guards) is [var refusal, ..]
            ? refusal with
            {
                Message = $"{refusal.Message} from {_job.From}; all of them are archived",
            }
            : null;
    }

    private async Task<RunRecord> RemoveAsync(
        RunLifecycle lifecycle,
        IStore source,
        IReadOnlyList<ArchiveReadback> copies,
        IReadOnlyList<ArchivedFile> files,
        IReadOnlyList<Operation> operations,
        CancellationToken cancellation
    )
    {
        var unused = source.GetCapability<IUnusedFileStore>()
            ?? throw new JobException(
                $"job '{_job.Name}': files are not removed from {source.Facts.Kind} stores; use a local store"
            );
        var run = lifecycle.Run;
        var (findings, tally, freed, problem) = (new List<Finding>(), run.Tally, 0L, default(string));
        try
        {
            foreach (var chunk in files.Zip(operations).Chunk(ChunkSize))
            {
                var outcomes = new Outcome?[chunk.Length];
                var parallel = new ParallelOptions
                {
                    MaxDegreeOfParallelism = copies.Max(copy => copy.Readers),
                    CancellationToken = cancellation,
                };
                try
                {
                    await Parallel.ForAsync(0, chunk.Length, parallel, async (i, token) =>
                        outcomes[i] = await RemoveAsync(
                            run,
                            source,
                            unused,
                            copies,
                            chunk[i].First,
                            chunk[i].Second,
                            token
                        )
                    );
                }
                finally
                {
                    var ended = outcomes.OfType<Outcome>().ToList();
                    await _state.Runs.CommitAsync(run.Id, null, ended, [], CancellationToken.None);
                    freed += chunk
                        .Zip(outcomes)
                        .Where(one => one.Second?.Kind == OutcomeKind.Done)
                        .Sum(one => one.First.First.Bytes);
                    findings.AddRange(ended.Where(outcome => outcome.Kind != OutcomeKind.Done).Select(FindingOf));
                    tally = tally.With(ended);
                    lifecycle.Run = run with { Tally = tally };
                }
            }
        }
        catch (StoreException e)
        {
            problem = e.Message;
        }
        finally
        {
            var store = source.Facts.Name;
            await _state.Findings.ReplaceAsync(
                _job.Name,
                store,
                Scope.All,
                [.. findings.Take(MaxFindings).Select(finding => finding with { Store = store })],
                _time.GetUtcNow(),
                CancellationToken.None
            );
        }
        return lifecycle.Run with
        {
            State = tally.Failed > 0 || problem is not null ? RunState.Partial : RunState.Succeeded,
            Message = problem
                ?? $"removed {HumanFormat.Of(tally.Done, "archived file")}, which frees {HumanFormat.Bytes(freed)}{Rest(tally)}",
        };
    }

    private static async Task<Outcome> RemoveAsync(
        RunRecord run,
        IStore source,
        IUnusedFileStore unused,
        IReadOnlyList<ArchiveReadback> copies,
        ArchivedFile file,
        Operation operation,
        CancellationToken cancellation
    )
    {
        try
        {
            if (await FindUnfinishedAsync(source, file.Source, cancellation) is { } beside)
                return new Outcome(
                    operation,
                    OutcomeKind.Skipped,
                    $"not removed: {beside} belongs to it, which a program has left or still uses"
                );
            if (
                DatabaseFiles.OwnerOf(file.Source.Path) is { } database
                && await source.StatAsync(database, cancellation) is { IsFile: true }
            )
                return new Outcome(operation, OutcomeKind.Skipped, $"not removed: it belongs to {database}");
            // It may have been written again within the same tick of the clock in which it was copied.
            if (
                file.Copy.IsRacy
                && !file.Copy.Hash!.Equals(await ArchiveReadback.HashAsync(source, file.Source, file.Copy.Hash.Kind))
            )
                return new Outcome(operation, OutcomeKind.Skipped, "not removed: it changed while it was copied");
            foreach (var copy in copies)
                if (await copy.CheckAsync(run, file.Source.Path, file.Copy.Hash!, cancellation) is { } difference)
                    return new Outcome(
                        operation,
                        OutcomeKind.Failed,
                        $"not removed: its copy in {copy.Store.Facts.Name} {difference}"
                    );
            await unused.DeleteUnusedAsync(file.Source, cancellation);
            return new Outcome(operation, OutcomeKind.Done) { Before = file.Source };
        }
        catch (PreconditionFailedException e) when (e.Store == source.Facts.Name)
        {
            return new Outcome(operation, OutcomeKind.Skipped, $"not removed: {e.Cause}");
        }
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient))
        {
            return new Outcome(operation, OutcomeKind.Failed, $"not removed: {e.Message}");
        }
    }

    /// <summary>The log or journal of a database that is not in the database yet.</summary>
    private static async ValueTask<TreePath?> FindUnfinishedAsync(
        IStore source,
        Entry file,
        CancellationToken cancellation
    )
    {
        foreach (var ending in new byte[][] { [.. DatabaseFiles.Log], [.. DatabaseFiles.Journal] })
            if (
                await source.StatAsync(TreePath.FromBytes([.. file.Path.Bytes, .. ending]), cancellation) is
                { IsFile: true, Size: > 0 } beside
            )
                return beside.Path;
        return null;
    }

    private Operation[] OperationsOf(IReadOnlyList<ArchivedFile> files) =>
        [
            .. files.Select(
                (file, i) =>
                    new Operation
                    {
                        Seq = i + 1,
                        Kind = OperationKind.Remove,
                        Path = file.Source.Path,
                        Destination = file.Source,
                        Baseline = file.Copy,
                        Reason = $"archived in {string.Join(", ", _job.To)}",
                    }
            ),
        ];

    private static string DigestOf(Operation[] operations) =>
        PlanDigest.Of(
            operations.Select(one => new Operation
            {
                Kind = one.Kind,
                Path = one.Path,
                Reason = "",
            })
        );

    private static Finding FindingOf(Outcome outcome) =>
        outcome.Kind == OutcomeKind.Failed
            ? new Finding(
                "not-archived",
                Severity.Warning,
                outcome.Operation.Path,
                outcome.Message!,
                "the next run copies it again"
            )
            : new Finding("in-use", Severity.Info, outcome.Operation.Path, outcome.Message!);

    private static string Rest(Tally tally) =>
        tally.Skipped + tally.Failed == 0
            ? ""
            : $"; {HumanFormat.Count(tally.Skipped + tally.Failed)} left for the next run";
}
