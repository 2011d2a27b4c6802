using System.Runtime.CompilerServices;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>Reads what the <see cref="RetentionPlanner"/> needs to know of a store, and returns its decisions.</summary>
internal sealed record RetentionPlan(
    IStateDb State,
    IStore Store,
    KeepRules Rules,
    SteadyTime Now,
    RetentionPlanner Planner,
    Deleter Deleter
)
{
    // No job can have this name.
    private const string SinceKey = "thinning since";
    private const int AllSnapshots = 100_000;
    private ILookup<TreePath, (int Index, Renamed Item)>? _renames;

    /// <summary>The collapses that the listings of this plan have met.</summary>
    public CollapseFinder Collapses { get; init; } = new(State, Store.Facts.Name);

    /// <summary>Reads the rules of a job's destination. If several jobs write to it, each of them keeps what it asks for.</summary>
    public static Task<RetentionPlan> ReadAsync(
        HoldfastConfig config,
        IStateDb state,
        JobConfig job,
        IStore store,
        TimeProvider time,
        CancellationToken cancellation
    ) => ReadAsync(config, state, job, store, time, AllSnapshots, cancellation);

    /// <summary>The same, but looks for bursts only in so many of the last snapshots.</summary>
    public static async Task<RetentionPlan> ReadAsync(
        HoldfastConfig config,
        IStateDb state,
        JobConfig job,
        IStore store,
        TimeProvider time,
        int snapshots,
        CancellationToken cancellation
    )
    {
        var (name, now) = (store.Facts.Name, await state.Runs.TimeAsync(time.GetUtcNow(), cancellation));
        var (jobs, rules) = RulesOf(config, job, name);
        // Releases without thinning promised to keep all their versions for 30 days.
        if (await state.Stores.FindTrashAsync(store.Facts.Uuid, SinceKey, cancellation) is not { } since)
            await state.Stores.SaveTrashAsync(
                store.Facts.Uuid,
                SinceKey,
                since = new KnownTrash(now.Clock, now.Seconds),
                cancellation
            );
        var deleter = await Deleter.OpenAsync(state, store, jobs, cancellation);
        var (bursts, incomplete, moments) = (new List<(long, long)>(), new List<IncompleteSpan>(), new List<long>());
        var (offsets, beginnings) = (new List<(TimeSpan, long, long)>(), new List<long>());
        foreach (var pair in deleter.Pairs)
        {
            var newest = await state.Snapshots.ListAsync(pair, long.MaxValue, snapshots, cancellation);
            bursts.AddRange(rules.MayThin ? RetentionPlanner.FindBursts(newest, now.Clock) : []);
            // Thinning after a run decides only about the last versions.
            offsets.AddRange(
                snapshots == AllSnapshots ? await ReadOffsetsAsync(state, pair, newest, cancellation) : []
            );
            if (snapshots == AllSnapshots && newest is [.., var oldest])
                beginnings.Add(oldest.Time.ToUnixTimeSeconds());
            incomplete.AddRange(IncompleteSpan.Find(newest));
            moments.AddRange(await InheritedSnapshot.FindAsync(state, pair, now.Clock, cancellation));
        }
        var former = await FindFormerAsync(state, deleter, cancellation);
        moments.AddRange(former.Select(one => one.Last));
        var planner = new RetentionPlanner(rules, now, config.TimeZone)
        {
            IsTrash = Retention.HasTrash(config, store),
            ThinsSince = since.Bytes,
            StoresDeltas = store.GetCapability<IVersionStore>() is { StoresDeltas: true },
            Bursts = bursts,
            Incomplete = incomplete,
            Moments = moments,
            Beginnings = beginnings,
            Former =
            [
                .. former
                    .Where(one => one.Rules is not null)
                    .Select(one => (new RetentionPlanner(one.Rules!, now, config.TimeZone), one.Last)),
            ],
            Offsets = offsets,
        };
        return new RetentionPlan(state, store, rules, now, planner, deleter);
    }

    // The recorded rules of former backups, and the second of their last snapshot.
    private static async Task<List<(KeepRules? Rules, long Last)>> FindFormerAsync(
        IStateDb state,
        Deleter deleter,
        CancellationToken cancellation
    )
    {
        var former = new List<(KeepRules?, long)>();
        foreach (var pair in deleter.Former)
        {
            if (
                await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation)
                is [{ IsReconstructed: false } last]
            )
                former.Add(((await state.Catalogs.FindAsync(pair, cancellation))?.Keep, last.Time.ToUnixTimeSeconds()));
        }
        return former;
    }

    /// <summary>How long a job and the other writers of a store keep its versions, also if these are in a trash.</summary>
    public static KeepRules RulesToRecord(HoldfastConfig config, JobConfig job, string store)
    {
        var (_, rules) = RulesOf(config, job, store);
        if (!Retention.Governs(config, store) && config.FindStore(store) is { } configured)
            rules = rules with { For = HoldfastConfig.TrashOf(job, configured).Keep };
        return rules with { Deleted = job.KindInfo.KeepsVersions ? job.Keep.Deleted : null };
    }

    private static async Task<List<(TimeSpan Offset, long From, long Until)>> ReadOffsetsAsync(
        IStateDb state,
        SyncPair pair,
        IReadOnlyList<Snapshot> newestFirst,
        CancellationToken cancellation
    )
    {
        var offsets = new List<(TimeSpan Offset, long From, long Until)>();
        await foreach (var top in state.Snapshots.StatesOfAsync(pair, TreePath.Root, cancellation))
        {
            if (new CarriedSettings(top.Row.Extra?.Names?.Settings ?? []).UtcOffset is not { } offset)
                continue;
            if (offsets is [])
                offsets.Add((offset, long.MinValue, long.MaxValue));
            else if (
                offsets[^1].Offset != offset
                && newestFirst.LastOrDefault(one => one.Number >= top.Since) is { } first
            )
            {
                offsets[^1] = offsets[^1] with { Until = first.Time.ToUnixTimeSeconds() };
                offsets.Add((offset, offsets[^1].Until, long.MaxValue));
            }
        }
        return offsets;
    }

    // In a repository no job needs what another one has saved.
    private static bool HasOwnSnapshots(HoldfastConfig config, string store) =>
        config.FindStore(store)?.Repository is not null;

    private static (JobConfig[] Jobs, KeepRules Rules) RulesOf(HoldfastConfig config, JobConfig job, string store)
    {
        var others = config.Jobs.Where(other =>
            other.Name != job.Name && other.CopiesFiles && other.To.Contains(store)
        );
        JobConfig[] jobs = job.Part is null && !HasOwnSnapshots(config, store) ? [job, .. others] : [job];
        var backups = jobs.Where(one => one.KindInfo.KeepsVersions).Select(one => config.KeepOf(one, store));
        var rules = backups.DefaultIfEmpty(new KeepRules()).Aggregate((all, one) => all.Union(one));
        // A version does not tell whose it is, so deleted files stay forever only if all jobs say so.
        var deleted = jobs.Select(one => one.KindInfo.KeepsVersions ? one.Keep.Deleted : TimeSpan.Zero).Max();
        return (jobs, rules with { Deleted = deleted, MayThin = jobs.All(one => config.KeepOf(one, store).MayThin) });
    }

    /// <summary>The versions of some paths with the reasons why they expire or stay.</summary>
    public async IAsyncEnumerable<Verdict> ListAsync(
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var file = new List<Verdict>();
        await foreach (var next in Deleter.ListAsync(scope, cancellation).Append(null))
        {
            if (file.Count > 0 && file[0].Version.Path != next?.Version.Path)
            {
                foreach (var one in await PlanAsync(file, cancellation))
                    yield return one;
                file.Clear();
            }
            if (next is not null)
                file.Add(next);
        }
    }

    private async Task<IReadOnlyList<Verdict>> PlanAsync(List<Verdict> file, CancellationToken cancellation)
    {
        var (last, large) = (file[^1].Version, file.FindLast(one => one.Version.Was?.Size >= Collapse.MinSize));
        var isDeletedFile = file.FindLast(one => one.Version.Was is { IsFile: true }) is { Version.WasDeleted: true };
        var versions = Planner.NeedsCosts(file) ? await MeasureAsync(file, cancellation) : file;
        var current =
            Rules.Last is not null
            || last.WasDeleted
            || isDeletedFile
            || large is not null
            || Planner.Plan(versions, exists: true).Any(MayGo)
                ? await FindAsync(last.Path, cancellation)
                : null;
        if (current is null && !last.WasDeleted && (Rules.Last is not null || large is not null))
            current = await FindRenamedAsync(last, cancellation);
        var size = current is { Kind: EntryKind.File } ? current.Size : (long?)null;
        // What follows a deleted file are the later ones of its series.
        if (
            current is null
            && large is { Version: { Was: { } was } version }
            && !Planner.IsTrash
            && Deleter.Own is { } pair
            && await Collapses.IsLastGoodAsync(pair, version.Path, was.Size, version.Span.From, cancellation)
        )
            size = 0;
        // A link has none of the content of the file whose name it has taken.
        var exists = current is not null && !(isDeletedFile && current.Kind == EntryKind.Symlink);
        var verdicts = Planner.Plan(versions, exists, size);
        if (
            current is { GoneAt: 0 }
            && verdicts.FirstOrDefault(one => one.Code == RetentionReason.BeforeCollapse) is { } good
        )
            Collapses.Note(current, good.Version.Was!.Size, good.Version.Span.Until);
        if (!verdicts.Any(MayGo))
            return verdicts;
        // A damaged database that was set aside, or has given way to a new one, is not repaired.
        var isUnrepaired =
            current is null or { IsInconsistent: true }
            || Collapse.IsCutOff(current.Size, file.Max(one => one.Version.Was?.Size ?? 0));
        var intact = isUnrepaired ? await FindIntactHashAsync(last.Path, current, cancellation) : null;
        var before = verdicts.LastOrDefault(one =>
            !one.Version.WasDamaged && (intact?.Equals(one.Version.Hash) ?? current is { IsDamaged: true })
        );
        return before is not null && MayGo(before)
            ? [.. verdicts.Select(one => one == before ? one.With(RetentionReason.BeforeDamage) : one)]
            : verdicts;

        // Only a version that would go without a request is worth a lookup.
        static bool MayGo(Verdict one) => one.Code <= RetentionReason.FirstVersion;
    }

    // The last consistent content of a file before its last inconsistent one, unless the file is whole again.
    private async ValueTask<ContentHash?> FindIntactHashAsync(
        TreePath path,
        BaselineEntry? current,
        CancellationToken cancellation
    )
    {
        var rows = await Deleter
            .Pairs.ToAsyncEnumerable()
            .SelectMany(pair => State.Snapshots.StatesOfAsync(pair, path, cancellation))
            .Select(one => one.Row)
            .Where(row => row.Kind == EntryKind.File)
            .ToListAsync(cancellation);
        var damaged = current is { IsInconsistent: true } ? rows.Count : rows.FindLastIndex(row => row.IsMalformed);
        var intact = rows.Take(damaged).LastOrDefault(row => !row.IsInconsistent);
        return
            intact is not null
            && (
                current is { IsInconsistent: true }
                || (
                    current is null
                        ? await IsSetAsideAsync(rows[damaged], cancellation)
                        : Collapse.IsCutOff(current.Size, intact.Size)
                )
            )
            ? intact.Hash
            : null;
    }

    private ValueTask<bool> IsSetAsideAsync(BaselineEntry damaged, CancellationToken cancellation) =>
        Deleter
            .Pairs.ToAsyncEnumerable()
            .SelectMany(pair => State.Baselines.ReadAsync(pair, Scope.All, cancellation))
            .AnyAsync(row => row.IsMalformed && Equals(row.Hash, damaged.Hash), cancellation);

    // Versions stay under the name that their file had.
    private async Task<BaselineEntry?> FindRenamedAsync(TrashedVersion last, CancellationToken cancellation)
    {
        _renames ??= (await State.Versions.RenamedAsync(Store.Facts.Uuid, 0, cancellation))
            .Reverse()
            .Index()
            .ToLookup(one => one.Item.From);
        var (path, after) = (last.Path, -1);
        while (
            _renames[path].FirstOrDefault(one => one.Index > after && one.Item.At >= last.Span.Until)
                is { Item.To.IsRoot: false } next
        )
            (path, after) = (next.Item.To, next.Index);
        return path == last.Path ? null : await FindAsync(path, cancellation);
    }

    /// <summary>Adds to versions what they take.</summary>
    public async Task<List<Verdict>> MeasureAsync(List<Verdict> versions, CancellationToken cancellation)
    {
        for (var i = 0; i < versions.Count && Store.GetCapability<IVersionStore>() is { } kept; i++)
            versions[i] = versions[i] with
            {
                Stored = await kept.MeasureKeptAsync(versions[i].Version.Place, cancellation),
            };
        return versions;
    }

    /// <summary>The record of the file that the store has under a path; null if there is none.</summary>
    public ValueTask<BaselineEntry?> FindAsync(TreePath path, CancellationToken cancellation) =>
        Deleter
            .Pairs.ToAsyncEnumerable()
            .SelectMany(pair => State.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation))
            .FirstOrDefaultAsync(row => !row.IsDirectory, cancellation);

    /// <summary>Some of the entries that the source has not had for a time; none if that is null.</summary>
    public async Task<IReadOnlyList<BaselineEntry>> ListGoneAsync(
        TimeSpan? time,
        int limit,
        CancellationToken cancellation
    )
    {
        if (time is null || Deleter.HasInheritedRules || Deleter.Own is not { } pair)
            return [];
        var before = Now.Seconds - (long)time.Value.TotalSeconds;
        // Those that stay must not fill the list.
        for (var staying = 0; ; )
        {
            var gone = await State.Versions.GoneAsync(pair, before, Now.AheadSinceJump, limit + staying, cancellation);
            var lastGood = await Collapses.FindLastGoodAsync(pair, gone, cancellation);
            var due = gone.Where(row => !lastGood.Contains(row)).ToList();
            if (due.Count > 0 || gone.Count < limit + staying)
                return due;
            staying = gone.Count;
        }
    }

    /// <summary>
    /// How long deleted files stay now. Those of the last complete snapshot stay while later ones are incomplete: what
    /// has taken their place, such as a newer dump, may not be saved.
    /// </summary>
    public async Task<TimeSpan?> FindDeletedAgeAsync(TimeSpan? rule, CancellationToken cancellation)
    {
        var age = rule is null ? null : Now.Clock - (await FindLastCompleteAsync(cancellation))?.Time;
        return age > rule ? age : rule;
    }

    /// <summary>The last complete snapshot of the job, if incomplete ones follow it.</summary>
    public async Task<Snapshot?> FindLastCompleteAsync(CancellationToken cancellation) =>
        Deleter.Own is { } pair ? await FindLastCompleteAsync(State, pair, cancellation) : null;

    /// <summary>The same for any pair.</summary>
    public static async Task<Snapshot?> FindLastCompleteAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    ) =>
        await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is [{ IsComplete: false }]
            ? (await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation)).FirstOrDefault(one =>
                one.IsComplete
            )
            : null;

    /// <summary>The deleted files that would expire at once as versions, and that a run does not work on.</summary>
    public async Task<List<BaselineEntry>> ListExpiredGoneAsync(
        TimeSpan? time,
        string run,
        CancellationToken cancellation
    )
    {
        var expired = new List<BaselineEntry>();
        foreach (var row in await ListGoneAsync(time < Rules.For ? Rules.For : time, 100_000, cancellation))
        {
            var span = new VersionSpan(row.PlacedAt, row.GoneAt)
            {
                Steady = row.GoneAt + Now.Seconds - Now.Clock.ToUnixTimeSeconds(),
            };
            var version = new TrashedVersion("", 0, row.Path, row.Path, row.AsSeen(row.Destination), span)
            {
                Hash = row.Hash,
            };
            var held = await Deleter
                .CheckAsync(new[] { new Verdict(version, RetentionReason.None) }.ToAsyncEnumerable(), cancellation)
                .ToListAsync(cancellation);
            if (
                Planner.Plan(held, exists: false)[0].IsExpired
                && !await State.Runs.HasOperationAsync(run, row.Path, cancellation)
            )
                expired.Add(row);
        }
        return expired;
    }

    /// <summary>Deletes the trash of runs that exceeds its limits, and then short-lived versions if it is still too large.</summary>
    /// <returns>Bytes that are left.</returns>
    public async Task<long> CleanTrashAsync(TimeSpan keep, long most, CancellationToken cancellation)
    {
        var all = await Deleter.ListTrashAsync(Now.Clock, cancellation);
        var runs = all.Zip(Planner.PlanTrash(all, keep, most))
            .ToLookup(one => one.Second == RetentionReason.TrashLimit, one => one.First);
        await Deleter.EmptyAsync([.. runs[true].Select(run => run.Run)], cancellation);
        var left = runs[false].Sum(run => run.Bytes);
        if (left <= most)
            return left;
        var passing = ListAsync(Scope.All, cancellation).Where(one => one.Code <= RetentionReason.Dispensable);
        await foreach (var some in passing.Chunk(500).TakeWhile(_ => left > most))
            left -= await Deleter.DropAsync(some.ToAsyncEnumerable(), null, cancellation);
        return left;
    }
}
