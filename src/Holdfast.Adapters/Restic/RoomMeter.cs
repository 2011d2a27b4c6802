using System.Collections.Concurrent;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Measures what new contents take in a repository, and what deleting snapshots frees. Changes nothing.</summary>
internal sealed class RoomMeter(OpenRepository open)
{
    // At most so much of the header of a pack is due to one blob.
    private const int HeaderBytes = 80;
    private const int MaxRewritten = 32 << 10;
    private readonly Repository _repository = open.Repository;

    /// <summary>The bytes of the blobs of a content that the repository lacks, as they would be stored.</summary>
    public async ValueTask<long> MeasureAsync(IContentReader content, CancellationToken cancellation)
    {
        await _repository.LoadAsync(cancellation);
        var added = new ConcurrentDictionary<ObjectId, int>();
        using var saver = new ContentSaver(Count, new Chunker(_repository.Config.Polynomial));
        await saver.SaveAsync(content, cancellation);
        return added.Values.Sum(length => (long)length + HeaderBytes);

        ValueTask<ObjectId> Count(ReadOnlyMemory<byte> plain, CancellationToken token)
        {
            var id = ObjectId.Of(plain.Span);
            if (!open.Writer.Has(new Blob(id, IsTree: false)))
            {
                var stored = new byte[RepositoryKey.RoomFor(plain.Length)];
                (added[id], _) = _repository.Key.SealBlob(plain.Span, _repository.Config.Compresses, stored);
            }
            return ValueTask.FromResult(id);
        }
    }

    /// <summary>
    /// The bytes of the packs that only some snapshots need, by the number of the newest of these. Packs of which more
    /// than a few small files stay do not count: a full store has no room to rewrite them.
    /// </summary>
    /// <param name="going">The snapshots, the oldest first.</param>
    /// <param name="staying">Rows whose contents stay even without a snapshot.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Nothing if a snapshot is damaged, because nothing is pruned then.</returns>
    public async Task<Dictionary<long, long>> MeasureAsync(
        IReadOnlyList<SnapshotFile> going,
        IAsyncEnumerable<BaselineEntry> staying,
        CancellationToken cancellation
    )
    {
        await _repository.LoadAsync(cancellation);
        var (users, number) = (new ConcurrentDictionary<ObjectId, long>(), 0L);
        var kept = new ConcurrentDictionary<ObjectId, long>();
        var walk = new TreeWalk(_repository, open.Reader) { SawBlob = blob => Use(blob.Id) };
        await foreach (var row in staying.Where(row => row.Kind == EntryKind.File).WithCancellation(cancellation))
            Array.ForEach(await open.FindIntactAsync(row, cancellation) ?? [], Use);
        var ids = going.Select(one => one.Id).ToHashSet();
        foreach (var snapshot in open.Snapshots.All.Where(one => !ids.Contains(one.Id)).Concat(going.Reverse()))
        {
            number = ids.Contains(snapshot.Id) ? snapshot.Own!.Number : 0;
            if (await walk.WalkAsync(snapshot, cancellation) is not null)
                return [];
        }
        return open.Snapshots.Unreadable.Count > 0
            ? []
            : going.ToDictionary(
                one => one.Own!.Number,
                one => users.Where(user => user.Value == one.Own!.Number).Sum(user => FreedBy(user.Key))
            );

        void Use(ObjectId blob)
        {
            foreach (var copy in _repository.Index.Find(blob.Bytes, isTree: false))
            {
                if (number == 0)
                    kept.AddOrUpdate(copy.Pack, copy.Packed.Length, (_, bytes) => bytes + copy.Packed.Length);
                else
                    users.TryAdd(copy.Pack, number);
            }
        }

        long FreedBy(ObjectId pack) =>
            kept.GetValueOrDefault(pack) is var rest && rest <= Math.Min(MaxRewritten, SizeOf(pack) / 100)
                ? SizeOf(pack) - rest
                : 0;
    }

    private long SizeOf(ObjectId pack) => _repository.Index.FindPack(pack)!.Blobs.Sum(one => (long)one.Length);
}
