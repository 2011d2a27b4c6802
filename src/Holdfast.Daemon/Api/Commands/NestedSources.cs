using Holdfast.Adapters.Programs;
using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>
/// Restores a path with the sources inside of it. A job saves those of its own list only under their own names, so they
/// are restored too. Those of other jobs are named.
/// </summary>
internal static class NestedSources
{
    public static async Task<ExitCode> RestoreAsync(
        CommandCall call,
        RestoreRequest request,
        string? from,
        CancellationToken cancellation
    )
    {
        var (to, path) = (call.Option("to"), new StorePath(request.Store!, request.Path));
        var mayBeList = call.Has("backup") || SourceList.Is(path.Store);
        var tree = mayBeList
            ? await TreeAsync(call, request, from, cancellation)
            : new SavedTree(call.Services.State, []);
        var recorded = await RecordedNames.ReadAsync(call.Services.State, tree, cancellation);
        var found = (call.Has("backup") ? [] : call.Services.Names.Below(path))
            .Concat(await FindSavedAsync(tree, recorded, path, cancellation))
            .OrderBy(one => one.Inside.Depth)
            .ThenBy(one => one.Name.Store != path.Store)
            .DistinctBy(one => one.Inside)
            .ToList();
        var own = found.FindAll(one => one.Name.Store == path.Store);
        var isSource = own.Count > 0 && request.Path.Depth == 1;
        var directories = recorded.Sources.Where(one => one.Location.StartsWith('/')).Select(one => one.Top);
        if (isSource)
            request = request with
            {
                IsOfAllSources = directories.All(own.Select(one => one.Name.Path).Append(request.Path).Contains),
            };
        // The accounts of a whole system come back with it, also as a source of their own.
        if (to is not null && own.Exists(HasAccounts))
            request = request with { NumericOwners = true };
        var (exit, places) = (ExitCode.Done, new Dictionary<string, string>(StringComparer.Ordinal));
        var first = own.FindAll(one => to is null && HasAccounts(one));
        // The outer source restores its old copies of these sources as deleted files.
        // If their places were empty before, the current files may overwrite those copies.
        var absent = own.FindAll(one =>
            request.At is null && IsAbsent(to is null ? one.Directory : PlaceOf(call, request, one))
        );
        await RestoreAllAsync(first);
        exit = RunHandler.Worse(exit, await RestoreHandler.RestoreAsync(call, request, from, to, cancellation));
        await RestoreAllAsync(own.Except(first));
        foreach (var directory in found.Except(own).Select(one => one.Directory))
            await call.Sink.OutputAsync(
                $"{directory} is also saved as a source of its own. For its latest state, run: "
                    + $"holdfast restore {ShellWord.Of(directory)} {(to is null ? "--update" : "--to DIRECTORY")}",
                cancellation
            );
        if (!isSource || call.Has("dry-run"))
            return exit;
        var top = to is null
            ? call.Services.Config.FindStore($"{request.Path}")?.Path
            : PlaceOf(call, to, request.Outside(request.Path));
        if (top is not null)
            places[$"{request.Path}"] = call.Services.Paths.Resolve(top).Path;
        var separate = await SourceLinks.JoinAsync(tree, places, cancellation);
        return await CopyChoice.WithSeparateAsync(call, exit, separate, cancellation);

        async Task RestoreAllAsync(IEnumerable<InnerSource> sources)
        {
            foreach (var inner in sources)
            {
                try
                {
                    var (part, place) = Prepare(
                        call,
                        absent.Contains(inner) ? request with { Force = true } : request,
                        recorded,
                        inner
                    );
                    exit = RunHandler.Worse(
                        exit,
                        await RestoreHandler.RestoreAsync(call, part, from, place, cancellation)
                    );
                    places[$"{inner.Name.Path}"] = place ?? call.Services.Paths.Resolve(inner.Directory).Path;
                }
                catch (Exception e) when (e is IOException or RestoreException or UnauthorizedAccessException)
                {
                    await call.Sink.ErrorAsync($"{inner.Directory} was not restored: {e.Message}", cancellation);
                    exit = RunHandler.Worse(exit, ExitCode.Failed);
                }
            }
        }
    }

    private static bool HasAccounts(InnerSource source) => source is { Directory: "/etc", Inside.Utf8: "etc" };

    // The restore of an inner source, and its place in the target, with the directories above that.
    private static (RestoreRequest Part, string? Place) Prepare(
        CommandCall call,
        RestoreRequest outer,
        RecordedNames recorded,
        InnerSource inner
    )
    {
        if (call.Option("to") is not { } to)
            return (outer with { Path = inner.Name.Path, Top = TreePath.Root }, null);
        var place = PlaceOf(call, outer, inner)
            ?? throw new RestoreException(
                $"it is a source of its own, and has no directory in {to}; restore it by itself"
            );
        var isEmpty = IsAbsent(place);
        var part = outer with
        {
            Path = inner.Name.Path,
            Top = inner.Name.Path,
            // Of a mount point, the outer source has neither the attributes nor the access control lists.
            IsNewPlace = isEmpty || outer.Force,
            NumericOwners = outer.NumericOwners || inner.Directory == $"/{inner.Inside.Utf8}",
        };
        if (!call.Has("dry-run"))
            new OuterDirectories(recorded).CreateAt(
                place,
                recorded.TargetOf(inner.Directory),
                Inside(outer, inner).Depth - 1,
                part.NumericOwners,
                isEmpty
            );
        return (part, place);
    }

    // A source that had left the list has its files in the outer one.
    private static ValueTask<List<InnerSource>> FindSavedAsync(
        SavedTree tree,
        RecordedNames recorded,
        StorePath path,
        CancellationToken cancellation
    ) =>
        recorded
            .Below(path)
            .Select(one =>
                (Source: one, IsListed: SourceList.StoresOf(recorded.Top?.List).Contains($"{one.Name.Path}"))
            )
            .OrderBy(one => !one.IsListed)
            .ToAsyncEnumerable()
            .Where(async (one, token) => one.IsListed || await tree.FindAsync(one.Source.Name.Path, token) is not null)
            .Select(one => one.Source)
            .ToListAsync(cancellation);

    private static bool IsAbsent(string? place) =>
        place is not null && (!Directory.Exists(place) || OuterDirectories.IsEmpty(place));

    private static TreePath Inside(RestoreRequest outer, InnerSource inner) =>
        outer.Outside(inner.Inside.Rebase(TreePath.Root, outer.Path));

    private static string? PlaceOf(CommandCall call, RestoreRequest outer, InnerSource inner) =>
        PlaceOf(call, call.Needed("to"), Inside(outer, inner));

    // Null if the target is a store, or a restored link would lead out of it.
    private static string? PlaceOf(CommandCall call, string to, TreePath inside)
    {
        if (!to.StartsWith('/') || inside.Utf8 is not { } name)
            return null;
        var place = Path.Join(call.Services.Paths.Resolve(to).Path, inside.IsRoot ? "" : name);
        return call.Services.Paths.Resolve(place).Path == place ? place : null;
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
        try
        {
            return new SavedTree(state, await recorded.PartsAsync(cancellation));
        }
        // The restore itself says that there is no such snapshot, or finds one of restic.
        catch (RestoreException)
        {
            return new SavedTree(state, []);
        }
    }
}
