using System.Globalization;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Reads the request of a <c>restore</c> command, and chooses how to serve it.</summary>
internal static class RestoreHandler
{
    private const string WithoutCatalog =
        "This backup has no intact catalog, so all its files are restored as they are, unchecked. "
        + "If the backup is in a directory or prefix below, add that to --backup. For a directory inside a backup, "
        + $"or a removed one such as {RemovedCopies.Prefix}TIME/NAME, name the top of the backup and the path in it: --backup LOCATION PATH";

    private const int DefaultDays = 7;
    private static readonly string[] Tiers = ["bulk", "standard", "expedited"];

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var services = call.Services;
        var (request, from) = await WithMomentAsync(call, InOwnCopy(call, Request(call)), cancellation);
        if (call.Has("in-place")) return await RestoreInPlaceHandler.RunAsync(call, request, cancellation);
        if (call.Option("to") is { } target && services.Config.FindStore(target) is { Dumps: not null })
            return await LoadHandler.RunAsync(call, request with { Store = from ?? request.Store }, target, cancellation);
        if (call.Has("backup") && call.Option("to") is not ['/', ..])
            throw new UsageException("restore: --backup requires a directory to restore to, with a slash in its name, such as: --to ./back");
        if (call.Option("to") is [not '/', ..] name && !name.Contains(':', StringComparison.Ordinal) && services.Config.FindStore(name) is null)
            throw new UsageException($"restore: there is no store '{name}' in {services.Config.File}; for a directory, write: --to ./{name}");
        if (IsContentOnly(call, request)) request = request with { Top = request.Path };
        return request.Store is null ? await RestoreAsync(call, request, from, call.Option("to"), cancellation)
            : await NestedSources.RestoreAsync(call, request, from, cancellation);
    }

    /// <summary>Restores a path from a named copy or the best one, to its place or to another.</summary>
    public static async Task<ExitCode> RestoreAsync(CommandCall call, RestoreRequest request, string? from, string? to, CancellationToken cancellation)
    {
        var services = call.Services;
        await using var lost = to is null && request.Store is { } where ? await services.CreateLostAsync(where, cancellation) : null;
        if (lost is not null) request = request with { IsNewPlace = true };
        if (request.InOwnStore() is { Store: { } holder } inStore && await FindRemovedAsync(call, holder, inStore, from, cancellation) is { } removed
            && (from is not null || await RemovedDirectoryHandler.HadAsync(services, inStore, removed, cancellation)))
            return await RemovedDirectoryHandler.RunAsync(call, inStore, from is null ? removed : removed with { Stores = [from] }, cancellation);
        if (from is not null)
        {
            if (request.Store is null) throw new UsageException("restore: --from requires a path; it cannot be combined with --run");
            if (call.Services.Config.FindStore(from) is null) throw new UsageException($"restore: --from: unknown store '{from}'");
            var (finder, own) = (new CopyFinder(services.Config, services.State), new StorePath(request.Store, request.Path));
            var name = services.Names.Around(own).FirstOrDefault(one => finder.Destinations(one.Store).Contains(from), own);
            if (request.Moment is { Snapshot.Job: var job } moment && Series.IsOfOtherProgram(job))
            {
                await using var catalogs = await services.CatalogsOfAsync(from, cancellation);
                name = (await ForeignNames.FindAtAsync(services.Config, catalogs?.State ?? services.State, from, own, moment, cancellation))?.Name ?? name;
            }
            var copy = new FoundCopy(from, request.At) { Name = name };
            if (to is null) return await CopyChoice.ToOriginAsync(call, request, [name == own ? copy with { Name = null } : copy], cancellation);
            request = copy.Serve(request);
        }
        if (to is not null) return await CopyChoice.ElsewhereAsync(call, request, to, cancellation);
        if (request.Store is { } origin && await CopyChoice.FindAsync(call, request, origin, cancellation) is { Count: > 0 } copies) return await CopyChoice.ToOriginAsync(call, request, copies, cancellation);
        if (request.IsExact) throw new UsageException("restore: --exact requires the path of a source, or --to");
        if (request.Updates) throw new UsageException("restore: --update requires the path of a source, or --to");
        try { return await FromTrashAsync(call, request, cancellation); }
        catch (RestoreException) when (request.Store is { } source && new CopyFinder(services.Config, services.State).IsSource(source))
        {
            var saved = new CopyTable(request.Path).SavedAsync(services.State, new StorePath(source, request.Path), source, cancellation);
            if (await saved.FirstOrDefaultAsync(cancellation) is not { } version) throw;
            throw new RestoreException($"{source}:{request.Path}: no copy has this name, but the file is {version.Message}");
        }
    }

    // A share that no backup saves has its history in the copies that this node holds of it.
    private static RestoreRequest InOwnCopy(CommandCall call, RestoreRequest request) =>
        request.Store is { } store && call.Has("at") && call.Has("to") && !call.Has("from")
        && !call.Services.Config.Jobs.Any(job => job.KindInfo.Effect == JobEffect.CopiesFiles && (job.From == store || job.To.Contains(store)))
        && ClusterHandler.FindOwnCopies(call, store).FirstOrDefault(copy => call.Services.Config.FindStore(copy.Place.Name) is not null) is { } own
            ? request with { Store = own.Place.Name } : request;

    // A restore to another place also works without the store, and reports itself that it is not there.
    private static async Task<RemovedDirectory?> FindRemovedAsync(CommandCall call, string store, RestoreRequest request, string? from, CancellationToken cancellation)
    {
        // A store to which another job saves the directory is named for that job's copy.
        if (from is not null && (new CopyFinder(call.Services.Config, call.Services.State).Destinations(store).Contains(from)
            || !RemovedCopies.StoresOf(call.Services.Config, store).Contains(from))) return null;
        try { return await RemovedDirectoryHandler.FindAsync(call.Services, store, request.Path, request.At, cancellation); }
        catch (StoreException) when (call.Option("to") is not null)
        {
            return request is { At: null, Path.IsRoot: false } ? await RemovedDirectoryHandler.FindCopyAsync(call.Services, store, TreePath.FromBytes(request.Path.Top.ToArray()), cancellation) : null;
        }
    }

    // One of several sources by its own name, or DIRECTORY/.
    private static bool IsContentOnly(CommandCall call, RestoreRequest request) =>
        request is { Path.IsRoot: false, Store: { } store } && call.Option("to") is not null
        && ((SourceList.Is(store) && request.Path.Depth == 1)
            || (call.Request.Args is [var text, ..] && text.EndsWith("/.", StringComparison.Ordinal)));

    /// <summary>Restores from the trash of the store itself.</summary>
    public static async Task<ExitCode> FromTrashAsync(CommandCall call, RestoreRequest request, CancellationToken cancellation)
    {
        var (services, trashRestore) = (call.Services, call.Services.TrashRestore);
        if (call.Has("dry-run")) return await ShowPlanAsync(call, trashRestore, request, cancellation);
        var store = request.Store ?? (await services.State.Runs.FindAsync(request.Run!, cancellation))?.Destination;
        var result = await services.Gate.ReserveAsync(store is null ? [] : [store], async token =>
        {
            ProgressReporter? reporter = null;
            try { return await trashRestore.RunAsync(request, (run, progress) => reporter = new ProgressReporter(call.Sink, services.Time, run, progress), token); }
            finally { reporter?.Dispose(); }
        }, cancellation);
        RunLog.Write(services.Log, result.Run);
        services.Events.Publish(RunEvents.Restored(result.Run));
        await call.RowAsync(Rows.Of(result.Run), RowJson.Default.RunRow, cancellation);
        await foreach (var outcome in services.State.Runs.OutcomesAsync(result.Run.Id, cancellation))
            await call.RowAsync(Rows.Of(result.Run.Id, outcome.Operation, outcome), RowJson.Default.OperationRow, cancellation);
        foreach (var hint in result.Hint?.Split('\n') ?? []) await call.Sink.OutputAsync(hint, cancellation);
        return Rows.Exit(result.Run);
    }

    private static async Task<ExitCode> ShowPlanAsync(CommandCall call, TrashRestore trashRestore, RestoreRequest request, CancellationToken cancellation)
    {
        await foreach (var step in trashRestore.PlanAsync(request, cancellation))
            await call.RowAsync(Rows.Of("", step.Operation) with { Message = step.Refusal }, RowJson.Default.OperationRow, cancellation);
        return ExitCode.Done;
    }

    /// <summary>Adds the moment that is wanted.</summary>
    /// <returns>The request, and the store that was chosen by its name or by one of its snapshots.</returns>
    private static async Task<(RestoreRequest Request, string? From)> WithMomentAsync(CommandCall call, RestoreRequest request, CancellationToken cancellation)
    {
        var (text, from) = (call.Option("at"), call.Option("from"));
        if (call.Has("everything") && (text is not null || request.IsExact)) throw new UsageException("restore: --everything cannot be combined with --at or --exact");
        if (request.Updates && call.Has("everything"))
            throw new UsageException("restore: --update cannot be combined with --everything");
        request = request with { WithDeleted = call.Has("everything") };
        if (request.Updates) text ??= SnapshotNames.Last;
        if (text is not null && !SnapshotNames.IsName(text)) return (request with { At = SnapshotNames.ParseTime(text) }, from);
        if (request.Store is null || (text is null && !request.IsExact && (!call.Has("backup") || call.Has("everything")))) return (request, from);
        var store = from ?? request.Store;
        await using var catalogs = await call.Services.CatalogsOfAsync(store, cancellation);
        var sources = call.Services.Names.Around(new StorePath(store, request.Path)).Select(name => name.Store).ToList();
        var names = new SnapshotNames(catalogs?.State ?? call.Services.State, store) { Others = sources };
        // The last snapshot is one of restic only until a job has made one.
        var foreign = text is null or SnapshotNames.Last && await (await names.ListAsync(cancellation)).AnyAsync(cancellation) ? []
            : await ForeignNames.FindAsync(call.Services.Config, catalogs?.State ?? call.Services.State, new StorePath(request.Store, request.Path), cancellation);
        sources.AddRange(foreign.Where(_ => from is null).Select(one => one.Name.Store));
        if (text is null && !request.IsExact && await (await names.ListAsync(cancellation)).FirstOrDefaultAsync(cancellation) is not { Snapshot.IsDoubtful: false })
        {
            // Each copy of a removed directory has a catalog of its own.
            if (call.LacksRecords || !RemovedCopies.Contains(request.Path)) await call.Sink.ErrorAsync(WithoutCatalog, cancellation);
            return (request, from);
        }
        var found = await names.FindAsync(text ?? SnapshotNames.Last, cancellation);
        if (foreign.Exists(one => one.Name.Store == found.Copy.Source))
            await ForeignNames.FindInAsync(call.Services.Config, catalogs?.State ?? call.Services.State, found, new StorePath(request.Store, request.Path), cancellation);
        // Of several backups, the one at hand may be months old.
        if (call.Has("backup") && text is null or SnapshotNames.Last && !found.Copy.IsSeries)
            await call.Sink.OutputAsync($"The last snapshot of this backup is of {found.Snapshot.Time:yyyy-MM-dd HH:mm:ss zzz}", cancellation);
        if (text is null && request is { IsExact: false, Path.IsRoot: true }
            && await (catalogs?.State ?? call.Services.State).Baselines.GoneAsync(found.Copy.Pair, DateTimeOffset.FromUnixTimeSeconds(1), cancellation) is { } gone)
            await call.Sink.OutputAsync($"The backup also has {HumanFormat.Of(gone.Files, "file")} that {(found.Copy.IsOfOtherProgram ? "its last snapshot lacks" : "had been deleted in the source")}. To restore those too, add: --everything", cancellation);
        // The copies of a source are tried in their usual order, unless a snapshot of one of them was named.
        var isLatest = text is null or SnapshotNames.Last;
        var isNamed = found.Copy.Destination != store && !isLatest;
        return (request.Of(found.Moment) with { WantsLatest = isLatest }, isNamed ? found.Copy.Destination : from);
    }

    private static RestoreRequest Request(CommandCall call)
    {
        var empty = new RestoreRequest
        {
            Force = call.Has("force") || call.Has("exact"),
            IsExact = call.Has("exact"),
            NumericOwners = call.Has("numeric-owners"),
            TrustsBackup = call.Has("trust-backup"),
            IsOfBackup = call.Has("backup") && call.Services.Gate.Daemon is null,
            BackupArguments = call.Option("backup-arguments"),
            Retrieval = Retrieval(call),
        };
        // Through the daemon, a client would get root's rights by a catalog that it has written.
        if (empty is { TrustsBackup: true, IsOfBackup: false })
            throw new UsageException("restore: --trust-backup requires --backup");
        if (call.Has("update") && (empty.Force || call.Option("run") is not null))
            throw new UsageException("restore: --update cannot be combined with --force, --exact or --run");
        if (call.Has("salvage") && call.Option("run") is not null)
            throw new UsageException("restore: --salvage requires a path; it cannot be combined with --run");
        if (call.Option("run") is { } run) return empty with { Run = run };
        var where = call.Path();
        return empty with { Origin = call.Recorded(where).Store, Store = where.Store, Path = where.Path, Updates = call.Has("update"), MaySalvage = call.Has("salvage") };
    }

    private static Retrieval? Retrieval(CommandCall call)
    {
        var days = DefaultDays;
        if (call.Option("retrieve-days") is { } text && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out days) && days > 0))
            throw new UsageException($"restore: --retrieve-days: expected a number of days, got '{text}'");
        if (call.Option("retrieve") is not { } tier) return null;
        return new Retrieval(Tiers.FirstOrDefault(known => known.Equals(tier, StringComparison.OrdinalIgnoreCase))
            ?? throw new UsageException($"restore: --retrieve: expected {string.Join(", ", Tiers)}, got '{tier}'"), days);
    }
}
