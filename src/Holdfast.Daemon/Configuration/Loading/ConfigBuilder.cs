using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>
/// Makes records of settings. Stores and jobs whose kind is unknown are left out; other fields that could not be read
/// have their record's own default, so that validation can go on; such a configuration is never handed out.
/// </summary>
internal sealed class ConfigBuilder(SettingsMap settings, string file, string stateDirectory, Func<JobFilters, FilterSet> filters, IPathResolver paths)
{
    /// <summary>Builds the configuration.</summary>
    public HoldfastConfig Build()
    {
        var config = ConfigFields.Top.Read(new HoldfastConfig { File = file, StateDirectory = stateDirectory, Stores = [], Jobs = [], Settings = settings }, settings, "");
        config = config with { Jobs = [.. config.Jobs.Select(job => SharedData.Resolve(config, job))] };
        return config with { Jobs = [.. config.Jobs.Select(job => job with { Filters = Filters(job, config) })] };
    }

    private FilterSet Filters(JobConfig job, HoldfastConfig config)
    {
        var at = $"jobs.{job.Name}.";
        var store = config.FindStore(job.From ?? job.Store ?? "");
        var own = filters(new JobFilters(at, settings.Items(at + "filters"), settings.Items(at + "filter-from"), settings.Items(at + "exclude"), store?.Path)
        {
            ExcludeFiles = settings.Items(at + "exclude-file"),
            Included = settings.Items(at + "include"),
            Sources = SourceList.Is(job.From) ? [.. job.Sources.Select(name => (name, config.FindStore(name)?.Path))] : [],
        });
        return new InnerDirectories(config, paths).RulesOf(job).ToList() is { Count: > 0 } inner ? new FilterSet([.. inner, .. own.Rules]) : own;
    }
}

/// <summary>The filters a job names: rules, files of rules, and names that stay out before all of them; and the path of the store they are for.</summary>
internal sealed record JobFilters(string At, IReadOnlyList<SettingItem> Rules, IReadOnlyList<SettingItem> Files, IReadOnlyList<SettingItem> Excluded, string? Root)
{
    /// <summary>The stores and their paths, if the job has a list of them.</summary>
    public IReadOnlyList<(string Name, string? Root)> Sources { get; init; } = [];

    /// <summary>Files with patterns of restic.</summary>
    public IReadOnlyList<SettingItem> ExcludeFiles { get; init; } = [];

    /// <summary>Patterns of the only files that take part; none for all.</summary>
    public IReadOnlyList<SettingItem> Included { get; init; } = [];
}
