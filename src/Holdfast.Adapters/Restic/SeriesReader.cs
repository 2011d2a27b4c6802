using System.Security.Cryptography;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Decides which series a state follows, and under which names. A machine that writes to a repository records only its
/// own; one that has none there, or only reads, records those of all machines.
/// </summary>
internal sealed class SeriesReader(
    Repository repository,
    BlobReader reader,
    SnapshotFiles snapshots,
    RepositoryOptions options,
    StoreFacts store,
    IStateDb state
)
{
    private readonly List<SnapshotSeries> _all = SnapshotSeries.Of(snapshots.All);

    /// <summary>Whether the record differs from the repository.</summary>
    public async Task<bool> HasNewsAsync(CancellationToken cancellation)
    {
        var known = await ListKnownAsync(null, cancellation);
        if (ListWanted(isRun: false).Any(series => !known.ContainsKey(series.Id)))
            return true;
        foreach (var (id, pair) in known)
        {
            if (await ImportOf(pair, id).CompareAsync(cancellation))
                return true;
        }
        return false;
    }

    /// <summary>Brings the record up to date; see <see cref="IRepository.ReadAsync"/>.</summary>
    public async Task<List<Finding>> ReadAsync(string? job, CancellationToken cancellation)
    {
        var known = await ListKnownAsync(job, cancellation);
        foreach (var series in ListWanted(isRun: job is not null))
        {
            var pair = known.GetValueOrDefault(series.Id);
            var name =
                pair is null || Series.IsForeign(pair.Job) ? await NameAsync(series, pair, cancellation) : pair.Job;
            // A job that continues it needs more than was read of it as another machine's.
            if (pair is not null && Series.IsForeign(pair.Job) && !Series.IsForeign(name))
                await state.Catalogs.ForgetPairAsync(pair, cancellation);
            if (pair is not null && pair.Job != name)
                await state.Baselines.RenameAsync(pair, name, cancellation);
            foreach (var replaced in known.Where(one => one.Value.Job == name).ToList())
                known.Remove(replaced.Key);
            known[series.Id] = await state.Baselines.OpenPairAsync(name, store.Uuid, cancellation);
        }
        var findings = new List<Finding>();
        if (job is not null && !known.Values.Any(pair => pair.Job == job))
            known[RandomNumberGenerator.GetHexString(16, lowercase: true)] = await state.Baselines.OpenPairAsync(
                job,
                store.Uuid,
                cancellation
            );
        foreach (var (id, pair) in known)
        {
            // A run relies on its baseline.
            if (
                pair.Job != job
                && await state.Runs.ListAsync(pair.Job, 1, cancellation) is [{ State: RunState.Running }]
            )
                continue;
            var import = ImportOf(pair, id);
            await import.CompareAsync(cancellation);
            findings.AddRange(await import.ApplyAsync(cancellation));
            if (pair.Job == job && !_all.Exists(series => series.Id == id))
                findings.AddRange([.. FindPredecessors(job), .. FindDifferences(job)]);
        }
        return findings;
    }

    /// <summary>See <see cref="IRepository.ListOtherHostsAsync"/>.</summary>
    public List<string> ListOtherHosts() =>
        [.. _all.Except(ListWanted(isRun: false)).Select(series => series.Last.Host).Distinct(StringComparer.Ordinal)];

    /// <summary>See <see cref="IRepository.FindSuccessorAsync"/>.</summary>
    public async Task<(string Host, DateTimeOffset Since)?> FindSuccessorAsync(
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        var name = (await state.Catalogs.FindAsync(pair, cancellation))?.Name;
        return
            _all.Find(one => one.Id == name) is { Last: var last }
            && _all.Except(ListWanted(isRun: false))
                .FirstOrDefault(other =>
                    other.Snapshots[0].Time > last.Time && other.Last.Paths.Intersect(last.Paths).Any()
                )
                is { } later
            ? (later.Last.Host, later.Snapshots[0].Time)
            : null;
    }

    /// <summary>See <see cref="IRepository.FindPredecessorAsync"/>.</summary>
    public async Task<(Predecessor Found, IReadOnlyList<EarlierTree> Trees)?> FindPredecessorAsync(
        string job,
        Func<string, string> resolve,
        CancellationToken cancellation
    )
    {
        if (PredecessorsOf(job).FirstOrDefault()?.Last is { } last)
            return (new Predecessor(last.Host, last.CountFiles()), []);
        if (options.Jobs.FirstOrDefault(one => one.Name == job) is not { Directories: var sources, Source: var list })
            return null;
        var within = _all.FindAll(series =>
            series.Last is { Own: null, HasDeletedFiles: false }
            && series.Last.Paths.All(path =>
                sources.Values.Any(source => $"{path}/".StartsWith($"{source.TrimEnd('/')}/", StringComparison.Ordinal))
            )
        );
        var (known, most) = (await ListKnownAsync(null, cancellation), 0L);
        foreach (var series in within.Exists(IsOfThisHost) ? within.FindAll(IsOfThisHost) : within)
        {
            // Only recent versions of restic count the files of a snapshot.
            var recorded = known.TryGetValue(series.Id, out var pair)
                ? await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation)
                : [];
            most = Math.Max(most, recorded is [var only] ? only.Files : series.Last.CountFiles());
        }
        var (each, trees) = (new Dictionary<TreePath, long>(), new List<EarlierTree>());
        foreach (
            var series in _all.Where(one => one.Last is { Own: null, HasDeletedFiles: false } && IsOfThisHost(one))
        )
        {
            if (!known.TryGetValue(series.Id, out var pair))
                continue;
            var counted = new List<(TreePath Directory, long Files)>();
            foreach (var (name, location) in sources.OrderByDescending(one => one.Value.Length))
            {
                // A job leaves its other sources out of one around them.
                var directory = TreePath.FromAbsolute(location);
                var inner = counted.Where(one => one.Directory.IsBelow(directory)).Sum(one => one.Files);
                var top = SourceList.Is(list) ? TreePath.From(name) : TreePath.Root;
                var tree = await FindTreeAsync(pair, series.Last, location, top, resolve, cancellation);
                var files = (tree is null ? 0 : await CountFilesAsync(tree, cancellation)) - inner;
                trees.AddRange(tree is null ? [] : [tree]);
                counted.Add((directory, files));
                if (SourceList.Is(list))
                    each[TreePath.From(name)] = Math.Max(files, each.GetValueOrDefault(TreePath.From(name)));
            }
            most = Math.Max(most, counted.Sum(one => one.Files));
        }
        var host = within.Exists(IsOfThisHost) || each.Count > 0 ? null : within.FirstOrDefault()?.Last.Host;
        var ownUntil = _all.Where(one =>
                known.TryGetValue(one.Id, out var pair) && trees.Exists(tree => tree.Pair == pair)
            )
            .Select(one => one.Last.Time)
            .DefaultIfEmpty()
            .Max();
        var samples = await _all.Where(one => one.Last is { Own: null, HasDeletedFiles: false })
            .Where(one => !IsOfThisHost(one) && one.Last.Time > ownUntil)
            .SelectMany(one => sources, (one, source) => (one.Last, source))
            .ToAsyncEnumerable()
            .SelectMany(SampleAsync)
            .ToListAsync(cancellation);
        return most > 0 || host is not null || samples.Count > 0
            ? (new Predecessor(host, most) { Sources = each, Samples = samples }, trees)
            : null;

        async ValueTask<IEnumerable<SavedInode>> SampleAsync(
            (SnapshotFile Last, KeyValuePair<string, string> Source) one,
            CancellationToken token
        ) =>
            await SourceSamples.ReadAsync(
                reader,
                one.Last,
                TreePath.FromAbsolute(one.Source.Value),
                SourceList.Is(list) ? TreePath.From(one.Source.Key) : TreePath.Root,
                token
            );
    }

    // What a series has of the directory of a source. Its snapshots can be of more than that, or of less.
    private async Task<EarlierTree?> FindTreeAsync(
        SyncPair pair,
        SnapshotFile last,
        string source,
        TreePath inJob,
        Func<string, string> resolve,
        CancellationToken cancellation
    )
    {
        var top = await state
            .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(TreePath.Root, false)]), cancellation)
            .FirstOrDefaultAsync(cancellation);
        if (top?.Extra?.Names?.Location is not ['/', ..] location)
            return null;
        if ((Match(source, location) ?? Match(resolve(source), resolve(location))) is not { } tree)
            return null;
        var asSaved = $"{location.TrimEnd('/')}/{tree.InSeries.Utf8}";
        var rules = last.Excludes.Reverse().SelectMany(pattern => RulesOf(pattern, tree.InJob, asSaved) ?? []);
        return tree with { Patterns = new FilterSet(rules) };

        EarlierTree? Match(string ofJob, string ofSeries)
        {
            var (wanted, saved) = (TreePath.FromAbsolute(ofJob), TreePath.FromAbsolute(ofSeries));
            return wanted.IsIn(saved) ? new EarlierTree(inJob, pair, wanted.Rebase(saved, TreePath.Root))
                : saved.IsBelow(wanted) ? new EarlierTree(saved.Rebase(wanted, inJob), pair, TreePath.Root)
                : null;
        }
    }

    private async Task<long> CountFilesAsync(EarlierTree tree, CancellationToken cancellation)
    {
        var (_, pair, inside) = tree;
        if ((await state.Views.SizeAsync(pair, inside, cancellation)).Files is > 0 and var files)
            return files;
        // Earlier files count too: restic saves an unmounted disk as an empty directory.
        var earlier = state.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(inside, true)]), cancellation);
        return await earlier.AnyAsync(row => !row.IsDirectory, cancellation) ? 1 : 0;
    }

    // The series that jobs of some name have on other machines, the newest first.
    private IEnumerable<SnapshotSeries> PredecessorsOf(string job) =>
        _all.Where(series => series.Last.Own?.Header.Job == job && !IsOfThisHost(series));

    private bool IsOfThisHost(SnapshotSeries series) =>
        series.Last.Host == options.HostName || IsUnderOtherName(series);

    private bool IsUnderOtherName(SnapshotSeries series) =>
        series.Last is { Own: null, HasDeletedFiles: false, Host: var host }
        && host != options.HostName
        && options.IsOfThisMachine(host);

    private List<SnapshotSeries> ListWanted(bool isRun) =>
        isRun || options.ShowsOnlyHost || (options.Jobs.Count > 0 && _all.Exists(IsOfThisHost))
            ? _all.FindAll(IsOfThisHost)
            : _all;

    private async Task<Dictionary<string, SyncPair>> ListKnownAsync(string? job, CancellationToken cancellation)
    {
        var known = new Dictionary<string, SyncPair>(StringComparer.Ordinal);
        var own = job is null ? null : await state.Baselines.FindPairAsync(job, store.Uuid, cancellation);
        var pairs = (await state.Versions.CopiesToAsync(store.Uuid, cancellation)).Select(copy => copy.Pair);
        foreach (var pair in pairs.Append(own).OfType<SyncPair>())
        {
            if (await state.Catalogs.FindAsync(pair, cancellation) is { } catalog)
                known[catalog.Name] = pair;
        }
        return known;
    }

    // The series of a job of this machine gets the name of that job, unless the job has begun another one.
    private async Task<string> NameAsync(SnapshotSeries series, SyncPair? known, CancellationToken cancellation)
    {
        var (job, host) = (series.Last.Own?.Header.Job, IsOfThisHost(series) ? null : series.Last.Host);
        var isFirst =
            _all.Find(other =>
                other.Last.Own?.Header.Job == job
                && other.Last.Host == series.Last.Host
                && (host is null || other.Path == series.Path)
            ) == series;
        if (job is not null && host is null && isFirst && await IsFreeAsync(job, cancellation))
            return job;
        var name = Series.NameOf(series.Last.HasDeletedFiles ? Series.Deleted : job, host, series.Path);
        if (IsUnderOtherName(series))
            return $"{name}#{series.Last.Host}";
        return known?.Job ?? (job is null || isFirst ? name : $"{name}#{series.Id}");
    }

    private async Task<bool> IsFreeAsync(string job, CancellationToken cancellation) =>
        await state.Baselines.FindPairAsync(job, store.Uuid, cancellation) is not { } pair
        || await state.Catalogs.FindAsync(pair, cancellation) is not { } catalog
        || !_all.Exists(series => series.Id == catalog.Name);

    private SeriesImport ImportOf(SyncPair pair, string id)
    {
        var series = _all.Find(one => one.Id == id);
        var job = options.Jobs.FirstOrDefault(one => one.Directory == series?.Path);
        var ofJob = series is { Last.HasDeletedFiles: true }
            ? _all.Find(one => one.Last.Own is not null && (one.Last.Host, one.Path) == (series.Last.Host, series.Path))
            : null;
        return new SeriesImport(repository, reader, store, state, pair, series ?? new SnapshotSeries(id, [], []))
        {
            Source = series is null ? "" : ofJob?.Last.Own!.Header.Source ?? job?.Source ?? series.Path,
        };
    }

    // What a job does otherwise than restic did for its sources.
    private IEnumerable<Finding> FindDifferences(string job)
    {
        var own = options.Jobs.Where(one => one.Name == job).SelectMany(one => one.Directories.Values).ToList();
        var all = _all.Where(series => IsOfThisHost(series) && series.Last is { Own: null, HasDeletedFiles: false })
            .Select(series => series.Last)
            .ToList();
        var earlier = all.FindAll(last =>
            last.Paths.Any(path => IsIn(path, own)) || own.Any(path => IsIn(path, last.Paths))
        );
        var saved = options.Jobs.SelectMany(one => one.Directories.Values);
        if (
            earlier.Count > 0
            && all.SelectMany(last => last.Paths).Distinct().Where(path => !IsIn(path, saved)).ToList() is [_, ..] left
        )
            yield return new Finding(
                "left-to-restic",
                Severity.Warning,
                TreePath.Root,
                $"restic has also saved {string.Join(", ", left)}; no job saves all of that to this repository",
                "add what you still need to the job; its earlier snapshots stay"
            );
        var patterns = earlier
            .SelectMany(last => last.Excludes)
            .Distinct()
            .Where(pattern => options.Jobs.Any(one => one.Name == job && !Follows(one, pattern)))
            .ToList();
        if (patterns.Count > 0)
            yield return new Finding(
                Finding.ResticExcludes,
                Severity.Warning,
                TreePath.Root,
                $"restic has left out {string.Join(", ", patterns)}; this job follows only its own filters",
                "write them into a file for its 'exclude-file'; 'holdfast purge' removes a path that it has saved"
            );
        else if (earlier.Count > 0)
            yield return new Finding(
                Finding.ResticExcludes,
                Severity.Info,
                TreePath.Root,
                "restic does not record what --exclude-file and --exclude-if-present left out; this job follows only its own filters",
                "if you used these, set 'exclude-file' of the job and 'exclude-if-present' of its source; 'holdfast purge' removes a path that it has saved"
            );
        if (earlier.Count > 0)
            yield return new Finding(
                Finding.ResticForget,
                Severity.Info,
                TreePath.Root,
                "if 'restic forget' still runs on a schedule, it removes the snapshots of this job too",
                "remove it from the schedule, or add: --group-by host,paths,tags --keep-tag holdfast"
            );

        static bool IsIn(string path, IEnumerable<string> directories) =>
            directories.Any(directory => $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal));
    }

    private static bool Follows(RepositoryJob job, string pattern)
    {
        var rules = job.Filters.Rules.Select(rule => rule.Text).ToHashSet();
        return (rules.Contains($"- {pattern}") && !pattern.Contains("/**/", StringComparison.Ordinal))
            || job.Directories.All(source =>
                RulesOf(pattern, job.Directory is null ? TreePath.From(source.Key) : TreePath.Root, source.Value)
                    is { } wanted
                && wanted.TrueForAll(rule => rules.Contains(rule.Text))
            );
    }

    // Null if no rules have its meaning.
    private static List<FilterRule>? RulesOf(string pattern, TreePath place, string directory)
    {
        try
        {
            var rules = ResticPattern.ParseAll(pattern).SelectMany(one => one.RulesFor(place, directory));
            return [.. rules.Select(rule => FilterRule.ParsePattern(rule, "restic"))];
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private IEnumerable<Finding> FindPredecessors(string job) =>
        PredecessorsOf(job)
            .Take(1)
            .Select(series => new Finding(
                "other-host",
                Severity.Info,
                TreePath.Root,
                $"this machine begins a history of its own, beside that of job '{job}' on {series.Last.Host}",
                "'holdfast snapshots --backup' lists the snapshots of all machines"
            ));
}
