using System.Collections;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// One step of deleting data that no snapshot needs. New packs come first, then the index that has them, then the old
/// index files go, and last the old packs: it can be killed at any moment.
/// </summary>
/// <param name="repository">The repository.</param>
/// <param name="held">Its exclusive lock.</param>
/// <param name="isThorough">Whether every unused blob goes, whatever that costs.</param>
internal sealed class Pruner(Repository repository, RepositoryLock held, bool isThorough)
{
    private const int ManySmallFiles = 50;
    private const long MaxRepacked = 512L << 20;
    private const int MaxPacks = 2000;
    private const int SmallPack = 2 << 20;
    private const int ManySmallPacks = 20;

    // Until then an interrupted backup can continue with the packs that it has uploaded, unless they filled the disk.
    private const long UnlistedFor = 7 * Notes.Day;

    private readonly IRepositoryIndex _index = repository.Index;
    private readonly List<PackUse> _uses = [];
    private readonly HashSet<ContentKey> _contents = [];
    private Dictionary<ObjectId, RepositoryFile> _listed = [];

    /// <summary>Whether a repository has unused data, or index files that are worth merging.</summary>
    public static bool IsDue(Repository repository) =>
        repository.Note(Notes.HasGarbage) != 0 || SmallOf(repository.Index.ListFiles()).Count >= ManySmallFiles;

    /// <summary>Does the step.</summary>
    /// <returns>Whether nothing is left to do.</returns>
    /// <exception cref="DamageException">Snapshots lack data, so nothing was deleted.</exception>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        await FindUsesAsync(cancellation);
        var unlisted = _index.ListPacks(onlyUnlisted: true).ToHashSet();
        var unused = _uses.Where(use => use.Used == 0).Select(use => use.Id).ToHashSet();
        if (repository.Note(Notes.HasOverflowed) == 0)
            unused.RemoveWhere(id => unlisted.Contains(id) && IsRecent(id));
        var (candidates, before) = (ChooseRepacked(), _index.ListPacks().ToHashSet());
        await CheckRemainingAsync(_uses.Where(use => use.Used == 0).Concat(candidates), cancellation);
        var repacked = await RepackAsync(candidates, cancellation);
        unused.UnionWith(repacked);
        var added = _index.ListPacks(onlyUnlisted: true).Where(id => !before.Contains(id));
        await ReplaceIndexAsync(
            unused,
            [.. added, .. _uses.Where(use => use.Used > 0).Select(use => use.Id).Where(unlisted.Contains)],
            cancellation
        );

        held.Check();
        var unknown = _listed.Keys.Where(id => !before.Contains(id) && !IsRecent(id));
        _index.RemovePacks(unused);
        await repository.Files.DeleteAsync(
            RepositoryFiles.Data,
            unused.Where(_listed.ContainsKey).Concat(unknown),
            cancellation
        );
        await repository.Files.DeleteTemporaryAsync(
            repository.Time.GetUtcNow().AddDays(isThorough ? 0 : -1),
            cancellation
        );
        var packs = _index.ListPacks().ToHashSet();
        _index.Clear(CachedKind.Tree, key => packs.Contains(ObjectId.From(key)));
        _index.Clear(CachedKind.Content, key => _contents.Contains(ContentKey.From(key)));
        return repacked.Count == candidates.Count;
    }

    private static List<ObjectId> SmallOf(IReadOnlyDictionary<ObjectId, long> files) =>
        [.. files.Where(file => file.Value < PackFormat.MaxBlobs / 2).Select(file => file.Key)];

    private bool IsRecent(ObjectId pack) =>
        !isThorough
        && _listed.TryGetValue(pack, out var file)
        && repository.Now - (file.Stored.Modified ?? repository.NoteSeen(pack)) < UnlistedFor;

    private async Task FindUsesAsync(CancellationToken cancellation)
    {
        var snapshots = new SnapshotFiles(repository);
        await snapshots.RefreshAsync(cancellation);
        if (snapshots.Unreadable.Keys.ToList() is [var unreadable, ..])
            throw new DamageException($"{unreadable} cannot be read");
        await repository.RefreshAsync(cancellation);
        _listed = await repository.ListPacksAsync(cancellation);
        await using var reader = new BlobReader(repository);
        var walk = new TreeWalk(repository, reader) { SawContent = Keep };
        foreach (var snapshot in snapshots.All)
        {
            if (await walk.WalkAsync(snapshot, cancellation) is { } problem)
                throw new DamageException(problem);
        }
        Assign(walk.Blobs);
        if (walk.Blobs.Take(1).Count > 0)
        {
            await repository.SearchAsync(cancellation);
            Assign(walk.Blobs);
        }
        if (walk.Blobs.Take(1) is [var missing])
            throw new DamageException($"the repository lacks the blob {missing.Id.Abbreviated}");

        void Keep(IReadOnlyList<ObjectId> blobs)
        {
            var key = Contents.KeyOf(blobs);
            lock (_contents)
                _contents.Add(key);
        }
    }

    // Of several copies of a blob the newest stays, which was written because of the others.
    private void Assign(IBlobSet needed)
    {
        var (suspects, assigned) = (_index.ListDamaged(), _uses.Select(use => use.Id).ToHashSet());
        var unlisted = _index.ListPacks(onlyUnlisted: true).ToHashSet();
        foreach (
            var id in _index
                .ListPacks()
                .Reverse()
                .Where(id => !assigned.Contains(id))
                .OrderBy(id => (suspects.Contains(id), unlisted.Contains(id)))
        )
        {
            var blobs = _index.FindPack(id)!.Blobs;
            var isSuspect = suspects.Contains(id);
            var used = needed.Remove(
                blobs.Select(one => one.Blob).Where(blob => !isSuspect || IsIntact(blob, id)).ToList()
            );
            var marks = new BitArray([.. blobs.Select(one => used.Contains(one.Blob))]);
            var bytes = blobs.Where((_, i) => marks[i]).Sum(one => (long)one.Length);
            _uses.Add(new PackUse(id, marks, bytes, blobs.Sum(one => (long)one.Length) - bytes, isSuspect));
        }
    }

    // A blob is often stored again because of damage, which only the index of one machine remembers.
    private async Task CheckRemainingAsync(IEnumerable<PackUse> going, CancellationToken cancellation)
    {
        var others = going
            .SelectMany(use => _index.FindPack(use.Id)!.Blobs.Where((_, i) => !use.Marks[i]))
            .SelectMany(one => FindCopies(one.Blob), (one, copy) => (copy.Pack, one.Blob))
            .ToLookup(one => one.Pack, one => one.Blob);
        foreach (var use in _uses.Where(use => use.Used > 0 && others.Contains(use.Id)))
        {
            var blobs = others[use.Id].ToHashSet();
            if (_listed.GetValueOrDefault(use.Id) is { Stored.IsCold: false })
                await ReadAsync(use, blobs.Contains, (_, _) => default, cancellation);
        }
    }

    private bool IsIntact(Blob blob, ObjectId pack) =>
        FindCopies(blob).Any(copy => copy.Pack == pack && !copy.IsDamaged);

    private IReadOnlyList<BlobCopy> FindCopies(Blob blob)
    {
        var id = blob.Id;
        return _index.Find(id.Bytes, blob.IsTree);
    }

    // On a server each byte that stays is downloaded and uploaded, so at least as much must be freed.
    private List<PackUse> ChooseRepacked()
    {
        var readable = _uses.FindAll(use =>
            use.Used > 0 && _listed.GetValueOrDefault(use.Id) is { Stored.IsCold: false }
        );
        var worth = readable.FindAll(use =>
            use.IsDamaged
            || (isThorough ? use.Unused > 0 : use.Unused * (repository.Files.IsRemote ? 1 : 4) >= use.Used)
        );
        var small = readable.Where(use => use.Used + use.Unused < SmallPack).Except(worth).ToList();
        return
        [
            .. worth.OrderBy(use => (!use.IsDamaged, (double)use.Used / (use.Used + use.Unused))),
            .. small.Count >= ManySmallPacks ? small : [],
        ];
    }

    // Returns the packs whose used blobs are in new ones.
    private async Task<List<ObjectId>> RepackAsync(List<PackUse> candidates, CancellationToken cancellation)
    {
        var (chosen, bytes) = (new List<PackUse>(), 0L);
        foreach (var use in candidates.TakeWhile(_ => bytes < MaxRepacked && chosen.Count < MaxPacks))
        {
            chosen.Add(use);
            bytes += use.Used;
        }
        await using var writer = new BlobWriter(repository);
        try
        {
            await Parallel.ForEachAsync(chosen, repository.Files.AtOnce(4, cancellation), (use, token) =>
                ReadAsync(use, _ => true, (blob, stored) => writer.AddAsync(blob, stored, token), token)
            );
            await writer.FlushAsync(cancellation);
            return chosen.ConvertAll(use => use.Id);
        }
        // The packs that are not used at all make room for the next step.
        catch (StoreException e) when (e.Fault == StoreFault.Full && _uses.Exists(use => use.Used == 0))
        {
            return [];
        }
    }

    private async ValueTask ReadAsync(
        PackUse use,
        Func<Blob, bool> isWanted,
        Func<PackedBlob, ReadOnlyMemory<byte>, ValueTask> take,
        CancellationToken cancellation
    )
    {
        var reader = new PackReader(repository, _listed[use.Id]);
        var used = _index.FindPack(use.Id)!.Blobs.Where((one, i) => use.Marks[i] && isWanted(one.Blob));
        await reader.ReadAsync(used, take, cancellation);
        if (reader.Problem is not { } problem)
            return;
        _index.AddDamage(use.Id, reader.Damaged);
        throw new DamageException($"the pack {_listed[use.Id].Path} is damaged: {problem}");
    }

    private async Task ReplaceIndexAsync(
        HashSet<ObjectId> unused,
        List<ObjectId> unlisted,
        CancellationToken cancellation
    )
    {
        var files = _index.ListFiles();
        var packs = files.Keys.ToDictionary(file => file, _index.ListPacks);
        var small = SmallOf(files);
        // A damaged file lists nothing.
        var replaced = files
            .Keys.Where(file => packs[file].Count == 0 || packs[file].Any(unused.Contains))
            .Union(small.Count >= ManySmallFiles / 2 ? small : [])
            .ToList();
        await repository.WriteIndexAsync(
            replaced.SelectMany(file => packs[file]).Union(unlisted).Where(id => !unused.Contains(id)),
            cancellation
        );
        held.Check();
        await repository.Files.DeleteAsync(RepositoryFiles.Index, replaced, cancellation);
        _index.RemoveFiles(replaced);
    }

    /// <param name="Id">The pack.</param>
    /// <param name="Marks">Which of its blobs are used.</param>
    /// <param name="Used">Their bytes.</param>
    /// <param name="Unused">The bytes of the others.</param>
    /// <param name="IsDamaged">Whether damage was found in it.</param>
    private sealed record PackUse(ObjectId Id, BitArray Marks, long Used, long Unused, bool IsDamaged);
}
