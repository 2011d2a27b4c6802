namespace Holdfast.Daemon.Jobs.Problems;

/// <summary>Names under which findings are kept that belong to no job. They end with a colon, which no job has.</summary>
internal static class FindingOwners
{
    public const string Machine = "machine:";
    public const string Cluster = "cluster:";
    public const string Notifications = "notifications:";
    public const string Hooks = "hooks:";
    public const string Accounts = "accounts:";

    /// <summary>The store of findings that are about none.</summary>
    public const string NoStore = "";

    /// <summary>Whether the findings of an owner are kept up to date only by a running daemon.</summary>
    public static bool IsMonitor(string owner) => owner.EndsWith(':') && owner is not (Notifications or Hooks);
}
