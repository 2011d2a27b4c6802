using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>The primitives of the system's OpenSSL that .NET does not offer.</summary>
internal static unsafe partial class LibCrypto
{
    private const string Library = "libcrypto.so.3";

    /// <summary>Derives a key from a password.</summary>
    public static void Scrypt(
        ReadOnlySpan<byte> password,
        ReadOnlySpan<byte> salt,
        long n,
        long r,
        long p,
        Span<byte> key
    )
    {
        // An empty span has no address, which OpenSSL takes for a question about the parameters alone.
        byte[] terminated = [.. password, 0];
        fixed (
            byte* passwordStart = terminated,
                saltStart = salt,
                keyStart = key
        )
        {
            Check(
                EVP_PBE_scrypt(
                    passwordStart,
                    (nuint)password.Length,
                    saltStart,
                    (nuint)salt.Length,
                    (ulong)n,
                    (ulong)r,
                    (ulong)p,
                    ulong.MaxValue,
                    keyStart,
                    (nuint)key.Length
                )
            );
        }
        CryptographicOperations.ZeroMemory(terminated);
    }

    private static void Check(int result)
    {
        if (result != 1)
            throw new CryptographicException("a call of OpenSSL failed");
    }

    private static nint Check(nint result) =>
        result != 0 ? result : throw new CryptographicException("OpenSSL lacks AES-CTR or Poly1305");

    [LibraryImport(Library)]
    private static partial int EVP_PBE_scrypt(
        byte* password,
        nuint passwordLength,
        byte* salt,
        nuint saltLength,
        ulong n,
        ulong r,
        ulong p,
        ulong maxMemory,
        byte* key,
        nuint keyLength
    );

    [LibraryImport(Library)]
    private static partial nint EVP_CIPHER_CTX_new();

    [LibraryImport(Library)]
    private static partial void EVP_CIPHER_CTX_free(nint context);

    [LibraryImport(Library)]
    private static partial nint EVP_aes_256_ctr();

    [LibraryImport(Library)]
    private static partial nint EVP_aes_128_ctr();

    [LibraryImport(Library)]
    private static partial int EVP_EncryptInit_ex(nint context, nint cipher, nint engine, byte* key, byte* iv);

    [LibraryImport(Library)]
    private static partial int EVP_EncryptUpdate(nint context, byte* output, int* written, byte* input, int length);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint EVP_MAC_fetch(nint library, string algorithm, nint properties);

    [LibraryImport(Library)]
    private static partial void EVP_MAC_free(nint mac);

    [LibraryImport(Library)]
    private static partial nint EVP_MAC_CTX_new(nint mac);

    [LibraryImport(Library)]
    private static partial void EVP_MAC_CTX_free(nint context);

    [LibraryImport(Library)]
    private static partial int EVP_MAC_init(nint context, byte* key, nuint length, nint parameters);

    [LibraryImport(Library)]
    private static partial int EVP_MAC_update(nint context, byte* data, nuint length);

    [LibraryImport(Library)]
    private static partial int EVP_MAC_final(nint context, byte* output, nuint* written, nuint size);

    /// <summary>AES in counter mode, with a key of 128 or 256 bits. For one thread at a time.</summary>
    internal sealed class AesCtr : SafeHandle
    {
        public AesCtr(ReadOnlySpan<byte> key)
            : base(0, ownsHandle: true)
        {
            SetHandle(Check(EVP_CIPHER_CTX_new()));
            fixed (byte* start = key)
                Check(
                    EVP_EncryptInit_ex(handle, key.Length == 32 ? EVP_aes_256_ctr() : EVP_aes_128_ctr(), 0, start, null)
                );
        }

        public override bool IsInvalid => handle == 0;

        /// <summary>Encrypts or decrypts. Input and output are separate, or the same.</summary>
        public void Transform(ReadOnlySpan<byte> counter, ReadOnlySpan<byte> input, Span<byte> output)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(output.Length, input.Length);
            int written;
            fixed (
                byte* iv = counter[..16],
                    from = input,
                    to = output
            )
            {
                Check(EVP_EncryptInit_ex(handle, 0, 0, null, iv));
                if (!input.IsEmpty)
                    Check(EVP_EncryptUpdate(handle, to, &written, from, input.Length));
            }
            GC.KeepAlive(this);
        }

        protected override bool ReleaseHandle()
        {
            EVP_CIPHER_CTX_free(handle);
            return true;
        }
    }

    /// <summary>Poly1305. For one thread at a time.</summary>
    internal sealed class Poly1305 : SafeHandle
    {
        public Poly1305()
            : base(0, ownsHandle: true)
        {
            var mac = Check(EVP_MAC_fetch(0, "POLY1305", 0));
            SetHandle(EVP_MAC_CTX_new(mac));
            EVP_MAC_free(mac);
            Check(handle);
        }

        public override bool IsInvalid => handle == 0;

        /// <summary>Computes the 16 bytes of a tag with a one-time key of 32 bytes.</summary>
        public void Compute(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data, Span<byte> tag)
        {
            nuint written;
            fixed (
                byte* keyStart = key[..32],
                    dataStart = data,
                    tagStart = tag[..16]
            )
            {
                Check(EVP_MAC_init(handle, keyStart, 32, 0));
                Check(EVP_MAC_update(handle, dataStart, (nuint)data.Length));
                Check(EVP_MAC_final(handle, tagStart, &written, 16));
            }
            GC.KeepAlive(this);
        }

        protected override bool ReleaseHandle()
        {
            EVP_MAC_CTX_free(handle);
            return true;
        }
    }
}
