using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Lists what exists of a path: what is in each store now, and what the trashes keep.</summary>
internal static class VersionsHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var (where, rows) = (call.Path(), new List<CopyRow>());
        var kept = await FormerSources.NamesOfAsync(call.Services.Config, call.Services.State, where, cancellation);
        foreach (var name in call.Services.Names.Of(where).Concat(kept))
        {
            // The file itself is listed once.
            rows.AddRange((await ListAsync(call, name, cancellation)).Where(row => name == where || row.Store != name.Store));
        }
        foreach (var copy in ClusterHandler.FindOwnCopies(call, where.Store).Where(copy => call.Services.Config.FindStore(copy.Place.Name) is not null))
            rows.AddRange(await ListAsync(call, where with { Store = copy.Place.Name }, cancellation));
        var hasRepository = call.Services.Config.Stores.Any(store => store.Repository is not null);
        await using var catalogs = hasRepository ? await call.Services.CatalogsOfAsync(where.Store, cancellation) : null;
        var records = catalogs?.State ?? call.Services.State;
        var foreign = await ForeignNames.FindAsync(call.Services.Config, records, where, cancellation);
        foreach (var name in foreign.Select(one => one.Name).Distinct())
            rows.AddRange(await new CopyTable(name.Path).SavedAsync(records, name, null, cancellation).ToListAsync(cancellation));
        foreach (var row in rows) await call.RowAsync(row, RowJson.Default.CopyRow, cancellation);
        if (rows.Count > 0) return ExitCode.Done;
        where = SavedNames.InStore(where);
        if (!where.Path.IsRoot && await RemovedDirectoryHandler.FindCopyAsync(call.Services, where.Store, TreePath.FromBytes(where.Path.Top.ToArray()), cancellation) is { } removed)
        {
            await call.Sink.OutputAsync($"{removed.Directory} was removed as orphaned, and its copy is {removed.Stores[0]}:{removed.Copy}; 'holdfast restore' brings it back", cancellation);
            return ExitCode.Failed;
        }
        await call.Sink.OutputAsync($"{where.Store}:{where.Path}: no copies found", cancellation);
        return ExitCode.Failed;
    }

    private static async Task<List<CopyRow>> ListAsync(CommandCall call, StorePath where, CancellationToken cancellation)
    {
        var services = call.Services;
        var copies = new CopyTable(where.Path) { BackupArguments = call.Has("backup") ? call.Option("backup-arguments") : null };
        await using (var stores = new OpenStores(OpenAsync, services.State.Stores))
        {
            foreach (var store in Stores(services.Config, where.Store)) await copies.LookAsync(store, stores, cancellation);
        }
        await using var catalogs = await services.CatalogsOfAsync(where.Store, cancellation);
        var read = copies.Stores.Where(store => catalogs?.Stores.Contains(store) == true).ToArray();
        var kept = await new SavedVersions(services.State, where)
            .ListTrashedAsync([.. copies.Stores.Except(read, StringComparer.Ordinal)], cancellation);
        if (catalogs is not null) kept.AddRange(await new SavedVersions(catalogs.State, where).ListTrashedAsync(read, cancellation));
        var isSource = new CopyFinder(services.Config, services.State).IsSource(where.Store);
        var isLost = isSource && copies.Rows.Any(row => row.Store == where.Store && row.State == "absent");
        var rows = copies.Rows.Where(row => row.State != "absent").ToList();
        rows.AddRange(await copies.KeptAsync(
            kept, store => read.Contains(store) ? catalogs!.State : services.State, isLost ? where.Store : null, cancellation));
        await foreach (var row in copies.SavedAsync(catalogs?.State ?? services.State, call.Recorded(where), isLost ? where.Store : null, cancellation))
            rows.Add(row);
        var absent = await services.AbsentDisksAsync(where.Store, cancellation);
        rows.AddRange((await StoreDisks.WithPathAsync(services.State, absent, where.Path, cancellation)).Select(disk =>
            copies.Unknown(disk.Store.Name, $"copies are on {AbsentSnapshots.Describe(disk)}")));
        return rows;

        async ValueTask<IStore> OpenAsync(string name, bool writable, CancellationToken token) =>
            NestedDeltas.AddTo(await services.OpenAsync(name, writable, token), services.Config, services.Stores);
    }

    // The store itself, where jobs copy from it to, and where they copy to it from.
    private static IEnumerable<string> Stores(HoldfastConfig config, string store) =>
        config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && (job.From == store || job.To.Contains(store)))
            .SelectMany(job => job.From == store ? job.To : [job.From!]).Prepend(store).Distinct(StringComparer.Ordinal);
}
