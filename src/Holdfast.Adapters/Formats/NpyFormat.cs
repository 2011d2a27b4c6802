using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Holdfast.Adapters.Formats;

/// <summary>An array of NumPy: a Python dictionary with its type and shape, followed by its elements.</summary>
internal static partial class NpyFormat
{
    private const int MaxDepth = 64;

    private static ReadOnlySpan<byte> Magic => [0x93, (byte)'N', (byte)'U', (byte)'M', (byte)'P', (byte)'Y'];

    public static void Check(FormatReader file)
    {
        file.RequireMagic(Magic, "NumPy");
        var major = file.ReadByte();
        file.Skip(1);
        if (major > 3)
            return;
        var text = Encoding.UTF8.GetString(file.Read(file.ReadNumber(major == 1 ? 2 : 4)));
        if (!text.EndsWith('\n'))
            throw FormatReader.Invalid("header");
        var tokens = new Queue<string>(Token().Matches(text).Select(match => match.Value));
        var header = (Parse(tokens, 0) as List<object> ?? [])
            .Chunk(2)
            .Where(pair => pair.Length == 2)
            .ToLookup(pair => pair[0], pair => pair[1]);
        var count = CountOf(header["shape"].FirstOrDefault());
        if (SizeOf(header["descr"].FirstOrDefault()) is { } size)
            file.RequireLength(checked(file.Position + (count * size)));
        else
            PickleFormat.Check(file);
    }

    // Dictionaries, lists and tuples all become lists.
    private static object Parse(Queue<string> tokens, int depth)
    {
        if (depth > MaxDepth || !tokens.TryDequeue(out var token))
            throw FormatReader.Invalid("header");
        if (token is not ("{" or "[" or "("))
            return token.Trim('\'', '"');
        var items = new List<object>();
        while (!tokens.TryPeek(out var next) || next is not ("}" or "]" or ")"))
            items.Add(Parse(tokens, depth + 1));
        tokens.Dequeue();
        return items;
    }

    private static long CountOf(object? shape) =>
        shape switch
        {
            List<object> sizes => sizes.Aggregate(1L, (count, size) => checked(count * CountOf(size))),
            string text when long.TryParse(text.TrimEnd('L'), CultureInfo.InvariantCulture, out var size) => size,
            _ => throw FormatReader.Invalid("header"),
        };

    // Null for Python objects, which are pickled.
    private static long? SizeOf(object? type)
    {
        if (type is List<object> fields)
        {
            var sizes = fields
                .Select(field =>
                    field is List<object> { Count: >= 2 } parts
                        ? checked(SizeOf(parts[1]) * (parts.Count > 2 ? CountOf(parts[2]) : 1))
                        : null
                )
                .ToArray();
            return sizes.Contains(null) ? null : sizes.Sum();
        }
        if (type is not string name)
            throw FormatReader.Invalid("header");
        if (Scalar().Match(name) is not { Success: true } scalar)
            return null;
        return checked(CountOf(scalar.Groups["size"].Value) * (scalar.Groups["kind"].Value == "U" ? 4 : 1));
    }

    [GeneratedRegex("""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\w+|[{}\[\]()]""")]
    private static partial Regex Token();

    [GeneratedRegex("^[<>|=]?(?<kind>[biufcmMSUV])(?<size>[0-9]+)")]
    private static partial Regex Scalar();
}
