using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Reads one state of a database in the place of its file.</summary>
/// <param name="captured">The state.</param>
/// <param name="before">The database as it was shown before the state was taken.</param>
/// <param name="after">The same afterwards.</param>
/// <param name="store">Name of its store.</param>
internal sealed class CapturedReader(CapturedDatabase captured, Entry before, Entry after, string store)
    : ContentReader(before with
    {
        Size = captured.Size, Allocated = -1, IsSizeUnknown = false, IsOvertaken = (after.Mtime, after.Inode) != (before.Mtime, before.Inode),
        // Copies tell states apart by their times. This one may be newer than the first, and older than the second.
        Mtime = before.Mtime + (Math.Max(0, after.Mtime - before.Mtime) / 2),
    }), IDatabaseReader
{
    private long _offset;

    /// <summary>Does nothing: each captured state is checked.</summary>
    public void RequireIntact() { }

    /// <inheritdoc/>
    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var wanted = (int)Math.Min(buffer.Length, captured.Size - _offset);
        try
        {
            if (wanted <= 0)
            {
                await captured.CompleteAsync(cancellation);
                return default;
            }
            var read = captured.Read(buffer.Span[..wanted], _offset);
            if (read == 0)
            {
                // Its application may have made it smaller when closing it.
                await captured.CompleteAsync(cancellation);
                throw new CaptureException(CaptureFault.Damaged, $"it ends after {_offset} of {captured.Size} bytes");
            }
            if (_offset == 0 && read > DatabaseFiles.FormatAt && buffer.Span[DatabaseFiles.FormatAt] == DatabaseFiles.LogFormat)
                Entry = Entry with { Uncopied = Entry.Uncopied | UncopiedAttributes.HadLog };
            _offset += read;
            return new ContentBlock(read, 0);
        }
        catch (CaptureException failure) { throw CaptureErrors.Translate(failure, store, Entry.Path); }
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        captured.Dispose();
        return base.DisposeAsync();
    }
}
