using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Compressed;

/// <summary>
/// Any store, with files in it that are compressed. Everybody who asks this store sees their original names, sizes and contents. In the store inside, a compressed file is
/// called <c>NAME.archived.gz</c>; other files, links and directories are as they are.
/// </summary>
/// <param name="inner">The store inside; disposed with this.</param>
/// <param name="compresses">Whether new files are compressed.</param>
/// <param name="spillDirectory">The directory in which long listings are sorted.</param>
internal sealed partial class CompressedStore(IStore inner, bool compresses, string spillDirectory = "/tmp")
    : TransformingStore(inner)
{
    // Only the names of files change, and system files are not compressed.
    protected override Type[] Unaffected { get; } =
    [typeof(IMountStore), typeof(ISystemFileStore), typeof(IDirectoryTrashStore), typeof(IDirectoryDeletingStore)];

    protected override StoreFacts Transform(StoreFacts facts) =>
        facts with
        {
            Fidelity = facts.Fidelity with { HardLinks = false },
        };

    public override async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        if (await Inside<ILockingStore>().TryLockAsync(cancellation) is not { } held)
            return null;
        try
        {
            if (compresses && !Inner.Facts.HasCompressed)
                await MarkAsync(MarkerText.CompressedVersion, cancellation);
            return held;
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
    }

    /// <summary>Awaits a call of the inner store. Errors name the original path.</summary>
    private async ValueTask<T> Do<T>(TreePath path, ValueTask<T> call)
    {
        try
        {
            return await call;
        }
        catch (StoreException e)
        {
            throw Named(e, path);
        }
    }

    private StoreException Named(StoreException e, TreePath path)
    {
        if (e.Store != Name || e.Path == path || CompressedFormat.NameOf(path) != e.Path)
            return e;
        if (e is PreconditionFailedException)
            return new PreconditionFailedException(Name, path, e.Cause);
        return e.GetType() == typeof(StoreException)
            ? new StoreException(Name, path, e.Fault, e.Cause, e)
            {
                Advice = e.Advice,
                IsPermanent = e.IsPermanent,
                IsOfDirectory = e.IsOfDirectory,
            }
            : e;
    }

    /// <summary>An entry as it is shown, of one in the store inside.</summary>
    private static Entry Shown(Entry there, long size) =>
        there with
        {
            Path = CompressedFormat.OriginalOf(there.Path),
            Size = size,
            Allocated = -1,
            IsSizeUnknown = false,
        };

    /// <summary>The compressed file of a name; null if there is none.</summary>
    private async ValueTask<Entry?> FindCompressedAsync(TreePath path, CancellationToken cancellation) =>
        CompressedFormat.NameOf(path) is { } name
        && await Do(path, Inner.StatAsync(name, cancellation)) is { IsFile: true } there
            ? there
            : null;

    /// <summary>What the store inside has for an entry that is expected to be there: its name and size, with the times and numbers that the caller knows.</summary>
    /// <param name="expected">The entry.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <param name="isRead">Whether it is only read: then its size need not be the expected one.</param>
    /// <exception cref="PreconditionFailedException">It has another size.</exception>
    private async ValueTask<Entry> InnerAsync(Entry expected, CancellationToken cancellation, bool isRead = false)
    {
        if (!expected.IsFile || await FindCompressedAsync(expected.Path, cancellation) is not { } there)
            return expected;
        // Where files have no numbers, only their sizes tell apart those that were written within a second.
        if (!isRead && there.Inode == 0 && await SizeOfAsync(there, cancellation) != expected.Size)
            throw StoreErrors.Changed(Name, expected.Path);
        return expected with { Path = there.Path, Size = there.Size, Allocated = there.Allocated };
    }
}
