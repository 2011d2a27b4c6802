using System.IO.Hashing;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Reads the runs of a changes file from the first to the last.</summary>
internal sealed class ChangesReader : IDisposable
{
    // Hundreds of them can be open at the same time.
    private const int BufferLength = 16 << 10;
    private readonly ReadAt _readAt;
    private readonly IDisposable? _file;
    private readonly byte[] _buffer = new byte[BufferLength];
    private readonly XxHash3 _hash = new();
    private readonly long _bodyStart;
    private int _next;
    private int _buffered;
    private long _read;
    private long _left;
    private bool _isZero;

    private ChangesReader(ReadAt readAt, IDisposable? file, ChangesHeader header, long bodyStart)
    {
        (_readAt, _file, Header, _bodyStart) = (readAt, file, header, bodyStart);
        BeginRun(0);
    }

    /// <summary>Reads bytes of the file at an offset, and returns their number; 0 at its end.</summary>
    public delegate int ReadAt(Span<byte> target, long offset);

    /// <summary>What the file says of the version.</summary>
    public ChangesHeader Header { get; }

    /// <summary>Offset of the next byte that is stored; <see cref="long.MaxValue"/> after the last.</summary>
    public long Offset { get; private set; }

    /// <summary>End of the run in which this byte is.</summary>
    public long End => Offset == long.MaxValue ? Offset : Offset + _left;

    /// <summary>Begins to read a file, which is closed with the reader.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or no changes file.</exception>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public static ChangesReader Open(ISystemCalls calls, Descriptor file, TreePath path) =>
        Open(
            (target, at) => SystemCallException.Check(calls.PRead(file.Number, target, at), "pread", path),
            path,
            file
        );

    /// <inheritdoc cref="Open(ISystemCalls, Descriptor, TreePath)"/>
    public static ChangesReader Open(ReadAt readAt, TreePath path, IDisposable? file = null)
    {
        var head = new byte[ChangesHeader.FixedLength];
        ReadFully(readAt, head, 0);
        var metadata = new byte[ChangesHeader.MetadataLength(head)];
        ReadFully(readAt, metadata, head.Length);
        return new ChangesReader(readAt, file, ChangesHeader.Read(head, metadata, path), head.Length + metadata.Length);
    }

    /// <summary>Reads stored bytes from <see cref="Offset"/> on. They must be in one run.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public void Read(Span<byte> target)
    {
        if (_isZero)
            target.Clear();
        for (var rest = _isZero ? [] : target; !rest.IsEmpty; )
        {
            if (_next == _buffered)
                Fill();
            var part = _buffer.AsSpan(_next, Math.Min(rest.Length, _buffered - _next));
            part.CopyTo(rest);
            _next += part.Length;
            rest = rest[part.Length..];
        }
        Advance(target.Length);
    }

    /// <summary>Leaves out stored bytes before an offset.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public void SkipTo(long offset)
    {
        while (Offset < offset)
        {
            var count = Math.Min(offset - Offset, _left);
            for (var rest = _isZero ? 0 : count; rest > 0; )
            {
                if (_next == _buffered)
                    Fill();
                var part = (int)Math.Min(rest, _buffered - _next);
                _next += part;
                rest -= part;
            }
            Advance(count);
        }
    }

    /// <summary>Applies changes files to a part of the whole file. Parts must come in order.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public static void Apply(IReadOnlyList<ChangesReader> changes, Span<byte> content, long offset)
    {
        // The nearer a changes file is to the version, the later it applies.
        for (var i = changes.Count - 1; i >= 0; i--)
            changes[i].Apply(content, offset);
    }

    private void Apply(Span<byte> content, long offset)
    {
        var end = offset + content.Length;
        if (Offset >= end)
            return;
        SkipTo(offset);
        while (Offset < end)
            Read(content[(int)(Offset - offset)..(int)(Math.Min(End, end) - offset)]);
    }

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();

    private void Advance(long count)
    {
        Offset += count;
        _left -= count;
        if (_left == 0)
            BeginRun(Offset);
    }

    private void BeginRun(long end)
    {
        if (_next == _buffered && _read == Header.BodyLength)
        {
            if (_hash.GetCurrentHashAsUInt64() != Header.BodyHash)
                throw ChangesHeader.Damaged();
            Offset = long.MaxValue;
            return;
        }
        var distance = ReadNumber();
        var length = ReadNumber();
        (Offset, _left, _isZero) = (end + (long)distance, (long)(length >> 1), (length & 1) != 0);
        // Anything else would read for ever, or beyond the content.
        if (_left <= 0 || Offset < end || Offset > Header.Entry.Size - _left)
            throw ChangesHeader.Damaged();
    }

    private ulong ReadNumber()
    {
        var number = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (_next == _buffered)
                Fill();
            var part = _buffer[_next++];
            number |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
                return number;
        }
        throw ChangesHeader.Damaged();
    }

    private void Fill()
    {
        var wanted = (int)Math.Min(BufferLength, Header.BodyLength - _read);
        if (wanted <= 0)
            throw ChangesHeader.Damaged();
        ReadFully(_readAt, _buffer.AsSpan(0, wanted), _bodyStart + _read);
        _hash.Append(_buffer.AsSpan(0, wanted));
        (_next, _buffered) = (0, wanted);
        _read += wanted;
    }

    private static void ReadFully(ReadAt readAt, Span<byte> target, long offset)
    {
        while (!target.IsEmpty)
        {
            var read = readAt(target, offset);
            if (read == 0)
                throw ChangesHeader.Damaged();
            target = target[read..];
            offset += read;
        }
    }
}
