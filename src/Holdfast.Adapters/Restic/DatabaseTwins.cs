using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Repairs restic's copies of databases from those of a job. Other files need no such step: both programs cut them
/// alike, so they share their blobs.
/// </summary>
internal sealed class DatabaseTwins(OpenRepository open)
{
    private volatile bool _hasRepaired;

    /// <summary>Whether an intact content was cut at pages, which are smaller than any piece of restic but the last.</summary>
    public bool IsPaged(ObjectId[] blobs) =>
        blobs is [var first, _, ..] && open.Reader.LengthOf(first) < Chunker.MinSize;

    /// <summary>Cuts such contents as restic does, and saves the pieces that the repository has only damaged. Needs a lock.</summary>
    public async Task RepairAsync(IEnumerable<BaselineEntry> rows, CancellationToken cancellation)
    {
        var repository = open.Repository;
        using var saver = new ContentSaver(SaveIfDamagedAsync, new Chunker(repository.Config.Polynomial))
        {
            CutsAtPages = false,
        };
        foreach (var row in rows)
        {
            try
            {
                await using var content = await open.OpenReadAsync(row.AsSeen(row.Destination), cancellation);
                await saver.SaveAsync(content, cancellation);
            }
            catch (StoreException e) when (e.IsCold || RepositoryFiles.IsDamage(e))
            {
                // Checks go on reporting restic's copy. Damage of this one is marked now, so a later run saves it again.
            }
        }
        if (!_hasRepaired)
            return;
        await open.CommitAsync(cancellation);
        repository.NoteDamage();
    }

    private async ValueTask<ObjectId> SaveIfDamagedAsync(ReadOnlyMemory<byte> plain, CancellationToken cancellation)
    {
        var id = ObjectId.Of(plain.Span);
        if (open.Repository.Index.Find(id.Bytes, isTree: false) is not [{ IsDamaged: true }, ..])
            return id;
        _hasRepaired = true;
        return await open.Writer.SaveAsync(isTree: false, plain, cancellation);
    }
}
