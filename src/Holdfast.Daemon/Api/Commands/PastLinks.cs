using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Follows the links in a path as its snapshot has them. A link such as <c>current</c> may lead elsewhere now.</summary>
internal static class PastLinks
{
    private const int MaxLinks = 40;

    /// <summary>The call with the path that its argument led to at the wanted time.</summary>
    public static async Task<CommandCall> FollowAsync(CommandCall call, CancellationToken cancellation)
    {
        if (
            call.Option("at") is not { } at
            || call.Request.Args is not [var given]
            || (call.Option("store") ?? call.Option("path-b64") ?? call.Option("job")) is not null
        )
            return call;
        var (services, directory) = (call.Services, call.Option("directory"));
        var paths = new StorePaths(services.Config, services.Paths);
        var today = paths.Find(given, directory, null);
        var absolute = Path.GetFullPath(given, directory ?? "/");
        var isLocal =
            given.StartsWith('/') || (directory is not null && !given.Contains(':', StringComparison.Ordinal));
        if (!isLocal || today.Path.IsRoot || paths.FindUnfollowed(absolute) is not { } place || place == today)
            return call;
        for (var links = 0; links < MaxLinks; links++)
        {
            var saved = services.Names.Choose(place);
            var store = call.Option("from") ?? saved.Store;
            await using var catalogs = await services.CatalogsOfAsync(store, cancellation);
            var state = catalogs?.State ?? services.State;
            if (await RecordedTree.CopiesAsync(state, store, cancellation) is not [_, ..] copies)
                return call;
            var moment = await new SnapshotNames(state, store).ParseAsync(at, cancellation);
            var tree = await SavedTree.OpenAsync(state, store, copies, moment, cancellation);
            var nearest = await saved
                .Path.Parent.AndAbove()
                .ToAsyncEnumerable()
                .Select(tree.FindAsync)
                .FirstOrDefaultAsync(entry => entry is not null, cancellation);
            if (nearest?.Row is not { Kind: EntryKind.Symlink } link)
                return saved.Path.Parent == (nearest?.Row.Path ?? TreePath.Root) ? With(call, place, given) : call;
            var own = SavedNames.InStore(saved with { Path = link.Path });
            var above = Path.Join(services.Config.FindStore(own.Store)!.Path, ByteText.Of(own.Path.Parent.Bytes));
            var rest = ByteText.Of(saved.Path.Rebase(link.Path, TreePath.Root).Bytes);
            var target = Path.GetFullPath(ByteText.Of(link.Target.Span), services.Paths.Resolve(above).Path);
            place =
                paths.FindUnfollowed(Path.Join(target, rest))
                ?? throw new RestoreException(
                    $"at that time {own.Store}:{own.Path} led to {target}, which is in no store"
                );
        }
        throw new RestoreException($"{given}: at that time its links led to each other");
    }

    private static CommandCall With(CommandCall call, StorePath place, string given)
    {
        var path = ByteText.Of(place.Path.Bytes) + (given.EndsWith("/.", StringComparison.Ordinal) ? "/." : "");
        var options = new Dictionary<string, string>(call.Request.Options) { ["store"] = place.Store };
        return call with { Request = call.Request with { Args = [path], Options = options } };
    }
}
