using Holdfast.Contracts;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>notify test|summary CHANNEL</c>: sends a test notification, or the weekly summary.</summary>
internal static class NotifyHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var channels = call.Services.Config.Notifications.Channels;
        if (call.Request.Args is not [("test" or "summary") and var what, var name])
            throw new UsageException("notify: use 'notify test CHANNEL' or 'notify summary CHANNEL'");
        var channel = call.Services.Config.Notifications.Find(name)
            ?? throw new UsageException($"notify: unknown channel '{name}'{(channels.Count == 0 ? ": none is configured" : $". Channels: {string.Join(", ", channels.Select(one => one.Name))}")}");
        if (call.Has("dry-run"))
        {
            await call.Sink.OutputAsync($"Would send a {what} to '{name}'", cancellation);
            return ExitCode.Done;
        }
        var alerts = call.Services.Alerts;
        try { await (what == "test" ? alerts.TestAsync(channel, cancellation) : alerts.SummarizeAsync(channel, cancellation)); }
        catch (NotifyException e)
        {
            await call.Sink.ErrorAsync($"holdfast: could not send to '{name}': {e.Message}", cancellation);
            return ExitCode.Failed;
        }
        await call.Sink.OutputAsync($"{(what == "test" ? "Test" : "Summary")} sent to '{name}'", cancellation);
        return ExitCode.Done;
    }
}
