namespace Holdfast.Engine.Model;

/// <summary>What is known of an incomplete snapshot.</summary>
/// <param name="CompleteSources">Those of several sources that it has completely.</param>
/// <param name="Unsaved">Some of the paths that it lacks, or has in an earlier state, as they are shown.</param>
public sealed record SnapshotGaps(IReadOnlyList<string> CompleteSources, IReadOnlyList<string> Unsaved);
