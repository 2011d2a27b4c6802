using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Restoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The snapshots of stores, and their differences.</summary>
internal static class SnapshotsApi
{
    /// <summary>Adds the routes.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts)
    {
        api.MapGet(
                "/snapshots",
                (string store, string? after, int? limit, CancellationToken cancellation) =>
                    ListAsync(parts, FilesApi.Find(parts, ".", null, store).Store, after, limit, cancellation)
            )
            .RequireRole(Role.Viewer)
            .WithName("listSnapshots")
            .WithSummary("The snapshots in a store, or those of a source in all its destinations, newest first.");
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
                ) =>
                    DiffAsync(
                        parts,
                        FilesApi.Find(parts, path ?? ".", path_b64, store),
                        from,
                        to,
                        after,
                        limit,
                        cancellation
                    )
            )
            .RequireRole(Role.Viewer)
            .WithName("diffSnapshots")
            .WithSummary(
                "What was added, changed, renamed and removed below a path. from and to (default: last) are times, or numbers or run ids of snapshots."
            );
        api.MapPost(
                "/snapshots/pin",
                (SnapshotPin pin, CancellationToken cancellation) => PinAsync(parts, pin, cancellation)
            )
            .RequireRole(Role.Operator)
            .WithName("pinSnapshot")
            .WithSummary("Keeps all contents of a snapshot whatever the rules say; remove ends that.");
        api.MapPost(
                "/files/purge",
                (FilePurge purge, CancellationToken cancellation) => PurgeAsync(parts, purge, cancellation)
            )
            .RequireRole(Role.Admin)
            .WithName("purgeFile")
            .WithSummary(
                "Plans to remove a path from all snapshots: a run for each destination, which needs approval."
            );
    }

    private static async Task<SnapshotRow> PinAsync(
        ApiContext parts,
        SnapshotPin pin,
        CancellationToken cancellation
    ) =>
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

    private static async Task<Listing<RunRow>> PurgeAsync(
        ApiContext parts,
        FilePurge purge,
        CancellationToken cancellation
    )
    {
        var where = FilesApi.Find(parts, purge.Path, purge.PathB64, purge.Store);
        var runs = await RecordHandler.PlanPurgeAsync(parts.Services, where, isDry: false, cancellation);
        return new Listing<RunRow> { Items = [.. runs.Select(Rows.Of)] };
    }

    private static async Task<Listing<SnapshotRow>> ListAsync(
        ApiContext parts,
        string store,
        string? after,
        int? limit,
        CancellationToken cancellation
    )
    {
        await using var records = await parts.Records.OpenAsync(store, cancellation);
        var all = await new SnapshotNames(records.State, store).ListAsync(cancellation);
        return await PageAsync(all.Select(SnapshotsHandler.Row), after, limit, cancellation);
    }

    private static async Task<Listing<DifferenceRow>> DiffAsync(
        ApiContext parts,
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
        return await PageAsync(all.Select(SnapshotsHandler.Row), after, limit, cancellation);
    }

    // The cursor is the number of rows before the page.
    private static async Task<Listing<T>> PageAsync<T>(
        IAsyncEnumerable<T> rows,
        string? after,
        int? limit,
        CancellationToken cancellation
    )
    {
        var (skipped, most) = ((int)Math.Min(Paging.Number(after) ?? 0, int.MaxValue), Paging.Limit(limit));
        var read = await rows.Skip(skipped).Take(most + 1).ToListAsync(cancellation);
        return Paging.Cut(read, most, row => row, _ => Paging.Text((long)skipped + most));
    }
}
