namespace Holdfast.Engine.Model;

/// <summary>Something that is wrong for a while. Status, doctor, metrics, events and alerts are views of problems.</summary>
/// <param name="Code">Stable name in kebab case, such as <c>store-unavailable</c>.</param>
/// <param name="Subject">The job, store or file; null when it is about Holdfast as a whole.</param>
/// <param name="Severity"><see cref="Severity.Info"/> does not affect the health.</param>
/// <param name="Message">What is wrong, for lists that show the subject beside it.</param>
/// <param name="Remedy">What to do.</param>
public sealed record HealthProblem(string Code, string? Subject, Severity Severity, string Message, string Remedy)
{
    /// <summary>The problem as a sentence that names its subject.</summary>
    public string Summary
    {
        get => field ?? (Subject is null ? Message : $"{Subject}: {Message}");
        init;
    }

    /// <summary>When it began; null if that is not known.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>When it ended; null while it lasts.</summary>
    public DateTimeOffset? Ended { get; init; }

    /// <summary>The finding that records it; null for a problem that is computed from runs, stores or checks.</summary>
    public Finding? Finding { get; init; }

    /// <summary>States that a subject does not have a problem, or no longer has it.</summary>
    public static HealthProblem None(string code, string? subject, DateTimeOffset now) =>
        new(code, subject, Severity.Info, "", "") { Ended = now };
}
