using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Restoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Holdfast.Daemon.Api;

/// <summary>Opens a route to limited accounts. Their role is below all others, so each route without this is closed.</summary>
/// <param name="Parameters">
/// The query parameters that they may send besides a path, which must be in one of their directories. Null if the
/// route has no query, and its handler deals only with what belongs to the account.
/// </param>
internal sealed record LimitedRoute(IReadOnlyList<string>? Parameters);

/// <summary>Keeps limited accounts in their directories.</summary>
internal static class LimitedAccess
{
    private static readonly string[] PathParameters = ["store", "path", "path_b64"];

    /// <summary>
    /// The route tells only about the path in its query and what is below it, and only what the result of
    /// <see cref="Of"/> allows. A parameter that is added to the route later is refused until it is listed here.
    /// </summary>
    public static RouteHandlerBuilder OpenInOwnDirectories(
        this RouteHandlerBuilder route,
        params string[] parameters
    ) => route.WithMetadata(new LimitedRoute(parameters));

    /// <summary>The route deals only with what belongs to the account that asks.</summary>
    public static RouteHandlerBuilder OpenForOwnAccount(this RouteHandlerBuilder route) =>
        route.WithMetadata(new LimitedRoute(null));

    /// <summary>What the request may read; null if its account is not limited.</summary>
    public static ReadLimit? Of(HttpContext context) =>
        AuthorizationMiddleware.Of(context) is { Role: Role.Limited }
            ? context.Features.Get<ReadLimit>() ?? throw Refusal()
            : null;

    /// <summary>Checks a request of a limited account before its handler runs.</summary>
    /// <exception cref="ProblemDetailsException">It is refused.</exception>
    public static void Check(HttpContext context, ApiContext parts, LimitedRoute route, Principal who)
    {
        var query = context.Request.Query;
        var allowed = route.Parameters?.Concat(PathParameters) ?? [];
        if (query.Any(one => one.Value.Count != 1 || !allowed.Contains(one.Key, StringComparer.Ordinal)))
            throw Refusal();
        if (route.Parameters is not null)
            context.Features.Set(Find(parts, who, query["store"], query["path"], query["path_b64"]).Limit);
    }

    /// <summary>Finds the directory of an account that a path is in.</summary>
    /// <exception cref="ProblemDetailsException">There is none. It does not tell whether the store or the path exists.</exception>
    public static (StorePath Where, ReadLimit Limit) Find(
        ApiContext parts,
        Principal who,
        string? store,
        string? path,
        string? bytes
    )
    {
        var own = who.Directories.Where(directory => directory.Store == store).ToList();
        if (own.Count == 0 || parts.Services.Config.FindStore(store!) is not { } source)
            throw Refusal();
        var where = FilesApi.Find(parts, path ?? ".", bytes, store!);
        var paths = new StorePaths(parts.Services.Config, parts.Services.Paths);
        var limits =
            from one in own
            let saved = paths.AsSaved(new(one.Store, one.Path))
            select new ReadLimit(one, saved, source.IsLocal)
            {
                Created = who.Created,
                Names = parts.Services.Names.InAllJobs(saved),
            };
        var limit = limits.Where(one => one.Contains(where.Path)).MaxBy(one => one.Saved.Path.Depth);
        return (where, limit ?? throw Refusal());
    }

    private static ProblemDetailsException Refusal() =>
        new(StatusCodes.Status403Forbidden, "this account can only see and restore files in its own directories");
}
