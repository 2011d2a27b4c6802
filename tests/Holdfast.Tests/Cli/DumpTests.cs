using System.Diagnostics;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Backs up what programs print. Database servers are started by each test, on sockets of its own.</summary>
public sealed class DumpTests : IDisposable
{
    private const string Odd = "-a b'c\"/d=e";
    private readonly TempDirectory _directory = new();
    private string _stop = "";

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
    public async Task PostgreSQL_is_dumped_drilled_and_loaded()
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
        string Sql(string database, string sql) =>
            Shell($"PGDATABASE=\"$1\" psql -XqAt -v ON_ERROR_STOP=1 -h {server} -U postgres -c \"$2\"", database, sql);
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
        Assert.Contains(
            "Loaded database 'latin'",
            await RunAsync(true, "restore", "--backup", Place("joined"), "--to", "db", "--force"),
            StringComparison.Ordinal
        );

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
        string Sql(string sql) => Shell($"{client} -e \"$1\"", sql);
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
        var findings = await RunAsync(null, "findings");
        Assert.Contains("FLOAT", findings, StringComparison.Ordinal);
        Assert.Contains("history", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("lacks", findings, StringComparison.Ordinal);
        await RunAsync(true, "run", "drill");
        Sql("drop database a; drop database b; revoke select on b.* from ada@localhost");
        var limit = Sql("select @@global.max_allowed_packet");

        await RunAsync(true, "restore", "second:", "--to", "db", "--force");

        Assert.Equal("9000000", Sql("select length(x) from a.v"));
        Assert.Equal(limit, Sql("select @@global.max_allowed_packet"));
        Assert.Contains("`b`.*", Sql("show grants for ada@localhost"), StringComparison.Ordinal);
    }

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

    private void Configure(string store, string disk = "disk", string from = "db") =>
        File.WriteAllText(
            Place("holdfast.yaml"),
            $$"""
            stores:
              db: { {{store}} }
              other: { kind: command, command: [/bin/echo, text], file: out }
              {{disk}}: { kind: local, path: {{_directory.Make(disk)}} }
            jobs:
              j: { kind: backup, from: {{from}}, to: {{disk}}, retries: 1 }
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
