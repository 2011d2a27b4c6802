using System.Buffers.Binary;

namespace Holdfast.State.Merging;

/// <summary>The key of a game, independent of the memory of its batch.</summary>
/// <param name="Text">The key for people.</param>
/// <param name="Stored">Its type and bytes, in Base64.</param>
internal sealed record GameKey(string Text, string Stored)
{
    public static GameKey Of(SqlValue key)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(number, key.Number);
        ReadOnlySpan<byte> bytes = key.Type is SqlType.Integer or SqlType.Real ? number : key.Bytes;
        return new GameKey(key.ToString(), Convert.ToBase64String([(byte)key.Type, .. bytes]));
    }

    /// <summary>Stands for the key of a row that has none. No game is found by it.</summary>
    public static GameKey Missing(long row) => Of(default) with { Text = FormattableString.Invariant($"row {row}") };

    public SqlValue ToValue(Arena arena)
    {
        var bytes = Convert.FromBase64String(Stored);
        return (SqlType)bytes[0] switch
        {
            SqlType.Null => default,
            SqlType.Integer => SqlValue.Of(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(1))),
            SqlType.Real => SqlValue.OfReal(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(1))),
            var type => SqlValue.Of(type, bytes.AsSpan(1), arena),
        };
    }
}
