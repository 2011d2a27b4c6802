using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs;

/// <summary>Finds the contents of a store that came before a <see cref="Collapse"/>, and warns of those it has met.</summary>
internal sealed class CollapseFinder(IStateDb state, string store)
{
    // More files are a data set, and no series of dumps.
    private const int MaxSeries = 50_000;
    private const long Hour = 3600;
    private readonly Dictionary<TreePath, Finding> _warnings = [];
    private readonly Dictionary<TreePath, Series> _series = [];
    private long? _complete;

    /// <summary>Whether room is made for new files, among which the successor of a dump may be.</summary>
    public bool IsForRoom { get; init; }

    /// <summary>Notes a file that has collapsed. One that was emptied once is no broken dump, and gets no warning.</summary>
    /// <param name="current">Its record.</param>
    /// <param name="size">The size that it had.</param>
    /// <param name="since">When it shrank, in seconds since 1970.</param>
    public void Note(BaselineEntry current, long size, long since)
    {
        var isLost = DumpFiles.Has(current.Path)
            ? Collapse.IsEmptied(size, current.Size)
            : Collapse.Follows(size, current.Size);
        if (isLost && current.Source.Mtime / 1_000_000_000 > since + Hour)
            WarnShrunk(current.Path, current.Path, size, $"is now written with {HumanFormat.Bytes(current.Size)}");
    }

    /// <summary>The deleted files whose series has ended, or continues with almost empty files.</summary>
    public async Task<HashSet<BaselineEntry>> FindLastGoodAsync(
        SyncPair pair,
        IEnumerable<BaselineEntry> deleted,
        CancellationToken cancellation
    )
    {
        var found = new HashSet<BaselineEntry>(ReferenceEqualityComparer.Instance);
        var large = deleted.Where(row => row is { Kind: EntryKind.File, Size: >= Collapse.MinSize });
        foreach (var series in large.GroupBy(row => Collapse.FindSeries(row.Path)))
        {
            foreach (var row in series.OrderBy(row => row.PlacedAt))
            {
                if (await IsLastGoodAsync(pair, row.Path, row.Size, row.PlacedAt, cancellation))
                    found.Add(row);
            }
        }
        return found;
    }

    /// <summary>The same for one deleted file, with the time at which its content was saved.</summary>
    public async ValueTask<bool> IsLastGoodAsync(
        SyncPair pair,
        TreePath path,
        long size,
        long placedAt,
        CancellationToken cancellation
    )
    {
        var series = Collapse.FindSeries(path);
        if (!_series.TryGetValue(series, out var known))
        {
            // Paths come in order, so only the series around this one come again.
            foreach (var done in _series.Keys.Where(other => !series.IsBelow(other)).ToList())
                _series.Remove(done);
            var rows = await state
                .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(series, true)]), cancellation)
                .Where(row => row.Kind == EntryKind.File && Collapse.FindSeries(row.Path) == series)
                .Take(MaxSeries)
                .ToListAsync(cancellation);
            _complete ??= (
                IsForRoom ? await RetentionPlan.FindLastCompleteAsync(state, pair, cancellation) : null
            )?.Time.ToUnixTimeSeconds() ?? long.MaxValue;
            _series[series] = known = new Series(rows.Count == MaxSeries ? [] : rows, _complete.Value);
        }
        if (known.Ends.Contains(path))
            Warn(
                series,
                "no-successor",
                path,
                "it was rotated out, and no later file follows it; it stays in the backup"
            );
        else if (Collapse.Follows(size, known.Least) && Collapse.Follows(path, size, placedAt, known.Present))
            WarnShrunk(series, path, size, "the files that follow it are almost empty");
        else
            return false;
        return true;
    }

    /// <summary>Of the snapshots of a repository that would go, those that must stay for such a content.</summary>
    /// <param name="pair">Their pair.</param>
    /// <param name="snapshots">All of them, the oldest first.</param>
    /// <param name="going">The numbers of those that would go.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<HashSet<long>> FindNeededAsync(
        SyncPair pair,
        IReadOnlyList<Snapshot> snapshots,
        IReadOnlySet<long> going,
        CancellationToken cancellation
    )
    {
        var (needed, deleted, file) = (new List<SavedState>(), new List<SavedState>(), new List<SavedState>());
        var beforeDamage = new List<(SavedState Intact, BaselineEntry Damaged)>();
        var damagedNow = new HashSet<ContentHash?>();
        var staying = snapshots.Select(one => one.Number).Where(number => !going.Contains(number)).ToList();
        var states =
            going.Count == 0
                ? AsyncEnumerable.Empty<SavedState>()
                : state
                    .Snapshots.ReadAllAsync(pair, Scope.All, cancellation)
                    .Where(one => one.Row.Kind == EntryKind.File);
        await foreach (var next in states.Append(null))
        {
            if (file is [.., var last] && last.Row.Path != next?.Row.Path)
            {
                var good = file.Count > 1 ? Collapse.FindLastBefore(file.ConvertAll(one => one.Row.Size)) : [];
                // A small file, such as an emptied lock file, is not worth a whole snapshot.
                var large = good.Select(i => file[i])
                    .DefaultIfEmpty(last)
                    .Where(one => one.Row.Size >= Collapse.MinSize && IsGoing(one))
                    .ToList();
                if (last.Until > 0 && IsGoing(last))
                    deleted.AddRange(large);
                else if (large is [var first, ..] && good is [.., var before])
                {
                    needed.AddRange(large);
                    if (last.Until == 0)
                        Note(last.Row, first.Row.Size, file[before + 1].Row.Source.Mtime / 1_000_000_000);
                }
                if (last is { Until: 0, Row.IsInconsistent: true })
                    damagedNow.Add(last.Row.Hash);
                var damaged = file.FindLastIndex(one => one.Row.IsInconsistent);
                if (damaged > 0 && file.Take(damaged).LastOrDefault(one => !one.Row.IsInconsistent) is { } intact)
                    beforeDamage.Add((intact, file[damaged].Row));
                file.Clear();
            }
            if (next is not null)
                file.Add(next);
        }
        var followed = await FindLastGoodAsync(pair, deleted.Select(one => one.Row), cancellation);
        needed.AddRange(deleted.Where(one => followed.Contains(one.Row)));
        // The last intact content stays for as long as the source has the damaged one, also under another name.
        needed.AddRange(
            from one in beforeDamage
            where !IsForRoom && damagedNow.Contains(one.Damaged.Hash) && IsGoing(one.Intact)
            select one.Intact
        );
        return [.. needed.SelectMany(one => going.Where(one.Spans).OrderDescending().Take(1))];

        bool IsGoing(SavedState one) =>
            staying.BinarySearch(one.Since) is < 0 and var at && (~at == staying.Count || !one.Spans(staying[~at]));
    }

    /// <summary>Replaces the warnings of a job by those that were met.</summary>
    public async Task ReportAsync(string job, DateTimeOffset now, CancellationToken cancellation) =>
        await state.Findings.ReplaceAsync(
            FindingOwners.Retention + job,
            store,
            Scope.All,
            [.. _warnings.Values],
            now,
            cancellation
        );

    private void WarnShrunk(TreePath subject, TreePath path, long size, string what) =>
        Warn(
            subject,
            Finding.Shrunk,
            path,
            $"it had {HumanFormat.Bytes(size)}, and {what}; the large content stays in the backup"
        );

    private void Warn(TreePath subject, string code, TreePath path, string message) =>
        _warnings[subject] = new Finding(
            code,
            Severity.Warning,
            path,
            message,
            "check the program that writes it, or acknowledge this"
        )
        {
            Store = store,
        };

    private sealed class Series
    {
        public Series(List<BaselineEntry> rows, long complete)
        {
            Present = rows.FindAll(row => row.GoneAt == 0);
            Least = Present.Select(row => row.Size).DefaultIfEmpty(long.MaxValue).Min();
            Ends = [.. Collapse.FindEndsOfRotations(rows, complete)];
        }

        public List<BaselineEntry> Present { get; }

        /// <summary>The size of the smallest of them.</summary>
        public long Least { get; }

        public HashSet<TreePath> Ends { get; }
    }
}
