using System.Net;
using Holdfast.Adapters.SigningIn;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Jobs.Logging;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Signing in to stores of other people's servers from the dashboard.</summary>
internal sealed class ConnectApi(ApiContext parts)
{
    private const string Path = "/connect/google";

    // Registered with Google for clients of an earlier backup program.
    private const string OldPath = "/oauth2callback";

    public void Map(IEndpointRouteBuilder root, IEndpointRouteBuilder api)
    {
        api.MapPost("/stores/{name}/connect", BeginAsync)
            .Describe(
                Role.Admin,
                "connectStore",
                "Starts signing in to a store, and returns the address of the consent page."
            );
        api.MapPost("/stores/{name}/connect/finish", FinishAsync)
            .Describe(
                Role.Admin,
                "finishConnectingStore",
                "Completes signing in with the address the browser was redirected to, when that could not reach the daemon."
            );
        foreach (var (routes, path) in new[] { (api, Path), (root, OldPath) })
        {
            routes
                .MapGet(path, ReturnAsync)
                .AllowAnyone()
                .ExcludeFromDescription()
                .WithSummary("Redirect address after signing in; authenticated by its state parameter.");
        }
    }

    private async Task<ConnectBegun> BeginAsync(string name, HttpContext http, CancellationToken cancellation)
    {
        Check(name);
        // Pages of accounts bring a browser back to its own machine alone; where the dashboard is elsewhere, the person brings the address.
        var port = http.Connection.LocalPort is > 0 and var listens ? listens : 8080;
        var host = http.Request.Host.Host;
        var isHere =
            http.Request.Scheme == "http"
            && (host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address)));
        var returns = FormattableString.Invariant(
            $"http://127.0.0.1:{(isHere ? http.Request.Host.Port ?? port : 1)}/api/v1{Path}"
        );
        try
        {
            var begun = await parts.Services.SignIns.BeginAsync(name, returns, cancellation);
            return new ConnectBegun
            {
                Store = name,
                Address = begun.Address.ToString(),
                Returns = begun.Returns,
            };
        }
        catch (SignInException e)
        {
            throw ProblemDetailsException.Conflict(e.Message);
        }
    }

    private async Task<ConnectDone> FinishAsync(string name, ConnectReturn back, CancellationToken cancellation)
    {
        Check(name);
        try
        {
            var store = await parts.Services.SignIns.FinishAsync(back.Address, cancellation);
            parts.Services.Log.Info("login", "signed in to a store", ("store", store));
            return new ConnectDone { Store = store };
        }
        catch (SignInException e)
        {
            throw ProblemDetailsException.Conflict(e.Message);
        }
    }

    private async Task<IResult> ReturnAsync(string? state, string? code, string? error, CancellationToken cancellation)
    {
        try
        {
            var store = await parts.Services.SignIns.FinishAsync(state, code, error, cancellation);
            parts.Services.Log.Info("login", "signed in to a store", ("store", store));
            return Results.Text(
                $"Holdfast is connected to {store}. You can close this page.",
                "text/plain; charset=utf-8"
            );
        }
        catch (SignInException e)
        {
            return Results.Text(
                $"Holdfast is not connected: {e.Message}",
                "text/plain; charset=utf-8",
                statusCode: StatusCodes.Status400BadRequest
            );
        }
    }

    private void Check(string name)
    {
        if (parts.Services.Config.FindStore(name) is not { } store)
            throw ProblemDetailsException.NotFound("store not found");
        if (store.Drive is null)
            throw ProblemDetailsException.Conflict($"stores of kind {store.Kind} have no sign-in");
    }
}
