using System.Numerics;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>Polynomials over the field of two elements. Each bit of a number is a coefficient.</summary>
internal static class Polynomial
{
    /// <summary>The degree of those that repositories have.</summary>
    public const int Degree = 53;

    /// <summary>The highest power; -1 for the polynomial 0.</summary>
    public static int DegreeOf(ulong value) => 63 - BitOperations.LeadingZeroCount(value);

    /// <summary>The remainder of a division.</summary>
    public static ulong Mod(ulong value, ulong divisor)
    {
        while (DegreeOf(value) - DegreeOf(divisor) is >= 0 and var shift)
            value ^= divisor << shift;
        return value;
    }

    /// <summary>Draws an irreducible polynomial.</summary>
    public static ulong Create(Func<ulong> random)
    {
        while (true)
        {
            var candidate = (random() & ((1UL << Degree) - 1)) | (1UL << Degree) | 1;
            if (IsIrreducible(candidate))
                return candidate;
        }
    }

    /// <summary>Ben-Or's test: each factor of degree i also divides x^(2^i) - x.</summary>
    public static bool IsIrreducible(ulong value)
    {
        const ulong X = 2;
        var power = X;
        for (var i = 1; i <= DegreeOf(value) / 2; i++)
        {
            power = Square(power, value);
            var (left, right) = (value, power ^ X);
            while (right != 0)
                (left, right) = (right, Mod(left, right));
            if (left != 1)
                return false;
        }
        return true;
    }

    private static ulong Square(ulong value, ulong modulus)
    {
        var product = 0UL;
        for (var bit = DegreeOf(value); bit >= 0; bit--)
            product = Mod(product << 1, modulus) ^ (((value >> bit) & 1) * value);
        return product;
    }
}
