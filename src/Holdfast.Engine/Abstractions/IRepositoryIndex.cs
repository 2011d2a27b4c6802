using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A copy of a blob.</summary>
/// <param name="Pack">The pack that has it.</param>
/// <param name="Packed">Its place in there.</param>
/// <param name="IsDamaged">Whether it was found damaged or missing.</param>
public sealed record BlobCopy(ObjectId Pack, PackedBlob Packed, bool IsDamaged);

/// <summary>
/// Where the blobs of a repository are, and other things that would take long to read from it again. It is a cache on
/// this machine: all of it can be rebuilt. Calls are thread-safe.
/// </summary>
public interface IRepositoryIndex : IDisposable
{
    /// <summary>Changes whenever a blob may have been lost: what was found in the index before must be found again.</summary>
    long Generation { get; }

    /// <summary>Whether a pack is marked as damaged.</summary>
    bool HasDamage { get; }

    /// <summary>The index files that were read, with the number of their blobs.</summary>
    IReadOnlyDictionary<ObjectId, long> ListFiles();

    /// <summary>Adds packs.</summary>
    /// <param name="file">The index file that lists them; null if none does yet.</param>
    /// <param name="packs">The packs.</param>
    void Add(ObjectId? file, IEnumerable<Pack> packs);

    /// <summary>Removes index files, and the packs that no other one lists.</summary>
    void RemoveFiles(IEnumerable<ObjectId> files);

    /// <summary>Records that an index file lists nothing. Its packs stay.</summary>
    void Unlist(ObjectId file);

    /// <summary>Removes packs.</summary>
    void RemovePacks(IEnumerable<ObjectId> packs);

    /// <summary>All packs in the order in which they were added, or those that no index file lists.</summary>
    IReadOnlyList<ObjectId> ListPacks(bool onlyUnlisted = false);

    /// <summary>The packs that an index file lists.</summary>
    IReadOnlyList<ObjectId> ListPacks(ObjectId file);

    /// <summary>All packs, with the offsets at which their last blobs end.</summary>
    IReadOnlyDictionary<ObjectId, long> ListEnds();

    /// <summary>The packs in which damage was found.</summary>
    IReadOnlySet<ObjectId> ListDamaged();

    /// <summary>A pack; null if it is not known.</summary>
    Pack? FindPack(ObjectId id);

    /// <summary>The copies of the blob whose id begins with some bytes, intact ones first.</summary>
    IReadOnlyList<BlobCopy> Find(ReadOnlySpan<byte> prefix, bool isTree);

    /// <summary>Whether a blob has a copy that is not known to be damaged.</summary>
    bool Has(Blob blob);

    /// <summary>Marks a pack as damaged, with some of its blobs.</summary>
    void AddDamage(ObjectId pack, IReadOnlySet<Blob> damaged);

    /// <summary>Removes the mark of a blob that was read intact. Its pack stays suspect.</summary>
    void RemoveDamage(ObjectId pack, Blob intact);

    /// <summary>Replaces the marks of a pack that was read completely.</summary>
    /// <param name="pack">The pack.</param>
    /// <param name="damaged">Its damaged blobs.</param>
    /// <param name="isSuspect">Whether anything in it is damaged.</param>
    void MarkDamaged(ObjectId pack, IReadOnlySet<Blob> damaged, bool isSuspect);

    /// <summary>The keys of all values of a kind.</summary>
    IReadOnlyList<byte[]> ListKeys(CachedKind kind);

    /// <summary>A value of a kind, such as the blobs of a content; null if it is not stored.</summary>
    byte[]? Get(CachedKind kind, ReadOnlySpan<byte> key);

    /// <summary>Stores a value.</summary>
    void Put(CachedKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Stores many values, which takes less time than one by one.</summary>
    void Put(CachedKind kind, IEnumerable<KeyValuePair<byte[], byte[]>> values);

    /// <summary>Deletes the values of a kind whose keys are no longer wanted.</summary>
    void Clear(CachedKind kind, Func<byte[], bool> isWanted);

    /// <summary>Creates an empty set of blobs that does not take memory. There is only one at a time.</summary>
    IBlobSet CreateSet();
}

/// <summary>What an <see cref="IRepositoryIndex"/> has besides the places of blobs. The numbers are stored.</summary>
public enum CachedKind
{
    /// <summary>Notes about the repository, by name.</summary>
    Note = 0,

    /// <summary>The ids of the blobs of a file that has several.</summary>
    Content = 1,

    /// <summary>A tree, as it is stored in its pack.</summary>
    Tree = 2,

    /// <summary>The text of a snapshot.</summary>
    Snapshot = 3,

    /// <summary>Where the tree of a snapshot begins in each of its paths.</summary>
    Spelling = 4,
}

/// <summary>A large set of blobs.</summary>
public interface IBlobSet
{
    /// <summary>Adds blobs, and returns those that were not in the set.</summary>
    IReadOnlyList<Blob> Add(IEnumerable<Blob> blobs);

    /// <summary>Removes blobs, and returns those that were in the set.</summary>
    IReadOnlySet<Blob> Remove(IEnumerable<Blob> blobs);

    /// <summary>Some of the blobs.</summary>
    IReadOnlyList<Blob> Take(int count);
}
