using Holdfast.Cli;
using Holdfast.Cli.Host;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Tests.Cli;

/// <summary>Runs command lines in a world of their own.</summary>
internal static class CommandLine
{
    public static Task<(int ExitCode, string Output, string Error)> RunAsync(string directory, params string[] arguments) => RunAsync(directory, null, arguments);

    /// <summary>The same with somebody at a terminal, who types these lines; null for nobody.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(string directory, string? typed, string[] arguments, IMachineFiles? machine = null, TimeProvider? time = null)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var context = new CommandContext { Out = output, Error = error, In = new StringReader(typed ?? ""), IsInTerminal = typed is not null, IsErrorTerminal = typed is not null, Environment = new Dictionary<string, string> { ["HOME"] = directory }, WorkingDirectory = directory, Machine = machine ?? new MachineFiles(), Time = time ?? TimeProvider.System };
        var exitCode = await Application.RunAsync(arguments, context, TestContext.Current.CancellationToken);
        return (exitCode, output.ToString(), error.ToString());
    }
}
