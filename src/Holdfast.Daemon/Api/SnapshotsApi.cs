using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Restoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The snapshots of stores, and their differences.</summary>
internal sealed class SnapshotsApi(ApiContext parts)
{
    public void Map(IEndpointRouteBuilder api)
    {
        api.MapGet(
                "/snapshots",
                (string store, string? after, int? limit, CancellationToken cancellation) =>
                    ListAsync(FilesApi.Find(parts, ".", null, store).Store, after, limit, cancellation)
            )
            .Describe(
                Role.Viewer,
                "listSnapshots",
                "The snapshots in a store, or those of a source in all its destinations, newest first."
            );
        api.MapGet(
                "/files/diff",
                (
                    string? path,
                    string? path_b64,
                    string store,
                    string from,
                    string? to,
                    string? after,
                    int? limit,
                    CancellationToken cancellation
                ) => DiffAsync(FilesApi.Find(parts, path ?? ".", path_b64, store), from, to, after, limit, cancellation)
            )
            .Describe(
                Role.Viewer,
                "diffSnapshots",
                "What was added, changed, renamed and removed below a path. from and to (default: last) are times, or numbers or run ids of snapshots."
            );
        api.MapPost("/snapshots/pin", PinAsync)
            .Describe(
                Role.Operator,
                "pinSnapshot",
                "Keeps all contents of a snapshot whatever the rules say; remove ends that."
            );
        api.MapPost("/files/purge", PurgeAsync)
            .Describe(
                Role.Admin,
                "purgeFile",
                "Plans to remove a path from all snapshots: a run for each destination, which needs approval."
            );
    }

    private async Task<SnapshotRow> PinAsync(SnapshotPin pin, CancellationToken cancellation) =>
        (
            await RecordHandler.PinAsync(
                parts.Services,
                pin.Store,
                pin.Snapshot,
                !pin.Remove,
                isDry: false,
                cancellation
            )
        ).Row;

    private async Task<Listing<RunRow>> PurgeAsync(FilePurge purge, CancellationToken cancellation)
    {
        var where = FilesApi.Find(parts, purge.Path, purge.PathB64, purge.Store);
        var runs = await RecordHandler.PlanPurgeAsync(parts.Services, where, isDry: false, cancellation);
        return new Listing<RunRow> { Items = [.. runs.Select(Rows.Of)] };
    }

    private async Task<Listing<SnapshotRow>> ListAsync(
        string store,
        string? after,
        int? limit,
        CancellationToken cancellation
    )
    {
        await using var records = await parts.Records.OpenAsync(store, cancellation);
        var all = await new SnapshotNames(records.State, store).ListAsync(cancellation);
        return await Paging.SkipAsync(all.Select(SnapshotsHandler.Row), after, limit, cancellation);
    }

    private async Task<Listing<DifferenceRow>> DiffAsync(
        StorePath where,
        string from,
        string? to,
        string? after,
        int? limit,
        CancellationToken cancellation
    )
    {
        await using var records = await parts.Records.OpenAsync(where.Store, cancellation);
        var names = new SnapshotNames(records.State, where.Store);
        var (first, second) = (
            await names.ParseAsync(from, cancellation),
            await names.ParseAsync(to ?? SnapshotNames.Last, cancellation)
        );
        var all = SnapshotDiff.ReadAsync(records.State, where, first, second, cancellation);
        return await Paging.SkipAsync(all.Select(SnapshotsHandler.Row), after, limit, cancellation);
    }
}
