using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine.Running;

/// <summary>Files with several names, written where they lie: the copy's names stay one file and never keep what the file held before.</summary>
[Trait("row", "L3")]
public sealed class LinkedNamesTests : IAsyncDisposable
{
    private readonly EngineFixture _lab = new(local: true);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData("a")]
    [InlineData("d/b")]
    [InlineData("z")]
    public async Task A_watcher_tells_of_one_name_and_all_of_them_follow(string told)
    {
        await LayAsync();
        Write(told);

        var run = await RunAsync(scope: Scope.Of([new ScopeItem(TreePath.From(told), false)]).WithParents());

        Assert.Equal((RunState.Succeeded, 1L, 2L), (run.State, run.Tally.Replaces, run.Tally.Links));
        await SameAsync();
    }

    [Theory]
    [InlineData("a")]
    [InlineData("d/b")]
    [InlineData("z")]
    public async Task A_name_that_was_left_behind_joins_the_others_again(string left)
    {
        await LayAsync();
        Write("a");
        var broken = new FaultyStore(_lab.Destination);
        // Whichever of the two ways it would have been carried.
        foreach (var call in new[] { StoreCall.Link, StoreCall.Stage }) broken.Faults.Fail(call, forEver: true, path: TreePath.From(left));
        Assert.NotEqual(RunState.Succeeded, (await RunAsync(broken)).State);

        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await SameAsync();
    }

    [Fact]
    public async Task No_name_is_recorded_as_new_that_was_linked_to_what_the_file_held_before()
    {
        await LayAsync();
        Write("a");
        var broken = new FaultyStore(_lab.Destination);
        broken.Faults.Fail(StoreCall.Stage, forEver: true, path: TreePath.From("a"));
        var run = await RunAsync(broken);
        Assert.True(run.Tally is { Failed: > 0 }, $"{run.State} {run.Tally}");

        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await SameAsync();
    }

    [Fact]
    public async Task A_new_name_does_not_join_a_copy_that_somebody_changed()
    {
        await LayAsync();
        Posix.WriteFile(Place(_lab.Destination, "a"), "somebody's own"u8.ToArray());
        Posix.Link(Place(_lab.Source, "a"), Place(_lab.Source, "new"));

        await RunAsync();

        Assert.Equal("first", Text(_lab.Destination, "new"));
        Assert.Equal("somebody's own", Text(_lab.Destination, "a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task In_a_destination_without_hard_links_each_name_becomes_a_file_of_its_own(bool isBackup)
    {
        await using var plain = new MemoryStore("destination", new MemoryDisk($"plain-{isBackup}", _lab.Time), Fidelity.Full with { HardLinks = false });
        await _lab.BuildAsync(_lab.Source, "a = first\nd/b => a\nz => a\nother = o");
        await CopyAsync(4, 0);

        Posix.Link(Place(_lab.Source, "a"), Place(_lab.Source, "new"));
        await CopyAsync(1, 0);

        Write("a");
        await CopyAsync(0, 4);
        foreach (var name in new[] { "a", "d/b", "new", "z" }) Assert.Equal("and then this".Length, (await plain.StatAsync(TreePath.From(name), Cancellation))!.Size);

        async Task CopyAsync(long created, long replaced)
        {
            var run = await RunAsync(plain, rules: new MirrorRules { IsBackup = isBackup });
            Assert.Equal((RunState.Succeeded, created, replaced, 0L), (run.State, run.Tally.Creates, run.Tally.Replaces, run.Tally.Links));
        }
    }

    [Theory]
    [InlineData("d/b", false)]
    [InlineData("d", true)]
    public async Task What_was_written_through_a_name_that_is_gone_is_saved_under_the_others(string told, bool isDeep)
    {
        await LayAsync();
        Write("d/b");
        File.Delete(Path.Combine(_lab.Source.Facts.Location, "d/b"));

        await RunAsync(scope: Scope.Of([new ScopeItem(TreePath.From(told), isDeep)]).WithParents());

        Assert.Equal(("and then this", "and then this"), (Text(_lab.Destination, "a"), Text(_lab.Destination, "z")));
    }

    [Theory]
    [InlineData("d/new", false)]
    [InlineData("d", true)]
    public async Task The_first_name_of_a_file_is_recorded_as_linked_when_it_gets_a_second(string told, bool isDeep)
    {
        await LayAsync();
        Posix.Link(Place(_lab.Source, "other"), Place(_lab.Source, "d/new"));

        await RunAsync(scope: Scope.Of([new ScopeItem(TreePath.From(told), isDeep)]).WithParents());

        var inode = (await _lab.Source.StatAsync(TreePath.From("other"), Cancellation))!.Inode;
        var names = await _lab.State.Baselines.NamesAsync(await PairAsync(), inode, Cancellation);
        Assert.Equal(["d/new", "other"], names.Select(row => row.Path.ToString()));
    }

    private async Task<SyncPair> PairAsync() =>
        (await _lab.State.Baselines.FindPairAsync(
            _lab.Request(new MirrorRules()).BaselineJob, _lab.Destination.Facts.Uuid, Cancellation))!;

    private async Task LayAsync()
    {
        await _lab.BuildAsync(_lab.Source, "a = first\nd/b => a\nz => a\nother = o");
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await SameAsync();
    }

    private Task<RunRecord> RunAsync(IStore? destination = null, Scope? scope = null, MirrorRules? rules = null)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(10));
        return _lab.Engine.RunAsync(_lab.Request(rules ?? new MirrorRules()) with { Destination = destination ?? _lab.Destination, Scope = scope ?? Scope.All }, Cancellation);
    }

    private async Task SameAsync()
    {
        Assert.Equal(await _lab.SnapshotAsync(_lab.Source), await _lab.SnapshotAsync(_lab.Destination));
        Assert.Single(new[] { "a", "d/b", "z" }.Select(name => Posix.Lstat(Place(_lab.Destination, name))!.Inode).Distinct());
    }

    private void Write(string name)
    {
        Posix.WriteFile(Place(_lab.Source, name), "and then this"u8.ToArray());
        Posix.SetMtime(Place(_lab.Source, name), 1_800_000_000_000_000_000);
    }

    private static string Text(IStore store, string name)
    {
        var text = new MemoryStream();
        Posix.ReadFile(Place(store, name), (buffer, length) => text.Write(buffer, 0, length));
        return System.Text.Encoding.UTF8.GetString(text.ToArray());
    }

    private static byte[] Place(IStore store, string name) => Posix.Join(store.Facts.Location, System.Text.Encoding.UTF8.GetBytes(name));
}
