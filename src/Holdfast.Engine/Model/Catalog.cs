namespace Holdfast.Engine.Model;

/// <summary>One line of a catalog: a fact that a store tells of itself. Later lines replace earlier ones about the same.</summary>
public abstract record CatalogLine
{
    /// <summary>The line as it is taken from a catalog that others can have written.</summary>
    public CatalogLine AsUnverified() => this switch
    {
        CatalogEntry entry => entry with { Row = entry.Row.AsUnverified() },
        CatalogState ended => new CatalogState(ended.State with { Row = ended.State.Row.AsUnverified() }),
        CatalogOutcome { Outcome.Operation: { Baseline: { } row } operation } done =>
            done with { Outcome = done.Outcome with { Operation = operation with { Baseline = Unchecked(row) } } },
        _ => this,
    };

    // States can be reconstructed from an operation, also with privileges that its row does not show.
    private static BaselineEntry Unchecked(BaselineEntry row) =>
        (row with { Uncopied = row.Uncopied & ~UncopiedAttributes.ExtraChecked }).AsUnverified();
}

/// <summary>A run that changed the store.</summary>
/// <param name="Number">Its place among all runs of the state that recorded it.</param>
/// <param name="Steady">How much time had passed when it began (see <see cref="SteadyTime"/>).</param>
/// <param name="Run">Its record.</param>
public sealed record CatalogRun(long Number, long Steady, RunRecord Run) : CatalogLine;

/// <summary>Something a run did that can be undone, or that other names depend on: what it put into the trash, renamed, linked or gave other metadata.</summary>
/// <param name="Run">Id of the run.</param>
/// <param name="Outcome">What it did.</param>
public sealed record CatalogOutcome(string Run, Outcome Outcome) : CatalogLine;

/// <summary>Versions that the trash no longer keeps.</summary>
/// <param name="Run">The run that put them there.</param>
/// <param name="Seq">Number of the operation that did; null for all of the run.</param>
public sealed record CatalogDrop(string Run, long? Seq) : CatalogLine;

/// <summary>A name as source and store last agreed on it.</summary>
/// <param name="Row">What they agreed on.</param>
/// <param name="Since">The first snapshot that has it; 0 if that is not known.</param>
public sealed record CatalogEntry(BaselineEntry Row, long Since = 0) : CatalogLine;

/// <summary>A state that has ended.</summary>
public sealed record CatalogState(SavedState State) : CatalogLine;

/// <summary>A snapshot.</summary>
public sealed record CatalogSnapshot(Snapshot Snapshot) : CatalogLine;

/// <summary>A name on which nothing is agreed any more.</summary>
/// <param name="Path">The name.</param>
/// <param name="IsDirectory">Which of the two rows a name can have.</param>
public sealed record CatalogAbsence(TreePath Path, bool IsDirectory) : CatalogLine;

/// <summary>Part of a catalog that is written at once. It stands for all segments from its first number to its last.</summary>
/// <param name="First">The first segment it stands for.</param>
/// <param name="Last">Its own number.</param>
/// <param name="Parts">Files it consists of; 0 when that is not known.</param>
public readonly record struct CatalogSegment(long First, long Last, int Parts);

/// <summary>What the first line of each file of a catalog says.</summary>
/// <param name="Job">The job that placed what is listed.</param>
/// <param name="Source">Name of the store it reads.</param>
/// <param name="SourceFileSystem">File system that the source's inode numbers belong to.</param>
/// <param name="DestinationFileSystem">The same of the store itself.</param>
/// <param name="Run">The run that wrote the file.</param>
/// <param name="Written">When it was written.</param>
/// <param name="Mounts">Where file systems were mounted in the source, with their ids.</param>
public sealed record CatalogHeader(string Job, string Source, string SourceFileSystem, string DestinationFileSystem, string Run, DateTimeOffset Written, IReadOnlyList<(TreePath Path, string FileSystem)> Mounts)
{
    /// <summary>Whether the catalog has snapshots and its files have checksums. Version 1 has neither.</summary>
    public bool HasSnapshots { get; init; } = true;

    /// <summary>The rules under which the store's versions are kept; null if they are not known.</summary>
    public KeepRules? Keep { get; init; }
}
