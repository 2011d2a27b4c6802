using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>
/// Keeps in each store a catalog of what was placed there and which versions its trash holds, and reads it where the state knows nothing of the store: after the state was
/// lost, runs, restores and retention go on as if it had not been.
/// </summary>
public sealed class CatalogKeeper(IStateDb state, TimeProvider time, string folder = CatalogKeeper.Folder)
{
    /// <summary>The folder of <c>.holdfast</c> that holds catalogs.</summary>
    public const string Folder = "catalog";

    /// <summary>Code of the finding about a catalog of which nothing can be read.</summary>
    public const string Unreadable = "catalog-unreadable";

    private const int MaxLooks = 3;
    private const int FilesAtOnce = 8;
    private const int PartSize = 4 << 20;
    private const int ChunkSize = 1000;

    /// <summary>Reads the catalog that a job left in a store, unless that was done before.</summary>
    /// <param name="job">The job whose records are kept.</param>
    /// <param name="source">Name of the store it reads.</param>
    /// <param name="store">The store it carries to.</param>
    /// <param name="cancellation">Gives up; the next run begins again.</param>
    /// <returns>What could not be read.</returns>
    /// <exception cref="StoreException">The catalog was written by a newer program, or the store cannot be read.</exception>
    public async Task<IReadOnlyList<Finding>> ReadAsync(string job, string source, IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (store.GetCapability<IRepository>() is { } repository) return await repository.ReadAsync(state, job, cancellation);
        if (FilesOf(store) is not { } files) return [];
        if (await state.Baselines.FindPairAsync(job, store.Facts.Uuid, cancellation) is { } known && await state.Catalogs.FindAsync(known, cancellation) is not null) return [];
        // The source may have got another name with the new state. Parts are found by both names.
        var isWhole = store.Facts.Division is null;
        var catalogs = await CatalogsAsync(files, cancellation);
        var (catalog, header) = (await NewestFirstAsync(catalogs, store, files, cancellation))
            .Find(one => one.Header?.Job == job && (isWhole || one.Header.Source == source));
        if (header is not null) await FollowNameAsync(job, catalog[0].Catalog, store, cancellation);
        var pair = await state.Baselines.OpenPairAsync(job, store.Facts.Uuid, cancellation);
        var own = header is null ? [] : await ReadAsync(pair, header, catalog, store, files, cancellation);
        // So may the job, and the snapshots of its earlier name need files that it is going to replace.
        var others = isWhole && catalogs.Count > 0 ? await ReadAllAsync(store, cancellation) : [];
        if (header is null) await state.Catalogs.EndReadingAsync(pair, CatalogFile.NameOf(job, source), null, [], isDamaged: false, cancellation);
        if (header is null) await SkipAsync(pair, CatalogFile.NameOf(job, source), catalogs, cancellation);
        return [.. own, .. others];
    }

    /// <summary>Makes the next segment a whole catalog, which replaces all that the store has of it.</summary>
    public async Task RenewAsync(SyncPair pair, IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        await state.Catalogs.ContinueAsync(pair, isWritten: false, cancellation);
        if (FilesOf(store) is { } files && await state.Catalogs.FindAsync(pair, cancellation) is { } known)
            await SkipAsync(pair, known.Name, await CatalogsAsync(files, cancellation), cancellation);
    }

    /// <summary>Does that if the store lacks a segment that this state has written.</summary>
    /// <returns>What it lacks; null for nothing.</returns>
    public async Task<string?> RenewIfLostAsync(SyncPair pair, IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (store.Facts.Division is not null || store.GetCapability<ISystemFileStore>() is not { } files
            || await state.Catalogs.FindAsync(pair, cancellation) is not { IsUnconfirmed: false } known
            || await state.Catalogs.FindLastSegmentAsync(store.Facts.Uuid, known.Name, cancellation) is not (> 0 and var last)
            || await FindDamageAsync(known.Name, last, folder, store, files, isRead: false, cancellation) is not { } lost) return null;
        await RenewAsync(pair, store, cancellation);
        return lost;
    }

    // Readers take the segment with the highest number, even if it is damaged.
    private async Task SkipAsync(
        SyncPair pair, string name, IReadOnlyList<IReadOnlyList<CatalogFile>> catalogs, CancellationToken cancellation)
    {
        if (catalogs.FirstOrDefault(one => one[0].Catalog == name) is { } there)
            await state.Catalogs.SkipToAsync(pair, there.Max(file => file.Last), cancellation);
    }

    /// <summary>Whether another machine has written a job's catalog since this one last did, or read it.</summary>
    /// <exception cref="StoreException">The catalog was written by a newer program, or the store cannot be read.</exception>
    public async Task<bool> IsBehindAsync(string job, string source, IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (FilesOf(store) is not { } files) return false;
        var name = CatalogFile.NameOf(job, source);
        var catalog = (await CatalogsAsync(files, cancellation)).FirstOrDefault(catalog => catalog[0].Catalog == name);
        return catalog is not null && await HeaderAsync(catalog, store, files, cancellation) is { } header && await state.Runs.FindAsync(header.Run, cancellation) is null;
    }

    /// <summary>Whether a run of a part has changed something that only its journal has.</summary>
    public static async Task<bool> IsUnfinishedAsync(IStore store, string job, string source, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.GetCapability<ISystemFileStore>() is { } files
            && (await files.ListSystemFilesAsync(PartJournal.Folder, cancellation))
                .Any(file => file.Name.StartsWith(CatalogFile.NameOf(job, source) + ".", StringComparison.Ordinal));
    }

    /// <summary>Reads the catalogs of all jobs that carried to a store, where they tell more than the state knows.</summary>
    /// <returns>What could not be read.</returns>
    /// <exception cref="StoreException">A catalog was written by a newer program, or the store cannot be read.</exception>
    public async Task<IReadOnlyList<Finding>> ReadAllAsync(IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (store.GetCapability<IRepository>() is { } repository) return await repository.ReadAsync(state, null, cancellation);
        var findings = new List<Finding>();
        if (FilesOf(store) is not { } files) return findings;
        var catalogs = await CatalogsAsync(files, cancellation);
        // Of several catalogs of one job the first is read. Earlier releases began another one for a renamed source.
        if (catalogs.Count > 1 && store.Facts.Division is null && await HasNewsAsync(store, cancellation))
            catalogs = [.. (await NewestFirstAsync(catalogs, store, files, cancellation)).Select(one => one.Files)];
        foreach (var catalog in catalogs)
        {
            if (await FindNewsAsync(catalog, store, files, cancellation) is not { } header)
            {
                if (await state.Catalogs.FindLastSegmentAsync(store.Facts.Uuid, catalog[0].Catalog, cancellation) is null && await HeaderAsync(catalog, store, files, cancellation) is null)
                    findings.Add(new Finding(Unreadable, Severity.Warning, TreePath.Root, $"the catalog .holdfast/{Folder}/{catalog[0].Name} is damaged, and nothing of it can be read"));
                continue;
            }
            await FollowNameAsync(header.Job, catalog[0].Catalog, store, cancellation);
            findings.AddRange(await ReadAsync(await state.Baselines.OpenPairAsync(header.Job, store.Facts.Uuid, cancellation), header, catalog, store, files, cancellation));
        }
        // Without any catalog a restore says that it has no records. Beside another one it would leave a job out.
        if (catalogs.Count == 0 || folder != Folder) return findings;
        var heads = await StoreWriter.ListHeadsAsync(files, cancellation);
        foreach (var name in heads.Except(catalogs.Select(catalog => catalog[0].Catalog), StringComparer.Ordinal))
        {
            if (await state.Catalogs.FindLastSegmentAsync(store.Facts.Uuid, name, cancellation) is not null
                || await FindLostEndAsync(name, [], files, cancellation) is not { } lost) continue;
            var message = $"the catalog of one job is lost, so its files are in no snapshot (missing: {lost})";
            findings.Add(new Finding(Unreadable, Severity.Warning, TreePath.Root, message));
        }
        return findings;
    }

    // The path of the newest file that was written of a catalog, if the catalog ends before it.
    private async Task<string?> FindLostEndAsync(
        string name, IEnumerable<CatalogFile> catalog, ISystemFileStore files, CancellationToken cancellation)
    {
        if (folder != Folder || await StoreWriter.ReadHeadAsync(files, name, cancellation) is not { } head) return null;
        // A run may have added it since the files were listed.
        return catalog.Any(Reaches) || (await CatalogsAsync(files, cancellation)).SelectMany(all => all).Any(Reaches)
            ? null
            : $".holdfast/{Folder}/{head.Name}";

        bool Reaches(CatalogFile file) => file.Catalog == name && file.IsLast && file.Last >= head.Last;
    }

    /// <summary>Whether the catalogs in a store tell more than the state knows: it was lost, or an older copy of it was restored.</summary>
    /// <exception cref="StoreException">A catalog was written by a newer program, or the store cannot be read.</exception>
    public async Task<bool> HasNewsAsync(IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        if (store.GetCapability<IRepository>() is { } repository) return await repository.HasNewsAsync(state, cancellation);
        if (FilesOf(store) is not { } files) return false;
        foreach (var catalog in await CatalogsAsync(files, cancellation))
        {
            if (await FindNewsAsync(catalog, store, files, cancellation) is not null) return true;
        }
        return false;
    }

    /// <summary>Checks a catalog that this state has written, or has just read.</summary>
    /// <param name="pair">Whose catalog it is.</param>
    /// <param name="store">The store.</param>
    /// <param name="isRead">Whether its files are read, and not only listed.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <param name="isJustRead">Whether the state was made from it for this check.</param>
    /// <returns>The first damage; null if there is none.</returns>
    public async Task<string?> FindDamageAsync(SyncPair pair, IStore store, bool isRead, CancellationToken cancellation, bool isJustRead = false)
    {
        ArgumentNullException.ThrowIfNull(pair);
        ArgumentNullException.ThrowIfNull(store);
        if (store.GetCapability<ISystemFileStore>() is not { } files || pair.Entries == 0) return null;
        if (await state.Catalogs.FindAsync(pair, cancellation) is not { } known || (known.IsUnconfirmed && !isJustRead)) return null;
        if (await FindDamageAsync(pair, known.Name, folder, store, files, isRead, cancellation) is { } damage) return damage;
        if (folder != Folder || !DuplicatedCatalog.IsIn(store)) return null;
        // Catalogs of version 1 have no copies.
        var catalog = (await CatalogsAsync(files, cancellation)).FirstOrDefault(one => one[0].Catalog == known.Name) ?? [];
        return await HeaderAsync(catalog, store, files, cancellation) is { HasSnapshots: true }
            ? await FindDamageAsync(pair, known.Name, DuplicatedCatalog.Copies, store, files, isRead, cancellation)
            : null;
    }

    private async Task<string?> FindDamageAsync(
        SyncPair pair, string name, string place, IStore store, ISystemFileStore files, bool isRead, CancellationToken cancellation)
    {
        // A run beside the check may add a segment, and delete those that it replaces.
        for (var tries = 1; ; tries++)
        {
            var last = await state.Catalogs.FindLastWrittenAsync(pair, cancellation);
            var damage = await FindDamageAsync(name, last, place, store, files, isRead, cancellation);
            if (damage is null || tries == MaxLooks || last == await state.Catalogs.FindLastWrittenAsync(pair, cancellation)) return damage;
        }
    }

    private async Task<string?> FindDamageAsync(
        string name, long? last, string place, IStore store, ISystemFileStore files, bool isRead, CancellationToken cancellation)
    {
        var listed = (await files.ListSystemFilesAsync(place, cancellation)).Select(file => CatalogFile.Parse(file.Name));
        var (segments, missing) = CatalogFile.Choose(listed.OfType<CatalogFile>().Where(file => file.Catalog == name));
        if (last > 0 && store.Facts.Division is null && !segments.Any(segment => segment[0].Last >= last)) missing ??= $"segment {last}";
        if (missing is not null) return $".holdfast/{place} lacks {missing}";
        foreach (var file in isRead ? segments.SelectMany(segment => segment) : [])
        {
            if (await FindDamageAsync(file, place, store, files, cancellation) is { } damage)
                return $".holdfast/{place}/{file.Name}: {damage}";
        }
        return null;
    }

    private async Task<string?> FindDamageAsync(
        CatalogFile file, string place, IStore store, ISystemFileStore files, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte>? content;
        try { content = await files.ReadSystemFileAsync(place, file.Name, cancellation); }
        catch (StoreException e) when (e.Fault is StoreFault.Other or StoreFault.Refused) { return e.Cause; }
        if (content is null) return "it is missing";
        using var reader = Open(content.Value, file, store);
        reader.Skip();
        return reader.Damage;
    }

    /// <summary>Writes to a store's catalog what it does not tell yet; nothing when nothing changed. Needs the store's lock.</summary>
    /// <param name="pair">Whose catalog it is.</param>
    /// <param name="run">The run that writes, as it will be recorded.</param>
    /// <param name="store">The store.</param>
    /// <param name="cancellation">Gives up; the next run writes what is missing.</param>
    /// <returns>What is doubtful about the data that it lists.</returns>
    public async Task<IReadOnlyList<Finding>> WriteAsync(SyncPair pair, RunRecord run, IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(pair);
        ArgumentNullException.ThrowIfNull(run);
        ArgumentNullException.ThrowIfNull(store);
        if (store.GetCapability<IRepository>() is { } repository) return await repository.WriteAsync(state, pair, run, cancellation);
        if (FilesOf(store) is not { } files || await state.Catalogs.FindAsync(pair, cancellation) is not { } known) return [];
        if (await state.Catalogs.BeginAsync(pair, run, cancellation) is not { } draft) return [];
        pair = await state.Baselines.OpenPairAsync(pair.Job, pair.DestinationUuid, cancellation);
        var mounts = (await state.Baselines.MountsAsync(pair, cancellation)).Select(mount => (mount.Path, mount.FileSystem));
        var header = new CatalogHeader(pair.Job, run.Source ?? "", pair.SourceFileSystem, pair.DestinationFileSystem, run.Id, time.GetUtcNow(), [.. mounts])
        {
            Keep = known.Keep,
        };
        using var writer = new CatalogWriter(header, PartSize);
        var (file, lines) = (new CatalogFile(known.Name, draft.Segment.First, draft.Segment.Last, 1, false), 0L);
        // Other nodes know by the run that they have read this segment. The state lists only runs of the job itself.
        if (store.Facts.Division is not null && run.Job != pair.Job)
        {
            var steady = (await state.Runs.TimeAsync(run.Started, cancellation)).Seconds;
            var ended = run with { State = RunState.Succeeded, Ended = header.Written, Message = null };
            writer.Add(new CatalogRun(run.Started.ToUnixTimeMilliseconds(), steady, ended));
        }
        // Read ahead: the state is read while what came before is written down and compressed.
        await using var recorded = new EntryStream<CatalogLine>(state.Catalogs.ReadAsync(draft, cancellation), static (_, _) => -1, "catalog", cancellation);
        await recorded.AdvanceAsync(cancellation);
        while (recorded.Head is { } line)
        {
            if (writer.IsFull)
            {
                await files.WriteSystemFileAsync(folder, file.Name, writer.Take(), cancellation);
                file = file with { Part = file.Part + 1 };
            }
            // The state does not know yet how this run ends.
            writer.Add(line is CatalogRun self && self.Run.Id == run.Id ? self with { Run = run with { Ended = run.Ended ?? header.Written } } : line);
            lines++;
            await recorded.AdvanceAsync(cancellation);
        }
        file = file with { IsLast = true };
        await files.WriteSystemFileAsync(folder, file.Name, writer.Take(), cancellation);
        if (folder == Folder) await StoreWriter.WriteHeadAsync(files, file, cancellation);
        await state.Catalogs.EndAsync(draft, file.Part, lines, cancellation);
        await DeleteObsoleteAsync(pair, known.Name, files, cancellation);
        return [];
    }

    /// <summary>Writes the catalogs of all jobs of a store, after a change that none of their runs made. Needs its lock.</summary>
    public async Task WriteAllAsync(IStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        foreach (var copy in await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation))
        {
            // A catalog names the last run of its job as its writer.
            if ((await state.Runs.PastAsync(copy.Pair.Job, copy.Destination, cancellation)).Latest is { } last)
                await WriteAsync(copy.Pair, last with { Source = copy.Source }, store, cancellation);
        }
    }

    /// <summary>The same for a store that is written in parts. Needs the leases of all parts.</summary>
    /// <param name="store">The store.</param>
    /// <param name="change">What changed them. Each catalog gets a run of its own, by which other nodes notice it.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task WritePartsAsync(IStore store, RunRecord change, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(change);
        foreach (var (i, copy) in (await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)).Index())
            await WriteAsync(copy.Pair, change with { Id = $"{change.Id}-{i + 1:D2}", Source = copy.Source }, store, cancellation);
    }

    // An older copy of the state knows the catalog under the name that its job had then.
    private async Task FollowNameAsync(string job, string catalog, IStore store, CancellationToken cancellation)
    {
        if (await state.Baselines.FindPairAsync(job, store.Facts.Uuid, cancellation) is { Entries: > 0 }) return;
        foreach (var copy in await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation))
        {
            if (copy.Pair.Job != job && (await state.Catalogs.FindAsync(copy.Pair, cancellation))?.Name == catalog)
                await state.Baselines.RenameAsync(copy.Pair, job, cancellation);
        }
    }

    // Null if the state knows all that a catalog tells, or follows another one of the same job.
    private async ValueTask<CatalogHeader?> FindNewsAsync(IReadOnlyList<CatalogFile> catalog, IStore store, ISystemFileStore files, CancellationToken cancellation)
    {
        // Segments of several machines have the same numbers.
        if (store.Facts.Division is not null)
            return await HeaderAsync(catalog, store, files, cancellation) is { } newest && await state.Runs.FindAsync(newest.Run, cancellation) is null ? newest : null;
        var (name, last) = (catalog[0].Catalog, catalog.Max(file => file.Last));
        // The number of a segment is recorded before the segment is written.
        if (await state.Catalogs.FindLastSegmentAsync(store.Facts.Uuid, name, cancellation) >= last) return null;
        if (await HeaderAsync(catalog, store, files, cancellation) is not { } header) return null;
        if (await state.Baselines.FindPairAsync(header.Job, store.Facts.Uuid, cancellation) is not { } pair) return header;
        return await state.Catalogs.FindAsync(pair, cancellation) is { } known && known.Name != name ? null : header;
    }

    private async Task DeleteObsoleteAsync(SyncPair pair, string catalog, ISystemFileStore files, CancellationToken cancellation)
    {
        var obsolete = await state.Catalogs.ObsoleteAsync(pair, cancellation);
        if (obsolete.Count == 0) return;
        // How far a segment came that was cut off is known to the store alone.
        var there = obsolete.Any(segment => segment.Parts == 0) ? await files.ListSystemFilesAsync(folder, cancellation) : [];
        foreach (var segment in obsolete)
        {
            var names = segment.Parts == 0
                ? there.Select(file => CatalogFile.Parse(file.Name)).OfType<CatalogFile>()
                    .Where(file => file.Catalog == catalog && file.First == segment.First && file.Last == segment.Last)
                : Enumerable.Range(1, segment.Parts).Select(part => new CatalogFile(catalog, segment.First, segment.Last, part, part == segment.Parts));
            foreach (var file in names) await files.DeleteSystemFileAsync(folder, file.Name, cancellation);
        }
        await state.Catalogs.ForgetAsync(pair, obsolete, cancellation);
    }

    private async Task<IReadOnlyList<Finding>> ReadAsync(
        SyncPair pair, CatalogHeader header, IReadOnlyList<CatalogFile> catalog, IStore store, ISystemFileStore files, CancellationToken cancellation)
    {
        var (segments, missing) = CatalogFile.Choose(catalog);
        if (await FindLostEndAsync(catalog[0].Catalog, catalog, files, cancellation) is { } lost)
            missing = missing is null ? lost : $"{missing}, {lost}";
        var damage = missing is null ? new List<string>() : [$"missing: {missing}"];
        // The clocks of two machines cannot tell which records are newer.
        if (store.Facts.Division is not null) await state.Catalogs.ForgetPairAsync(pair, cancellation);
        if (missing is null) await state.Catalogs.BeginReadingAsync(pair, header.Written, cancellation);
        await foreach (var (file, content, cause) in ReadAheadAsync(segments.SelectMany(segment => segment), files, cancellation))
        {
            var wrong = content is null ? cause ?? "it is missing" : await TakeAsync(pair, file, content.Value, store, cancellation);
            if (wrong is not null) damage.Add($"{file.Name}: {wrong}");
        }
        var there = catalog.GroupBy(file => (file.First, file.Last))
            .Select(segment => new CatalogSegment(segment.Key.First, segment.Key.Last, segment.Any(file => file.IsLast) ? segment.Max(file => file.Part) : 0));
        await state.Catalogs.EndReadingAsync(pair, catalog[0].Catalog, header, [.. there], damage.Count > 0, cancellation);
        if (damage.Count == 0 && store.Facts.Division is not null) await state.Catalogs.ContinueAsync(pair, isWritten: header.HasSnapshots, cancellation);
        IReadOnlyList<Finding> beside = folder != Folder ? [] :
        [
            .. await new SavedQuestions(state, store, pair).ReadAsync(catalog[0].Catalog, header.Source, cancellation),
            .. await new SavedDamage(state, pair).ReadAsync(store, time.GetUtcNow(), cancellation),
        ];
        if (damage.Count == 0) return beside;
        var message = $"the catalog of job {pair.Job} is damaged; its readable part is used ({string.Join("; ", damage)})";
        return [new Finding("catalog", Severity.Warning, TreePath.Root, message, "versions missing from it stay in .holdfast/trash; the next run writes a new catalog"), .. beside];
    }

    // A catalog can have dozens of small files, and each takes round trips.
    private async IAsyncEnumerable<(CatalogFile File, ReadOnlyMemory<byte>? Content, string? Damage)> ReadAheadAsync(
        IEnumerable<CatalogFile> catalog, ISystemFileStore files, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var some in catalog.Chunk(FilesAtOnce))
        {
            var read = await Task.WhenAll(some.Select(file => TryReadAsync(file, files, cancellation)));
            foreach (var (file, (content, damage)) in some.Zip(read)) yield return (file, content, damage);
        }
    }

    /// <summary>Takes over what a file tells.</summary>
    /// <returns>What is wrong with it; null when nothing is.</returns>
    private async Task<string?> TakeAsync(SyncPair pair, CatalogFile file, ReadOnlyMemory<byte> content, IStore store, CancellationToken cancellation)
    {
        using var reader = Open(content, file, store);
        var lines = new List<CatalogLine>(ChunkSize);
        while (reader.Next() is { } line)
        {
            lines.Add(store.Facts.HasTrustedCatalogs ? line : line.AsUnverified());
            if (lines.Count < ChunkSize) continue;
            await state.Catalogs.TakeAsync(pair, store.Facts.Name, lines, cancellation);
            lines.Clear();
        }
        await state.Catalogs.TakeAsync(pair, store.Facts.Name, lines, cancellation);
        return reader.Damage;
    }

    private async Task<List<(IReadOnlyList<CatalogFile> Files, CatalogHeader? Header)>> NewestFirstAsync(
        IReadOnlyList<IReadOnlyList<CatalogFile>> catalogs, IStore store, ISystemFileStore files, CancellationToken cancellation)
    {
        var found = new List<(IReadOnlyList<CatalogFile> Files, CatalogHeader? Header)>();
        foreach (var catalog in catalogs) found.Add((catalog, await HeaderAsync(catalog, store, files, cancellation)));
        return [.. found.OrderByDescending(one => one.Header?.Written)];
    }

    private async Task<(ReadOnlyMemory<byte>? Content, string? Damage)> TryReadAsync(
        CatalogFile file, ISystemFileStore files, CancellationToken cancellation)
    {
        try { return (await files.ReadSystemFileAsync(folder, file.Name, cancellation), null); }
        catch (StoreException e) when (e.IsDamage) { return (null, e.Cause); }
    }

    // The newest file that can be read tells whose catalog it is.
    private async Task<CatalogHeader?> HeaderAsync(IReadOnlyList<CatalogFile> catalog, IStore store, ISystemFileStore files, CancellationToken cancellation)
    {
        foreach (var file in catalog.OrderByDescending(file => file.Last))
        {
            if ((await TryReadAsync(file, files, cancellation)).Content is not { } content) continue;
            using var reader = Open(content, file, store);
            if (reader.Header is { } header) return header;
        }
        return null;
    }

    private async Task<IReadOnlyList<IReadOnlyList<CatalogFile>>> CatalogsAsync(ISystemFileStore files, CancellationToken cancellation) =>
        [.. (await files.ListSystemFilesAsync(folder, cancellation)).Select(file => CatalogFile.Parse(file.Name)).OfType<CatalogFile>()
            .GroupBy(file => file.Catalog, StringComparer.Ordinal).Select(group => group.ToArray())];

    private static ISystemFileStore? FilesOf(IStore store) =>
        store.GetCapability<ISystemFileStore>() is not { } files ? null
        : DuplicatedCatalog.IsIn(store) ? new DuplicatedCatalog(files) : files;

    private CatalogReader Open(ReadOnlyMemory<byte> content, CatalogFile file, IStore store)
    {
        try { return new CatalogReader(content); }
        catch (NotSupportedException e) { throw new StoreException(store.Facts.Name, TreePath.From($".holdfast/{folder}/{file.Name}"), StoreFault.Refused, e.Message, e); }
    }
}
