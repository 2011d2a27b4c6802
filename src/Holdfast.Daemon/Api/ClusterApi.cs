using Holdfast.Daemon.Api.Accounts;
using Holdfast.Engine.Cluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The cluster that this machine belongs to.</summary>
internal static class ClusterApi
{
    /// <summary>Adds the route.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts) =>
        api.MapGet("/cluster", async (CancellationToken cancellation) =>
        {
            try { return await parts.Services.ReadClusterAsync(cancellation); }
            catch (RegistryException e) { throw new ProblemDetailsException(StatusCodes.Status503ServiceUnavailable, e.Message); }
        })
            .Describe(Role.Viewer, "getCluster", "Nodes of the cluster, what they share, how safe it is, and jobs for it. Only coordinators know how safe data is.");
}
