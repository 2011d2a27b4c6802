using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Formatting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The commands of the command line, from this machine and from elsewhere, for whoever has the role.</summary>
internal sealed class CommandsApi(ApiContext parts)
{
    public void Map(IEndpointRouteBuilder api)
    {
        api.MapPost("/commands", CarryOutAsync)
            .Produces<ControlEvent>(StatusCodes.Status200OK, "application/x-ndjson")
            .Describe(
                Role.Viewer,
                "runCommand",
                "Runs a command of the command line and streams its output; the last line has the exit code. Closing the connection cancels the command, and so does deleting the resource in Location."
            );
        api.MapDelete("/commands/{id}", Cancel)
            .Describe(
                Role.Viewer,
                "cancelCommand",
                "Cancels a running command; its caller still receives the last line."
            );
    }

    private NoContent Cancel(HttpContext context, string id)
    {
        // How the command ended is noted with the command.
        AuthorizationMiddleware.LeaveOut(context);
        return parts.Commands.Cancel(id, AuthorizationMiddleware.Of(context)!)
            ? TypedResults.NoContent()
            : throw ProblemDetailsException.NotFound("no running command of yours has this id");
    }

    private async Task CarryOutAsync(HttpContext context, ControlRequest request, CancellationToken cancellation)
    {
        if (request.Version != ControlProtocol.Version)
            throw ProblemDetailsException.Wrong(
                $"the daemon uses version {ControlProtocol.Version} of the protocol, the client version {request.Version}; use the same release of both"
            );
        var who = AuthorizationMiddleware.Of(context)!;
        // An unknown command is refused by the handler.
        var command = CommandTable.Find(request.Command);
        var needed = command?.Role ?? Role.Viewer;
        if (who.Role < needed)
            throw new ProblemDetailsException(
                StatusCodes.Status403Forbidden,
                $"this command requires the role {Roles.Word(needed)}"
            );
        AuthorizationMiddleware.SetDetail(context, string.Join(' ', request.Args.Prepend(request.Command)));
        if (needed == Role.Viewer)
            AuthorizationMiddleware.LeaveOut(context);
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        context.Response.ContentType = "application/x-ndjson";
        context.Response.Headers[ControlProtocol.BuildHeader] = ProgramVersion.Build;
        // Only for callers of this machine: others could guess settings until one agrees.
        var isFirst = parts.Reloader.IsGettingFirst();
        var difference =
            !isFirst && who.IsLocal && command is { MakesRuns: true }
                ? parts.Reloader.File.CallerSettings(parts.Services.Config).Difference(request.Options)
                : null;
        var hasNewFilters = parts.Reloader.FollowFilters() is not null && parts.Reloader.UnderWay() == 0;
        var refusal = difference is null
            ? FindRefusal(isFirst || hasNewFilters, command is { MakesRuns: true })
            : End((int)ExitCode.Usage, difference);
        using var given = refusal is not null ? null : parts.Commands.TryBegin(who, command is { MakesRuns: true });
        if (given is not null)
            context.Response.Headers.Location = $"/api/v1/commands/{given.Id}";
        // Whoever gave it can ask it to end before it has anything to say.
        await context.Response.Body.FlushAsync(cancellation);
        using var outbox = new ClientOutbox(context.Response.Body, parts.Services.Time);
        var sending = outbox.SendAsync();
        outbox.Close(
            given is null
                ? refusal
                    ?? End(
                        ControlProtocol.BusyExit,
                        $"too many commands are running (limit {ActiveCommands.Maximum}); try again later"
                    )
                : await EndAsync(request, given, outbox, cancellation)
        );
        await sending;
    }

    private ControlEvent? FindRefusal(bool isOutdated, bool makesRuns) =>
        isOutdated || parts.Stopping.IsCancellationRequested
            ? (
                isOutdated || parts.Reloader.IsPending
                    ? Reloading()
                    : End(ControlProtocol.BusyExit, "the daemon is stopping")
            )
        : makesRuns && parts.Reloader.Refusal is { } held ? Reloading(held)
        : null;

    private static ControlEvent Reloading(string text = "the daemon is loading a new configuration; try again") =>
        End(ControlProtocol.BusyExit, text) with
        {
            Retry = true,
        };

    private async Task<ControlEvent> EndAsync(
        ControlRequest request,
        ActiveCommands.ActiveCommand given,
        ClientOutbox outbox,
        CancellationToken gone
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            gone,
            parts.Stopping.Token,
            outbox.Gone,
            given.Wish
        );
        try
        {
            return End(await parts.Handler.HandleAsync(Signed(request, given.Who), outbox, end.Token), null);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // A reload waits for commands that make runs, and cancels the others.
            if (parts.Stopping.IsCancellationRequested && parts.Reloader.IsPending && !given.MakesRuns)
                return Reloading();
            return parts.Stopping.IsCancellationRequested
                ? End(ControlProtocol.BusyExit, "the daemon is stopping; the command was cancelled")
                : End(ControlProtocol.CancelledExit, "cancelled");
        }
        catch (Exception e)
        {
            parts.Services.Log.Error(
                "api",
                "a command failed",
                ("command", request.Command),
                ("error", ErrorText.Of(e)),
                ("kind", e.GetType().Name)
            );
            return End(
                ControlProtocol.SoftwareExit,
                given.Who.IsLocal ? ErrorText.Of(e) : "the command failed; see the daemon's log"
            );
        }
    }

    // Whoever comes over the network does not say who they are: that is known.
    private static ControlRequest Signed(ControlRequest request, Principal who) =>
        who.IsLocal || request.Command != CommandNames.MarkFinding
            ? request
            : request with
            {
                Options = new Dictionary<string, string>(request.Options) { ["by"] = who.Who },
            };

    private static ControlEvent End(int exitCode, string? text) =>
        new()
        {
            Kind = ControlEvent.End,
            ExitCode = exitCode,
            Text = text,
        };
}
