using System.Globalization;
using System.Net;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// A bucket, or the keys with a prefix in it, on any server with the S3 API. An object becomes visible only when it is complete, so no temporary
/// files are needed. docs/stores/s3.md explains the guarantees.
/// </summary>
internal sealed partial class S3Store
    : NetworkStore<S3StoreOptions>,
        IStore,
        IDirectoryStore,
        IMetadataStore,
        IMovingStore,
        ITrashStore,
        IDirectoryDeletingStore,
        IVersionStore,
        IProbingStore,
        IArchivingStore,
        IDividedStore,
        IInterruptedStore
{
    private readonly S3Service _service;
    private readonly ObjectKeys _keys;
    private readonly KnownDirectories _directories;
    private readonly MemoryBudget _memory;
    private readonly S3Trash _trash;
    private volatile Task? _gatewayDetection;

    private S3Store(string name, S3StoreOptions options, S3Service service, ObjectKeys keys)
        : base(name, options)
    {
        (_service, _keys) = (service, keys);
        _directories = new KnownDirectories(keys);
        _memory = new MemoryBudget(options.Memory * service.PartsAtOnce / S3Service.FewParts);
        _trash = new S3Trash(service, keys);
    }

    public bool AreIndependent => true;

    protected override StoreServer Server =>
        new(() => _service.Calls.ConcurrencyBetween(Options.Parallel, Options.MaxParallel));

    public Retrieval? Retrieval
    {
        get => _service.Retrieval;
        set => _service.Retrieval = value;
    }

    /// <summary>Sends the requests.</summary>
    internal S3Service Service => _service;

    /// <summary>Opens a store without writing. A missing marker is written when the store is first locked.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/> : the server, the bucket or the credentials cannot be used.</exception>
    public static async ValueTask<S3Store> OpenAsync(
        string name,
        S3StoreOptions options,
        CancellationToken cancellation
    )
    {
        if (options is { VersionAt: not null, Writable: true })
            throw new StoreException(
                name,
                TreePath.Root,
                StoreFault.Refused,
                "it shows the bucket as it was at an earlier time (version-at), which cannot be changed"
            )
            {
                Advice = "write to a store without version-at",
            };
        options = await options.WithCredentialsAsync(name, cancellation);
        S3Service service;
        try
        {
            service = new S3Service(name, options);
        }
        catch (ArgumentException e)
        {
            throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, e.Message, e);
        }
        try
        {
            var keys = new ObjectKeys(options.Prefix);
            if (options.VersionAt is not null && await service.HasOldVersionsAsync(cancellation) == false)
                throw new StoreException(
                    name,
                    TreePath.Root,
                    StoreFault.Refused,
                    "the bucket keeps no old versions, because versioning is off"
                );
            var marker = await S3Marker.Of(service, keys).ReadAsync(name, options.ClientEncryption, cancellation);
            var id = $"s3-{options.Bucket}";
            var location = $"s3://{options.Bucket}/{keys.Prefix} at {options.Server}";
            if (options.VersionAt is { } at)
                location = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{location}, as of {at.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z"
                );
            var store = new S3Store(name, options, service, keys);
            store.Identify(
                "s3",
                id,
                $"/{keys.Prefix}",
                location,
                Fidelity.Full with
                {
                    HardLinks = false,
                    Xattrs = false,
                    Headers = true,
                },
                marker
            );
            // What is recorded of the store as it is now does not hold for an earlier time.
            var uuid = options.VersionAt is { } moment
                ? string.Create(CultureInfo.InvariantCulture, $"{store.Facts.Uuid}@{moment.ToUnixTimeSeconds()}")
                : store.Facts.Uuid;
            // Only encryption makes names that long, and the known providers take them.
            var refuses =
                options is { ClientEncryption: not null, Endpoint: not null }
                && await service.StatusOfAsync(keys.InOwn(new string('a', 256)), cancellation)
                    == HttpStatusCode.BadRequest
                && await service.StatusOfAsync(keys.InOwn(new string('a', 255)), cancellation)
                    != HttpStatusCode.BadRequest;
            store.Facts = store.Facts with
            {
                Uuid = uuid,
                Division = marker?.Division,
                RefusesLongNames = refuses,
                LongestPath = ObjectKeys.Longest - 1 - System.Text.Encoding.UTF8.GetByteCount(keys.Prefix),
            };
            return store;
        }
        catch
        {
            service.Dispose();
            throw;
        }
    }

    public bool IsInterrupted => false;

    public ValueTask<bool> HasPartialFilesAsync(CancellationToken cancellation) =>
        _service.Unfinished.AnyAsync(cancellation);

    public async ValueTask DropPartialFilesAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        await _service.Unfinished.AbortOlderThanAsync(TimeSpan.MinValue, cancellation);
    }

    public ValueTask<bool> IsLockedAsync(CancellationToken cancellation) =>
        S3Lock.IsHeldAsync(_service, _keys, Options, cancellation);

    protected override ValueTask<RemoteLease?> TryLeaseAsync(CancellationToken cancellation) =>
        S3Lock.TryTakeAsync(Name, _service, _keys, Options, other => ForeignLock = other.Describe(), cancellation);

    protected override async ValueTask PrepareAsync(CancellationToken cancellation) =>
        await Task.WhenAll(
            PrepareMarkerAsync(cancellation),
            AbortOldUploadsAsync(cancellation),
            DetectGatewayAsync(S3Lock.NameOf(Options), cancellation)
        );

    /// <summary>Called before the key of a directory is used without a lock.</summary>
    private Task DetectGatewayAsync(CancellationToken cancellation) =>
        OpenedMarker?.Stored is null ? Task.CompletedTask : DetectGatewayAsync(RemoteMarker.Name, cancellation);

    // A server that finds one of our objects with a slash after its key does not keep such slashes.
    private Task DetectGatewayAsync(string own, CancellationToken cancellation)
    {
        var known = _gatewayDetection;
        return known is null or { IsFaulted: true } or { IsCanceled: true } ? _gatewayDetection = AskAsync() : known;

        async Task AskAsync() =>
            _keys.HasPlaceholders =
                Options.Endpoint is not null
                && await _service.StatusOfAsync(_keys.InOwn($"{own}/"), cancellation) == HttpStatusCode.OK;
    }

    private async Task PrepareMarkerAsync(CancellationToken cancellation)
    {
        byte[]? written = null;
        if (Facts.MarkerIsNew)
        {
            (var uuid, written) = await S3Marker.WriteAsync(
                Name,
                _service,
                _keys,
                Guid.Parse(Facts.Uuid),
                Options.Time.GetUtcNow(),
                Options.ClientEncryption,
                cancellation
            );
            Facts = Facts with { Uuid = uuid.ToString("D") };
        }
        // The lock of a part does not keep others from the marker.
        if (Options.Part is not null)
            return;
        var marker = S3Marker.Of(_service, _keys);
        if (written is null)
            await marker.RepairAsync(OpenedMarker, cancellation);
        else
            await marker.WriteCopyAsync(written, cancellation);
    }

    private async Task AbortOldUploadsAsync(CancellationToken cancellation)
    {
        try
        {
            await _service.Unfinished.AbortOlderThanAsync(Options.UploadsKeptFor, cancellation);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            Options.Note?.Invoke($"{Name}: unfinished uploads stay, and are paid for: {e.Cause}");
        }
    }

    protected override ValueTask RaiseMarkerAsync(int version, CancellationToken cancellation) =>
        S3Marker.Of(_service, _keys).RaiseAsync(version, null, cancellation);

    public async ValueTask DivideAsync(StoreDivision division, CancellationToken cancellation)
    {
        CheckWritable(MarkerText.Shown);
        await S3Marker.Of(_service, _keys).RaiseAsync(MarkerText.DividedVersion, division, cancellation);
        Facts = Facts with { Division = division };
    }

    // A prefix needs no object.
    public ValueTask CreateTestDirectoryAsync(string name, CancellationToken cancellation) => ValueTask.CompletedTask;

    public async ValueTask DeleteTestDirectoryAsync(string name, CancellationToken cancellation)
    {
        var prefix = _keys.InOwn($"{name}/");
        await _trash.RemoveAsync(prefix, cancellation);
        if (await _service.VersionsAsync(cancellation) != true)
            return;
        try
        {
            await new S3Protection(_service, _keys, prefix).RemoveProbeAsync(BucketLock.None, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Denied)
        {
            // A key that may not list versions leaves them to the rules of the bucket.
        }
    }

    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) =>
        new S3Probe(_service, _keys, Options).LookAsync(cancellation);

    public ValueTask DisposeAsync()
    {
        _service.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Refuses reserved names, and names that no key can represent.</summary>
    protected override void CheckName(TreePath path)
    {
        base.CheckName(path);
        var key = _keys.Of(path);
        if (key.StartsWith(_keys.OwnPrefix, StringComparison.Ordinal))
            throw Fail(path, StoreFault.Refused, "the name is reserved: its key would be in .holdfast");
        if (_keys.WithoutPlaceholder(key) != key)
            throw Fail(path, StoreFault.Refused, "the name is reserved: on this server it stands for a directory");
        if (System.Text.Encoding.UTF8.GetByteCount(key) >= ObjectKeys.Longest)
            throw Fail(
                path,
                StoreFault.Refused,
                $"the name is too long: its key would exceed {ObjectKeys.Longest} bytes"
            );
    }

    /// <summary>Also refuses names whose key would mark a directory.</summary>
    private void CheckFileName(TreePath path)
    {
        CheckName(path);
        if (_keys.Of(path).EndsWith('/'))
            throw Fail(
                path,
                StoreFault.Refused,
                "the name ends in a slash as a key, which marks a directory: rename the file"
            );
    }
}

/// <summary>The object with the identity of the store.</summary>
internal static class S3Marker
{
    /// <summary>The marker and its copy.</summary>
    public static RemoteMarker Of(S3Service service, ObjectKeys keys) =>
        new(
            (name, token) => ReadTextAsync(service, keys.InOwn(name), token),
            async (name, content, token) =>
                await service.PutAsync(
                    keys.InOwn(name),
                    MarkerText.Shown,
                    content,
                    ContentParts.Sha256(content),
                    new Dictionary<string, string>(),
                    null,
                    token
                )
        )
        {
            // A missing marker and a missing bucket look the same; a listing fails only without a bucket.
            CheckPlace = token => service.ListAsync(keys.OwnPrefix, "", 1, token),
        };

    private static async ValueTask<byte[]?> ReadTextAsync(S3Service service, string key, CancellationToken cancellation)
    {
        if (await service.OpenAsync(key, MarkerText.Shown, 0, null, cancellation) is not { } opened)
            return null;
        await using var content = opened.Content;
        var text = new byte[MarkerText.MaxBytes];
        var length = await content.ReadAtLeastAsync(text, text.Length, throwOnEndOfStream: false, cancellation);
        return text[..length];
    }

    /// <summary>Writes the marker, unless there is one by now.</summary>
    /// <returns>The UUID in the marker, and its content if this call wrote it.</returns>
    public static async ValueTask<(Guid Uuid, byte[]? Written)> WriteAsync(
        string store,
        S3Service service,
        ObjectKeys keys,
        Guid uuid,
        DateTimeOffset now,
        StoreEncryption? encryption,
        CancellationToken cancellation
    )
    {
        // Not every server refuses to replace it, and it may say by now that files are compressed or kept as changes.
        if (await Of(service, keys).ReadMissingAsync(store, encryption, cancellation) is { } there)
            return (there.Uuid, null);
        try
        {
            var content = MarkerText.Write(uuid, now, encryption);
            await service.PutAsync(
                keys.InOwn("marker"),
                MarkerText.Shown,
                content,
                ContentParts.Sha256(content),
                new Dictionary<string, string>(),
                WriteCondition.Absent,
                cancellation
            );
            return (uuid, content);
        }
        catch (PreconditionFailedException)
        {
            return ((await Of(service, keys).ReadAsync(store, encryption, cancellation))?.Uuid ?? uuid, null);
        }
    }
}
