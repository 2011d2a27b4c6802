using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>Converts errors of the inner store, so that they name the decrypted path.</summary>
internal static class EncryptedStoreErrors
{
    /// <summary>The maximum length of a name on nearly all file systems, in bytes.</summary>
    public const int LongestName = 255;

    /// <summary>The error with another path. Errors of other stores, and subclasses, are returned unchanged.</summary>
    /// <param name="e">The error.</param>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">The decrypted path.</param>
    /// <param name="longest">Length in bytes of the longest encrypted name in the path.</param>
    public static StoreException Named(StoreException e, string store, TreePath path, int longest = 0)
    {
        if (e.Store != store || e.Path == path) return e;
        var cause = longest <= LongestName ? e.Cause : $"{e.Cause} (encrypted, its longest name takes {longest} bytes: a name of more than 143 bytes is too long for many servers, unless they are encrypted with names: false)";
        return e is PreconditionFailedException || e.GetType() == typeof(StoreException) ? e.As(store, path, e.Fault, cause) : e;
    }
}
