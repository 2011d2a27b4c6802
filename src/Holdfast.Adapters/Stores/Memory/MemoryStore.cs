using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Memory;

/// <summary>
/// A store in memory, for tests. It fulfils the contract of <see cref="IStore"/> and has all features of a local store,
/// so that code that works with it also works with others.
/// </summary>
internal sealed partial class MemoryStore : IStore
{
    private readonly MemoryDisk _disk;
    private readonly Fidelity _fidelity;

    /// <summary>Opens a store on a disk.</summary>
    /// <param name="name">Its name in the configuration.</param>
    /// <param name="disk">The disk with its content.</param>
    /// <param name="fidelity">The supported metadata; null for all. Names always differ by case.</param>
    /// <param name="encryption">The encryption for its marker; null for none.</param>
    public MemoryStore(string name, MemoryDisk disk, Fidelity? fidelity = null, StoreEncryption? encryption = null)
    {
        (_disk, _fidelity) = (disk, fidelity ?? Fidelity.Full);
        bool isNew;
        lock (disk.Gate)
        {
            (isNew, disk.IsMarked) = (!disk.IsMarked, true);
            if (isNew) disk.ClientEncryption = encryption;
            EncryptionMismatchException.Check(name, disk.ClientEncryption, encryption);
        }
        Facts = new StoreFacts(name, "memory", $"memory-{disk.Name}", $"memory-{disk.Name}", _fidelity, isNew, $"memory:{disk.Name}") { HasChanges = disk.HasChanges, HasCompressed = disk.HasCompressed };
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; set; }

    /// <summary>The disk with its content.</summary>
    public MemoryDisk Disk => _disk;

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class =>
        typeof(T) == typeof(ILinkingStore) && !_fidelity.HardLinks ? null : this as T;

    /// <inheritdoc/>
    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.CompletedTask;
        List<Entry> entries;
        lock (_disk.Gate) entries = new MemoryListing(_disk, request.Filters).List(request.Scope);
        foreach (var entry in entries)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return entry;
        }
    }

    /// <inheritdoc/>
    public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (_disk.Gate) return ValueTask.FromResult(_disk.Find(path)?.ToEntry(path));
    }

    /// <inheritdoc/>
    public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (_disk.Gate)
        {
            var node = _disk.Find(expected.Path) ?? throw StoreErrors.NotFound(Facts.Name, expected.Path);
            if (node.Kind != EntryKind.File) throw StoreErrors.NotReadable(Facts.Name, expected.Path);
            return ValueTask.FromResult<IContentReader>(new MemoryReader(_disk, node, node.ToEntry(expected.Path, _fidelity.Xattrs)));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        await using var staged = await StageAsync(request, cancellation);
        return await staged.PublishAsync(cancellation);
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (_disk.Gate)
        {
            FindRemovable(expected);
            _disk.Free(_disk.Detach(ParentOf(expected.Path), expected.Path));
        }
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask MarkAsync(int version, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Facts = MarkerText.Marked(Facts, version);
        lock (_disk.Gate) (_disk.HasChanges, _disk.HasCompressed) = (Facts.HasChanges, Facts.HasCompressed);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(Facts.Name, path, fault, cause);

    private PreconditionFailedException Changed(TreePath path, string cause) => new(Facts.Name, path, cause);

    /// <summary>Refuses the root and <c>.holdfast</c>.</summary>
    private void CheckName(TreePath path)
    {
        StoreChecks.CheckName(Facts.Name, path);
        foreach (var range in path.Bytes.Split((byte)'/'))
        {
            if (path.Bytes[range].Length > 255) throw Fail(path, StoreFault.Other, "a name is longer than 255 bytes");
        }
    }

    private MemoryNode ParentOf(TreePath path) =>
        _disk.Find(path.Parent) is { Kind: EntryKind.Directory } parent ? parent : throw StoreErrors.NoParent(Facts.Name, path);

    private MemoryNode FindExpected(Entry expected) =>
        _disk.Find(expected.Path) is not { } node ? throw StoreErrors.Gone(Facts.Name, expected.Path)
        : node.IsStill(expected) ? node
        : throw StoreErrors.Changed(Facts.Name, expected.Path);

    private MemoryNode FindRemovable(Entry expected)
    {
        CheckName(expected.Path);
        var node = FindExpected(expected);
        if (node.Kind == EntryKind.Special) throw StoreErrors.SpecialFile(Facts.Name, expected.Path);
        return node.Children.Count == 0 ? node : throw StoreErrors.NotEmpty(Facts.Name, expected.Path);
    }

    /// <summary>Checks that the name is free, or has the entry that the caller expects to replace.</summary>
    private MemoryNode? FindReplaced(TreePath path, Entry? replaces)
    {
        var there = _disk.Find(path);
        if (replaces is null) return there is null ? null : throw StoreErrors.Exists(Facts.Name, path);
        if (there is null) throw Changed(path, "what was to be replaced is no longer there");
        if (there.Kind is not (EntryKind.File or EntryKind.Symlink)) throw StoreErrors.NotReplaceable(Facts.Name, path);
        return there.IsStill(replaces) ? there : throw Changed(path, "what was to be replaced has changed since it was seen");
    }
}
