using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Prepares a command that reads a backup without a state: a temporary one gets the catalog.</summary>
internal static class BackupCall
{
    /// <summary>Runs a command, after the catalog if it is about such a backup.</summary>
    public static Command Of(Command command) =>
        async (call, cancellation) =>
        {
            try
            {
                var exit = await RunAsync(command, call, cancellation);
                if (exit == ExitCode.Failed && await FindCopiesAsync(call, cancellation) is { } advice)
                    await call.Sink.ErrorAsync(advice, cancellation);
                if (
                    exit == ExitCode.Failed
                    && call.Request.Command is CommandNames.Find or CommandNames.Versions
                    && await FindOtherHostsAsync(call, cancellation) is { } hosts
                )
                    await call.Sink.ErrorAsync(hosts, cancellation);
                return exit;
            }
            catch (RestoreException e)
            {
                var advice = await FindCopiesAsync(call, cancellation)
                    ?? await FindOtherHostsAsync(call, cancellation)
                    ?? await FindAbsolutePathsAsync(call, cancellation);
                if (advice is not null)
                    throw new RestoreException($"{e.Message}. {advice}");
                throw;
            }
        };

    private static async Task<ExitCode> RunAsync(Command command, CommandCall call, CancellationToken cancellation)
    {
        if (!call.Has("backup"))
            return await command(
                await WithKeptPathAsync(await PastLinks.FollowAsync(call, cancellation), cancellation),
                cancellation
            );
        if (call.Services.Gate.Daemon is not null)
            throw new UsageException($"{call.Request.Command}: the daemon only reads configured stores");
        // A check reads the catalog when it needs it.
        if (call.Request.Command == CommandNames.Verify)
            return await command(call, cancellation);
        bool isIntact;
        await using (
            var store = await call.Services.CheckedStores.OpenAsync(StoreLocation.Backup, writable: false, cancellation)
        )
            isIntact = await ReadAsync(call, store, cancellation);
        call = call with { LacksRecords = !isIntact };
        var exit = call.Request.Command switch
        {
            // A comparison looks for its path at each of its two moments.
            CommandNames.Diff => await command(call, cancellation),
            CommandNames.Restore when await SourcesBelow.FindAsync(call, cancellation) is { } sources =>
                await sources.RestoreAsync(OfSavedPathAsync, call, cancellation),
            CommandNames.Versions when await ForEachSeriesAsync(call, cancellation) is [_, _, ..] calls => await calls
                .ToAsyncEnumerable()
                .AggregateAsync(
                    ExitCode.Done,
                    async (worst, one, token) => RunHandler.Worse(worst, await command(one, token)),
                    cancellation
                ),
            _ => await OfSavedPathAsync(call, cancellation),
        };
        return exit == ExitCode.Done && !isIntact ? ExitCode.Failed : exit;

        async Task<ExitCode> OfSavedPathAsync(CommandCall one, CancellationToken token) =>
            await command(
                await PastLinks.FollowAsync(await WithSavedPathAsync(one, one.Option("at"), token), token),
                token
            );
    }

    // A path of the machine can have versions in the snapshots of jobs and in those of other programs.
    private static async Task<List<CommandCall>> ForEachSeriesAsync(CommandCall call, CancellationToken cancellation)
    {
        if (await FindMachinePathAsync(call, null, cancellation) is not var ((store, path), copies, _))
            return [];
        var tree = await SavedTree.OpenAsync(call.Services.State, store, copies, null, cancellation);
        return
        [
            .. from name in await SeriesChoice.WithMachinePathAsync(call.Services.State, tree.Parts, path, cancellation)
            select call with
            {
                Request = call.Request with { Args = [name.Path.IsRoot ? "." : name.Path.Utf8!] },
                Source = name.Store,
            },
        ];
    }

    /// <summary>The path of a call, if it is an absolute one of the backup's machine; with the jobs and the wanted moment.</summary>
    public static async Task<(
        StorePath Name,
        IReadOnlyList<RecordedCopy> Copies,
        Moment? Moment
    )?> FindMachinePathAsync(CommandCall call, string? wanted, CancellationToken cancellation)
    {
        if (!call.Has("backup") || call.Request.Args is not [['/', ..]] || call.Option("path-b64") is not null)
            return null;
        var (state, name) = (call.Services.State, call.Path());
        if (name.Path.IsRoot)
            return null;
        var copies = await RecordedTree.CopiesAsync(state, name.Store, cancellation);
        return copies.Count > 0 && wanted is { } text and not SnapshotNames.Last
            ? (name, copies, await new SnapshotNames(state, name.Store).ParseAsync(text, cancellation))
            : (name, copies, null);
    }

    /// <summary>The call with the name that a path of the backup's machine had at a time, or in a snapshot.</summary>
    public static async Task<CommandCall> WithSavedPathAsync(
        CommandCall call,
        string? wanted,
        CancellationToken cancellation
    )
    {
        if (await FindMachinePathAsync(call, wanted, cancellation) is not var ((store, path), copies, moment))
            return call;
        var (state, given) = (call.Services.State, call.Request.Args[0]);
        var tree = await SavedTree.OpenAsync(state, store, copies, moment, cancellation);
        var isRestore = call.Request.Command == CommandNames.Restore;
        if (
            await SeriesChoice.OfMachinePathAsync(state, tree.Parts, path, moment, isRestore, cancellation)
            is not var (chosen, saved)
        )
        {
            var parts = copies.SelectMany(copy => copy.Tops).Where(top => top.IsBelow(path)).Distinct().ToList();
            return parts.Count == 0 || !isRestore
                ? call
                : throw new RestoreException(
                    $"no snapshot has all of {given}; restic has saved these parts, which are restored one by one: "
                        + string.Join(", ", parts.Select(part => $"/{part}").Order(StringComparer.Ordinal))
                );
        }
        // The name that another series has for the path is that of other files in this one.
        if (isRestore && chosen.IsSeries && moment?.Snapshot?.Job is { } named && named != chosen.Pair.Job)
            throw new RestoreException(
                $"{given} is not in snapshot {wanted}, or only in part: that is of '{named}'. "
                    + "Name a path that it has, or choose another one with 'holdfast snapshots'"
            );
        var name = saved.IsRoot ? "." : saved.Utf8 + (given.EndsWith("/.", StringComparison.Ordinal) ? "/." : "");
        var options = new Dictionary<string, string>(call.Request.Options);
        // A directory inside a source goes into the target, also from a snapshot that restic made of just that one.
        if (
            saved.IsRoot
            && !chosen.IsOfJob
            && !given.EndsWith("/.", StringComparison.Ordinal)
            && call.Option("to") is ['/', ..] target
            && await SeriesChoice.IsInsideSourceAsync(
                state,
                (await SavedTree.OpenAsync(state, store, copies, null, cancellation)).Parts,
                path,
                cancellation
            )
        )
            options["to"] = Path.Join(target, Path.GetFileName(path.Utf8));
        return call with
        {
            Request = call.Request with { Args = [name], Options = options },
            Source = copies.Count > 1 && chosen.IsSeries ? chosen.Source : null,
        };
    }

    private static async Task<CommandCall> WithKeptPathAsync(CommandCall call, CancellationToken cancellation) =>
        call.HasPath
        && call.Request.Command is CommandNames.Restore or CommandNames.List or CommandNames.Usage
        && await FormerSources.NamesOfAsync(call.Services.Config, call.Services.State, call.Path(), cancellation)
            is [var kept, ..]
            ? call with
            {
                Kept = kept,
            }
            : call;

    // Without its holder's state, nothing is recorded of a cluster's copy in the store around it.
    private static async Task<string?> FindCopiesAsync(CommandCall call, CancellationToken cancellation)
    {
        var services = call.Services;
        try
        {
            var (name, path) = call.Path();
            if (
                services.Config.FindStore(name) is not { Network.Url: not null }
                || (await services.State.Versions.CopiesAsync(name, cancellation)).Count > 0
            )
                return null;
            var outer = await services.OpenAsync(name, writable: false, cancellation);
            await using var store = NestedDeltas.AddTo(outer, services.Config, services.Stores);
            return store is NestedDeltas copies ? await copies.AdviseAsync(path, cancellation) : null;
        }
        // The command has reported its own error.
        catch (Exception e) when (e is UsageException or JobException or StoreException)
        {
            return null;
        }
    }

    // What was not found may have been saved when this machine had another name.
    private static async Task<string?> FindOtherHostsAsync(CommandCall call, CancellationToken cancellation)
    {
        var services = call.Services;
        foreach (var repository in services.Config.Stores.Where(one => one.Repository is not null))
        {
            try
            {
                await using var store = await services.OpenAsync(repository.Name, writable: false, cancellation);
                if (await SnapshotFindings.OfOtherHostsAsync(store, services.State, cancellation) is { } found)
                    return $"{repository.Name}: {found.Message}; {found.Advice}";
            }
            catch (Exception e) when (e is JobException or StoreException)
            {
                // The command has reported its own error.
            }
        }
        return null;
    }

    // A job's paths begin at its sources, and those of restic at the root of the machine.
    private static async Task<string?> FindAbsolutePathsAsync(CommandCall call, CancellationToken cancellation)
    {
        if (!call.Has("backup") || call.Request.Args is not [[not '/', ..]])
            return null;
        var (store, path) = call.Path();
        var paths = (await RecordedTree.CopiesAsync(call.Services.State, store, cancellation))
            .SelectMany(copy => copy.Tops)
            .Where(top => !path.IsRoot && top.Name.SequenceEqual(path.Top))
            .Select(top => $"/{path.Rebase(TreePath.Root, top.Parent)}")
            .Distinct()
            .ToList();
        return paths.Count == 0 ? null : $"In the snapshots that restic made, its path is {string.Join(" or ", paths)}";
    }

    /// <summary>Reads the catalog of the backup into the temporary state, and returns whether that is intact.</summary>
    public static async Task<bool> ReadAsync(CommandCall call, IStore store, CancellationToken cancellation)
    {
        var services = call.Services;
        if (await UnopenedRepository.IsAsync(store, cancellation))
            throw new UsageException(
                $"{store.Facts.Location} is a repository in restic's format; add: --password-file FILE"
            );
        if (store.Facts.Encryption is not null && !StoreFacts.IsMarker(store.Facts.Uuid))
            await call.Sink.ErrorAsync(
                "If this is a restic repository, give its key with --password-file instead of --key",
                cancellation
            );
        var problems = await StoreRecords.ReadSteadyAsync(services.State, services.Time, store, cancellation);
        if (
            services.Config.FindStore(StoreLocation.Backup)?.Repository?.Host is { } host
            && await services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation) is []
        )
            throw new RestoreException($"{store.Facts.Location} has no snapshots of the host '{host}'");
        if (
            services.Config.FindStore(StoreLocation.Backup)?.Network?.AsOf(services.Time.GetUtcNow()) is not null
            && await services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation) is []
        )
            await call.Sink.ErrorAsync(
                "If the backup was deleted or overwritten in a bucket with versioning, add a time before that to its URL: version-at=TIME",
                cancellation
            );
        if (
            problems.Count == 0
            && call.Request.Command != CommandNames.Verify
            && !StoreFacts.IsMarker(store.Facts.Uuid)
            && await services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation) is []
            && await RestoreRun.IsEmptyAsync(store, cancellation)
        )
            throw new RestoreException(
                $"there is no backup at {store.Facts.Location}: it is empty; check the location, and that its disk is mounted"
            );
        foreach (var problem in problems)
            await call.Sink.ErrorAsync(problem.Message, cancellation);
        if (
            problems.Count == 0
            && call.Request.Command != CommandNames.Restore
            && await UnrecordedPlaces.FindUnfinishedAsync(store, services.State, cancellation)
                is { IsSaving: true } last
        )
        {
            await call.Sink.ErrorAsync(
                $"Run {last.Run} is still at work or did not end, so what it saved is in no snapshot; "
                    + "'holdfast restore --everything' includes that",
                cancellation
            );
        }
        var isOfSnapshot = call.Request.Command == CommandNames.Restore && !call.Has("everything");
        var lacksCatalog =
            call.Request.Command == CommandNames.Restore
            && (await services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)).Count == 0;
        await using var removed = lacksCatalog
            ? await RemovedRecords.OfPathAsync(store, call.Path().Path, services.Time, cancellation)
            : null;
        if (
            lacksCatalog
            && removed is null
            && problems.Count == 0
            && await UnrecordedPlaces.FindUnfinishedAsync(store, services.State, cancellation) is { } first
        )
            await call.Sink.ErrorAsync(
                $"Run {first.Run} has left no catalog. If it was the first backup, it did not end, and files are missing",
                cancellation
            );
        // Without their records, such copies would come back with the owners and access that they have in the store.
        if (
            lacksCatalog
            && isOfSnapshot
            && call.Path().Path.Depth < 2
            && await RemovedCopies.ListAsync(store, cancellation) is [_, ..] copies
        )
            throw new UsageException(
                $"{store.Facts.Location} has removed directories, which are restored one by one; add one of these paths: "
                    + string.Join(", ", copies.TakeLast(20))
                    + (copies.Count > 20 ? ", or an older one" : "")
            );
        // Snapshots of a repository do not depend on each other, and the restore of a damaged one fails by itself.
        var costly = problems.Where(one =>
            !isOfSnapshot || !store.Facts.IsRepository || one.Severity == Severity.Error
        );
        return !costly.Any() && (!lacksCatalog || removed is not null);
    }
}
