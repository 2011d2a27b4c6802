using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Encryption;

namespace Holdfast.Daemon.Restoring.SelfBackup;

/// <summary>
/// An archive of Holdfast's own state: a line with its version, its key, which is of no use without the passphrase, and then a compressed tar
/// encrypted with that key. Each archive has a key of its own.
/// </summary>
internal static class Archive
{
    private const string Magic = "HOLDFAST-OWN-STATE";
    private const int Version = 1;
    private const int MaxKeyBytes = 4096;
    private const string ManifestName = "manifest.json";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Writes one.</summary>
    /// <param name="manifest">What it holds.</param>
    /// <param name="contentOf">Where the content of a file lies.</param>
    /// <param name="plain">A file that holds everything in clear for a while, in a directory for nobody else; gone afterwards.</param>
    /// <param name="target">Where the archive is written.</param>
    /// <param name="passphrase">The passphrase.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task WriteAsync(Manifest manifest, Func<OwnFile, string> contentOf, string plain, string target, string passphrase, CancellationToken cancellation)
    {
        try
        {
            await using (var file = New(plain))
            await using (var packed = new GZipStream(file, CompressionLevel.Optimal))
            await using (var tar = new TarWriter(packed, TarEntryFormat.Pax))
            {
                await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, ManifestName) { DataStream = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(manifest, ManifestJson.Default.Manifest)) }, cancellation);
                foreach (var own in manifest.Files)
                {
                    await using var content = new FileStream(contentOf(own), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                    await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, own.Name) { DataStream = content, Mode = OwnerOnly }, cancellation);
                }
            }
            await using var from = File.OpenRead(plain);
            await using var to = New(target);
            var key = EncryptionKey.Create(RandomNumberGenerator.Fill);
            var text = Encoding.UTF8.GetBytes(KeyFile.Write(key, passphrase, RandomNumberGenerator.Fill));
            await to.WriteAsync(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Magic} {Version} {text.Length}\n")), cancellation);
            await to.WriteAsync(text, cancellation);
            await EncryptedStream.SealAsync(from, to, key, RandomNumberGenerator.Fill, cancellation);
        }
        finally { File.Delete(plain); }
    }

    /// <summary>Decrypts one to its end; what was written is worth nothing when it throws.</summary>
    /// <exception cref="EncryptionException">It is none, a newer one, damaged, or the passphrase is another.</exception>
    public static async Task OpenAsync(Stream archive, Stream plain, string passphrase, CancellationToken cancellation)
    {
        var words = (await LineAsync(archive, cancellation)).Split(' ');
        if (words is not [Magic, var format, var size] || !int.TryParse(format, NumberStyles.None, CultureInfo.InvariantCulture, out var version)) throw new EncryptionException("not a self-backup archive of Holdfast");
        if (version > Version) throw new EncryptionException($"archive version {version} is not supported (latest: {Version}); use a newer Holdfast");
        if (!int.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var length) || length > MaxKeyBytes) throw new EncryptionException("the archive is damaged");
        var text = new byte[length];
        if (await archive.ReadAtLeastAsync(text, length, throwOnEndOfStream: false, cancellation) < length) throw new EncryptionException("the archive is incomplete");
        await EncryptedStream.OpenAsync(archive, plain, [KeyFile.Read(Encoding.UTF8.GetString(text), passphrase)], cancellation);
    }

    /// <summary>Unpacks what was decrypted into a directory for nobody else.</summary>
    /// <returns>What it holds.</returns>
    /// <exception cref="EncryptionException">It is not what it should be.</exception>
    public static async Task<Manifest> UnpackAsync(string plain, Func<OwnFile, string> placeOf, CancellationToken cancellation)
    {
        await using var file = File.OpenRead(plain);
        await using var packed = new GZipStream(file, CompressionMode.Decompress);
        await using var tar = new TarReader(packed);
        var manifest = await ReadManifestAsync(tar, cancellation);
        foreach (var own in manifest.Files)
        {
            if (await tar.GetNextEntryAsync(copyData: false, cancellation) is not { } entry || entry.Name != own.Name) throw new EncryptionException($"the archive lacks {own.Path}");
            await using var target = New(placeOf(own));
            if (entry.DataStream is { } content) await content.CopyToAsync(target, cancellation);
        }
        return manifest;
    }

    /// <summary>Reads only the manifest of what was decrypted.</summary>
    /// <exception cref="EncryptionException">It has none, or a newer one.</exception>
    public static async Task<Manifest> ReadManifestAsync(Stream plain, CancellationToken cancellation)
    {
        await using var packed = new GZipStream(plain, CompressionMode.Decompress, leaveOpen: true);
        await using var tar = new TarReader(packed);
        return await ReadManifestAsync(tar, cancellation);
    }

    private static async Task<Manifest> ReadManifestAsync(TarReader tar, CancellationToken cancellation)
    {
        if (await tar.GetNextEntryAsync(copyData: false, cancellation) is not { Name: ManifestName, DataStream: { } stream }) throw new EncryptionException("the archive has no manifest");
        var manifest = await JsonSerializer.DeserializeAsync(stream, ManifestJson.Default.Manifest, cancellation) ?? throw new EncryptionException("the archive has no manifest");
        return manifest.Version > Manifest.Newest ? throw new EncryptionException($"manifest version {manifest.Version} is not supported (latest: {Manifest.Newest}); use a newer Holdfast") : manifest;
    }

    private static FileStream New(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = OwnerOnly;
        return new FileStream(path, options);
    }

    private static async ValueTask<string> LineAsync(Stream stream, CancellationToken cancellation)
    {
        var (line, next) = (new StringBuilder(), new byte[1]);
        while (line.Length < 100 && await stream.ReadAsync(next, cancellation) == 1 && next[0] != '\n') line.Append((char)next[0]);
        return line.ToString();
    }
}
