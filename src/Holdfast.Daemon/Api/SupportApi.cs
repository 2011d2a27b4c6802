using Holdfast.Daemon.Api.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>What somebody who shall help needs to see.</summary>
internal static class SupportApi
{
    /// <summary>Adds the routes.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts) =>
        api.MapGet("/support-bundle", async (CancellationToken cancellation) =>
            TypedResults.File(await new SupportBundle(parts.Services).MakeAsync(cancellation), "application/zip", $"holdfast-support-{parts.Services.Time.GetUtcNow():yyyyMMdd-HHmmss}.zip"))
            .Produces<string>(StatusCodes.Status200OK, "application/zip")
            .Describe(Role.Admin, "getSupportBundle", "A support bundle: status, checks, runs, events, settings and log, with the names of files, people and hosts replaced.");
}
