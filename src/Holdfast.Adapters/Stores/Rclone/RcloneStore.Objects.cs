using Holdfast.Adapters.Networking;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <content>Files in the format of another program.</content>
internal sealed partial class RcloneStore : IObjectStore
{
    // A store that has no marker of Holdfast is opened for reading, and so without a server.
    private readonly Lazy<ContentServer> _objectServer = new(() => new ContentServer());

    public async ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    ) =>
        (await _service.ListAsync(RclonePaths.Of(folder), folder, cancellation) ?? []).ConvertAll(
            item => new StoredObject(item.Name, item.Size, item.Modified / 1_000_000_000)
            {
                IsDirectory = item.IsDirectory,
            }
        );

    public ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    )
    {
        return new ObjectRange(_bandwidth, Options, Translate).ReadAsync(buffer, OpenAsync, cancellation);

        // Disposing the stream ends the response.
        async Task<(Stream, long?)> OpenAsync(int filled)
        {
            var (start, end) = (offset + filled, offset + buffer.Length);
            var response = await _service.OpenAsync(RclonePaths.Of(path), start, path, cancellation, end);
            return (await response.Content.ReadAsStreamAsync(cancellation), null);
        }

        Exception? Translate(Exception error) =>
            RcloneErrors.Classify(error).Kind == FailureKind.Permanent
                ? null
                : RcloneErrors.Translate(Name, path, error);
    }

    public async ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        // Remotes cannot refuse an existing name themselves.
        if (
            file.IsExclusive && await _service.LookAsync(RclonePaths.Of(file.Path), file.Path, cancellation) is not null
        )
            throw StoreErrors.Exists(Name, file.Path);
        var name = RclonePaths.Of(_features.HasObjects ? file.Path : file.NewTemporary());
        using var upload = new RcloneUpload(
            _service,
            _server ?? _objectServer.Value,
            _bandwidth,
            Name,
            file.Path,
            name
        );
        await upload.RunAsync(file.Content, Options.Time.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000, cancellation);
        if (!_features.HasObjects)
            await _service.MoveAsync(name, RclonePaths.Of(file.Path), file.Content.Count, file.Path, cancellation);
    }

    public async ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation) =>
        await _service.RemoveAsync(RclonePaths.Of(path), path, cancellation);
}
