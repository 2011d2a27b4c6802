using Holdfast.Engine.Model;

namespace Holdfast.Engine.Guarding;

/// <summary>Why a guard will not let a plan go on.</summary>
/// <param name="Reason">The guard; a single reason.</param>
/// <param name="Message">What it saw, in a sentence with the figures.</param>
/// <param name="MayBeApproved">Whether a person can let the plan go on all the same; when not, the cause must be mended first.</param>
public sealed record Refusal(RunReasons Reason, string Message, bool MayBeApproved)
{
    /// <summary>Stable name of the guard, in kebab case.</summary>
    public string Guard => RunReasonNames.Of(Reason).Single();

    /// <summary>The refusal as it appears in the message of a run.</summary>
    public string Text => $"{Guard}: {Message}";

    /// <summary>What waits until somebody has approved it; everything else is done.</summary>
    public Doubts Doubts { get; init; } = Doubts.None;
}
