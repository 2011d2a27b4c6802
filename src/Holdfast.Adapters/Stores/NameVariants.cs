using System.Buffers;
using System.IO.Hashing;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>
/// Names on a server that ignores case or Unicode normalization, such as a Mac. Of <c>README</c> and <c>readme</c> in one
/// directory, the first is stored under its own name, and the other as a variant: with <c>‛case-</c> and the hash of its
/// name at the end. Only a listing shows how a name is spelled, so a directory is listed before a name in it is used.
/// </summary>
/// <param name="ignoresCase">Whether the server is known to ignore case. Otherwise only names beyond ASCII are examined.</param>
internal sealed class NameVariants(bool ignoresCase)
{
    private static readonly int EndLength = VariantOf([]).Length;
    private readonly Lock _gate = new();
    private readonly PathLocks _locks = new();
    private Node _root = new();
    private volatile bool _hasVariants;

    /// <summary>Whether the server is known to ignore case.</summary>
    public bool IgnoresCase => ignoresCase;

    /// <summary>Whether a name or path can have a variant.</summary>
    public bool MayVary(ReadOnlySpan<byte> path) => ignoresCase || !Ascii.IsValid(path);

    /// <summary>Locks a path and its other spellings, which get one place in the trash unless they go there in turn.</summary>
    public async ValueTask<IDisposable?> LockAsync(TreePath path, CancellationToken cancellation) =>
        _hasVariants ? await _locks.LockAsync(path, cancellation) : null;

    /// <summary>The path under which an entry is stored, once it was resolved or listed.</summary>
    public TreePath Stored(TreePath path)
    {
        if (path.IsRoot || !_hasVariants)
            return path;
        bool isVariant;
        lock (_gate)
            isVariant = Find(path.Parent, creates: false)?.Variants.Contains(NameOf(path)) == true;
        return Stored(path.Parent).Child(isVariant ? VariantOf(path.Name) : path.Name);
    }

    /// <summary>Decides how the names of a path are stored. A free name is reserved for this spelling.</summary>
    /// <param name="path">The path.</param>
    /// <param name="list">Lists the names in a directory of the store; null if it does not exist.</param>
    /// <param name="finds">Whether the server finds an entry by a path of the store.</param>
    public async ValueTask ResolveAsync(
        TreePath path,
        Func<TreePath, Task<IEnumerable<byte[]>?>> list,
        Func<TreePath, Task<bool>> finds
    )
    {
        if (path.IsRoot || !MayVary(path.Bytes))
            return;
        await ResolveAsync(path.Parent, list, finds);
        if (!MayVary(path.Name))
            return;
        if (await SpellingsOfAsync(path.Parent, list) is { } names && !TryDecide(path, names, null))
            TryDecide(path, names, await finds(path));
    }

    /// <summary>The name that a listed one stands for.</summary>
    public byte[] Open(TreePath directory, byte[] stored)
    {
        var name = stored.AsSpan(0, Math.Max(0, stored.Length - EndLength));
        if (name.IsEmpty || !VariantOf(name).AsSpan().SequenceEqual(stored) || !TreePath.IsValid(name))
            return stored;
        lock (_gate)
            _hasVariants |= Find(directory, creates: true)!.Variants.Add(TreePath.Trusted(name.ToArray()));
        return name.ToArray();
    }

    /// <summary>Forgets what is below a path, because a directory has got that path, or others may have written.</summary>
    public void Forget(TreePath path)
    {
        lock (_gate)
        {
            if (path.IsRoot)
                _root = new Node();
            else
                Find(path.Parent, creates: false)?.Children.Remove(NameOf(path));
        }
    }

    private async ValueTask<Spellings?> SpellingsOfAsync(
        TreePath directory,
        Func<TreePath, Task<IEnumerable<byte[]>?>> list
    )
    {
        lock (_gate)
        {
            if (Find(directory, creates: true)!.Spellings is { } known)
                return known;
        }
        if (await list(directory) is not { } listed)
            return null;
        var names = new Spellings();
        foreach (var name in listed.Where(name => Open(directory, name) == name))
            names.Add(name);
        lock (_gate)
            return Find(directory, creates: true)!.Spellings ??= names;
    }

    // False if the directory has a similar name, and only the server can tell whether that is the same one.
    private bool TryDecide(TreePath path, Spellings names, bool? isFound)
    {
        lock (_gate)
        {
            var variants = Find(path.Parent, creates: true)!.Variants;
            if (variants.Contains(NameOf(path)) || names.Has(path.Name))
                return true;
            if (isFound == true || (ignoresCase && names.HasInOtherCase(path.Name)))
                _hasVariants |= variants.Add(NameOf(path));
            else if (isFound is null && names.HasSimilar(path.Name))
                return false;
            else
                names.Add(path.Name);
            return true;
        }
    }

    private Node? Find(TreePath directory, bool creates)
    {
        if (directory.IsRoot)
            return _root;
        var children = Find(directory.Parent, creates)?.Children;
        if (creates)
            children!.TryAdd(NameOf(directory), new Node());
        return children?.GetValueOrDefault(NameOf(directory));
    }

    private static TreePath NameOf(TreePath path) => TreePath.Trusted(path.Name.ToArray());

    private static byte[] VariantOf(ReadOnlySpan<byte> name) =>
        [.. name, .. "‛case-"u8, .. Encoding.ASCII.GetBytes(Convert.ToHexStringLower(XxHash32.Hash(name)))];

    private sealed class Node
    {
        public Dictionary<TreePath, Node> Children { get; } = [];

        public HashSet<TreePath> Variants { get; } = [];

        /// <summary>The other names; null until the directory was listed.</summary>
        public Spellings? Spellings { get; set; }
    }

    // Hashes of names: as they are, in upper case, and without accents.
    private sealed class Spellings
    {
        private readonly HashSet<ulong> _hashes = [];

        public void Add(ReadOnlySpan<byte> name) => _hashes.UnionWith([Exact(name), Upper(name), Folded(name)]);

        public bool Has(ReadOnlySpan<byte> name) => _hashes.Contains(Exact(name));

        public bool HasInOtherCase(ReadOnlySpan<byte> name) => _hashes.Contains(Upper(name));

        public bool HasSimilar(ReadOnlySpan<byte> name) => _hashes.Contains(Folded(name));

        private static ulong Exact(ReadOnlySpan<byte> name) => XxHash64.HashToUInt64(name, seed: 0);

        // Names that are not text differ only by their bytes.
        private static ulong Upper(ReadOnlySpan<byte> name) =>
            XxHash64.HashToUInt64(
                System.Text.Unicode.Utf8.IsValid(name)
                    ? Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(name).ToUpperInvariant())
                    : name,
                seed: 1
            );

        private static ulong Folded(ReadOnlySpan<byte> name)
        {
            var folded = new ArrayBufferWriter<byte>();
            NameFolding.Append(name, folded);
            return XxHash64.HashToUInt64(folded.WrittenSpan, seed: 2);
        }
    }
}
