using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>The state of Holdfast: baselines, runs, findings, known stores and events. Only one process at a time writes to it.</summary>
public interface IStateDb : IAsyncDisposable
{
    /// <summary>The path of the state directory.</summary>
    string Location { get; }

    /// <summary>The last common state of sources and destinations.</summary>
    IBaselines Baselines { get; }

    /// <summary>Runs, their plans and outcomes.</summary>
    IRuns Runs { get; }

    /// <summary>Transfers that have not ended.</summary>
    ITransfers Transfers { get; }

    /// <summary>Open and resolved findings.</summary>
    IFindings Findings { get; }

    /// <summary>All stores that were used.</summary>
    IKnownStores Stores { get; }

    /// <summary>Events.</summary>
    IEvents Events { get; }

    /// <summary>Queries of the dashboard about runs.</summary>
    IRunViews Views { get; }

    /// <summary>Versions of files.</summary>
    IVersions Versions { get; }

    /// <summary>What sources were after each run.</summary>
    ISnapshots Snapshots { get; }

    /// <summary>Catalogs in stores.</summary>
    ICatalogs Catalogs { get; }

    /// <summary>Accounts of the API, and the audit log.</summary>
    IAccountsDb Access { get; }

    /// <summary>Sent notifications and those still to be sent.</summary>
    IAlerts Alerts { get; }

    /// <summary>Directories of former users.</summary>
    IOrphans Orphans { get; }

    /// <summary>Frees cached data.</summary>
    ValueTask ShrinkAsync(CancellationToken cancellation);
}

/// <summary>A job and one of its destinations.</summary>
/// <param name="Id">Row number in the state.</param>
/// <param name="Job">Name of the job.</param>
/// <param name="DestinationUuid">Marker of the destination.</param>
/// <param name="SourceFileSystem">File-system id of the source when the baseline was last recorded; empty at first.</param>
/// <param name="DestinationFileSystem">The same for the destination.</param>
/// <param name="Entries">Number of recorded entries.</param>
public sealed record SyncPair(long Id, string Job, string DestinationUuid, string SourceFileSystem, string DestinationFileSystem, long Entries);

/// <summary>The last common state of sources and destinations. The key is (job, marker of the destination, path).</summary>
public interface IBaselines
{
    /// <summary>Returns the pair of a job and a destination. Creates it if necessary.</summary>
    ValueTask<SyncPair> OpenPairAsync(string job, string destinationUuid, CancellationToken cancellation);

    /// <summary>Gives the records and runs of a pair to another job, in place of those that it has of that destination.</summary>
    ValueTask RenameAsync(SyncPair pair, string job, CancellationToken cancellation);

    /// <summary>Total size of all recorded files.</summary>
    ValueTask<long> BytesAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Counts the entries that the destination keeps although the source has deleted them.</summary>
    ValueTask<long> CountGoneAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Counts the files that were found deleted from the source since a moment, and those that it still has; null if none were deleted.</summary>
    ValueTask<GoneFiles?> GoneAsync(SyncPair pair, DateTimeOffset since, CancellationToken cancellation);

    /// <summary>Returns the pair of a job and a destination; null if nothing is recorded.</summary>
    ValueTask<SyncPair?> FindPairAsync(string job, string destinationUuid, CancellationToken cancellation);

    /// <summary>The pairs of a job with the last known names of their destinations, the last used one at the end. Destinations without a name are left out.</summary>
    ValueTask<IReadOnlyList<(SyncPair Pair, string Store)>> PairsAsync(string job, CancellationToken cancellation);

    /// <summary>Records the file systems to which the pair's inode numbers belong.</summary>
    ValueTask SetFileSystemsAsync(SyncPair pair, string source, string destination, CancellationToken cancellation);

    /// <summary>Updates status times that a run of another job changed, where the previous time is the recorded one.</summary>
    /// <param name="pair">The pair.</param>
    /// <param name="isSource">Whether the files are in its source; otherwise they are in its destination.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="cancellation">Cancels before anything is changed.</param>
    ValueTask ChangeStatusAsync(SyncPair pair, bool isSource, IReadOnlyList<StatusChange> changes, CancellationToken cancellation);

    /// <summary>Whether a file differed on both sides when it was last read, and has not changed since.</summary>
    ValueTask<bool> IsKnownConflictAsync(SyncPair pair, Conflict conflict, CancellationToken cancellation);

    /// <summary>Records files that differed when they were read on both sides.</summary>
    ValueTask AddConflictsAsync(SyncPair pair, IReadOnlyList<Conflict> conflicts, CancellationToken cancellation);

    /// <summary>The recorded mount points in the pair's source, in canonical order.</summary>
    ValueTask<IReadOnlyList<KnownMount>> MountsAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Records a file system that is mounted in the pair's source. Replaces an earlier one at that path.</summary>
    ValueTask AddMountAsync(SyncPair pair, KnownMount mount, CancellationToken cancellation);

    /// <summary>Deletes a recorded mount point. From now on, missing files below it count as deleted.</summary>
    ValueTask RemoveMountsAsync(SyncPair pair, IReadOnlyList<TreePath> paths, CancellationToken cancellation);

    /// <summary>The baseline in canonical order, or a scope of it. Items of the scope that are not deep return only their own rows.</summary>
    IAsyncEnumerable<BaselineEntry> ReadAsync(SyncPair pair, Scope scope, CancellationToken cancellation);

    /// <summary>The whole baseline in canonical order, with unchanged files packed.</summary>
    IAsyncEnumerable<BaselineEntry> ReadPackedAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Records files that were found settled. They count as settled until one of their records changes.</summary>
    ValueTask SettleAsync(SyncPair pair, IReadOnlyList<SettledFiles> files, CancellationToken cancellation);

    /// <summary>Up to a hundred other recorded names with the inode number of a file.</summary>
    /// <param name="pair">The pair.</param>
    /// <param name="source">The file in the source, under one of its names.</param>
    /// <param name="asItIs">Whether they must have been recorded after the file was last written.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<BaselineEntry>> FindLinksAsync(SyncPair pair, Entry source, bool asItIs, CancellationToken cancellation);

    /// <summary>Hashes of the pieces in which a file was transferred; null if it was transferred as a whole.</summary>
    ValueTask<PartHashes?> PartsAsync(ContentHash hash, CancellationToken cancellation);

    /// <summary>Recorded names whose source file had this inode and more than one name, in canonical order.</summary>
    ValueTask<IReadOnlyList<BaselineEntry>> NamesAsync(SyncPair pair, ulong sourceInode, CancellationToken cancellation);

    /// <summary>Finds files that had one name when they were recorded, by their inodes. Reads all rows.</summary>
    ValueTask<IReadOnlyList<TreePath>> FindSingleNamesAsync(
        SyncPair pair, IReadOnlySet<ulong> sourceInodes, CancellationToken cancellation);
}

/// <summary>What was deleted from a source since some moment, and what it still has.</summary>
/// <param name="Files">Number of deleted files.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Left">Number of files that the source still has.</param>
/// <param name="LeftBytes">Their size.</param>
/// <param name="New">How many of these were copied since that moment.</param>
public readonly record struct GoneFiles(long Files, long Bytes, long Left, long LeftBytes, long New);

/// <summary>A file whose content differs on the two sides.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Seen">Inode, times and size on both sides.</param>
public sealed record Conflict(TreePath Path, string Seen)
{
    /// <summary>The conflict of an operation that compares two files; null if one of them is unknown.</summary>
    public static Conflict? Of(Operation operation)
    {
        return operation is { Source: { } source, Destination: { } destination } ? new Conflict(operation.Path, $"{Text(source)} {Text(destination)}") : null;
    }

    private static string Text(Entry entry) => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{entry.Inode}:{entry.Mtime}:{entry.Ctime}:{entry.Size}");
}

/// <summary>A status time that changed because owner or mode were set.</summary>
/// <param name="Path">The path.</param>
/// <param name="IsDirectory">Which of the two rows of a path it is.</param>
/// <param name="Inode">The inode.</param>
/// <param name="Before">The previous status time, nanoseconds since 1970-01-01 UTC.</param>
/// <param name="After">The new one.</param>
public readonly record struct StatusChange(TreePath Path, bool IsDirectory, ulong Inode, long Before, long After);

/// <summary>A file system that is mounted in a source.</summary>
/// <param name="Path">The mount point.</param>
/// <param name="FileSystem">Its id; empty if unknown.</param>
public sealed record KnownMount(TreePath Path, string FileSystem)
{
    /// <summary>Ends the id of a subvolume that is part of the file system around it, and cannot be unmounted.</summary>
    public const string Nested = " nested";

    /// <summary>Ends the id of a mount that comes and goes in normal operation, and takes no stored data with it.</summary>
    public const string Transient = " transient";

    /// <summary>The id of the directory that a source has in a list. The identity of its store is checked by itself.</summary>
    public const string Store = "store";
}

/// <summary>A change of a baseline row.</summary>
/// <param name="Path">The path.</param>
/// <param name="IsDirectory">Which of the two rows of a path it is.</param>
/// <param name="Entry">The new row; null to delete it.</param>
public readonly record struct BaselineChange(TreePath Path, bool IsDirectory, BaselineEntry? Entry)
{
    /// <summary>Whether the destination's file has other names, whose rows get the same metadata.</summary>
    public bool HasOtherNames { get; init; }

    /// <summary>Of a new hard link: another name of its file, whose hash it gets.</summary>
    public TreePath? LinkedTo { get; init; }

    /// <summary>Whether only <see cref="BaselineEntry.GoneAt"/> is changed. The rest of the row may have been updated since it was read.</summary>
    public bool IsGoneOnly { get; init; }

    /// <summary>
    /// Whether it is the result of a check, which runs beside other runs: only <see cref="BaselineEntry.VerifiedAt"/> and a
    /// missing hash are taken, and only by a row that still has the content that was checked.
    /// </summary>
    public bool IsCheckOnly { get; init; }

    /// <summary>Whether such a check found the recorded content in a copy with another time, which is recorded too.</summary>
    public bool IsRetimed { get; init; }

    /// <summary>The first snapshot of a row from a catalog. Other changes belong to the snapshot of their run.</summary>
    public long Since { get; init; }
}

/// <summary>Runs, their plans and outcomes.</summary>
public interface IRuns
{
    /// <summary>Records the start of a run.</summary>
    ValueTask BeginAsync(RunRecord run, CancellationToken cancellation);

    /// <summary>Opens the questions of runs again that a later complete run has ended.</summary>
    ValueTask ReopenAsync(IReadOnlyList<string> runs, CancellationToken cancellation);

    /// <summary>Makes a run without operations the latest again, after an earlier one was recorded. Time goes on from the latest.</summary>
    ValueTask MoveToEndAsync(string run, CancellationToken cancellation);

    /// <summary>Adds operations to a run's plan before they are applied. The caller assigns sequence numbers, which are unique in the run.</summary>
    ValueTask AddOperationsAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation);

    /// <summary>
    /// The same for a plan that is followed by <see cref="ITransfers.OpenAsync"/> or by the end of the run. It becomes durable with that, and not before.
    /// </summary>
    ValueTask AddPlanAsync(string run, IReadOnlyList<Operation> operations, CancellationToken cancellation);

    /// <summary>Changes a plan that creates several names of one inode: all but the first become hard links.</summary>
    /// <returns>Names that are separate files in the destination, which the plan would otherwise have left as they are.</returns>
    ValueTask<IReadOnlyList<TreePath>> LinkAsync(string run, CancellationToken cancellation);

    /// <summary>
    /// Finds files in a plan that vanished under one name and have the inode, size and date of a new file under another. This does not prove
    /// a rename: a new file can get the inode number of a deleted one.
    /// </summary>
    /// <returns>Numbers of the operations that create and delete them.</returns>
    ValueTask<IReadOnlyList<(long Created, long Removed)>> FindRenamesAsync(string run, CancellationToken cancellation);

    /// <summary>Operations of a plan by number, in the requested order.</summary>
    ValueTask<IReadOnlyList<Operation>> GetAsync(string run, IReadOnlyList<long> numbers, CancellationToken cancellation);

    /// <summary>Replaces each pair of creation and deletion by a rename.</summary>
    /// <param name="run">The id of the run.</param>
    /// <param name="renames">The operations.</param>
    /// <param name="directories">Operations that set the times of directories which the renames or new links change, unless the plan already has them.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask RenameAsync(string run, IReadOnlyList<(Operation Created, Operation Removed)> renames, IReadOnlyList<Operation> directories, CancellationToken cancellation);

    /// <summary>Operations of a plan without an outcome, in the order in which they are applied (see <see cref="OperationKind"/>).</summary>
    IAsyncEnumerable<Operation> PendingAsync(string run, CancellationToken cancellation);

    /// <summary>All operations of a run with their outcomes, by sequence number.</summary>
    IAsyncEnumerable<Outcome> OutcomesAsync(string run, CancellationToken cancellation);

    /// <summary>Records outcomes and updates the baseline, in one durable transaction. Operations that are not in the plan yet are added.</summary>
    /// <param name="run">The run.</param>
    /// <param name="pair">The pair that the baseline belongs to; null if the run has none.</param>
    /// <param name="outcomes">The outcomes.</param>
    /// <param name="baseline">The changes of the baseline.</param>
    /// <param name="announcement">What will be recorded next, see <see cref="ITransfers"/>; null to leave the announcement unchanged.</param>
    /// <param name="cancellation">Cancels before anything is recorded.</param>
    ValueTask CommitAsync(string run, SyncPair? pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> baseline, Announcement? announcement, CancellationToken cancellation);

    /// <inheritdoc cref="CommitAsync(string, SyncPair?, IReadOnlyList{Outcome}, IReadOnlyList{BaselineChange}, Announcement?, CancellationToken)"/>
    ValueTask CommitAsync(string run, SyncPair? pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> baseline, CancellationToken cancellation) =>
        CommitAsync(run, pair, outcomes, baseline, null, cancellation);

    /// <summary>Updates the record of a run (state, totals, end).</summary>
    ValueTask UpdateAsync(RunRecord run, CancellationToken cancellation);

    /// <summary>Returns a run, or null.</summary>
    ValueTask<RunRecord?> FindAsync(string run, CancellationToken cancellation);

    /// <summary>Time that has passed for this state. Ages are calculated with it, because the clock can jump.</summary>
    ValueTask<SteadyTime> TimeAsync(DateTimeOffset now, CancellationToken cancellation);

    /// <summary>When the files of runs were put into the trash, converted to the current clock.</summary>
    ValueTask<IReadOnlyList<DateTimeOffset>> TrashedAsync(IReadOnlyList<TrashedRun> runs, DateTimeOffset now, CancellationToken cancellation);

    /// <summary>Time by the clock when the first run began after a reading of <see cref="SteadyTime.Seconds"/>; null if there was none.</summary>
    ValueTask<DateTimeOffset?> FirstSinceAsync(long steady, CancellationToken cancellation);

    /// <summary>Start times of all runs by the clock, in the order of the runs; seconds since 1970-01-01 UTC.</summary>
    ValueTask<IReadOnlyList<long>> StartsAsync(CancellationToken cancellation);

    /// <summary>Runs, the newest first. Their order does not depend on the clock.</summary>
    /// <param name="job">Only of this job; null for all.</param>
    /// <param name="limit">At most this many.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<RunRecord>> ListAsync(string? job, int limit, CancellationToken cancellation);

    /// <summary>Whether the plan of a run has an operation of the same kind on the same path without an outcome.</summary>
    ValueTask<bool> IsPendingAsync(string run, Operation operation, CancellationToken cancellation);

    /// <summary>Whether a run did something to a file or link, or is about to.</summary>
    ValueTask<bool> HasOperationAsync(string run, TreePath path, CancellationToken cancellation);

    /// <summary>Number of files that runs of single files have deleted since a moment, minus those they created and approved deletions.</summary>
    /// <remarks>At most as many as the latest snapshot of the pair has fewer than the largest one since then.</remarks>
    ValueTask<long> RemovedSinceAsync(RunRecord run, SyncPair? pair, DateTimeOffset since, CancellationToken cancellation);

    /// <summary>Deletes the operations of a run that have no outcome.</summary>
    ValueTask DropPlanAsync(string run, CancellationToken cancellation);

    /// <summary>Moves the operations of a run that have no outcome to another run.</summary>
    ValueTask MovePlanAsync(string from, string to, CancellationToken cancellation);

    /// <summary>Runs of a job to a destination that need approval, the newest first, back to its last complete run that did not.</summary>
    /// <param name="job">The job.</param>
    /// <param name="destination">The store.</param>
    /// <param name="filter">Which of them.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<RunRecord>> QuestionsAsync(string job, string destination, QuestionFilter filter, CancellationToken cancellation);

    /// <summary>Times of the first and of the latest successful runs of a job to a destination.</summary>
    ValueTask<RunPast> PastAsync(string job, string destination, CancellationToken cancellation);

    /// <summary>When the latest successful run of a job began that scanned everything, to one disk of a destination; null if there is none.</summary>
    ValueTask<SteadyMoment?> LastFullSuccessAsync(string job, string destination, string storeUuid, CancellationToken cancellation);

    /// <summary>All outcomes for a path with their runs, the newest first.</summary>
    ValueTask<IReadOnlyList<(RunRecord Run, Outcome Outcome)>> HistoryAsync(TreePath path, int limit, CancellationToken cancellation);

    /// <summary>Records that the trash of some runs was deleted: what they removed cannot be restored any more.</summary>
    ValueTask ForgetTrashAsync(IReadOnlyList<string> runs, CancellationToken cancellation);

    /// <summary>Deletes the details of runs that ended before a moment and have no trash, and returns how many.</summary>
    ValueTask<int> PruneAsync(DateTimeOffset before, CancellationToken cancellation);

    /// <summary>
    /// Deletes old records of runs that were started by a change and only replaced files whose earlier versions are gone. A directory with a growing log has thousands of them each day.
    /// </summary>
    /// <param name="details">What runs did that started before this moment is deleted.</param>
    /// <param name="runs">Runs that started before this moment are deleted as well.</param>
    /// <param name="cancellation">Cancels the call. What was deleted until then stays deleted.</param>
    /// <returns>How many runs have no details any more.</returns>
    ValueTask<int> PruneWatchedAsync(DateTimeOffset details, DateTimeOffset runs, CancellationToken cancellation);
}

/// <summary>Which runs that need approval are wanted. There can be thousands.</summary>
public readonly record struct QuestionFilter
{
    /// <summary>All of them.</summary>
    public static QuestionFilter All => default;

    /// <summary>Whether those of the job's parts are wanted, instead of its own.</summary>
    public bool IsOfParts { get; init; }

    /// <summary>Only those with this plan; null for all.</summary>
    public string? Digest { get; init; }

    /// <summary>Only those with another plan than this; null for all.</summary>
    public string? OtherThan { get; init; }

    /// <summary>Only those to the store with this marker, or to an unknown one; null for all.</summary>
    public string? StoreUuid { get; init; }

    /// <summary>Whether the oldest come first.</summary>
    public bool OldestFirst { get; init; }

    /// <summary>At most this many; 0 for all.</summary>
    public int Limit { get; init; }
}

/// <summary>Times of a job's runs to a destination.</summary>
/// <param name="First">The first recorded run; null if there is none.</param>
/// <param name="LastSuccess">The latest successful run to the disk that the latest run used; null if there is none.</param>
public sealed record RunPast(SteadyMoment? First, SteadyMoment? LastSuccess)
{
    /// <summary>Marker of that disk; empty if no run has recorded one.</summary>
    public string StoreUuid { get; init; } = "";

    /// <summary>The latest successful run to that disk that scanned everything; null if there is none.</summary>
    public SteadyMoment? LastFullSuccess { get; init; }

    /// <summary>The latest run, also if it has not ended; null if there is none.</summary>
    public RunRecord? Latest { get; init; }

    /// <summary>The latest run with a result: neither running nor cancelled.</summary>
    public RunRecord? LatestResult { get; init; }

    /// <summary>The latest run with a result that scanned everything.</summary>
    public RunRecord? LatestFullResult { get; init; }

    /// <summary>When <see cref="LatestResult"/> began.</summary>
    public SteadyMoment? LatestResultStart { get; init; }

    /// <summary>The latest run that needs approval; null if there is none. Later runs of single files do not change it.</summary>
    public RunRecord? Question { get; init; }
}

/// <summary>The files that a run will create next, announced before they get their names.</summary>
/// <param name="RecordedThrough">Number of the last recorded batch. Announcements up to this batch are deleted. -1 for none.</param>
/// <param name="Batch">Number of the next batch.</param>
/// <param name="Rows">Its rows as they will be recorded.</param>
public sealed record Announcement(long RecordedThrough, long Batch, IReadOnlyList<BaselineEntry> Rows);

/// <summary>A transfer that has not ended.</summary>
/// <param name="Run">Id of the run.</param>
/// <param name="Job">The job that the baseline belongs to.</param>
/// <param name="DestinationUuid">Marker of the destination.</param>
/// <param name="Announced">Files that were announced and are not recorded. They may have got their names.</param>
public sealed record OpenTransfer(string Run, string Job, string DestinationUuid, IReadOnlyList<BaselineEntry> Announced);

/// <summary>
/// Transfers that have not ended. A file is recorded after it got its name, so an interrupted run leaves files that are
/// not recorded. Therefore a run first announces what it is about to create. The next run checks which of these files exist, so
/// files of Holdfast are never taken for files of somebody else.
/// </summary>
public interface ITransfers
{
    /// <summary>Records that a run begins to change its destination. Durable on return.</summary>
    ValueTask OpenAsync(OpenTransfer transfer, CancellationToken cancellation);

    /// <summary>Records that a transfer is complete.</summary>
    ValueTask CloseAsync(string run, CancellationToken cancellation);

    /// <summary>Transfers of a job to a destination that have not ended, by run.</summary>
    ValueTask<IReadOnlyList<OpenTransfer>> FindAsync(string job, string destinationUuid, CancellationToken cancellation);
}

/// <summary>Changes of a job's findings in a store.</summary>
/// <param name="Opened">New findings.</param>
/// <param name="Closed">Resolved findings.</param>
public sealed record FindingChange(FindingTally Opened, FindingTally Closed);

/// <summary>Open and resolved findings.</summary>
public interface IFindings
{
    /// <summary>
    /// Replaces the findings of a scope by those of a run: missing ones are resolved, new ones opened. A finding about a directory that could not be listed is
    /// resolved only by a run over the whole directory. Findings of other stores stay. At most 1,000 findings with the same code are stored; a count tells the total.
    /// </summary>
    /// <returns>The opened and resolved findings.</returns>
    ValueTask<FindingChange> ReplaceAsync(string job, string store, Scope scope, IReadOnlyList<Finding> findings, DateTimeOffset now, CancellationToken cancellation);

    /// <summary>Open findings, the most severe first.</summary>
    ValueTask<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>> OpenAsync(string? job, int limit, CancellationToken cancellation);

    /// <summary>Findings with their marks, open ones first.</summary>
    ValueTask<IReadOnlyList<KnownFinding>> ListAsync(FindingFilter filter, int limit, CancellationToken cancellation);

    /// <summary>Returns a finding, or null.</summary>
    ValueTask<KnownFinding?> FindAsync(long id, CancellationToken cancellation);

    /// <summary>Marks open findings, replacing earlier marks; null removes them.</summary>
    /// <returns>False if one of them does not exist or is resolved. Nothing is changed then.</returns>
    ValueTask<bool> MarkAsync(IReadOnlyList<long> ids, FindingMark? mark, CancellationToken cancellation);
}

/// <summary>All stores that were used.</summary>
public interface IKnownStores
{
    /// <summary>All stores that were used, in no particular order.</summary>
    ValueTask<IReadOnlyList<KnownStore>> ListAsync(CancellationToken cancellation);

    /// <summary>The disks that are used in turn under a name, the last used one first. Most stores have only one.</summary>
    ValueTask<IReadOnlyList<KnownDisk>> DisksAsync(string name, CancellationToken cancellation);

    /// <summary>Removes one of the disks of a store, and ends its open questions.</summary>
    ValueTask RetireAsync(KnownStore disk, CancellationToken cancellation);

    /// <summary>Records a store. A record without a marker never replaces one whose marker another run has written in the meantime.</summary>
    ValueTask SaveAsync(KnownStore store, CancellationToken cancellation);

    /// <summary>Updates name and location in the records of a store, and of disks that are used in turn with it, if the recorded names are no longer configured.</summary>
    /// <param name="store">The store as configured now.</param>
    /// <param name="configured">Names of all configured stores.</param>
    /// <param name="cancellation">Cancels before anything is changed.</param>
    ValueTask FollowAsync(StoreFacts store, IReadOnlyList<string> configured, CancellationToken cancellation);

    /// <summary>Returns which installation changed a store last, as far as the state knows.</summary>
    /// <param name="store">The store.</param>
    /// <param name="run">The run that changed it; null if unknown.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<KnownWriter> FindWriterAsync(StoreFacts store, string? run, CancellationToken cancellation);

    /// <summary>Records whether the next run takes over the store of this name from another installation.</summary>
    ValueTask TakeOverAsync(string name, bool takesOver, CancellationToken cancellation);

    /// <summary>Records that the next runs take over all destinations of this state from other installations.</summary>
    ValueTask TakeOverAllAsync(CancellationToken cancellation);

    /// <summary>What is known about a store's trash; null if it was never measured for this job.</summary>
    ValueTask<KnownTrash?> FindTrashAsync(string storeUuid, string job, CancellationToken cancellation);

    /// <summary>Records what is known about a store's trash.</summary>
    ValueTask SaveTrashAsync(string storeUuid, string job, KnownTrash trash, CancellationToken cancellation);

    /// <summary>Allows another store to replace the ones that were used under this name. Those with a marker stay known, and can be used in turn with the new one.</summary>
    /// <returns>Whether there were any.</returns>
    ValueTask<bool> ForgetAsync(string name, CancellationToken cancellation);
}

/// <summary>Size of a store's trash for a job.</summary>
/// <param name="SweptAt">When it was last measured.</param>
/// <param name="Bytes">Its size then, plus what was added since.</param>
public sealed record KnownTrash(DateTimeOffset SweptAt, long Bytes);

/// <summary>One of several disks that are used in turn under one name.</summary>
/// <param name="Store">Its last record.</param>
/// <param name="CopiedAt">When the last complete run to it began; null if there was none.</param>
public sealed record KnownDisk(KnownStore Store, DateTimeOffset? CopiedAt)
{
    /// <summary>Whether another disk of the store has the same label.</summary>
    public bool SharesLabel { get; init; }

    /// <summary>Its name for people: the label of its file system, or the beginning of its marker.</summary>
    public string Name => Store.Label.Length > 0 && !SharesLabel ? Store.Label : Store.Uuid[..Math.Min(8, Store.Uuid.Length)];
}

/// <summary>A store as it was last used. Several can have the same name and location, such as disks that are used in turn.</summary>
public sealed record KnownStore(string Name, string Location, string Uuid, string FileSystemId, DateTimeOffset SeenAt)
{
    /// <summary>Label of its file system; empty if it has none.</summary>
    public string Label { get; init; } = "";

    /// <summary>See <see cref="StoreFacts.Lineage"/>.</summary>
    public string Lineage { get; init; } = "";

    /// <summary>Whether another store may replace it, or has. It is recognized if it comes back.</summary>
    public bool IsForgotten { get; init; }

    /// <summary>The file system without its subvolume. Stores on the same one run full at the same time.</summary>
    public string Disk => FileSystemId.Split('+')[0];

    /// <summary>Whether it has a marker, which identifies it in any location.</summary>
    public bool IsMarked => StoreFacts.IsMarker(Uuid);

    /// <summary>Creates the record of a store.</summary>
    public static KnownStore Of(StoreFacts facts, DateTimeOffset now)
    {
        return new KnownStore(facts.Name, facts.Location, facts.Uuid, facts.FileSystemId, now) { Label = facts.Label, Lineage = facts.Lineage };
    }
}
