using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <content>Writing.</content>
internal sealed partial class EncryptedStore : IStagingStore
{
    public override async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        await PrepareAsync(request.Wanted.Path, cancellation);
        using var journal = OpenJournal(request);
        await using var content = journal is null ? Encrypt(request) : Encrypt(request, journal);
        var closed = await CloseAsync(request, content, cancellation);
        var written = await Do(request.Wanted.Path, () => Inner.WriteAsync(closed, cancellation));
        journal?.Delete();
        return Opened(written, request.Wanted.Path, content?.Hash);
    }

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        await PrepareAsync(request.Wanted.Path, cancellation);
        using var journal = OpenJournal(request);
        await using var content = journal is null ? Encrypt(request) : Encrypt(request, journal);
        var closed = await CloseAsync(request, content, cancellation);
        var staged = await Do(request.Wanted.Path, () => Inside<IStagingStore>().StageAsync(closed, cancellation));
        journal?.Delete();
        return new EncryptedStage(this, request, staged, content?.Hash);
    }

    // The limit of the inner store is one for encrypted sizes.
    public override long SizeGathered => -1;

    private EncryptingReader? Encrypt(WriteRequest request) =>
        request.Wanted.IsFile
            ? new EncryptingReader(request.Content, request.Wanted, _keys[0], _options.RandomBytes)
            : null;

    // Not every server keeps what an interrupted run has sent, and local stores keep only downloads.
    private UploadJournal? OpenJournal(WriteRequest request) =>
        request.Content?.Entry is { IsGenerated: false } source
        && source.Size > _options.ResumedAbove
        && _options.Journals is not null
        && Inner.GetCapability<IInterruptedStore>() is not null
        && Inner.Facts.IsRemote
            ? UploadJournal.TryOpen(_options, Inner.Facts, request.Wanted.Path, source, _keys[0])
            : null;

    private EncryptingReader Encrypt(WriteRequest request, UploadJournal journal) =>
        new(request.Content, request.Wanted, _keys[0], salt => journal.Salt.CopyTo(salt))
        {
            CheckTag = tag =>
            {
                var cause = "the file has changed since its upload was interrupted";
                try
                {
                    if (journal.TryAdd(tag))
                        return;
                }
                catch (SystemCallException e)
                {
                    cause = e.Message;
                }
                journal.Delete();
                throw Fail(request.Wanted.Path, StoreFault.Transient, $"{cause}; the next attempt sends all of it");
            },
        };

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
            && EntryCipher.IsMalformed(there)
        )
            replaces = replaces! with { Size = there.Size };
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
