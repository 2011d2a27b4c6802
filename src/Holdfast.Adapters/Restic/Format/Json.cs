using System.Buffers;
using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>Reads and writes the JSON of a repository. Whatever is wrong with it is damage.</summary>
internal static class Json
{
    /// <summary>Runs a parser.</summary>
    /// <exception cref="DamageException">The text is not what it expects.</exception>
    public static T Parse<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or FormatException
                        or InvalidOperationException
                        or KeyNotFoundException
                        or OverflowException
                        or ArgumentException
            )
        {
            throw new DamageException($"it cannot be parsed: {e.Message}", e);
        }
    }

    /// <summary>Reads a small document.</summary>
    public static T Read<T>(ReadOnlyMemory<byte> text, Func<JsonElement, T> read) =>
        Parse(() =>
        {
            using var document = JsonDocument.Parse(text);
            return read(document.RootElement);
        });

    /// <summary>Writes an object.</summary>
    /// <param name="writeFields">Writes its fields.</param>
    /// <param name="text">A buffer, which is cleared; null for a new one.</param>
    public static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> writeFields, ArrayBufferWriter<byte>? text = null)
    {
        (text ??= new()).ResetWrittenCount();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            writeFields(json);
            json.WriteEndObject();
        }
        return text.WrittenMemory;
    }

    /// <summary>A field; null if it is missing or null.</summary>
    public static JsonElement? Find(this JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    /// <summary>The text of a field; empty if it is missing.</summary>
    public static string Text(this JsonElement json, string name) => json.Find(name)?.GetString() ?? "";

    /// <summary>The texts of an array; none if it is missing.</summary>
    public static string[] Texts(this JsonElement json, string name) =>
        json.Find(name) is { } array ? [.. array.EnumerateArray().Select(one => one.GetString() ?? "")] : [];

    /// <summary>Writes an array of texts.</summary>
    public static void WriteTexts(this Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    /// <summary>The id in a field.</summary>
    public static ObjectId Id(this JsonElement json, string name) =>
        ObjectId.Parse(System.Text.Encoding.ASCII.GetBytes(json.Text(name)))
        ?? throw new FormatException($"'{name}' is no id");

    /// <summary>The id that a reader is at.</summary>
    public static ObjectId GetId(ref this Utf8JsonReader json) =>
        ObjectId.Parse(json.TokenType == JsonTokenType.String ? json.ValueSpan : [])
        ?? throw new FormatException("an id was expected");

    /// <summary>Whether a reader is at the start of an array; false at null.</summary>
    public static bool IsArray(ref this Utf8JsonReader json) =>
        json.TokenType == JsonTokenType.StartArray
        || (json.TokenType == JsonTokenType.Null ? false : throw new FormatException("an array was expected"));

    /// <summary>Goes to the next object of an array, or to the one that a text consists of; false at the end.</summary>
    public static bool NextObject(ref this Utf8JsonReader json) =>
        json.Read()
        && json.TokenType != JsonTokenType.EndArray
        && (json.TokenType == JsonTokenType.StartObject ? true : throw new FormatException("an object was expected"));

    /// <summary>Goes to the value of the next field of an object; false at its end.</summary>
    public static bool NextField(ref this Utf8JsonReader json, out ReadOnlySpan<byte> name)
    {
        var isField = json.Read() && json.TokenType == JsonTokenType.PropertyName;
        name = json.ValueSpan;
        return isField && json.Read();
    }
}
