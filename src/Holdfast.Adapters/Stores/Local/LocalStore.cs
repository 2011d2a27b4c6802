using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// A directory of this machine. All file access goes through <c>Files/</c>. Private files are in <c>.holdfast/</c> at the root.
/// Calls are completed before they return.
/// </summary>
public sealed partial class LocalStore
    : IStore, IStagingStore, IDirectoryStagingStore, IDirectoryStore, IMetadataStore, IMovingStore, ILinkingStore, ITrashStore, IDirectoryTrashStore, IVersionStore, ICapacityStore, ILockingStore, IMountStore, IProbingStore, IUnusedFileStore, IInterruptedStore, IDividedStore,
        IFormatCheckingStore
{
    private readonly LocalTree _tree;
    private readonly LocalStoreOptions _options;
    private readonly WorkAreas _areas;
    private readonly VersionChains _chains;
    private readonly MetadataKeeper _metadata;
    private readonly LocalDatabases? _databases;
    private readonly Guid _newUuid;

    private LocalStore(LocalTree tree, LocalStoreOptions options, StoreFacts facts, Guid newUuid)
    {
        (_tree, _options, Facts, _newUuid) = (tree, options, facts, newUuid);
        _areas = new WorkAreas(tree, facts.Location, options);
        _chains = new VersionChains(tree);
        _metadata = new MetadataKeeper(tree);
        _databases = options is { Writable: false, Databases: { } capture } ? new LocalDatabases(tree, capture, facts.Location) : null;
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; private set; }

    /// <inheritdoc/>
    public async ValueTask MarkAsync(int version, CancellationToken cancellation) => await Change(MarkerText.Shown, () =>
    {
        Marker.Raise(_tree, version);
        return Facts = MarkerText.Marked(Facts, version);
    }, cancellation);

    /// <inheritdoc/>
    public async ValueTask DivideAsync(StoreDivision division, CancellationToken cancellation) => await Change(MarkerText.Shown, () =>
    {
        Marker.Raise(_tree, MarkerText.DividedVersion, division);
        return Facts = Facts with { Division = division };
    }, cancellation);

    /// <inheritdoc/>
    public bool IsInterrupted
    {
        get
        {
            try { return SteppedReplacement.HasPending(_tree); }
            catch (IOException) { return false; /* what this user may not list cannot be completed either */ }
        }
    }

    /// <inheritdoc/>
    public ValueTask<bool> HasPartialFilesAsync(CancellationToken cancellation) =>
        ValueTask.FromResult(Do(TreePath.Root, () => PartialDownload.Exists(_tree), cancellation));

    /// <inheritdoc/>
    public async ValueTask DropPartialFilesAsync(CancellationToken cancellation) =>
        await Change(TreePath.Root, () =>
        {
            PartialDownload.Clean(_tree, all: true);
            return true;
        }, cancellation);

    /// <inheritdoc/>
    public ValueTask<bool> IsLockedAsync(CancellationToken cancellation) =>
        new(Do(TreePath.Root, () => StoreLock.IsHeld(_tree), cancellation));

    /// <summary>The open tree, for watchers.</summary>
    internal TreeRoot Root => _tree.Root;

    /// <summary>Opens a store. Writes nothing: a missing marker is written when the store is locked for the first time.</summary>
    /// <param name="name">Its name in the configuration.</param>
    /// <param name="path">The root directory. Links in this path are followed.</param>
    /// <param name="options">Options for opening it.</param>
    /// <exception cref="StoreException">
    /// <see cref="StoreFault.Unavailable"/> if the directory does not exist; <see cref="StoreFault.Refused"/> if
    /// <c>.holdfast</c> belongs to somebody else, the marker has a newer version, or the kernel lacks a required call.
    /// </exception>
    public static LocalStore Open(string name, string path, LocalStoreOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var calls = new RestartingCalls(options.Calls);
        var (root, traits) = OpenRoot(name, path, options.Writable ? new ReadOnlyDirectoryCalls(calls) : calls, options);
        var own = new OwnDirectory(name, path, root, traits, options);
        var descriptorReopener = default(DescriptorReopener);
        try
        {
            var fidelity = FileSystemIdentity.Fidelity(root, traits);
            // A read-only directory is made writable for each change.
            if (options.KeepsOwnAccess && fidelity.Groups is not null) fidelity = fidelity with { OwnAccess = AccessKinds.Read | AccessKinds.Enter };
            descriptorReopener = DescriptorReopener.Open(root.Calls);
            var tree = new LocalTree(name, root, traits, fidelity, own, descriptorReopener, options.Time);
            var id = FileSystemIdentity.Id(root);
            var newUuid = options.NewId();
            var marked = ReadMarker(tree, options, out var problem);
            var uuid = marked?.ToString() ?? (options.Writable ? newUuid.ToString("D") : FileSystemIdentity.Unmarked(id, path));
            var facts = new StoreFacts(name, "local", uuid, id, fidelity, options.Writable && marked is null, path)
            {
                HasChanges = marked?.HasChanges == true,
                MarkerProblem = problem,
                HasOnlyFiles = marked is null && HasOnlyFiles(root, options.IsPlainSource && problem is null),
                HasCompressed = marked?.HasCompressed == true,
                HasTrustedCatalogs = marked is not null && !own.IsForeign && IsOwnedByRoot(tree),
                Division = marked?.Division,
                Label = FileSystemIdentity.Label(root),
                MissingMount = (options.Writable || options.HoldsRepository) && marked is null ? MountPoints.FindMissing(root.Calls, root.Number) : null,
                Lineage = FileSystemIdentity.Lineage(root),
                OtherFileSystems = options.OtherDisks.Count == 0 ? [] : CheckConnected(name, path, root, id, options),
            };
            return new LocalStore(tree, options, facts, newUuid);
        }
        catch (Exception failure)
        {
            descriptorReopener?.Dispose();
            own.Dispose();
            root.Dispose();
            if (failure is PlatformNotSupportedException lack) throw new StoreException(name, TreePath.Root, StoreFault.Refused, lack.Message, lack);
            if (failure is SystemCallException call) throw Unopened(name, call.Path.IsRoot ? path : $"{path}/{call.Path}", call);
            throw;
        }
    }

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class
    {
        if (typeof(T) == typeof(ILinkingStore) && !Facts.Fidelity.HardLinks) return null;
        if (typeof(T) == typeof(IFreezingStore) && _options.Writable) return null;
        if (typeof(T) == typeof(IFormatCheckingStore) && _databases is null) return null;
        return _options.Writable || !StoreChecks.IsChanging(typeof(T)) ? this as T : null;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _areas.Dispose();
        _folders?.Dispose();
        _tree.Dispose();
        return ValueTask.CompletedTask;
    }

    // If a removable disk is not mounted, its mount point is a directory of another disk. Files written there would fill that disk, and be hidden after mounting.
    private static List<string> CheckConnected(string name, string path, TreeRoot root, string id, LocalStoreOptions options)
    {
        var others = new List<string>();
        SystemCallException.Check(root.Calls.StatX(root.Number, [], At.EmptyPath, EntryStat.Mask, out var store), "statx", TreePath.Root);
        var isMounted = (store.Attributes & StatXFlags.MountRoot) != 0;
        foreach (var place in options.OtherDisks)
        {
            var number = root.Calls.OpenAt2(At.WorkingDirectory, System.Text.Encoding.UTF8.GetBytes(place), new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec });
            if (number < 0) continue;
            using var directory = new Descriptor(root.Calls, number);
            SystemCallException.Check(root.Calls.StatX(number, [], At.EmptyPath, EntryStat.Mask, out var stat), "statx", TreePath.Root);
            var other = FileSystemIdentity.Id(root.Calls, number, stat.Device);
            var isSame = FileSystemIdentity.Whole(other) == FileSystemIdentity.Whole(id);
            // A bind mount: a directory of the same disk was mounted here on purpose.
            if (isSame && isMounted) continue;
            if (isSame)
                throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, $"{path}: no disk is mounted here, it is on the same file system as {place}; if copies belong here, remove 'removable: true'");
            others.Add(other);
        }
        return others;
    }

    private static StoreException Unopened(string name, string path, SystemCallException failure)
    {
        var isDead = failure.Error is Errno.EIO or Errno.ENXIO or Errno.ENODEV or Errno.ENOTCONN or Errno.ENOMEDIUM or Errno.EUCLEAN;
        var remedy = isDead ? "; its disk fails, was unplugged, or the program that serves it has ended: unmount it, check it, and mount it again"
            : failure.Error is Errno.ENOENT ? "; mount its disk, or create the directory if the store is new"
            : failure.Error is Errno.EACCES ? "; run Holdfast as its owner or as root" : "";
        return new StoreException(name, TreePath.Root, FaultOf(failure), $"{path}: {failure.Call}: {Errno.Describe(failure.Error)}{remedy}", failure)
        {
            IsMissing = isDead || failure.Error is Errno.ENOENT or Errno.ENOTDIR,
        };
    }

    // A directory without permission is not temporarily unavailable.
    private static StoreFault FaultOf(SystemCallException failure) => failure.Error is Errno.EACCES or Errno.EPERM ? StoreFault.Denied : StoreFault.Unavailable;

    private static (TreeRoot Root, FileSystemTraits Traits) OpenRoot(string name, string path, ISystemCalls calls, LocalStoreOptions options)
    {
        TreeRoot Open(ISystemCalls through)
        {
            var opened = TreeRoot.Open(through, System.Text.Encoding.UTF8.GetBytes(path), options.Mounts, options.MountPatience);
            opened.SavesInnerStore = options.SavesInnerStore;
            // No file can be renamed across a mount, as each change needs.
            if (options is { Mounts: MountRule.Skip, Writable: false }) opened.SelfMounts = new SelfMounts(through, opened.Number);
            return opened;
        }

        try
        {
            var root = Open(calls);
            try
            {
                var probe = new FileSystemProbe(root);
                var traits = options.Writable ? probe.Try($"probe-{options.NewId():N}")
                    : options.IsDestination ? probe.LookAtDestination() : probe.Look();
                if (!traits.IsLimited) return (root, traits);
                var variants = traits.MapsNames ? new CaseVariants(calls, root.Number) : null;
                var limited = Open(new PortableCalls(calls, root.Device, traits, variants));
                variants?.Root = limited.Number;
                root.Dispose();
                return (limited, traits);
            }
            catch
            {
                root.Dispose();
                throw;
            }
        }
        catch (SystemCallException failure)
        {
            throw Unopened(name, path, failure);
        }
        catch (PlatformNotSupportedException failure)
        {
            throw new StoreException(name, TreePath.Root, StoreFault.Refused, failure.Message, failure);
        }
    }

    // A read-only tree may contain the <c>.holdfast</c> of another service. It then has no marker for this one.
    private static StoreMarker? ReadMarker(LocalTree tree, LocalStoreOptions options, out string? problem)
    {
        problem = null;
        try
        {
            return tree.Own.TryOpen() is { } directory ? Marker.Read(tree.Name, tree.Calls, directory.Number, options) : null;
        }
        catch (Exception failure) when (!options.Writable && failure is (StoreException and not EncryptionMismatchException) or SystemCallException)
        {
            problem = failure is StoreException own ? $"{own.Path}: {own.Cause}" : failure.Message;
            return null;
        }
    }

    private static bool IsOwnedByRoot(LocalTree tree) =>
        tree.Traits is { KeepsModes: true, KeepsOwners: true, NewOwner: null }
        && EntryStat.Of(tree.Calls, tree.Own.TryOpen()!.Number, TreePath.Root, out _) is { Uid: 0 } own
        && (own.Mode & Modes.O22) == 0;

    private static bool HasOnlyFiles(TreeRoot root, bool ignoresOwn)
    {
        if (!ignoresOwn && root.Calls.StatX(root.Number, TreeNames.Own, At.SymlinkNoFollow, EntryStat.Mask, out _) != -Errno.ENOENT) return false;
        var number = root.TryOpen(TreePath.Root, OpenFlags.Directory);
        if (number < 0) return false;
        using var directory = new Descriptor(root.Calls, number);
        var reader = new DirectoryReader(root.Calls);
        reader.Begin(directory.Number);
        for (var name = reader.Next(TreePath.Root); !name.IsEmpty; name = reader.Next(TreePath.Root))
            if (!name.SequenceEqual(TreeNames.Own) && !LostAndFound.MayBe(TreePath.Trusted(name.ToArray()), null)) return true;
        return false;
    }

    private void CheckWritable(TreePath path)
    {
        StoreChecks.CheckWritable(_tree.Name, path, _options.Writable);
    }

    private T Do<T>(TreePath path, Func<T> work, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        try { return work(); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, path); }
    }

    private ValueTask<T> Change<T>(TreePath path, Func<T> work, CancellationToken cancellation)
    {
        CheckWritable(path);
        return ValueTask.FromResult(Do(path, work, cancellation));
    }
}
