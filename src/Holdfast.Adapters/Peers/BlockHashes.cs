using System.IO.Hashing;

namespace Holdfast.Adapters.Peers;

/// <summary>
/// Hashes by which two copies of a file are compared: XXH128 of each block, and XXH3 of each piece of a block. They are fast, not safe from forgery: a
/// difference that they hide shows in the SHA-256 of the whole.
/// </summary>
internal static class BlockHashes
{
    /// <summary>Bytes of a block.</summary>
    public const int Block = 1 << 20;

    /// <summary>Bytes of a piece of a block.</summary>
    public const int Piece = 16 << 10;

    /// <summary>Pieces of a block.</summary>
    public const int Pieces = Block / Piece;

    /// <summary>Bytes of the hash of a block.</summary>
    public const int Length = 16;

    /// <summary>Files are compared from this size on: smaller ones are sent sooner than asked about.</summary>
    public const long From = 8 * Piece;

    /// <summary>And up to this one, so that the hashes of the pieces stay below 128 MiB.</summary>
    public const long UpTo = 256L << 30;

    /// <summary>Hashes a block; the last of a file is shorter.</summary>
    public static UInt128 OfBlock(ReadOnlySpan<byte> block) => XxHash128.HashToUInt128(block);

    /// <summary>Hashes each piece of a block; those behind its end become 0.</summary>
    public static void OfPieces(ReadOnlySpan<byte> block, Span<ulong> pieces)
    {
        var count = 0;
        for (; !block.IsEmpty; count++)
        {
            var piece = block[..Math.Min(Piece, block.Length)];
            pieces[count] = XxHash3.HashToUInt64(piece);
            block = block[piece.Length..];
        }
        pieces[count..].Clear();
    }

    /// <summary>Bytes of a piece in a block of some length.</summary>
    public static int LengthOf(int piece, int block) => Math.Min(Piece, block - (piece * Piece));

    /// <summary>Pieces that a block of some length has.</summary>
    public static int CountOf(int block) => (block + Piece - 1) / Piece;
}
