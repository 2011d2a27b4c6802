using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Control;

namespace Holdfast.Cli.Commands;

/// <summary>The arguments that select one path in a store, whatever bytes its name has.</summary>
internal sealed class PathArguments
{
    private readonly Argument<string?> _path = new("path") { Description = "Path of a file or directory in a store, or STORE:PATH.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> _bytes = new("--path-b64") { Description = "Path in Base64, for names that are not UTF-8 (path_b64 in JSON output).", HelpName = "BASE64" };
    private readonly Option<string?> _store = new("--store") { Description = "Store that the path is relative to.", HelpName = "NAME" };

    /// <summary>Gives them to a command.</summary>
    public void AddTo(Command command)
    {
        command.Add(_path);
        command.Add(_bytes);
        command.Add(_store);
    }

    /// <summary>Whether a name was given.</summary>
    /// <exception cref="CommandException">It was given twice, or a store without one.</exception>
    public bool IsGiven(ParseResult parse)
    {
        var (path, bytes) = (parse.GetValue(_path), parse.GetValue(_bytes));
        if (path is not null && bytes is not null) throw new CommandException(ExitCode.Usage, "pass either a path or --path-b64, not both");
        if (path is ['-', '-', >= 'a' and <= 'z', ..] && !Path.Exists(path) && parse.Tokens.All(token => token.Value != "--"))
            throw new CommandException(ExitCode.Usage, $"unknown option '{path.Split('=')[0]}'; write a path that begins like one with ./ before it");
        var isGiven = path is not null || bytes is not null;
        return isGiven || parse.GetValue(_store) is null ? isGiven : throw new CommandException(ExitCode.Usage, "--store requires a path");
    }

    /// <summary>The request with the name.</summary>
    /// <exception cref="CommandException">What was given as base 64 is none.</exception>
    public ControlRequest AddTo(ControlRequest request, ParseResult parse, CommandContext context)
    {
        var text = parse.GetValue(_path) is { } path ? AtHome(path, context) : Decoded(parse.GetValue(_bytes) ?? "");
        request = ByteText.IsPlain(text) ? request with { Args = [text] } : request.With("path-b64", Convert.ToBase64String(ByteText.Bytes(text)));
        return request.With("store", parse.GetValue(_store)).With("directory", context.WorkingDirectory);
    }

    // Shells leave it to the program when it is quoted.
    private static string AtHome(string path, CommandContext context) =>
        (path == "~" || path.StartsWith("~/", StringComparison.Ordinal)) && context.Variable("HOME") is { } home ? home + path[1..] : path;

    private static string Decoded(string text) =>
        ByteText.FromBase64(text) is { Length: > 0 } path ? path : throw new CommandException(ExitCode.Usage, "--path-b64: not a valid Base64 path");
}
