using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>The fields of one job. Options that only one kind of job has are declared beside that kind, and are added here.</summary>
internal static class JobFields
{
    private static readonly DurationShape Interval = new(TimeSpan.FromSeconds(1));
    private static readonly DurationShape Length = new(TimeSpan.Zero);
    private static readonly DurationShape Days = new(TimeSpan.FromHours(1));
    private static readonly RecordFields<JobConfig> Of = new(JobConfig.Defaults);
    private static readonly RecordFields<KeepRules> OfKeep = new();
    private static readonly RecordFields<PermissionRuleConfig> OfRule = new();

    // Kinds that have some of the fields because of what their jobs do. Other fields are listed in JobKindInfo.Settings.
    private static readonly string[] Copying = Where(kind => kind.Effect == JobEffect.CopiesFiles);
    private static readonly string[] Excluding = Where(kind => kind.Effect is JobEffect.CopiesFiles or JobEffect.MergesDatabases || kind.Kind is JobKind.Replicate or JobKind.Distribute);
    private static readonly string[] Watching = Where(kind => kind.CanWatch);
    private static readonly string[] Retrying = Where(kind => kind.HasRetries);
    private static readonly string[] Checking = Where(kind => kind.ChecksAnotherJob);
    private static readonly string[] Permitting = Where(kind => kind.Effect == JobEffect.SetsPermissions);
    private static readonly string[] Saving = Where(kind => kind.Kind is JobKind.Copy or JobKind.Backup or JobKind.Replicate);
    private static readonly string[] Dividing = Where(kind => kind.MayHaveParts);
    private static readonly string[] Mirroring = Where(kind => kind.Kind == JobKind.Mirror);
    private static readonly string[] Shrinking = Where(kind => kind.Kind is JobKind.Mirror or JobKind.Backup or JobKind.Distribute || kind.RemovesSource);

    private static readonly ChoiceShape Kinds = new([.. JobKinds.All.Select(kind => kind.Name)])
    {
        Descriptions = [.. JobKinds.All.Select(kind => kind.Description)],
        Aliases = JobKinds.All.Where(kind => kind.RecordedName != kind.Name).ToDictionary(kind => kind.RecordedName, kind => kind.Name),
    };

    /// <summary>A whole number of things, from one on.</summary>
    public static CountShape Number { get; } = new(1, 10_000);

    /// <summary>Fields of <c>trash</c>.</summary>
    public static FieldTable Trash { get; } = new(
    [
        Of.Value("keep", Days, "How long files overwritten or removed by this job are kept.", (job, keep) => job with { TrashKeep = keep }) with { DefaultInWords = "the store's setting" },
        Of.Value("max", new PercentShape(), "Maximum size of the trash as a percentage of the store; the oldest files are deleted first.", (job, max) => job with { TrashMaxPercent = max }) with { DefaultInWords = "the store's setting" },
    ]);

    /// <summary>Fields of <c>keep</c>.</summary>
    public static FieldTable Keep { get; } = new(
    [
        OfKeep.Value("last", Number, "Number of older versions to keep of each file, besides the current one. In a restic repository, of older snapshots.", (keep, last) => keep with { Last = last }) with { DefaultInWords = "not applied" },
        OfKeep.Value("days", Number, "Keep every version that was replaced within this many days.", (keep, days) => keep with { For = TimeSpan.FromDays(days) }) with { DefaultInWords = "30, without any other rule" },
        OfKeep.Value("hourly", Number, "Keep the last version of each hour, for this many hours.", (keep, hours) => keep with { Hourly = hours }) with { DefaultInWords = "not applied" },
        OfKeep.Value("daily", Number, "Keep the last version of each day, for this many days.", (keep, days) => keep with { Daily = days }) with { DefaultInWords = "not applied" },
        OfKeep.Value("weekly", Number, "Keep the last version of each week, for this many weeks.", (keep, weeks) => keep with { Weekly = weeks }) with { DefaultInWords = "not applied" },
        OfKeep.Value("monthly", Number, "Keep the last version of each month, for this many months.", (keep, months) => keep with { Monthly = months }) with { DefaultInWords = "not applied" },
        OfKeep.Value("yearly", Number, "Keep the last version of each year, for this many years.", (keep, years) => keep with { Yearly = years }) with { DefaultInWords = "not applied" },
        OfKeep.Value("deleted", Days, "How long a file deleted from the source stays in place; after that it is kept as a version.", (keep, deleted) => keep with { Deleted = deleted }) with { DefaultInWords = "forever" },
    ]);

    /// <summary>Fields of one of the <c>rules</c> of a permissions job.</summary>
    public static FieldTable Rule { get; } = new(
    [
        OfRule.Value("path", new PathPatternShape(), "Files and directories below the root of the store, each with everything in it; * and ? stop at slashes, ** does not.", (rule, path) => rule with { Path = path }) with { RequiredBy = ["*"] },
        OfRule.Value("owner", new OwnerShape(), "Owner of these files.", (rule, owner) => rule with { Owner = owner }) with { DefaultInWords = "owners are not changed" },
        OfRule.Value("directories", new ModeShape(isForFiles: false), "Mode of these directories.", (rule, mode) => rule with { DirectoryMode = mode }) with { DefaultInWords = "not changed" },
        OfRule.Value("files", new ModeShape(isForFiles: true), "Mode of these files.", (rule, mode) => rule with { FileMode = mode }) with { DefaultInWords = "not changed" },
    ]);

    /// <summary>All of them.</summary>
    public static FieldTable All { get; } = WithKinds(
    [
        new("kind", Kinds, "Kind of the job.") { RequiredBy = ["*"] },
        Of.Value("from", new SourcesShape(), "Store to read from, or a list of stores, each of which gets a directory of its name; for distribute the share, which can be on any nodes.", (job, from) => job with { From = from }),
        Of.Values("to", new DestinationShape(), "Stores to write to, or to compare with; for distribute also role:NAME for all nodes with a role or label.", (job, to) => job with { To = to }),
        Of.Value("store", new NameShape("store"), "Store to work on.", (job, store) => job with { Store = store }),
        Of.Value("owner", new OwnerShape(), "Owner of all files: user and group, by name or number; an omitted part is not changed.", (job, owner) => job with { Owner = owner }) with { Kinds = Permitting, DefaultInWords = "owners are not changed" },
        Of.Value("directories", new ModeShape(isForFiles: false), "Mode of directories, octal or symbolic; an octal mode keeps an existing setgid bit.", (job, mode) => job with { DirectoryMode = mode }) with { Kinds = Permitting, DefaultInWords = "not changed" },
        Of.Value("files", new ModeShape(isForFiles: true), "Mode of files, octal or symbolic; setuid and setgid bits are cleared.", (job, mode) => job with { FileMode = mode }) with { Kinds = Permitting, DefaultInWords = "not changed" },
        Of.Sections("rules", new SectionListShape(Rule, "rule"), "Ordered rules for parts of the store: the first whose path matches applies, instead of owner, directories and files of the job.", ReadRule, (job, rules) => job with { Rules = rules }) with { Kinds = Permitting, DefaultInWords = "no rules" },
        Of.Value("every", Interval, "Interval between the starts of two runs.", (job, every) => job with { Every = every }) with { DefaultInWords = "no interval" },
        Of.Value("cron", new CronShape(), "Schedule as a cron expression in the configured time zone, instead of every.", (job, cron) => job with { Cron = cron }) with { DefaultInWords = "no schedule" },
        Of.Values("after", new NameShape("job"), "Run after these jobs succeed.", (job, after) => job with { After = after }) with { DefaultInWords = "none" },
        Of.Value("watch", new SwitchShape(), "Run when files change in the source store.", (job, isWatched) => job with { Watch = isWatched }) with { Kinds = Watching, DefaultInWords = "that store's setting" },
        Of.Value("rescan", Interval, "Interval between full scans; runs in between check only changed files.", job => job.Rescan, (job, rescan) => job with { Rescan = rescan }) with { Kinds = Watching },
        Of.Value("settle", Length, "How long to wait for further changes before a run starts.", job => job.Settle, (job, settle) => job with { Settle = settle }) with { Kinds = Watching },
        Of.Values("windows", new WindowShape(), "Times of the week when the job may run automatically; an unfinished run continues in the next window.", (job, windows) => job with { Windows = windows }) with { DefaultInWords = "always" },
        Of.Values("bandwidth", new BandwidthShape(), "Bandwidth limit in bytes per second, for times of the week or in general; the first match applies.", (job, limits) => job with { Bandwidth = limits }) with { Kinds = Copying, DefaultInWords = "no limit" },
        Of.Value("parts", new CountShape(1, SharePart.Maximum), "Number of parts that nodes of a cluster whose configuration has the job do at the same time: for trees that one machine cannot copy in time.", job => job.Parts, (job, parts) => job with { Parts = parts }) with { Kinds = Dividing },
        Of.Value("late-after", Interval, "How long the job may go without success before it is overdue.", (job, after) => job with { LateAfter = after }) with { DefaultInWords = "twice the interval and at least five minutes, or ten minutes after the scheduled time" },
        Of.Value("heartbeat", new UrlShape(), "URL of a monitor that is told when the job starts, succeeds and fails.",
            (job, url) => job with { Heartbeat = url }) with { DefaultInWords = "none" },
        // These become the filters of the job, see ConfigBuilder.
        new("filters", new ListShape(new FilterShape()), "Ordered filter rules as in rsync: the first match decides; files without a match are included.") { DefaultInWords = "everything is included" },
        new("filter-from", new ListShape(new PathShape("a file of filters")), "Files with filter rules, one per line, applied after filters; # starts a comment.") { Alias = "filters-from", DefaultInWords = "no file" },
        new("exclude", new ListShape(new ExcludeShape()), "Patterns of files to exclude at any level, applied before filters.") { Kinds = Excluding, DefaultInWords = "nothing is excluded" },
        new("exclude-file", new ListShape(new PathShape("a file of patterns")), "Files with patterns to exclude, as for restic's --exclude-file, applied last.") { Kinds = Copying, DefaultInWords = "no file" },
        new("include", new ListShape(new ExcludeShape()), "Patterns of the only files to distribute, applied after exclude and filters.")
        {
            Kinds = Where(kind => kind.Kind == JobKind.Distribute),
            DefaultInWords = "all files",
        },
        Of.Section("keep", Keep, "Versions to keep in each destination: those matched by any of these rules.", _ => new KeepRules(), (job, keep) => job with { Keep = keep.HasRules ? keep : KeepRules.Default with { Deleted = keep.Deleted } }),
        Of.Value("whole-every", Days, "Between whole uploads, send only the changed blocks of large files to destinations on servers; the object itself is outdated for up to this time.", (job, every) => job with { WholeEvery = every }) with { Kinds = Saving, DefaultInWords = "each change is sent as a whole file; for replicate 30d" },
        Of.Value("batch", Number, "Number of files to flush and record together; an interruption repeats at most one batch.", (job, files) => job with { Batch = files }) with { Kinds = Copying, DefaultInWords = "2500, or five seconds of work" },
        Of.Value("retries", Number, "Number of attempts for temporary errors.", job => job.MaxAttempts, (job, attempts) => job with { MaxAttempts = attempts }) with { Kinds = Retrying },
        Of.Value("backoff", Interval, "Delay before the second attempt; it doubles with each further attempt, with random jitter.", job => job.Backoff, (job, delay) => job with { Backoff = delay }) with { Kinds = Retrying },
        Of.Choice("extraneous", new ChoiceShape("keep", "delete"), "Files in the destination that are no longer in the source: keep them with a finding, or delete those this job copied (they move to the trash).", job => job.Extraneous, (job, rule) => job with { Extraneous = rule }) with { Kinds = Mirroring },
        Of.Choice("conflict", new ChoiceShape("keep", "overwrite"), "Files in the destination that something else changed: keep them with a finding, or overwrite them (they move to the trash).", job => job.Conflict, (job, rule) => job with { Conflict = rule }) with { Kinds = Copying },
        Of.Value("max-delete", new LimitShape(), "How much a run may delete without approval; with two limits, the higher one applies.", job => job.Guards.MaxDelete, (job, limit) => job with { Guards = job.Guards with { MaxDelete = limit } }) with { Kinds = Shrinking },
        Of.Value("max-overwrite", new LimitShape(), "How much a run may overwrite without approval; with two limits, the higher one applies.", job => job.Guards.MaxOverwrite, (job, limit) => job with { Guards = job.Guards with { MaxOverwrite = limit } }) with { Kinds = Copying },
        Of.Value("min-free", new PercentShape(), "Minimum free space in the destination, as a percentage of its size.", job => job.Guards.MinFreePercent, (job, percent) => job with { Guards = job.Guards with { MinFreePercent = percent } }) with { Kinds = Copying },
        Of.Section("trash", Trash, "Retention of files overwritten or removed by this job."),
        Of.Choice("check", new ChoiceShape("quick", "strict"), "How changes are detected: by size, modification time, inode and ctime, reading files where these are ambiguous; `strict` also compares content before a first run treats a file as identical, and where a store has no ctime.", job => job.Check, (job, rule) => job with { Check = rule }) with { Kinds = Copying },
        Of.Choice("verify", new ChoiceShape("sent", "readback"), "How written files are verified: by the hash of the data sent (sent), or by reading them back from the medium (readback).", job => job.Verify, (job, rule) => job with { Verify = rule }) with { Kinds = Copying },
        Of.Choice<MountRule>("mounts", new ChoiceShape("skip", "include"), "Include other file systems mounted inside the store, or skip them.", (job, rule) => job with { Mounts = rule }) with { DefaultInWords = "the store's setting" },
        Of.Choice("source-snapshot", new ChoiceShape("off", "auto", "required"), "Read sources on btrfs from a snapshot, so that all files are of one moment: where possible (auto), or fail without one (required).", job => job.SourceSnapshot, (job, rule) => job with { SourceSnapshot = rule }) with { Kinds = Where(kind => kind.Kind is JobKind.Mirror or JobKind.Copy or JobKind.Backup) },
        Of.Choice("acl", new ChoiceShape("skip", "overwrite"), "Files with an access control list that the job did not copy: skip them with a finding, or set their mode anyway.", job => job.Acl, (job, rule) => job with { Acl = rule }) with { Kinds = Watching },
        Of.Value("min-size", new SizeShape(), "Skip files smaller than this.", (job, size) => job with { MinSize = size }) with { Kinds = Copying, DefaultInWords = "no limit" },
        Of.Value("max-size", new SizeShape(), "Skip files larger than this.", (job, size) => job with { MaxSize = size }) with { Kinds = Copying, DefaultInWords = "no limit" },
        Of.Value("min-age", Length, "Skip files modified more recently than this.", (job, age) => job with { MinAge = age }) with { Kinds = Copying, RequiredBy = Where(kind => kind.RemovesSource), DefaultInWords = "no limit" },
        Of.Value("max-age", Length, "Skip files modified longer ago than this.", (job, age) => job with { MaxAge = age }) with { Kinds = Copying, DefaultInWords = "no limit" },
        Of.Value("read", new PercentShape(), "Percentage of the content to read and verify each day, to detect silent corruption.", (job, percent) => job with { ReadPercent = percent }) with { Kinds = Checking, DefaultInWords = "no content is read; only the records are compared" },
    ]);

    /// <summary>Reads one job, without its filters; null if its kind is not known.</summary>
    /// <param name="settings">All settings.</param>
    /// <param name="at">Path of the job in them, with a dot behind it.</param>
    /// <param name="named">Its name.</param>
    public static JobConfig? Read(SettingsMap settings, string at, NamedSection named) =>
        settings.Choice<JobKind>(at + "kind") is { } kind ? All.Read(new JobConfig { Name = named.Name, Kind = kind, Place = named.Origin }, settings, at) : null;

    private static PermissionRuleConfig? ReadRule(SettingsMap settings, string at, NamedSection named) =>
        settings.Value<PathPattern>(at + "path") is { } path ? Rule.Read(new PermissionRuleConfig(path, Owner: null, DirectoryMode: null, FileMode: null, named.Origin), settings, at) : null;

    /// <summary>Adds to each field the kinds that have it and those that require it, and the options that only one kind has.</summary>
    private static FieldTable WithKinds(IReadOnlyList<Field> shared)
    {
        var fields = shared.Select(field => field with
        {
            Kinds = field.Kinds.Count > 0 ? field.Kinds : Where(kind => kind.Settings.Contains(field.Key)),
            RequiredBy = [.. field.RequiredBy, .. Where(kind => kind.Required.Contains(field.Key))],
        }).ToList();
        foreach (var kind in JobKinds.All)
        {
            var place = kind.OptionsFollow is { } before ? fields.FindIndex(field => field.Key == before) + 1 : fields.Count;
            fields.InsertRange(place, kind.OptionFields.Select(field => OfKind(kind, field)));
        }
        return new FieldTable(fields);
    }

    private static string[] Where(Func<JobKindInfo, bool> condition) => [.. JobKinds.All.Where(condition).Select(kind => kind.Name)];

    private static Field OfKind(JobKindInfo kind, Field field) => field with
    {
        Kinds = [kind.Name],
        RequiredBy = field.RequiredBy.Count > 0 ? [kind.Name] : [],
        Apply = (record, settings, path) => record is JobConfig { Options: { } options } job && job.Kind == kind.Kind ? job with { Options = (JobOptions)field.Apply!(options, settings, path) } : record,
    };
}
