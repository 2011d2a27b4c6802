using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Directories that interrupted restores have made, and that still lack their owner and mode.</summary>
/// <param name="Recorded">Those that are recorded.</param>
/// <param name="Since">When the first of these restores began, in nanoseconds since 1970-01-01 UTC: a kill can come between a directory and its record.</param>
internal sealed record UnfinishedDirectories(HashSet<TreePath> Recorded, long Since)
{
    /// <summary>The mode of a directory until it is finished.</summary>
    public const int NewMode = Modes.O700;

    /// <summary>Whether an entry was created since, so that it may lack what is set last.</summary>
    public bool IsNew(Entry entry) => entry.Btime >= Since;

    /// <summary>Whether a directory is one of them.</summary>
    public bool Has(Entry directory) =>
        Recorded.Contains(directory.Path) || (directory.Mode == NewMode && IsNew(directory));
}
