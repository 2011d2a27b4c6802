using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Secrets;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// A repository in restic's format as a store. It saves and returns contents; names and metadata are in the record, from
/// which <see cref="RepositoryHistory"/> makes snapshots.
/// </summary>
internal sealed class RepositoryStore
    : IStore,
        IStagingStore,
        IDirectoryStore,
        IMetadataStore,
        IMovingStore,
        ILockingStore
{
    private static readonly Fidelity Kept = new()
    {
        Symlinks = true,
        MtimeGrain = 1,
        CaseSensitive = true,
    };
    private readonly IStore _inner;
    private readonly RepositoryOpener _opener;
    private readonly RepositoryOptions _options;
    private readonly RepositoryHistory _history;
    private readonly Func<RepositoryKey, RepositoryConfig, Repository> _open;
    private readonly ObjectId _id;
    private readonly bool _isWritable;
    private readonly TimeProvider _time;

    private RepositoryStore(
        IStore inner,
        RepositoryFiles files,
        RepositoryOpener opener,
        ObjectId? id,
        StoreSettings settings,
        TimeProvider time
    )
    {
        (_inner, _opener, _options, _isWritable, _time) = (
            inner,
            opener,
            settings.Repository!,
            settings.Writable,
            time
        );
        _id = id ?? ObjectId.From(RandomNumberGenerator.GetBytes(ObjectId.Size));
        _open = (key, config) =>
            new Repository(files, key, config, _options.OpenIndex!(config.Id), time)
            {
                Host = _options.HostName,
                TemporaryDirectory = settings.TemporaryDirectory,
            };
        Facts = inner.Facts with
        {
            Uuid = id is null && !_isWritable ? inner.Facts.Uuid : Series.StorePrefix + $"{_id}"[..32],
            Fidelity = Kept,
            MarkerIsNew = id is null && _isWritable,
            MissingMount = id is null && _isWritable ? inner.Facts.MissingMount : null,
            IsRepository = true,
            // A run does not wait for the server.
            Server = inner.Facts.Server is { } server && !_isWritable ? server with { ReadsAhead = true } : null,
            WritersDifferBy = "'snapshot-host'",
            HasOnlyFiles = false,
            HasTrustedCatalogs = true,
        };
        _history = new RepositoryHistory(Facts, files, _options, inner.GetCapability<ICapacityStore>())
        {
            FindObstacle = token => opener.FindObstacleAsync(inner, token),
        };
    }

    public StoreFacts Facts { get; }

    /// <summary>Each flush ends a pack.</summary>
    public (int Operations, TimeSpan Age)? Batch => (10_000, TimeSpan.FromMinutes(1));

    public bool AreIndependent => true;

    public ForeignLock? ForeignLock => _history.ForeignLock;

    /// <summary>Opens the repository in a store. An empty place becomes one when it is locked.</summary>
    /// <exception cref="StoreException">The password is wrong, or the repository is damaged or too new.</exception>
    public static async ValueTask<IStore> OpenAsync(
        StoreKind kind,
        StoreSettings settings,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var inner = await kind.OpenAsync(settings with { Writable = false, Databases = null }, time, cancellation);
        try
        {
            var objects =
                inner as IObjectStore
                ?? throw Refused(settings.Name, $"stores of kind {kind.Name} cannot hold a repository");
            var files = new RepositoryFiles(settings.Name, objects, inner.Facts.Server?.Parallel);
            var password = await ReadPasswordAsync(settings, cancellation);
            var opener = new RepositoryOpener(files, password)
            {
                ReadsWithoutConfig = settings is { Writable: false, Repository.ReadsWithoutConfig: true },
            };
            var found = await opener.ReadAsync(cancellation);
            if (found is null && RepositoryOpener.FlawOf(password) is { } flaw)
                throw Refused(settings.Name, $"the password in {settings.Repository!.Password} {flaw}");
            var store = new RepositoryStore(inner, files, opener, found?.Config.Id, settings, time);
            if (found is var (key, config))
                store._history.Attach(store._open(key, config));
            return store;
        }
        catch
        {
            await inner.DisposeAsync();
            throw;
        }
    }

    // A run does not know beforehand how much room its files take.
    public T? GetCapability<T>()
        where T : class =>
        typeof(T) != typeof(ICapacityStore) ? this as T ?? _history as T
        : _isWritable ? null
        : _inner.GetCapability<T>();

    public async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (
            request.Scope.Items?.Any(item => item.Path.IsRoot) != false
            && await StatAsync(TreePath.Root, cancellation) is { } root
        )
            yield return root;
        await foreach (var row in ReadRowsAsync(request.Scope, jobs: 1, cancellation))
        {
            if (
                !row.Path.IsRoot
                && Kept.HasCopy(row.Kind)
                && request.Filters.DecideFromRoot(row.Path, row.IsDirectory).Included
            )
                yield return row.AsSeen(row.Destination);
        }
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (path.IsRoot)
            return await _inner.StatAsync(path, cancellation) ?? new Entry { Path = path, Kind = EntryKind.Directory };
        var rows = ReadRowsAsync(Scope.Of([new ScopeItem(path, false)]), _options.Jobs.Count, cancellation);
        return await rows.FirstOrDefaultAsync(cancellation) is { } row ? row.AsSeen(row.Destination) : null;
    }

    public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        _history.OpenReadAsync(expected, cancellation);

    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        var staged = await StageAsync(request, cancellation);
        await FlushAsync(cancellation);
        return await staged.PublishAsync(cancellation);
    }

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        var (wanted, writing) = (request.Wanted, _history.Writing);
        if (!wanted.IsFile)
            return new Staged(request, new Written(CopyOf(wanted, default), null, null));
        var saved = request.Content is null
            ? new SavedBlobs([], 0, ContentHash.Empty)
            : await writing.Saver.SaveAsync(request.Content, cancellation);
        return new Staged(
            request,
            new Written(CopyOf(wanted, writing.Contents.Add(saved.Blobs)) with { Size = saved.Size }, saved.Hash, null)
        );
    }

    public async ValueTask FlushAsync(CancellationToken cancellation) =>
        await _history.Writing.Writer.FlushAsync(cancellation);

    public ValueTask<Entry> MakeDirectoryAsync(Entry wanted, CancellationToken cancellation)
    {
        _ = _history.Writing;
        return new(CopyOf(wanted, default));
    }

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => default;

    public ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation) =>
        new(expected with { Path = to });

    public ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    ) => new(metadata.Parts.HasFlag(MetadataParts.Mtime) ? expected with { Mtime = metadata.Mtime } : expected);

    public ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        new(entry with { Xattrs = Xattrs.None });

    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        if (!_isWritable)
            throw new StoreException(
                Facts.Name,
                TreePath.Root,
                StoreFault.Denied,
                "the store is open for reading only"
            );
        if (!_history.Exists)
        {
            var (key, config) = await _opener.CreateAsync(_inner, _id, _time.GetUtcNow(), cancellation);
            if (config.Id != _id)
                throw new StoreException(
                    Facts.Name,
                    TreePath.Root,
                    StoreFault.Unavailable,
                    "another program has just created the repository; the next run uses it"
                );
            _history.Attach(_open(key, config));
        }
        return await _history.TryLockAsync(cancellation);
    }

    // The format has its own version.
    public ValueTask MarkAsync(int version, CancellationToken cancellation) => default;

    public async ValueTask DisposeAsync()
    {
        await using var inner = _inner;
        await _history.DisposeAsync();
    }

    private static Entry CopyOf(Entry wanted, ContentKey key) =>
        new()
        {
            Path = wanted.Path,
            Kind = wanted.Kind,
            Target = wanted.Target,
            Mtime = wanted.Mtime,
            Mode = wanted.Mode,
            Uid = wanted.Uid,
            Gid = wanted.Gid,
            Inode = key.Inode,
            Ctime = key.Ctime,
        };

    private static StoreException Refused(string store, string cause, Exception? inner = null) =>
        new(store, TreePath.Root, StoreFault.Refused, cause, inner) { IsPermanent = true };

    private static async Task<byte[]> ReadPasswordAsync(StoreSettings settings, CancellationToken cancellation)
    {
        try
        {
            var secret = settings.Repository!.Password!;
            // All but recovery sheets are read as restic does, which takes any bytes unless they are marked as UTF-16.
            if (
                secret.Place == SecretPlace.File
                && await settings.Secrets!.ReadBytesAsync(secret, cancellation)
                    is not ([0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
                        and var bytes
                && !Utf8.IsValid(bytes)
            )
                return bytes[Ascii.Trim(bytes)];
            var text = await settings.Secrets!.ReadAllAsync(secret, cancellation);
            return Encoding.UTF8.GetBytes(
                KeyFile.PasswordIn(text)
                    ?? (secret.Place == SecretPlace.Environment ? text : text.TrimStart('\uFEFF').Trim())
            );
        }
        catch (Exception e) when (e is SecretException or EncryptionException)
        {
            throw Refused(settings.Name, $"the password cannot be read: {e.Message}", e);
        }
    }

    private async IAsyncEnumerable<BaselineEntry> ReadRowsAsync(
        Scope scope,
        int jobs,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (var job in _options.Jobs.Take(jobs))
        {
            if (
                _options.State is not { } state
                || await state.Baselines.FindPairAsync(job.Name, Facts.Uuid, cancellation) is not { } pair
            )
                continue;
            await foreach (var row in state.Baselines.ReadAsync(pair, scope, cancellation))
                yield return row;
        }
    }

    private sealed record Staged(WriteRequest Request, Written Written) : IStagedWrite
    {
        public ContentHash? Hash => Written.Hash;

        public Entry? Made => null;

        public ValueTask<Written> PublishAsync(CancellationToken cancellation) => new(Written);

        public ValueTask DisposeAsync() => default;
    }
}
