using SQLitePCL;

namespace Holdfast.State.Sqlite;

/// <summary>One connection to a database. Used by one thread at a time: see <see cref="Gate"/>.</summary>
internal sealed class Connection : IDisposable
{
    /// <summary>Makes a connection wait only for as long as most commits take.</summary>
    public const string WaitBriefly = "PRAGMA busy_timeout = 250";

    /// <summary>Makes a connection wait as long as a new one does.</summary>
    public static readonly string WaitAsUsual = $"PRAGMA busy_timeout = {BusyMilliseconds}";

    private const int BusyMilliseconds = 10_000;
    private readonly sqlite3 _handle;
    private readonly string? _path;
    private readonly Dictionary<string, Statement> _statements = new(StringComparer.Ordinal);

    private Connection(sqlite3 handle, string? path) => (_handle, _path) = (handle, path);

    /// <summary>Rows changed by the statement that ran last.</summary>
    public int Changes => raw.sqlite3_changes(_handle);

    /// <summary>Opens a database that exists.</summary>
    /// <exception cref="StateException">It cannot be opened.</exception>
    public static Connection Open(string path, bool readOnly)
    {
        Library.Use();
        var flags = (readOnly ? raw.SQLITE_OPEN_READONLY : raw.SQLITE_OPEN_READWRITE) | raw.SQLITE_OPEN_NOMUTEX;
        var code = raw.sqlite3_open_v2(path, out var handle, flags, ChecksumVfs.Name);
        var connection = new Connection(handle, path);
        try
        {
            connection.Check(code);
            raw.sqlite3_extended_result_codes(handle, 1);
            raw.sqlite3_busy_timeout(handle, BusyMilliseconds);
            // Long reads go through once, in order: only what is written gains by being kept. In KiB.
            connection.Execute($"PRAGMA foreign_keys = ON; PRAGMA trusted_schema = OFF; PRAGMA cache_size = {(readOnly ? "-2000" : "-8000")};");
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Opens a database that is not Holdfast's own. Nothing in it is trusted.</summary>
    /// <param name="uri">The URI, which says whether it may be changed.</param>
    /// <param name="fileSystem">Name of the VFS; null for SQLite's usual one.</param>
    /// <exception cref="StateException">It cannot be opened.</exception>
    public static Connection OpenForeign(string uri, string? fileSystem)
    {
        const int byUri = 0x40;
        Library.Use();
        var code = raw.sqlite3_open_v2(uri, out var handle, raw.SQLITE_OPEN_READWRITE | raw.SQLITE_OPEN_CREATE | byUri | raw.SQLITE_OPEN_NOMUTEX, fileSystem);
        var connection = new Connection(handle, null);
        try
        {
            connection.Check(code);
            raw.sqlite3_extended_result_codes(handle, 1);
            raw.sqlite3_busy_timeout(handle, BusyMilliseconds);
            connection.Execute(ForeignSchema.Restriction);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Defines an SQL function with any number of arguments.</summary>
    public unsafe void AddFunction(string name, int flags, delegate* unmanaged[Cdecl]<nint, int, nint, void> call)
    {
        fixed (byte* text = System.Text.Encoding.UTF8.GetBytes($"{name}\0"))
            Check(Native.sqlite3_create_function(_handle.DangerousGetHandle(), text, -1, flags, 0, call, 0, 0));
    }

    /// <summary>Reads the schema of a foreign database.</summary>
    public void LoadForeignSchema() => Check(ForeignSchema.Load(_handle));

    /// <summary>What is damaged in a foreign database. The connection is of no use afterwards.</summary>
    public IReadOnlyList<string> FindForeignDamage()
    {
        var problems = new List<string>();
        Check(ForeignSchema.Check(_handle, problems));
        return problems;
    }

    /// <summary>Reserves bytes in each page of a database that is still empty, and in copies of any.</summary>
    /// <returns>The number that was reserved before.</returns>
    public int ReserveBytes(int count)
    {
        const int reserveBytes = 38;
        Check(Native.sqlite3_file_control(_handle.DangerousGetHandle(), 0, reserveBytes, ref count));
        return count;
    }

    /// <summary>Sets whether an unknown name in double quotes is a string, as by default, or an error.</summary>
    public unsafe void AllowQuotedStrings(bool allows)
    {
        const int inStatements = 1013;
        Check(Native.sqlite3_db_config(_handle.DangerousGetHandle(), inStatements, allows ? 1 : 0, null));
    }

    /// <summary>Lets triggers skip their inserts and updates, by the names of the trigger and the table.</summary>
    public void SkipTriggerWrites(Func<string, string, bool> skips) =>
        Check(raw.sqlite3_set_authorizer(_handle, (strdelegate_authorizer)((_, action, table, _, _, trigger) =>
            action is raw.SQLITE_INSERT or raw.SQLITE_UPDATE && trigger is not null && skips(trigger, table) ? raw.SQLITE_IGNORE : raw.SQLITE_OK), null));

    /// <summary>Reads the file of the database, or its log, through SQLite's descriptor: closing another one would drop its locks.</summary>
    /// <returns>False if the file does not have all of these bytes.</returns>
    public unsafe bool TryReadFile(bool isLog, long offset, Span<byte> bytes)
    {
        const int filePointer = 7, journalPointer = 28;
        nint file = 0;
        Check(Native.sqlite3_file_control(_handle.DangerousGetHandle(), 0, isLog ? journalPointer : filePointer, &file));
        if (file == 0 || *(FileMethods**)file is null) return false;
        fixed (byte* start = bytes) return (*(FileMethods**)file)->Read(file, start, bytes.Length, offset) == raw.SQLITE_OK;
    }

    /// <summary>Runs the first statement of a text and ignores the rest.</summary>
    public void ExecuteFirst(string sql)
    {
        using var statement = Once(sql);
        statement.Run();
    }

    /// <summary>Replaces all pages of the database by those of another, in one transaction.</summary>
    public void ReplaceWith(Connection source)
    {
        using var backup = raw.sqlite3_backup_init(_handle, "main", source._handle, "main");
        if (backup.IsInvalid) throw Error(raw.sqlite3_extended_errcode(_handle));
        var code = raw.sqlite3_backup_step(backup, -1);
        Check(raw.sqlite3_backup_finish(backup));
        if (code != raw.SQLITE_DONE) throw Error(code);
    }

    /// <summary>Runs a script of statements that yield nothing.</summary>
    public void Execute(string sql) => Check(raw.sqlite3_exec(_handle, sql));

    /// <summary>The statement for some SQL; prepared once, kept, and free of earlier rows.</summary>
    public Statement Prepare(string sql)
    {
        if (_statements.TryGetValue(sql, out var known))
        {
            known.Reset();
            return known;
        }
        Check(raw.sqlite3_prepare_v2(_handle, sql, out var handle));
        return _statements[sql] = new Statement(this, handle);
    }

    /// <summary>Ends all queries that were not read to their end, which releases their locks.</summary>
    public void ResetStatements()
    {
        foreach (var statement in _statements.Values) statement.Reset();
    }

    /// <summary>The number a query yields in its first row and column; 0 for none.</summary>
    public long Scalar(string sql)
    {
        using var statement = Once(sql);
        return statement.Step() ? statement.Int64(0) : 0;
    }

    /// <summary>The text each row of a query has in its first column.</summary>
    public IReadOnlyList<string> Column(string sql)
    {
        using var statement = Once(sql);
        var rows = new List<string>();
        while (statement.Step()) rows.Add(statement.Text(0));
        return rows;
    }

    /// <summary>Begins to write; what is not committed when the transaction is disposed is rolled back.</summary>
    public Transaction Begin()
    {
        Prepare("BEGIN IMMEDIATE").Run();
        return new Transaction(this);
    }

    /// <summary>Whether a transaction is open.</summary>
    public bool IsInTransaction => raw.sqlite3_get_autocommit(_handle) == 0;

    public void Check(int code)
    {
        if (code != raw.SQLITE_OK) throw Error(code);
    }

    public StateException Error(int code)
    {
        if (_path is null) return new StateException(raw.sqlite3_errmsg(_handle).utf8_to_string()) { Code = code };
        var isChecksum = code == ChecksumVfs.WrongChecksum;
        var cause = isChecksum ? "a page has a wrong checksum" : raw.sqlite3_errmsg(_handle).utf8_to_string();
        var advice = (isChecksum ? raw.SQLITE_CORRUPT : code & 0xff) switch
        {
            raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB => $" The database is damaged: {RemedyFor(_path)}",
            raw.SQLITE_IOERR => " Its disk is full or has errors.",
            raw.SQLITE_CANTOPEN or raw.SQLITE_READONLY or raw.SQLITE_PERM => " The state directory must be writable: check the file system and the owner.",
            raw.SQLITE_FULL => " The disk is full.",
            raw.SQLITE_BUSY => " Another program has locked it.",
            _ => "",
        };
        return new StateException($"{_path}: {cause} (SQLite error {code}).{advice}") { Code = code };
    }

    public void Dispose()
    {
        foreach (var statement in _statements.Values) statement.Dispose();
        _statements.Clear();
        _handle.Dispose();
    }

    private static string RemedyFor(string path)
    {
        const string MoveAway = "stop Holdfast, move this file away with its -wal and -shm files, and start it again.";
        return Path.GetFileName(path) switch
        {
            "sync_state.db" => "Holdfast builds it again from the state.",
            "registry.db" => $"{MoveAway} Then run 'holdfast cluster promote', which builds it again from what the nodes know.",
            _ => $"{MoveAway} The next runs continue from the records in the stores.",
        };
    }

    private Statement Once(string sql)
    {
        Check(raw.sqlite3_prepare_v2(_handle, sql, out var handle));
        return new Statement(this, handle);
    }
}
