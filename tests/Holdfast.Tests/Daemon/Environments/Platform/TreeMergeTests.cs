using Holdfast.Adapters;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;

namespace Holdfast.Tests.Daemon.Environments.Platform;

[Trait("row", "L16")]
[Trait("lane", "slow")]
public sealed class TreeMergeTests : IDisposable
{
    private static readonly DateTime Written = new(2025, 6, 10, 23, 35, 0, DateTimeKind.Utc);
    private readonly TempDirectory _temp = TempDirectory.InMemory();
    private int _runs;

    public TreeMergeTests()
    {
        foreach (var name in new[] { "old", "new", "state" }) _temp.Make(name);
    }

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task What_the_other_tree_lacks_is_copied_with_its_mode_and_what_it_has_stays_as_it_is()
    {
        Write("old/ada/notes.txt", "mine", Modes.O644);
        Write("old/ada/tool.sh", "run", Modes.O755);
        Write("new/ada/notes.txt", "mine", Modes.O600);
        Write("new/bob/thesis.txt", "his", Modes.O664);
        Directory.CreateDirectory(In("old/ada/empty"));
        Assert.Empty(await MergeAsync());
        Assert.Equal(["ada/", "ada/empty/", "ada/notes.txt 600 mine", "ada/tool.sh 755 run", "bob/", "bob/thesis.txt 664 his"], Tree("new"));
    }

    [Fact]
    public async Task Of_two_different_files_both_are_kept_under_a_name_that_stays_the_same()
    {
        Write("old/ada/notes.txt", "old", Modes.O644);
        Write("new/ada/notes.txt", "new", Modes.O644);
        Write("old/ada/.profile", "old and longer", Modes.O644);
        Write("new/ada/.profile", "new", Modes.O644);
        Assert.Equal(["ada/.profile → ada/.profile.conflict-20250610-233500", "ada/notes.txt → ada/notes.conflict-20250610-233500.txt"], await MergeAsync());
        string[] merged = ["ada/", "ada/.profile 644 new", "ada/.profile.conflict-20250610-233500 644 old and longer", "ada/notes.conflict-20250610-233500.txt 644 old", "ada/notes.txt 644 new"];
        Assert.Equal(merged, Tree("new"));
        Assert.Empty(await MergeAsync());
        Assert.Equal(merged, Tree("new"));
    }

    [Fact]
    public async Task A_directory_and_a_file_of_one_name_are_both_kept()
    {
        Write("old/results/a.csv", "1", Modes.O644);
        Write("old/models", "text", Modes.O644);
        Write("new/results", "text", Modes.O644);
        Write("new/models/m.bin", "2", Modes.O644);
        Directory.SetLastWriteTimeUtc(In("old/results"), Written);
        Assert.Equal(2, (await MergeAsync()).Count);
        Assert.Equal(["models.conflict-20250610-233500 644 text", "models/", "models/m.bin 644 2", "results 644 text", "results.conflict-20250610-233500/", "results.conflict-20250610-233500/a.csv 644 1"], Tree("new"));
    }

    [Fact]
    public async Task What_is_saved_in_the_old_tree_afterwards_comes_with_the_next_merge()
    {
        Write("old/notes.txt", "first", Modes.O644);
        await MergeAsync();
        Write("old/notes.txt", "second, longer", Modes.O644);
        Assert.Empty(await MergeAsync());
        Assert.Equal(["notes.txt 644 second, longer"], Tree("new"));

        // Changed on both sides, neither is lost.
        Write("old/notes.txt", "third", Modes.O644);
        Write("new/notes.txt", "by somebody else", Modes.O644);
        Assert.Single(await MergeAsync());
        Assert.Equal(["notes.conflict-20250610-233500.txt 644 third", "notes.txt 644 by somebody else"], Tree("new"));
    }

    [Fact]
    public async Task A_plan_changes_nothing()
    {
        Write("old/a", "1", Modes.O644);
        Write("old/b", "old", Modes.O644);
        Write("new/b", "newer", Modes.O644);
        Assert.Equal(["b → "], await MergeAsync(planOnly: true));
        Assert.Equal(["b 644 newer"], Tree("new"));
        Assert.False(Directory.Exists(In("new/.holdfast")));
    }

    [Fact]
    public async Task Any_two_trees_are_merged_without_losing_a_version_however_often_it_is_interrupted()
    {
        var random = new Random(TestRandom.Seed);
        for (var round = 0; round < Lanes.Cases(6, inLongTests: 250); round++)
        {
            foreach (var side in new[] { "old", "new" })
            {
                Reset(side);
                for (var i = random.Next(12); i > 0; i--) WriteAny(side, random);
            }
            Reset("state");
            var (old, before) = (Tree("old"), Tree("new"));
            for (var call = random.Next(1, 200); call < 1000; call += random.Next(1, 200)) await InterruptedAsync(call);
            await MergeAsync();
            var merged = Tree("new");
            Assert.Empty(before.Except(merged));
            Assert.Equal(old, Tree("old"));
            // Every version is there, under its own name or one beside the other.
            var versions = merged.Where(line => !line.EndsWith('/')).Select(line => line[line.IndexOf(' ', StringComparison.Ordinal)..]).ToHashSet();
            Assert.All(old.Where(line => !line.EndsWith('/')), line => Assert.Contains(line[line.IndexOf(' ', StringComparison.Ordinal)..], versions));
            Assert.Empty(await MergeAsync());
            Assert.Equal(merged, Tree("new"));
        }
    }

    [Fact]
    public async Task A_directory_that_an_interrupted_merge_made_gets_its_mode_from_the_next()
    {
        Write("old/ada/notes/today.txt", "mine", Modes.O644);
        foreach (var name in new[] { "old/ada", "old/ada/notes" }) File.SetUnixFileMode(In(name), (UnixFileMode)Modes.O775);
        var unfinished = 0;
        for (var call = 20; call < 260; call += 5)
        {
            Reset("new");
            Reset("state");
            await InterruptedAsync(call);
            if (Directory.Exists(In("new/ada/notes")) && File.GetUnixFileMode(In("new/ada/notes")) != (UnixFileMode)Modes.O775) unfinished++;
            await MergeAsync();
            Assert.All(["new/ada", "new/ada/notes"], name => Assert.Equal((UnixFileMode)Modes.O775, File.GetUnixFileMode(In(name))));
        }
        Assert.True(unfinished > 0, "no merge was interrupted between making a directory and setting its mode");
    }

    private async Task InterruptedAsync(int call)
    {
        using var stop = new CancellationTokenSource();
        var calls = new FaultySystemCalls { Each = number => { if (number == call) stop.Cancel(); } };
        try { await MergeAsync(planOnly: false, calls, stop.Token); }
        catch (OperationCanceledException)
        {
            // As when the program is ended by a signal.
        }
    }

    private async Task<List<string>> MergeAsync(bool planOnly = false, ISystemCalls? calls = null, CancellationToken cancellation = default)
    {
        await using var record = SqliteStateDb.Open(In("state"));
        var before = await StoresBefore.ReadAsync(record.Stores, cancellation);
        await using var from = await OpenAsync("old", false, calls);
        await using var to = await OpenAsync("new", !planOnly, calls);
        var met = new List<string>();
        var runs = await new TreeMerge(record, () => $"run-{++_runs:D6}", TimeProvider.System).RunAsync(from, to, before, planOnly, null, (path, kept) => met.Add($"{path} → {kept}"), cancellation);
        if (!cancellation.CanBeCanceled) Assert.All(runs, run => Assert.Equal(planOnly ? RunState.Planned : RunState.Succeeded, run.State));
        return met;
    }

    private ValueTask<IStore> OpenAsync(string name, bool writable, ISystemCalls? calls) =>
        StoreCatalog.OpenAsync(new StoreSettings { Name = name, Kind = "local", Path = In(name), Writable = writable, Calls = calls ?? LinuxSystemCalls.Instance }, TimeProvider.System, CancellationToken.None);

    private void Reset(string name)
    {
        Directory.Delete(In(name), recursive: true);
        _temp.Make(name);
    }

    private void WriteAny(string side, Random random)
    {
        var path = In(string.Join('/', Enumerable.Range(0, random.Next(1, 4)).Select(_ => new[] { "a", "b", "a.txt" }[random.Next(3)]).Prepend(side)));
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (random.Next(6) == 0) Directory.CreateDirectory(path);
            else if (!Path.Exists(path)) Write(Path.GetRelativePath(_temp.Path, path), $"{side[..random.Next(1, 2)]}{random.Next(3)}", Modes.O644);
        }
        catch (IOException)
        {
            // A file stands where a directory is needed.
        }
    }

    private void Write(string path, string content, int mode)
    {
        var file = In(path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, content);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, (UnixFileMode)mode);
        File.SetLastWriteTimeUtc(file, Written);
    }

    // Each directory, and each file with its mode and content.
    private string[] Tree(string name) =>
    [
        .. Directory.EnumerateFileSystemEntries(In(name), "*", SearchOption.AllDirectories).Select(path => (Path: path, Name: Path.GetRelativePath(In(name), path))).Where(one => !one.Name.StartsWith(".holdfast", StringComparison.Ordinal))
            .Select(one => Directory.Exists(one.Path) ? $"{one.Name}/" : $"{one.Name} {Convert.ToString((int)File.GetUnixFileMode(one.Path), 8)} {File.ReadAllText(one.Path)}").Order(StringComparer.Ordinal),
    ];

    private string In(string name) => Path.Combine(_temp.Path, name);
}
