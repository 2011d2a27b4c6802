using System.Text.Json;

namespace Holdfast.Adapters.Formats;

/// <summary>The length of a JSON header, the header with the byte range of each tensor, and exactly these bytes.</summary>
internal static class SafetensorsFormat
{
    public static bool Matches(FormatReader file) => file.Peek(9) is [_, _, _, _, 0, 0, 0, 0, (byte)'{'];

    public static void Check(FormatReader file)
    {
        using var header = JsonDocument.Parse(file.Read(file.ReadNumber(8)));
        if (header.RootElement.ValueKind != JsonValueKind.Object)
            throw FormatReader.Invalid("header");
        var ends = header
            .RootElement.EnumerateObject()
            .Where(tensor => !tensor.NameEquals("__metadata__"))
            .Select(tensor => EndOf(tensor.Value));
        var length = checked(file.Position + ends.DefaultIfEmpty().Max());
        file.RequireLength(length);
        if (file.Length > length)
            throw new InvalidDataException("it has bytes after its last tensor");
    }

    private static long EndOf(JsonElement tensor) =>
        tensor.ValueKind == JsonValueKind.Object
        && tensor.TryGetProperty("data_offsets", out var offsets)
        && offsets.ValueKind == JsonValueKind.Array
        && offsets.GetArrayLength() == 2
        && offsets[1].ValueKind == JsonValueKind.Number
        && offsets[1].TryGetInt64(out var end)
            ? end
            : throw FormatReader.Invalid("header");
}
