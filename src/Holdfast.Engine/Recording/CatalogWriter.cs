using System.Buffers;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>Writes lines of a catalog into files of limited size: gzip of JSON lines, each file with a header of its own.</summary>
/// <param name="header">What each file says of itself.</param>
/// <param name="size">Compressed bytes after which a file is full.</param>
public sealed class CatalogWriter(CatalogHeader header, int size) : IDisposable
{
    private readonly ArrayBufferWriter<byte> _text = new(1 << 17);
    private readonly MemoryStream _file = new();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private Utf8JsonWriter? _json;
    private GZipStream? _gzip;

    /// <summary>Whether the file has reached its size.</summary>
    public bool IsFull => _file.Length >= size;

    /// <summary>Adds a line to the file.</summary>
    public void Add(CatalogLine line)
    {
        var json = Begin();
        CatalogJson.Write(json, line);
        EndLine(json);
    }

    /// <summary>Ends the file and gives its content, which is valid until the next line is added.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        Begin();
        Compress();
        _gzip!.Write(LastLine(_hash));
        _gzip.Write("\n"u8);
        _gzip.Dispose();
        _gzip = null;
        return _file.GetBuffer().AsMemory(0, (int)_file.Length);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _json?.Dispose();
        _gzip?.Dispose();
        _file.Dispose();
        _hash.Dispose();
    }

    /// <summary>The line that ends a file, with the checksum of all lines before it.</summary>
    internal static byte[] LastLine(IncrementalHash hash) =>
        Encoding.ASCII.GetBytes($"{{\"end\":\"sha256:{Convert.ToHexStringLower(hash.GetHashAndReset())}\"}}");

    private Utf8JsonWriter Begin()
    {
        _json ??= new Utf8JsonWriter(_text, OperationJson.WriterOptions);
        if (_gzip is not null) return _json;
        _file.SetLength(0);
        _gzip = new GZipStream(_file, CompressionLevel.Fastest, leaveOpen: true);
        CatalogHeaderJson.Write(_json, header);
        EndLine(_json);
        return _json;
    }

    private void EndLine(Utf8JsonWriter json)
    {
        json.Flush();
        json.Reset();
        _text.Write("\n"u8);
        if (_text.WrittenCount > 1 << 16) Compress();
    }

    private void Compress()
    {
        _hash.AppendData(_text.WrittenSpan);
        _gzip!.Write(_text.WrittenSpan);
        _text.ResetWrittenCount();
    }
}
