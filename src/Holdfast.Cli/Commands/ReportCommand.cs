using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast report</c>.</summary>
internal static class ReportCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new("report", "Write a report on configuration, activity and health.")
            {
                new Option<bool>("--html") { Description = "Print HTML instead of text." },
                GlobalOptions.DryRun(),
            },
            CommandNames.Report
        );
}
