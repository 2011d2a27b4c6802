namespace Holdfast.Adapters.Programs;

/// <summary>Finds programs. The runtime looks in the working directory first, where anybody may have put one.</summary>
public static class ProgramPath
{
    /// <summary>The path of a program in an absolute directory of <c>PATH</c>; if none has it, that in <c>/usr/bin</c>.</summary>
    /// <param name="program">Its name. A path is returned as it is.</param>
    public static string Of(string program)
    {
        ArgumentNullException.ThrowIfNull(program);
        return program.Contains('/', StringComparison.Ordinal)
            ? program
            : (Environment.GetEnvironmentVariable("PATH") ?? "")
                .Split(':')
                .Where(Path.IsPathRooted)
                .Select(directory => Path.Combine(directory, program))
                .FirstOrDefault(
                    path => new Files.SystemPathResolver().Resolve(path).End is { Kind: Files.PathStepKind.File },
                    $"/usr/bin/{program}"
                );
    }
}
