namespace Holdfast.State.Merging;

/// <summary>What only grows while a database is written. It goes back when an older copy takes its place.</summary>
/// <param name="Modified">See <see cref="MergeSource.Modified"/>.</param>
/// <param name="Commits">The change counter in its header; 0 if it is not known.</param>
/// <param name="Schema">See <see cref="SourceDatabase.SchemaHash"/>.</param>
internal sealed record SourceProgress(long Modified, long Commits, long Schema)
{
    // SQLite's backup begins to count anew, and Holdfast copies some databases that way.
    private const long OfBackup = 2;

    /// <summary>Whether this state is older than one that was read earlier. A migration may rebuild a database.</summary>
    public bool IsBefore(SourceProgress other) =>
        Modified < other.Modified || (Schema == other.Schema && Commits > OfBackup && Commits < other.Commits);

    /// <summary>Whether this state has certainly had more transactions than one that was read earlier.</summary>
    public bool IsAfter(SourceProgress other) =>
        Modified >= other.Modified && Schema == other.Schema && other.Commits > OfBackup && Commits > other.Commits;
}
