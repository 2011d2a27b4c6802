using System.Text;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>
/// Merges databases by a key: their rows, and all that refers to them by foreign keys, go into merged databases. Rows are added in transactions, so
/// that the end of the process at any moment loses nothing, and merging them again changes nothing.
/// </summary>
public sealed class DatabaseMerger : IDisposable
{
    private const int ChunkRows = 20_000;
    private const int RecentRows = 5_000;
    private const int MinChecked = 1_000;
    private static readonly TimeSpan BetweenChecks = TimeSpan.FromDays(1);
    private readonly MergeRule _rule;
    private readonly MergePlaces _places;
    private readonly Func<string> _newId;
    private readonly Action _beat;
    private readonly bool _isPlan;
    private readonly MergeNotes _notes;
    private readonly List<(string Table, Reference Link)> _links = [];
    private readonly Dictionary<string, string> _built = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _located = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _failedTargets = new(StringComparer.Ordinal);
    private readonly List<RejectedKey> _planned = [];
    private long _added;

    /// <summary>Prepares to merge.</summary>
    /// <param name="rule">What is merged.</param>
    /// <param name="places">Where merged databases and notes are.</param>
    /// <param name="isPlan">Whether nothing is changed.</param>
    /// <param name="newId">Makes identities for merged databases.</param>
    /// <param name="beat">Called now and then while it goes on.</param>
    /// <exception cref="MergeException">A newer version of the program has merged here.</exception>
    /// <exception cref="StateException">The notes cannot be used.</exception>
    public DatabaseMerger(MergeRule rule, MergePlaces places, bool isPlan, Func<string> newId, Action beat)
    {
        ArgumentNullException.ThrowIfNull(places);
        (_rule, _places, _isPlan, _newId, _beat) = (rule, places, isPlan, newId, beat);
        _notes = MergeNotes.Open(Uri(places.Notes, "merged.db", "rwc"), places.FileSystem, rule);
        // A merged database that was removed, or restored from an earlier time, lacks rows that were merged.
        if (_notes.Targets.Any(known => !IsAsNew(known.Key, known.Value))) _notes.Forget(rule);
    }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Merged databases that could not be written, and why.</summary>
    public IReadOnlyDictionary<string, string> FailedTargets => _failedTargets;

    /// <summary>
    /// Learns the foreign keys of a database. Some versions of a schema may lack those that others declare, so all databases are looked at before the first one is merged.
    /// </summary>
    /// <exception cref="MergeException">It stays locked, and has to be read from a copy.</exception>
    public void Learn(MergeSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        if (IsKnown(source, _notes.Find(source.Path))) return;
        try
        {
            foreach (var (table, link) in SourceMerger.ReadLinks(source, _rule, _places.FileSystem))
                if (!_links.Exists(known => TableShape.IsSame(known.Table, table) && TableShape.IsSame(known.Link.Table, link.Table))) _links.Add((table, link));
        }
        catch (Exception failure) when (failure is StateException or MergeException { NeedsRecovery: false })
        {
            // Merging it recovers it, or reports why it cannot be read.
        }
    }

    /// <summary>Merges the rows of a database that are new or have changed.</summary>
    /// <exception cref="MergeException">It cannot be read without recovering it first, or has to be read again.</exception>
    public MergeResult Merge(MergeSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        var progress = _notes.Find(source.Path);
        var counts = new MergeCounts();
        string? problem = null;
        var isOther = progress.IsOther;
        if (!IsKnown(source, progress))
        {
            try
            {
                using var merger = SourceMerger.Open(source, _rule, _places.FileSystem, _links);
                isOther = merger is null;
                if (progress.Recent.Length == 0) merger?.Check();
                problem = merger is null ? null : MergeAll(merger, source, progress, counts);
                if (merger is null) Save(source.Path, MergeProgress.None with { Stamp = source.Stamp, After = long.MaxValue }, new Dictionary<string, MergeMarker>());
            }
            catch (Exception failure) when (failure is StateException or MergeException)
            {
                var found = failure as MergeException ?? MergeException.Of((StateException)failure);
                if (found.NeedsRecovery || found.IsInUseNow) throw found;
                problem = found.Message;
            }
        }
        _added += counts.Added;
        return new MergeResult { Added = counts.Added, Replaced = counts.Replaced, Rejected = _isPlan ? Rejected(source.Path).LongCount() : _notes.CountRejected(source.Path), IsOther = isOther, Problem = problem };
    }

    /// <summary>Ends a run in which all databases were merged.</summary>
    /// <param name="exists">Tells which databases still exist; the others are forgotten.</param>
    /// <returns>Merged databases that are complete and can get their names.</returns>
    public IReadOnlyList<BuiltDatabase> Finish(Func<TreePath, bool> exists)
    {
        if (_isPlan) return [];
        _notes.Keep(exists);
        // Those that an earlier run completed before it was interrupted.
        foreach (var name in _notes.Targets.Keys.Where(name => File.Exists($"{_places.Directory}/.{name}.new") && !_failedTargets.ContainsKey(name)))
        {
            try { Locate(name); }
            catch (TargetException failure) { _failedTargets[name] = failure.Message; }
        }
        var built = new List<BuiltDatabase>();
        foreach (var (name, temporary) in _built)
        {
            if (_failedTargets.ContainsKey(name)) continue;
            try
            {
                var replaces = File.Exists($"{_places.Directory}/{name}");
                if (replaces) TakeOver(name, temporary);
                built.Add(new BuiltDatabase(temporary, name, replaces));
            }
            catch (Exception failure) when (failure is StateException or MergeException or TargetException)
            {
                _failedTargets[name] = failure is StateException error ? MergeException.Of(error).Message : failure.Message;
            }
        }
        return built;
    }

    /// <summary>
    /// Number of rows in each merged database to which this job has added some, as far as it can be read now. Unless a condition says which rows are
    /// complete, the latest ones are checked.
    /// </summary>
    public IEnumerable<(string Name, long Rows, EmptyRows? Empty)> CountRows()
    {
        foreach (var name in _notes.Targets.Keys.Where(name => !_failedTargets.ContainsKey(name)))
        {
            long? rows;
            EmptyRows? empty;
            try
            {
                using var merged = OpenExisting(_built.GetValueOrDefault(name) ?? name);
                rows = MergeMarker.ReadRows(merged, "main");
                empty = _rule.Where is null && !_isPlan ? EmptyRows.Find(merged, _rule, Math.Max(_added, MinChecked)) : null;
            }
            // Another program may use it just now. What is wrong with it is reported when it is written.
            catch (Exception failure) when (failure is StateException or MergeException) { continue; }
            if (rows is { } count) yield return (name, count, empty);
        }
    }

    /// <summary>Rows that were rejected in the last run that read their database.</summary>
    public IEnumerable<RejectedKey> Rejected(TreePath database) =>
        _planned.Where(row => row.Database == database).Concat(_notes.Rejected(database).Select(row => new RejectedKey(database, row.Key.Text ?? "", row.Reason, row.IsByRule))).DistinctBy(row => row.Key);

    /// <inheritdoc/>
    public void Dispose() => _notes.Dispose();

    private static bool IsKnown(MergeSource source, MergeProgress progress) => source.Stamp.Length > 0 && progress.Stamp == source.Stamp;

    private string? MergeAll(SourceMerger merger, MergeSource source, MergeProgress progress, MergeCounts counts)
    {
        var work = new SourceWork(merger, source.Path, counts) { Earlier = [.. _notes.Rejected(source.Path)] };
        var isContinued = !merger.Scan.IsOrdered || merger.Scan.HasKeptNumbers(progress.Recent);
        var known = new Dictionary<long, long>();
        if (isContinued) foreach (var row in progress.Recent) known[row.Key] = row.Mark;
        var now = Time.GetUtcNow();
        var isDue = isContinued && merger.Scan.IsOrdered && !_isPlan && now - progress.Checked >= BetweenChecks;
        if (isDue) MergeMissing(work, progress.After);
        var lastCheck = isDue || !isContinued ? now : progress.Checked;
        var (after, recent) = (isContinued ? progress.After : long.MinValue, new Queue<SeenRow>());
        var last = after;
        for (var hasMore = true; hasMore;)
        {
            _beat();
            var rows = merger.Scan.Read(last, ChunkRows);
            hasMore = merger.Scan.IsOrdered && rows.Count == ChunkRows;
            if (rows.Count > 0) last = rows[^1].Seen.Row;
            MergeRows(work, [.. rows.Select(row => known.TryGetValue(row.Seen.Key, out var mark) ? row with { Earlier = mark } : row).Where(row => row.Earlier != row.Seen.Mark)]);
            foreach (var row in rows) recent.Enqueue(row.Seen);
            while (merger.Scan.IsOrdered && recent.Count > RecentRows) after = recent.Dequeue().Row;
            if (hasMore && work.Failed.Count == 0) Save(source.Path, new MergeProgress("", after, [.. recent]) { Checked = lastCheck }, work.Targets);
        }
        MergeAccepted(work);
        if (work.Failed.Count > 0) return $"cannot be merged into {string.Join(", ", work.Failed.Select(name => $"{name}, which {_failedTargets[name]}"))}";
        Save(source.Path, new MergeProgress(source.Stamp, after, [.. recent]) { Checked = lastCheck }, work.Targets);
        return null;
    }

    // Applications may number rows as they like. What was inserted before rows that were merged already is found by its key.
    private void MergeMissing(SourceWork work, long upTo)
    {
        var rejected = work.Earlier.Select(row => row.Key.Text).ToHashSet(StringComparer.Ordinal);
        for (var last = long.MinValue; ;)
        {
            var rows = work.Merger.Scan.ReadKeys(last, upTo, ChunkRows);
            if (rows.Count == 0) return;
            last = rows[^1].Seen.Row;
            var missing = new List<FoundRow>();
            ForEachTarget(work, rows.FindAll(row => row.Target is not null && !rejected.Contains(row.Key.Text)), (group, uri) => missing.AddRange(work.Merger.FindMissing(group, uri, _newId())));
            if (missing.Count > 0) MergeRows(work, [.. missing.SelectMany(row => work.Merger.Scan.Read(row.Key))]);
        }
    }

    private void ForEachTarget(SourceWork work, List<FoundRow> rows, Action<IReadOnlyList<FoundRow>, string> merge)
    {
        foreach (var group in rows.GroupBy(row => row.Target!, StringComparer.Ordinal))
        {
            _beat();
            try { merge([.. group], Locate(group.Key)); }
            catch (TargetException failure)
            {
                _failedTargets[group.Key] = failure.Message;
                work.Failed.Add(group.Key);
            }
        }
    }

    private void MergeRows(SourceWork work, List<FoundRow> rows)
    {
        var rejected = rows.Select(row => row.Rejection).OfType<RejectedRow>().ToList();
        ForEachTarget(work, rows.FindAll(row => row.Rejection is null), (group, uri) =>
            work.Targets[group[0].Target!] = work.Merger.Merge(group, uri, _newId(), _isPlan, work.Counts, rejected));
        if (_isPlan) _planned.AddRange(rejected.Select(row => new RejectedKey(work.Path, row.Key.Text ?? "", row.Reason, row.IsByRule)));
        else if (rejected.Count > 0 || work.Earlier.Count > 0) Settle(work, rows, rejected);
    }

    private void Settle(SourceWork work, List<FoundRow> rows, List<RejectedRow> rejected)
    {
        var still = rejected.Select(row => row.Key.Text).ToHashSet(StringComparer.Ordinal);
        var earlier = work.Earlier.Select(row => row.Key.Text).ToHashSet(StringComparer.Ordinal);
        var merged = rows.Where(row => earlier.Contains(row.Key.Text) && !still.Contains(row.Key.Text) && !work.Failed.Contains(row.Target ?? ""));
        _notes.Settle(work.Path, merged.Select(row => row.Key), rejected);
    }

    // The condition may hold by now for rows that were rejected, though nothing else of them has changed.
    private void MergeAccepted(SourceWork work)
    {
        var accepted = new List<FoundRow>();
        var gone = new List<SqlValue>();
        foreach (var row in work.Earlier.Where(row => row.IsByRule))
        {
            if (work.Merger.Scan.Holds(row.Key) is not { } holds) gone.Add(row.Key);
            else if (holds) accepted.AddRange(work.Merger.Scan.Read(row.Key));
        }
        if (accepted.Count > 0) MergeRows(work, accepted);
        if (gone.Count > 0 && !_isPlan) _notes.Settle(work.Path, gone, []);
    }

    /// <summary>The database that rows of a name are written to: that of the name, or one under a temporary name until it is complete.</summary>
    private string Locate(string name)
    {
        if (_failedTargets.TryGetValue(name, out var failure)) throw new TargetException(failure);
        if (_located.TryGetValue(name, out var known)) return known;
        var isMerged = false;
        if (File.Exists($"{_places.Directory}/{name}"))
        {
            try
            {
                using var existing = OpenExisting(name);
                isMerged = MergeMarker.Read(existing, "main") is not null;
                if (!isMerged && TableTree.Build(TableShape.ReadAll(existing, "main"), _rule, _links) is null) throw new TargetException($"exists already and has no table {_rule.Table}");
            }
            catch (StateException error) { throw new TargetException(MergeException.Of(error).Message); }
            catch (MergeException error) { throw new TargetException(error.Message); }
        }
        var temporary = $".{name}.new";
        if (!isMerged) _built[name] = temporary;
        var file = isMerged ? name : temporary;
        if (_isPlan && !File.Exists($"{_places.Directory}/{file}")) return _located[name] = SourceMerger.InMemory;
        return _located[name] = Uri(_places.Directory, file, isMerged ? "rw" : "rwc");
    }

    /// <summary>Adds all rows of a database that was not merged by Holdfast to the one that takes its place.</summary>
    private void TakeOver(string name, string temporary)
    {
        var rule = _rule with { Where = null, Into = MergedName.Parse(name) };
        var source = new MergeSource(TreePath.From(name), Uri(_places.Directory, name, "ro"), "");
        using var merger = SourceMerger.Open(source, rule, _places.FileSystem, _links) ?? throw new MergeException("was replaced by another program");
        var (counts, rejected, last, uri) = (new MergeCounts(), new List<RejectedRow>(), long.MinValue, Uri(_places.Directory, temporary, "rw"));
        for (var hasMore = true; hasMore;)
        {
            _beat();
            var rows = merger.Scan.Read(last, ChunkRows);
            hasMore = merger.Scan.IsOrdered && rows.Count == ChunkRows;
            if (rows.Count == 0) break;
            last = rows[^1].Seen.Row;
            merger.Merge(rows, uri, "", isPlan: false, counts, rejected);
        }
        var missing = merger.CountMissing(uri);
        if (missing > 0) throw new MergeException($"is not replaced, because the merged database lacks {missing} of its rows: {(rejected.Count > 0 ? rejected[0].Reason : "they were added meanwhile")}");
    }

    private bool IsAsNew(string name, MergeMarker known)
    {
        try
        {
            var file = File.Exists($"{_places.Directory}/{name}") ? name : $".{name}.new";
            if (!File.Exists($"{_places.Directory}/{file}")) return false;
            using var existing = OpenExisting(file);
            return MergeMarker.Read(existing, "main") is { } now && now.Id == known.Id && now.Changes >= known.Changes;
        }
        // What is wrong with it is reported when it is written.
        catch (StateException) { return true; }
        catch (MergeException) { return true; }
    }

    // After a crash, a database can only be read by a connection that may write.
    private Connection OpenExisting(string name)
    {
        var connection = Connection.OpenForeign(Uri(_places.Directory, name, "ro"), _places.FileSystem);
        try
        {
            connection.Scalar("PRAGMA schema_version");
            return connection;
        }
        catch (StateException failure) when (MergeException.Of(failure).NeedsRecovery)
        {
            connection.Dispose();
            return Connection.OpenForeign(Uri(_places.Directory, name, "rw"), _places.FileSystem);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private void Save(TreePath path, MergeProgress progress, IReadOnlyDictionary<string, MergeMarker> targets)
    {
        if (!_isPlan) _notes.Save(path, progress, targets);
    }

    private static string Uri(string directory, string name, string mode)
    {
        var path = new StringBuilder($"{directory}/{name}").Replace("%", "%25").Replace("?", "%3f").Replace("#", "%23");
        return $"file:{path}?mode={mode}";
    }

    /// <summary>What is gathered while one database is merged.</summary>
    private sealed record SourceWork(SourceMerger Merger, TreePath Path, MergeCounts Counts)
    {
        public required IReadOnlyList<RejectedRow> Earlier { get; init; }

        public Dictionary<string, MergeMarker> Targets { get; } = new(StringComparer.Ordinal);

        public SortedSet<string> Failed { get; } = new(StringComparer.Ordinal);
    }
}
