using System.Collections.Immutable;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>One run of a job, on one store or from a source to a destination.</summary>
public sealed record RunRequest
{
    /// <summary>The record of the run as it starts.</summary>
    public required RunRecord Run { get; init; }

    /// <summary>Records the run, if the caller has more to do in it; null for the engine to begin and end it.</summary>
    public RunLifecycle? Lifecycle { get; init; }

    /// <summary>The job whose baseline is used: the run's own, or the job that copied the files which a verify job checks.</summary>
    public string BaselineJob { get => field ?? Run.Job; init; }

    /// <summary>
    /// The configured jobs that write to the destination. A job without records continues those of another one that saved
    /// its source; null if it never does.
    /// </summary>
    public IReadOnlyList<string>? Writers { get; init; }

    /// <summary>The name under which findings are kept: the run's own job, or a name that all checks of the same files share.</summary>
    public string FindingsJob { get => field ?? Run.Job; init; }

    /// <summary>The store that is read; null for jobs on one store.</summary>
    public IStore? Source { get; init; }

    /// <summary>The store that is changed or checked.</summary>
    public required IStore Destination { get; init; }

    /// <summary>What was recorded of the stores before they were opened.</summary>
    public required StoresBefore Before { get; init; }

    /// <summary>Names of all configured stores. Records of a store follow it from a name that is not among them to its present one. Empty when they are not known.</summary>
    public IReadOnlyList<string> StoreNames { get; init; } = [];

    /// <summary>The stores that are used.</summary>
    internal IReadOnlyList<IStore> Stores => Source is null ? [Destination] : [Source, Destination];

    /// <summary>The stores of a source that has several; null for other sources.</summary>
    internal IJoinedStore? Joined => Source?.GetCapability<IJoinedStore>();

    /// <summary>What both stores can represent.</summary>
    public Fidelity CommonFidelity => Source is null ? Destination.Facts.Fidelity : Fidelity.Common(Source.Facts.Fidelity, Destination.Facts.Fidelity);

    /// <summary>This installation, as recorded in the destination to keep other writers out; null for jobs that copy nothing there.</summary>
    public Installation? Installation { get; init; }

    /// <summary>The part of the destination that this run changes; null for all of it.</summary>
    public PartClaim? Claim { get; init; }

    /// <summary>Decides what is done about each difference.</summary>
    public required IPlanner Planner { get; init; }

    /// <summary>The part of the stores that is scanned.</summary>
    public Scope Scope { get; init; } = Scope.All;

    /// <summary>Which paths are included.</summary>
    public FilterSet Filters { get; init; } = FilterSet.Empty;

    /// <summary>Whether a destination that does not tell its free space is taken to have none.</summary>
    public bool IsAssumedFull { get; init; }

    /// <summary>Whether the destination is a repository that reports its room, and had too little of it last time.</summary>
    public bool LackedRoom { get; init; }

    /// <summary>Whether the room is divided before anything is written, although no guard has found it lacking.</summary>
    internal bool IsShortOfRoom => IsAssumedFull || LackedRoom;

    /// <summary>A directory that <see cref="Filters"/> exclude without a rule of the user; null for none.</summary>
    public ReservedDirectory? Reserved { get; init; }

    /// <summary>The limits that the planner applies to files, for the record.</summary>
    public FileBounds Limits { get; init; }

    /// <summary>What the run saves of its source.</summary>
    public Selection Selection => new(Filters, Limits);

    /// <summary>See <see cref="RecordedSource.Settings"/>; null records none.</summary>
    public ImmutableArray<string>? Settings { get; init; }

    /// <summary>Whether somebody approved that the source is empty, and the last full run found it so.</summary>
    public bool MayBeEmpty { get; init; }

    /// <summary>Whether the job itself removes files from the source, so that an empty one is no surprise.</summary>
    public bool EmptiesSource { get; init; }

    /// <summary>What earlier runs asked last, and nobody has answered; null for nothing.</summary>
    public Question? Question { get; init; }

    /// <summary>Whether somebody confirmed that file systems missing from the source are gone for good.</summary>
    public bool MountsAreGone { get; init; }

    /// <summary>Records of other jobs about files of the destination.</summary>
    public IReadOnlyList<OverlappingRecords> Overlapping { get; init; } = [];

    /// <summary>Findings from before the run started, which are reported with its own.</summary>
    public IReadOnlyList<Finding> Noted { get; init; } = [];

    /// <summary>Tells what people should know about a link of the source; optional.</summary>
    public Func<Entry, Finding?>? ExamineLink { get; init; }

    /// <summary>Whether it copies for a job that people have configured, whose choice of stores is examined.</summary>
    public bool IsOfJob { get; init; }

    /// <summary>Makes room in the destination; null when nothing can be deleted there.</summary>
    public IRoomMaker? Room { get; init; }

    /// <summary>Whether somebody approved that trash of the last day makes room for the plan that is applied.</summary>
    public bool MayEmptyRecent { get; init; }

    /// <summary>Whether the plan that is applied deletes files that may not be restored yet, which takes another approval.</summary>
    public bool LacksUnrestored { get; init; }

    /// <summary>Limits a plan must respect.</summary>
    public GuardRules Guards { get; init; } = GuardRules.Default;

    /// <summary>What is done with files that have an access control list.</summary>
    public AclRule Acl { get; init; }

    /// <summary>Creates what recognizes files in an archive; null if the destination has none.</summary>
    public Func<IContentFingerprint>? Fingerprint { get; init; }

    /// <summary>How written files are verified.</summary>
    public VerifyRule Verify { get; init; }

    /// <summary>How many operations are flushed and recorded together at most; null for the default.</summary>
    public int? Batch { get; init; }

    /// <summary>Whether it is a backup of a local source whose <c>trusted.</c> attributes this process cannot see.</summary>
    public bool MissesTrusted { get; init; }

    /// <summary>Whether it keeps a history of its source. An archive keeps versions too, but empties its source.</summary>
    internal bool IsBackup => KeepsVersions && !EmptiesSource;

    /// <summary>Whether renames and hard links are detected.</summary>
    public bool DetectsRenames { get; init; }

    /// <summary>Whether the names of one file become names of one file in the destination too; otherwise each becomes a file of its own.</summary>
    public bool KeepsHardLinks => DetectsRenames && CommonFidelity.HardLinks && Destination.GetCapability<ILinkingStore>() is not null;

    /// <summary>Whether a plan that can only add files, or only set permissions, may be applied while it is made.</summary>
    public bool MayStream { get; init; }

    /// <summary>Whether the destination is taken to be as recorded, and is not listed.</summary>
    public bool TrustsRecords { get; init; }

    /// <summary>Whether the destination keeps versions, so that files deleted from the source are expected there and no finding.</summary>
    public bool KeepsVersions { get; init; }

    /// <summary>Whether files that the source no longer has are removed from such a destination after some time.</summary>
    public bool ExpiresDeleted { get; init; }

    /// <summary>Whether the planner also gets entries that did not change.</summary>
    public bool IncludesSettled { get; init; }

    /// <summary>Whether the job changes nothing in its stores, and so needs no lock on them.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the plan is only made, and nothing is changed.</summary>
    public bool PlanOnly { get; init; }

    /// <summary>The rules by which versions in the destination expire; null if they are not recorded.</summary>
    public KeepRules? Keep { get; init; }

    /// <summary>Whether people can pin the snapshots that it makes.</summary>
    public bool HasPins { get; init; }

    /// <summary>How long a failure that may pass is no warning; null if it is an error at once.</summary>
    public TimeSpan? Patience { get; init; }

    /// <summary>Whether the state has a baseline of the two stores. Jobs on one store have none, and neither have restores: what an earlier one restored is nothing that the next may replace.</summary>
    public bool HasBaseline { get => field && Source is not null; init; } = true;

    /// <summary>Whether the destination has a catalog of the files copied to it (see <see cref="CatalogKeeper"/>).</summary>
    public bool HasCatalog { get; init; }

    /// <summary>Returns a run over what has changed since this one began; null for nothing. Null when nobody watches the source.</summary>
    public Func<CancellationToken, ValueTask<RunRequest?>>? FindChanges { get; init; }

    /// <summary>Tells whether the source has changes that the run did not take; null when nobody knows.</summary>
    public Func<bool>? IsBehind { get; init; }

    /// <summary>When the snapshots of the source's file systems had been made; null if there are none.</summary>
    public DateTimeOffset? FrozenAt { get; init; }

    /// <summary>What earlier runs did not save; null when nobody follows that.</summary>
    public MissedChanges? Missed { get; init; }

    /// <summary>Continues a check after the current files; takes the findings so far and returns all. Optional.</summary>
    public Func<SyncPair, IReadOnlyList<Finding>, CancellationToken, Task<IReadOnlyList<Finding>>>? CheckKept { get; init; }

    /// <summary>
    /// Tells why the source is not trusted if a restore into it has not ended; null if nobody looks. It takes the
    /// directories in the source that restores have marked.
    /// </summary>
    public Func<IReadOnlyList<TreePath>, CancellationToken, Task<Refusal?>>? FindRestore { get; init; }

    /// <summary>Called before the first change, while the destination is locked; null for nobody.</summary>
    public Func<CancellationToken, ValueTask>? BeforeChanges { get; init; }

    /// <summary>Whether the record of the run is deleted unread, so that it need not list the files that were created.</summary>
    public bool IsRecordTemporary { get; init; }

    /// <summary>Called with the outcomes of each batch, before they are recorded; null for nobody.</summary>
    public Func<IReadOnlyList<Outcome>, CancellationToken, ValueTask>? Applied { get; init; }

    /// <summary>Progress, updated during the run.</summary>
    public RunProgress Progress { get; init; } = new();

    /// <summary>Why one of the stores may be another one than before; null if both are the known ones.</summary>
    internal Refusal? CheckStores() =>
        Stores.Select(store => Before.Check(store.Facts)).FirstOrDefault(refusal => refusal is not null)
        ?? Joined?.Available.Select(Before.Check).FirstOrDefault(refusal => refusal is { MayBeApproved: true });

    /// <summary>Of several sources, gives up those in whose place something else is, such as an empty mount point.</summary>
    internal void FailUnknownSources()
    {
        foreach (var facts in Joined?.Available ?? [])
        {
            if (Before.Check(facts) is not { MayBeApproved: false, Message: var message }) continue;
            Joined!.Fail(new StoreException(facts.Name, TreePath.Root, StoreFault.Refused, message[$"{facts.Name}: ".Length..]));
        }
    }

    /// <summary>Records the identity of a store, unless the run only plans.</summary>
    internal async Task SaveStoreAsync(IStateDb state, IStore store, TimeProvider time, CancellationToken cancellation)
    {
        if (PlanOnly) return;
        foreach (var facts in store.GetCapability<IJoinedStore>()?.Available ?? [store.Facts])
        {
            await state.Stores.SaveAsync(KnownStore.Of(facts, time.GetUtcNow()), cancellation);
            if (StoreNames.Count > 0) await state.Stores.FollowAsync(facts, StoreNames, cancellation);
        }
    }
}
