using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds a path of a source in earlier snapshots. It had another directory there if its source has since joined a
/// list, got another name in one, or taken the place of sources inside of it.
/// </summary>
internal sealed class FormerPlaces(IStateDb state, StoreFacts store)
{
    /// <summary>The request for the path that its snapshot has.</summary>
    /// <exception cref="RestoreException">That snapshot is of other directories.</exception>
    public async Task<RestoreRequest> AsRecordedAsync(RestoreRequest request, CancellationToken cancellation)
    {
        if (request.Source is not var (top, location))
            return request;
        var tree = await SavedTree.OpenAsync(state, store, request, cancellation);
        if (tree.Parts is not [var part])
            return request;
        var recorded = await RecordedNames.ReadAsync(state, tree, cancellation);
        if (recorded.PathOf(location) is { } then)
            return
                then == top
                || await new MovedSources(state, part.Copy).HasMovedAsync(tree, top, then, location, cancellation)
                ? request
                : request.As(request.Path.Rebase(top, then));
        if (!part.Copy.IsOfJob || recorded.Location.Length == 0)
            return request;
        var inner = await FindInnerAsync(part, recorded, top, location, cancellation);
        // Otherwise the same files were in another place.
        if (inner.Count == 0 && (top.IsRoot || SourceList.Is(recorded.Location)))
            return request;
        var isInside = inner.Exists(move => request.Path.IsIn(move.To));
        var former = request.As(SourceMove.Retrace(request.Path, inner));
        if (isInside && !request.KeepsPath && former.Outside(former.Path) == request.Outside(request.Path))
            return former;
        var path =
            isInside && !former.Path.IsRoot ? $"{former.Path}"
            : recorded.Places.ContainsKey($"{top}") ? $"{top}/."
            : ".";
        throw new RestoreException(
            $"{request.Store} has no snapshot of {location} from that time: the job saved only {recorded.LocationOf(top)} then. "
                + $"To get that, run: holdfast restore {ShellWord.Of($"{request.Store}:{path}")} --at {part.Found?.Snapshot.Run ?? "SNAPSHOT"} --to DIR"
        );
    }

    // The sources of a snapshot that are now directories of another one, and whose files have stayed there.
    private async Task<List<SourceMove>> FindInnerAsync(
        SavedPart part,
        RecordedNames recorded,
        TreePath top,
        string location,
        CancellationToken cancellation
    )
    {
        var moves = await TopRecorder.ReadMovesAsync(state, part.Copy.Pair, cancellation);
        var hadTop = recorded.Sources.Any(source => source.Top == top);
        return
        [
            .. from source in recorded.Sources
            where source.Location.StartsWith('/') && (source.Top == top || !hadTop)
            let inside = OverlapValidator.Below(source.Location, location)
            where inside is not null
            let now = SourceList.Join(top, inside!.Value)
            where
                moves.Any(move => (move.From, move.To) == (source.Top, now))
                || (Directory.Exists(source.Location) && Directory.EnumerateFileSystemEntries(source.Location).Any())
            orderby now.Depth
            select new SourceMove(source.Top, now, 0),
        ];
    }
}
