using System.Buffers.Binary;

namespace Holdfast.Engine.Model;

/// <summary>POSIX access control lists, in the form of the extended attributes in which Linux keeps them.</summary>
public static class Acl
{
    /// <summary>The attribute with the list that decides who may open a file or directory.</summary>
    public const string Access = "system.posix_acl_access";

    /// <summary>The attribute with the list that new entries of a directory inherit.</summary>
    public const string Default = "system.posix_acl_default";

    private const int Version = 2;
    private const int VersionBytes = 4;
    private const int EntryBytes = 8;

    /// <summary>Length of a list that has only owner, group and others, and so says no more than the mode.</summary>
    public const int MinimalLength = VersionBytes + (3 * EntryBytes);

    /// <summary>
    /// Whether a mode switches the list off, as that of an upload which is created with mode 600. Another mode then takes
    /// nothing from anybody, and the entries of the list apply again.
    /// </summary>
    public static bool IsMasked(int mode) => ((mode >> 3) & 7) == 0;

    /// <summary>Whether an extended attribute is one of the two lists.</summary>
    public static bool IsName(string name) => name is Access or Default;

    /// <summary>The widest mode that, without the list, gives no user more than the list does.</summary>
    /// <param name="mode">The mode of the entry that has the list. Its group bits are the mask.</param>
    /// <param name="list">The access list.</param>
    public static int LimitMode(int mode, IReadOnlyList<AccessListEntry> list)
    {
        var mask = (mode >> 3) & 7;
        var (group, others) = (mask, mode & 7);
        foreach (var entry in list)
        {
            var allowed = (int)entry.Allowed & mask;
            // Without the list, a named user counts as a member of the group or as one of the others.
            // Members of a named group who are also in the owning group have at least its access already.
            if (entry.Subject is AccessSubject.User or AccessSubject.OwningGroup)
                group &= allowed;
            if (entry.Subject is AccessSubject.User or AccessSubject.Group)
                others &= allowed;
        }
        return (mode & ~Modes.O77) | (group << 3) | others;
    }

    /// <summary>The mode with the bits for group and others that an entry with this access list shows.</summary>
    public static int ModeWith(int mode, IReadOnlyList<AccessListEntry> list)
    {
        // The kernel puts the mask after the owning group.
        var group = list.LastOrDefault(entry => entry.Subject is AccessSubject.OwningGroup or AccessSubject.Mask);
        var others = list.LastOrDefault(entry => entry.Subject == AccessSubject.Others);
        return (mode & ~Modes.O77) | (((int)group.Allowed & 7) << 3) | ((int)others.Allowed & 7);
    }

    /// <summary>An access list with the mask and the access of others that a mode gives, as after <c>chmod</c>.</summary>
    public static byte[] WithMode(ReadOnlySpan<byte> list, int mode)
    {
        var value = list.ToArray();
        for (var entry = value.AsSpan(VersionBytes); entry.Length >= EntryBytes; entry = entry[EntryBytes..])
        {
            var subject = (AccessSubject)BinaryPrimitives.ReadUInt16LittleEndian(entry);
            if (subject is AccessSubject.Mask or AccessSubject.Others)
                entry[2] = (byte)((subject == AccessSubject.Mask ? mode >> 3 : mode) & 7);
        }
        return value;
    }

    /// <summary>The access list that is equal to a mode.</summary>
    public static byte[] Minimal(int mode) =>
        Encode([
            new(AccessSubject.Owner, (AccessKinds)((mode >> 6) & 7), -1),
            new(AccessSubject.OwningGroup, (AccessKinds)((mode >> 3) & 7), -1),
            new(AccessSubject.Others, (AccessKinds)(mode & 7), -1),
        ]);

    /// <summary>The attribute with some entries, in the order that Linux requires.</summary>
    public static byte[] Encode(IEnumerable<AccessListEntry> entries)
    {
        var sorted = entries.OrderBy(entry => entry.Subject).ThenBy(entry => (uint)entry.Id).ToArray();
        var value = new byte[VersionBytes + (sorted.Length * EntryBytes)];
        BinaryPrimitives.WriteInt32LittleEndian(value, Version);
        for (var i = 0; i < sorted.Length; i++)
        {
            var entry = value.AsSpan(VersionBytes + (i * EntryBytes));
            BinaryPrimitives.WriteUInt16LittleEndian(entry, (ushort)sorted[i].Subject);
            BinaryPrimitives.WriteUInt16LittleEndian(entry[2..], (ushort)sorted[i].Allowed);
            BinaryPrimitives.WriteInt32LittleEndian(entry[4..], sorted[i].Id);
        }
        return value;
    }
}
