namespace Holdfast.Engine.Model;

/// <summary>What saved the sources of a job in a repository before its first run.</summary>
/// <param name="Host">The other machine that had a job of that name, or saved these directories; null for restic on this one.</param>
/// <param name="Files">The files of its last snapshot.</param>
public sealed record Predecessor(string? Host, long Files)
{
    /// <summary>The files that it had of each source of a list, by the directory of that, as far as they are known.</summary>
    public IReadOnlyDictionary<TreePath, long> Sources { get; init; } = new Dictionary<TreePath, long>();

    /// <summary>Some files that restic has saved of the sources under other host names, later than under this one.</summary>
    public IReadOnlyList<SavedInode> Samples { get; init; } = [];

    /// <summary>The host name under which restic has saved the very files that the source has; null for none.</summary>
    public string? FormerName { get; init; }

    /// <summary>The mount points of which restic has saved files, and the first run would save none.</summary>
    public IReadOnlyList<Entry> LostMounts { get; init; } = [];

    /// <summary>What restic has left out and the first run would save, the largest first.</summary>
    public IReadOnlyList<(TreePath Path, long Bytes)> LeftOut { get; init; } = [];
}

/// <summary>A file in a snapshot of some host, by its path in the job. A copy of it has another inode or change time.</summary>
public sealed record SavedInode(string Host, TreePath Path, ulong Inode, long Ctime);
