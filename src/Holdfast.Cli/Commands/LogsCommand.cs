using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast logs [-f]</c>.</summary>
internal static class LogsCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new("logs", "Show the log.")
            {
                new Option<bool>("--follow", "-f") { Description = "Follow new lines until Ctrl-C." },
                GlobalOptions.Count("--lines", "Maximum number of lines."),
                GlobalOptions.Choice("--level", "Minimum level.", "debug", "info", "warning", "error"),
            },
            CommandNames.Logs
        );
}
