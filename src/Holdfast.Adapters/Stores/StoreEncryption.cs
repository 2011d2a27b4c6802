using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores;

/// <summary>The encryption of a store, as recorded in its marker.</summary>
/// <param name="Key">Id of the key the store was created with, which encrypts the names.</param>
/// <param name="Names">Whether names are encrypted too.</param>
public sealed record StoreEncryption(string Key, bool Names)
{
    /// <summary>The version of the format; a newer one is refused.</summary>
    public const int Format = 1;
}

/// <summary>The encryption of a store differs from the configuration; nothing was changed.</summary>
public sealed class EncryptionMismatchException(string store, string cause) : StoreException(store, MarkerText.Shown, StoreFault.Refused, cause)
{
    /// <summary>The encryption in the marker; null for none.</summary>
    public StoreEncryption? Marked { get; private init; }

    /// <summary>Compares the marker of a store with the configuration.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="marked">The encryption in the marker; null for none.</param>
    /// <param name="wanted">The configured encryption; null for none.</param>
    /// <exception cref="EncryptionMismatchException">They differ.</exception>
    public static void Check(string store, StoreEncryption? marked, StoreEncryption? wanted)
    {
        if (marked == wanted) return;
        throw new EncryptionMismatchException(store, (marked, wanted) switch
        {
            ({ } there, null) => $"the store is encrypted with key {there.Key}, but the configuration has no key: "
                + "set encrypt.key. Without a configuration, add '--key FILE' to 'holdfast restore --backup' or 'holdfast recover'",
            (null, _) => "the configuration says encrypt, but the store has unencrypted data: continue it without encryption, or encrypt to an empty directory or prefix",
            ({ } there, { } here) when there.Key != here.Key =>
                $"the store was created with key {there.Key}, but the configuration has {here.Key}: set that key, or add it as the last one of old-keys; of several --key options, it must be the last",
            _ => $"the store was created with {(marked!.Names ? "encrypted" : "plain")} names, but encrypt.names in the configuration says otherwise",
        })
        { Marked = marked };
    }
}
