using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Writes a packet: its length, kind, number and content. Numbers are big-endian.</summary>
internal sealed class PacketWriter : IDisposable
{
    private const int NumberAt = 5;
    private const int Head = 9;
    private byte[] _bytes;
    private int _length;

    /// <summary>Starts a packet.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="room">Its approximate size. It grows if necessary.</param>
    public PacketWriter(PacketKind kind, int room = 256)
    {
        _bytes = ArrayPool<byte>.Shared.Rent(Head + room);
        _bytes[4] = (byte)kind;
        _length = Head;
    }

    /// <summary>Number of the request, which is repeated in the answer.</summary>
    public uint Number
    {
        set => BinaryPrimitives.WriteUInt32BigEndian(_bytes.AsSpan(NumberAt), value);
    }

    /// <summary>Returns the complete packet.</summary>
    public ReadOnlyMemory<byte> Finish()
    {
        BinaryPrimitives.WriteUInt32BigEndian(_bytes, (uint)_length - 4);
        return _bytes.AsMemory(0, _length);
    }

    public PacketWriter UInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(Take(4), value);
        return this;
    }

    public PacketWriter UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(Take(8), value);
        return this;
    }

    /// <summary>Adds bytes, preceded by their length.</summary>
    public PacketWriter Text(ReadOnlySpan<byte> bytes)
    {
        UInt32((uint)bytes.Length);
        bytes.CopyTo(Take(bytes.Length));
        return this;
    }

    /// <summary>Adds a name of the protocol.</summary>
    public PacketWriter Text(string word) => Text(Encoding.ASCII.GetBytes(word));

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    private Span<byte> Take(int count)
    {
        if (_length + count > _bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + count, _bytes.Length * 2));
            _bytes.AsSpan(0, _length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }
        _length += count;
        return _bytes.AsSpan(_length - count, count);
    }
}

/// <summary>Reads a packet. If it ends too early, that is a protocol error of the server.</summary>
internal ref struct PacketReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _left = bytes;

    /// <summary>Whether the end is reached.</summary>
    public readonly bool IsEnd => _left.IsEmpty;

    public byte Byte() => Take(1)[0];

    public uint UInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public ulong UInt64() => BinaryPrimitives.ReadUInt64BigEndian(Take(8));

    /// <summary>Reads bytes that are preceded by their length.</summary>
    public ReadOnlySpan<byte> Text()
    {
        var length = UInt32();
        return length <= (uint)_left.Length ? Take((int)length) : throw Short();
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _left.Length) throw Short();
        var taken = _left[..count];
        _left = _left[count..];
        return taken;
    }

    private static SftpProtocolException Short() => new("the server sent an incomplete packet");
}

/// <summary>Splits the received data into packets. Mostly several short ones arrive at once.</summary>
internal sealed class PacketStream(Stream fromServer)
{
    private const int LongestPacket = 1 << 20;
    private const int LengthOf = 4;
    private const int LongestText = 200;
    private byte[] _buffer = new byte[64 << 10];
    private int _start;
    private int _end;
    private long _received;

    /// <summary>Number of bytes received so far.</summary>
    public long Received => Volatile.Read(ref _received);

    /// <summary>Returns the next packet without its length; null if it is not complete yet.</summary>
    /// <exception cref="SftpProtocolException">The data is not a packet.</exception>
    public SftpReply? TryTake()
    {
        if (Needed() is not { } needed || needed > _end - _start) return null;
        var length = needed - LengthOf;
        var packet = ArrayPool<byte>.Shared.Rent(length);
        _buffer.AsSpan(_start + LengthOf, length).CopyTo(packet);
        _start += needed;
        return new SftpReply(packet, length);
    }

    /// <summary>Waits for more data; false if the server closed the connection.</summary>
    /// <exception cref="EndOfStreamException">It did so in the middle of a packet.</exception>
    public async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        MakeRoom();
        var read = await fromServer.ReadAsync(_buffer.AsMemory(_end), cancellation);
        _end += read;
        Interlocked.Add(ref _received, read);
        return read > 0 || (_start == _end ? false : throw new EndOfStreamException("the connection ended in the middle of a packet"));
    }

    /// <summary>The first line of the received data, without unprintable characters.</summary>
    public string Text()
    {
        var text = Encoding.UTF8.GetString(_buffer.AsSpan(_start, Math.Min(_end - _start, LongestText))).TrimStart();
        return new string([.. text.Split('\n')[0].Where(letter => !char.IsControl(letter) && letter != '\uFFFD')]).Trim();
    }

    /// <summary>Size of the next packet including its length; null if the length was not received yet.</summary>
    private int? Needed()
    {
        if (_end - _start < LengthOf) return null;
        var length = BinaryPrimitives.ReadUInt32BigEndian(_buffer.AsSpan(_start));
        return length is < 1 or > LongestPacket ? throw new SftpProtocolException($"the server sent a packet of {length} bytes") : (int)length + LengthOf;
    }

    private void MakeRoom()
    {
        var held = _buffer.AsSpan(_start, _end - _start);
        var into = Needed() is { } needed && needed > _buffer.Length ? new byte[needed] : _buffer;
        held.CopyTo(into);
        (_buffer, _start, _end) = (into, 0, held.Length);
    }
}
