using Holdfast.Adapters.Stores;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>Passes on all calls that a test does not override.</summary>
internal abstract class ObjectStoreWrapper(IObjectStore inner) : IObjectStore
{
    public virtual ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    ) => inner.ListObjectsAsync(folder, cancellation);

    public ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    ) => inner.ReadObjectAsync(path, offset, buffer, cancellation);

    public ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation) =>
        inner.WriteObjectAsync(file, cancellation);

    public virtual ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation) =>
        inner.DeleteObjectAsync(path, cancellation);
}
