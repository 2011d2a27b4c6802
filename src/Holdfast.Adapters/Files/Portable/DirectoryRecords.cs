using System.Buffers.Binary;

namespace Holdfast.Adapters.Files.Portable;

/// <summary>The records of getdents64 with names of <see cref="PortableNames"/>.</summary>
internal static class DirectoryRecords
{
    private const int LengthOffset = 16;
    private const int KindOffset = 18;
    private const int NameOffset = 19;
    private const byte LinkKind = 10;

    /// <summary>Replaces stored names by the original ones, which are never longer.</summary>
    /// <param name="all">The records.</param>
    /// <param name="directory">The directory that they are of.</param>
    /// <param name="variants">Tells which names are left out; null for none.</param>
    /// <returns>Bytes of the records that remain.</returns>
    public static int Decode(Span<byte> all, int directory, CaseVariants? variants)
    {
        var kept = 0;
        for (var records = all; records.Length > NameOffset;)
        {
            var length = BinaryPrimitives.ReadUInt16LittleEndian(records[LengthOffset..]);
            var field = records[NameOffset..length];
            var stored = field[..field.IndexOf((byte)0)];
            var isListed = variants?.IsSuperseded(directory, stored) != true;
            var name = PortableNames.Decode(stored, out var isLink);
            if (name.Length < stored.Length)
            {
                name.CopyTo(field);
                field[name.Length..].Clear();
            }
            if (isLink) records[KindOffset] = LinkKind;
            if (isListed)
            {
                records[..length].CopyTo(all[kept..]);
                kept += length;
            }
            records = records[length..];
        }
        return kept;
    }
}
