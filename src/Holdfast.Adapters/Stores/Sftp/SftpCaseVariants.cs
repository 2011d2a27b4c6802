using System.IO.Hashing;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Names on a server that ignores case, such as a Mac. Of <c>README</c> and <c>readme</c> in one directory, the first
/// is stored under its own name, and the other as a variant: with <c>‛case-</c> and the hash of its name at the end.
/// Only a listing shows how a name is spelled, so each directory is listed before the first name in it is used.
/// </summary>
internal sealed class SftpCaseVariants
{
    private static readonly int EndLength = VariantOf([]).Length;
    private readonly Lock _gate = new();
    private Node _root = new();

    /// <summary>The path under which an entry is stored, once it was resolved or listed.</summary>
    public TreePath Stored(TreePath path)
    {
        if (path.IsRoot)
            return path;
        bool isVariant;
        lock (_gate)
            isVariant = Find(path.Parent, creates: false)?.Variants.Contains(NameOf(path)) == true;
        return Stored(path.Parent).Child(isVariant ? VariantOf(path.Name) : path.Name);
    }

    /// <summary>Decides how the names of a path are stored. A free name is reserved for this spelling.</summary>
    /// <param name="path">The path.</param>
    /// <param name="list">Lists a directory of the store; null if it does not exist.</param>
    public async ValueTask ResolveAsync(TreePath path, Func<TreePath, Task<List<SftpEntry>?>> list)
    {
        if (path.IsRoot)
            return;
        await ResolveAsync(path.Parent, list);
        if (TryReserve(path, null) || await list(path.Parent) is not { } listed)
            return;
        TryReserve(path, listed);
    }

    /// <summary>The name that a listed one stands for.</summary>
    public byte[] Open(TreePath directory, byte[] stored)
    {
        var name = stored.AsSpan(0, Math.Max(0, stored.Length - EndLength));
        if (name.IsEmpty || !VariantOf(name).AsSpan().SequenceEqual(stored) || !TreePath.IsValid(name))
            return stored;
        lock (_gate)
            Find(directory, creates: true)!.Variants.Add(TreePath.Trusted(name.ToArray()));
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

    // False if its directory has to be listed first.
    private bool TryReserve(TreePath path, List<SftpEntry>? listed)
    {
        lock (_gate)
        {
            var directory = Find(path.Parent, creates: true)!;
            if (directory.Spellings is null)
            {
                if (listed is null)
                    return false;
                directory.Spellings = [];
                foreach (var entry in listed.Where(entry => Open(path.Parent, entry.Name) == entry.Name))
                    directory.Spellings[Folded(entry.Name)] = XxHash64.HashToUInt64(entry.Name);
            }
            var (folded, spelling) = (Folded(path.Name), XxHash64.HashToUInt64(path.Name));
            if (!directory.Spellings.TryAdd(folded, spelling) && directory.Spellings[folded] != spelling)
                directory.Variants.Add(NameOf(path));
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

    // Names that are not text differ only by their bytes.
    private static ulong Folded(ReadOnlySpan<byte> name) =>
        XxHash64.HashToUInt64(
            System.Text.Unicode.Utf8.IsValid(name)
                ? Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(name).ToUpperInvariant())
                : name
        );

    private sealed class Node
    {
        public Dictionary<TreePath, Node> Children { get; } = [];

        public HashSet<TreePath> Variants { get; } = [];

        /// <summary>The hash of each name by that of its upper case; null until the directory was listed.</summary>
        public Dictionary<ulong, ulong>? Spellings { get; set; }
    }
}
