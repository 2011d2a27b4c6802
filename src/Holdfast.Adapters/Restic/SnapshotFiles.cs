using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>The snapshots of a repository. Each file is fetched once, and then kept on this machine.</summary>
internal sealed class SnapshotFiles(Repository repository)
{
    private readonly Dictionary<ObjectId, SnapshotFile> _all = [];
    private Dictionary<ObjectId, RepositoryFile> _listed = [];

    /// <summary>Those that the last listing found and could read, with the changes of this process since.</summary>
    public IReadOnlyCollection<SnapshotFile> All => _all.Values;

    /// <summary>Files that it could not read, each with the time at which it was written.</summary>
    public Dictionary<TreePath, DateTimeOffset> Unreadable { get; } = [];

    /// <summary>Lists them again.</summary>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        var cached = ListCached();
        var listed = _listed = await repository.Files.ListAsync(RepositoryFiles.Snapshots, cancellation);
        var gone = new HashSet<ObjectId>();
        _all.Clear();
        Unreadable.Clear();
        await Parallel.ForEachAsync(
            cached.Union(listed.Keys),
            repository.Files.AtOnce(16, cancellation),
            async (id, token) =>
            {
                var snapshot = await TryReadAsync(id, listed.GetValueOrDefault(id), token);
                lock (_all)
                    _ = snapshot is null ? gone.Add(id) : _all.TryAdd(id, snapshot);
            }
        );
        if (gone.Overlaps(cached))
        {
            // Such a snapshot gets another id when it is tagged. What this machine deletes is no longer cached.
            if (PathsOfDeleted(ReadCached(gone)).Except(PathsOfDeleted(All)).Any())
                repository.Note(Notes.LostSnapshots, repository.Now);
            repository.Index.Clear(CachedKind.Snapshot, key => !gone.Contains(ObjectId.From(key)));
            repository.Index.Clear(CachedKind.Spelling, key => _all.ContainsKey(ObjectId.From(key)));
            repository.Note(Notes.HasGarbage, 1);
        }
        foreach (var spelled in await PathSpelling.FindAsync(repository, All, cancellation))
            _all[spelled.Id] = spelled;
    }

    /// <summary>Those that are kept on this machine, and are no longer listed. Changes nothing.</summary>
    public async Task<List<SnapshotFile>> FindMissingAsync(CancellationToken cancellation)
    {
        var cached = ListCached();
        var listed = await repository.Files.ListAsync(RepositoryFiles.Snapshots, cancellation);
        return [.. ReadCached(cached.Except(listed.Keys))];
    }

    /// <summary>The jobs of this machine that have no snapshot as new as a missing one. Changes nothing.</summary>
    public async Task<List<string>> ListSetBackAsync(CancellationToken cancellation)
    {
        var cached = ListCached();
        var listed = await repository.Files.ListAsync(RepositoryFiles.Snapshots, cancellation);
        var missing = OfJobs(ReadCached(cached.Except(listed.Keys))).ToList();
        if (missing.Count == 0)
            return [];
        // A snapshot gets another id when it is tagged.
        var present = ReadCached(cached.Intersect(listed.Keys)).ToList();
        foreach (var file in listed.Values.Where(file => !cached.Contains(file.Id)))
        {
            try
            {
                present.Add(SnapshotFile.Read(file.Id, await FetchAsync(file, cancellation)));
            }
            catch (Exception e) when (RepositoryFiles.IsDamage(e) || e is StoreException { Fault: StoreFault.NotFound })
            {
                // It takes the place of none.
            }
        }
        var kept = OfJobs(present).ToLookup(one => one.Own!.Header.Job, one => one.Time);
        return
        [
            .. missing
                .Where(one => !kept[one.Own!.Header.Job].Any(time => time >= one.Time))
                .Select(one => one.Own!.Header.Job)
                .Distinct(),
        ];

        IEnumerable<SnapshotFile> OfJobs(IEnumerable<SnapshotFile> snapshots) =>
            snapshots.Where(one => one.Own is not null && one.Host == repository.Host);
    }

    /// <summary>Writes a snapshot.</summary>
    public async Task WriteAsync(SnapshotFile snapshot, CancellationToken cancellation)
    {
        var text = snapshot.Write();
        var id = await repository.WriteAsync(RepositoryFiles.Snapshots, text, cancellation);
        repository.Index.Put(CachedKind.Snapshot, id.Bytes, text);
        _all[id] = snapshot with { Id = id };
    }

    /// <summary>Writes a changed snapshot in place of the file that it was read from. That is no reason to prune.</summary>
    public async Task ReplaceAsync(SnapshotFile changed, CancellationToken cancellation)
    {
        var own = changed.Own is { } fields ? fields with { Revision = fields.Revision + 1 } : null;
        await WriteAsync(changed with { Own = own }, cancellation);
        await DeleteFilesAsync([changed.Id], cancellation);
    }

    /// <summary>Deletes snapshots, as far as the key of the store allows.</summary>
    /// <returns>Whether it does.</returns>
    public async Task<bool> DeleteAsync(IReadOnlyList<SnapshotFile> snapshots, CancellationToken cancellation)
    {
        if (snapshots.Count == 0)
            return true;
        repository.Note(Notes.HasGarbage, 1);
        return await DeleteFilesAsync([.. snapshots.Select(snapshot => snapshot.Id)], cancellation);
    }

    /// <summary>Notes a damaged snapshot.</summary>
    public void Report(ObjectId id, Exception damage)
    {
        var isKnown = repository.Index.Get(CachedKind.Snapshot, id.Bytes) is not null;
        if (isKnown)
            repository.Note(Notes.HasDamagedSnapshots, 1);
        repository.Report(
            RepositoryFiles.PathOf(RepositoryFiles.Snapshots, id),
            $"this snapshot is damaged: {RepositoryFiles.CauseOf(damage)}",
            isKnown
                ? "the next backup writes it again"
                : "restore this file from a copy of the repository, or delete it"
        );
    }

    /// <summary>
    /// Reads the last snapshot of each job of this machine again, and any that is listed as empty. Its cache hides damage
    /// that another machine would meet.
    /// </summary>
    /// <returns>A warning for each damaged one, which <see cref="RepairAsync"/> then writes again.</returns>
    public async Task<List<Finding>> CheckLatestAsync(CancellationToken cancellation)
    {
        var doubted =
            from series in SnapshotSeries.Of(All)
            from one in series.Snapshots
            let file = _listed.GetValueOrDefault(one.Id)
            where file is not null && one.Host == repository.Host
            where file.Stored.Size == 0 || (one.Own is not null && one.Id == series.Last.Id)
            select file;
        var found = new List<Finding>();
        foreach (var file in doubted)
        {
            if (!await repository.Files.IsDamagedAsync(file, cancellation))
                continue;
            repository.Note(Notes.HasDamagedSnapshots, 1);
            found.Add(
                new Finding(
                    Finding.Repository,
                    Severity.Warning,
                    file.Path,
                    $"{repository.Files.Store}: {file.Path}: this snapshot is damaged, and is written again",
                    "'holdfast verify --read' looks for further damage. If the store cannot delete, remove that file on its server"
                )
            );
        }
        return found;
    }

    /// <summary>Writes the damaged snapshots again that this machine has a copy of.</summary>
    public async Task RepairAsync(CancellationToken cancellation)
    {
        if (repository.Note(Notes.HasDamagedSnapshots) == 0)
            return;
        // Where nothing can be deleted, those that were written again before are still there.
        var replaced = SnapshotSeries.Of(All).SelectMany(series => series.Replaced).Select(one => one.Id).ToHashSet();
        foreach (var file in (await repository.Files.ListAsync(RepositoryFiles.Snapshots, cancellation)).Values)
        {
            if (
                !replaced.Contains(file.Id)
                && _all.TryGetValue(file.Id, out var known)
                && await repository.Files.IsDamagedAsync(file, cancellation)
            )
                await ReplaceAsync(known, cancellation);
        }
        repository.Note(Notes.HasDamagedSnapshots, 0);
    }

    private async Task<bool> DeleteFilesAsync(HashSet<ObjectId> ids, CancellationToken cancellation)
    {
        try
        {
            await repository.Files.DeleteAsync(RepositoryFiles.Snapshots, ids, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            repository.Note(Notes.DeletionDenied, repository.Now);
            return false;
        }
        repository.Note(Notes.DeletionDenied, 0);
        repository.Index.Clear(CachedKind.Snapshot, key => !ids.Contains(ObjectId.From(key)));
        foreach (var id in ids)
            _all.Remove(id);
        return true;
    }

    private IEnumerable<string> PathsOfDeleted(IEnumerable<SnapshotFile> snapshots) =>
        snapshots.Where(one => one.HasDeletedFiles && one.Host == repository.Host).Select(one => one.Path);

    // Null if it is gone or damaged.
    private async Task<SnapshotFile?> TryReadAsync(ObjectId id, RepositoryFile? file, CancellationToken cancellation)
    {
        var path = RepositoryFiles.PathOf(RepositoryFiles.Snapshots, id);
        try
        {
            // A listing alone does not prove that a snapshot is gone, and pruning would delete its data.
            if (file is null)
                await repository.Files.Objects.ReadObjectAsync(path, 0, new byte[1], cancellation);
            if (repository.Index.Get(CachedKind.Snapshot, id.Bytes) is { } known)
                return SnapshotFile.Read(id, known);
            if (file is null)
                return null;
            var text = await FetchAsync(file, cancellation);
            var snapshot = SnapshotFile.Read(id, text);
            repository.Index.Put(CachedKind.Snapshot, id.Bytes, text.Span);
            return snapshot;
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            return null;
        }
        catch (Exception e) when (RepositoryFiles.IsDamage(e))
        {
            Report(id, e);
            lock (_all)
                Unreadable[path] = file?.Stored.Modified is { } written
                    ? DateTimeOffset.FromUnixTimeSeconds(written)
                    : DateTimeOffset.MaxValue;
            return null;
        }
    }

    private async Task<ReadOnlyMemory<byte>> FetchAsync(RepositoryFile file, CancellationToken cancellation) =>
        repository.Key.OpenFile((await repository.Files.ReadAsync(file, cancellation)).Span);

    private HashSet<ObjectId> ListCached() =>
        [.. repository.Index.ListKeys(CachedKind.Snapshot).Select(key => ObjectId.From(key))];

    private IEnumerable<SnapshotFile> ReadCached(IEnumerable<ObjectId> ids) =>
        from id in ids
        let text = repository.Index.Get(CachedKind.Snapshot, id.Bytes)
        where text is not null
        select SnapshotFile.Read(id, text);
}
