using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using SQLitePCL;

namespace Holdfast.State.Sqlite;

/// <summary>
/// Schemas of other applications. They may name functions and collations that only their application has, and must not
/// be able to run anything that has an effect outside of the database.
/// </summary>
internal static unsafe partial class ForeignSchema
{
    private const int Utf8 = 1;
    private const int Deterministic = 0x800;
    private const int Innocuous = 0x200000;
    private const int MaxStandIns = 100;
    private const string PageProblems = "*** in database";
    private static readonly Lazy<bool> RefusesJson = new(ProbeJson);

    /// <summary>
    /// The statement that limits what a schema may call. SQLite 3.38 to 3.40 mistakes its JSON functions for unsafe
    /// ones, and would call every schema with them malformed. With these versions a schema may call what is built into
    /// SQLite, except for what has effects outside of the database: SQLite never lets a schema call that.
    /// </summary>
    public static string Restriction => $"PRAGMA trusted_schema = {(RefusesJson.Value ? "ON" : "OFF")}";

    /// <summary>Reads the schema, also if its application has a built-in function with further parameters.</summary>
    /// <returns>SQLite's result code.</returns>
    public static int Load(sqlite3 database)
    {
        for (var standIns = 0; ; standIns++)
        {
            var code = raw.sqlite3_exec(database, "SELECT 1 FROM main.sqlite_schema LIMIT 0");
            if (code == raw.SQLITE_OK || standIns == MaxStandIns || !TryAddStandIn(database))
                return code;
        }
    }

    /// <summary>
    /// Checks a database by <c>PRAGMA quick_check</c>, and counts the rows of its indexes. If its rows cannot be checked
    /// without its application, only its pages are. The connection must not be used for queries afterwards: its
    /// collations may not be the real ones.
    /// </summary>
    /// <param name="database">The connection.</param>
    /// <param name="problems">Takes the first problems.</param>
    /// <returns>SQLite's result code.</returns>
    public static int Check(sqlite3 database, List<string> problems)
    {
        // Applications can switch constraints off, and a row that violates one is no damage.
        var code = raw.sqlite3_exec(database, "PRAGMA ignore_check_constraints = ON");
        if (code != raw.SQLITE_OK)
            return code;
        for (var standIns = 0; ; standIns++)
        {
            code = raw.sqlite3_prepare_v2(database, "PRAGMA main.quick_check(3)", out var statement);
            using (statement)
            {
                if (code != raw.SQLITE_OK && standIns < MaxStandIns && TryAddStandIn(database))
                    continue;
                while (
                    code is raw.SQLITE_OK or raw.SQLITE_ROW && (code = raw.sqlite3_step(statement)) == raw.SQLITE_ROW
                )
                {
                    var line = raw.sqlite3_column_text(statement, 0).utf8_to_string();
                    var isAboutPages = line.StartsWith(PageProblems, StringComparison.Ordinal);
                    if (isAboutPages || (standIns == 0 && line != "ok"))
                        problems.Add(line);
                }
            }

            // Pages are checked first. The general error is that of an expression or a module; damage has its own code.
            if ((code & 0xff) is not (raw.SQLITE_DONE or raw.SQLITE_ERROR))
                return code;
            return problems.Count > 0 ? raw.SQLITE_OK : CountIndexes(database, problems);
        }
    }

    // A lost write leaves an earlier page, which is valid by itself. Before 3.46, quick_check does not count rows.
    private static int CountIndexes(sqlite3 database, List<string> problems)
    {
        const string queries = """
            SELECT
                i.name,
                printf('SELECT count(*) FROM main."%w" NOT INDEXED', t.name),
                printf('SELECT count(1) FROM main."%w" INDEXED BY "%w"', t.name, i.name)
            FROM main.sqlite_schema AS t, pragma_index_list(t.name, 'main') AS i
            WHERE t.type = 'table' AND t.rootpage > 0 AND NOT i.partial
            """;
        // Counting a table reads all of it, so that is done once for all its indexes.
        var tables = new Dictionary<string, (int Code, long Rows)>(StringComparer.Ordinal);
        var code = raw.sqlite3_prepare_v2(database, queries, out var indexes);
        using (indexes)
        {
            while (code is raw.SQLITE_OK or raw.SQLITE_ROW && (code = raw.sqlite3_step(indexes)) == raw.SQLITE_ROW)
            {
                if (!tables.TryGetValue(Text(1), out var table))
                    tables[Text(1)] = table = Count(database, Text(1));
                var index = table.Code == raw.SQLITE_ROW ? Count(database, Text(2)) : table;
                if ((index.Code & 0xff) is not (raw.SQLITE_ROW or raw.SQLITE_ERROR))
                    return index.Code;
                if (index.Code == raw.SQLITE_ROW && index.Rows != table.Rows)
                {
                    problems.Add($"the index {Text(0)} has another number of rows than its table");
                    return raw.SQLITE_OK;
                }
            }
        }
        return (code & 0xff) is raw.SQLITE_DONE or raw.SQLITE_ERROR ? raw.SQLITE_OK : code;

        string Text(int column) => raw.sqlite3_column_text(indexes, column).utf8_to_string();
    }

    private static (int Code, long Rows) Count(sqlite3 database, string query)
    {
        var code = raw.sqlite3_prepare_v2(database, query, out var statement);
        using (statement)
        {
            code = code == raw.SQLITE_OK ? raw.sqlite3_step(statement) : code;
            return (code, code == raw.SQLITE_ROW ? raw.sqlite3_column_int64(statement, 0) : 0);
        }
    }

    // SQLite names what it lacks only in the text of its error.
    private static bool TryAddStandIn(sqlite3 database)
    {
        var missing = Missing().Match(raw.sqlite3_errmsg(database).utf8_to_string());
        if (!missing.Success)
            return false;
        var handle = database.DangerousGetHandle();
        fixed (byte* name = Encoding.UTF8.GetBytes($"{missing.Groups["name"].Value}\0"))
        {
            var code = missing.Groups["collation"].Success
                ? Native.sqlite3_create_collation(handle, name, Utf8, 0, &CompareAsEqual)
                : Native.sqlite3_create_function(handle, name, -1, Utf8 | Deterministic | Innocuous, 0, &Fail, 0, 0);
            return code == raw.SQLITE_OK;
        }
    }

    private static bool ProbeJson()
    {
        _ = raw.sqlite3_open(":memory:", out var database);
        using (database)
        {
            const string use = "CREATE TABLE probe (a, b AS (json(a))); SELECT b FROM probe; DROP TABLE probe";
            return raw.sqlite3_exec(database, $"PRAGMA trusted_schema = ON; {use}") == raw.SQLITE_OK
                && raw.sqlite3_exec(database, $"PRAGMA trusted_schema = OFF; {use}") != raw.SQLITE_OK;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int CompareAsEqual(nint data, int length, nint text, int otherLength, nint otherText) => 0;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Fail(nint context, int count, nint arguments)
    {
        var message = "a value needs a function that only the application of the database has"u8;
        fixed (byte* text = message)
            Native.sqlite3_result_error(context, text, message.Length);
    }

    [GeneratedRegex(
        @"^(?<collation>no such collation sequence): (?<name>.+)$"
            + @"|(^unknown function:| - wrong number of arguments to function) (?<name>.+)\(\)$"
    )]
    private static partial Regex Missing();
}
