using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A file that was renamed inside a store.</summary>
/// <param name="From">The old name.</param>
/// <param name="To">The new one.</param>
/// <param name="At">When the run began that renamed it, seconds since 1970-01-01 UTC.</param>
public sealed record Renamed(TreePath From, TreePath To, long At);

/// <summary>A job's records of one destination. They tell what the source and the destination contained at any time.</summary>
/// <param name="Pair">The pair that the baseline belongs to.</param>
/// <param name="Source">Name of the store that is copied.</param>
/// <param name="Destination">Name of the store that has the copy.</param>
/// <param name="First">When the first run began. Nothing is known about the time before.</param>
/// <param name="Latest">When the latest run began.</param>
public sealed record RecordedCopy(SyncPair Pair, string Source, string Destination, DateTimeOffset First, DateTimeOffset Latest)
{
    /// <summary>The kind of the job in its latest run.</summary>
    public string Kind { get; init; } = "";

    /// <summary>Whether it has a tree of its own, as in a repository. The jobs of a store of files share one.</summary>
    public bool IsSeries => Series.IsRepository(Pair.DestinationUuid);

    /// <summary>Its machine, with <c>@</c> before the name; empty for this one.</summary>
    public string Host => Series.HostOf(Pair.Job);

    /// <inheritdoc cref="Series.IsForeign"/>
    public bool IsForeign => Series.IsForeign(Pair.Job);

    /// <inheritdoc cref="Series.IsOfJob"/>
    public bool IsOfJob => Series.IsOfJob(Pair.Job);

    /// <inheritdoc cref="Series.IsOfOtherProgram"/>
    public bool IsOfOtherProgram => Series.IsOfOtherProgram(Pair.Job);

    /// <inheritdoc cref="Series.HasDeletedFiles"/>
    public bool HasDeletedFiles => Series.HasDeletedFiles(Pair.Job);

    /// <summary>What another program has saved in it, relative to the root; none if that is the source of a job.</summary>
    public TreePath[] Tops =>
        Source.StartsWith('/')
            ? [.. Source.Split(",/").Select(path => TreePath.FromAbsolute($"/{path}/".Replace("/./", "/", StringComparison.Ordinal)))]
            : [];

    /// <summary>Whether one of its <see cref="Tops"/> has a path, or a part of it.</summary>
    public bool Covers(TreePath path) => Tops.Any(top => top.Overlaps(path));

    /// <summary>Whether another one is of the same source on the same machine.</summary>
    public bool HasSourceOf(RecordedCopy other) => Source == other.Source && Host == other.Host;

    /// <summary>Whether it has the deleted files of a job.</summary>
    public bool HasDeletedFilesOf(RecordedCopy job) => HasDeletedFiles && job.IsOfJob && HasSourceOf(job);
}

/// <summary>A recorded entry of a directory.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Size">Bytes of content.</param>
/// <param name="Mtime">When it was last modified, nanoseconds since 1970-01-01 UTC; 0 if unknown.</param>
/// <param name="Versions">Number of versions of a file, including the current one; 0 for a directory.</param>
/// <param name="DeletedAt">When it was deleted, or had vanished from the source, seconds since 1970-01-01 UTC; 0 if it was in place.</param>
public sealed record RecordedEntry(TreePath Path, EntryKind Kind, long Size, long Mtime, int Versions, long DeletedAt)
{
    /// <summary>Whether it is a directory.</summary>
    public bool IsDirectory => Kind == EntryKind.Directory;

    /// <summary>Bytes of all files below a directory; null for other entries, and in earlier snapshots.</summary>
    public long? TotalSize { get; init; }

    /// <summary>The sort key.</summary>
    public byte[] Key => CanonicalOrder.Key(Path, IsDirectory);
}

/// <summary>What is recorded about versions: former content of directories, trash, renamed and deleted files.</summary>
public interface IVersions
{
    /// <summary>Records of the jobs that have a store as source or destination, those with the latest runs first.</summary>
    /// <remarks>A list of sources that no job had in its last run stands for the lists that share a source with it.</remarks>
    ValueTask<IReadOnlyList<RecordedCopy>> CopiesAsync(string store, CancellationToken cancellation);

    /// <summary>Records of the jobs that copy to the store with this marker, whatever it is called.</summary>
    ValueTask<IReadOnlyList<RecordedCopy>> CopiesToAsync(string storeUuid, CancellationToken cancellation);

    /// <summary>Files in the trash of the store with this marker (<see cref="StoreFacts.Uuid"/>), by path and then age, the oldest first.</summary>
    IAsyncEnumerable<TrashedVersion> OfStoreAsync(string storeUuid, CancellationToken cancellation) => OfStoreAsync(storeUuid, Scope.All, cancellation);

    /// <summary>Some files in the trash of the store with this marker.</summary>
    IAsyncEnumerable<TrashedVersion> OfStoreAsync(string storeUuid, Scope scope, CancellationToken cancellation);

    /// <summary>Records that a version has another place in the trash. The next catalogs are written as a whole.</summary>
    ValueTask MoveAsync(TrashedVersion version, TreePath place, CancellationToken cancellation);

    /// <summary>Records that files were deleted from the trash.</summary>
    ValueTask ForgetAsync(IReadOnlyList<TrashedVersion> versions, CancellationToken cancellation);

    /// <summary>Files that were renamed in the store with this marker by runs that began after a moment, the newest first.</summary>
    ValueTask<IReadOnlyList<Renamed>> RenamedAsync(string storeUuid, long after, CancellationToken cancellation);

    /// <summary>Files that were missing in the source of a pair at a given time, and that no pinned snapshot has, in order.</summary>
    /// <param name="pair">The pair of stores.</param>
    /// <param name="before">The moment, as <see cref="SteadyTime.Seconds"/>.</param>
    /// <param name="ahead"><see cref="SteadyTime.AheadSinceJump"/>: that jump adds nothing to the time.</param>
    /// <param name="limit">At most this many.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<BaselineEntry>> GoneAsync(SyncPair pair, long before, long ahead, int limit, CancellationToken cancellation);

    /// <summary>Entries that are missing in the source of a pair, and whose paths contain some bytes.</summary>
    ValueTask<IReadOnlyList<BaselineEntry>> GoneAsync(SyncPair pair, ReadOnlyMemory<byte> part, CancellationToken cancellation);
}
