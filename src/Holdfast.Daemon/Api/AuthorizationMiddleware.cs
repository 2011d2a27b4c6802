using Holdfast.Daemon.Api.Accounts;
using Holdfast.Engine.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Lets through to a route who has the role it needs, and notes what was changed by whom.</summary>
internal sealed class AuthorizationMiddleware(ApiContext parts)
{
    private const string Key = "principal";
    private const string Detail = "detail";
    private const string LeftOut = "left out";
    private const int LongestDetail = 500;
    private const int LongestTarget = 200;

    // A name, a password and a code.
    private const long MaxAnonymous = 16 << 10;

    /// <summary>Who sent a request; null for nobody known.</summary>
    public static Principal? Of(HttpContext context) => context.Items[Key] as Principal;

    /// <summary>Says what else should stand in the audit log of this request.</summary>
    public static void SetDetail(HttpContext context, string detail) => context.Items[Detail] = Short(detail, LongestDetail);

    /// <summary>Says that this request changes nothing: it is not written down.</summary>
    public static void LeaveOut(HttpContext context) => context.Items[LeftOut] = true;

    /// <summary>Lets through or refuses.</summary>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint() is not RouteEndpoint route)
        {
            await next(context);
            return;
        }
        if (route.Metadata.GetMetadata<RequiredRole>() is not { } requiredRole) throw new ProblemDetailsException(StatusCodes.Status403Forbidden, "no role has access to this route");
        var who = await RequestFilter.WhoAsync(context, parts.Door);
        context.Items[Key] = who;
        var changes = (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method)) || route.Metadata.GetMetadata<AuditedRoute>() is not null;
        if (requiredRole.Role is null && context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size) size.MaxRequestBodySize = MaxAnonymous;
        var opened = who is { Role: Role.Limited } ? route.Metadata.GetMetadata<LimitedRoute>() : null;
        if (requiredRole.Role is { } role && !(who?.Role >= role) && opened is null)
        {
            // Whoever is not known is not written down: anybody could fill the log.
            if (changes && who is not null) await NoteAsync(context, route, who, $"{StatusCodes.Status403Forbidden}");
            await RefuseAsync(context, role, who);
            return;
        }
        if (!changes)
        {
            await HandleAsync();
            return;
        }
        try
        {
            await HandleAsync();
            await NoteAsync(context, route, who, $"{context.Response.StatusCode}");
            if (!context.Items.ContainsKey(LeftOut)) parts.Overview.Forget();
        }
        catch (ProblemDetailsException e) when (e.Status == StatusCodes.Status429TooManyRequests)
        {
            // What is turned away untried would fill the log for whoever tries on.
            throw;
        }
        catch (ProblemDetailsException e)
        {
            // Of whoever is not known only what counts their tries is written down.
            if (who is not null || context.Items.ContainsKey(Detail)) await NoteAsync(context, route, who, $"{e.Status}");
            throw;
        }
        catch (Exception e) when (e is not BadHttpRequestException)
        {
            await NoteAsync(context, route, who, "failed");
            throw;
        }

        Task HandleAsync()
        {
            if (opened is not null) LimitedAccess.Check(context, parts, opened, who!);
            return next(context);
        }
    }

    private static string Short(string text, int most) => text.Length > most ? $"{text[..most]}…" : text;

    private static Task RefuseAsync(HttpContext context, Role role, Principal? who)
    {
        if (who is not null) return Problems.WriteAsync(context, StatusCodes.Status403Forbidden, $"this requires the role {Roles.Word(role)}; {who.Name} has the role {Roles.Word(who.Role)}");
        context.Response.Headers.WWWAuthenticate = "Bearer";
        return Problems.WriteAsync(context, StatusCodes.Status401Unauthorized, "authentication required: sign in, or send an API token");
    }

    private ValueTask NoteAsync(HttpContext context, RouteEndpoint route, Principal? who, string outcome)
    {
        if (context.Items.ContainsKey(LeftOut)) return ValueTask.CompletedTask;
        var action = $"{context.Request.Method} {route.RoutePattern.RawText}";
        var target = Short(string.Join(' ', context.Request.RouteValues.Values), LongestTarget);
        var address = context.Connection.RemoteIpAddress?.ToString() ?? "socket";
        // Whoever hangs up at the right moment would else leave no trace.
        return parts.Services.State.Access.NoteAsync(new AuditRecord(0, parts.Services.Time.GetUtcNow(), who?.Who ?? "nobody", address, action, target, outcome, context.Items[Detail] as string), CancellationToken.None);
    }
}
