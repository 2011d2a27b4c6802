using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>What a <see cref="HealthProblem"/> is about, in the order in which people should read them.</summary>
public enum HealthProblemKind : byte
{
    /// <summary>The configuration is missing or not in effect.</summary>
    Configuration,

    /// <summary>A store cannot be used.</summary>
    Store,

    /// <summary>A run needs approval.</summary>
    Approval,

    /// <summary>The last run of a job failed or was incomplete.</summary>
    Failing,

    /// <summary>There are open errors.</summary>
    Errors,

    /// <summary>A job has never run.</summary>
    NeverRun,

    /// <summary>A destination never had a complete copy.</summary>
    NeverComplete,

    /// <summary>A copy is older than the schedule promises.</summary>
    Overdue,

    /// <summary>A removable store has been disconnected for too long.</summary>
    Disconnected,

    /// <summary>A job is paused or stopped.</summary>
    Held,

    /// <summary>There are open warnings.</summary>
    Warnings,
}

/// <summary>A reason why data may not be saved as configured.</summary>
/// <param name="Kind">What it is about.</param>
/// <param name="Severity">How severe it is. <see cref="Severity.Info"/> does not affect the health.</param>
/// <param name="Sentence">The problem as a sentence that can stand alone.</param>
public sealed record HealthProblem(HealthProblemKind Kind, Severity Severity, string Sentence)
{
    /// <summary>The problem in a list that names the job beside it.</summary>
    public string Message { get => field ?? Sentence; init; }

    /// <summary>The sentence without the text of findings, for a page that lists those itself.</summary>
    public string Headline { get => field ?? Sentence; init; }

    /// <summary>What to do; null for nothing.</summary>
    public string? Advice { get; init; }
}

/// <summary>Health as one word of the API.</summary>
internal static class HealthWord
{
    /// <summary>Nothing is wrong.</summary>
    public const string Healthy = "healthy";

    /// <summary>The word for the most severe problem.</summary>
    public static string Of(IEnumerable<Severity> severities) => severities.DefaultIfEmpty(Severity.Info).Max() switch
    {
        Severity.Error => "errors",
        Severity.Warning => "warnings",
        _ => Healthy,
    };
}
