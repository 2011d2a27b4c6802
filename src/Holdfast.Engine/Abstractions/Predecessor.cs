using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>What saved the sources of a job in a repository before its first run.</summary>
/// <param name="Host">The other machine that had a job of that name, or saved these directories; null for restic on this one.</param>
/// <param name="Files">The files of its last snapshot.</param>
public sealed record Predecessor(string? Host, long Files)
{
    /// <summary>The files that it had of each source of a list, by the directory of that, as far as they are known.</summary>
    public IReadOnlyDictionary<TreePath, long> Sources { get; init; } = new Dictionary<TreePath, long>();

    /// <summary>Where restic has saved the sources on this machine.</summary>
    public IReadOnlyList<EarlierTree> Trees { get; init; } = [];

    /// <summary>The mount points of which restic has saved files, and the first run would save none.</summary>
    public IReadOnlyList<Entry> LostMounts { get; init; } = [];
}

/// <summary>A directory of a job that is also in a series of restic.</summary>
/// <param name="InJob">Its path in the job.</param>
/// <param name="Pair">The series.</param>
/// <param name="InSeries">Its path there.</param>
public sealed record EarlierTree(TreePath InJob, SyncPair Pair, TreePath InSeries);
