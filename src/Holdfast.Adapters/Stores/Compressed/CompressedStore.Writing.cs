using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Compressed;

/// <content>Writes files.</content>
internal sealed partial class CompressedStore : IStagingStore
{
    public override async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        var (inside, content) = await PrepareAsync(request, cancellation);
        await using var disposed = content;
        return Shown(await Do(request.Wanted.Path, Inner.WriteAsync(inside, cancellation)), request, content);
    }

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        var (inside, content) = await PrepareAsync(request, cancellation);
        await using var disposed = content;
        return new CompressedStage(
            this,
            request,
            await Do(request.Wanted.Path, Inside<IStagingStore>().StageAsync(inside, cancellation)),
            content
        );
    }

    /// <summary>What the store inside is asked for, and the compressed content; null for what is stored as it is.</summary>
    private async ValueTask<(WriteRequest Inside, CompressingReader? Content)> PrepareAsync(
        WriteRequest request,
        CancellationToken cancellation
    )
    {
        var path = request.Wanted.Path;
        StoreChecks.CheckName(Name, path);
        var replaces = request.Replaces is { } old ? await InnerAsync(old, cancellation) : null;
        if (replaces is null)
            await CheckFreeAsync(path, cancellation);
        if (replaces is null && request is { IsReplacedDamaged: true, TrashRun: { } run })
            await DiscardDamagedAsync(path, run, cancellation);
        // A file that is replaced keeps its form, because both forms of a name would be two files.
        var isCompressed = replaces is null ? compresses : replaces.Path != path;
        if (
            !isCompressed
            || !request.Wanted.IsFile
            || CompressedFormat.NameOf(path) is not { } name
            || request.Content?.Entry.IsSizeUnknown == true
        )
        {
            if (replaces is null || replaces.Path == path)
                return (request, null);
            throw new StoreException(
                Name,
                path,
                StoreFault.Refused,
                "a compressed file can only be replaced by another file"
            );
        }
        if (
            replaces is null
            && await FindCompressedAsync(path, cancellation) is { } other
            && await SizeOfAsync(other, cancellation) is null
        )
            throw new StoreException(Name, path, StoreFault.Refused, $"{name} is in the way, and is no archived file")
            {
                Advice = "rename that one in the archive, or the file in the source",
            };
        var wanted = request.Wanted with { Path = name };
        var content = await CompressingReader.OpenAsync(Name, request.Content, wanted, cancellation);
        return (request with { Wanted = wanted, Content = content, Replaces = replaces }, content);
    }

    // A name must be free in both forms.
    private async ValueTask CheckFreeAsync(TreePath path, CancellationToken cancellation)
    {
        if (await StatAsync(path, cancellation) is not null)
            throw StoreErrors.Exists(Name, path);
    }

    // With a damaged beginning, a compressed file looks like another file that is in the way.
    private async ValueTask DiscardDamagedAsync(TreePath path, string run, CancellationToken cancellation)
    {
        if (compresses && await FindCompressedAsync(path, cancellation) is { } damaged)
            await Do(path, Inside<ITrashStore>().DiscardAsync(damaged, run, cancellation));
    }

    private static Written Shown(Written there, WriteRequest request, CompressingReader? content) =>
        content is null
            ? there
            : there with
            {
                Entry = Shown(there.Entry, request.Content?.Entry.Size ?? 0),
                Hash = content.Hash,
            };

    /// <summary>A staged file in the inner store.</summary>
    private sealed class CompressedStage(
        CompressedStore store,
        WriteRequest request,
        IStagedWrite staged,
        CompressingReader? content
    ) : IStagedWrite
    {
        public WriteRequest Request => request;

        public ContentHash? Hash => content is null ? staged.Hash : content.Hash;

        public Entry? Made =>
            staged.Made is { } made && content is not null
                ? made with
                {
                    Path = request.Wanted.Path,
                    Size = request.Content?.Entry.Size ?? 0,
                    Allocated = -1,
                }
                : staged.Made;

        public async ValueTask<Written> PublishAsync(CancellationToken cancellation) =>
            Shown(await store.Do(request.Wanted.Path, staged.PublishAsync(cancellation)), request, content);

        public ValueTask DisposeAsync() => staged.DisposeAsync();
    }
}
