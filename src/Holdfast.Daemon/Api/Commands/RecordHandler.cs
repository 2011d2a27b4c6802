using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>pin</c> and <c>purge</c>.</summary>
internal static class RecordHandler
{
    // In place of a snapshot: the versions that are held after a damaged catalog, or for the rules of a catalog.
    private const string Doubtful = "doubtful";
    private const string Inherited = "inherited";

    public static async Task<ExitCode> PinAsync(CommandCall call, CancellationToken cancellation)
    {
        var (store, name) = (call.FirstArg("store"), call.Needed("snapshot"));
        var (row, note) = await PinAsync(
            call.Services,
            store,
            name,
            !call.Has("remove"),
            call.Has("dry-run"),
            cancellation
        );
        await call.RowAsync(row, RowJson.Default.SnapshotRow, cancellation);
        if (note is not null)
            await call.Sink.ErrorAsync(note, cancellation);
        if (row is not { Pinned: true, State: "expired" })
            return ExitCode.Done;
        await call.Sink.ErrorAsync("Some of its files have expired: the pin keeps only the others", cancellation);
        return ExitCode.Failed;
    }

    /// <summary>Sets or removes a pin.</summary>
    /// <returns>The snapshot, and why the catalog does not have the change yet; null if it has.</returns>
    public static async Task<(SnapshotRow Row, string? Note)> PinAsync(
        Services services,
        string store,
        string name,
        bool isPinned,
        bool isDry,
        CancellationToken cancellation
    )
    {
        if (services.Config.FindStore(store) is null)
            throw new JobException($"unknown store '{store}' (configuration: {services.Config.File})");
        await using var catalogs = await services.CatalogsOfAsync(store, cancellation);
        var names = new SnapshotNames(catalogs?.State ?? services.State, store)
        {
            Others = services.Names.Around(new StorePath(store, TreePath.Root)).Select(one => one.Store),
            TakesAnyCopy = false,
        };
        var isAnswer = name is Doubtful or Inherited && !isPinned;
        var absent = await services.AbsentDisksAsync(store, cancellation);
        var last =
            name == SnapshotNames.Last
                ? await (await names.ListAsync(cancellation)).FirstOrDefaultAsync(
                    one => absent.All(disk => disk.Store.Uuid != one.Copy.Pair.DestinationUuid),
                    cancellation
                )
                : null;
        var stored = isAnswer
            ? await FindHeldAsync(catalogs?.State ?? services.State, store, name, cancellation)
            : last ?? await names.FindAsync(name, cancellation);
        var (copy, snapshot) = stored;
        if (isPinned && copy.IsForeign)
            throw new JobException(
                $"nothing was changed: no job of this machine removes the snapshots of {copy.Pair.Job}. To protect this one, run "
                    + $"'restic tag --add pinned {snapshot.ResticId ?? snapshot.Run[^8..]}', and give 'restic forget' the option --keep-tag pinned"
            );
        var isOfParts = SharePart.ShareOf(copy.Pair.Job) is not null;
        if (!isOfParts && await HasOtherWriterAsync(services, copy.Destination, cancellation))
            throw new JobException(
                $"nothing was changed, because the writer would not see it: another installation changed {copy.Destination} last. "
                    + $"Repeat the command there. If this one replaces it, first run: holdfast stores take-over {copy.Destination}"
            );
        // A first run would apply retention before the snapshot could be pinned.
        if (!isOfParts && !isDry && catalogs is not null && catalogs.Stores.Contains(copy.Destination))
        {
            await using var opened = await services.CheckedStores.OpenAsync(
                copy.Destination,
                writable: false,
                cancellation
            );
            await new CatalogKeeper(services.State, services.Time).ReadAllAsync(opened, cancellation);
        }
        if (!isOfParts && !isDry && catalogs is not null)
            copy = (await RecordedTree.CopiesAsync(services.State, copy.Destination, cancellation)).First(own =>
                (own.Pair.Job, own.Pair.DestinationUuid) == (copy.Pair.Job, copy.Pair.DestinationUuid)
            );
        var row = SnapshotsHandler.Row(
            isAnswer ? stored : stored with { Snapshot = snapshot with { IsPinned = isPinned, ResticId = null } },
            services.Config
        );
        if (isDry)
            return (row, "Nothing was changed");
        if (isOfParts)
        {
            var pins = new PartPins(services.State, copy.Pair.DestinationUuid);
            Task<string?> ChangeAsync(CancellationToken token) =>
                EditorOf(services)
                    .PinPartsAsync(
                        services.Ids.Next(),
                        copy.Destination,
                        copy.Pair.DestinationUuid,
                        () => isAnswer ? pins.ConfirmAsync(token) : pins.SetAsync(stored.Moment, isPinned, token),
                        token
                    );
            return (row, await services.Gate.ReserveAsync([copy.Destination], ChangeAsync, cancellation));
        }
        await (
            !isAnswer ? services.State.Snapshots.PinAsync(copy.Pair, snapshot.Number, isPinned, cancellation)
            : name == Doubtful ? services.State.Snapshots.ConfirmPinsAsync(copy.Pair, cancellation)
            : services.State.Catalogs.ForgetInheritedAsync(copy.Pair.DestinationUuid, cancellation)
        );
        if (absent.FirstOrDefault(disk => disk.Store.Uuid == copy.Pair.DestinationUuid) is { } away)
            return (
                row,
                $"The snapshot is on {AbsentSnapshots.Describe(away)}. "
                    + "The change holds, and the next run to that disk writes it to the catalog"
            );
        try
        {
            await EditorOf(services).WriteCatalogsAsync(copy.Destination, copy.Pair.DestinationUuid, cancellation);
            return (row, null);
        }
        catch (StoreException e)
        {
            return (row, $"The change holds, and the next run writes it to the catalog: {e.Message}");
        }
    }

    private static async Task<bool> HasOtherWriterAsync(Services services, string name, CancellationToken cancellation)
    {
        try
        {
            await using var store = await services.CheckedStores.OpenAsync(name, writable: false, cancellation);
            return await StoreWriter.IsOthersAsync(services.State, store, cancellation);
        }
        catch (StoreException)
        {
            // The attempt to write the catalog reports it.
            return false;
        }
    }

    public static async Task<ExitCode> PurgeAsync(CommandCall call, CancellationToken cancellation)
    {
        var worst = ExitCode.Done;
        foreach (var run in await PlanPurgeAsync(call.Services, call.Path(), call.Has("dry-run"), cancellation))
        {
            await call.RowAsync(Rows.Of(run), RowJson.Default.RunRow, cancellation);
            await foreach (var outcome in call.Services.State.Runs.OutcomesAsync(run.Id, cancellation))
                await call.RowAsync(Rows.Of(run.Id, outcome.Operation), RowJson.Default.OperationRow, cancellation);
            worst = RunHandler.Worse(worst, Rows.Exit(run));
        }
        return worst;
    }

    /// <summary>Plans to remove a path from a destination, or from all destinations of a source and its trash.</summary>
    /// <returns>A run for each store that has records of the path, or cannot be used.</returns>
    public static async Task<IReadOnlyList<RunRecord>> PlanPurgeAsync(
        Services services,
        StorePath where,
        bool isDry,
        CancellationToken cancellation
    )
    {
        if (where.Path.IsRoot)
            throw new UsageException("purge: name a file or directory inside the store, not all of it");
        var runs = new List<RunRecord>();
        var targets = new PurgeTargets(
            services.Config,
            services.State,
            services.Names,
            services.CheckedStores,
            services.Time
        );
        foreach (var target in await targets.FindAsync(where, cancellation))
        {
            var (store, (named, path), isTrash) = target;
            var id = services.Ids.Next();
            try
            {
                if (target.Failure is { } failure)
                    throw failure;
                if (isTrash && (path.IsRoot || !await EditorOf(services).HasTrashAsync(store, cancellation)))
                    continue;
                if (path.IsRoot)
                    throw new StoreException(
                        store,
                        path,
                        StoreFault.Refused,
                        $"all of the source {named} is in that path; purge its entries, or delete this copy of it"
                            + (
                                named?.StartsWith('/') == true
                                    ? "; 'restic forget ID' removes a snapshot of restic"
                                    : ""
                            )
                    );
                Task<RunRecord?> PlanAsync(CancellationToken token) =>
                    EditorOf(services).PlanPurgeAsync(id, store, path, named, isDry, token);
                if (await services.Gate.ReserveAsync([store], PlanAsync, cancellation) is { } run)
                    runs.Add(run);
            }
            // The other destinations get their plans.
            catch (StoreException e)
            {
                var cause = await NoteAbsentAsync(services, store, path, isDry, cancellation) ?? e.Message;
                await AddFailedAsync(id, store, cause);
            }
        }
        return runs.Count > 0
            ? runs
            : throw new JobException(
                $"{where.Store}:{where.Path} is in no snapshot; see: holdfast ls {where.Store}:{where.Path.Parent} --deleted"
            );

        async Task AddFailedAsync(string id, string store, string cause)
        {
            var now = services.Time.GetUtcNow();
            runs.Add(
                new RunRecord
                {
                    Id = id,
                    Job = RecordEditor.Purge,
                    Kind = RecordEditor.Purge,
                    Destination = store,
                    Trigger = RunTrigger.Plan,
                    State = RunState.Failed,
                    Started = now,
                    Ended = now,
                    StoreAbsent = true,
                    Message = cause,
                }
            );
            await RunLifecycle.RecordAsync(services.State.Runs, runs[^1], cancellation);
        }
    }

    private static async Task<StoredSnapshot> FindHeldAsync(
        IStateDb state,
        string store,
        string name,
        CancellationToken cancellation
    )
    {
        await foreach (var one in await new SnapshotNames(state, store).ListAsync(cancellation))
        {
            if (
                name == Doubtful
                    ? one.Snapshot.MayLackPin
                    : await state.Catalogs.FindAsync(one.Copy.Pair, cancellation) is { InheritedAt: not null }
            )
                return one;
        }
        var cause = name == Doubtful ? "a damaged catalog" : "earlier rules";
        throw new JobException($"{store}: no versions are kept because of {cause}");
    }

    // Notes what a store that cannot be used still has. Returns that for a removable store without a disk, or null.
    private static async Task<string?> NoteAbsentAsync(
        Services services,
        string store,
        TreePath path,
        bool isDry,
        CancellationToken cancellation
    )
    {
        var disks = await services.State.Stores.DisksAsync(store, cancellation);
        if (disks.Count == 0)
            return null;
        var left = (await StoreDisks.WithPathAsync(services.State, disks, path, cancellation))
            .Select(disk => (path, disk))
            .ToList();
        if (!isDry && !path.IsRoot)
            await new PendingPurges(services.State, store, services.Time).UpdateAsync(left, cancellation);
        if (
            services.Config.FindStore(store) is not { Removable: true }
            || await services.FindConnectedAsync(store, cancellation) is not null
        )
            return null;
        return PendingPurges.Describe(left) ?? $"{store} is not connected; connect it and purge again";
    }

    private static RecordEditor EditorOf(Services services) => services.Runner.Editor;
}
