using System.Text;

namespace Holdfast.Adapters.Formats;

/// <summary>
/// Python's pickles, which are parsed and never executed. The format of PyTorch before 1.6 has five of them: a magic
/// number, a version, facts about the machine, the object, and the keys of its storages. The storages follow.
/// </summary>
internal static class PickleFormat
{
    private const byte Stop = (byte)'.';
    private const int MaxText = 256;

    private static readonly Dictionary<string, int> ElementSizes = new(StringComparer.Ordinal)
    {
        ["ByteStorage"] = 1,
        ["CharStorage"] = 1,
        ["BoolStorage"] = 1,
        ["HalfStorage"] = 2,
        ["BFloat16Storage"] = 2,
        ["ShortStorage"] = 2,
        ["FloatStorage"] = 4,
        ["IntStorage"] = 4,
        ["DoubleStorage"] = 8,
        ["LongStorage"] = 8,
        ["ComplexFloatStorage"] = 8,
        ["ComplexDoubleStorage"] = 16,
    };

    private static ReadOnlySpan<byte> TorchMagic =>
        [0x8A, 10, 0x6C, 0xFC, 0x9C, 0x46, 0xF9, 0x20, 0x6A, 0xA8, 0x50, 0x19];

    public static bool Matches(FormatReader file) => file.Peek(2) is [0x80, >= 2 and <= 5];

    public static void Check(FormatReader file)
    {
        if (file.Peek(32).AsSpan().IndexOf(TorchMagic) >= 0)
        {
            CheckTorch(file);
            return;
        }
        // Some libraries put raw arrays between the instructions, so only the last one is certain.
        file.Position = file.Length - 1;
        if (file.ReadByte() != Stop)
            throw new EndOfStreamException();
    }

    private static void CheckTorch(FormatReader file)
    {
        for (var i = 0; i < 3; i++)
            ReadTexts(file);
        // A storage is referred to by its class, followed by its key.
        var (texts, sizes) = (ReadTexts(file), new Dictionary<string, int>(StringComparer.Ordinal));
        foreach (var (type, key) in texts.Zip(texts.Skip(1)))
        {
            if (ElementSizes.TryGetValue(type, out var size))
                sizes[key] = size;
        }
        foreach (var key in ReadTexts(file))
        {
            if (!sizes.TryGetValue(key, out var size))
                return;
            file.Skip(checked(file.ReadNumber(8) * size));
        }
    }

    /// <summary>Reads a pickle, and returns the short strings and names of classes in it, in order.</summary>
    private static List<string> ReadTexts(FormatReader file)
    {
        var (texts, memo, last) = (new List<string>(), new Dictionary<long, string?>(), (string?)null);
        for (byte code; (code = file.ReadByte()) != Stop; )
        {
            if (code is (byte)'q' or (byte)'r' or 0x94)
            {
                memo[code == 0x94 ? memo.Count : file.ReadNumber(code == 'q' ? 1 : 4)] = last;
                continue;
            }
            // The class whose name came last is made of that name.
            if (code == 0x93)
                continue;
            last = code switch
            {
                (byte)'h' or (byte)'j' => memo.GetValueOrDefault(file.ReadNumber(code == 'h' ? 1 : 4)),
                (byte)'c' or (byte)'i' => (Module: ReadLine(file), Name: ReadLine(file)).Name,
                (byte)'F' or (byte)'I' or (byte)'L' or (byte)'P' or (byte)'S' or (byte)'V' or (byte)'g' or (byte)'p' =>
                    ReadLine(file),
                (byte)'U' or (byte)'C' or 0x8A or 0x8C => ReadText(file, file.ReadNumber(1)),
                (byte)'T' or (byte)'X' or (byte)'B' or 0x8B => ReadText(file, file.ReadNumber(4)),
                0x8D or 0x8E or 0x96 => ReadText(file, file.ReadNumber(8)),
                _ => SkipArgument(file, code),
            };
            if (last is not null)
                texts.Add(last);
        }
        return texts;
    }

    private static string? SkipArgument(FormatReader file, byte code)
    {
        file.Skip(
            code switch
            {
                (byte)'K' or 0x80 or 0x82 => 1,
                (byte)'M' or 0x83 => 2,
                (byte)'J' or 0x84 => 4,
                (byte)'G' or 0x95 => 8,
                < (byte)'(' or > 0x98 => throw FormatReader.Invalid("pickle"),
                _ => 0,
            }
        );
        return null;
    }

    private static string? ReadText(FormatReader file, long length)
    {
        if (length <= MaxText)
            return Encoding.Latin1.GetString(file.Read(length));
        file.Skip(length);
        return null;
    }

    private static string ReadLine(FormatReader file)
    {
        var line = new StringBuilder();
        for (byte next; (next = file.ReadByte()) != '\n'; )
        {
            if (line.Length < MaxText)
                line.Append((char)next);
        }
        return line.ToString();
    }
}
