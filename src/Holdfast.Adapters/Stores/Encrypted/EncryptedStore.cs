using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Encrypts files before they are written to an inner store of any kind, and decrypts what is read. Entries have their real names and sizes, and hashes
/// are those of the real content. docs/stores/encryption.md links to the format, and says what an attacker can see.
/// </summary>
internal sealed partial class EncryptedStore : TransformingStore
{
    private readonly IReadOnlyList<EncryptionKey> _keys;
    private readonly EncryptedStoreOptions _options;
    private readonly NameCipher? _names;
    private readonly PathCipher _paths;
    private readonly EntryCipher _entries;
    private bool _wasLocked;

    /// <summary>Creates the store.</summary>
    /// <param name="inner">The inner store, opened with the same encryption; disposed with this one.</param>
    /// <param name="keys">The keys, in the order of <see cref="EncryptedStoreOptions.Keys"/>.</param>
    /// <param name="options">Options of the encryption; null for the defaults.</param>
    public EncryptedStore(IStore inner, IReadOnlyList<EncryptionKey> keys, EncryptedStoreOptions? options = null)
        : base(inner)
    {
        (_keys, _options) = (keys, options ?? new EncryptedStoreOptions());
        _names = _options.Names ? new NameCipher(keys[^1]) : null;
        _paths = new PathCipher(
            _names,
            shortens: inner.Facts is { Kind: "local" or "sftp" } or { RefusesLongNames: true }
        );
        if (inner.Facts.LongestPath is { } longest && !_options.IsNested)
            _paths.LongNames?.LongestPath = longest;
        _entries = new EntryCipher(_paths);
    }

    // An encrypted name has only one spelling, even if the store ignores case.
    protected override StoreFacts Transform(StoreFacts facts) =>
        facts with
        {
            Fidelity = facts.Fidelity with
            {
                Xattrs = false,
                Headers = false,
                CaseSensitive = facts.Fidelity.CaseSensitive || _paths.IsOn,
            },
            HasTrustedCatalogs = true,
            Encryption = new(_keys[0].Id, _paths.IsOn, _paths.Close),
        };

    // Each of these kinds stands for many servers.
    private bool MayRefuseLongNames => Inner.Facts.Kind is "s3" or "rclone";

    /// <summary>Finds out in which form long names are stored. Called once, before anything else.</summary>
    public ValueTask LoadNamesAsync(CancellationToken cancellation) =>
        _paths.LongNames is { } names
        && (MayRefuseLongNames || !Inner.Facts.MarkerIsNew)
        && Inner.GetCapability<ISystemFileStore>() is { } files
            ? names.LoadAsync(files, cancellation)
            : ValueTask.CompletedTask;

    // The inner store cannot apply filters to encrypted names. Changes are then found by regular scans.
    protected override Type[] Unaffected => _paths.IsOn ? [] : [typeof(IWatchingStore)];

    public override async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        if (Inner.Facts.MarkerIsNew)
            await CheckOursAsync(cancellation);
        var held = await Inside<ILockingStore>().TryLockAsync(cancellation);
        _wasLocked = held is not null;
        return held;
    }

    public override async ValueTask DisposeAsync()
    {
        _names?.Dispose();
        await base.DisposeAsync();
    }

    // Directories can be stores of their own, encrypted with the same key.
    private static bool HasOwnStore(TreePath path)
    {
        for (var part = path; !part.IsRoot; part = part.Parent)
        {
            if (part.Name.SequenceEqual(".holdfast"u8))
                return true;
        }
        return false;
    }

    private StoreException Fail(TreePath path, StoreFault fault, string cause) => new(Name, path, fault, cause);

    /// <summary>Calls the inner store. Errors name the decrypted path.</summary>
    private async ValueTask<T> Do<T>(TreePath path, Func<ValueTask<T>> call)
    {
        try
        {
            return await call();
        }
        catch (StoreException e)
        {
            throw Named(e, path);
        }
    }

    private StoreException Named(StoreException e, TreePath path) =>
        EncryptedStoreErrors.Named(e, Name, path, _paths.Longest(path));

    /// <summary>Refuses <c>.holdfast</c>: encryption would change its name.</summary>
    private void CheckName(TreePath path)
    {
        if (StoreChecks.IsReserved(path))
            throw Fail(path, StoreFault.Refused, "the name .holdfast is reserved");
    }

    /// <summary>Checks a path that an entry is about to get, and records its long names.</summary>
    private async ValueTask PrepareAsync(TreePath path, CancellationToken cancellation)
    {
        CheckName(path);
        if (
            MayRefuseLongNames
            && _paths.Longest(path) > EncryptedStoreErrors.LongestName
            && _paths.LongNames is { } probed
        )
            await probed.ProbeAsync(Inside<ISystemFileStore>(), cancellation);
        if (_paths.LongNames is { } names && _paths.Close(path) is var stored && LongNames.IsIn(stored))
        {
            await names.RecordAsync(stored, this, cancellation);
            if (LongNames.IsOverflow(stored.Parent))
                await MakeOverflowAsync(stored.Parent, path, cancellation);
        }
    }

    /// <summary>
    /// A directory without a marker must be empty, or contain only files encrypted with this key (the marker may be lost). Other files would stay unencrypted.
    /// </summary>
    private async ValueTask CheckOursAsync(CancellationToken cancellation)
    {
        await foreach (var entry in Inner.ListAsync(ListRequest.Everything, cancellation))
        {
            if (entry.Path.IsRoot || entry.Kind == EntryKind.Special || HasOwnStore(entry.Path))
                continue;
            if (_paths.LongNames is { } names && !await names.ReadAsync(entry.Path, this, cancellation))
                continue;
            if (
                _paths.Open(entry.Path) is { } path
                && _entries.Open(entry, path) is { Kind: not EntryKind.Special } opened
            )
            {
                if (!opened.IsFile)
                    continue;
                await using var reader = new DecryptingReader(
                    Name,
                    await Inner.OpenReadAsync(entry, cancellation),
                    _keys,
                    there => _entries.Open(there, path)
                );
                try
                {
                    await reader.ReadAsync(new byte[EncryptionFormat.ChunkSize], cancellation);
                    return;
                }
                catch (StoreException e) when (e.InnerException is EncryptionException)
                { /* told below */
                }
            }
            throw Fail(
                TreePath.Root,
                StoreFault.Refused,
                $"there is something already that this key did not encrypt ({entry.Path}): an encrypted store begins in an empty place"
            );
        }
    }
}
