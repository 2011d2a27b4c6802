using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>The snapshot that stands for a time.</summary>
/// <param name="Snapshot">The last one that began in or before that second.</param>
/// <param name="IsSubstitute">Whether it is only the nearest one, because the right one was forgotten.</param>
public sealed record FoundSnapshot(Snapshot Snapshot, bool IsSubstitute = false)
{
    /// <summary>The number of the right one if the clock was wrong when this one was made; null without such a doubt.</summary>
    public long? Alternative { get; init; }
}

/// <summary>What a store keeps of an entry from the time before it, or a directory above it, was renamed.</summary>
/// <param name="Path">The name that it had. Other files that had it before or after are not included.</param>
/// <param name="States">Its states, by the id of their pair.</param>
/// <param name="Versions">Its versions.</param>
/// <param name="Copies">The copies that stay under that name although the source has lost it.</param>
public sealed record EarlierName(
    TreePath Path,
    IReadOnlyList<(long Pair, SavedState State)> States,
    IReadOnlyList<TrashedVersion> Versions,
    IReadOnlyList<(long Pair, BaselineEntry Row)> Copies
)
{
    /// <summary>Whether it is a directory.</summary>
    public bool IsDirectory { get; init; }

    /// <summary>Whether the record has another entry of that name too.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether it is only a directory that most files came from. Nothing else in it belongs to the entry.</summary>
    public bool IsGuessed { get; init; }
}

/// <summary>Selects entries of a directory in a snapshot.</summary>
/// <param name="Pair">The pair.</param>
/// <param name="Snapshot">Number of the snapshot.</param>
/// <param name="Directory">The directory.</param>
/// <param name="Limit">At most this many entries.</param>
public sealed record DirectoryQuery(SyncPair Pair, long Snapshot, TreePath Directory, int Limit)
{
    /// <summary>Only entries after the one with this <see cref="RecordedEntry.Key"/>; null for the first page.</summary>
    public byte[]? After { get; init; }

    /// <summary>Whether to include entries that had been deleted before, and are still kept.</summary>
    public bool WithDeleted { get; init; }
}

/// <summary>
/// The record: what the source of each pair was after each run. Commits of a baseline add to it, so the first change
/// that a run records begins its snapshot.
/// </summary>
public interface ISnapshots
{
    /// <summary>Begins a snapshot with a given number. The commits of its run add to it.</summary>
    ValueTask BeginAsync(SyncPair pair, Snapshot snapshot, CancellationToken cancellation);

    /// <summary>Ends the snapshot of a run. A run without changes makes one only if that is due, completes the last, or is the first to fail.</summary>
    /// <param name="pair">The pair.</param>
    /// <param name="run">The run.</param>
    /// <param name="savedAll">Whether it saved all changes that it looked at.</param>
    /// <param name="hasFailed">Whether it is a backup that failed to save files.</param>
    /// <param name="isFull">Whether it looked at the whole source, or at all that the last snapshot lacks.</param>
    /// <param name="isDue">Whether a snapshot is needed even without changes.</param>
    /// <param name="consistency">See <see cref="Snapshot.Consistency"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask EndAsync(
        SyncPair pair,
        string run,
        bool savedAll,
        bool hasFailed,
        bool isFull,
        bool isDue,
        Consistency consistency,
        CancellationToken cancellation
    );

    /// <summary>Snapshots with a number below <paramref name="before"/>, the newest first.</summary>
    ValueTask<IReadOnlyList<Snapshot>> ListAsync(SyncPair pair, long before, int limit, CancellationToken cancellation);

    /// <summary>The snapshot with a number, or the last one of the run with an id; null if there is none.</summary>
    ValueTask<Snapshot?> FindAsync(SyncPair pair, string name, CancellationToken cancellation);

    /// <summary>The snapshot that stands for a time; null if all are later.</summary>
    ValueTask<FoundSnapshot?> FindAsync(SyncPair pair, DateTimeOffset at, CancellationToken cancellation);

    /// <summary>The states of a snapshot, in canonical order.</summary>
    IAsyncEnumerable<SavedState> ReadAsync(SyncPair pair, long snapshot, Scope scope, CancellationToken cancellation);

    /// <summary>The states of all snapshots, in canonical order. Those of one path come with the oldest first.</summary>
    IAsyncEnumerable<SavedState> ReadAllAsync(SyncPair pair, Scope scope, CancellationToken cancellation);

    /// <summary>The entries directly in a directory, in canonical order.</summary>
    ValueTask<IReadOnlyList<RecordedEntry>> ListAsync(DirectoryQuery query, CancellationToken cancellation);

    /// <summary>A part of <paramref name="top"/> that holds all paths whose states differ between two snapshots.</summary>
    ValueTask<Scope> FindChangesAsync(SyncPair pair, long from, long to, TreePath top, CancellationToken cancellation);

    /// <summary>Where the store keeps a content, also under later names: current files first, then versions.</summary>
    ValueTask<IReadOnlyList<ContentPlace>> FindPlacesAsync(
        SyncPair pair,
        BaselineEntry row,
        CancellationToken cancellation
    );

    /// <summary>Records whether a snapshot is kept whatever the rules say.</summary>
    ValueTask PinAsync(SyncPair pair, long snapshot, bool isPinned, CancellationToken cancellation);

    /// <summary>Records <see cref="Snapshot.ResticId"/> and <see cref="Snapshot.Tags"/> of some snapshots.</summary>
    ValueTask SaveLabelsAsync(SyncPair pair, IReadOnlyList<Snapshot> snapshots, CancellationToken cancellation);

    /// <summary>The time until which snapshots may have lost a pin with a damaged catalog; null if none has.</summary>
    ValueTask<DateTimeOffset?> FindUnknownPinsAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>
    /// The files that had been at rest, and got another content in a series of runs over single names since a moment, or
    /// since the last approval.
    /// </summary>
    /// <param name="pair">The pair.</param>
    /// <param name="directory">The directory whose files count.</param>
    /// <param name="since">The moment.</param>
    /// <param name="resting">What such runs have changed since this earlier moment was not at rest.</param>
    /// <param name="matters">Whether a number is large enough to be determined; otherwise 0 is returned.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<long> CountOverwrittenAsync(
        SyncPair pair,
        TreePath directory,
        DateTimeOffset since,
        DateTimeOffset resting,
        Predicate<long> matters,
        CancellationToken cancellation
    );

    /// <summary>Records that no pin is missing.</summary>
    ValueTask ConfirmPinsAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Those among some versions of a store that pinned snapshots need.</summary>
    ValueTask<IReadOnlySet<TrashedVersion>> FindPinnedAsync(
        string storeUuid,
        IReadOnlyList<TrashedVersion> versions,
        CancellationToken cancellation
    );

    /// <summary>Expired snapshots from before a time, except pinned ones and the last way to each content that is kept.</summary>
    ValueTask<IReadOnlyList<long>> FindUnneededAsync(
        SyncPair pair,
        DateTimeOffset before,
        CancellationToken cancellation
    );

    /// <summary>The names outside a path that the entries in it had before, in all sources or in one with its pairs.</summary>
    ValueTask<IReadOnlyList<EarlierName>> FindEarlierNamesAsync(
        string storeUuid,
        TreePath path,
        CancellationToken cancellation,
        (string Source, long[] Pairs)? only = null
    );

    /// <summary>The path that an entry had in a snapshot, if a directory at or above it was renamed since; otherwise null.</summary>
    ValueTask<TreePath?> FindFormerPathAsync(
        SyncPair pair,
        TreePath path,
        long snapshot,
        CancellationToken cancellation
    );

    /// <summary>The last path of each directory that was created or changed after the first snapshot, by its inode and birth time.</summary>
    ValueTask<IReadOnlyDictionary<(ulong Inode, long Btime), TreePath>> FindLastPathsAsync(
        SyncPair pair,
        CancellationToken cancellation
    );

    /// <summary>
    /// Deletes all records of a path and of what is below it in a store, also those under their earlier names.
    /// Its catalogs are written anew the next time. In a repository, that is limited to a source and its pairs.
    /// </summary>
    ValueTask PurgeAsync(
        string storeUuid,
        TreePath path,
        CancellationToken cancellation,
        (string Source, long[] Pairs)? only = null
    );

    /// <summary>
    /// Deletes snapshots, and the states that no other one has. The last and pinned snapshots stay.
    /// In a repository, the rows of deleted files go with their last snapshots.
    /// </summary>
    ValueTask ForgetAsync(SyncPair pair, IReadOnlyList<long> snapshots, CancellationToken cancellation);
}
