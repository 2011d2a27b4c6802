using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Encrypts files before they are written to an inner store of any kind, and decrypts what is read. Entries have their real names and sizes, and hashes
/// are those of the real content. docs/stores/encryption.md links to the format, and says what an attacker can see.
/// </summary>
internal sealed partial class EncryptedStore : IStore, IEncryptedStore, ILockingStore
{
    // What these do is the same for encrypted files.
    private static readonly Type[] PassedOn =
        [typeof(ICapacityStore), typeof(IRemoteStore), typeof(IProbingStore), typeof(IArchivingStore), typeof(IMarkedStore), typeof(IInterruptedStore)];

    private readonly IStore _inner;
    private readonly IReadOnlyList<EncryptionKey> _keys;
    private readonly EncryptedStoreOptions _options;
    private readonly NameCipher? _names;
    private readonly PathCipher _paths;
    private readonly EntryCipher _entries;
    private Tuple<StoreFacts, StoreFacts>? _facts;

    /// <summary>Creates the store.</summary>
    /// <param name="inner">The inner store, opened with the same encryption; disposed with this one.</param>
    /// <param name="keys">The keys, in the order of <see cref="EncryptedStoreOptions.Keys"/>.</param>
    /// <param name="options">Options of the encryption; null for the defaults.</param>
    public EncryptedStore(IStore inner, IReadOnlyList<EncryptionKey> keys, EncryptedStoreOptions? options = null)
    {
        (_inner, _keys, _options) = (inner, keys, options ?? new EncryptedStoreOptions());
        _names = _options.Names ? new NameCipher(keys[^1]) : null;
        _paths = new PathCipher(_names);
        _entries = new EntryCipher(_paths);
    }

    /// <inheritdoc/>
    public StoreFacts Facts
    {
        get
        {
            var there = _inner.Facts;
            if (_facts is { } known && ReferenceEquals(known.Item1, there)) return known.Item2;
            // An encrypted name has only one spelling, even if the store ignores case.
            var own = there with { Fidelity = there.Fidelity with { Xattrs = false, Headers = false, CaseSensitive = there.Fidelity.CaseSensitive || _paths.IsOn } };
            own = own with { HasTrustedCatalogs = true };
            _facts = Tuple.Create(there, own);
            return own;
        }
    }

    /// <inheritdoc/>
    public string Key => _keys[0].Id;

    /// <inheritdoc/>
    public bool HidesNames => _paths.IsOn;

    /// <inheritdoc/>
    public TreePath StoredPath(TreePath path) => _paths.Close(path);

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class
    {
        if (typeof(T) == typeof(IEncryptedStore)) return this as T;
        if (Array.IndexOf(PassedOn, typeof(T)) >= 0) return _inner.GetCapability<T>();
        // The inner store cannot apply filters to encrypted names. Changes are then found by regular scans.
        if (typeof(T) == typeof(IWatchingStore)) return _paths.IsOn ? null : _inner.GetCapability<T>();
        return this is T && _inner.GetCapability<T>() is not null ? this as T : null;
    }

    /// <inheritdoc/>
    public async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        if (_inner.Facts.MarkerIsNew) await CheckOursAsync(cancellation);
        return await Inside<ILockingStore>().TryLockAsync(cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _names?.Dispose();
        await _inner.DisposeAsync();
    }

    // Directories can be stores of their own, encrypted with the same key.
    private static bool HasOwnStore(TreePath path)
    {
        for (var part = path; !part.IsRoot; part = part.Parent)
        {
            if (part.Name.SequenceEqual(".holdfast"u8)) return true;
        }
        return false;
    }

    private T Inside<T>() where T : class => _inner.GetCapability<T>() ?? throw Fail(TreePath.Root, StoreFault.Refused, $"a {_inner.Facts.Kind} store is no {typeof(T).Name}");

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(_inner.Facts.Name, path, fault, cause);

    /// <summary>Calls the inner store. Errors name the decrypted path.</summary>
    private async ValueTask<T> Do<T>(TreePath path, Func<ValueTask<T>> call)
    {
        try { return await call(); }
        catch (StoreException e) { throw Named(e, path); }
    }

    private StoreException Named(StoreException e, TreePath path) => EncryptedStoreErrors.Named(e, _inner.Facts.Name, path, _paths.Longest(path));

    /// <summary>Refuses <c>.holdfast</c>: encryption would change its name.</summary>
    private void CheckName(TreePath path)
    {
        if (StoreChecks.IsReserved(path)) throw Fail(path, StoreFault.Refused, "the name .holdfast is reserved");
    }

    /// <summary>
    /// A directory without a marker must be empty, or contain only files encrypted with this key (the marker may be lost). Other files would stay unencrypted.
    /// </summary>
    private async ValueTask CheckOursAsync(CancellationToken cancellation)
    {
        await foreach (var entry in _inner.ListAsync(ListRequest.Everything, cancellation))
        {
            if (entry.Path.IsRoot || entry.Kind == EntryKind.Special || HasOwnStore(entry.Path)) continue;
            if (_paths.Open(entry.Path) is { } path && _entries.Open(entry, path) is { Kind: not EntryKind.Special } opened)
            {
                if (!opened.IsFile) continue;
                await using var reader = new DecryptingReader(_inner.Facts.Name, await _inner.OpenReadAsync(entry, cancellation), _keys, there => _entries.Open(there, path));
                try
                {
                    await reader.ReadAsync(new byte[EncryptionFormat.ChunkSize], cancellation);
                    return;
                }
                catch (StoreException e) when (e.InnerException is EncryptionException) { /* told below */ }
            }
            throw Fail(TreePath.Root, StoreFault.Refused, $"there is something already that this key did not encrypt ({entry.Path}): an encrypted store begins in an empty place");
        }
    }
}
