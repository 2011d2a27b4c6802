using Holdfast.Daemon.Api.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Users and environments.</summary>
internal static class EnvironmentsApi
{
    /// <summary>Adds the route.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts) =>
        api.MapGet("/environments", (bool? deep, CancellationToken cancellation) => parts.Services.EnvironmentReader.ReadAsync(deep ?? false, cancellation))
            .Describe(Role.Viewer, "listEnvironments", "Users and environments, the directories that belong to them, and what environments cannot open. With deep, all files are looked at instead of the upper levels.");
}
