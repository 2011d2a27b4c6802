using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A path in some snapshots of a pair, with what is below it.</summary>
/// <param name="Pair">The pair.</param>
/// <param name="Path">The path.</param>
/// <param name="Since">The first of the snapshots.</param>
/// <param name="Until">The first one after them; 0 for none.</param>
public sealed record SavedPath(SyncPair Pair, TreePath Path, long Since = 0, long Until = 0);

/// <summary>A directory of a job that is also in a series of restic.</summary>
/// <param name="InJob">Its path in the job.</param>
/// <param name="Pair">The series.</param>
/// <param name="InSeries">Its path there.</param>
public sealed record EarlierTree(TreePath InJob, SyncPair Pair, TreePath InSeries)
{
    /// <summary>The patterns that restic has recorded with its last snapshot, for paths of the job.</summary>
    public FilterSet Patterns { get; init; } = FilterSet.Empty;
}

/// <summary>The result of the check of a repository.</summary>
/// <param name="Damage">Its damaged files.</param>
/// <param name="Snapshots">The number of its snapshots.</param>
/// <param name="IsIntact">Whether all can be restored completely. If not, the record shows what is lost, if anything is.</param>
public sealed record CheckedRepository(IReadOnlyList<Finding> Damage, int Snapshots, bool IsIntact);

/// <summary>
/// A destination that stores snapshots instead of files. Its snapshots are its catalog, and it has no trash: a content
/// stays for as long as a snapshot has it, and the destination stamp of any row opens it. As a store it shows what is
/// recorded. Jobs and machines share it without sharing a tree, see <see cref="Series"/>.
/// </summary>
public interface IRepository
{
    /// <summary>Whether packs were found damaged since the last pruning. restic fails as long as the index has them.</summary>
    bool HasPacksToDrop { get; }

    /// <summary>What new snapshots record of their writer; null for nothing.</summary>
    WriterRecord? Writer { get; set; }

    /// <summary>Who last wrote a snapshot under the name of this machine; null if none says so.</summary>
    ValueTask<WriterRecord?> FindWriterAsync(CancellationToken cancellation);

    /// <summary>Takes what the snapshot of a run lacks, which is written with it.</summary>
    void NoteGaps(string run, SnapshotGaps gaps);

    /// <summary>What the snapshot of a run lacks; null if it does not say.</summary>
    ValueTask<SnapshotGaps?> FindGapsAsync(string run, CancellationToken cancellation);

    /// <summary>What saved the sources of a job before its first run: a job of that name on another machine, or restic.</summary>
    /// <param name="state">The state.</param>
    /// <param name="job">The job.</param>
    /// <param name="resolve">Returns where a path of this machine leads. The programs may name a directory differently.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Null for nothing. The trees are those in which restic has saved the sources on this machine.</returns>
    ValueTask<(Predecessor Found, IReadOnlyList<EarlierTree> Trees)?> FindPredecessorAsync(
        IStateDb state,
        string job,
        Func<string, string> resolve,
        CancellationToken cancellation
    );

    /// <summary>The files of snapshots that were written since some time, and are damaged.</summary>
    ValueTask<IReadOnlyList<TreePath>> ListUnreadableAsync(DateTimeOffset since, CancellationToken cancellation);

    /// <summary>The other machines whose snapshots the state does not follow.</summary>
    ValueTask<IReadOnlyList<string>> ListOtherHostsAsync(IStateDb state, CancellationToken cancellation);

    /// <summary>Which of those began to save the paths of a series after its last snapshot, as after a change of the host name.</summary>
    ValueTask<(string Host, DateTimeOffset Since)?> FindSuccessorAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    );

    /// <summary>Whether snapshots were added or removed that the state does not know of.</summary>
    ValueTask<bool> HasNewsAsync(IStateDb state, CancellationToken cancellation);

    /// <summary>
    /// A number that changes when something else removes a snapshot that a job of this machine wrote.
    /// It costs one listing, and needs no lock.
    /// </summary>
    ValueTask<long> StampLossesAsync(CancellationToken cancellation);

    /// <summary>The jobs of this machine whose newest snapshot was removed since the repository was last read.</summary>
    ValueTask<IReadOnlyList<string>> ListSetBackAsync(CancellationToken cancellation);

    /// <summary>Brings the record in the state up to date.</summary>
    /// <param name="state">The state.</param>
    /// <param name="job">The job that is about to run; null for none.</param>
    /// <param name="cancellation">Cancels the call; the next one continues.</param>
    /// <returns>What could not be read.</returns>
    ValueTask<IReadOnlyList<Finding>> ReadAsync(IStateDb state, string? job, CancellationToken cancellation);

    /// <summary>Marks the rows of a pair as damaged whose content is lost, before a run relies on them.</summary>
    /// <param name="state">The state.</param>
    /// <param name="pair">The pair.</param>
    /// <param name="run">The run.</param>
    /// <param name="lists">Whether the run would list a store of files. Otherwise a costly listing is made once a day.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The finding if there are any.</returns>
    ValueTask<Finding?> MarkLostAsync(
        IStateDb state,
        SyncPair pair,
        string run,
        bool lists,
        CancellationToken cancellation
    );

    /// <summary>Writes the last snapshot of a pair if it is new, and changed pins. Needs the store's lock.</summary>
    /// <param name="state">The state.</param>
    /// <param name="pair">The pair.</param>
    /// <param name="run">The run that writes. Unless it has come to its end, no snapshot is added.</param>
    /// <param name="cancellation">Cancels the call; the next run writes a snapshot.</param>
    /// <returns>What is doubtful about the data that the run found stored already.</returns>
    ValueTask<IReadOnlyList<Finding>> WriteAsync(
        IStateDb state,
        SyncPair pair,
        RunRecord run,
        CancellationToken cancellation
    );

    /// <summary>
    /// Writes what a running backup has recorded as an incomplete snapshot, unless the repository has a finished one of
    /// its source, or restic has saved a part of that. The end of the run replaces it.
    /// </summary>
    ValueTask CheckpointAsync(IStateDb state, SyncPair pair, RunRecord run, CancellationToken cancellation);

    /// <summary>Whether another program on this machine has saved a part of a job's source after the last snapshot of that job.</summary>
    ValueTask<bool> IsOvertakenAsync(IStateDb state, SyncPair pair, CancellationToken cancellation);

    /// <summary>Whether the repository has the last snapshot of a pair.</summary>
    ValueTask<bool> IsWrittenAsync(IStateDb state, SyncPair pair, CancellationToken cancellation);

    /// <summary>Keeps the open questions with the snapshots of a pair. Needs the store's lock.</summary>
    ValueTask WriteQuestionsAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<RunRecord> asked,
        CancellationToken cancellation
    );

    /// <summary>Looks for damage, after which <see cref="IsIntactAsync"/> knows of it.</summary>
    /// <param name="reads">Whether a file of the repository is read, and not only listed.</param>
    /// <param name="progress">Counts what is read.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<CheckedRepository> CheckAsync(
        Func<TreePath, bool> reads,
        RunProgress progress,
        CancellationToken cancellation
    );

    /// <summary>Saves the lost parts of the content of a row again. Needs the lock.</summary>
    Task RepairAsync(BaselineEntry row, IContentReader content, CancellationToken cancellation);

    /// <summary>Whether nothing is known that would keep the content of a row from being read.</summary>
    ValueTask<bool> IsIntactAsync(BaselineEntry row, CancellationToken cancellation);

    /// <summary>Deletes snapshots of a pair, here and in the state, and may keep their deleted files. Needs the store's lock.</summary>
    ValueTask ForgetAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<long> snapshots,
        bool keepsDeleted,
        CancellationToken cancellation
    );

    /// <summary>Notes that a rule limits the age of the deleted files that were kept for a pair without one.</summary>
    /// <returns>Since when it does, in <see cref="SteadyTime.Seconds"/> like <paramref name="now"/>; null if there are none.</returns>
    ValueTask<long?> LimitDeletedFilesAsync(IStateDb state, SyncPair pair, long now, CancellationToken cancellation);

    /// <summary>Deletes the snapshot of those files. Needs the store's lock.</summary>
    ValueTask ForgetDeletedFilesAsync(IStateDb state, SyncPair pair, CancellationToken cancellation);

    /// <summary>Removes paths from snapshots, and deletes their data. Needs the store's lock.</summary>
    ValueTask PurgeAsync(IStateDb state, IReadOnlyList<SavedPath> paths, CancellationToken cancellation);

    /// <summary>
    /// Deletes a limited amount of data that no snapshot needs, if that is due and nobody else uses the repository.
    /// The next run reports what keeps it from that for good.
    /// </summary>
    /// <param name="pair">The pair whose job does it.</param>
    /// <param name="isFull">Whether the store is full, so that it cannot wait.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask PruneAsync(SyncPair pair, bool isFull, CancellationToken cancellation);

    /// <summary>Reads a content, and returns the bytes that saving it would add.</summary>
    ValueTask<long> MeasureAsync(IContentReader content, CancellationToken cancellation);

    /// <summary>The bytes that deleting snapshots of a pair is sure to free, each after the older ones of them.</summary>
    /// <returns>The bytes by the number of the snapshot; none while nothing can be pruned.</returns>
    ValueTask<IReadOnlyDictionary<long, long>> MeasureAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlySet<long> snapshots,
        bool keepsDeleted,
        CancellationToken cancellation
    );

    /// <summary>The bytes that new contents may take: negative if less is free than pruning needs, null if unknown.</summary>
    ValueTask<long?> FindRoomAsync(CancellationToken cancellation);

    /// <summary>Writes a file that belongs to no snapshot, reads it back, and deletes it. Needs no lock.</summary>
    /// <returns>False if the store takes no file before the repository is created.</returns>
    /// <exception cref="StoreException">One of these failed.</exception>
    ValueTask<bool> TestWritingAsync(CancellationToken cancellation);

    /// <summary>Tells what the server does with the files: whether it keeps what is deleted, and deletes by itself.</summary>
    /// <exception cref="StoreException">It cannot be asked.</exception>
    Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellation);

    /// <summary>Whether a run of a job had no room for all files, and none has saved everything since.</summary>
    bool LackedRoom(string job);

    /// <summary>What keeps data from being deleted.</summary>
    IEnumerable<Finding> FindObstacles();

    /// <summary>Records <see cref="LackedRoom"/>.</summary>
    void NoteRoom(string job, bool isFull);

    /// <summary>Records that the store has refused a run for lack of room. If it reports none, that gives an estimate.</summary>
    void NoteRefusal(string job);

    /// <summary>Forgets that estimate unless it is recent: the quota may have been raised.</summary>
    void ForgetQuota(TimeSpan olderThan);
}
