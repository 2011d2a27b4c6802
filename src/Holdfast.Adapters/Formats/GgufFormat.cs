namespace Holdfast.Adapters.Formats;

/// <summary>A model of llama.cpp: metadata, a table with the shape, type and offset of each tensor, and their data.</summary>
internal static class GgufFormat
{
    private const int UInt32Type = 4;
    private const int StringType = 8;
    private const int ArrayType = 9;
    private const int MaxDepth = 16;

    // Bytes of a value of each type.
    private static readonly int[] ValueSizes = [1, 1, 2, 2, 4, 4, 4, 1, 0, 0, 8, 8, 8];

    // Elements and bytes of a block of each type of tensor.
    private static readonly Dictionary<long, (int Elements, int Bytes)> Blocks = new()
    {
        [0] = (1, 4),
        [1] = (1, 2),
        [2] = (32, 18),
        [3] = (32, 20),
        [6] = (32, 22),
        [7] = (32, 24),
        [8] = (32, 34),
        [10] = (256, 84),
        [11] = (256, 110),
        [12] = (256, 144),
        [13] = (256, 176),
        [14] = (256, 210),
        [15] = (256, 292),
        [16] = (256, 66),
        [17] = (256, 74),
        [18] = (256, 98),
        [19] = (256, 50),
        [20] = (32, 18),
        [21] = (256, 110),
        [22] = (256, 82),
        [23] = (256, 136),
        [24] = (1, 1),
        [25] = (1, 2),
        [26] = (1, 4),
        [27] = (1, 8),
        [28] = (1, 8),
        [29] = (256, 56),
        [30] = (1, 2),
        [34] = (256, 54),
        [35] = (256, 66),
    };

    public static void Check(FormatReader file)
    {
        file.RequireMagic("GGUF"u8, "GGUF");
        file.IsBigEndian = file.Peek(1) is [0];
        var version = file.ReadNumber(4);
        if (version == 0)
            throw FormatReader.Invalid("header");
        if (version is not (2 or 3))
            return;
        var (tensors, values, alignment, end) = (file.ReadNumber(8), file.ReadNumber(8), 32L, 0L);
        for (var i = 0L; i < values; i++)
        {
            var (key, type) = (ReadName(file), file.ReadNumber(4));
            if (type == UInt32Type && key.AsSpan().SequenceEqual("general.alignment"u8))
                alignment = Math.Max(file.ReadNumber(4), 1);
            else
                SkipValues(file, type, 1, 0);
        }
        for (var i = 0L; i < tensors; i++)
            end = Math.Max(end, ReadTensorEnd(file));
        if (end > 0)
            file.RequireLength(checked(((file.Position + alignment - 1) / alignment * alignment) + end));
    }

    private static byte[] ReadName(FormatReader file) =>
        file.ReadNumber(8) is > 0 and <= ushort.MaxValue and var length
            ? file.Read(length)
            : throw FormatReader.Invalid("header");

    private static void SkipValues(FormatReader file, long type, long count, int depth)
    {
        if (type >= ValueSizes.Length || depth > MaxDepth)
            throw FormatReader.Invalid("header");
        file.Skip(checked(count * ValueSizes[type]));
        for (var i = 0L; type is StringType or ArrayType && i < count; i++)
        {
            if (type == StringType)
                file.Skip(file.ReadNumber(8));
            else
                SkipValues(file, file.ReadNumber(4), file.ReadNumber(8), depth + 1);
        }
    }

    private static long ReadTensorEnd(FormatReader file)
    {
        ReadName(file);
        var elements = 1L;
        for (var dimensions = file.ReadNumber(4); dimensions > 0; dimensions--)
            elements = checked(elements * file.ReadNumber(8));
        var (type, offset) = (file.ReadNumber(4), file.ReadNumber(8));
        // Types are added all the time. Of one that is not known, only the beginning is checked.
        return checked(
            offset
            + (
                Blocks.TryGetValue(type, out var block)
                    ? elements / block.Elements * block.Bytes
                    : Math.Min(elements, 1)
            )
        );
    }
}
