using System.IO.Hashing;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Writes a changes file. It is valid after <see cref="Finish"/>.</summary>
/// <param name="calls">Makes the calls.</param>
/// <param name="file">An empty file.</param>
/// <param name="entry">The version that is stored.</param>
internal sealed class ChangesWriter(ISystemCalls calls, Descriptor file, Entry entry)
{
    private const int BufferLength = 64 << 10;
    private const int MaxNumber = 10;

    // Shorter runs of zeros take no less space on their own.
    private const int MinZeros = 32;
    private readonly byte[] _metadata = ChangesHeader.WriteMetadata(entry);
    private readonly byte[] _buffer = new byte[BufferLength];
    private readonly XxHash3 _hash = new();
    private int _buffered;
    private long _written;
    private long _end;

    /// <summary>Bytes of the file so far.</summary>
    public long Length => ChangesHeader.FixedLength + _metadata.Length + _written + _buffered;

    /// <summary>Adds bytes that the next version does not have at this offset. Offsets must rise.</summary>
    /// <exception cref="SystemCallException">They cannot be written.</exception>
    public void Add(long offset, ReadOnlySpan<byte> data)
    {
        var first = data.IndexOfAnyExcept((byte)0);
        if (first < 0)
        {
            AddRun(offset, data, isZero: true);
            return;
        }
        var end = data.LastIndexOfAnyExcept((byte)0) + 1;
        if (first < MinZeros)
            first = 0;
        if (data.Length - end < MinZeros)
            end = data.Length;
        if (first > 0)
            AddRun(offset, data[..first], isZero: true);
        AddRun(offset + first, data[first..end], isZero: false);
        if (end < data.Length)
            AddRun(offset + end, data[end..], isZero: true);
    }

    /// <summary>Completes the file.</summary>
    /// <param name="hash">XXH128 of the whole content of the version.</param>
    /// <exception cref="SystemCallException">It cannot be written.</exception>
    public void Finish(ReadOnlyMemory<byte> hash)
    {
        Flush();
        var header = new ChangesHeader(entry, hash, _written, _hash.GetCurrentHashAsUInt64());
        ContentWriter.WriteAll(calls, file.Number, [.. header.Write(_metadata), .. _metadata], 0, entry.Path);
    }

    private void AddRun(long offset, ReadOnlySpan<byte> data, bool isZero)
    {
        if (data.IsEmpty)
            return;
        if (_buffered > BufferLength - (2 * MaxNumber))
            Flush();
        AddNumber((ulong)(offset - _end));
        AddNumber(((ulong)data.Length << 1) | (isZero ? 1UL : 0));
        _end = offset + data.Length;
        if (isZero)
            return;
        while (!data.IsEmpty)
        {
            if (_buffered == BufferLength)
                Flush();
            var part = data[..Math.Min(data.Length, BufferLength - _buffered)];
            part.CopyTo(_buffer.AsSpan(_buffered));
            _buffered += part.Length;
            data = data[part.Length..];
        }
    }

    private void AddNumber(ulong number)
    {
        for (; number >= 0x80; number >>= 7)
            _buffer[_buffered++] = (byte)(number | 0x80);
        _buffer[_buffered++] = (byte)number;
    }

    private void Flush()
    {
        var part = _buffer.AsSpan(0, _buffered);
        _hash.Append(part);
        ContentWriter.WriteAll(
            calls,
            file.Number,
            part,
            ChangesHeader.FixedLength + _metadata.Length + _written,
            entry.Path
        );
        _written += _buffered;
        _buffered = 0;
    }
}
