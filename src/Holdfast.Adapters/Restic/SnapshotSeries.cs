using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>The snapshots of one job, or those that other programs made of the same paths on one machine.</summary>
/// <param name="Id">Its name as a catalog.</param>
/// <param name="Snapshots">The snapshots, the oldest first.</param>
/// <param name="Replaced">Earlier revisions of them, which an interruption has left.</param>
internal sealed record SnapshotSeries(string Id, List<SnapshotFile> Snapshots, List<SnapshotFile> Replaced)
{
    /// <summary>The newest snapshot.</summary>
    public SnapshotFile Last => Snapshots[^1];

    /// <summary>What it is a backup of. Paths that an earlier series has in another spelling are given in its own.</summary>
    public string Path
    {
        get => field ?? Last.Path;
        private init;
    }

    /// <summary>Divides snapshots into series, those with the newest snapshots first.</summary>
    public static List<SnapshotSeries> Of(IEnumerable<SnapshotFile> all)
    {
        var (found, foreign) = (new List<SnapshotSeries>(), all.Where(one => one.Own is null).ToList());
        foreach (var files in all.Where(one => one.Own is not null).GroupBy(one => one.Own!.Series))
        {
            var series = new SnapshotSeries(files.Key, [], []);
            foreach (var same in files.GroupBy(one => one.Own!.Number).OrderBy(same => same.Key))
            {
                // Earlier versions of Holdfast gave the numbers of rewritten snapshots to new ones.
                var first = same.Where(one =>
                        !(one.Own!.IsRewritten && one.Time < series.Snapshots.LastOrDefault()?.Time)
                    )
                    .OrderBy(one => (one.Own!.IsRewritten, one.Time))
                    .ThenBy(RunOf, StringComparer.Ordinal)
                    .FirstOrDefault();
                var revisions = same.Where(one => first is not null && RunOf(one) == RunOf(first))
                    .OrderBy(one => one.Own!.Revision)
                    .ToList();
                series.Snapshots.AddRange(revisions.TakeLast(1));
                series.Replaced.AddRange(revisions.SkipLast(1));
                // Two machines have continued the series at the same time, or a rewritten snapshot is beside its original.
                foreign.AddRange(same.Except(revisions).Select(one => one with { Own = null }));
                // Who can only add files to the repository must not be able to hide any.
                foreign.AddRange(
                    from one in revisions
                    where one.Tree != revisions[^1].Tree && !one.Own!.LacksFiles
                    select one with
                    {
                        Own = null,
                    }
                );
            }
            found.Add(series);
        }
        found.AddRange(
            foreign
                .OrderBy(one => one.Time)
                .ThenBy(RunOf, StringComparer.Ordinal)
                .GroupBy(one => $"{(one.HasDeletedFiles ? Series.Deleted : "restic")} {one.Host} {one.Path}")
                .SelectMany(BySpelling)
        );
        return [.. found.OrderByDescending(series => series.Last.Time)];
    }

    // A name stands for the same file in all snapshots of a series.
    private static IEnumerable<SnapshotSeries> BySpelling(IGrouping<string, SnapshotFile> files)
    {
        var first = files.Select(one => one.Spelling).OfType<string>().FirstOrDefault();
        return files
            .GroupBy(one => one.Spelling ?? first)
            .Select(same =>
                same.Key == first
                    ? new SnapshotSeries(files.Key, [.. same], [])
                    : new SnapshotSeries($"{files.Key} {same.Key}", [.. same], []) { Path = same.Key! }
            );
    }

    /// <summary>The id of the run that made a snapshot. For other programs it ends with the id that restic shows.</summary>
    public static string RunOf(SnapshotFile file) => file.Own?.Header.Run ?? SnapshotFile.RunOf(file.Time, file.Id);

    /// <summary>Records the tags of the snapshots, and the ids of the files of a job's, where they have changed.</summary>
    public async Task SaveLabelsAsync(IStateDb state, SyncPair pair, CancellationToken cancellation)
    {
        var recorded = await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation);
        if (Relabel(recorded) is [_, ..] changed)
            await state.Snapshots.SaveLabelsAsync(pair, changed, cancellation);
    }

    /// <summary>Those of some recorded snapshots whose tags or ids have changed, with the new ones.</summary>
    public List<Snapshot> Relabel(IEnumerable<Snapshot> recorded)
    {
        var find = Finder();
        return
        [
            .. from snapshot in recorded
            let file = find(snapshot)
            where file is not null
            let id = file.Own is null ? snapshot.ResticId : file.Id.Abbreviated
            let tags = string.Join(',', file.GivenTags)
            where (id, tags) != (snapshot.ResticId, snapshot.Tags)
            select snapshot with
            {
                ResticId = id,
                Tags = tags,
            },
        ];
    }

    /// <summary>Returns a function that finds the file of a recorded snapshot, or null.</summary>
    public Func<Snapshot, SnapshotFile?> Finder()
    {
        var byRun = Snapshots.ToLookup(RunOf);
        return snapshot =>
            byRun[snapshot.Run].FirstOrDefault(file => file.Own is null || file.Own.Number == snapshot.Number);
    }
}
