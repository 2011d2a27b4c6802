using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>The catalog of a destination, as recorded in the state.</summary>
/// <param name="Name">Prefix of the names of its files.</param>
/// <param name="IsUnconfirmed">Whether it was read, but no complete run has confirmed it yet.</param>
public sealed record KnownCatalog(string Name, bool IsUnconfirmed)
{
    /// <summary>The rules under which the store's versions are kept; null if none are recorded.</summary>
    public KeepRules? Keep { get; init; }

    /// <summary>
    /// If these rules were read from the catalog, and no other ones have taken their place: when it was written, in
    /// seconds since 1970-01-01 UTC. Nothing from before that time is deleted.
    /// </summary>
    public long? InheritedAt { get; init; }
}

/// <summary>A backup that had a later snapshot than another one when the state read their catalogs.</summary>
/// <param name="Job">Its job.</param>
/// <param name="Store">The name of its store.</param>
/// <param name="Uuid">The marker of that store.</param>
/// <param name="IsConfirmed">Whether a run has accepted the source as its successor.</param>
public sealed record LaterBackup(string Job, string Store, string Uuid, bool IsConfirmed);

/// <summary>A segment that will be written to a store's catalog.</summary>
/// <param name="Pair">The pair that the catalog belongs to.</param>
/// <param name="Segment">Its numbers; files are counted later.</param>
/// <param name="SinceRun">It contains the changes of runs after this one; 0 for everything that is known.</param>
/// <param name="SinceDrop">The same for deleted versions.</param>
/// <param name="ThroughRun">The last run it contains.</param>
/// <param name="ThroughDrop">The same for deleted versions.</param>
public sealed record CatalogDraft(SyncPair Pair, CatalogSegment Segment, long SinceRun, long SinceDrop, long ThroughRun, long ThroughDrop)
{
    /// <summary>It contains the states that began or ended after this snapshot.</summary>
    public long SinceSnapshot { get; init; }

    /// <summary>The last snapshot that it contains completely.</summary>
    public long ThroughSnapshot { get; init; }
}

/// <summary>
/// What the state records about the catalogs in stores. A segment is made from the state alone. It contains what runs did since the last one, and also
/// the content of small earlier segments, so that there are never many.
/// </summary>
public interface ICatalogs
{
    /// <summary>The catalog of the pair's destination; null if it was not read yet.</summary>
    ValueTask<KnownCatalog?> FindAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Of the catalogs of a store whose rules are inherited, the newest; null if there is none.</summary>
    ValueTask<KnownCatalog?> FindInheritedAsync(string storeUuid, CancellationToken cancellation);

    /// <summary>Records <see cref="KnownCatalog.Keep"/> and <see cref="KnownCatalog.InheritedAt"/>.</summary>
    ValueTask SetRulesAsync(SyncPair pair, KeepRules rules, long? inheritedAt, CancellationToken cancellation);

    /// <summary>Forgets the inherited rules of all catalogs of a store, so that the configured ones apply.</summary>
    ValueTask ForgetInheritedAsync(string storeUuid, CancellationToken cancellation);

    /// <summary>The number of the last segment of a catalog that the state knows; null if it was not read yet.</summary>
    /// <param name="storeUuid">The store.</param>
    /// <param name="name">Prefix of the names of the catalog's files.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<long?> FindLastSegmentAsync(string storeUuid, string name, CancellationToken cancellation);

    /// <summary>The last segment that the store must have: not one that a run may still be writing. 0 for none.</summary>
    ValueTask<long> FindLastWrittenAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Names of the stores with catalogs that are to be read: the state was restored, and may be older than they are.</summary>
    ValueTask<IReadOnlyList<string>> ListUnreadAsync(CancellationToken cancellation);

    /// <summary>The backups that a pair is behind, the latest first; none unless its catalog was only read.</summary>
    ValueTask<IReadOnlyList<LaterBackup>> ListLaterAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Names of the stores whose catalogs were only read. Their writer may have added to them since.</summary>
    ValueTask<IReadOnlyList<string>> ListUnconfirmedAsync(CancellationToken cancellation);

    /// <summary>
    /// Deletes the records of a pair and of versions in its store. An undamaged catalog contains all of them, and may be newer than a restored state. Records from after
    /// the catalog was written stay, and are not replaced by what is read: a version of Holdfast without catalogs has changed the store since.
    /// </summary>
    ValueTask BeginReadingAsync(SyncPair pair, DateTimeOffset written, CancellationToken cancellation);

    /// <summary>Deletes the records of files and versions in the store with this marker, so that its catalogs are read.</summary>
    ValueTask ForgetStoreAsync(string storeUuid, CancellationToken cancellation);

    /// <summary>Deletes the records of a pair, because another machine has changed the destination since: its catalog is read again.</summary>
    ValueTask ForgetPairAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Continues a catalog that was read completely and without errors.</summary>
    /// <param name="pair">The pair that the catalog belongs to.</param>
    /// <param name="isWritten">Whether the catalog has everything that is recorded. Otherwise, the next segment contains all of it.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask ContinueAsync(SyncPair pair, bool isWritten, CancellationToken cancellation);

    /// <summary>Gives further segments higher numbers than one that the store has.</summary>
    ValueTask SkipToAsync(SyncPair pair, long segment, CancellationToken cancellation);

    /// <summary>Records that a run of another state needs approval, unless this state knows its question.</summary>
    ValueTask TakeQuestionAsync(RunRecord run, CancellationToken cancellation);

    /// <summary>Adds lines of a store's catalog to the state, in one transaction.</summary>
    /// <param name="pair">The pair that the catalog belongs to.</param>
    /// <param name="store">Current name of the store.</param>
    /// <param name="lines">The lines, in order.</param>
    /// <param name="cancellation">Cancels before anything is taken over.</param>
    ValueTask TakeAsync(SyncPair pair, string store, IReadOnlyList<CatalogLine> lines, CancellationToken cancellation);

    /// <summary>Records that a store's catalog was read completely. The next segment then contains everything.</summary>
    /// <param name="pair">The pair that the catalog belongs to.</param>
    /// <param name="name">Prefix of the names of its files.</param>
    /// <param name="header">Header of the catalog; null if there was none.</param>
    /// <param name="segments">The segments in the store.</param>
    /// <param name="isDamaged">Whether a part could not be read. Its snapshots are then doubtful.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask EndReadingAsync(SyncPair pair, string name, CatalogHeader? header, IReadOnlyList<CatalogSegment> segments, bool isDamaged, CancellationToken cancellation);

    /// <summary>Records that a complete run has confirmed the catalog.</summary>
    ValueTask ConfirmAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Starts a segment; null if the catalog is up to date.</summary>
    /// <param name="pair">The pair that the catalog belongs to.</param>
    /// <param name="run">The run that writes it, which has locked the store.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<CatalogDraft?> BeginAsync(SyncPair pair, RunRecord run, CancellationToken cancellation);

    /// <summary>The lines of a segment.</summary>
    IAsyncEnumerable<CatalogLine> ReadAsync(CatalogDraft draft, CancellationToken cancellation);

    /// <summary>Records that a segment is complete and durable in the store.</summary>
    ValueTask EndAsync(CatalogDraft draft, int parts, long lines, CancellationToken cancellation);

    /// <summary>Segments that were replaced, or never completed. Their files can be deleted.</summary>
    ValueTask<IReadOnlyList<CatalogSegment>> ObsoleteAsync(SyncPair pair, CancellationToken cancellation);

    /// <summary>Records that the files of obsolete segments were deleted.</summary>
    ValueTask ForgetAsync(SyncPair pair, IReadOnlyList<CatalogSegment> segments, CancellationToken cancellation);
}
