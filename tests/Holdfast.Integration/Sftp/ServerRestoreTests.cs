using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Sftp;

/// <summary>Backups from and to OpenSSH's server, and the way back, by the built program.</summary>
[Trait("row", "L13")]
public sealed class ServerRestoreTests : IAsyncLifetime
{
    private readonly SshServer _server = new();
    private readonly CliFixture _lab = new();

    public async ValueTask InitializeAsync() => await _server.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _lab.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task What_inherits_an_access_control_list_on_the_server_is_named()
    {
        Configure("from: server, to: copy");
        Shell.Run(
            "cd \"$1\"; mkdir -m 750 pay; echo x > pay/list; echo y > other; setfacl -m d:u:2005:rx .",
            _server.Root
        );
        (await _lab.RunAsync("run")).Ended(0);
        Directory.Delete($"{_server.Root}/pay", recursive: true);

        var restore = (await _lab.RunAsync("restore", "server:pay")).Ended(1);

        Assert.Contains("pay: it has inherited the access control list", restore.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deltas_are_applied_although_the_markers_are_lost()
    {
        Configure("from: lab, to: server, whole-every: 1d");
        var content = string.Concat(Enumerable.Range(0, 300_000).Select(line => $"{line}\n"));
        _lab.Write("mbox", content);
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("mbox", content + "new mail");
        (await _lab.RunAsync("run")).Ended(0);
        Assert.Equal(content.Length, new FileInfo($"{_server.Root}/mbox").Length);
        Array.ForEach(Directory.GetFiles($"{_server.Root}/.holdfast", "marker*"), File.Delete);
        var backup = $"sftp://direct{_server.Root}?ssh-config={_server.ConfigFile}";

        await _lab.StartAsync(CliFixture.Executable, ["restore", "--backup", backup, "--to", $"{_lab.Directory}/back"]);

        Assert.Equal(content + "new mail", File.ReadAllText($"{_lab.Directory}/back/mbox"));
    }

    [Theory]
    [InlineData("lab")]
    [InlineData("server")]
    public async Task A_database_in_a_directory_that_only_a_further_group_can_enter_is_saved(string source)
    {
        Configure($"from: {source}, to: copy, retries: 1");
        const string Database = "pragma journal_mode = wal; create table t (a); insert into t values (7);";
        Shell.Run(
            $"""
            cd "$1"; chmod 755 . .. ; mkdir shared; cd shared
            sqlite3 games.db '{Database}' '.shell cp games.db left.db; cp games.db-wal left.db-wal'
            rm games.db; chown 2001:2001 left.db*; chown 0:3001 .; chmod 770 .
            """,
            source == "lab" ? _lab.Source("") : _server.Root
        );

        (await _lab.RunAsync("run")).Ended(0);

        var rows = await _lab.StartAsync(
            "sqlite3",
            [$"file:{_lab.Copy("shared/left.db")}?immutable=1", "select a from t"]
        );
        Assert.Equal("7", rows.Output.Trim());
    }

    private void Configure(string job) =>
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              copy: { kind: local, path: {{_lab.Copy("")}} }
              server: { kind: sftp, host: direct, path: {{_server.Root}}, ssh-config: {{_server.ConfigFile}} }
            jobs:
              backup: { kind: backup, {{job}} }
            """
        );
}
