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
        // An empty file is a copy that lost its content. It cannot be read, but replacing it destroys nothing.
        if (IsEmptied(there)) return opened;
        if (there.IsFile) return !there.IsSizeUnknown && EncryptionFormat.PlainSize(there.Size) is { } size ? opened with { Size = size } : Strange(opened);
        if (there.Kind == EntryKind.Symlink) return paths.OpenTarget(there.Target) is { } target ? opened with { Target = target } : Strange(opened);
        return opened;
    }

    /// <summary>Decrypts an entry of a listing; null for entries below a directory that is only reported as a whole.</summary>
    public Entry? Open(Entry there)
    {
        if (paths.Open(there.Path) is { } path) return Open(there, path);
        return paths.Open(there.Path.Parent) is { } above ? Strange(there with { Path = above.Child([.. there.Path.Name, .. " (not encrypted with this key)"u8]) }) : null;
    }

    /// <summary>Whether an encrypted entry lacks even its header.</summary>
    public static bool IsEmptied(Entry there) => there is { IsFile: true, Size: 0, IsSizeUnknown: false };

    private static Entry Strange(Entry entry) => entry with { Kind = EntryKind.Special, IsSizeUnknown = false, Target = default, Unlisted = null };
}
