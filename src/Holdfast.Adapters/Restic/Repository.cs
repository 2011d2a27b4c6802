using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>An open repository: its files, its key, and the index of this machine, which it keeps up to date.</summary>
internal sealed class Repository(
    RepositoryFiles files,
    RepositoryKey key,
    RepositoryConfig config,
    IRepositoryIndex index,
    TimeProvider time
) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ConcurrentDictionary<TreePath, Finding> _damage = new();
    private volatile bool _isFresh;
    private bool _hasSearched;

    /// <summary>The name of this machine in snapshots.</summary>
    public string? Host { get; init; }

    /// <summary>A directory for data that was fetched.</summary>
    public string TemporaryDirectory { get; init; } = "/tmp";

    public RepositoryFiles Files => files;

    public RepositoryKey Key => key;

    public RepositoryConfig Config => config;

    public IRepositoryIndex Index => index;

    public TimeProvider Time => time;

    /// <summary>The time in seconds since 1970-01-01 UTC.</summary>
    public long Now => time.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>The damaged files that were met so far.</summary>
    public IReadOnlyList<Finding> Damage => [.. _damage.Values.OrderBy(one => $"{one.Path}", StringComparer.Ordinal)];

    /// <summary>Notes a damaged file.</summary>
    public void Report(TreePath path, string problem, string advice, string? run = null) =>
        _damage.TryAdd(
            path,
            new Finding(Finding.Repository, Severity.Error, path, $"{files.Store}: {path}: {problem}", advice)
            {
                Subject = run,
            }
        );

    /// <summary>A number that this machine has noted about the repository; 0 for none.</summary>
    public long Note(string name) =>
        index.Get(CachedKind.Note, Encoding.UTF8.GetBytes(name)) is { } value ? BitConverter.ToInt64(value) : 0;

    /// <summary>Notes a number.</summary>
    public void Note(string name, long value) =>
        index.Put(CachedKind.Note, Encoding.UTF8.GetBytes(name), BitConverter.GetBytes(value));

    /// <summary>Some noted numbers; none if they were never noted.</summary>
    public long[] NotedList(string name) =>
        [.. MemoryMarshal.Cast<byte, long>(index.Get(CachedKind.Note, Encoding.UTF8.GetBytes(name)).AsSpan())];

    /// <summary>Notes some numbers.</summary>
    public void NoteList(string name, ReadOnlySpan<long> values) =>
        index.Put(CachedKind.Note, Encoding.UTF8.GetBytes(name), MemoryMarshal.AsBytes(values));

    /// <summary>Whether a noted time is less than some days ago.</summary>
    public bool IsRecent(string name, int days = 1) => Now - Note(name) is >= 0 and var age && age < days * Notes.Day;

    /// <summary>Asks the store whether snapshots may be deleted, without deleting any, and notes the answer.</summary>
    public async Task<bool> MayDeleteAsync(CancellationToken cancellation)
    {
        var isAllowed = await files.Objects.MayDeleteAsync(cancellation);
        Note(Notes.DeletionDenied, isAllowed ? 0 : Now);
        return isAllowed;
    }

    /// <summary>Since when this machine knows that a file exists.</summary>
    /// <param name="file">The file.</param>
    /// <param name="age">The seconds for which it is known to have existed before, if it is seen for the first time.</param>
    public long NoteSeen(ObjectId file, long age = 0)
    {
        var note = Notes.SeenOf(file);
        if (Note(note) == 0)
            Note(note, Now - age);
        return Note(note);
    }

    /// <summary>Lists the packs, and marks the blobs as damaged that are missing or cut off.</summary>
    public async Task<Dictionary<ObjectId, RepositoryFile>> ListPacksAsync(CancellationToken cancellation)
    {
        var ends = index.ListEnds();
        var listed = await files.ListAsync(RepositoryFiles.Data, cancellation);
        var lacking = ends.Where(pack => SizeOf(pack.Key) <= pack.Value).Select(pack => pack.Key).ToList();
        // They may have been pruned.
        if (lacking.Count > 0)
            await RefreshAsync(cancellation);
        foreach (var pack in lacking.Select(index.FindPack).OfType<Pack>())
        {
            index.AddDamage(
                pack.Id,
                pack.Blobs.Where(one => one.Offset + one.Length > SizeOf(pack.Id)).Select(one => one.Blob).ToHashSet()
            );
            Note(Notes.HasGarbage, 1);
        }
        Note(Notes.Listed, Now);
        return listed;

        long SizeOf(ObjectId pack) => listed.GetValueOrDefault(pack)?.Stored.Size ?? 0;
    }

    /// <summary>Notes a damaged index file. Its packs are listed again by the next backup, and then it is pruned.</summary>
    public void DropIndex(RepositoryFile file, Exception damage)
    {
        Report(
            file.Path,
            $"this index is damaged: {RepositoryFiles.CauseOf(damage)}",
            "no data is lost by that; the next backup replaces it"
        );
        index.Unlist(file.Id);
        NoteDamage();
    }

    /// <summary>Makes pruning due now: restic finds errors for as long as a damaged file is there.</summary>
    public void NoteDamage()
    {
        Note(Notes.HasGarbage, 1);
        Note(Notes.Pruned, 0);
    }

    /// <summary>Deletes damaged index files, with which restic reads nothing. Other files must list all packs.</summary>
    public async Task DeleteDamagedIndexesAsync(CancellationToken cancellation)
    {
        var empty = index.ListFiles().Where(file => file.Value == 0).Select(file => file.Key).ToList();
        if (empty.Count == 0 || !_hasSearched)
            return;
        var listed = await files.ListAsync(RepositoryFiles.Index, cancellation);
        foreach (var file in empty.Select(listed.GetValueOrDefault).OfType<RepositoryFile>())
        {
            if (await files.IsDamagedAsync(file, cancellation) && await files.TryDeleteAsync(file, cancellation))
                index.RemoveFiles([file.Id]);
        }
    }

    /// <summary>Writes an index, a snapshot or a lock.</summary>
    public async Task<ObjectId> WriteAsync(string folder, ReadOnlyMemory<byte> json, CancellationToken cancellation)
    {
        var content = key.SealFile(json.Span, config.Compresses);
        try
        {
            return await files.WriteAsync(folder, content, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Full)
        {
            await new RepositoryReserve(this).DeleteAsync(cancellation);
            return await files.WriteAsync(folder, content, cancellation);
        }
    }

    /// <summary>Reads the index files, unless that was done since the repository was opened.</summary>
    public ValueTask LoadAsync(CancellationToken cancellation) =>
        _isFresh
            ? default
            : new(InTurnAsync(() => _isFresh ? Task.CompletedTask : ReadIndexAsync(cancellation), cancellation));

    /// <summary>Reads the index files that are new, and forgets those that are gone.</summary>
    public Task RefreshAsync(CancellationToken cancellation) =>
        InTurnAsync(() => ReadIndexAsync(cancellation), cancellation);

    /// <summary>Reads the headers of packs that no index file lists, once. An index file may be lost.</summary>
    public Task SearchAsync(CancellationToken cancellation) =>
        InTurnAsync(
            async () =>
            {
                if (_hasSearched)
                    return;
                await ReadIndexAsync(cancellation);
                var packs = await files.ListAsync(RepositoryFiles.Data, cancellation);
                await Parallel.ForEachAsync(
                    packs.Keys.Except(index.ListPacks()).Select(id => packs[id]).Where(file => !file.Stored.IsCold),
                    files.AtOnce(16, cancellation),
                    AddUnlistedAsync
                );
                _hasSearched = true;
            },
            cancellation
        );

    /// <summary>Forgets the packs that no index file lists and that are gone. Needs a lock, which keeps the others.</summary>
    public async Task CheckUnlistedAsync(CancellationToken cancellation)
    {
        if (index.ListPacks(onlyUnlisted: true) is { Count: > 0 } unlisted)
            index.RemovePacks(unlisted.Except((await files.ListAsync(RepositoryFiles.Data, cancellation)).Keys));
    }

    /// <summary>Writes index files for some packs.</summary>
    public async Task WriteIndexAsync(IEnumerable<ObjectId> packs, CancellationToken cancellation)
    {
        var (some, blobs, text) = (new List<Pack>(), 0, new ArrayBufferWriter<byte>());
        foreach (var pack in packs.Select(index.FindPack).OfType<Pack>().Append(null))
        {
            if (some.Count > 0 && (pack is null || blobs + pack.Blobs.Count > PackFormat.MaxBlobs))
            {
                var json = PackFormat.WriteIndex(some, text);
                index.Add(await WriteAsync(RepositoryFiles.Index, json, cancellation), some);
                (some, blobs) = ([], 0);
            }
            if (pack is null)
                break;
            some.Add(pack);
            blobs += pack.Blobs.Count;
        }
    }

    /// <summary>Reads the header of a pack.</summary>
    /// <exception cref="DamageException">It is damaged.</exception>
    public async Task<Pack> ReadHeaderAsync(RepositoryFile file, CancellationToken cancellation)
    {
        var size = file.Stored.Size;
        var end = await ReadEndAsync((int)Math.Min(size, 64 << 10));
        var length = PackFormat.HeaderLength(end, size);
        end = length <= end.Length ? end : await ReadEndAsync(length);
        return new Pack(file.Id, PackFormat.ReadHeader(key, end.AsSpan(^length), size));

        async Task<byte[]> ReadEndAsync(int count)
        {
            var bytes = new byte[count];
            await files.Objects.ReadObjectAsync(file.Path, size - count, bytes, cancellation);
            return bytes;
        }
    }

    public void Dispose()
    {
        index.Dispose();
        _turn.Dispose();
    }

    private async Task InTurnAsync(Func<Task> work, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task ReadIndexAsync(CancellationToken cancellation)
    {
        // Before the listing: what another process adds meanwhile must not seem to be gone.
        var known = index.ListFiles();
        var listed = await files.ListAsync(RepositoryFiles.Index, cancellation);
        var isPruned = false;
        await Parallel.ForEachAsync(
            listed.Values.Where(file => !known.ContainsKey(file.Id)),
            files.AtOnce(4, cancellation),
            async (file, token) =>
            {
                try
                {
                    index.Add(file.Id, PackFormat.ReadIndex(key.OpenFile((await files.ReadAsync(file, token)).Span)));
                }
                catch (StoreException e) when (e.Fault == StoreFault.NotFound)
                {
                    isPruned = true;
                }
                catch (Exception e) when (RepositoryFiles.IsDamage(e))
                {
                    DropIndex(file, e);
                }
            }
        );
        // Its successors were written before it was deleted, and may have come too late for the listing.
        if (
            isPruned
            && !(await files.ListAsync(RepositoryFiles.Index, cancellation)).Keys.ToHashSet().SetEquals(listed.Keys)
        )
        {
            await ReadIndexAsync(cancellation);
            return;
        }
        if (known.Keys.Except(listed.Keys).ToList() is { Count: > 0 } gone)
            index.RemoveFiles(gone);
        _isFresh = true;
    }

    private async ValueTask AddUnlistedAsync(RepositoryFile file, CancellationToken cancellation)
    {
        try
        {
            index.Add(null, [await ReadHeaderAsync(file, cancellation)]);
        }
        catch (Exception e) when (RepositoryFiles.IsDamage(e))
        {
            // An interrupted upload can leave such a file. If blobs are missing with it, their readers say so.
        }
    }
}
