using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Signing in and out, and the first account of all.</summary>
internal static class SessionApi
{
    /// <summary>Adds the routes.</summary>
    public static void Map(IEndpointRouteBuilder api, ApiContext parts)
    {
        api.MapPost("/session", (HttpContext context, SignIn signIn, CancellationToken cancellation) => SignInAsync(context, parts, signIn, cancellation)).AllowAnyone()
            .WithName("signIn").WithSummary("Signs in and sets the session cookie.");
        api.MapGet("/session", (HttpContext context) => Of(AuthorizationMiddleware.Of(context)!)).OpenForOwnAccount()
            .Describe(Role.Viewer, "getSession", "The account that is signed in.");
        api.MapDelete("/session", (HttpContext context, CancellationToken cancellation) => SignOutAsync(context, parts, cancellation))
            .OpenForOwnAccount()
            .Describe(Role.Viewer, "signOut", "Signs out.");
        api.MapGet("/setup", (CancellationToken cancellation) => SetupStateAsync(parts, cancellation)).AllowAnyone()
            .WithName("getSetup").WithSummary("Whether the first account has yet to be created.");
        api.MapPost("/setup", (HttpContext context, Setup setup, CancellationToken cancellation) => SetUpAsync(context, parts, setup, cancellation)).AllowAnyone()
            .WithName("createFirstAccount").WithSummary("Creates the first account, an admin, and signs in; only from this machine, and only while no account exists.");
    }

    private static Task<Identity> SignInAsync(HttpContext context, ApiContext parts, SignIn signIn, CancellationToken cancellation) =>
        SignInAsync(context, parts, signIn, RequestFilter.Cookie, cancellation);

    /// <summary>Signs somebody in, and answers with a cookie of this name.</summary>
    /// <exception cref="ProblemDetailsException">The name or the password is wrong, or too many tries were.</exception>
    public static async Task<Identity> SignInAsync(HttpContext context, ApiContext parts, SignIn signIn, string cookie, CancellationToken cancellation)
    {
        var address = context.Connection.RemoteIpAddress?.ToString() ?? "socket";
        AuthorizationMiddleware.SetDetail(context, $"as {Shown(signIn.Username)}");
        var result = await parts.Door.SignInAsync(signIn.Username, signIn.Password, address, cancellation);
        if (result.Wait > TimeSpan.Zero) throw new ProblemDetailsException(StatusCodes.Status429TooManyRequests, "too many failed attempts; try again later") { RetryAfter = result.Wait };
        if (result.Principal is not { } principal) throw new ProblemDetailsException(StatusCodes.Status401Unauthorized, "wrong name or password");
        context.Response.Cookies.Append(cookie, result.Secret!, Cookie(context, Authenticator.Longest));
        return Of(principal);
    }

    private static async Task<NoContent> SignOutAsync(HttpContext context, ApiContext parts, CancellationToken cancellation)
    {
        foreach (var secret in RequestFilter.SessionSecrets(context.Request)) await parts.Door.SignOutAsync(secret, cancellation);
        context.Response.Cookies.Delete(RequestFilter.Cookie, Cookie(context, null));
        return TypedResults.NoContent();
    }

    private static async Task<SetupState> SetupStateAsync(ApiContext parts, CancellationToken cancellation) => new() { Needed = (await parts.Services.State.Access.UsersAsync(cancellation)).Count == 0 };

    private static async Task<Identity> SetUpAsync(HttpContext context, ApiContext parts, Setup setup, CancellationToken cancellation)
    {
        if (context.Connection.RemoteIpAddress is { } address && !System.Net.IPAddress.IsLoopback(address)) throw new ProblemDetailsException(StatusCodes.Status403Forbidden, "create the first account on the machine that runs the daemon");
        if (!(await SetupStateAsync(parts, cancellation)).Needed) throw ProblemDetailsException.Conflict("an account already exists");
        if (!parts.SetupCode.IsTyped(setup.Code)) throw new ProblemDetailsException(StatusCodes.Status403Forbidden, "wrong setup code; show it with 'holdfast user setup'");
        await parts.Services.Accounts.AddAsync(setup.Username, Roles.Word(Role.Admin), setup.Password, default, cancellation, onlyFirst: true);
        parts.SetupCode.Forget();
        return await SignInAsync(context, parts, new SignIn { Username = setup.Username, Password = setup.Password }, cancellation);
    }

    private static Identity Of(Principal who) => new() { Name = who.Name, Role = Roles.Word(who.Role), Kind = who.IsToken ? "token" : who.IsLocal ? "local" : "user" };

    private static CookieOptions Cookie(HttpContext context, TimeSpan? age) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = RequestFilter.IsHttps(context.Request), Path = "/", MaxAge = age };

    private static string Shown(string name) => name.Length > UserNames.Longest ? "(invalid name)" : name;
}
