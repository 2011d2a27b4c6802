using Holdfast.Adapters.Dumps;
using Holdfast.Adapters.Restic;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Compressed;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Adapters.Stores.GoogleDrive;
using Holdfast.Adapters.Stores.Incremental;
using Holdfast.Adapters.Stores.Joined;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Adapters.Stores.Peer;
using Holdfast.Adapters.Stores.Rclone;
using Holdfast.Adapters.Stores.Rest;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters;

/// <summary>The list of store kinds.</summary>
public static class StoreCatalog
{
    /// <summary>Creates what recognizes a file in an archive by the hash that its server computed.</summary>
    public static IContentFingerprint Fingerprint() => new ObjectFingerprint(ObjectMetadata.NumberOf);

    /// <summary>All kinds of stores, in the order in which they are listed.</summary>
    public static IReadOnlyList<StoreKind> Kinds { get; } = [new LocalKind(), new MemoryKind(), new S3Kind(), new SftpKind(), new GoogleDriveKind(), new RcloneKind(),
        new RestKind(), new DatabaseKind(DatabaseEngine.Postgres), new DatabaseKind(DatabaseEngine.MySql), new CommandKind()];

    /// <summary>The kind with a name, or null.</summary>
    public static StoreKind? Find(string name) => Kinds.FirstOrDefault(kind => kind.Name == name);

    /// <summary>How many requests a store needs for what a run does; null for kinds whose requests are not counted.</summary>
    /// <param name="kind">Name of the kind.</param>
    /// <param name="options">The options of the store; null for the defaults.</param>
    public static IRequestTable? Requests(string kind, NetworkStoreOptions? options = null) =>
        Find(kind) is { } found && (options ?? found.Defaults) is { } known ? found.CountRequests(known) : null;

    /// <summary>Opens a store.</summary>
    /// <exception cref="ArgumentException">The kind is unknown.</exception>
    /// <exception cref="StoreException">The store could not be opened.</exception>
    public static async ValueTask<IStore> OpenAsync(StoreSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (settings.Open is { } injected) return injected(settings);
        var kind = Find(settings.Kind) ?? throw new ArgumentException(
            $"store '{settings.Name}': unknown kind '{settings.Kind}', expected one of {string.Join(", ", Kinds.Select(known => known.Name))}", nameof(settings));
        if (settings.Repository is not null) return await RepositoryStore.OpenAsync(kind, settings, time, cancellation);
        var store = await EncryptionOpener.OpenAsync(kind, settings, time, cancellation);
        if (settings.WholeEvery is not null || store.Facts.HasChanges || await HasUnmarkedChainsAsync(store, settings, cancellation))
        {
            var lists = new BlockLists(settings.Calls, settings.BlockLists, settings.Note);
            var options = new IncrementalOptions { WholeEvery = settings.WholeEvery, SpillDirectory = settings.TemporaryDirectory };
            store = new IncrementalStore(store, lists, time, options with { MinSize = settings.MinDeltaSize ?? options.MinSize }, settings.Note);
        }
        return settings.Compresses || store.Facts.HasCompressed ? new CompressedStore(store, settings.Compresses, settings.TemporaryDirectory) : store;
    }

    // Sources have no markers of their own, and are not asked.
    private static async ValueTask<bool> HasUnmarkedChainsAsync(IStore store, StoreSettings settings, CancellationToken cancellation)
    {
        try { return !settings.IsSource && await ChainFiles.AreUnmarkedAsync(store, cancellation); }
        // An account without access to .holdfast can still read plain files.
        catch (StoreException e) when (e.Fault == StoreFault.Denied) { return false; }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates an empty, private store in memory.</summary>
    public static IStore CreateInMemory(string name, TimeProvider time) => new MemoryStore(name, new MemoryDisk(name, time));

    /// <summary>The content of a file in memory, to be written to a store.</summary>
    public static IContentReader ContentOf(byte[] content, TreePath path) => new InMemoryContent(content, path);

    /// <summary>The server behind a store of kind <c>postgres</c> or <c>mysql</c>; null for other stores.</summary>
    public static DatabaseServer? ServerOf(IStore store) => store.GetCapability<DumpStore>()?.Source as DatabaseServer;

    /// <summary>Opens a tree of another node of the cluster, for reading alone.</summary>
    /// <exception cref="StoreException">The node cannot be reached, or does not have the tree.</exception>
    public static async ValueTask<IStore> OpenPeerAsync(PeerStoreOptions options, CancellationToken cancellation) => await PeerStore.OpenAsync(options, cancellation);

    /// <summary>Opens the stores of a list as one tree; the caller disposes it.</summary>
    /// <param name="name">The name of the list.</param>
    /// <param name="location">Where its stores are, for people.</param>
    /// <param name="open">Opens one of them.</param>
    public static ValueTask<IStore> JoinAsync(string name, string location, Func<string, ValueTask<IStore>> open) =>
        JoinedStore.OpenAsync(name, location, open);
}
