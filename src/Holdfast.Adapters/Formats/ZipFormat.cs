using System.Buffers;
using System.IO.Compression;
using System.IO.Hashing;

namespace Holdfast.Adapters.Formats;

/// <summary>ZIP archives, which NumPy and PyTorch write.</summary>
internal static class ZipFormat
{
    private const int BufferSize = 1 << 20;
    private const int EmptyLength = 22;

    public static bool Matches(FormatReader file) =>
        file.Peek(4) is [(byte)'P', (byte)'K', 3, 4] or [(byte)'P', (byte)'K', 5, 6];

    public static void Check(FormatReader file)
    {
        if (!Matches(file))
            throw new InvalidDataException("it is not a ZIP archive");
        file.RequireLength(EmptyLength);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            using var archive = Open(file);
            foreach (var member in archive.Entries)
            {
                var (hash, size) = (new Crc32(), 0L);
                using var data = member.Open();
                for (int read; (read = data.Read(buffer)) > 0; size += read)
                    hash.Append(buffer.AsSpan(0, read));
                // PyTorch can be told to write no checksums.
                if (size != member.Length || (member.Crc32 != 0 && hash.GetCurrentHashAsUInt32() != member.Crc32))
                    throw new InvalidDataException($"{member.FullName} in it does not match its checksum");
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static ZipArchive Open(FormatReader file)
    {
        try
        {
            return new ZipArchive(file.Content, ZipArchiveMode.Read, leaveOpen: true);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException("it is truncated: the directory at its end is missing", e);
        }
    }
}
