using System.Collections.Concurrent;
using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>Encrypts and decrypts paths. Caches directories, because successive paths are mostly in the same one.</summary>
/// <param name="names">Encrypts names; null if they are stored as they are.</param>
/// <param name="shortens">Whether long names are stored in their short form.</param>
internal sealed class PathCipher(NameCipher? names, bool shortens = false)
{
    private const int MaxRemembered = 20_000;
    private const int LongestSubstitute = 200;
    private readonly ConcurrentDictionary<TreePath, TreePath> _closed = new();
    private readonly ConcurrentDictionary<TreePath, TreePath?> _opened = new();
    private readonly ConcurrentDictionary<TreePath, TreePath> _substitutes = new();
    private readonly ConcurrentDictionary<TreePath, TreePath> _substituted = new();

    /// <summary>Whether names are encrypted.</summary>
    public bool IsOn => names is not null;

    /// <summary>Gives names their stored form; null if they are stored as they are.</summary>
    public LongNames? LongNames { get; } = names is null ? null : new LongNames(names, shortens);

    /// <summary>Encrypts a path.</summary>
    public TreePath Close(TreePath path)
    {
        if (names is null || path.IsRoot) return path;
        if (_substituted.TryGetValue(path, out var unnamed)) return unnamed;
        var name = LongNames!.Close(path.Name);
        var stored = CloseDirectory(path.Parent).Child(name);
        return stored.Bytes.Length <= LongNames.LongestPath || path.Parent.IsRoot ? stored : LongNames.OverflowOf(path.Parent).Child(name);
    }

    /// <summary>Decrypts a path; null if a name was not encrypted with this key.</summary>
    public TreePath? Open(TreePath path)
    {
        if (names is null || path.IsRoot) return path;
        if (_substitutes.TryGetValue(path, out var substitute)) return substitute;
        if (LongNames.IsOverflow(path)) return LongNames!.DirectoryOf(path);
        return OpenDirectory(path.Parent) is { } above && LongNames!.Open(path.Name) is { } name && IsName(name) ? above.Child(name) : null;
    }

    /// <summary>Gives substitutes to the names in a stored path that cannot be decrypted. Contents do not depend on names.</summary>
    /// <returns>The path; null if one of its names was never encrypted, like the prefix of a backup.</returns>
    public TreePath? Substitute(TreePath stored)
    {
        if (Open(stored) is { } known) return known;
        if (Substitute(stored.Parent) is not { } above) return null;
        if (Open(stored) is { } inside) return inside;
        if (!LongNames.IsIn(TreePath.Trusted(stored.Name.ToArray())) && Base32.Read(stored.Name) is not { Length: > AesSiv.Overhead }) return null;
        var path = above.Child([.. stored.Name[..Math.Min(stored.Name.Length, LongestSubstitute)], .. " (name lost)"u8]);
        (_substitutes[stored], _substituted[path]) = (path, stored);
        return path;
    }

    /// <summary>Encrypts the target of a link.</summary>
    public ReadOnlyMemory<byte> CloseTarget(ReadOnlyMemory<byte> target) => names is null ? target : names.Target(target.Span);

    /// <summary>Decrypts the target of a link; null if it was not encrypted with this key.</summary>
    public ReadOnlyMemory<byte>? OpenTarget(ReadOnlyMemory<byte> target)
    {
        if (names is null) return target;
        return names.OpenTarget(target.Span) is { } opened ? opened.AsMemory() : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>Length in bytes of the longest encrypted name in a path; 0 if long ones are shortened.</summary>
    public int Longest(TreePath path)
    {
        var longest = 0;
        foreach (var range in path.Bytes.Split((byte)'/')) longest = Math.Max(longest, path.Bytes[range].Length);
        return names is null ? longest : LongNames!.Shortens ? 0 : NameCipher.LengthOf(longest);
    }

    // Somebody with the key could have encrypted an invalid name.
    private static bool IsName(byte[] name) => !name.AsSpan().Contains((byte)'/') && name.Length > 0 && TreePath.IsValid(name);

    private TreePath CloseDirectory(TreePath path)
    {
        if (path.IsRoot) return path;
        if (_closed.TryGetValue(path, out var known)) return known;
        var made = Close(path);
        // The store may turn out to refuse long names.
        if (Longest(path) > EncryptedStoreErrors.LongestName) return made;
        if (_closed.Count >= MaxRemembered) _closed.Clear();
        return _closed[path] = made;
    }

    private TreePath? OpenDirectory(TreePath path)
    {
        if (path.IsRoot) return path;
        if (_opened.TryGetValue(path, out var known)) return known;
        var opened = Open(path);
        // A long name may become known later.
        if (opened is null) return null;
        if (_opened.Count >= MaxRemembered) _opened.Clear();
        return _opened[path] = opened;
    }
}
