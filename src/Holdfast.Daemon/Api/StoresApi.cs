using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Health;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Stores: where they are, how they stand, and whether they can be reached.</summary>
internal static class StoresApi
{
    /// <summary>Adds the routes.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts)
    {
        api.MapGet("/stores", (CancellationToken cancellation) => ListAsync(parts, cancellation)).RequireRole(Role.Viewer)
            .WithName("listStores").WithSummary("All stores, in the order of the configuration.");
        api.MapGet("/stores/{name}", async (string name, CancellationToken cancellation) => Detail(parts.Services.Config, Find(parts, name), (await parts.Overview.ReadAsync(cancellation)).Stores)).RequireRole(Role.Viewer)
            .WithName("getStore").WithSummary("One store.");
        api.MapPost("/stores/{name}/test", (string name, CancellationToken cancellation) => TestAsync(parts, Find(parts, name), cancellation)).RequireRole(Role.Operator)
            .WithName("testStore").WithSummary("Tests a store, as the command stores test does: connection, read access and capabilities. If a job writes to the store, write access is tested in a temporary directory.");
        api.MapGet("/stores/{name}/folders", (string name, string? path, CancellationToken cancellation) => FolderLister.ListAsync(parts.Services, Find(parts, name).Name, path ?? "", cancellation)).RequireRole(Role.Admin)
            .WithName("listFolders").WithSummary("The folders in a folder of a store as they are now, for choosing what a job copies. Paths begin at the root of the store.");
        api.MapPost("/stores/{name}/take-over", (string name, CancellationToken cancellation) =>
                new TakeOver(parts.Services.State, parts.Services.OpenAsync, parts.Services.Log).RunAsync(Find(parts, name).Name, isDry: false, cancellation)).RequireRole(Role.Operator)
            .WithName("takeOverStore").WithSummary("Takes over a store that another installation changed last; the other one is refused from the next run on.");
    }

    private static StoreConfig Find(ApiContext parts, string name) => parts.Services.Config.FindStore(name) ?? throw ProblemDetailsException.NotFound("store not found");

    private static async Task<Listing<StoreDetail>> ListAsync(ApiContext parts, CancellationToken cancellation)
    {
        var rows = (await parts.Overview.ReadAsync(cancellation)).Stores;
        return new Listing<StoreDetail> { Items = [.. parts.Services.Config.Stores.Select(store => Detail(parts.Services.Config, store, rows))] };
    }

    private static StoreDetail Detail(HoldfastConfig config, StoreConfig store, IReadOnlyList<StoreRow> rows)
    {
        var row = rows.FirstOrDefault(one => one.Name == store.Name);
        var writers = config.Jobs.Where(job => job.WritesDestinations && job.To.Contains(store.Name)).ToArray();
        return new StoreDetail
        {
            Name = store.Name,
            Kind = store.Kind,
            Location = store.Location,
            State = row?.State ?? "failing",
            Message = row?.Message,
            FreeBytes = row?.FreeBytes,
            SizeBytes = row?.SizeBytes,
            MinFreePercent = writers.Length == 0 ? null : writers.Max(job => job.Guards.MinFreePercent),
            Removable = store.Removable,
            ReadBy = [.. config.Jobs.Where(job => job.From == store.Name).Select(job => job.Name)],
            ChangedBy = [.. config.Jobs.Where(job => JobRequests.DestinationsOf(job).Contains(store.Name)).Select(job => job.Name)],
        };
    }

    private static async Task<StoreTest> TestAsync(ApiContext parts, StoreConfig store, CancellationToken cancellation)
    {
        var services = parts.Services;
        var began = services.Time.GetTimestamp();
        var checks = new List<CheckRow>();
        await foreach (var check in new StoreTester(services.Config, services.State, services.Stores.OpenAnewAsync).TestAsync(store.Name, cancellation)) checks.Add(check);
        return new StoreTest
        {
            Store = store.Name,
            Reached = checks.TrueForAll(check => check is not { Check: "reach", Result: "error" }),
            Message = checks[0].Message,
            Checks = checks,
            Seconds = Math.Round(services.Time.GetElapsedTime(began).TotalSeconds, 3),
        };
    }
}
