using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A source that lies in a path of another one.</summary>
/// <param name="Name">Its top, as a job has it.</param>
/// <param name="Directory">Its directory on this machine.</param>
/// <param name="Inside">Its path below the other one.</param>
internal sealed record InnerSource(StorePath Name, string Directory, TreePath Inside);

/// <summary>
/// Finds the names that a path has in copies. Jobs can save one directory as a store, in lists of stores, and as a part
/// of a store around it.
/// </summary>
internal sealed class SavedNames(HoldfastConfig config, IPathResolver paths)
{
    /// <summary>The name of a path in the directory of its own store in a list, if jobs back that up only in lists.</summary>
    public StorePath InList(StorePath where)
    {
        var jobs = JobsOf(where.Store)
            .GroupBy(job => (job.KindInfo.RemovesSource, !job.KindInfo.KeepsVersions))
            .MinBy(same => same.Key);
        return !config.IsDestination(where.Store) && jobs?.All(job => SourceList.Is(job.From)) == true
            ? NameIn(jobs.First(), where)
            : where;
    }

    /// <summary>A name, and those that the other jobs of its store give the path.</summary>
    public IReadOnlyList<StorePath> InAllJobs(StorePath name) =>
        config.IsDestination(InStore(name).Store) ? [name] : [.. InJobs(InStore(name)).Prepend(name).Distinct()];

    /// <summary>The name by which commands read a path: in the innermost source of a list, if jobs save it only in lists.</summary>
    public StorePath Choose(StorePath where) =>
        ListOf(where.Store) is { } job
            ? NameIn(job, PlacesOf(where).Where(one => job.Sources.Contains(one.Store)).MinBy(one => one.Path.Depth))
            : where;

    /// <summary>All names of a path, the given one first.</summary>
    public IReadOnlyList<StorePath> Of(StorePath where)
    {
        var places = PlacesOf(where);
        var names =
            from place in places
            from job in JobsOf(place.Store)
            // A job leaves a source out of those around it.
            where !places.Any(other => other.Path.Depth < place.Path.Depth && job.Sources.Contains(other.Store))
            select NameIn(job, place);
        return [.. names.Prepend(where).Distinct()];
    }

    /// <summary>The names that a restore to the given one can read: all but those in sources inside of its store.</summary>
    public IReadOnlyList<StorePath> Around(StorePath where) =>
        [.. Of(where).Where(name => name == where || InStore(name).Path.Depth >= InStore(where).Path.Depth)];

    /// <summary>The path in each source that has it. None for a path in a destination.</summary>
    public IReadOnlyList<StorePath> PlacesOf(StorePath where)
    {
        var own = InStore(where);
        if (config.IsDestination(own.Store) || !JobsOf(own.Store).Any())
            return [];
        if (Absolute(own) is not { } absolute)
            return [own];
        var places =
            from store in config.Stores
            where !config.IsDestination(store.Name) && JobsOf(store.Name).Any()
            let top = Absolute(new StorePath(store.Name, TreePath.Root))
            where top is not null && IsWithin(absolute, top.Value)
            select new StorePath(store.Name, absolute.Rebase(top!.Value, TreePath.Root));
        return [.. places.Prepend(own).Distinct()];
    }

    /// <summary>The sources below a path, the outer ones first.</summary>
    public IEnumerable<InnerSource> Below(StorePath where)
    {
        if (PlacesOf(where) is not [var own, ..] || Absolute(own) is not { } absolute)
            return [];
        return from store in config.Stores
            let root = new StorePath(store.Name, TreePath.Root)
            let top = Absolute(root)
            where
                top is not null && top != absolute && IsWithin(top.Value, absolute) && !config.IsDestination(store.Name)
            orderby top!.Value.Depth
            from name in InJobs(root)
            select new InnerSource(name, store.Path!, top!.Value.Rebase(absolute, TreePath.Root));
    }

    /// <summary>The names that the jobs of its own store give a path.</summary>
    public IEnumerable<StorePath> InJobs(StorePath place) =>
        JobsOf(place.Store).Select(job => NameIn(job, place)).Distinct();

    /// <summary>The sources that can have files of a source, itself included.</summary>
    public IEnumerable<string> Sharing(string source) =>
        SourceList
            .StoresOf(source)
            .SelectMany(store => Around(new StorePath(store, TreePath.Root)))
            .Select(name => name.Store)
            .Prepend(source)
            .Distinct(StringComparer.Ordinal);

    /// <summary>A path of a list as one of the store that has it.</summary>
    public static StorePath InStore(StorePath name) =>
        SourceList.Is(name.Store) && !name.Path.IsRoot
            ? new StorePath(TreePath.Show(name.Path.Top), SourceList.Within(name.Path))
            : name;

    private static StorePath NameIn(JobConfig job, StorePath place) =>
        SourceList.Is(job.From)
            ? new StorePath(job.From!, SourceList.Join(TreePath.From(place.Store), place.Path))
            : place;

    private static bool IsWithin(TreePath path, TreePath top) => path.IsIn(top);

    private JobConfig? ListOf(string store) =>
        !config.IsDestination(store) && JobsOf(store).All(job => SourceList.Is(job.From))
            ? JobsOf(store).FirstOrDefault()
            : null;

    private IEnumerable<JobConfig> JobsOf(string store) =>
        config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.Sources.Contains(store));

    // The path from the root directory of this machine; null for a store on another one.
    private TreePath? Absolute(StorePath place) =>
        config.FindStore(place.Store)?.Path is { } top
            ? place.Path.Rebase(TreePath.Root, OverlapValidator.Below(paths.Resolve(top).Path, "/") ?? TreePath.Root)
            : null;
}
