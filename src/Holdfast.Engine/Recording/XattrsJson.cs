using Holdfast.Engine.Model;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Holdfast.Engine.Recording;

/// <summary>Extended attributes as a JSON object: <c>{"has_acl":true,"flags":16,"values":{"user.name":"base64"}}</c>; null for "not looked at".</summary>
internal static class XattrsJson
{
    public static bool Same(Xattrs? left, Xattrs? right) => left?.IsSame(right) ?? right is null;

    public static void Write(Utf8JsonWriter writer, JsonEncodedText name, Xattrs? xattrs)
    {
        if (xattrs is null)
        {
            writer.WriteNull(name);
            return;
        }
        writer.WriteStartObject(name);
        if (xattrs.HasAcl) writer.WriteBoolean(JsonNames.HasAcl, true);
        if (xattrs.Flags != FileFlags.None) writer.WriteNumber("flags"u8, (int)xattrs.Flags);
        if (!xattrs.Values.IsEmpty || !xattrs.Withheld.IsEmpty)
        {
            writer.WriteStartObject(JsonNames.Values);
            foreach (var (key, value) in xattrs.All) writer.WriteBase64String(key, value.AsSpan());
            writer.WriteEndObject();
        }
        writer.WriteEndObject();
    }

    public static Xattrs? Read(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.Null) return null;
        JsonFields.ReadStart(ref reader);
        var (values, acl, flags) = (Xattrs.None.Values, false, FileFlags.None);
        while (JsonFields.ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("has_acl"u8)) acl = JsonFields.ReadBoolean(ref reader);
            else if (reader.ValueTextEquals("flags"u8)) flags = (FileFlags)JsonFields.ReadInt32(ref reader) & FileFlags.All;
            else if (reader.ValueTextEquals("values"u8)) values = ReadValues(ref reader);
            else throw JsonFields.Unknown(ref reader);
        }
        return values.IsEmpty && !acl && flags == FileFlags.None ? Xattrs.None : Xattrs.Of(values, acl, flags);
    }

    private static ImmutableSortedDictionary<string, ImmutableArray<byte>> ReadValues(ref Utf8JsonReader reader)
    {
        JsonFields.ReadStart(ref reader);
        var values = Xattrs.None.Values.ToBuilder();
        while (JsonFields.ReadProperty(ref reader))
        {
            var name = reader.GetString()!;
            values[name] = ImmutableCollectionsMarshal.AsImmutableArray(JsonFields.ReadBase64(ref reader));
        }
        return values.ToImmutable();
    }
}
