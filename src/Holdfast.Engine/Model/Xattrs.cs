using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Holdfast.Engine.Model;

/// <summary>The extended attributes of one entry, with its access control lists (see <see cref="Acl"/>).</summary>
/// <param name="Values">Attributes that are carried, by name; ordinal order.</param>
/// <param name="HasAcl">Whether the entry has a POSIX ACL beyond its mode bits, or a directory a default ACL.</param>
public sealed record Xattrs(ImmutableSortedDictionary<string, ImmutableArray<byte>> Values, bool HasAcl = false)
{
    /// <summary>Whether an ACL is among the values.</summary>
    public bool ContainsAcl => Values.ContainsKey(Acl.Access) || Values.ContainsKey(Acl.Default);

    /// <summary>Whether there is an ACL whose entries are unknown. Earlier versions report no more than that.</summary>
    public bool IsAclUnknown => HasAcl && !ContainsAcl;

    /// <summary>The entries of the access list; null if there is none.</summary>
    public IReadOnlyList<AccessListEntry>? AccessList =>
        Values.TryGetValue(Acl.Access, out var value) ? FilePermissions.ParseAccessList(value.AsSpan()) : null;

    /// <summary>Whether the file gives capabilities to the program that is started from it.</summary>
    public bool HasCapabilities { get; init; }

    /// <summary>What copies of the entry may lack.</summary>
    public UncopiedAttributes Uncopied =>
        (HasAcl ? UncopiedAttributes.AccessList : UncopiedAttributes.None) | (HasCapabilities ? UncopiedAttributes.Capabilities : UncopiedAttributes.None);

    /// <summary>No attributes at all.</summary>
    public static Xattrs None { get; } = new(ImmutableSortedDictionary.Create<string, ImmutableArray<byte>>(StringComparer.Ordinal));

    /// <summary>The mode that gives no user more without the ACL than the entry's own mode does with it.</summary>
    public int LimitMode(int mode) =>
        IsAclUnknown ? mode & ~Modes.O77 : AccessList is { } list ? Acl.LimitMode(mode, list) : mode;

    /// <summary>The mode of a copy of the entry, in a store that keeps ACLs or in one that does not.</summary>
    public int ModeOfCopy(int mode, bool keepsAcls) => keepsAcls && ContainsAcl ? mode : LimitMode(mode);

    /// <summary>Whether another entry has the same ACLs.</summary>
    public bool HasSameAcl(Xattrs other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return IsSame(Acl.Access) && IsSame(Acl.Default);

        bool IsSame(string name) =>
            Values.GetValueOrDefault(name).AsSpan().SequenceEqual(other.Values.GetValueOrDefault(name).AsSpan());
    }

    /// <summary>The other attributes.</summary>
    public Xattrs WithoutAcl() =>
        HasAcl ? this with { Values = Values.Remove(Acl.Access).Remove(Acl.Default), HasAcl = false } : this;

    /// <summary>SHA-256 over names and values (each preceded by its length), or empty when there are none.</summary>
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
