using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast run [JOB…]</c>.</summary>
internal static class RunCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var jobs = new Argument<string[]>("job") { Description = "Jobs to run, in this order. Default: all jobs.", Arity = ArgumentArity.ZeroOrMore }.Completed(globals);
        var dryRun = GlobalOptions.DryRun();
        var report = new Option<bool>("--report") { Description = "Write the daily report afterwards." };
        var room = new Option<bool>("--make-room") { Description = "Where new files do not fit, delete the trash of the last day, or the oldest versions of a backup." };
        // Each job runs once in any case; schedulers of earlier systems pass it.
        var once = new Option<bool>("--once") { Description = "Run each job once.", Hidden = true };
        var command = new Command("run", "Run jobs now.") { jobs, report, room, once, dryRun };
        command.SetAction((parse, cancellation) =>
            globals.SendAsync(parse, RequestForms.Request(CommandNames.Run, parse.GetValue(jobs) ?? []).With(parse, report, room, dryRun), cancellation));
        return command;
    }
}
