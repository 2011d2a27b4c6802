using System.Globalization;
using System.Text;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>A job of the new configuration.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Buckets">Where it copies to.</param>
/// <param name="Filters">What it copies; empty for everything.</param>
/// <param name="HasFolders">Whether the backup's settings name the folders to copy; otherwise the job gets no schedule.</param>
internal sealed record ImportedJob(string Name, IReadOnlyList<ImportedBucket> Buckets, IReadOnlyList<string> Filters, bool HasFolders = true);

/// <summary>Writes the configuration that does what an old backup's <c>config.yaml</c> asked for.</summary>
internal static class BackupYaml
{
    private static readonly SizeShape Sizes = new();

    /// <summary>The text of the new file.</summary>
    public static string Write(BackupSettings settings, IReadOnlyList<ImportedJob> jobs, BackupRequest request)
    {
        var text = new StringBuilder();
        text.Append(ConfigSchema.Modeline).Append('\n');
        text.Append("# Imported from ").Append(Shorten.Line(request.File)).Append(". All settings: docs/reference/configuration.md\n\n");
        if (settings.Temporary is { } temporary) text.Append("temp-dir: ").Append(YamlText.Scalar(temporary)).Append('\n');
        if (settings.LogFile is { } log) text.Append("log-file: ").Append(YamlText.Scalar(log)).Append('\n');
        Server(text, settings);
        text.Append("stores:\n  ").Append(BackupImport.Source).Append(":\n    kind: google-drive\n");
        text.Append("    client: ").Append(YamlText.Scalar("file:" + (settings.Client ?? Path.Combine(request.Secrets, "client.json")))).Append('\n');
        if (request.Account is { } account) text.Append("    account: ").Append(YamlText.Scalar(account)).Append('\n');
        if (settings.LookBack is { } back) text.Append("    look-back: ").Append(DurationShape.Text(back)).Append('\n');
        foreach (var bucket in settings.Destinations) Store(text, bucket);
        text.Append("\njobs:\n");
        foreach (var job in jobs) Job(text, job, settings);
        if (settings.Mail.IsUsed) Mail(text, settings.Mail);
        return text.ToString();
    }

    /// <summary>A size as the configuration writes it.</summary>
    public static string Size(long bytes) => Sizes.Format(bytes);

    private static void Server(StringBuilder text, BackupSettings settings)
    {
        if (settings.Listen is null && settings.PublicName is null) return;
        text.Append("server:\n");
        if (settings.Listen is { } listen)
        {
            text.Append("  listen: ").Append(YamlText.Scalar(listen.ToString())).Append('\n');
            if (!System.Net.IPAddress.IsLoopback(listen.Address!)) text.Append("  https: self-made\n");
        }
        if (settings.PublicName is { } name) text.Append("  hosts: [").Append(YamlText.Scalar(name)).Append("]\n");
    }

    private static void Store(StringBuilder text, ImportedBucket bucket)
    {
        text.Append("  ").Append(bucket.Store).Append(":\n    kind: s3\n    bucket: ").Append(YamlText.Scalar(bucket.Bucket)).Append('\n');
        if (bucket.Provider is { } provider) text.Append("    provider: ").Append(provider).Append('\n');
        if (bucket.Region is { } region) text.Append("    region: ").Append(YamlText.Scalar(region)).Append('\n');
        if (bucket.Endpoint is { } endpoint) text.Append("    endpoint: ").Append(YamlText.Scalar(endpoint)).Append('\n');
        text.Append("    prefix: ").Append(YamlText.Scalar(bucket.Prefix)).Append('\n');
        if (bucket.StorageClass is { } storage) text.Append("    storage-class: ").Append(YamlText.Scalar(storage)).Append('\n');
        if (bucket.Keys is { } keys) text.Append("    access-key: ").Append(YamlText.Scalar("file:" + keys.Access)).Append("\n    secret-key: ").Append(YamlText.Scalar("file:" + keys.Secret)).Append('\n');
    }

    private static void Job(StringBuilder text, ImportedJob job, BackupSettings settings)
    {
        text.Append("  ").Append(job.Name).Append(":\n    kind: backup\n    from: ").Append(BackupImport.Source).Append("\n    to: [").AppendJoin(", ", job.Buckets.Select(bucket => bucket.Store)).Append("]\n");
        if (!job.HasFolders) text.Append("    # Choose the folders before you add a schedule:\n    # filters: [\"+ /Documents/***\", \"- *\"]\n");
        text.Append(settings.StartsByItself && job.HasFolders ? $"    every: {DurationShape.Text(settings.Every)}\n" : "    watch: off\n");
        if (settings.Excluded.Count > 0) text.Append("    exclude: [").AppendJoin(", ", settings.Excluded.Select(pattern => YamlText.Scalar(pattern))).Append("]\n");
        if (job.Filters.Count > 0)
        {
            text.Append("    filters:\n");
            foreach (var filter in job.Filters) text.Append("      - ").Append(YamlText.Scalar(filter)).Append('\n');
        }
        text.Append("    # The first run compares files that are already in the buckets, which counts as overwriting. Remove this after it.\n    max-overwrite: none\n");
        if (settings.MaxSize is { } size) text.Append("    max-size: ").Append(Size(size)).Append('\n');
        if (settings.Batch is { } batch) text.Append(CultureInfo.InvariantCulture, $"    batch: {batch}\n");
        if (settings.Retries is { } tries) text.Append(CultureInfo.InvariantCulture, $"    retries: {tries}\n");
        if (settings.Backoff is { } backoff) text.Append("    backoff: ").Append(DurationShape.Text(backoff)).Append('\n');
        text.Append("    # Without 'keep', replaced files can be restored for 30 days, and files deleted in Drive are kept.\n    # keep: { last: 5, days: 30, daily: 7, weekly: 4, monthly: 12 }\n");
    }

    private static void Mail(StringBuilder text, BackupMail mail)
    {
        text.Append("\nnotifications:\n  channels:\n    email:\n      kind: email\n      host: ").Append(YamlText.Scalar(mail.Host!)).Append('\n');
        text.Append(CultureInfo.InvariantCulture, $"      port: {mail.Port}\n");
        if (mail.From is { } from) text.Append("      from: ").Append(YamlText.Scalar(from)).Append('\n');
        text.Append("      to: [").AppendJoin(", ", mail.To.Select(YamlText.Scalar)).Append("]\n  rules:\n");
        if (mail.SendsErrors) text.Append("    errors: { to: email, severity: error }\n");
        if (mail.SendsDailySummary) text.Append("    summary: { to: email, severity: info, digest: daily }\n");
    }
}
