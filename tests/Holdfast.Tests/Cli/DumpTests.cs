using System.Diagnostics;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Backs up what programs print. Database servers are started by each test, on sockets of its own.</summary>
public sealed class DumpTests : IDisposable
{
    private const string Odd = "-a b'c\"/d=e";
    private const string Repository = ", format: restic, password: \"file:password\"";
    private readonly TempDirectory _directory = new();
    private string _stop = "";

    public DumpTests()
    {
        File.WriteAllText(Place("password"), "secret");
        File.SetUnixFileMode(Place("password"), UnixFileMode.UserRead);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        Shell(_stop);
        _directory.Dispose();
    }

    [Theory]
    [InlineData("seq 1 900; kill -9 $$", "signal 9")]
    [InlineData("seq 1 900; exit 3", "exit code 3")]
    [InlineData("seq 1 900; echo broken >&2", "broken")]
    [InlineData("echo 'ERROR: no connection'", "no connection")]
    [InlineData("seq 1 3", "shrank")]
    [InlineData("sqlite3 '' 'create table t (a)' .dump | sed 's/^COMMIT;/ROLLBACK;/'; seq 900", "'COMMIT;' is missing")]
    [InlineData("echo '-- PostgreSQL database dump'; seq 1 900", "dump complete' is missing")]
    [InlineData("true", "printed nothing")]
    public async Task A_bad_dump_does_not_replace_a_good_one(string script, string cause)
    {
        Configure($"kind: command, command: [/bin/sh, {Place("dump")}], file: out");
        File.WriteAllText(Place("dump"), "seq 1 1000");
        await RunAsync(true, "run", "j");
        File.WriteAllText(Place("dump"), script);

        var told = await RunAsync(false, "run", "j") + await RunAsync(null, "findings");

        Assert.Contains(cause, told, StringComparison.Ordinal);
        Assert.Equal(1000, File.ReadAllLines(Place("disk/out")).Length);
    }

    [Fact]
    public async Task A_dump_with_nothing_but_its_definitions_left_is_a_warning()
    {
        Configure($"kind: command, command: [/bin/cat, {Place("dump")}], file: out.sql, max-shrink: 100");
        File.WriteAllText(Place("dump"), new string('x', 200_000));
        await RunAsync(true, "run", "j");
        File.WriteAllText(Place("dump"), new string('x', 5_000));

        await RunAsync(true, "run", "j");

        Assert.Contains("it had 200 kB", await RunAsync(null, "findings"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_complete_dump_of_sqlite3_needs_no_setting()
    {
        Configure("kind: command, command: [/usr/bin/sqlite3, ':memory:', 'create table t (a)', .dump], file: out");

        await RunAsync(true, "run", "j");

        Assert.Contains("CREATE TABLE t", File.ReadAllText(Place("disk/out")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_changed_dump_makes_a_version()
    {
        Configure($"kind: command, command: [/bin/cat, {Place("dump")}], file: out");
        foreach (var content in new[] { "one", "one", "two", "two" })
        {
            File.WriteAllText(Place("dump"), content);
            await RunAsync(true, "run", "j");
            Assert.Equal(content, File.ReadAllText(Place("disk/out")));
        }

        Assert.Equal(2, BackupFixture.Rows(await RunAsync(true, "snapshots", "disk", "--json")).Length);
        await RunAsync(true, "verify", "--read");
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task PostgreSQL_is_dumped_drilled_and_loaded()
    {
        var server = StartPostgres();
        string Sql(string database, string sql) => Psql(server, database, sql);
        var quoted = $"\"{Odd.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        Sql("postgres", "create role ada");
        Sql("postgres", $"create database {quoted} owner ada");
        Sql(Odd, "create table \"t x\" as select E'\\\\.\\n' v from generate_series(1, 70)");
        Sql("postgres", $"alter database {quoted} set default_transaction_read_only = on");
        Configure($"kind: postgres, host: {server}");

        await CheckAsync(
            () => Sql(Odd, "select count(*) from \"t x\""),
            () =>
            {
                Sql("postgres", $"drop database {quoted}");
                Sql("postgres", "drop role ada");
            }
        );

        Configure($"kind: postgres, host: {server}", "joined", "[db, other]");
        await RunAsync(true, "run", "j");
        // Four files are restored, and three of them are loaded.
        Assert.Contains("7 verified", await RunAsync(true, "run", "drill"), StringComparison.Ordinal);
        Assert.Contains(
            "70 rows",
            await RunAsync(true, "restore", "joined:db", "--to", "db", "--force"),
            StringComparison.Ordinal
        );

        Sql("postgres", "create database latin encoding 'LATIN1' locale 'C' template template0");
        Sql("latin", "create table U&\"t\\00e9\" as select 1");
        Sql("postgres", "create database closed allow_connections false");
        await RunAsync(null, "run", "j");
        Assert.Contains("db/closed.sql", await RunAsync(null, "findings"), StringComparison.Ordinal);
        var said = await RunAsync(false, "restore", "--backup", Place("joined"), "--to", "db", "--force");
        Assert.Contains("Loaded database 'latin'", said, StringComparison.Ordinal);
        Assert.Contains("dumps may be missing or older", said, StringComparison.Ordinal);

        Configure($"kind: postgres, host: {server}");
        await RunAsync(null, "run", "j");
        foreach (var name in new[] { quoted, "latin", "closed" })
            Sql("postgres", $"drop database {name}");
        Assert.Contains("the source is empty", await RunAsync(false, "run", "j"), StringComparison.Ordinal);

        Configure($"kind: local, path: {server}", "files");
        Assert.Contains(
            "running PostgreSQL",
            await RunAsync(null, "run", "j") + await RunAsync(null, "findings"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task MariaDB_is_dumped_drilled_and_loaded()
    {
        var server = StartMariaDb();
        string Sql(string sql) => MariaDb(server, sql);
        Sql(
            $"create database `{Odd}`; use `{Odd}`; create table `t x` as select '(a)\\'/' v from seq_1_to_70; create user ada@localhost; grant select on `t x` to ada@localhost"
        );
        Configure($"kind: mysql, host: {server}/socket");

        await CheckAsync(
            () => Sql($"select count(*) from `{Odd}`.`t x`"),
            () => Sql($"drop database `{Odd}`; drop user ada@localhost")
        );

        Assert.Contains("t x", Sql("show grants for ada@localhost"), StringComparison.Ordinal);

        Sql(
            "create database a; create database b; create table b.t (x longblob, f float) with system versioning; "
                + "insert into b.t values (repeat('x', 9000000), 1); create view a.v as select x from b.t; "
                + "grant select on b.* to ada@localhost"
        );
        Configure($"kind: mysql, host: {server}/socket", "second");
        await RunAsync(true, "run", "j");
        await RunAsync(true, "run", "drill");
        Sql("drop database a; drop database b; revoke select on b.* from ada@localhost");
        var limit = Sql("select @@global.max_allowed_packet");

        await RunAsync(true, "restore", "second:", "--to", "db", "--force");

        Assert.Equal("9000000", Sql("select length(x) from a.v"));
        Assert.Equal(limit, Sql("select @@global.max_allowed_packet"));
        Assert.Contains("`b`.*", Sql("show grants for ada@localhost"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Settings_of_all_roles_and_the_privileges_of_the_template_come_back()
    {
        const string Saved =
            "select setconfig, (select datacl from pg_database where datname = 'template1') from pg_db_role_setting";
        var server = StartPostgres();
        Psql(server, "postgres", "create database shop");
        Psql(server, "shop", "create table t as select 1");
        Psql(server, "postgres", "alter role all set search_path = \"$user\", \"a, b\", public");
        Psql(server, "postgres", "alter role all set app.motto = 'it''s = fine'");
        Psql(server, "postgres", "revoke connect on database template1 from public");
        var truth = Psql(server, "postgres", Saved);
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "alter role all reset all; grant connect on database template1 to public");

        await RunAsync(true, "restore", "disk:", "--to", "db", "--force");

        Assert.Equal(truth, Psql(server, "postgres", Saved));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task The_configuration_of_PostgreSQL_is_saved_and_a_load_names_what_the_server_lacks()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create table t as select 1");
        Psql(server, "postgres", "alter system set work_mem = '7777kB'");
        File.AppendAllBytes(
            Psql(server, "postgres", "show hba_file").Trim(),
            [.. "host all ada ::1/128 md5 # caf"u8, 0xe9, .. "\r\n"u8]
        );
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "alter system reset all");

        var told = await RunAsync(true, "restore", "disk:", "--to", "db", "--force");

        var saved = File.ReadAllLines(Place("disk/_roles.sql"));
        Assert.Contains("-- setting postgresql.auto.conf: work_mem = '7777kB'", saved);
        Assert.Contains(@"-- setting pg_hba.conf: host all ada ::1/128 md5 # caf\351", saved);
        Assert.Contains("db lacks 1 line of the former server's configuration", told, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_database_comes_back_whatever_its_default_role_and_encoding_are()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create role ann");
        Psql(server, "postgres", "create database app owner ann encoding 'LATIN1' locale 'C' template template0");
        Psql(server, "app", "create extension pg_stat_statements; create table U&\"gr\\00C3\\00B6\" as select 7 x");
        Psql(server, "postgres", "alter database app set role = ann");
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "drop database app");

        await RunAsync(true, "restore", "disk:app.sql", "--to", "db");

        Assert.Equal("7", Psql(server, "app", "set role none; select x from U&\"gr\\00C3\\00B6\"").Trim());
    }

    [Theory]
    [InlineData("create subscription s connection 'host=/none' publication p with (connect = false)", "subscriptions")]
    [InlineData(
        "create extension postgres_fdw; create server f foreign data wrapper postgres_fdw; create user mapping for postgres server f options (user 'u')",
        "user mappings"
    )]
    [Trait("lane", "slow")]
    public async Task What_only_a_superuser_can_dump_makes_a_dump_incomplete(string sql, string named)
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create table t as select 1; create role ada login in role pg_read_all_data");
        Psql(server, "postgres", sql);
        Configure($"kind: postgres, host: {server}, user: ada");

        var told = await RunAsync(false, "run", "j") + await RunAsync(null, "findings", "--json");

        Assert.Contains(named, told, StringComparison.Ordinal);
        Assert.True(File.Exists(Place("disk/_incomplete.postgres.sql")));
        told = await RunAsync(false, "run", "drill") + await RunAsync(null, "findings");
        Assert.Contains("loads, but is incomplete", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("create database a; create table a.t (other int); create view a.first as select 1 x")]
    [InlineData(
        "create database a; create table a.t (other int); create database b; create view b.second as select 1 x"
    )]
    [Trait("lane", "slow")]
    public async Task Views_get_their_definers_and_each_other_and_grants_their_columns(string present)
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            create database a; create database b; use a; create table t as select 21 x;
            create user w@localhost; grant all on a.* to w@localhost; create user r@localhost;
            create definer = w@localhost function twice(x int) returns int deterministic return x * 2;
            create definer = w@localhost view first as select twice(x) x from t;
            create view b.second as select x from a.first; create view a.third as select x from b.second;
            create table gone (x int); grant select (x) on gone to r@localhost; drop table gone;
            grant select (x) on t to r@localhost;
            """
        );
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(server, $"drop database a; drop database b; drop user w@localhost, r@localhost; {present}");

        await RunAsync(true, "restore", "disk:", "--to", "db", "--force");

        Assert.Equal("42", MariaDb(server, "select x from a.third"));
        Assert.Contains("ON `a`.`t`", MariaDb(server, "show grants for r@localhost"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_load_needs_the_engines_of_its_tables_and_what_it_leaves_half_is_not_saved()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            install soname 'ha_archive'; create database a; create table a.log (x int) engine = archive;
            create database b; create table b.orders (id int primary key);
            create table a.items (id int, foreign key (id) references b.orders (id)); create user app@localhost;
            create table b.unchecked (x int check (x > 0)); set check_constraint_checks = 0; insert into b.unchecked values (0);
            """
        );
        Shell("mkdir -m 700 \"$1/data/lost+found\"", server);
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(server, "drop database a; uninstall soname 'ha_archive'");
        MariaDb(server, "alter user app@localhost identified by 'other'; create user stranger@localhost");

        var alone = await RunAsync(false, "restore", "disk:a.sql", "--to", "db");
        var saved = File.ReadAllText(Place("disk/a.sql"));
        var half = await RunAsync(false, "run", "j");
        Assert.Equal(saved, File.ReadAllText(Place("disk/a.sql")));
        var told = await RunAsync(true, "restore", "disk:", "--at", "1", "--to", "db", "--force");
        await RunAsync(true, "run", "j");

        Assert.Contains("a load of this database is running, or did not end", half, StringComparison.Ordinal);
        Assert.Contains(
            "keep their passwords and privileges: 'app'@'localhost', 'stranger'@'localhost'.",
            told,
            StringComparison.Ordinal
        );
        Assert.Contains("ARCHIVE", alone, StringComparison.Ordinal);
        Assert.Contains("ENGINE=ARCHIVE", MariaDb(server, "show create table a.log"), StringComparison.Ordinal);
        Assert.Contains("linked-databases", await RunAsync(null, "findings", "--json"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_setting_of_a_role_that_the_server_refuses_costs_no_database()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create role ann; alter role ann set work_mem = '9MB'; create role zoe");
        Psql(server, "postgres", "create table t as select 7 x; alter table t owner to zoe");
        Psql(server, "postgres", "update pg_db_role_setting set setconfig = '{work_mem=plenty}'");
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "drop table t; drop role ann, zoe");

        var told = await RunAsync(false, "restore", "disk:", "--to", "db");

        Assert.Contains("plenty", told, StringComparison.Ordinal);
        Assert.Equal("7", Psql(server, "postgres", "set role zoe; select x from t").Trim());
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_database_with_a_subscription_is_not_replaced()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create table t as select 1 x");
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "update t set x = 2");
        Psql(server, "postgres", "create subscription s connection 'host=/none' publication p with (connect = false)");

        var told = await RunAsync(false, "restore", "disk:postgres.sql", "--to", "db", "--force");

        Assert.Contains("it is unchanged, because it has the subscription s", told, StringComparison.Ordinal);
        Assert.Equal("2", Psql(server, "postgres", "select x from t").Trim());
        await RunAsync(true, "run", "j");
    }

    [Theory]
    [InlineData("null", true)]
    [InlineData("'newer'", false)]
    [Trait("lane", "slow")]
    public async Task The_first_superuser_gets_its_password_back_unless_it_has_one(string password, bool isBack)
    {
        const string Hash = "select rolpassword from pg_authid where rolname = 'postgres'";
        var server = StartPostgres();
        Psql(server, "postgres", "create table t as select 1; alter role postgres password 'saved'");
        var saved = Psql(server, "postgres", Hash);
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", $"alter role postgres password {password}");
        var newer = Psql(server, "postgres", Hash);

        await RunAsync(true, "restore", "disk:", "--to", "db", "--force");

        Assert.Equal(isBack ? saved : newer, Psql(server, "postgres", Hash));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task What_PostgreSQL_withholds_fails_the_job_and_replaces_no_dump()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create table t as select 1; create role ada login password 'secret'");
        Psql(server, "postgres", "create database shop");
        Psql(server, "template1", "create table seed as select 7");
        Configure($"kind: postgres, host: {server}, user: ada");
        Psql(server, "postgres", "grant pg_read_all_data to ada");
        await RunAsync(true, "run", "j");
        var shop = File.ReadAllText(Place("disk/shop.sql"));
        Psql(server, "postgres", "revoke pg_read_all_data from ada; grant select on t to ada");
        Psql(server, "postgres", "alter database shop allow_connections false");

        Assert.Contains(
            "allows no connections",
            await RunAsync(false, "run", "j") + await RunAsync(null, "findings", "--json"),
            StringComparison.Ordinal
        );

        Assert.Equal(shop, File.ReadAllText(Place("disk/shop.sql")));
        Assert.Contains("SCRAM-SHA-256", File.ReadAllText(Place("disk/_roles.sql")), StringComparison.Ordinal);
        Assert.DoesNotContain(
            "SCRAM-SHA-256",
            File.ReadAllText(Place("disk/_incomplete._roles.sql")),
            StringComparison.Ordinal
        );
        Psql(server, "template1", "drop table seed");
        Configure($"kind: postgres, host: {server}");
        var told = await RunAsync(false, "restore", "disk:", "--to", "db", "--force");
        Assert.Contains("Loaded database 'shop'", told, StringComparison.Ordinal);
        Assert.Equal("7", Psql(server, "template1", "table seed"));
        Assert.Equal(
            "t",
            Psql(server, "postgres", "select datistemplate from pg_database where datname = 'template1'")
        );
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task The_error_value_of_an_ENUM_does_not_become_its_empty_member()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            "set sql_mode = ''; create database a; create table a.t (id int, e enum('2', '', '1')); "
                + "insert into a.t values (1, 'wrong'), (2, ''), (3, '1'), (4, '2'), (5, null);"
        );
        const string Indexes = "select group_concat(coalesce(e + 0, '-') order by id) from a.t";
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(server, "drop database a");

        await RunAsync(true, "restore", "disk:", "--to", "db");

        Assert.Equal("0,2,3,1,-", MariaDb(server, Indexes).Trim());
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Floats_history_and_all_other_values_of_MariaDB_come_back_exactly()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            create database a; use a; create sequence s;
            create table `v``al` (
                id int primary key default nextval(s), f float, r float(9, 3), d double, n decimal(30, 10), y year,
                bits bit(9), t text charset utf8mb4, l varchar(9) charset latin1, b longblob, e enum('1', 'x'),
                zero date not null default '0000-00-00', at timestamp(6) null, g point, ip inet6, u uuid, j json,
                twice double as (f * 2), hidden int invisible default 5);
            insert into `v``al` (f, r, d, n, y, bits, t, l, b, e, at, g, ip, u, j) values
                (1.2345678, 16777.215, 1e-300, 1.1, 0, 39, concat('NULL''\\/(', char(0, 9, 10, 13), x'f09f9880'), x'e4',
                    x'00ff5c27c3090a0dc35c', '1', now(6), point(1, 2), '::1', uuid(), '{"a": "\\n"}'),
                (3.4028234e38, 0, 0, 0, 2000, 0, 'NULL', '', '', 'x', null, null, null, null, null),
                (1e-45, null, null, null, null, null, null, null, repeat(x'27', 9000000), null, null, null, null, null, null);
            create table many as select seq, cast(seq / 7 as float) f, repeat('x', 90) t from seq_1_to_20000;
            create table h (id int primary key, f float) with system versioning;
            create table named (x int, since timestamp(6) as row start, until timestamp(6) as row end,
                period for system_time(since, until)) with system versioning;
            insert into h values (1, 16777215), (2, 2); update h set f = 3 where id = 1; delete from h where id = 2;
            insert into named (x) values (1); update named set x = 2;
            set statement sql_mode = 'ALLOW_INVALID_DATES' for update `v``al` set zero = '2020-02-31' where id = 1;
            create trigger once before insert on many for each row set new.seq = 0;
            """
        );
        const string All = """
            use a; checksum table `v``al`, many; select f * 1e0, zero, ip, t is null from `v``al`;
            select id, f * 1e0, row_start, row_end from h for system_time all order by 1, 3;
            select * from named for system_time all order by 1; select id from h;
            """;
        var before = MariaDb(server, All);
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        await RunAsync(true, "run", "j");
        MariaDb(server, "update a.many set f = 0; delete history from a.h");

        await RunAsync(true, "restore", "disk:", "--to", "db", "--force");

        Assert.Equal(before, MariaDb(server, All));
        Assert.Single(BackupFixture.Rows(await RunAsync(true, "snapshots", "disk", "--json")));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task An_account_of_MariaDB_that_loses_privileges_fails_the_job_and_replaces_no_dump()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            create database a; create table a.t as select 1 x; create view a.v as select x from a.t;
            create trigger a.guard before insert on a.t for each row set new.x = 0;
            create database b; create table b.t as select 2 x;
            create role reader; grant select, show view, trigger, event on *.* to reader;
            create user ada@localhost; grant reader to ada@localhost; set default role reader for ada@localhost;
            """
        );
        Configure($"kind: mysql, host: {server}/socket, user: ada");
        await RunAsync(true, "run", "j");
        MariaDb(
            server,
            "revoke reader from ada@localhost; grant select on a.* to ada@localhost; update a.t set x = 77"
        );

        await RunAsync(false, "run", "j");

        Assert.Contains("TRIGGER", await RunAsync(null, "findings"), StringComparison.Ordinal);
        Assert.Contains("guard", File.ReadAllText(Place("disk/a.sql")), StringComparison.Ordinal);
        Configure($"kind: mysql, host: {server}/socket");
        MariaDb(server, "drop database a; drop database b");
        Assert.Contains(
            "_incomplete.a.sql is newer",
            await RunAsync(false, "restore", "disk:", "--to", "db"),
            StringComparison.Ordinal
        );
        Assert.Equal("1\n2", MariaDb(server, "select x from a.v; select x from b.t"));
        await RunAsync(false, "restore", "disk:_incomplete.a.sql", "--to", "db", "--force");
        Assert.Equal("77", MariaDb(server, "select x from a.t"));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_dump_that_MariaDB_refuses_leaves_the_former_database_as_it_was()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            create database b; create table b.t (x int);
            create database a collate utf8mb4_bin; use a; create table t (x int primary key); insert into t values (1);
            create view needs as select x from b.t;
            """
        );
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(
            server,
            """
            use a; drop table b.t; insert into t values (2); create sequence s;
            create table child (id int default nextval(s), x int references t (x));
            create table b.outside (x int references a.t (x) on delete cascade);
            create function f() returns int return 5; create view v as select f() from t;
            create trigger guard before insert on child for each row set new.x = 2;
            create event e on schedule every 1 day do select 1;
            """
        );
        const string All = """
            use a; select * from v; show create database a; show create table child; show create table b.outside;
            select trigger_name from information_schema.triggers where trigger_schema = 'a';
            select event_name from information_schema.events; show databases;
            """;
        var before = MariaDb(server, All);

        Assert.Contains(
            "b.t",
            await RunAsync(false, "restore", "disk:a", "--to", "db", "--force"),
            StringComparison.Ordinal
        );

        Assert.Equal(before, MariaDb(server, All));
        MariaDb(server, "create view a.broken as select * from a.v; drop view a.v");
        await RunAsync(false, "run", "j");
        Assert.Contains("child", File.ReadAllText(Place("disk/_incomplete.a.sql")), StringComparison.Ordinal);
        MariaDb(server, "create table b.t (x int)");
        Assert.Contains(
            "Loaded database 'a'",
            await RunAsync(false, "restore", "disk:a.sql", "--to", "db", "--force"),
            StringComparison.Ordinal
        );
        Assert.Equal("needs\nt", MariaDb(server, "show tables from a; show databases like 'holdfast%'"));
        Assert.Equal(
            "0",
            MariaDb(server, "insert into b.outside values (1); delete from a.t; select count(*) from b.outside")
        );
    }

    [Fact]
    public async Task A_filter_that_leaves_no_dump_is_a_warning()
    {
        File.WriteAllText(Path.Combine(_directory.Make("www"), "index"), "text");
        Configure($"kind: local, path: {Place("www")}", from: "[db, other]", keep: ", exclude: ['o*t']");

        Assert.Contains("nothing of other is saved", await RunAsync(true, "run", "j"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_database_that_is_emptied_or_excluded_by_a_pattern_for_files_is_named()
    {
        var server = StartPostgres();
        foreach (var name in new[] { "shop", "tmpl", "test" })
        {
            Psql(server, "postgres", $"create database {name}");
            Psql(server, name, "create table t as select generate_series(1, 100000)");
        }
        Configure($"kind: postgres, host: {server}", keep: ", exclude: ['tmp*', /test.sql]");

        var first = await RunAsync(true, "run", "j");
        Psql(server, "shop", "drop table t");
        var second = await RunAsync(true, "run", "j");

        Assert.Contains("tmpl.sql: this dump is not saved", first, StringComparison.Ordinal);
        Assert.DoesNotContain("test.sql", first, StringComparison.Ordinal);
        Assert.Contains("shop.sql: it had 5", second, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_dump_of_a_server_that_fails_is_tried_again()
    {
        var server = StartPostgres();
        Psql(
            server,
            "postgres",
            "create role reader login; grant select on pg_authid to reader; create table t (i int)"
        );
        Configure($"kind: postgres, host: {server}, user: reader");
        await using var process = Open();

        var runs = await process.Services.Runner.RunAsync(
            "j",
            RunTrigger.Command,
            Scope.All,
            false,
            null,
            Cancellation
        );

        Assert.True(runs[0].MayPass);
        Assert.Equal([TreePath.From("postgres.sql")], runs[0].Failing);
    }

    [Fact]
    public async Task A_list_with_dumps_is_restored_without_them()
    {
        var file = Path.Combine(_directory.Make("www"), "index");
        File.WriteAllText(file, "text");
        Configure($"kind: local, path: {Place("www")}", from: "[db, other]");
        await RunAsync(true, "run", "j");
        File.Delete(file);

        var told = await RunAsync(true, "restore", "[db, other]:.", "--at", "last");

        Assert.Equal("text", File.ReadAllText(file));
        Assert.Contains("Use: holdfast restore disk:other --to DIRECTORY", told, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Event_triggers_and_functions_without_a_schema_do_not_stop_a_load()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create database a");
        Psql(
            server,
            "a",
            """
            create function small(i int) returns bool language sql as 'select i < 100';
            create function ok(i int) returns bool language plpgsql as 'begin return small(i); end';
            create table t (i int check (ok(i))); insert into t select generate_series(1, 70);
            create materialized view m as select count(*) from t; create table ddl (tag text);
            create function note() returns event_trigger language plpgsql as 'begin insert into public.ddl values (tg_tag); end';
            create event trigger e on ddl_command_end execute function note();
            """
        );
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "drop database a");

        await RunAsync(true, "restore", "disk:", "--to", "db");

        Assert.Equal("70|0", Psql(server, "a", "select count, (select count(*) from ddl) from m"));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task MariaDB_gets_its_plugins_servers_public_grants_and_comments_back()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            install soname 'auth_ed25519'; create database a; create table a.t (x int); create table a.dropped (x int);
            create user ed@localhost identified via ed25519 using password('z'); grant select on a.* to public;
            create user ada@localhost; grant insert on a.dropped to ada@localhost; grant update on a.t to ada@localhost;
            create table a.lost (x int); create user bo@localhost; grant select (x) on a.lost to bo@localhost;
            insert into mysql.time_zone values (1, 'N'); insert into mysql.time_zone_name values ('Far/Away', 1);
            insert into mysql.time_zone_transition values (1, 0, 0);
            insert into mysql.time_zone_transition_type values (1, 0, 3600, 0, 'FAR');
            create server far foreign data wrapper mysql options (host 'h', password 'it''s', port 1);
            execute immediate 'create procedure a.p() select /* the fee */ 12';
            insert into a.t values (1); create event a.e on schedule every 1 second do delete from a.t;
            """
        );
        const string All =
            "show grants for ed@localhost; show grants for public; select * from mysql.servers; "
            + "select * from mysql.time_zone_name natural join mysql.time_zone_transition natural join mysql.time_zone_transition_type; "
            + "select table_name, table_priv from mysql.tables_priv where user = 'ada' order by 1; "
            + "select routine_definition from information_schema.routines where routine_schema = 'a'";
        var before = MariaDb(server, $"drop table a.dropped, a.lost; {All}");
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(
            server,
            "drop database a; drop user ed@localhost, ada@localhost, bo@localhost; uninstall soname 'auth_ed25519'; drop server far; "
                + "use mysql; truncate time_zone; truncate time_zone_name; truncate time_zone_transition; truncate time_zone_transition_type; "
                + "revoke select on a.* from public; set global event_scheduler = on"
        );

        var said = await RunAsync(true, "restore", "disk:", "--to", "db");

        Assert.Contains("Loaded database 'a'", said, StringComparison.Ordinal);
        // Its grant is for a column that was dropped before the backup.
        Assert.Contains("passwords and privileges: 'bo'@'localhost'.", said, StringComparison.Ordinal);
        Assert.Equal($"ON\n{before}", MariaDb(server, $"select @@event_scheduler; {All}"));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_database_with_an_export_in_its_directory_is_replaced_with_its_own_bytes_and_collation()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            """
            create database a collate cp1251_bin; use a; create table t (w text, s varchar(9) character set sjis, e enum('x'));
            insert into t values (x'd098275c00', x'8790955c', 'x'), (null, '', null); create procedure p() do 1;
            select 1 into outfile 'export.csv'; set global sql_mode = 'PAD_CHAR_TO_FULL_LENGTH';
            """
        );
        const string All = "select hex(w), hex(s), e from a.t; show create database a; call a.p()";
        var before = MariaDb(server, All);
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(server, "delete from a.t; alter database a collate utf8mb4_bin");

        await RunAsync(true, "restore", "disk:a.sql", "--to", "db", "--force");

        Assert.Equal(before, MariaDb(server, All));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_limit_of_selected_rows_cuts_no_dump_short()
    {
        var server = StartMariaDb();
        var objects = Enumerable
            .Range(0, 3)
            .Select(i =>
                $"create table t{i} (a int, b int, c int invisible); insert into t{i} (a, b, c) select seq, 2, 3 from seq_1_to_70; "
                + $"create view v{i} as select a, b, c from t{i}; create function f{i}() returns int return 1; create user u{i}; "
                + $"create trigger g{i} before update on t0 for each row do 1; create event e{i} on schedule every 1 day do do 1;"
            );
        MariaDb(server, $"create database a; use a; {string.Concat(objects)} set global sql_select_limit = 2");
        Configure($"kind: mysql, host: {server}/socket");
        Assert.Contains("sql_select_limit hides", await RunAsync(false, "run", "j"), StringComparison.Ordinal);
        MariaDb(server, "set global sql_select_limit = 6");
        await RunAsync(true, "run", "j");
        MariaDb(server, "set global sql_select_limit = default; drop database a; drop user u0, u1, u2");

        await RunAsync(true, "restore", "disk:", "--to", "db");

        const string Counts = """
            select sum(c), a.f0() + a.f1() + a.f2() from (select * from a.v0 union all select * from a.v1 union all select * from a.v2) t;
            select count(*) from information_schema.triggers where trigger_schema = 'a';
            select count(*) from information_schema.events; select count(*) from mysql.user where user like 'u_';
            """;
        Assert.Equal("630\t3\n3\n3\n3", MariaDb(server, Counts));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Rows_are_loaded_in_spite_of_a_view_that_cannot_be_refreshed()
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create database a");
        Psql(server, "postgres", "create database b");
        Psql(server, "postgres", "create role ada login");
        Psql(
            server,
            "a",
            """
            set "only.here" = 1;
            create table t as select generate_series(1, 70);
            create function n() returns bigint language sql as 'select count(*) from public.t';
            create materialized view m as select n(), current_setting('only.here');
            """
        );
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "drop database a");

        var said = await RunAsync(false, "restore", "disk:", "--to", "db");

        Assert.Contains(
            "too many connections",
            Shell($"psql -X -h {server} -U ada -d a -c 'select 1' 2>&1 || true"),
            StringComparison.Ordinal
        );
        Assert.Contains("only superusers can connect", said, StringComparison.Ordinal);
        Assert.Equal("70", Psql(server, "a", "select n()"));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_dump_that_the_last_run_could_not_make_is_loaded_as_a_failure()
    {
        var server = StartPostgres();
        foreach (var name in new[] { "changed", "same", "closed" })
        {
            Psql(server, "postgres", $"create database {name}");
            Psql(server, name, "create table t as select 1");
        }
        Configure($"kind: postgres, host: {server}");
        await RunAsync(true, "run", "j");
        Psql(server, "changed", "insert into t values (2)");
        Psql(server, "postgres", "alter database closed allow_connections false");
        await RunAsync(false, "run", "j");

        var said = await RunAsync(false, "restore", "disk:closed", "--to", "db", "--force");

        Assert.Contains("Loaded database 'closed'", said, StringComparison.Ordinal);
        Assert.Contains("dumps may be missing or older", said, StringComparison.Ordinal);
        await RunAsync(true, "restore", "disk:same", "--to", "db", "--force");
        Directory.Delete(Place("state"), recursive: true);
        await RunAsync(true, "restore", "disk:changed", "--to", "db", "--force");
        await RunAsync(false, "restore", "disk:closed", "--to", "db", "--force");
    }

    [Theory]
    [InlineData("")]
    [InlineData(Repository)]
    [Trait("lane", "slow")]
    public async Task A_drill_loads_the_dumps_of_one_snapshot_while_a_backup_replaces_them(string format)
    {
        var server = StartPostgres();
        var gate = Path.Combine(server, "gate");
        Shell($"touch {gate}");
        Psql(server, "postgres", "create database a");
        Psql(server, "postgres", "create database b");
        // Loading the first database waits until the test closes the gate.
        Psql(
            server,
            "a",
            $"""
            create function pause() returns int language plpgsql as $$
                begin copy (select where false) to program 'cat {gate} >/dev/null'; return 1; end $$;
            create materialized view m as select public.pause();
            """
        );
        Psql(server, "b", "create table t as select 1");
        Shell($"rm {gate}; mkfifo -m 666 {gate}");
        Configure($"kind: postgres, host: {server}", format: format);
        await using var process = Open();
        await RunJobAsync(process, "j");

        var drill = RunJobAsync(process, "drill");
        var opening = Task.Run(() => new FileStream(gate, FileMode.Open, FileAccess.Write), Cancellation);
        Assert.Same(opening, await Task.WhenAny(opening, drill));
        await using (await opening)
        {
            Psql(server, "b", "insert into t values (2)");
            await RunJobAsync(process, "j");
        }

        await drill;
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(Repository, false)]
    [InlineData(Repository, true)]
    [Trait("lane", "slow")]
    public async Task A_run_before_the_dumps_are_loaded_hides_no_database(string format, bool hasState)
    {
        var server = StartPostgres();
        Psql(server, "postgres", "create database app");
        Psql(server, "postgres", "create database wiki");
        Psql(server, "app", "create table t as select generate_series(1, 2000) n");
        Psql(server, "wiki", "create table t as select 1");
        Configure($"kind: postgres, host: {server}", format: format);
        await RunAsync(true, "run", "j");
        Psql(server, "postgres", "drop database wiki");
        Psql(server, "app", "truncate t");
        if (!hasState)
            Directory.Delete(Place("state"), recursive: true);

        var told = await RunAsync(hasState, "run", "j");
        told += await RunAsync(!hasState, "restore", "disk:.", "--to", "db", "--force");
        if (hasState)
            await RunAsync(
                true,
                "restore",
                "disk:.",
                "--to",
                "db",
                "--force",
                "--at",
                told.Split("--at ")[^1].Split()[0]
            );
        await RunAsync(true, "run", "j");

        Assert.Contains("app.sql", told, StringComparison.Ordinal);
        Assert.Contains("wiki.sql", told, StringComparison.Ordinal);
        Assert.Equal(("2000", "1"), (Psql(server, "app", "select count(*) from t"), Psql(server, "wiki", "table t")));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("", ", keep: { daily: 1 }")]
    [InlineData(Repository, "")]
    [InlineData(Repository, ", keep: { daily: 1 }")]
    [Trait("lane", "slow")]
    public async Task A_drill_restores_its_sample_although_a_backup_replaces_it(string format, string keep)
    {
        Configure($"kind: command, command: [/bin/cat, {Place("dump")}], file: out", format: format, keep: keep);
        File.WriteAllText(Place("dump"), "first");
        Func<Task>? backup = null;
        await using var process = Open(settings =>
        {
            // The drill has drawn its sample when it opens the directory for it.
            if (
                settings.Name.EndsWith("/files", StringComparison.Ordinal)
                && Interlocked.Exchange(ref backup, null) is { } run
            )
                Task.Run(run, Cancellation).Wait(Cancellation);
            return settings;
        });
        await RunJobAsync(process, "j");
        File.WriteAllText(Place("dump"), "the second");
        backup = () => RunJobAsync(process, "j");

        await RunJobAsync(process, "drill");

        Assert.Null(backup);
    }

    [Theory]
    [InlineData("/", "var/tmp/holdfast-drill.a1B2c3/data/PG_VERSION", false)]
    [InlineData("/", "var/lib/docker/overlay2/1/diff/var/tmp/holdfast-drill.a1B2c3/log", false)]
    [InlineData("/var/tmp", "holdfast-drill.a1B2c3/log", false)]
    [InlineData("/", "var/tmp/holdfast-drill.txt", true)]
    [InlineData("/usr", "holdfast-drill.a1B2c3/log", true)]
    public void A_backup_leaves_out_scratch_servers(string source, string path, bool isSaved)
    {
        File.WriteAllText(
            Place("holdfast.yaml"),
            $$"""
            stores:
              db: { kind: postgres, container: db }
              files: { kind: local, path: {{source}} }
              disk: { kind: s3, bucket: backup }
            jobs:
              j: { kind: backup, from: files, to: disk }
            """
        );

        Assert.Equal(isSaved, LoadConfig().Jobs[0].Filters.DecideFromRoot(TreePath.From(path), false).Included);
    }

    private static async Task RunJobAsync(HoldfastProcess process, string job)
    {
        var runs = await process.Services.Runner.RunAsync(
            job,
            RunTrigger.Command,
            Scope.All,
            false,
            null,
            Cancellation
        );
        var outcomes = await process
            .Services.State.Runs.OutcomesAsync(runs[0].Id, Cancellation)
            .ToListAsync(Cancellation);
        Assert.True(
            runs[0].State == RunState.Succeeded,
            $"{job}: {runs[0].Message} {string.Join(' ', outcomes.Select(one => one.Message))}"
        );
    }

    private static string Psql(string server, string database, string sql) =>
        Shell($"PGDATABASE=\"$1\" psql -XqAt -v ON_ERROR_STOP=1 -h {server} -U postgres -c \"$2\"", database, sql);

    private static string MariaDb(string server, string sql) =>
        Shell($"mariadb --no-defaults -NB -S {server}/socket -e \"$1\"", sql);

    private static string Shell(string script, params string[] arguments)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", script, "sh", .. arguments]) { RedirectStandardOutput = true }
        )!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, script);
        return output.Trim();
    }

    private string StartPostgres()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && Directory.Exists("/usr/lib/postgresql"),
            "needs root and postgresql"
        );
        var server = _directory.Make("server");
        var tools =
            $"cd /; PATH=$PATH:$(echo /usr/lib/postgresql/*/bin | tr ' ' :); as='setpriv --reuid postgres --regid postgres --clear-groups';";
        _stop = $"{tools} $as pg_ctl -D {server}/data -m immediate stop >/dev/null";
        Shell(
            $"{tools} chmod 755 {_directory.Path}; chown postgres {server}; $as initdb -N -D {server}/data >/dev/null 2>&1 && "
                + $"$as pg_ctl -D {server}/data -w -l {server}/log -o '-k {server} -c listen_addresses= -c fsync=off' start"
        );
        return server;
    }

    private string StartMariaDb()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && File.Exists("/usr/sbin/mariadbd"),
            "needs root and mariadb-server"
        );
        var server = _directory.Make("server");
        var client = $"mariadb --no-defaults -NB -S {server}/socket";
        _stop = $"{client} -e shutdown; while [ -e {server}/pid ]; do sleep 0.1; done";
        Shell(
            $"mariadb-install-db --no-defaults --user=root --skip-test-db --datadir={server}/data >/dev/null 2>&1; "
                + $"/usr/sbin/mariadbd --no-defaults --user=root --datadir={server}/data --socket={server}/socket --pid-file={server}/pid --skip-networking >{server}/log 2>&1 & "
                + $"until {client} -e 'do 1' 2>/dev/null; do kill -0 $! || exit 1; sleep 0.1; done"
        );
        return server;
    }

    private async Task CheckAsync(Func<string> count, Action destroy)
    {
        await RunAsync(true, "run", "j");
        await RunAsync(true, "run", "j");
        Assert.Single(BackupFixture.Rows(await RunAsync(true, "snapshots", "disk", "--json")));
        await RunAsync(true, "run", "drill");
        Assert.Contains("--force", await RunAsync(false, "restore", "disk:", "--to", "db"), StringComparison.Ordinal);
        destroy();
        Assert.Contains(
            "70 rows",
            await RunAsync(true, "restore", "--backup", Place("disk"), "--to", "db"),
            StringComparison.Ordinal
        );
        var file = Odd.Replace("/", "%2F", StringComparison.Ordinal) + ".sql";
        await RunAsync(true, "restore", $"disk:{file}", "--to", "db", "--force");
        File.WriteAllText(
            Place($"disk/{file}"),
            File.ReadAllText(Place($"disk/{file}")).Replace("t x", "t y", StringComparison.Ordinal)
        );
        await RunAsync(false, "restore", $"disk:{file}", "--to", "db", "--force");
        Assert.Equal("70", count());
    }

    private string Place(string name) => Path.Combine(_directory.Path, name);

    private HoldfastConfig LoadConfig() =>
        ConfigLoader
            .Load(
                new ConfigSources
                {
                    File = Place("holdfast.yaml"),
                    StateDirectory = Place("state"),
                    Paths = new SystemPathResolver(),
                }
            )
            .Required;

    // As in the daemon, its jobs can run at the same time.
    private HoldfastProcess Open(Func<StoreSettings, StoreSettings>? adjust = null)
    {
        var time = TimeProvider.System;
        return HoldfastProcess.Open(
            LoadConfig(),
            writes: true,
            null,
            new Log(time, LogLevel.Info, new RingSink()),
            time,
            new Random(1),
            adjust: adjust
        );
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Tables_of_users_in_the_databases_of_the_server_are_named()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            "create database a; create table a.t (x int); create table sys.mine (x int); create table mysql.notes (x int)"
        );
        Configure($"kind: mysql, host: {server}/socket");

        await RunAsync(true, "run", "j");

        Assert.Contains(
            "these tables: mysql.notes, sys.mine\"",
            await RunAsync(null, "findings", "--json"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_restore_of_a_server_names_the_load_which_keeps_a_password_expired()
    {
        var server = StartMariaDb();
        MariaDb(
            server,
            "create database a; create table a.t (x int); create user ada identified by 'old' password expire"
        );
        Configure($"kind: mysql, host: {server}/socket");
        await RunAsync(true, "run", "j");
        MariaDb(server, "drop database a; drop user ada");

        var told = await RunAsync(false, "restore", "db:a.sql");
        await RunAsync(true, "restore", "disk:", "--to", "db");

        Assert.Contains("holdfast restore disk:a.sql --to db", told, StringComparison.Ordinal);
        Assert.Contains("PASSWORD EXPIRE", MariaDb(server, "show create user ada"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_doctor_asks_a_database_server()
    {
        Configure($"kind: postgres, host: {Place("absent")}");

        var told = await RunAsync(false, "doctor");

        Assert.Contains("psql", told, StringComparison.Ordinal);
    }

    private void Configure(
        string store,
        string disk = "disk",
        string from = "db",
        string format = "",
        string keep = ""
    ) =>
        File.WriteAllText(
            Place("holdfast.yaml"),
            $$"""
            stores:
              db: { {{store}} }
              other: { kind: command, command: [/bin/echo, text], file: out }
              {{disk}}: { kind: local, path: {{_directory.Make(disk)}}{{format}} }
            jobs:
              j: { kind: backup, from: {{from}}, to: {{disk}}, retries: 1{{keep}} }
              drill: { kind: restore-drill, store: {{disk}} }
            """
        );

    private async Task<string> RunAsync(bool? succeeds, params string[] arguments)
    {
        var (code, output, error) = await CommandLine.RunAsync(
            _directory.Path,
            [.. arguments, "--config", Place("holdfast.yaml"), "--state", Place("state")]
        );
        Assert.True(
            succeeds is null || succeeds == (code == 0),
            $"{string.Join(' ', arguments)}: exit code {code}\n{output}{error}"
        );
        return output + error;
    }
}
