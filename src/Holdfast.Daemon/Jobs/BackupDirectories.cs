using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Jobs;

/// <summary>Local directories that jobs copy files to.</summary>
internal static class BackupDirectories
{
    /// <summary>Their paths.</summary>
    public static IReadOnlyList<string> Of(HoldfastConfig config) =>
        [.. config.Jobs.Where(job => job.CopiesFiles).SelectMany(job => job.To).Distinct(StringComparer.Ordinal)
            .Select(name => config.FindStore(name)?.Path).OfType<string>()];
}
