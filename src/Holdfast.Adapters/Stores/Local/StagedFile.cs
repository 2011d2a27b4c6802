using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>A complete file or link under a temporary name.</summary>
internal sealed class StagedFile(LocalTree tree, Publisher publisher, WriteRequest request, ContentHash? hash, byte[] temporary, Entry made, StagedDirectory? directory) : IStagedWrite
{
    private bool _isGone;

    /// <summary>The request without its readers: thousands of files wait for a flush, and would keep them alive.</summary>
    public WriteRequest Request { get; } = request with { Content = null };

    /// <inheritdoc/>
    public ContentHash? Hash { get; } = hash;

    /// <summary>Its temporary name.</summary>
    public byte[] Temporary { get; } = temporary;

    /// <summary>Its metadata.</summary>
    public Entry Made { get; } = made;

    Entry? IStagedWrite.Made => Made;

    /// <inheritdoc/>
    public ValueTask<Written> PublishAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(_isGone, this);
        if (directory is { IsPublished: true })
        {
            _isGone = true;
            return ValueTask.FromResult(new Written(Made, Hash, null));
        }
        try
        {
            var (entry, trash) = publisher.Publish(Temporary, Made, Request.Wanted.Path, Request.Replaces, Request.TrashRun);
            _isGone = true;
            return ValueTask.FromResult(new Written(Made.Xattrs is { } kept ? EntryStat.WithXattrs(entry, kept) : entry, Hash, trash));
        }
        catch (SystemCallException failure)
        {
            throw tree.Translate(failure, Request.Wanted.Path);
        }
    }

    /// <summary>Deletes the temporary file if it was not published.</summary>
    public ValueTask DisposeAsync()
    {
        if (!_isGone && !tree.Own.Abandon(Temporary)) directory?.KeepBack();
        _isGone = true;
        return ValueTask.CompletedTask;
    }
}
