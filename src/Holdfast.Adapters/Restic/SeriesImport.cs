using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Makes the record of a pair follow a series. The catalog of the pair has the id of the series as its name, and the
/// number of the last snapshot that the repository has as its last segment.
/// </summary>
/// <param name="repository">The repository.</param>
/// <param name="reader">Reads its trees.</param>
/// <param name="store">Its store.</param>
/// <param name="state">The state.</param>
/// <param name="pair">The pair.</param>
/// <param name="series">The series; without snapshots if all are gone, or none was written yet.</param>
internal sealed class SeriesImport(
    Repository repository,
    BlobReader reader,
    StoreFacts store,
    IStateDb state,
    SyncPair pair,
    SnapshotSeries series
)
{
    /// <summary>Code of the finding about a snapshot that cannot be read completely.</summary>
    public const string Code = "catalog";

    private readonly List<Finding> _findings = [];
    private readonly List<Snapshot> _gone = [];
    private readonly List<long> _tagged = [];
    private List<SnapshotFile> _new = [];
    private (Snapshot Recorded, SnapshotFile File)? _last;
    private long _written;
    private string _run = "";
    private bool _beginsAnew;

    /// <summary>Name of the source of snapshots that other programs made.</summary>
    public string Source { get; init; } = "";

    /// <summary>Compares the record with the series, and returns whether they differ.</summary>
    public async Task<bool> CompareAsync(CancellationToken cancellation)
    {
        var written = await state.Catalogs.FindLastSegmentAsync(store.Uuid, series.Id, cancellation);
        var recorded = await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation);
        var (find, known) = (series.Finder(), new HashSet<ObjectId>());
        var (hasUnwritten, hasLostLast) = (false, false);
        foreach (var snapshot in recorded)
        {
            // One that was still being read is doubtful. Any other was written just before an interruption.
            if (find(snapshot) is { } file && (snapshot.Number <= written || !snapshot.IsDoubtful))
            {
                known.Add(file.Id);
                _last ??= (snapshot, file);
                if (file.IsPinnedByTag && !snapshot.IsPinned)
                    _tagged.Add(snapshot.Number);
            }
            else if (snapshot.Number <= written)
            {
                _gone.Add(snapshot);
                hasLostLast |= _last is null;
            }
            else
                hasUnwritten = true;
        }
        _written = written ?? 0;
        _new = series.Snapshots.FindAll(file => !known.Contains(file.Id));
        var isAppended = series.Snapshots.Take(known.Count).All(file => known.Contains(file.Id));
        var mayContinue = isAppended && !hasUnwritten && _last is not { Recorded.IsDoubtful: true };
        _beginsAnew = written is null || hasLostLast || (_new.Count > 0 && !mayContinue);
        return _beginsAnew || _new.Count + _gone.Count + _tagged.Count > 0 || series.Relabel(recorded) is [_, ..];
    }

    /// <summary>Records what <see cref="CompareAsync"/> has found.</summary>
    /// <returns>What could not be read.</returns>
    public async Task<IReadOnlyList<Finding>> ApplyAsync(CancellationToken cancellation)
    {
        var lost = _gone.ExceptBy(repository.NotedList(Notes.ExpiredOf(series.Id)), snapshot => snapshot.Number);
        if (lost.Any() && !Series.IsForeign(pair.Job))
            repository.Note(Notes.LostSnapshots, repository.Now);
        if (!_beginsAnew)
        {
            if (_last is { Recorded.Number: var number } && number > _written)
                await state.Catalogs.SkipToAsync(pair, number, cancellation);
            await ForgetAsync(state, pair, _gone, cancellation);
            foreach (var tagged in _tagged)
                await state.Snapshots.PinAsync(pair, tagged, true, cancellation);
            try
            {
                await series.SaveLabelsAsync(state, pair, cancellation);
                await ImportAsync(cancellation);
                return _findings;
            }
            catch (DamageException)
            {
                // The differences to the last recorded snapshot are unknown.
            }
        }
        (_new, _last) = (series.Snapshots, null);
        _findings.Clear();
        await state.Catalogs.ForgetPairAsync(pair, cancellation);
        await EndAsync(0, cancellation);
        await ImportAsync(cancellation);
        return _findings;
    }

    /// <summary>Deletes the records of snapshots that the repository does not have.</summary>
    public static async Task ForgetAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<Snapshot> gone,
        CancellationToken cancellation
    )
    {
        foreach (var pinned in gone.Where(snapshot => snapshot.IsPinned))
            await state.Snapshots.PinAsync(pair, pinned.Number, false, cancellation);
        if (gone.Count > 0)
            await state.Snapshots.ForgetAsync(
                pair,
                [.. gone.Select(snapshot => snapshot.Number).Order()],
                cancellation
            );
    }

    private async Task ImportAsync(CancellationToken cancellation)
    {
        if (_new.Count == 0)
            return;
        await repository.LoadAsync(cancellation);
        var rows = new BaselineImport(repository, reader, changes =>
            state.Runs.CommitAsync(_run, pair, [], changes, cancellation)
        )
        {
            All = series.Snapshots,
        };
        var before = _last?.Recorded;
        if (_last is { File: var last })
        {
            var top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
            await rows.FollowAsync(
                last,
                await state.Baselines.ReadAsync(pair, top, cancellation).FirstOrDefaultAsync(cancellation),
                cancellation
            );
        }
        foreach (var file in _new)
            before = await ImportAsync(rows, file, before, cancellation);
        await state.Snapshots.ForgetAsync(pair, [], cancellation);
        await series.SaveLabelsAsync(state, pair, cancellation);
        await EndAsync(before!.Number, cancellation);
        await TakeQuestionsAsync(cancellation);
    }

    private async Task<Snapshot> ImportAsync(
        BaselineImport rows,
        SnapshotFile file,
        Snapshot? before,
        CancellationToken cancellation
    )
    {
        var next = (before?.Number ?? 0) + 1;
        var snapshot = new Snapshot
        {
            Number = file.Own?.Number ?? next,
            Run = _run = SnapshotSeries.RunOf(file),
            Time = file.Time,
            IsDoubtful = true,
            Files = before?.Files ?? 0,
            Bytes = before?.Bytes ?? 0,
        };
        var forgotten =
            series.Last.Own?.Gaps.TryGetValue(next, out var time) == true ? time : before?.Time.AddSeconds(1);
        if (snapshot.Number > next && forgotten is { } since)
            snapshot = snapshot with { Gap = new SnapshotGap(next, since) };
        await state.Catalogs.TakeAsync(pair, store.Name, [await RunOfAsync(file, cancellation)], cancellation);
        await state.Snapshots.BeginAsync(pair, snapshot, cancellation);
        var damage = await rows.TakeAsync(file, cancellation);
        var isComplete = !file.Tags.Contains(SnapshotFile.IncompleteTag);
        snapshot = (await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation))[0];
        snapshot = snapshot with
        {
            IsDoubtful = damage is not null || await WasCutAsync(file, snapshot.Bytes, cancellation),
            IsComplete = isComplete,
            Consistency = isComplete && file.Own is { } own ? own.Consistency : default,
            IsPinned = file.Tags.Contains(SnapshotFile.PinnedTag) || file.IsPinnedByTag,
        };
        await state.Catalogs.TakeAsync(pair, store.Name, [new CatalogSnapshot(snapshot)], cancellation);
        await state.Catalogs.SkipToAsync(pair, snapshot.Number, cancellation);
        if (damage is not null)
        {
            var message = $"{store.Name}: snapshot {snapshot.Run} lacks entries: {damage}";
            _findings.Add(
                new Finding(
                    Code,
                    Severity.Warning,
                    RepositoryFiles.PathOf(RepositoryFiles.Snapshots, file.Id),
                    message,
                    "its other entries can be restored"
                )
            );
        }
        return snapshot;
    }

    // The record lacks what cannot be restored, so the tree decides about snapshots of restic.
    private async Task<bool> WasCutAsync(SnapshotFile file, long recorded, CancellationToken cancellation) =>
        file.WasCutTo(recorded)
        || (
            file.Own is null
            && (
                file.IsRepaired
                || (
                    file.FindOriginalBytes() is { } bytes
                    && bytes > recorded
                    && bytes > await CountBytesAsync(file.Tree, cancellation)
                )
            )
        );

    private async Task<long> CountBytesAsync(ObjectId top, CancellationToken cancellation)
    {
        var (trees, bytes) = (new Stack<ObjectId>([top]), 0L);
        while (trees.TryPop(out var tree))
        {
            foreach (var node in await reader.ReadTreeAsync(tree, cancellation))
            {
                bytes += node.Type == NodeTypes.File ? node.Size : 0;
                if (node.Subtree is { } inner)
                    trees.Push(inner);
            }
        }
        return bytes;
    }

    private async Task<CatalogRun> RunOfAsync(SnapshotFile file, CancellationToken cancellation)
    {
        var now = await state.Runs.TimeAsync(repository.Time.GetUtcNow(), cancellation);
        // The last run of the state tells its time, so none is in the future.
        var started = file.Time < now.Clock ? file.Time : now.Clock.AddSeconds(-1);
        var run = new RunRecord
        {
            Id = SnapshotSeries.RunOf(file),
            Job = pair.Job,
            Kind = file.Own?.Kind ?? "backup",
            Source = file.Own?.Header.Source ?? Source,
            Destination = store.Name,
            Trigger = RunTrigger.Schedule,
            State = file.Tags.Contains(SnapshotFile.IncompleteTag) ? RunState.Partial : RunState.Succeeded,
            Started = started,
            Ended = started,
        };
        return new CatalogRun(
            Math.Max(started.ToUnixTimeMilliseconds(), 1),
            now.Seconds - (long)(now.Clock - started).TotalSeconds,
            run
        );
    }

    // A job continues its series as it would a catalog that it has read: by the same rules, and after a full run.
    private async ValueTask EndAsync(long last, CancellationToken cancellation)
    {
        var (header, isForeign) = (series.Snapshots.LastOrDefault()?.Own?.Header, Series.IsForeign(pair.Job));
        await state.Catalogs.EndReadingAsync(
            pair,
            series.Id,
            header is null || isForeign ? null : header with { DestinationFileSystem = store.FileSystemId },
            last > 0 ? [new CatalogSegment(1, last, 1)] : [],
            isDamaged: false,
            cancellation
        );
        // They bind no job here, but one that is set up to continue the series takes them.
        if (isForeign && header?.Keep is { } rules)
            await state.Catalogs.SetRulesAsync(pair, rules, inheritedAt: null, cancellation);
    }

    private async Task TakeQuestionsAsync(CancellationToken cancellation)
    {
        if (Series.IsForeign(pair.Job) || series.Last.Own is not { Questions.Length: > 0 } own)
            return;
        foreach (var run in QuestionsRecord.Read(own.Questions, pair.Job, own.Header.Source, store) ?? [])
            await state.Catalogs.TakeQuestionAsync(run, cancellation);
    }
}
