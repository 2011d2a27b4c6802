using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Dumps;

/// <summary>MySQL and MariaDB.</summary>
internal sealed class MySqlServer(ServerAccess options, string? password) : DatabaseServer(options)
{
    // MariaDB no longer has the programs under the names of MySQL everywhere.
    private const string Either = """p=$(command -v "$0") || p=$1; shift; exec "$p" "$@" """;
    private const string Client = """$(command -v mariadb || echo mysql) --no-defaults -uroot -S "$d/socket" """;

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

    public override async Task LoadAsync(string database, IContentReader dump, CancellationToken cancellation)
    {
        await QueryAsync(
            null,
            $"drop database if exists `{database.Replace("`", "``", StringComparison.Ordinal)}`;",
            cancellation
        );
        await FeedAsync(null, dump, cancellation);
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
            else if (isNew && line.Length > 0)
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
