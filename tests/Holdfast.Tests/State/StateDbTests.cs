using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Sqlite;
using System.Diagnostics;

namespace Holdfast.Tests.State;

[System.Runtime.Versioning.SupportedOSPlatform("linux")]
public sealed class StateDbTests : StateFixture
{
    [Fact]
    [Trait("row", "L12")]
    public async Task A_kill_in_the_middle_of_a_commit_leaves_the_former_state()
    {
        var (pair, run) = (await SyncPairAsync(), await RunAsync());
        await CommitAsync(run, pair, Put(Row("before")));
        var path = Path.Combine(StateDirectory, "state.db");
        using (var dying = Connection.Open(path, readOnly: false))
        {
            // So small a cache makes rows of an open transaction reach the log.
            dying.Execute("PRAGMA cache_size = 5; PRAGMA cache_spill = 5");
            using var transaction = dying.Begin();
            new BaselineWriter(dying, pair.Id, null).Apply([.. Enumerable.Range(0, 20_000).Select(i => Put(Row($"f{i}")))], Cancellation);
            Copy(StateDirectory, StateDirectory + "-killed");
        }

        Assert.True(new FileInfo(StateDirectory + "-killed/state.db-wal").Length > 1_000_000, "nothing of the transaction had reached the log");
        await using var killed = SqliteStateDb.Open(StateDirectory + "-killed");
        Assert.Empty(await killed.CheckAsync(Cancellation));
        Assert.Equal(1, (await killed.Baselines.OpenPairAsync("mirror", "uuid-1", Cancellation)).Entries);
        Assert.Equal("before", Assert.Single(await ListAsync(killed.Baselines.ReadAsync(pair, Scope.All, Cancellation))).Path.ToString());
    }

    [Fact]
    [Trait("row", "L12")]
    public async Task What_was_committed_is_there_after_a_kill()
    {
        var (pair, run) = (await SyncPairAsync(), await RunAsync());
        await CommitAsync(run, pair, Put(Row("a")), Put(Row("b")));
        Copy(StateDirectory, StateDirectory + "-killed");

        await using var killed = SqliteStateDb.Open(StateDirectory + "-killed");
        Assert.Equal(2, (await ListAsync(killed.Baselines.ReadAsync(pair, Scope.All, Cancellation))).Count);
    }

    [Fact]
    [Trait("row", "L12")]
    public async Task What_a_process_left_that_was_killed_while_it_made_the_state_is_none()
    {
        var directory = Directory.CreateDirectory(StateDirectory + "-killed").FullName;
        Assert.False(SqliteStateDb.Exists(directory));
        await System.IO.File.WriteAllBytesAsync(Path.Combine(directory, "state.db"), [], Cancellation);
        Assert.False(SqliteStateDb.Exists(directory));

        await using var made = SqliteStateDb.Open(directory);
        Assert.True(SqliteStateDb.Exists(directory));
    }

    [Fact]
    public async Task Commits_are_durable_and_the_reader_never_writes()
    {
        using var connection = Connection.Open(Path.Combine(StateDirectory, "state.db"), readOnly: true);
        Assert.Equal(["wal"], connection.Column("PRAGMA journal_mode"));
        Assert.Throws<StateException>(() => connection.Execute("DELETE FROM runs"));
        await RunAsync();
        Assert.Equal(1, connection.Scalar("SELECT count(*) FROM runs"));
    }

    [Fact]
    public async Task Files_are_for_their_owner_alone()
    {
        await RunAsync();
        Assert.Equal((UnixFileMode)Modes.O700, System.IO.File.GetUnixFileMode(StateDirectory));
        foreach (var file in Directory.GetFiles(StateDirectory)) Assert.Equal((UnixFileMode)Modes.O600, System.IO.File.GetUnixFileMode(file));
    }

    [Fact]
    public async Task A_state_can_be_read_beside_its_writer_and_not_written()
    {
        await RunAsync();
        await using var reading = SqliteStateDb.OpenForReading(StateDirectory);

        Assert.Single(await reading.Runs.ListAsync(null, 10, Cancellation));
        await Assert.ThrowsAsync<StateException>(async () => await reading.Runs.BeginAsync(Run("other"), Cancellation));
        await RunAsync("second");
        Assert.Equal(2, (await reading.Runs.ListAsync(null, 10, Cancellation)).Count);
        Assert.Contains("no state yet", Assert.Throws<StateException>(() => SqliteStateDb.OpenForReading(StateDirectory + "-none")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_tells_when_a_count_is_wrong()
    {
        var (pair, run) = (await SyncPairAsync(), await RunAsync());
        await CommitAsync(run, pair, Put(Row("a")));
        Assert.Empty(await Db.CheckAsync(Cancellation));
        using (var other = Connection.Open(Path.Combine(StateDirectory, "state.db"), readOnly: false)) other.Execute("UPDATE legs SET entries = 5");

        Assert.Equal(["job mirror counts 5 names and has 1"], await Db.CheckAsync(Cancellation));
    }

    [Fact]
    public async Task Stores_are_remembered_by_name_and_location()
    {
        var store = new KnownStore("lab", "/srv/lab", "u1", "fs1", Now.AddTicks(1));
        Assert.Empty(await Db.Stores.ListAsync(Cancellation));
        await Db.Stores.SaveAsync(store, Cancellation);
        await Db.Stores.SaveAsync(store with { Location = "/mnt/lab", Uuid = "u2" }, Cancellation);
        await Db.Stores.SaveAsync(store with { FileSystemId = "fs2" }, Cancellation);
        await ReopenAsync();

        var known = (await Db.Stores.ListAsync(Cancellation)).OrderBy(one => one.Location, StringComparer.Ordinal);
        Assert.Equal([store with { Location = "/mnt/lab", Uuid = "u2" }, store with { FileSystemId = "fs2" }], known);
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task A_store_that_another_one_may_replace_stays_known_if_it_has_a_marker()
    {
        var (first, second) = (new KnownStore("usb", "/mnt", "u1", "fs1", Now), new KnownStore("usb", "/mnt", "u2", "fs2", Now.AddDays(1)) { Label = "SECOND" });
        await Db.Stores.SaveAsync(first, Cancellation);
        await Db.Stores.SaveAsync(new KnownStore("card", "/media", "fs-3", "fs3", Now), Cancellation);
        Assert.True(await Db.Stores.ForgetAsync("usb", Cancellation));
        Assert.True(await Db.Stores.ForgetAsync("card", Cancellation));
        Assert.False(await Db.Stores.ForgetAsync("usb", Cancellation));
        Assert.Equal(first with { IsForgotten = true }, Assert.Single(await Db.Stores.ListAsync(Cancellation)));

        await Db.Stores.SaveAsync(second, Cancellation);
        await Db.Stores.SaveAsync(first with { SeenAt = Now.AddDays(2) }, Cancellation);

        Assert.Equal([first with { SeenAt = Now.AddDays(2), IsForgotten = true }, second], (await Db.Stores.ListAsync(Cancellation)).OrderBy(one => one.Uuid, StringComparer.Ordinal));
    }

    [Theory]
    [Trait("row", "C4")]
    [InlineData("vault", "/media")]
    [InlineData("vault", "/mnt")]
    [InlineData("usb", "/media")]
    public async Task All_disks_that_are_used_in_turn_follow_to_a_new_name_and_place(string name, string location)
    {
        var (first, second) = (new KnownStore("usb", "/mnt", "u1", "fs1", Now), new KnownStore("usb", "/mnt", "u2", "fs2", Now));
        await Db.Stores.SaveAsync(first, Cancellation);
        await Db.Stores.ForgetAsync("usb", Cancellation);
        await Db.Stores.SaveAsync(second, Cancellation);
        await Db.Stores.SaveAsync(new KnownStore("other", "/srv", "u3", "fs3", Now), Cancellation);

        var now = first with { Name = name, Location = location };
        await Db.Stores.SaveAsync(now, Cancellation);
        await Db.Stores.FollowAsync(new StoreFacts(name, "local", "u1", "fs1", Fidelity.Full, false, location), [name, "other"], Cancellation);

        var known = (await Db.Stores.ListAsync(Cancellation)).OrderBy(store => store.Uuid, StringComparer.Ordinal).Select(store => (store.Uuid, store.Name, store.Location));
        Assert.Equal([("u1", name, location), ("u2", name, location), ("u3", "other", "/srv")], known);
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task A_store_that_comes_back_before_another_one_came_is_the_one_that_is_expected()
    {
        var store = new KnownStore("usb", "/mnt", "u1", "fs1", Now);
        await Db.Stores.SaveAsync(store, Cancellation);
        await Db.Stores.ForgetAsync("usb", Cancellation);
        await Db.Stores.SaveAsync(store, Cancellation);
        Assert.Equal(store, Assert.Single(await Db.Stores.ListAsync(Cancellation)));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_marker_once_seen_is_not_forgotten_by_who_looked_before_it_was_written()
    {
        var store = new KnownStore("lab", "/srv/lab", "fs-1", "fs", Now);
        await Db.Stores.SaveAsync(store, Cancellation);
        await Db.Stores.SaveAsync(store with { Uuid = "u1" }, Cancellation);
        await Db.Stores.SaveAsync(store with { SeenAt = Now.AddSeconds(1) }, Cancellation);

        Assert.Equal("u1", Assert.Single(await Db.Stores.ListAsync(Cancellation)).Uuid);
    }

    [Theory]
    [InlineData(3_040_001, "3.40.1", true)]
    [InlineData(3_044_005, "3.44.5", true)]
    [InlineData(3_044_006, "3.44.6", false)]
    [InlineData(3_045_000, "3.45.0", true)]
    [InlineData(3_050_007, "3.50.7", false)]
    [InlineData(3_051_002, "3.51.2", true)]
    [InlineData(3_051_003, "3.51.3", false)]
    public void A_version_with_the_bug_of_the_log_is_told(int number, string text, bool warned)
    {
        var version = Library.Check(number);
        Assert.Equal(text, version.Text);
        Assert.Equal(warned, version.Warning is not null);
    }

    [Fact]
    public void A_missing_or_old_library_is_told_with_the_package_to_install()
    {
        Assert.Contains("apt install libsqlite3-0", Assert.Throws<StateException>(() => Library.Find("libsqlite3-that-is-not-here.so.0")).Message, StringComparison.Ordinal);
        Assert.Contains("3.36.0 is too old", Assert.Throws<StateException>(() => Library.Check(3_036_000)).Message, StringComparison.Ordinal);
        Assert.True(SqliteStateDb.Version.Number >= Library.Oldest);
    }

    /// <summary>Copies a state by another process: opening a live database here would drop SQLite's locks on it.</summary>
    private static void Copy(string from, string to)
    {
        using var copy = Process.Start("cp", ["-r", from, to]);
        copy.WaitForExit();
        Assert.Equal(0, copy.ExitCode);
    }
}
