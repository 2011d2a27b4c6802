using System.Runtime.CompilerServices;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>
/// Finds where restic cuts a file: at the first place from 512 KiB on where the Rabin fingerprint of the last 64 bytes
/// ends in 20 zeros, and at 8 MiB at the latest.
/// </summary>
internal sealed unsafe class Chunker
{
    /// <summary>The shortest chunk, but for the last of a file.</summary>
    public const int MinSize = 512 << 10;

    /// <summary>The longest chunk.</summary>
    public const int MaxSize = 8 << 20;

    private const int Window = 64;
    private const int Shift = Polynomial.Degree - 8;
    private const ulong Mask = (1 << 20) - 1;

    // Not a multiple of the page size, at which the four lanes would compete for the same lines of the cache.
    private const int Lane = 8448;

    // First what shifting a top byte out adds, then what a byte adds when it leaves the window.
    private readonly ulong[] _tables = new ulong[512];

    public Chunker(ulong polynomial)
    {
        for (var value = 0UL; value < 256; value++)
        {
            var top = value << Polynomial.Degree;
            _tables[value] = Polynomial.Mod(top, polynomial) | top;
            var leaving = value;
            for (var i = 0; i < Window; i++)
                leaving = Polynomial.Mod(leaving << 8, polynomial);
            _tables[256 + value] = leaving;
        }
    }

    /// <summary>The length of the first chunk of some bytes; 0 if it ends after them.</summary>
    public int Cut(ReadOnlySpan<byte> data)
    {
        var last = Math.Min(data.Length, MaxSize);
        fixed (byte* start = data)
        fixed (ulong* tables = _tables)
        {
            for (var at = MinSize; at <= last; at += 4 * Lane)
            {
                if (at + (4 * Lane) <= last && !HasCut(tables, start + at))
                    continue;
                if (Find(tables, start + at, Math.Min(4 * Lane, last - at)) is >= 0 and var found)
                    return at + found;
            }
        }
        return last == MaxSize ? MaxSize : 0;
    }

    // A fingerprint depends on its window alone, so four stretches can be done at once. One keeps the processor waiting
    // for its own table lookups.
    private static bool HasCut(ulong* tables, byte* at)
    {
        var (a, b) = (Begin(tables, at), Begin(tables, at + Lane));
        var (c, d) = (Begin(tables, at + (2 * Lane)), Begin(tables, at + (3 * Lane)));
        for (var end = at + Lane; at < end; at++)
        {
            if ((a & Mask) == 0 || (b & Mask) == 0 || (c & Mask) == 0 || (d & Mask) == 0)
                return true;
            a = Slide(tables, a, at[0], at[-Window]);
            b = Slide(tables, b, at[Lane], at[Lane - Window]);
            c = Slide(tables, c, at[2 * Lane], at[(2 * Lane) - Window]);
            d = Slide(tables, d, at[3 * Lane], at[(3 * Lane) - Window]);
        }
        return false;
    }

    // The first cut up to and including a distance; -1 if there is none.
    private static int Find(ulong* tables, byte* at, int most)
    {
        var fingerprint = Begin(tables, at);
        for (var i = 0; ; i++)
        {
            if ((fingerprint & Mask) == 0)
                return i;
            if (i == most)
                return -1;
            fingerprint = Slide(tables, fingerprint, at[i], at[i - Window]);
        }
    }

    private static ulong Begin(ulong* tables, byte* end)
    {
        var fingerprint = 0UL;
        for (var at = end - Window; at < end; at++)
            fingerprint = Slide(tables, fingerprint, *at, 0);
        return fingerprint;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Slide(ulong* tables, ulong fingerprint, nuint entering, nuint leaving) =>
        ((fingerprint << 8) | entering) ^ tables[256 + leaving] ^ tables[fingerprint >> Shift];
}
