using System.IO.Hashing;

namespace Holdfast.Adapters.Chains;

/// <summary>Finds the bytes in which versions differ.</summary>
internal static class ChangesEncoder
{
    private const int BufferLength = 256 << 10;

    // A run takes 2 to 4 bytes more than its content, so that smaller steps would save nothing.
    private const int Step = 16;

    /// <summary>Writes the bytes in which a version differs from the next one.</summary>
    /// <param name="version">The version.</param>
    /// <param name="next">The next one.</param>
    /// <param name="writer">Receives the changes.</param>
    /// <param name="maxLength">Stops if the file gets longer.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>XXH128 of the version's content; null when the file would be too long.</returns>
    public static byte[]? Compare(
        ChangedContent version,
        ChangedContent next,
        ChangesWriter writer,
        long maxLength,
        CancellationToken cancellation
    )
    {
        var hash = new XxHash128();
        var (buffer, other) = (new byte[BufferLength], new byte[BufferLength]);
        var offset = 0L;
        for (var length = version.Read(buffer); length > 0; length = version.Read(buffer))
        {
            cancellation.ThrowIfCancellationRequested();
            var content = buffer.AsSpan(0, length);
            hash.Append(content);
            Compare(content, other.AsSpan(0, next.Read(other.AsSpan(0, length))), offset, writer);
            if (writer.Length > maxLength)
                return null;
            offset += length;
        }
        var value = hash.GetCurrentHash();
        writer.Finish(value);
        return value;
    }

    /// <summary>
    /// Writes the changes of a version so that they apply to the next version and to the one after it: the next one can then be removed.
    /// </summary>
    /// <exception cref="InvalidDataException">A file is damaged.</exception>
    public static void Merge(
        ChangesReader version,
        ChangesReader next,
        ChangesWriter writer,
        CancellationToken cancellation
    )
    {
        var buffer = new byte[BufferLength];
        var size = version.Header.Entry.Size;
        while (version.Offset < size || next.Offset < size)
        {
            cancellation.ThrowIfCancellationRequested();
            var isOwn = version.Offset <= next.Offset;
            var from = isOwn ? version : next;
            var end = isOwn ? version.End : Math.Min(Math.Min(next.End, version.Offset), size);
            var offset = from.Offset;
            var part = buffer.AsSpan(0, (int)Math.Min(BufferLength, end - offset));
            from.Read(part);
            writer.Add(offset, part);
            if (isOwn)
                next.SkipTo(offset + part.Length);
        }
        // Damage after the end of the version would otherwise remain undetected.
        next.SkipTo(long.MaxValue);
        writer.Finish(version.Header.Hash);
    }

    private static void Compare(ReadOnlySpan<byte> content, ReadOnlySpan<byte> other, long offset, ChangesWriter writer)
    {
        for (var start = 0; start < other.Length; )
        {
            start += content[start..other.Length].CommonPrefixLength(other[start..]);
            if (start == other.Length)
                break;
            var end = start;
            do end = Math.Min(end + Step, other.Length);
            while (
                end < other.Length
                && !content[end..Math.Min(end + Step, other.Length)]
                    .SequenceEqual(other[end..Math.Min(end + Step, other.Length)])
            );
            writer.Add(offset + start, content[start..end]);
            start = end;
        }
        if (content.Length > other.Length)
            writer.Add(offset + other.Length, content[other.Length..]);
    }
}
