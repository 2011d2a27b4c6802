using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast tracking clean</c>.</summary>
internal static class TrackingCommand
{
    public static Command Make(GlobalOptions globals) =>
        new("tracking", "Correct a platform's record of its users' environments.")
        {
            globals.Forward(
                new("clean", "Remove environments that no longer exist from the tracking file. Restarts the backend.")
                {
                    new Option<string?>("--platform")
                    {
                        Description = "Source of environments whose tracking file is meant, if there are several.",
                        HelpName = "NAME",
                    },
                    GlobalOptions.DryRun(),
                },
                CommandNames.Tracking,
                "clean"
            ),
        };
}
