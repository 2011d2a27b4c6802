using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// A folder of a remote, accessed through the remote control of rclone. The features of the remote are determined when the store is
/// opened. docs/stores/rclone.md describes the guarantees, and which remotes cannot fulfil them.
/// </summary>
internal sealed partial class RcloneStore
    : NetworkStore<RcloneStoreOptions>,
        IStore,
        IDirectoryStore,
        IMovingStore,
        ITrashStore,
        IDirectoryDeletingStore,
        IVersionStore,
        ICapacityStore,
        IProbingStore
{
    private readonly IRcloneLine _line;
    private readonly RcloneService _service;
    private readonly RcloneFeatures _features;
    private readonly RcloneDirectories _directories;
    private readonly RcloneTree _tree;
    private readonly RcloneOwnFiles _files;
    private readonly RcloneTrash _trash;
    private readonly ContentServer _server;
    private readonly Bandwidth _bandwidth;
    private readonly string _instance;
    private readonly PathLocks _names = new();
    private long _temporaries;
    private bool _reportsSpace;

    private RcloneStore(
        string name,
        RcloneStoreOptions options,
        IRcloneLine line,
        RcloneService service,
        RcloneFeatures features,
        ContentServer server
    )
        : base(name, options)
    {
        (_line, _service, _features, _server) = (line, service, features, server);
        _files = new RcloneOwnFiles(name, service, server, options.Time);
        _directories = new RcloneDirectories(service, features, _files.WriteAsync);
        _tree = new RcloneTree(service, _directories);
        _trash = new RcloneTrash(name, service, features, _directories, _tree, features.Grain);
        _bandwidth = new Bandwidth(options.Bandwidth, options.Time);
        _instance = options.NewId().ToString("N")[..12];
    }

    public bool AreIndependent => true;

    /// <summary>The client for rclone.</summary>
    public RcloneService Service => _service;

    /// <summary>Opens a store. Writes nothing: a missing marker is written when the store is locked for the first time.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/> if the program, the remote or the folder cannot be used, <see cref="StoreFault.Denied"/>
    /// if the remote refuses access.</exception>
    public static async ValueTask<RcloneStore> OpenAsync(
        string name,
        RcloneStoreOptions options,
        CancellationToken cancellation
    )
    {
        var calls = new NetworkCalls(
            name,
            options.Rules,
            RcloneErrors.Classify,
            options.Time,
            options.Random,
            options.Note
        );
        var line = options.Reach(options.Launch(name));
        var service = new RcloneService(name, options.Remote, line, calls);
        var server = options.Writable ? new ContentServer() : null;
        try
        {
            var features = await service.FeaturesAsync(cancellation);
            service.Hash = features.Hash;
            if (options.Writable)
                await service.PreventRepeatedMovesAsync(features, cancellation);
            var store = new RcloneStore(name, options, line, service, features, server!);
            await store.IdentifyAsync(cancellation);
            // rclone reports that feature for every WebDAV server.
            store._reportsSpace = features.ReportsSpace && await store.MayReportSpaceAsync(cancellation);
            return store;
        }
        catch (Exception e)
        {
            var unknown =
                e is StoreException missing && RcloneErrors.IsUnknownRemote(missing)
                    ? await UnknownRemoteAsync(service, options, cancellation)
                    : null;
            if (server is not null)
                await server.DisposeAsync();
            await line.DisposeAsync();
            if (unknown is not null)
                throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, unknown, e) { IsMissing = true };
            if (
                e is not StoreException failure
                || (
                    failure.Fault is StoreFault.Unavailable or StoreFault.Refused
                    && failure.InnerException is not RcloneException
                )
            )
                throw;
            throw new StoreException(
                name,
                TreePath.Root,
                failure.Fault == StoreFault.Denied ? StoreFault.Denied : StoreFault.Unavailable,
                $"{options.Remote} cannot be used: {failure.Cause}",
                e
            );
        }
    }

    private static async Task<string> UnknownRemoteAsync(
        RcloneService service,
        RcloneStoreOptions options,
        CancellationToken cancellation
    )
    {
        string[] names;
        try
        {
            names = await service.RemotesAsync(cancellation);
        }
        catch (StoreException)
        {
            names = [];
        }
        var file = options.ConfigFile ?? "rclone.conf";
        var known =
            names.Length == 0
                ? ""
                : $", which has {string.Join(", ", names.Order(StringComparer.Ordinal).Select(name => $"{name}:"))}";
        return $"there is no remote '{options.Remote.Split(':')[0]}' in {file}{known}; correct 'remote', or create it with: rclone config --config {ShellWord.Of(file)}";
    }

    protected override bool HasDisk => !_features.HasObjects;

    protected override bool Supports(Type capability) =>
        (capability != typeof(ICapacityStore) || _reportsSpace)
        && (capability != typeof(IMovingStore) || _features.Moves);

    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation)
    {
        var (total, free, used) = await _service.RoomAsync(cancellation);
        // A remote without a limit has as much space as needed.
        var all = total ?? (free ?? 1L << 60) + (used ?? 0);
        return new Capacity(all, Math.Clamp(free ?? all - (used ?? 0), 0, all), 0, 0);
    }

    private async Task<bool> MayReportSpaceAsync(CancellationToken cancellation)
    {
        try
        {
            return await _service.RoomAsync(cancellation) is not (null, null, null);
        }
        // Restores must work without it. CapacityAsync reports the error to callers that need the free space.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return true;
        }
    }

    protected override async ValueTask<RemoteLease?> TryLeaseAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        return await RcloneLock.TryTakeAsync(Name, _service, _files, Options, cancellation);
    }

    protected override async ValueTask PrepareAsync(CancellationToken cancellation)
    {
        // Deletes temporary files of an interrupted run. Nobody else writes while the lock is held.
        try
        {
            await _service.PurgeAsync(RclonePaths.Temporary, TreePath.Root, cancellation);
        }
        catch (StoreException e) when (e.Fault is StoreFault.Other or StoreFault.Transient)
        {
            Options.Note?.Invoke($"{Name}: temporary files stay until the next run: {e.Cause}");
        }
        _directories.Forget(RclonePaths.Temporary);
        _tree.Variants?.Forget(TreePath.Root);
        if (Facts.MarkerIsNew)
        {
            if (await ReadMarkerAsync(cancellation) is { } there)
                Facts = Facts with { Uuid = there.ToString() };
            else
                await _files.MakeAsync(
                    RclonePaths.Marker,
                    MarkerText.Write(Guid.Parse(Facts.Uuid), Options.Time.GetUtcNow(), Options.ClientEncryption),
                    _features,
                    cancellation
                );
            await DetectCaseAsync(hasMarker: true, cancellation);
        }
        await Marker.RepairAsync(OpenedMarker, cancellation);
        CloseOwnDirectory();
    }

    // Copies are created there, and a default list would override the umask of rclone.
    private void CloseOwnDirectory()
    {
        if (
            _features.LocalDirectory is not { } folder
            || !PermissionReader.HasDefaultList($"{folder}/{RclonePaths.Own}")
        )
            return;
        try
        {
            PrivateTree.Close(folder, RclonePaths.Own);
        }
        catch (SystemCallException e)
        {
            Options.Note?.Invoke($"{Name}: copies inherit a default access control list: {e.Message}");
        }
    }

    protected override ValueTask RaiseMarkerAsync(int version, CancellationToken cancellation) =>
        Marker.RaiseAsync(version, null, cancellation);

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        if (_objectServer.IsValueCreated)
            await _objectServer.Value.DisposeAsync();
        await _line.DisposeAsync();
    }

    private async ValueTask IdentifyAsync(CancellationToken cancellation)
    {
        var remote = Options.Remote;
        var marker = await ReadMarkerAsync(cancellation);
        // In a bucket, a folder exists only after something was written to it.
        if (
            marker is null
            && await _service.ListAsync("", TreePath.Root, cancellation) is null
            && !(Options.Writable && _features.HasObjects)
        )
            throw new StoreException(Name, TreePath.Root, StoreFault.Unavailable, $"there is no folder {remote}")
            {
                IsMissing = true,
            };
        Identify("rclone", $"rclone-{remote}", "", Options.Location, _features.Fidelity, marker);
        if (HasDisk)
            Facts = Facts with { FlushWait = Options.FlushWait };
        Facts = Facts with { OpenAccess = Options.Writable ? OpenAccess : null, TearsDatabases = true };
        if (Options.Writable || marker is not null)
            await DetectCaseAsync(hasMarker: marker is not null, cancellation);
    }

    private bool MayBeOpen =>
        _features.HasOtherUsers
        || (_features.LocalDirectory is { } directory && PermissionReader.HasDefaultList(directory));

    private Finding? OpenAccess =>
        (MayBeOpen || _features.IsWebDav) && Options.ClientEncryption is null
            ? new Finding(
                Finding.OpenAccess,
                // Most WebDAV servers have no other users with a login.
                MayBeOpen ? Severity.Warning : Severity.Info,
                TreePath.Root,
                "rclone sets no modes, so other users of that machine may be able to read the copies of private files",
                "close the folder with 'chmod 700' and acknowledge this, encrypt the store, or use the kind 'sftp'"
            )
            : null;

    // rclone does not know whether a server for WebDAV, FTP or SFTP ignores case.
    private async Task DetectCaseAsync(bool hasMarker, CancellationToken cancellation) =>
        _tree.Variants = new NameVariants(
            _features.IgnoresCase
                || (
                    HasDisk
                    && hasMarker
                    && await _service.LookAsync($"{RclonePaths.Own}/MARKER", TreePath.Root, cancellation) is not null
                )
        );

    private ValueTask<StoreMarker?> ReadMarkerAsync(CancellationToken cancellation) =>
        Marker.ReadAsync(Name, Options.ClientEncryption, cancellation);

    // Where a file cannot be replaced in one step, the process may have ended when the old marker was deleted.
    private RemoteMarker Marker =>
        new(
            async (name, token) =>
                await _files.ReadAsync($"{RclonePaths.Own}/{name}", token)
                ?? (name == RemoteMarker.Name ? await _files.ReadAsync($"{RclonePaths.Marker}.next", token) : null),
            (name, content, token) =>
                _files.ReplaceAsync(
                    $"{RclonePaths.Own}/{name}",
                    $"{RclonePaths.Own}/{name}.next",
                    content,
                    _features,
                    token
                )
        );

    /// <summary>Refuses reserved names.</summary>
    protected override void CheckName(TreePath path)
    {
        base.CheckName(path);
        if (!_features.HasDirectories && path.Name.SequenceEqual(".holdfast-directory"u8))
            throw Fail(
                path,
                StoreFault.Refused,
                "the name .holdfast-directory is the store's own: it keeps empty directories"
            );
    }
}
