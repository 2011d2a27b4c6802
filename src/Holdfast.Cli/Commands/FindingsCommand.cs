using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast findings [ack|snooze|reopen ID]</c>.</summary>
internal static class FindingsCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var all = new Option<bool>("--all") { Description = "Include closed findings." };
        var job = new Option<string?>("--job") { Description = "Only findings of this job.", HelpName = "JOB" };
        var severity = GlobalOptions.Severity();
        var files = new Option<bool>("--files") { Description = "List each file. Otherwise findings of one kind in one directory are one line, with a + after its ID." };
        var command = new Command("findings", "List and acknowledge findings.") { all, files, job, severity };
        // Programs get each finding by itself, as they always did.
        command.SetAction((parse, cancellation) =>
            globals.SendAsync(parse, RequestForms.Request(CommandNames.Findings).With("grouped", !parse.GetValue(files) && !parse.GetValue(globals.Json)).With(parse, all, job, severity), new FindingsView(globals.Screen(parse)), cancellation));
        command.Add(Acknowledge(globals));
        command.Add(Snooze(globals));
        command.Add(Mark(globals, "reopen", "Reopen an acknowledged or snoozed finding.", []));
        return command;
    }

    private static Command Acknowledge(GlobalOptions globals)
    {
        var note = Note();
        return Mark(globals, "ack", "Acknowledge a finding; it no longer counts unless it becomes more severe.", [note]);
    }

    private static Command Snooze(GlobalOptions globals)
    {
        var until = new Option<string>("--until") { Description = "Duration such as 7d, or a date.", HelpName = "TIME", Required = true };
        return Mark(globals, "snooze", "Acknowledge a finding until a given time.", [until, Note()]);
    }

    private static Option<string?> Note() => new("--note") { Description = "Reason, shown with the finding.", HelpName = "TEXT" };

    private static Command Mark(GlobalOptions globals, string word, string about, IReadOnlyList<Option> options)
    {
        var id = new Argument<string[]>("id") { Description = "Finding IDs, ranges such as 12-40, or groups such as 7+.", Arity = ArgumentArity.OneOrMore };
        var dryRun = GlobalOptions.DryRun();
        var command = new Command(word, about) { id };
        foreach (var option in options) command.Add(option);
        command.Add(dryRun);
        command.SetAction((parse, cancellation) =>
        {
            var request = RequestForms.Request(CommandNames.MarkFinding, [word, .. parse.GetRequiredValue(id)])
                .With("by", globals.Context.Variable("SUDO_USER") ?? globals.Context.Variable("USER")).With(parse, command.Options);
            return globals.SendAsync(parse, request, new FindingsView(globals.Screen(parse)), cancellation);
        });
        return command;
    }
}
