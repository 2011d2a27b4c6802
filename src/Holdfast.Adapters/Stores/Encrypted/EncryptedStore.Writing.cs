using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <content>Writing.</content>
internal sealed partial class EncryptedStore : IStagingStore
{
    public override async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        await PrepareAsync(request.Wanted.Path, cancellation);
        await using var content = Encrypt(request);
        var closed = await CloseAsync(request, content, cancellation);
        return Opened(
            await Do(request.Wanted.Path, () => Inner.WriteAsync(closed, cancellation)),
            request.Wanted.Path,
            content?.Hash
        );
    }

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        await PrepareAsync(request.Wanted.Path, cancellation);
        await using var content = Encrypt(request);
        var closed = await CloseAsync(request, content, cancellation);
        return new EncryptedStage(
            this,
            request,
            await Do(request.Wanted.Path, () => Inside<IStagingStore>().StageAsync(closed, cancellation)),
            content?.Hash
        );
    }

    // The limit of the inner store is one for encrypted sizes.
    public override long SizeGathered => -1;

    private EncryptingReader? Encrypt(WriteRequest request) =>
        request.Wanted.IsFile
            ? new EncryptingReader(request.Content, request.Wanted, _keys[0], _options.RandomBytes)
            : null;

    private async ValueTask<WriteRequest> CloseAsync(
        WriteRequest request,
        EncryptingReader? content,
        CancellationToken cancellation
    )
    {
        var replaces = request.Replaces is { } old ? _entries.Close(old) : null;
        if (
            request.Replaces is { IsFile: true, Size: 0 } empty
            && await Do(empty.Path, () => Inner.StatAsync(replaces!.Path, cancellation)) is { } there
            && EntryCipher.IsEmptied(there)
        )
            replaces = replaces! with { Size = 0 };
        return new()
        {
            Wanted = _entries.Close(request.Wanted),
            Content = content,
            Replaces = replaces,
            TrashRun = request.TrashRun,
        };
    }

    private Written Opened(Written there, TreePath path, ContentHash? hash) =>
        new(_entries.Open(there.Entry, path), hash, there.TrashPath);

    /// <summary>A staged file in the inner store.</summary>
    private sealed class EncryptedStage(
        EncryptedStore store,
        WriteRequest request,
        IStagedWrite staged,
        ContentHash? hash
    ) : IStagedWrite
    {
        public WriteRequest Request => request;

        public ContentHash? Hash => hash;

        public Entry? Made => staged.Made is { } made ? store._entries.Open(made, request.Wanted.Path) : null;

        public async ValueTask<Written> PublishAsync(CancellationToken cancellation) =>
            store.Opened(
                await store.Do(request.Wanted.Path, () => staged.PublishAsync(cancellation)),
                request.Wanted.Path,
                hash
            );

        public ValueTask DisposeAsync() => staged.DisposeAsync();
    }
}
