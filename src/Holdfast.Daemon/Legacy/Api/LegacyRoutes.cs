using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Formatting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Legacy.Api;

/// <summary>The short paths of older backup tools, so that their scripts go on working: they act on all jobs that move data, or on one.</summary>
internal static class LegacyRoutes
{
    /// <summary>Adds the routes.</summary>
    public static void Map(IEndpointRouteBuilder root, ApiContext parts)
    {
        var status = new SyncStatusReader(parts.Services, parts.Overview);
        root.MapPost("/api/login", (HttpContext context, SignIn signIn, CancellationToken cancellation) => SessionApi.SignInAsync(context, parts, signIn, RequestFilter.LegacyCookie, cancellation)).AllowAnyone()
            .WithSummary("Signs in and sets the session cookie.");
        root.MapGet("/api/status", (HttpContext context, CancellationToken cancellation) => StatusAsync(context, status, cancellation)).RequireRole(Role.Viewer).Produces<SyncOverview>()
            .WithSummary("Status of all jobs and stores.");
        root.MapPost("/api/sync/start", (string? job, CancellationToken cancellation) => TurnAsync(parts, job, parts.Scheduler.Start, "Started", cancellation)).RequireRole(Role.Operator)
            .WithSummary("Starts all sync jobs, or one.");
        root.MapPost("/api/sync/stop", (string? job, CancellationToken cancellation) => TurnAsync(parts, job, parts.Scheduler.Stop, "Stopped", cancellation)).RequireRole(Role.Operator)
            .WithSummary("Stops all sync jobs, or one.");
        root.MapPost("/api/sync/pause", (string? job, CancellationToken cancellation) => TurnAsync(parts, job, name => parts.Scheduler.Pause(name), "Paused", cancellation)).RequireRole(Role.Operator)
            .WithSummary("Pauses all sync jobs, or one.");
        root.MapPost("/api/sync/resume", (string? job, CancellationToken cancellation) => TurnAsync(parts, job, parts.Scheduler.Resume, "Resumed", cancellation)).RequireRole(Role.Operator)
            .WithSummary("Resumes all sync jobs, or one.");
        new LegacyBackupApi(parts, status).Map(root);
        DatasetsApi.Map(root, parts);
        root.MapGet("/api/health", () => Health(parts, status)).AllowAnyone().WithSummary("Whether the daemon answers.");
    }

    /// <summary>Whether the daemon answers. Needs no database, so that it answers whatever happened to that.</summary>
    private static Liveness Health(ApiContext parts, SyncStatusReader status)
    {
        var held = parts.Scheduler.Snapshot().Where(job => parts.Services.Config.FindJob(job.Name) is { CopiesFiles: true }).Select(job => job.Hold.Word).ToArray();
        var state = OverviewReader.StateOf(held);
        return new Liveness { Status = "healthy", Timestamp = status.Now(), Daemon = new SyncActivity { Running = state != "stopped", Paused = state == "paused" } };
    }

    private static async Task StatusAsync(HttpContext context, SyncStatusReader status, CancellationToken cancellation) =>
        await StatusApi.WriteAsync(context, await status.JsonAsync(cancellation), cancellation);

    private static async Task<SyncState> TurnAsync(ApiContext parts, string? job, Action<string> turn, string done, CancellationToken cancellation)
    {
        var jobs = job is not null ? [job] : parts.Services.Config.Jobs.Where(one => one.CopiesFiles).Select(one => one.Name).ToArray();
        foreach (var name in jobs) new JobsApi(parts).Turn(name, turn);
        return new SyncState { Status = (await parts.Overview.ReadAsync(cancellation)).State, Jobs = jobs, Message = $"{done} {HumanFormat.Of(jobs.Length, "job")}" };
    }
}
