using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Restoring;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Lists a directory as it was at a time.</summary>
internal static class ListHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var where = call.Path();
        var isEmpty = true;
        await using var catalogs = await call.Services.CatalogsOfAsync(where.Store, cancellation);
        var state = catalogs?.State ?? call.Services.State;
        where = await SnapshotNames.ChooseAsync(state, call.Services.Names.Around(where), call.Option("at"), cancellation);
        var at = call.Option("at") is { } text ? await SnapshotsHandler.FindMomentAsync(call, state, where.Store, text, cancellation) : Moment.Latest;
        await using var returned = call.Option("at") is null ? call.Services.ReturnedTo(where.Store) : null;
        await foreach (var listed in new RecordedTree(state, where.Store, at, returned).ListAsync(where.Path, call.Has("deleted"), null, cancellation))
        {
            await call.RowAsync(Rows.Of(listed), RowJson.Default.EntryRow, cancellation);
            isEmpty = false;
        }
        // Copies of other nodes' data are stores of their own.
        var below = where.Path.IsRoot ? $"{where.Store}/" : $"{where.Store}/{where.Path}/";
        var copies = call.Services.Config.Stores.Select(store => store.Name).Where(name => name.StartsWith(below, StringComparison.Ordinal));
        foreach (var path in copies.Select(name => below + name[below.Length..].Split('/')[0]).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            await call.RowAsync(new EntryRow { Path = path[(where.Store.Length + 1)..], Kind = "directory", Copy = where.Store, Origin = "" }, RowJson.Default.EntryRow, cancellation);
            isEmpty = false;
        }
        if (!isEmpty) return ExitCode.Done;
        await call.Sink.OutputAsync($"{where.Store}:{where.Path}: no files recorded", cancellation);
        return ExitCode.Failed;
    }
}
