using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>Matches byte names against shell patterns, without regular expressions: linear memory, no recursion over input.</summary>
internal static class Glob
{
    /// <summary>Whether the whole name matches the whole pattern. In text, <c>?</c> is a character of UTF-8.</summary>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name, bool isText = false)
    {
        int p = 0, n = 0;
        int starP = -1, starN = -1, deepP = -1, deepN = -1;
        while (true)
        {
            if (p < pattern.Length && pattern[p] == (byte)'*')
            {
                if (p + 1 < pattern.Length && pattern[p + 1] == (byte)'*')
                {
                    while (p < pattern.Length && pattern[p] == (byte)'*') p++;
                    (deepP, deepN, starP) = (p, n, -1);
                }
                else
                {
                    p++;
                    (starP, starN) = (p, n);
                }
                continue;
            }
            if (n == name.Length && p == pattern.Length) return true;
            if (isText && pattern[p..] is [(byte)'?', ..] && name[n..] is [>= 0x80, ..])
            {
                Rune.DecodeFromUtf8(name[n..], out _, out var length);
                (p, n) = (p + 1, n + length);
                continue;
            }
            if (n < name.Length && p < pattern.Length && MatchOne(pattern, ref p, name[n])) { n++; continue; }
            // Go back to the innermost star that can still take one byte more.
            if (starP >= 0 && starN < name.Length && name[starN] != (byte)'/') { n = ++starN; p = starP; continue; }
            if (deepP >= 0 && deepN < name.Length) { n = ++deepN; p = deepP; starP = -1; continue; }
            return false;
        }
    }

    /// <summary>What is wrong with the sets of a pattern; null when nothing is.</summary>
    public static string? ProblemOf(ReadOnlySpan<byte> pattern)
    {
        for (var i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] == (byte)'\\') { i++; continue; }
            if (pattern[i] != (byte)'[') continue;
            var end = EndOfSet(pattern, i);
            if (end < 0) return $"'[' at character {i + 1} is not closed; write '\\[' for the character itself";
            if (UnknownClass(pattern[(i + 1)..end]) is { } unknown) return $"there is no character class {unknown}; expected one such as [:upper:], [:digit:] or [:space:]";
            i = end;
        }
        return null;
    }

    /// <summary>Index of the bracket that closes the set opened at <paramref name="open"/>, or -1.</summary>
    public static int EndOfSet(ReadOnlySpan<byte> pattern, int open)
    {
        var first = open + 1;
        if (first < pattern.Length && pattern[first] is (byte)'!' or (byte)'^') first++;
        for (var i = first; i < pattern.Length; i++)
        {
            if (pattern[i] == (byte)'\\') i++;
            else if (pattern[i] == (byte)']' && i > first) return i;
            else i += LengthOfClass(pattern[i..]);
        }
        return -1;
    }

    /// <summary>The first class in a set, such as <c>[:upper:]</c>, that does not exist; null when all do.</summary>
    public static string? UnknownClass(ReadOnlySpan<byte> set)
    {
        for (var i = 0; i < set.Length; i++)
        {
            if (set[i] == (byte)'\\') i++;
            var length = LengthOfClass(set[i..]);
            if (length > 0 && InClass(set.Slice(i + 2, length - 3), 0) is null) return Encoding.UTF8.GetString(set.Slice(i, length + 1));
            i += length;
        }
        return null;
    }

    private static bool MatchOne(ReadOnlySpan<byte> pattern, ref int p, byte value)
    {
        switch (pattern[p])
        {
            case (byte)'?':
                if (value == (byte)'/') return false;
                p++;
                return true;
            case (byte)'[':
                var end = EndOfSet(pattern, p);
                if (value == (byte)'/' || !InSet(pattern[(p + 1)..end], value)) return false;
                p = end + 1;
                return true;
            case (byte)'\\' when p + 1 < pattern.Length:
                if (pattern[p + 1] != value) return false;
                p += 2;
                return true;
            default:
                if (pattern[p] != value) return false;
                p++;
                return true;
        }
    }

    private static bool InSet(ReadOnlySpan<byte> set, byte value)
    {
        var negated = !set.IsEmpty && set[0] is (byte)'!' or (byte)'^';
        if (negated) set = set[1..];
        var found = false;
        for (var i = 0; i < set.Length; i++)
        {
            if (LengthOfClass(set[i..]) is > 0 and var length)
            {
                found |= InClass(set.Slice(i + 2, length - 3), value) ?? false;
                i += length;
                continue;
            }
            var low = Next(set, ref i);
            var high = low;
            if (i + 2 < set.Length && set[i + 1] == (byte)'-')
            {
                i += 2;
                high = Next(set, ref i);
            }
            found |= value >= low && value <= high;
        }
        return found != negated;
    }

    private static byte Next(ReadOnlySpan<byte> set, ref int i) => set[i] == (byte)'\\' && i + 1 < set.Length ? set[++i] : set[i];

    /// <summary>How far the end of a class such as <c>[:upper:]</c> is from its beginning; 0 when there is none here.</summary>
    private static int LengthOfClass(ReadOnlySpan<byte> text)
    {
        if (!text.StartsWith("[:"u8)) return 0;
        var end = text[2..].IndexOf((byte)']') + 2;
        return end > 2 && text[end - 1] == (byte)':' ? end : 0;
    }

    private static bool? InClass(ReadOnlySpan<byte> name, byte value) => Encoding.ASCII.GetString(name) switch
    {
        "alnum" => char.IsAsciiLetterOrDigit((char)value),
        "alpha" => char.IsAsciiLetter((char)value),
        "blank" => value is (byte)' ' or (byte)'\t',
        "cntrl" => value is < 0x20 or 0x7F,
        "digit" => char.IsAsciiDigit((char)value),
        "graph" => value is > 0x20 and < 0x7F,
        "lower" => char.IsAsciiLetterLower((char)value),
        "print" => value is >= 0x20 and < 0x7F,
        "punct" => value is > 0x20 and < 0x7F && !char.IsAsciiLetterOrDigit((char)value),
        "space" => value is (byte)' ' or (>= 0x09 and <= 0x0D),
        "upper" => char.IsAsciiLetterUpper((char)value),
        "xdigit" => char.IsAsciiHexDigit((char)value),
        _ => null,
    };
}
