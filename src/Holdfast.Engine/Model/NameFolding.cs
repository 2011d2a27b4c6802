using System.Buffers;
using System.Globalization;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// Gives names that differ only in case, accents or Unicode normalization the same bytes. The program is built without
/// culture data, so it has a table of its own.
/// </summary>
public static class NameFolding
{
    private const int FirstSyllable = 0xAC00;
    private const int LastSyllable = 0xD7A3;

    private static readonly Lazy<Dictionary<int, byte[]>> Table = new(Read);

    /// <summary>Appends the folded form of a name. Bytes that are not UTF-8 stay as they are.</summary>
    public static void Append(ReadOnlySpan<byte> name, ArrayBufferWriter<byte> to)
    {
        while (true)
        {
            Ascii.ToLower(name, to.GetSpan(name.Length), out var plain);
            to.Advance(plain);
            name = name[plain..];
            if (name.IsEmpty)
                return;
            var isText = Rune.DecodeFromUtf8(name, out var rune, out var length) == OperationStatus.Done;
            if (isText && rune.Value is >= FirstSyllable and <= LastSyllable)
                AppendHangul(rune.Value - FirstSyllable, to);
            else
                to.Write(isText && Table.Value.TryGetValue(rune.Value, out var folded) ? folded : name[..length]);
            name = name[length..];
        }
    }

    // Unicode computes the letters of a syllable from its number.
    private static void AppendHangul(int syllable, ArrayBufferWriter<byte> to)
    {
        const int Vowels = 21;
        const int Endings = 28;
        Append(0x1100 + (syllable / (Vowels * Endings)));
        Append(0x1161 + (syllable / Endings % Vowels));
        if (syllable % Endings > 0)
            Append(0x11A7 + (syllable % Endings));

        void Append(int letter) => to.Advance(new Rune(letter).EncodeToUtf8(to.GetSpan(4)));
    }

    private static Dictionary<int, byte[]> Read()
    {
        using var reader = new StreamReader(
            typeof(NameFolding).Assembly.GetManifestResourceStream("Holdfast.Engine.Model.folding.txt")!
        );
        _ = reader.ReadLine();
        var table = new Dictionary<int, byte[]>();
        foreach (var entry in reader.ReadToEnd().Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            var sides = entry.Split('=');
            var (range, codes) = (Numbers(sides[0], '-'), Numbers(sides[1], '.'));
            for (var offset = 0; offset <= range[^1] - range[0]; offset++)
            {
                var text = string.Concat(codes.Select(code => char.ConvertFromUtf32(code + offset)));
                table[range[0] + offset] = Encoding.UTF8.GetBytes(text);
            }
        }
        return table;
    }

    private static int[] Numbers(string text, char separator) =>
        [
            .. text.Split(separator, StringSplitOptions.RemoveEmptyEntries)
                .Select(number => int.Parse(number, NumberStyles.HexNumber, CultureInfo.InvariantCulture)),
        ];
}
