using System.Globalization;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>How a source file stands.</summary>
/// <param name="Path">Its name, as people read it.</param>
/// <param name="Size">Its size in bytes.</param>
/// <param name="Modified">When its content was last changed; null when not known.</param>
/// <param name="Status"><c>synced</c>, <c>pending</c> or <c>failed</c>.</param>
/// <param name="Destinations">Names of the destinations that have it as the source has it.</param>
/// <param name="Error">Why it is not everywhere; null when it is, or nobody knows.</param>
public sealed record SyncedFile(string Path, long Size, DateTimeOffset? Modified, string Status, IReadOnlyList<string> Destinations, string? Error);

/// <summary>A source file as it stands in the file.</summary>
/// <param name="Job">The job that copies it.</param>
/// <param name="Path">Its path.</param>
/// <param name="Size">Its size in bytes.</param>
/// <param name="Status"><c>synced</c>, <c>pending</c> or <c>failed</c>.</param>
/// <param name="Destinations">Names of the destinations that have it as the source has it.</param>
/// <param name="LastSynced">When all destinations had it last; null if they never did.</param>
/// <param name="Error">Why it is not everywhere; null when it is, or nobody knows.</param>
/// <param name="Updated">When this was written; empty for rows of another program.</param>
/// <param name="Modified">When its content was last changed; null when not known.</param>
public sealed record SyncFileRow(string Job, string Path, long Size, string Status, IReadOnlyList<string> Destinations, string? LastSynced, string? Error, string Updated, string? Modified)
{
    /// <summary>How the file stands at one destination.</summary>
    public string StatusAt(string store) => SyncFileCount.StatusAt(store, Status, Destinations);
}

/// <summary>Files of a job that stand alike.</summary>
/// <param name="Job">The job.</param>
/// <param name="Status"><c>synced</c>, <c>pending</c> or <c>failed</c>.</param>
/// <param name="Destinations">Names of the destinations that have them.</param>
/// <param name="Files">How many there are.</param>
/// <param name="Bytes">Their size together.</param>
public sealed record SyncFileCount(string Job, string Status, IReadOnlyList<string> Destinations, long Files, long Bytes)
{
    /// <summary>How the files stand at one destination.</summary>
    public string StatusAt(string store) => StatusAt(store, Status, Destinations);

    internal static string StatusAt(string store, string status, IReadOnlyList<string> destinations) => status == "synced" || destinations.Contains(store) ? "synced" : status;
}

/// <summary>One thing that was done.</summary>
public sealed record SyncLogLine(DateTimeOffset Time, string? Path, string? Destination, string Action, string Status, long Bytes, string? Message, string? Run);

/// <summary>
/// <c>sync_state.db</c>: what backups carried, for people who ask it with the <c>sqlite3</c> program. It stands beside the state and decides nothing.
/// It is open only while something is written, so that it is nearly always free for others; one that was deleted is made again.
/// Others may change it too. One that is found damaged while it is written is moved away.
/// </summary>
/// <param name="stateDirectory">The directory that holds it.</param>
public sealed class SyncStateDb(string stateDirectory)
{
    /// <summary>Its name.</summary>
    public const string FileName = "sync_state.db";

    private const string JobFiles = "job_files";

    private const string PutValues =
        "(job, file_path, file_name, file_size, modified_time, sync_status, destinations, last_synced, last_error, updated_at) "
        + "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, CASE WHEN ?6 = 'synced' THEN ?9 END, ?8, ?9) ON CONFLICT (job, file_path) DO UPDATE SET "
        + "file_size = excluded.file_size, modified_time = coalesce(excluded.modified_time, modified_time), sync_status = excluded.sync_status, destinations = excluded.destinations, "
        + "last_synced = coalesce(excluded.last_synced, last_synced), last_error = excluded.last_error, updated_at = excluded.updated_at";

    // The jobs that copy the same source as the job ?1.
    private const string SameSource = "job IN (SELECT job FROM job_sources WHERE source = (SELECT source FROM job_sources WHERE job = ?1))";

    private const string Combined =
        "INSERT OR REPLACE INTO files (job, file_path, file_name, file_size, modified_time, sync_status, destinations, last_synced, last_error, updated_at) "
        + "SELECT min(job), file_path, file_name, max(file_size), max(modified_time), "
        + "CASE WHEN count(*) = 1 THEN sync_status WHEN sum(sync_status = 'failed') > 0 THEN 'failed' WHEN sum(sync_status <> 'synced') > 0 THEN 'pending' ELSE 'synced' END, "
        + "coalesce(group_concat(nullif(destinations, '')), ''), CASE WHEN count(last_synced) = count(*) THEN min(last_synced) END, max(last_error), max(updated_at) "
        + $"FROM job_files WHERE {SameSource}";

    private const string Log = "INSERT INTO sync_logs (timestamp, job, file_path, destination, action, status, bytes, message, run) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)";

    private const string State = "INSERT INTO daemon_state (key, value, updated_at) VALUES (?1, ?2, ?3) ON CONFLICT (key) DO UPDATE SET value = excluded.value, updated_at = excluded.updated_at";

    private readonly Lock _gate = new();

    /// <summary>Where it is.</summary>
    public string Path { get; } = System.IO.Path.Combine(stateDirectory, FileName);

    /// <summary>Whether it holds rows that were written after runs of a job. Rows of another program have no <c>updated_at</c>.</summary>
    public Task<bool> KnowsAsync(string job, CancellationToken cancellation) =>
        ChangeAsync(connection => File.Exists(Path) && Count(connection.Prepare($"SELECT EXISTS (SELECT 1 FROM files WHERE {SameSource} AND updated_at <> '') AND EXISTS (SELECT 1 FROM job_files WHERE job = ?1 AND updated_at <> '')").Bind(1, job)) > 0, cancellation);

    /// <summary>Notes which stores jobs copy. Files that several of them copy are one file.</summary>
    /// <param name="sources">The stores, by the jobs.</param>
    /// <param name="cancellation">Gives up before anything is written.</param>
    public Task SetSourcesAsync(IReadOnlyDictionary<string, string> sources, CancellationToken cancellation) =>
        ChangeAsync(connection => SetSources(connection, sources), cancellation);

    /// <summary>Writes how files of a job stand now.</summary>
    /// <param name="job">The job.</param>
    /// <param name="files">The files.</param>
    /// <param name="gone">Names the source no longer has.</param>
    /// <param name="now">The time.</param>
    /// <param name="cancellation">Gives up before anything is written.</param>
    public Task PutAsync(string job, IReadOnlyList<SyncedFile> files, IReadOnlyList<string> gone, DateTimeOffset now, CancellationToken cancellation) =>
        ChangeAsync(
            connection =>
            {
                Register(connection, job);
                var isShared = Count(connection.Prepare($"SELECT count(*) FROM job_sources WHERE {SameSource}").Bind(1, job)) > 1;
                // The files of a source that one job copies are those of that job.
                foreach (var table in isShared ? [JobFiles] : new[] { JobFiles, "files" })
                {
                    var put = connection.Prepare($"INSERT INTO {table} {PutValues}").Bind(1, job).Bind(9, Text(now));
                    foreach (var file in files)
                    {
                        put.Bind(2, file.Path).Bind(3, file.Path[(file.Path.LastIndexOf('/') + 1)..]).Bind(4, file.Size)
                            .Bind(5, file.Modified is { } modified ? Text(modified) : null).Bind(6, file.Status).Bind(7, string.Join(',', file.Destinations)).Bind(8, file.Error).Run();
                    }
                }
                foreach (var file in isShared ? files : []) Combine(connection, job, file.Path);
                foreach (var path in gone)
                {
                    connection.Prepare("DELETE FROM job_files WHERE job = ?1 AND file_path = ?2").Bind(1, job).Bind(2, path).Run();
                    Combine(connection, job, path);
                }
                return true;
            },
            cancellation);

    /// <summary>Drops files of a job that counted as carried, or that another program recorded, and were not written since a moment: nothing is recorded of them any more.</summary>
    public Task ForgetAsync(string job, DateTimeOffset since, CancellationToken cancellation) =>
        ChangeAsync(
            connection =>
            {
                var forgotten = connection.Prepare("DELETE FROM job_files WHERE job = ?1 AND (sync_status = 'synced' OR updated_at = '') AND updated_at < ?2").Bind(1, job).Bind(2, Text(since)).Run();
                if (forgotten > 0) CombineAll(connection);
                return forgotten;
            },
            cancellation);

    /// <summary>Adds to the log.</summary>
    public Task AddAsync(string job, IReadOnlyList<SyncLogLine> lines, CancellationToken cancellation) =>
        ChangeAsync(
            connection =>
            {
                var log = connection.Prepare(Log);
                foreach (var line in lines)
                {
                    log.Bind(1, Text(line.Time)).Bind(2, job).Bind(3, line.Path).Bind(4, line.Destination).Bind(5, line.Action)
                        .Bind(6, line.Status).Bind(7, line.Bytes).Bind(8, line.Message).Bind(9, line.Run).Run();
                }
                return true;
            },
            cancellation);

    /// <summary>Says how the daemon stands.</summary>
    public Task SetStatusAsync(IReadOnlyDictionary<string, string> state, DateTimeOffset now, CancellationToken cancellation) =>
        ChangeAsync(
            connection =>
            {
                foreach (var (key, value) in state) connection.Prepare(State).Bind(1, key).Bind(2, value).Bind(3, Text(now)).Run();
                return true;
            },
            cancellation);

    /// <summary>The files of all jobs, by path and job.</summary>
    /// <param name="status">Only those of this status; null for all.</param>
    /// <exception cref="StateException">It cannot be read.</exception>
    public IReadOnlyList<SyncFileRow> Files(string? status = null) => Read(
        "SELECT job, file_path, file_size, sync_status, destinations, last_synced, last_error, updated_at, modified_time FROM {0} WHERE ?1 IS NULL OR sync_status = ?1 ORDER BY file_path, job", status,
        row => new SyncFileRow(row.Text(0), row.Text(1), row.Int64(2), row.Text(3), Names(row.Text(4)), row.TextOrNull(5), row.TextOrNull(6), row.Text(7), row.TextOrNull(8)));

    /// <summary>How many files of each job stand how.</summary>
    /// <exception cref="StateException">It cannot be read.</exception>
    public IReadOnlyList<SyncFileCount> Counts() => Read(
        "SELECT job, sync_status, destinations, count(*), sum(file_size) FROM {0} WHERE ?1 IS NULL GROUP BY job, sync_status, destinations", null,
        row => new SyncFileCount(row.Text(0), row.Text(1), Names(row.Text(2)), row.Int64(3), row.Int64(4)));

    /// <summary>Copies it as it is at one moment into a file that is not there yet.</summary>
    /// <returns>False when there is none, or it was damaged.</returns>
    public async Task<bool> SnapshotAsync(string file, CancellationToken cancellation)
    {
        try
        {
            return File.Exists(Path) && await OpenAsync(
                connection =>
                {
                    File.Delete(file);
                    connection.SnapshotInto(file);
                    return true;
                },
                cancellation);
        }
        // The next backup builds it again from the state, which is what must be saved.
        catch (StateException e) when (e.IsDamage) { return false; }
    }

    /// <summary>Drops log lines from before a moment, and gives room back when much of the file is free.</summary>
    /// <returns>How many lines went.</returns>
    public async Task<int> PruneAsync(DateTimeOffset before, CancellationToken cancellation)
    {
        if (!File.Exists(Path)) return 0;
        var dropped = await ChangeAsync(connection => connection.Prepare("DELETE FROM sync_logs WHERE timestamp < ?1").Bind(1, Text(before)).Run(), cancellation);
        await OpenAsync(
            connection =>
            {
                if (connection.Scalar("PRAGMA freelist_count") * 4 > connection.Scalar("PRAGMA page_count")) connection.Execute("VACUUM");
                return true;
            },
            cancellation);
        return dropped;
    }

    /// <summary>Takes over what another file of that kind tells: rows of files and of its log, as far as they are like ours. The first run of a job replaces its rows.</summary>
    /// <param name="file">The other file.</param>
    /// <param name="source">The store that these jobs copy.</param>
    /// <param name="jobs">The jobs that go on with them, by the destinations of the other program.</param>
    /// <param name="cancellation">Gives up before anything is written.</param>
    /// <returns>Files and log lines taken over.</returns>
    public async Task<(int Files, int Lines)> TakeOverAsync(string file, string source, IReadOnlyDictionary<string, string> jobs, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(jobs);
        var old = OldSyncState.Read(file);
        var all = jobs.Values.Distinct().ToArray();
        var files = await ChangeAsync(
            connection =>
            {
                var taken = 0;
                foreach (var one in old.Files)
                {
                    foreach (var job in one.Destination is not { } destination ? all : jobs.TryGetValue(destination, out var only) ? [only] : [])
                    {
                        taken += connection.Prepare("INSERT OR IGNORE INTO job_files (job, file_path, file_name, file_size, modified_time, sync_status, destinations, last_synced, last_error, updated_at) VALUES (?1, ?2, ?3, ?4, ?5, ?6, '', ?7, ?8, '')")
                            .Bind(1, job).Bind(2, one.Path).Bind(3, one.Path[(one.Path.LastIndexOf('/') + 1)..]).Bind(4, one.Size).Bind(5, one.Modified).Bind(6, one.Status).Bind(7, one.Synced).Bind(8, one.Error).Run();
                    }
                }
                foreach (var line in old.Lines)
                    connection.Prepare(Log).Bind(1, line.Time).Bind(2, all.FirstOrDefault("")).Bind(3, line.Path).Bind(4, (string?)null).Bind(5, line.Action).Bind(6, line.Status).Bind(7, line.Bytes).Bind(8, line.Message).Bind(9, (string?)null).Run();
                SetSources(connection, all.ToDictionary(job => job, _ => source, StringComparer.Ordinal));
                CombineAll(connection);
                return taken;
            },
            cancellation);
        return (files, old.Lines.Count);
    }

    /// <summary>A moment as it stands there.</summary>
    internal static string Text(DateTimeOffset moment) => moment.ToString("u", CultureInfo.InvariantCulture)[..^1];

    private static long Count(Statement statement)
    {
        var count = statement.Step() ? statement.Int64(0) : 0;
        statement.Reset();
        return count;
    }

    private static void Register(Connection connection, string job) => connection.Prepare("INSERT OR IGNORE INTO job_sources (job, source) VALUES (?1, 'job:' || ?1)").Bind(1, job).Run();

    private static bool SetSources(Connection connection, IReadOnlyDictionary<string, string> sources)
    {
        var changed = 0;
        foreach (var (job, source) in sources)
            changed += connection.Prepare("INSERT INTO job_sources (job, source) VALUES (?1, ?2) ON CONFLICT (job) DO UPDATE SET source = excluded.source WHERE source <> excluded.source").Bind(1, job).Bind(2, source).Run();
        if (changed > 0) CombineAll(connection);
        return changed > 0;
    }

    // The row of a file has the name of the first job that copies it.
    private static void Combine(Connection connection, string job, string path)
    {
        connection.Prepare($"DELETE FROM files WHERE {SameSource} AND file_path = ?2").Bind(1, job).Bind(2, path).Run();
        connection.Prepare($"{Combined} AND file_path = ?2 GROUP BY file_path").Bind(1, job).Bind(2, path).Run();
    }

    private static void CombineAll(Connection connection)
    {
        connection.Execute("DELETE FROM files; INSERT OR IGNORE INTO job_sources (job, source) SELECT DISTINCT job, 'job:' || job FROM job_files");
        foreach (var first in connection.Column("SELECT min(job) FROM job_sources GROUP BY source")) connection.Prepare($"{Combined} GROUP BY file_path").Bind(1, first).Run();
    }

    private static bool HasJobFiles(Connection connection) => connection.Scalar($"SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = '{JobFiles}'") > 0;

    private static string[] Names(string text) => text.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private List<T> Read<T>(string query, string? parameter, Func<Statement, T> read) =>
        File.Exists(Path) ? AcceptingChanges(() => ReadRows(query, parameter, read)) : [];

    // The sqlite3 program writes no checksums.
    private T AcceptingChanges<T>(Func<T> work)
    {
        try { return work(); }
        catch (StateException e) when (e.IsDamage)
        {
            // Another thread may have accepted the changes since.
            PageChecksums.AcceptChanges(Path);
            return work();
        }
    }

    private List<T> ReadRows<T>(string query, string? parameter, Func<Statement, T> read)
    {
        var rows = new List<T>();
        using var connection = Connection.Open(Path, readOnly: true);
        // Earlier versions wrote one table with the files of all jobs.
        var statement = connection.Prepare(string.Format(CultureInfo.InvariantCulture, query, HasJobFiles(connection) ? JobFiles : "files")).Bind(1, parameter);
        while (statement.Step()) rows.Add(read(statement));
        return rows;
    }

    private Task<T> ChangeAsync<T>(Func<Connection, T> work, CancellationToken cancellation) => OpenAsync(
        connection =>
        {
            using var transaction = connection.Begin();
            var result = work(connection);
            transaction.Commit();
            return result;
        },
        cancellation);

    private Task<T> OpenAsync<T>(Func<Connection, T> work, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (_gate)
        {
            StateDirectory.Prepare(stateDirectory);
            StateDirectory.MakeFile(Path);
            try { return Task.FromResult(AcceptingChanges(() => Write(work))); }
            // The statements are fixed, so one that is refused means that the schema is damaged.
            catch (StateException e) when (e.IsDamage || e.Code == SQLitePCL.raw.SQLITE_ERROR)
            {
                File.Move(Path, Path + ".damaged", overwrite: true);
                foreach (var log in new[] { "-journal", "-wal", "-shm" }) File.Delete(Path + log);
                throw new StateException($"{e.Message} It was moved to {FileName}.damaged.", e) { Code = SQLitePCL.raw.SQLITE_CORRUPT };
            }
        }
    }

    private T Write<T>(Func<Connection, T> work)
    {
        using var connection = Connection.Open(Path, readOnly: false);
        var isEmpty = connection.Scalar("SELECT count(*) FROM sqlite_schema") == 0;
        if (connection.ReserveBytes(PageChecksums.Reserved) < PageChecksums.Reserved && !isEmpty) DatabaseCopy.AddChecksums(Path);
        var isOld = !HasJobFiles(connection);
        connection.Execute(Schema);
        if (isOld) connection.Execute("INSERT OR IGNORE INTO job_files SELECT * FROM files");
        return work(connection);
    }

    private static string Schema { get; } = Load();

    private static string Load()
    {
        using var stream = typeof(SyncStateDb).Assembly.GetManifestResourceStream("Holdfast.State.Sql.sync_state.sql") ?? throw new InvalidOperationException("sync_state.sql was not built into the program");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
