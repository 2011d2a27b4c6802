using System.Collections.Concurrent;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>What stores on servers have in common: the lock as a lease, the marker, and the checks before a change.</summary>
internal abstract class NetworkStore<TOptions>(string name, TOptions options) : ILockingStore
    where TOptions : NetworkStoreOptions
{
    private readonly ConcurrentDictionary<int, Lazy<Task>> _marks = new();
    private readonly ConcurrentDictionary<TreePath, bool> _claimed = new();
    private RemoteLease? _lease;

    public StoreFacts Facts { get; protected set; } = null!;

    public ForeignLock? ForeignLock { get; protected set; }

    protected virtual StoreServer Server => new(() => options.Parallel);

    protected string Name => name;

    protected TOptions Options => options;

    /// <summary>The marker when the store was opened; null if it had none.</summary>
    protected StoreMarker? OpenedMarker { get; private set; }

    public T? GetCapability<T>()
        where T : class =>
        Supports(typeof(T)) && (options.Writable || !StoreChecks.IsChanging(typeof(T))) ? this as T : null;

    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        var reserve =
            HasDisk && GetCapability<ICapacityStore>() is { } disk
                ? new RemoteReserve(GetCapability<ISystemFileStore>()!, disk)
                : null;
        RemoteLease? lease;
        try
        {
            lease = await TryLeaseAsync(cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Full && reserve is not null)
        {
            await reserve.DeleteAsync(cancellation);
            lease = await TryLeaseAsync(cancellation);
        }
        if (lease is null)
            return null;
        try
        {
            // A new store has no versions that could make room.
            var isReserved =
                reserve is null || Facts.MarkerIsNew ? Task.FromResult(true) : reserve.ExistsAsync(cancellation);
            await Task.WhenAll(PrepareAsync(cancellation).AsTask(), isReserved);
            if (!await isReserved)
                await reserve!.CreateAsync(cancellation);
        }
        catch
        {
            await lease.DisposeAsync();
            throw;
        }
        return _lease = lease;
    }

    public async ValueTask MarkAsync(int version, CancellationToken cancellation)
    {
        CheckWritable(MarkerText.Shown);
        // Several transfers may need the same version at once, and the marker has one temporary name.
        await _marks
            .GetOrAdd(version, _ => new Lazy<Task>(() => RaiseOnceAsync(version)))
            .Value.WaitAsync(cancellation);
        Facts = MarkerText.Marked(Facts, version);
    }

    private async Task RaiseOnceAsync(int version)
    {
        try
        {
            await RaiseMarkerAsync(version, CancellationToken.None);
        }
        finally
        {
            _marks.TryRemove(version, out _);
        }
    }

    /// <summary>Whether it is a file system, which others can fill up to its last block.</summary>
    protected virtual bool HasDisk => false;

    /// <summary>Whether the server has what a capability needs.</summary>
    protected virtual bool Supports(Type capability) => true;

    /// <summary>Takes the lock on the server; null if another run holds it.</summary>
    protected abstract ValueTask<RemoteLease?> TryLeaseAsync(CancellationToken cancellation);

    /// <summary>Called with a new lock: writes a missing marker, and removes what an interrupted run left.</summary>
    protected abstract ValueTask PrepareAsync(CancellationToken cancellation);

    protected abstract ValueTask RaiseMarkerAsync(int version, CancellationToken cancellation);

    /// <summary>Sets the facts. Without a marker, the UUID is a new one, or for reading is made of id and root.</summary>
    protected void Identify(
        string kind,
        string id,
        string root,
        string location,
        Fidelity fidelity,
        StoreMarker? marker
    )
    {
        var uuid = marker?.ToString()
            ?? (options.Writable ? options.NewId().ToString("D") : StoreFacts.UnmarkedPrefix + id + root);
        OpenedMarker = marker;
        Facts = new StoreFacts(name, kind, uuid, id, fidelity, options.Writable && marker is null, location)
        {
            Server = Server,
            HasChanges = marker?.HasChanges == true,
            HasCompressed = marker?.HasCompressed == true,
        };
    }

    protected StoreException Fail(TreePath path, StoreFault fault, string cause) => new(name, path, fault, cause);

    protected PreconditionFailedException Changed(TreePath path, string cause) => new(name, path, cause);

    /// <summary>Refuses changes if the store is open for reading, or its lock was lost.</summary>
    protected void CheckWritable(TreePath path)
    {
        StoreChecks.CheckWritable(name, path, options.Writable);
        _lease?.Check(path);
    }

    /// <summary>Keeps other calls from creating a name until the result is disposed. Not every server does.</summary>
    protected IDisposable Claim(TreePath path) =>
        _claimed.TryAdd(path, true) ? new HeldName(_claimed, path) : throw StoreErrors.Exists(name, path);

    private sealed class HeldName(ConcurrentDictionary<TreePath, bool> claimed, TreePath path) : IDisposable
    {
        public void Dispose() => claimed.TryRemove(path, out _);
    }

    /// <summary>Refuses names that users' files cannot have.</summary>
    protected virtual void CheckName(TreePath path) => StoreChecks.CheckName(name, path);

    /// <summary>The checks before an entry is created, moved or deleted.</summary>
    protected void CheckChange(TreePath path)
    {
        CheckWritable(path);
        CheckName(path);
    }

    /// <summary>The checks before metadata is set.</summary>
    protected void CheckMetadataChange(Entry entry)
    {
        CheckWritable(entry.Path);
        if (!entry.Path.IsRoot)
            CheckName(entry.Path);
        if (entry.Kind == EntryKind.Special)
            throw StoreErrors.SpecialFile(name, entry.Path);
    }

    /// <summary>The checks before a system file is written or deleted. Returns its path for messages.</summary>
    protected TreePath CheckSystemFileChange(string folder, string file, ReadOnlyMemory<byte> content = default)
    {
        SystemFiles.Check(folder, file, content);
        var path = SystemFiles.Shown(folder, file);
        CheckWritable(path);
        return path;
    }
}
