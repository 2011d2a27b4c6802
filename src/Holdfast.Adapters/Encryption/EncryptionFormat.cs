namespace Holdfast.Adapters.Encryption;

/// <summary>
/// How encrypted content looks: a header of 48 bytes (magic and version, the key's id, a salt), then chunks of at most 64 KiB, each followed by
/// its tag. What is not full is the last one; only an empty content has an empty chunk. So sizes can be told from one another.
/// </summary>
public static class EncryptionFormat
{
    /// <summary>The version this program writes; a newer one is refused.</summary>
    public const byte Version = 1;

    /// <summary>Bytes of the header.</summary>
    public const int HeaderSize = 8 + EncryptionKey.IdSize + SaltSize;

    /// <summary>Bytes of content in a chunk.</summary>
    public const int ChunkSize = 64 << 10;

    /// <summary>Bytes of the tag behind each chunk.</summary>
    public const int TagSize = 16;

    /// <summary>Bytes of a chunk with its tag.</summary>
    internal const int EncryptedChunkSize = ChunkSize + TagSize;

    /// <summary>Bytes of the salt.</summary>
    internal const int SaltSize = 32;

    private static ReadOnlySpan<byte> Magic => "hfcrypt"u8;

    /// <summary>Bytes that so many bytes of content take when they are encrypted.</summary>
    public static long EncryptedSize(long plain) => HeaderSize + plain + TagSize * Math.Max(1, (plain + ChunkSize - 1) / ChunkSize);

    /// <summary>Bytes of content in so many bytes of what is encrypted; null when nothing encrypted has that size.</summary>
    public static long? PlainSize(long sealedSize)
    {
        var body = sealedSize - HeaderSize;
        if (body < TagSize) return null;
        var plain = body - TagSize * ((body + EncryptedChunkSize - 1) / EncryptedChunkSize);
        return plain >= 0 && EncryptedSize(plain) == sealedSize ? plain : null;
    }

    /// <summary>Writes a header.</summary>
    internal static void WriteHeader(Span<byte> header, EncryptionKey key, RandomBytes chance)
    {
        Magic.CopyTo(header);
        header[7] = Version;
        key.IdBytes.CopyTo(header[8..]);
        chance(header.Slice(8 + EncryptionKey.IdSize, SaltSize));
    }

    /// <summary>The id of the key of a content; null if it is not encrypted.</summary>
    internal static string? KeyIdOf(ReadOnlySpan<byte> content) =>
        content.Length >= HeaderSize && content.StartsWith(Magic)
            ? Convert.ToHexStringLower(content.Slice(8, EncryptionKey.IdSize))
            : null;

    /// <summary>A copy of a content whose header names another key.</summary>
    internal static byte[] WithKeyId(ReadOnlySpan<byte> content, EncryptionKey key)
    {
        var copy = content.ToArray();
        key.IdBytes.CopyTo(copy.AsSpan(8));
        return copy;
    }

    /// <summary>The key of a header, out of those there are.</summary>
    /// <exception cref="EncryptionException">It is no header, a newer one, or of a key that is not there.</exception>
    internal static EncryptionKey KeyOf(ReadOnlySpan<byte> header, IReadOnlyList<EncryptionKey> keys)
    {
        if (!header.StartsWith(Magic)) throw new EncryptionException("it is not encrypted, or not by Holdfast");
        if (header[7] > Version) throw new EncryptionException($"it is encrypted in format {header[7]}, this program knows {Version}: use a newer Holdfast");
        var mark = header.Slice(8, EncryptionKey.IdSize);
        foreach (var key in keys) if (mark.SequenceEqual(key.IdBytes)) return key;
        throw new EncryptionException($"it is encrypted with key {Convert.ToHexStringLower(mark)}, and the configured keys are {string.Join(", ", keys.Select(key => key.Id))}");
    }

    /// <summary>
    /// The headers that a damaged one may have been: with the start of each key, and then also with any one byte of the
    /// salt changed. The first chunk tells which is right.
    /// </summary>
    internal static IEnumerable<(EncryptionKey Key, byte[] Header)> Repairs(
        byte[] damaged, IReadOnlyList<EncryptionKey> keys)
    {
        foreach (var key in keys)
        {
            var header = new byte[HeaderSize];
            WriteHeader(header, key, salt => SaltOf(damaged).CopyTo(salt));
            yield return (key, header);
        }
        if (keys.FirstOrDefault(key => key.Id == KeyIdOf(damaged)) is not { } named) yield break;
        for (var i = 0; i < SaltSize * byte.MaxValue; i++)
        {
            byte[] header = [.. damaged];
            header[HeaderSize - SaltSize + (i % SaltSize)] ^= (byte)((i / SaltSize) + 1);
            yield return (named, header);
        }
    }

    /// <summary>The salt of a header.</summary>
    internal static ReadOnlySpan<byte> SaltOf(ReadOnlySpan<byte> header) => header.Slice(8 + EncryptionKey.IdSize, SaltSize);
}
