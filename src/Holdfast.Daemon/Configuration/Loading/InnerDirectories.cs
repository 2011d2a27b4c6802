using Holdfast.Adapters.Dumps;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Finds the directories in a source that its job leaves out without a rule of the user.</summary>
internal sealed class InnerDirectories(HoldfastConfig config, IPathResolver paths)
{
    /// <summary>Whether a store is the root directory of this machine, which contains all other directories.</summary>
    public bool IsSystem(StoreConfig store) => store.Path is { } path && paths.Resolve(path).Path == "/";

    /// <summary>The rules that exclude them, which come before all others.</summary>
    public IEnumerable<FilterRule> RulesOf(JobConfig job)
    {
        if (!job.CopiesFiles)
            yield break;
        var sources = job.Sources.Select(config.FindStore).OfType<StoreConfig>().Where(one => one.Path is not null);
        // By name, because that of a container is wherever its runtime keeps the container's files.
        if (config.Stores.Any(store => store.Dumps is DatabaseStoreOptions) && sources.Any(HasScratchServers))
            yield return FilterRule.OfDirectories(DatabaseServer.ScratchName, "it is the scratch server of a drill");
        foreach (var source in sources)
        {
            if (source.ExcludesCaches)
                yield return FilterRule.OfFile(new(RuleFile.CacheTag, RuleSyntax.Cache, source.Name), "exclude-caches");
            foreach (var name in source.Markers)
                yield return FilterRule.OfFile(new(name, RuleSyntax.Marker, source.Name), "exclude-if-present");
            foreach (var name in source.IgnoreFiles)
                yield return FilterRule.OfFile(new(name, RuleSyntax.Git, source.Name), "ignore-files");
            var inner = sources
                .Select(other => (other.Path, $"it is saved as the source '{other.Name}'"))
                .Append((config.StateDirectory, "it is Holdfast's state"));
            var top = SourceList.Is(job.From) ? $"/{source.Name}" : "";
            foreach (var (path, why) in IsSystem(source) ? inner.Concat(OwnOf(job)) : inner)
            {
                if (path is null or "")
                    continue;
                if (OverlapValidator.Below(paths.Resolve(path).Path, paths.Resolve(source.Path!).Path) is { } inside)
                    yield return FilterRule.OfContent($"{top}/{inside.Utf8}", why);
            }
        }
    }

    private bool HasScratchServers(StoreConfig source) =>
        OverlapValidator.Below(
            $"{paths.Resolve(DatabaseServer.ScratchParent).Path}/{DatabaseServer.ScratchName}",
            paths.Resolve(source.Path!).Path
        )
            is not null;

    // The directories themselves are saved: a restored system needs them as mount points.
    private IEnumerable<(string? Path, string Why)> OwnOf(JobConfig job) =>
        [
            .. job.To.Select(name => (config.FindStore(name)?.Path, $"it is the destination '{name}'")),
            ("/proc", "it belongs to the kernel"),
            ("/sys", "it belongs to the kernel"),
            ("/dev", "it belongs to the kernel"),
            ("/run", "it is emptied at each start"),
        ];
}
