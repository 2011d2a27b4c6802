using Holdfast.Adapters.Programs;
using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>
/// Restores a path with the sources inside of it. A job saves those of its own list only under their own names, so they
/// are restored too. Those of other jobs are named.
/// </summary>
internal static class RestoreInnerHandler
{
    public static async Task<ExitCode> RunAsync(
        CommandCall call,
        RestoreRequest request,
        string? from,
        CancellationToken cancellation
    )
    {
        var (to, found) = (call.Option("to"), (await FindAsync(call, request, cancellation)).ToList());
        var own = found.Where(one => one.Name.Store == request.Store).Select(one => one.Name.Path).ToList();
        var tree = own.Count > 0 && request.Path.Depth == 1 ? await TreeAsync(call, request, from, cancellation) : null;
        if (tree is not null)
        {
            var sources = (await RecordedNames.ReadAsync(call.Services.State, tree, cancellation)).Sources;
            var directories = sources.Where(one => one.Location.StartsWith('/')).Select(one => one.Top);
            request = request with { IsOfAllSources = directories.All(own.Append(request.Path).Contains) };
        }
        var exit = await RestoreHandler.RestoreAsync(call, request, from, to, cancellation);
        var places = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var same in found.GroupBy(one => one.Directory))
        {
            if (same.FirstOrDefault(one => one.Name.Store == request.Store) is not { } inner)
            {
                var command =
                    $"holdfast restore {ShellWord.Of(same.Key)} {(to is null ? "--update" : "--to DIRECTORY")}";
                await call.Sink.OutputAsync(
                    $"{same.Key} is also saved as a source of its own. For its latest state, run: {command}",
                    cancellation
                );
                continue;
            }
            var place = to is null
                ? null
                : PlaceOf(call, to, request.Outside(inner.Inside.Rebase(TreePath.Root, request.Path)));
            if (to is not null && place is null)
            {
                await call.Sink.ErrorAsync(
                    $"{same.Key} was not restored: it is a source of its own, and has no directory in {to}; restore it by itself",
                    cancellation
                );
                exit = ExitCode.Failed;
                continue;
            }
            var part = request with { Path = inner.Name.Path, Top = to is null ? TreePath.Root : inner.Name.Path };
            // It is a part of a whole system, whose accounts came back with it.
            if (to is not null && inner.Directory == $"/{inner.Inside.Utf8}")
                part = part with { NumericOwners = true };
            exit = RunHandler.Worse(exit, await RestoreHandler.RestoreAsync(call, part, from, place, cancellation));
            places[$"{inner.Name.Path}"] = place ?? call.Services.Paths.Resolve(inner.Directory).Path;
        }
        if (tree is null || call.Has("dry-run"))
            return exit;
        var top = to is null
            ? call.Services.Config.FindStore($"{request.Path}")?.Path
            : PlaceOf(call, to, request.Outside(request.Path));
        if (top is not null)
            places[$"{request.Path}"] = call.Services.Paths.Resolve(top).Path;
        var separate = await SourceLinks.JoinAsync(tree, places, cancellation);
        return await CopyChoice.WithSeparateAsync(call, exit, separate, cancellation);
    }

    // Null if the target is a store, or a restored link would lead out of it.
    private static string? PlaceOf(CommandCall call, string to, TreePath inside)
    {
        if (!to.StartsWith('/') || inside.Utf8 is not { } name)
            return null;
        var place = Path.Join(call.Services.Paths.Resolve(to).Path, inside.IsRoot ? "" : name);
        return call.Services.Paths.Resolve(place).Path == place ? place : null;
    }

    private static async Task<IEnumerable<InnerSource>> FindAsync(
        CommandCall call,
        RestoreRequest request,
        CancellationToken cancellation
    )
    {
        var path = new StorePath(request.Store!, request.Path);
        if (!call.Has("backup"))
            return call.Services.Names.Below(path);
        var tree = await TreeAsync(call, request, null, cancellation);
        return (await RecordedNames.ReadAsync(call.Services.State, tree, cancellation)).Below(path);
    }

    private static async Task<SavedTree> TreeAsync(
        CommandCall call,
        RestoreRequest request,
        string? from,
        CancellationToken cancellation
    )
    {
        var (state, store) = (call.Services.State, call.Recorded(new StorePath(request.Store!, request.Path)).Store);
        var recorded = new RecordedTree(state, from ?? store, request.Moment ?? Moment.Latest);
        return new SavedTree(state, await recorded.PartsAsync(cancellation));
    }
}
