using System.Security.Cryptography;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// A file beside <c>config</c> that is deleted when something else has filled the disk. Its blocks take the lock and
/// the index, which must be written before any data can be deleted.
/// </summary>
internal sealed class RepositoryReserve(Repository repository)
{
    private const int MinSize = 128 << 10;
    private const int MaxSize = 16 << 20;
    private const int IndexBytesOfBlob = 64;
    private static readonly TreePath Path = TreePath.From("holdfast-reserve");

    /// <summary>Creates it, or a larger one for an index that has grown, if there is enough room.</summary>
    public async Task KeepAsync(ICapacityStore disk, CancellationToken cancellation)
    {
        var size = Math.Clamp(
            repository.Index.ListFiles().Values.Sum(blobs => (long)blobs) * IndexBytesOfBlob,
            MinSize,
            MaxSize
        );
        if (2 * repository.Note(Notes.Reserve) > size)
            return;
        try
        {
            if (!(IObjectStore.RoomForBulk(await disk.CapacityAsync(cancellation)) >= 8 * size))
                return;
            // A file system may compress zeros.
            var content = RandomNumberGenerator.GetBytes((int)size);
            await repository.Files.Objects.DeleteObjectAsync(Path, cancellation);
            await repository.Files.Objects.WriteObjectAsync(
                new NewObject(Path, content, ObjectId.Of(content)),
                cancellation
            );
            repository.Note(Notes.Reserve, size);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            // A quota may be used up. The files of the run report that, and the next run tries again.
        }
    }

    /// <summary>Deletes it.</summary>
    public ValueTask DeleteAsync(CancellationToken cancellation)
    {
        repository.Note(Notes.Reserve, 0);
        return repository.Files.Objects is { TakesAnyName: true } objects
            ? objects.DeleteObjectAsync(Path, cancellation)
            : default;
    }
}
