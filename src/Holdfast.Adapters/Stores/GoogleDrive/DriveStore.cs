using System.Collections.Concurrent;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.SigningIn;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// A Google Drive, a shared drive, a folder in one of them, or all files shared with the account. Drive identifies files by id and allows several
/// files with the same name. docs/stores/google-drive.md describes how the guarantees of a store are kept. Files become visible
/// only when they are complete, so no staging is needed.
/// </summary>
internal sealed partial class DriveStore
    : NetworkStore<DriveStoreOptions>,
        IStore,
        IDirectoryStore,
        IMetadataStore,
        IMovingStore,
        ITrashStore,
        IDirectoryDeletingStore,
        ICapacityStore,
        IWatchingStore,
        IProbingStore,
        IVersionStore
{
    private readonly DriveViews.Held _held;
    private readonly DriveFormats _formats;
    private readonly DriveSystemFolder _own;
    private readonly DriveTrash _trash;
    private readonly ConcurrentQueue<string> _ids = new();
    private readonly PathLocks _names = new();

    private DriveStore(string name, DriveStoreOptions options, DriveViews.Held held, DriveSystemFolder own)
        : base(name, options)
    {
        (_held, _own) = (held, own);
        _formats = new DriveFormats(options.Exports);
        _trash = new DriveTrash(name, View, own, NewIdAsync);
    }

    public bool AreIndependent => true;

    /// <summary>The shared listing, with the connection to the server.</summary>
    internal DriveView View => _held.View;

    private DriveService Service => View.Service;

    /// <summary>Opens a store. Writes nothing: a missing marker is written when the store is locked for the first time.</summary>
    /// <exception cref="StoreException"><see cref="StoreFault.Denied"/> if a user must sign in first.</exception>
    public static async ValueTask<DriveStore> OpenAsync(
        string name,
        DriveStoreOptions options,
        CancellationToken cancellation
    )
    {
        if (options is { Writable: true, IsSharedWithMe: true })
            throw new StoreException(
                name,
                TreePath.Root,
                StoreFault.Denied,
                "what others have shared is read, never written"
            );
        if (options.Endpoint is { } endpoint)
        {
            try
            {
                options = options with { Endpoints = GoogleEndpoints.Of(endpoint) };
            }
            catch (ArgumentException e)
            {
                throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, e.Message, e);
            }
        }
        var held = await DriveViews.TakeAsync(name, options, cancellation);
        try
        {
            var place = held.View.Place;
            var account = await CheckAsync(name, held.View, options, cancellation);
            var own = new DriveSystemFolder(name, held.View, options.ClientEncryption);
            var marker = place.IsSharedWithMe ? null : await own.ReadMarkerAsync(cancellation);
            // Mode and owner are only known for files that Holdfast wrote, so they are only compared in stores with a marker.
            var isOurs = options.Writable || marker is not null;
            var fidelity = Fidelity.Full with
            {
                HardLinks = false,
                Xattrs = false,
                Owner = isOurs,
                Mode = isOurs,
                MtimeGrain = isOurs ? 1 : 1_000_000,
            };
            var store = new DriveStore(name, options, held, own);
            store.Identify("google-drive", $"google-drive-{place.RootNode.Id}", "", options.Location, fidelity, marker);
            store.Facts = store.Facts with { Account = account };
            return store;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    public async ValueTask<Capacity> CapacityAsync(CancellationToken cancellation)
    {
        var (_, limit, used) = await Service.AboutAsync(cancellation);
        // Without a limit, and on shared drives, there is as much space as needed.
        var total = View.Place.Drive is null && limit is { } bytes ? bytes : 1L << 60;
        return new Capacity(total, Math.Max(0, total - used), 0, 0);
    }

    public async ValueTask<IStoreWatcher> WatchAsync(FilterSet filters, CancellationToken cancellation)
    {
        await View.TakeAsync(null, cancellation);
        var watcher = new DriveWatcher(View, filters, Options);
        View.Add(watcher);
        return watcher;
    }

    protected override ValueTask RaiseMarkerAsync(int version, CancellationToken cancellation) =>
        _own.RaiseMarkerAsync(version, cancellation);

    protected override ValueTask<RemoteLease?> TryLeaseAsync(CancellationToken cancellation) =>
        DriveLock.TryTakeAsync(Name, View, _own, Options, cancellation);

    protected override async ValueTask PrepareAsync(CancellationToken cancellation)
    {
        if (Facts.MarkerIsNew)
        {
            var uuid = await _own.WriteMarkerAsync(Guid.Parse(Facts.Uuid), Options.Time.GetUtcNow(), cancellation);
            Facts = Facts with { Uuid = uuid.ToString("D") };
        }
    }

    public ValueTask DisposeAsync()
    {
        _held.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Checks that the root exists and the account is the expected one, and returns the account.</summary>
    private static async Task<string> CheckAsync(
        string name,
        DriveView view,
        DriveStoreOptions options,
        CancellationToken cancellation
    )
    {
        if (!view.Place.IsSharedWithMe && !view.Place.IsRootHidden)
        {
            try
            {
                await view.Service.GetAsync(view.Place.RootNode.Id, TreePath.Root, cancellation);
            }
            catch (StoreException e) when (e.Fault == StoreFault.NotFound)
            {
                throw new StoreException(
                    name,
                    TreePath.Root,
                    StoreFault.Unavailable,
                    "its root folder was deleted, or the account has lost access to it",
                    e
                );
            }
        }
        var account = view.Account ??= (await view.Service.AboutAsync(cancellation)).Account;
        if (
            options.Account is { } wanted
            && account.Length > 0
            && !string.Equals(account, wanted, StringComparison.OrdinalIgnoreCase)
        )
            throw new StoreException(
                name,
                TreePath.Root,
                StoreFault.Denied,
                $"signed in is {account} and not {wanted}; sign in with: holdfast login google {name}"
            );
        return account;
    }

    private async ValueTask<string> NewIdAsync(CancellationToken cancellation)
    {
        string? id;
        while (!_ids.TryDequeue(out id))
            foreach (var fresh in await Service.IdsAsync(100, cancellation))
                _ids.Enqueue(fresh);
        return id;
    }
}
