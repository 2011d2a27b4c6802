using Holdfast.Contracts;
using Holdfast.Daemon.Configuration.Loading;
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
        var state = call.Services.State;
        var copies = await RecordedTree.CopiesAsync(state, store, cancellation);
        var tree = await SavedTree.OpenAsync(state, store, copies, request.Moment ?? Moment.Latest, cancellation);
        var chosen = await SeriesChoice.OfAsync(state, tree.Parts, request, cancellation);
        var isWhole =
            request is { Path.IsRoot: true, At: not null } && (request.Snapshot is null || request.WantsLatest);
        if (!isWhole || chosen is not [var first, ..] || !Series.IsRepository(first.Copy.Pair.DestinationUuid))
            return await RestoreAsync(call, request, new SavedTree(state, chosen), cancellation);
        // In a repository, each job of the machine has its own sources.
        var (worst, host) = (ExitCode.Done, Series.HostOf(first.Copy.Pair.Job));
        var jobs = tree.Parts.Where(part =>
            Series.IsOfJob(part.Copy.Pair.Job) && Series.HostOf(part.Copy.Pair.Job) == host
        );
        var others = tree.Parts.Where(part => Series.IsOfJob(part.Copy.Pair.Job)).Except(jobs).Except([first]).ToList();
        foreach (var other in others.DistinctBy(part => Series.HostOf(part.Copy.Pair.Job)))
            await call.Sink.OutputAsync(
                $"The repository also has snapshots of {other.Copy.Pair.Job}; to restore those instead, add: --at {other.Found!.Snapshot.Run}",
                cancellation
            );
        foreach (var part in jobs.Prepend(first).DistinctBy(part => part.Copy.Source))
        {
            var named = request.Of(new StoredSnapshot(part.Copy, part.Found!.Snapshot).Moment) with
            {
                WantsLatest = false,
            };
            worst = RunHandler.Worse(
                worst,
                await RestoreAsync(call, named, new SavedTree(state, [part]), cancellation)
            );
        }
        return worst;
    }

    private static async Task<ExitCode> RestoreAsync(
        CommandCall call,
        RestoreRequest request,
        SavedTree tree,
        CancellationToken cancellation
    )
    {
        var recorded = await RecordedNames.ReadAsync(call.Services.State, tree, cancellation);
        var isList = SourceList.Is(recorded.Location);
        var places = isList
            ? await recorded
                .Places.ToAsyncEnumerable()
                .Where(async (one, token) => await tree.FindAsync(TreePath.From(one.Key), token) is not null)
                .ToDictionaryAsync(cancellationToken: cancellation)
            : new()
            {
                [SourceList.StoresOf(tree.Parts is [var first, ..] ? first.Copy.Source : "")[0]] = recorded.Location,
            };
        if (recorded.Location.Length == 0 || places.Count == 0)
            throw new RestoreException("this backup does not tell where its sources were; name a directory with --to");
        var (exit, source) = (ExitCode.Done, isList ? SourceList.NameOf(places.Keys) : places.Keys.Single());
        var parts = recorded
            .Below(new StorePath(source, request.Path))
            .Where(inner => places.ContainsKey($"{inner.Name.Path}"))
            .Select(inner => request with { Path = inner.Name.Path })
            .Prepend(request)
            .SelectMany(one => one.ForStoresOf(source));
        var restored = new Dictionary<string, string>(StringComparer.Ordinal);
        var directories = places.ToDictionary(one => one.Key, one => DirectoryOf(recorded, one.Value, places.Values));
        // A source comes before those inside of it.
        foreach (
            var (part, name) in parts
                .OrderBy(one => !OwnerMap.HasAccounts(directories[one.Store]))
                .ThenBy(one => directories[one.Store], StringComparer.Ordinal)
        )
        {
            var place = directories[name];
            var path = part.Path.IsRoot ? "" : $" {part.Path}";
            var command = $"holdfast restore {call.Option("backup-arguments")}{path} --to";
            if (!place.StartsWith('/'))
            {
                await call.Sink.OutputAsync(
                    $"Not restored: {name} was no directory, but {place}. Use: {command} STORE",
                    cancellation
                );
                exit = places.Count == 1 || !request.Path.IsRoot ? ExitCode.Failed : exit;
                continue;
            }
            try
            {
                if (place == "/" && part.IsWhole)
                    throw new RestoreException($"it would be mixed with the running system; use: {command} DIRECTORY");
                if (!part.IsWhole && !Directory.Exists(place))
                    throw new RestoreException(
                        $"{place} does not exist; restore the whole source, or use: {command} DIRECTORY"
                    );
                // An empty directory, such as the top of a new disk, gets the owner and mode of the source.
                var isNew =
                    Directory.Exists(place)
                    && Directory
                        .EnumerateFileSystemEntries(place)
                        .All(entry => Path.GetFileName(entry) == "lost+found");
                await call.Sink.OutputAsync($"{name}: {place}", cancellation);
                if (!call.Has("dry-run"))
                    new OuterDirectories(recorded).Create(place, request.NumericOwners);
                if (
                    await RestoreToOriginHandler.ElsewhereAsync(
                        call,
                        part with
                        {
                            KeepsPath = true,
                            IsNewPlace = isNew && part.IsWhole,
                        },
                        place,
                        cancellation
                    )
                    is not ExitCode.Done
                        and var other
                )
                    exit = other;
                restored[name] = place;
            }
            catch (Exception e)
                when (e is StoreException or RestoreException or IOException or UnauthorizedAccessException)
            {
                await call.Sink.ErrorAsync($"{name} was not restored: {e.Message}", cancellation);
                exit = ExitCode.Failed;
            }
        }
        foreach (var (name, place) in restored.Where(one => one.Value != places[one.Key] && !call.Has("dry-run")))
            exit = RunHandler.Worse(exit, await LinkAsync(call, places[name], place, cancellation));
        if (!isList || !request.IsEverything || call.Has("dry-run"))
            return exit;
        var separate = await SourceLinks.JoinAsync(tree, restored, cancellation);
        return await RestoreToOriginHandler.WithSeparateAsync(call, exit, separate, cancellation);
    }

    // A source that was named through a link returns to its directory, unless this machine has one of that name.
    private static string DirectoryOf(RecordedNames recorded, string location, IEnumerable<string> all)
    {
        var target = recorded.TargetOf(location);
        var isInner = all.Any(other => OverlapValidator.Below(target, recorded.TargetOf(other)) is not null);
        return isInner || !Directory.Exists(location) ? target : location;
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
