using System.ComponentModel;
using System.Data.Common;
using System.Reflection;
using System.Security.Authentication;

namespace Holdfast.Formatting;

/// <summary>Exceptions as one line for people.</summary>
public static class ErrorText
{
    private const string Own = "Holdfast.";

    /// <summary>What went wrong, without the exceptions that only wrap it and say nothing themselves.</summary>
    public static Exception Cause(Exception problem)
    {
        while (problem is AggregateException or TypeInitializationException or TargetInvocationException && problem.InnerException is { } inner) problem = inner;
        return problem;
    }

    /// <summary>The cause on one line, with its remedy. An exception that only a fault of the program can cause is named as such, with the place in the code.</summary>
    public static string Of(Exception problem)
    {
        var cause = Cause(problem);
        var message = cause.Message.ReplaceLineEndings(" ").Trim();
        if (cause is OutOfMemoryException) return "not enough memory: close other programs, or raise the memory limit of Holdfast";
        if (cause is OperationCanceledException) return cause.InnerException is TimeoutException late ? Of(late) : "cancelled, or no response in time";
        if (cause is IHasAdvice { Advice: { } advice }) return $"{message}; {advice}";
        if (IsOfSurroundings(cause)) return message;
        return $"internal error: {message} ({cause.GetType().Name}{(Place(cause) is { } place ? $" in {place}" : "")}); please report this line";
    }

    // Holdfast's own exceptions have messages for people. The others are those of files, networks, databases and other programs.
    private static bool IsOfSurroundings(Exception cause) =>
        cause.GetType().FullName?.StartsWith(Own, StringComparison.Ordinal) == true
        || cause is IOException or UnauthorizedAccessException or HttpRequestException or Win32Exception or DbException or AuthenticationException or TimeoutException;

    private static string? Place(Exception cause)
    {
        var frame = cause.StackTrace?.Split('\n').FirstOrDefault(line => line.Contains($" {Own}", StringComparison.Ordinal));
        if (frame is null) return null;
        var name = frame[frame.IndexOf(Own, StringComparison.Ordinal)..].Trim();
        var end = name.IndexOf('(', StringComparison.Ordinal);
        return end < 0 ? name : name[..end];
    }
}
