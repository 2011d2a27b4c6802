using System.Text.Json;
using System.Text.Json.Serialization;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>Identifies a state of a file. Programs can give several contents the same time.</summary>
/// <param name="Modified">When it was last modified.</param>
/// <param name="Content">The beginning of the hash that it was copied with; null if that is not known.</param>
internal readonly record struct StateId(long Modified, string? Content = null)
{
    /// <summary>Whether another state has its time, so that only its content identifies it.</summary>
    public bool SharesTime { get; init; }

    /// <summary>Its name among the states that a holder lists.</summary>
    public string Name => FormattableString.Invariant($"{Modified}{(Content is null ? "" : ".")}{Content}");

    /// <summary>That of a state which a holder has listed.</summary>
    public static StateId Of(Entry state) =>
        TreePath.Show(state.Path.Name).Split('.') is [var time, var content] && time == new StateId(state.Mtime).Name
            ? new(state.Mtime, content) { SharesTime = true }
            : new(state.Mtime);

    public static StateId Of(TrashedVersion version) => new(version.Was!.Mtime, ContentOf(version.Hash));

    public static string? ContentOf(ContentHash? hash) =>
        hash is null ? null : Convert.ToHexStringLower(hash.Value.Span[..8]);
}

/// <summary>A range of modification times of a file, in nanoseconds by the clock of its machine.</summary>
internal sealed record MergedSpan(long From, long Until)
{
    /// <summary>The only content that it covers; null for any.</summary>
    public string? Content { get; init; }

    public bool Covers(StateId state) =>
        From <= state.Modified
        && state.Modified <= Until
        && (Content == state.Content || state.Content is null || (Content is null && !state.SharesTime));
}

/// <summary>A file that may be a database, as the last run left it.</summary>
/// <param name="Place">The store that it was read from, or the directory of the copy that was fetched.</param>
/// <param name="Modified">When it was last modified.</param>
/// <param name="Merged">Its versions that need no merging: they were read, or have nothing to merge.</param>
internal sealed record FileRecord(string Place, long Modified, IReadOnlyList<MergedSpan> Merged)
{
    /// <summary>See <see cref="StateId.Content"/>.</summary>
    public string? Content { get; init; }

    /// <summary>The status time of a fetched file on its <see cref="Holder"/>.</summary>
    public long Changed { get; init; }

    /// <summary>The identity of the store that it was fetched from.</summary>
    public string? Holder { get; init; }

    /// <summary>The modification time that it had in another place, which was behind; null for none.</summary>
    public long? Outdated { get; init; }

    public bool IsOther { get; init; }

    public long Duplicates { get; init; }

    public long Rejected { get; init; }

    /// <summary>The games that were refused; the largest number if it could not be merged at all.</summary>
    public long Refused { get; init; }

    /// <summary>Whether the condition of the job accepts none of the newer half of its rows.</summary>
    public bool IsExcluded { get; init; }

    /// <summary>Whether it must be read again although it has not changed.</summary>
    public bool IsOpen { get; init; }

    /// <summary>The time after which other nodes may have versions with games that it has lost; null if they have none.</summary>
    public long? UnreadAfter { get; init; }

    /// <summary>Whether it shows no loss, and those versions are read only because its copy was not updated for a while.</summary>
    public bool HasOnlyGap { get; init; }

    /// <summary>Its versions with games that it has lost since; null for none.</summary>
    public IReadOnlyList<MergedSpan>? Emptied { get; init; }

    public bool Covers(StateId state) => Merged.Any(span => span.Covers(state));

    /// <summary>Whether a version may be the last one with some games. Only the next run tells that of the newest.</summary>
    public bool MayBeLastWithGames(StateId state) =>
        !IsOther && (state.Modified == Modified || Emptied?.Any(span => span.Covers(state)) == true);
}

/// <summary>Rows that are not merged yet.</summary>
/// <param name="Subject">The database, version or copy that has them.</param>
/// <param name="Machine">Where they come from; null for this machine.</param>
/// <param name="Rows">Their number; null if it is not known.</param>
/// <param name="Reason">Why they wait.</param>
/// <param name="Since">When a run first found them waiting.</param>
internal sealed record WaitingRows(string Subject, string? Machine, long? Rows, string Reason, DateTimeOffset Since)
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(15);

    /// <summary>The path of the database or copy. Only the run that has found the rows knows it.</summary>
    [JsonIgnore]
    public TreePath Path { get; init; }

    /// <summary>Whether a person has accepted that they are not merged.</summary>
    public bool IsAcknowledged { get; init; }

    /// <summary>Whether they only wait for the time at which the condition of the job accepts them.</summary>
    public bool IsPending { get; init; }

    public bool IsOverdue(DateTimeOffset now) => !IsAcknowledged && !IsPending && now - Since > Patience;
}

/// <summary>The search of all copies for games that a lost coordinator had not merged, or had merged last.</summary>
/// <param name="After">The modification time after which states of databases are read.</param>
/// <param name="Ends">When it ends.</param>
/// <param name="Done">The copies that were searched, and the share once its unknown copies were.</param>
internal sealed record CopySearch(long After, DateTimeOffset Ends, IReadOnlyList<string> Done)
{
    /// <summary>How far the clocks of other machines may differ.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromHours(1);

    /// <summary>A modification time that files do not have if they changed after a moment.</summary>
    public static long Before(DateTimeOffset moment) => FileTimes.Of(moment - Margin);

    /// <summary>Whether a copy may have got a state after such a time. A file of any age can be brought to a node.</summary>
    public static bool MayBeAfter(Entry state, long time) =>
        state.Ctime == 0 || Math.Max(state.Mtime, state.Ctime) > time;
}

/// <summary>The last time at which a job knew that no other coordinator had merged in its place.</summary>
/// <param name="Epoch">The epoch of the cluster then; 0 if it has only run on standby.</param>
/// <param name="Ran">That time.</param>
internal sealed record MergeTerm(long Epoch, DateTimeOffset Ran);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(MergeRecord))]
internal sealed partial class MergeRecordJson : JsonSerializerContext;

/// <summary>
/// The result of the last run of a job that merges databases: its balance, and which versions of copies are merged. A
/// record that is lost, damaged or from a newer version counts as none: all versions then stay, and are read again.
/// </summary>
/// <param name="Version">Version of the format.</param>
/// <param name="Rule">What was merged.</param>
/// <param name="Generation">That of the notes of the process that merges.</param>
/// <param name="Counted">When the run ended.</param>
/// <param name="Merged">Rows in the merged databases.</param>
/// <param name="Removed">Rows that the application has deleted from them.</param>
/// <param name="Most">
/// Rows that were ever merged. The sum of these two is lower only if a merged database is lost or rolled back.
/// </param>
/// <param name="Files">The files, by <see cref="KeyOf"/>.</param>
/// <param name="Fetched">When the copies that are not on this machine were last read, by their directories.</param>
/// <param name="Waiting">What is not merged yet.</param>
internal sealed record MergeRecord(
    int Version,
    string Rule,
    string Generation,
    DateTimeOffset Counted,
    long Merged,
    long Removed,
    long Most,
    Dictionary<string, FileRecord> Files,
    Dictionary<string, DateTimeOffset> Fetched,
    IReadOnlyList<WaitingRows> Waiting
)
{
    public const int CurrentVersion = 1;

    /// <summary>The directory in the state directory that has records and notes.</summary>
    public const string Directory = "merged";

    /// <summary>What the file of a record has after the name of its job.</summary>
    public const string Suffix = " balance.json";

    /// <summary>No database is smaller.</summary>
    public const int MinDatabase = 512;

    /// <summary>The names of the merged databases; null if an earlier version has written the record.</summary>
    public IReadOnlyList<string>? Targets { get; init; }

    /// <summary>Null except after a recovery.</summary>
    public CopySearch? Search { get; init; }

    /// <summary>When this machine last merged as the coordinator; null if an earlier version has written the record.</summary>
    public MergeTerm? Term { get; init; }

    /// <summary>Up to when the copies of this machine's own databases were searched for games that it has deleted.</summary>
    public DateTimeOffset? OwnSearched { get; init; }

    /// <summary>Rows of a copy that are not merged, and whose finding is not acknowledged; null for none.</summary>
    public WaitingRows? FindWaiting(TreePath directory) =>
        Waiting.FirstOrDefault(rows =>
            !rows.IsAcknowledged
            && rows.Subject.StartsWith(KeyOf(directory), StringComparison.Ordinal)
            && rows.Subject[KeyOf(directory).Length..] is ['/' or ' ', ..] or []
        );

    public static string KeyOf(TreePath path) => path.Utf8 ?? $"/{Convert.ToBase64String(path.Bytes)}";

    public static MergeRule RuleOf(JobConfig job)
    {
        var options = job.OptionsOf<ConsolidateOptions>();
        var (table, key) = MergeRule.ParseKey(options.Key);
        return new MergeRule(table, key, MergedName.Parse(options.Into, options.Retired))
        {
            Where = options.Where,
            Tables = options.Tables.Count > 0 ? options.Tables : null,
            MayDiffer = options.MayDiffer,
            References = options.References,
        };
    }

    /// <summary>Whether a job has run on this machine. A self-backup has no records, so that a new machine has none.</summary>
    public static bool Exists(HoldfastConfig config, JobConfig job) => File.Exists(FileOf(config, job));

    /// <summary>The oldest of the last runs of the jobs that merge shares, as a file time; null without such jobs.</summary>
    public static long? FindLastRun(HoldfastConfig config) =>
        config
            .Jobs.Where(job => job.Kind == JobKind.Consolidate && SharedData.CopiesOf(config, job) is not null)
            .Min(job => (long?)File.GetLastWriteTimeUtc(FileOf(config, job)).Ticks);

    /// <summary>Since when rows of other nodes have waited in those jobs; null if none wait.</summary>
    public static DateTimeOffset? FindWaitingSince(HoldfastConfig config) =>
        config
            .Jobs.Where(job => job.Kind == JobKind.Consolidate)
            .SelectMany(job => Read(config, job)?.Waiting ?? [])
            .Where(rows => rows is { Machine: not null, IsAcknowledged: false })
            .Min(rows => (DateTimeOffset?)rows.Since);

    public static MergeRecord? Read(HoldfastConfig config, JobConfig job) =>
        ReadAny(config, job) is { } record && record.Rule == RuleOf(job).Text ? record : null;

    /// <summary>The merged databases of the last run that are still those of the job, also if its rule has changed.</summary>
    public static IEnumerable<string> ReadTargets(HoldfastConfig config, JobConfig job) =>
        (ReadAny(config, job)?.Targets ?? []).Where(RuleOf(job).Into.Matches);

    private static MergeRecord? ReadAny(HoldfastConfig config, JobConfig job)
    {
        try
        {
            var record = CheckedJson.Read(File.ReadAllBytes(FileOf(config, job)), MergeRecordJson.Default.MergeRecord);
            return record?.Version == CurrentVersion ? record : null;
        }
        catch (Exception e) when (e is IOException or JsonException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Whether a version of a file in a copy may be a database that the job merges.</summary>
    public static bool MayBeMerged(JobConfig job, string directory, TrashedVersion version) =>
        version is { Was: { } state, WasDamaged: false } && MayBeMerged(job, directory, version.Path, state);

    public static bool MayBeMerged(JobConfig job, string directory, TreePath path, Entry state) =>
        MayBeMerged(job, path, state) && !IsExcludedCopy(job, PathIn(directory, path));

    public static bool MayBeMerged(JobConfig job, TreePath path, Entry state) =>
        state is { IsFile: true, Size: >= MinDatabase } && job.Filters.DecideFromRoot(path, false).Included;

    /// <summary>
    /// Whether a path that begins with <c>NODE.ID/SHARE</c> is no source: a rule that names the node excludes it, or it
    /// only lies beside merged databases.
    /// </summary>
    public static bool IsExcludedCopy(JobConfig job, TreePath path)
    {
        var names = path.ToString().Split('/');
        if (
            names is [_, var tree, var file, ..]
            && HostTree.IsMerged(tree)
            && (names.Length > 3 || !RuleOf(job).Into.Matches(file))
        )
            return true;
        return job.Filters.DecideFromRoot(path, false) is { Included: false, Rule: { } rule }
            && rule.Text.Contains(names[0], StringComparison.Ordinal);
    }

    /// <summary>The path of a file of a copy in the store around it.</summary>
    public static TreePath PathIn(string directory, TreePath path) =>
        TreePath.FromBytes([.. System.Text.Encoding.UTF8.GetBytes($"{directory}/"), .. path.Bytes]);

    /// <summary>
    /// Tells which versions of a copy have to be merged before they may be deleted; null if no job merges it.
    /// </summary>
    /// <param name="config">The configuration.</param>
    /// <param name="store">The store with the copy.</param>
    /// <param name="directory">The directory of the copy.</param>
    /// <param name="unthinned">
    /// Since when the last versions with some games stay too, for a merged database that is rolled back; null for never.
    /// </param>
    public static Func<TrashedVersion, bool>? FindHold(
        HoldfastConfig config,
        string store,
        string directory,
        DateTimeOffset? unthinned
    )
    {
        var jobs = config
            .Jobs.Where(job => job.Kind == JobKind.Consolidate && MergesCopy(job))
            .Select(job => (Job: job, Record: new Lazy<MergeRecord?>(() => Read(config, job))))
            .ToList();
        var isInPlace = config.FindStore(store) is { } outer && SharedData.IsReadInPlace(outer);
        return jobs.Count == 0
            ? null
            : version =>
                jobs.Exists(one =>
                    MayBeMerged(one.Job, directory, version)
                    && (isInPlace || one.Record.Value?.Fetched.ContainsKey(directory) == true)
                    && IsNeeded(
                        one.Record.Value?.Files.GetValueOrDefault(KeyOf(PathIn(directory, version.Path))),
                        version
                    )
                );

        bool IsNeeded(FileRecord? file, TrashedVersion version) =>
            file?.Covers(StateId.Of(version)) != true
            || (version.Span.Until > unthinned?.ToUnixTimeSeconds() && file.MayBeLastWithGames(StateId.Of(version)));

        bool MergesCopy(JobConfig job) =>
            SharedData.CopiesOf(config, job) is var (share, _)
            && store != job.From
            && directory.Split('/') is [var node, var tree]
            && SharedData.IsCopy(share, node, tree);
    }

    /// <summary>The balances of all jobs that have run. <paramref name="node"/> is the name of this machine.</summary>
    public static IEnumerable<ClusterBalanceRow> ReadBalances(HoldfastConfig config, string node, DateTimeOffset now) =>
        config
            .Jobs.Where(job => job.Kind == JobKind.Consolidate)
            .Select(job => Read(config, job)?.BalanceOf(job, node, now))
            .OfType<ClusterBalanceRow>();

    public void Write(HoldfastConfig config, JobConfig job) =>
        AtomicFile.Write(
            FileOf(config, job),
            CheckedJson.Write(this, MergeRecordJson.Default.MergeRecord),
            UnixFileMode.UserRead | UnixFileMode.UserWrite
        );

    private static string FileOf(HoldfastConfig config, JobConfig job) =>
        Path.Combine(config.StateDirectory, Directory, job.Name + Suffix);

    private ClusterBalanceRow BalanceOf(JobConfig job, string node, DateTimeOffset now)
    {
        var (duplicates, rejected, waiting) = (
            Files.Values.Sum(file => file.Duplicates),
            Files.Values.Sum(file => file.Rejected),
            Waiting.Sum(one => one.Rows ?? 0)
        );
        return new ClusterBalanceRow
        {
            Job = job.Name,
            Table = RuleOf(job).Table,
            Counted = Counted,
            // The keys of merged rows are counted apart from the merged databases, so rows that these lose are missed.
            Seen = Math.Max(Most, Merged + Removed) + duplicates + rejected + waiting,
            Merged = Merged,
            Duplicates = duplicates,
            Rejected = rejected,
            Removed = Removed,
            Waiting = waiting,
            Machines =
            [
                .. Waiting
                    .OrderBy(one => one.Since)
                    .Where(one =>
                        one.Rows != 0 || !Waiting.Any(other => other.Machine == one.Machine && other.Rows > 0)
                    )
                    .DistinctBy(one => (one.Machine, one.Rows is null ? one.Reason : one.Subject))
                    .Select(one => new ClusterWaitingRow
                    {
                        Machine = one.Machine ?? node,
                        Rows = one.Rows,
                        Reason = one.IsAcknowledged ? $"{one.Reason} (acknowledged)" : one.Reason,
                        Since = one.Since,
                        Overdue = one.IsOverdue(now),
                    }),
            ],
        };
    }
}
