using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files.Portable;

/// <summary>
/// Names on file systems that ignore case. Of <c>README</c> and <c>readme</c> in one directory, the first is stored under its own name and the other one as
/// <c>readme‛case</c>. Digits behind it tell which letters are upper case. The names with such variants are listed in a file of the store, so that
/// only these are looked for under two names.
/// </summary>
internal sealed class CaseVariants
{
    /// <summary>Name of the file with the list. Where it exists, names are stored as <see cref="PortableNames"/>.</summary>
    public static ReadOnlySpan<byte> FileName => ".holdfast/portable-names"u8;

    private const int MaxList = 16 << 20;
    private readonly Lock _lock = new();
    private readonly ISystemCalls _calls;
    private volatile HashSet<string> _names = [];
    private long _length;

    /// <summary>Reads the list of a store.</summary>
    /// <param name="calls">The kernel.</param>
    /// <param name="root">The open root of the store.</param>
    public CaseVariants(ISystemCalls calls, int root)
    {
        (_calls, Root) = (calls, root);
        var number = calls.OpenAt2(root, FileName, new OpenHow { Flags = OpenFlags.NoFollow | OpenFlags.CloseOnExec | OpenFlags.NonBlocking, Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks });
        if (number < 0) return;
        using var file = new Descriptor(calls, number);
        var content = new MemoryStream();
        var buffer = new byte[4096];
        for (int read; content.Length < MaxList && (read = SystemCallException.Check(calls.PRead(number, buffer, content.Length), "pread", TreePath.Root)) > 0;) content.Write(buffer, 0, read);
        _length = content.Length;
        _names = [.. Encoding.UTF8.GetString(content.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }

    /// <summary>Number of the open root of the store.</summary>
    public int Root { get; set; }

    /// <summary>A path with the names under which its parts are stored.</summary>
    public ReadOnlySpan<byte> Resolve(int directory, ReadOnlySpan<byte> path)
    {
        if (_names.Count == 0) return path;
        byte[] resolved = [];
        foreach (var range in path.Split((byte)'/'))
        {
            var name = path[range];
            byte[] plain = range.Start.Value == 0 ? name.ToArray() : [.. resolved, (byte)'/', .. name];
            resolved = plain;
            if (!_names.Contains(Encoding.UTF8.GetString(name))) continue;
            // The list is of the whole store, so in this directory the name can be an ordinary one, also of a link.
            var isLast = range.End.GetOffset(path.Length) == path.Length;
            var isPlain = !HasVariant(directory, plain, name)
                && (IsStored(directory, plain) || (isLast && IsStored(directory, [.. plain, .. PortableNames.LinkEnd])));
            if (!isPlain) resolved = [.. plain, .. EndOf(name)];
        }
        return resolved;
    }

    /// <summary>
    /// Whether a stored name is that of a link which has a variant beside it, or an original one beside its portable form.
    /// Earlier versions missed such an entry, and stored its name again. That is the newer one.
    /// </summary>
    public bool IsSuperseded(int directory, ReadOnlySpan<byte> stored)
    {
        var portable = PortableNames.EncodePath(PortableNames.Decode(stored, out _));
        if (!stored.StartsWith(portable) && Exists(directory, portable)) return true;
        if (_names.Count == 0 || !stored.EndsWith(PortableNames.LinkEnd)) return false;
        var name = stored[..^PortableNames.LinkEnd.Length];
        return _names.Contains(Encoding.UTF8.GetString(name)) && HasVariant(directory, name, name);
    }

    /// <summary>Deletes the link that a variant supersedes. It would reappear when the variant is removed.</summary>
    /// <param name="directory">An open directory.</param>
    /// <param name="path">A path below it, before it is resolved.</param>
    /// <returns>Zero or the negative error number.</returns>
    public int RemoveSuperseded(int directory, ReadOnlySpan<byte> path)
    {
        if (_names.Count == 0) return 0;
        var name = path[(path.LastIndexOf((byte)'/') + 1)..];
        if (!_names.Contains(Encoding.UTF8.GetString(name))) return 0;
        byte[] plain = [.. Resolve(directory, path[..^name.Length]), .. name];
        byte[] link = [.. plain, .. PortableNames.LinkEnd];
        return HasVariant(directory, plain, name) && IsStored(directory, link) ? _calls.UnlinkAt(directory, link, 0) : 0;
    }

    /// <summary>The name under which a new entry is stored whose own name is taken; null if an entry with exactly this name exists.</summary>
    /// <exception cref="SystemCallException">The list could not be written.</exception>
    public byte[]? Avoid(int directory, ReadOnlySpan<byte> path)
    {
        if (IsStored(directory, path)) return null;
        var isLink = path.EndsWith(PortableNames.LinkEnd);
        if (isLink) path = path[..^PortableNames.LinkEnd.Length];
        var name = path[(path.LastIndexOf((byte)'/') + 1)..];
        Add(Encoding.UTF8.GetString(name));
        byte[] variant = [.. path, .. EndOf(name), .. isLink ? PortableNames.LinkEnd : []];
        return Exists(directory, variant) ? null : variant;
    }

    /// <summary>Whether a name exists with exactly this spelling.</summary>
    public bool IsStored(int directory, ReadOnlySpan<byte> path)
    {
        if (!Exists(directory, path)) return false;
        var name = path[(path.LastIndexOf((byte)'/') + 1)..];
        return Has(directory, path[..^name.Length], name);
    }

    /// <summary>What follows the name of a variant.</summary>
    private static byte[] EndOf(ReadOnlySpan<byte> name)
    {
        var bits = new StringBuilder();
        var digit = 0;
        var place = 0;
        foreach (var rune in Encoding.UTF8.GetString(name).EnumerateRunes())
        {
            if (Rune.IsUpper(rune)) digit |= 1 << (place % 4);
            if (++place % 4 != 0) continue;
            bits.Append(digit.ToString("X", CultureInfo.InvariantCulture));
            digit = 0;
        }
        if (place % 4 != 0) bits.Append(digit.ToString("X", CultureInfo.InvariantCulture));
        return [.. PortableNames.CaseEnd, .. Encoding.ASCII.GetBytes(bits.ToString().TrimEnd('0'))];
    }

    private bool HasVariant(int directory, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> name)
    {
        byte[] variant = [.. plain, .. EndOf(name)];
        return Exists(directory, variant) || Exists(directory, [.. variant, .. PortableNames.LinkEnd]);
    }

    private bool Exists(int directory, ReadOnlySpan<byte> path) => _calls.StatX(directory, path, At.SymlinkNoFollow, EntryStat.Mask, out _) >= 0;

    private bool Has(int directory, ReadOnlySpan<byte> above, ReadOnlySpan<byte> name)
    {
        var number = _calls.OpenAt2(directory, above.IsEmpty ? "."u8 : above, new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec });
        if (number < 0) return true;
        using var opened = new Descriptor(_calls, number);
        var reader = new DirectoryReader(_calls);
        reader.Begin(number);
        for (var found = reader.TryNext(out var error); ; found = reader.TryNext(out error))
        {
            if (error != 0 || found.SequenceEqual(name)) return true;
            if (found.IsEmpty) return false;
        }
    }

    private void Add(string name)
    {
        lock (_lock)
        {
            if (_names.Contains(name)) return;
            var number = _calls.OpenAt2(Root, FileName, new OpenHow { Flags = OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.NoFollow | OpenFlags.CloseOnExec, Mode = Modes.O600, Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks });
            using var file = new Descriptor(_calls, SystemCallException.Check(number, "openat2", TreePath.Root));
            var line = Encoding.UTF8.GetBytes(name + "\n");
            ContentWriter.WriteAll(_calls, number, line, _length, TreePath.Root);
            SystemCallException.Check(_calls.FSync(number), "fsync", TreePath.Root);
            _length += line.Length;
            // Other threads read the set without a lock.
            _names = [.. _names, name];
        }
    }
}
