using System.Buffers;
using System.Globalization;
using System.Text;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>Names in trees are written like string literals of Go, so that any bytes fit into JSON.</summary>
internal static class QuotedName
{
    private const string Controls = "\a\b\f\n\r\t\v\\\"";
    private const string Letters = "abfnrtv\\\"";

    /// <summary>The text for a name, without the quotes.</summary>
    public static string Write(ReadOnlySpan<byte> name)
    {
        if (!name.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !name.ContainsAny((byte)'\\', (byte)'"'))
            return Encoding.ASCII.GetString(name);
        var text = new StringBuilder();
        for (int length; !name.IsEmpty; name = name[length..])
        {
            var isValid = Rune.DecodeFromUtf8(name, out var rune, out length) == OperationStatus.Done;
            length = isValid ? length : 1;
            if (
                isValid
                && rune.IsAscii
                && Controls.IndexOf((char)rune.Value, StringComparison.Ordinal) is >= 0 and var known
            )
                text.Append('\\').Append(Letters[known]);
            else if (isValid && IsPrintable(rune))
                text.Append(rune.ToString());
            else if (length == 1)
                text.Append(CultureInfo.InvariantCulture, $"\\x{name[0]:x2}");
            else if (rune.IsBmp)
                text.Append(CultureInfo.InvariantCulture, $"\\u{rune.Value:x4}");
            else
                text.Append(CultureInfo.InvariantCulture, $"\\U{rune.Value:x8}");
        }
        return text.ToString();
    }

    /// <summary>The inverse of <see cref="Write"/>.</summary>
    /// <exception cref="FormatException">It has an invalid escape.</exception>
    public static byte[] Read(string text)
    {
        var name = new List<byte>();
        var rest = text.AsSpan();
        while (rest.IndexOf('\\') is >= 0 and var at)
        {
            name.AddRange(Encoding.UTF8.GetBytes(rest[..at].ToString()));
            var letter = at + 1 < rest.Length ? rest[at + 1] : throw new FormatException("a name ends in a backslash");
            var digits = letter switch
            {
                'x' => 2,
                'u' => 4,
                'U' => 8,
                _ => 0,
            };
            if (digits > 0)
            {
                var value = int.Parse(
                    rest.Slice(at + 2, digits),
                    NumberStyles.AllowHexSpecifier,
                    CultureInfo.InvariantCulture
                );
                name.AddRange(letter == 'x' ? [(byte)value] : Encoding.UTF8.GetBytes(new Rune(value).ToString()));
            }
            else if (Letters.IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known)
                name.Add((byte)Controls[known]);
            else
                throw new FormatException("a name has an unknown escape");
            rest = rest[(at + 2 + digits)..];
        }
        return [.. name, .. Encoding.UTF8.GetBytes(rest.ToString())];
    }

    private static bool IsPrintable(Rune rune) =>
        rune.Value == ' '
        || !(
            Rune.IsSeparator(rune)
            || Rune.GetUnicodeCategory(rune)
                is UnicodeCategory.Control
                    or UnicodeCategory.Format
                    or UnicodeCategory.PrivateUse
                    or UnicodeCategory.OtherNotAssigned
        );
}
