using System.Text;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// A directory on an SFTP server, which needs no other software. Files are written under a temporary name in <c>.holdfast</c> and renamed
/// atomically. docs/stores/sftp.md explains the guarantees, and what differs on servers without OpenSSH's extensions.
/// </summary>
internal sealed partial class SftpStore
    : IStore, IStagingStore, IDirectoryStagingStore, IDirectoryStore, IMetadataStore, IMovingStore, ITrashStore, IDirectoryTrashStore, IVersionStore, ICapacityStore, ILockingStore, IRemoteStore, IProbingStore,
        IInterruptedStore
{
    private const uint Private = Modes.O700;
    private readonly string _name;
    private readonly SftpStoreOptions _options;
    private readonly SftpService _service;
    private readonly SftpPaths _places;
    private readonly SftpTrash _trash;
    private readonly SftpUploadQueue _uploads;
    private readonly SftpPendingSync _unsynced;
    private readonly bool _setsOpenFiles;
    private readonly Bandwidth _bandwidth;
    private readonly string _instance;
    private readonly SftpDatabases? _databases;
    private readonly SftpAcls? _acls;
    private RemoteLease? _lock;
    private StoreMarker? _marker;
    private long _temporaries;

    /// <summary>Whether the server reports free space.</summary>
    private bool ReportsSpace { get; init; }

    /// <summary>Sends the requests.</summary>
    public SftpService Service => _service;

    private SftpStore(string name, SftpStoreOptions options, SftpService service, SftpPaths places, StoreFacts facts, bool setsOpenFiles)
    {
        (_name, _options, _service, _places, Facts, _setsOpenFiles) = (name, options, service, places, facts, setsOpenFiles);
        _trash = new SftpTrash(places);
        _uploads = new SftpUploadQueue(this, service, options, facts.Fidelity.Owner);
        _unsynced = new SftpPendingSync(new ServerFlush(options.Command, places.Temporary, options.Time), EndAsync);
        _bandwidth = new Bandwidth(options.Bandwidth, options.Time);
        _instance = options.NewId().ToString("N")[..12];
        if (facts.Fidelity.Xattrs) _acls = new SftpAcls(name, places, options);
        if (options is { Writable: false, ClientEncryption: null, Databases: { } capture })
            _databases = new SftpDatabases(name, service, places, new DatabaseSender(options.Command, options.DatabaseLimits, options.Time, options.Account), capture);
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; private set; }

    /// <inheritdoc/>
    public int Parallel => _options.Parallel;

    /// <inheritdoc/>
    public ForeignLock? ForeignLock { get; private set; }

    /// <inheritdoc/>
    /// <remarks>OpenSSH leaves out files that it cannot examine.</remarks>
    public bool ListsEveryName => false;

    /// <summary>Opens a store. Only <c>.holdfast</c> is created, in a store that may be written to.</summary>
    /// <exception cref="StoreException">
    /// <see cref="StoreFault.Unavailable"/> : the server or the directory cannot be reached. <see cref="StoreFault.Denied"/>: the login failed.
    /// <see cref="StoreFault.Refused"/>: the host key is not the known one.
    /// </exception>
    public static async ValueTask<SftpStore> OpenAsync(string name, SftpStoreOptions options, CancellationToken cancellation)
    {
        options = await options.WithConnectionAsync(cancellation);
        var calls = new NetworkCalls(name, options.Rules, SftpService.Classify, options.Time, options.Random, options.Note);
        var service = new SftpService(name, new SftpPool(options.Connect!, options.Connections, options.Time, options.Account), calls, options.Time);
        try
        {
            return await service.CallAsync("open", TreePath.Root, 0, (session, _, token) => OpenAsync(name, options, service, session, token), cancellation);
        }
        catch (StoreException e)
        {
            await service.DisposeAsync();
            throw e.Fault is StoreFault.Unavailable or StoreFault.Refused or StoreFault.Denied ? e
                : e.Fault == StoreFault.NotFound ? new StoreException(name, TreePath.Root, StoreFault.Unavailable, $"directory {options.Path} does not exist on {options.Server}", e) { IsMissing = true }
                : new StoreException(name, TreePath.Root, StoreFault.Unavailable, e.Cause, e);
        }
        catch
        {
            await service.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class =>
        typeof(T) == typeof(ICapacityStore) && !ReportsSpace ? null : _options.Writable || !StoreChecks.IsChanging(typeof(T)) ? this as T : null;

    /// <inheritdoc/>
    public bool IsInterrupted => false;

    /// <inheritdoc/>
    public ValueTask<bool> IsLockedAsync(CancellationToken cancellation) =>
        new(SftpLock.IsHeldAsync(_service, _places, _options, cancellation));

    /// <inheritdoc/>
    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        await _service.CallAsync("make ready", TreePath.Root, (session, _, token) => MakeOwnAsync(session, token), cancellation);
        var held = await SftpLock.TryTakeAsync(
            _name, _service, _places, _options, other => ForeignLock = other.Describe(), cancellation);
        if (held is null) return null;
        try
        {
            await _service.CallAsync("make ready", TreePath.Root, async (session, _, token) =>
            {
                // Files an interrupted run left: no other run writes while we hold the lock.
                await SftpTrash.RemoveContentAsync(session, _places.Temporary, token);
                if (!Facts.MarkerIsNew) return;
                if (await SftpMarker.ReadAsync(_name, session, _places, _options.ClientEncryption, token) is { } there) Facts = Facts with { Uuid = there.ToString() };
                else await SftpMarker.WriteAsync(session, _places, Guid.Parse(Facts.Uuid), _options.Time.GetUtcNow(), _options.ClientEncryption, token);
            }, cancellation);
            await SftpMarker.Of(_service, _places).RepairAsync(_marker, cancellation);
            _uploads.Reset();
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
        return _lock = held;
    }

    /// <inheritdoc/>
    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation) =>
        await _service.CallAsync("ask the room of", TreePath.Root, 0, async (session, _, token) => (await session.RoomAsync(_places.Root, token))?.Room
            ?? new Capacity(0, 0, 0, 0), cancellation);

    /// <inheritdoc/>
    public async ValueTask MarkAsync(int version, CancellationToken cancellation)
    {
        CheckWritable(MarkerText.Shown);
        await SftpMarker.Of(_service, _places).RaiseAsync(version, null, cancellation);
        Facts = MarkerText.Marked(Facts, version);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) => new SftpProbe(_service, _places, _options).LookAsync(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _uploads.Dispose();
        await _unsynced.DisposeAsync();
        if (_acls is not null) await _acls.DisposeAsync();
        await _service.DisposeAsync();
    }

    private static async Task<SftpStore> OpenAsync(string name, SftpStoreOptions options, SftpService service, SftpSession session, CancellationToken cancellation)
    {
        var places = new SftpPaths(await session.RealPathAsync(Encoding.UTF8.GetBytes(options.Path), cancellation));
        if (await session.LStatAsync(places.Root, cancellation) is not { } root) throw new SftpStatusException(StatusCode.NoSuchFile, "");
        if (root.Kind != EntryKind.Directory) throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, $"{options.Path} on {options.Server} is not a directory");
        var marker = await SftpMarker.ReadAsync(name, session, places, options.ClientEncryption, cancellation);
        var location = $"sftp://{options.Server}{TreePath.Show(places.Root)}";
        var room = await session.RoomAsync(places.Root, cancellation);
        var id = $"sftp-{options.Server}-{room?.Id ?? 0:x}";
        var uuid = marker?.ToString() ?? (options.Writable ? options.NewId().ToString("D") : $"{StoreFacts.UnmarkedPrefix}{id}{TreePath.Show(places.Root)}");
        var account = options.Writable ? (await PrepareAsync(session, places, options, cancellation)).Owner : null;
        var isSuperuser = account is { Uid: 0 };
        var metadata = session.Metadata;
        var fidelity = new Fidelity
        {
            Owner = isSuperuser && metadata.KeepsModes,
            Groups = !options.Writable || isSuperuser ? null
                : metadata.NewGroup is { } group ? new HashSet<int> { (int)group } : [],
            Mode = metadata.KeepsModes,
            // Where the time of a link cannot be set, every link would look changed.
            Symlinks = session.Knows(Extensions.LSetStat),
            MtimeGrain = metadata.KeepsTimes ? SftpEntries.Grain : 0,
            CaseSensitive = true,
            Xattrs = options is { IsSource: true, Writable: false, ClientEncryption: null, Command: not null },
        };
        return new SftpStore(name, options, service, places,
            new StoreFacts(name, "sftp", uuid, id, fidelity, options.Writable && marker is null, location) { HasChanges = marker?.HasChanges == true, HasCompressed = marker?.HasCompressed == true, MayRot = true }, metadata.SetsOpenFiles) { ReportsSpace = room is not null, _marker = marker };
    }

    /// <summary>Creates <c>.holdfast</c> if it is missing, and detects which metadata the server supports.</summary>
    /// <returns>The attributes of <c>.holdfast</c>. Only the superuser can set owners, and owns new files.</returns>
    private static async ValueTask<SftpAttributes> PrepareAsync(SftpSession session, SftpPaths places, SftpStoreOptions options, CancellationToken cancellation)
    {
        var before = await session.LStatAsync(places.Own, cancellation);
        if (before is { } there) CheckDirectory(there, places.Own);
        else await session.MakeDirectoryAsync(places.Own, Private, cancellation);
        await session.Metadata.DetectAsync(session, SftpPaths.Below(places.Own, Encoding.ASCII.GetBytes($"probe-{options.NewId():N}")), cancellation);
        // The server's umask or defaults may have changed the mode.
        if (before is null) await session.SetAsync(places.Own, new SftpAttributes { Mode = Private }, cancellation);
        return await MakeAsync(session, places.Own, cancellation);
    }

    private async Task MakeOwnAsync(SftpSession session, CancellationToken cancellation)
    {
        foreach (var directory in new[] { _places.Own, _places.Temporary, _places.Trash }) await MakeAsync(session, directory, cancellation);
    }

    private static async ValueTask<SftpAttributes> MakeAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        if (await session.LStatAsync(directory, cancellation) is not { } there)
        {
            try { await session.MakeDirectoryAsync(directory, Private, cancellation); }
            catch (SftpStatusException)
            {
                // Another transfer may have made it meanwhile.
                if (await session.LStatAsync(directory, cancellation) is not { } made) throw;
                CheckDirectory(made, directory);
            }
            // The server's umask or defaults may have changed the mode.
            await session.SetAsync(directory, new SftpAttributes { Mode = Private }, cancellation);
            return await session.LStatAsync(directory, cancellation) ?? throw new SftpStatusException(StatusCode.NoSuchFile, "");
        }
        CheckDirectory(there, directory);
        if (session.Metadata.KeepsModes && (there.Mode & Modes.O777) != Private)
            throw new SftpStatusException(StatusCode.Failure, $"{TreePath.Show(directory)} is accessible to other users: set its mode to 700");
        return there;
    }

    private static void CheckDirectory(SftpAttributes there, byte[] directory)
    {
        if (there.Kind != EntryKind.Directory)
            throw new SftpStatusException(StatusCode.Failure, $"{TreePath.Show(directory)} was not created by Holdfast: check its content and remove it");
    }

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(_name, path, fault, cause);

    private PreconditionFailedException Changed(TreePath path, string cause) => new(_name, path, cause);

    private void CheckWritable(TreePath path)
    {
        StoreChecks.CheckWritable(_name, path, _options.Writable);
        _lock?.Check(path);
    }

    /// <summary>Refuses reserved names.</summary>
    private void CheckName(TreePath path) => StoreChecks.CheckName(_name, path);
}
