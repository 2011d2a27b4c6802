using Holdfast.Daemon.Api.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Holdfast.Daemon.Api;

/// <summary>What a route asks of whoever comes; a route that says nothing lets nobody in.</summary>
/// <param name="Role">The least role; null for none: everybody may.</param>
internal sealed record RequiredRole(Role? Role);

/// <summary>The audit log records each request to a route, though it changes nothing.</summary>
internal sealed record AuditedRoute;

/// <summary>Says which role a route requires.</summary>
internal static class RouteRoles
{
    /// <summary>The route is for those with a role, and those above.</summary>
    public static TBuilder RequireRole<TBuilder>(this TBuilder route, Role role) where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new RequiredRole(role));

    /// <summary>Gives a route the role it requires, and its operation id and summary in the OpenAPI description.</summary>
    public static RouteHandlerBuilder Describe(this RouteHandlerBuilder route, Role role, string name, string summary) =>
        route.RequireRole(role).WithName(name).WithSummary(summary);

    /// <summary>The route is for everybody: it tells nothing that is not public, or asks for a proof of its own.</summary>
    public static TBuilder AllowAnyone<TBuilder>(this TBuilder route) where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new RequiredRole(null));
}
