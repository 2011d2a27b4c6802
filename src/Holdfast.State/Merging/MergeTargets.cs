using Holdfast.State.Sqlite;
using static System.FormattableString;

namespace Holdfast.State.Merging;

/// <summary>The merged databases in a directory. A new one has a temporary name until all sources are merged.</summary>
internal sealed class MergeTargets(MergeRule rule, MergePlaces places, bool isPlan, Func<string> newId) : IDisposable
{
    /// <summary>The most that are open at once.</summary>
    public const int MaxOpen = 16;

    private const string Lost = "was deleted or recreated during this run";
    private const int CacheKiB = 48 << 10;
    private const int MinChecked = 1_000;
    private const int MaxChecked = 20_000;
    private const int AlwaysCounted = 20_000;
    private const long MaxLockedBytes = 32 << 20;

    // Bytes. Larger merged databases are checked less often, so that each costs the same on average.
    private const long CheckedPerSecond = 200_000;
    private const long MinCheckSeconds = 60;
    private readonly Dictionary<string, string> _failed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _growth = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _opened = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (Connection Connection, bool IsIdle)> _open = new(StringComparer.Ordinal);
    private readonly HashSet<string> _adopted = new(StringComparer.Ordinal);
    private readonly HashSet<string> _rebuilt = new(StringComparer.Ordinal);
    private readonly HashSet<string> _withRemovals = new(StringComparer.Ordinal);

    /// <summary>What is known of each. The stamp is empty unless its counts were right when this run began.</summary>
    public Dictionary<string, TargetNote> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>Names in the directory that are known to be sources. They are not opened here.</summary>
    public HashSet<string> Sources { get; } = new(StringComparer.Ordinal);

    /// <summary>The keys that this run may have added to merged databases that are <see cref="IsNew"/>.</summary>
    public KeyFilter Added { get; } = new();

    /// <summary>Takes the hashes of keys in the ledgers that may be new, at the end of a run.</summary>
    public required Action<long> AddKey { get; init; }

    /// <summary>Takes the hashes of the keys of the games that the application has deleted from one.</summary>
    public required Action<string, List<long>> SaveRemoved { get; init; }

    // Those of earlier runs, also of one that was interrupted. They may include files that are no merged databases.
    private List<string> Earlier { get; } =
    [
        .. Directory
            .EnumerateFiles(places.Directory)
            .Select(file => Path.GetFileName(file))
            .Select(file => file is ['.', _, .., '.', 'n', 'e', 'w'] ? file[1..^4] : file)
            .Where(name => rule.Into.Matches(name) && MergedName.IsAllowed(name))
            .Distinct()
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>
    /// What is damaged in a database; null for nothing. SQLite's check keeps others from writing a database without a
    /// log, so a large one gets it only if its pages do not form trees.
    /// </summary>
    public static string? FindDamage(string uri, string? fileSystem)
    {
        using var connection = Connection.OpenForeign(uri, fileSystem);
        connection.LoadForeignSchema();
        var bytes = connection.Scalar("PRAGMA main.page_count") * connection.Scalar("PRAGMA main.page_size");
        if (bytes > MaxLockedBytes && connection.Column("PRAGMA main.journal_mode") is not ["wal"])
        {
            var (pages, roots) = (
                new PageMap(connection, hasLog: false),
                connection.Column("SELECT rootpage FROM main.sqlite_schema WHERE rootpage > 0")
            );
            if (
                roots.All(root =>
                    pages.Walk(long.Parse(root, System.Globalization.CultureInfo.InvariantCulture), 0, _ => { })
                )
            )
                return null;
        }
        return connection.FindForeignDamage() is [var problem, ..]
            ? $"is damaged: {problem.ReplaceLineEndings(" ")}"
            : null;
    }

    /// <summary>
    /// The protected ones that were deleted or recreated. One that the application has rebuilt without the tables of
    /// Holdfast has most of its games.
    /// </summary>
    public List<string> FindLost(Dictionary<string, TargetNote> notes)
    {
        var unmarked = places.Protected.Where(name =>
            !Has(name) || (ReadMarker(name, out var isRead) is null && isRead)
        );
        var lost = new List<string>();
        foreach (var name in unmarked)
        {
            if (Has(name) && CountGames(name) > (notes.GetValueOrDefault(name)?.Rows ?? 0) / 2)
                _rebuilt.Add(name);
            else
                lost.Add(name);
        }
        return lost;
    }

    /// <summary>Takes over notes, unless a database was removed, or restored from an earlier time.</summary>
    public bool TryContinue(Dictionary<string, TargetNote> notes)
    {
        if (!notes.All(one => Continues(one.Key, one.Value.Marker)))
            return false;
        foreach (var (name, note) in notes)
            Notes[name] = note.Stamp == StampOf(FileOf(name)) ? note : note with { Stamp = "" };
        return true;
    }

    public bool Exists(string name) => Has(FileOf(name));

    /// <summary>Whether this run creates one.</summary>
    public bool IsNew(string name) => !Earlier.Contains(name) && !Has(name);

    public string? ProblemOf(string name) => _failed.GetValueOrDefault(name);

    public void Fail(string name, string problem) => _failed.TryAdd(name, problem);

    /// <summary>Makes the application's database of that name a merged one at the end of the run.</summary>
    public void Adopt(string name) => _adopted.Add(name);

    /// <summary>Opens one for writing. It is created if it does not exist; for a plan, in memory.</summary>
    /// <remarks>The caller passes its name to <see cref="Release"/>.</remarks>
    public Connection Open(string name)
    {
        if (_failed.TryGetValue(name, out var failure))
            throw new MergeException(failure);
        Sources.Remove(name);
        _opened.Add(name);
        if (_open.Count >= MaxOpen && !_open.ContainsKey(name))
            Close(_open.First(one => one.Value.IsIdle).Key);
        var file = FileOf(name);
        if (file != name && IsProtected(name))
            throw new MergeException(Lost);
        RequireNoLog(name);
        var uri = MergePlaces.Uri(places.Directory, file, file == name ? "rw" : "rwc");
        var connection = _open.TryGetValue(name, out var idle)
            ? idle.Connection
            : Connection.OpenForeign(isPlan && !Has(file) ? ":memory:" : uri, places.FileSystem);
        _open[name] = (connection, false);
        if (IsProtected(name) || Notes.ContainsKey(name))
            RequireContinued(name, MergeMarker.Read(connection));
        return connection;
    }

    /// <summary>Divides the memory for pages among those that are open.</summary>
    public void DivideCache()
    {
        foreach (var (connection, _) in _open.Values)
            connection.Execute(Invariant($"PRAGMA main.cache_size = -{CacheKiB / _open.Count}"));
    }

    /// <summary>
    /// Ends the use of one. A new one stays open with its pages for the next source. Others may be looked at as
    /// sources, and closing that file would drop their locks.
    /// </summary>
    public void Release(string name)
    {
        if (!_open.TryGetValue(name, out var open))
            return;
        open.Connection.ResetStatements();
        if (isPlan || !IsNew(name) || _failed.ContainsKey(name) || open.Connection.IsInTransaction)
            Close(name);
        else
            _open[name] = (open.Connection, true);
    }

    public void Dispose()
    {
        foreach (var name in _open.Keys.ToList())
            Close(name);
    }

    /// <summary>The other merged databases that have games which belong into one.</summary>
    /// <param name="name">The one.</param>
    /// <param name="games">The games.</param>
    /// <param name="known">Those into which the source of the games was merged.</param>
    public IEnumerable<(string Name, List<Game> Games)> FindElsewhere(
        string name,
        List<Game> games,
        IReadOnlyList<string> known
    )
    {
        foreach (var other in Earlier.Union(_opened).Where(other => other != name).ToList())
        {
            var some = IsNew(other) ? games.FindAll(game => Added.MayHave(game.Key)) : games;
            if (some.Count == 0)
                continue;
            // One that cannot be read keeps only the games of its own sources waiting.
            var found = known.Contains(other) ? some : [];
            TryRead(other, merged => found = FindIn(merged, other, some, known.Contains(other)));
            if (found.Count > 0)
                yield return (other, found);
        }
    }

    /// <summary>Keeps the metadata of a source in one of its merged databases, unless any has it already.</summary>
    /// <returns>The rows that none has.</returns>
    public IEnumerable<LeftOutRows> KeepMetadata(SourceDatabase source, IEnumerable<string> own)
    {
        var rows = MetadataRows.Of(source);
        string? home = null;
        foreach (var name in own.Union(Earlier).Union(_opened).ToList().TakeWhile(_ => rows.Count > 0))
            if (TryRead(name, merged => MetadataRows.RemoveKept(merged, rows)))
                home ??= name;
        if (rows.Count > 0 && home is not null && !isPlan)
        {
            using var merged = OpenExisting(FileOf(home));
            MetadataRows.Keep(merged, rows);
            return [];
        }
        return rows.GroupBy(row => row.Table.Name)
            .Select(same => new LeftOutRows(same.Key, same.Count(), "no merged database has them yet"));
    }

    /// <summary>Notes what was written to one.</summary>
    public void Note(string name, MergedDatabase merged)
    {
        if (isPlan)
            return;
        var note = Notes.GetValueOrDefault(name) ?? new TargetNote(merged.Marker);
        Notes[name] = note with { Marker = merged.Marker, Stamp = merged.HasNewRemovals ? "" : note.Stamp };
        if (merged.HasNewRemovals)
            _withRemovals.Add(name);
        _growth[name] = _growth.GetValueOrDefault(name) + merged.Growth;
    }

    /// <summary>Counts the games in all of them, and checks each for damage once in an interval.</summary>
    /// <param name="now">The time.</param>
    /// <param name="interval">The time between two checks.</param>
    public List<MergedState> Finish(DateTimeOffset now, TimeSpan interval)
    {
        Dispose();
        var files = Directory.EnumerateFiles(places.Directory).Select(file => Path.GetFileName(file));
        var unknown = files.Where(name =>
            rule.Into.Matches(name)
            && MergedName.IsAllowed(name)
            && !Sources.Contains(name)
            && !Notes.ContainsKey(name)
            && IsOwn(name)
        );
        var states = new List<MergedState>();
        foreach (
            var name in Notes
                .Keys.Union(_failed.Keys)
                .Union(isPlan ? [] : _adopted)
                .Union(unknown)
                .Order(StringComparer.Ordinal)
                .ToList()
        )
        {
            try
            {
                if (!_failed.ContainsKey(name))
                    states.Add(TargetException.Guard(() => Finish(name, now, interval)));
            }
            catch (TargetException failure)
            {
                Fail(name, failure.Message);
            }
            if (_failed.TryGetValue(name, out var problem))
                states.Add(
                    new MergedState(name)
                    {
                        Problem = problem,
                        Rows = Notes.GetValueOrDefault(name)?.Rows,
                        Removed = Notes.GetValueOrDefault(name)?.Removed ?? 0,
                    }
                );
        }
        return states;
    }

    private MergedState Finish(string name, DateTimeOffset now, TimeSpan interval)
    {
        var (file, growth) = (FileOf(name), _growth.GetValueOrDefault(name));
        RequireNoLog(name);
        if (_adopted.Contains(name) && !isPlan && !IsProtected(name))
            AddLedger(name);
        var (stamp, note) = (StampOf(file), Notes.GetValueOrDefault(name));
        using var merged = OpenExisting(file);
        var marker = MergeMarker.Read(merged) ?? throw new MergeException("was replaced by another program");
        RequireContinued(name, marker);
        if (marker.HasLedger)
            Ledger.CheckTables(merged);
        // What this run has just built needs no check.
        var isBuilt = file != name;
        var size = new FileInfo($"{places.Directory}/{file}").Length;
        var seconds = Math.Clamp(size / CheckedPerSecond, MinCheckSeconds, interval.TotalSeconds);
        var isDue =
            isPlan
            || (!isBuilt && (note is null || (now - note.Checked).TotalSeconds >= seconds || now < note.Checked));
        var isCheap = !isBuilt && note?.Stamp != stamp && size <= CheckedPerSecond * MinCheckSeconds;
        if (
            (isDue || isCheap)
            && FindDamage(MergePlaces.Uri(places.Directory, file, "ro"), places.FileSystem) is { } damage
        )
            throw new MergeException(damage);
        var (rows, removed) =
            note is { Stamp.Length: > 0, Rows: > AlwaysCounted } && !isDue
                ? (note.Rows + growth, note.Removed)
                : Count(merged, name, mayHaveRemoved: marker.HasLedger && (!isBuilt || _withRemovals.Contains(name)));
        // The application can renumber the ledger with VACUUM, so each check lists all of it.
        var listed = isDue ? 0 : note?.LastEntry ?? 0;
        if (!isPlan)
            Notes[name] = new TargetNote(marker)
            {
                Stamp = stamp,
                Rows = rows,
                Removed = removed,
                Checked = isDue || isBuilt ? now : note!.Checked,
                LastEntry = marker.HasLedger ? Ledger.ListKeys(merged, listed, AddKey) : 0,
            };
        var latest = Math.Clamp(growth, MinChecked, MaxChecked);
        return new MergedState(name)
        {
            Temporary = isBuilt && !isPlan ? file : null,
            Rows = rows,
            Removed = removed,
            Replaced = ReplacedValues.Count(merged),
            Empty = isPlan ? null : EmptyRows.Find(merged, rule, latest),
            BrokenReference = isPlan ? null : BrokenReferences.Find(merged, rule, latest),
        };
    }

    private (long Rows, long Removed) Count(Connection merged, string name, bool mayHaveRemoved)
    {
        var (removed, note) = (mayHaveRemoved ? Ledger.ListRemoved(merged, rule) : [], Notes.GetValueOrDefault(name));
        if (!isPlan && note is not { Stamp.Length: > 0 } && (removed.Count > 0 || note?.Removed > 0))
            SaveRemoved(name, removed);
        return (merged.Scalar($"SELECT count(*) FROM main.{TableShape.Quote(rule.Table)}"), removed.Count);
    }

    // Another job may have a merged database whose name fits this one's. Its games do not have that name.
    private List<Game> FindIn(Connection merged, string name, List<Game> games, bool isKnown)
    {
        if (!isKnown && !HasName(merged, rule, name, key: null))
            return [];
        var entry = merged.Prepare("SELECT 1 FROM holdfast_ledger WHERE subject = ?1");
        return games.FindAll(game =>
        {
            game.Key.Bind(entry, 1);
            return entry.First() != 0 && (isKnown || HasName(merged, rule, name, game.Key));
        });
    }

    /// <summary>Whether a game belongs under a name; without a key, whether one of the first does. True if there is none.</summary>
    public static bool HasName(Connection merged, MergeRule rule, string name, SqlValue? key)
    {
        var (arena, encoding) = (new Arena(), GameReader.EncodingOf(merged));
        var columns = string.Concat(rule.Into.Columns.Select(column => $", {TableShape.Quote(column)}"));
        var some = key is null ? "LIMIT 100" : $"WHERE {TableShape.Quote(rule.Column)} = ?1";
        var rows = merged.Prepare($"SELECT 0{columns} FROM main.{TableShape.Quote(rule.Table)} {some}");
        key?.Bind(rows, 1);
        var names = new List<string?>();
        while (rows.Step())
        {
            var values = rule.Into.Columns.Select((_, i) => SqlValue.Read(rows, i + 1, arena, encoding).ToString());
            names.Add(rule.Into.Format([.. values], out _));
        }
        return names.Count == 0 || names.Contains(name);
    }

    // False for a file without a ledger. What is wrong with one that cannot be read is reported at the end of the run.
    private bool TryRead(string name, Action<Connection> read)
    {
        if (!Exists(name) || Sources.Contains(name))
            return false;
        try
        {
            using var merged = OpenExisting(FileOf(name));
            merged.Execute("BEGIN");
            if (MergeMarker.Read(merged) is not { HasLedger: true } marker || IsCopy(name, marker))
                return false;
            read(merged);
            return true;
        }
        catch (Exception failure) when (failure is StateException or MergeException)
        {
            return false;
        }
    }

    // The note keeps its marker, so the next run merges all games again.
    private void RequireContinued(string name, MergeMarker? marker)
    {
        if (marker is null)
            throw new MergeException(Lost);
        if (Notes.TryGetValue(name, out var note) && !marker.Continues(note.Marker))
            throw new MergeException(
                "was replaced or rolled back during this run; the next one merges its games again"
            );
    }

    // Such a database had its marker when this run began.
    private bool IsProtected(string name) => places.Protected.Contains(name) && !_rebuilt.Contains(name);

    private long CountGames(string name)
    {
        try
        {
            using var merged = OpenExisting(name);
            return merged.Scalar($"SELECT count(*) FROM main.{TableShape.Quote(rule.Table)}");
        }
        catch (StateException)
        {
            // It has no such table.
            return 0;
        }
    }

    // SQLite would apply the log of a former database to the new one.
    private void RequireNoLog(string name)
    {
        var journal = new FileInfo($"{places.Directory}/{name}-journal");
        var left =
            Has($"{name}-wal") ? $"{name}-wal"
            : journal is { Exists: true, Length: > 0 } ? journal.Name
            : null;
        if (left is not null && !Has(name))
            throw new MergeException(
                $"is gone, but {left} is left of it; stop the programs that use it, and move {name}-* to where the database is now"
            );
    }

    private void AddLedger(string name)
    {
        using var connection = OpenExisting(name);
        using var transaction = connection.Begin();
        if (MergeMarker.Read(connection) is null)
            Ledger.Adopt(connection, rule, newId(), hasGames: true);
        transaction.Commit();
    }

    private void Close(string name)
    {
        _open.Remove(name, out var open);
        open.Connection.Dispose();
    }

    private bool Has(string file) => File.Exists($"{places.Directory}/{file}");

    private string FileOf(string name) => Has(name) ? name : $".{name}.new";

    private string StampOf(string file) =>
        string.Join(
            ' ',
            ((string[])["", "-wal"])
                .Select(suffix => new FileInfo($"{places.Directory}/{file}{suffix}"))
                .Where(one => one.Exists && one.Length > 0)
                .Select(one => Invariant($"{one.Length}-{one.LastWriteTimeUtc.Ticks}"))
        );

    // One that was renamed, or is another job's, has games that are counted elsewhere.
    private bool IsOwn(string name)
    {
        var isOwn = ReadMarker(name, out _) is { } marker && !IsCopy(name, marker);
        TryRead(name, merged => isOwn &= HasName(merged, rule, name, key: null));
        return isOwn;
    }

    // People save a merged database beside itself before they edit it.
    private bool IsCopy(string name, MergeMarker marker) =>
        !Notes.ContainsKey(name) && Notes.Values.Any(note => note.Marker.Id == marker.Id);

    // What is wrong with one that cannot be read is reported at the end of the run.
    private bool Continues(string name, MergeMarker known) =>
        Exists(name) && (ReadMarker(FileOf(name), out var isRead)?.Continues(known) ?? !isRead);

    private MergeMarker? ReadMarker(string file, out bool isRead)
    {
        try
        {
            using var existing = OpenExisting(file);
            var marker = MergeMarker.Read(existing);
            isRead = true;
            return marker;
        }
        catch (Exception failure) when (failure is StateException or MergeException)
        {
            isRead = false;
            return null;
        }
    }

    // Only a connection that may write recovers a database after a crash, and removes its log when it is the last one.
    private Connection OpenExisting(string file) =>
        Connection.OpenForeign(MergePlaces.Uri(places.Directory, file, "rw"), places.FileSystem);
}
