using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Problems;

/// <summary>Names under which findings are kept that no run of a job replaces. They have a colon, which no job has.</summary>
internal static class FindingOwners
{
    public const string Machine = "machine:";
    public const string Cluster = "cluster:";
    public const string Notifications = "notifications:";
    public const string Hooks = "hooks:";
    public const string Accounts = "accounts:";

    // The name of a job follows these.
    public const string Checks = Finding.OfChecks;
    public const string Retention = "retention:";

    /// <summary>The store of findings that are about none.</summary>
    public const string NoStore = "";

    /// <summary>The job that the findings of an owner are about; the name itself if it has none.</summary>
    public static string JobOf(string owner) =>
        owner.StartsWith(Checks, StringComparison.Ordinal) ? owner[Checks.Length..]
        : owner.StartsWith(Retention, StringComparison.Ordinal) ? owner[Retention.Length..]
        : owner;

    /// <summary>Whether the findings of an owner are kept up to date only by a running daemon.</summary>
    public static bool IsMonitor(string owner) => owner.EndsWith(':') && owner is not (Notifications or Hooks);
}
