using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast history [JOB|RUN]</c>.</summary>
internal static class HistoryCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new("history", "List runs, newest first, or the changes of one run.")
            {
                new Argument<string?>("what")
                {
                    Description =
                        "Job name to list its runs, or run ID to list its changes. Default: runs of all jobs.",
                    Arity = ArgumentArity.ZeroOrOne,
                    HelpName = "job|run",
                }.Completed(globals),
                GlobalOptions.Count("--limit", "Maximum number of runs."),
            },
            screen => new HistoryView(screen),
            CommandNames.History
        );
}
