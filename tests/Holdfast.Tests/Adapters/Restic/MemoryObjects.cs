using System.Collections.Concurrent;
using System.Security.Cryptography;
using Holdfast.Adapters.Restic;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Model;
using Holdfast.State.Repositories;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A server without a protocol, for tests that move many packs.</summary>
internal class MemoryObjects : IObjectStore
{
    private readonly ConcurrentDictionary<TreePath, byte[]> _files = new();
    private long _read;

    public long BytesRead => Interlocked.Read(ref _read);

    public OpenRepository Open(string state, string temporary)
    {
        var (key, id) = (new RepositoryKey(RandomNumberGenerator.GetBytes(RepositoryKey.Size)), ObjectId.Of("id"u8));
        var (files, index) = (new RepositoryFiles("nas", this, parallel: 4), RepositoryIndex.Open(state, id, true));
        return new OpenRepository(
            new Repository(files, key, RepositoryConfig.Create(id), index, TimeProvider.System)
            {
                TemporaryDirectory = temporary,
            }
        );
    }

    public ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(TreePath folder, CancellationToken cancellation) =>
        new([
            .. _files
                .Where(file => file.Key.IsBelow(folder))
                .Select(file => new StoredObject($"{file.Key.Rebase(folder, TreePath.Root)}", file.Value.Length, null)),
        ]);

    public ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    )
    {
        var length = (int)Math.Min(buffer.Length, _files[path].Length - offset);
        _files[path].AsMemory((int)offset, length).CopyTo(buffer);
        Interlocked.Add(ref _read, length);
        return new(length);
    }

    public virtual ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        _files[file.Path] = [.. file.Content];
        return default;
    }

    public ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation)
    {
        _files.TryRemove(path, out _);
        return default;
    }
}
