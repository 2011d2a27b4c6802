using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Local;

/// <summary>Versions that are stored as changes behave like those that are whole files in the trash.</summary>
public sealed class VersionChainTests : IDisposable
{
    private const int Seed = 20_260_101;
    private const int MaxCalls = 5000;

    // All calls are tried up to this one, then fewer and fewer.
    private static readonly int Steps = Lanes.Cases(3, inLongTests: 8);
    private static readonly TreePath Database = TreePath.From("d/games.db");
    private readonly TempDirectory _directory = TempDirectory.InMemory();
    private int _trees;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_version_takes_what_changed_and_is_read_listed_and_measured_like_before()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 12; i++) await lab.ReplaceAsync(Database);
        var before = await lab.Store.ListTrashAsync(Cancellation);
        var freed = await lab.ReduceAsync(Database);
        Assert.InRange(freed, 10 * Fixture.Size, 11 * (Fixture.Size + 100_000));
        var after = await lab.Store.ListTrashAsync(Cancellation);
        Assert.Equal(before.Select(run => run.Run).Order(), after.Select(run => run.Run).Order());
        Assert.All(after, run => Assert.InRange(run.Since, before.Single(other => other.Run == run.Run).Since.AddSeconds(-2), DateTimeOffset.UtcNow.AddSeconds(2)));
        Assert.Equal(before.Sum(run => run.Bytes) - after.Sum(run => run.Bytes), freed, 200_000L);
        Assert.Equal(after.Single(run => run.Run == "run-3").Bytes, await lab.Store.MeasureAsync("run-3", Cancellation));
        Assert.Equal(after.Single(run => run.Run == "run-3").Bytes, await lab.Store.MeasureKeptAsync(Fixture.Place("run-3", Database), Cancellation));
        await lab.CheckAsync("after reducing");
    }

    [Fact]
    public async Task Versions_are_reduced_and_found_where_a_directory_cannot_be_rewound()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"), new WithoutRewinding());
        for (var i = 0; i < 4; i++) await lab.ReplaceAsync(Database);

        Assert.True(await lab.ReduceAsync(Database) > Fixture.Size);

        await lab.CheckAsync("after reducing");
    }

    [Fact]
    public void A_tree_is_removed_where_a_directory_cannot_be_rewound()
    {
        File.WriteAllText(Path.Combine(_directory.Make("tree/inner"), "../file"), "");
        using var root = TreeRoot.Open(new WithoutRewinding(), System.Text.Encoding.UTF8.GetBytes(_directory.Path), MountRule.Skip);

        new TreeRemover(root).Remove(TreePath.From("tree"), Cancellation);

        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Fact]
    public async Task The_only_version_of_a_file_and_small_linked_or_open_files_remain_as_they_are()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        await lab.ReplaceAsync(Database);
        Assert.Equal(0, await lab.ReduceAsync(Database));
        await lab.ReplaceAsync(Database);
        var newest = Path.Combine(_directory.Path, "a/.holdfast/trash/run-2/d/games.db");
        using (File.OpenWrite(newest)) Assert.Equal(0, await lab.ReduceAsync(Database));
        Posix.Link(Posix.Join(newest, default), Posix.Join(newest + ".link", default));
        Assert.Equal(0, await lab.ReduceAsync(Database));
        File.Delete(newest + ".link");
        Assert.NotEqual(0, await lab.ReduceAsync(Database));
        await lab.CheckAsync("after reducing");
    }

    [Fact]
    public async Task Whatever_is_reduced_dropped_restored_and_emptied_in_any_order_each_other_version_is_read_as_it_was()
    {
        for (var round = 0; round < Lanes.Cases(4, inLongTests: 12); round++)
        {
            var random = new Random(Seed + round);
            await using var lab = await Fixture.OpenAsync(_directory.Make($"{round}"), seed: Seed + round);
            for (var step = 0; step < 40; step++)
            {
                var path = random.Next(4) == 0 ? TreePath.From("other") : Database;
                await lab.DoAsync(random.Next(9), path, random);
                if (step % 4 == 3) await lab.CheckAsync($"round {round}, step {step}");
            }
            await lab.CheckAsync($"round {round}");
            foreach (var place in lab.Versions.Keys.ToArray()) await lab.DropAsync(place);
            Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(_directory.Path, $"{round}/.holdfast/versions")));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("lane", "slow")]
    public async Task No_version_is_lost_when_the_process_is_killed_at_any_call(int kind)
    {
        var ended = false;
        var prepared = await PrepareAsync(kind);
        for (var nth = 1; !ended; nth += 1 + (nth / Steps))
        {
            Assert.InRange(nth, 1, MaxCalls);
            var directory = _directory.Make($"{++_trees}");
            var lab = prepared.Copy(directory);
            var calls = new KilledCalls();
            ended = await lab.WithAsync(calls.Calls, async () =>
            {
                calls.KillAt(nth);
                try { await lab.DoFixedAsync(kind); }
                catch (KilledException)
                {
                    calls.Calls.CloseAll();
                    lab.Abandon();
                    return false;
                }
                finally { calls.KillAt(int.MaxValue); }
                return true;
            });
            await lab.ReopenAsync();
            await lab.CheckAsync($"operation {kind} killed at call {nth}", mayBeUndone: !ended);
            await lab.ReduceAsync(Database);
            await lab.CheckAsync($"operation {kind} killed at call {nth}, and then reduced", mayBeUndone: !ended);
            await lab.DisposeAsync();
            Posix.RemoveTree(Posix.Join(directory, default));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("lane", "slow")]
    public async Task No_version_is_lost_when_any_call_fails(int kind)
    {
        var prepared = await PrepareAsync(kind);
        foreach (var call in new[] { SystemCall.OpenAt2, SystemCall.RenameAt2, SystemCall.UnlinkAt, SystemCall.PWrite, SystemCall.PRead, SystemCall.FSync, SystemCall.SyncFs, SystemCall.MkdirAt, SystemCall.UTimeNsAt, SystemCall.Flock })
        {
            foreach (var (error, isForEver) in new[] { (Errno.EIO, false), (Errno.ENOSPC, true) })
            {
                for (var nth = 1; ; nth += 1 + (nth / Steps))
                {
                    var directory = _directory.Make($"{++_trees}");
                    var lab = prepared.Copy(directory);
                    var calls = new FaultySystemCalls();
                    var what = $"operation {kind} with {new CallFault(call, nth, error, isForEver)}";
                    var struck = await lab.WithAsync(calls, async () =>
                    {
                        calls.Fault = new CallFault(call, calls.Counts.GetValueOrDefault(call) + nth, error, isForEver);
                        try { await lab.DoFixedAsync(kind); }
                        catch (StoreException) { /* the operation failed, which it may */ }
                        finally { calls.Fault = null; }
                        return calls.Struck > 0;
                    });
                    await lab.ReopenAsync();
                    await lab.CheckAsync(what, mayBeUndone: struck);
                    await lab.DisposeAsync();
                    Posix.RemoveTree(Posix.Join(directory, default));
                    if (!struck) break;
                }
            }
        }
    }

    [Fact]
    public async Task A_version_of_a_damaged_chain_is_an_error_and_the_newer_ones_are_read()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 6; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        var damaged = Directory.GetFiles(Path.Combine(_directory.Path, "a/.holdfast/versions"), "*-run-3.changes", SearchOption.AllDirectories).Single();
        var content = File.ReadAllBytes(damaged);
        content[^20] ^= 1;
        File.WriteAllBytes(damaged, content);
        foreach (var (place, version) in lab.Versions)
        {
            if (place.Top.SequenceEqual("run-4"u8) || place.Top.SequenceEqual("run-5"u8) || place.Top.SequenceEqual("run-6"u8)) Assert.Equal(version, await lab.ReadAsync(place));
            else Assert.Contains("is damaged", (await Assert.ThrowsAsync<StoreException>(() => lab.ReadAsync(place))).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_run_that_goes_on_later_does_not_take_the_place_of_a_version_that_was_reduced()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        await lab.ReplaceAsync(Database);
        await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        await lab.ReplaceAsync(Database, "run-2");
        Assert.Equal(3, lab.Versions.Count);
        await lab.CheckAsync("after the third replacement");
    }

    [Fact]
    public async Task A_restored_version_has_its_metadata()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 4; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        foreach (var run in new[] { "run-2", "run-4" })
        {
            var recovered = await lab.Store.RecoverAsync(Fixture.Place(run, Database), TreePath.From(run), Cancellation);
            Assert.Equal((Modes.O640, Fixture.Mtime, Fixture.Size), (recovered.Mode, recovered.Mtime, recovered.Size - (recovered.Size % Fixture.Size)));
            await Assert.ThrowsAsync<StoreException>(() => lab.ReadAsync(Fixture.Place(run, Database)));
        }
    }

    [Fact]
    public async Task Earlier_programs_refuse_a_store_with_reduced_versions()
    {
        var directory = _directory.Make("a");
        await using var lab = await Fixture.OpenAsync(directory);
        await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        Assert.Contains("\"version\": 3", File.ReadAllText(Path.Combine(directory, ".holdfast/marker")), StringComparison.Ordinal);
        var uuid = lab.Store.Facts.Uuid;
        await lab.ReopenAsync();
        Assert.Equal(uuid, lab.Store.Facts.Uuid);
    }

    [Fact]
    public async Task A_copy_of_the_store_that_is_updated_without_deleting_files_has_each_version()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var round = 0; round < 3; round++)
        {
            for (var i = 0; i < 2 + round; i++) await lab.ReplaceAsync(Database);
            await lab.ReduceAsync(Database);
            await lab.DisposeAsync();
            await using var copy = lab.Copy(_directory.Make("copy"));
            await lab.ReopenAsync();
            await copy.ReopenAsync();
            await copy.CheckAsync($"after copy {round}");
            if (round == 2) await copy.ReplaceAsync(Database, "run-10");
            if (round == 2) await copy.ReduceAsync(Database);
            await copy.CheckAsync($"after a change in copy {round}");
            foreach (var place in lab.Versions.Keys.ToArray()) await lab.DropAsync(place);
            lab.Time.Advance(TimeSpan.FromDays(30));
        }
    }

    [Fact]
    public async Task A_version_that_cannot_be_read_keeps_no_other_from_being_reduced()
    {
        var calls = new FaultySystemCalls();
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"), calls);
        for (var i = 0; i < 6; i++) await lab.ReplaceAsync(Database);
        calls.Fault = new CallFault(SystemCall.PRead, calls.Counts.GetValueOrDefault(SystemCall.PRead) + 1, Errno.EIO);
        await Assert.ThrowsAsync<StoreException>(() => lab.ReduceAsync(Database));
        Assert.Equal(4, Directory.GetFiles(Path.Combine(_directory.Path, "a/.holdfast/versions"), "*.changes", SearchOption.AllDirectories).Length);
        await lab.CheckAsync("after the error");
        await lab.ReplaceAsync(Database);
        Assert.InRange(await lab.ReduceAsync(Database), 2 * (Fixture.Size - 100_000), long.MaxValue);
        await lab.CheckAsync("after the next change");
    }

    [Fact]
    public async Task A_version_that_cannot_be_made_durable_remains_in_the_trash()
    {
        var calls = new FaultySystemCalls();
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"), calls);
        for (var i = 0; i < 3; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        await lab.ReplaceAsync(Database);
        calls.Fault = new CallFault(SystemCall.FSync, calls.Counts[SystemCall.FSync] + 1, Errno.EIO);
        await Assert.ThrowsAsync<StoreException>(() => lab.ReduceAsync(Database));
        Assert.True(File.Exists(Path.Combine(_directory.Path, "a/.holdfast/trash/run-4/d/games.db")));
    }

    [Fact]
    public async Task Changes_that_the_disk_did_not_store_as_they_were_replace_no_others()
    {
        var disk = new WornOutDisk();
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"), disk);
        for (var i = 0; i < 5; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        disk.IsWornOut = true;
        await lab.DropAsync(Fixture.Place("run-3", Database));
        await lab.CheckAsync("after a version was removed");
    }

    [Fact]
    public async Task A_version_with_set_id_bits_or_an_access_control_list_is_restored_with_them()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 3; i++) await lab.ReplaceAsync(Database);
        var current = Path.Combine(_directory.Path, "a/d/games.db");
        File.SetUnixFileMode(current, File.GetUnixFileMode(current) | UnixFileMode.SetUser);
        await lab.ReplaceAsync(Database);
        // Version 2, then owner, user 1000, group, mask and others: tag, bits and number of each.
        byte[] list = [2, 0, 0, 0, 1, 0, 6, 0, 255, 255, 255, 255, 2, 0, 6, 0, 232, 3, 0, 0, 4, 0, 4, 0, 255, 255, 255, 255, 16, 0, 6, 0, 255, 255, 255, 255, 32, 0, 4, 0, 255, 255, 255, 255];
        Assert.Equal(0, LinuxSystemCalls.Instance.SetXattr(System.Text.Encoding.UTF8.GetBytes(current), "system.posix_acl_access"u8, list, 0));
        await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        Assert.NotEqual(0, (await lab.Store.RecoverAsync(Fixture.Place("run-4", Database), TreePath.From("set-id"), Cancellation)).Mode & Entry.SetIds);
        var recovered = await lab.Store.RecoverAsync(Fixture.Place("run-5", Database), TreePath.From("listed"), Cancellation);
        Assert.True((await lab.Store.ReadXattrsAsync(recovered, Cancellation)).Xattrs!.HasAcl);
    }

    [Fact]
    public async Task Damage_is_noticed_before_the_last_bytes_of_a_version_are_given_out()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 3; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        var whole = Directory.GetFiles(Path.Combine(_directory.Path, "a/.holdfast/versions"), "*.whole", SearchOption.AllDirectories).Single();
        File.WriteAllBytes(whole, [.. File.ReadAllBytes(whole).Select(value => (byte)~value)]);
        await using var reader = await lab.Store.OpenKeptAsync(Fixture.Place("run-1", Database), Cancellation);
        await Assert.ThrowsAsync<StoreException>(async () => await reader.ReadAsync(new byte[reader.Entry.Size], Cancellation));
    }

    [Fact]
    public async Task What_is_left_of_a_removed_version_counts_with_the_one_that_needs_it()
    {
        await using var lab = await Fixture.OpenAsync(_directory.Make("a"));
        for (var i = 0; i < 3; i++) await lab.ReplaceAsync(Database);
        await lab.ReduceAsync(Database);
        await lab.DropAsync(Fixture.Place("run-3", Database));
        await lab.DropAsync(Fixture.Place("run-1", Database));
        var left = Assert.Single(await lab.Store.ListTrashAsync(Cancellation));
        Assert.InRange(left.Bytes, Fixture.Size, 2 * Fixture.Size);
        Assert.Equal(left.Bytes, await lab.Store.MeasureKeptAsync(Fixture.Place("run-2", Database), Cancellation));
        await lab.DropAsync(Fixture.Place("run-2", Database));
        Assert.Equal(0, await lab.Store.MeasureReducedAsync(Cancellation));
    }

    // Some versions are reduced, and one is not.
    private async Task<Fixture> PrepareAsync(int kind)
    {
        var lab = await Fixture.OpenAsync(_directory.Make("prepared"));
        for (var i = 0; i < 4; i++) await lab.ReplaceAsync(Database);
        if (kind > 0) await lab.ReduceAsync(Database);
        if (kind < 2) await lab.ReplaceAsync(Database);
        await lab.DisposeAsync();
        return lab;
    }

    // Stores something else than it was given, as some disks do.
    private sealed class WornOutDisk() : ForwardingCalls(LinuxSystemCalls.Instance)
    {
        public bool IsWornOut { get; set; }

        public override int PWrite(int descriptor, ReadOnlySpan<byte> buffer, long offset) =>
            base.PWrite(descriptor, IsWornOut && offset > 0 ? [.. buffer[..^1], (byte)~buffer[^1]] : buffer, offset);
    }

    /// <summary>Like sshfs: an open directory is listed only once.</summary>
    private sealed class WithoutRewinding() : ForwardingCalls(LinuxSystemCalls.Instance)
    {
        public override long LSeek(int descriptor, long offset, int whence) =>
            whence == Whence.Start && offset == 0 ? 0 : base.LSeek(descriptor, offset, whence);
    }

    private sealed class KilledException : Exception;

    // A killed process makes no further call.
    private sealed class KilledCalls
    {
        private int _left = int.MaxValue;

        public KilledCalls() => Calls = new FaultySystemCalls { Each = _ => { if (_left != int.MaxValue && --_left <= 0) throw new KilledException(); } };

        public FaultySystemCalls Calls { get; }

        public void KillAt(int nth) => _left = nth;
    }

    private sealed class Fixture : IAsyncDisposable
    {
        public const int Size = 1_100_000;
        public const long Mtime = 1_700_000_000_000_000_000;
        private readonly string _path;
        private readonly Random _random;
        private readonly Dictionary<TreePath, byte[]> _current = [];
        private IAsyncDisposable? _lock;
        private int _runs;
        private Entry? _owner;

        private Fixture(string path, int seed) => (_path, _random) = (path, new Random(seed));

        public LocalStore Store { get; private set; } = null!;

        public TestTime Time { get; private init; } = new(DateTimeOffset.UtcNow);

        public Dictionary<TreePath, byte[]> Versions { get; } = [];

        // The place that an operation was removing.
        private TreePath? Removing { get; set; }

        public static async Task<Fixture> OpenAsync(string path, ISystemCalls? calls = null, int seed = Seed)
        {
            var lab = new Fixture(path, seed);
            await lab.ReopenAsync(calls);
            lab._owner = await lab.Store.StatAsync(TreePath.Root, Cancellation);
            if (await lab.Store.StatAsync(TreePath.From("d"), Cancellation) is null) await lab.Store.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
            return lab;
        }

        public static TreePath Place(string run, TreePath path) => TreePath.From($"{run}/{path}");

        public Fixture Copy(string path)
        {
            CopyTree(_path, path);
            var copy = new Fixture(path, Seed) { _owner = _owner, _runs = _runs, Time = Time };
            foreach (var (place, content) in Versions) copy.Versions[place] = content;
            foreach (var (name, content) in _current) copy._current[name] = content;
            return copy;
        }

        private static void CopyTree(string from, string to)
        {
            foreach (var file in Directory.GetFiles(from)) File.Copy(file, Path.Combine(to, Path.GetFileName(file)), overwrite: true);
            foreach (var directory in Directory.GetDirectories(from))
                CopyTree(directory, Directory.CreateDirectory(Path.Combine(to, Path.GetFileName(directory)), File.GetUnixFileMode(directory)).FullName);
        }

        public async Task ReopenAsync(ISystemCalls? calls = null)
        {
            await DisposeAsync();
            Store = LocalStore.Open("lab", _path, calls is null ? new LocalStoreOptions { Writable = true, Time = Time } : new LocalStoreOptions { Writable = true, Time = Time, Calls = calls });
            _lock = await Store.TryLockAsync(Cancellation);
            Assert.NotNull(_lock);
        }

        public void Abandon() => (Store, _lock) = (null!, null);

        public async Task<T> WithAsync<T>(ISystemCalls calls, Func<Task<T>> work)
        {
            await ReopenAsync(calls);
            return await work();
        }

        public async Task ReplaceAsync(TreePath path, string? run = null)
        {
            run ??= $"run-{++_runs}";
            var content = Edit(_current.GetValueOrDefault(path));
            var there = await Store.StatAsync(path, Cancellation);
            if (there is null) await WriteAsync(path, _current[path] = content, null, run);
            var old = _current[path];
            var written = await WriteAsync(path, content = Edit(old), await Store.StatAsync(path, Cancellation), run);
            Versions[written.TrashPath!.Value] = old;
            _current[path] = content;
        }

        public async Task<long> ReduceAsync(TreePath path) =>
            await Store.ReduceAsync([.. Versions.Keys.Where(place => place.ToString().EndsWith($"/{path}", StringComparison.Ordinal) && !place.ToString().Contains("/.again-", StringComparison.Ordinal)).OrderBy(NumberOf)], Cancellation);

        public async Task DropAsync(TreePath place)
        {
            Removing = place;
            await Store.DropKeptAsync(place, Cancellation);
            Versions.Remove(place);
            Removing = null;
        }

        public async Task DoFixedAsync(int kind)
        {
            switch (kind)
            {
                case 0 or 1: await ReduceAsync(Database); break;
                case 2: await DropAsync(Place("run-2", Database)); break;
                case 3: await DropAsync(Place("run-4", Database)); break;
                default: await RecoverAsync(Place("run-3", Database)); break;
            }
        }

        public async Task DoAsync(int kind, TreePath path, Random random)
        {
            var places = Versions.Keys.OrderBy(NumberOf).ThenBy(place => place.ToString(), StringComparer.Ordinal).ToArray();
            if (kind < 4 || places.Length == 0) await ReplaceAsync(path);
            else if (kind < 6) await ReduceAsync(path);
            else if (kind == 6) await DropAsync(places[random.Next(places.Length)]);
            else if (kind == 7) await RecoverAsync(places[random.Next(places.Length)]);
            else await EmptyAsync(System.Text.Encoding.UTF8.GetString(places[random.Next(places.Length)].Top));
        }

        public async Task<byte[]> ReadAsync(TreePath place)
        {
            await using var reader = await Store.OpenKeptAsync(place, Cancellation);
            return await ReadAllAsync(reader);
        }

        public async Task CheckAsync(string when, bool mayBeUndone = false)
        {
            foreach (var (place, version) in Versions)
            {
                try { Assert.True(IsSame(version, await ReadAsync(place)), $"{when}: {place} has another content"); }
                catch (StoreException e) when (mayBeUndone && place == Removing && e.Fault == StoreFault.NotFound)
                {
                    // What was being restored is there instead.
                    if (await Store.StatAsync(Recovered, Cancellation) is { } recovered) Assert.True(IsSame(version, await ReadAllAsync(await Store.OpenReadAsync(recovered, Cancellation))), when);
                    else Assert.False(IsRecovering, $"{when}: {place} is lost");
                }
            }
        }

        public async ValueTask DisposeAsync()
        {
            if (_lock is not null) await _lock.DisposeAsync();
            if (Store is not null) await Store.DisposeAsync();
            (_lock, Store) = (null, null!);
        }

        private static bool IsSame(byte[] content, byte[] other) => content.AsSpan().SequenceEqual(other);

        private static TreePath Recovered => TreePath.From("recovered");

        private bool IsRecovering { get; set; }

        private async Task RecoverAsync(TreePath place)
        {
            (Removing, IsRecovering) = (place, true);
            var entry = await Store.RecoverAsync(place, Recovered, Cancellation);
            Versions.Remove(place, out var version);
            (Removing, IsRecovering) = (null, false);
            Assert.True(IsSame(version!, await ReadAllAsync(await Store.OpenReadAsync(entry, Cancellation))), $"{place} was restored with another content");
            await Store.DeleteAsync(entry, Cancellation);
        }

        private async Task EmptyAsync(string run)
        {
            await Store.EmptyTrashAsync(run, Cancellation);
            foreach (var place in Versions.Keys.Where(place => place.Top.SequenceEqual(System.Text.Encoding.UTF8.GetBytes(run))).ToArray()) Versions.Remove(place);
        }

        private static int NumberOf(TreePath place) => int.Parse(place.ToString().Split('/')[0].Split('-')[1], System.Globalization.CultureInfo.InvariantCulture);

        private async Task<Written> WriteAsync(TreePath path, byte[] content, Entry? replaces, string run) => await Store.WriteAsync(new WriteRequest
        {
            Wanted = new Entry { Path = path, Kind = EntryKind.File, Mode = Modes.O640, Mtime = Mtime, Uid = _owner!.Uid, Gid = _owner.Gid },
            Content = new BytesReader(content),
            Replaces = replaces,
            TrashRun = run,
        }, Cancellation);

        // Now and then a file is new from beginning to end.
        private byte[] Edit(byte[]? before)
        {
            var content = before is null || _random.Next(12) == 0 ? new byte[Size] : [.. before, .. new byte[_random.Next(3000)]];
            if (content.Length == Size) _random.NextBytes(content);
            for (var edits = 0; edits < 5; edits++) _random.NextBytes(content.AsSpan(_random.Next(content.Length - 5000), _random.Next(5000)));
            return content;
        }

        private static async Task<byte[]> ReadAllAsync(IContentReader reader)
        {
            using var all = new MemoryStream();
            var buffer = new byte[300_000];
            for (var block = await reader.ReadAsync(buffer, Cancellation); !block.IsEnd; block = await reader.ReadAsync(buffer, Cancellation))
            {
                all.Write(buffer, 0, block.Length);
                if (block.Hole > 0) all.Write(new byte[block.Hole]);
            }
            await reader.DisposeAsync();
            return all.ToArray();
        }
    }
}
