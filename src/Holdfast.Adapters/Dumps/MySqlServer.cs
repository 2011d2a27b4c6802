using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Dumps;

/// <summary>MySQL and MariaDB.</summary>
internal sealed class MySqlServer(ServerAccess options, string? password) : DatabaseServer(options)
{
    // MariaDB no longer has the programs under the names of MySQL everywhere.
    private const string Either = """p=$(command -v "$0") || p=$1; shift; exec "$p" "$@" """;
    private const string Client = """$(command -v mariadb || echo mysql) --no-defaults -uroot -S "$d/socket" """;

    private const string Limit = "max_allowed_packet";

    private static readonly string[] Needed = ["SELECT", "SHOW VIEW", "TRIGGER", "EVENT"];

    private protected override string ListQuery =>
        "select concat(hex(schema_name), ' ', (select coalesce(sum(data_length), 0) from information_schema.tables "
        + "where table_schema = schema_name)) from information_schema.schemata "
        + "where schema_name not in ('information_schema', 'performance_schema', 'sys', 'mysql');";

    private protected override (string Start, string Stop) ScratchScript =>
        (
            $$"""
            if s=$(command -v mariadbd); then mariadb-install-db --no-defaults --datadir="$d/data" --auth-root-authentication-method=normal --skip-test-db
            else s=mysqld; x=--mysqlx=OFF; mysqld --no-defaults --initialize-insecure --datadir="$d/data"; fi
            "$s" --no-defaults --datadir="$d/data" --socket="$d/socket" --pid-file="$d/pid" --skip-networking --event-scheduler=OFF --max-allowed-packet=1G $x & p=$!
            until {{Client}} -e 'do 1' 2>/dev/null; do kill -0 $p || break; sleep 0.2; done; kill -0 $p
            """,
            "kill -9 $p; wait"
        );

    public override async Task<bool> HasContentAsync(string database, CancellationToken cancellation)
    {
        var query =
            $"select 1 from information_schema.tables where hex(table_schema) = '{ToHex(database)}' union all "
            + $"select 1 from information_schema.routines where hex(routine_schema) = '{ToHex(database)}' limit 1;";
        return (await QueryAsync(null, query, cancellation)).Length > 0;
    }

    // A value takes up to twice its size in a dump, so a server can hold rows that its limit does not let in again.
    public override async Task LoadAsync(DumpManifest manifest, IContentReader dump, CancellationToken cancellation)
    {
        var maySet = (await PrivilegesAsync(cancellation)).Overlaps(["SUPER", "SYSTEM_VARIABLES_ADMIN"]);
        var limit = maySet ? (await QueryAsync(null, $"select @@global.{Limit};", cancellation))[0] : null;
        try
        {
            var name = manifest.Database!.Replace("`", "``", StringComparison.Ordinal);
            var raise = limit is null ? "" : $"set global {Limit} = {1 << 30};";
            await QueryAsync(null, $"{raise} drop database if exists `{name}`;", cancellation);
            await FeedAsync(manifest, dump, cancellation);
        }
        finally
        {
            if (limit is not null)
                await QueryAsync(null, $"set global {Limit} = {limit};", CancellationToken.None);
        }
    }

    internal override async Task<List<DumpGap>> FindGapsAsync(CancellationToken cancellation)
    {
        const string Own = "table_schema not in ('information_schema', 'performance_schema', 'sys', 'mysql')";
        const string Query =
            "select concat('float ', hex(table_schema), ' ', hex(min(concat(table_name, '.', column_name)))) "
            + $"from information_schema.columns where data_type = 'float' and {Own} group by table_schema; "
            + "select concat('history ', hex(table_schema), ' ', hex(min(table_name))) "
            + $"from information_schema.tables where table_type = 'SYSTEM VERSIONED' and {Own} group by table_schema;";
        var gaps = (await QueryAsync(null, Query, cancellation))
            .Select(row => row.Split(' '))
            .Select(row =>
                row[0] == "float"
                    ? new DumpGap(
                        DumpManifest.FileOf(FromHex(row[1])),
                        $"FLOAT columns such as {FromHex(row[2])} are saved with six digits",
                        "use DOUBLE where more digits matter"
                    )
                    : new DumpGap(
                        DumpManifest.FileOf(FromHex(row[1])),
                        $"system-versioned tables such as {FromHex(row[2])} are saved without their history",
                        "save it with a store of kind command that runs 'mariadb-dump --dump-history'"
                    )
            )
            .ToList();
        if (Needed.Except(await PrivilegesAsync(cancellation)).ToList() is { Count: > 0 } lacking)
            gaps.Add(
                new DumpGap(
                    DumpManifest.RolesFile,
                    $"the account lacks {string.Join(", ", lacking)} on *.*, and what it cannot see is not saved",
                    $"grant it {string.Join(", ", Needed)} on *.*"
                )
            );
        return gaps;
    }

    // The dump has a comment with each account in hexadecimal, and then its statements.
    public override async Task LoadRolesAsync(IContentReader dump, CancellationToken cancellation)
    {
        var existing = (await AccountsAsync(cancellation))
            .Select(account => $"-- account {ToHex(account)}")
            .ToHashSet();
        var (statements, isNew) = (new List<string>(), false);
        foreach (var line in await ReadLinesAsync(dump, cancellation))
        {
            if (line.StartsWith("--", StringComparison.Ordinal))
                isNew = !existing.Contains(line);
            else if (isNew ? line.Length > 0 : IsGrantInDatabase(line))
                statements.Add(line);
        }
        // An account must exist before it is granted to another.
        var ordered = statements.OrderBy(line => !line.StartsWith("CREATE ", StringComparison.Ordinal));
        await QueryAsync(null, string.Join('\n', ordered), cancellation);
    }

    private protected override DatabaseServer At(string directory) =>
        new MySqlServer(Options with { Host = $"{directory}/socket", Port = null, User = "root" }, "");

    private protected override string CountOf(string table) => $"select count(*) from {table};\n";

    private protected override async Task<(StreamingProgram Program, DumpCheck Check)> StartDumpAsync(
        string? database,
        CancellationToken cancellation
    )
    {
        if (database is null)
            return (new PrintedText(await DumpAccountsAsync(cancellation), Options.Time), new MySqlDumpCheck(null));
        string[] arguments =
        [
            "--single-transaction",
            "--routines",
            "--events",
            "--triggers",
            "--hex-blob",
            "--no-tablespaces",
            "--skip-dump-date",
            "--databases",
            "--",
            database,
        ];
        return (await RunAsync("mariadb-dump", "mysqldump", arguments, cancellation), new MySqlDumpCheck(database));
    }

    private protected override Task<StreamingProgram> StartClientAsync(
        string? database,
        CancellationToken cancellation
    ) =>
        RunAsync(
            "mariadb",
            "mysql",
            ["-NBr", "--binary-mode", .. database is null ? Array.Empty<string>() : [$"--database={database}"]],
            cancellation
        );

    // The line with the global privileges of an account can also set its password.
    private static bool IsGrantInDatabase(string line) =>
        line.StartsWith("GRANT ", StringComparison.Ordinal)
        && !line.StartsWith("GRANT PROXY ", StringComparison.Ordinal)
        && !line.Contains(" ON *.* TO ", StringComparison.Ordinal)
        && !line.Contains(" ON `mysql`.", StringComparison.Ordinal)
        && !line.Contains(" ON `sys`.", StringComparison.Ordinal)
        && !line.Contains(" ON `performance_schema`.", StringComparison.Ordinal);

    // The global privileges of the account that is signed in.
    private async Task<HashSet<string>> PrivilegesAsync(CancellationToken cancellation)
    {
        const string Query =
            "select privilege_type from information_schema.user_privileges "
            + "where replace(grantee, char(39), '') = current_user();";
        return [.. await QueryAsync(null, Query, cancellation)];
    }

    // Roles of MariaDB have no host.
    private async Task<IEnumerable<string>> AccountsAsync(CancellationToken cancellation)
    {
        const string Query =
            "select hex(concat(quote(user), if(host = '', '', concat('@', quote(host))))) "
            + "from mysql.user where user <> 'PUBLIC' order by 1;";
        return (await QueryAsync(null, Query, cancellation)).Select(FromHex);
    }

    private async Task<string> DumpAccountsAsync(CancellationToken cancellation)
    {
        var script = (await AccountsAsync(cancellation)).Select(account =>
            $"select '-- account {ToHex(account)}'; "
            + (
                account.Contains("'@'", StringComparison.Ordinal)
                    ? $"show create user {account};"
                    : $"select unhex('{ToHex($"CREATE ROLE {account}")}');"
            )
            + $" show grants for {account};"
        );
        // Password hashes of MySQL 8 are binary.
        var setup = "/*!80017 set print_identified_with_as_hex = on */;\n";
        var lines = await QueryAsync(null, setup + string.Join('\n', script), cancellation);
        return string.Concat(
                lines.Select(line => line.StartsWith("--", StringComparison.Ordinal) ? $"{line}\n" : $"{line};\n")
            ) + "\n-- Dump completed\n";
    }

    private async Task<StreamingProgram> RunAsync(
        string program,
        string other,
        string[] arguments,
        CancellationToken cancellation
    )
    {
        var secret =
            password ?? await FindVariableAsync(["MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"], cancellation);
        // Option files could name another server, or another format.
        string?[] connection =
        [
            "--no-defaults",
            "--default-character-set=utf8mb4",
            "--max-allowed-packet=1G",
            $"--user={Options.User ?? "root"}",
            Options.Host is null ? null
            : Options.Host is ['/', ..] ? $"--socket={Options.Host}"
            : $"--host={Options.Host}",
            Options.Port is null ? null : $"--port={Options.Port}",
        ];
        return await StartAsync(
            ["/bin/sh", "-c", Either, program, other, .. connection.OfType<string>(), .. arguments],
            [("MYSQL_PWD", secret)],
            null,
            cancellation
        );
    }
}
