using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast verify [JOB…] [--read] [--backup LOCATION]</c>.</summary>
internal static class VerifyCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var jobs = new Argument<string[]>("job") { Description = "Jobs whose copies are verified. Default: all jobs.", Arity = ArgumentArity.ZeroOrMore }.Completed(globals);
        var read = new Option<bool>("--read") { Description = "Read the content of every file on both sides." };
        var command = new Command("verify", "Verify copies.") { jobs, read };
        var backup = new BackupOptions();
        backup.AddLocationTo(command);
        command.SetAction((parse, cancellation) =>
        {
            var request = RequestForms.Request(CommandNames.Verify, parse.GetValue(jobs) ?? []).With(parse, read);
            return backup.IsBackup(parse) && request.Args.Count > 0
                ? throw new CommandException(ExitCode.Usage, "verify: --backup cannot be combined with names of jobs")
                : backup.SendWithoutPathAsync(globals, parse, request, new LineView(globals.Screen(parse)), cancellation);
        });
        return command;
    }
}
