using System.Diagnostics;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.Integration.Sftp;
using Holdfast.TestKit;

namespace Holdfast.Integration.Databases;

/// <summary>Databases on servers without Holdfast are copied while applications work in them: every copy is one whole state that existed.</summary>
[Trait("lane", "slow")]
[Trait("row", "C2")]
public sealed class RemoteDatabaseTests : IAsyncDisposable
{
    private const string Name = "a 'b' \"$(touch ran)\" %41\n";
    private readonly SshServer _server = new();
    private readonly TempDirectory _directory = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("wal")]
    [InlineData("delete", Traits = ["lane", "long"])]
    public async Task Every_copy_of_a_database_under_writers_is_a_state_that_existed(string mode)
    {
        await _server.StartAsync();
        using var lab = await LabAsync("direct");
        using var bank = Bank.Make(Path.Combine(_server.Root, "bank.db"), mode).Work(1);
        var seen = new List<int>();

        for (var run = 0; run < 2; run++)
        {
            (await lab.RunAsync("run")).Ended(0);
            var (number, said) = Bank.Check(lab.Copy("bank.db"));
            Assert.True(number is not null, $"run {run}: {said}");
            seen.Add(number.Value);
        }

        var sender = new DatabaseSender(OverSsh, DatabaseLimits.Default, TimeProvider.System);
        for (var copy = 0; copy < 8; copy++) seen.Add(await CopyAsync(sender, Encoding.UTF8.GetBytes(Path.Combine(_server.Root, "bank.db"))));

        Assert.Equal(seen.Order(), seen);
        Assert.True(seen[^1] > seen[0], $"no transfer was made between the first run and the last: {string.Join(", ", seen)}");
        Assert.Equal([lab.Copy("bank.db")], Directory.GetFiles(lab.Copy("")));
        bank.Stop();
        // As it is when the log was written after the last checkpoint. One that was written just now is read again.
        Shell.Run("cd \"$1\"; touch -d '1 minute ago' bank.db; touch -c -d '30 seconds ago' bank.db-wal", _server.Root);
        var last = (await lab.RunAsync("run")).Ended(0).Output;
        var files = Shell.Run("stat -c '%n %s %y' \"$1\"/*", _server.Root);
        var next = (await lab.RunAsync("run")).Ended(0).Output;
        Assert.True(next.Contains("nothing to do", StringComparison.Ordinal), $"{last}{files}{next}");
    }

    [Fact]
    public async Task A_large_database_with_a_journal_is_copied_although_writers_interrupt_that()
    {
        await _server.StartAsync();
        using var lab = await LabAsync("direct");
        var path = Path.Combine(_server.Root, "bank.db");
        using var bank = Bank.Make(path, "delete");
        Shell.Run("sqlite3 \"$1\" 'CREATE TABLE ballast AS SELECT zeroblob(40000000)'", path);
        bank.Work(1);

        (await lab.RunAsync("run")).Ended(0);

        var (number, said) = Bank.Check(lab.Copy("bank.db"));
        Assert.True(number is not null, said);
    }

    [Fact]
    public async Task Where_no_commands_may_be_run_a_database_in_use_is_left_out_and_others_are_copied()
    {
        await _server.StartAsync();
        using var lab = await LabAsync("caged");
        using var quiet = Bank.Make(Path.Combine(_server.Root, "quiet.db"), "wal");
        using var bank = Bank.Make(Path.Combine(_server.Root, "bank.db"), "wal").Work(1);

        (await lab.RunAsync("run")).Ended(1);

        Assert.Contains("database in use, not copied because its files would not match: the account on the server cannot run commands", (await lab.RunAsync("findings", "--json")).Output, StringComparison.Ordinal);
        Assert.Equal(["quiet.db"], Directory.GetFiles(lab.Copy("")).Select(Path.GetFileName));
        Assert.Equal((0, "0"), Bank.Check(lab.Copy("quiet.db")));
    }

    [Theory]
    [InlineData("wal", true)]
    [InlineData("delete", true)]
    [InlineData("wal", false)]
    [InlineData("delete", false)]
    public async Task Any_name_is_read_with_Python_or_SQLite_and_nothing_is_left_on_the_server(string mode, bool hasPython)
    {
        var place = _directory.Make("data");
        var path = Path.Combine(place, Name);
        using var bank = Bank.Make(path, mode);
        var before = Directory.GetFileSystemEntries(place);
        await CopyAsync(path, hasPython);
        Assert.Equal(before, Directory.GetFileSystemEntries(place));
        // Names are bytes.
        Shell.Run("cp \"$1\" \"$2/$(printf 'f\\374r')\"", path, place);
        await CopyAsync([.. Encoding.UTF8.GetBytes(place), .. "/f"u8, 0xFC, (byte)'r'], hasPython);

        bank.Work(1);
        for (var i = 0; i < 3; i++) await CopyAsync(path, hasPython);

        bank.Stop();
        Assert.False(File.Exists(Path.Combine(_directory.Path, "ran")) || File.Exists("ran"), "a name was run");
    }

    [Theory]
    [InlineData("python3")]
    [InlineData("sqlite3")]
    public async Task One_login_serves_many_copies_and_holds_no_database_between_them(string program)
    {
        var path = Path.Combine(_directory.Make("data"), Name);
        using var bank = Bank.Make(path, "wal").Work(1);
        await using var kept = new SshConnections(new TestTime());
        var (start, shells, name) = (Start([program]), new List<SftpTransport>(), Encoding.UTF8.GetBytes(path));
        var sender = new DatabaseSender(command =>
        {
            shells.Add(start(command));
            return shells[^1];
        }, DatabaseLimits.Default, TimeProvider.System, new SshAccount(kept, "server"));

        await CopyAsync(sender, name);
        Assert.Equal(CaptureFault.Changed, (await Assert.ThrowsAsync<CaptureException>(() => CopyAsync(sender, [.. name, .. "-gone"u8]))).Fault);
        for (var i = 0; i < 5; i++) await CopyAsync(sender, name);
        Assert.Single(shells);

        // What the program still sends must not become part of the next copy.
        await Assert.ThrowsAsync<OperationCanceledException>(() => sender.SendAsync(name, _ => throw new OperationCanceledException(), Cancellation));
        await CopyAsync(sender, name);
        Assert.Equal(2, shells.Count);

        bank.Stop();
        await Eventually.PollAsync(() => Task.FromResult(Holders(path)), holders => holders == 0, holders => $"{holders} processes to close the database");
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("wal")]
    public async Task A_change_that_its_application_did_not_live_to_finish_is_in_no_copy(string mode)
    {
        var path = Path.Combine(_directory.Make("data"), "bank.db");
        using var bank = Bank.Make(path, mode);
        bank.Cut();
        Assert.Equal(0, await CopyAsync(path, hasPython: true));
    }

    [Theory]
    [InlineData("python3")]
    [InlineData("sqlite3")]
    public async Task After_a_power_cut_a_copy_has_what_SQLite_recovers_and_the_files_stay_as_they_are(string program)
    {
        var place = _directory.Make("data");
        var expected = Bank.CutPower(place);
        var before = Bank.Files(place);
        await using var kept = new SshConnections(new TestTime());
        var sender = new DatabaseSender(Start([program]), DatabaseLimits.Default, TimeProvider.System, new SshAccount(kept, "server"));

        foreach (var (name, last) in expected)
            Assert.Equal((name, last), (name, await CopyAsync(sender, Encoding.UTF8.GetBytes(Path.Combine(place, name)))));

        Assert.Equal(before, Bank.Files(place));
    }

    [Theory]
    [InlineData("wal", true)]
    [InlineData("delete", true)]
    [InlineData("wal", false)]
    [InlineData("delete", false)]
    public async Task A_database_that_its_application_keeps_locked_is_copied_up_to_its_last_commit(string mode, bool hasPython)
    {
        var path = Path.Combine(_directory.Make("data"), Name);
        using var bank = Bank.Make(path, mode).Lock(mode, "commit", "commit", "begin");
        Assert.Equal(2, await CopyAsync(path, hasPython));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("wal")]
    public async Task A_database_with_several_names_is_copied_while_nobody_uses_it(string mode)
    {
        var place = _directory.Make("data");
        var (path, other) = (Path.Combine(place, "bank.db"), Path.Combine(place, "other.db"));
        using var bank = Bank.Make(path, mode);
        Shell.Run("ln \"$1\" \"$2\"", path, other);
        Assert.Equal(0, await CopyAsync(path, hasPython: true));
        Assert.Equal(File.ReadAllBytes(path), File.ReadAllBytes(Path.Combine(_directory.Path, "copy.db")));

        // A transaction is open, under the name that is not asked for.
        using var user = Process.Start(new ProcessStartInfo("/usr/bin/python3", ["-c", "import sqlite3, sys; c = sqlite3.connect(sys.argv[1]); c.execute('BEGIN IMMEDIATE'); print(1, flush=True); sys.stdin.read()", path]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("1", await user.StandardOutput.ReadLineAsync(Cancellation));

        var refused = await Assert.ThrowsAsync<CaptureException>(() => CopyAsync(other, hasPython: true));

        Assert.Equal((CaptureFault.Refused, "has several hard links, so it is unclear which name its journal belongs to"), (refused.Fault, refused.Message));
        user.StandardInput.Close();
        await user.WaitForExitAsync(Cancellation);
    }

    [Fact]
    public async Task A_database_may_have_a_name_that_is_too_long_for_a_log()
    {
        var path = Path.Combine(_directory.Make("data"), "bank.db");
        using var bank = Bank.Make(path, "delete");
        var longer = Path.Combine(_directory.Path, "data", new string('n', 255));
        File.Move(path, longer);
        Assert.Equal(0, await CopyAsync(longer, hasPython: true));
    }

    [Fact]
    public async Task Python_files_and_variables_of_the_account_have_no_effect()
    {
        var (home, ran) = (_directory.Make("home"), Path.Combine(_directory.Path, "ran"));
        foreach (var module in new[] { "random", "sqlite3", "sitecustomize" })
            await File.WriteAllTextAsync(Path.Combine(home, $"{module}.py"), $"open('{ran}', 'w')", Cancellation);
        var path = Path.Combine(_directory.Make("data"), "bank.db");
        using var bank = Bank.Make(path, "delete");
        var start = Start(["python3"]);
        var sender = new DatabaseSender(
            command => start($"cd '{home}'; export HOME=$PWD PYTHONPATH=$PWD PYTHONINSPECT=1; {command}"),
            DatabaseLimits.Default,
            TimeProvider.System);

        Assert.Equal(0, await CopyAsync(sender, Encoding.UTF8.GetBytes(path)));
        Assert.False(File.Exists(ran));
    }

    [Fact]
    public async Task Without_Python_a_copy_that_takes_too_long_is_ended()
    {
        var path = Path.Combine(_directory.Make("data"), "bank.db");
        using var bank = Bank.Make(path, "delete");
        var start = Start([]);
        Shell.Run("printf '#!/bin/sh\\nexec sleep 600\\n' >\"$1/bin-/sqlite3\"; chmod +x \"$1/bin-/sqlite3\"", _directory.Path);
        var sender = new DatabaseSender(start, DatabaseLimits.Default with { Longest = TimeSpan.FromSeconds(1) }, TimeProvider.System);

        var failure = await Assert.ThrowsAsync<CaptureException>(() => CopyAsync(sender, Encoding.UTF8.GetBytes(path)));

        Assert.Equal((CaptureFault.Busy, "copying it took longer than 1 s"), (failure.Fault, failure.Message));
    }

    [Fact]
    public async Task A_server_without_either_program_is_told()
    {
        var sender = new DatabaseSender(Start([]), DatabaseLimits.Default, TimeProvider.System);
        Assert.False(await sender.SendAsync("/any"u8.ToArray(), _ => { }, Cancellation));
        Assert.Equal("the server has neither python3 nor sqlite3", sender.Problem);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task The_log_of_another_user_is_read_and_keeps_its_owner(bool hasPython, bool isClosed)
    {
        var path = Path.Combine(_directory.Path, "bank.db");
        using var bank = Bank.Make(path, "wal");
        const string Crash = """
            cd "$1"; cp bank.db old
            sqlite3 bank.db 'create table later (a)' '.shell cp bank.db-wal log; cp bank.db-shm shared'
            mv old bank.db; mv log bank.db-wal; mv shared bank.db-shm; chown 5002:5002 bank.db-*
            """;
        Shell.Run(Crash, _directory.Path);
        if (isClosed) Shell.Run(Bank.Share, _directory.Path);

        await CopyAsync(path, hasPython);

        Assert.Equal("5002\n5002\n", Shell.Run("stat -c %u \"$1\"-*", path));
        Assert.Contains("later", Shell.Run("sqlite3 \"file:$1/copy.db?immutable=1\" .tables", _directory.Path), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dead_connection_leaves_no_transaction_open()
    {
        await _server.StartAsync();
        var path = Path.Combine(_server.Root, "bank.db");
        using var bank = Bank.Make(path, "wal").Work(1);
        Shell.Run("sqlite3 \"$1\" '.timeout 20000' 'CREATE TABLE large AS SELECT zeroblob(60000000) AS content'", path);
        var limits = new DatabaseLimits(TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(2), 100L << 30);
        var sender = new DatabaseSender(OverSsh, limits, TimeProvider.System);
        using var dead = new ManualResetEventSlim();
        var (begun, writers) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), Holders(path));

        // The connection stands, and nobody reads from it any more.
        var sending = Task.Run(() => sender.SendAsync(Encoding.UTF8.GetBytes(path), _ =>
        {
            begun.TrySetResult();
            dead.Wait(Cancellation);
        }, Cancellation), Cancellation);
        await await Task.WhenAny(begun.Task, sending);
        Assert.True(Holders(path) > writers, "nobody held the database");
        await Eventually.SoonAsync(Task.Run(() => SpinWait.SpinUntil(() => Holders(path) == writers), Cancellation), "the program on the server to end");

        dead.Set();
        Assert.Equal(CaptureFault.Busy, (await Assert.ThrowsAsync<CaptureException>(() => sending)).Fault);
    }

    private async Task<CliFixture> LabAsync(string host)
    {
        var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, $$"""
            stores:
              far: { kind: sftp, host: {{host}}, path: {{_server.Root}}, ssh-config: {{_server.ConfigFile}} }
              copy: { kind: local, path: copy }
            jobs:
              fetch: { kind: copy, from: far, to: copy, max-overwrite: none }
            """, Cancellation);
        return lab;
    }

    private Task<int> CopyAsync(string path, bool hasPython) => CopyAsync(Encoding.UTF8.GetBytes(path), hasPython);

    private Task<int> CopyAsync(byte[] path, bool hasPython) => CopyAsync(new DatabaseSender(Start([hasPython ? "python3" : "sqlite3"]), DatabaseLimits.Default, TimeProvider.System), path);

    // The number of the last transfer.
    private async Task<int> CopyAsync(DatabaseSender sender, byte[] path)
    {
        var copy = Path.Combine(_directory.Path, "copy.db");
        await using (var file = File.Create(copy))
        {
            Assert.True(await sender.SendAsync(path, piece => file.Write(piece.Span), Cancellation), sender.Problem);
        }
        var (last, said) = Bank.Check(copy);
        Assert.True(last is not null, said);
        return last.Value;
    }

    private SftpTransport OverSsh(string command) =>
        SshCommand.Start("ssh", SshCommand.Arguments(new SftpStoreOptions { Host = "direct", Path = _server.Root, ConfigFile = _server.ConfigFile }, null, command), TimeProvider.System);

    // A shell that finds these programs, besides those that every system has.
    private Func<string, SftpTransport> Start(string[] programs)
    {
        var path = _directory.Make($"bin-{string.Join('-', programs)}");
        foreach (var program in programs.Concat(["cat", "ls", "mkdir", "od", "rm", "sleep", "tr", "wc"]))
            if (!File.Exists(Path.Combine(path, program))) File.CreateSymbolicLink(Path.Combine(path, program), $"/usr/bin/{program}");
        return command => ProcessTransport.Start("/usr/bin/env", ["-i", $"PATH={path}", "/bin/sh", "-c", command], "", TimeProvider.System);
    }

    private static int Holders(string path) => Shell.Try("find /proc/[0-9]*/fd -lname \"$1\" 2>/dev/null | cut -d/ -f3 | sort -u | wc -l", path).Output.Trim() is { Length: > 0 } count ? int.Parse(count, System.Globalization.CultureInfo.InvariantCulture) : 0;
}
