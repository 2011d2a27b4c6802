using System.Buffers;
using System.Text;
using System.Text.Json;
using Holdfast.Engine.Model;
using static Holdfast.Engine.Recording.JsonFields;

namespace Holdfast.Engine.Recording;

/// <summary><see cref="KeepRules"/> as a JSON object. Rules that are not set are left out.</summary>
public static class KeepJson
{
    /// <summary>The object as text.</summary>
    public static string Encode(KeepRules rules)
    {
        var text = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(text);
        writer.WriteStartObject();
        Number("last", rules.Last);
        Number("for_seconds", (long?)rules.For?.TotalSeconds);
        Number("hourly", rules.Hourly);
        Number("daily", rules.Daily);
        Number("weekly", rules.Weekly);
        Number("monthly", rules.Monthly);
        Number("yearly", rules.Yearly);
        Number("deleted_seconds", (long?)rules.Deleted?.TotalSeconds);
        writer.WriteBoolean("thinned", rules.MayThin);
        writer.WriteEndObject();
        writer.Flush();
        return Encoding.UTF8.GetString(text.WrittenSpan);

        void Number(string name, long? number)
        {
            if (number is not null)
                writer.WriteNumber(name, number.Value);
        }
    }

    /// <summary>The inverse of <see cref="Encode"/>.</summary>
    /// <exception cref="FormatException">The text is no such object.</exception>
    public static KeepRules Decode(string text)
    {
        var rules = new KeepRules();
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text));
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            rules = reader.GetString() switch
            {
                "last" => rules with { Last = ReadCount(ref reader) },
                "for_seconds" => rules with { For = ReadTime(ref reader) },
                "hourly" => rules with { Hourly = ReadCount(ref reader) },
                "daily" => rules with { Daily = ReadCount(ref reader) },
                "weekly" => rules with { Weekly = ReadCount(ref reader) },
                "monthly" => rules with { Monthly = ReadCount(ref reader) },
                "yearly" => rules with { Yearly = ReadCount(ref reader) },
                "deleted_seconds" => rules with { Deleted = ReadTime(ref reader) },
                "thinned" => rules with { MayThin = ReadBoolean(ref reader) },
                _ => throw Unknown(ref reader),
            };
        }
        return rules;
    }

    private static int ReadCount(ref Utf8JsonReader reader) => (int)Math.Clamp(ReadInt64(ref reader), 0, int.MaxValue);

    private static TimeSpan ReadTime(ref Utf8JsonReader reader) =>
        TimeSpan.FromSeconds(Math.Clamp(ReadInt64(ref reader), 0, long.MaxValue / TimeSpan.TicksPerSecond));
}
