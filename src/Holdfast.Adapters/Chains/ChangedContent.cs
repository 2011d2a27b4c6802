using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>The content of a version, made from a whole file and the changes files of the versions before it, from the start to the end.</summary>
/// <param name="calls">Makes the calls.</param>
/// <param name="whole">The whole file.</param>
/// <param name="wholeSize">Its size.</param>
/// <param name="changes">The changes files from that of the version itself to that of the one before the whole file. None for the whole file itself.</param>
/// <param name="path">The version, for errors.</param>
internal sealed class ChangedContent(
    ISystemCalls calls,
    Descriptor whole,
    long wholeSize,
    IReadOnlyList<ChangesReader> changes,
    TreePath path
) : IDisposable
{
    private long _position;

    /// <summary>Bytes of the content.</summary>
    public long Size => changes.Count == 0 ? wholeSize : changes[0].Header.Entry.Size;

    /// <summary>Reads the version with verification, instead of <see cref="Read"/>. The reader disposes this.</summary>
    public IContentReader ToReader(TreePath place, Func<Exception, Exception> translate)
    {
        var entry = changes[0].Header.Entry with { Path = place };
        return new ChangedVersionReader(entry, new WholeFile(this, entry), changes, this, translate)
        {
            IsSparse = entry.Allocated < entry.Size,
        };
    }

    /// <summary>Reads the next bytes: as many as fit, unless the content ends.</summary>
    /// <exception cref="InvalidDataException">A changes file is damaged.</exception>
    /// <exception cref="SystemCallException">A file cannot be read.</exception>
    public int Read(Span<byte> buffer)
    {
        var content = buffer[..(int)Math.Min(buffer.Length, Size - _position)];
        var offset = _position;
        // What is behind its end is in one of the changes files.
        content[ReadWhole(content)..].Clear();
        ChangesReader.Apply(changes, content, offset);
        _position = offset + content.Length;
        return content.Length;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        whole.Dispose();
        foreach (var one in changes)
            one.Dispose();
    }

    private int ReadWhole(Span<byte> content)
    {
        var start = _position;
        while (!content.IsEmpty && _position < wholeSize)
        {
            var read = SystemCallException.Check(
                calls.PRead(whole.Number, content[..(int)Math.Min(content.Length, wholeSize - _position)], _position),
                "pread",
                path
            );
            if (read == 0)
                break;
            content = content[read..];
            _position += read;
        }
        return (int)(_position - start);
    }

    private sealed class WholeFile(ChangedContent content, Entry entry) : ContentReader(entry)
    {
        public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            return ValueTask.FromResult(new ContentBlock(content.ReadWhole(buffer.Span), 0));
        }
    }
}
