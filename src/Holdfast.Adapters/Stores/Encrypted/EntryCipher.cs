using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>Encrypts and decrypts entries.</summary>
internal sealed class EntryCipher(PathCipher paths)
{
    /// <summary>Encrypts an entry.</summary>
    public Entry Close(Entry plain) => plain with
    {
        Path = paths.Close(plain.Path),
        Size = plain.IsFile ? EncryptionFormat.EncryptedSize(plain.Size) : plain.Size,
        IsSizeUnknown = false,
        Allocated = -1,
        Target = plain.Kind == EntryKind.Symlink ? paths.CloseTarget(plain.Target) : plain.Target,
        Headers = "",
        Xattrs = null,
    };

    /// <summary>Decrypts an entry. One that was not encrypted with these keys is returned as a special file, which is never changed.</summary>
    /// <param name="there">The encrypted entry.</param>
    /// <param name="path">Its decrypted path.</param>
    public Entry Open(Entry there, TreePath path)
    {
        var opened = there with { Path = path, Allocated = -1, Headers = "", Xattrs = null };
        // A file of an impossible size counts as a copy that has lost its content: it cannot be read, but can be replaced.
        if (there.IsFile) return there.IsSizeUnknown ? Strange(opened) : opened with { Size = EncryptionFormat.PlainSize(there.Size) ?? 0 };
        if (there.Kind == EntryKind.Symlink) return paths.OpenTarget(there.Target) is { } target ? opened with { Target = target } : Strange(opened);
        return opened;
    }

    /// <summary>Decrypts an entry of a listing; null for entries below a directory that is only reported as a whole.</summary>
    public Entry? Open(Entry there)
    {
        if (paths.Open(there.Path) is { } path) return Open(there, path);
        return paths.Open(there.Path.Parent) is { } above ? Strange(there with { Path = above.Child([.. there.Path.Name, .. " (not encrypted with this key)"u8]) }) : null;
    }

    /// <summary>Whether a file has a size that no encrypted content has.</summary>
    public static bool IsMalformed(Entry there) => there is { IsFile: true, IsSizeUnknown: false } && EncryptionFormat.PlainSize(there.Size) is null;

    private static Entry Strange(Entry entry) => entry with { Kind = EntryKind.Special, IsSizeUnknown = false, Target = default, Unlisted = null };
}
