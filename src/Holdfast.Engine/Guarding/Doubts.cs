using Holdfast.Engine.Model;

namespace Holdfast.Engine.Guarding;

/// <summary>What guards doubt of a plan.</summary>
public sealed record Doubts
{
    /// <summary>Nothing.</summary>
    public static Doubts None { get; } = new();

    /// <summary>The whole plan, because the source may not be what it was.</summary>
    public bool Everything { get; init; }

    /// <summary>All deletions.</summary>
    public bool Removals { get; init; }

    /// <summary>All replacements of existing files.</summary>
    public bool Replacements { get; init; }

    /// <summary>Directories in which all deletions are doubted.</summary>
    public IReadOnlyList<TreePath> Directories { get; init; } = [];

    /// <summary>What several guards doubt together.</summary>
    public static Doubts Of(IReadOnlyList<Refusal> refusals) => new()
    {
        Everything = refusals.Any(refusal => refusal.Doubts.Everything),
        Removals = refusals.Any(refusal => refusal.Doubts.Removals),
        Replacements = refusals.Any(refusal => refusal.Doubts.Replacements),
        Directories = [.. refusals.SelectMany(refusal => refusal.Doubts.Directories)],
    };

    /// <summary>Whether the deletion of a name is doubted.</summary>
    public bool IsRemoval(TreePath path) => Everything || Removals || Directories.Any(directory => path.IsIn(directory));
}
