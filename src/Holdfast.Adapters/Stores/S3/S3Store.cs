using System.Globalization;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// A bucket, or the keys with a prefix in it, on any server with the S3 API. An object becomes visible only when it is complete, so no temporary
/// files are needed. docs/stores/s3.md explains the guarantees.
/// </summary>
internal sealed partial class S3Store
    : IStore, IDirectoryStore, IMetadataStore, IMovingStore, ITrashStore, IDirectoryDeletingStore, IVersionStore, ILockingStore, IReadbackStore, IRemoteStore, IProbingStore, IArchivingStore, IDividedStore,
        IInterruptedStore
{
    private readonly string _name;
    private readonly S3StoreOptions _options;
    private readonly S3Service _service;
    private readonly ObjectKeys _keys;
    private readonly KnownDirectories _directories;
    private readonly MemoryBudget _memory;
    private readonly S3Trash _trash;
    private RemoteLease? _lock;
    private StoreMarker? _marker;

    private S3Store(string name, S3StoreOptions options, S3Service service, ObjectKeys keys)
    {
        (_name, _options, _service, _keys) = (name, options, service, keys);
        _directories = new KnownDirectories(keys);
        _memory = new MemoryBudget(options.Memory);
        _trash = new S3Trash(service, keys);
        Facts = null!;
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; private set; }

    /// <inheritdoc/>
    public int Parallel => _options.Parallel;

    /// <inheritdoc/>
    public ForeignLock? ForeignLock { get; private set; }

    /// <inheritdoc/>
    public bool AreIndependent => true;

    /// <inheritdoc/>
    public Retrieval? Retrieval
    {
        get => _service.Retrieval;
        set => _service.Retrieval = value;
    }

    /// <summary>Sends the requests.</summary>
    internal S3Service Service => _service;

    /// <summary>Opens a store without writing. A missing marker is written when the store is first locked.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/> : the server, the bucket or the credentials cannot be used.</exception>
    public static async ValueTask<S3Store> OpenAsync(string name, S3StoreOptions options, CancellationToken cancellation)
    {
        if (options is { VersionAt: not null, Writable: true })
            throw new StoreException(name, TreePath.Root, StoreFault.Refused, "it shows the bucket as it was at an earlier time (version-at), which cannot be changed") { Advice = "write to a store without version-at" };
        options = await options.WithCredentialsAsync(name, cancellation);
        S3Service service;
        try { service = new S3Service(name, options); }
        catch (ArgumentException e) { throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, e.Message, e); }
        try
        {
            var keys = new ObjectKeys(options.Prefix);
            if (options.VersionAt is not null && await service.HasOldVersionsAsync(cancellation) == false)
                throw new StoreException(name, TreePath.Root, StoreFault.Refused, "the bucket keeps no old versions, because versioning is off");
            var marker = await S3Marker.ReadAsync(name, service, keys, options.ClientEncryption, cancellation);
            var id = $"s3-{options.Bucket}";
            var location = $"s3://{options.Bucket}/{keys.Prefix} at {options.Server}";
            if (options.VersionAt is { } at) location = string.Create(CultureInfo.InvariantCulture, $"{location}, as of {at.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z");
            var uuid = marker?.ToString() ?? (options.Writable ? options.NewId().ToString("D") : $"{StoreFacts.UnmarkedPrefix}{id}/{keys.Prefix}");
            // What is recorded of the store as it is now does not hold for an earlier time.
            if (options.VersionAt is { } moment) uuid = string.Create(CultureInfo.InvariantCulture, $"{uuid}@{moment.ToUnixTimeSeconds()}");
            return new S3Store(name, options, service, keys)
            {
                _marker = marker,
                Facts = new StoreFacts(name, "s3", uuid, id, Fidelity.Full with { HardLinks = false, Xattrs = false, Headers = true }, options.Writable && marker is null, location) { HasChanges = marker?.HasChanges == true, HasCompressed = marker?.HasCompressed == true, Division = marker?.Division },
            };
        }
        catch
        {
            service.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class =>
        _options.Writable || !StoreChecks.IsChanging(typeof(T)) ? this as T : null;

    /// <inheritdoc/>
    public bool IsInterrupted => false;

    /// <inheritdoc/>
    public ValueTask<bool> IsLockedAsync(CancellationToken cancellation) =>
        S3Lock.IsHeldAsync(_service, _keys, _options, cancellation);

    /// <inheritdoc/>
    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        var held = await S3Lock.TryTakeAsync(
            _name, _service, _keys, _options, other => ForeignLock = other.Describe(), cancellation);
        if (held is null) return null;
        try
        {
            if (Facts.MarkerIsNew)
            {
                var uuid = await S3Marker.WriteAsync(_name, _service, _keys, Guid.Parse(Facts.Uuid), _options.Time.GetUtcNow(), _options.ClientEncryption, cancellation);
                Facts = Facts with { Uuid = uuid.ToString("D") };
            }
            // The lock of a part does not keep others from the marker.
            if (_options.Part is null) await S3Marker.Of(_service, _keys).RepairAsync(_marker, cancellation);
            await _service.Unfinished.AbortOlderThanAsync(_options.UploadsKeptFor, cancellation);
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
        await S3Marker.Of(_service, _keys).RaiseAsync(version, null, cancellation);
        Facts = MarkerText.Marked(Facts, version);
    }

    /// <inheritdoc/>
    public async ValueTask DivideAsync(StoreDivision division, CancellationToken cancellation)
    {
        CheckWritable(MarkerText.Shown);
        await S3Marker.Of(_service, _keys).RaiseAsync(MarkerText.DividedVersion, division, cancellation);
        Facts = Facts with { Division = division };
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) => new S3Probe(_service, _keys, _options).LookAsync(cancellation);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _service.Dispose();
        return ValueTask.CompletedTask;
    }

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(_name, path, fault, cause);

    private PreconditionFailedException Changed(TreePath path, string cause) => new(_name, path, cause);

    private void CheckWritable(TreePath path)
    {
        StoreChecks.CheckWritable(_name, path, _options.Writable);
        _lock?.Check(path);
    }

    /// <summary>Refuses reserved names, and names that no key can represent.</summary>
    private void CheckName(TreePath path)
    {
        StoreChecks.CheckName(_name, path);
        var key = _keys.Of(path);
        if (key.StartsWith(_keys.OwnPrefix, StringComparison.Ordinal)) throw Fail(path, StoreFault.Refused, "the name is reserved: its key would be in .holdfast");
        if (System.Text.Encoding.UTF8.GetByteCount(key) >= ObjectKeys.Longest)
            throw Fail(path, StoreFault.Refused, $"the name is too long: its key would exceed {ObjectKeys.Longest} bytes");
    }

    /// <summary>Also refuses names whose key would mark a directory.</summary>
    private void CheckFileName(TreePath path)
    {
        CheckName(path);
        if (_keys.Of(path).EndsWith('/')) throw Fail(path, StoreFault.Refused, "the name ends in a slash as a key, which marks a directory: rename the file");
    }
}

/// <summary>The object with the identity of the store.</summary>
internal static class S3Marker
{
    /// <summary>The marker; null when there is none.</summary>
    public static async ValueTask<StoreMarker?> ReadAsync(string store, S3Service service, ObjectKeys keys, StoreEncryption? encryption, CancellationToken cancellation)
    {
        if (await Of(service, keys).ReadAsync(store, encryption, cancellation) is { } marker) return marker;
        // A missing marker and a missing bucket look the same here; a listing fails only without a bucket.
        await service.ListAsync(keys.OwnPrefix, "", 1, cancellation);
        return null;
    }

    /// <summary>The marker and its copy.</summary>
    public static RemoteMarker Of(S3Service service, ObjectKeys keys) => new(
        (name, token) => ReadTextAsync(service, keys.InOwn(name), token),
        async (name, content, token) => await service.PutAsync(
            keys.InOwn(name), MarkerText.Shown, content, ContentParts.Sha256(content), new Dictionary<string, string>(), null, token));

    private static async ValueTask<byte[]?> ReadTextAsync(S3Service service, string key, CancellationToken cancellation)
    {
        if (await service.OpenAsync(key, MarkerText.Shown, 0, null, cancellation) is not { } opened) return null;
        await using var content = opened.Content;
        var text = new byte[MarkerText.MaxBytes];
        var length = await content.ReadAtLeastAsync(text, text.Length, throwOnEndOfStream: false, cancellation);
        return text[..length];
    }

    /// <summary>Writes the marker, unless there is one by now.</summary>
    /// <returns>The UUID in the marker.</returns>
    public static async ValueTask<Guid> WriteAsync(string store, S3Service service, ObjectKeys keys,
        Guid uuid, DateTimeOffset now, StoreEncryption? encryption, CancellationToken cancellation)
    {
        // Not every server refuses to replace it, and it may say by now that files are compressed or kept as changes.
        if (await ReadAsync(store, service, keys, encryption, cancellation) is { } there) return there.Uuid;
        try
        {
            var content = MarkerText.Write(uuid, now, encryption);
            await service.PutAsync(keys.InOwn("marker"), MarkerText.Shown, content, ContentParts.Sha256(content), new Dictionary<string, string>(), WriteCondition.Absent, cancellation);
            return uuid;
        }
        catch (PreconditionFailedException)
        {
            return (await ReadAsync(store, service, keys, encryption, cancellation))?.Uuid ?? uuid;
        }
    }
}
