using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast find</c> and <c>holdfast du</c>.</summary>
internal static class SearchCommands
{
    /// <summary>Makes <c>find</c>.</summary>
    public static Command MakeFind(GlobalOptions globals)
    {
        var words = new Argument<string[]>("words")
        {
            Description = "Parts of the path in any order and case, or patterns such as '*.md'.",
            Arity = ArgumentArity.OneOrMore,
        };
        var within = new Option<string?>("--in")
        {
            Description = "Search only in this directory, store or STORE:PATH.",
            HelpName = "PATH",
        };
        var deleted = new Option<bool>("--deleted") { Description = "Find only files that were deleted." };
        var command = new Command(CommandNames.Find, "Find files by name, also those that only earlier snapshots have.")
        {
            words,
            within,
            deleted,
        };
        var backup = new BackupOptions();
        backup.AddLocationTo(command);
        command.SetAction(
            (parse, cancellation) =>
            {
                var text = string.Join(' ', parse.GetRequiredValue(words));
                // Whoever knows find(1) types its options.
                if (parse.GetRequiredValue(words).Any(word => word is "-name" or "-iname"))
                    throw new CommandException(ExitCode.Usage, "find: pass only words or patterns: find '*.md'");
                var place = parse.GetValue(within) ?? (backup.IsBackup(parse) ? "." : null);
                var request = RequestForms
                    .Request(CommandNames.Find, place is null ? [] : [place])
                    .With("words", text)
                    .With("directory", globals.Context.WorkingDirectory)
                    .With(parse, deleted);
                var view = new EntryView(globals.Screen(parse)) { ShowsPaths = true };
                return backup.SendWithoutPathAsync(globals, parse, request, view, cancellation);
            }
        );
        return command;
    }

    /// <summary>Makes <c>du</c>.</summary>
    public static Command MakeUsage(GlobalOptions globals)
    {
        Option[] options =
        [
            new Option<int?>("--days") { Description = "Period of the growth. Default: 30.", HelpName = "N" },
            new Option<string?>("--sort")
            {
                Description = "Order: size (default), growth, versions or unused.",
                HelpName = "ORDER",
            },
            new Option<int?>("--limit") { Description = "Number of entries. Default: 20.", HelpName = "N" },
            new Option<bool>("--sizes-only") { Description = "Leave out growth, versions and the disk. Faster." },
        ];
        var command = new Command(CommandNames.Usage, "Show what takes the space, what grew, and when disks are full.");
        foreach (var option in options)
            command.Add(option);
        var path = new BackupOptions();
        path.AddTo(command);
        command.SetAction(
            (parse, cancellation) =>
                path.SendAsync(
                    globals,
                    parse,
                    RequestForms.Request(CommandNames.Usage).With(parse, options),
                    new UsageView(globals.Screen(parse)),
                    cancellation
                )
        );
        return command;
    }
}
