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
    : NetworkStore<SftpStoreOptions>,
        IStore,
        IStagingStore,
        IDirectoryStagingStore,
        IDirectoryStore,
        IMetadataStore,
        IMovingStore,
        ITrashStore,
        IDirectoryTrashStore,
        IVersionStore,
        ICapacityStore,
        IProbingStore,
        IFormatCheckingStore,
        IInterruptedStore
{
    private const uint Private = Modes.O700;
    private readonly SftpService _service;
    private readonly SftpPaths _places;
    private readonly SftpTrash _trash;
    private readonly SftpUploadQueue _uploads;
    private readonly SftpPendingSync _unsynced;
    private readonly bool _setsOpenFiles;
    private readonly Bandwidth _bandwidth;
    private readonly string _instance;
    private readonly SftpDatabases? _databases;
    private readonly SftpCommands? _commands;
    private readonly SftpAcls? _acls;
    private long _temporaries;
    private bool? _takesHoles;

    /// <summary>Whether the server reports free space.</summary>
    private bool ReportsSpace { get; init; }

    /// <summary>Sends the requests.</summary>
    public SftpService Service => _service;

    private SftpStore(
        string name,
        SftpStoreOptions options,
        SftpService service,
        SftpPaths places,
        Fidelity fidelity,
        bool setsOpenFiles
    )
        : base(name, options)
    {
        (_service, _places, _setsOpenFiles) = (service, places, setsOpenFiles);
        _trash = new SftpTrash(places);
        _uploads = new SftpUploadQueue(this, service, options, fidelity.Owner);
        _unsynced = new SftpPendingSync(new ServerFlush(options.Command, places.Temporary, options.Time), EndAsync);
        _bandwidth = new Bandwidth(options.Bandwidth, options.Time);
        _instance = options.NewId().ToString("N")[..12];
        if (options is { ClientEncryption: null, Command: not null })
        {
            _commands = new SftpCommands(name, places, options, NoteHiddenAcls);
            _acls = new SftpAcls(_commands, places);
        }
        if (options is { Writable: false, ClientEncryption: null, Databases: { } capture })
            _databases = new SftpDatabases(
                name,
                service,
                places,
                new DatabaseSender(options.Command, options.DatabaseLimits, options.Time, options.Account),
                capture
            );
    }

    /// <remarks>OpenSSH leaves out files that it cannot examine.</remarks>
    protected override StoreServer Server => base.Server with { ListsEveryName = false };

    /// <summary>Opens a store. Only <c>.holdfast</c> is created, in a store that may be written to.</summary>
    /// <exception cref="StoreException">
    /// <see cref="StoreFault.Unavailable"/> : the server or the directory cannot be reached. <see cref="StoreFault.Denied"/>: the login failed.
    /// <see cref="StoreFault.Refused"/>: the host key is not the known one.
    /// </exception>
    public static async ValueTask<SftpStore> OpenAsync(
        string name,
        SftpStoreOptions options,
        CancellationToken cancellation
    )
    {
        var store = await ConnectAsync(name, options, cancellation);
        return options is { IsOfBackup: true, IsSource: true, Writable: false }
            ? await store.WithDirectoriesAboveAsync(cancellation)
            : store;
    }

    private static async ValueTask<SftpStore> ConnectAsync(
        string name,
        SftpStoreOptions options,
        CancellationToken cancellation
    )
    {
        options = await options.WithConnectionAsync(name, cancellation);
        var calls = new NetworkCalls(
            name,
            options.Rules,
            SftpService.Classify,
            options.Time,
            options.Random,
            options.Note
        );
        var service = new SftpService(
            name,
            new SftpPool(options.Connect!, options.Connections, options.Time, options.Account),
            calls,
            options.Time
        );
        try
        {
            return await service.CallAsync(
                "open",
                TreePath.Root,
                0,
                (session, _, token) => OpenAsync(name, options, service, session, token),
                cancellation
            );
        }
        catch (StoreException e)
        {
            await service.DisposeAsync();
            throw e.Fault is StoreFault.Unavailable or StoreFault.Refused or StoreFault.Denied ? e
            : e.Fault == StoreFault.NotFound
                ? new StoreException(
                    name,
                    TreePath.Root,
                    StoreFault.Unavailable,
                    $"directory {options.Path} does not exist on {options.Server}",
                    e
                )
                {
                    IsMissing = true,
                }
            : new StoreException(name, TreePath.Root, StoreFault.Unavailable, e.Cause, e);
        }
        catch
        {
            await service.DisposeAsync();
            throw;
        }
    }

    protected override bool Supports(Type capability) =>
        (capability != typeof(ICapacityStore) || ReportsSpace)
        && (capability != typeof(IFormatCheckingStore) || _databases is not null);

    protected override bool HasDisk => true;

    public bool IsInterrupted => false;

    public async ValueTask<bool> HasPartialFilesAsync(CancellationToken cancellation) =>
        await _service.CallAsync(
            "list",
            TreePath.Root,
            0,
            async (session, _, token) =>
                (await SftpTrash.ListAsync(session, _places.Temporary, token)).Exists(SftpCheckpoints.IsCheckpoint),
            cancellation
        );

    public async ValueTask DropPartialFilesAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        await _service.CallAsync(
            "clear away",
            TreePath.Root,
            (session, _, token) => _checkpoints!.CleanAsync(session, all: true, token),
            cancellation
        );
    }

    public ValueTask<bool> IsLockedAsync(CancellationToken cancellation) =>
        new(SftpLock.IsHeldAsync(_service, _places, Options, cancellation));

    protected override async ValueTask<RemoteLease?> TryLeaseAsync(CancellationToken cancellation)
    {
        CheckWritable(TreePath.Root);
        return await ExplainAsync(TreePath.Root, TakeLockAsync(cancellation));
    }

    private async Task<RemoteLease?> TakeLockAsync(CancellationToken cancellation)
    {
        await _service.CallAsync(
            "make ready",
            TreePath.Root,
            (session, _, token) => MakeOwnAsync(session, token),
            cancellation
        );
        return await SftpLock.TryTakeAsync(
            Name,
            _service,
            _places,
            Options,
            other => ForeignLock = other.Describe(),
            cancellation
        );
    }

    protected override async ValueTask PrepareAsync(CancellationToken cancellation)
    {
        if (Facts.MarkerIsNew && Options is { IsSource: false, KeepsOwnAccess: true })
            await RemoveDefaultAclAsync(cancellation);
        await _service.CallAsync(
            "make ready",
            TreePath.Root,
            async (session, _, token) =>
            {
                // Files an interrupted run left: no other run writes while we hold the lock.
                await (_checkpoints ??= new(_service, _places, Options.Time)).CleanAsync(session, all: false, token);
                if (!Facts.MarkerIsNew)
                    return;
                if (await SftpMarker.ReadAsync(Name, session, _places, Options.ClientEncryption, token) is { } there)
                    Facts = Facts with { Uuid = there.ToString() };
                else
                    await SftpMarker.WriteAsync(
                        session,
                        _places,
                        Guid.Parse(Facts.Uuid),
                        Options.Time.GetUtcNow(),
                        Options.ClientEncryption,
                        token
                    );
            },
            cancellation
        );
        await SftpMarker.Of(_service, _places).RepairAsync(OpenedMarker, cancellation);
        _uploads.Reset();
        _places.Variants?.Forget(TreePath.Root);
    }

    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation) =>
        await _service.CallAsync(
            "ask the room of",
            TreePath.Root,
            0,
            async (session, _, token) =>
                (await session.RoomAsync(_places.Root, token))?.Room ?? new Capacity(0, 0, 0, 0),
            cancellation
        );

    protected override ValueTask RaiseMarkerAsync(int version, CancellationToken cancellation) =>
        SftpMarker.Of(_service, _places).RaiseAsync(version, null, cancellation);

    public async ValueTask DisposeAsync()
    {
        _uploads.Dispose();
        await _unsynced.DisposeAsync();
        if (_commands is not null)
            await _commands.DisposeAsync();
        await _service.DisposeAsync();
    }

    private static async Task<SftpStore> OpenAsync(
        string name,
        SftpStoreOptions options,
        SftpService service,
        SftpSession session,
        CancellationToken cancellation
    )
    {
        var places = new SftpPaths(await session.RealPathAsync(Encoding.UTF8.GetBytes(options.Path), cancellation));
        if (await session.LStatAsync(places.Root, cancellation) is not { } root)
            throw new SftpStatusException(StatusCode.NoSuchFile, "");
        if (root.Kind != EntryKind.Directory)
            throw new StoreException(
                name,
                TreePath.Root,
                StoreFault.Unavailable,
                $"{options.Path} on {options.Server} is not a directory"
            );
        var marker = await SftpMarker.ReadAsync(name, session, places, options.ClientEncryption, cancellation);
        var location = $"sftp://{options.Server}{TreePath.Show(places.Root)}";
        var own = options.Writable || options.IsSource ? null : session.LStatAsync(places.Own, cancellation).AsTask();
        var room = await session.RoomAsync(places.Root, cancellation);
        var id = $"sftp-{options.Server}-{room?.Id ?? 0:x}";
        var account =
            options.Writable ? (await DetectAsync(session, places, options, cancellation)).Owner
            : own is null ? null
            : (await own)?.Owner;
        // A server can also ignore only how accents are encoded, as rclone and some ZFS pools do.
        if (options.Writable || marker is not null)
            places.Variants = new NameVariants(await IgnoresCaseAsync(session, places, cancellation));
        var isSuperuser = account is { Uid: 0 };
        var metadata = session.Metadata;
        var fidelity = new Fidelity
        {
            Owner = options is { IsSource: true, Writable: false } || (isSuperuser && metadata.KeepsModes),
            Groups =
                !options.Writable || isSuperuser ? null
                : metadata.NewGroup is { } group ? new HashSet<int> { (int)group }
                : [],
            OwnAccess =
                options.KeepsOwnAccess && !isSuperuser ? AccessKinds.Read | AccessKinds.Write | AccessKinds.Enter : 0,
            Mode = metadata.KeepsModes,
            // Where the time of a link cannot be set, every link would look changed.
            Symlinks = session.Knows(Extensions.LSetStat),
            MtimeGrain = metadata.KeepsTimes ? SftpEntries.Grain : 0,
            CaseSensitive = true,
            Xattrs = options is { IsSource: true, Writable: false, ClientEncryption: null, Command: not null },
        };
        var store = new SftpStore(name, options, service, places, fidelity, metadata.SetsOpenFiles)
        {
            ReportsSpace = room is not null,
        };
        store.Identify("sftp", id, TreePath.Show(places.Root), location, fidelity, marker);
        store.Facts = store.Facts with { ListsOwners = true };
        if (options.Command is null)
            store.NoteHiddenAcls();
        return store;
    }

    private void NoteHiddenAcls()
    {
        if (Options is not { IsSource: true, Writable: false, ClientEncryption: null })
            return;
        Facts = Facts with
        {
            OpenAccess = new Finding(
                Finding.OpenAccess,
                Severity.Info,
                TreePath.Root,
                $"access control lists in {Name} are not seen without commands, so copies and restores give the group what their mask allows",
                "if its files have such lists, allow commands"
            ),
        };
    }

    private static async ValueTask<bool> IgnoresCaseAsync(
        SftpSession session,
        SftpPaths places,
        CancellationToken cancellation
    ) => await session.LStatAsync(SftpPaths.Below(places.Root, ".HoldfasT"u8), cancellation) is not null;

    /// <summary>Creates <c>.holdfast</c> if it is missing, and detects which metadata the server supports.</summary>
    /// <returns>The attributes of <c>.holdfast</c>. Only the superuser can set owners, and owns new files.</returns>
    private static async ValueTask<SftpAttributes> DetectAsync(
        SftpSession session,
        SftpPaths places,
        SftpStoreOptions options,
        CancellationToken cancellation
    )
    {
        var before = await session.LStatAsync(places.Own, cancellation);
        if (before is { } there)
            CheckDirectory(there, places.Own);
        else
            await session.MakeDirectoryAsync(places.Own, Private, cancellation);
        await session.Metadata.DetectAsync(
            session,
            SftpPaths.Below(places.Own, Encoding.ASCII.GetBytes($"probe-{options.NewId():N}")),
            cancellation
        );
        // The server's umask or defaults may have changed the mode.
        if (before is null)
            await session.SetAsync(places.Own, new SftpAttributes { Mode = Private }, cancellation);
        return await MakeAsync(session, places.Own, cancellation);
    }

    private async Task MakeOwnAsync(SftpSession session, CancellationToken cancellation)
    {
        foreach (var directory in new[] { _places.Own, _places.Temporary, _places.Trash })
            await MakeAsync(session, directory, cancellation);
    }

    private static async ValueTask<SftpAttributes> MakeAsync(
        SftpSession session,
        byte[] directory,
        CancellationToken cancellation
    )
    {
        if (await session.LStatAsync(directory, cancellation) is not { } there)
        {
            await MakeFolderAsync(session, directory, cancellation);
            // The server's umask or defaults may have changed the mode.
            await session.SetAsync(directory, new SftpAttributes { Mode = Private }, cancellation);
            return await session.LStatAsync(directory, cancellation)
                ?? throw new SftpStatusException(StatusCode.NoSuchFile, "");
        }
        CheckDirectory(there, directory);
        if (session.Metadata.KeepsModes && (there.Mode & Modes.O777) != Private)
            throw new SftpStatusException(
                StatusCode.Failure,
                $"{TreePath.Show(directory)} is accessible to other users: set its mode to 700"
            );
        return there;
    }

    private static async Task MakeFolderAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        try
        {
            await session.MakeDirectoryAsync(directory, Private, cancellation);
        }
        catch (SftpStatusException)
        {
            // Another transfer may have made it meanwhile.
            if (await session.LStatAsync(directory, cancellation) is not { } made)
                throw;
            CheckDirectory(made, directory);
        }
    }

    private static void CheckDirectory(SftpAttributes there, byte[] directory)
    {
        if (there.Kind != EntryKind.Directory)
            throw new SftpStatusException(
                StatusCode.Failure,
                $"{TreePath.Show(directory)} was not created by Holdfast: check its content and remove it"
            );
    }
}
