using System.Text.Json;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;

namespace Holdfast.Cli.Requests;

/// <summary>Sends a request to the running daemon, or to the same handler in this process, and shows the response.</summary>
internal sealed class CommandClient(DaemonFacade daemon, RemoteServer? remote, Screen screen, TimeProvider time)
{
    private const int Tries = 20;
    private const int QuietWaits = 8;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The backup that requests are about instead of the configured stores; null for none.</summary>
    public BackupChoice? Backup { get; init; }

    /// <summary>Sends and shows until the end.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="view">Shows the rows; with <c>--json</c> they are printed as they come.</param>
    /// <param name="cancellation">Cancels the command; its end is still shown.</param>
    /// <returns>The exit code.</returns>
    public Task<int> RunAsync(ControlRequest request, IView view, CancellationToken cancellation) => RunAsync(request, view, isEndless: false, cancellation);

    /// <summary>The same for commands that run until Ctrl-C, which then counts as success.</summary>
    public Task<int> CarryEndlessAsync(ControlRequest request, IView view, CancellationToken cancellation) => RunAsync(request, view, isEndless: true, cancellation);

    private async Task<int> RunAsync(ControlRequest request, IView view, bool isEndless, CancellationToken cancellation)
    {
        var progress = new ProgressLine(screen, time);
        var end = new ControlEvent { Kind = ControlEvent.End, ExitCode = (int)ExitCode.Failed, Text = "the connection closed before the command finished" };
        var gate = new Lock();
        void Show(ControlEvent controlEvent)
        {
            lock (gate)
            {
                if (controlEvent.Kind == ControlEvent.Progress)
                {
                    if (controlEvent.Data is { } data) progress.Draw(data);
                    return;
                }
                progress.Clear();
                if (controlEvent.Kind == ControlEvent.End) end = controlEvent;
                else ShowEvent(controlEvent, view);
            }
        }
        void Wait(object? state)
        {
            lock (gate) progress.DrawWaiting(request.Command);
        }
        await using (isEndless || !screen.CanRedraw ? null : time.CreateTimer(Wait, null, Second, Second)) await SendPatientlyAsync(request, Show, cancellation);
        progress.Clear();
        if (!screen.IsJson) view.End();
        if (isEndless && cancellation.IsCancellationRequested) return (int)ExitCode.Done;
        if (end.Text is { } text) screen.Problem(Printable.Text(text));
        return cancellation.IsCancellationRequested ? (int)ExitCode.Cancelled : Known(end.ExitCode ?? (int)ExitCode.Failed);
    }

    // A command that a reload kept from starting is sent again. One that has shown something is not.
    private async Task SendPatientlyAsync(ControlRequest request, Action<ControlEvent> show, CancellationToken cancellation)
    {
        var (hasBegun, isDeferred, waits, losses) = (false, false, 0, 0);
        while (!await TrySendAsync())
        {
            if (!isDeferred) continue;
            if (++waits == QuietWaits)
                show(new ControlEvent { Kind = ControlEvent.Error, Text = "waiting for the daemon's new configuration" });
            await Task.Delay(Second / 4, time, cancellation);
        }

        async Task<bool> TrySendAsync()
        {
            try
            {
                await SendAsync(request, Take, cancellation);
                return !isDeferred;
            }
            // The server of the previous configuration is closed, and that of the next may not listen yet.
            catch (UnansweredException) when (++losses <= (isDeferred ? Tries : remote is null ? 1 : 0))
            {
                return false;
            }
        }

        void Take(ControlEvent controlEvent)
        {
            isDeferred = controlEvent.Retry == true && !hasBegun;
            hasBegun = !isDeferred;
            if (!isDeferred) show(controlEvent);
        }
    }

    private async Task SendAsync(ControlRequest request, Action<ControlEvent> show, CancellationToken cancellation)
    {
        if (Backup is not null)
        {
            show(new ControlEvent { Kind = ControlEvent.End, ExitCode = await daemon.CarryOutAsync(request, Backup, show, cancellation) });
            return;
        }
        if (remote is not null && DaemonFacade.IsOfThisProcess(request)) throw new CommandException(ExitCode.Usage, request.Command == CommandNames.Restore ? "--to DIR cannot be combined with --server: name a configured store" : $"{request.Command} cannot be combined with --server: run it on the machine itself");
        HoldfastClient? connected;
        for (var tries = 1; (connected = DaemonFacade.IsOfThisProcess(request) ? null : remote?.Connect() ?? await ConnectAsync(cancellation)) is null; tries++)
        {
            try
            {
                var exitCode = await daemon.CarryOutAsync(request, show, cancellation);
                show(new ControlEvent { Kind = ControlEvent.End, ExitCode = exitCode });
                return;
            }
            // A daemon that has just started uses the state before it answers.
            catch (CommandException e) when (e.Code == ExitCode.Locked && tries < Tries) { await Task.Delay(Second / 4, time, cancellation); }
        }
        using var client = connected;
        var hasResponse = false;
        try
        {
            await foreach (var controlEvent in client.SendAsync(remote is null ? daemon.WithConfiguration(request) : request, cancellation, CancellationToken.None))
            {
                hasResponse = true;
                show(controlEvent);
                if (controlEvent.Retry == true) return;
            }
            // The program was replaced, and the daemon was not started again since.
            if (remote is null && DaemonFacade.DifferenceTo(client.DaemonBuild) is { } difference) show(new ControlEvent { Kind = ControlEvent.Error, Text = difference });
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { show(new ControlEvent { Kind = ControlEvent.End, ExitCode = (int)ExitCode.Cancelled }); }
        // The daemon responds before it begins a command.
        catch (IOException e) when (!hasResponse && client.DaemonBuild is null && e.InnerException is not null)
        {
            throw new UnansweredException(e);
        }
    }

    // Whether a daemon runs is not to be seen in another user's directory.
    private async Task<HoldfastClient?> ConnectAsync(CancellationToken cancellation)
    {
        try { return await HoldfastClient.TryConnectAsync(daemon.SocketPath, cancellation); }
        catch (ControlDeniedException) when (daemon.StateDenial is { } denial) { throw new CommandException(ExitCode.Failed, denial); }
    }

    private void ShowEvent(ControlEvent controlEvent, IView view)
    {
        switch (controlEvent.Kind)
        {
            case ControlEvent.Row when controlEvent.Data is { } data:
                if (screen.IsJson) screen.Json(data);
                else ShowRow(data, view);
                break;
            case ControlEvent.Log when screen.IsJson && controlEvent.Data is { } data:
                screen.Json(data);
                break;
            case ControlEvent.Output or ControlEvent.Log when !screen.IsJson:
                screen.Line(Printable.Text(controlEvent.Text ?? ""));
                break;
            default:
                screen.Note(Printable.Text(controlEvent.Text ?? ""));
                break;
        }
    }

    private static void ShowRow(JsonElement data, IView view)
    {
        try { view.Row(data.ValueKind == JsonValueKind.Object && data.TryGetProperty("type", out var type) ? type.GetString() ?? "" : "", data); }
        catch (JsonException) { throw new CommandException(ExitCode.Failed, "the daemon is another version than this program, and its response cannot be shown: restart it, for example with: systemctl restart holdfast"); }
    }

    // The protocol's own codes become those that are documented for the command line.
    private static int Known(int exitCode) => exitCode switch
    {
        ControlProtocol.SoftwareExit or ControlProtocol.BusyExit => (int)ExitCode.Failed,
        _ => exitCode,
    };

    private sealed class UnansweredException(IOException cause) : IOException(cause.Message, cause);
}
