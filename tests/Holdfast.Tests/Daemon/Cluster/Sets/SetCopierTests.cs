using System.Diagnostics;
using Holdfast.Daemon.Cluster.Sets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Daemon.Cluster.Sets;

/// <summary>Sets that are copied into a directory.</summary>
[Trait("row", "C6")]
public sealed class SetCopierTests : IAsyncDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly HoldfastConfig _config;
    private readonly SqliteStateDb _state;
    private readonly StoreOpener _stores;
    private int _runs;

    public SetCopierTests()
    {
        StoreConfig Local(string name) => new() { Name = name, Kind = "local", Path = _directory.Make(name), MaxFull = 100, MinFree = 0 };
        _config = new HoldfastConfig { File = "holdfast.yaml", StateDirectory = _directory.Make("state"), Stores = [Local("training"), Local("sets")], Jobs = [] };
        _state = SqliteStateDb.Open(_config.StateDirectory);
        _stores = new StoreOpener(_config, _time);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Programs_find_the_new_set_once_it_is_complete_and_the_earlier_one_stays()
    {
        Write("a", "first");
        Write("b/c", "first");
        File.CreateSymbolicLink(In("training", "link"), "b/c");
        await ReceiveAsync();
        var first = Resolve();
        Assert.Equal(["first", "first", "first"], new[] { "a", "b/c", "link" }.Select(name => File.ReadAllText(In("sets", "current", name))));

        Write("a", "second");
        File.Delete(In("training", "b", "c"));
        await ReceiveAsync();
        Assert.Equal("second", File.ReadAllText(In("sets", "current", "a")));
        Assert.False(File.Exists(In("sets", "current", "b", "c")));
        Assert.Equal("first", File.ReadAllText(Path.Combine(first, "a")));
        Assert.False(Directory.Exists(In("sets", "incoming")));
    }

    [Fact]
    public async Task Files_that_changed_since_are_not_taken_for_the_set()
    {
        Write("a", "first");
        await ReceiveAsync();
        var delivery = await DeliveryAsync();
        Write("a", "changed");
        var failure = await Assert.ThrowsAsync<StoreException>(() => ReceiveAsync(delivery with { Set = delivery.Set! with { Id = "20261222-112431-00" } }));
        Assert.Contains("have changed since", failure.Message, StringComparison.Ordinal);
        Assert.Equal("first", File.ReadAllText(In("sets", "current", "a")));
    }

    [Fact]
    public async Task What_an_interrupted_attempt_left_does_not_get_into_the_next_set()
    {
        Write("a", "first");
        Directory.CreateDirectory(In("sets", "incoming", "old"));
        File.WriteAllText(In("sets", "incoming", "old", "file"), "of another set");
        File.WriteAllText(In("sets", "incoming", "a"), "half");
        await ReceiveAsync();
        Assert.Equal(["a"], Directory.GetFileSystemEntries(In("sets", "current")).Select(Path.GetFileName));
        Assert.Equal("first", File.ReadAllText(In("sets", "current", "a")));
    }

    [Fact]
    public async Task A_set_whose_files_were_changed_is_received_again_beside_the_changed_one()
    {
        Write("a", "first");
        var name = await ReceiveAsync();
        Assert.Equal(name, await ReceiveAsync());
        File.WriteAllText(In("sets", "current", "a"), "other");
        var again = await ReceiveAsync();
        Assert.Equal($"{name}-2", again);
        Assert.Equal(name, SetDirectory.IdOf(again));
        Assert.Equal("first", File.ReadAllText(In("sets", "current", "a")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_that_is_damaged_with_its_time_kept_is_not_passed_on_and_is_received_again(bool isRead)
    {
        Write("d/a", "first");
        var name = await ReceiveAsync();
        var (file, damage) = (In("sets", "current", "d", "a"), new SetDamage());
        Tools.Run("sh", "-c", "touch -r \"$0\" \"$1\"; printf other > \"$0\"; touch -r \"$1\" \"$0\"", file, In("time"));
        await using (var store = await _stores.OpenAsync("sets", null, writable: true, Cancellation))
        {
            await using var set = await damage.OpenAsync(store, name, ownsStore: false, Cancellation);
            await using var content = await set.OpenReadAsync((await set.StatAsync(TreePath.From("d/a"), Cancellation))!, Cancellation);

            if (isRead) await Assert.ThrowsAsync<StoreException>(() => CheckedReader.ReadToEndAsync(content, Cancellation));
            else await damage.SearchAsync(store, name, Cancellation);
            await damage.MarkAsync(store, Cancellation);
        }

        Assert.Equal($"{name}-2", await ReceiveAsync());
        Assert.Equal("first", File.ReadAllText(file));
    }

    [Fact]
    public async Task A_file_that_only_gets_another_mode_is_no_damage()
    {
        Write("a", "first");
        var (name, damage) = (await ReceiveAsync(), new SetDamage());
        File.SetUnixFileMode(In("sets", "current", "a"), UnixFileMode.UserRead);
        await using var store = await _stores.OpenAsync("sets", null, writable: false, Cancellation);

        await damage.SearchAsync(store, name, Cancellation);

        Assert.False(damage.IsFound);
    }

    [Fact]
    public async Task Files_that_a_program_adds_are_no_change_of_the_set_and_are_never_removed()
    {
        Write("a", "0");
        var name = await ReceiveAsync();
        var first = Resolve();
        Directory.CreateDirectory(In("sets", "current", "cache"));
        File.WriteAllText(In("sets", "current", "cache", "index"), "mine");

        Assert.Equal(name, await ReceiveAsync());

        foreach (var number in Enumerable.Range(1, 6))
        {
            Write("a", $"{number}");
            File.SetLastWriteTimeUtc(In("training", "a"), File.GetLastWriteTimeUtc(In("training", "a")).AddDays(number));
            await ReceiveAsync();
        }
        Assert.Equal([Path.Combine(first, "cache", "index")], Directory.GetFiles(first, "*", SearchOption.AllDirectories));
        Assert.Equal(5, Directory.GetDirectories(In("sets", "sets")).Length);
    }

    [Fact]
    public async Task The_files_of_an_abandoned_set_make_room_before_the_next_one_is_copied()
    {
        Write("new", "new");
        Directory.CreateDirectory(In("sets", "incoming"));
        File.WriteAllText(In("sets", "incoming", "abandoned"), "large");
        var faults = new Faults();
        faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("new"));
        var (copier, delivery) = (new SetCopier(_config, _state, _stores, () => "run", _time), await DeliveryAsync());

        await Assert.ThrowsAsync<StoreException>(() => copier.ReceiveAsync(_config.FindStore("sets")!, delivery, "training@hub",
            async (_, token) => new FaultyStore(await _stores.OpenAsync("training", null, writable: false, token), faults), Cancellation));

        Assert.Empty(Directory.GetFiles(In("sets", "incoming")));
    }

    [Fact]
    public async Task A_file_that_cannot_be_copied_is_named()
    {
        Write("good", "good");
        Write("bad", "bad");
        var faults = new Faults();
        faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("bad"));
        var (copier, delivery) = (new SetCopier(_config, _state, _stores, () => "run", _time), await DeliveryAsync());

        var failure = await Assert.ThrowsAsync<StoreException>(() => copier.ReceiveAsync(_config.FindStore("sets")!, delivery, "training@hub",
            async (_, token) => new FaultyStore(await _stores.OpenAsync("training", null, writable: false, token), faults), Cancellation));

        Assert.Contains("bad", failure.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_combined_set_takes_each_file_from_where_its_version_is()
    {
        Write("hex/2p", "kept");
        await ReceiveAsync();
        var kept = Assert.Single((await DeliveryAsync()).Set!.Names);
        Write("hex/2p", "half written");
        Write("square", "new");
        var added = (await DeliveryAsync()).Set!.Names[1];
        using var builder = new FileSetBuilder(FileSet.MaxNames);
        foreach (var entry in FileSetBuilder.TreeOf([kept, added])) builder.Add(entry);
        var delivery = await DeliveryAsync() with { Set = builder.Build() with { IsCombined = true }, Places = [new("gone", "gone", "all"), new("a", "a", "all")] };
        var finder = new SetFinder("me", (node, _, _, token) => _stores.OpenAsync(node == "a" ? "training" : throw new StoreException(node, TreePath.Root, StoreFault.Unavailable, "no route"), null, false, token), new Random(1));

        await new SetCopier(_config, _state, _stores, () => $"run-{++_runs}", _time)
            .ReceiveAsync(_config.FindStore("sets")!, delivery, "training", Assert.Single(finder.RoutesTo(delivery)).Open, Cancellation);

        Assert.Equal(("kept", "new"), (File.ReadAllText(In("sets", "current", "hex", "2p")), File.ReadAllText(In("sets", "current", "square"))));
    }

    [Fact]
    public async Task Unreachable_exporters_are_no_error_of_a_store_that_is_named_like_their_share()
    {
        Write("a", "0");
        var delivery = await DeliveryAsync();
        delivery = delivery with { Set = delivery.Set! with { IsCombined = true }, Places = [new("a", "a", "all")] };
        var unreachable = new StoreException("a", TreePath.Root, StoreFault.Unavailable, "no route");
        var route = Assert.Single(new SetFinder("me", (_, _, _, _) => throw unreachable, new Random(1)).RoutesTo(delivery));

        var error = await Assert.ThrowsAsync<StoreException>(async () => await route.Open(null, Cancellation));

        Assert.NotEqual(delivery.Share, error.Store);
    }

    [Fact]
    public async Task Only_a_few_earlier_sets_stay()
    {
        foreach (var number in Enumerable.Range(1, 7))
        {
            Write("a", $"{number}");
            File.SetLastWriteTimeUtc(In("training", "a"), new DateTime(2026, 12, number, 0, 0, 0, DateTimeKind.Utc));
            await ReceiveAsync();
        }
        Assert.Equal(["4", "5", "6", "7"], Directory.GetDirectories(In("sets", "sets")).Order(StringComparer.Ordinal).Select(set => File.ReadAllText(Path.Combine(set, "a"))));
    }

    [Fact]
    public async Task A_set_stays_while_a_program_has_locked_it()
    {
        Write("a", "0");
        await ReceiveAsync();
        var first = Resolve();
        using var trainer = Process.Start(new ProcessStartInfo("flock", ["-s", In("sets", "current"), "sh", "-c", "echo; cat"]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await trainer.StandardOutput.ReadLineAsync(Cancellation);
        foreach (var number in Enumerable.Range(1, 5)) await RenewAsync(number);
        Assert.Equal("0", File.ReadAllText(Path.Combine(first, "a")));

        trainer.StandardInput.Close();
        await trainer.WaitForExitAsync(Cancellation);
        await RenewAsync(6);
        Assert.Equal(4, Directory.GetDirectories(In("sets", "sets")).Length);

        async Task RenewAsync(int number)
        {
            Write("a", $"{number}");
            File.SetLastWriteTimeUtc(In("training", "a"), new DateTime(2026, 12, number, 0, 0, 0, DateTimeKind.Utc));
            await ReceiveAsync();
        }
    }

    [Fact]
    public async Task A_directory_of_somebody_else_is_not_replaced()
    {
        Write("a", "first");
        Directory.CreateDirectory(In("sets", "current"));
        Assert.Contains("not a link", (await Assert.ThrowsAsync<StoreException>(() => ReceiveAsync())).Message, StringComparison.Ordinal);
        Assert.True(Directory.Exists(In("sets", "current")));
    }

    private async Task<SetDelivery> DeliveryAsync()
    {
        await using var tree = await _stores.OpenAsync("training", null, writable: false, Cancellation);
        return new SetDelivery { Job = "sets", Share = "training", Set = (await SetListing.ReadAsync(tree, Cancellation)).Set, Origin = "hub" };
    }

    private async Task<string> ReceiveAsync(SetDelivery? delivery = null)
    {
        var copier = new SetCopier(_config, _state, _stores, () => $"run-{++_runs}", _time);
        return await copier.ReceiveAsync(_config.FindStore("sets")!, delivery ?? await DeliveryAsync(), "training@hub", (_, token) => _stores.OpenAsync("training", null, writable: false, token), Cancellation);
    }

    private string Resolve() => new DirectoryInfo(In("sets", "current")).ResolveLinkTarget(returnFinalTarget: true)!.FullName;

    private string In(params string[] names) => Path.Combine([_directory.Path, .. names]);

    private void Write(string name, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In("training", name))!);
        File.WriteAllText(In("training", name), content);
    }
}
