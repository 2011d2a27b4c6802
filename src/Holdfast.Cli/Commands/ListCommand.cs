using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast ls PATH [--at TIME] [--deleted]</c>.</summary>
internal static class ListCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var path = new BackupOptions();
        var at = new Option<string?>("--at") { Description = "As it was at this time, or in this snapshot: \"2026-11-21 18:00\", yesterday, 3d (ago), 17.", HelpName = "TIME" };
        var deleted = new Option<bool>("--deleted") { Description = "Include deleted files and directories." };
        var command = new Command(CommandNames.List, "List a directory of a store, now or at an earlier time, as runs recorded it.") { at, deleted };
        path.AddTo(command);
        command.SetAction((parse, cancellation) => path.IsGiven(parse)
            ? path.SendAsync(
                globals,
                parse,
                RequestForms.Request(CommandNames.List).With("at", PastTime.ParseMoment("--at", parse.GetValue(at), globals.Context.Time)).With(parse, deleted),
                new EntryView(globals.Screen(parse)),
                cancellation)
            : throw new CommandException(ExitCode.Usage, "ls: a path is required, such as STORE:."));
        return command;
    }
}
