using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>The directory in which a store keeps archives of Holdfast's own state. Other jobs exclude it.</summary>
internal static class SelfBackupArchives
{
    /// <summary>The directory at the root of a store.</summary>
    public const string Folder = ReservedDirectory.SelfBackups;

    private const string Purpose = "archives of Holdfast's own state";
    private static readonly FilterRule Rule = FilterRule.Parse($"- /{Folder}/", Purpose);
    private static readonly FilterRule Archives = FilterRule.Parse($"- /{Folder}/*.holdfast", Purpose);

    /// <summary>Adds a rule that excludes the archives to the filters of a job, if one of its stores has any.</summary>
    public static FilterSet LeaveOut(HoldfastConfig config, FilterSet filters, params IEnumerable<string?> stores) =>
        HasArchives(config, stores) ? new FilterSet([Rule, .. filters.Rules]) : filters;

    /// <summary>What <see cref="LeaveOut"/> excludes of a source, except its own archives; null for nothing.</summary>
    public static ReservedDirectory? Reserved(HoldfastConfig config, FilterSet filters, string? source, string destination)
    {
        var own = HasArchives(config, source) ? new FilterSet([Archives, .. filters.Rules]) : filters;
        return HasArchives(config, source, destination) ? new(TreePath.From(Folder), own, Purpose) : null;
    }

    private static bool HasArchives(HoldfastConfig config, params IEnumerable<string?> stores) =>
        config.Jobs.Any(job =>
            job.KindInfo.Effect == JobEffect.WritesArchives && job.To.Intersect(stores, StringComparer.Ordinal).Any()
        );
}
