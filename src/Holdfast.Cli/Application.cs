using System.CommandLine.Invocation;
using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Formatting;

namespace Holdfast.Cli;

/// <summary>Runs one command line to its exit code.</summary>
internal static class Application
{
    /// <summary>Parses, runs, and turns whatever goes wrong into plain lines and an exit code.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, CommandContext context, CancellationToken cancellation)
    {
        var globals = new GlobalOptions(context);
        var parse = CommandTree.Make(globals).Parse(LegacyFlags.Translate(arguments));
        var screen = globals.Screen(parse);
        try
        {
            if (parse.Action is ParseErrorAction) return Misused(parse, screen);
            var how = new InvocationConfiguration { Output = context.Out, Error = context.Error, EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
            return Complete(await parse.InvokeAsync(how, cancellation), context, screen);
        }
        catch (ConfigException problem)
        {
            foreach (var error in problem.Errors) screen.Problem(Printable.Text(error.ToString()));
            return (int)ExitCode.Usage;
        }
        catch (CommandException problem)
        {
            foreach (var line in problem.Lines) screen.Problem(Printable.Text(line));
            return (int)problem.Code;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            screen.Problem("cancelled");
            return (int)ExitCode.Cancelled;
        }
        catch (Exception problem)
        {
            screen.Problem(Printable.Text(ErrorText.Of(problem)));
            return (int)DaemonFacade.ExitCodeOf(problem);
        }
        finally
        {
            await context.Out.FlushAsync(CancellationToken.None);
        }
    }

    // What was done is done, but a script that reads the results does not have all of them.
    private static int Complete(int exitCode, CommandContext context, Screen screen)
    {
        if (context.Out is not ResultWriter { Problem: { } problem }) return exitCode;
        screen.Problem(problem);
        return exitCode == (int)ExitCode.Done ? (int)ExitCode.Failed : exitCode;
    }

    private static int Misused(ParseResult parse, Screen screen)
    {
        foreach (var error in parse.Errors) screen.Problem(Printable.Text(OneLine(error.Message)));
        if (Suggestion(parse) is { } meant) screen.Note($"Did you mean '{meant}'?");
        screen.Note($"See '{Name(parse)} --help'");
        return (int)ExitCode.Usage;
    }

    private static string? Suggestion(ParseResult parse)
    {
        if (parse.UnmatchedTokens is not [var word, ..]) return null;
        var command = parse.CommandResult.Command;
        if (!word.StartsWith('-'))
        {
            var commands = command.Subcommands.Where(one => !one.Hidden).Select(one => one.Name);
            return SpellingSuggestion.Of(word, commands) is { } name ? $"{Name(parse)} {name}" : null;
        }
        var options = command.Options.Concat(parse.RootCommandResult.Command.Options.Where(one => one.Recursive));
        var names = options.Where(one => !one.Hidden).Select(one => one.Name.TrimStart('-'));
        return SpellingSuggestion.Of(word.Split('=')[0].TrimStart('-'), names) is { } option ? $"--{option}" : null;
    }

    // The parser puts each of several possible values on a line of its own.
    private static string OneLine(string message) => message.ReplaceLineEndings("\n").Replace(":\n\t", ": ", StringComparison.Ordinal).Replace("\n\t", ", ", StringComparison.Ordinal);

    private static string Name(ParseResult parse)
    {
        var names = new List<string>();
        for (var at = parse.CommandResult; at is not null; at = at.Parent as System.CommandLine.Parsing.CommandResult) names.Add(at.Command is RootCommand ? "holdfast" : at.Command.Name);
        names.Reverse();
        return string.Join(' ', names);
    }
}
