using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast notify test|summary CHANNEL</c>.</summary>
internal static class NotifyCommand
{
    public static Command Make(GlobalOptions globals) =>
        new(CommandNames.Notify, "Manage notifications.")
        {
            Send(globals, "test", "Send a test notification."),
            Send(globals, "summary", "Send a summary of the last seven days."),
        };

    private static Command Send(GlobalOptions globals, string name, string description) =>
        globals.Forward(
            new(name, description)
            {
                new Argument<string>("channel") { Description = "Channel name." },
                GlobalOptions.DryRun(),
            },
            CommandNames.Notify,
            name
        );
}
