using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// Writes a checkpoint as a stream: its identity, the cursor, resource keys, and all nodes. Each node follows its folder and has its
/// depth, so that no table of parents is needed. The SHA-256 of everything at the end proves that the file is complete.
/// </summary>
internal sealed class DriveCheckpointWriter : IDisposable
{
    /// <summary>The beginning of the file. The last byte is the version of the format. Increase it with each change of the format or of the content of nodes.</summary>
    public static readonly byte[] Magic = [.. "HFDRIVE"u8, 3];

    /// <summary>Length in bytes of the numbers of a node.</summary>
    public const int Fixed = 49;

    /// <summary>Added to the kind of nodes that are in no folder.</summary>
    public const byte NoFolder = 0x80;

    /// <summary>Added to the kind of nodes that Holdfast wrote.</summary>
    public const byte Ours = 0x40;

    private const int BufferSize = 64 << 10;
    private readonly PrivateFile.Writer _file;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = new byte[BufferSize];
    private int _held;

    private DriveCheckpointWriter(PrivateFile.Writer file) => _file = file;

    /// <summary>Writes a checkpoint.</summary>
    /// <param name="file">Writes the file.</param>
    /// <param name="identity">Its identity.</param>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <exception cref="SystemCallException">The file could not be written.</exception>
    public static void Write(PrivateFile.Writer file, ReadOnlySpan<byte> identity, DriveCheckpoint checkpoint)
    {
        using var writer = new DriveCheckpointWriter(file);
        List<(DriveNode Node, int Depth)> nodes;
        lock (checkpoint.Tree.Gate) nodes = checkpoint.Tree.Ordered();
        writer.Put(Magic);
        writer.Put(identity);
        writer.Put(checkpoint.Listed.ToUnixTimeMilliseconds());
        writer.Put(checkpoint.Overlapped.ToUnixTimeMilliseconds());
        writer.Put(checkpoint.Cursor);
        writer.Put(checkpoint.Keys.Count);
        foreach (var (id, key) in checkpoint.Keys)
        {
            writer.Put(id);
            writer.Put(key);
        }
        writer.Put(nodes.Count);
        foreach (var (node, depth) in nodes) writer.Put(node, depth);
        writer.Flush();
        file.Write(writer._hash.GetHashAndReset());
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private void Put(DriveNode node, int depth)
    {
        Span<byte> numbers = stackalloc byte[Fixed];
        numbers[0] = (byte)((byte)node.Kind | (node.HasNoFolder ? NoFolder : 0) | (node.IsOurs ? Ours : 0));
        BinaryPrimitives.WriteInt64LittleEndian(numbers[1..], node.Size);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[9..], node.Mtime);
        BinaryPrimitives.WriteUInt64LittleEndian(numbers[17..], node.Inode);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[25..], node.Mode);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[29..], node.Uid);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[33..], node.Gid);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[37..], depth);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[41..], node.Target?.Length ?? -1);
        BinaryPrimitives.WriteUInt32LittleEndian(numbers[45..], node.Created);
        Put(numbers);
        Put(node.Target);
        Put(node.Id);
        Put(node.Base);
        if (node.IsFolder) Put(node.Drive ?? "");
        // The parent of all others is the folder before them.
        if (depth == 0) Put(node.ParentId ?? "");
    }

    private void Put(int number)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        Put(bytes);
    }

    private void Put(long number)
    {
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        Put(bytes);
    }

    // UTF-8, or UTF-16 for text that UTF-8 cannot represent: a single surrogate stands for a byte that is not text.
    private void Put(string text)
    {
        if (text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF'))
        {
            var chars = MemoryMarshal.AsBytes(text.AsSpan());
            Put((chars.Length << 1) | 1);
            Put(chars);
            return;
        }
        Span<byte> few = stackalloc byte[512];
        var bytes = text.Length <= few.Length / 3 ? few[..Encoding.UTF8.GetBytes(text, few)] : Encoding.UTF8.GetBytes(text);
        Put(bytes.Length << 1);
        Put(bytes);
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_held == BufferSize) Flush();
            var taken = Math.Min(bytes.Length, BufferSize - _held);
            bytes[..taken].CopyTo(_buffer.AsSpan(_held));
            _held += taken;
            bytes = bytes[taken..];
        }
    }

    private void Flush()
    {
        _hash.AppendData(_buffer, 0, _held);
        _file.Write(_buffer.AsSpan(0, _held));
        _held = 0;
    }
}
