using System.Text.Json;

namespace Holdfast.Engine.Model;

/// <summary>Small JSON objects with a version, in which Holdfast keeps its own data in stores.</summary>
public static class JsonRecord
{
    /// <summary>Writes a record.</summary>
    /// <param name="version">The version of its format.</param>
    /// <param name="fields">Writes the fields after the version.</param>
    /// <param name="indented">Whether it is written for people to read.</param>
    public static byte[] Write(int version, Action<Utf8JsonWriter> fields, bool indented = false)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Indented = indented }))
        {
            json.WriteStartObject();
            json.WriteNumber("version", version);
            fields(json);
            json.WriteEndObject();
        }
        return text.ToArray();
    }

    /// <summary>Reads a record; null when it is not valid JSON, or a field is missing or of another type.</summary>
    /// <param name="text">The record.</param>
    /// <param name="read">Reads the fields.</param>
    public static T? Read<T>(ReadOnlyMemory<byte> text, Func<JsonElement, T?> read) where T : class
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return read(json.RootElement);
        }
        catch (Exception e) when (IsMalformed(e)) { return null; }
    }

    /// <summary>Whether an exception says that a record is not valid.</summary>
    public static bool IsMalformed(Exception exception) => exception is JsonException or KeyNotFoundException or FormatException or InvalidOperationException;
}
