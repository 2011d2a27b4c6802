using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast pause|resume|start|stop JOB</c>.</summary>
internal static class SwitchCommands
{
    /// <summary>Makes <c>pause</c>.</summary>
    public static Command Pause(GlobalOptions globals)
    {
        var length = new Option<string?>("--for") { Description = "Resume after this time, such as 2h (default: until resumed).", HelpName = "DURATION" };
        return Make(globals, CommandNames.Pause, "Pause a job, or all; current runs finish.", length);
    }

    /// <summary>Makes <c>resume</c>.</summary>
    public static Command Resume(GlobalOptions globals) => Make(globals, CommandNames.Resume, "Resume a paused job, or all.");

    /// <summary>Makes <c>start</c>.</summary>
    public static Command Start(GlobalOptions globals) => Make(globals, CommandNames.Start, "Enable a stopped job and run it.");

    /// <summary>Makes <c>stop</c>.</summary>
    public static Command Stop(GlobalOptions globals) => Make(globals, CommandNames.Stop, "Stop the current run and disable the job.");

    private static Command Make(GlobalOptions globals, string name, string about, Option<string?>? length = null)
    {
        var job = new Argument<string?>("job") { Description = "Job name.", Arity = ArgumentArity.ZeroOrOne }.Completed(globals);
        var all = new Option<bool>("--all") { Description = "All jobs." };
        var dryRun = GlobalOptions.DryRun();
        var command = new Command(name, about) { job, all, dryRun };
        if (length is not null) command.Add(length);
        command.SetAction((parse, cancellation) =>
        {
            var chosen = parse.GetValue(job);
            if (chosen is null != parse.GetValue(all)) throw new CommandException(ExitCode.Usage, $"{name}: pass either a job or --all");
            var request = chosen is null ? RequestForms.Request(name).With("all", true) : RequestForms.Request(name, chosen);
            return globals.SendAsync(parse, request.With("for", length is null ? null : parse.GetValue(length)).With(parse, dryRun), cancellation);
        });
        return command;
    }
}
