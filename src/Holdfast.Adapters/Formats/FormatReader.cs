using System.Globalization;

namespace Holdfast.Adapters.Formats;

/// <summary>Reads the fields of a binary file. Reading past its end throws <see cref="EndOfStreamException"/>.</summary>
internal sealed class FormatReader(Stream content)
{
    // A damaged length must not exhaust the memory. This is the largest header of a safetensors file.
    private const int MaxField = 100_000_000;

    public Stream Content => content;

    public long Length { get; } = content.Length;

    public bool IsBigEndian { get; set; }

    public long Position
    {
        get => content.Position;
        set => content.Position = value >= 0 && value <= Length ? value : throw new EndOfStreamException();
    }

    /// <summary>Returns the next bytes without consuming them; fewer at the end.</summary>
    public byte[] Peek(int count)
    {
        var bytes = Read(Math.Min(count, Length - Position));
        Position -= bytes.Length;
        return bytes;
    }

    public byte[] Read(long count)
    {
        if (count < 0 || count > Length - Position)
            throw new EndOfStreamException();
        var bytes = count <= MaxField ? new byte[count] : throw Invalid("header");
        content.ReadExactly(bytes);
        return bytes;
    }

    public byte ReadByte() => content.ReadByte() is >= 0 and var value ? (byte)value : throw new EndOfStreamException();

    /// <summary>Reads an unsigned number of some bytes.</summary>
    public long ReadNumber(int size)
    {
        var number = 0UL;
        for (var i = 0; i < size; i++)
            number |= (ulong)ReadByte() << (8 * (IsBigEndian ? size - 1 - i : i));
        return checked((long)number);
    }

    public void Skip(long count) => Position = checked(Position + count);

    /// <summary>Checks that the file has at least the length that its header states.</summary>
    public void RequireLength(long length)
    {
        if (Length < length)
            throw new InvalidDataException(
                string.Create(CultureInfo.InvariantCulture, $"it is truncated: it has {Length} of {length} bytes")
            );
    }

    /// <summary>Consumes the bytes that identify a format.</summary>
    public void RequireMagic(ReadOnlySpan<byte> magic, string format)
    {
        if (!Read(magic.Length).AsSpan().SequenceEqual(magic))
            throw new InvalidDataException($"it is not a {format} file");
    }

    public static InvalidDataException Invalid(string part) => new($"its {part} is not valid");
}
