using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast environments</c>.</summary>
internal static class EnvironmentsCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new(
                CommandNames.Environments,
                "List users and environments, the directories that belong to them, and what environments cannot open."
            )
            {
                new Option<bool>("--deep")
                {
                    Description = "Check access to all files, instead of only the upper levels of each directory.",
                },
            },
            screen => new EnvironmentsView(screen),
            CommandNames.Environments
        );
}
