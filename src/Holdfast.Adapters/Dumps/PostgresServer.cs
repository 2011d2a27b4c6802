using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Dumps;

/// <summary>PostgreSQL. Names go through the environment: as arguments, those with <c>=</c> would be connection strings.</summary>
internal sealed partial class PostgresServer(ServerAccess options, string? password) : DatabaseServer(options)
{
    private const string Template = "template1";

    // Lower numbers are those of built-in objects.
    private const string Content =
        "select 1 from pg_class where oid >= 16384 union all select 1 from pg_proc where oid >= 16384 "
        + "union all select 1 from pg_type where oid >= 16384 union all select 1 from pg_largeobject_metadata limit 1";

    // Both templates begin with the same privileges, and without settings.
    private const string IsAltered =
        "datacl::text is distinct from (select datacl::text from pg_database where datname = 'template0') "
        + "or oid in (select setdatabase from pg_db_role_setting)";

    // pg_dumpall leaves these out. FROM CURRENT takes a list, such as a search path, as the server has stored it.
    private const string SettingsOfAllRoles =
        "select format('SELECT set_config(%1$L, %2$L, false); ALTER ROLE ALL SET %1$I FROM CURRENT; RESET %1$I;', "
        + "split_part(one, '=', 1), substr(one, strpos(one, '=') + 1)) "
        + "from pg_db_role_setting, unnest(setconfig) one where setrole = 0 and setdatabase = 0";

    private const string SettingPrefix = "-- setting ";

    // The lines of its configuration files, as comments. Some of these files are always in the data directory.
    private const string Settings = $"""
        select '{SettingPrefix}' || translate(regexp_replace(file, '.*/', '') || ': ' || line, chr(10) || chr(13), '')
        from (select sourcefile from pg_file_settings where sourcefile is not null
            union select current_setting('hba_file') union select current_setting('ident_file')
            union select to_jsonb(rule) ->> 'file_name' from pg_hba_file_rules rule) files (file),
            unnest(string_to_array(encode(pg_read_binary_file(file, 0, 1 << 24, true), 'escape'), chr(10))) with ordinality lines (line, number)
        where line !~ '^[[:space:]]*(#|$)' order by file, number
        """;

    private const string MayReadSettings =
        "current_setting('is_superuser')::bool and current_setting('server_version_num')::int >= 110000";

    private static readonly string[] Psql = ["psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse"];

    private bool _hasSettings;
    private bool _isSuperuser;

    /// <summary>The database for commands that concern the whole server.</summary>
    private string Maintenance { get; init; } = Template;

    private protected override (string Start, string Stop) ScratchScript =>
        (
            """
            PATH=$PATH:$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
            initdb -D "$d/data" -U holdfast_drill -A trust -E UTF8 -N && pg_ctl -D "$d/data" -w start -o "-k $d -p 5432 -c listen_addresses= -c fsync=off"
            """,
            """pg_ctl -D "$d/data" -w -m immediate stop"""
        );

    public override async Task<bool> HasContentAsync(string database, CancellationToken cancellation) =>
        await ExistsAsync(database, cancellation) && await QueryAsync(database, $"{Content};", cancellation) is [_, ..];

    // CREATE DATABASE cannot be part of a transaction, so the former database waits under another name.
    private protected override async Task ReplaceAsync(
        DumpManifest manifest,
        Func<ValueTask<IContentReader>> dump,
        CancellationToken cancellation
    )
    {
        var database = manifest.Database!;
        if (database == Maintenance)
        {
            await new PostgresServer(Options, password) { Maintenance = "postgres" }.ReplaceAsync(
                manifest,
                dump,
                cancellation
            );
            return;
        }
        var former = $"holdfast_replaced_{Options.NewId():N}";
        var exists = await ExistsAsync(database, cancellation);
        var wasFilled = exists && await MayHaveContentAsync(database, cancellation);
        // Both belong to the former database, and their other ends would not learn that it is gone.
        var name = Text(database);
        var replication = $"""
            select 'the replication slot ' || slot_name from pg_replication_slots where database = {name};
            select 'the subscription ' || subname from pg_subscription join pg_database d on d.oid = subdbid where datname = {name};
            """;
        if (await QueryAsync(null, replication, cancellation) is [_, ..] parts)
            throw new ProgramException(
                $"it is unchanged, because it has {string.Join(" and ", parts)}; drop that first"
            );
        if (exists)
            await QueryAsync(
                null,
                $"{Disconnect(database)} alter database {Quote(database)} rename to {former};",
                cancellation
            );
        try
        {
            await FillAsync(manifest, dump, cancellation);
        }
        catch (Exception e)
        {
            // An index or a view that cannot be built must not cost the rows.
            if (e is ProgramException && !wasFilled && await HasAllRowsAsync(manifest))
            {
                // Constraints, row security and privileges come at the end of a dump.
                var close = $"alter database {Quote(database)} connection limit 0; {Disconnect(database)}";
                await QueryAsync(null, $"{close}\n{Drop(former)}", CancellationToken.None);
                throw new ProgramException(
                    $"it has all its rows and stays, but lacks what the dump has after this error: {e.Message}. "
                        + "That may include constraints and restrictions of access, so only superusers can connect. "
                        + $"Complete it, then run: ALTER DATABASE {Quote(database)} CONNECTION LIMIT -1"
                );
            }
            var back = exists ? $"alter database {former} rename to {Quote(database)};" : "";
            await QueryAsync(null, $"{Drop(database)} {back}", CancellationToken.None);
            throw;
        }
        if (exists)
            await QueryAsync(null, Drop(former), cancellation);
    }

    public override async Task LoadRolesAsync(IContentReader dump, CancellationToken cancellation)
    {
        var existing = (await QueryAsync(null, "select quote_ident(rolname) from pg_roles;", cancellation)).ToHashSet();
        var all = await ReadLinesAsync(dump, cancellation);
        var lines = all.Where(line =>
            Role().Match(line) is not { Success: true } role || !existing.Contains(role.Groups[1].Value)
        );
        // The first superuser gets its password below, unless it has one.
        var owners = await FindOwnerWithoutPasswordAsync(cancellation);
        OtherAccounts =
        [
            .. existing.Where(role => !role.StartsWith("pg_", StringComparison.Ordinal)).Except(owners).Order(),
        ];
        var passwords =
            from owner in owners
            from line in all.Where(line => line.StartsWith($"ALTER ROLE {owner} WITH ", StringComparison.Ordinal))
            let saved = Password().Match(line)
            where saved.Success
            select $"ALTER ROLE {owner}{saved.Value};";
        await ApplyRolesAsync(string.Join('\n', lines.Concat(passwords)), cancellation);
        var own = await QueryAsync(null, $"select 1 where {MayReadSettings};", cancellation) is [_]
            ? await QueryAsync(null, $"{Settings};", cancellation)
            : [];
        OtherSettings = all.Where(line => line.StartsWith(SettingPrefix, StringComparison.Ordinal)).Except(own).Count();
    }

    private protected override async Task<(Dictionary<string, long> Databases, List<DumpGap> Gaps)> SurveyAsync(
        CancellationToken cancellation
    )
    {
        const string Name = "encode(convert_to(datname, 'UTF8'), 'hex')";
        const string Size = "case when has_database_privilege(oid, 'connect') then pg_database_size(oid) end";
        const string Saved = "from pg_database where datconnlimit <> -2 and datname <> 'template0'";
        var found = await AskAsync(
            $"""
            select 'database ' || {Name} || ' ' || encode(coalesce({Size}, 0)::text::bytea, 'hex')
                {Saved} and (datname <> '{Template}' or exists ({Content}) or {IsAltered});
            select 'closed ' || {Name} {Saved} and not datallowconn;
            select 'passwords' where has_table_privilege('pg_authid', 'select');
            select 'settings' where {MayReadSettings};
            select 'superuser' where current_setting('is_superuser')::bool;
            """,
            cancellation
        );
        (_hasSettings, _isSuperuser) = (found.Contains("settings"), found.Contains("superuser"));
        var gaps = found["closed"]
            .Select(row => new DumpGap(
                DumpManifest.FileOf(row[0]),
                "the database allows no connections",
                "set ALLOW_CONNECTIONS true and CONNECTION LIMIT 0, which admits only superusers",
                HasRest: false
            ))
            .ToList();
        if (!found.Contains("passwords"))
            gaps.Add(
                new(
                    DumpManifest.RolesFile,
                    "the account cannot read the passwords of roles",
                    "grant it pg_read_all_data",
                    HasRest: true
                )
            );
        var databases = SizesOf(found["database"]);
        foreach (var database in databases.Keys.Where(_ => !_isSuperuser))
        {
            if (await FindWithheldAsync(database, cancellation) is [_, ..] parts)
                gaps.Add(
                    new(
                        DumpManifest.FileOf(database),
                        $"the account cannot dump its {string.Join(" and ", parts)}",
                        "use a superuser",
                        HasRest: true
                    )
                );
        }
        return (databases, gaps);
    }

    // A dump sets the options of its database before it fills it.
    // It also creates event triggers before it refreshes views. As on a replica, they must not fire.
    private protected override async Task<StreamingProgram> StartLoaderAsync(CancellationToken cancellation)
    {
        var isSuperuser = await QueryAsync(null, "show is_superuser;", cancellation) is ["on"];
        var replica = isSuperuser ? " -c session_replication_role=replica" : "";
        return await RunAsync(Psql, null, cancellation, $"-c default_transaction_read_only=off -c role=none{replica}");
    }

    private protected override string CreationOf(string database) => $"create database {database} template template0;";

    private protected override DatabaseServer At(string directory) =>
        new PostgresServer(
            Options with
            {
                Host = directory,
                Port = 5432,
                User = "holdfast_drill",
                Account = null,
            },
            null
        );

    // The settings of the database are meant for its application.
    private protected override string CountOf(string table) =>
        $"set statement_timeout = 0; set role none; select count(*) from only {table};\n";

    private protected override async Task<(StreamingProgram Program, SqlDumpCheck Check)> StartDumpAsync(
        string? database,
        CancellationToken cancellation
    )
    {
        // Newer programs write a random key into each dump, unless they get one; no two dumps would be equal.
        const string Script =
            """ "$0" --help | grep -q -e --restrict-key && set -- "--restrict-key=$KEY" "$@"; exec "$0" "$@" """;
        var settings = $"""{string.Join(' ', Psql)} -c "$1" || exit; shift;""";
        string[] command = database is null
            ?
            [
                "/bin/sh",
                "-c",
                settings + Script,
                "pg_dumpall",
                _hasSettings
                    ? $"select array_to_string(array({Settings}) || array({SettingsOfAllRoles}), chr(10))"
                    : SettingsOfAllRoles,
                "--no-password",
            ]
            : ["/bin/sh", "-c", Script, "pg_dump", "--no-password"];
        // A database can give each session another role, which may see less.
        if (_isSuperuser)
            command = [.. command, "--role=none"];
        if (database is not null)
            command = [.. command, "--create", "--no-tablespaces"];
        else if (!Gaps.ContainsKey(DumpManifest.RolesFile))
            command = [.. command, "--roles-only"];
        else
            command = [.. command, "--roles-only", "--no-role-passwords"];
        return (await RunAsync(command, database, cancellation), new PostgresDumpCheck(database));
    }

    private protected override Task<StreamingProgram> StartClientAsync(
        string? database,
        CancellationToken cancellation
    ) => RunAsync(Psql, database, cancellation);

    private static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string Text(string name) => $"convert_from(decode('{ToHex(name)}', 'hex'), 'UTF8')";

    private static string Disconnect(string database) =>
        $"select pg_terminate_backend(pid) from pg_stat_activity where datname = {Text(database)};";

    // A template cannot be dropped.
    private static string Drop(string database) =>
        "select format('alter database %I is_template false', datname) from pg_database "
        + $"where datname = {Text(database)} and datistemplate \\gexec\n"
        + $"{Disconnect(database)} drop database if exists {Quote(database)};";

    [GeneratedRegex("""^(?:CREATE|ALTER) ROLE ((?:"[^"]*"|[^" ;])+)(?:;| WITH )""")]
    private static partial Regex Role();

    [GeneratedRegex(" PASSWORD '[^']*'")]
    private static partial Regex Password();

    // Since PostgreSQL 16, only an account with the admin option can be the grantor of a membership.
    private async Task ApplyRolesAsync(string script, CancellationToken cancellation)
    {
        var (withoutGrantors, error) = (Grantor().Replace(script, "$1;"), "");
        foreach (var attempt in new[] { script, withoutGrantors }.Distinct())
        {
            try
            {
                await QueryAsync(null, $"begin;\n{attempt}\ncommit;", cancellation);
                return;
            }
            catch (ProgramException e)
            {
                error = e.Message;
            }
        }
        // One statement must not cost the other roles, which the databases need.
        await QueryAsync(null, $"\\set ON_ERROR_STOP 0\n{withoutGrantors}", cancellation);
        throw new ProgramException($"they were loaded except for what the server refuses, beginning with: {error}");
    }

    [GeneratedRegex("""^(GRANT .+) GRANTED BY (?:"[^"]*"|[^" ;])+;$""", RegexOptions.Multiline)]
    private static partial Regex Grantor();

    // What pg_dump leaves out for an account that is no superuser, without an error.
    private async Task<string[]> FindWithheldAsync(string database, CancellationToken cancellation)
    {
        const string Query = """
            select distinct 'subscriptions' from pg_subscription join pg_database d on d.oid = subdbid where datname = current_database();
            select distinct 'options of user mappings' from pg_user_mappings where umoptions is null;
            """;
        try
        {
            return await QueryAsync(database, Query, cancellation);
        }
        catch (ProgramException)
        {
            // Its dump fails in the same way, and reports that without stopping the others.
            return [];
        }
    }

    // A new server has this superuser already, mostly without a password.
    private async Task<string[]> FindOwnerWithoutPasswordAsync(CancellationToken cancellation) =>
        await QueryAsync(null, "show is_superuser;", cancellation) is ["on"]
            ? await QueryAsync(
                null,
                "select quote_ident(rolname) from pg_authid where oid = 10 and rolpassword is null;",
                cancellation
            )
            : [];

    // A dump empties the search path. Functions in constraints, indexes and views may rely on that of their database.
    private async Task FillAsync(
        DumpManifest manifest,
        Func<ValueTask<IContentReader>> dump,
        CancellationToken cancellation
    )
    {
        try
        {
            await FeedAsync(manifest, dump, header => header, cancellation);
        }
        catch (ProgramException)
        {
            if (!await HasFunctionsAsync(manifest.Database!, cancellation))
                throw;
            await QueryAsync(null, Drop(manifest.Database!), cancellation);
            await FeedAsync(manifest, dump, KeepSearchPath, cancellation);
        }
    }

    private async Task<bool> HasFunctionsAsync(string database, CancellationToken cancellation) =>
        await ExistsAsync(database, cancellation)
        && await QueryAsync(database, "select 1 from pg_proc where oid >= 16384 limit 1;", cancellation) is [_];

    // Only settings follow \connect directly. Further on, a row or a function could have the same text.
    private static byte[] KeepSearchPath(byte[] header) =>
        Encoding.Latin1.GetBytes(EmptySearchPath().Replace(Encoding.Latin1.GetString(header), "$1"));

    [GeneratedRegex(
        @"^(\\connect .*\n(?:(?:SET |\\restrict ).*\n|\n)*)SELECT pg_catalog\.set_config\('search_path', '', false\);",
        RegexOptions.Multiline
    )]
    private static partial Regex EmptySearchPath();

    private async Task<bool> ExistsAsync(string database, CancellationToken cancellation) =>
        (await QueryAsync(null, $"select 1 from pg_database where datname = {Text(database)};", cancellation)).Length
        > 0;

    private async Task<StreamingProgram> RunAsync(
        string[] command,
        string? database,
        CancellationToken cancellation,
        string? serverOptions = null
    )
    {
        var user = Options.User ?? await FindVariableAsync(["POSTGRES_USER"], cancellation) ?? "postgres";
        var key = SHA256.HashData(Encoding.UTF8.GetBytes($"restrict {Options.KeySeed} {database}"));
        (string, string?)[] variables =
        [
            ("PGHOST", Options.Host),
            ("PGPORT", Options.Port?.ToString(CultureInfo.InvariantCulture)),
            ("PGUSER", user),
            ("PGPASSWORD", password ?? await FindVariableAsync(["POSTGRES_PASSWORD"], cancellation)),
            ("PGDATABASE", database ?? Maintenance),
            ("PGCLIENTENCODING", command[0] == "psql" ? "UTF8" : null),
            ("PGOPTIONS", serverOptions),
            ("KEY", Convert.ToHexString(key)),
        ];
        return await StartAsync(command, variables, Options.Account, cancellation);
    }
}
