using System.Collections.Immutable;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Reads and sets the extended attributes and the ACLs of an object that a descriptor holds.</summary>
internal sealed class XattrAccess(ISystemCalls calls)
{
    private const string Carried = "user.";
    private const int Maximum = 1 << 20;

    /// <summary>The attributes and the ACLs.</summary>
    /// <exception cref="SystemCallException">They cannot be read.</exception>
    public Xattrs Read(Descriptor held, TreePath path)
    {
        var file = held.ProcPath;
        var values = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<byte>>(StringComparer.Ordinal);
        // An access control list has a name among them too: most entries are done with after one call.
        var names = Names(file, path);
        if (names.Count == 0) return Xattrs.None;
        foreach (var name in names)
        {
            if (IsDerived(name) || Value(file, name, path) is not { } value) continue;
            if (name != Acl.Access || value.Length > Acl.MinimalLength) values[name] = value;
        }
        return Xattrs.Of(values);
    }

    // File systems make these from other metadata, or sign them for one inode.
    private static bool IsDerived(string name) =>
        (name.StartsWith("system.", StringComparison.Ordinal) && !Acl.IsName(name))
        || name.StartsWith("trusted.SGI_ACL_", StringComparison.Ordinal) || name == "security.evm";

    /// <summary>
    /// Whether a name in an open directory surely has no attributes that are carried and no ACL. One call, but by name: what is found is to be verified
    /// on the held object before it is relied on.
    /// </summary>
    public bool HasNone(int directory, ReadOnlySpan<byte> name)
    {
        Span<byte> names = stackalloc byte[256];
        var length = calls.ListXattrAt(directory, name, names);
        // Before Linux 6.13, and in sandboxes that do not know the call.
        if (length is -Errno.ENOSYS or -Errno.EPERM) length = calls.LListXattr([.. Descriptor.PathOf(directory), (byte)'/', .. name], names);
        if (length == -Errno.EOPNOTSUPP) return true;
        if (length < 0) return false;
        foreach (var range in names[..length].Split((byte)0))
        {
            if (names[range].StartsWith("user."u8) || names[range].StartsWith("system.posix_acl_"u8) || names[range].SequenceEqual("security.capability"u8)) return false;
        }
        return true;
    }

    /// <summary>Whether there is an access control list beyond the mode bits, or a directory's default one.</summary>
    public bool HasAcl(Descriptor held, bool isDirectory)
    {
        var file = held.ProcPath;
        return calls.GetXattr(file, "system.posix_acl_access"u8, []) > Acl.MinimalLength
            || (isDirectory && calls.GetXattr(file, "system.posix_acl_default"u8, []) > 4);
    }

    /// <summary>Makes the attributes in <c>user.</c> exactly these, as far as the file system can hold them.</summary>
    /// <returns>Those that are there now when it could not hold all; else null.</returns>
    /// <exception cref="SystemCallException">One could not be set or removed for another reason, such as a full disk.</exception>
    public Xattrs? Replace(Descriptor held, Xattrs wanted, TreePath path)
    {
        var file = held.ProcPath;
        foreach (var name in Names(file, path))
        {
            if (!name.StartsWith(Carried, StringComparison.Ordinal) || wanted.Values.ContainsKey(name)) continue;
            var result = AsWriter(held, () => calls.RemoveXattr(file, EscapedNames.Bytes(name)));
            if (result != -Errno.ENODATA) SystemCallException.Check(result, "removexattr", path);
        }
        var kept = wanted.Values;
        foreach (var (name, value) in wanted.Values)
        {
            if (!name.StartsWith(Carried, StringComparison.Ordinal)) continue;
            var bytes = EscapedNames.Bytes(name);
            var result = AsWriter(held, () => calls.SetXattr(file, bytes, value.AsSpan(), 0));
            if (result >= 0) continue;
            if (!CannotHold(held, -result)) throw new SystemCallException("setxattr", path, -result);
            // An older value of that name would pass for this one.
            _ = calls.RemoveXattr(file, bytes);
            kept = kept.Remove(name);
        }
        return kept.Count == wanted.Values.Count ? null : wanted with { Values = kept };
    }

    /// <summary>Makes the ACLs exactly these. If the file system cannot hold one, the object gets neither.</summary>
    /// <param name="held">The object.</param>
    /// <param name="wanted">The attributes with the ACLs.</param>
    /// <param name="mode">The mode that belongs to them.</param>
    /// <param name="isDirectory">Whether it can have a default list.</param>
    /// <param name="path">Its name, for errors.</param>
    /// <returns>Whether it has them now. If not, its mode must be limited.</returns>
    /// <exception cref="SystemCallException">One could not be set or removed for another reason, such as a full disk.</exception>
    public bool ReplaceAcls(Descriptor held, Xattrs wanted, int mode, bool isDirectory, TreePath path)
    {
        // Removing the attribute would give the mask to the owning group until the mode is set.
        // A minimal list replaces the list and the mode in one step.
        var minimal = Acl.Minimal(wanted.LimitMode(mode));
        var hasAccess = wanted.Values.TryGetValue(Acl.Access, out var access);
        var inherited = wanted.Values.GetValueOrDefault(Acl.Default);
        if ((!isDirectory || TrySet(Acl.Default, inherited.AsSpan())) && TrySet(Acl.Access, hasAccess ? access.AsSpan() : minimal))
            return true;
        if (!HasAcl(held, isDirectory)) return !wanted.ContainsAcl;
        if (isDirectory) SystemCallException.Check(Set(Acl.Default, []), "setxattr", path);
        SystemCallException.Check(Set(Acl.Access, minimal), "setxattr", path);
        return !wanted.ContainsAcl;

        // An empty value removes a list.
        int Set(string name, ReadOnlySpan<byte> value) => calls.SetXattr(held.ProcPath, EscapedNames.Bytes(name), value, 0);

        bool TrySet(string name, ReadOnlySpan<byte> value)
        {
            var result = Set(name, value);
            return result >= 0 || (CannotHold(held, -result) ? false : throw new SystemCallException("setxattr", path, -result));
        }
    }

    // Even the owner needs the permission to write to change an attribute.
    private int AsWriter(Descriptor held, Func<int> change)
    {
        const int OwnerWrites = 0b010_000_000;
        var result = change();
        if (result != -Errno.EACCES || calls.StatX(held.Number, [], At.EmptyPath, EntryStat.Mask, out var stat) < 0) return result;
        var mode = EntryStat.ModeOf(stat);
        if ((mode & OwnerWrites) != 0 || calls.Chmod(held.ProcPath, mode | OwnerWrites) < 0) return result;
        result = change();
        return Math.Min(result, calls.Chmod(held.ProcPath, mode));
    }

    // ext4 says "no space" of a value that is too large for it, and only the file system itself tells whether it is full.
    private bool CannotHold(Descriptor held, int error) => error switch
    {
        Errno.E2BIG or Errno.ERANGE or Errno.EDQUOT or Errno.EOPNOTSUPP or Errno.EPERM or Errno.EACCES or Errno.EINVAL => true,
        Errno.ENOSPC => calls.FStatFs(held.Number, out var stat) >= 0 && (long)stat.BlocksAvailable * stat.FragmentSize > Maximum,
        _ => false,
    };

    private List<string> Names(byte[] file, TreePath path)
    {
        var buffer = new byte[1024];
        int length;
        while ((length = calls.ListXattr(file, buffer)) == -Errno.ERANGE && buffer.Length < Maximum) buffer = new byte[buffer.Length * 4];
        if (length is -Errno.EOPNOTSUPP or 0) return [];
        SystemCallException.Check(length, "listxattr", path);
        var names = new List<string>();
        foreach (var range in buffer.AsSpan(0, length).Split((byte)0))
        {
            var name = buffer.AsSpan(0, length)[range];
            if (!name.IsEmpty) names.Add(EscapedNames.Text(name));
        }
        return names;
    }

    private ImmutableArray<byte>? Value(byte[] file, string name, TreePath path)
    {
        var bytes = EscapedNames.Bytes(name);
        var buffer = new byte[256];
        int length;
        while ((length = calls.GetXattr(file, bytes, buffer)) == -Errno.ERANGE && buffer.Length < Maximum) buffer = new byte[buffer.Length * 4];
        if (length == -Errno.ENODATA) return null;
        return [.. buffer.AsSpan(0, SystemCallException.Check(length, "getxattr", path))];
    }
}
