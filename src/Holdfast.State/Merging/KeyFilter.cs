namespace Holdfast.State.Merging;

/// <summary>A Bloom filter for keys. Its size is fixed: beyond some millions of keys it only saves less work.</summary>
internal sealed class KeyFilter
{
    private const int Words = 1 << 19;

    private ulong[] Bits => field ??= new ulong[Words];

    public void Add(SqlValue key) => Bits[key.Hash % Words] |= MaskOf(key);

    public bool MayHave(SqlValue key) => (Bits[key.Hash % Words] & MaskOf(key)) == MaskOf(key);

    // A shift uses the lowest six bits of its count.
    private static ulong MaskOf(SqlValue key) => (1UL << (int)(key.Hash >> 58)) | (1UL << (int)(key.Hash >> 52));
}
