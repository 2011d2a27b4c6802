using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;

namespace Holdfast.Cli;

/// <summary>The context and the options that all commands share.</summary>
internal sealed class GlobalOptions(CommandContext context)
{
    /// <summary>Environment, terminal and clock.</summary>
    public CommandContext Context { get; } = context;

    /// <summary>The configuration that is read.</summary>
    public Option<string?> Config { get; } = new("--config") { Description = "Configuration file.", HelpName = "FILE", Recursive = true };

    /// <summary>The directory of the state.</summary>
    public Option<string?> State { get; } = new("--state") { Description = "State directory.", HelpName = "DIR", Recursive = true };

    /// <summary>A daemon elsewhere.</summary>
    public Option<string?> Server { get; } = new("--server") { Description = "Use the daemon at this URL, such as https://nas.example.org:8080, instead of the local one.", HelpName = "URL", Recursive = true };

    /// <summary>What lets in there.</summary>
    public Option<string?> TokenFile { get; } = new("--token-file") { Description = "File with an API token for --server.", HelpName = "FILE", Recursive = true };

    /// <summary>Whether results are JSON.</summary>
    public Option<bool> Json { get; } = new("--json") { Description = "Print JSON, one value per line.", Recursive = true };

    /// <summary>An option of the commands that change something; each command takes one of its own.</summary>
    public static Option<bool> DryRun() => new("--dry-run", "-n") { Description = "Show changes without making them." };

    /// <summary>An option for a number of at least 1.</summary>
    public static Option<int?> Count(string name, string description)
    {
        var option = new Option<int?>(name) { Description = description, HelpName = "N" };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && (!int.TryParse(result.Tokens[0].Value, out var count) || count < 1))
                result.AddError($"{name} must be a number of at least 1");
        });
        return option;
    }

    /// <summary>An option for one of some words.</summary>
    public static Option<string?> Choice(string name, string description, params string[] words) =>
        new Option<string?>(name) { Description = description, HelpName = string.Join('|', words) }.AcceptOnlyFromAmong(words);

    /// <summary>The option that selects by severity.</summary>
    public static Option<string?> Severity() => Choice("--severity", "Minimum severity.", "info", "warning", "error");

    /// <summary>Where a command puts what it has to say.</summary>
    public Screen Screen(ParseResult parse) => new(Context, parse.GetValue(Json));

    /// <summary>The rest of Holdfast, with the configuration and the state this command line names.</summary>
    public DaemonFacade Daemon(ParseResult parse, IReadOnlyDictionary<string, string>? flags = null) => new(Context, parse.GetValue(Config), parse.GetValue(State), flags);
}
