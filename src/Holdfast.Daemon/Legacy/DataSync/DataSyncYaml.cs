using System.Globalization;
using System.Text;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>What the new configuration is written from.</summary>
/// <param name="Source">The old file.</param>
/// <param name="Settings">Its settings.</param>
/// <param name="Shared">The shared data.</param>
internal sealed record DataSyncPlan(string Source, DataSyncSettings Settings, string Shared)
{
    /// <summary>The legacy copy; null for none.</summary>
    public string? Legacy { get; init; }

    /// <summary>Owner of the shared data; null to leave owners unchanged.</summary>
    public string? Owner { get; init; }

    /// <summary>Where reports are written; null for the default.</summary>
    public string? Reports { get; init; }

    /// <summary>The platform's files; null when there are none.</summary>
    public LabFiles? Lab { get; init; }

    /// <summary>Where the data of users is backed up; null for nowhere.</summary>
    public string? Backups { get; init; }

    /// <summary>The backup of everything else; null without a platform.</summary>
    public PlatformBackup? Rest { get; init; }

    /// <summary>Who is notified; null for nobody.</summary>
    public LabMail? Mail { get; init; }
}

/// <summary>Writes the configuration that does what an old <c>data-sync.conf</c> asked for.</summary>
internal static class DataSyncYaml
{
    private const string Files = "\"ug=rwX,o=rX\"";

    /// <summary>The text of the new file.</summary>
    public static string Write(DataSyncPlan plan)
    {
        var text = new StringBuilder();
        text.Append(ConfigSchema.Modeline).Append('\n');
        text.Append("# Imported from ").Append(Shorten.Line(plan.Source)).Append(". All settings: docs/reference/configuration.md\n\n");
        text.Append("stores:\n");
        if (plan.Lab is { } tree) Store(text, "lab", tree.Data, "   # everything, for permissions");
        Store(text, "shared", plan.Shared);
        if (plan.Legacy is not null) Store(text, "legacy", plan.Legacy);
        if (plan.Lab is { } lab) Platform(text, plan, lab);
        text.Append("\njobs:\n");
        if (plan.Lab is null) Permissions(text, plan);
        else Parts(text, plan);
        Legacy(text, plan);
        if (plan.Lab is not null) Users(text, plan, plan.Lab);
        plan.Rest?.WriteJob(text);
        if (plan.Settings.Cleanup && !HasOrphans(plan.Lab)) text.Append("\n# AUTO_CLEANUP_ORPHANED=true needs a list of users, see docs/guides/environments.md: data of deleted users is kept.\n");
        plan.Mail?.Write(text);
        if (plan.Settings.LogFile is not null) text.Append("\nlog-file: ").Append(YamlText.Scalar(plan.Settings.LogFile)).Append('\n');
        if (plan.Reports is not null) text.Append("\nreports: { directory: ").Append(YamlText.Scalar(plan.Reports)).Append(", keep: 7d }\n");
        return text.ToString();
    }

    /// <summary>Whether there is a source that lists the existing users.</summary>
    public static bool HasOrphans(LabFiles? lab) => lab is { Socket: not null } or { Tracking: not null };

    private static void Store(StringBuilder text, string name, string path, string comment = "") =>
        text.Append("  ").Append(name).Append(": { kind: local, path: ").Append(YamlText.Scalar(path)).Append(" }").Append(comment).Append('\n');

    private static void Platform(StringBuilder text, DataSyncPlan plan, LabFiles lab)
    {
        Store(text, "users", lab.Users);
        if (HasOrphans(lab)) Store(text, "attic", lab.Attic, "   # copies of removed users' directories");
        if (plan.Backups is not null) Store(text, "backups", plan.Backups);
        plan.Rest?.WriteStores(text);
        if (HasOrphans(lab)) text.Append("\nenvironments:\n");
        if (lab.Socket is { } socket) text.Append("  docker: { kind: docker, socket: ").Append(YamlText.Scalar(socket)).Append(" }\n");
        if (lab.Tracking is { } tracking) text.Append("  portal: { kind: ai-lab, url: \"https://localhost\", tracking: ").Append(YamlText.Scalar(tracking)).Append(" }\n");
        if (lab.EnvironmentFile is not null || lab.Compose is not null)
        {
            text.Append("\nplatform:\n");
            if (lab.EnvironmentFile is { } file) text.Append("  env-file: ").Append(YamlText.Scalar(file)).Append('\n');
            if (lab.Compose is { } compose) text.Append("  compose: ").Append(YamlText.Scalar(compose)).Append('\n');
        }
        text.Append("\ndatasets: { store: shared }\n");
    }

    private static void Permissions(StringBuilder text, DataSyncPlan plan)
    {
        text.Append("  permissions:\n    kind: permissions\n    store: shared\n    mounts: include   # data may be on disks of its own\n");
        if (plan.Owner is { } owner) text.Append("    owner: ").Append(YamlText.Scalar(owner)).Append('\n');
        else text.Append("    # owner: \"user:group\"   # not set: owners are not changed\n");
        text.Append("    directories: \"775\"\n    files: ").Append(Files).Append("   # 664, and programs stay executable\n    every: ").Append(DurationShape.Text(plan.Settings.PermissionInterval)).Append('\n');
    }

    // Copies in the attic keep the owners that they are restored with.
    private static void Parts(StringBuilder text, DataSyncPlan plan)
    {
        var owner = plan.Owner is null ? "" : $"owner: {YamlText.Scalar(plan.Owner)}, ";
        text.Append("  permissions:\n    kind: permissions\n    store: lab\n    owner: \"1000:1000\"   # the backend writes its own files here\n    directories: \"775\"\n    files: \"664\"\n    mounts: include   # data may be on disks of its own\n    rules:\n");
        text.Append("      # Notebooks run as 1000:100. Private keys stay private, and programs executable everywhere.\n");
        text.Append("      - { path: users, owner: \"1000:100\", directories: u+rwx, files: u+rw }\n");
        foreach (var part in new[] { "shared", "admin" }) text.Append("      - { path: ").Append(part).Append(", ").Append(owner).Append("directories: \"775\", files: ").Append(Files).Append(" }\n");
        text.Append("    filters:\n");
        foreach (var filter in new[] { "- /admin/backups/*", "- /admin/auto_sync_status_*", "- /admin/data_sync_report_*", "+ /admin/***", "+ /shared/***", "+ /users/***", "+ /resource_tracking*", "- *" })
            text.Append("      - \"").Append(filter).Append("\"\n");
        text.Append("    every: ").Append(DurationShape.Text(plan.Settings.PermissionInterval)).Append('\n');
    }

    private static void Legacy(StringBuilder text, DataSyncPlan plan)
    {
        var every = DurationShape.Text(plan.Settings.SyncInterval);
        if (plan.Legacy is not null)
        {
            text.Append("\n  # A copy never deletes files. The old script did (rsync --delete):\n  # for the same, use 'kind: mirror' with 'extraneous: delete' (moved to trash).\n");
            text.Append("  legacy:\n    kind: copy\n    from: shared\n    to: [legacy]\n    # conflict: overwrite   # overwrite files changed in the legacy directory, as rsync did\n    every: ").Append(every).Append('\n');
        }
        else
        {
            text.Append("\n  # No copy to a legacy directory. To add one, define a store 'legacy' and:\n  # legacy: { kind: copy, from: shared, to: [legacy], every: ").Append(every).Append(" }\n");
        }
    }

    private static void Users(StringBuilder text, DataSyncPlan plan, LabFiles lab)
    {
        if (HasOrphans(lab))
        {
            var sources = new[] { lab.Socket is null ? null : "docker", lab.Tracking is null ? null : "portal" }.OfType<string>();
            text.Append("\n  # Directories of users who are gone. With 'auto-clean: on' they are backed up to the attic and removed.\n  orphans:\n    kind: orphans\n    store: users\n");
            text.Append("    alive: [").AppendJoin(", ", sources).Append("]\n    directory-names: ai-lab\n    protect: [default]\n    to: [attic]\n");
            text.Append("    auto-clean: ").Append(plan.Settings.Cleanup ? "on" : "off").Append("\n    cron: \"0 3 * * *\"\n");
        }
        if (lab is { Tracking: not null, Socket: not null }) text.Append("\n  # Compares the platform's record of environments with its containers.\n  tracking: { kind: tracking, platform: portal, every: 1h }\n");
        if (plan.Backups is not null)
            text.Append(CultureInfo.InvariantCulture, $"\n  backup-users:\n    kind: backup\n    from: users\n    to: [backups]\n    keep: {{ days: {lab.BackupDays ?? 30} }}\n    cron: \"0 2 * * *\"\n    watch: off   # on: also run when files change\n");
        else text.Append("\n  # The data of users is not backed up. Define a store 'backups' on another disk or machine, and:\n  # backup-users: { kind: backup, from: users, to: [backups], cron: \"0 2 * * *\" }\n");
    }
}
