using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast migrate [--to PATH]</c>.</summary>
internal static class MigrateCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var to = new Option<string?>("--to") { Description = "Directory that shall hold the data (default: the one the backend uses).", HelpName = "PATH" };
        var dryRun = GlobalOptions.DryRun();
        var command = new Command("migrate", "Merge a platform's data into one directory and set HOST_DATA_PATH. Removes nothing.") { to, dryRun };
        command.SetAction((parse, cancellation) => globals.SendAsync(parse, RequestForms.Request(CommandNames.Migrate)
            .With("to", parse.GetValue(to) is { } path ? globals.Context.FullPath(path) : null).With(parse, dryRun), cancellation));
        return command;
    }
}
