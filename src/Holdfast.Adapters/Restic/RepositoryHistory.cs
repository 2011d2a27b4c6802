using System.Collections.Concurrent;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>The snapshots of a repository as the history of its store, and the lock under which they change.</summary>
internal sealed class RepositoryHistory(
    StoreFacts store,
    RepositoryFiles files,
    RepositoryOptions options,
    ICapacityStore? disk
) : IRepository, IAsyncDisposable
{
    private const int ChunkSize = 1000;

    // A bucket lists so many with one request.
    private const int PacksInPage = 1000;

    private static readonly TreePath Test = TreePath.From($"{RepositoryFiles.Locks}/test");

    // A command of the daemon must not see a run half-way between repository and record.
    private static readonly ConcurrentDictionary<string, SemaphoreSlim> Turns = new(StringComparer.Ordinal);

    private OpenRepository? _open;
    private RepositoryLock? _lock;
    private bool _isRun;
    private bool _isListed;
    private long? _checkedIn;
    private (string Run, SnapshotGaps Gaps)? _gaps;

    /// <summary>See <see cref="RepositoryOpener.FindObstacleAsync"/>.</summary>
    public required Func<CancellationToken, Task<StoreException?>> FindObstacle { get; init; }

    public ForeignLock? ForeignLock { get; private set; }

    public WriterRecord? Writer { get; set; }

    public bool HasPacksToDrop =>
        Exists && Repository.Index.HasDamage && Repository.Note(Notes.Pruned) == 0 && !HasLostSnapshots;

    /// <summary>Whether the repository was created.</summary>
    public bool Exists => _open is not null;

    /// <summary>The repository, if a job is saving to it. What others wrote would be in no snapshot.</summary>
    public OpenRepository Writing =>
        _isRun && _lock is not null
            ? Open
            : throw Refused("it is a repository, to which only backup and archive jobs write");

    private OpenRepository Open => _open ?? throw Refused("there is no repository yet");

    // Their data may be the only copy of archived or deleted files.
    private bool HasLostSnapshots => Repository.IsRecent(Notes.LostSnapshots, days: 30);

    private Repository Repository => Open.Repository;

    /// <summary>Takes the repository, once it exists.</summary>
    public void Attach(Repository repository) => _open = new OpenRepository(repository);

    // Keys that may only add still delete locks. A place without a repository is to get no folder.
    public async ValueTask<bool> TestWritingAsync(CancellationToken cancellation)
    {
        if (!Exists && await FindObstacle(cancellation) is { } obstacle)
            throw obstacle;
        if (files.Objects.TakesAnyName)
            await files.TestAsync(Exists ? Test : RepositoryOpener.Config, cancellation);
        else if (Exists)
            await RepositoryLock.TestAsync(Repository, cancellation);
        return Exists || files.Objects.TakesAnyName;
    }

    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellation) =>
        files.Objects.ExamineAsync(Test, cancellation);

    /// <summary>Opens a content.</summary>
    public ValueTask<IContentReader> OpenReadAsync(Entry entry, CancellationToken cancellation) =>
        Open.OpenReadAsync(entry, cancellation);

    /// <summary>Takes a shared lock; null if another program has an exclusive one.</summary>
    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        (_lock, ForeignLock) = await RepositoryLock.TryTakeAsync(Repository, isExclusive: false, cancellation);
        if (_lock is null)
            return null;
        // What was read before may have been pruned since.
        _isListed = false;
        await Repository.RefreshAsync(cancellation);
        await Repository.CheckUnlistedAsync(cancellation);
        if (disk is not null)
            await new RepositoryReserve(Repository).KeepAsync(disk, cancellation);
        return new Held(this);
    }

    public async ValueTask<WriterRecord?> FindWriterAsync(CancellationToken cancellation)
    {
        if (!Exists)
            return null;
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return FindWriter();
    }

    public void NoteGaps(string run, SnapshotGaps gaps) => _gaps = (run, gaps);

    public async ValueTask<SnapshotGaps?> FindGapsAsync(string run, CancellationToken cancellation)
    {
        if (!Exists)
            return null;
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return Open
            .Snapshots.All.Select(file => file.Own)
            .FirstOrDefault(own => own is { LacksFiles: false, IsRewritten: false } && own.Header.Run == run)
            ?.Incomplete;
    }

    public async ValueTask<(Predecessor Found, IReadOnlyList<EarlierTree> Trees)?> FindPredecessorAsync(
        IStateDb state,
        string job,
        Func<string, string> resolve,
        CancellationToken cancellation
    )
    {
        if (!Exists)
            return null;
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return await ReaderOf(state).FindPredecessorAsync(job, resolve, cancellation);
    }

    public async ValueTask<IReadOnlyList<string>> ListOtherHostsAsync(IStateDb state, CancellationToken cancellation)
    {
        if (!Exists)
            return [];
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return ReaderOf(state).ListOtherHosts();
    }

    public async ValueTask<(string Host, DateTimeOffset Since)?> FindSuccessorAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return await ReaderOf(state).FindSuccessorAsync(pair, cancellation);
    }

    public async ValueTask<IReadOnlyList<TreePath>> ListUnreadableAsync(
        DateTimeOffset since,
        CancellationToken cancellation
    )
    {
        if (!Exists)
            return [];
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return [.. Open.Snapshots.Unreadable.Where(one => one.Value >= since).Select(one => one.Key)];
    }

    public async ValueTask<bool> HasNewsAsync(IStateDb state, CancellationToken cancellation)
    {
        if (!Exists)
            return false;
        using var turn = await TakeTurnAsync(isFresh: true, cancellation);
        return await ReaderOf(state).HasNewsAsync(cancellation);
    }

    // The next refresh removes missing snapshots from the cache, and records the time of the loss instead.
    public async ValueTask<long> StampLossesAsync(CancellationToken cancellation) =>
        Exists
            ? (await Open.Snapshots.FindMissingAsync(cancellation)).Count(one =>
                one.Own is not null && one.Host == options.HostName
            ) + Repository.Note(Notes.LostSnapshots)
            : 0;

    public async ValueTask<IReadOnlyList<string>> ListSetBackAsync(CancellationToken cancellation) =>
        Exists ? await Open.Snapshots.ListSetBackAsync(cancellation) : [];

    public async ValueTask<IReadOnlyList<Finding>> ReadAsync(
        IStateDb state,
        string? job,
        CancellationToken cancellation
    )
    {
        if (!Exists)
            return [];
        _isRun |= job is not null;
        using var turn = await TakeTurnAsync(isFresh: true, cancellation);
        var findings = await ReaderOf(state).ReadAsync(job, cancellation);
        if (job is not null)
            findings.AddRange(await Open.Snapshots.CheckLatestAsync(cancellation));
        if (job is not null && Repository.Index.ListFiles().Count > 0 && await IsFirstRunAsync(job))
            Open.Writer.Reused = new ReusedBlobs(Repository, Open.Reader);
        // A damaged index costs nothing.
        var damage = Repository.Damage.Where(one => Open.Snapshots.Unreadable.ContainsKey(one.Path));
        if (Repository.Config.Damage is { } cause)
            findings =
            [
                .. findings,
                new Finding(
                    Finding.Repository,
                    Severity.Warning,
                    RepositoryOpener.Config,
                    $"{store.Name}: config: {cause}; no backup can be added until it is restored from a copy"
                ),
            ];
        return [.. findings, .. damage, .. job is null ? [] : FindObstacles().Concat(FindCreation())];

        async Task<bool> IsFirstRunAsync(string name) =>
            await state.Baselines.FindPairAsync(name, store.Uuid, cancellation) is not { } pair
            || await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is [];
    }

    public async ValueTask<Finding?> MarkLostAsync(
        IStateDb state,
        SyncPair pair,
        string run,
        bool lists,
        CancellationToken cancellation
    )
    {
        var isCheap =
            !files.IsRemote || (store.Kind is "s3" or "rest" && Repository.Index.ListPacks().Count < PacksInPage);
        var isDue = lists || isCheap || !Repository.IsRecent(Notes.Listed);
        var hasData = pair.Entries > 0 || Repository.Index.ListFiles().Count > 0;
        // A read marks only the blob that it wanted, although all of its pack may be gone.
        if (hasData && (isDue || Repository.Index.HasDamage))
            await Repository.ListPacksAsync(cancellation);
        // A new snapshot must not rely on packs that only this machine can find.
        if (Repository.Index.ListFiles().Values.Any(blobs => blobs == 0))
            await Repository.SearchAsync(cancellation);
        _checkedIn = Repository.Index.Generation;
        if (Repository.Note(Notes.CheckedOf(pair)) == _checkedIn && await IsWrittenAsync(state, pair, cancellation))
            return null;
        var (changes, lost) = (new List<BaselineChange>(), 0L);
        var (twins, databases) = (
            Repository.Index.HasDamage ? new DatabaseTwins(Open) : null,
            new List<BaselineEntry>()
        );
        await foreach (
            var row in state.Baselines.ReadAsync(pair, Scope.All, cancellation).Where(row => row.Kind == EntryKind.File)
        )
        {
            var blobs = await Open.FindIntactAsync(row, cancellation);
            if (blobs is not null && twins?.IsPaged(blobs) == true)
                databases.Add(row);
            var isLost = blobs is null;
            lost += isLost && row.GoneAt == 0 ? 1 : 0;
            if (isLost != row.IsDamaged)
                changes.Add(
                    new BaselineChange(row.Path, false, row with { VerifiedAt = isLost ? -Repository.Now : 0 })
                );
        }
        foreach (var some in changes.Chunk(ChunkSize))
            await state.Runs.CommitAsync(run, pair, [], some, cancellation);
        if (twins is not null)
            await twins.RepairAsync(databases, cancellation);
        if (lost == 0)
            return null;
        Repository.Note(Notes.CheckedOf(pair), 0);
        Repository.Note(Notes.Pruned, 0);
        var message =
            $"the repository had lost the content of {lost} of the files; what the source still has is saved again";
        return new Finding(
            "missing-copies",
            Severity.Warning,
            TreePath.Root,
            message,
            "'holdfast verify' names what is still lost"
        );
    }

    public async ValueTask<IReadOnlyList<Finding>> WriteAsync(
        IStateDb state,
        SyncPair pair,
        RunRecord run,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        if (!Series.IsForeign(pair.Job) && await WriterOfAsync(state, pair, cancellation) is { } writer)
            await writer.WriteAsync(run, Writer, _lock!, _checkedIn, cancellation);
        // A take-over lasts until a snapshot shows it.
        if (Writer is not null && FindWriter()?.Run == Writer.Run)
            await state.Stores.TakeOverAsync(store.Name, false, cancellation);
        return [.. Open.Writer.Reused?.ListFindings() ?? []];
    }

    public async ValueTask CheckpointAsync(IStateDb state, SyncPair pair, RunRecord run, CancellationToken cancellation)
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        if (_checkedIn is not null && await WriterOfAsync(state, pair, cancellation) is { } writer)
            await writer.CheckpointAsync(run, Writer, _lock!, cancellation);
    }

    public async ValueTask<bool> IsOvertakenAsync(IStateDb state, SyncPair pair, CancellationToken cancellation)
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        return await WriterOfAsync(state, pair, cancellation) is { IsOvertaken: true };
    }

    public async ValueTask<bool> IsWrittenAsync(IStateDb state, SyncPair pair, CancellationToken cancellation) =>
        await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is not [var last]
        || (
            await state.Catalogs.FindAsync(pair, cancellation) is { } catalog
            && await state.Catalogs.FindLastSegmentAsync(store.Uuid, catalog.Name, cancellation) >= last.Number
        );

    public async ValueTask WriteQuestionsAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<RunRecord> asked,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        if (await WriterOfAsync(state, pair, cancellation) is { } writer)
            await writer.WriteQuestionsAsync(asked, cancellation);
    }

    public async ValueTask<CheckedRepository> CheckAsync(
        Func<TreePath, bool> reads,
        RunProgress progress,
        CancellationToken cancellation
    ) =>
        Exists
            ? await new RepositoryCheck(Repository, new SnapshotFiles(Repository), reads, progress).RunAsync(
                cancellation
            )
            : new CheckedRepository([], 0, IsIntact: false);

    public async ValueTask<bool> IsIntactAsync(BaselineEntry row, CancellationToken cancellation) =>
        await Open.FindIntactAsync(row, cancellation) is not null;

    public async Task RepairAsync(BaselineEntry row, IContentReader content, CancellationToken cancellation)
    {
        await Repository.LoadAsync(cancellation);
        await Open.Saver.SaveAsync(content, cancellation);
        await Open.CommitAsync(cancellation);
        // Pruning removes the damaged pack.
        Repository.Note(Notes.HasGarbage, 1);
        if (!await IsIntactAsync(row, cancellation))
            throw new StoreException(
                store.Name,
                row.Path,
                StoreFault.Other,
                "it was cut into other blobs when it was saved"
            );
    }

    public async ValueTask ForgetAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<long> snapshots,
        bool keepsDeleted,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        if (await WriterOfAsync(state, pair, cancellation) is { } writer)
            await writer.ForgetAsync(snapshots, keepsDeleted, cancellation);
        if (await ReaderOf(state).HasNewsAsync(cancellation))
            await ReaderOf(state).ReadAsync(pair.Job, cancellation);
    }

    public async ValueTask<long?> LimitDeletedFilesAsync(
        IStateDb state,
        SyncPair pair,
        long now,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        var notes = (await FindDeletedFilesAsync(state, pair, cancellation)).ConvertAll(Notes.LimitedOf);
        foreach (var note in notes.Where(note => Repository.Note(note) == 0))
            Repository.Note(note, now);
        return notes.Count > 0 ? notes.Max(Repository.Note) : null;
    }

    public async ValueTask ForgetDeletedFilesAsync(IStateDb state, SyncPair pair, CancellationToken cancellation)
    {
        using var turn = await TakeTurnAsync(isFresh: false, cancellation);
        var limited = (await FindDeletedFilesAsync(state, pair, cancellation)).FindAll(one =>
            Repository.Note(Notes.LimitedOf(one)) != 0
        );
        if (await Open.Snapshots.DeleteAsync(limited, cancellation))
            await ReaderOf(state).ReadAsync(pair.Job, cancellation);
    }

    public async ValueTask PurgeAsync(IStateDb state, IReadOnlyList<SavedPath> paths, CancellationToken cancellation)
    {
        using var turn = await TakeTurnAsync(isFresh: true, cancellation);
        if (!await Repository.MayDeleteAsync(cancellation))
            throw Refused(
                "its key cannot delete, so nothing was purged. Use a key that can, or 'restic rewrite --forget' and 'restic prune' on the server"
            );
        await using var maintenance = await MaintainAsync(cancellation)
            ?? throw Refused(
                "another program is using the repository; nothing was deleted. Repeat the purge when it has ended"
            );
        try
        {
            Repository.Note(Notes.HasPurged, 1);
            Repository.Note(Notes.HasGarbage, 1);
            foreach (var same in paths.GroupBy(path => path.Pair))
            {
                if (await WriterOfAsync(state, same.Key, cancellation) is { } writer)
                    await writer.PurgeAsync(same, cancellation);
            }
            if (Repository.IsRecent(Notes.DeletionDenied))
                throw Refused("its key cannot delete snapshots, so the path stays in them");
            while (!await new Pruner(Repository, _lock!, isThorough: true).RunAsync(cancellation)) { }
            Repository.Note(Notes.HasPurged, 0);
        }
        catch (DamageException e)
        {
            throw Refused(
                $"the data of the path cannot be deleted while the repository is damaged: {e.Message}; see: holdfast verify"
            );
        }
    }

    public ValueTask<long> MeasureAsync(IContentReader content, CancellationToken cancellation) =>
        new RoomMeter(Open).MeasureAsync(content, cancellation);

    public async ValueTask<IReadOnlyDictionary<long, long>> MeasureAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlySet<long> snapshots,
        bool keepsDeleted,
        CancellationToken cancellation
    )
    {
        using var turn = await TakeTurnAsync(isFresh: true, cancellation);
        if (FindObstacles().Any() || await state.Catalogs.FindAsync(pair, cancellation) is not { } catalog)
            return new Dictionary<long, long>();
        var own = SnapshotSeries.Of(Open.Snapshots.All).Where(one => one.Id == catalog.Name);
        return await new RoomMeter(Open).MeasureAsync(
            [.. own.SelectMany(one => one.Snapshots.SkipLast(1)).Where(one => snapshots.Contains(one.Own!.Number))],
            state.Baselines.ReadAsync(pair, Scope.All, cancellation).Where(row => keepsDeleted || row.GoneAt == 0),
            cancellation
        );
    }

    public bool LackedRoom(string job) => Exists && Repository.Note(Notes.FullOf(job)) != 0;

    public void NoteRoom(string job, bool isFull)
    {
        if (!Exists || isFull == LackedRoom(job))
            return;
        Repository.Note(Notes.FullOf(job), isFull ? 1 : 0);
        if (isFull)
            NoteOverflow();
        else
            new QuotaEstimate(Repository).Forget();
    }

    public void NoteRefusal(string job)
    {
        if (!Exists)
            return;
        Repository.Note(Notes.FullOf(job), 1);
        NoteOverflow();
        new QuotaEstimate(Repository).Learn(Open.Writer.RefusedBytes);
    }

    public void ForgetQuota(TimeSpan olderThan)
    {
        if (Exists && new QuotaEstimate(Repository) is var quota && quota.Age > olderThan)
            quota.Forget();
    }

    public async ValueTask<long?> FindRoomAsync(CancellationToken cancellation) =>
        (disk is null ? null : IObjectStore.RoomForBulk(await disk.CapacityAsync(cancellation)))
        ?? (Exists ? new QuotaEstimate(Repository).Room : null);

    public async ValueTask PruneAsync(SyncPair pair, bool isFull, CancellationToken cancellation)
    {
        if (!Exists || HasLostSnapshots || (!isFull && Repository.IsRecent(Notes.Pruned)))
            return;
        // What is repacked would take room a second time.
        var mayPrune = Pruner.IsDue(Repository) && await Repository.MayDeleteAsync(cancellation);
        await using var maintenance = mayPrune ? await MaintainAsync(cancellation) : null;
        if (maintenance is null)
            return;
        await Repository.ListPacksAsync(cancellation);
        var wasChecked =
            Repository.Note(Notes.CheckedOf(pair)) == Repository.Index.Generation && !Repository.Index.HasDamage;
        try
        {
            // In a full store, the first step makes the room for the second.
            var isDone = await StepAsync() || (isFull && await StepAsync());
            Task<bool> StepAsync() =>
                new Pruner(Repository, _lock!, isThorough: Repository.Note(Notes.HasPurged) != 0).RunAsync(
                    cancellation
                );
            Repository.Note(Notes.PruningBlocked, 0);
            if (wasChecked && !Repository.Index.HasDamage)
                Repository.Note(Notes.CheckedOf(pair), Repository.Index.Generation);
            if (!isDone)
                return;
            Repository.Note(Notes.HasGarbage, 0);
            Repository.Note(Notes.HasOverflowed, 0);
            Repository.Note(Notes.HasPurged, 0);
        }
        catch (DamageException)
        {
            Repository.Note(Notes.PruningBlocked, 1);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            Repository.Note(Notes.DeletionDenied, Repository.Now);
        }
        Repository.Note(Notes.Pruned, Repository.Now);
    }

    public async ValueTask DisposeAsync()
    {
        await UnlockAsync();
        if (_open is not null)
            await _open.DisposeAsync();
    }

    // Replaces the shared lock, if there is one, with the exclusive one; null if others use the repository.
    private async Task<IAsyncDisposable?> MaintainAsync(CancellationToken cancellation)
    {
        var wasLocked = _lock is not null;
        await UnlockAsync();
        // An exclusive lock that cannot be deleted would keep all backups out.
        if (!Repository.IsRecent(Notes.LeftLock))
            (_lock, ForeignLock) = await RepositoryLock.TryTakeAsync(Repository, isExclusive: true, cancellation);
        if (_lock is null)
            return null;
        await Repository.RefreshAsync(cancellation);
        await Repository.CheckUnlistedAsync(cancellation);
        // A caller that held the shared lock now owns the exclusive one, and releases it.
        return new Held(wasLocked ? null : this);
    }

    // The beginning of the file that did not fit takes the room of others.
    private void NoteOverflow()
    {
        Repository.Note(Notes.HasOverflowed, 1);
        Repository.Note(Notes.HasGarbage, 1);
    }

    private async ValueTask UnlockAsync()
    {
        if (Interlocked.Exchange(ref _lock, null) is { } held)
            await held.DisposeAsync();
    }

    // Jobs with the same source share such a snapshot, and each has rules of its own.
    private async Task<List<SnapshotFile>> FindDeletedFilesAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        var name = (await state.Catalogs.FindAsync(pair, cancellation))?.Name;
        var sources = SnapshotSeries
            .Of(Open.Snapshots.All)
            .SelectMany(series =>
                series
                    .Snapshots.Where(one => one.Own is not null)
                    .Select(one => (Source: (one.Host, one.Path), IsOwn: series.Id == name))
            )
            .ToLookup(one => one.Source, one => one.IsOwn);
        return
        [
            .. Open.Snapshots.All.Where(one =>
                one.HasDeletedFiles
                && !one.Tags.Contains(SnapshotFile.PinnedTag)
                && sources[(one.Host, one.Path)].Distinct().SequenceEqual([true])
            ),
        ];
    }

    // Each new writer has a greater number, whatever its clock shows.
    private WriterRecord? FindWriter() =>
        Open
            .Snapshots.All.Where(one => one.Host == options.HostName)
            .Select(one => one.Own?.Writer)
            .OfType<WriterRecord>()
            .MaxBy(one => (one.Number, one.Started));

    // With a mistyped prefix, the history of an existing repository would seem to be gone.
    private IEnumerable<Finding> FindCreation()
    {
        if (store.MarkerIsNew)
            yield return new Finding(
                Finding.NewRepository,
                Severity.Info,
                TreePath.Root,
                $"a new repository was created at {store.Location}",
                "keep a copy of its password away from this machine; if you meant an existing one, correct the location"
            );
    }

    public IEnumerable<Finding> FindObstacles()
    {
        if (!Exists)
            yield break;
        if (HasLostSnapshots)
            yield return new Finding(
                Finding.LostSnapshots,
                Severity.Warning,
                TreePath.Root,
                $"snapshots of this machine were deleted or rewritten by something else, as found at {DateTimeOffset.FromUnixTimeSeconds(Repository.Note(Notes.LostSnapshots)):u}; no data is pruned for 30 days after that",
                "'restic recover' finds their files; if it was intended, 'restic prune' frees their space"
            );
        if (Repository.Note(Notes.PruningBlocked) != 0)
            yield return new Finding(
                Finding.NotPruned,
                Severity.Warning,
                TreePath.Root,
                "no data is deleted from the repository while snapshots in it are damaged",
                "'holdfast verify --read' names them; they go when they have expired, or once a check has repaired them. 'restic repair packs ID' and then 'restic repair snapshots --forget' give up their lost files now"
            );
        if (Repository.Note(Notes.DeletionDenied) != 0)
            yield return new Finding(
                "not-deleted",
                Severity.Info,
                TreePath.Root,
                "expired snapshots stay, because the key of the store cannot delete",
                "with a key that can, run 'restic repair packs ID' for each pack that 'holdfast verify' reports as damaged, and only then 'restic forget' and 'restic prune'"
            );
    }

    private async Task<Turn> TakeTurnAsync(bool isFresh, CancellationToken cancellation)
    {
        var turn = new Turn(Turns.GetOrAdd(store.Uuid, _ => new SemaphoreSlim(1)));
        await turn.Gate.WaitAsync(cancellation);
        try
        {
            if (isFresh || !_isListed)
                await Open.Snapshots.RefreshAsync(cancellation);
            _isListed = true;
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    private SeriesReader ReaderOf(IStateDb state) =>
        new(Repository, Open.Reader, Open.Snapshots, options, store, state);

    private async Task<SeriesWriter?> WriterOfAsync(IStateDb state, SyncPair pair, CancellationToken cancellation) =>
        _lock is null ? throw new InvalidOperationException("the repository is not locked")
        : await state.Catalogs.FindAsync(pair, cancellation) is { } catalog
            ? new SeriesWriter(Open, options, state, pair, catalog) { Incomplete = _gaps }
        : null;

    private StoreException Refused(string cause) =>
        new(store.Name, TreePath.Root, StoreFault.Unavailable, cause) { IsPermanent = true };

    private sealed record Turn(SemaphoreSlim Gate) : IDisposable
    {
        public void Dispose() => Gate.Release();
    }

    private sealed class Held(RepositoryHistory? history) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => history?.UnlockAsync() ?? default;
    }
}
