using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>What shall be kept true, and when, as configured. What is null was not said.</summary>
public sealed record JobConfig
{
    /// <summary>The defaults of all fields.</summary>
    public static JobConfig Defaults { get; } = new() { Name = "", Kind = default };

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its kind.</summary>
    public required JobKind Kind { get; init; }

    /// <summary>Name of the store it reads, or of a <see cref="SourceList"/>.</summary>
    public string? From { get; init; }

    /// <summary>Names of the stores it reads.</summary>
    public IReadOnlyList<string> Sources => SourceList.StoresOf(From);

    /// <summary>Names of the stores it writes or compares with.</summary>
    public IReadOnlyList<string> To { get; init; } = [];

    /// <summary>Name of the one store it is about.</summary>
    public string? Store { get; init; }

    /// <summary>Who shall own everything.</summary>
    public OwnerSpec? Owner { get; init; }

    /// <summary>Mode of directories.</summary>
    public ModeRule? DirectoryMode { get; init; }

    /// <summary>Mode of files.</summary>
    public ModeRule? FileMode { get; init; }

    /// <summary>Owners and modes of parts of the store; the first that matches applies instead of the three above.</summary>
    public IReadOnlyList<PermissionRuleConfig> Rules { get; init; } = [];

    /// <summary>Time from the start of one run to the start of the next; without any schedule, that of its kind.</summary>
    public TimeSpan? Every { get => field ?? (Cron is null && After.Count == 0 ? KindInfo.DefaultInterval : null); init; }

    /// <summary>Cron expression of five fields, in the configuration's zone.</summary>
    public string? Cron { get; init; }

    /// <summary>Names of jobs after whose success it runs.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>Whether it runs when something changes; null for what its store says (see <see cref="HoldfastConfig.Watches"/>).</summary>
    public bool? Watch { get; init; }

    /// <summary>Time between two full scans when a watcher narrows the runs in between.</summary>
    public TimeSpan Rescan { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long a tree must be quiet before a watcher starts a run.</summary>
    public TimeSpan Settle { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long it may go without success before it is told to be late; null for what its schedule says.</summary>
    public TimeSpan? LateAfter { get; init; }

    /// <summary>The URL of a monitor that is told of its runs; null for none.</summary>
    public Secret? Heartbeat { get; init; }

    /// <summary>Which names take part: the job's own rules, then those of its filter files.</summary>
    public FilterSet Filters { get; init; } = FilterSet.Empty;

    /// <summary>Things of the destination that the source no longer has.</summary>
    public ExtraneousRule Extraneous { get; init; }

    /// <summary>Things of the destination that somebody else changed.</summary>
    public ConflictRule Conflict { get; init; }

    /// <summary>What a guard compares a plan with.</summary>
    public GuardRules Guards { get; init; } = GuardRules.Default;

    /// <summary>How long trash is kept; null for what the store says (see <see cref="HoldfastConfig.TrashOf"/>).</summary>
    public TimeSpan? TrashKeep { get; init; }

    /// <summary>Share of the store that trash may take, in percent; null for what the store says.</summary>
    public double? TrashMaxPercent { get; init; }

    /// <summary>How closely change is looked for.</summary>
    public CheckRule Check { get; init; }

    /// <summary>How what was written is verified.</summary>
    public VerifyRule Verify { get; init; }

    /// <summary>Other file systems mounted inside; null for what the store says (see <see cref="HoldfastConfig.MountsOf"/>).</summary>
    public MountRule? Mounts { get; init; }

    /// <summary>Whether sources are read from snapshots of their file systems.</summary>
    public SourceSnapshotRule SourceSnapshot { get; init; }

    /// <summary>Entries with an access control list.</summary>
    public AclRule Acl { get; init; }

    /// <summary>Files smaller than this many bytes stay out.</summary>
    public long? MinSize { get; init; }

    /// <summary>Files larger than this many bytes stay out.</summary>
    public long? MaxSize { get; init; }

    /// <summary>Files modified less long ago than this stay out.</summary>
    public TimeSpan? MinAge { get; init; }

    /// <summary>Files modified longer ago than this stay out.</summary>
    public TimeSpan? MaxAge { get; init; }

    /// <summary>Share of the content that is read each day, in percent; null for none (what is recorded is compared).</summary>
    public double? ReadPercent { get; init; }

    /// <summary>Which versions a backup keeps. An archive keeps all, because the source no longer has them.</summary>
    public KeepRules Keep { get => KindInfo.RemovesSource ? new KeepRules() : field ?? KeepRules.Default; init; }

    /// <summary>How old the whole files on servers may get while changes to them are stored; null to send each change as a whole file.</summary>
    public TimeSpan? WholeEvery { get; init; }

    /// <summary>The smallest file whose changes are sent or stored as deltas; null for the default.</summary>
    internal long? MinDeltaSize { get; init; }

    /// <summary>How long a failure that may pass is no warning; null if it is an error at once.</summary>
    internal TimeSpan? Patience { get; init; }

    /// <summary>How often what failed is tried in all, the first time included.</summary>
    public int MaxAttempts { get; init; } = 5;

    /// <summary>How long is waited before the second try; before each further one twice as long.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Parts of the week in which it runs of itself, as written; none for always.</summary>
    public IReadOnlyList<string> Windows { get; init; } = [];

    /// <summary>How fast content is read, and at which times, as written; none for no limit.</summary>
    public IReadOnlyList<string> Bandwidth { get; init; } = [];

    /// <summary>Files that are made durable and recorded together at most; null for what suits the stores.</summary>
    public int? Batch { get; init; }

    /// <summary>Number of parts that nodes of a cluster do at the same time, and into which new destinations are divided; 1 for one machine that does all of it.</summary>
    public int Parts { get; init; } = 1;

    /// <summary>The part that this is; null for the whole job.</summary>
    public SharePart? Part { get; init; }

    /// <summary>Whether its snapshots can be pinned. Those of parts and of the copies of a cluster cannot.</summary>
    public bool HasPins { get; init; } = true;

    /// <summary>Whether its catalogs have its rules. Nodes read the catalogs of parts all the time, not only after a loss.</summary>
    public bool RecordsRules => HasPins && Part is null;

    /// <summary>For a copy of another node's data: tells which of its versions are not merged yet, and must stay.</summary>
    internal Func<TrashedVersion, bool>? AwaitsMerging { get; init; }

    /// <summary>How it divides its destinations; null if it does not.</summary>
    public StoreDivision? Division { get => Parts == 1 ? null : field ?? new StoreDivision(Name, Parts); init; }

    /// <summary>Options that only jobs of its kind have; null for kinds without any.</summary>
    public JobOptions? Options { get => field ?? KindInfo.Options; init; }

    /// <summary>Where it was said.</summary>
    public Origin Place { get; init; } = Origin.Default;

    /// <summary><see cref="Options"/>, which are of this type if the job is of the kind they belong to.</summary>
    public T OptionsOf<T>() where T : JobOptions => (T)Options!;

    /// <summary>Whether its runs choose old files, and remove them from the source when they are archived.</summary>
    internal bool MovesFiles => Options is ArchiveOptions { IsOfCopy: false };

    /// <summary>The job for a destination that has this number of parts, whatever is configured. Files on servers are always whole then.</summary>
    public JobConfig InParts(int count) => this with { Parts = count, WholeEvery = count > 1 ? null : WholeEvery };

    /// <summary>One of its parts, which is a job of its own in all records.</summary>
    /// <param name="number">Number of the part, from 1 on.</param>
    public JobConfig OfPart(int number)
    {
        var part = new SharePart(number, Parts);
        return this with { Name = part.NameIn(Name), Part = part, Division = Division, Filters = new FilterSet([FilterRule.OfPart(number, Parts), .. Filters.Rules]) };
    }

    /// <summary>What is known of its kind.</summary>
    public JobKindInfo KindInfo => JobKinds.Of(Kind);

    /// <summary>Whether it changes nothing in any store.</summary>
    public bool IsReadOnly => KindInfo.Effect is JobEffect.None or JobEffect.ReplicatesShares or JobEffect.DistributesSets;

    /// <summary>Whether it copies files to the stores of <see cref="To"/>.</summary>
    public bool CopiesFiles => KindInfo.Effect == JobEffect.CopiesFiles;

    /// <summary>Whether a run keeps other jobs out of its own destination only, so that one that hangs delays no other.</summary>
    public bool HasOwnTurns => KindInfo.Effect is JobEffect.CopiesFiles or JobEffect.WritesArchives;

    /// <summary>Whether it works in a store, or writes to it.</summary>
    public bool Needs(string store) => Store == store
        || (KindInfo.Effect is JobEffect.CopiesFiles or JobEffect.RemovesDirectories or JobEffect.MergesDatabases && To.Contains(store))
        || (KindInfo.Effect == JobEffect.MergesDatabases && To.Count == 0 && From == store);
}

/// <summary>Options that only jobs of one kind have.</summary>
public abstract record JobOptions
{
    /// <summary>What a job without stores works on; null for jobs on stores.</summary>
    public virtual string? Target => null;
}

/// <summary>Owner and modes of a part of a store, as configured. What is null is left alone.</summary>
/// <param name="Path">The part.</param>
/// <param name="Owner">Who shall own it.</param>
/// <param name="DirectoryMode">Mode of directories.</param>
/// <param name="FileMode">Mode of files.</param>
/// <param name="Place">Where it was said.</param>
public sealed record PermissionRuleConfig(PathPattern Path, OwnerSpec? Owner, ModeRule? DirectoryMode, ModeRule? FileMode, Origin Place);

/// <summary>An owner as written: names or numbers; null for what is left alone.</summary>
/// <param name="User">User's name or number.</param>
/// <param name="Group">Group's name or number.</param>
public sealed record OwnerSpec(string? User, string? Group)
{
    /// <summary>As written: <c>labuser:docker</c>, <c>1001</c>, <c>:docker</c>.</summary>
    public override string ToString() => Group is null ? User ?? "" : $"{User}:{Group}";
}
