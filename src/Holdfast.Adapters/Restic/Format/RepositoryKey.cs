using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>
/// Encrypts as a repository does: a random counter, the AES-256-CTR of the text, and the Poly1305-AES of that. Thread-safe.
/// </summary>
/// <param name="bytes">The key for encryption, and the keys <c>k</c> and <c>r</c> for authentication.</param>
internal sealed class RepositoryKey(byte[] bytes)
{
    /// <summary>The length of a key.</summary>
    public const int Size = 64;

    /// <summary>What encryption adds to a text.</summary>
    public const int Overhead = CounterSize + TagSize;

    /// <summary>The limit for blobs, and for files other than packs, also after they were decompressed.</summary>
    public const int MaxLength = 1 << 30;

    private const int CounterSize = 16;
    private const int TagSize = 16;
    private const byte Compressed = 2;
    private readonly ConcurrentStack<Primitives> _unused = new();

    /// <summary>The key itself.</summary>
    public ReadOnlySpan<byte> Bytes => bytes;

    /// <summary>Room in which <see cref="SealBlob"/> can always seal some bytes.</summary>
    public static int RoomFor(int length) => Zstd.Bound(length) + Overhead;

    /// <summary>Encrypts a text.</summary>
    public byte[] Seal(ReadOnlySpan<byte> plain)
    {
        var result = new byte[plain.Length + Overhead];
        Seal(plain, result);
        return result;
    }

    /// <summary>Decrypts a text.</summary>
    /// <exception cref="DamageException">It is damaged, or has another key.</exception>
    public byte[] Open(ReadOnlySpan<byte> stored)
    {
        var plain = GC.AllocateUninitializedArray<byte>(Math.Max(stored.Length - Overhead, 0));
        Open(stored, plain);
        return plain;
    }

    /// <summary>Encrypts the JSON of an index, a snapshot or a lock.</summary>
    public byte[] SealFile(ReadOnlySpan<byte> json, bool compresses)
    {
        if (!compresses)
            return Seal(json);
        var packed = ArrayPool<byte>.Shared.Rent(1 + Zstd.Bound(json.Length));
        packed[0] = Compressed;
        var stored = Seal(packed.AsSpan(0, 1 + Zstd.Compress(json, packed.AsSpan(1))));
        ArrayPool<byte>.Shared.Return(packed);
        return stored;
    }

    /// <summary>The inverse of <see cref="SealFile"/>.</summary>
    /// <exception cref="DamageException">It is damaged.</exception>
    public ReadOnlyMemory<byte> OpenFile(ReadOnlySpan<byte> stored)
    {
        var plain = Open(stored);
        if (plain is not [Compressed, ..])
            return plain;
        for (var size = (4L * plain.Length) + 1024; ; size *= 4)
        {
            var json = GC.AllocateUninitializedArray<byte>((int)Math.Min(size, MaxLength));
            if (Zstd.Decompress(plain.AsSpan(1), json) is { } length)
                return json.AsMemory(0, length);
            if (size >= MaxLength)
                throw new DamageException("it is larger than 1 GiB when it is decompressed");
        }
    }

    /// <summary>Encrypts a blob, compressed if that is allowed and makes it smaller.</summary>
    /// <returns>The bytes that it takes, and its raw length if it was compressed.</returns>
    public (int Length, int RawLength) SealBlob(ReadOnlySpan<byte> plain, bool compresses, Span<byte> output)
    {
        var length = compresses ? Zstd.Compress(plain, output[CounterSize..]) : int.MaxValue;
        var isSmaller = length < plain.Length;
        Seal(isSmaller ? output.Slice(CounterSize, length) : plain, output);
        return isSmaller ? (length + Overhead, plain.Length) : (plain.Length + Overhead, 0);
    }

    /// <summary>Decrypts a blob into a buffer of its plain length, and checks its id.</summary>
    /// <exception cref="DamageException">It is damaged.</exception>
    public void OpenBlob(PackedBlob blob, ReadOnlySpan<byte> stored, Span<byte> plain)
    {
        if (stored.Length != blob.Length)
            throw new DamageException("it is cut short");
        if (blob.RawLength == 0)
            Open(stored, plain);
        else
            OpenCompressed(stored, plain);
        if (ObjectId.Of(plain) != blob.Blob.Id)
            throw new DamageException("its hash is wrong");
    }

    private void OpenCompressed(ReadOnlySpan<byte> stored, Span<byte> plain)
    {
        var packed = ArrayPool<byte>.Shared.Rent(stored.Length);
        try
        {
            Open(stored, packed);
            if (Zstd.Decompress(packed.AsSpan(0, stored.Length - Overhead), plain) != plain.Length)
                throw new DamageException("it has another length than its index says");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(packed);
        }
    }

    private void Seal(ReadOnlySpan<byte> plain, Span<byte> output)
    {
        var primitives = Take();
        var text = output.Slice(CounterSize, plain.Length);
        primitives.NextCounter(output[..CounterSize]);
        primitives.Cipher.Transform(output, plain, text);
        ComputeTag(primitives, output, text, output[(CounterSize + plain.Length)..]);
        _unused.Push(primitives);
    }

    private void Open(ReadOnlySpan<byte> stored, Span<byte> plain)
    {
        if (stored.Length < Overhead)
            throw new DamageException("it is cut short");
        var primitives = Take();
        Span<byte> tag = stackalloc byte[TagSize];
        ComputeTag(primitives, stored, stored[CounterSize..^TagSize], tag);
        var isAuthentic = CryptographicOperations.FixedTimeEquals(tag, stored[^TagSize..]);
        if (isAuthentic)
            primitives.Cipher.Transform(stored, stored[CounterSize..^TagSize], plain);
        _unused.Push(primitives);
        if (!isAuthentic)
            throw new DamageException("its authentication fails");
    }

    // The second half of the one-time key is the AES of the counter, which is the first block of its key stream.
    private void ComputeTag(Primitives primitives, ReadOnlySpan<byte> counter, ReadOnlySpan<byte> text, Span<byte> tag)
    {
        Span<byte> key = stackalloc byte[32];
        key.Clear();
        bytes.AsSpan(48).CopyTo(key);
        primitives.Nonces.Transform(counter, key[16..], key[16..]);
        primitives.Mac.Compute(key, text, tag);
    }

    private Primitives Take() =>
        _unused.TryPop(out var unused)
            ? unused
            : new Primitives(new(bytes.AsSpan(0, 32)), new(bytes.AsSpan(32, 16)), new());

    private sealed record Primitives(LibCrypto.AesCtr Cipher, LibCrypto.AesCtr Nonces, LibCrypto.Poly1305 Mac)
    {
        // A call for random bytes costs more than encrypting a small file.
        private readonly byte[] _random = new byte[64 * CounterSize];
        private int _left;

        public void NextCounter(Span<byte> counter)
        {
            if (_left == 0)
            {
                RandomNumberGenerator.Fill(_random);
                _left = _random.Length;
            }
            _left -= CounterSize;
            _random.AsSpan(_left, CounterSize).CopyTo(counter);
        }
    }
}
