using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast events [-f]</c>.</summary>
internal static class EventsCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new("events", "List events.")
            {
                new Option<bool>("--follow", "-f") { Description = "Follow new events until Ctrl-C." },
                new Option<long?>("--after")
                {
                    Description = "Only events after this number, oldest first.",
                    HelpName = "NUMBER",
                },
                GlobalOptions.Count("--limit", "Maximum number of events."),
                new Option<string?>("--job") { Description = "Only events of this job.", HelpName = "JOB" },
                new Option<string?>("--name")
                {
                    Description = "Only events with this name, such as SYNC_FAILED.",
                    HelpName = "NAME",
                },
                GlobalOptions.Severity(),
            },
            CommandNames.Events
        );
}
