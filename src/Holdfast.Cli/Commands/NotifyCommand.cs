using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast notify test CHANNEL</c>.</summary>
internal static class NotifyCommand
{
    public static Command Make(GlobalOptions globals) =>
        new(CommandNames.Notify, "Manage notifications.")
        {
            globals.Forward(
                new("test", "Send a test notification.")
                {
                    new Argument<string>("channel") { Description = "Channel name." },
                    GlobalOptions.DryRun(),
                },
                CommandNames.Notify,
                "test"
            ),
        };
}
