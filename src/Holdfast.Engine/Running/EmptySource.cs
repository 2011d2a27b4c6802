using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>A source without any file: a wrong path, prefix or account looks the same as one that is meant to be empty.</summary>
public static class EmptySource
{
    /// <summary>Code of the finding, and of the guard that asks when the source had files before.</summary>
    public const string Code = "empty-source";

    /// <summary>The finding that reports it.</summary>
    /// <param name="source">Name of the source.</param>
    /// <param name="filters">Which of its files are copied.</param>
    /// <param name="isApproved">Whether somebody approved a run with an empty source, and so knows of it.</param>
    public static Finding Finding(string source, FilterSet filters, bool isApproved)
    {
        return new Finding(
            Code, isApproved ? Severity.Info : Severity.Warning, TreePath.Root, $"nothing is copied: source {source} has no files{(filters.Rules.Count > 0 ? " that its filters include" : "")}",
            "check its path, and what its account may read; acknowledge this if it is meant to be empty");
    }

    /// <summary>Whether an earlier run reported it, and no later one found files.</summary>
    internal static async ValueTask<bool> IsKnownAsync(IStateDb state, RunRequest request, CancellationToken cancellation) =>
        (await state.Findings.OpenAsync(request.FindingsJob, int.MaxValue, cancellation)).Any(open => open.Finding.Code == Code && open.Finding.Store == request.Destination.Facts.Name);
}
