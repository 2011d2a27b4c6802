using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast approve RUN</c>.</summary>
internal static class ApproveCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new("approve", "Approve a run that needs approval, and apply its plan.")
            {
                new Argument<string>("run") { Description = "Run ID, as shown by 'holdfast status'." },
                GlobalOptions.DryRun(),
            },
            CommandNames.Approve
        );
}
