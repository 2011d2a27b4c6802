using System.IO.Compression;
using System.Security.Cryptography;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>Reads a file of a catalog. Of a damaged one it gives what can still be read.</summary>
public sealed class CatalogReader : IDisposable
{
    // Extended attributes make the longest lines.
    private const int MaxLine = 16 << 20;

    private readonly GZipStream _gzip;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private bool _hasEnded;
    private byte[] _buffer = new byte[1 << 17];
    private int _start;
    private int _end;

    /// <summary>Opens a file.</summary>
    /// <exception cref="NotSupportedException">It was written by a newer program.</exception>
    public CatalogReader(ReadOnlyMemory<byte> file)
    {
        _gzip = new GZipStream(new MemoryStream(file.ToArray(), writable: false), CompressionMode.Decompress);
        try { Header = NextLine() is { } line ? CatalogHeaderJson.Read(line) : null; }
        catch (FormatException e) { Damage = e.Message; }
        Damage ??= Header is null ? "it is empty" : null;
    }

    /// <summary>What the file says of itself; null when that cannot be read.</summary>
    public CatalogHeader? Header { get; }

    /// <summary>Why not all of it could be read; null while all could.</summary>
    public string? Damage { get; private set; }

    /// <summary>The next line that can be read; null at the end.</summary>
    public CatalogLine? Next()
    {
        while (Header is not null && NextLine() is { } line)
        {
            try { return CatalogJson.Read(line.Span); }
            catch (FormatException e) { Damage ??= e.Message; }
        }
        if (Header is { HasSnapshots: true } && !_hasEnded) Damage ??= "it is truncated";
        return null;
    }

    /// <summary>Reads to the end without parsing lines, which shows whether the checksum is right.</summary>
    public void Skip()
    {
        while (Header is not null && NextLine() is not null) { }
        if (Header is { HasSnapshots: true } && !_hasEnded) Damage ??= "it is truncated";
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _gzip.Dispose();
        _hash.Dispose();
    }

    private ReadOnlyMemory<byte>? NextLine()
    {
        for (var seen = _start; ; )
        {
            if (_buffer.AsSpan(seen, _end - seen).IndexOf((byte)'\n') is >= 0 and var length)
            {
                var line = _buffer.AsMemory(_start, seen + length - _start);
                _start = seen + length + 1;
                if (line.Span.StartsWith("{\"end\":"u8)) return End(line.Span);
                _hash.AppendData(_buffer, _start - line.Length - 1, line.Length + 1);
                return line;
            }
            Array.Copy(_buffer, _start, _buffer, 0, _end - _start);
            (_start, _end) = (0, _end - _start);
            seen = _end;
            if (_end >= MaxLine)
            {
                Damage = "it has a line of more than 16 MiB";
                return null;
            }
            if (_end == _buffer.Length) Array.Resize(ref _buffer, 2 * _buffer.Length);
            var read = Fill();
            if (read > 0) continue;
            if (_end > 0) Damage ??= "it is truncated";
            return null;
        }
    }

    private ReadOnlyMemory<byte>? End(ReadOnlySpan<byte> line)
    {
        _hasEnded = true;
        if (!line.SequenceEqual(CatalogWriter.LastLine(_hash))) Damage = "its checksum is wrong";
        return null;
    }

    private int Fill()
    {
        try
        {
            var read = _gzip.Read(_buffer, _end, _buffer.Length - _end);
            _end += read;
            return read;
        }
        catch (InvalidDataException e)
        {
            Damage = e.Message;
            return 0;
        }
    }
}
