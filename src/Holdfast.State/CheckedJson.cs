using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Holdfast.State;

/// <summary>
/// JSON files in the state directory, whose last property is a checksum of all bytes before it. Earlier releases ignore
/// it, and write none.
/// </summary>
public static class CheckedJson
{
    private const int Digits = 16;

    private static ReadOnlySpan<byte> Start => ",\"checksum\":\""u8;

    private static ReadOnlySpan<byte> End => "\"}"u8;

    /// <summary>The content of a file for an object that has properties.</summary>
    public static byte[] Write<T>(T value, JsonTypeInfo<T> type)
    {
        ReadOnlySpan<byte> open = JsonSerializer.SerializeToUtf8Bytes(value, type).AsSpan(..^1).TrimEnd("\n"u8);
        return [.. open, .. Start, .. ChecksumOf(open), .. End];
    }

    /// <summary>The object in the content of a file.</summary>
    /// <exception cref="JsonException">It is damaged.</exception>
    public static T? Read<T>(ReadOnlySpan<byte> content, JsonTypeInfo<T> type)
    {
        var length = content.Length - Start.Length - Digits - End.Length;
        var isChanged =
            length > 0
            && content[length..].StartsWith(Start)
            && !content.Slice(length + Start.Length, Digits).SequenceEqual(ChecksumOf(content[..length]));
        return isChanged ? throw new JsonException("its checksum is wrong") : JsonSerializer.Deserialize(content, type);
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> content) =>
        Encoding.ASCII.GetBytes(Convert.ToHexStringLower(XxHash3.Hash(content)));
}
