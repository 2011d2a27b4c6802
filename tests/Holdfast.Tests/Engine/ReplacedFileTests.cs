using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Engine.Transferring;

namespace Holdfast.Tests.Engine;

/// <summary>Files that are not what their size and date say, on a real file system: inode numbers are used again there, and status times cannot be set.</summary>
[Trait("user", "any")]
public sealed class ReplacedFileTests : IAsyncDisposable
{
    private static readonly DateTime Constant = new(1985, 10, 26, 8, 15, 0, DateTimeKind.Utc);
    private static readonly GuardRules NothingOverwritten = new() { MaxOverwrite = new MassLimit(null, 0), MaxDelete = new MassLimit(null, 0) };
    private readonly EngineFixture _lab = new(local: true);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData(ExtraneousRule.Keep)]
    [InlineData(ExtraneousRule.Delete)]
    public async Task New_files_with_the_numbers_sizes_and_dates_of_deleted_ones_are_carried(ExtraneousRule extraneous)
    {
        var rules = new MirrorRules { Extraneous = extraneous };
        Write("apps/current", "1");
        for (var i = 10; i < 30; i++) Write($"apps/1/{i}.py", $"release 1 module {i}");
        await _lab.RunAsync(rules);
        Directory.Delete(InSource("apps/1"), recursive: true);
        for (var i = 10; i < 30; i++) Write($"apps/2/{i}.py", $"release 2 module {i}");

        var run = await _lab.RunAsync(rules);

        Assert.Equal((0, 20), (run.Tally.Moves, run.Tally.Creates));
        for (var i = 10; i < 30; i++) Assert.Equal($"release 2 module {i}", Read($"apps/2/{i}.py"));
        await NothingToDoAsync(rules);
    }

    [Fact]
    public async Task A_file_replaced_by_one_of_equal_size_and_date_is_carried()
    {
        Write("package.json", "{ version: 1.0.1 }");
        Write("edited", "one");
        await _lab.RunAsync();
        File.Delete(InSource("package.json"));
        Write("package.json", "{ version: 1.0.2 }");
        Write("edited", "two");

        await _lab.RunAsync();

        Assert.Equal(("{ version: 1.0.2 }", "two"), (Read("package.json"), Read("edited")));
        await NothingToDoAsync();
    }

    [Theory]
    [InlineData("two")]
    [InlineData("one")]
    public async Task A_file_of_another_machine_is_read_once_whether_it_changed_or_not(string content)
    {
        var faults = new Faults();
        await using var far = new FarStore(new FaultyStore(_lab.Source, faults), 0);
        Write("f", "one");
        await _lab.Engine.RunAsync(_lab.Request() with { Source = far }, TestContext.Current.CancellationToken);
        File.WriteAllText(InSource("f"), content);
        var (before, copy) = (faults.Count(StoreCall.OpenRead), await InodeAsync());

        var run = await _lab.Engine.RunAsync(_lab.Request() with { Source = far }, TestContext.Current.CancellationToken);

        Assert.Equal((RunState.Succeeded, 1), (run.State, faults.Count(StoreCall.OpenRead) - before));
        Assert.Equal((content, content == "one"), (Read("f"), await InodeAsync() == copy));
        Assert.Equal(File.GetLastWriteTimeUtc(InSource("f")), File.GetLastWriteTimeUtc(Path.Combine(_lab.Destination.Facts.Location, "f")));

        async Task<ulong> InodeAsync() => (await _lab.Destination.StatAsync(TreePath.From("f"), TestContext.Current.CancellationToken))!.Inode;
    }

    [Fact]
    public async Task Names_that_were_exchanged_are_carried()
    {
        Write("a", "one");
        Write("b", "two");
        await _lab.RunAsync();
        File.Move(InSource("a"), InSource("c"));
        File.Move(InSource("b"), InSource("a"));
        File.Move(InSource("c"), InSource("b"));

        await _lab.RunAsync();

        Assert.Equal(("two", "one"), (Read("a"), Read("b")));
        await NothingToDoAsync();
    }

    [Fact]
    public async Task A_tree_that_was_restored_with_its_dates_is_read_and_not_sent()
    {
        for (var i = 0; i < 20; i++) Write($"d/{i}", $"content {i}");
        await _lab.RunAsync();
        Directory.Move(InSource("d"), InSource("old"));
        for (var i = 0; i < 20; i++) Write($"d/{i}", $"content {i}");
        Directory.Delete(InSource("old"), recursive: true);

        var run = await _lab.RunAsync(guards: NothingOverwritten);

        Assert.Equal((RunState.Succeeded, 0, 0), (run.State, run.Tally.Replaces, run.Tally.Creates));
        await NothingToDoAsync();
    }

    [Fact]
    public async Task A_renamed_file_is_read_and_renamed_in_the_destination()
    {
        Write("old", "content");
        Write("d/below", "other");
        await _lab.RunAsync();
        File.Move(InSource("old"), InSource("new"));
        Directory.Move(InSource("d"), InSource("e"));

        var run = await _lab.RunAsync(new MirrorRules { Extraneous = ExtraneousRule.Delete });

        Assert.Equal((2, 0), (run.Tally.Moves, run.Tally.Creates));
        Assert.Equal(("content", "other"), (Read("new"), Read("e/below")));
        Assert.False(File.Exists(InDestination("old")));
        await NothingToDoAsync(new MirrorRules { Extraneous = ExtraneousRule.Delete });
    }

    [Fact]
    public async Task A_file_of_the_destination_edited_under_its_size_and_date_is_a_conflict()
    {
        Write("a", "ours");
        await _lab.RunAsync();
        File.WriteAllText(InDestination("a"), "XXXX");
        File.SetLastWriteTimeUtc(InDestination("a"), Constant);

        await _lab.RunAsync();

        Assert.Equal("XXXX", Read("a"));
        Assert.Contains(await _lab.State.Findings.OpenAsync("mirror", 10, default), open => open.Finding.Code == "conflict");
    }

    [Fact]
    public async Task A_file_with_two_names_edited_under_its_size_and_date_is_carried()
    {
        Write("one", "content 1");
        Posix.Link(Posix.Join(InSource("one"), default), Posix.Join(InSource("two"), default));
        await _lab.RunAsync();
        // In place: both names remain one file.
        File.WriteAllText(InSource("two"), "content 2");
        File.SetLastWriteTimeUtc(InSource("two"), Constant);

        await _lab.RunAsync();

        Assert.Equal(("content 2", "content 2"), (Read("one"), Read("two")));
        Assert.Equal(2, Posix.Lstat(Posix.Join(InDestination("one"), default))!.Links);
        await NothingToDoAsync();
    }

    [Fact]
    public async Task Others_content_of_equal_size_is_read_once_and_then_known()
    {
        Write("a", "ours");
        Write("b", "same");
        Directory.CreateDirectory(InDestination(""));
        File.WriteAllText(InDestination("a"), "XXXX");
        await _lab.RunAsync();

        var request = _lab.Request();
        var again = await _lab.Engine.RunAsync(request, default);

        Assert.Equal((RunState.Succeeded, 0, 0, 0), (again.State, again.Tally.Touching, again.Tally.Adopts, request.Progress.Bytes));
        Assert.Contains(await _lab.State.Findings.OpenAsync("mirror", 10, default), open => open.Finding.Code == "conflict");
        File.WriteAllText(InDestination("a"), "ours");
        await _lab.RunAsync();
        Assert.DoesNotContain(await _lab.State.Findings.OpenAsync("mirror", 10, default), open => open.Finding.Code == "conflict");
    }

    [Fact]
    public async Task A_new_date_of_a_file_with_two_names_arrives_at_once()
    {
        Write("one", "content");
        Posix.Link(Posix.Join(InSource("one"), default), Posix.Join(InSource("two"), default));
        await _lab.RunAsync();
        File.SetLastWriteTimeUtc(InSource("two"), Constant.AddDays(1));

        Assert.Equal(RunState.Succeeded, (await _lab.RunAsync()).State);

        Assert.Equal(Constant.AddDays(1), File.GetLastWriteTimeUtc(InDestination("one")));
        Assert.Equal(2, Posix.Lstat(Posix.Join(InDestination("two"), default))!.Links);
        await NothingToDoAsync();
    }

    [Fact]
    public async Task Modes_changed_by_another_run_cause_no_reading()
    {
        for (var i = 0; i < 5; i++) Write($"{i}", $"content {i}");
        await _lab.RunAsync();
        var pair = await _lab.State.Baselines.FindPairAsync("mirror", _lab.Destination.Facts.Uuid, default);
        var request = _lab.Request() with
        {
            Run = new RunRecord { Id = "permissions-1", Job = "permissions", Kind = "permissions", Destination = "source", Started = _lab.Time.GetUtcNow() },
            Source = null,
            Destination = _lab.Source,
            DetectsRenames = false,
            Planner = new PermissionPlanner(new PermissionRules { FileMode = ModeRule.Parse("660") }, Fidelity.Full),
            Overlapping = [new OverlappingRecords(pair!, true, TreePath.Root, TreePath.Root)],
        };
        Assert.Equal(5, (await _lab.Engine.RunAsync(request, default)).Tally.Metadata);

        var mirror = _lab.Request();
        var run = await _lab.Engine.RunAsync(mirror, default);

        Assert.Equal((RunState.Succeeded, 0, 0), (run.State, run.Tally.Replaces, mirror.Progress.Bytes));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite, File.GetUnixFileMode(InDestination("0")));
        await NothingToDoAsync();
    }

    private async Task NothingToDoAsync(MirrorRules? rules = null)
    {
        var again = await _lab.RunAsync(rules);
        Assert.Equal((RunState.Succeeded, 0), (again.State, again.Tally.Touching));
    }

    private string InSource(string name) => Path.Combine(_lab.Root, "source", name);

    private string InDestination(string name) => Path.Combine(_lab.Root, "destination", name);

    private string Read(string name) => File.ReadAllText(InDestination(name));

    private void Write(string name, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(InSource(name))!);
        File.WriteAllText(InSource(name), content);
        File.SetLastWriteTimeUtc(InSource(name), Constant);
    }
}
