using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Adapters.Restic;

/// <summary>Makes the series of a pair follow its record. Needs a lock of the repository.</summary>
internal sealed class SeriesWriter(
    OpenRepository open,
    RepositoryOptions options,
    IStateDb state,
    SyncPair pair,
    KnownCatalog catalog
)
{
    private const int MaxGaps = 1000;

    // So long an expired snapshot waits for its damaged trees to be restored from a copy of the repository.
    private const long RepairTime = 7 * Notes.Day;
    private readonly Repository _repository = open.Repository;

    /// <summary>See <see cref="IRepository.NoteGaps"/>.</summary>
    public (string Run, SnapshotGaps Gaps)? Incomplete { get; init; }

    /// <summary>See <see cref="IRepository.IsOvertakenAsync"/>. No snapshot can be later than one of the future.</summary>
    public bool IsOvertaken =>
        Series.Snapshots is [.., var last]
        && open.Snapshots.All.Any(one =>
            one is { Own: null, HasDeletedFiles: false }
            && one.Time > last.Time
            && one.Time < _repository.Time.GetUtcNow()
            && options.IsOfThisMachine(one.Host)
            && Overlaps(one, last.Paths)
        );

    private RepositoryJob? Job => options.Jobs.FirstOrDefault(one => one.Name == pair.Job);

    private SnapshotSeries Series =>
        SnapshotSeries.Of(open.Snapshots.All).Find(one => one.Id == catalog.Name)
        ?? new SnapshotSeries(catalog.Name, [], []);

    /// <summary>See <see cref="IRepository.WriteAsync"/>.</summary>
    /// <param name="run">The run.</param>
    /// <param name="writer">Who made it; null if that is not recorded.</param>
    /// <param name="held">The lock.</param>
    /// <param name="checkedIn">The generation of the index in which this run has checked the rows; null for none.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task WriteAsync(
        RunRecord run,
        WriterRecord? writer,
        RepositoryLock held,
        long? checkedIn,
        CancellationToken cancellation
    )
    {
        var recorded = await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation);
        // A snapshot of half a run would be what 'restic restore latest' returns.
        if (recorded.Count > 0 && run.State is RunState.Succeeded or RunState.Partial or RunState.Refused)
            await AddAsync(recorded, run, writer, held, checkedIn, cancellation);
        await open.Snapshots.RepairAsync(cancellation);
        if (checkedIn is not null && _repository.Index.ListPacks(onlyUnlisted: true).Count == 0)
            await _repository.DeleteDamagedIndexesAsync(cancellation);
        var find = Series.Finder();
        foreach (var snapshot in recorded)
        {
            // The tag of one that was tagged during this run is read by the next.
            if (find(snapshot) is not { Own: { } own } file || (file.IsPinnedByTag && !snapshot.IsPinned))
                continue;
            if (own.IsPinned != snapshot.IsPinned || file.Tags.Contains(SnapshotFile.PinnedTag) != snapshot.IsPinned)
                await open.Snapshots.ReplaceAsync(
                    file with
                    {
                        Tags = With(
                            [.. file.Tags.Union([SnapshotFile.OwnTag])],
                            SnapshotFile.PinnedTag,
                            snapshot.IsPinned
                        ),
                        Own = own with { IsPinned = snapshot.IsPinned },
                    },
                    cancellation
                );
        }
        await Series.SaveLabelsAsync(state, pair, cancellation);
    }

    /// <summary>See <see cref="IRepository.CheckpointAsync"/>.</summary>
    public async Task CheckpointAsync(
        RunRecord run,
        WriterRecord? writer,
        RepositoryLock held,
        CancellationToken cancellation
    )
    {
        string[] places = [.. (Job?.Directories.Values ?? []).Append(PathOf(run))];
        var others = open.Snapshots.All.Where(one =>
            one.Own?.Series == catalog.Name
            || (
                options.IsOfThisMachine(one.Host)
                && (one.Own is null ? Overlaps(one, places) : one.Paths.Append(one.Path).Intersect(places).Any())
            )
        );
        if (
            others.All(one => one.Own is { LacksFiles: true })
            && await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation) is [_, ..] recorded
        )
            await AddAsync(recorded, run, writer, held, _repository.Index.Generation, cancellation);
    }

    /// <summary>See <see cref="IRepository.WriteQuestionsAsync"/>.</summary>
    public async Task WriteQuestionsAsync(IReadOnlyList<RunRecord> asked, CancellationToken cancellation)
    {
        byte[] record = asked.Count > 0 ? QuestionsRecord.Write(asked) : [];
        if (Series.Snapshots is not [.., { Own: { } own } last] || own.Questions.AsSpan().SequenceEqual(record))
            return;
        await open.Snapshots.ReplaceAsync(last with { Own = own with { Questions = record } }, cancellation);
        await Series.SaveLabelsAsync(state, pair, cancellation);
    }

    /// <summary>See <see cref="IRepository.ForgetAsync"/>.</summary>
    public async Task ForgetAsync(IReadOnlyList<long> numbers, bool keepsDeleted, CancellationToken cancellation)
    {
        var (series, expired) = (Series, numbers.ToHashSet());
        // The next snapshot is made from the last one.
        var files = series.Snapshots.SkipLast(1).Where(file => expired.Contains(file.Own!.Number)).ToList();
        var withNext = series
            .Snapshots.Zip(series.Snapshots.Skip(1))
            .Where(two => keepsDeleted && expired.Contains(two.First.Own!.Number));
        if (files.Count > 0 && !await TryKeepDeletedAsync([.. withNext], cancellation))
            return;
        var deleted = files.ConvertAll(file => file.Own!.Number);
        // After an interruption, the record still has them.
        if (deleted.Count > 0)
            _repository.NoteList(Notes.ExpiredOf(series.Id), [.. deleted]);
        if (await open.Snapshots.DeleteAsync([.. series.Replaced, .. files], cancellation))
            await state.Snapshots.ForgetAsync(pair, deleted, cancellation);
    }

    /// <summary>Removes paths from the snapshots that have them.</summary>
    public async Task PurgeAsync(IEnumerable<SavedPath> paths, CancellationToken cancellation)
    {
        var (series, changed) = (Series, new List<SnapshotFile>());
        var find = series.Finder();
        // Until the state has lost these rows too, the last tree differs from them.
        _repository.Note(Notes.CheckedOf(pair), 0);
        foreach (var snapshot in await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation))
        {
            if (find(snapshot) is not { } file)
                continue;
            var top = await SnapshotTop.FindAsync(open.Reader, file, cancellation);
            var root = top.Layout is null ? Drafts.Of(file.Tree) : top.Node;
            var editor = new TreeEditor(open.Reader, open.Writer, root);
            foreach (
                var path in paths.Where(one =>
                    one.Since <= snapshot.Number && (one.Until == 0 || snapshot.Number < one.Until)
                )
            )
            {
                await editor.RemoveAsync(SourceList.Join(top.Path, path.Path), isDeep: true, cancellation);
                if (await editor.FinishAsync(cancellation))
                    await open.Writer.FlushAsync(cancellation);
            }
            if (await editor.FinishAsync(cancellation))
                changed.Add(
                    top.Layout is null
                        ? file with
                        {
                            Tree = root.Subtree!.Value,
                        }
                        : file.With(await top.Layout.SaveAsync(root, editor, cancellation), file.Path)
                );
        }
        await WriteIndexAsync(cancellation);
        foreach (var file in changed)
            await open.Snapshots.ReplaceAsync(file, cancellation);
        await open.Snapshots.DeleteAsync(series.Replaced, cancellation);
        await Series.SaveLabelsAsync(state, pair, cancellation);
    }

    private static bool Overlaps(SnapshotFile snapshot, IEnumerable<string> places) =>
        snapshot
            .Paths.Select(TreePath.FromAbsolute)
            .Any(saved => places.Select(TreePath.FromAbsolute).Any(place => place.Overlaps(saved)));

    private static string[] With(IEnumerable<string> tags, string tag, bool has) =>
        [.. tags.Where(one => one != tag), .. has ? [tag] : Array.Empty<string>()];

    private string PathOf(RunRecord run) => SnapshotWriter.PathOf(Job, run.Source ?? pair.Job);

    private async Task AddAsync(
        IReadOnlyList<Snapshot> recorded,
        RunRecord run,
        WriterRecord? signature,
        RepositoryLock held,
        long? checkedIn,
        CancellationToken cancellation
    )
    {
        var (last, series, generation) = (recorded[0], Series, _repository.Index.Generation);
        var parent = series.Snapshots.LastOrDefault();
        var isNew = parent is null || last.Number > parent.Own!.Number;
        var isChecked = _repository.Note(Notes.CheckedOf(pair)) == generation;
        if (!isNew && (isChecked || checkedIn is null))
        {
            await WriteIndexAsync(cancellation);
            return;
        }

        // After damage the whole tree is made again, which saves the directories that were lost.
        var (writer, path) = (
            new SnapshotWriter(open.Reader, open.Writer, open.FindIntactAsync, state, pair),
            PathOf(run)
        );
        var saved = await writer.SaveAsync(
            isChecked && parent is { Own.LacksFiles: false } ? parent : null,
            path,
            Job,
            cancellation
        );
        await open.Writer.FlushAsync(cancellation);
        await held.ConfirmAsync(cancellation);
        await WriteIndexAsync(cancellation);
        held.Check();
        var lacksFiles = writer.LacksFiles || run.State == RunState.Running;
        var isIncomplete = !last.IsComplete || lacksFiles;
        if (isNew)
        {
            var file = await DescribeSavedAsync(parent);
            await open.Snapshots.WriteAsync(file, cancellation);
            await state.Catalogs.SkipToAsync(pair, last.Number, cancellation);
            var unwritten = recorded.Skip(1).TakeWhile(one => parent is null || one.Number > parent.Own!.Number);
            await SeriesImport.ForgetAsync(state, pair, [.. unwritten], cancellation);
            if (parent is not null)
                await FollowSourceAsync(parent, file, cancellation);
        }
        else if (saved.Tree != parent!.Tree ? !writer.LacksFiles : parent.Own!.LacksFiles && !lacksFiles)
        {
            var described = await DescribeSavedAsync(series.Snapshots.SkipLast(1).LastOrDefault());
            await open.Snapshots.ReplaceAsync(
                (
                    parent with
                    {
                        Tags = With(parent.Tags, SnapshotFile.IncompleteTag, isIncomplete),
                        // Those of a checkpoint have changed since.
                        Others = parent.Own!.LacksFiles ? described.Others : parent.Others,
                        Own = parent.Own with { LacksFiles = lacksFiles, Consistency = last.Consistency },
                    }
                ).With(saved, path),
                cancellation
            );
        }
        // The next run looks again for what this snapshot lacks.
        if (checkedIn == generation || lacksFiles)
            _repository.Note(Notes.CheckedOf(pair), lacksFiles ? 0 : generation);
        if (writer.LacksFiles && run.State == RunState.Succeeded)
            throw new StoreException(
                _repository.Files.Store,
                TreePath.Root,
                StoreFault.Other,
                "the snapshot lacks files whose content the repository has lost"
            );

        async Task<SnapshotFile> DescribeSavedAsync(SnapshotFile? before)
        {
            var file = (await DescribeAsync(recorded, run, before, cancellation)).With(saved, path);
            return file with
            {
                Tags = With(file.Tags, SnapshotFile.IncompleteTag, isIncomplete),
                Own = file.Own! with { LacksFiles = lacksFiles, Writer = signature },
            };
        }
    }

    // Deleted files are found by the path of their job. States record its name for them when they read their snapshot.
    private async Task FollowSourceAsync(SnapshotFile before, SnapshotFile now, CancellationToken cancellation)
    {
        if (before.Path != now.Path)
            await TryKeepDeletedAsync([], cancellation);
        else if (before.Own!.Header.Source != now.Own!.Header.Source)
        {
            foreach (
                var kept in open
                    .Snapshots.All.Where(one => one.HasDeletedFiles && (one.Host, one.Path) == (now.Host, now.Path))
                    .ToList()
            )
                await open.Snapshots.ReplaceAsync(kept, cancellation);
        }
    }

    private async Task<bool> TryKeepDeletedAsync(
        IReadOnlyList<(SnapshotFile, SnapshotFile)> expired,
        CancellationToken cancellation
    )
    {
        var waitsSince = _repository.Note(Notes.AwaitsRepair);
        var keeper = new DeletedFileKeeper(open, state, pair)
        {
            SkipsDamage = waitsSince != 0 && _repository.Now - waitsSince > RepairTime,
        };
        try
        {
            var (file, old) = await keeper.CollectAsync(Series, expired, cancellation);
            if (file is not null)
            {
                await WriteIndexAsync(cancellation);
                await open.Snapshots.WriteAsync(file, cancellation);
            }
            await open.Snapshots.DeleteAsync(old, cancellation);
            _repository.Note(Notes.AwaitsRepair, 0);
            return true;
        }
        catch (DamageException)
        {
            _repository.Note(Notes.AwaitsRepair, waitsSince != 0 ? waitsSince : _repository.Now);
            _repository.Note(Notes.PruningBlocked, 1);
            return false;
        }
    }

    private async Task WriteIndexAsync(CancellationToken cancellation)
    {
        await open.CommitAsync(cancellation);
    }

    // All but what depends on the tree.
    private async Task<SnapshotFile> DescribeAsync(
        IReadOnlyList<Snapshot> recorded,
        RunRecord run,
        SnapshotFile? parent,
        CancellationToken cancellation
    )
    {
        var (last, now) = (
            recorded[0],
            await state.Baselines.OpenPairAsync(pair.Job, pair.DestinationUuid, cancellation)
        );
        var mounts = (await state.Baselines.MountsAsync(pair, cancellation)).Select(mount =>
            (mount.Path, mount.FileSystem)
        );
        var header = new CatalogHeader(
            pair.Job,
            run.Source ?? "",
            now.SourceFileSystem,
            "",
            last.Run,
            last.Time,
            [.. mounts]
        )
        {
            Keep = catalog.Keep,
        };
        var unwritten = recorded.Skip(1).LastOrDefault(one => one.Number > (parent?.Own!.Number ?? 0));
        var gaps = recorded
            .Select(one => one.Gap ?? (one == unwritten ? new SnapshotGap(one.Number, one.Time) : null))
            .OfType<SnapshotGap>();
        return new SnapshotFile
        {
            Time = last.Time,
            Tree = default,
            Paths = [],
            Host = options.HostName,
            Tags = With([SnapshotFile.OwnTag], SnapshotFile.PinnedTag, last.IsPinned),
            Others = SnapshotFile.Describe(last, parent?.Id, open.Writer.TakeAdded(), _repository.Time.GetUtcNow()),
            Own = new OwnFields(header, run.Kind, catalog.Name, last.Number)
            {
                Consistency = last.Consistency,
                IsPinned = last.IsPinned,
                Incomplete = Incomplete?.Run == last.Run ? Incomplete?.Gaps : null,
                Questions = parent?.Own!.Questions ?? [],
                Gaps = gaps.Take(MaxGaps).ToDictionary(gap => gap.First, gap => gap.Time),
            },
        };
    }
}
