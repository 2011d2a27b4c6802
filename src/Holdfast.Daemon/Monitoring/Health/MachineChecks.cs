using Holdfast.Adapters.Files;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Checks of the machine, and of Holdfast's own files and processes.</summary>
internal static class MachineChecks
{
    private const int OthersWrite = 0b000_000_010;
    private const int OthersRead = 0b000_000_100;
    private const int GroupAndOthers = 0b000_111_111;
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(2);
    private static readonly Version OldestKernel = new(5, 10);
    private static readonly Version KernelWithFchmodat2 = new(6, 6);

    public static async Task IntegrityAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        var directory = context.Config.StateDirectory;
        if (context.Integrity is null)
            report.Ok(directory, "present; not checked for damage");
        else if (await context.Integrity(cancellation) is [var first, ..] damage)
        {
            var more = damage.Count > 1 ? $" and {HumanFormat.Count(damage.Count - 1)} more" : "";
            report.Error(
                directory,
                $"damaged: {first}{more}",
                "stop Holdfast, move the files state.db* away and run again: runs continue from the catalogs in the stores"
            );
        }
        else
            report.Ok(directory, "intact");
        report.Ok("SQLite", context.Sqlite.Warning ?? $"version {context.Sqlite.Text}");
    }

    public static void StateMode(HealthContext context, CheckReport report)
    {
        var directory = context.Config.StateDirectory;
        if (context.Paths.Resolve(directory).End is { } end && (end.Mode & GroupAndOthers) != 0)
            report.Warning(
                directory,
                $"accessible to other users (mode {Convert.ToString(end.Mode, 8)})",
                $"chmod 700 {directory}"
            );
    }

    public static void Daemon(HealthContext context, CheckReport report)
    {
        var scheduled = context.Config.Jobs.Count(job =>
            job.Every is not null || job.Cron is not null || context.Config.Watches(job)
        );
        if (context.Daemon is { } daemon)
            report.Ok(null, $"running since {HumanFormat.Utc(daemon.Since)} (process {daemon.Pid})");
        else if (scheduled == 0)
            report.Ok(null, "not running; no job is scheduled");
        else
            report.Warning(
                null,
                $"not running: {HumanFormat.Of(scheduled, "scheduled job")} will not start",
                "start it with: holdfast service install, or: holdfast daemon"
            );
        if (context.Daemon?.Api is { Trouble: null } api)
            report.Ok("api", $"listening on {string.Join(' ', api.Urls)}");
    }

    /// <summary>While an older system deletes from a copy, that copy is not safe.</summary>
    public static void LegacySync(HealthContext context, CheckReport report)
    {
        const string Deletes = "deletes files that exist only in the copy";
        foreach (var sync in context.LegacySync.FindStartable(BackupDirectories.Of(context.Config)))
        {
            var (severity, start, works) = sync.IsActive
                ? (Severity.Error, "", "works")
                : (Severity.Warning, "'systemctl restart' would start it, and ", "can be started");
            report.Add(
                new(ProblemCodes.LegacySync, sync.Name, severity, $"{sync.State}: {start}it {Deletes}", sync.Disable)
                {
                    Summary = $"another sync program {works} on the same data and {Deletes}: {sync.State}",
                }
            );
        }
        if (report.IsEmpty)
            report.Ok(null, "no other sync program works on the same data");
    }

    public static async Task NotificationsAsync(
        HealthContext context,
        CheckReport report,
        CancellationToken cancellation
    )
    {
        var channels = context.Config.Notifications.Channels.Count;
        if (channels == 0)
            report.Ok(null, "no notifications configured");
        else if (!await context.HasProblemAsync("notifications").WaitAsync(cancellation))
            report.Ok(null, $"{HumanFormat.Of(channels, "channel")} healthy");
    }

    /// <summary>Can other users change the configuration, or read a key in it? Are its includes reached?</summary>
    public static void Configuration(HealthContext context, CheckReport report)
    {
        if (context.Daemon?.Configuration is { State: "none" })
            return;
        var file = context.Config.File;
        var resolved = context.Paths.Resolve(file);
        var mode = resolved.End is { Kind: PathStepKind.File } end ? end.Mode : 0;
        if (resolved.End is null)
            report.Error(
                file,
                resolved.Trouble ?? "no longer exists",
                "restore the file: the daemon keeps the configuration it has loaded, but its next start will fail"
            );
        else if (
            context.IsPrivileged && FileTrust.Problem(resolved, new Origin(OriginKind.File, file), "") is { } error
        )
            report.Error(
                file,
                $"insecure: {error.Found}",
                error.Advice ?? "let only root write to the file and its directories"
            );
        else if ((mode & OthersWrite) != 0)
            report.Error(file, "writable by every user", $"chmod o-w {file}");
        else if ((mode & OthersRead) != 0 && HasSecret(context.Config))
            report.Warning(file, "contains a secret key and is readable by every user", $"chmod o-r {file}");
        else
            report.Ok(file, "permissions are correct");
        foreach (var rule in context.Config.UnreachableIncludes)
            report.Warning(rule.Field, $"{rule.Place}: {rule.Message}", rule.Advice!);
    }

    /// <summary>Goes by the version. Each store that opens shows that the calls are allowed too.</summary>
    public static void Kernel(HealthContext context, CheckReport report)
    {
        var release = context.ReadMachine("/proc/sys/kernel/osrelease")?.Trim();
        if (
            release is null
            || !Version.TryParse(string.Join('.', release.Split('.', '-', '+').Take(2)), out var version)
        )
            report.Warning(
                null,
                release is null ? "cannot read the kernel version" : $"unknown kernel version: {release}",
                $"check that 'uname -r' shows {OldestKernel} or newer"
            );
        else if (version < OldestKernel)
            report.Error(
                null,
                $"Linux {release} is too old: {OldestKernel} or newer is required (openat2, renameat2)",
                "upgrade the kernel"
            );
        else if (version < KernelWithFchmodat2)
            report.Ok(
                null,
                $"Linux {release}: openat2 and renameat2; modes are set through /proc/self/fd, which is as safe as fchmodat2 (Linux 6.6)"
            );
        else
            report.Ok(null, $"Linux {release}: openat2, renameat2 and fchmodat2");
    }

    /// <summary>Schedules, trash and the newest version of everything depend on the clock.</summary>
    public static async Task ClockAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        var (now, zone) = (context.Time.GetUtcNow(), context.Config.TimeZone);
        if (
            await context.State.Runs.ListAsync(null, 1, cancellation) is [var newest]
            && newest.Started > now + ClockTolerance
        )
        {
            var message =
                $"went back: it is {HumanFormat.Utc(now)}, but run {newest.Id} started {HumanFormat.Utc(newest.Started)}";
            report.Add(
                new(ProblemCodes.ClockWentBack, null, Severity.Error, message, "set the clock, and enable NTP")
                {
                    Summary = $"The clock {message}",
                }
            );
        }
        else
            report.Ok(null, $"{HumanFormat.Utc(now)}, {TimeZoneInfo.ConvertTime(now, zone):HH:mm} in {zone.Id}");
    }

    // The key itself, not the place where it is kept.
    private static bool HasSecret(HoldfastConfig config) =>
        config
            .Settings.Fields(Origin.Default)
            .Any(field =>
                field.Field.Key == "secret-key"
                && config.Settings.Find(field.Path)
                    is { Origin.Kind: OriginKind.File, Value: Secret { Place: SecretPlace.Text } }
            );
}
