using System.Buffers;
using System.Text.Json;
using Holdfast.Engine.Model;
using static Holdfast.Engine.Recording.JsonFields;

namespace Holdfast.Engine.Recording;

/// <summary><see cref="ExtraMetadata"/> as a JSON object.</summary>
public static class ExtraJson
{
    private static readonly JsonEncodedText Attributes = JsonEncodedText.Encode("xattrs");

    /// <summary>The object as UTF-8; empty for null.</summary>
    public static ReadOnlyMemory<byte> Encode(ExtraMetadata? extra)
    {
        if (extra is null)
            return default;
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, OperationJson.WriterOptions))
            Write(writer, extra);
        return text.WrittenMemory;
    }

    /// <summary>The inverse of <see cref="Encode"/>.</summary>
    public static ExtraMetadata? Decode(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty)
            return null;
        var reader = new Utf8JsonReader(text);
        return Read(ref reader);
    }

    internal static void Write(Utf8JsonWriter writer, ExtraMetadata extra)
    {
        writer.WriteStartObject();
        if (!extra.Xattrs.Values.IsEmpty)
            XattrsJson.Write(writer, Attributes, extra.Xattrs);
        writer.WriteEndObject();
    }

    internal static ExtraMetadata Read(ref Utf8JsonReader reader)
    {
        var extra = new ExtraMetadata();
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("xattrs"u8))
                extra = extra with { Xattrs = XattrsJson.Read(ref reader) ?? Xattrs.None };
            else
                throw Unknown(ref reader);
        }
        return extra;
    }
}
