using Holdfast.Adapters.Files;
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

    /// <summary>The header of the version's own changes file; null for a whole file.</summary>
    public ChangesHeader? Header => changes.Count == 0 ? null : changes[0].Header;

    /// <summary>Reads the next bytes: as many as fit, unless the content ends.</summary>
    /// <exception cref="InvalidDataException">A changes file is damaged.</exception>
    /// <exception cref="SystemCallException">A file cannot be read.</exception>
    public int Read(Span<byte> buffer)
    {
        var content = buffer[..(int)Math.Min(buffer.Length, Size - _position)];
        ReadWhole(content);
        // The nearer a changes file is to the version, the later it applies.
        for (var i = changes.Count - 1; i >= 0; i--)
            changes[i].Apply(content, _position);
        _position += content.Length;
        return content.Length;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        whole.Dispose();
        foreach (var one in changes)
            one.Dispose();
    }

    private void ReadWhole(Span<byte> content)
    {
        var offset = _position;
        while (!content.IsEmpty && offset < wholeSize)
        {
            var read = SystemCallException.Check(
                calls.PRead(whole.Number, content[..(int)Math.Min(content.Length, wholeSize - offset)], offset),
                "pread",
                path
            );
            if (read == 0)
                break;
            content = content[read..];
            offset += read;
        }
        // What is behind its end is in one of the changes files.
        content.Clear();
    }
}
