using System.Security.Cryptography;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.Formatting;
using Holdfast.State;

namespace Holdfast.Daemon.Kinds.RestoreDrill;

/// <summary>
/// Restores a sample of a store's files and versions into a temporary directory, and compares each with its record.
/// What does not come back right is a finding, and the run is partial.
/// </summary>
internal sealed class RestoreDrillJob(IStateDb state, CopyChecks copies, TimeProvider time, Random random) : IJobKind
{
    private const int MaxAttempts = 3;
    private const int MaxFindings = 1000;
    private readonly Lock _gate = new();

    /// <inheritdoc/>
    public Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation) =>
        copies.AddToAsync(run, () => DrillAsync(run, cancellation), cancellation);

    private async Task<RunRecord> DrillAsync(JobRun drill, CancellationToken cancellation)
    {
        var (job, run, requests) = (drill.Job, drill.Record, drill.Services.Requests);
        var writer = requests.WriterOf(job, run.Destination);
        var store = await drill.OpenAsync(run.Destination, writable: false, cancellation);
        await drill.BeginAsync(cancellation);
        var outcomes = await CheckStructureAsync(drill, store, cancellation) is [_, ..] damage ? damage : null;
        foreach (var one in requests.WritersOf(job, run.Destination).Skip(1).Prepend(writer))
        {
            if (await DrillAsync(drill, one, store, cancellation) is { } own)
                (outcomes ??= []).AddRange(own);
        }
        if (outcomes is null)
            throw new JobException($"job '{job.Name}': no records of {run.Destination} yet; run '{writer.Name}' first");
        outcomes = [.. outcomes.Select((one, i) => one with { Operation = one.Operation with { Seq = i + 1 } })];
        await state.Runs.CommitAsync(run.Id, null, outcomes, [], cancellation);
        return await ReportAsync(job, run, outcomes, cancellation);
    }

    // This machine restores by its records, but a new one needs the snapshots, indexes and trees of a repository.
    private static async Task<List<Outcome>> CheckStructureAsync(
        JobRun drill,
        IStore store,
        CancellationToken cancellation
    ) =>
        store.GetCapability<IRepository>() is { } repository
            ?
            [
                .. from damage in (await repository.CheckAsync(_ => false, drill.Progress, cancellation)).Damage
                let read = new Operation
                {
                    Kind = OperationKind.Check,
                    Path = damage.Path,
                    Reason = "read a file of the repository",
                }
                select new Outcome(read, OutcomeKind.Failed, damage.Message),
            ]
            : [];

    // Null if the job has saved nothing yet.
    private async Task<List<Outcome>?> DrillAsync(
        JobRun drill,
        JobConfig writer,
        IStore store,
        CancellationToken cancellation
    )
    {
        writer = writer.InParts(drill.Services.Requests.PartsOf(writer, store.Facts));
        if (writer.Parts > 1)
        {
            lock (_gate)
                writer = writer.OfPart(random.Next(writer.Parts) + 1);
            // Other machines may have done it last.
            await new CatalogKeeper(state, time).ReadAllAsync(store, cancellation);
        }
        // A state that was lost has no records until the next run, and snapshots may have been removed since the last.
        var isOutdated =
            await state.Baselines.FindPairAsync(writer.Name, store.Facts.Uuid, cancellation) is null
            || (store.GetCapability<IRepository>() is { } shared && await shared.HasNewsAsync(state, cancellation));
        await using var catalogs = isOutdated ? await CatalogRecords.ReadAsync(state, store, time, cancellation) : null;
        var records = catalogs?.State ?? state;
        if (await records.Baselines.FindPairAsync(writer.Name, store.Facts.Uuid, cancellation) is not { } pair)
            return null;
        for (var attempt = 1; ; attempt++)
        {
            var snapshot = await FindLatestAsync(records, pair, cancellation);
            var outcomes = await CheckAsync(drill, writer, records, store, pair, snapshot, cancellation);
            if (
                attempt < MaxAttempts
                && outcomes.Exists(outcome => outcome.Kind == OutcomeKind.Failed)
                && snapshot is not null
                && await WasReplacedAsync(records, pair, snapshot, cancellation)
            )
                continue;
            return outcomes.Count == 0 && snapshot is not { IsComplete: true } ? null : outcomes;
        }
    }

    // The snapshot of a run in progress still changes.
    private static async Task<Snapshot?> FindLatestAsync(
        IStateDb records,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        foreach (var snapshot in await records.Snapshots.ListAsync(pair, long.MaxValue, 2, cancellation))
        {
            if (await records.Runs.FindAsync(snapshot.Run, cancellation) is not { State: RunState.Running })
                return snapshot;
        }
        return null;
    }

    // Whether a later run has let it expire. What that deleted is no damage.
    private static async Task<bool> WasReplacedAsync(
        IStateDb records,
        SyncPair pair,
        Snapshot snapshot,
        CancellationToken cancellation
    ) =>
        (await Moment.Latest.FindAsync(records, pair, cancellation))?.Snapshot.Number > snapshot.Number
        && await MomentOf(pair, snapshot).FindAsync(records, pair, cancellation)
            is not { IsSubstitute: false, Snapshot.IsExpired: false };

    private static Moment MomentOf(SyncPair pair, Snapshot snapshot) =>
        new(snapshot.Time, new SnapshotId(pair.Job, pair.DestinationUuid, snapshot.Number));

    private async Task<List<Outcome>> CheckAsync(
        JobRun drill,
        JobConfig writer,
        IStateDb records,
        IStore store,
        SyncPair pair,
        Snapshot? snapshot,
        CancellationToken cancellation
    )
    {
        var (sample, versions) = await SampleAsync(records, pair, drill.Job, cancellation);
        drill.Progress.Phase = "transfer";
        drill.Progress.TotalOperations = sample.Count + versions.Count;
        var present = new RestoreRequest { Snapshot = new SnapshotId(writer.Name, store.Facts.Uuid, 0) };
        var request = snapshot is null ? present : present.Of(MomentOf(pair, snapshot)) with { ExpectsAll = true };
        // Not disposed: that would close the store, which belongs to the run.
        var past = await SnapshotStore.OpenAsync(store, records, request, null, cancellation);
        // The store also has files that were deleted before the snapshot, or saved after it.
        var groups = await sample.ToAsyncEnumerable().ToLookupAsync(IsInSnapshotAsync, null, cancellation);
        var outcomes = new List<Outcome>();
        foreach (var rows in groups)
        {
            var view = rows.Key
                ? new RestoredView(past, request)
                : new RestoredView(await SnapshotStore.OpenAsync(store, records, present, null, cancellation), present);
            outcomes.AddRange(await RestoreAsync(drill, view, store, [.. rows], cancellation));
        }
        outcomes.AddRange(await ReadVersionsAsync(records, store, pair, versions, cancellation));
        outcomes.AddRange(await DumpDrill.RunAsync(drill, writer, new SavedDumps(past), cancellation));
        return outcomes;

        async ValueTask<bool> IsInSnapshotAsync(BaselineEntry row, CancellationToken token) =>
            await past.Tree.FindAsync(row.Path, token) is { } saved && SavedState.HasSameContent(saved.Row, row);
    }

    private async Task<List<Outcome>> RestoreAsync(
        JobRun drill,
        RestoredView past,
        IStore store,
        IReadOnlyList<BaselineEntry> sample,
        CancellationToken cancellation
    )
    {
        using var place = ScratchDirectory.Make(
            TemporaryDirectory.Of(drill.Services.Config),
            $"drill-{drill.Job.Name}"
        );
        await using var scratch = SqliteStateDb.Open(place.Place("state"));
        await using var to = await drill.Services.Stores.OpenDirectoryAsync(place.Place("files"), cancellation);
        var chosen = new SampleStore(past, sample);
        var copy = new RunRequest
        {
            Run = drill.Record with { Source = store.Facts.Name, Destination = to.Facts.Name },
            Source = chosen,
            Destination = to,
            Before = await StoresBefore.ReadAsync(scratch.Stores, cancellation),
            Planner = new MirrorPlanner(
                new MirrorRules { IsCopy = true },
                Fidelity.Common(store.Facts.Fidelity, to.Facts.Fidelity)
            ),
            MayStream = true,
            Progress = drill.Progress,
        };
        await new SyncEngine(scratch, time).RunAsync(copy, cancellation);
        // Files that were not tried are no damage.
        cancellation.ThrowIfCancellationRequested();
        var outcomes = new List<Outcome>();
        foreach (var row in sample)
        {
            var operation = new Operation
            {
                Kind = OperationKind.Check,
                Path = row.Path,
                Baseline = row,
                Source = row.AsSeen(row.Source),
                Destination = row.AsSeen(row.Destination),
                Reason = "restore and compare",
            };
            var problem = await ProblemAsync(
                to,
                row,
                await scratch.Runs.HistoryAsync(row.Path, 1, cancellation),
                cancellation
            );
            outcomes.Add(new Outcome(operation, problem is null ? OutcomeKind.Done : OutcomeKind.Failed, problem));
        }
        return outcomes;
    }

    // A restore reads a version in the same way, and writes it like the files above.
    private static async Task<List<Outcome>> ReadVersionsAsync(
        IStateDb records,
        IStore store,
        SyncPair pair,
        IReadOnlyList<TrashedVersion> versions,
        CancellationToken cancellation
    )
    {
        var (hashes, damages, outcomes) = (new RecordedHashes(records, store), new List<Damage>(), new List<Outcome>());
        foreach (var version in versions)
        {
            try
            {
                await hashes.CheckAsync(version, cancellation);
            }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                damages.Add(await KeptCheck.DescribeAsync(hashes, version, e.Cause, cancellation));
            }
        }
        var needs = await ContentNeeds.ReadAsync(records, pair, damages, cancellation);
        foreach (var version in versions)
        {
            var read = new Operation
            {
                Kind = OperationKind.Check,
                Path = version.Path,
                Destination = version.Was,
                Reason = "read a version",
            };
            outcomes.Add(
                damages.Find(damage => damage.Version == version) is { } found
                    ? new Outcome(
                        read,
                        OutcomeKind.Failed,
                        (await needs.NameSnapshotsAsync(found, cancellation)).Message
                    )
                    : new Outcome(read, OutcomeKind.Done)
            );
        }
        return outcomes;
    }

    private static async ValueTask<string?> ProblemAsync(
        IStore to,
        BaselineEntry row,
        IReadOnlyList<(RunRecord Run, Outcome Outcome)> history,
        CancellationToken cancellation
    )
    {
        if (await to.StatAsync(row.Path, cancellation) is not { } back)
            return history.Count > 0 && history[0].Outcome.Message is { } why
                ? $"restore failed: {why}"
                : "restore failed: the store does not have it";
        if (back.Size != row.Size)
            return $"restored with {back.Size} bytes instead of {row.Size}";
        if (row.Hash is not { Kind: HashKind.Sha256 } recorded)
            return null;
        await using var reader = await to.OpenReadAsync(back, cancellation);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[256 * 1024];
        while (await reader.ReadAsync(buffer, cancellation) is { IsEnd: false } block)
        {
            if (block.Hole > 0)
                for (var left = block.Hole; left > 0; left -= Math.Min(left, buffer.Length))
                    hash.AppendData(new byte[Math.Min(left, buffer.Length)]);
            else
                hash.AppendData(buffer.AsSpan(0, block.Length));
        }
        return hash.GetHashAndReset().AsSpan().SequenceEqual(recorded.Value.Span)
            ? null
            : "restored with wrong content";
    }

    private async Task<RunRecord> ReportAsync(
        JobConfig job,
        RunRecord run,
        List<Outcome> outcomes,
        CancellationToken cancellation
    )
    {
        var failed = outcomes.Where(outcome => outcome.Kind == OutcomeKind.Failed).ToList();
        var tally = new Tally
        {
            Checks = outcomes.Count,
            Done = outcomes.Count - failed.Count,
            Failed = failed.Count,
            Bytes = outcomes.Sum(o => o.Operation.Bytes),
            BytesDone = outcomes.Where(o => o.Kind == OutcomeKind.Done).Sum(o => o.Operation.Bytes),
        };
        var findings = failed.ConvertAll(outcome => new Finding(
            "restore-drill",
            Severity.Error,
            outcome.Operation.Path,
            $"{outcome.Message}",
            outcome.Advice
                ?? "this backup cannot be restored; 'holdfast verify --read' finds all damage, and repairs it from other copies"
        )
        {
            Store = run.Destination,
        });
        await state.Findings.ReplaceAsync(
            job.Name,
            run.Destination,
            Scope.All,
            findings,
            time.GetUtcNow(),
            cancellation
        );
        return run with
        {
            State = failed.Count == 0 ? RunState.Succeeded : RunState.Partial,
            Tally = tally,
            Message =
                failed.Count == 0
                    ? null
                    : $"{failed.Count} of {HumanFormat.Of(outcomes.Count, "file")} could not be restored correctly",
        };
    }

    // Each file and each version has the same chance, and no list of all of them is held.
    // What failed before is tried again: its finding must not end because other files were drawn.
    private async Task<(List<BaselineEntry> Files, List<TrashedVersion> Versions)> SampleAsync(
        IStateDb records,
        SyncPair pair,
        JobConfig job,
        CancellationToken cancellation
    )
    {
        var count = job.OptionsOf<RestoreDrillOptions>().Sample;
        var open = await state.Findings.OpenAsync(job.Name, MaxFindings, cancellation);
        var (failed, again) = (open.Select(one => one.Finding.Path).ToHashSet(), new List<object>());
        var files = records.Baselines.ReadAsync(pair, Scope.All, cancellation).Where(row => row.Kind == EntryKind.File);
        var versions = records
            .Versions.OfStoreAsync(pair.DestinationUuid, cancellation)
            .Where(version => KeptCheck.IsRestored(version) && version.Hash is not null);
        var sample = new List<object>(count);
        var seen = 0;
        await foreach (var content in files.Concat<object>(versions))
        {
            if (failed.Contains(content is BaselineEntry row ? row.Path : ((TrashedVersion)content).Path))
            {
                again.Add(content);
                continue;
            }
            int place;
            lock (_gate)
                place = random.Next(++seen);
            if (sample.Count < count)
                sample.Add(content);
            else if (place < count)
                sample[place] = content;
        }
        sample.AddRange(again);
        var rows = sample.OfType<BaselineEntry>().ToList();
        rows.Sort((a, b) => CanonicalOrder.Compare(a.Path.Bytes, false, b.Path.Bytes, false));
        return (rows, [.. sample.OfType<TrashedVersion>()]);
    }

    /// <summary>Some files of a store and the directories above them.</summary>
    private sealed class SampleStore(RestoredView inner, IReadOnlyList<BaselineEntry> sample)
        : StoreWrapper(inner, ownsInner: false)
    {
        public override async IAsyncEnumerable<Entry> ListAsync(
            ListRequest request,
            [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation
        )
        {
            var last = TreePath.Root;
            foreach (var row in sample)
            {
                if (await Inner.StatAsync(row.Path, cancellation) is not { IsFile: true } entry)
                    continue;
                var above = new Stack<TreePath>();
                for (
                    var directory = row.Path.Parent;
                    !directory.IsRoot && directory != last && !last.IsBelow(directory);
                    directory = directory.Parent
                )
                    above.Push(directory);
                foreach (var directory in above)
                    yield return new Entry
                    {
                        Path = directory,
                        Kind = EntryKind.Directory,
                        Mode = Modes.O700,
                    };
                last = row.Path;
                yield return entry;
            }
        }
    }
}
