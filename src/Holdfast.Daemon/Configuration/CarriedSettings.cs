using System.Collections.Immutable;
using System.Globalization;

namespace Holdfast.Daemon.Configuration;

/// <summary>
/// The settings of a job and its sources that runs record, so that another machine continues the backup in the same way.
/// Others can write to a catalog, so none of them names a program, a file, an address or a secret.
/// </summary>
/// <param name="lines">A line <c>KEY=VALUE</c> for each value, or <c>STORE/KEY=VALUE</c> for that of a source.</param>
internal sealed class CarriedSettings(ImmutableArray<string> lines)
{
    private static readonly string[] ScheduleKeys = ["cron", "every"];
    private static readonly string[] JobKeys =
    [
        "acl",
        "backoff",
        "bandwidth",
        "batch",
        "check",
        "conflict",
        "extraneous",
        "late-after",
        "max-delete",
        "max-overwrite",
        "min-free",
        "mounts",
        "rescan",
        "retries",
        "settle",
        "source-snapshot",
        "verify",
        "whole-every",
        "windows",
    ];
    private static readonly string[] SourceKeys =
    [
        "databases",
        "exclude-caches",
        "exclude-if-present",
        "ignore-files",
        "mounts",
    ];
    private const string Watched = "watch=on";
    private const string Offset = "utc-offset=";
    private const int MaxOffset = 14 * 60;

    /// <summary>The lines for a job.</summary>
    public static ImmutableArray<string> Of(HoldfastConfig config, JobConfig job, DateTimeOffset now) =>
        [
            .. Read(config, $"jobs.{job.Name}", "", [.. ScheduleKeys, .. JobKeys]),
            .. job.Sources.SelectMany(name => Read(config, $"stores.{name}", $"{name}/", SourceKeys)),
            .. config.Watches(job) ? [Watched] : Array.Empty<string>(),
            .. job.Kind == JobKind.Backup && config.Jobs.Any(one => one.Name == job.Name)
                ? [FormattableString.Invariant($"{Offset}{config.TimeZone.GetUtcOffset(now).TotalMinutes}")]
                : Array.Empty<string>(),
        ];

    /// <summary>The offset of the time zone in which the days of the rules ended; null if it is not recorded.</summary>
    public TimeSpan? UtcOffset =>
        lines.FirstOrDefault(line => line.StartsWith(Offset, StringComparison.Ordinal)) is { } found
        && int.TryParse(found.AsSpan(Offset.Length), CultureInfo.InvariantCulture, out var minutes)
        && minutes is >= -MaxOffset and <= MaxOffset
            ? TimeSpan.FromMinutes(minutes)
            : null;

    /// <summary>When the job ran, as fields in YAML.</summary>
    public IEnumerable<string> Schedule =>
        Fields(JobFields.All, "", ScheduleKeys).Concat(lines.Contains(Watched) ? ["watch: on"] : []);

    /// <summary>The other fields of a job of some kind, as far as they apply to one of its destinations.</summary>
    public IEnumerable<string> OfJob(string kind, bool isOnServer) =>
        Fields(
            JobFields.All,
            "",
            JobKeys.Where(key => JobFields.All.Find(key, kind)!.BelongsTo(kind) && (isOnServer || key != "whole-every"))
        );

    /// <summary>The fields of one of its sources.</summary>
    public IEnumerable<string> OfSource(string name) => Fields(StoreFields.All, $"{name}/", SourceKeys);

    private static IEnumerable<string> Read(HoldfastConfig config, string section, string prefix, string[] keys) =>
        from key in keys
        let setting = config.Settings.Find($"{section}.{key}")
        where setting is { Origin.Kind: not OriginKind.Default }
        from value in setting.Value is SettingItem[] items ? items.Select(item => item.Value) : [setting.Value]
        select $"{prefix}{key}={ScalarOf(setting.Field).Format(value)}";

    private static ScalarShape ScalarOf(Field field) =>
        field.Shape is ListShape list ? list.Item : (ScalarShape)field.Shape;

    private IEnumerable<string> Fields(FieldTable table, string prefix, IEnumerable<string> keys) =>
        from key in keys
        let field = table.Find(key)!
        let start = $"{prefix}{key}="
        let values = lines
            .Where(line => line.StartsWith(start, StringComparison.Ordinal))
            .Select(line => line[start.Length..])
            .Where(value => ScalarOf(field).Parse(value, new ParseContext("/")) is not null)
            .Select(value => field.Shape is SwitchShape ? value : YamlText.Scalar(value))
            .ToList()
        where values.Count > 0
        select field.Shape is ListShape ? $"{key}: [{string.Join(", ", values)}]" : $"{key}: {values[0]}";
}
