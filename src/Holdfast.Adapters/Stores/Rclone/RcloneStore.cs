using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// A folder of a remote, accessed through the remote control of rclone. The features of the remote are determined when the store is
/// opened. docs/stores/rclone.md describes the guarantees, and which remotes cannot fulfil them.
/// </summary>
internal sealed partial class RcloneStore : IStore, IDirectoryStore, IMovingStore, ITrashStore, IDirectoryDeletingStore, IVersionStore, ICapacityStore, ILockingStore, IRemoteStore, IProbingStore
{
    private const int Stripes = 64;
    private readonly string _name;
    private readonly RcloneStoreOptions _options;
    private readonly IRcloneLine _line;
    private readonly RcloneService _service;
    private readonly RcloneFeatures _features;
    private readonly RcloneDirectories _directories;
    private readonly RcloneOwnFiles _files;
    private readonly RcloneTrash _trash;
    private readonly ContentServer _server;
    private readonly Bandwidth _bandwidth;
    private readonly string _instance;
    private readonly SemaphoreSlim[] _stripes = [.. Enumerable.Range(0, Stripes).Select(_ => new SemaphoreSlim(1, 1))];
    private RemoteLease? _lock;
    private StoreMarker? _marker;
    private long _temporaries;

    private RcloneStore(string name, RcloneStoreOptions options, IRcloneLine line, RcloneService service, RcloneFeatures features, ContentServer server)
    {
        (_name, _options, _line, _service, _features, _server) = (name, options, line, service, features, server);
        _files = new RcloneOwnFiles(name, service, server, options.Time);
        _directories = new RcloneDirectories(service, features, _files.WriteAsync);
        _trash = new RcloneTrash(name, service, features, _directories, features.Grain);
        _bandwidth = new Bandwidth(options.Bandwidth, options.Time);
        _instance = options.NewId().ToString("N")[..12];
        Facts = null!;
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; private set; }

    /// <inheritdoc/>
    public int Parallel => _options.Parallel;

    /// <inheritdoc/>
    public bool AreIndependent => true;

    /// <summary>The client for rclone.</summary>
    public RcloneService Service => _service;

    /// <summary>Opens a store. Writes nothing: a missing marker is written when the store is locked for the first time.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/> if the program, the remote or the folder cannot be used, <see cref="StoreFault.Denied"/>
    /// if the remote refuses access.</exception>
    public static async ValueTask<RcloneStore> OpenAsync(string name, RcloneStoreOptions options, CancellationToken cancellation)
    {
        var calls = new NetworkCalls(name, options.Rules, RcloneErrors.Classify, options.Time, options.Random, options.Note);
        var line = options.Reach(options.Launch(name));
        var service = new RcloneService(name, options.Remote, line, calls);
        var server = options.Writable ? new ContentServer() : null;
        try
        {
            var features = await service.FeaturesAsync(cancellation);
            service.Hash = features.Hash;
            var store = new RcloneStore(name, options, line, service, features, server!);
            store.Facts = await store.LookAsync(cancellation);
            return store;
        }
        catch (Exception e)
        {
            var unknown = e is StoreException missing && RcloneErrors.IsUnknownRemote(missing) ? await UnknownRemoteAsync(service, options, cancellation) : null;
            if (server is not null) await server.DisposeAsync();
            await line.DisposeAsync();
            if (unknown is not null) throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, unknown, e) { IsMissing = true };
            if (e is not StoreException failure || (failure.Fault is StoreFault.Unavailable or StoreFault.Refused && failure.InnerException is not RcloneException)) throw;
            throw new StoreException(name, TreePath.Root, failure.Fault == StoreFault.Denied
                ? StoreFault.Denied : StoreFault.Unavailable, $"{options.Remote} cannot be used: {failure.Cause}", e);
        }
    }

    private static async Task<string> UnknownRemoteAsync(RcloneService service, RcloneStoreOptions options, CancellationToken cancellation)
    {
        string[] names;
        try { names = await service.RemotesAsync(cancellation); }
        catch (StoreException) { names = []; }
        var file = options.ConfigFile ?? "rclone.conf";
        var known = names.Length == 0 ? "" : $", which has {string.Join(", ", names.Order(StringComparer.Ordinal).Select(name => $"{name}:"))}";
        return $"there is no remote '{options.Remote.Split(':')[0]}' in {file}{known}; correct 'remote', or create it with: rclone config --config {ShellWord.Of(file)}";
    }

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class
    {
        if (typeof(T) == typeof(ICapacityStore) && !_features.ReportsSpace) return null;
        if (typeof(T) == typeof(IMovingStore) && !_features.Moves) return null;
        return _options.Writable || !StoreChecks.IsChanging(typeof(T)) ? this as T : null;
    }

    /// <inheritdoc/>
    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation)
    {
        var (total, free, used) = await _service.RoomAsync(cancellation);
        // A remote without a limit has as much space as needed.
        var all = total ?? (free ?? 1L << 60) + (used ?? 0);
        return new Capacity(all, Math.Clamp(free ?? all - (used ?? 0), 0, all), 0, 0);
    }

    /// <inheritdoc/>
    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        var held = await RcloneLock.TryTakeAsync(_name, _service, _files, _options, cancellation);
        if (held is null) return null;
        try
        {
            // Deletes temporary files of an interrupted run. Nobody else writes while the lock is held.
            await _service.PurgeAsync(RclonePaths.Temporary, TreePath.Root, cancellation);
            _directories.Forget(RclonePaths.Temporary);
            if (Facts.MarkerIsNew)
            {
                if (await ReadMarkerAsync(cancellation) is { } there) Facts = Facts with { Uuid = there.ToString() };
                else await _files.MakeAsync(RclonePaths.Marker,
                    MarkerText.Write(Guid.Parse(Facts.Uuid), _options.Time.GetUtcNow(), _options.ClientEncryption), _features, cancellation);
            }
            await Marker.RepairAsync(_marker, cancellation);
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
        return _lock = held;
    }

    /// <inheritdoc/>
    public async ValueTask MarkAsync(int version, CancellationToken cancellation)
    {
        CheckWritable(MarkerText.Shown);
        await Marker.RaiseAsync(version, null, cancellation);
        Facts = MarkerText.Marked(Facts, version);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) => new RcloneProbe(_service, _files, _features, _options).LookAsync(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        await _line.DisposeAsync();
        foreach (var stripe in _stripes) stripe.Dispose();
    }

    private async ValueTask<StoreFacts> LookAsync(CancellationToken cancellation)
    {
        var remote = _options.Remote;
        var marker = _marker = await ReadMarkerAsync(cancellation);
        // In a bucket, a folder exists only after something was written to it.
        if (marker is null && await _service.ListAsync("", TreePath.Root, cancellation) is null && !(_options.Writable && _features.HasObjects))
            throw new StoreException(_name, TreePath.Root, StoreFault.Unavailable, $"there is no folder {remote}") { IsMissing = true };
        var id = $"rclone-{remote}";
        var uuid = marker?.ToString() ?? (_options.Writable ? _options.NewId().ToString("D") : StoreFacts.UnmarkedPrefix + id);
        return new StoreFacts(_name, "rclone", uuid, id, _features.Fidelity, _options.Writable && marker is null, _options.Location) { HasChanges = marker?.HasChanges == true, HasCompressed = marker?.HasCompressed == true };
    }

    private ValueTask<StoreMarker?> ReadMarkerAsync(CancellationToken cancellation) =>
        Marker.ReadAsync(_name, _options.ClientEncryption, cancellation);

    // Where a file cannot be replaced in one step, the process may have ended when the old marker was deleted.
    private RemoteMarker Marker => new(
        async (name, token) => await _files.ReadAsync($"{RclonePaths.Own}/{name}", token)
            ?? (name == RemoteMarker.Name ? await _files.ReadAsync($"{RclonePaths.Marker}.next", token) : null),
        (name, content, token) =>
            _files.ReplaceAsync($"{RclonePaths.Own}/{name}", $"{RclonePaths.Own}/{name}.next", content, _features, token));

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(_name, path, fault, cause);

    private PreconditionFailedException Changed(TreePath path, string cause) => new(_name, path, cause);

    private void CheckWritable(TreePath path)
    {
        StoreChecks.CheckWritable(_name, path, _options.Writable);
        _lock?.Check(path);
    }

    /// <summary>Refuses reserved names.</summary>
    private void CheckName(TreePath path)
    {
        StoreChecks.CheckName(_name, path);
        if (!_features.HasDirectories && path.Name.SequenceEqual(".holdfast-directory"u8))
            throw Fail(path, StoreFault.Refused, "the name .holdfast-directory is the store's own: it keeps empty directories");
    }

    /// <summary>Locks a path. Otherwise two calls could create the same name at the same time.</summary>
    private async ValueTask<IDisposable> HoldAsync(TreePath path, CancellationToken cancellation)
    {
        var stripe = _stripes[(uint)path.GetHashCode() % Stripes];
        await stripe.WaitAsync(cancellation);
        return new Stripe(stripe);
    }

    private sealed class Stripe(SemaphoreSlim held) : IDisposable
    {
        public void Dispose() => held.Release();
    }
}
