using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds the copies that jobs made of a path.</summary>
internal sealed class CopyFinder(HoldfastConfig config, IStateDb state)
{
    /// <summary>Records of stores that the state does not know; null for none.</summary>
    public CatalogRecords? Catalogs { get; init; }

    /// <summary>Whether the last snapshot of each copy counts, in place of that of the wanted time.</summary>
    public bool WantsLatest { get; init; }

    /// <summary>Further names that jobs of other sources save the path under.</summary>
    public IReadOnlyList<StorePath> Names { get; init; } = [];

    /// <summary>Whether restic's snapshots of other directories count, where no job had saved the path yet.</summary>
    public bool SearchesForeign { get; init; }

    /// <summary>Disks whose records do not tell what their store has now, because another one is connected.</summary>
    public IReadOnlyList<KnownDisk> AbsentDisks { get; init; } = [];

    /// <summary>Whether jobs copy from a store and none changes its files.</summary>
    public bool IsSource(string store) =>
        Copying(store).Any()
        && !config.Jobs.Any(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store));

    /// <summary>The copies in the order of <see cref="CopyRanking"/>, then stores with only versions, then unknown ones.</summary>
    /// <param name="store">The store the path is in.</param>
    /// <param name="path">The path, with everything below it.</param>
    /// <param name="at">The moment that is wanted; null for the newest.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<IReadOnlyList<FoundCopy>> FindAsync(
        string store,
        TreePath path,
        DateTimeOffset? at,
        CancellationToken cancellation
    )
    {
        List<(CopyCandidate Copy, PathRecord Record)> current = [];
        List<FoundCopy> versions = [],
            unknown = [];
        List<(NewerCopy Copy, Snapshot Last)> former = [];
        Moment? moment =
            at is not { } time ? null
            : WantsLatest ? Moment.Latest
            : new Moment(time);
        var (own, isInEarlierSeries) = (new StorePath(store, path), false);
        var places =
            from name in Names.Prepend(own).Distinct()
            from job in Copying(name.Store)
            from destination in job.To
            where destination != store
            select (name, job, destination);
        foreach (var (name, job, destination) in places)
        {
            var records = RecordsOf(destination);
            var found = new FoundCopy(destination, at) { Name = name == own ? null : name };
            if (await FindPairAsync(records, job.Name, destination, cancellation) is not { } pair)
            {
                unknown.Add(
                    found with
                    {
                        HasSource =
                            !job.KindInfo.RemovesSource
                            && await records.Versions.CopiesAsync(destination, cancellation) is var series
                            && (series is [] || series.Any(one => one.Source == name.Store && one.IsOfOtherProgram)),
                    }
                );
                if (at is null || WantsLatest)
                    former.AddRange(await FindFormerAsync(records, job.Name, destination, cancellation));
                continue;
            }
            var record = new PathRecord(records, pair, name.Path);
            // A job that began anew on another machine has left its earlier snapshots in another series.
            isInEarlierSeries |= await IsInOtherSeriesAsync(record, name.Store, moment, IsOfEarlierJob, cancellation);
            // So has retention with its deleted files.
            isInEarlierSeries |=
                at is null
                && await IsInOtherSeriesAsync(record, name.Store, null, one => one.HasDeletedFiles, cancellation);
            // A source around this one has only the empty directory if that is a mount point, or is left out.
            if (
                name != own
                && !await record.ReadAsync(moment, cancellation).AnyAsync(row => !row.IsDirectory, cancellation)
            )
                continue;
            if (await DescribeAsync(found, job, record, moment, cancellation) is { } candidate)
                current.Add((candidate, record));
            else if (await record.FindLastVersionAsync(cancellation) is { } until)
                versions.Add(found with { At = DateTimeOffset.FromUnixTimeSeconds(until - 1) });
            else if (
                await IsInOtherSeriesAsync(record, name.Store, null, IsBesideJob, cancellation)
                || await IsLeftBehindAsync(record, cancellation)
                || await IsOnAbsentDiskAsync(destination, name.Path, cancellation)
            )
                unknown.Add(found);
        }

        var compared = new List<CopyCandidate>();
        foreach (var (copy, record) in current)
        {
            var superseded = at is null ? await FindSupersededAsync(copy, record, current, cancellation) : null;
            var last =
                former.Count == 0
                    ? []
                    : await record.Records.Snapshots.ListAsync(record.Pair, long.MaxValue, 1, cancellation);
            compared.Add(
                copy with
                {
                    Found = copy.Found with { Superseded = superseded },
                    IsSuperseded = superseded?.Contains(record.Path) == true,
                    KnownNewer = former.Find(one => last.Any(one.Last.IsAheadOf)).Copy
                        ?? await FindPartlyNewerAsync(copy, record, current, moment, cancellation)
                        ?? await FindLaterForeignAsync(own, copy, record, moment ?? Moment.Latest, cancellation),
                }
            );
        }
        var isSaved =
            versions.Count > 0
            || isInEarlierSeries
            || await current
                .ToAsyncEnumerable()
                .AnyAsync(
                    async (one, token) =>
                        await (moment ?? Moment.Latest).FindAsync(one.Record.Records, one.Record.Pair, token)
                            is not null,
                    cancellation
                );
        // A store whose records were lost has a catalog of its own.
        return
        [
            .. (
                isSaved || !SearchesForeign
                    ? []
                    : await FindForeignAsync(own, at, moment ?? Moment.Latest, cancellation)
            )
                .Concat(CopyRanking.Rank(compared))
                .Concat(versions.OrderByDescending(copy => copy.At))
                .Concat(unknown)
                .DistinctBy(copy => copy.Store)
                .Select(copy => AbsentDisks.Count == 0 ? copy : copy with { AbsentDisks = AbsentDisks }),
        ];
    }

    /// <summary>The stores that jobs copy a store to.</summary>
    public IEnumerable<string> Destinations(string store) =>
        Copying(store).SelectMany(job => job.To).Where(to => to != store).Distinct(StringComparer.Ordinal);

    /// <summary>The destinations of its backup jobs.</summary>
    public IEnumerable<string> Backups(string store) =>
        Copying(store).Where(job => job.Kind == JobKind.Backup).SelectMany(job => job.To);

    /// <summary>Other stores with copies of what jobs copy to a store.</summary>
    public IEnumerable<string> Siblings(string store) =>
        config
            .Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store))
            .SelectMany(job => job.To)
            .Where(to => to != store)
            .Distinct(StringComparer.Ordinal);

    /// <summary>A hash code of what a copy has by its record; null if nothing is recorded.</summary>
    /// <param name="request">The request for that copy.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<int?> IdentifyAsync(RestoreRequest request, CancellationToken cancellation)
    {
        var (store, records) = (request.Store!, RecordsOf(request.Store!));
        foreach (
            var job in config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store))
        )
        {
            if (
                await FindPairAsync(records, job.Name, store, cancellation) is { } pair
                && await new PathRecord(records, pair, request.Path).SummarizeAsync(request.Moment, cancellation)
                    is { } content
            )
                return content.All;
        }
        return null;
    }

    /// <summary>The files of the archives of a store whose names were used again, saved by another job, and deleted.</summary>
    public async Task<IReadOnlySet<TreePath>?> FindSupersededArchivedAsync(
        string store,
        TreePath path,
        CancellationToken cancellation
    ) =>
        !Copying(store).Any(job => job.KindInfo.RemovesSource) ? null
        : (await FindAsync(store, path, null, cancellation))
            .Where(copy => copy.Part is { Selection: null })
            .SelectMany(copy => copy.Superseded ?? new HashSet<TreePath>())
            .ToHashSet()
            is { Count: > 0 } found
            ? found
        : null;

    private IStateDb RecordsOf(string destination) =>
        Catalogs?.Stores.Contains(destination) == true ? Catalogs.State : state;

    // Before the first run, restic may have saved the path, also in a snapshot of other directories.
    private async Task<List<FoundCopy>> FindForeignAsync(
        StorePath path,
        DateTimeOffset? at,
        Moment moment,
        CancellationToken cancellation
    )
    {
        var found = new List<(string Store, StorePath Name, SavedTree Tree, DateTimeOffset Time)>();
        foreach (var store in RepositoriesOf(path))
        {
            var records = RecordsOf(store);
            if (await ForeignNames.FindAtAsync(config, records, store, path, moment, cancellation) is var (name, saved))
                found.Add((store, name, new SavedTree(records, [saved]), saved.Found!.Snapshot.Time));
        }
        found = [.. found.OrderByDescending(one => one.Time)];
        var copies = new List<FoundCopy>();
        foreach (var (i, (store, name, tree, time)) in found.Index())
        {
            // restic may have had other exclusions for each repository.
            var part = CopyPart.Of((await tree.FindSelectionsAsync(cancellation))[0], name.Path);
            var omitted = new HashSet<TreePath>();
            foreach (var older in found.Skip(i + 1))
                omitted.UnionWith(
                    await UnrecordedExclusions.FindAsync((tree, name.Path), (older.Tree, older.Name.Path), cancellation)
                );
            copies.Add(
                new FoundCopy(store, at)
                {
                    Name = name == path ? null : name,
                    Part = omitted.Count == 0 ? part : part with { Omitted = omitted },
                    Newer = time < found[0].Time ? new NewerCopy(found[0].Store) : null,
                }
            );
        }
        return copies;
    }

    // The restore itself names those in the repository that it reads.
    private async Task<NewerCopy?> FindLaterForeignAsync(
        StorePath path,
        CopyCandidate copy,
        PathRecord record,
        Moment moment,
        CancellationToken cancellation
    )
    {
        foreach (var store in RepositoriesOf(path).Where(store => SearchesForeign && store != copy.Store))
        {
            var copies = await record.Records.Versions.CopiesToAsync(record.Pair.DestinationUuid, cancellation);
            if (
                copy.IsArchive
                || copies.FirstOrDefault(one => one.Pair.Id == record.Pair.Id) is not { } own
                || await moment.FindAsync(record.Records, record.Pair, cancellation) is not { } found
            )
                return null;
            var hasDeleted = moment == Moment.Latest && !WantsLatest;
            var tree = new SavedTree(record.Records, [new SavedPart(own, hasDeleted ? null : found)]);
            var series = await RecordsOf(store).Versions.CopiesAsync(store, cancellation);
            var later = new LaterSnapshots(record.Records, tree, record.Path, found.Snapshot.Time);
            if (await later.FindAsync(RecordsOf(store), series, moment, cancellation) is { HasChanges: true } newer)
                return new NewerCopy(store, $"restic saved it. To restore that, add: --at {newer.Run}");
        }
        return null;
    }

    private IEnumerable<string> RepositoriesOf(StorePath path) =>
        Names
            .Prepend(path)
            .SelectMany(name => Destinations(name.Store))
            .Distinct(StringComparer.Ordinal)
            .Where(store => config.FindStore(store)?.Repository is not null);

    // Null if the copy does not have the path. That it did not have it at a wanted moment is a state like any other.
    private async ValueTask<CopyCandidate?> DescribeAsync(
        FoundCopy found,
        JobConfig job,
        PathRecord record,
        Moment? moment,
        CancellationToken cancellation
    )
    {
        var content = await record.SummarizeAsync(moment, cancellation);
        if (content is null && moment is null)
            return null;
        var isArchive = job.KindInfo.RemovesSource;
        var part =
            content is not { } summary ? null
            : isArchive ? new CopyPart(null, summary.All)
            : CopyPart.Of(job, record.Path);
        var run = await record.FindRunAsync(found.Store, moment, content?.Files ?? 0, cancellation);
        var store = config.FindStore(found.Store);
        return new CopyCandidate(found with { Part = part }, content ?? default, run)
        {
            IsArchive = isArchive,
            IsLocal = store?.Path is not null,
            IsAheadOfSource =
                (moment is null || WantsLatest)
                && await IsAheadOfSourceAsync(job.Name, found.Store, record, cancellation),
            // Files that keep changing are held back from servers, while new ones are saved at once.
            Lags =
                store is { IsRemote: true }
                && await (moment ?? Moment.Latest).FindAsync(record.Records, record.Pair, cancellation)
                    is { Snapshot.IsChanging: true },
        };
    }

    private static async Task<NewerCopy?> FindPartlyNewerAsync(
        CopyCandidate copy,
        PathRecord record,
        IEnumerable<(CopyCandidate Copy, PathRecord Record)> all,
        Moment? moment,
        CancellationToken cancellation
    )
    {
        foreach (var (other, theirs) in all)
        {
            if (
                other.Content.Present != copy.Content.Present
                && CopyRanking.IsAlternative(other, copy)
                && await record.LacksFilesOfAsync(theirs, moment, cancellation)
            )
                return new NewerCopy(
                    other.Store,
                    $"one of their snapshots is incomplete or has expired. For the other copy, add '--from {other.Store}'"
                );
        }
        return null;
    }

    private static async Task<HashSet<TreePath>?> FindSupersededAsync(
        CopyCandidate copy,
        PathRecord record,
        IEnumerable<(CopyCandidate Copy, PathRecord Record)> all,
        CancellationToken cancellation
    )
    {
        var found = new HashSet<TreePath>();
        foreach (var (other, theirs) in all)
        {
            var isSame = (other.Content.All, other.Content.Access) == (copy.Content.All, copy.Content.Access);
            if (!isSame || (other.IsArchive && !copy.IsArchive))
                found.UnionWith(
                    await record.FindSupersededAsync(theirs, other.IsArchive, cancellation).ToListAsync(cancellation)
                );
        }
        return found.Count == 0 ? null : found;
    }

    // Until its first run, the records of a renamed job have its earlier name.
    private async ValueTask<SyncPair?> FindPairAsync(
        IStateDb records,
        string job,
        string destination,
        CancellationToken cancellation
    ) =>
        (await records.Baselines.PairsAsync(job, cancellation))
            .LastOrDefault(known => known.Store == destination && !IsAbsent(known.Pair))
            .Pair
        ?? (await records.Versions.CopiesAsync(destination, cancellation))
            .Where(copy => !IsAbsent(copy.Pair) && !copy.IsForeign)
            .FirstOrDefault(copy => copy.Destination == destination && config.FindJob(copy.Pair.Job) is null)
            ?.Pair;

    // On a new machine with another name, the snapshots that a repository has of a job are another machine's.
    private static async Task<List<(NewerCopy, Snapshot)>> FindFormerAsync(
        IStateDb records,
        string job,
        string destination,
        CancellationToken cancellation
    )
    {
        var found = new List<(NewerCopy, Snapshot)>();
        foreach (var copy in await records.Versions.CopiesAsync(destination, cancellation))
        {
            if (
                copy.Pair.Job.StartsWith($"{job}@", StringComparison.Ordinal)
                && await records.Snapshots.ListAsync(copy.Pair, long.MaxValue, 1, cancellation) is [var last]
            )
            {
                var host = copy.Host[1..];
                found.Add(
                    (
                        new NewerCopy(
                            destination,
                            $"if this machine replaces {host}, add 'snapshot-host: {host}' to that store"
                        ),
                        last
                    )
                );
            }
        }
        return found;
    }

    // A repository can also have it among the deleted files of the source, in what restic saved of that, or in an earlier archive.
    private static bool IsBesideJob(RecordedCopy series) =>
        series.IsForeign || JobKinds.Find(series.Kind) is { RemovesSource: true };

    private static bool IsOfEarlierJob(RecordedCopy series) =>
        series.Pair.Job is var name && Series.IsForeign(name) && Series.IsOfJob(name) && Series.HostOf(name) is "";

    private static async ValueTask<bool> IsInOtherSeriesAsync(
        PathRecord record,
        string store,
        Moment? moment,
        Predicate<RecordedCopy> counts,
        CancellationToken cancellation
    ) =>
        await (await record.Records.Versions.CopiesToAsync(record.Pair.DestinationUuid, cancellation))
            .ToAsyncEnumerable()
            .Where(copy => copy.Source == store && counts(copy))
            .AnyAsync(
                (copy, token) => (record with { Pair = copy.Pair }).ReadAsync(moment, token).AnyAsync(token),
                cancellation
            );

    private static async ValueTask<bool> IsLeftBehindAsync(PathRecord record, CancellationToken cancellation) =>
        await SourceMove
            .FormerPaths(record.Path, await TopRecorder.ReadMovesAsync(record.Records, record.Pair, cancellation))
            .ToAsyncEnumerable()
            .AnyAsync(
                (one, token) => (record with { Path = one.Path }).ReadAsync(null, token).AnyAsync(token),
                cancellation
            );

    private async ValueTask<bool> IsOnAbsentDiskAsync(string store, TreePath path, CancellationToken cancellation) =>
        (await StoreDisks.WithPathAsync(state, AbsentDisks, path, cancellation)).Any(disk => disk.Store.Name == store);

    private async ValueTask<bool> IsAheadOfSourceAsync(
        string job,
        string destination,
        PathRecord record,
        CancellationToken cancellation
    )
    {
        var older = (await state.Findings.OpenAsync(job, int.MaxValue, cancellation))
            .Select(open => open.Finding)
            .Where(one => one.Code == Finding.OlderThanBackup && one.Store == destination)
            .ToList();
        return older.Count >= Finding.MaxOlderThanBackup || older.Exists(one => record.Covers(one.Path));
    }

    private bool IsAbsent(SyncPair pair) => AbsentDisks.Any(disk => disk.Store.Uuid == pair.DestinationUuid);

    private IEnumerable<JobConfig> Copying(string store) =>
        config.Jobs.Where(job => job.From == store && job.KindInfo.Effect == JobEffect.CopiesFiles);
}
