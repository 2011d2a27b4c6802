using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Holdfast.Engine.Model;

/// <summary>The extended attributes of one entry, with its access control lists (see <see cref="Acl"/>).</summary>
/// <param name="Values">Attributes that are carried, by name; ordinal order.</param>
/// <param name="HasAcl">Whether the entry has a POSIX ACL beyond its mode bits, or a directory a default ACL.</param>
public sealed record Xattrs(ImmutableSortedDictionary<string, ImmutableArray<byte>> Values, bool HasAcl = false)
{
    /// <summary>The attribute with the capabilities of a program.</summary>
    public const string Capability = "security.capability";

    /// <summary>
    /// Attributes that are recorded and restored, but never given to a copy: those outside <c>user.</c>, which can grant
    /// privileges or change how the system treats a file.
    /// </summary>
    public ImmutableSortedDictionary<string, ImmutableArray<byte>> Withheld { get; init; } = NoValues;

    /// <summary>The flags of the entry. Copies do not get them either.</summary>
    public FileFlags Flags { get; init; }

    /// <summary>The attributes that are carried, and those that are withheld.</summary>
    public IEnumerable<KeyValuePair<string, ImmutableArray<byte>>> All => Values.Concat(Withheld);

    /// <summary>Whether there is nothing to tell.</summary>
    public bool IsEmpty => Values.IsEmpty && Withheld.IsEmpty && !HasAcl && !HasCapabilities && Flags == FileFlags.None;

    /// <summary>Whether an ACL is among the values.</summary>
    public bool ContainsAcl => Values.ContainsKey(Acl.Access) || Values.ContainsKey(Acl.Default);

    /// <summary>Whether there is an ACL whose entries are unknown. Earlier versions report no more than that.</summary>
    public bool IsAclUnknown => HasAcl && !ContainsAcl;

    /// <summary>The entries of the access list; null if there is none.</summary>
    public IReadOnlyList<AccessListEntry>? AccessList =>
        Values.TryGetValue(Acl.Access, out var value) ? FilePermissions.ParseAccessList(value.AsSpan()) : null;

    /// <summary>Whether the file gives capabilities to the program that is started from it.</summary>
    public bool HasCapabilities { get => field || Withheld.ContainsKey(Capability); init; }

    /// <summary>What copies of the entry may lack.</summary>
    public UncopiedAttributes Uncopied =>
        (HasAcl ? UncopiedAttributes.AccessList : UncopiedAttributes.None) | (HasCapabilities ? UncopiedAttributes.Capabilities : UncopiedAttributes.None);

    private static ImmutableSortedDictionary<string, ImmutableArray<byte>> NoValues { get; } =
        ImmutableSortedDictionary.Create<string, ImmutableArray<byte>>(StringComparer.Ordinal);

    /// <summary>No attributes at all.</summary>
    public static Xattrs None { get; } = new(NoValues);

    /// <summary>Divides attributes into those that are carried and those that are withheld.</summary>
    /// <param name="all">Names and values.</param>
    /// <param name="hasAcl">Whether there is an ACL, even if none is among them.</param>
    /// <param name="flags">The flags of the entry.</param>
    public static Xattrs Of(
        IEnumerable<KeyValuePair<string, ImmutableArray<byte>>> all, bool hasAcl = false, FileFlags flags = FileFlags.None)
    {
        var carried = all.ToLookup(one => one.Key.StartsWith("user.", StringComparison.Ordinal) || Acl.IsName(one.Key));
        var values = NoValues.SetItems(carried[true]);
        var result = new Xattrs(values, hasAcl || values.Keys.Any(Acl.IsName))
        {
            Withheld = NoValues.SetItems(carried[false]),
            Flags = flags,
        };
        return result.IsEmpty ? None : result;
    }

    /// <summary>The attributes of an entry that has nothing but an access list, which may be empty.</summary>
    public static Xattrs With(IReadOnlyList<AccessListEntry> list) =>
        list.Count == 0 ? None : Of([new(Acl.Access, [.. Acl.Encode(list)])]);

    /// <summary>Whether another entry has the same attributes and flags.</summary>
    public bool IsSame(Xattrs? other) => ReferenceEquals(this, other)
        || (other is not null && (HasAcl, Flags) == (other.HasAcl, other.Flags)
            && Values.Count + Withheld.Count == other.Values.Count + other.Withheld.Count
            && All.Zip(other.All).All(pair =>
                pair.First.Key == pair.Second.Key && pair.First.Value.AsSpan().SequenceEqual(pair.Second.Value.AsSpan())));

    /// <summary>The mode that gives no user more without the ACL than the entry's own mode does with it.</summary>
    public int LimitMode(int mode) =>
        IsAclUnknown ? mode & ~Modes.O77 : AccessList is { } list ? Acl.LimitMode(mode, list) : mode;

    /// <summary>The mode of a copy of the entry, in a store that keeps ACLs or in one that does not.</summary>
    public int ModeOfCopy(int mode, bool keepsAcls) => keepsAcls && ContainsAcl ? mode : LimitMode(mode);

    /// <summary>The attributes after a change of mode, which rewrites the mask of an access list.</summary>
    public Xattrs WithMode(int mode) =>
        Values.TryGetValue(Acl.Access, out var list)
            ? this with { Values = Values.SetItem(Acl.Access, [.. Acl.WithMode(list.AsSpan(), mode)]) }
            : this;

    /// <summary>Whether another entry has the same ACLs.</summary>
    public bool HasSameAcl(Xattrs other)
    {
        return HasSame(Acl.Access) && HasSame(Acl.Default);

        bool HasSame(string name) =>
            Values.GetValueOrDefault(name).AsSpan().SequenceEqual(other.Values.GetValueOrDefault(name).AsSpan());
    }

    /// <summary>The other attributes.</summary>
    public Xattrs WithoutAcl() =>
        HasAcl ? this with { Values = Values.Remove(Acl.Access).Remove(Acl.Default), HasAcl = false } : this;

    /// <summary>SHA-256 over names and values that are carried (each preceded by its length), or empty when there are none.</summary>
    public ReadOnlyMemory<byte> Digest()
    {
        if (Values.IsEmpty) return ReadOnlyMemory<byte>.Empty;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (name, value) in Values)
        {
            Append(hash, System.Text.Encoding.UTF8.GetBytes(name));
            Append(hash, value.AsSpan());
        }
        return hash.GetHashAndReset();
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> part)
    {
        Span<byte> length = stackalloc byte[4];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32LittleEndian(length, part.Length);
        hash.AppendData(length);
        hash.AppendData(part);
    }
}
