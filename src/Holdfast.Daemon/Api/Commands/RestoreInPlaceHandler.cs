using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Restores the sources of a backup to the directories that it has recorded, on a machine without their stores.</summary>
internal static class RestoreInPlaceHandler
{
    public static async Task<ExitCode> RunAsync(
        CommandCall call,
        RestoreRequest request,
        CancellationToken cancellation
    )
    {
        if (!call.Has("backup") || call.Option("to") is not null || request.Store is not { } store)
            throw new UsageException("restore: --in-place requires --backup, and cannot be combined with --to");
        var (exit, all) = (ExitCode.Done, new List<SavedPlace>());
        var (jobs, left) = await FindJobsAsync(call, request, store, cancellation);
        foreach (var (tree, own) in jobs)
        {
            var places = await SavedPlace.ListAsync(call.Services.State, tree, own, cancellation);
            all.AddRange(
                places.FindAll(place => !all.Exists(later => later.Tree != tree && later.Directory == place.Directory))
            );
            var (recorded, source) = (places[0].Recorded, tree.Parts[0].Copy.Source);
            var listed = request.IsEverything && SourceList.Is(recorded.Location) ? recorded.Top?.List ?? source : null;
            foreach (var name in SourceList.StoresOf(listed).Except(places.Select(one => one.Name)))
            {
                await call.Sink.ErrorAsync($"{name} was not restored: no run has saved it", cancellation);
                exit = ExitCode.Failed;
            }
        }
        foreach (var other in left)
        {
            var isSuccessor = await IsSuccessorAsync(call.Services.State, other, request, all, cancellation);
            await call.Sink.OutputAsync(
                $"The backup also has {(isSuccessor ? "newer " : "")}snapshots of {other.Copy.Pair.Job}"
                    + (isSuccessor ? " (if that is another machine, name this one with --host)" : "")
                    + $"; to restore those, add: --at {other.Found!.Snapshot.Run}",
                cancellation
            );
            exit = isSuccessor ? ExitCode.Failed : exit;
        }
        var restored = new List<SavedPlace>();
        foreach (var place in await SavedPlace.OrderAsync(all, cancellation))
        {
            var path = place.Request.Path.IsRoot
                ? ""
                : $" {place.Request.Path}{(place is { Directory: "/", Request.IsWhole: true } ? "/." : "")}";
            var command = $"holdfast restore {call.Option("backup-arguments")}{path} --to";
            if (!place.Directory.StartsWith('/'))
            {
                await call.Sink.OutputAsync(
                    $"Not restored: {place.Name} was no directory, but {place.Directory}. Use: {command} STORE",
                    cancellation
                );
                exit = all.Count(one => one.Tree == place.Tree) == 1 || !request.Path.IsRoot ? ExitCode.Failed : exit;
                continue;
            }
            try
            {
                exit = RunHandler.Worse(exit, await RestoreAsync(call, place, command, cancellation));
                restored.Add(place);
            }
            catch (Exception e)
                when (e is StoreException or RestoreException or IOException or UnauthorizedAccessException)
            {
                await call.Sink.ErrorAsync($"{place.Name} was not restored: {e.Message}", cancellation);
                exit = ExitCode.Failed;
            }
        }
        if (
            request is { Path.IsRoot: true, At: not null } and ({ Snapshot: null } or { WantsLatest: true })
            && request.Origin == store
        )
            exit = RunHandler.Worse(
                exit,
                await NameOtherProgramsAsync(
                    call,
                    request,
                    [.. jobs.SelectMany(job => job.Tree.Parts)],
                    all,
                    cancellation
                )
            );
        if (call.Has("dry-run"))
            return exit;
        foreach (var place in restored.Where(one => one.Directory != one.Location))
            exit = RunHandler.Worse(exit, await LinkAsync(call, place.Location, place.Directory, cancellation));
        var lists = restored.Where(one =>
            request.IsEverything && (SourceList.Is(one.Recorded.Location) || one.Recorded.Paths.Count > 1)
        );
        foreach (var list in lists.GroupBy(one => one.Tree))
        {
            var parts = list.Select(one => (one.Request.Path, one.Request.Top, one.Directory));
            var separate = await SourceLinks.JoinPartsAsync(list.Key, parts, cancellation);
            exit = await CopyChoice.WithSeparateAsync(call, exit, separate, cancellation);
        }
        return exit;
    }

    // Nothing tells whether restic still saved these directories, unless it did so after the last run of a job.
    private static async Task<ExitCode> NameOtherProgramsAsync(
        CommandCall call,
        RestoreRequest request,
        List<SavedPart> restored,
        List<SavedPlace> places,
        CancellationToken cancellation
    )
    {
        if (restored is not [{ Copy: var first }, ..])
            return ExitCode.Done;
        var (state, store, exit) = (call.Services.State, request.Store!, ExitCode.Done);
        var copies = await RecordedTree.CopiesAsync(state, store, cancellation);
        var tree = await SavedTree.OpenAsync(state, store, copies, request.Moment ?? Moment.Latest, cancellation);
        var others =
            from part in tree.Parts
            let pair = part.Copy.Pair
            where part.Copy.IsOfOtherProgram && !restored.Exists(taken => taken.Copy.Pair.Id == pair.Id)
            let isNewer = restored.Exists(taken => taken.Found?.Snapshot.Time < part.Found!.Snapshot.Time)
            where isNewer || !IsRestored(part.Copy)
            // With 'snapshot-host', the two programs have different names for one machine.
            where
                part.Copy.Host == first.Host
                || (isNewer && places.Exists(place => part.Copy.Covers(TreePath.FromAbsolute(place.Directory))))
            select (pair.Job, part.Found!.Snapshot, isNewer);
        foreach (var (job, snapshot, isNewer) in others)
        {
            await call.Sink.OutputAsync(
                $"The backup also has {(isNewer ? "a newer snapshot" : "snapshots")} of {job}, which was not restored; to restore it, add: --at {snapshot.Run}",
                cancellation
            );
            exit = isNewer || !first.IsOfJob ? ExitCode.Failed : exit;
        }
        return exit;

        bool IsRestored(RecordedCopy series) =>
            first.IsOfJob
            && series.Tops is [_, ..] tops
            && tops.All(top => places.Exists(place => top == TreePath.FromAbsolute(place.Location)));
    }

    // A job that began to save a directory when its snapshots ended is that of the same machine under a new name.
    private static async Task<bool> IsSuccessorAsync(
        IStateDb state,
        SavedPart other,
        RestoreRequest request,
        List<SavedPlace> places,
        CancellationToken cancellation
    )
    {
        if (!other.Copy.IsSeries || request is { Snapshot: not null, WantsLatest: false })
            return false;
        var names = await RecordedNames.ReadAsync(state, new SavedTree(state, [other]), cancellation);
        var snapshots = await state.Snapshots.ListAsync(other.Copy.Pair, long.MaxValue, int.MaxValue, cancellation);
        var began = snapshots.Min(one => one.Time);
        return places.Exists(place =>
            names.PathOf(place.Location) is not null && place.Tree.Parts.All(part => part.Found?.Snapshot.Time < began)
        );
    }

    // The trees that are restored, each with its request, and the snapshots of jobs that are not.
    private static async Task<(List<(SavedTree Tree, RestoreRequest Request)>, List<SavedPart>)> FindJobsAsync(
        CommandCall call,
        RestoreRequest request,
        string store,
        CancellationToken cancellation
    )
    {
        var state = call.Services.State;
        var copies = await RecordedTree.CopiesAsync(state, store, cancellation);
        var tree = await SavedTree.OpenAsync(state, store, copies, request.Moment ?? Moment.Latest, cancellation);
        var chosen = await SeriesChoice.OfAsync(state, tree.Parts, request, cancellation);
        if (
            request is not { Path.IsRoot: true, At: not null }
            || request.Origin != store
            || chosen is not [var first, ..]
        )
            return ([(new SavedTree(state, chosen), request)], []);
        var isLast = request.Snapshot is null || request.WantsLatest;
        var (together, apart, left) = SeriesChoice.OfWholeBackup(tree.Parts, first, isLast);
        var own = apart.Count + left.Count > 0 ? request with { Origin = first.Copy.Source } : request;
        return together.Count == 0
            ? ([.. apart.Select(Alone)], left)
            : ([(new SavedTree(state, together), own), .. apart.Select(Alone)], left);

        (SavedTree, RestoreRequest) Alone(SavedPart part) =>
            (
                new SavedTree(state, [part]),
                request.Of(new StoredSnapshot(part.Copy, part.Found!.Snapshot).Moment) with
                {
                    WantsLatest = false,
                    IsLastOfSource = true,
                }
            );
    }

    private static async Task<ExitCode> RestoreAsync(
        CommandCall call,
        SavedPlace saved,
        string command,
        CancellationToken cancellation
    )
    {
        var (place, request) = (saved.Directory, saved.Request);
        if (place == "/" && request.IsWhole)
            throw new RestoreException(
                $"it would be mixed with the running system; use: {command} DIRECTORY, or name one directory of it, such as /home, with --in-place"
            );
        if (place.Contains('\uFFFD', StringComparison.Ordinal) && !Path.Exists(place))
            throw new RestoreException(
                $"its path is not UTF-8, so the snapshot has only a part of it; use: holdfast restore {call.Option("backup-arguments")} --to DIRECTORY"
            );
        // An empty directory, such as the top of a new disk, gets the owner and mode of the source.
        var isNew = Directory.Exists(place) && OuterDirectories.IsEmpty(place);
        await call.Sink.OutputAsync($"{saved.Name}: {place}", cancellation);
        if (saved.Recorded.WorkingDirectory is { Path: var unsaved, Uid: var owner } && !Directory.Exists(unsaved))
            await call.Sink.OutputAsync(
                $"Note: the snapshot lacks the owner and mode of {unsaved}, so it gets mode 700 and belongs to {(owner == 0 ? "root" : "the owner of its files")}; use chown and chmod if others may enter it",
                cancellation
            );
        if (
            request.Path.IsRoot
            && saved.Recorded is { Paths: [], WorkingDirectory.Path: var working }
            && working == Path.GetDirectoryName(saved.Location)
        )
            await call.Sink.OutputAsync(
                $"Note: this is read as 'restic backup {Path.GetFileName(saved.Location)}' in {working}. If it was 'restic backup .' in "
                    + $"{saved.Location} with nothing but a directory of the same name in it, the files belong in that directory",
                cancellation
            );
        var top =
            place == saved.Recorded.WorkingDirectory?.Path ? Path.Join(place, TreePath.Show(request.Path.Top)) : place;
        if (!call.Has("dry-run"))
            new OuterDirectories(saved.Recorded).Create(
                top,
                request.NumericOwners,
                request.IsWhole && (isNew || !Path.Exists(place))
            );
        request = request with { KeepsPath = true, IsNewPlace = isNew && request.IsWhole };
        return await CopyChoice.ElsewhereAsync(call, request, place, cancellation);
    }

    private static async Task<ExitCode> LinkAsync(
        CommandCall call,
        string location,
        string target,
        CancellationToken cancellation
    )
    {
        if (call.Services.Paths.Resolve(location).Path == call.Services.Paths.Resolve(target).Path)
            return ExitCode.Done;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(location)!);
            File.CreateSymbolicLink(location, target);
            return ExitCode.Done;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await call.Sink.ErrorAsync(
                $"{location} led to {target}, where its files are now; make it a link again: {e.Message}",
                cancellation
            );
            return ExitCode.Failed;
        }
    }
}
