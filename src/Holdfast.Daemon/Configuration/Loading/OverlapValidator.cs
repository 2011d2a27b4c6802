using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>
/// Refuses overlapping stores where a job would copy its own output or two jobs would undo each other's changes. Paths are resolved and
/// directories compared by identity, so that links and bind mounts are recognized.
/// </summary>
internal sealed class OverlapValidator(HoldfastConfig config, IPathResolver paths, List<ConfigError> errors, List<ConfigError> warnings)
{
    private readonly InnerDirectories _inner = new(config, paths);
    private readonly Dictionary<string, ResolvedPath> _resolved = new(StringComparer.Ordinal);

    /// <summary>Reports overlaps: errors for those that are refused, warnings for those that may be intended.</summary>
    public void Check()
    {
        // A job that distributes names a share and stores of other nodes.
        foreach (var job in config.Jobs.Where(job => job.Kind != JobKind.Distribute)) Pairs(job);
        Writers();
        Mutual();
        Nested();
        foreach (var store in config.Stores.Where(store => store.Path is not null && !IsSavedSystem(store))) Ours(store);
    }

    // The root directory, if jobs only read it.
    private bool IsSavedSystem(StoreConfig store) => _inner.IsSystem(store) && IsOnlyCopied(store);

    private bool IsOnlyCopied(StoreConfig store) =>
        store.Share is null && store.Receive is null && config.Jobs.All(job => !job.Needs(store.Name)
            && (!job.Sources.Contains(store.Name) || job.Kind is JobKind.Backup or JobKind.Mirror or JobKind.Copy or JobKind.Verify));

    private void Pairs(JobConfig job)
    {
        var stores = job.To.Select(name => (Field: "to", Store: config.FindStore(name)))
            .Where(pair => pair.Store is not null).ToList();
        stores.InsertRange(0, SourceList.StoresOf(job.From ?? job.Store).Select(name => (Field: "from", Store: config.FindStore(name))).Where(pair => pair.Store is not null));
        for (var i = 0; i < stores.Count; i++)
        {
            for (var j = i + 1; j < stores.Count; j++)
            {
                if (Relation(stores[i].Store!, stores[j].Store!) is not { } relation) continue;
                // The job leaves these out of the source around them.
                if (stores[j].Field == "from" || (stores[i].Field == "from" && IsSavedSystem(stores[i].Store!) && !_inner.IsSystem(stores[j].Store!))) continue;
                var mayExclude = stores[i].Field == "from" && job.Kind == JobKind.Backup && IsOnlyCopied(stores[i].Store!);
                var inside = mayExclude ? PathIn(job, stores[i].Store!, stores[j].Store!) : null;
                if (inside is { } path && !job.Filters.DecideFromRoot(path, true).Included) continue;
                if (stores[i].Store == stores[j].Store && stores[i].Field == "to") continue; // reported as a duplicate name
                var field = $"jobs.{job.Name}.to";
                var place = config.OriginOf(field) ?? job.Place;
                var remedy = "choose directories that are not inside each other" + (inside is null ? "" : $", or exclude /{inside}");
                errors.Add(new ConfigError(place, field, relation, "stores that do not overlap", remedy, stores[i].Store!.Place));
            }
        }
    }

    // The path that a store has for the filters of a job; null unless it is below that source.
    private TreePath? PathIn(JobConfig job, StoreConfig source, StoreConfig inner) =>
        source.Path is not null && inner.Path is not null && Below(Resolve(inner.Path).Path, Resolve(source.Path).Path) is { } inside
            ? SourceList.Is(job.From) ? SourceList.Join(TreePath.From(source.Name), inside) : inside
            : (TreePath?)null;

    private void Writers()
    {
        var writers = config.Jobs.Where(job => job.CopiesFiles)
            .SelectMany(job => job.To.Distinct().Select(name => (Job: job, Store: config.FindStore(name)))).Where(writer => writer.Store is not null).ToArray();
        for (var i = 0; i < writers.Length; i++)
        {
            for (var j = i + 1; j < writers.Length; j++)
            {
                if (writers[i].Job == writers[j].Job || Relation(writers[i].Store!, writers[j].Store!) is not { } relation) continue;
                // In a repository each job has its own snapshots.
                if (writers[i].Store == writers[j].Store && writers[i].Store!.Repository is not null) continue;
                var field = $"jobs.{writers[j].Job.Name}.to";
                var found = $"a second writer: {relation}, which job '{writers[i].Job.Name}' also writes";
                var (place, other) = (config.OriginOf(field) ?? writers[j].Job.Place, config.OriginOf($"jobs.{writers[i].Job.Name}.to"));
                errors.Add(new ConfigError(place, field, found, "one job for each destination", "use another destination for one of the two", other));
            }
        }
    }

    // Two jobs that copy in both directions would undo each other's changes.
    private void Mutual()
    {
        var pairs = config.Jobs.Where(job => job.CopiesFiles)
            .SelectMany(job => job.Sources.Select(config.FindStore).OfType<StoreConfig>().Where(from => !IsSavedSystem(from))
                .SelectMany(from => job.To.Distinct().Select(name => (Job: job, From: from, To: config.FindStore(name)))))
            .Where(pair => pair.To is not null && Relation(pair.From, pair.To) is null).ToArray();
        for (var i = 0; i < pairs.Length; i++)
        {
            if (!Reaches(pairs[i].To!, pairs[i].From, pairs, [])) continue;
            if (pairs.Take(i).Any(earlier => Reaches(earlier.To!, earlier.From, pairs, []) && Reaches(pairs[i].To!, earlier.From, pairs, []))) continue; // the same circle
            var field = $"jobs.{pairs[i].Job.Name}.to";
            var back = pairs.First(pair => Relation(pair.To!, pairs[i].From) is not null);
            var found = $"a loop: job '{back.Job.Name}' copies '{pairs[i].To!.Name}' back to '{pairs[i].From.Name}'";
            var (place, other) = (config.OriginOf(field) ?? pairs[i].Job.Place, config.OriginOf($"jobs.{back.Job.Name}.to"));
            errors.Add(new ConfigError(place, field, found, "jobs that copy in one direction", "remove one of the jobs", other));
        }
    }

    /// <summary>The path relative to a directory above it; null when it does not lie below that directory.</summary>
    public static TreePath? Below(string path, string directory)
    {
        var from = directory.EndsWith('/') ? directory : directory + "/";
        return path.StartsWith(from, StringComparison.Ordinal) && path.Length > from.Length ? TreePath.From(path[from.Length..]) : null;
    }

    /// <summary>Warns of stores inside each other if jobs change both: they set owners and modes, or write files, in the same directories.</summary>
    private void Nested()
    {
        var changes = config.Jobs.SelectMany(job => ChangedBy(job).Select(name => (Job: job, Store: config.FindStore(name))))
            .Where(change => change.Store?.Path is not null).ToArray();
        var reported = new HashSet<(string, string)>();
        foreach (var outer in changes)
        {
            foreach (var inner in changes)
            {
                if (outer.Store == inner.Store || (outer.Job.CopiesFiles && inner.Job.CopiesFiles)) continue; // reported as a second writer
                var (above, below) = (Resolve(outer.Store!.Path!), Resolve(inner.Store!.Path!));
                // Of two stores with the same directory, one is reported.
                var isInside = Inside(below, above) || (Same(above, below) && string.CompareOrdinal(outer.Store.Name, inner.Store.Name) < 0);
                if (!isInside || LeavesOut(outer.Job, above, below) || !reported.Add((outer.Store.Name, inner.Store.Name))) continue;
                var field = $"stores.{inner.Store.Name}.path";
                var found = $"{inner.Store.Path}, which is inside the store '{outer.Store.Name}' ({outer.Store.Path}); job '{outer.Job.Name}' also changes it";
                var (place, other) = (config.OriginOf(field) ?? inner.Store.Place, config.OriginOf($"stores.{outer.Store.Name}.path") ?? outer.Store.Place);
                warnings.Add(new ConfigError(place, field, found, "directories that are changed through one store", $"exclude it from '{outer.Job.Name}' with filters", other));
            }
        }
    }

    private static IEnumerable<string> ChangedBy(JobConfig job) =>
        job.CopiesFiles || job.KindInfo.Effect == JobEffect.RemovesDirectories ? job.To : job is { KindInfo.Effect: JobEffect.SetsPermissions, Store: { } store } ? [store] : [];

    // A job may keep the directory itself right and leave what is in it to others.
    private static bool LeavesOut(JobConfig job, ResolvedPath above, ResolvedPath below) =>
        Below(below.Path, above.Path) is { } inside && !job.Filters.DecideFromRoot(inside.Child("any"u8), false).Included;

    private bool Reaches(StoreConfig from, StoreConfig goal, (JobConfig Job, StoreConfig From, StoreConfig? To)[] pairs, HashSet<string> seen)
    {
        if (Relation(from, goal) is not null) return true;
        return seen.Add(from.Name) && pairs.Any(pair => Relation(from, pair.From) is not null && Reaches(pair.To!, goal, pairs, seen));
    }

    private void Ours(StoreConfig store)
    {
        var field = $"stores.{store.Name}.path";
        var place = config.OriginOf(field) ?? store.Place;
        var state = Resolve(config.StateDirectory);
        // Jobs leave the state out of their sources, as that of a user in the home directory.
        var leavesOutState = IsOnlyCopied(store) && Below(state.Path, Resolve(store.Path!).Path) is not null;
        if (!leavesOutState && Overlap(state, Resolve(store.Path!)))
        {
            var found = $"{store.Path}, which overlaps the state directory {config.StateDirectory}";
            errors.Add(new ConfigError(place, field, found, "a store outside the state directory", "move the store, or choose another state directory with --state"));
        }
        foreach (var (key, path, file) in new[] { ("log-file", config.LogFile, ""), ("reports.directory", config.Reports.Directory, "/auto_sync_status_"), ("temp-dir", config.TempDirectory, "/any") })
        {
            if (string.IsNullOrEmpty(path) || !Inside(Resolve(path), Resolve(store.Path!)) || IsLeftOut(Resolve(path).Path + file, store)) continue;
            if (leavesOutState && Inside(Resolve(path), state)) continue;
            var found = $"{path}, which is inside the store '{store.Name}'";
            warnings.Add(new ConfigError(config.OriginOf(key) ?? place, key, found, "a path outside the stores", "every write to it would start a sync", place));
        }
    }

    private bool IsLeftOut(string path, StoreConfig store)
    {
        var jobs = config.Jobs.Where(job => job.Sources.Contains(store.Name) || job.Store == store.Name || job.To.Contains(store.Name)).ToArray();
        return jobs.Length > 0 && Below(path, Resolve(store.Path!).Path) is { } inside && Array.TrueForAll(jobs, job => !job.Filters.DecideFromRoot(inside, false).Included);
    }

    // How two stores overlap, in words; null when they do not.
    private string? Relation(StoreConfig left, StoreConfig right)
    {
        if (left == right || left.Name == right.Name) return $"'{left.Name}' on both sides";
        if (left.Network?.Overlaps(right.Network) == true) return $"'{right.Name}' ({right.Location}), which overlaps '{left.Name}' ({left.Location})";
        if (left.Path is null || right.Path is null) return null;
        var (first, second) = (Resolve(left.Path), Resolve(right.Path));
        if (Same(first, second)) return $"'{right.Name}', which is the same directory as '{left.Name}'";
        if (Inside(second, first)) return $"'{right.Name}' ({right.Path}), which is inside '{left.Name}' ({left.Path})";
        return Inside(first, second) ? $"'{right.Name}' ({right.Path}), which contains '{left.Name}' ({left.Path})" : null;
    }

    private ResolvedPath Resolve(string path)
    {
        if (!_resolved.TryGetValue(path, out var resolved)) _resolved[path] = resolved = paths.Resolve(path);
        return resolved;
    }

    private static bool Overlap(ResolvedPath left, ResolvedPath right) => Same(left, right) || Inside(left, right) || Inside(right, left);

    private static bool Same(ResolvedPath left, ResolvedPath right) =>
        left.Path == right.Path || (left.End is { } one && right.End is { } other && one.Device == other.Device && one.Inode == other.Inode);

    private static bool Inside(ResolvedPath inner, ResolvedPath outer) =>
        inner.Path.StartsWith(outer.Path == "/" ? "/" : outer.Path + "/", StringComparison.Ordinal)
        || (outer.End is { } end && inner.Steps.Any(step => step.Kind == PathStepKind.Directory && step.Device == end.Device && step.Inode == end.Inode
            && step.Path != inner.Path && (inner.Path == step.Path || inner.Path.StartsWith(step.Path == "/" ? "/" : step.Path + "/", StringComparison.Ordinal))));
}
