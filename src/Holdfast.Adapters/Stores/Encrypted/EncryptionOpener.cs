using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Opens a store with its encryption. Who writes must have configured it as it is. Who only reads needs no more than
/// the keys, in any order, also if the marker is lost.
/// </summary>
internal static class EncryptionOpener
{
    private const int MaxNamesTried = 100;

    /// <exception cref="StoreException">It cannot be opened, or not with these keys.</exception>
    public static async ValueTask<IStore> OpenAsync(
        StoreKind kind,
        StoreSettings settings,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var encrypt = settings.Encrypt;
        var keys = encrypt is null ? [] : await encrypt.ReadKeysAsync(settings.Name, settings.Secrets!, cancellation);
        var encryption = encrypt is null ? null : new StoreEncryption(keys[^1].Id, encrypt.Names);
        IStore inner;
        try
        {
            inner = await kind.OpenAsync(settings with { ClientEncryption = encryption }, time, cancellation);
        }
        catch (EncryptionMismatchException e) when (!settings.Writable && keys.Any(key => key.Id == e.Marked?.Key))
        {
            encryption = e.Marked;
            inner = await kind.OpenAsync(settings with { ClientEncryption = encryption }, time, cancellation);
        }
        try
        {
            if (!settings.IsSource && await FindUnmarkedKeyAsync(inner, cancellation) is { } used)
            {
                if (encryption is null)
                    EncryptionMismatchException.Check(settings.Name, new StoreEncryption(used, true), null);
                else if (!settings.Writable)
                    encryption = await DetectAsync(inner, keys, used, cancellation) ?? encryption;
            }
            if (encryption is null)
                return inner;
            // The last key encrypts the names.
            if (keys[^1].Id != encryption.Key)
                keys = [.. keys, keys.First(key => key.Id == encryption.Key)];
            var options = encrypt! with
            {
                Names = encryption.Names,
                SpillDirectory = settings.TemporaryDirectory,
                Journals = settings.BlockLists,
                Calls = settings.Calls,
                Note = settings.Note,
            };
            var store = new EncryptedStore(inner, keys, options);
            await store.LoadNamesAsync(cancellation);
            return store;
        }
        catch
        {
            await inner.DisposeAsync();
            throw;
        }
    }

    // The key with which a store was last written, if it has lost its marker.
    private static async ValueTask<string?> FindUnmarkedKeyAsync(IStore store, CancellationToken cancellation)
    {
        var isMarked = StoreFacts.IsMarker(store.Facts.Uuid) && !store.Facts.MarkerIsNew;
        if (isMarked || store.GetCapability<ISystemFileStore>() is not { } files)
            return null;
        try
        {
            var text = await files.ReadSystemFileAsync(WriterRecord.Folder, WriterRecord.FileName, cancellation);
            return text is null ? null : EncryptionFormat.KeyIdOf(text.Value.Span);
        }
        // The directory .holdfast is that of another user, or of another program.
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient))
        {
            return null;
        }
    }

    // A name can only be decrypted with its own key. Null if the keys are not those of the store.
    private static async ValueTask<StoreEncryption?> DetectAsync(
        IStore store,
        IReadOnlyList<EncryptionKey> keys,
        string used,
        CancellationToken cancellation
    )
    {
        var paths = await store
            .ListAsync(ListRequest.Everything, cancellation)
            .Where(entry => !entry.Path.IsRoot)
            .Select(entry => entry.Path)
            .Take(MaxNamesTried)
            .ToListAsync(cancellation);
        foreach (var key in keys)
        {
            using var names = new NameCipher(key);
            if (paths.Exists(path => names.OpenName(path.Name) is not null))
                return new StoreEncryption(key.Id, true);
        }
        return paths.Count > 0 && keys.Any(key => key.Id == used) ? new StoreEncryption(used, false) : null;
    }
}
