using System.Security.Cryptography;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Options of the encryption of a store; a store of any kind can be encrypted.</summary>
public sealed record EncryptedStoreOptions
{
    /// <summary>The key files, the newest first. The first key encrypts new files; the last one is the key the store was created with and encrypts names.</summary>
    public IReadOnlyList<Secret> Keys { get; init; } = [];

    /// <summary>The passphrase of the key files; null if they have none.</summary>
    public Secret? Passphrase { get; init; }

    /// <summary>Whether names are encrypted too.</summary>
    public bool Names { get; init; } = true;

    /// <summary>Whether the store is a directory of another one, which must find its files at their usual places.</summary>
    public bool IsNested { get; init; }

    /// <summary>Creates salts.</summary>
    internal RandomBytes RandomBytes { get; init; } = RandomNumberGenerator.Fill;

    /// <summary>The number of entries that are sorted in memory.</summary>
    internal int SortInMemory { get; init; } = 100_000;

    /// <summary>The directory in which larger listings are sorted, in files without a name.</summary>
    internal string SpillDirectory { get; init; } = "/tmp";

    /// <summary>The directory for the journals of large uploads; null if they are not resumed.</summary>
    internal string? Journals { get; init; }

    /// <summary>Larger files get a journal. It is the smallest part that S3 allows.</summary>
    internal long ResumedAbove { get; init; } = 5 << 20;

    /// <summary>System calls for the journals.</summary>
    internal ISystemCalls Calls { get; init; } = LinuxSystemCalls.Instance;

    /// <summary>Receives lines for the log.</summary>
    internal Action<string>? Note { get; init; }

    /// <summary>Reads the keys, in the same order.</summary>
    /// <exception cref="StoreException">One cannot be read.</exception>
    internal async ValueTask<IReadOnlyList<EncryptionKey>> ReadKeysAsync(string store, ISecretReader secrets, CancellationToken cancellation)
    {
        var keys = new List<EncryptionKey>();
        foreach (var file in Keys)
        {
            try
            {
                var text = await secrets.ReadAllAsync(file, cancellation);
                keys.Add(KeyFile.Read(text, Passphrase is { } passphrase && KeyFile.NeedsPassphrase(text) ? await secrets.ReadAsync(passphrase, cancellation) : null));
            }
            catch (SecretException e) { throw Fail(store, e.Message, e); }
            catch (EncryptionException e) { throw Fail(store, $"{file}: {e.Message}", e); }
        }
        return keys;
    }

    private static StoreException Fail(string store, string cause, Exception inner) =>
        new(store, TreePath.Root, StoreFault.Refused, $"encryption key cannot be read: {cause}. Without the key the store cannot be read or written", inner);
}
