using System.Diagnostics;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Databases;

/// <summary>Whoever owns the directory of a database puts other things beside it, or in its place: nothing elsewhere is read, made or changed.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
[Trait("row", "N6")]
public sealed class PlantedFileTests
{
    private const int Nobody = 65534;

    [Theory]
    [InlineData("ln -s \"$2\" \"$1-wal\"")]
    [InlineData("ln \"$2\" \"$1-wal\"")]
    [InlineData("ln -s \"$2\" \"$1-journal\"")]
    [InlineData("ln \"$2\" \"$1-shm\"")]
    [InlineData("mkfifo \"$1-wal\"")]
    [InlineData("mkfifo \"$1-journal\"")]
    [InlineData("mkfifo \"$1-shm\"")]
    [InlineData("mkdir \"$1-journal\"")]
    [InlineData("ln \"$1\" \"$1.second\"; chmod 600 \"$2\"; ln \"$2\" \"$1-journal\"")]
    public async Task What_is_planted_beside_a_database_in_use_is_neither_followed_nor_waited_for(string plant)
    {
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "delete");
        var secret = Path.Combine(lab.Directory, "secret");
        await File.WriteAllTextAsync(secret, "what nobody shall see", TestContext.Current.CancellationToken);
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run(plant, lab.Source("bank.db"), secret);

        var answer = await lab.RunAsync("run", "mirror");

        answer.Ended(1);
        var findings = (await lab.RunAsync("findings")).Output;
        Assert.Contains("could not be copied consistently", findings, StringComparison.Ordinal);
        // What is said of a process that was waited for in vain.
        Assert.DoesNotContain("made no progress", findings, StringComparison.Ordinal);
        Assert.False(File.Exists(lab.Copy("bank.db")));
        Assert.Equal("what nobody shall see", await File.ReadAllTextAsync(secret, TestContext.Current.CancellationToken));
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(lab.StateDirectory, "captures")));
    }

    [Fact]
    public async Task Root_reads_a_database_of_somebody_as_that_one_and_leaves_nothing_beside_it()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root reads what others own");
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "wal");
        Shell.Run("chmod 755 \"$2\"; chown -R 65534:65534 \"$1\"; chmod 700 \"$1\"; chmod 600 \"$1/bank.db\"", lab.Source(""), lab.Directory);
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run("chown 65534:65534 \"$1\"/*", lab.Source(""));
        var before = Shell.Run("cd \"$1\"; ls -ln --time-style=full-iso; sha256sum *", lab.Source(""));
        var trace = Path.Combine(lab.Directory, "trace");

        (await lab.StartAsync("strace", ["-f", "-qq", "-e", "trace=openat,setresuid", "-o", trace, CliFixture.Executable, "run", "mirror", "--config", lab.ConfigFile, "--state", lab.StateDirectory])).Ended(0);

        Assert.NotNull(Bank.Check(lab.Copy("bank.db")).Last);
        Assert.Equal(before, Shell.Run("cd \"$1\"; ls -ln --time-style=full-iso; sha256sum *", lab.Source("")));
        var calls = await File.ReadAllLinesAsync(trace, TestContext.Current.CancellationToken);
        var became = Array.FindIndex(calls, call => call.Contains($"setresuid({Nobody}, {Nobody}, {Nobody}", StringComparison.Ordinal));
        var looked = calls.Index().Where(call => call.Item.Contains("/bank.db", StringComparison.Ordinal) && call.Item.Contains("/proc/self/fd/", StringComparison.Ordinal)).ToArray();
        Assert.True(became >= 0);
        Assert.NotEmpty(looked);
        Assert.All(looked, call => Assert.True(call.Index > became, $"before the rights were given up: {call.Item}"));
        Assert.All(looked, call => Assert.DoesNotContain("O_RDWR", call.Item, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_shared_database_is_read_as_the_user_whose_log_is_closed_to_the_owner()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root reads what others own");
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "wal");
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run(Bank.Share, lab.Source(""));

        (await lab.RunAsync("run", "mirror")).Ended(0);

        Assert.Contains("held", Shell.Run("sqlite3 \"file:$1?immutable=1\" 'SELECT * FROM book'", lab.Copy("bank.db")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("600", false)]
    [InlineData("644", true)]
    public async Task Roots_database_where_anybody_may_put_things_is_read_as_nobody(string mode, bool isRead)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root has databases of root");
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "delete");
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run("chmod 1777 \"$1\"; chmod $2 \"$1/bank.db\"", lab.Source(""), mode);

        (await lab.RunAsync("run", "mirror")).Ended(isRead ? 0 : 1);

        Assert.Equal(isRead, File.Exists(lab.Copy("bank.db")));
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("chown :5100 \"$1\"*; chmod 640 \"$1\"*", true)]
    [InlineData("chown :5100 \"$1\"*; chmod 640 \"$1\"*; setfacl -m u:5101:r \"$1\"*", true)]
    [InlineData("chown :5100 \"$1\"*; chmod 640 \"$1\"*; setfacl -m u:5101:r \"$1\"", false)]
    [InlineData("chmod 400 \"$1-wal\"", false)]
    [InlineData("ln \"$1-wal\" \"$1.second\"", false)]
    public async Task Roots_private_log_in_a_shared_directory_is_copied_only_if_it_is_like_its_database(string change, bool isRead)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root has databases of root");
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "wal");
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run("chmod 1777 \"$1\"; chmod 600 \"$1\"/bank.db*", lab.Source(""));
        Shell.Run(change, lab.Source("bank.db"));

        (await lab.RunAsync("run", "mirror")).Ended(isRead ? 0 : 1);

        Assert.Equal(isRead, File.Exists(lab.Copy("bank.db")));
        if (isRead)
            Assert.Contains("held", Shell.Run("sqlite3 \"file:$1?immutable=1\" 'SELECT * FROM book'", lab.Copy("bank.db")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("wal")]
    [InlineData("delete")]
    public async Task A_database_in_use_is_saved_after_its_directory_was_copied_with_hard_links(string mode)
    {
        using var lab = new CliFixture();
        using var bank = Bank.Make(lab.Source("bank.db"), mode);
        using var holder = await HoldAsync(lab.Source("bank.db"));
        Shell.Run("cp -al \"$1\" \"$2/linked\"", lab.Source(""), lab.Directory);

        (await lab.RunAsync("run", "mirror")).Ended(0);

        Assert.Contains("held", Rows(lab.Copy("bank.db")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_that_was_left_beside_another_name_of_a_database_is_not_applied()
    {
        using var lab = new CliFixture();
        var original = Path.Combine(Directory.CreateDirectory(Path.Combine(lab.Directory, "app")).FullName, "bank.db");
        using var bank = Bank.Make(original, "wal");
        Shell.Run("sqlite3 \"$1\" '.dbconfig no_ckpt_on_close on' \"INSERT INTO book VALUES (1, 'old')\"", original);
        Shell.Run("cp -l \"$1\"* \"$2\"; sqlite3 \"$1\" VACUUM", original, lab.Source(""));

        (await lab.RunAsync("run", "mirror")).Ended(1);

        Assert.Contains("may be of another time", (await lab.RunAsync("findings")).Output, StringComparison.Ordinal);
        Assert.False(File.Exists(lab.Copy("bank.db")));
    }

    [Fact]
    public async Task Runs_fail_for_as_long_as_a_program_writes_to_a_deleted_log()
    {
        using var lab = new CliFixture(", max-overwrite: none");
        using var bank = Bank.Make(lab.Source("bank.db"), "wal");
        using var holder = await HoldAsync(lab.Source("bank.db"));
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Shell.Run("rm \"$1\"-*", lab.Source("bank.db"));

        for (var run = 0; run < 3; run++)
            (await lab.RunAsync("run", "mirror")).Ended(1);

        Assert.Contains("its log is not beside it", (await lab.RunAsync("findings")).Output, StringComparison.Ordinal);
        var restored = (await lab.RunAsync("restore", "copy:bank.db", "--to", "./back")).Ended(1);
        Assert.Contains("may lack commits", restored.Output, StringComparison.Ordinal);
        holder.StandardInput.Close();
        await holder.WaitForExitAsync(TestContext.Current.CancellationToken);
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Assert.Contains("held", Rows(lab.Copy("bank.db")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_database_is_restored_only_after_its_program_has_ended()
    {
        using var lab = new CliFixture();
        lab.Write("other", "file");
        using var bank = Bank.Make(lab.Source("bank.db"), "wal");
        using var holder = await HoldAsync(lab.Source("bank.db"));
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Shell.Run("rm \"$1\"*", lab.Source("bank.db"));

        var refused = (await lab.RunAsync("restore", "lab:bank.db")).Ended(1);

        Assert.Contains($"process {holder.Id} still has", refused.Output, StringComparison.Ordinal);
        Assert.False(File.Exists(lab.Source("bank.db")));
        holder.StandardInput.Close();
        await holder.WaitForExitAsync(TestContext.Current.CancellationToken);
        (await lab.RunAsync("restore", "lab:.")).Ended(0);
        Assert.Contains("held", Rows(lab.Source("bank.db")), StringComparison.Ordinal);
    }

    private static string Rows(string copy) => Shell.Run("sqlite3 \"file:$1?immutable=1\" 'SELECT * FROM book'", copy);

    [Fact]
    public async Task A_directory_that_is_swapped_all_the_time_never_leads_elsewhere()
    {
        using var lab = new CliFixture(", max-overwrite: none");
        var (box, elsewhere) = (lab.Source("box"), Path.Combine(lab.Directory, "elsewhere"));
        Directory.CreateDirectory(box);
        Directory.CreateDirectory(elsewhere);
        using var bank = Bank.Make(Path.Combine(box, "bank.db"), "wal").Work(1);
        using var other = Bank.Make(Path.Combine(elsewhere, "bank.db"), "wal");
        Shell.Run("sqlite3 \"$1\" \"INSERT INTO book VALUES (1, 'elsewhere'), (1000000, 'elsewhere too')\"", Path.Combine(elsewhere, "bank.db"));
        var before = Shell.Run("cd \"$1\"; ls -ln --time-style=full-iso; sha256sum *", elsewhere);
        using var swapper = Process.Start(Shell.Info("bash", ["-c", "ln -s \"$2\" \"$1.link\"; while :; do mv --exchange -T \"$1\" \"$1.link\" 2>/dev/null || { mv -T \"$1\" \"$1.away\"; mv -T \"$1.link\" \"$1\"; mv -T \"$1\" \"$1.link\"; mv -T \"$1.away\" \"$1\"; }; done", "bash", box, elsewhere]))!;
        try
        {
            for (var run = 0; run < 5; run++)
            {
                Assert.InRange((await lab.RunAsync("run", "mirror")).Code, 0, 3);
                // While the box was a link, it was carried as one, and what is then behind that name is no copy.
                if (new DirectoryInfo(lab.Copy("box")).LinkTarget is not null || !File.Exists(lab.Copy("box/bank.db"))) continue;
                var (last, said) = Bank.Check(lab.Copy("box/bank.db"));
                Assert.True(last is < 1_000_000, said);
            }
        }
        finally
        {
            swapper.Kill(entireProcessTree: true);
            await swapper.WaitForExitAsync(TestContext.Current.CancellationToken);
            bank.Stop();
        }
        Assert.Equal(before, Shell.Run("cd \"$1\"; ls -ln --time-style=full-iso; sha256sum *", elsewhere));
    }

    // Somebody is in the middle of a transaction, and has been so since this returned.
    private static async Task<Process> HoldAsync(string path)
    {
        var holder = Process.Start(Shell.Info("sqlite3", [path]))!;
        await holder.StandardInput.WriteLineAsync("PRAGMA wal_autocheckpoint = 0; INSERT INTO book SELECT coalesce(max(number), 0) + 1, 'held' FROM book; BEGIN; SELECT count(*) FROM book; SELECT 'held';");
        await holder.StandardInput.FlushAsync();
        while (await holder.StandardOutput.ReadLineAsync() is { } line && line != "held") continue;
        return holder;
    }
}
