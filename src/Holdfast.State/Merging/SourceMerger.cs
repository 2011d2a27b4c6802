using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>Merges one open database, a few thousand rows at a time.</summary>
internal sealed class SourceMerger : IDisposable
{
    /// <summary>In a plan, stands for a merged database that does not exist yet.</summary>
    public const string InMemory = ":memory:";

    private const int MaxPart = 5000;
    private const long MaxLockedBytes = 32 << 20;
    private const long PartBytes = 32 << 20;

    /// <summary>The temporary table with the numbers and keys of the rows that are merged, and their marks when they were merged earlier.</summary>
    public const string Keys = "temp.holdfast_keys";

    private readonly Connection _connection;
    private readonly MergeSource _source;
    private readonly string? _fileSystem;
    private readonly MergeRule _rule;
    private readonly StagedRows _rows;
    private readonly long _usedBytes;
    private int _part = 250;

    private SourceMerger(Connection connection, TableTree tree, MergeSource source, string? fileSystem, MergeRule rule)
    {
        (_connection, _source, _fileSystem, _rule) = (connection, source, fileSystem, rule);
        Scan = new RowScan(connection, tree, rule);
        _rows = new StagedRows(connection, tree, "main", "holdfast_r");
        _rows.Create();
        connection.Execute("CREATE TEMP TABLE holdfast_keys(n INTEGER PRIMARY KEY, k, earlier INTEGER); CREATE INDEX temp.holdfast_keys_k ON holdfast_keys(k)");
        _usedBytes = TemporaryBytes();
    }

    /// <summary>Finds rows.</summary>
    public RowScan Scan { get; }

    /// <summary>Opens a database.</summary>
    /// <returns>Null when it has no table to merge, or is a merged database itself.</returns>
    /// <exception cref="StateException">It cannot be read.</exception>
    /// <exception cref="MergeException">It cannot be merged.</exception>
    public static SourceMerger? Open(MergeSource source, MergeRule rule, string? fileSystem, IReadOnlyCollection<(string Table, Reference Link)> known)
    {
        var connection = Connect(source, fileSystem);
        try
        {
            connection.Execute("PRAGMA temp.cache_size = -65536; PRAGMA temp.journal_mode = OFF");
            var tree = ReadTree(connection, rule, known);
            return tree is null ? Nothing(connection) : new SourceMerger(connection, tree, source, fileSystem, rule);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Checks the structure of a database that is read for the first time, unless that would keep others from writing for long.</summary>
    /// <exception cref="MergeException">It is damaged.</exception>
    public void Check()
    {
        var bytes = _connection.Scalar("PRAGMA main.page_count") * _connection.Scalar("PRAGMA main.page_size");
        if (bytes > MaxLockedBytes && _source.IsUnused is null && _connection.Column("PRAGMA main.journal_mode") is not ["wal"]) return;
        using var connection = Connection.OpenForeign(_source.Uri, _fileSystem);
        if (connection.FindForeignDamage() is [var problem, ..]) throw new MergeException($"is damaged: {problem}");
    }

    /// <summary>The foreign keys that a database declares for what is merged.</summary>
    public static IReadOnlyList<(string Table, Reference Link)> ReadLinks(MergeSource source, MergeRule rule, string? fileSystem)
    {
        using var connection = Connect(source, fileSystem);
        return ReadTree(connection, rule, []) is { } tree ? [.. tree.Links] : [];
    }

    /// <summary>Merges rows into the merged database they belong to.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="uri">The merged database.</param>
    /// <param name="id">Its identity if it is new.</param>
    /// <param name="isPlan">Whether nothing is changed.</param>
    /// <param name="counts">Takes what became of them.</param>
    /// <param name="rejected">Takes those that were not merged.</param>
    /// <returns>What the merged database is like then.</returns>
    public MergeMarker Merge(IReadOnlyList<FoundRow> rows, string uri, string id, bool isPlan, MergeCounts counts, List<RejectedRow> rejected)
    {
        var target = Written(() => MergedDatabase.Attach(_connection, uri, id, _rows, _rule, isPlan && uri != InMemory));
        try
        {
            for (var done = 0; done < rows.Count;)
            {
                var part = rows.Skip(done).Take(_part).ToList();
                MergePart(target, part, isPlan, counts, rejected);
                done += part.Count;
            }
            return target.Marker;
        }
        finally
        {
            MergedDatabase.Detach(_connection);
        }
    }

    /// <summary>Of some rows, those that a merged database does not have.</summary>
    public IReadOnlyList<FoundRow> FindMissing(IReadOnlyList<FoundRow> rows, string uri, string id)
    {
        var target = Written(() => MergedDatabase.Attach(_connection, uri, id, _rows, _rule, isReadOnly: false));
        try
        {
            WriteKeys(rows);
            var missing = target.FindMissing();
            return [.. rows.Where(row => missing.Contains(row.Seen.Row))];
        }
        finally { MergedDatabase.Detach(_connection); }
    }

    /// <summary>Number of keys that a merged database does not have.</summary>
    public long CountMissing(string uri)
    {
        var target = Written(() => MergedDatabase.Attach(_connection, uri, "", _rows, _rule, isReadOnly: true));
        try { return target.CountMissing(_rows.Tree); }
        finally { MergedDatabase.Detach(_connection); }
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private static Connection Connect(MergeSource source, string? fileSystem)
    {
        var connection = Connection.OpenForeign(source.Uri, fileSystem);
        try
        {
            if (source.IsCopiedIfLocked) connection.Execute(Connection.WaitBriefly);
            connection.LoadForeignSchema();
            connection.Execute(Connection.WaitAsUsual);
            return connection;
        }
        catch (StateException failure)
            when (source.IsCopiedIfLocked && (failure.Code & 0xff) == SQLitePCL.raw.SQLITE_BUSY)
        {
            connection.Dispose();
            throw new MergeException("is locked by another program") { NeedsRecovery = true };
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private static SourceMerger? Nothing(Connection connection)
    {
        connection.Dispose();
        return null;
    }

    private static TableTree? ReadTree(Connection connection, MergeRule rule, IReadOnlyCollection<(string Table, Reference Link)> known) =>
        MergeMarker.Read(connection, "main") is null ? TableTree.Build(TableShape.ReadAll(connection, "main"), rule, known) : null;

    private void MergePart(MergedDatabase target, List<FoundRow> part, bool isPlan, MergeCounts counts, List<RejectedRow> rejected)
    {
        WriteKeys(part);
        Copy();
        if (_source.IsUnused?.Invoke() == false) throw new MergeException("was opened by another program while it was read; the next run continues") { IsInUseNow = true };
        var refused = counts.Refused.Count;
        Written(() =>
        {
            target.Merge(counts, isPlan);
            return true;
        });
        var byNumber = part.Select((row, i) => (Number: Scan.IsOrdered ? row.Seen.Row : i, row)).ToDictionary(one => one.Number, one => one.row);
        rejected.AddRange(counts.Refused.Skip(refused).Select(one => new RejectedRow(byNumber[one.Number].Key, false, one.Reason)));
        if (_rule.Where is null) return;
        var copied = _connection.Prepare($"SELECT n FROM temp.{_rows.Table(0)}");
        while (copied.Step()) byNumber.Remove(copied.Int64(0));
        rejected.AddRange(byNumber.Values.Select(row => RowScan.ByRule(row.Key)));
    }

    // Rows without a number of their own are numbered here.
    private void WriteKeys(IReadOnlyList<FoundRow> rows)
    {
        _connection.Prepare($"DELETE FROM {Keys}").Run();
        for (var i = 0; i < rows.Count; i++) rows[i].Key.Bind(_connection.Prepare($"INSERT INTO {Keys} VALUES (?1, ?2, ?3)").Bind(1, Scan.IsOrdered ? rows[i].Seen.Row : i), 2).Bind(3, rows[i].Earlier).Run();
    }

    // All tables are read in one transaction, which ends before anything is written: it keeps others from writing where there is no log.
    private void Copy()
    {
        var (root, key) = ($"main.{TableShape.Quote(_rows.Tree.Root.Name)}", TableShape.Quote(_rows.Tree.Root.Columns[_rows.Tree.Key].Name));
        var (number, chosen) = _rows.Tree.Root.RowId is { } own ? ($"{root}.{own}", $"{root}.{own} IN (SELECT n FROM {Keys})")
            : ($"(SELECT n FROM {Keys} WHERE k = +{root}.{key})", $"{root}.{key} IN (SELECT k FROM {Keys})");
        // As a part of CASE, the condition does not decide by which index the rows are found.
        var condition = _rule.Where is { } where ? $" AND CASE WHEN ({where}\n) THEN 1 ELSE 0 END" : "";
        _connection.Execute("BEGIN");
        var count = _rows.Fill(number, $"FROM {root} WHERE {chosen}{condition}");
        _connection.Execute("COMMIT");
        if (count == 0) return;
        var bytes = Math.Max(1, (TemporaryBytes() - _usedBytes) / count);
        _part = (int)Math.Clamp(PartBytes / bytes, 1, MaxPart);
    }

    private long TemporaryBytes() => (_connection.Scalar("PRAGMA temp.page_count") - _connection.Scalar("PRAGMA temp.freelist_count")) * _connection.Scalar("PRAGMA temp.page_size");

    // From here on, errors are those of the merged database.
    private static T Written<T>(Func<T> work)
    {
        try { return work(); }
        catch (StateException failure) { throw new TargetException(MergeException.Of(failure).Message); }
        catch (MergeException failure) { throw new TargetException(failure.Message); }
    }
}

/// <summary>A merged database cannot be written. Others can.</summary>
internal sealed class TargetException(string message) : Exception(message);
