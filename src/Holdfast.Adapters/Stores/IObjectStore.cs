using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>A file or directory in a folder of an <see cref="IObjectStore"/>.</summary>
/// <param name="Name">Its name in the folder. A bucket lists everything below, with slashes in the names.</param>
/// <param name="Size">Its size in bytes.</param>
/// <param name="Modified">When it was written, in seconds since 1970-01-01 UTC; null if the store does not tell.</param>
internal sealed record StoredObject(string Name, long Size, long? Modified)
{
    public bool IsDirectory { get; init; }

    /// <summary>Whether it is in an archive, from which it has to be retrieved before it can be read.</summary>
    public bool IsCold { get; init; }
}

/// <summary>
/// Files in the format of another program, which never change once they are written. They need no lock and no marker, have
/// no metadata, and can be written also if the store was opened for reading. Errors are <see cref="StoreException"/>.
/// </summary>
internal interface IObjectStore
{
    /// <summary>What the name of a file has after its final name while it is written.</summary>
    const string Temporary = "-tmp-";

    /// <summary>The file whose mode shows whether the others are shared with a group.</summary>
    static readonly TreePath Config = TreePath.From("config");

    /// <summary>The mode of new directories; files get its read bits. As in restic, a group keeps the access that it was given.</summary>
    /// <param name="top">The mode of the top directory.</param>
    /// <param name="config">That of <see cref="Config"/>; 0 if it does not exist.</param>
    static int ModeFor(int top, int config) =>
        (top & Modes.O770) == Modes.O770 || (config & Modes.O440) == Modes.O440 ? Modes.O770 : Modes.O700;

    /// <summary>The room for <see cref="NewObject.IsBulk"/> files; null if unknown. Deleting data needs the rest, for a lock and an index.</summary>
    static long? RoomForBulk(Capacity disk) =>
        disk.TotalBytes > 0 ? disk.FreeBytes - Math.Min(64 << 20, disk.TotalBytes / 20) : null;

    /// <summary>Whether it takes other files than those that the format names, such as temporary ones.</summary>
    bool TakesAnyName => true;

    /// <summary>The content of a folder; nothing if it does not exist.</summary>
    ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(TreePath folder, CancellationToken cancellation);

    /// <summary>Fills a buffer from an offset of a file, and returns the length. It is less only at the end.</summary>
    ValueTask<int> ReadObjectAsync(TreePath path, long offset, Memory<byte> buffer, CancellationToken cancellation);

    /// <summary>Creates a file and its directories, atomically and durably.</summary>
    /// <exception cref="PreconditionFailedException">It exists, and was not to be replaced.</exception>
    ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation);

    /// <summary>Deletes a file. It is no error if it does not exist.</summary>
    ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation);

    /// <summary>Whether snapshots may be deleted. It deletes one that cannot exist.</summary>
    async Task<bool> MayDeleteAsync(CancellationToken cancellation)
    {
        try
        {
            await DeleteObjectAsync(TreePath.From($"snapshots/{ObjectId.Of([])}"), cancellation);
            return true;
        }
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            return false;
        }
    }

    /// <summary>See <see cref="IRepository.ExamineAsync"/>.</summary>
    /// <param name="test">How the names of deleted test files begin. Their old versions may be deleted.</param>
    /// <param name="cancellation">Cancels the call.</param>
    Task<IReadOnlyList<Finding>> ExamineAsync(TreePath test, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<Finding>>([]);
}

/// <summary>A file for an <see cref="IObjectStore"/>.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Content">Its content.</param>
/// <param name="Hash">The hash of that.</param>
internal sealed record NewObject(TreePath Path, ArraySegment<byte> Content, ObjectId Hash)
{
    /// <summary>Whether it has data of files, which may go to an archive and must leave some room free.</summary>
    public bool IsBulk { get; init; }

    /// <summary>Whether an existing file must stay. Otherwise the name stands for the content.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>A unique temporary name beside the final one.</summary>
    public TreePath NewTemporary() =>
        TreePath.From(
            $"{Path}{IObjectStore.Temporary}{System.Security.Cryptography.RandomNumberGenerator.GetHexString(12, lowercase: true)}"
        );
}
