using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Chooses the copies from which a command restores a path, to where it was or elsewhere.</summary>
internal static class CopyChoice
{
    /// <summary>The copies to restore from, the best first; none when the path is restored from its own store's trash.</summary>
    public static async Task<IReadOnlyList<FoundCopy>> FindAsync(
        CommandCall call,
        RestoreRequest request,
        string store,
        CancellationToken cancellation
    )
    {
        var services = call.Services;
        if (!new CopyFinder(services.Config, services.State).IsSource(store))
            return [];
        var copies = await CopiesAsync(call, request, store, cancellation);
        if (copies.Count == 0 || request.At is not null || request.Force)
            return copies;
        // Its own trash has the file that made way for an earlier version. It comes back from there while that version is still in place.
        if (
            !(
                await new KeptVersions(services.State, run => run.Destination == store).FindAsync(
                    request.Path,
                    cancellation
                )
            ).TryGetValue(request.Path, out var kept)
        )
            return copies;
        await using var origin = await services.CheckedStores.OpenAsync(store, writable: false, cancellation);
        var isEarlier =
            await origin.StatAsync(request.Path, cancellation) is { IsDirectory: false } now
            && now.IsStill(kept.Left)
            && await HasLostFilesAsync(call, store, request.Path, cancellation);
        return isEarlier ? [] : copies;
    }

    /// <summary>The recorded copies of a path of a source, the best first.</summary>
    public static async Task<IReadOnlyList<FoundCopy>> RecordedAsync(
        Services services,
        RestoreRequest request,
        string store,
        Func<string, Task> warn,
        CancellationToken cancellation
    )
    {
        await using var catalogs = await services.CatalogsToChooseAsync(store, cancellation);
        foreach (var unread in catalogs?.Unread ?? [])
            await warn($"warning: {unread.Store} could not be read, and may have a newer copy: {unread.Cause}");
        var finder = new CopyFinder(services.Config, services.State)
        {
            Catalogs = catalogs,
            WantsLatest = request.WantsLatest,
            SearchesForeign = request.Limit is null,
            Names = services.Names.Around(new StorePath(store, request.Path)),
            AbsentDisks = await services.AbsentDisksAsync(store, cancellation),
        };
        return await (await finder.FindAsync(store, request.Path, request.At, cancellation))
            .ToAsyncEnumerable()
            .Select(
                async (copy, token) =>
                    copy is { Part: null, HasSource: true } && await IsUnusedAsync(services, store, copy.Store, token)
                        ? copy with
                        {
                            HasSource = false,
                        }
                        : copy
            )
            .ToListAsync(cancellation);
    }

    // One that cannot be opened may have a backup, if the state was lost.
    private static async ValueTask<bool> IsUnusedAsync(
        Services services,
        string source,
        string name,
        CancellationToken cancellation
    )
    {
        await using var stores = new OpenStores(services.OpenAsync, services.State.Stores);
        return await stores.FindAsync(name, cancellation) is ({ } store, _)
            ? store.Facts.MarkerIsNew || !StoreFacts.IsMarker(store.Facts.Uuid)
            : await services.State.Versions.CopiesAsync(source, cancellation) is [_, ..];
    }

    private static async Task<IReadOnlyList<FoundCopy>> CopiesAsync(
        CommandCall call,
        RestoreRequest request,
        string store,
        CancellationToken cancellation
    )
    {
        var finder = new CopyFinder(call.Services.Config, call.Services.State);
        var copies = await RecordedAsync(
            call.Services,
            request,
            store,
            warning => call.Sink.ErrorAsync(warning, cancellation).AsTask(),
            cancellation
        );
        return
        [
            .. copies,
            .. await UnrecordedAsync(
                call,
                request,
                finder.Destinations(store).Except(copies.Select(copy => copy.Store)),
                cancellation
            ),
        ];
    }

    // What others put into a destination, or a restore brought back there, is in no record.
    private static async Task<IReadOnlyList<FoundCopy>> UnrecordedAsync(
        CommandCall call,
        RestoreRequest request,
        IEnumerable<string> stores,
        CancellationToken cancellation
    )
    {
        var found = new List<FoundCopy>();
        foreach (var name in stores)
        {
            if (await IsThereAsync(call, name, request.Path, cancellation))
                found.Add(new FoundCopy(name, request.At));
        }
        return found;
    }

    /// <summary>Restores to another place: from the store that is named, or from the copies of a source.</summary>
    public static async Task<ExitCode> ElsewhereAsync(
        CommandCall call,
        RestoreRequest request,
        string place,
        CancellationToken cancellation
    )
    {
        if (request.Store is not { } store)
            throw new UsageException("restore: --to requires a path; it cannot be combined with --run");
        var finder = new CopyFinder(call.Services.Config, call.Services.State);
        var named = new FoundCopy(store, request.At);
        request = request with { OmitsArchived = call.Option("from") is not null };
        if (request.OmitsArchived)
            return await FromAsync([named], isChosen: true);
        if (SourceList.Is(store) && await CopiesAsync(call, request, store, cancellation) is { Count: > 0 } saved)
            return await FromAsync(saved, isChosen: false);
        if (!finder.IsSource(store))
            return await FromAsync(
                [
                    named,
                    .. finder
                        .Siblings(store)
                        .Where(other => other != place)
                        .Select(other => new FoundCopy(other, request.At)),
                ],
                isChosen: true
            );
        var copies = (await CopiesAsync(call, request, store, cancellation))
            .Where(copy => copy.Store != place)
            .ToList();
        // The live source is read only if no backup, mirror or copy job has saved the path.
        var isThere =
            request.At is null
            && !copies.Exists(copy => copy.HasSource)
            && await IsThereAsync(call, store, request.Path, cancellation)
            && !await HasLostFilesAsync(call, store, request.Path, cancellation);
        var recorded = copies.Where(copy => copy.Part is not null).Select(copy => copy.Store);
        var searched = isThere ? finder.Destinations(store).Except([.. recorded, place]).ToList() : [];
        if (searched.Count > 0)
            await call.Sink.ErrorAsync(
                $"No backup of {store}:{request.Path} was found in {string.Join(", ", searched)}, so it is copied from the source itself",
                cancellation
            );
        var exit = await FromAsync(isThere || copies.Count == 0 ? [named, .. copies] : copies, isThere);
        // A test of the backup must not pass by reading the source.
        if (finder.Backups(store).Intersect(searched).Any())
            exit = RunHandler.Worse(exit, ExitCode.Failed);
        foreach (var archive in isThere ? FoundCopy.Archives(copies) : [])
        {
            var state = call.Services.State;
            var tree = await SavedTree.OpenAsync(
                state,
                archive,
                await RecordedTree.CopiesAsync(state, archive, cancellation),
                null,
                cancellation
            );
            foreach (var note in await SnapshotFindings.OfReusedNamesAsync(tree, request, state, cancellation))
                await call.Sink.OutputAsync($"Note: {note.Message}; {note.Advice}", cancellation);
        }
        return exit;

        Task<ExitCode> FromAsync(IReadOnlyList<FoundCopy> copies, bool isChosen) =>
            new RestoreFromCopies(
                call.Services,
                message => call.Sink.OutputAsync(message, cancellation).AsTask(),
                wanted => RestoreTargets.RunAsync(call, wanted, PlaceOf(wanted), cancellation)
            )
            {
                CommandFor = Command,
            }.RunAsync(request, copies, isChosen, cancellation);

        // The directory that was asked for is the top of a snapshot that restic made of just that one.
        string PlaceOf(RestoreRequest wanted) =>
            !wanted.IsWhole || request.IsWhole ? place
            : RestoreTargets.IsDirectory(place) && request.Outside(request.Path).Utf8 is { } name
                ? Path.Join(place, name)
            : throw new RestoreException(
                $"that snapshot is of just {wanted.Origin}; name a directory with --to, such as ./back"
            );

        string Command(string holder, TreePath path)
        {
            // A single file goes directly into the directory that is named.
            var isInside =
                RestoreTargets.IsDirectory(place)
                && path != request.Path
                && (request.Base.IsRoot || path.IsBelow(request.Base));
            var directory =
                isInside && request.Outside(path).Parent is { IsRoot: false } parent ? $"{place}/{parent}" : place;
            return call.Option("backup-arguments") is { } arguments
                ? IntactVersions.FromBackup(arguments, directory, path, request.Force)
                : IntactVersions.ToPlace(directory, holder, path, request.Force);
        }
    }

    // A directory that is still there may have lost the files or contents that are wanted. Those that were archived come with it.
    private static async Task<bool> HasLostFilesAsync(
        CommandCall call,
        string name,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var (services, scope) = (call.Services, Scope.Of([new ScopeItem(path, true)]));
        if (
            await new CopyFinder(services.Config, services.State).FindSupersededArchivedAsync(name, path, cancellation)
            is not null
        )
            return true;
        await using var store = await services.OpenCopyAsync(
            new RestoreRequest { Store = name, Path = path },
            cancellation
        );
        var files = store
            .ListAsync(new ListRequest(scope, FilterSet.Empty), cancellation)
            .Where(entry => !entry.IsDirectory);
        if (!await files.AnyAsync(cancellation))
            return true;
        var tree = await SavedTree.OpenAsync(
            services.State,
            name,
            await RecordedTree.CopiesAsync(services.State, name, cancellation),
            Moment.Latest,
            cancellation
        );
        var saved = tree.ReadAsync(scope, cancellation)
            .Where(one => !one.Row.IsDirectory && JobKinds.Find(one.Part.Copy.Kind) is not { RemovesSource: true });
        return await SortedStreams
            .JoinAsync(saved, files, (one, file) => one.Row.Path.Bytes.SequenceCompareTo(file.Path.Bytes), cancellation)
            .AnyAsync(
                async (pair, token) =>
                    pair.Right is not { } file
                    || (pair.Left is { Row: var row } && !await IsAsSavedAsync(file, row, token)),
                cancellation
            );

        async Task<bool> IsAsSavedAsync(Entry file, BaselineEntry row, CancellationToken token) =>
            (row.Size, row.Source.Mtime) == (file.Size, file.Mtime)
            && await new StaleLogs(store).FindLogsAsync(file.Path, token) is []
            && await CheckedReader.IsIntactAsync(store, file, row.Hash, token);
    }

    // A store that is lost as a whole is the best reason to restore from a copy.
    private static async Task<bool> IsThereAsync(
        CommandCall call,
        string name,
        TreePath path,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var store = await call.Services.CheckedStores.OpenAsync(name, writable: false, cancellation);
            return await store.StatAsync(path, cancellation) is not null;
        }
        catch (StoreException e)
        {
            await call.Sink.OutputAsync($"{name}: {e.Message}", cancellation);
            return false;
        }
    }

    /// <summary>Restores to where it was.</summary>
    public static async Task<ExitCode> ToOriginAsync(
        CommandCall call,
        RestoreRequest request,
        IReadOnlyList<FoundCopy> copies,
        CancellationToken cancellation
    )
    {
        var (parts, exit) = (
            request
                .ForStoresOf(request.Store!, call.Kept is { } kept ? SavedNames.InStore(kept).Store : null)
                .OrderBy(one => OwnerMap.RankOf(call.Services.Config.FindStore(one.Store)?.Path))
                .ToList(),
            ExitCode.Done
        );
        foreach (var (part, store) in parts)
        {
            if (copies.Count > 0 && call.Services.Config.FindStore(store) is { Dumps: not null } dumps)
            {
                var target = dumps.Kind == "command" ? "DIRECTORY" : store;
                await call.Sink.OutputAsync(
                    $"Not restored: {store} is no directory. Use: holdfast restore {copies[0].Store}:{part.Path} --to {target}",
                    cancellation
                );
                exit = parts.Count > 1 ? exit : ExitCode.Failed;
                continue;
            }
            try
            {
                if (
                    await ToSourceAsync(call, part with { Store = store }, copies, cancellation)
                    is not ExitCode.Done
                        and var other
                )
                    exit = other;
            }
            catch (Exception e) when (parts.Count > 1 && e is StoreException or RestoreException)
            {
                await call.Sink.ErrorAsync($"{store} was not restored: {e.Message}", cancellation);
                exit = ExitCode.Failed;
            }
        }
        if (call.Has("dry-run") || copies is not [var best, ..])
            return exit;
        return await WithSeparateAsync(
            call,
            exit,
            await JoinAsync(call.Services, request, request.Store!, best.Store, cancellation),
            cancellation
        );
    }

    /// <summary>Restores the hard links between the stores of a list, after all were restored from a copy.</summary>
    /// <inheritdoc cref="SourceLinks.JoinAsync" path="/returns"/>
    public static async Task<List<string>> JoinAsync(
        Services services,
        RestoreRequest request,
        string source,
        string copy,
        CancellationToken cancellation
    )
    {
        if (!SourceList.Is(source) || !request.IsEverything)
            return [];
        var places = SourceList
            .StoresOf(source)
            .Select(services.Config.FindStore)
            .Where(store => store is { IsLocal: true, Path: not null })
            .ToDictionary(
                store => store!.Name,
                store => services.Paths.Resolve(store!.Path!).Path,
                StringComparer.Ordinal
            );
        var copies = await RecordedTree.CopiesAsync(services.State, copy, cancellation);
        var tree = await SavedTree.OpenAsync(
            services.State,
            copy,
            [.. copies.Where(one => SourceList.Is(one.Source))],
            request.Moment ?? Moment.Latest,
            cancellation
        );
        return await SourceLinks.JoinAsync(tree, places, cancellation);
    }

    /// <summary>Shows the hard links that are not restored, and returns the result with them.</summary>
    public static async Task<ExitCode> WithSeparateAsync(
        CommandCall call,
        ExitCode exit,
        List<string> separate,
        CancellationToken cancellation
    )
    {
        foreach (var message in separate)
            await call.Sink.ErrorAsync($"Not fully restored: {message}", cancellation);
        return separate.Count > 0 ? RunHandler.Worse(exit, ExitCode.Failed) : exit;
    }

    private static Task<ExitCode> ToSourceAsync(
        CommandCall call,
        RestoreRequest request,
        IReadOnlyList<FoundCopy> copies,
        CancellationToken cancellation
    ) =>
        new RestoreFromCopies(
            call.Services,
            message => call.Sink.OutputAsync(message, cancellation).AsTask(),
            wanted => RestoreTargets.ToStoreAsync(call, wanted, request.Store!, cancellation)
        )
        {
            CommandFor = (holder, path) =>
                IntactVersions.ToOrigin(
                    request.Store!,
                    holder,
                    (request with { KeepsPath = true }).Outside(path),
                    request.Force
                ),
        }.RunAsync(request with { KeepsPath = true }, copies, call.Option("from") is not null, cancellation);
}
