using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Databases;

/// <summary>Applications in locking mode EXCLUSIVE never let a reader in.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
public sealed class LockedDatabaseTests : IDisposable
{
    private readonly CliFixture _lab = new();

    public void Dispose() => _lab.Dispose();

    [Fact]
    public async Task Copies_have_the_last_commit_and_the_source_stays_as_it_is()
    {
        using var logged = Lock("logged", "wal", "commit", "commit", "begin");
        using var idle = Lock("idle", "delete", "commit", "commit");
        using var begun = Lock("begun", "truncate", "commit", "commit", "begin");
        var before = Bank.Files(_lab.Source(""));

        (await _lab.RunAsync("run", "mirror")).Ended(0);

        Assert.All(["logged", "idle", "begun"], name => Assert.Equal("2", Bank.Check(_lab.Copy(name)).Output));
        Assert.Equal(before, Bank.Files(_lab.Source("")));
    }

    [Fact]
    public async Task Copies_of_databases_that_are_written_meanwhile_are_states_that_existed()
    {
        using var logged = Lock("logged", "wal", "work");
        using var journaled = Lock("journaled", "delete", "work");

        (await _lab.RunAsync("run", "mirror")).Ended(0);

        Assert.All(["logged", "journaled"], name => Assert.True(Bank.Check(_lab.Copy(name)).Last > 0));
    }

    [Fact]
    public async Task The_last_commit_is_merged()
    {
        using var logged = Lock("logged", "wal", "commit", "begin");
        using var journaled = Lock("journaled", "delete", "commit", "commit", "begin");
        const string configuration = """
            stores:
              lab: { kind: local, path: lab }
              copy: { kind: local, path: copy }
            jobs:
              merge: { kind: consolidate, from: lab, to: copy, key: book.note, into: all.db }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, configuration, TestContext.Current.CancellationToken);

        (await _lab.RunAsync("run", "merge")).Ended(0);

        Assert.Equal("2", Shell.Run("sqlite3 \"$1\" 'SELECT count(*) FROM book'", _lab.Copy("all.db")).Trim());
    }

    [Fact]
    public void A_half_written_transaction_without_a_journal_on_disk_is_not_copied()
    {
        using var bank = Bank.Make(_lab.Source("bank"), "delete").Lock("memory", "commit", "begin");
        var calls = LinuxSystemCalls.Instance;
        using var root = TreeRoot.Open(calls, System.Text.Encoding.UTF8.GetBytes(_lab.Source("")), MountRule.Skip);
        using var staging = TreeRoot.Open(calls, System.Text.Encoding.UTF8.GetBytes(_lab.Copy("")), MountRule.Skip);
        var path = TreePath.From("bank");
        using var file = root.Hold(path);
        var inode = EntryStat.Of(calls, file.Number, path, out _).Inode;
        using var site = CaptureSite.OpenAsThisUser(root, path, inode, staging.Number, isConfined: true);

        var refusal = Assert.Throws<CaptureException>(() => site.SetAside(TimeProvider.System, () => { }));

        Assert.Equal(CaptureFault.Busy, refusal.Fault);
        Assert.Empty(Directory.GetFiles(_lab.Copy("")));
    }

    private Bank Lock(string name, string mode, params string[] orders) =>
        Bank.Make(_lab.Source(name), mode).Lock(mode, orders);
}
